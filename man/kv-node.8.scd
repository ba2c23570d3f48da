kv-node(8)

# NAME

kv-node - store a member's share of the data

# SYNOPSIS

*kv-node* [options]

# DESCRIPTION

Keeps the records of those partitions whose slot its member holds by the cluster map, and the
hints it holds for others as a fallback. It is asked by kv-coordinators and kv-repairs, its
own member's and others'. By itself it asks nobody but its own kv-gossip.

```
                      kv-coordinators, kv-repairs
                                |
  mint, merge, read ...         v
  +---------------------------------------------------+
  | kv-node   records, hints, owed repairs, leaves    |
  |    commit log -> memtable -> SSTables             |
  +---------------------------------------------------+
```

A put is *minted* at one kv-node: it reads its record, applies the put, gives it a dot, and
appends the result to its log. The others merge what it made. Each answers a write only once
its log is synced to disk; what arrives while a sync runs shares the next one.

It starts without a map, and serves from the moment its kv-gossip has told it one; it keeps the
newest one it serves by, so that a restart never makes it older. It serves no data while it is displaced (*kv-gossip*(8)),
or once it knows that its member was declared dead.

Each start draws a random name. kv-node shows the voters that name and those of the directory's earlier starts. Until a
majority has confirmed that the directory continues the last start that they recorded, the node counts for no strict or cp
request, and no move, purge or refill relies on it. This wait has no time limit, but sloppy requests may use the node after 3
seconds. *kv-member vouch* replaces the verdict if the voters are lost.

While it writes, and when it stops, kv-node *renews* its start: it draws another name and shows it to the voters, at most every two
seconds. A copy of the directory that was made before lacks that name. If the directory is removed or moved, kv-node exits with 8.

If a voter knows a start that the directory lacks, the directory was wiped or rolled back. That verdict takes effect whenever
it arrives. Every partition is then *refilling*: it takes writes, but does not count for strict reads, and mints a sloppy put
only if no other replica can. The refill ends when *kv-repair*(8) has brought the copy in sync with the other replicas, of
which one must be whole. If none is, as with N = 1, it lasts until *kv-member accept-loss*.

After a failed write or sync of its log it accepts no more writes until it is started
again; reads go on. A block whose checksum fails is answered as corrupt, never as absent.

What a get needs that is not in memory is read through io\_uring, without a thread; blocks above 64 KiB, and
those of scans, by threads. Where the kernel
does not allow that (_/proc/sys/kernel/io\_uring\_disabled_, a filter of system calls), or kv was built
without liburing, threads read them: what is answered is the same.

# OPTIONS

*--config* _FILE_
	The member's settings. Without it: *$KV_CONFIG*, which must exist if it is set; else the
	first there is of ~/.config/kv/kv.toml and /etc/kv/kv.toml. See *kv.toml*(5).

*--log-level* _LEVEL_
	The least to log: _debug_, _info_, _warning_ or _error_. Over *KV_LOG_LEVEL* and the
	file; default _info_.

*--ready-fd* _NUMBER_
	Write a newline to this open file descriptor, and close it, when the daemon listens.

*-h*, *--help*
	Print a summary with examples.

*--version*
	Print the version.

# MEMORY

The setting *node.memory* (*kv.toml*(5)) is what the process may have resident, all in all. The storage
gets what is left of it after 44 MiB and an eighth (at most 128 MiB): 12 of 64 MiB, 292 of 384. Where
*value_bytes_max* is large, it leaves room for four such values, or half.
This part is divided further:

