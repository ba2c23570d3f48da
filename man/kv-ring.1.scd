kv-ring(1)

# NAME

kv-ring - show which members own which partitions

# SYNOPSIS

*kv-ring* [options]

# DESCRIPTION

Each partition has N _slots_, one for each replica, and a member owns each slot. For each placement that a keyspace uses, kv-ring
prints a table of the members' shares, and then the partitions.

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

# OPTIONS

*--svg*
	Print a picture of the ring, with one band for each slot, the first outermost. Each slot has its owner's colour, and the inner
	half of a moving slot that of its next owner. The slots of a member that is down are pale, with a red edge.

*--json*
	Print one JSON object with the members, the keyspaces and the _placements_. A placement has a row for each partition, with its
	slots and fallbacks. This option cannot be combined with *--svg*.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	The ring was printed.

*2*
	The usage or a setting is wrong.

*3*
	No coordinator answered.

; include exit-denied

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-ring
$ kv-ring --json | jq '.placements[0].rows[7]'
```

# SEE ALSO

*kv*(7), *kv-status*(1), *kv-explain*(1)
