kv-repair(8)

# NAME

kv-repair - keep a member's replicas in sync, and lead moves and purges

# SYNOPSIS

*kv-repair* [options]

# DESCRIPTION

kv-repair delivers its member's hints, and compares its replicas with the others every few seconds, so they converge even if nobody
reads them. It also fills the replicas that are new or have lost data. One of the kv-repairs leads the moves (*kv-member*(1)) and
the changes of N (*kv-keyspace*(1)), and one or more lead the purges (*kv-consistency*(7)).

kv-repair has no files. If none runs, reads and writes continue, but hints, moves and purges wait. A join or refill ends only while
the member's own kv-repair runs. *kv-status*(1) shows the work that is left, and *kv-wait --settled* waits for it.

Repair yields to clients at the members, but it can still delay them on a narrow network link. Purges stop yielding if they fall behind or
space is short, so that dead data stays bounded at any write rate.

A refill, and the repair of a damaged block, need all other replicas of the partition, so a member that is down delays them. If too
many replicas have lost the same data, they wait for *kv-member accept-loss* (*kv-consistency*(7), *Known losses*).

# OPTIONS

; include config

; include daemon-check

; include daemon-options

; include help

# READINESS, SIGNALS, LOG

; include daemon-readiness

*SIGTERM*, *SIGINT*
	It stops and exits 0. Unfinished work resumes at the next start.

*SIGKILL*
	This is safe at any moment.

; include daemon-log

*kv-gossip*(8), *ADDRESSES*, describes the events that report a wrong address, a clone or an outdated key.

# EXIT STATUS

; include daemon-exit

# ENVIRONMENT

; include daemon-environment

# FILES

; include daemon-files

# EXAMPLES

; include daemon-examples

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-status*(1), *kv-wait*(1), *kv-node*(8), *kv-gossip*(8), *kv-coordinator*(8)
