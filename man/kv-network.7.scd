kv-network(7)

# NAME

kv-network - routing, host names, broken connections, slow links and floods

# DESCRIPTION

This page covers kv over TCP. *kv-security*(7) describes keys, and *kv-protocol*(7) the messages.

# ROUTING

A client starts with the coordinators that are *listed* in _client.endpoint_. Without routing, it uses the one that served it
last, and after a failure the next one. With routing, it learns the ring from them, and sends each request to a member that holds
the key. A heavy load then spreads over all members, and the client keeps working after the listed ones have been removed. Its next
start still needs a listed endpoint that works.

Routing is on if the endpoints come from a settings file, and off if they come from *--endpoint* or *KV_ENDPOINT*.
_client.routing_ or *KV_ROUTING* overrides that. The metrics _kv\_coordinator\_gets_ and _kv\_coordinator\_puts_ show where the
requests arrive.

*Learning.* A gateway asks for the ring at its start, other clients after 32 requests or a second of activity, and all again when
the cluster map changes. No request waits for that, and an outdated route only costs a further hop.

*Connections.* A client uses a coordinator from the cluster map only after it has answered as the expected member, so a client
behind a tunnel or firewall keeps to those that it can reach. It connects to each member for whose keys it makes 32 requests a
second, up to 128 members, and disconnects a minute after that load has ended. With less load it keeps two random ones. It leaves
a member that is being removed.

*Choice.* A client with a light load uses few coordinators, because batches are cheaper. It prefers a replica on its own host, and
otherwise picks among the key's replicas by a random, weighted ranking, which busy clients adjust until the loads are even.

Some requests go to the key's first replica instead: transactions, contended cp puts, puts in an lww keyspace or from a client
with few in flight, requests with their own R or W, and those whose quorums need not overlap. In an ap keyspace, a replica on the
client's host still comes first. While a put is in flight, later requests for its key follow it. For one to two seconds after an
ap put, so do the key's puts and its gets with their own R, unless that coordinator is slow or fails.

*Heavy load.* With 128 requests in flight (fewer for large values), or if its coordinator is overloaded or short of processor
time, a client spreads its gets over all replicas, and sends writes to the first. To save such a coordinator's processor time, a
busy gateway or C++ client waits up to 10 ms to fill each frame. If the coordinator merely answers probes late, the client spreads
its load for two seconds, to compare it with the others. It repeats that after a minute, or when the delay has tripled.

*Slow members.* If a member's mean latency stays above three times that of the others, clients send it fewer and fewer gets, down
to one a second, and coordinators read other replicas. Its share returns within about 15 seconds of its recovery. If at least
two members, and half of those in use, are slow together, the cluster counts as overloaded, and none is avoided for five seconds.

An ap put waits for its key's first replica. If two coordinators of a data centre, in different racks if possible, find for some
seconds that a member answers probes in 20 ms and ten times as long as the others, all coordinators and clients skip it for the next
replica. That lasts at least ten seconds, and twice as long after each relapse, up to five minutes. The member still gets every
write. Puts in an lww keyspace keep waiting for it, because a replica whose clock is behind could lose them.

*Data centres.* A client uses only the data centre of the first listed coordinator that serves it, because _local-quorum_ means
the coordinator's. If a request fails at up to three coordinators there, it tries the listed ones. If another data centre then
serves it, that keyspace's requests stay there until they fail or the client restarts. So a _local-quorum_ get can miss an earlier
put of its client only after a request for the same keyspace has failed in the put's data centre, or after no coordinator there
has answered. If such requests should rather fail, list only one data centre.

*Idle clients.* The end of an idle connection is not a failure, so a client that was idle during a rolling restart keeps its data
centre. If all its connections there have ended, a request waits up to 1.6 seconds for new ones before it goes elsewhere.

*Failures.* If a coordinator is silent for up to a fifth of a second plus four round trips, the client prefers the others until it
answers again (but see *BAD LINKS*). Its pending gets and puts are sent elsewhere after a third of their timeout. A transaction that writes is never
sent twice, so it ends as _unknown_. So does a strict or cp put if the other replicas cannot rule out that the silent member has
stored it.

# WITHIN A MEMBER

Despite their TCP endpoints, a member's daemons communicate over abstract Unix sockets (_@kv/NUMBER_ in *ss -x*), authenticated by
the cluster's key. They use TCP if they do not share their network and pid namespaces. A daemon
whose socket's name is taken logs _no\_unix\_socket_.

# ADDRESSES AND NAMES

An endpoint's host is an IPv4 address, an IPv6 address in brackets, or a name. Link-local IPv6 addresses are not supported.

*Listening.* A daemon resolves its name once, at its start, and listens at each of those addresses that this host has. It listens
on all interfaces instead in two cases:

- The host has none of the addresses, as behind NAT. It must still be able to connect to that address, or it serves nothing; see
  "A member cannot reach itself" in _/usr/share/doc/kv/troubleshooting.md_.
- The name resolves to 127.0.1.1, as Debian and Ubuntu arrange in _/etc/hosts_. To listen on one interface only, put the host's
  real address there.

The second case is logged as _name\_is\_loopback_, and is harmless. With any other loopback address, that event means that no
other host can connect; correct the name.

If the name is unknown, or a literal address is on no interface, the daemon logs it and exits 3. systemd restarts it every second,
so an address may appear late, as with DHCP or a VPN.

