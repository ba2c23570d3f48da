kv-node(8)

# NAME

kv-node - store a member's share of the data

# SYNOPSIS

*kv-node* [options]

# DESCRIPTION

kv-node stores its member's replicas, and the hints that the member keeps for others. Coordinators and kv-repairs of all
members send it requests. The cluster map, which it gets from its own kv-gossip, says which partitions it holds.

```
                      kv-coordinators, kv-repairs
                                |
  mint, merge, read ...         v
  +---------------------------------------------------+
  | kv-node   records, hints, owed repairs, leaves    |
  |    commit log -> memtable -> SSTables             |
  +---------------------------------------------------+
```

One replica *mints* a put: it applies the put to its record and gives the write a dot. The other replicas merge the resulting
record. Each acknowledges a write only after it has synced its commit log. Writes that arrive during a sync share the next one.

kv-node serves no data until it has a cluster map, while it is displaced (*kv-gossip*(8)), or after it has learned that its member
was declared dead. It stores the newest map before it uses it, so a restart never goes back to an older one.

In an incident, run *kv-status*(1) first. It names the member and the problem, and the sections *FULL DISK*, *FAILED SYNC*,
*DAMAGED DATA* and *STARTS AND REFILLS* below say what to do. *kv*(7) defines the terms.

# OPTIONS

; include config

; include daemon-options

; include help

# DISK SPACE

Values that were replaced, deleted, purged or dropped stay in the files as garbage until a compaction removes them. kv-node knows how much that is, and *kv-status*(1) shows
it as RECLAIMABLE, together with the records that wait for a purge. RECLAIMABLE is an estimate, because kv-node counts bytes before compression. Once garbage is a fifth of its data, and at least a fifth of a memtable's size, kv-node flushes the memtable and merges all tables into
the deepest level. That goes on beside the clients' writes, and takes at most a fifth of the time unless half of the data is garbage. Garbage from before a restart counts
once kv-node has read its partitions again.

On a full disk, 1 % of garbage is enough. A merge needs free space for its output, so kv-node then first rewrites one table at a time.

A dropped or emptied keyspace is removed key by key if it has less than an eighth of the member's data. A larger one is dropped by ranges, which rewrites the tables around it and
reads the remaining data once.

After five seconds with almost no writes, kv-node flushes a log of several segments, and removes spare segments. Without any write, it also merges small tables. *kv-wait --idle*
waits until that is done.

# FULL DISK

When the free space is less than 16 MiB, plus the memtables and a thousandth of its data, kv-node refuses new values, and *kv-status*(1) reports that the member takes no writes. Gets and
deletes still work: the file _reserve_ keeps space for deletes. Nothing is lost, and a kv-node that starts on a full disk serves gets and deletes.

kv-node releases _reserve_ when the disk is nearly full, and a program that keeps writing may take that space, too. So it also keeps 16
log segments of 256 KiB, which it never releases. On a disk that stays full, each start uses one of them, and so do about every thousand deletes.
Meanwhile it refuses writes of more than 128 KiB. When all segments are used, deletes fail until 4 MiB are free. kv-node replaces them as soon as 8 MiB are free.

*What to do:* run *kv-repair-now --reclaim*, free space on the file system, delete keys, or drop or empty a keyspace. Writes resume without a restart. Never delete files in the
member's directory.

On a copy-on-write file system such as btrfs, a full disk can also fail a write whose space was allocated before. kv-node treats
that as a failed sync.

# FAILED SYNC

After a write or sync of the commit log has failed, kv-node logs _log\_failed_ and refuses all writes until it is restarted. It
does not retry, because the kernel may have discarded the data. Gets still work. A log segment that could not be opened for lack
of file descriptors is different: kv-node retries, and writes resume without a restart.

*What to do:* check the disk, and then restart kv-node. If the disk is broken, replace it and start with an empty directory.

# DAMAGED DATA

Every block has a checksum. A read of a damaged block fails as corrupt; it never returns an old value or "no such key". The
coordinator then uses the other replicas, and a command exits 6 only if too few of them can answer.

A damaged block makes only its own keys unreadable at this member. kv-node logs _partition\_unreadable_, refuses writes to keys
whose record it cannot read, and keeps serving all other keys. *kv-repair*(8) first exchanges everything that is readable with every
other replica. Then kv-node drops the range that the block may have held, logs _partition\_mended_, and refills the replica. This also
works if several replicas of a partition are damaged, as long as another one can read that range.

Until then the damaged table cannot be compacted, and neither can the tables in its key range. If it was just flushed, that
holds for all newer tables. The block stays in its file, and *kv-fsck*(1) reports it, until a compaction rewrites the file.

*What to do:* usually nothing; *kv-wait --settled* returns when the replica is repaired. There are two exceptions:

