kv-status(1)

# NAME

kv-status - show every member's state, and where members disagree

# SYNOPSIS

*kv-status* [options]

# DESCRIPTION

*kv-status* asks all members how they see the cluster, and for the state of their daemons. A member that does not answer within
two seconds still gets a row.

The verdict comes first, on stderr. It says whether reads and writes succeed with each keyspace's R and W, or in how many
partitions they fail, and whether the cluster is overloaded. If the network is split, it applies to the coordinators in your
settings. It does not count dead members or, for strict and cp keyspaces, members whose start is unconfirmed. Requests that a
disputed time prevents (*kv-consistency*(7)) count as failing.

If there is something to do, the advice follows _next:_. It is a command, or the name of a recipe in
_/usr/share/doc/kv/troubleshooting.md_. Follow it, and repeat *kv-status* until no advice is left. Where the step depends on
something that only you know, alternatives follow as _, or, if CONDITION, COMMAND_. The conditions are _it runs_ (the member may
only be cut off), _it is lost_ (its machine is gone for good), _no space can be freed_ and _there is no spare host_.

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
:  The number of repairs that it owes because a write did not reach every replica.
|  REFILLING
:  The number of partitions whose lost data it is still fetching.
|  PROVEN
:  The time since all its partitions were last found equal to their other replicas. Until then, *12/64* counts those that were
   compared since its kv-repair started.
|  RECLAIMABLE
:  An estimate of the part of DISK that deleted, expired and replaced values take. See *kv-repair-now --reclaim*.

A _disagree:_ line reports that members differ on their cluster, on an epoch, or on who is alive, or that one has lost its
kv-gossip. That is normal for a moment after a change. If it stays, some members cannot reach others.

A _purge:_ line says what the purge of deleted or expired keys waits for (*kv-consistency*(7)).

An _upgrade:_ line names the members that run another release than the others, for as long as they differ.

A _trouble:_ line reports a problem that needs an admin:

- *Disks.* A kv-node takes no writes or has damaged data (*kv-node*(8)), a kv-gossip cannot store its votes, or a keyspace has
  reached its size limit.
- *Lost data.* No whole replica of a partition is left, a write quorum of a cp or strict keyspace has lost data, or no replica
  can read a damaged block. Restore any missing data directory before you run *kv-member accept-loss*.
- *Members.* A keyspace needs more hosts than are left. A refill, move or purge is held up, or moves are paused.
- *Voters.* They have no majority, or have not confirmed a member's start. Start them, or see *RECOVERY* in *kv-member*(1).
- *Network.* It is split, a member without a cluster map has had no answer from its seeds for ten seconds, or a member has not
  answered ten direct probes of another (*kv-gossip*(8)).
- *Identity.* A daemon is displaced, an address leads to the wrong member, or a member has an outdated cluster key. A process
  runs that must not: a dead member or a clone. If two clusters meet, both show the age and size of each.
- *Settings.* An endpoint, label or weight in a member's kv.toml differs from the cluster map, which takes precedence.
- *Releases.* A member has a daemon that is too old, so the others ignore it (_too\_old_ in *--json*). Upgrade it, and restart its
  daemons (_/usr/share/doc/kv/upgrading.md_).
- *Clocks.* A clock differs from the others by more than a second, or the time is disputed. Correct a wrong clock before a
  second one goes wrong.
- *Overload.* In three of the last five seconds, a coordinator has served requests while others were refused or queued for
  250 ms or more. The line names the client with the largest load; see *kv-top*(1).
- *A slow member.* Its kv-node has taken at least 20 ms on average, and ten times as long as the fastest in its data centre.
  That must hold for three quarters of a span of at least three seconds and 50 answers, within the last eight seconds.
  Or reads have avoided this member alone for ten seconds, because it takes 5 ms or more under its share of them.
- *A member that half works.* Its link loses packets, or a daemon turns connections away at a limit (*kv-network*(7)). Or a daemon
  has been unable to write its log for five seconds.

# OPTIONS

*--json*
	Print one JSON object with _cluster_, _epoch_, _partitions_, _verdict_, _voters_, _members_, _proofs_, and the arrays of text
	_disagreements_, _purge\_waits_ and _troubles_. The _verdict_ has _partitions_, _reads\_fail_, _writes\_fail_, _keyspaces_,
	_next_, and, if they are true, _overloaded_ and _some\_cp\_reads\_fail_ (of keys that a full disk has missed).
	_proofs_ has _placement_, _partition_ and _seconds\_since\_proven\_equal_ for
	each partition with several replicas. A daemon that is down is not among the _troubles_, so monitor with *--check*.

	_release_ is the release that all members have been seen to run, as text with its major and minor number. Each member that was
	heard has its own _release_, which is that of its oldest daemon.

	A member also has _reclaimable\_bytes_, _hints\_unreadable_, _trees\_building_ (partitions that cannot be compared yet) and
	_trees\_unreadable_ (those with damaged blocks). _answer\_us_ and _sync\_us_ are the mean times of its kv-node's answers and
	log syncs in the last five to ten seconds, in microseconds, or null.

	Its _storage_ has the metrics _kv\_node\_storage\_\*_ that _/usr/share/doc/kv/metrics.md_ describes, as nested objects:
	_memory.used_ is _kv\_node\_storage\_memory\_used_. Its field _refusing_ says why the kv-node refuses writes, or is empty.

*--check*
	Print one line for monitoring, with the first trouble, the members and daemons that do not answer, and the verdict. It begins
	with _healthy:_, _degraded:_ or _failing:_. The cluster is failing if reads or writes fail in any partition, or if no
	coordinator answers. It is degraded if there is any other trouble or advice. Hints and owed repairs count only once a member
	has had some for 15 seconds, or if a kv-node has started in that time; use *kv-wait --settled* to be sure that none are left.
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

*2*
	Bad usage or settings.

*3*
	No coordinator answered. With *--check* also: some reads or writes fail.

; include exit-denied

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-status --check
$ kv-status --json | jq '.members[] | {member, memory: .storage.memory}'
```

# SEE ALSO

*kv*(7), *kv-ring*(1), *kv-wait*(1), *kv-top*(1), *kv-recover*(1)
