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

Each saved key gets its saved values, including siblings, in place of its current ones. Other keys are left alone, unless
*--exact* deletes them. *kv-restore* does not ask for confirmation, so try *--dry-run* first. With *--from*, it verifies the
files that it needs before it writes, so a damaged backup changes nothing.

Only keys that differ are written. If a restore is interrupted or incomplete, run the same command again. Keys are sent in
parallel batches, in bounded memory. A key that fails does not stop the others; the first ten are named on stderr.

A restore is not atomic, and can overwrite or delete a concurrent write. If the saved key has siblings, a concurrent write
becomes another sibling. A last-write-wins keyspace keeps only one of a key's siblings, and a linearizable keyspace refuses
such a key. If the keyspace is emptied meanwhile, the restore exits 3.

If the backup may have only a part of some transactions (*kv-backup*(1)), *kv-restore* warns, and restores it all the same. Transactions are whole once all keys
are restored into an empty keyspace, or with *--exact*.

Restoring also sets back counters and the locks of *kv-lock*(1), which stops the commands that hold those locks. Their fences
keep rising.

# RESTORING A PREFIX

With *--prefix* or *--exact*, *kv-restore* changes only keys, and no settings or clients. The keyspace must exist, and you must
name it with *--keyspace*, even if it is _default_. The backup is compared with the current keys, which are read with a strict
quorum, as in *kv-dump*(1). The backup's name and the counts are printed on stdout:

```
keyspace shop, prefix 'cart:': 12 restored, 3 deleted, 985 unchanged
```

Without *--exact*, this line also counts the keys that *--exact* would delete.

# RESTORING A BACKUP

Without *--prefix* and *--exact*, *--from* restores keyspaces, data and clients. This needs the role _admin_ (*kv-access*(1))
or the cluster's key. *kv-restore* prints its plan on stdout, prepares the keyspaces, restores the keys, and finally adds the
clients.

## Keyspaces

- A missing keyspace is created with the backup's settings, including its key groups and *--transactions*. A keyspace that has keys
  can gain that flag, but does not lose it.
- An empty keyspace with different settings, such as _default_ in a new cluster, is dropped and created again, unless it is
  protected.
- A keyspace that has keys or is protected keeps its N, placement and key groups; the plan says if they differ from the
  backup's. It gets the backup's R, W, strictness and ttl. If its kind (ap, lww or cp) differs, the restore is refused, and
  you must drop the keyspace first.
- A keyspace that is not in the backup is not changed.

If the cluster has too few hosts for a new keyspace, the restore first gives up the placement by data centre, and then lowers
N. R and W are adjusted so that a majority stays a majority, and R + W stays above N if it was. The plan shows the difference.

A keyspace that was protected (*kv-keyspace*(1)) becomes protected again; with members older than 0.4.0, you get a warning
instead. A restore never removes protection. *The read-only flag is not restored.* If a keyspace to restore is read-only now,
*kv-restore* changes nothing and exits 7.

A keyspace gets the size limit of the backup once all its keys are restored. A limit that it has now applies during the restore, and is never lowered or removed. Under a limit,
*--exact* and *--prefix* compare the keys twice, and make the changes that free room first.

If *kv-backup* could not read a keyspace, *kv-restore* restores the others, names the missing one, and exits 1. Restore it from
an earlier backup with *--keyspace*. A keyspace that was left out on purpose, or dropped during the backup, is only listed in
the plan.

## Clients

Clients are added only if all saved keys were restored. Their files work again if the new cluster has the old cluster's key and
endpoints. A client is skipped if another has its name or key.

In the cluster that the backup came from, a client that was removed since stays removed. Any other cluster gets all of the
backup's clients, so remove revoked ones again.

# RESTORING A DUMP

Without *--from*, *kv-restore* reads a dump from stdin. The dump may come from any cluster or keyspace. If the target keyspace
does not exist, the restore stops. A dump records no settings, so create the keyspace first, with the original *--kind*,
*--ttl*, *--group-by* and *--group-fields*. You may also choose different key groups, or none.

Each block's checksum is verified before its keys are used. If the dump is damaged or truncated, the keys before that point
are restored, and the exit code is 6. The message gives the offset and the last intact key.

# EXPIRY

Values that have expired are not restored. The cluster's time decides this, and not the local clock. If that time is disputed
(*kv-consistency*(7)) or no coordinator reports it, the restore exits 3 at the first key that has an expiry.

Other values keep their expiry time, whatever the keyspace's time to live. If the keyspace has one, a value without an expiry
is restored to expire in the year 2100.

A member that runs kv's first release delays the expiry by the time that the put takes. Expiry times up to a second apart
therefore count as equal, except with *--prefix* or *--exact*.

# SUMMARY LINE

For each keyspace, a line on stderr counts the keys. On a terminal, it also shows progress. With *--prefix* or *--exact*, the
final line is printed only after a failure, and counts only the keys that differed.

[[ *Count*
:[ *Keys that were*
|  read
:  read from the dump or backup
|  skipped
:  done by an earlier run (*--resume*)
|  restored
:  written
|  deleted
:  deleted by *--exact*
|  unchanged
:  already equal to the saved key
|  kept
:  left alone by *--keep-existing*
|  expired
:  left alone, because all saved values have expired
|  refused
:  not restored because of an error

# OPTIONS

*--from* _DIR_
	Restore the backup _DIR_, or the newest backup in _DIR_ (see *CHOOSING A BACKUP* in *kv-backup*(1)). With *--keyspace*,
	restore only that keyspace, and no clients. *KV_KEYSPACE* and kv.toml do not limit the restore.

; include as-of

*--prefix* _P_
	With *--from* and *--keyspace*: restore only keys that begin with _P_, which must not be empty.

*--exact*
	With *--from* and *--keyspace*: also delete each key that is not in the backup, or whose saved values have all expired.
	Without *--prefix*, this applies to the whole keyspace.

*--dry-run*
	With *--from*: verify the backup and print the plan, but change nothing. With *--prefix* or *--exact*, print how many keys
	would be restored and deleted.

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
	The restore is complete.

*1*
	The backup lacks a keyspace that *kv-backup* could not read. Everything else was restored. *--dry-run* also exits 1 for
	such a backup.

*2*
	Invalid usage or setting, no such keyspace, W above N, input that is not a dump or has a newer format, a value over the
	cluster's limit, or siblings for a linearizable keyspace.

	With *--from*: no backup matches, it is unclear which is the newest, _DIR_ has backups of several clusters, or an existing
	keyspace is of the wrong kind. The code is also 2 if the backup lacks the keyspace named by *--keyspace*, or if a full
	restore finds that the newest backup has only selected keyspaces and an earlier one has others.

*3*
	Unavailable: some keys were not restored. Run the command again.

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

Show the plan for the newest backup, and then restore all of it:

```
$ kv-restore --from /var/backups/kv --dry-run
$ kv-restore --from /var/backups/kv
```

Restore a compressed dump:

```
$ zstd -dc users.zst | kv-restore
kv-restore: read 10000, restored 10000 in 1.57 s (6387/s) into keyspace default
```

Restore only the missing keys, and save the position in case of an interruption:

```
$ kv-restore --keyspace shop --keep-existing --resume position <shop.dump
```

Load yesterday's data into a separate keyspace to inspect it:

```
$ kv-keyspace create scratch
$ kv-dump --from /var/backups/kv --as-of yesterday --keyspace shop |
    kv-restore --keyspace scratch
```

# SEE ALSO

*kv*(7), *kv-backup*(1), *kv-dump*(1), *kv-put*(1), *kv-keyspace*(1), *kv-consistency*(7), *kv-format*(5)
