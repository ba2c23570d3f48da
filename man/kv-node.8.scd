kv-node(8)

# NAME

kv-node - store a member's share of the data

# SYNOPSIS

*kv-node* [options]

# DESCRIPTION

kv-node stores its member's replicas, and the hints that the member keeps for others, in a commit log, memtables and SSTables. It
acknowledges a write only after it has synced the log.

kv-node serves no data until it has a cluster map, while it is displaced (*kv-gossip*(8)), or after it has learned that its member
was declared dead. A restart never goes back to an older map.

The recipes that this page names are in _/usr/share/doc/kv/troubleshooting.md_, and *kv*(7) defines the terms.

# OPTIONS

; include config

; include daemon-check

; include daemon-options

; include help

# DISK SPACE

Values that were replaced, deleted, purged or dropped stay in the files as garbage until a compaction removes them. *kv-status*(1)
estimates that as RECLAIMABLE. Garbage from before a restart counts once kv-node has read its partitions again.

Once garbage is a fifth of its data, and at least a fifth of a memtable's size, kv-node merges all tables. That takes at most a
fifth of the time, unless half of the data is garbage. On a full disk, 1 % of garbage is enough, and kv-node first rewrites one
table at a time to gain space.

Removing a dropped or emptied keyspace that has an eighth of the member's data or more makes kv-node read the remaining data once.
On a full disk, this also applies from 2 MiB, and to every keyspace while kv-node uses its reserved log segments.

After five seconds with almost no writes, kv-node flushes a log of several segments, and removes spare segments. Without any
write, it also merges small tables. *kv-wait --idle* waits for that.

# FULL DISK

With less than 16 MiB free, beyond what flushes and locks still need, kv-node refuses new values. Gets, deletes and expiry still
work, also after a restart, because it releases its file _reserve_. Writes resume by themselves at 32 MiB. For remedies, see the
recipe "A disk is full". Never delete files in the member's directory. An old value whose replacement the member has refused stays
until that replacement expires, is deleted, or fits.

A full replica still answers gets, so no fallback counts in its place. With N = 3 and W = 2, puts therefore fail if two of a key's
replicas are full, or if one is full and another is down.

A transaction rewrites each value that it locks. The old and new values of all locks must therefore fit into a quarter of the
space for values. A full disk allows at most 1 MiB of old values, and no new ones.

If another program takes the reserve, 16 log segments of 256 KiB remain. Each serves one start or about a thousand deletes, and no
write over 128 KiB. Dropping a keyspace may use half of them. When all are used, deletes need 4 MiB of free space; at 8 MiB the
segments are replaced.

ZFS cannot reserve these segments, and a snapshot keeps the space of _reserve_ from returning. On btrfs and other copy-on-write
file systems, a full disk can also cause a *FAILED SYNC*.

# FAILED SYNC

After a write or sync of the commit log has failed, kv-node logs _log\_failed_ and refuses all writes until it is restarted,
because the kernel may have discarded the data. Gets still work, so no fallback counts in its place, as with a full disk. If kv-node
only lacked a file descriptor to open a segment, it retries, and needs no restart.

*What to do:* check the disk, and then restart kv-node. If the disk is broken, replace it and start with an empty directory.

# DAMAGED DATA

Every block has a checksum. A damaged block makes only its own keys unreadable at this member. kv-node logs
_partition\_unreadable_, refuses writes to those keys, and keeps serving all others. *kv-repair*(8) restores them if another
replica can read that range, and kv-node then logs _partition\_mended_. Until then, the damaged table and those in its key range
cannot be compacted. If it was just flushed, neither can any newer table.

A failed read counts as damage only if its error is EIO, EBADMSG or EUCLEAN. Any other error fails the request, and marks nothing as
damaged.

*What to do:* usually nothing; *kv-wait --settled* returns when the replica is repaired. If kv-node logs _partition\_not\_mended_
or exits with 6, the damage is in hints or in data that a start needs. Then, or if *kv-status*(1) reports a loss, follow the
recipe "Data is corrupt". Keep the directory if there are no other replicas.

To find damage that no client reads, kv-node reads one partition every 30 minutes (256 partitions take five days), and all of them
after any damage. *kv-repair-now --verify* starts that at once.

# STARTS AND REFILLS

The voters check each start for an empty or old directory (*kv-consistency*(7), *Empty and old directories*). Until they have
confirmed it, no strict or cp request, move, purge or refill relies on the member.

