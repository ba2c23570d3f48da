kv-backup(1)

# NAME

kv-backup - save every keyspace with its settings, and the access list

# SYNOPSIS

*kv-backup* [options] _DIR_++
*kv-backup* *--verify* | *--list* [*--json*] _DIR_

# DESCRIPTION

*kv-backup* writes a new backup of the whole cluster into a subdirectory of _DIR_, and prints that subdirectory's path. It creates _DIR_
if necessary. *kv-restore --from* restores all of it, one keyspace or one prefix, into this cluster or another, which may have a different size.
*kv-dump --from* reads it without a cluster. For a nightly backup:

```
$ kv-backup --incremental --keep 30 --quiet /var/backups/kv
```

A backup holds a dump of each keyspace, with its keys, values, siblings and expiry times. It also holds the cluster map, which has the
keyspaces' settings, including their key groups and *--transactions*, and the clients' public keys and roles. It does not hold the cluster's secret key or the members' settings, so
keep a copy of _/etc/kv_, too. The files are not encrypted, and only their owner can read them. *kv-format*(5) describes them.

A backup is written to _DIR/.kv-backup-partial_, and gets its name only when all of it is on disk. A run that fails
or is killed leaves the earlier backups whole, and the next run removes what is left of it. Only one *kv-backup* at a time can write
to a directory.

The cluster serves during a backup. A write of a single key that happens meanwhile may be in it or not. For an exact
backup, make the keyspace read-only first (*kv-keyspace*(1)).

*kv-backup* reads the partitions side by side, through the coordinators of their replicas, unless _client.routing_ is false. It needs up to about 250 MiB of memory, or more for
values of many MiB, however large the cluster is. _DIR_ may be on a network file system; see _/usr/share/doc/kv/backups.md_.

*kv-backup* needs the role _admin_ (*kv-access*(1)) or the cluster's key. If root runs it in a directory that belongs to another user, that
user gets the new files, so that a run by hand does not break the nightly runs.

## Transactions

A backup contains each transaction wholly or not at all. For that, *kv-backup* reads the keys again that transactions have touched during its scan. To catch up with them, it lets the
coordinators delay new transactions of the keyspace, usually for some tens of milliseconds. No transaction fails, and other requests go on. A pause ends by itself after 500 ms, also if *kv-backup* is killed,
and takes at most a third of a transaction's timeout. All pauses together take at most a tenth of the time.

The keys that were read again are merged into the keyspace's file, which needs room for a second copy of that file. A minority of a partition's replicas may be down or restart meanwhile. If more
restart, or the partition moves, it is compared once more.

Transactions cannot be kept whole if most replicas of a partition, or the coordinator, run a version before 0.5.0. *kv-backup* also gives up if it has not caught up after a minute plus three times
the duration of its scan, as can happen if transactions that take half a second follow each other. It then still makes the backup, and warns with the reason. The _MANIFEST_ records that, and *--list*, *--verify*, *kv-restore*(1) and *kv-dump*(1) warn of it. They also warn of
keyspaces with transactions in backups of version 0.4.0.

## Incremental backups

With *--incremental*, *kv-backup* compares each keyspace with its last backup in _DIR_, and writes only the keys that were changed, added or
deleted. The members still read all of their data, but send only hashes of the unchanged values.

The new backup has hard links to the earlier files that it needs. Every backup's directory is therefore whole by itself, and you can copy or
remove any of them. Copy all of _DIR_ with *rsync -aH* or *cp -a*, which keep the links. One damaged file spoils all backups that share it, so keep
a copy on another disk.

A keyspace is saved in full if it has no earlier backup, after 60 incremental ones, or when their changes together are larger than both the last full dump
and 64 KiB. It is also saved in full, with a warning, if the earlier files are damaged or cannot be linked.

An incremental backup has no _NAME.dump_ files; use *kv-dump --from*. The commands of version 0.3.0 read only full backups of all keyspaces.

## When a keyspace cannot be saved

Each keyspace is read as *kv-dump*(1) reads it by default. That fails if too many replicas are down or refilling, or if the keyspace is emptied or
recreated meanwhile. *kv-backup* then saves the other keyspaces, records in the backup what it lacks, and exits with the code of the
failure. If no keyspace could be read, it makes no backup. A keyspace that is dropped meanwhile, or that the options leave out, is recorded as
lacking, too, but is not a failure.

# CHOOSING A BACKUP

A backup's name is a serial number and the time in UTC at which it began, such as _000012-20261226T020000Z_.

*--verify*, *kv-restore --from* and *kv-dump --from* take the path of one backup, or a directory of backups, in which they use the newest. Of backups that
were written into one directory, that is the last one, even if a clock was wrong. Backups that were collected from several directories or hosts are
ordered by their times. When one keyspace is asked for, backups that left it out by *--keyspace* or *--exclude* are skipped.

The commands never fall back to an older backup because the newest is damaged. In these cases they exit 2, and you must name one backup:

