kv-repair(8)

# NAME

kv-repair - keep a member's replicas in sync, and lead moves and purges

# SYNOPSIS

*kv-repair* [options]

# DESCRIPTION

kv-repair keeps the replicas of its member in sync with those of the other members. It has no files: the kv-nodes store what remains to be done.
If no kv-repair runs, reads and writes go on, but hints, moves and purges wait. A kv-repair does nothing while it is displaced, or once it knows that its
member has been declared dead. Tests can shorten the intervals on this page with *timer_speedup* (*kv.toml*(5)).

## Hints

Twice a second, kv-repair asks its kv-node for hints, and delivers those whose owner is up. A hint is removed once the owner has it on disk, unless it
has changed in the meantime.

## Anti-entropy

Every five seconds, kv-repair compares one hash for each partition with each member that shares it. It also does so when a member returns, and within a
second if a repair is owed or a replica refills. Where the hashes differ, it descends both Merkle trees, lists the keys of the leaves that differ, and merges
those records in both directions. Unless a repair is owed, it checks the leaves twice, a second apart, because puts may be in flight.

```
   root hashes         p0 =   p1 =   p2 !=   p3 =
   children of p2      = = != = ...
   children of node 2  = = = != ...        and so on, down to the leaves
   keys of the leaf    a =   b !=   c missing there
   merge               b both ways, c to there
```

Replicas therefore converge even if nobody reads them. *kv-wait --settled* waits for that, and *kv-status*(1) shows what is left.

## Copying a partition

A replica that is new or has lost its data gets a *table copy* if it lacks half of the keys, and at least 256. Its kv-node writes the records of another replica
straight into tables, without the commit log or compactions. The copy never hides what clients write meanwhile. After a crash, it resumes after the last
finished table, which loses a few seconds of work at most. A cp record is copied only if a majority of the replicas holds it.

The copy runs at full speed while the clients of the kv-nodes involved wait for the disk at most 1.5 times as long as usual. Otherwise it pauses between
pages, for up to four fifths of the time. It does not measure delays in the network.

Any other replica that lacks an eighth of the keys, and at least 256, gets a *stream* of the missing ap records, which are written like puts. The stream is also used
if either member is older than 0.4.0. Beside clients it runs for a fifth of the time.

A comparison of the Merkle trees follows both methods, and merges what still differs. A replica copies from its own rack or data centre first. The metric
_kv\_repair\_records\_moved_ counts all copied records, _kv\_repair\_records\_streamed_ those of table copies and streams, and
_kv\_repair\_records\_moved\_between\_dcs_ those that have crossed data centres.

## The end of a refill

A replica that has lost data is whole again once it is in sync with all others. A member that is down, or whose start the voters have not confirmed, delays that.
A member with a full disk does not: the replica takes all that this member has, and gives it the rest once it has room.

At least one other replica must be whole. If none is, or if a cp or strict keyspace has lost a write quorum, the refill lasts until *kv-member accept-loss*.
*kv-status*(1) reports both cases. The replicas of dead members count as lost. So does a refilled replica with cp keys, until the next change of the cluster map for its partition.

## Damage

A replica with a damaged block is first *salvaged*: it exchanges all readable records with every other replica, so a member that is down delays the repair.
Its kv-node then drops the damaged range, and the replica refills. That needs another replica that is not refilling, can read the range, and has had room for the
salvaged records.

The damaged replicas of one partition take turns, beginning with the lowest member. Each waits up to a minute for its turn, or for others that refill. If all other
replicas have lost the range or are damaged in it, nothing is dropped until *kv-member accept-loss*.

## Moves and purges

When members join or leave (*kv-member*(1)), the next owner of each partition copies it. The kv-repair of the lowest running member asks all kv-nodes for their
progress, and proposes the next steps to the voters. It raises N in the same way, one replica at a time (*kv-keyspace*(1)).

The same kv-repair purges deleted and expired records once all replicas agree on them (*kv-consistency*(7)), and trims long contexts. In a cluster of 16 or more
members, the lowest ones share the partitions: there is one leader for every eight members, and at most eight. A leader looks for work every ten seconds, reads only the
keyspaces of which an eighth is dead, and goes through a large partition in parts. All members list and drop records at the same time. An expired cp value first gets a round
from the coordinator beside its first replica; the clients' requests do not delay these rounds.

Beside clients, purges work for a fifth of the time. They stop resting if they fall behind, if a third of a member's data is dead, if its disk is full, or if a keyspace nears its
size limit. They then take processor time from the clients, so the dead data stays bounded at any rate of writes. The report has _records\_purged_, _rounds\_waiting_,
_purges\_wait\_for_ and _purge\_obstacles_, and that of each kv-node has _clocks\_trimmed_ and _values\_stripped_.

# OPTIONS

; include config

; include daemon-options

; include help

# READINESS, SIGNALS, LOG

; include daemon-readiness

*SIGTERM*, *SIGINT*
	It stops and exits 0. Unfinished work resumes at the next start.

*SIGKILL*
	This is safe at any moment, because merging a record twice changes nothing.

; include daemon-log

*kv-gossip*(8), *ADDRESSES*, describes the events that report a wrong address, a clone or an outdated key.

# EXIT STATUS

; include daemon-exit

# ENVIRONMENT

; include daemon-environment

# FILES

; include daemon-files

# EXAMPLES

; include daemon-examples

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-status*(1), *kv-wait*(1), *kv-node*(8), *kv-gossip*(8), *kv-coordinator*(8), *kv-protocol*(7)
