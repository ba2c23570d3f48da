kv-repair-now(1)

# NAME

kv-repair-now - compare the copies of partitions at once, and wait until all are equal

# SYNOPSIS

*kv-repair-now* [options]

# DESCRIPTION

*kv-repair*(8) compares the copies of all partitions every few seconds, and makes them equal. This command has it do so now,
and returns when each copy was proven equal to all others since. That is of use before a member is stopped for long, or after
files were restored.

Writes go on. A copy that lacks what is written meanwhile is compared again.

A comparison looks at Merkle trees, and reads no records where they are equal. So it misses a block that has rotted unread.
*--verify* finds that.

# OPTIONS

*--member* _N_
	Only the copies of this member.

*--partition* _P_
	Only this partition. *kv-explain*(1) says in which one a key lies.

*--keyspace* _NAME_
	Only partitions of this keyspace.

*--verify*
	First have each kv-node read its copies from the disk. Members with damaged blocks are named. The command then waits
	until those copies are mended and equal; that needs another copy that can read the damaged keys. The reading does not give way to
	clients. It empties the block cache, and drops the tables from the page cache. With *--member*, only one member bears that.
	It takes as long as the disks need, unless *--timeout* is given. A kv-node that is restarted begins anew.

*--show*
	Begin nothing: print when each copy was last proven equal to all others. *-* means not since its kv-repair started.
	The copies of a member that does not answer are left out. PLACEMENT is the number of the table of partitions;
	keyspaces with the same N and data centres share one.

*--json*
	Print JSON: an object with _copies_, _seconds_ and, with *--verify*, the number of _damaged_ copies; with *--show* an array, with an object for each copy.

; include endpoint

*--timeout* _DURATION_
	Give up after this time. Without it the command goes on while more is proven equal, and waits
	for each answer as long as *KV_TIMEOUT* and the file say (5s).

; include config

; include help

# EXIT STATUS

*0*
	All copies are equal.

*1*
	There is no such member, partition or keyspace, or no other copy to compare with.

*2*
	Bad usage or settings.

*3*
	No coordinator answered; or a member with a copy is away; or nothing more was proven equal for a minute.

*6*
	*--verify* has found damage where N is 1, so no other copy can repair it. *kv-member accept-loss* gives up those keys.

; include exit-denied

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-repair-now
$ kv-repair-now --keyspace carts --json
$ kv-repair-now --verify --member 3
$ kv-repair-now --show | awk '$4 == "-" || $4 + 0 > 60'
```

# SEE ALSO

*kv-repair*(8), *kv-status*(1), *kv-wait*(1), *kv*(7)
