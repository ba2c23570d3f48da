kv-backup(1)

# NAME

kv-backup - save every keyspace with its settings, and the access list

# SYNOPSIS

*kv-backup* [options] _DIR_++
*kv-backup* *--verify* [*--json*] _DIR_

# DESCRIPTION

*kv-backup* writes a new backup of the whole cluster into a subdirectory of _DIR_, and prints that subdirectory's path. It creates _DIR_
if necessary. *kv-restore --from* restores the backup into this cluster or another, which may have a different size.

A backup holds a dump of each keyspace, with its keys, values, siblings and expiry times. It also holds the cluster map, which has the
keyspaces' settings, including their key groups, and the clients' public keys and roles. It does not hold the cluster's secret key or the members' settings, so
keep a copy of _/etc/kv_, too. The files are not encrypted, and only their owner can read them. *kv-format*(5) describes them.

A backup is complete or absent. It is written to _DIR/.kv-backup-partial_, and gets its name only when all of it is on disk. A run that fails
or is killed leaves the earlier backups whole, and the next run removes what is left of it. Only one *kv-backup* at a time can write
to a directory.

The cluster serves during a backup, so a backup is not a snapshot: a write that happens meanwhile may be in it or not. Each
keyspace is read as *kv-dump*(1) reads it by default. The backup therefore fails if too many replicas are down or refilling, or if
a keyspace is emptied or recreated while it runs.

*kv-backup* needs the role _admin_ (*kv-access*(1)) or the cluster's key.

## Several backups in one directory

A backup's name is a serial number and the time in UTC at which it began, such as _000012-20261226T020000Z_. The newest backup is the
one with the highest number.

*--verify* and *kv-restore --from* take the path of one backup, or a directory of backups, in which they use the newest. If the
directory has backups of several clusters, they exit 2, and you must name one backup. So use a new directory for a cluster
that was created anew, or that has got a new id from *kv-recover*(1).

## Nightly backups

The unit _kv-backup.timer_ starts _kv-backup.service_ every night between 02:00 and 02:30, and makes up for a run that was missed
while the host was off. The service runs *kv-backup --keep 7 /var/lib/kv-backup* as the user _kv_. Enable the timer on one member's host:

```
# systemctl enable --now kv-backup.timer
```

To change the arguments, run *systemctl edit kv-backup*. Another directory must belong to the user _kv_, and must be listed in
_ReadWritePaths_:

```
[Service]
Environment="KV_BACKUP=--keep 30 /srv/backups/kv"
ReadWritePaths=/srv/backups/kv
```

# OPTIONS

*--keep* _N_
	After the new backup is complete, remove all but the newest _N_ backups of this cluster. _N_ is at least 1. Backups of other clusters
	stay, as do those whose _MANIFEST_ or _cluster.map_ is damaged. Without this option, no backup is removed.

*--verify*
	Read an existing backup and check all its checksums, instead of making a new one. This needs no cluster.

*--json*
	Print one JSON object in place of the path. It has _path_, _time_ (when the backup began), _cluster_ (the id), _clients_ (their
	number) and _keyspaces_, an array of objects with _name_ and _keys_.

; include endpoint

; include timeout
	Each page of a dump has that time.

; include config

; include help

# EXIT STATUS

*0*
	The backup is complete, or *--verify* found it whole.

*2*
	The usage or a setting is wrong, _DIR_ is itself a backup, or another *kv-backup* is writing there. With *--verify*: _DIR_ has no
	backup, it has backups of several clusters, or a newer version wrote the backup.

*3*
	Too few replicas answered, or a keyspace was emptied or recreated meanwhile. No backup was made.

*6*
	Too many replicas found their data corrupt. With *--verify*: a file of the backup is damaged or missing.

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

Copy a new backup to another machine:

```
$ backup=$(kv-backup /var/backups/kv) && rsync -a "$backup" vault:kv/
```

# SEE ALSO

*kv*(7), *kv-restore*(1), *kv-dump*(1), *kv-format*(5)
