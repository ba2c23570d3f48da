kv-repair-now(1)

# NAME

kv-repair-now - compare the replicas of partitions now, or reclaim disk space now

# SYNOPSIS

*kv-repair-now* [*--verify* | *--show*] [options]++
*kv-repair-now* *--reclaim* [options]

# DESCRIPTION

*kv-repair-now* makes *kv-repair*(8) compare and repair the replicas at once, and returns when all are verified to be equal. Use it before
you stop a member for a long time, or after you have restored files.

Clients can keep writing; a replica that lacks such a write is compared again.

A comparison reads no records where the Merkle trees are equal, so it misses a damaged block that nobody has read. *--verify*
finds those.

# RECLAIMING SPACE

*--reclaim* frees disk space instead of comparing replicas. It purges all keys that are deleted or expired by now, and has each
kv-node compact its files. It prints each member's disk use before and after, which is never below 4 MiB. kv also does this by itself, later (*kv-node*(8), *DISK SPACE*). It
covers all keyspaces, so *--keyspace* and *--partition* are refused.

It works on a full disk, and while clients write. It reads all data twice and may rewrite it, so requests may be slower meanwhile.
If a member is down, it frees what can be freed (*kv-consistency*(7), *Purges*), says what the rest waits for, and exits 3.

# OPTIONS

*--member* _N_
	Compare only the replicas of this member. With *--reclaim*, compact only this member; the purge still covers all.

*--partition* _P_
	Compare only this partition. *kv-explain*(1) shows the partition of a key.

*-k*, *--keyspace* _NAME_
	Compare only the partitions of this keyspace.

*--verify*
	First have each kv-node read its replicas from the disk, and name the members with damaged blocks. The command then waits until those replicas are repaired and equal, which needs
	another replica that can read the damaged keys.

	The reading does not slow down for clients. It empties the block cache, and drops the tables from the page cache; with *--member*, only one member is affected. It takes as
	long as the disks need, unless *--timeout* is given. A kv-node that restarts begins again.

*--show*
	Start nothing, and print how long ago each replica was last verified against all others. *-* means that it has not been since its
	kv-repair started. The replicas of a member that does not answer are left out. The time is in the fourth column,
	PROVEN.

*--reclaim*
	See *RECLAIMING SPACE*.

*--json*
	Print a JSON object, or an array with *--show* and *--reclaim*.

; include endpoint

*--timeout* _DURATION_
	Give up after this time. Without it, the command waits as long as it makes progress (with *--reclaim*: as long as the members are at work), and for each answer as long as *KV_TIMEOUT* or the settings file say (5s).

; include config

; include help

# EXIT STATUS

*0*
	All replicas are equal, or all space was reclaimed.

*1*
	There is no such member, partition or keyspace, or no other replica to compare with.

*3*
	No coordinator has answered, a member with a replica is down, or no further replica was verified for a minute. With *--reclaim*, some space could not be reclaimed; stderr says why.

*6*
	*--verify* has found damage where N is 1, so no other replica can repair it. *kv-member accept-loss* gives up those keys.

The other codes are as in *kv*(7).

# EXAMPLES

```
$ kv-repair-now --verify --member 3
$ kv-repair-now --show | awk '$4 == "-" || $4 + 0 > 60'
$ kv-repair-now --reclaim
```

# SEE ALSO

*kv-repair*(8), *kv-status*(1), *kv-wait*(1), *kv*(7)
