kv-restore(1)

# NAME

kv-restore - restore keys from a backup or a dump

# SYNOPSIS

*kv-restore* *--from* _DIR_ [*--keyspace* _NAME_] [options]++
*kv-restore* *--keyspace* _NAME_ [options] <_FILE_

# DESCRIPTION

*kv-restore* restores a backup (*kv-backup*(1)) or a dump (*kv-dump*(1)). This puts one prefix back to yesterday:

```
$ kv-restore --from /var/backups/kv --as-of yesterday \\
    --keyspace shop --prefix cart: --exact
```

Saved values, including siblings, replace the current ones, and other keys stay. A backup is verified first, so a damaged one
changes nothing. Only keys that differ are written, so repeat the command after an interruption. A failed key does not stop the
others; the first ten are named on stderr. Memory is bounded.

A restore is not atomic: a concurrent write can be overwritten, deleted, or become a sibling. Transactions in a complete backup or
dump are atomic after a restore into an empty keyspace or with *--exact*, unless *kv-restore* warns. Counters and locks are set back, which
stops the commands under *kv-lock*(1); fences keep rising. A key can get up to 20,000 siblings, or 76 MiB.

A line on stderr counts each keyspace's keys as _read_, _restored_, _deleted_, _unchanged_, _expired_, _skipped_ (*--resume*),
_kept_ (*--keep-existing*) and _refused_.

# RESTORING KEYS OR A PREFIX

*--key*, *--prefix* and *--exact* change no settings or clients. They need *--from* and an existing *--keyspace*, and exclude
*--resume*. They read with a strict quorum, and print their counts on stdout, and on stderr only after a failure:

```
keyspace shop, prefix 'cart:': 12 restored, 3 deleted, 985 unchanged
```

Without *--exact*, the line also counts the keys that it would delete. Under a size limit, changes that free space come first.

# RESTORING A BACKUP

Otherwise, *--from* prints a plan on stdout, and restores keyspaces and clients. This needs the role _admin_ or the cluster's key.
Without *--keyspace* or *--keep-existing*, it asks before it writes into keyspaces that have keys.

## Keyspaces

- A missing keyspace is created with the backup's settings.
- An empty one is recreated if its settings differ. If it is protected, it is changed as by *--restore-settings*.
- One that has keys keeps its settings, protection and size limit. If its kind (ap, lww or cp) differs, drop it first.
- One that is not in the backup is not changed.

With too few hosts, a new keyspace loses its placement by data centre, and then gets a lower N. A majority R or W stays one, and
R + W stays above N if it was. A lowered N is automatic (*kv-keyspace*(1)), and so is one that was automatic in the backup. Such a
keyspace gets as many replicas as the hosts allow, up to 3, also when hosts join later. The plan shows these differences.

Protection is never removed, and *the read-only flag is not restored*. A read-only keyspace stops the restore before any change.
An existing size limit applies to the restore, and is never lowered or removed.

A keyspace that is new or empty has the size limit 65536TiB until all its keys are restored. This marks it as *unfinished*:
*kv-backup* and *kv-dump* exit 3 for it, and a repeated restore completes it. It then gets the backup's limit, which its keys may
exceed, or none. A limit that you set meanwhile stays, and removes the mark. To give up a restore and accept the keys as they are,
run *kv-keyspace alter* _NAME_ *--bytes-max* _SIZE_, with 0 for no limit.

A keyspace that already has a size limit cannot carry the mark, and one that has keys carries it only while *--restore-settings*
is giving it a limit. Make no backup during a restore into such a keyspace.

## Clients

Clients are added once all keys are restored, unless their name or key is taken. Their files work if the cluster has the old key
and endpoints. A client that this cluster has removed stays removed. Another cluster also gets the list of revoked keys; remove
the clients that were revoked after the backup.

# RESTORING A DUMP

Without *--from*, stdin is a dump. A dump does not record its keyspace, so *--keyspace* must name the target. Create that keyspace
first, with the original kind, ttl and key groups. A damaged or truncated dump is restored up to the damage (exit 6).

# EXPIRY

Values keep their expiry, or lack of one, whatever the keyspace's ttl. Expired values are skipped. If the cluster's time is
disputed or unknown, the restore exits 3 at the first expiry. Times up to a second apart count as equal, except with *--key*,
*--prefix* or *--exact*.

# OPTIONS

*--from* _DIR_
	Restore this backup, or the newest in _DIR_ (*kv-backup*(1)).

; include as-of

*--key* _KEY_
	Restore only this key. The option may be repeated, and excludes *--prefix*.

*--prefix* _P_
	Restore only keys that begin with _P_, which must not be empty.

*--exact*
	Also delete the selected keys, by default all, that are missing or expired in the backup. If the backup may lack
	acknowledged writes, this could delete keys that were only not read. The command then exits 2. To use that backup anyway, give
	*--from* its own path, and not the directory that contains it.

*--dry-run*
	With *--from*: verify, and only print the plan or the counts.

*-y*, *--yes*
	Do not ask. Without a terminal, a restore that would ask needs this.

*--restore-settings*
	With *--from*: also give keyspaces that have keys the backup's R, W, strictness, ttl, protection and size limit. N, placement
	and key groups stay. It excludes *--key*, *--prefix* and *--exact*.

*--keep-existing*
	Restore only missing keys. A resumed run also completes partly restored siblings. This excludes *--exact*.
	An lww keyspace has no conditional put, so a key that a client creates in the seconds between its get and its put is replaced.

; include resume

	With *--from*, each keyspace uses _FILE.KEYSPACE.keys_, an empty keyspace starts again, and every failed key is retried.
	If the backup is not the one with which the restore began, the command names that one and exits 2.

*--keep-position*
	Keep the files of *--resume* when nothing is left to resume.

; include w

; include strict

*-k*, *--keyspace* _NAME_
	Restore a dump into this keyspace. With *--from*, restore only this keyspace, and no clients. *KV_KEYSPACE* and kv.toml do not
	apply.

; include endpoint

; include timeout
	The limit applies to each key.

; include config

; include trace

; include help

# EXIT STATUS

The codes are those of *kv*(7), with these additions:

*1*
	The input was restored, but is marked as incomplete, lacks a keyspace that *kv-backup* could not read, or lacks a *--key*
	(without *--exact*). This also applies to *--dry-run*. Or you have declined, and nothing was restored.

*2*
	A keyspace is missing or of the wrong kind, a value is too large, or a key for a cp or lww keyspace has siblings.

*3*, *4*
	Some keys may not have been restored, because the cluster was unavailable or the keyspace was emptied. Repeat the command.

# EXAMPLES

Restore a dump's missing keys:

```
$ kv-restore --keyspace shop --keep-existing --resume position <shop.dump
```

_/usr/share/doc/kv/backups.md_ has more recipes.

# SEE ALSO

*kv*(7), *kv-backup*(1), *kv-dump*(1), *kv-put*(1), *kv-keyspace*(1), *kv-consistency*(7), *kv-format*(5)
