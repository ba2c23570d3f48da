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

*kv-dump* exits 3 if the dump cannot be complete, as *kv-backup*(1) defines it, or if a restore of the keyspace is
unfinished (*kv-restore*(1)). A complete dump keeps each transaction atomic, also with *--prefix*.
With *--r* or *--sloppy*, an incomplete dump is marked, and exits 0 with a warning. Do not replace a good dump
with it. A key that exists throughout is included exactly once.

*kv-dump* needs the role _read_, and about 100 MiB of memory. It first copies a cp keyspace into *TMPDIR*, or _/tmp_, and writes
nothing until it has read all keys. That takes as much space as the dump, plus the keys that transactions change meanwhile. The
temporary files are private, and disappear even if the command is killed.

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

The codes are those of *kv*(7), with these additions:

*1*
	With *--from*: the backup is marked as incomplete. All that it has was written.

*3*
	The dump cannot be complete, or the keyspace was emptied or recreated meanwhile.

*5*
	With *--jsonl*: a key has siblings.

# EXAMPLES

Copy a keyspace to another cluster:

```
$ kv-dump --keyspace shop | kv-restore --config other.toml --keyspace shop
```

Check whether a keyspace has changed:

```
$ kv-dump --keyspace shop | cmp - shop.dump
```

# SEE ALSO

*kv*(7), *kv-backup*(1), *kv-restore*(1), *kv-scan*(1), *kv-consistency*(7), *kv-format*(5)
