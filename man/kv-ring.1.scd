kv-ring(1)

# NAME

kv-ring - show which members own which partitions

# SYNOPSIS

*kv-ring* [options]

# DESCRIPTION

Keys are spread by hash over a fixed number of partitions, and each partition has N slots,
each owned by a member. For each N that a keyspace uses, *kv-ring* prints the members'
shares and then the partitions. A placement whose keyspaces were all dropped is left out, in every format.

In the table of shares SLOTS is how many slots a member owns, SHARE their part of all,
and FIRST in how many partitions it comes first.

The partitions follow in rows that begin with the number of their first one. A partition is
its slots' owners in their order, with commas between. Behind a member that is down stands
a *!*, behind a suspected one a *?*. A slot that is moving is *1>4*: from member 1 to
member 4.

# OPTIONS

*--svg*
	Print a picture for a browser: a ring with a band for each of a partition's slots, the first outermost. The
	colour is the owner's. Where a slot moves, the inner half has the colour of the member that takes over. The slots
	of a member that is down are pale, with a red edge.

*--json*
	Print one JSON object: the members, the keyspaces, and _placements_, in which each
	partition is a row with its slots and its fallbacks, the members that stand in for
	an owner that is away.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	Done.

*2*
	Bad usage or settings.

*3*
	No coordinator answered; the message names those that were tried, and why.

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
