kv-ring(1)

# NAME

kv-ring - show which members own which partitions

# SYNOPSIS

*kv-ring* [options]

# DESCRIPTION

Each partition has N _slots_, one for each replica, and a member owns each slot. For each placement that a keyspace uses, kv-ring
prints its N, a table of the members' shares, and then the partitions. While N changes, its target follows, as in
*N=5 (falling to 3)* or *N=3 (rising to 5)*.

SLOTS counts a member's slots, and SHARE is their percentage. FIRST counts its first slots, for which it normally mints the puts.

Each row of partitions begins with the number of its first partition. A partition is shown as the owners of its slots, in order:

*2,1,3*
	Members 2, 1 and 3 hold the replicas.

*2!*
	Member 2 is down.

*2?*
	Member 2 is suspected to be down.

*1>4*
	The slot is moving from member 1 to member 4.

*1,1>2*
	N is rising, and the new second replica is being copied from member 1 to member 2.

*2>-*
	N is falling, and the replica of member 2 is being dropped.

# HOW A PARTITION MOVES

While a replica moves, writes go to both members. The new one copies the data, and is read in place of the old one once it is in sync.
The old one then drops its replica. _/usr/share/doc/kv/sizing.md_ estimates how long that takes.

No move begins towards a full disk. A move waits while its old or new owner is down, and while a kv-repair is down that
must fill the replica or deliver hints for it. It also waits while the new owner repairs damaged
data. A move to another data centre waits until all replicas of its partition are running and in sync, and so does each step that
lowers N. Such a step needs the kv-node and the kv-repair of every owner that is not declared dead.

# OPTIONS

*--svg*
	Print a picture of the ring, with one band for each slot, the first outermost. Each slot has its owner's colour, and the inner
	half of a moving slot that of its next owner. The slots of a member that is down are pale, with a red edge.

*--json*
	Print one JSON object with the members, the keyspaces and the _placements_. A placement has a row for each partition, with its
	slots and fallbacks. While a loss is recorded, its _losses_ lists each _partition_ with the _epoch_ of the record. This option cannot be combined with *--svg*.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

The codes are as in *kv*(7).

# EXAMPLES

```
$ kv-ring
$ kv-ring --json | jq '.placements[0].rows[7]'
```

# SEE ALSO

*kv*(7), *kv-status*(1), *kv-explain*(1), *kv-member*(1), *kv-keyspace*(1)
