kv-protocol(7)

# NAME

kv-protocol - the wire protocol between clients and coordinators

# DESCRIPTION

This page describes how to write a client with a ZeroMQ library and a msgpack library. *EXAMPLES* has a small one, and *kv*(7)
defines the terms.

The headers in _include/kv/libkv/protocol/messages_, which are installed with kv, describe the messages between daemons, the other
admin verbs, and the optional fields that this page lists without an explanation. A client needs none of them, but one that uses
those verbs or fields keeps working with later releases, too.

# TRANSPORT

A client connects a DEALER socket to a coordinator's ROUTER socket at _ipc:///path_ or _tcp://host:port_, with ZMTP 3.0 or later.

- A frame is *one* message part; a message with more parts is dropped. A REQ socket, which puts an empty part before it, is
  answered too, but allows only one request at a time.
- Many requests can be in flight, and responses arrive in any order, often several in a frame.
- Frames are lost silently if a connection breaks or a queue is full, so the client needs its own deadline.
- There is no backpressure over tcp. The coordinator closes a connection that exceeds the limits in *kv-network*(7), FLOODS.
- The coordinator sends no ZMTP heartbeats. Use TCP keepalive to detect a dead host.
- Let libzmq choose the routing id, because it never reads a second tcp client with the same one. Set ZMQ\_IPV6 for IPv6.
- An ipc socket has mode 0600, and its clients have all permissions. The ZeroMQ libraries of Java and .NET must use tcp instead.

The security mechanism is NULL, or CURVE over tcp if the cluster has a key. *kv-access*(1) prints the cluster's public key and the
client's _secret\_key_ in hexadecimal. Set the public key as ZMQ\_CURVE\_SERVERKEY, and derive the client's key pair from the secret
key with *zmq\_curve\_public*(3). An unknown client gets the ERROR _400_. A coordinator that has no cluster map yet answers _500_,
and the client should retry later.

If you implement ZMTP yourself (rfc.zeromq.org/spec/37), wait for the peer's READY before the first message, or libzmq closes the
connection. Answer PING with PONG.

# FRAMES

A frame is a msgpack array:

```
[version, cluster, epoch, messages]

version    1
cluster    the cluster id (bin of 16 bytes), or nil
epoch      the epoch of the sender's cluster map; 0 from a client
messages   array of [number, field, field, ...]
```

The coordinator drops a frame with another version or another cluster's id, and skips a message with an unknown number. If a
request has a missing, mistyped or out-of-range field, only that request fails. It is answered _invalid_, unless it is a *Hello*
or its _id_ is unreadable. After invalid msgpack or a message without a number, the rest of the frame is ignored, but the earlier
messages are executed.

New fields are added only at the end of a message or struct, and a receiver skips those that it does not know. The numbers of
messages and answers are never reused. The frame's version changes only if an older receiver could not skip the change.

Fields in braces are optional. To reach a later one, send those before it as 0, false or empty. A struct is an array of its
fields, even if all of them are 0: an unused _span_ is _[0, 0]_, and an unused _watch\_ask_ is _[0, [], 0, 0, 0, []]_. The other types are encoded as follows:

```
u8 u16 u32 u64   an unsigned integer, in an unsigned form of any sufficient width
duration         microseconds
time             microseconds since 1970
bytes, text      bin; requests may also use str
hash             bin of 16 bytes, big-endian
answer           u8, from the table ANSWERS
putid            [client u64, number u64]
span             [first partition u32, end u32]
report           any tree of nil, boolean, integer, 64-bit float, str, array, and map with str keys
```

# RULES FOR A CLIENT

*Ids*
	Give each request on a connection a different _id_, which the response repeats.

*Timeouts*
	_time\_left_ is how long the client will wait. It must be positive, and is capped at an hour. The coordinator responds within
	fifteen sixteenths of it. Wait slightly longer than _time\_left_ before you give up.

	If the client sets _takes\_word_, the coordinator may send *Underway*, which asks it to wait for _time_ from then on. That happens
	for large records, slow links and overloads. A put in an ap keyspace must still be minted within _time\_left_, so give its next
	try more time if it fails.

