kv-top(1)

# NAME

kv-top - show live what each member does

# SYNOPSIS

*kv-top* [options]

# DESCRIPTION

Asks all members every two seconds, and prints a row for each. On a terminal each look takes the place of the last one.

GETS/S, PUTS/S and SCANS/S are requests that clients have sent to the member's coordinator. The columns P50 and P99 after
them are the median and the 99th percentile of their latencies in the last interval; linearizable keys are not included. OPEN requests are being served.
STALLS/S says how often writes had to wait for flushes or compactions. HINTS, OWED, REFILLING, KEYS and DISK are as in
*kv-status*(1).

ANSWER is the mean time in which the member's kv-node has answered the coordinators in the last five to ten seconds. SYNC is the
mean time of its log syncs in the last interval. Use these two columns to find a slow member, because P50 and P99 rise at every
coordinator that waits for it.

A column has *-* if nothing was measured. A member that does not answer has *-* everywhere.

# OPTIONS

*--interval* _DURATION_
	Between two looks (2s).

*--count* _N_
	End after _N_ looks.

*--json*
	Print a JSON array for each look, with an object for each member. ANSWER and SYNC are _answer\_us_ and _sync\_us_.

	P50 and P99 are _get\_us\_p50_, _get\_us\_p99_, _put\_us\_p50_ and _put\_us\_p99_, in microseconds. _gets\_measured_ and _puts\_measured_
	count the requests of the last interval that they were computed from. If there were none, the latencies are those of the coordinator's latest requests,
	however long ago; they are null until it has served 16 of that kind.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	_N_ looks were printed.

*2*
	Bad usage or settings.

*3*
	No coordinator answered.

; include exit-denied

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-top
$ kv-top --count 1 --interval 10s --json | jq '.[].gets_per_second'
```

# SEE ALSO

*kv-status*(1), *kv-metrics*(1), *kv*(7)
