kv-backup(1)

# NAME

kv-backup - save every keyspace with its settings, and the access list

# SYNOPSIS

*kv-backup* [options] _DIR_++
*kv-backup* *--verify* | *--list* [*--json*] _DIR_

# DESCRIPTION

*kv-backup* saves the running cluster into a new subdirectory of _DIR_, which it creates if necessary, and prints its path.
*kv-restore*(1) restores it into any cluster, and *kv-dump --from* reads it without one.

A backup holds the keyspaces with their settings, and the clients' public keys and roles. Copy _/etc/kv_ separately, for the
cluster's key and the members' settings. The files (*kv-format*(5)) are unencrypted, and readable only by their owner. If root
writes into another user's directory, that user owns them.

A backup gets its name once all of it is on disk. A failed run leaves earlier backups intact, and the next run cleans up.
_/usr/share/doc/kv/backups.md_ explains nightly backups with _kv-backup.timer_, and network file systems.

*kv-backup* needs the role _admin_ or the cluster's key. It connects to all coordinators, unless _client.routing_ is false. It
uses up to about 250 MiB of memory, or more for values of many MiB.

## Complete backups and dumps

A backup or a dump (*kv-dump*(1)) is *complete* if it has every write that was acknowledged with the keyspace's W before it began,
and each transaction entirely or not at all. It may or may not have other concurrent writes, and single-key commands in a Redis
pipeline count as separate writes. For an exact snapshot, make the keyspace read-only first (*kv-keyspace*(1)).

A copy is incomplete if the members that could not be read could have acknowledged a write on their own. In a sloppy keyspace,
those include fallbacks and leaving members. A refilling or unconfirmed replica counts as unread. With the default quorums, any
one member may therefore be down. With W = 1, no member may be down that can take the keyspace's writes. With _local-quorum_, none
may be down in a data centre that has only one or two replicas. No copy is complete while the keyspace has a known loss
(*kv-consistency*(7)).

To keep transactions atomic, the commands read keys again that transactions have changed. New transactions are delayed meanwhile,
usually for tens of milliseconds, but none fails. A pause lasts at most 500 ms, even if the command is killed, and at most a third
of a transaction's timeout. Pauses take at most a tenth of the time. The copy is incomplete if the command has not caught up after
a minute plus three times the duration of its scan. *kv-backup* needs disk space for a second copy of the keyspace's file.

Both commands exit 2 if the coordinator is too old to check completeness. An earlier release saved such ap keyspaces and marked them
as _unchecked_, so they may lack writes.

## Incremental backups

An incremental backup has hard links to the earlier files that it needs, so you can copy or remove any backup by itself.
*rsync -aH* and *cp -a* keep the links. One damaged file spoils all backups that share it, so keep a copy on another disk.

A keyspace is saved in full the first time, after 60 incremental backups, or when their changes exceed both the last full dump
and 64 KiB. Earlier files that are damaged or cannot be linked cause a full backup and a warning.

An incremental backup has no _NAME.dump_ files; use *kv-dump --from*.

## Incomplete and missing keyspaces

If a keyspace cannot be complete, *kv-backup* saves what it can read, marks the keyspace as *incomplete*, and exits 3. Commands that
read such a backup warn. They also warn if a backup is too old to record whether its transactions are atomic.

If a partition has no readable replica, or the keyspace is emptied or recreated meanwhile, *kv-backup* saves only the other
keyspaces, and fails. The backup records what it lacks. Dropped and excluded keyspaces are recorded too, but are not failures.

A keyspace whose restore is unfinished (*kv-restore*(1)) is left out in the same way, with exit 3, so *--keep* retains its earlier
backups. Finish the restore, or set the keyspace's size limit with *kv-keyspace alter*.

# CHOOSING A BACKUP

A backup's name is a serial number and its UTC start time, such as _000012-20261226T020000Z_.

*--verify* and *--from* take one backup, or a directory in which they use the last one written, even if it is damaged or a clock
was wrong. Backups collected from several directories are ordered by time. For a single keyspace, backups that excluded it are
skipped.

The commands exit 2, and you must name one backup, in these cases:

- The newest backup was made during an unfinished restore of a wanted keyspace, and an earlier one has that keyspace.
- The directory has backups of several clusters. Use a new one when the cluster gets a new id (*kv-recover*(1)).
- The order is uncertain.
- The newest backup lacks the requested keyspace, which was unreadable or dropped.
- All keyspaces are to be restored, but the newest backup was made with *--keyspace*, and an earlier one has others.

# OPTIONS

*--incremental*
	Write only the changes since each keyspace's last backup in _DIR_. The members still read all their data.

*--keep* _N_
	Afterwards, remove old backups; by default none is removed. _N_ is at least 1. These stay:

	- The newest _N_ complete backups that pass verification. A damaged one causes a warning.
	- The newest _N_ backups of each keyspace. An excluded keyspace keeps its last one, and a dropped one has none after _N_ more
	  runs. An incomplete or unchecked copy never displaces a complete one.
	- Backups that are being read, belong to other clusters, or have an unreadable _MANIFEST_ or _cluster.map_.

	If the disk is full and the new backup can be complete, *kv-backup* removes those that it would replace, warns, and retries
	once. It spares the last complete backup, and any that newer ones link to. Incremental backups need space for two full ones and
	their changes, or three if transactions run.

*-k*, *--keyspace* _NAME_
	Save only this keyspace; may be repeated. *KV_KEYSPACE* and kv.toml do not limit a backup.

*--exclude* _NAME_
	Leave this keyspace out; may be repeated.

*--whole-transactions*
	Do not save a keyspace whose transactions cannot be kept atomic (exit 3). With *--verify*, exit 1 if the backup has
	transactions that are not recorded as atomic.

; include r
	It never reads fewer.

*--sloppy*
	Also count fallbacks and refilling replicas towards R.

*--quiet*
	Print only warnings, errors, and the output of *--json*.

*--list*
	List the backups, oldest first, without a cluster or verification. NEW is the size that a backup has written itself. LACKS names
	missing keyspaces with the reasons, and saved ones that may lack writes (_NAME:incomplete_) or split transactions
	(_NAME:whole-transactions_).

*--verify*
	Check a backup's checksums, without a cluster.

*--json*
	Print an object with _path_, _time_ (the start), _cluster_ (the id), _clients_ (their number), _incremental_, _new\_bytes_,
	and the arrays _keyspaces_ and _lacks_. A keyspace has _name_, _keys_, and the booleans _complete_ and, if it is cp,
	_whole\_transactions_. An entry of _lacks_ has _name_ and _reason_. *--list* prints an array, in which an unreadable backup has
	only _path_ and _error_.

; include endpoint

; include timeout
	The limit applies to each page.

; include config

; include help

# EXIT STATUS

The codes are those of *kv*(7), with these additions:

*0*
	The backup is complete, or *--r* or *--sloppy* has accepted an incomplete one, with a warning and a mark.

*1*
	With *--verify*: the files are intact, but a keyspace is incomplete, could not be saved, or fails *--whole-transactions*.

*2*
	A named keyspace does not exist, _DIR_ is itself a backup, or another *kv-backup* is writing there.

*3*
	A keyspace is incomplete or missing. The others were saved.

# EXAMPLES

Verify every backup:

```
$ ls -d /var/backups/kv/0* | xargs -n 1 kv-backup --verify --quiet
```

# SEE ALSO

*kv*(7), *kv-restore*(1), *kv-dump*(1), *kv-format*(5)