|[ memtables
:< The newest writes, and those that wait for their flush: up to five eighths, in pieces of an
   eighth, at most 64 MiB each. Then writers wait.
|  filters, indexes
:  Of the tables' sections, each of about a mebibyte of data: up to a quarter. Half
   of that is kept as long as its tables are; of the rest the section longest unused gives way, and is read
   again when it is asked for, with one read of some 16 KiB.
   They take about a fiftieth of the data with values of 100 bytes, and less with larger ones: a
   quarter is enough for a store of twelve times the storage's part, with one read of the disk a get.
   A store of seventeen times the storage's part took 1.3 reads a get, one of thirty-three times 1.8; with
   still more data the level above the lowest has no room either, and a get may take a third. Above 500
   tables (of 2 MiB with the least _node.memory_, 9 with the default, 16 from 640 MiB on) one may have to be
   opened first, which is two more.
|  block cache
:  What the others leave. It gives way as they grow.

Beside the storage stand:

|[ about 10 MiB
:< the program itself
|  10 MiB
:  Merkle leaves, for each number of copies (N) that a keyspace has
|  3 MiB
:  the last 65,536 puts, by which a repeated one is known
|  the rest
:  requests in flight, what flushes and compactions are about to write, gaps between blocks of
   the cache, and what the allocator keeps of memory that was given back

Ten times a second kv-node looks at what it has resident. Where less than three sixteenths of *node.memory*
are left (at most 32 MiB), it gives the system what is kept free, and its block cache gives way until
there is room again.

What this cannot bound: values of many megabytes need room for as many of them as are in flight, which
each coordinator bounds by 256 MiB of keys and values together (of writes that wait here, for room or
for their key, an eighth of *node.memory*, at most 64 MiB, is kept, of those that wait for a newer map
as much again, and the others are answered _busy_); a second and third
number of copies has its own leaves; and after *node.memory* was made smaller, the first start still
reads what the log holds of the time before.

*kv-status --json* shows the process and the parts under _storage_, _memory_.

# OPEN FILES

Files and connections share the process's descriptors. kv-node raises its limit as far as it may (to the
hard one of *ulimit -n*; the units allow 65,536). A quarter, and at most 500, are for tables that are kept
open; at most half are for connections over ipc, of which the one unheard for longest is closed where there
are more. Connections over tcp are not bounded.

# READINESS, SIGNALS, LOG

It runs in the foreground, and starts no other process. It is *ready* when it listens on its
endpoint. It then tells whoever started it: by *--ready-fd*, and by _READY=1_ to
*$NOTIFY_SOCKET* (*sd_notify*(3)) if that is set.

*SIGTERM*, *SIGINT*
	Stop: refuse writes, so that coordinators turn to other replicas, sync the log (at most 20 seconds),
	leave a mark that the stop was clean, exit 0.

*SIGKILL*
	May come at any moment. What was acknowledged was synced before; the next start reads the log
	and cuts a torn end that nobody was promised.

The log goes to stderr, an event a line: time in UTC, level, the event's name, then
key=value pairs. A value with spaces, quotes, *=* or control bytes stands in double quotes,
with \\" \\\\ and \\xNN as escapes.

```
2026-11-21T02:44:07.203118Z info listening daemon=kv-node member=1 endpoint=ipc:///run/kv/member-1/node.sock version=0.3.0
```

Events worth an alarm:

[[ *Event*
:[ *What it means*
|  log\_failed
:  The commit log could not be written or synced: no writes until a restart.
|  storage\_job\_failed
:  A flush or compaction failed, for example for want of space.
|  storage\_corrupt, data\_damaged
:  At a start: a table, or what was durable in the log, is damaged or missing. What it held counts as
   refilling. Later, _data\_damaged_: a block of hints cannot be read, and repairs are owed for what it
   may have held. *kv-fsck*(1) finds what else there is. Where the block has rows that a start reads (what is
   owed, what refills), each start refills everything until the directory is emptied.
|  damage\_not\_noted
:  The same, and there is no room to note it. It is done before anything else is written.
|  map\_not\_kept
:  A newer map could not be stored; it is not served by.
|  data\_lost
:  The voters know a later start: the directory was wiped or set back. It is refilled.
|  losses\_not\_noted, verdict\_not\_noted
:  The voters' verdict could not be stored.
|  loss\_accepted, start\_vouched\_for
:  An admin has run *kv-member accept-loss* or *kv-member vouch*.
|  displaced, endpoint\_leads\_to\_another\_member, frame\_for\_another\_member
:  An address leads to the wrong process: see *kv-gossip*(8).
|  amnesia\_met
:  A replica knew more of this member's writes than it did itself: a new incarnation.
|  incarnation\_not\_drawn
:  It could not be stored: until it is, this member answers every put _busy_, and coordinators mint elsewhere.
|  partition\_unreadable
:  Damaged blocks: what they held is read from the other replicas. The partition counts as
   refilling. Once all its other copies are whole, _partition\_mended_ follows: what the damaged blocks may have
   held is dropped, and fetched again. Copies that refill are waited for five minutes. Until then tables pile
   up: those of the range of one that is damaged, or, where that was just flushed, all newer ones.
|  partition\_not\_mended
:  The damage reaches into hints, or into what a start reads. Stop this kv-node, empty its directory, and start it: it
   is refilled.
|  leaves\_differ
:  A Merkle leaf that did not match its data, found as every half hour another partition is read
   through and its leaves computed again (of one number of copies all 256 in five days; that finds damaged
   blocks that nobody asks for, too). Repaired from the others.
|  leaves\_unreadable
:  The rows of a partition's Merkle leaves are damaged: they are computed from its data.
|  hint\_unreadable
:  A hint kept for another member does not decode. It stays; a repair is owed for it.

Where flushes and compactions fall behind, writes are slowed to what they take away, by at most 10 ms
each, long before they would be stopped; a write that waits for room is answered when it is done, or as
_late_ when its time is over. *kv-status --json* counts both (_delays_, _waits_). A kv-node that nothing
has been written to for 5 seconds tidies: the log is flushed, its spare segments are removed, and tables are merged
where that frees room.

When less than 16 MiB are left on the disk, values are refused for that reason, which clients are told. Reads go on, and
deletes, too: the file _reserve_ keeps room for them, should others fill the disk.
Nothing is lost, and writes go on by themselves once there is room. A kv-node that is started on a full
disk serves reads. *kv-status*(1) tells who takes no writes. (On a file system that copies what is written over,
as btrfs does, a full disk can also fail a write whose room had been set aside: that ends all writing until
kv-node is started again, as a failed sync does.)

Damage in one place, a bad checksum or a bad sector, is told to who reads there (exit code 6 of *kv-get*(1),
where no other replica has the key). All other partitions go on as ever. The one in which it lies counts as
refilling: until it is in sync with the others this kv-node mints writes there only as a last resort, and takes none at all for a
key whose newest version it cannot read; the other replicas do. *kv-repair*(8) then fetches the block's keys from them.
The broken block stays in its file until a compaction rewrites that, and *kv-fsck*(1) reports it until then.
If no other copy is whole, the partition keeps refilling, and *kv-status*(1) reports a loss.

To find damage that nobody reads, a kv-node reads one partition through every 30 minutes. After any damage it reads them
all. *kv-repair-now --verify* has that done at once.

# EXIT STATUS

*0*
	It was told to stop, and stopped cleanly.

*2*
	Usage; a setting is missing, unknown or malformed; the endpoint is taken, or is reachable
	from other hosts; the directory is in use, belongs to another daemon, member or
	cluster (than its kv-gossip's), or was written by a newer version.

*3*
	The endpoint's address is on no interface, or its name is not known. See *kv-network*(7).

*6*
	Corrupt data was found in the directory; the message names the file.

*7*
	The system denied it an address.

*8*
	A file operation or the network here failed, also for want of permission; the disk is full. The
	message names it.

The systemd unit starts it again after any of these but 0, 2 and 7.

# ENVIRONMENT

*KV_CONFIG*, *KV_LOG_LEVEL*
	As above.

*KV_NODE_MEMORY*, *KV_NODE_COMPRESSION*
	Over *node.memory* and *node.compression* of the file.

*NOTIFY_SOCKET*
	Where to announce readiness; set by systemd.

# FILES

_DIRECTORY/node/LOCK_
	Locked while a kv-node uses the directory.

_DIRECTORY/node/meta.sqlite_
	What the directory is (daemon, member, cluster, format), the manifest of live files, the
	incarnation, the names of its starts, the newest map.

_DIRECTORY/node/meta.sqlite-journal_
	SQLite's journal, for changes of the metadata. It stays when it is not needed.

_DIRECTORY/node/NNNNNN.log_, _N.spare_
	Segments of the commit log, 4 MiB each, or longer for one large record; used again. A spare has its room on the disk already and
	waits for its turn.

_DIRECTORY/node/NNNNNN.sst_
	SSTables. Never changed once written.

_DIRECTORY_ is the setting _directory_. Keep node and all that is in it together: one file
from an older copy is found out as corruption or as a start that was set back, but for the newest segment of the log
where nothing has been flushed or compacted since. *kv-fsck*(1) verifies
everything in a directory whose kv-node is stopped.

_/etc/kv/kv.toml_, _~/.config/kv/kv.toml_
	The settings, if no other file is named.

_/etc/kv/member-N.toml_
	The settings that the unit kv-node@N reads.

# EXAMPLES

Under systemd, for member 1 of this host:

```
# systemctl enable --now kv-node@1
$ journalctl -u kv-node@1
```

By hand, waiting until it listens:

```
$ mkfifo ready
$ kv-node --config member-1/kv.toml --ready-fd 3 3>ready &
$ read <ready
```

For a try on one machine, *scripts/kv-cluster up 3* starts the daemons of three members.

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-gossip*(8), *kv-coordinator*(8), *kv-repair*(8), *kv-fsck*(1), *kv-format*(5),
*kv-protocol*(7)
