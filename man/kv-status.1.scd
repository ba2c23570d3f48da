kv-status(1)

# NAME

kv-status - show every member's state, and where members disagree

# SYNOPSIS

*kv-status* [options]

# DESCRIPTION

*kv-status* asks all members how they see the cluster, and for the state of their daemons. A member that does not answer within
two seconds still gets a row.

A summary of the cluster's health comes first, on stderr. It says whether reads and writes succeed with each keyspace's R and W, or in how many
partitions they fail, and whether the cluster is overloaded. It does not count dead members or, for strict and cp keyspaces,
members whose start is unconfirmed. Requests that a disputed time prevents (*kv-consistency*(7)) count as failing.

Each data centre in which a coordinator answers is judged by itself, for the clients that use its coordinators. With
_local-quorum_, for example, requests can fail in one data centre and succeed in another, and the summary then names both. A data
centre is judged by its best coordinator, among those in your settings if they name any.

If there is something to do, the advice follows _next:_. It is a command, or the name of a recipe in
_/usr/share/doc/kv/troubleshooting.md_. Follow it, and repeat *kv-status* until no advice is left. Where the step depends on
something that only you know, alternatives follow as _, or, if CONDITION, COMMAND_. The conditions are _it runs_ (the member may
only be cut off), _it is lost_ (its machine is gone for good), _no space can be freed_ and _there is no spare host_.

If several members are down, the advice has a start command for each of the first five, separated by semicolons, and the conditions are
_they run_ and _they are lost_. It offers *kv-member dead* only for a member that has been silent for five minutes. Until then, it names
the recipe "A member is down".

The first line of stdout has the cluster, the epoch of its map, and its numbers of partitions and members. A row for each member
follows, with *-* for what it has not reported. The columns keep their names and order; a new one comes at the end.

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
:  The number of keys in its replicas, including deleted and expired ones until they are purged. Partitions that are damaged, or
   still being read after a start, are left out.
|  DISK
:  The size of its tables and commit log, without reserved space.
|  HINTS
:  The number of records that it keeps for members that missed them.
|  OWED
:  The number of its repairs that are pending because a write did not reach every replica.
|  REFILLING
:  The number of partitions whose lost data it is still fetching.
|  PROVEN
:  The time since all its partitions were last found equal to their other replicas. Until then, *12/64* counts those that were
   compared since its kv-repair started.
|  RECLAIMABLE
:  An estimate of the part of DISK that deleted, expired and replaced values take. See *kv-repair-now --reclaim*.
|  RELEASE
:  The release of its oldest daemon, as a major and a minor number.

A _disagree:_ line reports that members differ on their cluster, on an epoch, or on who is alive, or that one has lost its
kv-gossip. That is normal for a moment after a change. If it stays, some members cannot reach others.

A _purge:_ line says what the purge of deleted or expired keys waits for (*kv-consistency*(7)).

# FINDINGS

Each problem is reported once, as a *finding*. Findings follow the table, in the order in which to fix them. The first line has
the evidence and a code, and the second the fix:

```
trouble: moves of partitions are paused [moves-paused]
  cure: kv-member resume
```

_/usr/share/doc/kv/troubleshooting.md_ has a recipe for each code. In scripts, use the code and not the wording. The first word is one of these:

_trouble:_
	The problem needs an admin. It concerns disks, lost data, the voters, the network, addresses, clocks, settings or the load.

_finding:_
	Requests fail (_outage_), members are catching up, replicas are missing, N or the quorums are changing, or a member or daemon is
	down. The last becomes a trouble if it holds up a refill, a purge or a change of N, or if a move waits for that kv-repair.

_upgrade:_
	The members run different releases, or a downgrade has begun (_release-differs_). This alone leaves the cluster healthy.

A finding's severity is _failing_ for _outage_, _notice_ for _release-differs_, _n-changes_ and _quorums-change_, and otherwise
_degraded_. The last two are _degraded_ troubles while they wait for a full disk.

A cluster is healthy only if every partition has N intact replicas on running members. Otherwise, unless another finding explains it,
the finding is _replicas-missing_. A planned move or a rising N leaves no replica missing.

_setting-differs_ concerns only _value\_bytes\_max_, which is the only setting on which the members must agree.

# OPTIONS

*--json*
	Print one JSON object. These fields need an explanation:

	- _verdict_ has the health summary. Its _reads\_fail_ and _writes\_fail_ count the partitions that fail in any data centre, and
	  _keyspaces_ names the affected ones unless all are. _overloaded_ is present only if it is true, and _some\_cp\_reads\_fail_ only if
	  cp keys that a full disk has missed cannot be read. _data\_centres_ has the failures of each _dc_.
	- In each of the _findings_, _members_, _dc_ and _next_ may be empty. If _trouble_ is true, its text is also among the _troubles_.
	  A daemon that is down need not be among those, so monitor with *--check*.
	- _release_ is the release that all members have been seen to run. A member has _too\_old_ if the others ignore it for its own
	  release.
	- A member's _answer\_us_ and _sync\_us_ are the recent mean times of its kv-node's answers and log syncs, or null.
	- A member's _storage_ has the metrics _kv\_node\_storage\_\*_ of _/usr/share/doc/kv/metrics.md_, as nested objects. Its field
	  _refusing_ says why the kv-node refuses writes, or is empty.

*--check*
	Print one line for monitoring, with the first trouble, the members and daemons that do not answer, and the health summary. It begins
	with _healthy:_, _degraded:_ or _failing:_. The cluster is failing if reads or writes fail for any data centre, or if no
	coordinator answers. It is degraded if there is any other finding but a notice. Short-lived hints and pending repairs do not count, so
	use *kv-wait --settled* to be sure that none are left.
	This option cannot be combined with *--json*.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	A coordinator answered; also if members are down or disagree. With *--check*: the cluster is healthy.

*1*
	With *--check*: the cluster is degraded.

*3*
	No coordinator answered, or *--check* found that some reads or writes fail.

The other codes are as in *kv*(7).

# EXAMPLES

```
$ kv-status --check
$ kv-status --json | jq -r '.findings[].code'
$ kv-status --json | jq '.members[] | {member, memory: .storage.memory}'
```

# SEE ALSO

*kv*(7), *kv-can-stop*(1), *kv-config*(1), *kv-ring*(1), *kv-wait*(1), *kv-top*(1), *kv-recover*(1)
