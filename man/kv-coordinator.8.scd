kv-coordinator(8)

# NAME

kv-coordinator - serve clients by talking to the replicas of each key

# SYNOPSIS

*kv-coordinator* [options]

# DESCRIPTION

kv-coordinator carries out the requests of commands and other clients at the replicas of each key, and answers admin commands.
It keeps no data, so if it dies, clients turn to another. *kv-consistency*(7) says what its answers promise.

The coordinator answers _no\_map_, and clients retry, before it has a cluster map, while it is displaced (*kv-gossip*(8)), and
once it knows that its member was declared dead. Clients with their own keys also get that answer while it cannot fetch a newer
map, which might revoke their keys.

# OVERLOAD

The coordinator starts only as many requests as the replicas serve promptly, and the others wait. Each keyspace has its own
concurrency limit. Clients take turns by their names (*kv-access*(1)), and a client that asks for little hardly waits. Admin requests
and the polls of watches never wait.

A request that has waited too long is refused with _busy_ or _late_, and has had no effect. The commands, gateways and C++ client
have a concurrency limit, too. A request that waits too long there fails as _unavailable_, with the reason "not sent".

If a connection keeps sending far more than is served, the coordinator discards the excess without a reply. Those requests time out,
and writes end as _unknown_.

*kv-status*(1) reports an overload, and *kv-top*(1) shows its cause.

# MEMORY

_coordinator.memory_ (*kv.toml*(5)) bounds the running and waiting requests, the unread replies and the queues of the network. When
memory is short, the coordinator refuses the requests of the clients that hold the most, and closes connections that do not read their
replies. Many slow clients can still exceed the limit. The coordinator then refuses large replies to all clients with _busy_, and
they try other coordinators.

# OPTIONS

; include config

; include daemon-check

; include daemon-options

; include help

# READINESS, SIGNALS, LOG

; include daemon-readiness

*SIGTERM*, *SIGINT*
	The coordinator takes no more requests, finishes the open ones for at most two seconds, and exits 0 within four. Unfinished
	requests end as _unavailable_, or as _unknown_ if they may have been stored. kv's clients send those that it has not read elsewhere.

*SIGKILL*
	This is safe at any moment. A put that a client resends elsewhere is stored once.

; include daemon-log

These events name a client. It is _(unnamed)_ if it has the cluster's key or no key, as on a Unix socket, and _(unknown)_ if its key is
not listed.

- _admin\_change_ logs each change of the cluster map that was requested here, with the outcome, and each *kv-member vouch* and
  *accept-loss*.
- _denied_ logs requests that a client's role forbids, with their _count_ and the last reason.
- _overloaded_ names the client with the most load.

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
