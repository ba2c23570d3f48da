kv-network(7)

# NAME

kv-network - routing, host names, broken connections, slow links and floods

# DESCRIPTION

This page covers kv over TCP. *kv-security*(7) describes keys, and *kv-protocol*(7) the messages.

# ROUTING

A client starts with the coordinators that are *listed* in _client.endpoint_. Without routing, it uses the one that served it
last, and after a failure the next. With routing, it learns the ring, and sends each request to a member that holds the key. It
then outlives the listed members, although its next start needs one. Routing is on if the endpoints come from a settings file,
and off with *--endpoint* or *KV_ENDPOINT*; _client.routing_ or *KV_ROUTING* overrides that.

*Order.* Pipelines keep the order of each key's writes, and of their output.

*Slow members.* Gets avoid a member that is several times slower than the others. If it is far slower, the cluster marks it as slow,
and other replicas mint its ap puts. It still gets every write. Puts in an lww keyspace wait for it, because a replica whose clock is
behind could lose them.

*Failures.* A client leaves a silent coordinator within a second, and sends its pending gets and puts elsewhere after a third of
their timeout. A transaction that writes then ends as _unknown_, as does a strict or cp put that may have been stored. A clean stop
leaves no such doubt (*kv-coordinator*(8)).

*Data centres.* A client uses the data centre of the first listed coordinator that serves it, because _local-quorum_ means the
coordinator's. If a request fails there, or no coordinator there answers, it tries the listed ones. If another data centre serves
it, that keyspace's requests stay there until they fail or the client restarts. A _local-quorum_ get can miss an earlier put of its
client only after such a change of data centre. If such requests should rather fail, list only one data centre.

# ADDRESSES AND NAMES

An endpoint's host is an IPv4 address, an IPv6 address in brackets (not link-local), or a name. Commands need *getent*(1) for names.

A daemon resolves its own name once, and listens at those addresses. It listens on all interfaces if the name resolves to
127.0.1.1, as Debian arranges, or to no address of this host, as behind NAT. It must be able to connect to its own endpoint. The
event _name\_is\_loopback_ is harmless for 127.0.1.1; otherwise, correct the name. If the name is unknown, or a literal address is
on no interface, the daemon exits 3, and systemd restarts it. It resolves its peers' names again every ten seconds.

A client's endpoint may be one name for all members of a data centre, if their coordinators use the same port. Clients then spread
over them, skip dead ones, and resolve the name again when they reconnect.
Take a member out of the name before you remove it. A member's own name must lead only to its host.

A member's daemons reach each other over Unix sockets. They use TCP if they do not share their network and pid namespaces, or after
the warning _no\_unix\_socket_.

# BAD LINKS

A connection is closed if the other host has acknowledged nothing for ten seconds, or its buffers have been full for that long.
Daemons reconnect by themselves.
Round trips may take up to two seconds. Give commands a timeout of at least twelve round trips.

A link may lose only some packets, or only large ones, as with a wrong MTU. Coordinators, and clients with routing, then avoid the
member, and *kv-status*(1) names it. The write of a single command may end as _unknown_.

# SLOW LINKS

A timeout does not run while a connection is transferring a long message, so a request can outlast its *--timeout* by up to an hour. It
fails a few seconds after the transfer has stopped. Use *timeout*(1) for a hard limit.

A slow link extends the deadline of a put by at most 50 seconds. If large puts fail, raise *--timeout*.

# FLOODS

A daemon reads its connections in turn. If too many bytes wait to be handled, it closes the connection with the longest queue. At a
coordinator, that limit is an eighth of _coordinator.memory_. If too many bytes wait to be sent, the daemon drops messages, and their
requests time out.

A daemon takes 1,024 connections from one address, and 16,384 in all, or a third of its limit of open files. At that limit a new
connection displaces one that has sent nothing; others are reset. The daemon logs _connection\_limit\_reached_, and *kv-status*(1)
names it. Unix sockets may take half of the open files; a new connection then replaces the longest idle one.
A daemon raises its limit of open files to the hard limit, which is 65,536 in the systemd units.

# LIMITS

- A timeout shorter than about half a second plus two round trips ends before a slow transfer is noticed.
- Puts, cp gets and *kv-dump*(1) use every replica, also one behind a slow link. Up to 64 MiB queue up for it, and a request
  that needs this replica waits for them.
- A client with a key can delay others by frames with tens of thousands of requests.
- Admin commands give each member two seconds. *kv-status*(1) may show a member behind a saturated link as not answering.
- With five or more voters, a change of the map can fail repeatedly if the map needs over two seconds to reach a majority. A map
  has about 20 bytes for each partition.

# SEE ALSO

*kv*(7), *kv-install*(7), *kv-security*(7), *kv.toml*(5)
