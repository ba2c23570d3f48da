kv-coordinator(8)

# NAME

kv-coordinator - serve clients by talking to the replicas of each key

# SYNOPSIS

*kv-coordinator* [options]

# DESCRIPTION

kv-coordinator carries out the requests of commands and other clients at the replicas of each key, and answers admin commands.
It keeps no data, so if it dies, clients turn to another. *kv-consistency*(7) says what its answers promise.

One replica *mints* each put (*kv*(7)), if possible the first live one in the coordinator's data centre. A get asks the nearest R
replicas, and one more if an answer is late, and repairs those that are stale.

The coordinator *gives up* on a kv-node that is down or silent (*kv-consistency*(7), *Slow replicas*). It still asks it if the
live replicas and fallbacks do not suffice, so the death of a kv-gossip makes no kv-node unreachable. If gossip does not report
the kv-node as up, it must answer within 200 ms, or 800 ms for a scan's page.

The coordinator answers _no\_map_, and clients retry, before it has a cluster map, while it is displaced (*kv-gossip*(8)), and
once it knows that its member was declared dead. Clients with their own keys also get that answer if it has failed for the patience
to fetch a newer map, which might revoke their keys. In a cluster of three or more, it answers _busy_ for up to two seconds after
its member's start, until it knows the cluster's time.

# OVERLOAD

The coordinator starts only as many requests as the replicas serve promptly. Each keyspace has a *window* on the bytes of its
running requests, which grows while the latency stays low, and shrinks when queues form. Requests beyond it wait. Clients take
turns by their names (*kv-access*(1)), and a client's connections within its share. Turns are weighted by bytes, so a client that
asks for little hardly waits. Status, admin requests and the polls of watches never wait.

A request waits for at most half of the time after which its client would retry it. It is then refused with _busy_, and has had
no effect. One that has spent three quarters of its time in a socket is refused with _late_, if its client is on this host or
uses routing.

The commands, gateways and C++ client have such a window, too. A request that has waited there for three fifths of its timeout
fails as _unavailable_, with the reason "not sent". Prompt retries under overload, and the extra reads for late gets, are each
limited to a tenth of the requests.

A client without a window, such as the one in *kv-protocol*(7), keeps sending during an overload. If its requests pile up in the
coordinator's sockets for a quarter of a second, it starts no queued request for up to 100 ms, and reads the backlog into its
queue, where requests can expire. If hundreds of one connection's requests expire each second, and fewer are served, it discards
that connection's excess without a reply. Those requests time out, and writes end as _unknown_. Both measures can also affect
a client that has a window, because the coordinator can recognise that only in writes that have waited for it.

Transactions that share a key run in order of arrival at a coordinator, but wait for each other for at most half a second.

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
:  Reads of connections that lag are refused, and connections that have stopped reading are closed.

A connection with no unread reply is still served, so slow clients can exceed that limit. Beyond 1.5 times the limit, slow
connections that hold several replies are closed, too. Beyond twice the limit, a get or a page of a scan is refused as busy
if its reply has 64 KiB or more. This affects fast clients, too, which try other coordinators until their timeout. The values that
a transaction has read are always sent.

The rest is for the queues of the network; see FLOODS in *kv-network*(7).

# OPTIONS

; include config

; include daemon-check

; include daemon-options

; include help

# READINESS, SIGNALS, LOG

; include daemon-readiness

*SIGTERM*, *SIGINT*
	It takes no more requests or changes of the cluster map, and finishes the open ones for at most two seconds. The rest end as
	_unavailable_, or _unknown_ for a write or change that may have been made. It tells kv's clients which requests it has not read, and they
	send those elsewhere. Before it closes, it waits until the other coordinators hand no more requests on to it, and up to a second
	for the first request of a new connection. It exits 0 within four seconds.

*SIGKILL*
	This is safe at any moment. A put that a client resends elsewhere is stored once.

; include daemon-log

These events name a client. It is _(unnamed)_ if it has the cluster's key or uses a Unix socket, and _(unknown)_ if its key is
not listed.

- _admin\_change_ logs each change of the cluster map that was requested here, with the outcome, and each *kv-member vouch* and
  *accept-loss*.
- _denied_ logs requests that a client's role forbids, at most once in ten seconds for each client, with their _count_ and the
  last reason.
- _overloaded_ names the client with the most load, at most once a minute.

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
