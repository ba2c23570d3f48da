kv-top(1)

# NAME

kv-top - show live what each member does

# SYNOPSIS

*kv-top* [options]

# DESCRIPTION

*kv-top* prints a row for each member every two seconds. On a terminal, each update replaces the last one.

GETS/S, PUTS/S and SCANS/S count the requests to the member's coordinator, and OPEN those that it is serving. P50 and P99 are
their latencies in the last interval, without cp keys. STALLS/S counts the writes' waits for flushes or compactions. HINTS, OWED,
REFILLING, KEYS and DISK are as in *kv-status*(1). A column has *-* if nothing was measured.

ANSWER is the mean response time of the member's kv-node in the last five to ten seconds, and SYNC the mean time of its log
syncs in the last interval. These two identify a slow member, whereas P50 and P99 rise at every coordinator that waits for it.

# CLIENTS, KEYS AND SLOW REQUESTS

*--clients*, *--keys* and *--slow* show where the cluster's load comes from. Rates cover the last five seconds, and count
retries, but not the polls of watches. No values are shown, and a client that is limited to some keyspaces sees only their keys.
A client with the role _monitor_ sees no keys: *--keys* has no rows, and *--slow* leaves the key out. Members that do not answer are named on stderr.

[[ CLIENT
:[ Its name (*kv-access*(1)), _(removed)_, or _(unnamed)_ for all that have the cluster's key or use a Unix socket.
|  LOAD
:  The share of all requested work, estimated from the kinds and sizes of the requests.
|  IN/S, OUT/S
:  The bytes of keys and values that it has sent and received.
|  DELAYED/S
:  Requests that were queued for 250 ms or more at the client and the coordinator.
|  REFUSED/S
:  Requests that a coordinator refused as _busy_. Those that the client never sent are not counted.
|  KEY
:  For a scan the start of its range, and for a transaction one of its keys. It is cut after 200 bytes, unprintable bytes appear
   as \\xNN, and a backslash is doubled, also in JSON.
|  ANSWER
:  The outcome of a slow request, such as _ok_, _busy_ or _unknown_ (*kv-protocol*(7)).
|  WAITED-FOR
:  Where most of the time went: _client-queue_, _coordinator-queue_, _replica-N_, _replicas_ or _locks-or-replicas_.
|  MEMBER
:  The member that coordinated the slow request.

Keys are sampled, so a key appears only if it has about half a percent of a coordinator's requests. A request is slow from 100 ms on,
and only a sample of the latest slow requests is kept.

# OPTIONS

*--clients*
	Show a row for each client, the largest load first.

*--keys*
	Show up to 20 keys with the largest load.

*--slow*
	Show about 20 slow requests, the newest first.

*--interval* _DURATION_
	The time between two updates. Default: 2s. It must be above 0 with *--clients*, *--keys* and *--slow*.

*--count* _N_
	Exit after _N_ updates.

*--json*
	Print a JSON array for each update, with an object for each row. Times are in microseconds, and _load_ is from 0 to 1.
	_gets\_measured_ and _puts\_measured_ count the requests of the last interval. If there were none, the latencies are those of the
	coordinator's latest requests, however old, or null if it has served too few.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

The codes are as in *kv*(7).

# EXAMPLES

```
$ kv-top
$ kv-top --clients --count 1
$ kv-top --count 1 --interval 10s --json | jq '.[].gets_per_second'
```

# SEE ALSO

*kv-status*(1), *kv-metrics*(1), *kv*(7)
