kv-network(7)

# NAME

kv-network - routing, host names, broken connections, slow links and floods

# DESCRIPTION

How kv behaves over TCP. *kv-security*(7) describes keys, and *kv-protocol*(7) the messages.

# ROUTING

A client starts with the coordinators that are *listed* in _client.endpoint_. Without routing, it uses the one that served it last, and
after a failure the next one. With routing, it learns the ring from them, and sends each request to a member that holds the key. The load
then spreads over all members, including new ones, and the client keeps working after the listed members have been removed. It saves nothing, so its
next start needs a listed endpoint that works.

Routing is on if the endpoints come from a settings file. It is off if they come from *--endpoint* or *KV_ENDPOINT*. The setting _client.routing_, or
*KV_ROUTING*, overrides that. The counters _kv\_coordinator\_gets_ and _kv\_coordinator\_puts_ of *kv-metrics*(1) show where the requests arrive.

*Learning.* A gateway asks for the ring at its start. Other clients ask after 32 requests, or when they still make requests after a second, so a
single *kv-get* does not. They ask again when the cluster map changes. No request waits for that. Any coordinator serves any key, so an
outdated route only costs a further hop.

*Connections.* A client connects to the coordinators' endpoints in the cluster map. It uses one only after it has answered as the expected member of
the same cluster, so a client behind a tunnel or firewall keeps to those that it can reach. It connects to a member when it makes 32 requests a second for that member's keys,
and disconnects a minute after that load has ended. It uses up to 128 members. With less load it keeps two, which it draws at random.
It leaves a member as soon as that is being removed. Coordinators before version 0.5.0 are used only if they are listed.

*Choice.* Gets take turns among the replicas of their keys, in proportion to the members' weights. A key's writes go to its first replica, and so do
gets with their own R, or in a keyspace whose quorums need not overlap. A replica on the
client's own host comes first, except for writes in cp keyspaces. While a put is in flight, later requests for its key take the same way.

*Data centres.* A client uses only the data centre of the first listed coordinator that serves it, because _local-quorum_ means the coordinator's. If a request fails at
up to three coordinators there, it tries the listed ones. If one in another data centre then serves it, the requests for that keyspace stay there until they fail there, or until you restart the client.
Other keyspaces that may use _local-quorum_ stay where they are served. So a _local-quorum_ get can miss an earlier put of its client only after a request for the same keyspace
has failed in the put's data centre, or after none of the coordinators there has answered. If such requests should rather fail, list only one data centre.

*Failures.* If a coordinator is silent for up to a fifth of a second plus four round trips, the client prefers the others until it answers again. The gets and puts that it already has
are sent elsewhere after a third of their timeout. A transaction that writes is never sent twice, so it ends as _unknown_. So does a strict or cp put
if the other replicas cannot rule out that the silent member has stored it.

# WITHIN A MEMBER

A member's daemons talk to each other over Unix sockets, although their endpoints are TCP. The sockets have abstract names, which *ss -x* shows as _@kv/NUMBER_, and
need no setting. Both ends prove that they have the cluster's key. The daemons use TCP instead if they do not share their network and pid namespaces, or if one is older
than version 0.5.0. A daemon whose socket's name is taken logs _no\_unix\_socket_.

# ADDRESSES AND NAMES

An endpoint's host is an IPv4 address, an IPv6 address in brackets, or a name. IPv6-only and dual-stack hosts work alike.
Link-local IPv6 addresses are not supported.

*Listening.* A daemon listens at every address of its name that this host has. It looks the name up once, at its start. It
listens on all interfaces instead in two cases:

- The host has none of the addresses, as behind a router that translates them.
- The name stands for 127.0.1.1, which Debian and Ubuntu write into _/etc/hosts_ for a host's own name.

The second case needs no correction, and is logged as _name\_is\_loopback_. To listen on one interface only, replace that line
by one with the host's real address. A name that stands only for other loopback addresses is logged in the same way. That must
be corrected, as no other host can connect.

If the name is not known, or an address that stands in the endpoint itself is on no interface, the daemon exits 3. Its systemd
unit starts it again every second, so an address may appear late, as with DHCP or a VPN. With a mistyped address the unit keeps
restarting, and its log names the address.

