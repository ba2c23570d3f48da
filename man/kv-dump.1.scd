kv-dump(1)

# NAME

kv-dump - write a keyspace to stdout, for kv-restore

# SYNOPSIS

*kv-dump* [options] >_FILE_

# DESCRIPTION

Writes all keys of a keyspace, or those with a prefix, to stdout, in the order of their bytes: with
their values, all siblings, and the instants at which they expire. Deleted keys are not in it. The stream is
binary and checksummed; *kv-format*(5) describes it. *kv-restore*(1) reads it, in this cluster or
another. A dump does not record the keyspace's settings, such as its key groups. To save all keyspaces with their settings, use *kv-backup*(1).

Equal contents give equal dumps: nothing of the cluster, the time or the keyspace's name is in them.

A dump is no snapshot. A key that is put or deleted meanwhile may be in it or not; a key that is there all
the time is in it once. It holds one page of the keyspace in memory at a time.

At the end a line on stderr says how many keys and bytes there were; on a terminal the same is shown
meanwhile. If a page fails, the dump lacks its end, and *kv-restore* reports it as cut. So check the exit
code. A dump also fails (exit 3) if its keyspace is emptied or recreated while it runs.

## Which copies it reads

It reads every copy that can be reached, and merges them. Unlike *kv-scan*(1) it is *strict* by default: R of
the members that own a key must answer, and must have all of their data. A sloppy scan also counts a member
that was wiped and is still being filled, beside one whole copy. If another member is down at the same time, the newest
keys could be missing from a dump that looks whole. A strict dump then fails as *unavailable* (exit 3), on the day
of the backup and not on that of the restore.

A strict dump also fails while a partition has no whole copy (*kv-member accept-loss*), or depends on members whose start the
voters have not judged. Two options rescue data from a cluster that cannot be repaired:

- *--r 1* also reads a copy whose start has not been judged, if no other copy answers.
- *--sloppy* also reads what is left of a partition whose copies have all lost data. It still needs R replicas, so add *--r 1*.

If the dump had to rely on such copies, it warns on stderr that keys may be missing or old, and exits 0. Do not let it replace
a good backup.

# OPTIONS

*--prefix* _P_
	Only keys that begin with _P_.

; include r

*--sloppy*
	Count stand-ins with their hints, and members that are still being filled, as replicas.

; include keyspace

; include endpoint

; include timeout
	Each page has that time.

; include config

; include trace

; include help

# EXIT STATUS

*0*
	All was written.

*2*
	Usage, a malformed setting, no such keyspace, R above N.

*3*
	Unavailable: for some partition too few replicas answered in time, or no whole copy is left; or the keyspace was emptied.
	The dump is cut.

*6*
	Too many replicas found the data corrupt: the others are too few, and trying again
	does not help. The dump is cut.

; include exit-denied

*8*
	stdout could not be written.

# ENVIRONMENT

; include client-environment

# EXAMPLES

A dump that takes its name only once it is whole:

```
$ kv-dump >backup.new && mv backup.new backup
```

A part, compressed. Without *pipefail* a dump that fails would replace the last one:

```
$ set -o pipefail
$ kv-dump --prefix user: | zstd >users.new && mv users.new users.zst
```

To another cluster, or another keyspace of this one:

```
$ kv-dump | KV_ENDPOINT=tcp://127.0.0.1:8003 kv-restore
$ kv-dump | kv-restore --keyspace copy
```

Has anything changed since?

```
$ kv-dump | cmp - backup
```

# SEE ALSO

*kv*(7), *kv-backup*(1), *kv-restore*(1), *kv-scan*(1), *kv-consistency*(7), *kv-format*(5)
