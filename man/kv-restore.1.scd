kv-restore(1)

# NAME

kv-restore - restore keys from a backup or a dump

# SYNOPSIS

*kv-restore* *--from* _DIR_ *--keyspace* _NAME_ [*--prefix* _P_] [*--exact*] [options]++
*kv-restore* *--from* _DIR_ [options]++
*kv-restore* [options] <_FILE_

# DESCRIPTION

*kv-restore* restores all or part of a backup made by *kv-backup*(1), or a dump made by *kv-dump*(1). This puts one prefix
back to its state in yesterday's last backup:

```
$ kv-restore --from /var/backups/kv --as-of yesterday \\
    --keyspace shop --prefix cart: --exact
```

Each saved key gets its saved values, including siblings, in place of its current ones. Other keys stay, unless *--exact*
deletes them. *kv-restore* does not ask for confirmation, so try *--dry-run* first. With *--from*, it verifies the files before
it writes, so a damaged backup changes nothing.

Only keys that differ are written. After an interruption or failure, repeat the command. Memory is bounded. A key that fails does
not stop the others; the first ten are named on stderr.

A restore is not atomic, and can overwrite or delete a concurrent write. If the saved key has siblings, such a write becomes
another sibling. An lww keyspace keeps only the last sibling in byte order, and a cp keyspace refuses the key. Transactions are whole once all keys
are restored into an empty keyspace, or with *--exact*, unless *kv-restore* warns that the backup has not kept them whole.

*kv-restore* warns if a dump, or a keyspace in a backup, is marked as incomplete (*kv-backup*(1)).

A restore may exceed the limit on siblings for puts. It can give a key up to 20,000 siblings, or 76 MiB of them.

A restore also sets back counters and locks, which stops the commands that *kv-lock*(1) runs under them. Fences keep rising.

# RESTORING A PREFIX

With *--prefix* or *--exact*, *kv-restore* changes no settings or clients. The keyspace must exist, and you must name it with
*--keyspace*, even if it is _default_. The current keys are read with a strict quorum. The backup's name and the counts are
printed on stdout:

```
keyspace shop, prefix 'cart:': 12 restored, 3 deleted, 985 unchanged
```

Without *--exact*, this line also counts the keys that *--exact* would delete.

# RESTORING A BACKUP

Without *--prefix* and *--exact*, *--from* prints a plan on stdout, and restores the keyspaces, their keys and the clients. This
needs the role _admin_ (*kv-access*(1)) or the cluster's key.

## Keyspaces

- A missing keyspace is created with the backup's settings.
- An empty keyspace with different settings, such as _default_ in a new cluster, is recreated, unless it is protected.
- A keyspace that has keys or is protected keeps its N, placement and key groups. It gets the backup's R, W, strictness and ttl.
  If its kind (ap, lww or cp) differs, you must drop it first.
- A keyspace that is not in the backup is not changed.

If the cluster has too few hosts for a new keyspace, the restore first gives up the placement by data centre, and then lowers
N. A majority R or W stays a majority, and R + W stays above N if it was. The plan shows these differences from the backup.

Protection (*kv-keyspace*(1)) is restored, and never removed. *The read-only flag is not restored.* If a keyspace to restore is
read-only now, *kv-restore* changes nothing and exits 7.

A keyspace gets the backup's size limit once all its keys are restored. Its present limit applies during the restore, and is
never lowered or removed. Under a limit, *--exact* and *--prefix* first make the changes that free space.

## Clients

Clients are added only if all keys were restored, and are skipped if another has their name or key. Their files work again if
the cluster has the old cluster's key and endpoints. In the original cluster, a client that was removed since stays removed. Any
other cluster gets all clients that it has not revoked itself, so remove those again that were revoked after the backup. It also gets the
list of revoked keys (*kv-access*(1)).

# RESTORING A DUMP

Without *--from*, *kv-restore* reads a dump of any cluster or keyspace from stdin. A dump has no settings, so create the
keyspace first, with the original *--kind* and *--ttl*, and with any key groups.