*Connecting.* A daemon looks the names of its peers up again every ten seconds, and follows them to new addresses. It tries a
name's addresses one after the other, for three seconds each at most. A command tries them in random order, beginning with the address family that the
resolver prefers. It adds the next address after a tenth of a second, and takes the first at which a daemon answers. It waits for the resolver as long as its
timeout allows, and needs *getent*(1).

*One name for several members.* A client's endpoint may be a name with the addresses of all members of a data centre, if their coordinators use the same
port. Commands then spread over those members, and skip any that is dead or frozen. A long-running client chooses again whenever it reconnects, from
addresses that are at most ten seconds old. If a request fails at its member, the client tries a second address of the name before its next endpoint.
It also goes on to its next endpoint if the first two addresses that it tries are silent. Take a member out of the
name before you remove it, because its coordinator then refuses requests. A member's own endpoints need a name that leads only to its host.

# BROKEN CONNECTIONS

TCP probes an idle connection every two seconds. A connection is closed if the other host has acknowledged nothing for ten
seconds, or its program has read nothing for that long while the buffers are full. Members notice a failure sooner, by gossip.

A daemon connects again about ten times a second, whatever has ended the connection. Round trips may take up to two seconds.
Give commands a timeout of at least twelve round trips.

# SLOW LINKS

A timeout is for a peer that is silent. While a connection is moving a message that takes long, nothing that waits for this
connection times out, or is sent again for being late. This holds for repair, hints, moves and changes of the cluster
map, and for gets, puts and scans, both between members and between a command and its coordinator.

So a command can take longer than its *--timeout*. It fails a few seconds after the bytes have stopped, and waits an hour at
most for one request. Use *timeout*(1) for a hard limit.

A command divides its timeout into *tries*, of a third each. A put must reach its first replica within one try. If that replica
is behind a slow link from the coordinator, the command sends the put again with more time, up to three times. A longer
*--timeout* avoids this.

Repair begins with pages of one record. It enlarges them on a fast link, and keeps them at about two seconds on a slow one. A
member behind a slow link fetches what it lacks from one source at a time.

# FLOODS

A daemon reads whatever comes, and the connections take turns, one frame each. These are the limits on what waits:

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

At the first limit, the connection that has most waiting is closed, and its waiting requests are discarded. At the second,
messages are dropped, and their requests time out.
If messages that have only begun to arrive exceed 256 MiB together, or half of a coordinator's memory, the connections with the largest are closed.

A daemon takes 1,024 connections from one address. In all it takes 16,384, or a third of its limit of open files if that is
less. At that limit a new connection displaces one that has not sent a message yet.

*kv-metrics*(1) counts the connections that were closed by any of these rules in _kv\_coordinator\_connections\_dismissed\_total_ and
_kv\_node\_connections\_dismissed\_total_.

# LIMITS

- A timeout shorter than about half a second plus two round trips ends before a slow transfer is noticed.
- Each put, and each get of a cp key, also goes to a replica behind a slow link, even if faster ones suffice. If clients are
  faster than that link, up to 64 MiB queue up for it. A request that then needs this replica waits for the whole queue.
- *kv-dump*(1) reads every copy, including those behind a slow link.
- Changes of one cp key that come through several coordinators at once are handed to one of them. That has one second,
  whatever the link.
- A client with a key can delay others by frames with tens of thousands of requests.
- If two clients set the same ZeroMQ routing id, libzmq never reads the second one, and keeps what it has sent until the daemon
  is restarted.
- A record can cross a slow link more than once: as a hint or a repeated message, and by anti-entropy.
- Admin commands give each member two seconds. *kv-status*(1) may show a member behind a saturated link as not answering.
- With five or more voters, a change of the map can fail repeatedly if the map needs over two seconds to reach a majority. A map
  has about 20 bytes for each partition.
- Members of version 0.2.0 still use heartbeats, which cut off a message that takes longer than eight seconds.

# SEE ALSO

*kv*(7), *kv-install*(7), *kv-security*(7), *kv.toml*(5)
