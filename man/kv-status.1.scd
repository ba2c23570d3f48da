kv-status(1)

# NAME

kv-status - show every member's state, and where members disagree

# SYNOPSIS

*kv-status* [options]

# DESCRIPTION

Asks one coordinator for the cluster map and then the coordinator of every member, all
at the same time, how it sees the cluster and how its own daemons are. A member that does
not answer within two seconds is a row like any other, not an error.

A verdict comes first, on stderr. It says whether reads and writes succeed at the keyspaces' own R and W, or in
how many partitions they fail, and which command to run next, if there is something to do. Where a part of the
members is cut off, it holds for the coordinators that the settings name. The advice follows _next:_. It is a command, or the
name of a recipe in _/usr/share/doc/kv/operations.md_. Follow it, and run *kv-status* again until there is no more advice.

Where the right step depends on something that only the operator knows, alternatives follow in the form _, or, if CONDITION, COMMAND_.
A change of members or of N is advised only after it was tried on a copy of the cluster map. The conditions are:

[[ _it runs_
:[ The member is silent, and may be cut off by the network.
|  _it is lost_
:  The member's machine is gone for good.
|  _no space can be freed_
:  The member's disk stays full.
|  _there is no spare host_
:  No member can be added.

The first line of stdout names the cluster, the epoch of its map, and how many partitions and
members it has. Then comes a row for each member. The columns keep their names and order;
a new one comes at the end.

|[ MEMBER
:< Its number.
|  DC, HOST
:  Its labels.
|  SEEN
:  How the other members see it: *alive*, *suspect* or *down*; where they do not see it
   alike, how many see it how: *alive:1,down:1*.
|  DAEMONS
:  How many of its four daemons run, and which do not: *3/4,no:kv-repair*.
|  EPOCH
:  Of its coordinator's map.
|  SLOTS
:  How many places it has in the partitions of the map, of all keyspaces.
|  KEYS
:  How many keys it holds as an owner; one that was deleted or has expired counts until it is purged. Those of
   partitions that are being read after a start, or cannot be read (_trees\_building_,
   _trees\_unreadable_ in *--json*), are not in it.
|  DISK
:  What its tables and log take up, without spare or reserved segments and the file _reserve_.
|  HINTS
:  Records it holds for members that were away.
|  OWED
:  Repairs that are owed because a write did not reach every slot.
|  REFILLING
:  Partitions whose data it lost and has not back yet.
|  PROVEN
:  How long ago all its partitions were last found equal to all other copies; or
   *12/64*: so many have been, since its kv-repair started. *kv-repair-now --show* has a row for each partition.

What a member has not told is *-*.

Below the rows a line beginning with *disagree:* stands for each thing that members do
not say alike: the cluster they belong to, the epoch of any of their daemons, who is
alive. For a moment after a change such lines are normal. If they stay, part of the
cluster does not hear another part.

A line beginning with *trouble:* reports something that needs an admin:

- A kv-node takes no writes (a full disk, a failed sync), is refilling after damage that it found at its start, cannot read blocks
  or hints, or has damage that it cannot repair. See *kv-node*(8).
- A kv-gossip cannot store its votes. The line says whether it retries or needs a restart.
- No whole copy of a partition is left, a write quorum of a cp or strict keyspace has lost data, or no copy can read the keys of
  a damaged block. The line names the partitions and keyspaces. Restore any missing data directory. If the disks are dead, run
  *kv-member accept-loss*.
- A keyspace needs more hosts than are left, in all or in one data centre. Keep a member that leaves, add members, or lower its N with *kv-keyspace alter*.
- The voters have no majority, because too many are down or have lost their directories. Start them, or use *kv-recover*(1).
- A member counts for no strict or cp request, because no majority of the voters has judged its start. Start the voters, or
  see *RECOVERY* in *kv-member*(1) if they are lost.
- A daemon is displaced, or a member's address leads to another member. See *kv-gossip*(8). If the member has moved, the advice is
  *kv-member endpoint*, or *kv-recover*(1) if no majority of the voters answers at their addresses.
- A member refuses the others' cluster key, because one side has an outdated key file.
- A member runs a version before 0.3.0 although a keyspace has key groups. Upgrade it. Its row in *--json* has _too\_old_.
- A process runs that must not: a member that was declared dead, a second process with a member's number, or a member of
  another cluster, such as one that *kv-recover*(1) left out.
- The network is split. The line names the groups of members that run but do not hear each other. Repair the network.
- A member is slow. In the last eight seconds its kv-node has given at least 50 answers, spread over at least three seconds. For three quarters of
  that time they took at least 20 ms on average, and ten times as long as those of the fastest member in its data centre. Short pauses therefore
  raise no alarm. The line also gives the time of its syncs.
- A refill waits for a member that is down, moves are paused or wait for a kv-repair, or a member holds up a purge.
- A clock differs from the others by more than a second. With three or more members it is outvoted; correct it before a second
  clock goes wrong.
- The time is disputed at a member, because no second clock confirms its own (*kv-consistency*(7)). Start or reconnect another member,
  or correct the wrong clock.
- A member cannot reach another one directly, although gossip keeps both alive. Hints and repairs between them cannot finish. Check
  the firewalls and routes in both directions. The line appears after ten unanswered probes, which takes longer in large clusters (*kv-gossip*(8)).
- A member has no cluster map, and none of its seeds has answered for ten seconds. Check the network and its _gossip.seeds_.
- A member's kv.toml has settings that differ from the cluster map. The map takes precedence.
  Once nothing more urgent is left, the advice is to "set the cluster map's values in member N's kv.toml", and to restart that member. The warning
  names each setting that differs: an endpoint, a label or the weight.

The verdict does not count members that were declared dead. For strict and cp keyspaces it also leaves out members whose start
has not been judged. While the time is disputed, it counts writes as failing in lww keyspaces and in keyspaces with a ttl, and
reads in cp keyspaces with a ttl.

# OPTIONS

*--json*
	Print one JSON object with the same facts: _cluster_, _epoch_, _partitions_, _verdict_
	(_partitions_, _reads\_fail_, _writes\_fail_, _next_), _voters_, _members_ (an array),
	_disagreements_ and _troubles_ (arrays of text), and _proofs_: for each partition with several copies
	its _placement_, _partition_ and _seconds\_since\_proven\_equal_. A member there
	has _trees\_building_, too: partitions whose Merkle trees are being read or built, which are not
	compared till then; _hints\_unreadable_ and _trees\_unreadable_: hints that do not decode, and
	partitions with damaged blocks, both 0 on a sound disk; and _storage_: see below.

	A member's _answer\_us_ is the mean time in which its kv-node has answered the coordinators, and _sync\_us_ is the mean time of
	its log syncs. Both are in microseconds, cover the last five to ten seconds, and are null if nothing was measured.

*--check*
	Print one line for monitoring, with the first trouble and the verdict. It begins with _healthy:_ (exit 0), _degraded:_
	(exit 1) or _failing:_ (exit 3). The cluster is failing if reads or writes fail in any partition, or if no coordinator answers.
	It is degraded if there is any other trouble or advice, even if that is only to wait for hints. A short pause of a member also leaves hints
	and owed repairs, so these count only once a member has had some for 15 seconds, or if a kv-node has started in that time. Use
	*kv-wait --settled* to be sure that none are left. This option cannot be combined with *--json*.

; include endpoint

; include timeout

; include config

; include help

# STORAGE

What the storage of a member's kv-node has counted since its start, in --json alone:

|[ memory
:< _limit_: the setting _node.memory_; _resident_: what the process has of it now; _budget_: the
   storage's part of it; _withheld_: what the block cache does without for now, as the rest of the
   process has it; _used_: of the budget, now; and its parts: _memtables_, _cache_, _filters_,
   _indexes_. In bytes.
|  levels
:  From level 0 down: _tables_, and _bytes_ of their files.
|  tables\_open, tables\_opened
:  Now, at most 500; and how often one was opened. If that goes on rising, there are more.
|  sections\_read
:  How often a filter and an index were read, of a mebibyte of data or so. If that goes on
   rising with gets, they do not fit into their quarter of the budget.
|  reads
:  _gets_, and how many of them were answered _from\_memtables_; _cache\_hits_ and
   _cache\_misses_ of blocks; _filter\_checks_, how many of them said no (_filter\_negatives_), and how
   many said yes of a table that did not have the key (_filter\_false\_positives_);
   _disk\_reads_ of files by all readers, but for the data that compactions read, those of gets alone
   (_disk\_reads\_of\_gets_), and their bytes (_disk\_read\_bytes_). The system's page cache may
   have answered any of them.
|  written
:  _user\_bytes_: keys and values; _log\_bytes_, _flush\_bytes_, _compaction\_bytes_: to files. Of the log all
   counts that reaches the disk: also the zeros that a fresh segment is first written through with, and the rest
   of the pages by which a synced group is written.
|  amplification
:  _write_: bytes to files for each of the user's, _write\_without\_log_: but for the log's;
   _read_: reads of files a get; _space_: bytes of all tables for each on the lowest level, an
   estimate from above of what stands for one of live data.
|  refusing
:  Why no write is taken just now; empty: they are.
|  damaged\_at\_open
:  Places in the log and in tables that were found damaged when it started. The event
   _storage\_corrupt_ in its log names them.
|  compaction
:  _share_: of the time, that compactions had last, from 1/8 to 1. It falls while syncs of the log and
   reads of keys take longer beside them, and rises with what they have to do. _rest\_seconds_: what
   they have rested for that, together.
|  waits
:  How often no write was taken, as the log, flushes or compactions were behind: _count_, _seconds_ together,
   and _seconds\_max_, the longest.
|  delays
:  The same of the delays, of at most 10 ms each, by which writes are slowed long before that.

# EXIT STATUS

*0*
	A coordinator answered; also if members are down or disagree. With *--check*: the cluster is healthy.

*1*
	With *--check*: the cluster is degraded.

*2*
	Bad usage or settings.

*3*
	No coordinator answered; the message names those that were tried, and why. With *--check* also: some reads or writes fail.

; include exit-denied

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-status
$ kv-status --check
$ kv-status --json | jq -r '.disagreements[]'
$ kv-status --json | jq '.members[] | {member, memory: .storage.memory}'
```

# SEE ALSO

*kv*(7), *kv-ring*(1), *kv-wait*(1), *kv-top*(1), *kv-recover*(1)