- The directory has backups of several clusters. So use a new directory for a cluster that was created anew, or that has got a new id from *kv-recover*(1).
- The order is uncertain, as when the numbers and times of backups of version 0.3.0 disagree.
- The newest backup lacks the keyspace that is asked for, because it could not be read or was dropped. The message names the last backup that has it.
- All keyspaces are to be restored, but the newest backup was made with *--keyspace*, and an earlier one has others.

# NIGHTLY BACKUPS

The unit _kv-backup.timer_ starts _kv-backup.service_ every night between 02:00 and 02:30, and makes up for a run that was missed
while the host was off. The service waits up to ten minutes for all members to be up, and then runs *kv-backup --keep 7 /var/lib/kv-backup* as the user _kv_. Enable the timer on one member's host:

```
# systemctl enable --now kv-backup.timer
```

To change the arguments, run *systemctl edit kv-backup*. Another directory must belong to the user _kv_, and must be listed in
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
	After the new backup is made, remove old ones. _N_ is at least 1. Without this option, no backup is removed. These stay:

	- The newest _N_ whole backups. They are verified; a damaged one causes a warning, and does not count.
	- The newest _N_ backups of each keyspace, however many later runs have failed to read it or have not selected it. Of an excluded keyspace, the last one stays.
	  The backups of a dropped keyspace are gone after _N_ more runs.
	- The last backup of a keyspace with whole transactions, if all later ones lack that.
	- Backups that are being restored or read, those of other clusters, and those whose _MANIFEST_ or _cluster.map_ cannot be read.

	If the disk is full, *kv-backup* first removes the backups that the new one would replace, warns of each, and tries once more. It never removes
	the last whole backup for that, or one whose data newer backups still link to. Incremental backups need room for at least two full ones and their changes, and beside transactions for three.

*--keyspace* _NAME_
	Save only this keyspace. The option may be repeated. *KV_KEYSPACE* and kv.toml do not limit a backup.

*--exclude* _NAME_
	Leave this keyspace out. The option may be repeated.

*--whole-transactions*
	Treat a keyspace whose transactions cannot be kept whole as one that cannot be read, so that the exit code is 3. With *--verify*, exit 1 if the backup has such a keyspace.

*--quiet*
	Print only warnings and errors, and the output of *--json*.

*--list*
	List the backups in _DIR_, oldest first, instead of making one. NEW is the size of the data that a backup has written itself, and LACKS names the keyspaces that
	it lacks, with the reasons. _NAME:whole-transactions_ means that it has the keyspace, but could not keep its transactions whole. This needs no cluster, and does not verify the data.

*--verify*
	Read an existing backup and check all its checksums, instead of making a new one. This needs no cluster.

*--json*
	Print one JSON object in place of the path. It has _path_, _time_ (when the backup began), _cluster_ (the id), _clients_ (their
	number) and _keyspaces_, an array of objects with _name_ and _keys_, and with the boolean _whole\_transactions_ if the keyspace has transactions. It also has _lacks_, an array of objects with _name_ and _reason_,
	_incremental_, and _new\_bytes_. With *--list*, print an array of these objects; that of an unreadable backup has only _path_ and _error_.

; include endpoint

; include timeout
	Each page of a dump has that time.

; include config

; include help

# EXIT STATUS

*0*
	The backup is complete, or *--verify* found its files undamaged.

*1*
	With *--verify*: the files are sound, but the backup lacks a keyspace that could not be read, or fails *--whole-transactions*.

*2*
	The usage or a setting is wrong, a keyspace of *--keyspace* does not exist, _DIR_ is itself a backup, or another *kv-backup* is writing there. With *--verify*: _DIR_ has no
	backup, the newest is uncertain, or a newer version wrote the backup.

*3*
	Too few replicas answered, a keyspace was emptied or recreated meanwhile, or *--whole-transactions* could not be met. The other keyspaces were saved, if they could be read.

*6*
	Too many replicas found their data corrupt. With *--verify*: a file of the backup is damaged or missing. With *--list*: a _MANIFEST_ or _cluster.map_ is.

; include exit-denied

*8*
	A file could not be read, written or removed, or the disk is full.

# ENVIRONMENT

*KV_ENDPOINT*, *KV_TIMEOUT*, *KV_CONFIG*
	See *OPTIONS*. *kv-config*(1) shows each setting and where it came from.

# EXAMPLES

Make a backup, keep the last seven, and check the newest:

```
$ kv-backup --keep 7 /var/backups/kv
/var/backups/kv/000012-20261226T020000Z
$ kv-backup --verify /var/backups/kv
/var/backups/kv/000012-20261226T020000Z
```

Verify every backup, and not only the newest:

```
$ ls -d /var/backups/kv/0* | xargs -n 1 kv-backup --verify --quiet
```

Copy the backups to another machine:

```
$ rsync -aH /var/backups/kv/0* vault:kv/
```

# SEE ALSO

*kv*(7), *kv-restore*(1), *kv-dump*(1), *kv-format*(5)