*Deadlines*
	_time\_left_ counts from when the coordinator reads the request. To let it refuse a request that has waited too long in its
	socket, set _until_ to the deadline on the coordinator's CLOCK\_MONOTONIC, and _clock_ to the id of that clock. *Routes* reports
	the id in _clock_, and the clock's reading in _now_. A deadline with any other id is ignored.

	Just after the coordinator was paused, it may answer a write without a deadline with _late_, because it cannot tell the write's age.

*Quorums*
	_r_ and _w_ are 1 to N, or 0 for the keyspace's setting, 255 for all replicas, 254 for a majority, 253 for a majority in the
	coordinator's data centre, and 252 for a majority in each data centre. Other numbers are _invalid_.
	_strict_ requests a strict quorum; it cannot make a strict keyspace sloppy.

*Put ids*
	A _putid_ makes retries safe. It consists of 64 random bits that the client process chooses once, and a number that it
	increments for each put.

*Retries*
	A client may retry, at any coordinator, after a timeout or any of the answers 3, 4, 8 to 13 and 15 to 18. All other answers
	are final. *Transactions* have a stricter rule.

	If the _detail_ of _busy_ begins with "overloaded: ", send less, and do not fail over to another data centre. If a _detail_ begins
	with "the put was too long on its way: ", retry with more time.

*Retrying a put*
	Each transmission of a put is a _try_. Give it a part of the remaining time, such as a third. When it times out, is refused or
	loses its connection, send the same put id and fields with a new _id_ and the next _try\_number_ (the first is 0). From then
	on, ignore an _ok_ for an earlier try.

	Three fields help the coordinator detect that the put was already applied. _in\_doubt_ is false only if every earlier try was
	refused or could not be sent. _earlier\_left_ is the time until the earlier tries expire, and _begun\_ago_ is the time since
	the first began. If the retry has no deadline, also set _timeout_ to the client's time for all tries, so that the coordinator can
	allow for the retry's time on its way.

*The outcome of a write*
	A write may have been stored if any try went unanswered, or was answered _unknown_ or _io_. Otherwise it was stored only if a
	try was answered _ok_.

*A coordinator that stops*
	*FrameNumber* is optional, but a client that uses it must begin every frame with it, with rising numbers. A coordinator that
	stops cleanly then sends the highest number that it has read on that connection, and closes it. The requests of later frames
	count as refused. With libzmq, also set ZMQ\_RECONNECT\_IVL to -1, or it may send those frames on its next connection.

# ANSWERS

