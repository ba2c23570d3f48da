kv-repair(8)

# NAME

kv-repair - hand hints back, keep a member's copies equal, and lead moves

# SYNOPSIS

*kv-repair* [options]

# DESCRIPTION

Makes equal what is not, for its own member. It keeps no data and no files: what is owed
stands with the kv-nodes.

*Hints.* Twice a second it asks its own kv-node for the hints it holds, and sends those whose
owner is back to that owner's kv-node. A hint is struck only when the owner has it on disk,
and only if it has not grown meanwhile.

*Anti-entropy.* When a member returns, where a repair is owed or a partition is refilling, and
every five seconds while nothing else is to be done, it asks its own and another member's
kv-node for one hash per partition they share. Where those differ, it descends both Merkle trees level by level, and follows only the nodes
that differ. It lists the keys and digests of the differing leaves, and merges those records both
ways. Unless a repair is owed, leaves are looked at twice, a second apart, as puts may be on their way.
A repair that is owed is looked for every second.

```
   root hashes         p0 =   p1 =   p2 !=   p3 =
   children of p2      = = != = ...
   children of node 2  = = = != ...        and so on, down to the leaves
   keys of the leaf    a =   b !=   c missing there
   merge               b both ways, c to there
```

So copies become equal without anybody reading them; *kv-wait --settled* waits for that, and
*kv-status*(1) shows what is still to do.

*Filling.* A copy that lacks an eighth of its keys, and at least 256, first gets the records of a full copy. Its member's
kv-repair streams them in key order. They are merged with what clients write meanwhile. After a crash, records that have arrived are not sent again.
Linearizable keys are left to the comparison that follows. A copy that has lost data is whole again once it is equal to
all others, so a member that is down holds that up, and so does one whose start the voters have not judged. At least one
of the other copies must be whole. If none is, or a write quorum of a cp or strict keyspace is lost, the refill lasts until *kv-member accept-loss*. *kv-status*(1) reports each case.
The copies of dead members count as lost. So does a copy with cp keys that has refilled, until the partition's next change of the map
has let it take part in rounds again.

A member whose disk is full holds up no fill or refill: the copy takes all that this member has, and gives it the rest once it has room.

A copy that has lost data refills from its own rack or data centre first. *kv-metrics*(1) shows how many records
kv-repair has copied (_kv\_repair\_records\_moved_), how many of them in streams (_kv\_repair\_records\_streamed_),
and how many went from one data centre to another
(_kv\_repair\_records\_moved\_between\_dcs_).

*Damage.* A copy with a damaged block is first *salvaged*: it exchanges all readable records with every other copy, so a member that
is down delays the repair. Then kv-repair tells its kv-node to drop the damaged range, and the copy refills. That needs another
copy that is not refilling, can read the range, and has had room for those records. Damaged copies of one partition take turns, the lowest member first; a copy waits
up to a minute for its turn, or for others that refill. If all other copies are damaged in the same range or have lost it, nothing is dropped until
*kv-member accept-loss*.

*Moves.* Where members have come or gone (*kv-member*(1)), the kv-repair of a partition's next owner
fetches what that one lacks. The kv-repair of the lowest member that runs asks all kv-nodes how
far they are, and has the steps that are due agreed by the voters. It raises N in the same way, one copy at a time
(*kv-keyspace*(1)).

*Purges.* The same kv-repair has what was deleted or has expired dropped everywhere, once all copies agree on it
(*kv-consistency*(7)). Every ten seconds it asks where much is dead. _records\_purged_ and _purges\_wait\_for_ in its
report say how far it is. It trims long contexts the same way; each kv-node counts them in _clocks\_trimmed_.
Beside clients it works for a fifth of the time, unless
records die faster than that purges them.

Tests can shorten the intervals on this page with *timer_speedup* (*kv.toml*(5)).

If no kv-repair runs, reads and writes go on; hints, moves and purges wait where they are. A kv-repair does nothing while it is
displaced, or once it knows that its member was declared dead.

# OPTIONS

; include config

; include daemon-options

; include help

# READINESS, SIGNALS, LOG

; include daemon-readiness

*SIGTERM*, *SIGINT*
	Stop and exit 0. What was begun is begun again at the next start.

*SIGKILL*
	May come at any moment. Nothing is lost: merging twice is the same as merging once.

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
