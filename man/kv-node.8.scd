kv-node(8)

# NAME

kv-node - store a member's share of the data

# SYNOPSIS

*kv-node* [options]

# DESCRIPTION

kv-node stores its member's replicas, and the hints that the member keeps for others, in a commit log, memtables and SSTables. It
acknowledges a write only after it has synced the log. It serves no data until it has a cluster map, while it is displaced
(*kv-gossip*(8)), or after it has learned that its member was declared dead.

The recipes that this page names are in _/usr/share/doc/kv/troubleshooting.md_.

# OPTIONS

; include config

; include daemon-check

; include daemon-options

; include help

# DISK SPACE

Values that were replaced, deleted, purged or dropped stay in the files as garbage, which *kv-status*(1) estimates as RECLAIMABLE.
kv-node removes the garbage once it is about a fifth of the data, and sooner on a full disk. *kv-repair-now --reclaim* starts that
at once.

# FULL DISK

With less than 16 MiB free, beyond what flushes and transactions still need, kv-node refuses new values. Gets, deletes and expiry
still work, also after a restart, because kv-node keeps some space in reserve. Writes resume by themselves at 32 MiB.

A full replica still answers gets, so no fallback counts in its place. With N = 3 and W = 2, puts therefore fail if two of a key's
replicas are full, or if one is full and another is down.

A transaction rewrites each value that it locks, so the old and new values of all locks must fit into a quarter of the space for
values. On a full disk, transactions can lock at most 1 MiB of values, and cannot store new ones.

If another program takes the reserve, a last reserve remains for about 16,000 deletes or 16 starts. After that, deletes need 4 MiB of
free space. ZFS cannot keep the last reserve, and a snapshot keeps the first reserve from being freed. On btrfs and other copy-on-write file
systems, a full disk can also cause a *FAILED SYNC*.

*What to do:* follow the recipe "A disk is full". Never delete files in the member's directory.

# FAILED SYNC

After a write or sync of the commit log has failed, kv-node logs _log\_failed_ and refuses all writes until it is restarted,
because the kernel may have discarded the data. Gets still work, so no fallback counts in its place, as with a full disk.

*What to do:* check the disk, and then restart kv-node. If the disk is broken, replace it and start with an empty directory.

# DAMAGED DATA

Every block has a checksum. A damaged block makes only its own keys unreadable at this member. kv-node logs
_partition\_unreadable_, refuses writes to those keys, and keeps serving all others. *kv-repair*(8) restores them if another
replica can read that range, and kv-node then logs _partition\_mended_. Until then, some tables cannot be compacted.

To find damage that no client reads, kv-node reads one partition every 30 minutes, and all of them after any damage.
*kv-repair-now --verify* starts that at once.

*What to do:* usually nothing; *kv-wait --settled* returns when the replica is repaired. If kv-node logs _partition\_not\_mended_
or exits with 6, or if *kv-status*(1) reports a loss, follow the recipe "Data is corrupt". Keep the directory if there are no other
replicas.

# STARTS AND REFILLS

If the voters find that a kv-node has started with an empty or old directory (*kv-consistency*(7), *Empty and old directories*), it
logs _data\_lost_, and all its replicas are *refilling*. A refilling replica takes writes, but is not eligible for strict or cp
quorums. Stop no other member until *kv-wait --settled* returns. If too many replicas or voters are lost, see *RECOVERY* in
*kv-member*(1).

# MEMORY

*node.memory* (*kv.toml*(5)) limits the resident memory of the whole process. _/usr/share/doc/kv/sizing.md_ says how much a member
needs, and *kv-status --json* shows how it is used. The limit can be exceeded in three cases:

- Many values of several megabytes are in flight.
- The keyspaces have more than one N. The Merkle trees take 10 MiB for each.
- *node.memory* was lowered, and the first start replays a commit log that was written under the higher limit.

# READINESS, SIGNALS, LOG

; include daemon-readiness

*SIGTERM*, *SIGINT*
	kv-node refuses writes, syncs the log for at most 20 seconds, records a clean stop, and exits 0.

*SIGKILL*
	This is safe at any moment. The next start replays the log, which has every acknowledged write.

; include daemon-log

These events deserve an alert, as do those in *kv-gossip*(8), *ADDRESSES*:

[[ *Event*
:[ *Meaning*
|  log\_failed
:  See *FAILED SYNC*.
|  partition\_unreadable, partition\_not\_mended
:  See *DAMAGED DATA*.
|  data\_lost
:  See *STARTS AND REFILLS*.
|  storage\_job\_failed
:  A flush or compaction failed, for example on a full disk.
|  storage\_corrupt
:  The start found a table, or a synced part of the log, damaged or missing. The affected replicas refill.
|  data\_damaged
:  A start found damage, or a block of hints cannot be read. If every start logs it and refills all replicas, empty the directory.
|  damage\_not\_noted
:  Damage was found, and the disk is too full to record it.
|  leaves\_differ, leaves\_unreadable, hint\_unreadable
:  A Merkle tree or a hint is damaged. kv repairs that by itself, but check the disk.
|  losses\_not\_noted, verdict\_not\_noted, map\_not\_kept, incarnation\_not\_drawn
:  kv-node could not store its metadata. Check the disk.
|  loss\_accepted, start\_vouched\_for
:  An admin has run *kv-member accept-loss* or *kv-member vouch*.
|  amnesia\_met
:  Another replica has writes of this member that the member itself lacks.

# EXIT STATUS

; include daemon-exit

# ENVIRONMENT

; include daemon-environment

*KV_NODE_MEMORY*, *KV_NODE_COMPRESSION*
	Override *node.memory* and *node.compression*.

# FILES

_DIRECTORY/node_
	The data, which *kv-format*(5) describes and *kv-fsck*(1) verifies. _DIRECTORY_ is the setting _directory_. Copy or move
	_DIRECTORY/node_ only with all its files, and only while kv-node is stopped. If it is removed or moved while kv-node runs, kv-node
	exits with 8.

; include daemon-files

# EXAMPLES

; include daemon-examples

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-status*(1), *kv-gossip*(8), *kv-coordinator*(8), *kv-repair*(8), *kv-fsck*(1), *kv-format*(5)
