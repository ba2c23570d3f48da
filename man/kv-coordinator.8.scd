kv-coordinator(8)

# NAME

kv-coordinator - serve clients by talking to the replicas of each key

# SYNOPSIS

*kv-coordinator* [options]

# DESCRIPTION

Takes the requests of commands and other clients, and carries each out at the replicas of its
key. Any member's coordinator serves any key. It keeps no data and no files: any number may
die, and clients turn to another.

*Put*: it finds the key's slots in the map; has one of them *mint* the put (the first live one
in its own data centre, else the first live one, else a fallback); sends what was made to the
other slots, and to fallbacks in place of slots that are down; and answers when W of them have
it on disk. Slots that were not reached are named to the replicas, which keep a repair owed to
them.

*Get*: it asks R slots, the nearest and quickest first, one for the record and the others for a
digest; asks one more if an answer is late; merges what it got; answers; and sends the merged
record to those that had an older one (*read repair*).

*Scan*: it asks as many members as it takes to see R copies of every key, and merges their
pages in key order.

What each answer means for the caller is told in *kv-consistency*(7). It also answers
administration: what *kv-status*(1), *kv-ring*(1), *kv-explain*(1) and *kv-keyspace*(1) ask goes to
a coordinator, which asks the daemons of its own member.

It waits for no map: before it has one, clients are answered _no\_map_ and try again. Which
kv-node to ask first it decides by its kv-gossip's view and by its own experience: after two
time-outs in a row it leaves a member alone for half a second, doubling up to eight. A slot that
the view does not say is up is asked last, where live slots and fallbacks do not suffice, and
has a fifth of a second to answer (a scan's page four times that) before the request is
_unavailable_. For a put it is asked by a read first, so that nothing is stored if W cannot be
reached. Once it answers it counts as up for two seconds. So the death of a kv-gossip makes no
kv-node unreachable.

It also answers _no\_map_ while it is displaced (*kv-gossip*(8)), or once it knows that its member was declared dead. It
sends no request to a dead member. In a cluster of three or more, it answers _busy_ for up to two seconds after its member's
start, until it knows the cluster's time.

At most 65,536 operations are in flight, and at most 256 MiB of their keys and values; beyond that
it answers _busy_.

Gets and puts that arrive together and go to the same members run as a group, which takes less
processor time. A request leaves its group if an answer is late, is a refusal, or shows that copies
differ. *kv-metrics*(1) counts both: *kv\_coordinator\_grouped* and *kv\_coordinator\_handed\_over*.

While messages follow each other within 200 microseconds (80 with more than 16 connections), each daemon polls for the
next one before it sleeps. That shortens a get and takes processor time. With longer gaps, polling all but stops. A client
with one request in flight polls for its answer in the same way, for up to 80 microseconds.

# OPTIONS

*--config* _FILE_
	The member's settings. Without it: *$KV_CONFIG*, which must exist if it is set; else the
	first there is of ~/.config/kv/kv.toml and /etc/kv/kv.toml. See *kv.toml*(5).

*--log-level* _LEVEL_
	The least to log: _debug_, _info_, _warning_ or _error_. Over *KV_LOG_LEVEL* and the
	file; default _info_.

*--ready-fd* _NUMBER_
	Write a newline to this open file descriptor, and close it, when the daemon listens.

*-h*, *--help*
	Print a summary with examples.

*--version*
	Print the version.

# READINESS, SIGNALS, LOG

It runs in the foreground, and starts no other process. It is *ready* when it listens on its
endpoint. It then tells whoever started it: by *--ready-fd*, and by _READY=1_ to
*$NOTIFY_SOCKET* (*sd_notify*(3)) if that is set.

*SIGTERM*, *SIGINT*
	Stop: take no more requests, so that clients turn to other coordinators, and finish what is open for at most
	two seconds. Then answer the rest with _unavailable_ (a put that may have been stored: _unknown_),
	and exit 0.

*SIGKILL*
	May come at any moment. Its clients see a broken connection and turn to another
	coordinator; a put is sent again under its put id and stored once.

The log goes to stderr, an event a line: time in UTC, level, the event's name, then
key=value pairs. A value with spaces, quotes, *=* or control bytes stands in double quotes,
with \\" \\\\ and \\xNN as escapes.

```
2026-11-21T02:44:07.203118Z info listening daemon=kv-coordinator member=1 endpoint=ipc:///run/kv/member-1/coordinator.sock version=0.3.0
```

*kv-gossip*(8), *ADDRESSES*, describes the events that report a wrong address.

# EXIT STATUS

*0*
	It was told to stop, and stopped cleanly.

*2*
	Usage; a setting is missing, unknown or malformed; the endpoint is taken, or is reachable
	from other hosts.

*3*
	The endpoint's address is on no interface, or its name is not known. See *kv-network*(7).

*7*
	The system denied it an address.

*8*
	A file operation or the network here failed, also for want of permission. The message names it.

The systemd unit starts it again after any of these but 0, 2 and 7.

# ENVIRONMENT

*KV_CONFIG*, *KV_LOG_LEVEL*
	As above.

*NOTIFY_SOCKET*
	Where to announce readiness; set by systemd.

# FILES

_/etc/kv/kv.toml_, _~/.config/kv/kv.toml_
	The settings, if no other file is named.

_/etc/kv/member-N.toml_
	The settings that the unit kv-coordinator@N reads.

# EXAMPLES

Under systemd, for member 1 of this host:

```
# systemctl enable --now kv-coordinator@1
$ journalctl -u kv-coordinator@1
```

By hand, waiting until it listens:

```
$ mkfifo ready
$ kv-coordinator --config member-1/kv.toml --ready-fd 3 3>ready &
$ read <ready
```

For a try on one machine, *scripts/kv-cluster up 3* starts the daemons of three members.

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-consistency*(7), *kv-node*(8), *kv-gossip*(8), *kv-repair*(8), *kv-protocol*(7)
