kv-can-stop(1)

# NAME

kv-can-stop - check whether reads and writes succeed without a member

# SYNOPSIS

*kv-can-stop* [options] _MEMBER_

# DESCRIPTION

*kv-can-stop* checks whether the cluster can do without _MEMBER_. *kv-rolling-restart*(8) uses it. The answer is no in these cases:

- Reads or writes would fail in some partitions, with each keyspace's R and W and the members that run and reach each other.
  This is judged for each data centre in which another coordinator answers, as in *kv-status*(1). A centre without one is
  judged for the keyspaces that no other centre serves. The data centre and the partitions are named on stderr. A network path that was cut less than 20 seconds ago may still count as working.
- _MEMBER_ may hold the only copy of an acknowledged put, because another replica is refilling or its start is unconfirmed.
  A running kv-node that cannot be asked is assumed to hold such a copy. *kv-wait --settled* waits until that is over.
- The voters would lose their majority, so the cluster map could not change, and a restarted member would serve no strict or cp
  request. A cluster with fewer than three voters can never spare one, so there *kv-can-stop* only warns.

Dead members do not count. A member whose kv-coordinator does not answer counts as stopped, and a refusal names it.
For reads and writes, so does one that would still lose packets.

The recipe "A member cannot be stopped" in _/usr/share/doc/kv/troubleshooting.md_ says what to do after a refusal.

# OPTIONS

*--allow-outage* _DC_
	Accept that requests fail for the clients of this data centre. The outage is still reported on stderr. For example, a
	keyspace with _local-quorum_ fails where it has only one or two replicas, if one of them is stopped. The option may be repeated.
	It does not override the other two reasons for a refusal.

*--json*
	Print the partitions that forbid the stop, as an array. An allowed outage adds none.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	The member can be stopped.

*1*
	Reads or writes would fail in some partitions, the member may hold the only copy of a put, or the voters would lose their
	majority.

*2*
	Bad usage or settings, or there is no such member or data centre.

*3*
	No coordinator answered.

; include exit-denied

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-can-stop 2 && systemctl stop 'kv-*@2'
$ kv-can-stop 4 --allow-outage dc2
```

# SEE ALSO

*kv-status*(1), *kv-member*(1), *kv-wait*(1)
