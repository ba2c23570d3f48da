kv-protocol(7)

# NAME

kv-protocol - the wire protocol of kv's clients and daemons

# DESCRIPTION

This page describes how to write a client with a ZeroMQ library and a msgpack library. A client talks only to coordinators, with
the messages in *CLIENT MESSAGES* and *ADMINISTRATION*. *kv*(7) defines the terms.

# TRANSPORT

A client connects a DEALER socket to the daemon's ROUTER socket at _ipc:///path_ or _tcp://host:port_, with ZMTP 3.0 or later.

- A frame is *one* message part; a message with more parts is dropped. A REQ socket, which puts an empty part before it, is
  answered too, but allows only one request at a time.
- Many requests can be in flight, and responses arrive in any order, often several in a frame.
- Frames are lost silently if a connection breaks or a queue is full, so the client needs its own deadline.
- The daemon closes the connection if a frame exceeds 80 MiB, or if the handshake exceeds ten seconds or, with CURVE, 16 KiB.
- A daemon tracks 16,384 clients. Beyond that, it forgets the least recently active one, and closes its connection if that is ipc.
- There is no backpressure over tcp. Stay well below the limits in *kv-network*(7), FLOODS, or the connection is closed.
- Daemons send no ZMTP heartbeats. Use TCP keepalive to detect a dead host.
- Let libzmq choose the routing id: if two tcp clients set the same one, libzmq never reads the second, and keeps what it has sent
  until the daemon is restarted. Set ZMQ\_IPV6 for IPv6.
- An ipc socket has mode 0600, and its clients have all permissions. The ZeroMQ libraries of Java and .NET must use tcp instead.

The security mechanism is NULL, or CURVE (rfc.zeromq.org/spec/26) over tcp if the cluster has a key, which it needs to listen
beyond the loopback. *kv-access*(1) prints the cluster's public key and the client's _secret\_key_ in hexadecimal. Set the former
as ZMQ\_CURVE\_SERVERKEY, and derive the client's key pair from the latter with *zmq\_curve\_public*(3). An unknown client cannot
connect, and gets the ERROR _400_. A coordinator that has no cluster map yet answers _500_; try again later.

To implement ZMTP yourself (rfc.zeromq.org/spec/37), send the 64-byte greeting and a READY command with the socket type DEALER.
Wait for the peer's READY before the first message, or libzmq closes the connection. Answer PING with PONG.

# FRAMES

A frame is a msgpack array:

```
[version, cluster, epoch, messages]

version    1
cluster    the cluster id (bin of 16 bytes), or nil
epoch      the epoch of the sender's cluster map; 0 from a client
messages   array of at most 65,536 messages

message    [number, field, field, ...]
```

A daemon drops a frame with another version or another cluster's id, and silently skips a message with an unknown number. If a
request has a missing, mistyped or out-of-range field, only that request fails. It is answered _invalid_, unless it is a *Hello*
or its _id_ is unreadable. After invalid msgpack or a message without a number, the rest of the frame is ignored; the earlier
messages are still executed.

# TYPES

