kv-gossip(8)

# NAME

kv-gossip - detect failed members and maintain the cluster map

# SYNOPSIS

*kv-gossip* [options]

# DESCRIPTION

Each member runs one kv-gossip. Together they detect failures, and agree on the cluster map and the cluster's time
(*kv-consistency*(7)). The member's other daemons get each change from it at once, and keep using the last state while it is down.
A daemon that sees a newer map at a peer fetches it from there, even without its kv-gossip.

## Failure detection

The kv-gossips exchange heartbeats four times a second. A member is *suspect* when its heartbeats are later than usual. It is
*down* when it stays silent and two other members suspect it. Those two must be in different racks or data centres if there are
several. With only two members left, one is enough. A daemon of the same member is reported as down after 1.2 seconds of silence,
without a second opinion.

Each kv-gossip also probes its direct links to two members a second, and repeats unanswered probes each second. *kv-status*(1)
names a live member that misses ten in a row.

## The cluster map

Any member can propose a change of the map, and a majority of the voters must accept it. Without a majority, the cluster continues
with the last map, and a member that restarts serves only sloppy requests. A kv-gossip votes only after a majority has confirmed
its own start (*kv-consistency*(7), *Empty and old directories*).

A kv-gossip has no map until *kv-init*(1) or *kv-member*(1) adds it to a cluster. One that has lost its disk gets the map from
_gossip.seeds_, or from its own kv-node if no seed has sent one for three seconds. It regains its vote automatically, through a
change of the map. If half of the voters or more have lost their directories, use *kv-recover*(1), and never *kv-init*.

kv-gossip syncs each vote to disk before it replies. After a failed commit it keeps gossiping, but neither votes nor records
starts. If the disk was full or no file descriptor was free, it retries every three seconds. After any other failure, such as a
failed sync, you must restart it.

## Releases

Each member announces the release of its oldest daemon in its heartbeats. Once a kv-gossip has seen every member that is not dead
run a new release, it records that release in the cluster map. It lowers the record again if a member is downgraded.

If a member has a daemon that is too old, the others ignore that member and count it as down. Their kv-gossips log
_member\_too\_old_ once. The member rejoins by itself when it has been upgraded (_/usr/share/doc/kv/upgrading.md_).

# ADDRESSES

All four daemons log the following events, and *kv-status*(1) reports them.

_frame\_for\_another\_member_, _endpoint\_leads\_to\_another\_member_
	A daemon has refused a message for another member. The receiver logs the first event, and the sender the second. Correct the
	host name, or run *kv-member endpoint*.

_displaced_
	Another process answers as this member at the daemon's endpoint in the cluster map. A daemon is also displaced if its kv.toml
	has another endpoint, or the host name resolves to another machine, until the map's endpoint has led to it.

	A displaced daemon serves no data, casts no vote and does not report its start. The other members see it as down, but it
	answers *kv-status --endpoint* at its own address, and *kv-member endpoint*. If it is a clone, stop it. If the member has
	moved, run *kv-member endpoint*, or *kv-recover*(1) if half of the voters or more have moved. The daemon logs
	_endpoint\_confirmed_ when it serves again.

_clone\_seen_
	A second process with this member's number has contacted the daemon.

_cluster\_key\_refused_
	Another member accepts connections, but repeatedly refuses this member's cluster key.

# OPTIONS

; include config

; include daemon-check

; include daemon-options

; include help

# READINESS, SIGNALS, LOG

; include daemon-readiness

*SIGTERM*, *SIGINT*
	Stop and exit 0.

*SIGKILL*
	This is safe at any moment.

; include daemon-log

These events deserve an alert, as do those in *ADDRESSES*:

[[ *Event*
:[ *Meaning*
|  metadata\_failed
:  A commit failed. The field _consequence_ says whether a restart is needed. _metadata\_recovered_ follows a successful retry.
|  store\_was\_rolled\_back
:  The directory is an older copy, and may lack votes. kv-gossip votes again only after a change of the map.
|  start\_vouched\_for
:  An admin has run *kv-member vouch*.
|  cluster\_not\_bound
:  A received map belongs to another cluster, or the cluster's id could not be stored.
|  frame\_of\_another\_cluster
:  A process of another cluster sends to this endpoint.

_map\_adopted_ reports each new map, with its epoch and reason. _member\_suspected_ and _member\_cleared_ report who suspects a
member, and when nobody does any more. _member\_liveness_ reports a member's new state, and _member\_daemons_ its running daemons.

# EXIT STATUS

; include daemon-exit

# ENVIRONMENT

; include daemon-environment

# FILES

_DIRECTORY/gossip_
	The votes, the map and its history, and the members' starts (*kv-format*(5)). _DIRECTORY_ is the setting
	_directory_. The voters detect an older copy of it, within the *LIMITS* of *kv-consistency*(7).

; include daemon-files

# EXAMPLES

; include daemon-examples

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-init*(1), *kv-recover*(1), *kv-node*(8), *kv-coordinator*(8), *kv-repair*(8), *kv-protocol*(7)
