kv-can-stop(1)

# NAME

kv-can-stop - check whether reads and writes succeed without a member

# SYNOPSIS

*kv-can-stop* [options] _MEMBER_

# DESCRIPTION

*kv-can-stop* checks whether the cluster can do without _MEMBER_. *kv-rolling-restart*(8) uses it. The answer is no in these cases:

- Reads or writes would fail in some partitions, with each keyspace's R and W and the members that run and reach each other.
  Each data centre is judged separately, as in *kv-status*(1), and stderr names the data centre and the partitions. A network path that
  was cut less than 20 seconds ago may still count as working.
- _MEMBER_ may hold the only copy of an acknowledged put, because another replica is refilling or its start is unconfirmed.
  A running kv-node that cannot be asked is assumed to hold such a copy. *kv-wait --settled* waits until that is over.
- The voters would lose their majority, so the cluster map could not change, and a restarted member would serve no strict or cp
  request. A cluster with fewer than three voters can never spare one, so there *kv-can-stop* only warns.

Dead members are ignored. A member whose kv-coordinator does not answer is treated as stopped, and a refusal names it. A member whose
link loses packets is also assumed to serve no reads and writes.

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
	The member cannot be stopped.

*2*
	Bad usage or settings, or there is no such member or data centre.

The other codes are as in *kv*(7).

# EXAMPLES

```
$ kv-can-stop 2 && systemctl stop 'kv-*@2'
$ kv-can-stop 4 --allow-outage dc2
```

# SEE ALSO

*kv-status*(1), *kv-member*(1), *kv-wait*(1)
