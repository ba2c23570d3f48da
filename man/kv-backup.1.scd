kv-backup(1)

# NAME

kv-backup - save every keyspace with its settings, and the access list

# SYNOPSIS

*kv-backup* [options] _DIR_++
*kv-backup* *--verify* | *--list* [*--json*] _DIR_

# DESCRIPTION

*kv-backup* writes a backup of the whole cluster into a new subdirectory of _DIR_, which it creates if necessary, and prints its
path. *kv-restore*(1) restores the backup into any cluster, and *kv-dump --from* reads it without one.

A backup holds a dump of each keyspace (*kv-dump*(1)), the keyspaces' settings, and the clients' public keys and roles. It does
not hold the cluster's secret key or the members' settings, so keep a copy of _/etc/kv_, too. The files (*kv-format*(5)) are not
encrypted, and only their owner can read them. If root writes into another user's directory, that user becomes the owner.

A complete backup has every write that was acknowledged with the keyspace's W before it began. With the default quorums, any one
member may be down; *kv-dump*(1) has the exact rule. The cluster serves during a backup, and a concurrent write may or may not be
included. For an exact backup, make the keyspace read-only first (*kv-keyspace*(1)).

A backup is written to _DIR/.kv-backup-partial_, and gets its name once all of it is on disk. A failed or killed run leaves
earlier backups intact, and the next run cleans up after it. Only one *kv-backup* at a time can write to a directory. For network
file systems, see _/usr/share/doc/kv/backups.md_.

*kv-backup* needs the role _admin_ (*kv-access*(1)) or the cluster's key. It connects to all coordinators, unless
_client.routing_ is false. It uses up to about 250 MiB of memory in a cluster of any size, or more for values of many MiB.

## Transactions

In every cp keyspace, a backup contains each transaction wholly or not at all. For that, *kv-backup* rereads the keys that
transactions have touched during its scan, which needs disk space for a second copy of the keyspace's file. A minority of a
partition's replicas may be down or restart meanwhile. Commands of a Redis pipeline that each write one key count as single writes.

To catch up, it delays new transactions of the keyspace, usually for some tens of milliseconds. None of them fails, and other
requests continue. A pause ends after 500 ms, also if *kv-backup* is killed, and takes at most a third of a transaction's
timeout. All pauses together take at most a tenth of the time.

Transactions cannot be kept whole if *kv-backup* has not caught up after a minute plus three times the duration of its scan. The
keyspace is then incomplete (see below). The commands that read a backup also warn if it has transactions, but is too old to record
whether they are whole (_/usr/share/doc/kv/upgrading.md_).

## Incremental backups

With *--incremental*, *kv-backup* writes only the keys that were changed, added or deleted since the keyspace's last backup in
_DIR_. The members still read all their data, but send only hashes of the unchanged values.

Each backup has hard links to the earlier files that it needs, so you can copy or remove any backup by itself. Copy all of _DIR_
with *rsync -aH* or *cp -a*, which keep the links. One damaged file spoils all backups that share it, so keep a copy on another
disk.

A keyspace is saved in full the first time, after 60 incremental backups, or when their changes together exceed both the last
full dump and 64 KiB. It is also saved in full, with a warning, if the earlier files are damaged or cannot be linked.

An incremental backup has no _NAME.dump_ files; use *kv-dump --from*.

## Incomplete and missing keyspaces

If too many members are down or refilling for a complete copy, *kv-backup* saves what it can read, which needs one replica of each
partition. It marks the keyspace as *incomplete*, and exits 3. It does the same if it cannot keep the transactions whole. *--list*,
*--verify*, *kv-restore* and *kv-dump --from* warn of such a keyspace. Make another backup once the cluster has recovered.

A keyspace cannot be saved at all if some partition has no readable replica, or if it is emptied or recreated meanwhile.
*kv-backup* then saves the others, records what the backup lacks, and exits with the code of the failure. If it can read none, it
makes no backup. A keyspace that is dropped meanwhile or left out by an option is also recorded as lacking, but is not a failure.

During an upgrade, a coordinator may be unable to check that a backup is complete. *kv-backup* then warns and exits 0, and marks an
ap keyspace as _unchecked_. Such a copy displaces no complete one.

# CHOOSING A BACKUP

A backup's name is a serial number and its UTC start time, such as _000012-20261226T020000Z_.

*--verify*, *kv-restore --from* and *kv-dump --from* take one backup, or a directory in which they use the newest. That is the
last one written there, even if a clock was wrong; backups collected from several directories are ordered by time. When one
keyspace is asked for, backups that left it out by *--keyspace* or *--exclude* are skipped.

The commands never fall back to an older backup because the newest is damaged. In these cases they exit 2, and you must name
one backup:

- The directory has backups of several clusters. Use a new directory after a cluster was recreated, or got a new id from
  *kv-recover*(1).