- If kv-node logs _partition\_not\_mended_, or exits with 6, the damage is in hints or in data that a start needs. Stop it, empty
  its directory, and start it. It refills from the other members. Keep a copy of the directory if there are no other replicas.
- If no other replica can read the damaged range, as with N = 1, the block stays and *kv-status*(1) reports a loss.
  *kv-member accept-loss* gives up its keys.

To find damage that no client reads, kv-node reads one partition every 30 minutes (256 partitions take five days), and all of
them after any damage. *kv-repair-now --verify* starts that at once.

# STARTS AND REFILLS

kv detects a directory that was emptied, restored from a copy, or mounted late. Each start draws a random name, and kv-node
sends the voters that name and the names of the directory's earlier starts. While it writes (at most every two seconds) and when
it stops, it *renews* its start with another name, so a copy that was made while it ran is detected, too.

Until a majority of the voters has confirmed the start, the member counts for no strict or cp request, and no move, purge or
refill relies on it. This wait has no time limit, but sloppy requests may use the member after three seconds.

If a voter knows a start that the directory lacks, kv-node logs _data\_lost_, and all its replicas are *refilling*: those of the
current cluster map, also if the directory holds an older one. A refilling
replica takes writes, but does not count for strict gets, and mints a sloppy put only if no other replica can. The refill ends
when *kv-repair*(8) has brought the replica in sync with all others, of which one must be whole.

*What to do:* wait with *kv-wait --settled*, and do not stop other members meanwhile. If no replica is whole, as with N = 1, the
refill lasts until *kv-member accept-loss*. If the voters are lost for good, *kv-member vouch* replaces their verdict.

If the directory is removed or moved while kv-node runs, it exits with 8.

# SLOW WRITES

When flushes and compactions fall behind, kv-node delays each write by up to 10 ms. If that is not enough, writes wait, and one
whose time runs out is answered _late_. *kv-status --json* counts both, as _delays_ and _waits_.

While clients write, kv-node limits the rate of compactions, so that syncs of the log do not wait behind them. The limit is eight times the rate
of the clients' writes, and at least 16 MiB a second. It rises as compactions fall behind, and is lifted when writes have to be delayed or when nobody has written
for a second.

For the same reason, large tables that a compaction has replaced are removed with pauses between them, so their space returns a little later. There are no
pauses if disk space is short, after a storage error, or if more than 1 GiB is waiting for removal.

Gets that miss the memory read through io\_uring. Threads read blocks above 64 KiB and blocks for scans. They read all blocks if
the kernel forbids io\_uring (_/proc/sys/kernel/io\_uring\_disabled_, or a system call filter) or kv was built without liburing.

# MEMORY

*node.memory* (*kv.toml*(5)) limits the resident memory of the whole process. kv-node sets aside 44 MiB and an eighth of the
limit (that eighth is at most 128 MiB). The rest is the storage engine's budget: 12 MiB with a limit of 64 MiB, and 292 MiB with 384 MiB. If *value\_bytes\_max* is large, the budget shrinks to leave
space for four such values, but at most by half.