If a voter knows a start that the directory lacks, kv-node logs _data\_lost_, and all its replicas in the current cluster map are
*refilling*. A refilling replica takes writes, but does not count for strict gets, and mints a sloppy put only if no other replica
can. *kv-repair*(8) says when a refill ends.

Stop no other member until *kv-wait --settled* returns. If too many replicas or voters are lost, see *RECOVERY* in *kv-member*(1).

If the directory is removed or moved while kv-node runs, it exits with 8.

# SLOW WRITES

When flushes and compactions fall behind, kv-node delays each write by up to 10 ms. If that is not enough, writes wait, and one
whose time runs out is answered _late_. *kv-status --json* counts both, as _delays_ and _waits_.

To keep log syncs fast, compactions and the removal of large tables are throttled, unless they fall behind or, for removals, disk
space is short.

Gets read the disk through io\_uring. They use threads instead if the kernel forbids that (_/proc/sys/kernel/io\_uring\_disabled_,
or a system call filter) or kv was built without liburing.

# MEMORY

*node.memory* (*kv.toml*(5)) limits the resident memory of the whole process. kv-node sets aside 44 MiB and an eighth of the limit
(that eighth is at most 128 MiB) for the program, its requests and its Merkle trees. The rest is the storage engine's budget: 12
MiB with a limit of 64 MiB, and 292 MiB with 384 MiB. If *value\_bytes\_max* is large, the budget shrinks to leave space for four
such values, but at most by half.

[[ *Part of the budget*
:[ *Size*
|  memtables
:  Up to five eighths, in pieces of an eighth (at most 64 MiB each). Beyond that, writers wait.
|  filters and indexes
:  A quarter, and up to three quarters while the memtables leave that unused.
|  block cache
:  Whatever the other two leave. It shrinks when the process nears its limit.

_/usr/share/doc/kv/sizing.md_ says how much memory the filters and indexes need, and *kv-status --json* shows the parts under
_storage_, _memory_.

The limit can be exceeded in three cases:

- Many values of several megabytes are in flight. Waiting writes have two queues, each of an eighth of *node.memory* (at most 64
  MiB), and coordinators retry those that do not fit.
- The keyspaces have more than one N. The Merkle trees take 10 MiB for each.
- *node.memory* was lowered, and the first start replays a commit log that was written under the higher limit.

# OPEN FILES

kv-node raises its limit of open files to the hard limit; the systemd units allow 65,536. Tables may take a quarter of them.
*kv-network*(7), *FLOODS*, has the limits on connections.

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
:  A start found damage, or a block of hints cannot be read; repairs are then owed for those hints. If the block holds kv-node's
   own records of refills and owed repairs, every start refills all replicas until you empty the directory.
|  damage\_not\_noted
:  Damage was found, and the disk is too full to record it. kv-node records it before any other write.
|  leaves\_differ
:  A Merkle leaf did not match its data. The partition is repaired from the other replicas.
|  leaves\_unreadable
:  A partition's Merkle leaves are damaged, and are computed again.
|  hint\_unreadable
:  A hint cannot be decoded. It is kept, and a repair is owed in its place.
|  losses\_not\_noted, verdict\_not\_noted, map\_not\_kept
:  The voters' verdict or a newer cluster map could not be stored, and such a map is not used. Check the disk.
|  loss\_accepted, start\_vouched\_for
:  An admin has run *kv-member accept-loss* or *kv-member vouch*.
|  amnesia\_met
:  Another replica has writes of this member that the member itself lacks. kv-node draws a new incarnation.
|  incarnation\_not\_drawn
:  The new incarnation could not be stored. Until it is, other replicas mint the puts.

# EXIT STATUS

; include daemon-exit

# ENVIRONMENT

; include daemon-environment

*KV_NODE_MEMORY*, *KV_NODE_COMPRESSION*
	Override *node.memory* and *node.compression*.

# FILES

_DIRECTORY/node_
	The metadata, commit log, SSTables and reserves, which *kv-format*(5) lists and *kv-fsck*(1) verifies. _DIRECTORY_ is the
	setting _directory_. Copy or move _DIRECTORY/node_ only as a whole, and only while kv-node is stopped. A single file from an
	older copy is detected as corruption or as a rollback, within the *LIMITS* of *kv-consistency*(7).

; include daemon-files

# EXAMPLES

; include daemon-examples

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-status*(1), *kv-gossip*(8), *kv-coordinator*(8), *kv-repair*(8), *kv-fsck*(1), *kv-format*(5),
*kv-protocol*(7)
