kv-dump(1)

# NAME

kv-dump - write a keyspace to stdout, for kv-restore

# SYNOPSIS

*kv-dump* [options] >_FILE_++
*kv-dump* *--from* _DIR_ [*--as-of* _TIME_] [*--jsonl*] [options]

# DESCRIPTION

*kv-dump* writes one keyspace to stdout, from the cluster or from a backup. *kv-restore*(1) loads the dump into any cluster. This
replaces the previous dump only if the new one is complete:

```
$ kv-dump --keyspace shop >shop.new && mv shop.new shop.dump
```

A dump holds the keys in byte order, with their siblings and expiry times. It does not hold deleted keys, the keyspace's name or
settings, or the time, so equal contents give identical dumps. To save the settings, too, use *kv-backup*(1). The format is
binary and checksummed (*kv-format*(5)), and is never written to a terminal.

A dump is not a snapshot: it may or may not include concurrent writes and deletes, and may have only a part of a transaction.
A key that exists the whole time is included exactly once. *kv-dump* needs about 100 MiB of memory.

Always check the exit code, with *pipefail* in a pipeline: a failed run leaves a truncated dump, which *kv-restore* reports as an
error.

## Complete and incomplete dumps

A dump is *complete* if it has every write that was acknowledged with the keyspace's W before it began. *kv-dump* reads the hints
of all members, and then all replicas, whatever the keyspace's R is. It exits 3 if the members that it could not read could have
acknowledged a write on their own. In a sloppy keyspace, those include fallbacks and leaving members. With _local-quorum_, the
majority of any one data centre is enough for a write. A replica that is refilling, or whose start the voters have not confirmed,
counts as unread.

With the default quorums, any one member may therefore be down. With W = 1, none may be down that can take the keyspace's writes.

Two options rescue data from a cluster that cannot be repaired:

- *--r 1* needs only one replica of each partition, and reads an unconfirmed replica if no other answers.
- *--sloppy* reads what is left of a partition whose replicas have all lost data. It still needs R replicas, so add *--r 1*.

With *--r* or *--sloppy*, an incomplete dump exits 0 with a warning. It is marked as incomplete, so *kv-restore* warns, too. Do not
replace a good dump with it.

During an upgrade, *kv-dump* warns if its coordinator cannot check that the dump is complete (_/usr/share/doc/kv/upgrading.md_).

# OPTIONS

*--prefix* _P_
	Dump only keys that begin with _P_.

*--from* _DIR_
	Verify and read the keyspace in a backup (*CHOOSING A BACKUP* in *kv-backup*(1)). This needs no cluster, and cannot be
	combined with *--r* or *--sloppy*. The dump is always a full one, and includes values that have expired since the backup.
	If the keyspace is incomplete in the backup, *kv-dump* warns, and marks the dump.

; include as-of

*--jsonl*
	With *--from*: print JSON Lines as *kv-scan --jsonl* does, with its marks for incomplete output, and without expiry times.
	To see the values of a key with siblings, restore the dump into a scratch keyspace.

; include r
	An incomplete dump is then accepted.

*--sloppy*
	Also count fallbacks and refilling replicas towards R, and accept an incomplete dump.

; include keyspace

; include endpoint

; include timeout
	The limit applies to each page.

; include config

; include trace

; include help

# EXIT STATUS

*0*
	All keys were written. The dump is complete, unless there was a warning.

*2*
	Invalid usage or setting, no such keyspace, or R above N. With *--from*: no backup matches, it is unclear which is the
	newest, or the backup lacks the keyspace.

*3*
	Unavailable: too few members could be read for a complete dump, or for *--r* or *--sloppy*. The keyspace may also have been
	emptied or recreated during the dump.

*5*
	With *--jsonl*: a key has siblings.

; include exit-corrupt
	With *--from*: the backup is damaged.

; include exit-denied

*8*
	stdout could not be written, or the backup could not be read.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Copy a keyspace to another cluster or keyspace:

```
$ kv-dump | KV_ENDPOINT=tcp://127.0.0.1:8003 kv-restore
$ kv-dump | kv-restore --keyspace copy
```

Check whether a keyspace has changed since it was dumped:

```
$ kv-dump --keyspace shop | cmp - shop.dump
```

# SEE ALSO

*kv*(7), *kv-backup*(1), *kv-restore*(1), *kv-scan*(1), *kv-consistency*(7), *kv-format*(5)
