kv-coordinator(8)

# NAME

kv-coordinator - serve clients by talking to the replicas of each key

# SYNOPSIS

*kv-coordinator* [options]

# DESCRIPTION

Takes the requests of commands and other clients, and carries each out at the replicas of its
key. Any member's coordinator serves any key. It keeps no data and no files: any number may
die, and clients turn to another.

*Put*: it finds the key's slots in the map, and has one of them *mint* the put: the first live one in its own data
centre, or else any live one. A fallback mints only if every slot has refused or was given up. The coordinator sends the
minted record to the other slots, and a hint to a fallback for each slot that is down or late. It answers when W slots have the
record on disk. Slots that were not reached are named to the replicas, which record that they owe them a repair.

*Get*: it asks R slots, one for the record and the others for a digest. Its own member comes first, and then those of its data centre
with the next higher numbers, unless one is clearly slower than another. If an answer is late, it
asks one more slot. It merges the answers, replies, and sends the merged record to the replicas that had an older one (*read repair*).

*Get of a cp key*: it asks a majority of the slots, one for the record and the others for a digest, and answers if they all hold the
same record durably. If an answer is late, is a refusal or differs, or if the value has expired, the get starts again as a read of
the key's register, which can complete an unfinished change.

*Scan*: it asks as many members as it takes to see R copies of every key, and merges their
pages in key order. A range within one key group (*kv-keyspace*(1)) needs only R members. A client may also limit a scan to some partitions.

*Watch*: it asks the members that hold the watched keys which of them have changed, and answers when one reports a change
(*kv-watch*(1)). The client keeps the positions, so any coordinator can continue a watch.

What each answer means for the caller is told in *kv-consistency*(7). It also answers
administration: what *kv-status*(1), *kv-ring*(1), *kv-explain*(1) and *kv-keyspace*(1) ask goes to
a coordinator, which asks the daemons of its own member.

Before it has a cluster map, it answers _no\_map_, and clients try again.

It *gives up* on a kv-node that gossip does not report as up, that has no connection, that says it is stopping, or that has been silent
for _coordinator.patience_ (*kv.toml*(5)). A request also gives up on a kv-node that refuses it, or that answers only other requests
for twice the patience. Fallbacks count towards R or W only as far as the remaining slots are too few (*kv-consistency*(7)).
When one kv-node is late, the coordinator probes all of them, and it keeps probing those that it has given up. After two late answers in a row, it
asks other members first for half a second, doubling up to eight.

A slot that was given up is still asked if live slots and fallbacks do not suffice. If gossip does not report it as up, it
has a fifth of a second to answer (a scan's page four times that) before the request is _unavailable_. For a put it is asked by a read first,
so that nothing is stored if W cannot be reached. Once it answers it counts as up for two seconds, so the death of a kv-gossip makes no
kv-node unreachable. After 128 such requests without any answer, it gets only 20 a second.

It also answers _no\_map_ while it is displaced (*kv-gossip*(8)), or once it knows that its member was declared dead. It
sends no request to a dead member. In a cluster of three or more, it answers _busy_ for up to two seconds after its member's
start, until it knows the cluster's time.

Gets and puts that arrive together and go to the same members run as a request group, which takes less
processor time. That includes gets of cp keys, but not their puts. A request leaves its group if an answer is late, is a refusal, or shows that copies
differ. *kv-metrics*(1) counts both: *kv\_coordinator\_grouped* and *kv\_coordinator\_handed\_over*.

While messages follow each other within 200 microseconds (80 with more than 16 connections), each daemon polls for the
next one before it sleeps. That shortens a get and takes processor time. With longer gaps, polling all but stops. A client
with one request in flight polls for its answer in the same way, for up to 80 microseconds.

# OVERLOAD

The coordinator starts only as many requests as the replicas serve promptly. Each keyspace has a *window* on the bytes of its running requests and their expected replies.
The window grows while the latency stays near its lowest, and shrinks when queues form. Requests beyond it wait. Clients take turns by their names (*kv-access*(1)), and a client's
connections take turns within its share. Turns are weighted by bytes, so a client that asks for little hardly waits. Status, admin requests and the polls of watches never wait.

A request waits for at most half of the time after which its client would retry it. It is then refused with _busy_, and has had no effect. The refusal
is delayed, so that the client does not retry at once. A request that has spent
three quarters of its time in a socket is refused with _late_, if its client is on this host or uses routing.

The commands, gateways and C++ client keep such a window, too, so most of their excess waits there. A request that has waited for three fifths of its timeout fails as _unavailable_
with the reason "not sent". Prompt retries at an overloaded coordinator are limited to a tenth of the requests, and so are the extra reads for late gets.

Clients before 0.5.0 have no window. Their reads wait here for up to three fifths of their timeout instead.

If hundreds of a connection's requests expire each second, and fewer are served, refusing them would use up the coordinator. It then discards that connection's excess frames unread,
whatever they contain. Their requests time out, and writes are reported as _unknown_. A window normally prevents this, but all users of a gateway before 0.5.0 share one such connection.

Transactions that share a key run in the order of their arrival at a coordinator, but wait for each other for at most half a second.

*kv-status*(1) reports an overload, and *kv-top*(1) shows its cause.

# MEMORY

_coordinator.memory_ (*kv.toml*(5)) is divided as follows.

[[ *Use*
:[ *Part*
:[ *Beyond it*
|  running requests
:  1/4
:  Further ones wait. One keyspace gets at most half of this, or one request.
|  waiting requests
:  1/8
:  The newest ones of the client with the most bytes are refused.
|  unread replies
:  1/8
:  Reads of connections with many are refused, and connections that have stopped reading are closed.

The rest is for the queues of the network; see FLOODS in *kv-network*(7).

# OPTIONS

; include config

; include daemon-options

; include help

# READINESS, SIGNALS, LOG

; include daemon-readiness

*SIGTERM*, *SIGINT*
	Stop: take no more requests, so that clients turn to other coordinators, and finish what is open for at most
	two seconds. Then answer the rest with _unavailable_ (a put that may have been stored: _unknown_),
	and exit 0.

*SIGKILL*
	May come at any moment. Its clients see a broken connection and turn to another
	coordinator; a put is sent again under its put id and stored once.

; include daemon-log

The event _admin\_change_ names the client of each change of the cluster map that was requested here, with the outcome, and of each *kv-member vouch* and *accept-loss*.
The event _denied_ names a client whose role forbids a request. Each client gets at most one such line in ten seconds, with the _count_ of its denials and the last reason.
The event _overloaded_ names the client with the most load, at most once a minute.
The client is _(unnamed)_ if it has the cluster's key or uses a Unix socket, and _(unknown)_ if its key is not listed.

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

*kv*(7), *kv.toml*(5), *kv-consistency*(7), *kv-node*(8), *kv-gossip*(8), *kv-repair*(8), *kv-protocol*(7)
