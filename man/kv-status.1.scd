kv-status(1)

# NAME

kv-status - show every member's state, and where members disagree

# SYNOPSIS

*kv-status* [options]

# DESCRIPTION

*kv-status* gets the cluster map from one coordinator. It then asks all members at once how they see the cluster, and for the state of their daemons. A member that does
not answer within two seconds still gets a row, and is no error.

The verdict comes first, on stderr. It says whether reads and writes succeed with each keyspace's R and W, or in how many partitions they fail.
If all partitions have their quorums but the cluster is overloaded, it says that requests are delayed or refused. If the network is split,
it applies to the coordinators in your settings. If there is something to do, the advice follows _next:_. It is a command, or the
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
:< The member's number.
|  DC, HOST
:  Its labels.
|  SEEN
:  How the other members see it: *alive*, *suspect* or *down*. If they disagree, each state has a count, as in *alive:1,down:1*.
|  DAEMONS
:  How many of its four daemons run, and which do not, as in *3/4,no:kv-repair*.
|  EPOCH
:  The version of its coordinator's cluster map.
|  SLOTS
:  The number of partition replicas that the map assigns to it, over all keyspaces.
|  KEYS
:  The number of keys in its replicas. Deleted and expired keys count until they are purged. Partitions that are still being read after a start, or
   are damaged, are left out (_trees\_building_ and _trees\_unreadable_ in *--json*).
|  DISK
:  The size of its tables and commit log, without spare or reserved segments and the file _reserve_.
|  HINTS
:  The number of records that it keeps for members that missed them.
|  OWED
:  The number of repairs that it owes because a write did not reach every replica.
|  REFILLING
:  The number of partitions whose lost data it is still fetching from other replicas.
|  PROVEN
:  The time since all its partitions were last found equal to their other replicas. Until then, *12/64* counts those that were compared since its
   kv-repair started. *kv-repair-now --show* has a row for each partition.
|  RECLAIMABLE
:  An estimate of the part of DISK that deleted, expired and replaced values take. kv frees it once it is about a fifth of the data, and *kv-repair-now --reclaim* frees it now.

A column has *-* if the member has not reported it.

A line beginning with *disagree:* reports that members differ on their cluster, on an epoch, or on who is alive, or that one has lost its kv-gossip. That is normal for a moment after a change.
If such lines stay, some members cannot reach others.

A line beginning with *purge:* says what the purge of some deleted or expired keys waits for: a member, its hints, its refill, the voters, or a kv-repair (*kv-consistency*(7)).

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
- The cluster is overloaded: in three of the last five seconds, a coordinator has served requests, while others were refused or waited in queues for 250 ms or more. The line names the
  client with the largest share of the load. See *kv-top*(1).
- A member is slow. In the last eight seconds its kv-node has given at least 50 answers, spread over at least three seconds. For three quarters of
  that time they took at least 20 ms on average, and ten times as long as those of the fastest member in its data centre. Short pauses therefore
  raise no alarm. The line also gives the time of its syncs.
- A keyspace has reached its size limit (*kv-keyspace*(1)).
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
	(_partitions_, _reads\_fail_, _writes\_fail_, _keyspaces_, _next_, and during an overload _overloaded_), _voters_, _members_ (an array),
	_disagreements_, _purge\_waits_ and _troubles_ (arrays of text), and _proofs_: for each partition with several copies
	its _placement_, _partition_ and _seconds\_since\_proven\_equal_. A daemon that is down is not among the _troubles_, so monitor with *--check*.

	A member's _reclaimable\_bytes_ is RECLAIMABLE. Its _trees\_building_ counts the partitions whose Merkle trees are not ready, and which cannot be compared yet. _hints\_unreadable_ counts damaged hints, and
	_trees\_unreadable_ partitions with damaged blocks. For _storage_, see *STORAGE*.

	A member's _answer\_us_ is the mean time in which its kv-node has answered the coordinators, and _sync\_us_ is the mean time of
	its log syncs. Both are in microseconds, cover the last five to ten seconds, and are null if nothing was measured.

*--check*
	Print one line for monitoring, with the first trouble, the members and daemons that do not answer, and the verdict. It begins with _healthy:_ (exit 0), _degraded:_
	(exit 1) or _failing:_ (exit 3). The cluster is failing if reads or writes fail in any partition, or if no coordinator answers.
	It is degraded if there is any other trouble or advice, even if that is only to wait for hints. A short pause of a member also leaves hints
	and owed repairs, so these count only once a member has had some for 15 seconds, or if a kv-node has started in that time. Use
	*kv-wait --settled* to be sure that none are left. This option cannot be combined with *--json*.

; include endpoint

; include timeout

; include config

; include help

# STORAGE

With *--json*, each member's _storage_ has these fields. Counters begin at the start of its kv-node.

|[ memory
:< Sizes in bytes. _limit_ is _node.memory_, and _resident_ is the size of the process. _budget_ is the storage engine's part of the limit, and _withheld_ is what the block
   cache has given up to the rest of the process. _used_ is the sum of _memtables_, _cache_, _filters_ and _indexes_.
|  levels
:  The number of _tables_ and their _bytes_ for each level, from level 0 on.
|  reclaims
:  How often it has merged its tables to remove garbage.
|  tables\_open, tables\_opened
:  How many tables are open, and how often one was opened. If the second keeps rising under reads, not all tables can stay open.
|  sections\_read
:  How often the filter and index for about a mebibyte of data were read. If it keeps rising under gets, they do not fit into their part of the budget.
|  reads
:  _gets_ counts lookups, and _from\_memtables_ those that needed no table. _cache\_hits_ and _cache\_misses_ count blocks. Of the _filter\_checks_, _filter\_negatives_ ruled a table out, and
   _filter\_false\_positives_ failed to. _disk\_reads_ and _disk\_read\_bytes_ count file reads except for the data of compactions, and _disk\_reads\_of\_gets_ those of
   gets. They include reads that the page cache served.
|  written
:  _user\_bytes_ counts keys and values. _log\_bytes_, _flush\_bytes_ and _compaction\_bytes_ count file writes. The log's figure includes the zeros that prepare a new segment, and
   the padding to whole pages.
|  amplification
:  _write_ is the bytes written to files for each user byte, and _write\_without\_log_ leaves the log out. _read_ is the file reads for each get. _space_ is the size of all tables
   divided by that of the lowest level, an upper estimate of the space for each live byte.
|  refusing
:  The reason why it refuses writes, or empty.
|  damaged\_at\_open
:  The number of damaged places in the log and tables that it found at its start. The log event _storage\_corrupt_ names them.
|  compaction
:  _share_ is the part of the time in which compactions may run, from 1/8 to 1. It falls while they slow down syncs and reads, and rises with their backlog. _rest\_seconds_ is the
   total time for which they have paused.
|  waits
:  Write stalls, in which the log, flushes or compactions were behind: their _count_, their total _seconds_, and the longest as _seconds\_max_.
|  delays
:  The same for the delays of at most 10 ms that slow writes down before a stall.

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
