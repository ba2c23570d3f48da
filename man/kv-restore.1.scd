kv-restore(1)

# NAME

kv-restore - restore a backup of kv-backup, or a dump from stdin

# SYNOPSIS

*kv-restore* *--from* _DIR_ [options]++
*kv-restore* [options] <_FILE_

# DESCRIPTION

With *--from*, *kv-restore* restores a backup of *kv-backup*(1): keyspaces, data and clients. See *RESTORING A BACKUP*.

Otherwise it reads a dump of *kv-dump*(1) from stdin, and gives each key in it the values that it had, siblings included. They
replace what is there. Keys that are not in the dump stay as they are. The dump may come from another cluster,
or another keyspace.

Each key is read first, and written only if it differs from the dump. So a repeated restore changes nothing
more, and its last line says how many keys were different.

Values that have expired by the cluster's time are left out; the clock of this host does not decide that. If that time is
disputed (*kv-consistency*(7)), or no coordinator reports it, the restore stops with exit 3 at the first key that has an expiry. The other values
expire at the same instant as before,
or, where a member of the first release takes the put, later by the time that this takes. Instants that differ by up to a
second count as the same. The keyspace's own time to live does not shorten them. If it has one, a value without an
expiry is restored to expire in the year 2100.

A keyspace made with *--lww* keeps one of a key's siblings.

Keys are sent in batches, many at once, in bounded memory. A key that cannot be stored does not stop the others;
the first ten such keys are named on stderr. If the keyspace does not exist, nothing more is read. A dump does not
record its keyspace's settings, so create the keyspace with the *--kind*, *--ttl*, *--group-by* and *--group-fields* that it had. A dump can also be
restored into a keyspace with other key groups, or with none. At the
end a line on stderr names the keyspace and counts the keys by what became of them; on a terminal it is shown meanwhile:

[[ *Word*
:[ *Keys*
|  read
:  in the dump
|  skipped
:  settled by an earlier run (*--resume*)
|  restored
:  written
|  unchanged
:  already as in the dump
|  kept
:  there already, and left as they are (*--keep-existing*)
|  expired
:  all their values in the dump have expired; what is there stays
|  refused
:  could not be stored

The checksum of each part of the dump is verified before a key of it is used. A dump that is damaged or cut ends
the run with exit code 6 and a message that names the offset and the last key before it; the keys up to there
are restored.

Writes of others at the same time are not lost. If a key has siblings in the dump, and somebody writes it during
the restore, the new value is a sibling, too.

# RESTORING A BACKUP

*--from* needs the role _admin_ (*kv-access*(1)) or the cluster's key. *kv-restore* first verifies the dumps that it will use, so a damaged backup
changes nothing. It then prints its plan on stdout, and carries it out without asking. Use *--dry-run* to see the plan first.

First, each keyspace of the backup is prepared:

- A keyspace that is missing is created with the backup's settings, including its key groups.
- An empty keyspace with other settings, such as _default_ in a new cluster, is dropped and created again.
- A keyspace that has keys keeps them, and keeps its N, placement and key groups; the plan says if they differ from the backup's. Its R, W, strictness and ttl are set to the backup's, except with
  *--keep-existing*. If its kind (ap, lww or cp) differs from the backup's, the restore is refused, and you must drop the keyspace first.

If the cluster has too few hosts for a keyspace that is created, the restore gives up the placement by data centre, and then lowers N.
R and W are adjusted so that a majority stays a majority, and R + W stays above N if it was. The plan shows the difference.
Keyspaces that are not in the backup are not changed.

Next, each dump is restored as described above. In a keyspace that is in use, this also sets back counters and the locks of
*kv-lock*(1), and so stops the commands that hold those locks. Their fences keep rising. *--keep-existing* leaves present keys alone.

Last, if all keys were restored, the backup's clients are added. Their files work again if the new cluster has the old cluster's key and
endpoints. A client is left out if another has its name or key. In the cluster that the backup came from, a client that was removed since stays
removed. Another cluster gets all clients of the backup, so remove revoked ones again.

If a restore is interrupted or incomplete, run the same command again.

# OPTIONS

*--from* _DIR_
	Restore the backup _DIR_, or the newest backup in _DIR_. With *--keyspace*, restore only that keyspace of the backup, and no
	clients. *KV_KEYSPACE* and kv.toml do not limit the restore.

*--dry-run*
	With *--from*: verify the backup and print the plan, but change nothing.

*--keep-existing*
	Leave keys that are there as they are, and restore only those that are missing.

*--resume* _FILE_
	About once a second, note in _FILE_ how many keys are settled, from the start of the dump. If _FILE_
	has a number already, skip that many keys first. After an interruption, give the same dump again. No
	key counts as settled from the first one on that was unavailable or unknown, or had no keyspace, so that it is
	tried again. A dump with fewer keys than _FILE_ says is refused (exit 2): it is not the same. If _FILE_ was
	there, *--keep-existing* takes a key that has some of the dump's siblings and nothing else for
	unfinished, and adds the others. _FILE_.sum has a hash of the keyspace and of the settled keys and values, so
	another dump or keyspace is refused (exit 2). Both files stay after the end: remove _FILE_ before another restore.

	With *--from*, each keyspace has its own pair of files, _FILE.KEYSPACE.keys_ and _FILE.KEYSPACE.keys.sum_. Every key that
	was refused is tried again. The files are ignored for a keyspace that is empty, and removed when the restore has succeeded.

; include w

*--strict*
	Count only the keys' own slots, no hints.

; include keyspace

; include endpoint

; include timeout
	Each key has that time.

; include config

; include trace

; include help

# EXIT STATUS

If several things went wrong, the gravest decides: 7, 8, 2, 6, 4, 3, 5, 1.

*0*
	All keys are as in the dump, or were kept.

*2*
	Usage, a malformed setting, no such keyspace, W above N; input that is not a dump, or is one of a newer
	version; a value over the cluster's limit; a key with siblings, for a linearizable keyspace. With *--from*: _DIR_ has no backup
	or has backups of several clusters, or a keyspace that has keys is of another kind.

*3*
	Unavailable: for some key nothing was stored. Try again.

*4*
	Unknown: too few answers in time, and some key may have been stored. Try again.

*6*
	The dump or backup is damaged or cut; or too many replicas found a key's data corrupt.

; include exit-denied

*8*
	stdin or the backup could not be read, or the file of *--resume* could not be written. That file is opened first: if
	this fails, nothing was stored.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Show the plan for the newest backup, and then restore it:

```
$ kv-restore --from /var/lib/kv-backup --dry-run
$ kv-restore --from /var/lib/kv-backup
```

Restore a dump, twice:

```
$ kv-restore <backup
kv-restore: read 10000, restored 10000 in 1.57 s (6387/s) into keyspace default
$ kv-restore <backup
kv-restore: read 10000, restored 0, unchanged 10000 in 1.54 s (6499/s) into keyspace default
```

Only what is missing, in a way that can be interrupted:

```
$ kv-restore --keep-existing --resume at <backup
```

From a compressed dump, into a keyspace of its own, to look at:

```
$ kv-keyspace create yesterday && zstd -dc backup.zst | kv-restore --keyspace yesterday
```

# SEE ALSO

*kv*(7), *kv-backup*(1), *kv-dump*(1), *kv-put*(1), *kv-consistency*(7), *kv-format*(5)
