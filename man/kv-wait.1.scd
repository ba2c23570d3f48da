kv-wait(1)

# NAME

kv-wait - wait until the cluster is ready, settled or idle

# SYNOPSIS

*kv-wait* *--ready* [options]++
*kv-wait* *--settled* [options]++
*kv-wait* *--idle* [options]++
*kv-wait* *--member* _N_ [options]++
*kv-wait* *--self* [options]

# DESCRIPTION

*kv-wait* polls all members until a condition is met. If the timeout ends first, it prints what was missing in the last complete
poll, one item a line, and exits 1.

The cluster is *ready* when:

- every member answers and runs all four daemons;
- the voters have confirmed the start of every kv-node and kv-gossip;
- all members see each other alive, and have the same epoch;
- the coordinator that is asked is not displaced (*kv-gossip*(8)).

Wait for this after starting a cluster; between the steps of a rolling restart, wait for *--settled*. Requests need less: with one
member of three down, they succeed, but *--ready* waits. Dead members (*kv-member dead*) are ignored.

The cluster is *settled* when it is ready, and:

- no replica is moving or due to move, no N is changing or due to rise, no change of quorums is pending, and no member is leaving;
- every voter that lost its disk votes again;
- no member has hints, pending repairs or refills;
- every Merkle tree is built, and all replicas are equal;
- no transaction from before the wait has left an intent. A restarted kv-node first searches its data for those.

Paused moves keep it waiting until *kv-member resume*. A client without the admin role (*kv-access*(1)) sees only moves that have begun. While clients write, replicas are never equal
at one instant. It then suffices that all were compared and repaired since the wait began, which takes some seconds. *kv-wait*
does not see damage in unread data; *kv-repair-now --verify* finds that.

The cluster is *idle* when it is settled, and no flush, compaction, purge, removal of obsolete data or check after damage is
running or due. Work that only waits for its timer counts as due, so *--idle* may follow writes or deletes at once. The data files
then stay as they are until the next write, expiry or daily sweep. A cluster that clients write to does not become idle.

*--idle* waits for work, but causes none. So a few deleted records may stay until the daily sweep. A kv-node that was restarted
is idle only after 30 seconds, and one more for each thousand records. For tests, see *timer_speedup* in *kv.toml*(5).

A cluster does not settle while *kv-status*(1) has one of these findings: _log-failed_, _votes-not-stored_, _voters-lost_,
_seeds-silent_, _time-disputed_, _release-too-old_ or _data-lost_. For the last, see *Known losses* in *kv-consistency*(7).

If waiting cannot remove the cause, as with too few hosts, a full disk or a split network, *kv-wait* prints that finding
first, repeats it every ten seconds, and keeps waiting. Members whose settings differ do not keep it waiting, nor does _n-unconfirmed_.

# OPTIONS

*--ready*, *--settled*, *--idle*
	Wait until the cluster is in this state.

*--member* _N_
	Ask only about this member, as a readiness probe must. It is ready when it is in the cluster, its four daemons serve, and the voters have confirmed its
	start. With *--settled* it must also have no hints, pending repairs or refills, and with *--idle* no background work.

	Once after each start, it must also be reached by the members that it reaches, whose DNS caches may have its old address. Members
	that reach no majority do not count. Later failures of others never make it unready.

*--self*
	Like *--member*, for the member whose settings are in *--config*. Only its process on this host is asked, wherever its name leads. *--member* does the same
	if the settings are that member's, its directory is on this host, its coordinator is among the endpoints, and *--endpoint* is not given.

*--json*
	Print one JSON object, also after a timeout.

; include endpoint

*--timeout* _DURATION_
	How long to wait. Default: 60s. *KV_TIMEOUT* and _client.timeout_ do not apply.

; include config

; include help

# EXIT STATUS

*0*
	The condition is met.

*1*
	The timeout ended first, or no coordinator answered.

The other codes are as in *kv*(7).

# EXAMPLES

```
$ kv-wait --ready --timeout 30s && kv-put motd hello
$ kv-wait --settled --timeout 5m || kv-status
$ kv-del --prefix old/ --yes && kv-wait --idle --timeout 5m && du -s /var/lib/kv
```

# SEE ALSO

*kv*(7), *kv-status*(1)
