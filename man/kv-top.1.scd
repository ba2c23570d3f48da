kv-top(1)

# NAME

kv-top - show live what each member does

# SYNOPSIS

*kv-top* [options]

# DESCRIPTION

Asks all members every two seconds, and prints a row for each. On a terminal each look takes the place of the last one.

GETS/S, PUTS/S and SCANS/S are requests that clients have sent to the member's coordinator. The columns P50 and P99 behind
them are the latencies that half, and 99 in 100, of the latest of them stayed within; linearizable keys are not in them. OPEN requests are being served.
STALLS/S: so often writes had to wait for flushes or compactions. HINTS, OWED, REFILLING, KEYS and DISK are as in
*kv-status*(1). A member that does not answer has *-* everywhere.

# OPTIONS

*--interval* _DURATION_
	Between two looks (2s).

*--count* _N_
	End after _N_ looks.

*--json*
	Print a JSON array for each look, with an object for each member.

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
