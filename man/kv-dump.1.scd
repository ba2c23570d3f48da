kv-dump(1)

# NAME

kv-dump - write a keyspace to stdout, for kv-restore

# SYNOPSIS

*kv-dump* [options] >_FILE_++
*kv-dump* *--from* _DIR_ [*--as-of* _TIME_] [*--jsonl*] [options]

# DESCRIPTION

*kv-dump* writes one keyspace to stdout, and *kv-restore*(1) loads it into any cluster. A failed run leaves a truncated dump, so
check the exit code, with *pipefail* in a pipeline:

```
$ kv-dump --keyspace shop >shop.new && mv shop.new shop.dump
```

A dump holds only the keys, in byte order, with their siblings and expiry times, so equal contents give identical dumps.
*kv-backup*(1) also saves settings. The format is binary and checksummed (*kv-format*(5)), and is never written to a terminal.
An empty output file, as after *>*, is made private to its owner.

A dump may include only some concurrent writes, or part of a transaction. A key that exists throughout is included exactly once.
*kv-dump* needs about 100 MiB of memory.

## Complete and incomplete dumps

A dump is *complete* if it has every write that was acknowledged with the keyspace's W before it began. *kv-dump* reads all hints
and replicas, and exits 3 if the unread members alone could have acknowledged a write. In a sloppy keyspace, those include
fallbacks and leaving members; with _local-quorum_, half of one data centre's replicas suffice. A refilling or unconfirmed replica counts
as unread. A dump is never complete while the keyspace has a known loss (*kv-consistency*(7), *Known losses*).

With the default quorums, any one member may therefore be down. With W = 1, none may be down that can take the keyspace's writes.
With _local-quorum_, none may be down in a data centre that has only one or two replicas.

With *--r* or *--sloppy*, an incomplete dump is marked, and exits 0 with a warning. Do not replace a good dump with it. During an
upgrade, *kv-dump* warns if it cannot check completeness.

# OPTIONS

*--prefix* _P_
	Dump only keys that begin with _P_.

*--from* _DIR_
	Verify and read a backup (*kv-backup*(1)), without a cluster. The dump is a full one, and includes values that have expired
	since. An incomplete keyspace gives a marked dump, and exit status 1. This excludes *--r* and *--sloppy*.

; include as-of

*--jsonl*
	With *--from*: print JSON Lines as *kv-scan --jsonl* does, including each _expiry_. To see the values of siblings, restore the
	dump into a scratch keyspace.

; include r
	*--r 1* needs one replica of each partition, even an unconfirmed one.

*--sloppy*
	Also count fallbacks and refilling replicas towards R. With *--r 1*, this rescues what is left of a partition whose replicas
	have all lost data.

; include keyspace

; include endpoint

; include timeout
	The limit applies to each page.

; include config

; include trace

; include help

# EXIT STATUS

*0*
	The dump is complete, unless there was a warning.

*1*
	With *--from*: the backup is marked as incomplete. All that it has was written.

*2*
	The usage or a setting is invalid, the keyspace is missing, R exceeds N, or no backup can be chosen.

*3*
	Too few members could be read, or the keyspace was emptied or recreated meanwhile.

*5*
	With *--jsonl*: a key has siblings.

; include exit-corrupt
	With *--from*: the backup is damaged.

; include exit-denied

*8*
	Writing stdout or reading the backup failed.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Copy a keyspace to another cluster:

```
$ kv-dump | kv-restore --config other.toml
```

Check whether a keyspace has changed:

```
$ kv-dump --keyspace shop | cmp - shop.dump
```

# SEE ALSO

*kv*(7), *kv-backup*(1), *kv-restore*(1), *kv-scan*(1), *kv-consistency*(7), *kv-format*(5)