- The order is uncertain, as when the numbers and times of backups without a rank (*kv-format*(5)) disagree.
- The newest backup lacks the requested keyspace, because it could not be read or was dropped. The message names the last
  backup that has it.
- All keyspaces are to be restored, but the newest backup was made with *--keyspace*, and an earlier one has others.

# NIGHTLY BACKUPS

Run *systemctl enable --now kv-backup.timer* on one member's host. The timer fires between 02:00 and 02:30, and makes up for a
missed run. Its service waits up to ten minutes for all members to be up, and runs *kv-backup --keep 7 /var/lib/kv-backup* as
the user _kv_. To change the arguments, run *systemctl edit kv-backup*. Another directory must belong to _kv_, and be listed in
_ReadWritePaths_:

```
[Service]
Environment="KV_BACKUP=--incremental --keep 30 /srv/backups/kv"
ReadWritePaths=/srv/backups/kv
```

# OPTIONS

*--incremental*
	Write only the changes since the last backup.

*--keep* _N_
	After the backup, remove old ones; by default none is removed. _N_ is at least 1. These stay:

	- The newest _N_ whole backups. They are verified; a damaged one causes a warning, and does not count.
	- The newest _N_ backups of each keyspace, however many later runs lack it. An excluded keyspace keeps its last one, and a
	  dropped one has none after _N_ more runs. An incomplete copy of a keyspace never displaces a complete one.
	- Backups that are being read, those of other clusters, and those whose _MANIFEST_ or _cluster.map_ cannot be read.

	If the disk is full, *kv-backup* first removes the backups that the new one would replace, warns, and retries once. It does
	not if the new one could not be complete. It never
	removes the last whole backup for that, or one that newer backups link to. Incremental backups need space for at least two
	full ones and their changes, or three if transactions run.

*--keyspace* _NAME_
	Save only this keyspace. The option may be repeated. *KV_KEYSPACE* and kv.toml do not limit a backup.

*--exclude* _NAME_
	Leave this keyspace out. The option may be repeated.

*--whole-transactions*
	Do not save a keyspace whose transactions cannot be kept whole (exit 3). With *--verify*, also exit 1 if the backup has
	transactions, but is too old to record whether they are whole.

; include r
	It never reads fewer. An incomplete backup then exits 0 with a warning, and is still marked.

*--sloppy*
	Also count fallbacks and refilling replicas towards R. As with *--r*, an incomplete backup exits 0.

*--quiet*
	Print only warnings and errors, and the output of *--json*.

*--list*
	List the backups in _DIR_, oldest first, without a cluster and without verifying them. NEW is the size of the data that a
	backup has written itself. LACKS names the missing keyspaces, with the reasons. _NAME:incomplete_ means that the
	keyspace was saved, but may lack acknowledged writes, and _NAME:whole-transactions_ that its transactions were not kept whole.

*--verify*
	Check all checksums of a backup, without a cluster.

*--json*
	Print an object with _path_, _time_ (the start), _cluster_ (the id), _clients_ (their number), _incremental_, _new\_bytes_,
	and the arrays _keyspaces_ and _lacks_. An entry of _keyspaces_ has _name_, _keys_, the boolean _complete_ and, for a
	cp keyspace, the boolean _whole\_transactions_. An entry of _lacks_ has _name_ and _reason_. With *--list*, print an array of
	these objects; that of an unreadable backup has only _path_ and _error_.

; include endpoint

; include timeout
	The limit applies to each page.

; include config

; include help

# EXIT STATUS

*0*
	The backup is complete, or *--r* or *--sloppy* has accepted an incomplete one. With *--verify*: it is complete and undamaged.

*1*
	With *--verify*: the files are sound, but a keyspace is incomplete, could not be saved, or fails *--whole-transactions*.

*2*
	The usage or a setting is wrong, a keyspace of *--keyspace* does not exist, _DIR_ is itself a backup, or another *kv-backup*
	is writing there. With *--verify*: _DIR_ has no backup, the newest is uncertain, or a newer version wrote the backup.

*3*
	A keyspace is incomplete or missing, because too few members answered, its transactions could not be kept whole, or it was
	emptied or recreated meanwhile.

*6*
	Too many replicas found their data corrupt. With *--verify*: a file of the backup is damaged or missing. With *--list*: a
	_MANIFEST_ or _cluster.map_ is.

; include exit-denied

*8*
	A file could not be read, written or removed, or the disk is full.

# ENVIRONMENT

*KV_ENDPOINT*, *KV_TIMEOUT*, *KV_CONFIG*
	See *OPTIONS*. *kv-config*(1) shows each setting and where it came from.

# EXAMPLES

Verify every backup, and not only the newest:

```
$ ls -d /var/backups/kv/0* | xargs -n 1 kv-backup --verify --quiet
```

# SEE ALSO

*kv*(7), *kv-restore*(1), *kv-dump*(1), *kv-format*(5)
