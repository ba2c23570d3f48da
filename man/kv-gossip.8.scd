kv-gossip(8)

# NAME

kv-gossip - detect failed members and maintain the cluster map

# SYNOPSIS

*kv-gossip* [options]

# DESCRIPTION

Each member runs one kv-gossip. Together they detect failures, and agree on the cluster map and the cluster's time
(*kv-consistency*(7)). The member's other daemons keep serving while its kv-gossip is down.

A member is *suspect* when its heartbeats are later than usual. It is *down* when it stays silent and two other members suspect it.
Those two must be in different racks or data centres if there are several. With only two members left, one is enough. A member whose
release is too old also counts as down until it is upgraded, and the others log _member\_too\_old_.

A majority of the voters must accept each change of the cluster map. Without a majority, the cluster continues with the last map,
and a member that restarts serves only sloppy requests.

A kv-gossip has no map until *kv-init*(1) or *kv-member*(1) adds it to a cluster. One that has lost its disk gets the map from
_gossip.seeds_ or from its own kv-node, and regains its vote automatically. If half of the voters or more have lost their
directories, use *kv-recover*(1), and never *kv-init*.

# ADDRESSES

All four daemons log the following events, and *kv-status*(1) reports them.

_frame\_for\_another\_member_, _endpoint\_leads\_to\_another\_member_
	A daemon has refused a message for another member. The receiver logs the first event, and the sender the second. Correct the
	host name, or run *kv-member endpoint*.

_displaced_
	Another process answers as this member at the daemon's endpoint in the cluster map. A daemon is also displaced if its kv.toml
	has another endpoint, or the host name resolves to another machine. That ends once it has reached itself at the map's endpoint.

	A displaced daemon serves no data and casts no vote, and the other members see it as down. It still answers *kv-status --endpoint*
	at its own address. If it is a clone, stop it. If the member has moved, run *kv-member endpoint*, or *kv-recover*(1) if half of
	the voters or more have moved. The daemon logs _endpoint\_confirmed_ when it serves again.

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
:  kv-gossip could not write to its disk, and no longer votes. After a full disk or a lack of file descriptors, it retries until it
   logs _metadata\_recovered_. After any other failure, restart it.
|  store\_was\_rolled\_back
:  The directory is an older copy, and may lack votes. kv-gossip votes again only after a change of the map.
|  start\_vouched\_for
:  An admin has run *kv-member vouch*.
|  cluster\_not\_bound
:  A received map belongs to another cluster, or the cluster's id could not be stored.
|  frame\_of\_another\_cluster
:  A process of another cluster sends to this endpoint.

_map\_adopted_ reports each new map with its reason, and _member\_liveness_ each change of a member's state.

# EXIT STATUS

; include daemon-exit

# ENVIRONMENT

; include daemon-environment

# FILES

_DIRECTORY/gossip_
	The votes, the map and its history, and the members' starts (*kv-format*(5)). _DIRECTORY_ is the setting _directory_.

; include daemon-files

# EXAMPLES

; include daemon-examples

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-init*(1), *kv-recover*(1), *kv-node*(8), *kv-coordinator*(8), *kv-repair*(8)
