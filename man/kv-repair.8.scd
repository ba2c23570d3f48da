kv-repair(8)

# NAME

kv-repair - keep a member's replicas in sync, and lead moves and purges

# SYNOPSIS

*kv-repair* [options]

# DESCRIPTION

kv-repair keeps its member's replicas in sync with the others. It has no files. If no kv-repair runs, reads and writes continue,
but hints, moves and purges wait. It does nothing while it is displaced, or once it knows that its member was declared dead.
_/usr/share/doc/kv/metrics.md_ lists the metrics of its progress.

## Hints

Twice a second, kv-repair delivers its kv-node's hints whose owner is up. A hint stays until the owner has it on disk. If
all its values have expired, kv-node replaces them with tombstones within seconds, which even a full owner accepts.

## Anti-entropy

Every five seconds, kv-repair compares one hash for each partition with each member that shares it. It also does so when a member
returns, and within a second if a repair is owed or a replica refills. It merges the differing records in both directions, so
replicas converge even if nobody reads them. *kv-wait --settled* waits for that, and *kv-status*(1) shows what is left.

## Copying a partition

A replica that is new or has lost its data copies from its own rack or data centre first. If it lacks half of the keys (at least
256), its kv-node writes the records straight into tables. This *table copy* never hides a
concurrent write, and a crash loses at most a few seconds of its work. A cp record is copied only if a majority of the replicas
holds it. The copy pauses for up to four fifths of the time if it delays the clients' disk access, but it does not measure delays
in the network.

Any other replica gets its missing records by comparison, which runs for a fifth of the time while clients are active.

If a partition can hold cp keys, its copy waits up to three seconds for a suspected member that is needed for a majority.

A join or refill ends only while the member's own kv-repair runs. When the other members see a refill, they wait three seconds for
that kv-repair. After that, while it is down, they send the records one by one, which is slower.

## The end of a refill

A replica that has lost data is whole again once it is in sync with all others. A member that is down or whose start is
unconfirmed delays that, but one with a full disk does not.

If too many replicas are lost, the refill lasts until *kv-member accept-loss* (*kv-consistency*(7), *Known losses*). If only
sloppy keyspaces have the loss and one replica is intact, kv-repair records the loss in the cluster map, and the refill ends. A refilled
replica with cp keys counts as lost until the next change of the cluster map for its partition.

## Damage

A replica with a damaged block first exchanges all readable records with every other replica, so a member that is down delays
the repair. Its kv-node then drops the damaged range, and refills. That needs another replica that is not refilling, can read the
range, and had disk space for the exchanged records. If all others have lost the range or are damaged in it, nothing is dropped
until *kv-member accept-loss*. Damaged replicas of one partition take turns, and each waits up to a minute for the others.

## Moves and purges

The kv-repair of the lowest running member leads the moves after members have joined or left (*kv-member*(1)), and raises and lowers
N (*kv-keyspace*(1)). It also leads the purges (*kv-consistency*(7)). From 16 members on, up to eight share them.

Before a replica is dropped or moves to another data centre, the kv-repair of each replica that stays compares it with all others
of the partition. The step waits until they have all done so (*kv-ring*(1)).

While clients are active, purges work for a fifth of the time. They run continuously if they fall behind, if a third of a member's
data is dead, if its disk is full, or if a keyspace nears its size limit. They then slow the clients, so that dead data stays
bounded at any write rate.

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

*kv*(7), *kv.toml*(5), *kv-status*(1), *kv-wait*(1), *kv-node*(8), *kv-gossip*(8), *kv-coordinator*(8), *kv-protocol*(7)
