kv-can-stop(1)

# NAME

kv-can-stop - check whether reads and writes succeed without a member

# SYNOPSIS

*kv-can-stop* [options] _MEMBER_

# DESCRIPTION

*kv-can-stop* checks whether reads and writes would still succeed in all partitions if _MEMBER_ were stopped. It uses each keyspace's R and W, and the members that
are running and can reach each other. If not, it names the partitions on stderr. A network path that was
cut less than 20 seconds ago may still count as working.

The answer is also no if _MEMBER_ may hold the only copy of an acknowledged put. That can happen while another copy of the
partition refills, or belongs to a member whose start the voters have not judged. *kv-wait --settled* waits until that is over.
A running kv-node that cannot be asked is assumed to hold such a copy. Members that were declared dead do not count.

The answer is also no if the voters would have no majority without _MEMBER_, even if it holds no data. Members and keyspaces could
then not change, and a member that restarts would serve no strict or cp request. A cluster with fewer than three voters can never spare
one, so there *kv-can-stop* only warns.

A member whose kv-coordinator does not answer counts as stopped, even if its kv-node runs, because it cannot report whether its
replicas are complete. *kv-can-stop* names it on stderr.

*kv-rolling-restart*(8) uses it to restart all members one after the other.

# OPTIONS

*--json*
	Print the partitions that would fail, as an array.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	The member can be stopped.

*1*
	Reads or writes would fail in some partitions, or the voters would lose their majority.

*2*
	Bad usage or settings, or there is no such member.

*3*
	No coordinator answered.

; include exit-denied

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-can-stop 2 && systemctl stop 'kv-*@2'
```

# SEE ALSO

*kv-status*(1), *kv-member*(1), *kv-wait*(1)
