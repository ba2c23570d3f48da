kv-wait(1)

# NAME

kv-wait - wait until the cluster is ready, settled or idle

# SYNOPSIS

*kv-wait* *--ready* [options]++
*kv-wait* *--settled* [options]++
*kv-wait* *--idle* [options]

# DESCRIPTION

Asks all members again and again until a condition is met, and returns then. If the time
is over first, it says what was still missing, a line each, and exits 1; a round of questions that
the end of the time cut off does not count, for a member would be called silent that was given no
time.

*Ready*: every member of the map answers, all four daemons of each run, the voters
have judged the start of every kv-node and kv-gossip, the coordinator that is asked is not displaced, every member sees every member alive, and all are at the same epoch. It is the condition after starting a
cluster, and between two steps of a rolling restart. It is more than what is needed for
service: with one member of three away, reads and writes go on, and *kv-wait --ready* waits.
Members that were declared dead (*kv-member dead*) are ignored.

*Settled*: ready; no partition moves, is still to move or has copies that are still to be spread, no N is still rising, and no member leaves;
each voter that lost its disk votes again; no member holds hints, owes repairs or refills, every Merkle tree is built, and all copies are equal. Paused moves are
waited for, too, until *kv-member resume*. A client that is no admin (*kv-access*(1)) sees only moves that have begun. While clients write, some copy is always a
moment behind: then it counts that all copies have been compared, and made equal, since the wait began, which takes
some seconds. No transaction from before the wait has left an intent; a restarted kv-node first reads its keyspaces with transactions to find those.
Damage on a disk that nobody has read yet is not seen: *kv-repair-now --verify* finds it.

*Idle*: settled, and every kv-node and kv-repair reports that it has no background work left. No flush, compaction or purge is
running or due, obsolete tables and the data of moved partitions and dropped keyspaces are removed, and the checks that follow damage
have ended. Work that only waits for its timer counts as due, so *--idle* may follow writes or deletes at once. The data files then stay as
they are until the next write, expiry or daily sweep. A cluster that clients write to does not become idle.

*--idle* waits for work, but causes none. A memtable that is too small to be worth a flush stays in the log, and a few deleted records stay until the
daily sweep (*kv-node*(8), *kv-consistency*(7)). A kv-node that was restarted is idle only after it has swept its partitions, which takes
30 seconds, and one more for each thousand records. Tests shorten such times with *timer_speedup* (*kv.toml*(5)).

Members before version 0.4.0 do not report their background work. If there is one, *--idle* names it and exits 2 at once.

A cluster with a known loss does not settle until an admin runs *kv-member accept-loss*. *kv-wait* names the partitions.

If the cause is one that waiting cannot remove, such as too few hosts, a full disk or a split network, *kv-wait* prints it first, in the
words of *kv-status*(1). It also prints such a cause after every ten seconds of waiting, and waits on in case somebody removes it. A cluster is also not settled while a kv-node's log has failed, a kv-gossip cannot store its votes, or half of
the voters or more have lost their directories.

# OPTIONS

*--ready*
	Wait until the cluster is ready.

*--settled*
	Wait until the cluster is settled.

*--idle*
	Wait until the cluster is idle.

*--json*
	Print one JSON object, also when the time is over: _reached_, _seconds_ and _missing_.

; include endpoint

*--timeout* _DURATION_
	How long to wait (60s). *KV_TIMEOUT* and the file, which are for requests, do not
	count here.

; include config

; include help

# EXIT STATUS

*0*
	The condition is met.

*1*
	The time was over first; also if no coordinator answered.

*2*
	Bad usage or settings, or *--idle* has met a member of an older version.

; include exit-denied

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-wait --ready --timeout 30s && kv-put motd hello
$ kv-wait --settled --timeout 5m || kv-status
$ kv-del --prefix old/ --yes && kv-wait --idle --timeout 5m && du -s /var/lib/kv
```

# SEE ALSO

*kv*(7), *kv-status*(1)