[[ *Code*
:[ *Name*
:[ *Meaning to a client*
|  0
:  ok
:  The request succeeded.
|  1
:  not\_found
:  The key does not exist. If _detail_ is not empty, the keyspace does not exist.
|  2
:  invalid
:  The request is malformed or over a limit.
|  3
:  unavailable
:  The request failed, and nothing was stored.
|  4
:  unknown
:  Too few replicas confirmed the write in time. It may have been stored.
|  5
:  conflict
:  A condition was not met.
|  6
:  corrupt
:  The key's bytes fail their checksum. Such a key is never reported as absent.
|  7
:  denied
:  The client's role forbids the request, the keyspace is read-only, or the write would exceed its size limit (_detail_ then
   contains "has reached its size limit").
|  8
:  io
:  A kv-node's disk has failed, and it refuses writes until it restarts.
|  9
:  no\_space
:  A disk is full.
|  10
:  busy
:  A queue is full, or a node has only just started.
|  11
:  stale\_epoch
:  The request was planned with an outdated map.
|  12
:  refilling
:  A replica is refilling, or the voters have not confirmed its start.
|  13
:  not\_replica
:  The kv-node does not hold the key, or is displaced or declared dead.
|  14
:  too\_many\_siblings
:  The put would exceed the limit on siblings.
|  15
:  late
:  The request timed out before it began, and had no effect.
|  16
:  wrong\_cluster
:  The receiver belongs to another cluster.
|  17
:  no\_map
:  The coordinator has no cluster map that it may use (*kv-coordinator*(8)).
|  18
:  stale\_round
:  The record was read before a purge that the receiver has completed.
|  19
:  too\_large
:  The reply would exceed the request's _reply\_bytes\_max_.

Treat an unlisted code as _unavailable_ for a read, and as _unknown_ for a write.

# CLIENT MESSAGES

```
 1 Hello        id u64, capabilities u64, software text {, padding bytes}
 2 HelloDone    id u64, capabilities u64, software text, member u16, epoch u64
                {, now [run u64, at duration], process u64, padding bytes}
 6 Packed       frame_bytes u32, compressed bytes

16 ClientPut    id u64, time_left duration, keyspace text, key bytes, mode u8,
                context context, put putid, try_number u32, tombstone bool,
                value bytes, ttl duration, w u8, strict bool
                {, in_doubt bool, earlier_left duration, begun_ago duration, until duration,
                  clock u64, condition u8, version putid, handed_on bool,
                  made_over list of putid, expires_at time, traced u64, takes_word bool,
                  made_in list of ballot, has_all_rounds bool, queued duration,
                  timeout duration, fallback_until duration, fallback_clock u64,
                  extension duration, follows_extension bool, restores bool,
                  never_expires bool, earlier_expiry time}
17 PutDone      id u64, answer, detail text, epoch u64, slots u8, hints u8,
                needed u8, context context {, made_over list of putid, made_in list of ballot,
                from_rounds bool, records list of [key bytes, record record, round u64],
                was_handed_on bool, old_bytes u64, was_unchanged bool}

18 ClientGet    id u64, time_left duration, keyspace text, key bytes, r u8, strict bool
                {, handed_on bool, takes_word bool, traced u64, until duration, clock u64,
                queued duration, timeout duration, reply_bytes_max u64}
19 GetDone      id u64, answer, detail text, epoch u64, replicas u8, needed u8,
                record record {, fallbacks u8, hides_equal bool, needed_bytes u64}

20 ClientScan   id u64, time_left duration, keyspace text, from bytes, to bytes,
                reverse bool, keys_only bool, records_max u32, r u8, strict bool
                {, takes_word bool, outlined bool, everywhere bool, traced u64, salvage bool,
                watch watch_ask, span span, until duration, clock u64, queued duration,
                intents u8, reads_values_once bool, timeout duration, coverage u8,
                shows_equal bool, reply_bytes_max u64, is_agreed bool}
21 ScanDone     id u64, answer, detail text, epoch u64,
                records list of [key bytes, record record, round u64],
                more bool, next bytes {, outlined bool, keyspace u32, doubtful u32,
                watch watch_news, partitions u32, span span, intents intent_news,
                coverage u8, has_ttl bool, needed_bytes u64, newest_epoch u64}

22 Underway     id u64, time duration
23 Traced       id u64, took duration,
                steps list of [member u16, what text, asked duration, answered duration, answer]
29 FrameNumber  number u64
```

_detail_ is an error message for the user, and _epoch_ is that of the coordinator's cluster map. *Hello* is optional, and its
_capabilities_ may be 0. A client gets *Packed* and *Traced* only if it asks for them.

## Puts and gets

*ClientPut* stores _value_, or deletes the key if _tombstone_ is true; send an empty _value_ then. Deleting a missing key is _ok_. _mode_
selects the siblings to replace:

- 0 replaces those at the minting replica, and older ones elsewhere. A delete replaces all that the replicas report. _context_ is empty.
- 1 replaces exactly those covered by _context_, which comes from an earlier get or successful put. It is _invalid_ for a delete in an
  lww keyspace.
- 2 replaces none. It is _invalid_ in cp and lww keyspaces.
- 3 renews a key of a cp keyspace: _value_ must be empty, and the stored one gets the new expiry and version. A missing key is a _conflict_.

The value expires _ttl_ after it is minted; 0 selects the keyspace's ttl, if any. A nonzero _expires\_at_ overrides _ttl_, and
_never\_expires_ overrides both and the keyspace's ttl.

In *PutDone*, _slots_ is the number of replicas that have the value on disk, and _needed_ is W. _hints_ is the number of fallbacks
and refilling replicas that counted towards W. _fallbacks_ in *GetDone* is the same for R.

*ClientGet* is answered _ok_ with one or more siblings, or _not\_found_ with none. To resolve siblings, put the merged value with
_mode_ 1 and the record's context. A deleted key also has a context, with which a put replaces the tombstone.

A nonzero _reply\_bytes\_max_ limits the values of a get, or the keys and values of a scan's page. A get that may exceed it is
answered _too\_large_, even if its values turn out to have expired; ask again with _needed\_bytes_. A page ends before a record that
does not fit, and only then is _needed\_bytes_ set, to that record's size. If it is the first record, the answer is _too\_large_. A watch ignores the
limit, and during a rolling upgrade a larger reply may still arrive.

In a cp keyspace, _condition_ is 0 for none, 1 if the key must be absent, 2 if it must be present, and 3 if its version must be
_version_. A failed condition is answered _conflict_. A key's version is the only put id in its context, and _mode_ 1 with that
context is equivalent to condition 3.

## Transactions

```
24 ClientTxn    id u64, time_left duration, keyspace text, put putid,
                keys list of txn_key, takes_word bool, until duration, clock u64
                {, queued duration, holds bool, continues putid, is_batch bool}

txn_key  [key bytes, action u8, value bytes, ttl duration, expires_at time,
          condition u8, version putid, expected bytes
          {, never_expires bool, earlier_expiry time}]
```

In a cp keyspace, *ClientTxn* checks all conditions and performs all actions atomically. _action_ is 0 to read the key, 1 only to
check it, 2 to put _value_, 3 to delete it, 4 to read it without its value, and 5 to renew it. _condition_ is as above, or 4 if the value must
equal _expected_. _put_ becomes the version of each changed key; it must be new, and its first half must not be 0. The expiry
fields are as in *ClientPut*. Send unused fields as 0, empty bytes or [0, 0]. This message moves 5 from _ann_ to a new key:

```
[24, 1, 5000000, "bank", [4711, 1],
 [["ann", 2, "95", 0, 0, 4, [0, 0], "100"], ["bob", 2, "5", 0, 0, 1, [0, 0], ""]],
 false, 0, 0]
```

The response is *PutDone*. After _ok_, _records_ lists the keys in the request's order,
each with its version as the context, and with a sibling if it was read and exists. After _conflict_, it lists only the key whose
condition failed.

*Never resend a transaction that may have been stored*, because it could be applied twice. Give each try all the remaining time. A
read-only transaction can be retried like a get.

## Scans

*ClientScan* requests one page of keys, ordered as unsigned bytes. _from_ is inclusive, _to_ is exclusive, and an empty one sets
no bound. While _more_ is true, repeat the request with _next_ as _from_, or as _to_ if _reverse_ is set. _records\_max_ is
capped at 4,000, and 0 means 1,000. A page also ends at about 1 MiB, or after many deleted keys, so even an empty page can have _more_.
With _keys\_only_, the records have no siblings. Ignore the reply's _intents_, which only kv's backups use.

If the id in _keyspace_ changes between pages, the keyspace was emptied or recreated, and the scan is incomplete. If _doubtful_ is
positive, some partitions were read only from replicas that may lack data.

With _is\_agreed_, a page of a cp keyspace reads each key as a get does. It also lists deleted keys, without a sibling, and each record has
its version as the context. If a second such scan finds the same versions, and no page of it has a higher _newest\_epoch_ than those of the
first, the range had these values at each moment between the two. A _newest\_epoch_ of 0 means that the coordinator has ignored the flag.

## Watches

A *ClientScan* with a nonzero _watcher_ is a long poll for the names of changed keys. It waits for a quarter of _time\_left_, and
at most ten seconds. *ScanDone* returns the result in _watch_, and has no records.

```
watch_ask   [watcher u64, keys list of bytes, epoch u64, keyspace u32, ring u64,
             cursors list of cursor {, reads_shortage bool, refuses_shortage bool}]
watch_news  [is_watch bool, keys list of bytes, lost text, ring u64, cursors list of cursor
             {, shortage text}]
cursor      [member u16, run u64, position u64]
```

_watcher_ is a random number that the client keeps for the whole watch. _keys_ names the watched keys; if it is empty, the scan's
range is watched. _epoch_, _keyspace_, _ring_ and _cursors_ are 0 or empty in the first poll. Later polls copy them from the last
_ok_ response, and may go to any coordinator. _is\_watch_ is true in an _ok_ response.

For the guarantee of *kv-watch*(1), the client must follow these rules:

- If _lost_ is not empty, as in the first response, it says why changes may be missing. Discard all state, list the keys again,
  and get each. Repeat any get or page whose _epoch_ is lower than that response's.
- Otherwise, get each key in the response's _keys_.
- Get a key again when its value expires, because no poll need report that.
- Use only gets that began after the poll's response, and keep at most one in flight for each key.

If _shortage_ is not empty, too few members have answered, so there may be changes that the coordinator cannot see (*kv-watch*(1),
*Unreachable replicas*). The rest of the response is valid. Such a poll may also be answered _unavailable_.

## Routes

```
26 GetRoutes    id u64, with_ring bool {, padding bytes}
27 Routes       id u64, answer, detail text, epoch u64, cluster hash, member u16, dc text,
                is_degraded bool, clock u64, now duration, has_ring bool, ring
                {, requests u64, is_saturated bool, suspect u16, padding bytes,
                skipped list of u16}

ring       [partition_bits u8, members list of member, placements list of placement,
            keyspaces list of keyspace]
member     [number u16, endpoint text, weight u32]
placement  [n u8, replicas bytes]
keyspace   [name text, id u32, created u64, placement u16, is_linearizable bool,
            quorums_overlap bool, group_separator bytes, group_fields u64
            {, writes_anywhere bool}]
```

These optional messages let a client send each request to a replica of its key, which saves a hop. An answer other than _ok_ means
that the coordinator would refuse other requests too.

The ring lists the active members of the coordinator's data centre, and the keyspaces that the client may use. _placement_ is an
index into _placements_. For each partition, _replicas_ has _n_ indexes into _members_, as little-endian u16; 65535 stands for an
unlisted member. THE CLUSTER MAP in *kv-format*(5) says how a key is assigned to a partition.

Prefer the first replica for puts unless the keyspace has _writes\_anywhere_. Use an endpoint only after it has responded with the
expected _cluster_, _member_ and _dc_. Request the ring again when a frame has a newer epoch.

# CONTEXTS AND RECORDS

```
context    [actors, puts, newest]
  actors   flat array: actor u64, counter u64, ...            sorted by actor
  puts     flat array: client u64, number u64, attempt u32, ... sorted
  newest   microseconds since 1970; 0 in causal keyspaces

record     [1, kind, context, siblings {, ballot}]
  kind     0 causal, 1 last write wins, 2 linearizable
  ballot   linearizable only: [epoch u64, time u64, draw u64, step u32]
  siblings array, sorted by actor and counter, of
           [actor u64, counter u64, client u64, number u64, attempt u32,
            flags u64, timestamp, expiry, value bytes]
             flags      1: tombstone
             timestamp  time at which it was minted
             expiry     time, or nil
```

A client can treat a context as opaque, and send it back unchanged. The empty context is _[[], [], 0]_.

Commands store a context as text: *kv1:* followed by the unpadded base64url (RFC 4648, section 5) of its bytes and the low 32 bits
of their XXH3-64, little-endian.

# ADMINISTRATION

```
 4 Ask          id u64, time_left duration, verb text, arguments report
 5 Told         id u64, answer, detail text, report report
```

_arguments_ is nil or a map. Any report may gain fields, and an unknown verb is answered _invalid_. Every role may use the first
three of these verbs.

*cluster*
	Returns cluster, epoch, partitions, voters, keyspaces and members. Each member has member, liveness, dc, rack, host, and the
	_endpoint_ of its coordinator.

*keyspaces*
	Returns an array of maps with name, id, kind, n, r, w, strict and lww.

*status*
	Returns member, epoch, and a map of counters for each of coordinator, node, gossip and repair. If a daemon does not respond, the
	answer is still _ok_, and _error_ and _detail_ replace its counters.

*keyspace-create*
	Takes name, and optionally kind and group\_by (str), strict (boolean), and n, r, w and group\_fields (integer). It needs the role
	_admin_. Returns _epoch_ once the voters have agreed, or is answered _unknown_ if they time out.

# LIMITS

- A key has 1 to 1,024 bytes. A value may be empty, and has at most _value\_bytes\_max_ (*kv.toml*(5)), by default 1 MiB.
- A frame has at most 80 MiB, 65,536 messages and 16 levels of nesting. The coordinator closes the connection if a frame is larger,
  or if the handshake takes over ten seconds.
- A context has at most 100,000 entries.
- A coordinator answers _busy_ beyond 65,536 requests in flight, or if it has too many watches.
- *kv-consistency*(7), *kv-txn*(1) and *kv-watch*(1) have the limits of siblings, transactions and watches.

# EXAMPLES

This frame gets _hello_ from the keyspace _default_:

```
94                               frame: array of 4
   01                            version 1
   c0                            cluster: nil
   00                            epoch 0
   91                            one message
      97                         array of 7
         12                      18, ClientGet
         07                      id 7
         ce 00 4c 4b 40          time left: 5,000,000 microseconds
         c4 07 64 65 66 61 75 6c 74   keyspace "default"
         c4 05 68 65 6c 6c 6f    key "hello"
         00                      r: the keyspace's
         c2                      strict: false
```

This is the response if member 1 has minted the value _world_:

```
94 01                            frame of version 1
   c4 10 00 01 02 03 04 05 06 07 08 09 0a 0b 0c 0d 0e 0f   cluster id
   02                            epoch 2
   91 9b                         one message, array of 11
      13 07 00                   19 GetDone, id 7, ok
      c4 00                      detail: empty
      02 02 02                   epoch 2, 2 replicas answered, R = 2
      94 01 00                   record: format 1, causal
         93                      context
            92 cf 00 01 3f 00 00 00 00 01 01   member 1's actor, counter 1
            90 00                no put ids; newest 0
         91 99                   one sibling, array of 9
            cf 00 01 3f 00 00 00 00 01   its dot: the actor
            01                   and counter 1
            cf 11 22 33 44 55 66 77 88   put id: client
            01 01                number 1, attempt 1
            00                   flags: not a tombstone
            cf 00 06 5f 8a e4 43 38 00   timestamp
            c0                   expiry: none
            c4 05 77 6f 72 6c 64   value "world"
      00                         no fallback has counted
      c2                         no equal sibling is hidden
      00                         needed_bytes
```

This Python client uses pyzmq and msgpack, and does not retry:

```
import os, time, msgpack, zmq

class Client:
    """One coordinator, one request at a time."""

    def __init__(self, endpoint, timeout=5.0):
        self.socket = zmq.Context.instance().socket(zmq.DEALER)
        self.socket.linger = 0
        self.socket.connect(endpoint)
        self.timeout, self.requests, self.puts = timeout, 0, 0
        self.client = int.from_bytes(os.urandom(8), "big")

    def ask(self, number, *fields):
        self.requests += 1
        message = [number, self.requests, int(self.timeout * 1e6), *fields]
        self.socket.send(msgpack.packb([1, None, 0, [message]]))
        deadline = time.monotonic() + self.timeout + 0.5
        while (left := deadline - time.monotonic()) > 0:
            if not self.socket.poll(int(left * 1000)):
                break
            for answer in msgpack.unpackb(self.socket.recv(), strict_map_key=False)[3]:
                if answer[:2] == [number + 1, self.requests]:
                    return answer[2:]
        raise TimeoutError("no answer: a put may have been stored")

    def get(self, key, keyspace="default"):
        """(values, context): no value if there is none, several if writers conflicted."""
        answer, detail, _, _, _, record = self.ask(18, keyspace, key, 0, False)[:6]
        if answer > 1 or detail:
            raise RuntimeError(f"answer {answer}: {detail.decode()}")
        return [sibling[8] for sibling in record[3]], record[2]

    def put(self, key, value, context=None, keyspace="default", delete=False):
        """The context to send with a next put."""
        self.puts += 1
        mode = 0 if context is None else 1
        answer, detail, *_, context = self.ask(
            16, keyspace, key, mode, context or [[], [], 0], [self.client, self.puts],
            0, delete, value, 0, 0, False)[:7]
        if answer != 0:
            raise RuntimeError(f"answer {answer}: {detail.decode()}")
        return context
```

# SEE ALSO

*kv*(7), *kv-consistency*(7), *kv-network*(7), *kv-format*(5), *kv-coordinator*(8)