If the dump is damaged or truncated, the keys before that point are restored, and the exit code is 6. The message gives the
offset and the last intact key.

# EXPIRY

Values that have expired by the cluster's time are not restored. If that time is disputed (*kv-consistency*(7)) or unknown, the
restore exits 3 at the first key that has an expiry. Other values keep their expiry time. In a keyspace with a time to live, a
value without an expiry is restored to expire in the year 2100.

Expiry times up to a second apart count as equal, except with *--prefix* or *--exact*.

# SUMMARY LINE

For each keyspace, a line on stderr counts the keys that were _read_, _restored_, _deleted_, _unchanged_, _expired_, _skipped_
(by *--resume*), _kept_ (by *--keep-existing*) and _refused_ because of an error. With *--prefix* or *--exact*, it is printed
only after a failure, and counts only the keys that differed.

# OPTIONS

*--from* _DIR_
	Restore the backup _DIR_, or the newest backup in _DIR_ (see *CHOOSING A BACKUP* in *kv-backup*(1)). With *--keyspace*,
	restore only that keyspace, and no clients. *KV_KEYSPACE* and kv.toml do not limit the restore.

; include as-of

*--prefix* _P_
	With *--from* and *--keyspace*: restore only keys that begin with _P_, which must not be empty.

*--exact*
	With *--from* and *--keyspace*: also delete each key that is not in the backup, or whose saved values have all expired.
	Without *--prefix*, this applies to the whole keyspace. If the backup may lack acknowledged writes of the keyspace, *--exact*
	could delete good keys. It is then refused, unless *--from* names that backup itself.

*--dry-run*
	With *--from*: verify the backup and print the plan or the counts, but change nothing.

*--keep-existing*
	Restore only missing keys. A keyspace that has keys also keeps its settings, and does not become protected. This option
	cannot be combined with *--exact*.

; include resume

	In a resumed run, *--keep-existing* completes a key that has some of its saved siblings and no other value.

	With *--from*, each keyspace has its own files, _FILE.KEYSPACE.keys_ and _FILE.KEYSPACE.keys.sum_, and every failed key is
	retried. These files are ignored if the keyspace is empty, and are removed when the restore succeeds. *--resume* cannot be
	combined with *--prefix* or *--exact*.

; include w

; include strict

; include keyspace

; include endpoint

; include timeout
	The limit applies to each key.

; include config

; include trace

; include help

# EXIT STATUS

; include exit-order

*0*
	All that the input has was restored. A warning says if the input was marked as incomplete; *kv-backup --verify* tests for that.

*1*
	The backup lacks a keyspace that *kv-backup* could not read; restore it from an earlier backup with *--keyspace*. Everything
	else was restored. *--dry-run* also exits 1 for such a backup.

*2*
	Invalid usage or setting, no such keyspace, W above N, input that is not a dump or has a newer format, a value over the
	cluster's limit, or siblings for a linearizable keyspace.

	With *--from*: no backup matches or can be chosen (*kv-backup*(1)), it lacks the keyspace of *--keyspace*, an existing
	keyspace is of the wrong kind, or *--exact* was refused for an incomplete keyspace.

*3*
	Unavailable, or the keyspace was emptied meanwhile: some keys were not restored. Run the command again.

*4*
	Unknown outcome: too few replicas answered in time, so some keys may not have been restored. Run the command again.

*6*
	The dump or backup is damaged or truncated, or too many replicas of a key are corrupt.

; include exit-denied
; include exit-read-only

*8*
	stdin or the backup could not be read, or the *--resume* file could not be written. If that file cannot be opened, no key
	of its keyspace is restored.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Restore only a dump's missing keys, and save the position:

```
$ kv-restore --keyspace shop --keep-existing --resume position <shop.dump
```

_/usr/share/doc/kv/backups.md_ has more recipes.

# SEE ALSO

*kv*(7), *kv-backup*(1), *kv-dump*(1), *kv-put*(1), *kv-keyspace*(1), *kv-consistency*(7), *kv-format*(5)