*Connecting.* A daemon resolves its peers' names every ten seconds, or every second while one is unreachable, and tries each
address for up to three seconds. A command tries the addresses in random order, the resolver's preferred family first, and takes
the first that answers. It needs *getent*(1), and waits for it up to its timeout.

*One name for several members.* A client's endpoint may be a name with the addresses of all members of a data centre, if their
coordinators use the same port. Commands then spread over those members, and skip any that is dead or frozen. A long-running
client chooses again whenever it reconnects, from addresses that are at most ten seconds old. If a request fails or the first
address is silent, it tries a second address of the name before its next endpoint. Take a member out of the name before you remove
it, because its coordinator then refuses requests. A member's own endpoints need a name that leads only to its host.

# BROKEN CONNECTIONS

TCP probes an idle connection every two seconds. A connection is closed if the other host has acknowledged nothing for ten
seconds, or its program has read nothing for that long while the buffers are full. Members notice a failure sooner, by gossip.

A daemon reconnects about ten times a second. Round trips may take up to two seconds. Give commands a timeout of at least twelve
round trips.

# BAD LINKS

A link may lose only some packets, or only large ones, as with a wrong MTU. Its connections then open, and stall later. A stall is
a client's probe that is unanswered for a quarter of a second, a TCP retransmission timeout at a coordinator, or a kv-node that is
silent for the patience. The member must then answer 3 large probes, or up to 50 after repeated stalls, at most five a second.
Meanwhile:

- A client with routing uses other coordinators. It treats at most half of them in this way.
- If the stalls have lasted for two seconds, a coordinator asks other replicas first, and tells its clients to avoid the member.
  Writes still go to every replica, and no fallback counts earlier than usual. A key's puts move to another replica, or
  those of a contended cp key to another coordinator, only when none of them would overtake an earlier one.
- From a coordinator's third stall on, *kv-status*(1) names the member, unless several are silent without TCP timeouts.

With keys, a client connects to the first of several listed endpoints, and to learned ones, only if a packet of 1,500 bytes reaches them.
Beyond that, a command that makes a single request cannot know of a bad link, and its write may end as _unknown_.

# SLOW LINKS

Timeouts apply only to silent peers. While a connection is transferring a long message, no request, repair, hint, move or change
of the cluster map that waits for it times out or is resent. Only a put that travels for more than 50 seconds and a quarter of its
timeout is refused as too old, and sent again with more time. So is one that travels for a sixth of its timeout, if its key's
replicas differ, or if they cannot rule out that it was retried meanwhile. They cannot if W replicas and fallbacks, or one with a
local quorum, are down, have just restarted or moved, or have overwritten 200,000 values since. A longer *--timeout* avoids both.

A command can therefore take longer than its *--timeout*. It fails a few seconds after the transfer has stopped, and waits at most
an hour for one request. Use *timeout*(1) for a hard limit.

A put must reach its first replica within one *try*, a third of the timeout. If that replica is behind a slow link from the
coordinator, the command resends the put with more time, up to three times. A longer *--timeout* avoids this.

Repair sizes its pages to take at most about two seconds.

# FLOODS

A daemon reads its connections in turn, and limits the messages that wait:

[[ *Waiting*
:[ *kv-coordinator*
:[ *kv-node*
:[ *kv-gossip*
:[ *kv-repair*
|  to be handled
:  1/8 of its memory
:  1/16 of its memory, 16 to 64 MiB
:  16 MiB
:  16 MiB
|  to be sent
:  1/3 of its memory, and 1/8 for one peer
:  1/4 of its memory, 32 to 512 MiB
:  32 MiB
:  512 MiB

At the first limit, the connection with the longest queue is closed, and its requests are discarded. At the second, messages are
dropped, and their requests time out. If messages that have only begun to arrive exceed 256 MiB together, or half of a
coordinator's memory, the connections with the largest are closed.

A daemon takes 1,024 connections from one address. In all it takes 16,384, or a third of its limit of open files if that is less.
At that limit a new connection displaces one that has not sent a message yet. Connections over a limit are reset, which
distinguishes them from those with a wrong key. The daemon logs _connection\_limit\_reached_, and *kv-status*(1) names it for
twelve seconds. Unix sockets may take half of the open files; a new connection then replaces the one that has been idle longest.

_kv\_coordinator\_connections\_dismissed\_total_ and _kv\_node\_connections\_dismissed\_total_ count the connections that these
rules close.

# LIMITS

- A timeout shorter than about half a second plus two round trips ends before a slow transfer is noticed.
- Each put, and each get of a cp key, also goes to a replica behind a slow link, even if faster ones suffice. If clients are
  faster than that link, up to 64 MiB queue up for it. A request that then needs this replica waits for the whole queue.
- *kv-dump*(1) reads every replica, including those behind a slow link.
- Changes of one cp key that come through several coordinators at once are handed to one of them. A get waits for that one for a
  second, whatever the link. A change waits while it is live, until two seconds after its own timeout.
- A client with a key can delay others by frames with tens of thousands of requests.
- A record can cross a slow link more than once: as a hint or a repeated message, and by anti-entropy.
- Admin commands give each member two seconds. *kv-status*(1) may show a member behind a saturated link as not answering.
- With five or more voters, a change of the map can fail repeatedly if the map needs over two seconds to reach a majority. A map
  has about 20 bytes for each partition.

# SEE ALSO

*kv*(7), *kv-install*(7), *kv-security*(7), *kv.toml*(5)