[[ *Part of the budget*
:[ *Size*
|  memtables
:  Up to five eighths, in pieces of an eighth (at most 64 MiB each). Beyond that, writers wait.
|  filters and indexes
:  A quarter, and up to three quarters while the memtables leave that unused. An eighth of the budget pins them in memory; the rest is a cache, where a miss costs one read of about 16 KiB.
|  block cache
:  Whatever the other two leave.

Filters take 1.25 bytes for each key, and indexes about 48 bytes for each block. A block has 4 KiB before compression. Once the uncompressed data is
over 21 times the budget, new blocks grow to at most 16 KiB, to keep the indexes small. A get needs one disk read while filters and indexes fit into their part,
and up to three otherwise. A table has 2 MiB with the least *node.memory*, 9 MiB with the default, and 16 MiB from 640 MiB on. Once a level has over
1,024 tables, new ones are up to 16 times as large. Tables stay open as long as this memory and the limit of open files allow.

[[ *Outside the budget*
:[ *Size*
|  the program
:  about 10 MiB
|  Merkle leaves
:  10 MiB for each different N among the keyspaces
|  the last 65,536 puts, kept to recognise retries
:  3 MiB
|  requests in flight, write buffers, the allocator's free memory
:  the rest

kv-node checks its resident size ten times a second. If less than three sixteenths of *node.memory* (at most 32 MiB) are left, it
returns free memory to the system and shrinks the block cache, which takes no new blocks once a quarter of that margin is used. *kv-status --json* shows the parts under _storage_, _memory_.

Gets read about 4 MiB of values from the disk at a time, and the others wait. Large values also wait while their coordinator has not read its earlier replies.

The limit can be exceeded in three cases:

- Many values of several megabytes are in flight. kv-node queues writes that wait for space or for
  their key up to an eighth of *node.memory* (at most 64 MiB). Writes that wait for a newer map have a second queue of that size.
  Further writes are not taken, and their coordinators retry them.
- The keyspaces have more than one N.
- *node.memory* was lowered, and the first start replays a commit log that was written under the higher limit.

# OPEN FILES

kv-node raises its limit of open files to the hard limit; the systemd units allow 65,536. Each use has a cap: a quarter of the limit for
tables, half for ipc connections, and a third (at most 16,384) for TCP connections. At the ipc limit it closes the
connection that has been idle longest. *kv-network*(7), *FLOODS*, has the rules for TCP.

# READINESS, SIGNALS, LOG

; include daemon-readiness

*SIGTERM*, *SIGINT*
	kv-node refuses writes, so that coordinators use other replicas, syncs the log (for at most 20 seconds), records that the
	stop was clean, and exits 0.

*SIGKILL*
	Safe at any moment. Acknowledged writes were synced. The next start replays the log, and cuts off a torn end, which holds no
	acknowledged write.

; include daemon-log

These events deserve an alert:

[[ *Event*
:[ *Meaning*
|  log\_failed
:  The commit log could not be written or synced. See *FAILED SYNC*.
|  storage\_job\_failed
:  A flush or compaction failed, for example on a full disk.
|  storage\_corrupt
:  The start found a table, or a synced part of the log, damaged or missing. The affected replicas refill.
|  data\_damaged
:  A start found damage, or a block of hints cannot be read; repairs are then owed for those hints. If the block holds kv-node's
   own records of refills and owed repairs, every start refills all replicas until you empty the directory.
|  damage\_not\_noted
:  Damage was found, and the disk is too full to record it. kv-node records it before any other write.
|  partition\_unreadable, partition\_not\_mended
:  See *DAMAGED DATA*.
|  leaves\_differ
:  A Merkle leaf did not match its data. The partition is repaired from the other replicas.
|  leaves\_unreadable
:  A partition's stored Merkle leaves are damaged. They are computed again from its data.
|  hint\_unreadable
:  A hint cannot be decoded. It is kept, and a repair is owed in its place.
|  data\_lost
:  The directory was emptied or rolled back. See *STARTS AND REFILLS*.
|  losses\_not\_noted, verdict\_not\_noted
:  The voters' verdict could not be stored. Check the disk.
|  loss\_accepted, start\_vouched\_for
:  An admin has run *kv-member accept-loss* or *kv-member vouch*.
|  map\_not\_kept
:  A newer cluster map could not be stored, so kv-node does not use it. Check the disk.
|  amnesia\_met
:  Another replica knows writes of this member that the member itself lacks. kv-node draws a new incarnation, so that it reuses no dot.
|  incarnation\_not\_drawn
:  The new incarnation could not be stored. Until it is, kv-node answers puts _busy_, and other replicas mint them.
|  displaced, endpoint\_leads\_to\_another\_member, frame\_for\_another\_member
:  An address leads to the wrong process. See *kv-gossip*(8), *ADDRESSES*.
|  clone\_seen, cluster\_key\_refused
:  A second process runs as this member, or another member has a different cluster key. See *kv-gossip*(8), *ADDRESSES*.

# EXIT STATUS

; include daemon-exit

# ENVIRONMENT

; include daemon-environment

*KV_NODE_MEMORY*, *KV_NODE_COMPRESSION*
	Override *node.memory* and *node.compression* of kv.toml.

# FILES

_DIRECTORY_ is the setting _directory_. Copy or move _DIRECTORY/node_ only as a whole, and only while kv-node is stopped. A single
file from an older copy is detected as corruption or as a rollback, within the *LIMITS* of *kv-consistency*(7). *kv-fsck*(1)
verifies a stopped kv-node's directory.

_DIRECTORY/node/LOCK_
	Locked while a kv-node uses the directory.

_DIRECTORY/node/meta.sqlite_, _meta.sqlite-journal_
	The directory's identity (daemon, member, cluster, format), the manifest of live files, the incarnation, the names of the
	starts, and the newest map. The journal stays when it is not in use.

_DIRECTORY/node/NNNNNN.log_, _N.spare_
	Segments of the commit log, of 4 MiB each, or more for one large record. A spare is an allocated segment that waits for reuse.

_DIRECTORY/node/NNNNNN.sst_
	SSTables. They never change once written.

_DIRECTORY/node/reserve_, _N.reserve_
	Space for deletes on a full disk.

; include daemon-files

# EXAMPLES

; include daemon-examples

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-status*(1), *kv-gossip*(8), *kv-coordinator*(8), *kv-repair*(8), *kv-fsck*(1), *kv-format*(5),
*kv-protocol*(7)