[[ *Name*
:[ *msgpack*
|  u8 u16 u32 u64
:  unsigned integer up to 2^8-1, 2^16-1, 2^32-1, 2^64-1
|  bool
:  boolean
|  duration
:  integer, microseconds
|  time
:  integer, microseconds since 1970
|  bytes, text
:  bin; requests may also use str
|  hash
:  bin of 16 bytes, big-endian
|  putid
:  array of two u64: client, number
|  partition
:  array of two: placement u16, partition u32
|  span
:  array of two u32: the first partition (inclusive) and the end (exclusive)
|  context, record
:  see *CONTEXTS AND RECORDS*
|  map
:  bin holding a cluster map (*THE CLUSTER MAP*), or nil
|  report
:  any tree of nil, boolean, integer, 64-bit float, str, array, and map with str keys
|  list of X
:  array of X
|  answer
:  u8: *ANSWERS*

A struct is an array of its fields. Encode a non-negative integer in one of msgpack's unsigned forms, of any sufficient width.

# VERSIONING

New fields are added only at the end of a message or struct, and a receiver skips those that it does not know. Fields in braces
below are optional, and all others are required. The numbers of messages and answers are never reused. The frame's version changes
only if an older receiver could not skip the change.

The field _capabilities_ is a set of bits, which describes the sender. A client that only reads and writes keys may send 0.

[[ *Bits*
:[ *Meaning*
|  0
:  In *Hello* and *HelloDone*: the sender takes *Packed* frames.
|  1 to 10
:  Always set (2046) where a member or a proposer names its release. One that lacks them is too old, and is refused.
|  16 and up
:  The minor number of the release. 0 stands for 6.

_/usr/share/doc/kv/upgrading.md_ says which releases serve one cluster together.

# RULES FOR A CLIENT

*Ids*
	Give each request on a connection a different _id_, which the response repeats.

*Timeouts*
	_time\_left_ is how long the client will wait. It must be positive, and is capped at an hour. The coordinator responds within
	fifteen sixteenths of it. Wait slightly longer than _time\_left_ before you give up.

*Deadlines*
	_time\_left_ counts from when the coordinator reads the request. To let it refuse a request that has waited too long in its
	socket, set _until_ to the deadline on CLOCK\_MONOTONIC, and _clock_ to the id of that clock. The deadline applies only if
	this id is the coordinator's, and not 0. To compute the id, read the first 12 hexadecimal digits of
	_/proc/sys/kernel/random/boot\_id_ as a number, multiply it by 65536, and XOR it with the inode of _/proc/self/ns/time_. A
	client on another host can use the clock that *Routes* reports.

	If _until_ does not apply, a put's _fallback\_until_ does, unless it is 0. Its clock is _fallback\_clock_. If that is 0, it counts from
	the end of the ZMTP handshake, so a client can set it before it knows the coordinator's clock. That form applies only over TCP.
	For slow links, _extension_ postpones this deadline for a put that has used half of its time on its way. In an ap keyspace,
	that put is _late_ unless the replicas confirm that no retry of it has reached a write quorum. Set _follows\_extension_ in all
	later tries, so that they learn from a quorum how long that one may still be applied. If _detail_ begins with
	"the put was too long on its way: ", retry with more time.

	If the coordinator was paused for over 200 ms, a put or transaction whose _until_ does not apply counts as sent when the pause began.
	It may then be answered with _late_, and can be retried. That lasts for a quarter of the pause, and for at most half a second
	of the coordinator's running time.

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

	If the _detail_ of _busy_ begins with "overloaded: ", send less, and do not fail over to another data centre.

*Retrying a put*
	Each transmission of a put is a _try_. Give it a part of the remaining time, such as a third. When it times out, is refused or
	loses its connection, send the same put id and fields with a new _id_ and the next _try\_number_ (the first is 0). From then
	on, ignore an _ok_ for an earlier try.

	Three fields help the coordinator detect that the put was already applied. _in\_doubt_ is false only if every earlier try was
	refused or could not be sent. _earlier\_left_ is the time until the earlier tries expire, and _begun\_ago_ is the time since
	the first began. If the retry has no deadline, the coordinator adds _timeout_ to that, for the time on its way.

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
:  The daemon has just started, or *kv-init*(1) has not run, or the coordinator is displaced or declared dead. A client
   with its own key also gets this answer while the coordinator cannot fetch a newer map.
|  18
:  stale\_round
:  The record was read before a purge that the receiver has completed.

Treat an unlisted code as _unavailable_ for a read, and as _unknown_ for a write.

# CLIENT MESSAGES

```
 1 Hello        id u64, capabilities u64, software text {, padding bytes}
 2 HelloDone    id u64, capabilities u64, software text, member u16, epoch u64
                {, now moment, process u64, padding bytes}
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
                queued duration, timeout duration}
19 GetDone      id u64, answer, detail text, epoch u64, replicas u8, needed u8,
                record record {, fallbacks u8, hides_equal bool}

20 ClientScan   id u64, time_left duration, keyspace text, from bytes, to bytes,
                reverse bool, keys_only bool, records_max u32, r u8, strict bool
                {, takes_word bool, outlined bool, everywhere bool, traced u64, salvage bool,
                watch watch_ask, span span, until duration, clock u64, queued duration,
                intents u8, reads_values_once bool, timeout duration, coverage u8,
                shows_equal bool}
21 ScanDone     id u64, answer, detail text, epoch u64,
                records list of [key bytes, record record, round u64],
                more bool, next bytes {, outlined bool, keyspace u32, doubtful u32,
                watch watch_news, partitions u32, span span, intents intent_news,
                coverage u8, has_ttl bool}

22 Underway  id u64, time duration
23 Traced    id u64, took duration,
             steps list of [member u16, what text, asked duration, answered duration, answer]
29 FrameNumber  number u64
```

_detail_ is an error message for the user, and is empty with _ok_, except in an incomplete page of a scan. A response's _epoch_ is
that of the coordinator's cluster map.
_queued_ is how long the request waited in the client before its first try. It shows that the client has a window. In a retry, _timeout_ is the
client's time for all tries, so that the coordinator waits as long for a paused replica as in the first. If that uses up a put's retry,
the client must send a longer one. Without _timeout_, the wait can end after two thirds of the try.
_process_ is a random id of the daemon's process. *Packed* stands for the messages of a zstd-compressed frame of _frame\_bytes_ bytes, and cannot be
nested.

If the client sets _takes\_word_, the coordinator may send *Underway*, which asks it to wait for _time_ from then on. That happens
for a record over 2 MiB, when an overload delays a read without _until_, and twice a second while a slow link delays the request.
A put in an ap keyspace must still be minted within _time\_left_; if that was too short, give the next try more.

If _traced_ is not 0, *Traced* precedes the response, and lists the coordinator's requests to members. Its times count from the
arrival of the client's request; _answered_ is 0 if a member did not respond.

## Puts and gets

*ClientPut* stores _value_, or deletes the key if _tombstone_ is true and _value_ is empty. Deleting a missing key is _ok_. Only
coordinators set _handed\_on_. _mode_ selects the siblings to replace (2 is _invalid_ in cp and lww keyspaces, and so is 1 for a delete in an lww keyspace):

- 0: those at the minting replica, and older ones elsewhere. A delete replaces all that the replicas report. _context_ is empty.
- 1: exactly those covered by _context_, which comes from an earlier get or successful put.
- 2: none.

The value expires _ttl_ after it is minted; 0 selects the keyspace's ttl, if any. A nonzero _expires\_at_ overrides _ttl_.
With _never\_expires_, the value never expires, whatever the other fields and the keyspace say. A nonzero _earlier\_expiry_ is the
expiry of the value that the put edits. It applies only if _ttl_ and _expires\_at_ are 0, unless the keyspace's ttl ends later.
_restores_ marks a sibling from a backup, for which the higher limit on siblings applies (*LIMITS*).

In *PutDone*, _slots_ is the number of replicas that have the value on disk, and _needed_ is W. _hints_ is the number of fallbacks
and refilling replicas that counted towards W. _fallbacks_ in *GetDone* is the same for R. _old\_bytes_ and
_was\_unchanged_ are only for coordinators. _hides\_equal_ says that further siblings have the same value as a returned one;
a scan with _shows\_equal_ returns them.

*ClientGet* is answered _ok_ with one or more siblings, or _not\_found_ with none. To resolve siblings, put the merged value with
_mode_ 1 and the record's context. A deleted key also has a context, with which a put replaces the tombstone.

## Linearizable keys

In a cp keyspace, _condition_ is 0 for none, 1 if the key must be absent, 2 if it must be present, and 3 if its version must be
_version_. A failed condition is answered _conflict_. A key's version is the only put id in its context, and _mode_ 1 with that
context is equivalent to condition 3.

A *PutDone* with _from\_rounds_ comes from the key's consensus rounds, and is valid even if the client has since begun another
try:

- _ok_ is final.
- _conflict_ means that neither this try nor an earlier one applied the change.
- _unknown_ lists in _made\_in_ the rounds in which this try may have applied it. If there are none, the try stored nothing.

Once every try has been refused or has listed its rounds, send the next with all those rounds, the latest _made\_over_, and
_has\_all\_rounds_. The coordinator can then determine the outcome.

## Transactions

```
24 ClientTxn    id u64, time_left duration, keyspace text, put putid,
                keys list of txn_key, takes_word bool, until duration, clock u64
                {, queued duration, holds bool, continues putid, is_batch bool}

txn_key  [key bytes, action u8, value bytes, ttl duration, expires_at time,
          condition u8, version putid, expected bytes
          {, never_expires bool, earlier_expiry time}]
```

In a cp keyspace, *ClientTxn* checks all conditions and performs all actions atomically. _action_ is 0 to read the key, 1 only to check it, 2 to put
_value_, and 3 to delete it. _condition_ is as above, or 4 if the value must equal _expected_. _put_ becomes the version of each
changed key; it must be new, and its first half must not be 0. The expiry fields are as in *ClientPut*.
Send unused fields as 0, empty bytes or [0, 0]. This message moves
5 from _ann_ to a new key:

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

There are two special kinds of reads:

- A _probe_ (_action_ 4) is a read that returns an empty value in place of the real one.
- A _hold_ is a read-only transaction with _holds_ set. Its keys stay locked after the response, whose context contains the hold's
  put id. The first transaction that passes this id in _continues_, at any coordinator, takes over the locks. It must name the
  same keys with the same first key, and should write that key; if it writes nothing, it only releases the locks. It still needs
  its conditions, because other requests break a hold after their patience. Both transactions need the role _write_.

## Scans

*ClientScan* requests one page of keys, ordered as unsigned bytes. _from_ is inclusive, _to_ is exclusive, and an empty one sets
no bound. While _more_ is true, repeat the request with _next_ as _from_, or as _to_ if _reverse_ is set. _records\_max_ is at
most 4,000, and 0 means 1,000. A page also ends at about 1 MiB, or after 10,000 keys including deleted ones, so even an empty page
can have _more_. With _keys\_only_, the records have no siblings. Ignore _round_. If the id in _keyspace_ changes between pages,
the keyspace was emptied or recreated, and the scan is incomplete.

A page is read from R replicas, or with _everywhere_ from all that are up. As a last resort, a sloppy scan or one with _salvage_
reads replicas whose start is unconfirmed and, unless _strict_ is set, partitions whose replicas have all lost data. _doubtful_
counts such partitions, and is also positive if a salvage could not settle an intent. _has\_ttl_ says that the keyspace has a
time to live.

_coverage_ asks for every write that was acknowledged with the keyspace's W, as *kv-dump*(1) does. The coordinator then reads all
hints, and afterwards all replicas. With 1, the answer is _unavailable_ if the unread members could form a write quorum, and an _r_
of 0 needs only one replica of an ap key. With 2, _r_ applies as usual, and an incomplete page is returned. In the response,
_coverage_ is 1 if the page is complete, or 2 if it is not, and _detail_ then says why. It is 0 or missing if the coordinator has
not checked the page.

The request's _span_ limits the page to those partitions; an end of 0 means all. In the response, _partitions_ is the cluster's
number of partitions. Its _span_ covers all of them, or only one if the key range lies within a key group, regardless of the
request's _span_. For an unordered scan, request the empty span [1, 1], divide the returned span, and page through each part.

If the response confirms _outlined_, each value is replaced by its size and its hash (three little-endian u64, the hash's high
half first). With _reads\_values\_once_ and a span of one partition, only one replica sends values to the coordinator; the result
is the same.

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

If _shortage_ is not empty, too few members have answered this poll, so there may be changes that the coordinator cannot see
(*kv-watch*(1), *Unreachable replicas*). The rest of the response is valid. The answer is _unavailable_ instead in three cases: no
member has answered; the poll has _refuses\_shortage_; or there is no news and the poll lacks _reads\_shortage_. If a shortage
lasts, set _refuses\_shortage_ and try other coordinators.

## Polls for intents

*kv-backup*(1) and *kv-dump*(1) use these polls to copy whole transactions. With _intents_ 1, a watch's poll returns at once with the keys that
have an intent, or whose intent was removed since the cursors. The client reads those keys again. A transaction
with _is\_batch_ is neither reported nor paused, so a backup may contain only some of its changes. With 2, all coordinators also
pause the keyspace's new transactions for up to 500 ms, and at most a tenth of the time. 3 ends the pause.

```
intent_news [is_known bool, answered list of u16, reset list of u16, outdated list of u16,
             partitions list of [version u64, majority u8, owners list of u16,
             successors list of u16], has_more bool]
```

_is\_known_ is true in an _ok_ response. The members in _answered_ have reported their keys, and those in _reset_ have lost their
earlier changes. _outdated_ is empty. If _has\_more_ is set, poll again at once. _partitions_ is empty
unless _ring_ has changed. In _successors_, a slot that is not moving repeats its owner.

The copy is consistent once a poll that began after the last read returns no key, provided that two conditions hold for each
partition. Its _version_ is unchanged since it was read. For a _majority_ of its slots, both owner and successor answered that
poll, and have not been reset since the partition was read.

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

These optional messages let a client send each request to a replica of its key (*kv-network*(7), ROUTING). An answer other than
_ok_ means that the coordinator would refuse other requests too. _is\_degraded_ means that it
cannot reach its own kv-node or kv-gossip, or half of its data centre's kv-nodes. _now_ is the current reading of _clock_. _requests_ is
one more than the requests that it has received since its start, and _is\_saturated_ means that it is short of processor time.
_suspect_ is the only member of its data centre whose link it finds bad, or 0. It returns up to 9,216 bytes of _padding_, with which
a client can test its connection. A kv-node returns the _padding_ of a Hello. _skipped_ lists the members that are too slow
to order ap puts, so a client should send such puts to the next replica.

The ring lists the active members of the coordinator's data centre, and the keyspaces that the client may use. _placement_ is an
index into _placements_, and _created_ is the keyspace's first epoch. For each partition (*THE CLUSTER MAP*), _replicas_ has _n_
indexes into _members_, as little-endian u16; 65535 stands for an unlisted member.

Prefer the first replica for puts unless the keyspace has _writes\_anywhere_. Do so, too, if a *PutDone* has _was\_handed\_on_: the
key is contended, and the coordinator has passed the put on to that replica.

Use an endpoint only after it has responded with the expected _cluster_, _member_ and _dc_. Request the ring again when a frame
has a newer epoch.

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

A client can treat a context as opaque, and send it back unchanged. The empty context is _[[], [], 0]_. The pair (actor, counter)
is a sibling's dot. An actor's highest 16 bits are a member number, and the rest are random.

Commands store a context as text: *kv1:* followed by the unpadded base64url (RFC 4648, section 5) of its bytes and the low 32 bits
of their XXH3-64, little-endian.

A record that a transaction has locked has format 2, which clients never receive:

```
record     [2, kind, context, siblings, ballot, intent]
  intent   [client u64, number u64, primary bytes, others list of bytes,
            committed bool, change, began time, patience duration
            {, client u64, number u64 {, is_batch bool}}]
             client, number     the id of the attempt
             others, committed  set only at the primary
             change             a sibling; nil at the primary and at a key that is only read
             the second pair    put id of the transaction that continues this hold, or 0, 0
```

# ADMINISTRATION

```
 4 Ask          id u64, time_left duration, verb text, arguments report
 5 Told         id u64, answer, detail text, report report
```

_arguments_ is nil or a map. Any report may gain fields, and an unknown verb is answered _invalid_. Every role may use these
verbs, including _monitor_. Apart from them, a _monitor_ may send only *GetRoutes*.

*cluster*
	Returns cluster, epoch, partitions, reason, asked\_member, voters, keyspaces and members. Each member has member, liveness,
	dc, rack, host, weight, daemons, slots, first\_slots, and the _endpoint_ of its coordinator. A member that is not alive has
	_silent\_seconds_, the time for which this coordinator has seen it so.

	_release_ is the release in the cluster map, as text with its major and minor number. Each member that was heard has its own
	_release_. _release\_needed_ is the minor number of the oldest release that can read the map; older members are ignored.

	_wall\_time_ is the host's time and _cluster\_time_ the cluster's. The latter is 0 until a second clock confirms this
	member's; if that takes over two seconds, _time\_is\_disputed_ is true. _capabilities_ is described in
	*VERSIONING*. A displaced coordinator gives the reason in _displaced_.

*ring*
	Returns the same, plus placements, each with id, n, and a row for each partition (slots, fallbacks, leaving, changed). A slot
	has an owner, a successor while it moves, and successor\_is\_read in the move's last stage. A slot that is being dropped
	has _dropping_, and _is\_read_, which is false once reads leave it out. A placement with recorded losses has _losses_
	(partition, epoch).

*keyspaces*
	Returns an array of maps with name, id, kind, n, r, w, strict, lww and created\_epoch. Where they apply, it adds r\_quorum,
	w\_quorum, group\_by, group\_fields, read\_only, protected, transactions and large\_transactions. The last two are true
	for a cp keyspace. n, r and w are the final values. _now_, _pending_, _n\_origin_ and _has\_loss_ are as in *kv-keyspace*(1).

*status*
	Returns member, epoch, gossip\_lost, and a map of counters for each of coordinator, node, gossip and repair.
	_settings\_differ_ describes where the member's kv.toml differs from the cluster map, and _changed\_labels_ has the file's values
	of such labels, as in "dc=dc2 host=h3". Besides the counters, a daemon may report these fields:

	- Any daemon: _displaced_ (the reason), _has\_clone_, _misrouted_ (meant, answered), _misaddressed_ (meant, sender),
	  _strangers_ (members of another cluster that send to it) and _other\_key_ (members that refuse its key).
	  _cannot\_reach\_itself_ is true if it is displaced only because its own address does not lead to it. _shared\_settings_ maps
	  the settings on which all members must agree to their values, as text.
	- coordinator: _replicas_ (member, answers, mean\_us, lasting\_us, typical\_us), the response times of the last five to ten seconds.
	  _passed\_over_ is as in *Routes*. _asker\_role_ is the role of the client that asks, if it has a key of its own.
	- node: _start\_judged_, _verdict\_is\_overdue_, _log\_failed_, _copies\_damaged_ and _copies\_not\_mended_ (placement,
	  partition), _size\_limits_ (keyspace, bytes, share), _intents_ and _oldest\_intents_ (keyspace, age\_us). The last two are
	  incomplete while _searches\_intents_ is true. In _storage_, _lacks\_space_ is true if writes are refused for lack of disk space.
	- gossip: _cluster_, _start\_judged_, _store\_failed_, _store\_error_, _store\_is\_retried_, _unreachable_ (live members that
	  do not answer probes), _silent\_seeds_, _cluster\_age\_seconds_ and _other\_cluster_ (cluster, endpoint, members, age\_seconds).
	- repair: _copies\_beyond\_repair_ (placement, partition), and _purge\_obstacles_ (member, and a kind: away, hints, refilling
	  or voters).
	- node and repair: _pending\_work_, the names of the background jobs that are running or due. It is empty when
	  the daemon is idle.

	These arguments add details, whatever their values are:

	- _traffic_ adds three arrays to coordinator, which *kv-top*(1) explains: _clients_ (client, requests, cost, bytes\_in,
	  bytes\_out, delayed, refused), _hot\_keys_ (client, kind, keyspace, key, requests, bytes, cost) and _slow\_requests_
	  (client, kind, keyspace, key, answer, age\_us, client\_queue\_us, queue\_us, work\_us, replica). For a _monitor_, _hot\_keys_ and
	  each _key_ are empty.
	- _histograms_ adds the coordinator's _outcomes_ by kind of request, and the latencies of gets, puts, transactions, scans,
	  _peers_ and log syncs. A histogram such as _get\_us\_counts_ has a pair for each non-empty bucket: its upper edge in
	  microseconds, and its count since the start. _get\_us\_total_ is the sum of the times.
	- _probe_ adds _not\_reached\_by_, the members for which *kv-wait --member* still waits.
	- _sizes_ adds the node's _keyspaces_, each with its _id_, the number of _partitions_ read, and their live _keys_ and _bytes_.
	  The request keeps a background count running for ten minutes. If it started the count, _census\_is\_new_ is true, and
	  _keyspaces_ may be missing.

*coordinator*
	Returns only the coordinator's counters, and also takes _histograms_. _finishes\_writes_ is present while writes or
	transactions are in flight in a keyspace that refuses new ones.

*settings*
	Returns member, and a map for each of coordinator, node, gossip and repair. It has the settings with which that daemon was
	started, by name, each with _value_ and _from_ (*kv-config*(1)). Secrets are left out.

*roots*
	Returns the Merkle root of each partition at this member.

*proofs*
	Returns when each of this member's replicas was last proven, and which members that share them are down.

The other verbs need the role _admin_:

*keyspace-create*
	Takes name, and optionally kind and group\_by (str), strict (boolean), and n, r, w and group\_fields (integer; r and w may be
	253 or 252). n\_origin is a number as in *THE CLUSTER MAP*; without it, a given n counts as chosen.
	The boolean transactions has no effect on a cp keyspace, and true is _invalid_ for an ap keyspace. Returns _epoch_
	once the voters have agreed, or _unknown_ if they time out.

*map*
	Returns the encoded cluster map in _map_, and the coordinator's _member_ and _capabilities_.

*propose*
	Proposes _map_ as the next cluster map. _capabilities_ must have at least bits 1 to 10 (2046), or the answer is _invalid_.
	A map that turns off the transactions of a cp keyspace is refused.

*explain*
	Takes keyspace and key (str). Returns epoch, keyspace, token, partition, slots, fallbacks, and replicas, which maps member
	numbers to what they store for the key. Key groups add group and group\_token.

*repair*
	Starts a comparison of all replicas, and returns the same as *proofs*.

*verify*
	With the argument begin, the kv-node reads its replicas from disk; placement and partition select a subset. Returns the counts
	_copies_, _left_, _damaged_ and _alone_ (damaged, with no other replica), and the kv-node's _start_ number. A restart cancels
	the work.

*purge*, *compact*
	With the argument begin, kv-repair purges the partitions that it leads, or kv-node removes its garbage. Repeat the request if
	_begun_ is false. _left_ is 0 when the work is done, and _process_ changes if a restart has cancelled it. *purge* also returns
	_leads_ and _obstacles_, and *compact* returns _disk\_bytes_ and _failure_.

*accept-loss*
	Takes an array of maps with placement and partition. Until the kv-node restarts, these replicas may drop damaged blocks, and
	finish refilling without a whole source (*kv-member*(1)). Each other replica must be whole or accepted too. An entry's
	optional _life_ must match the one in the node's status. A replica that missed a purge is kept, unless its entry sets
	_whole\_elsewhere_.

*vouch*
	Lets this member count without the voters' verdict. Returns the results as _node_ and _gossip_.

*call-back*
	A coordinator sends its _member_ and _process_ to another. If that reaches the member, it sends *called-back* with its own number and
	the same _process_ over its own connection. It answers _ok_ if it reaches a majority.

The coordinator forwards *roots*, *proofs*, *repair*, *verify*, *purge*, *compact* and *accept-loss* to its member's kv-node or
kv-repair. It returns member, epoch, and that daemon's report under the verb's name. If a daemon fails or does not respond, the
answer is still _ok_, and _error_ and _detail_ replace the daemon's report. This also applies to *status*, *settings*, *explain* and *vouch*.

A kv-gossip itself answers *founder* with its _seeds_ and the _partitions_ that such a question last named, and *known-members* with the members of all maps that it or its peers have had.
Two kv-gossips of different clusters send each other *other-cluster*, with the fields of _other\_cluster_.

# MESSAGES BETWEEN DAEMONS

Clients do not need these messages; they help with reading traces. The headers in libkv/protocol/messages document their fields.
Unless another type is given, _id_, _epoch_ and _round_ are u64, _keyspace_ is u32, _key_ is bytes, and _time\_left_ is a
duration. A _moment_ is [run u64, at duration]: a random id of a kv-node's process (0 for none), and the time since it started.

_epoch_ is that of the sender's map. A kv-node answers _stale\_epoch_ if the partition has changed since, and waits for the map if
the epoch is newer than its own.

```
 7 Envelope       from u16, to u16
 8 Misaddressed   meant u16, member u16
```

A frame between daemons begins with an *Envelope*, which names the sending and the intended member. Any other member ignores the
frame, and responds with *Misaddressed*. Frames without an envelope are accepted.

Coordinators send each other these messages. *TxnStep* is ignored if it comes from a client that has its own key.

```
25 TxnStep        id, keyspace, verb u8, intent, expected bytes, returns_value bool,
                  put [the fields of ClientPut] {, old_bytes_max u64}
28 PauseTransactions  keyspace, resumes bool
30 Stopping       sender u16, is_acknowledgement bool
```

Coordinators and kv-repairs exchange these with kv-nodes:

```
 3 Done           id, answer, epoch, detail text
32 Mint           id, epoch, time_left, keyspace, key, mode u8, context, put putid, attempt u32,
                  tombstone bool, value bytes, ttl duration, hint_for list of u16, owed list of u16,
                  until moment, expires_at time, last_resort bool, must_not_grow bool
                  {, restores bool}
33 MintMade       id, answer, epoch, record, round, repeated bool, now moment, stops bool,
                  provisional bool
34 MintDurable    id, answer
35 Merge          id, epoch, time_left, keyspace, key, record, round, hint_for list of u16,
                  owed list of u16, tentative bool, deletes bool
36 Merged         id, answer, epoch, older_remain bool, older context, digest hash,
                  names_older bool, provisional bool {, stops bool}
37 Read           id, epoch, time_left, keyspace, key, digest_only bool, durable bool,
                  record_bytes_max u64
38 ReadDone       id, answer, epoch, round, digest hash, has_record bool, record, refilling bool,
                  record_bytes u64, unjudged bool, is_of_register bool
39 ScanPage       id, epoch, time_left, keyspace, from bytes, to bytes, reverse bool,
                  records_max u32, record_bytes_max u64, outlined bool, span span
                  {, hints_only bool}
40 ScanPageDone   id, answer, epoch, records list of [key, record, round], exhausted bool,
                  refilling list of u32, record_bytes u64, outlined bool, unjudged list of u32
41 Owe            id, epoch, partitions list of partition, members list of u16
42 FindPut        id, epoch, time_left, keyspace, key, put putid, attempt u32,
                  earlier_left duration, begun moment, extended_left duration
43 PutFound       id, answer, epoch, known u8, record, round, extended_left duration,
                  may_have_forgotten bool
44 RegisterStep   id, epoch, time_left, keyspace, key, verb u8, ballot, record, parent ballot,
                  oldest_in_doubt ballot, settles bool, locks bool, locked_value_bytes u64
45 RegisterTold   id, answer, epoch, time u64, record, round, ancestors list of ballot,
                  is_at_limit bool {, run u64, writes u64, last_write u64}
46 PollChanges    id, watcher u64, wait duration, keyspace, keys list of bytes, from bytes,
                  to bytes, run u64, position u64, of_intents bool
47 ChangesPolled  id, answer, run u64, position u64, lost bool, overflowed bool, keys list of bytes,
                  of_intents bool, knows_intents bool, epoch
64 HintList       id, epoch, owner u16, after_keyspace u32, after bytes, records_max u32
65 HintsListed    id, answer, hints list of [keyspace, key, owners list of u16, record, round],
                  more bool, version u64, clients u32
66 HintStrikes    id, epoch, strikes list of [keyspace, key, owner u16, digest hash]
67 TreeRoots      id, epoch, partitions list of partition
68 TreeRootsTold  id, answer, epoch, roots list of [partition, root u64, refilling bool],
                  in_doubt bool
69 TreeLeaves     id, epoch, partition, level u8, within list of u32, salt u64, leaves list of u32
70 TreeLeavesTold id, answer, epoch, leaves list of [u32, u64], refilling bool, level u8,
                  short_nodes bytes, streams bool, keys u64, in_doubt bool, copies_tables bool
71 LeafKeys       id, epoch, partition, leaves list of u32, after_keyspace u32, after bytes,
                  keys_max u32, held list of u64, last_keyspace u32, last bytes, salt u64,
                  all_leaves bool, salvage bool, walk_bytes_max u64
72 LeafKeysTold   id, answer, epoch, keys list of [keyspace, key, digest hash], more bool,
                  to_agree list of [keyspace, key], compared bool, lacked list of u32,
                  unlike list of [keyspace, key, newest time], clients u32,
                  gaps list of [from bytes, to bytes, is_damaged bool], silent bool, in_doubt bool,
                  end [keyspace, key], to_agree_bytes list of u32
73 Fetch          id, epoch, keys list of [keyspace, key]
74 Fetched        id, answer, epoch, records list of [answer, record, round, silent bool],
                  clients u32
75 OwedList       id
76 OwedTold       id, answer, epoch, owed list of [partition, member u16, mark u64],
                  refilling list of partition, life u64, incomplete list of partition,
                  accepted list of partition, outdated list of partition, damaged list of partition
77 OwedPaid       id, epoch, paid list of [partition, member u16, mark u64],
                  level list of partition, life u64, caught_up list of partition
                  {, synced list of partition}
78 MoveStatus     id, epoch
79 MoveStatusTold id, answer, epoch, filling list of partition, hints list of partition,
                  silent list of partition, returning list of partition
80 PurgeStatus    id, epoch
81 PurgeStatusTold id, answer, epoch, dead list of [partition, records u64, is_whole_due bool,
                  keyspaces list of u32, expired list of u32], behind list of partition,
                  begun list of partition, old_intents list of [keyspace, key], purges_in_part bool,
                  lagging list of partition, is_urgent bool
82 DeadKeys       id, epoch, partition, keys_max u32, after [keyspace, key], walk_bytes_max u64,
                  keyspaces list of u32, expired_only list of u32
83 Purge          id, epoch, partition, keys list of [keyspace, key, digest hash]
84 Mend           id, epoch, partition
85 StreamPage     id, epoch, partition, after [keyspace, key], last [keyspace, key],
                  records_max u32, held list of u64
86 StreamPageTold id, answer, epoch, round, records list of [keyspace, key, record], more bool,
                  end [keyspace, key], clients u32
87 DropCopy       id, epoch, partitions list of partition
88 CopyRead       id, epoch, partition, after [keyspace, key], last [keyspace, key],
                  records_max u32, bytes_max u32, hashes_only bool
89 CopyPage       id, answer, epoch, round, records bytes, checksum u64, count u32,
                  hashes list of u64, silent bool, end [keyspace, key], more bool, slowdown u32
90 CopyWrite      id, epoch, partition, round, keyspace, records bytes, checksum u64,
                  unagreed list of u64, begins bool, ends bool
91 CopyWritten    id, answer, epoch, resumes_after [keyspace, key], slowdown u32
```

These go to and from a kv-gossip. The other three daemons also send *MapPull* to a peer that has shown a newer epoch,
and answer it with *MapPush*. Here a _ballot_ is [counter u64, member u16].

```
 96 Heartbeats    from u16, epoch, rows list of [member u16, start u64, counter u64,
                  daemons_up u8, suspicions list of [suspecter u16, start u64, counter u64]
                  {, capabilities u64, slow_peers list of u16}] {, clock time, cluster_time time}
 97 MapPull       have u64
 98 MapPush       map
 99 Prepare       id, epoch, ballot, cluster hash {, capabilities}
100 Promise       id, voter u16, store_id u64, promised bool, ballot, accepted_ballot ballot,
                  accepted map, decided map
101 Accept        id, epoch, ballot, map
102 Accepted      id, voter u16, store_id u64, accepted bool, ballot, decided map
103 Propose       id, time_left, map {, capabilities u64}
104 Proposed      id, answer, epoch, detail text
105 Watch         daemon u8, member u16, epoch, liveness_version u64 {, disk_is_full bool,
                  capabilities u64, is_displaced bool, sent_at duration,
                  slow_peers list of u16}
106 ViewTold      epoch, map, liveness_version u64, members list of [member u16, liveness u8,
                  daemons_up u8 {, release u8, slow_peers list of u16}], capabilities u64,
                  time_source u8, cluster_time time, watch_sent_at duration
107 StartShown    id, member u16, incarnation u64, start_number u64, incarnation_is_new bool,
                  run u64, judged_start u64, was_judged bool, base u64, names list of u64
108 StartJudged   id, known bool, yes u8, answered u8, voters u8, behind bool, latest u64
109 StartVote     id, member u16, incarnation u64, start_number u64, incarnation_is_new bool,
                  run u64, judged_start u64, was_judged bool, base u64, names list of u64
110 StartVoted    id, voter u16, yes bool, behind bool, knew bool, latest u64
111 Introduce     id
112 Introduced    id, member member, cluster hash, epoch, process u64 {, release u8}
113 StoreVote     vote [the fields of StartVote]
114 StartRecords  records list of [member u16, daemon u8, incarnation u64, start_number u64,
                  run u64, named bool]
```

_daemon_ is 0 for kv-node, 1 for kv-gossip, 2 for kv-coordinator and 3 for kv-repair. _daemons\_up_ has those bits, plus bit 4 for
a full disk, and bit 5 if kv.toml differs from the map. Bit 6 is set for up to 1.2 seconds while a kv-gossip that has just started
waits for its kv-node. In *ViewTold*, it also marks a member that is suspect only because this kv-gossip has not heard from it yet.
The _capabilities_ of a heartbeat's row are those of the member's oldest daemon,
and _release_ is that daemon's minor number, or 0 if it is not known.
The _release_ of *Introduced* is the member's minor number, and 6 if it is absent.
_slow\_peers_ are up to eight members whose kv-nodes that member's coordinator finds far slower than the others.
_liveness_ is 0 for alive, 1 for suspect and 2 for down.

Before a slot is dropped or moves to another data centre, the replicas that stay must be compared with all others of the row. Until
then, they are listed in _refilling_ of *OwedTold* and _filling_ of *MoveStatusTold*. _synced_ in *OwedPaid* reports that
comparison, and ends no refill. Pending quorums use the same comparison. _hints_ in *MoveStatusTold* lists the partitions in which a
step waits for the member's hints, because it is leaving them or quorums are pending.

# THE CLUSTER MAP

```
map        [format, cluster id (bin 16), epoch, partition bits, members, voters, placements,
            keyspaces, reason, clients, dropped keyspace ids, moves paused, revoked keys,
            release]
             a revoked key: the last 8 bytes of the public key, as a big-endian u64
             release: the minor number of the release that all members have been seen to run;
             6 if it is absent
             format: 6 while a keyspace has pending or flag 128, else 5; 1 to 4 are only read
             the last five: omitted from the end if empty, false or absent
member     [number, dc, rack, host, endpoints, weight, state, store id]
             endpoints: four, by daemon number
             state: 0 active, 1 standby, 2 leaving, 3 dead
voters     array of member numbers
placement  [id, n, counts, table {, grows, target n, target counts, n origin, losses}]
             counts: flat array: dc, replicas, ...
             table: a row for each partition
             grows: true while a raise of N leaves members with two slots in a row
             targets: only while N changes; n and counts then describe the current step,
             and counts are empty while target n is below n
             n origin: 0 not recorded, 1 chosen, 2 automatic
             losses: flat array: partition, epoch that recorded its loss, ...
row        [changed, owners, fallbacks, leaving, moves {, purge round, floor, ap floor}]
             moves: flat array: slot index, successor, stage, ...
             stage of a move: 1 the owner is read, 2 the successor is read
             stage of a drop, with successor 0: 3 the others sync, 4 it is not read,
             5 the drop is being undone, and it is read again
             purge round, floor: only after a purge
             ap floor: only while it is below the floor
keyspace   [id, name, kind, placement, r, w, flags, ttl in nanoseconds, created
            {, r quorum, w quorum, target r, target w, separator (bin), fields, bytes max,
            pending}]
             kind: 0 ap, 1 cp
             flags: 1 strict, 2 last write wins, 4 read-only, 8 protected, 16 and 64 transactions
             (kv-gossip sets both on every cp keyspace), 32 only in old maps, 128 has a loss
             quorums: 0, or 253 (local-quorum) or 252 (each-quorum) to override r and w
             targets: the final R and W while N changes, else 0
             separator, fields: only with key groups or a later field; empty separator: no groups
             bytes max: 0 or absent without a size limit
pending    [earlier Ws, awaits hints (bool), r, r quorum]
             earlier Ws: flat array: N - W, w quorum, ...
             r: the R that takes effect at the end, or 0
client     [name, public key (bin 32), role, keyspace names]
             role: 0 read, 1 write, 2 admin, 3 monitor; no keyspace names: all
```

Texts in a map are str. A record that is read from a partition carries its _purge round_. A replica refuses a record whose round
is below the _floor_ (for an ap record, the _ap floor_ if present). A fallback refuses a hint whose round is below the purge
round.

A key's token is its XXH3-64, seeded with the keyspace's id. Its partition is the highest _partition bits_ bits of the token. With
key groups, the group's token selects the partition instead. The group is the key up to and including the _fields_-th
non-overlapping _separator_ from the left, or the whole key if it has fewer.

# LIMITS

[[ *What*
:[ *Limit*
|  key
:  1 to 1,024 bytes
|  value
:  1 MiB (1,048,576 bytes) unless set otherwise (*kv.toml*(5)); may be empty
|  siblings of a key
:  100, and 4 MiB together; 20,000 and 76 MiB with _restores_; enforced only on client puts
|  transaction
:  see *kv-txn*(1)
|  entries of a context
:  100,000
|  keyspace name
:  see *kv-keyspace*(1)
|  frame
:  80 MiB, 65,536 messages, 16 levels of nesting
|  watches
:  see *kv-watch*(1); a coordinator that is full answers _busy_
|  operations in flight at a coordinator
:  65,536; see also OVERLOAD in *kv-coordinator*(8)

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
   91 9a                         one message, array of 10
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

*kv*(7), *kv-consistency*(7), *kv-network*(7), *kv-coordinator*(8)
