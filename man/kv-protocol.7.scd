kv-protocol(7)

# NAME

kv-protocol - the wire protocol of kv's clients and daemons

# DESCRIPTION

This page has everything that you need to write a client with a ZeroMQ library and a msgpack library. A client talks only to coordinators, with
the messages in *CLIENT MESSAGES* and *ADMINISTRATION*. The messages between daemons are listed to help with reading traces.

The C++ definitions are in libkv/protocol/messages, libkv/wire and libkv/codec.

# TRANSPORT

A daemon has a ROUTER socket at its endpoint, _ipc:///path_ or _tcp://host:port_. A client connects a DEALER socket to it, with ZMTP 3.0 or later. The
mechanism is NULL, or CURVE over tcp if the cluster has a key.

- A frame is *one* message part, and a message with more parts is dropped. A REQ socket, which puts an empty part before it, is answered in the same way, but it can
  wait for only one response at a time.
- Any number of requests can be in flight. Responses arrive in any order, and are matched by their ids. A frame can hold several requests or responses.
- Frames are lost without notice if a connection breaks or a queue is full, so the client needs its own deadline.
- A frame over 80 MiB closes the connection. So does a handshake that takes more than ten seconds or, with CURVE, sends more than 16 KiB.
- A daemon keeps 16,384 clients. Beyond that, it forgets the one that has been silent for longest, and closes its connection if that is ipc.
- Over tcp a daemon does not slow a sender down. If too many frames wait at a coordinator, it closes the connection that has most of
  them (*kv-network*(7)). Keep far fewer requests than that unanswered.
- libzmq connects to IPv6 addresses only if ZMQ\_IPV6 is set.
- Daemons send no ZMTP heartbeats; those of version 0.2.0 do. Use TCP keepalive to detect a dead host.
- Let libzmq choose the routing id. If two tcp clients set the same one, the second gets no responses.
- Only its owner can open an ipc socket (mode 0600). A client that connects to it has all permissions.
- A cluster that listens beyond the loopback must have a key, and then encrypts tcp with CURVE (rfc.zeromq.org/spec/26). Set ZMQ\_CURVE\_SERVERKEY to the
  cluster's public key, and set the client's own key pair. *kv-access*(1) prints both keys in hexadecimal. Derive the client's public key from its _secret\_key_ with
  *zmq\_curve\_public*(3). An unknown client cannot connect, and a request that the client's role forbids is answered _denied_.

A client can also implement ZMTP itself (rfc.zeromq.org/spec/37). Send the 64-byte greeting and a READY command with the socket type DEALER. Wait for
the peer's READY before you send the first message, or libzmq closes the connection. Answer PING with PONG.

Java and .NET cannot open these ipc endpoints with their ZeroMQ libraries. Use tcp there.

# FRAMES

Everything is encoded with msgpack. A frame is an array of four elements:

```
[version, cluster, epoch, messages]

version    1
cluster    bin of 16 bytes: the cluster id; nil from a client
epoch      of the newest map the sender has; 0 from a client
messages   array of at most 65,536 messages

message    [number, field, field, ...]
```

A client sends nil and 0 for _cluster_ and _epoch_. If it knows the cluster id, it may send that, so that
a daemon of another cluster drops the frame.

A request with a field that is missing, of the wrong type or out of range is answered _invalid_ if its _id_ can be read (a _Hello_ gets no answer). The
other messages of its frame are carried out. Invalid msgpack, and a message without a number, end the frame: the
messages before them have been carried out, and nothing is answered for the rest. A message with an unknown number is skipped without a response.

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
:  bin; str is also accepted. Responses always use bin
|  hash
:  bin of 16 bytes, big-endian
|  putid
:  array of two u64: client, number
|  partition
:  array of two: placement u16, partition u32
|  span
:  array of two u32: first, end. It names the partitions from first up to, but not including, end
|  context
:  *CONTEXTS AND RECORDS*
|  record
:  *CONTEXTS AND RECORDS*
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

- The frame's version changes only if an older receiver could not skip the change. A frame of another version is dropped.
- New fields are added only at the end of a message or struct, and a receiver skips those that it does not know. The fields in braces below are optional. A
  message that lacks any other field is refused.
- The numbers of messages and answers are never reused.
- The optional *Hello* announces capabilities as a set of bits. A peer that has sent none has no capabilities.

[[ *Capability*
:[ *Since*
:[ *Meaning*
|  1
:  0.2.0
:  The peer accepts *Packed*.
|  2
:  0.2.0
:  Moves, purges, cp keyspaces, quorums by data centre, clients and dropped keyspaces.
|  4
:  0.3.0
:  N is raised in steps.
|  8
:  0.3.0
:  As a voter, it checks the starts of kv-gossips.
|  16
:  0.3.0
:  Key groups, and format 2 of the map.
|  32
:  0.4.0
:  Read-only and protected keyspaces.
|  64
:  0.4.0
:  Transactions, and format 3 of the map.
|  128
:  0.5.0
:  Size limits of keyspaces.
|  256
:  0.5.0
:  Purges of cp records alone, with the _ap floor_ of a row.
|  512
:  0.5.0
:  Large transactions, holds and probes, and format 4 of the map.

Version 0.2.0 does not announce capability 2, and is recognised by _software_. A map that needs a capability is refused until every member that is not dead has reported it.

*Packed* holds a frame of _frame\_bytes_ bytes, compressed with zstd, whose messages take its place. It must not contain another *Packed*. Members on
different hosts use it for repair.

# RULES FOR A CLIENT

*Ids*
	The client chooses _id_, and the response repeats it. Use a different one for each request of a connection.

*Time left*
	_time\_left_ says how long the client will wait. It must be positive, and is limited to an hour. The coordinator responds at the latest when
	fifteen sixteenths of it have passed. Wait a little longer than _time\_left_ before you treat a request as unanswered.

*Quorums*
	_r_ and _w_ are numbers of replicas, from 1 to N. 0 means the keyspace's setting, 255 all replicas, 254 a majority, 253 a majority in the
	coordinator's data centre, and 252 a majority in each data centre. Any other number is answered _invalid_, as are the last three by version 0.1.0.
	_strict_ asks for a strict quorum in a sloppy keyspace. It cannot make a strict keyspace sloppy.

*Put ids*
	A _putid_ makes retries safe. It consists of 64 random bits that the client process draws once, and a number that it increments for each put. A
	retry keeps the id.

*Retries*
	A client may retry, at any coordinator, after _unavailable_, _busy_, _unknown_, _stale\_epoch_, _refilling_, _not\_replica_, _late_,
	_wrong\_cluster_, _no\_map_, _stale\_round_, _io_, _no\_space_ or a timeout. All other answers are final. A transaction has a stricter rule (*Transactions*).

*Retrying a put*
	Give each try its own _time\_left_, such as a third of the client's remaining time. Begin the next try when that time is over, the try is refused, or its
	connection breaks. Send the same putid and fields with a new id, and increment _try\_number_. From then on, only the newest try's _ok_ counts.

	Three fields let the coordinator find out whether the put was already made. _in\_doubt_ is false only if every earlier try was refused or could not be sent.
	_earlier\_left_ is the remaining time of the earlier tries. _begun\_ago_ is the time since the first try began.

	_until_ is the end of the try's time on the client's CLOCK\_MONOTONIC, in microseconds. _clock_ identifies that clock: take the first 12
	hexadecimal digits of _/proc/sys/kernel/random/boot\_id_ as a number, multiply it by 65536, and XOR it with the inode of
	_/proc/self/ns/time_. A coordinator with the same clock refuses a try that has waited too long in its
	socket. If _clock_ is 0 or differs, _time\_left_ counts from when the coordinator reads the request. A client on another host can
	use the coordinator's own clock, which *Routes* reports.

	If the detail of _busy_ begins with "overloaded: ", the coordinator works but has too much to do. Send less, and do not turn to another data centre. _queued_ is the time
	for which the client has held the request back before its first try; it is used only in reports.

*The outcome of a write*
	A write may have been stored if any try went unanswered, or was answered _unknown_ or _io_. Otherwise it was stored only if a try was answered _ok_.

*Epochs*
	A response has the epoch of the cluster map that the coordinator used. A client may ignore it.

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
:  The client's role forbids the request, the keyspace is read-only, or the write would exceed its size limit. In the last case the detail contains "has reached its size limit".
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
:  A replica has lost data and is not in sync yet, or its start has no verdict.
|  13
:  not\_replica
:  The kv-node does not hold the key according to its map, or it is displaced or declared dead.
|  14
:  too\_many\_siblings
:  The put would leave more than 100 siblings, or 4 MiB of them. Final.
|  15
:  late
:  The request timed out before it began, and had no effect.
|  16
:  wrong\_cluster
:  The receiver belongs to another cluster.
|  17
:  no\_map
:  The daemon has just started, or *kv-init*(1) has not run, or the coordinator is displaced or declared dead.
|  18
:  stale\_round
:  The record was read before a purge that the receiver has completed.

Except for 14, the codes from 11 on are used between daemons, and a client seldom sees them.
Treat a code that is not listed as _unavailable_ for a read and as
_unknown_ for a write.

# CLIENT MESSAGES

```
 1 Hello        id u64, capabilities u64, software text
 2 HelloDone    id u64, capabilities u64, software text, member u16, epoch u64
                {, now moment, process u64}
 6 Packed       frame_bytes u32, compressed bytes

16 ClientPut    id u64, time_left duration, keyspace text, key bytes, mode u8,
                context context, put putid, try_number u32, tombstone bool,
                value bytes, ttl duration, w u8, strict bool
                {, in_doubt bool, earlier_left duration, begun_ago duration, until duration,
                  clock u64, condition u8, version putid, handed_on bool,
                  made_over list of putid, expires_at time, traced u64, takes_word bool,
                  made_in list of ballot, has_all_rounds bool, queued duration}
17 PutDone      id u64, answer, detail text, epoch u64, slots u8, hints u8,
                needed u8, context context {, made_over list of putid, made_in list of ballot,
                from_rounds bool, records list of [key bytes, record record, round u64]}

18 ClientGet    id u64, time_left duration, keyspace text, key bytes, r u8, strict bool
                {, handed_on bool, takes_word bool, traced u64, until duration, clock u64,
                queued duration}
19 GetDone      id u64, answer, detail text, epoch u64, replicas u8, needed u8,
                record record {, fallbacks u8}

20 ClientScan   id u64, time_left duration, keyspace text, from bytes, to bytes,
                reverse bool, keys_only bool, records_max u32, r u8, strict bool
                {, takes_word bool, outlined bool, everywhere bool, traced u64, salvage bool,
                watch watch_ask, span span, until duration, clock u64, queued duration,
                intents u8, reads_values_once bool}
21 ScanDone     id u64, answer, detail text, epoch u64,
                records list of [key bytes, record record, round u64],
                more bool, next bytes {, outlined bool, keyspace u32, doubtful u32,
                watch watch_news, partitions u32, span span, intents intent_news}

22 Underway  id u64, time duration
23 Traced    id u64, took duration,
             steps list of [member u16, what text, asked duration, answered duration, answer]
```

_detail_ is a message for the user, and is empty with _ok_. _process_ is a random number that the daemon drew at its start.

## Puts and gets

*ClientPut* stores _value_. If _tombstone_ is true, it deletes the key, and the value must be empty. Deleting a missing key is _ok_. _mode_ says which
siblings the put replaces:

	0	All that the minting replica holds, and older ones at other replicas. A delete replaces
		all that the replicas report. The context is empty.
	1	Exactly those that _context_ covers, which comes from an earlier response.
	2	None.

In a linearizable keyspace, _condition_ says when the change is made: 0 always, 1 if the key is absent, 2 if it is present, and
3 if its version is _version_. Otherwise the answer is _conflict_. There, the context of a response has the version as its only put, and
_mode_ 1 with that context equals condition 3. Only coordinators set _handed\_on_.

An answer with _from\_rounds_ counts even if the client has begun another try since. _ok_ is final. _conflict_ means that neither this try
nor an earlier one has made the change. _unknown_ lists in _made\_in_ the rounds in which the try may have made it; if there are none, the try stored
nothing. Once every try has been refused or has listed its rounds, the client should send the next with all those rounds, the latest
_made\_over_, and _has\_all\_rounds_. The coordinator can then find out whether the change was made.

A positive _ttl_ makes the value expire that long after it is minted. With zero, the keyspace's time to live applies, if it has one. A nonzero _expires\_at_, in
microseconds since 1970, overrides _ttl_. In the response, _slots_ is the number of replicas that hold the value durably, and _needed_ is W.
_hints_ is the number of fallbacks and refilling replicas that were counted to reach W. After _ok_, the writer can send _context_ with its next put.

*ClientGet* is answered _ok_ with one or more siblings, or _not\_found_ with none. Several siblings come from concurrent writes. Merge them, and put the result
with _mode_ 1 and the record's context. A deleted key also has a context, and a put with it replaces the delete. _fallbacks_ is the number of fallbacks and refilling
replicas that were counted to reach R.

If the client has set _takes\_word_, the coordinator can send *Underway*, which asks the client to wait for _time_ from then on. It does so when it finds a record
over 2 MiB, when a read without _until_ has to wait in an overload, and twice a second while the request waits for a slow link. Except in a linearizable keyspace, a put is still made only within its _time\_left_. If that was
too short, give the next try more.

If _traced_ is not 0, the coordinator sends *Traced* before the response. It lists the requests to members, with the times at which each was sent and answered.
The times count from the arrival of the client's request, and _answered_ is 0 if there was no answer.

## Transactions

```
24 ClientTxn    id u64, time_left duration, keyspace text, put putid,
                keys list of txn_key, takes_word bool, until duration, clock u64
                {, queued duration, holds bool, continues putid}

txn_key  [key bytes, action u8, value bytes, ttl duration, expires_at time,
          condition u8, version putid, expected bytes]
```

*ClientTxn* checks all conditions and performs all actions at one moment. _action_ is 0 to read the key, 1 only to check it, 2 to put _value_, and 3 to
delete it. _condition_ is as in *ClientPut*, or 4 if the value must equal _expected_. _put_ must be new, and becomes the version of each changed key. Its
first half must not be 0. Send unused fields as 0, as empty bytes, or as [0, 0]. This message moves 5 from _ann_ to a new key:

```
[24, 1, 5000000, "bank", [4711, 1],
 [["ann", 2, "95", 0, 0, 4, [0, 0], "100"], ["bob", 2, "5", 0, 0, 1, [0, 0], ""]],
 false, 0, 0]
```

*PutDone* answers it. After _ok_, _records_ has the keys in the request's order. Each has its version as the context, and a sibling if it was read and exists.
After _conflict_, _records_ has only the key whose condition failed. A coordinator before 0.4.0 does not respond.

In a keyspace with large transactions, a client also has these means:

- _action_ 4 is a _probe_: a read whose sibling has an empty value.
- With _holds_, a transaction that changes nothing keeps its keys locked after the reply. The context of that reply has one put id, which names the hold. A transaction with
  that id in _continues_ takes over the locks, at any coordinator. It must name the same keys with the same first one, and should write that one. If it changes nothing, it only ends the hold. Only the first such transaction gets the locks. Other requests
  break a hold after their patience, so the second transaction still needs its conditions. Both need the role _write_.

*Never resend a transaction that may have been stored*, because it could be applied twice. So give each try all the remaining time. A transaction without changes can
be retried like a get.

## Scans

*ClientScan* asks for one page of keys, ordered as unsigned bytes. _from_ is inclusive and _to_ is exclusive; an empty one sets no bound. While _more_ is true, ask
again with _from_ set to _next_, or with _to_ set to _next_ if _reverse_ is true. _records\_max_ is at most 4,000, and 0 means 1,000. A page also ends at about 1 MiB, or after
10,000 keys including deleted ones. It can therefore be short or empty although _more_ is true. With _keys\_only_, the records have no siblings. Ignore _round_.

A page is read from R replicas, or with _everywhere_ from all that are up. If no better replica answers,
a sloppy scan or one with _salvage_ counts replicas whose start has no verdict. Unless _strict_ is set, it also reads partitions
whose replicas have all lost data. _doubtful_ is the number of partitions that were read in either way. It is also positive if a salvage could not settle an intent.

_keyspace_ is the keyspace's id. If it changes between two pages, the keyspace was emptied or recreated, and the scan is
incomplete.

A request's _span_ limits the page to the keys of those partitions, still in key order. If its _end_ is 0, it stands for all partitions. In
the answer, _partitions_ is the cluster's number of partitions, and _span_ has those that may hold keys of the range, whichever were asked for: one
if the range lies within a key group, and otherwise all. A coordinator before 0.3.0 ignores the request's _span_, and its _partitions_ is missing or 0.

To read a keyspace without order, first ask with the empty span [1, 1], which reads nothing and returns these two fields. Then divide the answer's
_span_ into smaller ones, and page through each. Check _partitions_ in every answer, because an older coordinator would repeat the keys of other spans.

With _outlined_, each value is replaced by its size (u64) and its hash (two u64, the high half first), all little-endian. If the response does not set _outlined_,
it has the values themselves. With _reads\_values\_once_ and a span of one partition, the coordinator asks one replica for values and the others for outlines. The answer is the same.

## Watches

A *ClientScan* whose _watch_ has a _watcher_ other than 0 is a long poll for the names of keys that have changed. *ScanDone* answers it in
its own _watch_, and has no records.

```
watch_ask   [watcher u64, keys list of bytes, epoch u64, keyspace u32, ring u64,
             cursors list of cursor]
watch_news  [is_watch bool, keys list of bytes, lost text, ring u64, cursors list of cursor]
cursor      [member u16, run u64, position u64]
```

_watcher_ is a random number that the client keeps for the whole watch. _keys_ names the watched keys; if it is empty, the scan's range is
watched. _epoch_, _keyspace_, _ring_ and _cursors_ are 0 or empty in the first poll. Later polls copy them from the last answer that was _ok_, and
may go to any coordinator. A poll waits for a quarter of _time\_left_, and for at most ten seconds. If _is\_watch_ is false in an answer that is _ok_, the
coordinator is older than 0.3.0 and has answered with a plain page.

If _lost_ is not empty, it says why changes may be missing. The first answer always has it. The client must then forget its state, list the keys
again, and get each of them. Otherwise it gets each key in the answer's _keys_. It must take values only from gets that it starts after the
poll's answer, have at most one get in flight for a key, and repeat a get or page whose _epoch_ is lower than that of the answer with _lost_. *kv-watch*(1) states what this guarantees.

## Polls for intents

With _intents_ 1, a watch's poll is answered at once, and names the keys that have an intent at a member, or have lost one since the cursors. *kv-backup*(1) reads those keys again. With 2,
all coordinators also delay the keyspace's new transactions for up to 500 ms, and for at most a tenth of the time. 3 ends that pause.

```
intent_news [is_known bool, answered list of u16, reset list of u16, outdated list of u16,
             partitions list of [version u64, majority u8, owners list of u16,
             successors list of u16], has_more bool]
```

_is\_known_ is false or missing before 0.5.0. The members in _answered_ have told their keys, those in _reset_ have lost their earlier changes, and those in _outdated_ are older than 0.5.0.
With _has\_more_, poll again at once. _partitions_ is empty unless _ring_ has changed. It lists each slot's owner, and its successor or else the owner again.

A copy has whole transactions once a poll that began after its last read names no key. For each partition, _version_ must be unchanged since the partition was read, and both members of a _majority_ of its slots must have
answered that poll, and must not have been reset since.

## Routes

```
26 GetRoutes    id u64, with_ring bool
27 Routes       id u64, answer, detail text, epoch u64, cluster hash, member u16, dc text,
                is_degraded bool, clock u64, now duration, has_ring bool, ring

ring       [partition_bits u8, members list of member, placements list of placement,
            keyspaces list of keyspace]
member     [number u16, endpoint text, weight u32]
placement  [n u8, replicas bytes]
keyspace   [name text, id u32, created u64, placement u16, is_linearizable bool,
            quorums_overlap bool, group_separator bytes, group_fields u64]
```

These messages are optional, and let a client send each request to a replica of its key. *kv-network*(7) describes how kv's own client uses them. A coordinator
before 0.5.0 does not respond. An answer other than _ok_ means that the coordinator would refuse requests, too. _is\_degraded_ means that it cannot
reach its own kv-node or kv-gossip, or half of the kv-nodes of its data centre. _now_ is a reading of the monotonic clock that _clock_ names.

The ring has the active members of the coordinator's data centre, and the keyspaces that the client may use. A keyspace's _placement_ is a position in
_placements_, and _created_ is the first epoch that has it. A key's partition is the top _partition\_bits_ bits of the XXH3-64 of the key, or of its key group, with
the keyspace's _id_ as the seed. _replicas_ has _n_ positions in _members_ for each partition. Each has 16 bits, little-endian, and 65535 stands for
a member that is not in the list.

Use a member's endpoint only after it has answered with the expected _cluster_, _member_ and _dc_. Ask for the ring again when a frame has a newer epoch.

# CONTEXTS AND RECORDS

```
context    [actors, puts, newest]
  actors   flat array: actor u64, counter u64, ...            sorted by actor
  puts     flat array: client u64, number u64, attempt u32, ... sorted
  newest   microseconds since 1970; 0 in causal keyspaces

record     [1, kind, context, siblings {, ballot}]
  kind     0 causal, 1 last write wins, 2 linearizable
  ballot   of linearizable ones: [epoch u64, time u64, draw u64, step u32]
  siblings array, sorted by actor and counter, of
           [actor u64, counter u64, client u64, number u64, attempt u32,
            flags u64, timestamp, expiry, value bytes]
             flags      1: tombstone
             timestamp  integer, microseconds since 1970: when it was minted
             expiry     the same, or nil
```

A client can treat a context as opaque: it keeps the decoded array of a response, and sends it back unchanged. The empty context is _[[], [], 0]_. The highest 16
bits of an actor are a member's number, and the others are random. The pair (actor, counter) is the sibling's *dot*.

Between daemons and on disk, a record that a transaction has locked has format 2. Clients never receive one.

```
record     [2, kind, context, siblings, ballot, intent]
  intent   [client u64, number u64, primary bytes, others list of bytes,
            committed bool, change, began time, patience duration
            {, client u64, number u64}]
             client, number     the id of the attempt
             others, committed  set only at the primary
             change             a sibling; nil at the primary and at a key that is only read
             the last two       "continued by": the put id of the transaction that has
                                continued this hold
```

Commands keep a context in a file as text: *kv1:* followed by base64url (RFC 4648, section 5,
without padding) of the context's bytes and the low 32 bits of their XXH3-64, little-endian.

# ADMINISTRATION

```
 4 Ask          id u64, time_left duration, verb text, arguments report
 5 Told         id u64, answer, detail text, report report
```

Every daemon answers *Ask*, but a client asks only coordinators. _arguments_ is nil or a map. A coordinator has these verbs:

*cluster*
	Returns a map with cluster, epoch, partitions, reason, asked\_member, voters, members (each:
	member, liveness, dc, rack, host, weight, daemons, endpoint, slots, first\_slots) and
	keyspaces. _endpoint_ is the member's coordinator, so a client can discover all
	coordinators from one. _wall\_time_ is the host's clock and _cluster\_time_ the cluster's, in microseconds since 1970.
	_cluster\_time_ is 0 while no second clock confirms this member's. _time\_is\_disputed_ is true if that outlasts the first two seconds.
	_capabilities_ has the bits that this coordinator and its kv-gossip share.
	_displaced_ has the reason if this coordinator is displaced.

*ring*
	Returns the same, and also placements, each with its id, n, and a row for each partition (slots,
	fallbacks, leaving, changed). A slot has an owner. While it moves it has a successor, and successor\_is\_read in the last stage.

*keyspaces*
	Returns an array of maps with name, id, kind, n, r, w, strict, lww, created\_epoch; r\_quorum and w\_quorum where they are counted by
	data centre. While N rises, n, r and w are the targets, and _now_ has the present n, r and w. A keyspace with key groups has group\_by and group\_fields.
	The members read\_only, protected, transactions and transactions\_ending are present only if they are true.

*keyspace-create*
	Creates a keyspace. It takes name, and optionally kind (str), transactions (boolean), n, r, w (integers; 253 and 252 as in the map), strict (boolean), group\_by (str, the
	separator of key groups) and group\_fields (integer). Answers with
	_epoch_ once a majority of the voters has agreed; _unknown_ if they did not answer in
	time. An older coordinator ignores group\_by and creates a keyspace without groups, so first check that *cluster* reports capability 16.
	The same holds for transactions and capability 64.

*map*
	Returns the encoded cluster _map_, this _member_, and the _capabilities_ that its coordinator and kv-gossip share. If the map has format 3, it is in
	_whole\_map_, and _map_ lacks the flags of transactions, so that older commands can read it. A map of format 4 is in _map\_4_, and _whole\_map_ then lacks the flags of large transactions.

*propose*
	Proposes the argument _map_ as the next cluster map. _capabilities_ are those of the program that made it: fields that
	such a program would skip are restored.

*status*
	Reports on this member's four daemons: member, epoch, gossip\_lost, and a map of counters for
	each of coordinator, node, gossip, repair. A daemon that did not answer has _error_ and
	_detail_ in place of counters. node and gossip have _start\_judged_, and node has _verdict\_is\_overdue_.
	Any daemon may have _displaced_ (the reason), _misrouted_ (its own frames that reached another member: _meant_,
	_answered_) and _misaddressed_ (frames that it refused: _meant_, _sender_).
	It may also have _has\_clone_, _strangers_ (the numbers of members of another cluster that send to it) and _other\_key_
	(members that refuse its cluster key).

	node has _log\_failed_, _sync\_us\_total_, _sync\_us\_recent_, _copies\_damaged_ and _copies\_not\_mended_, and repair has
	_copies\_beyond\_repair_; the last three are arrays of maps with placement and partition. gossip has _cluster_, and while
	_store\_failed_ is true also _store\_error_ and _store\_is\_retried_. coordinator has _replicas_ (_member_, _answers_ and
	_mean\_us_ of the last five to ten seconds). Since version 0.4.0 these also have _lasting\_us_: the mean that three quarters of the
	quarter-seconds with answers have reached, or 0 if those add up to less than three seconds.
	gossip may have _unreachable_ (members that are alive and do not answer its probes) and,
	while it has no map, _silent\_seeds_ (the endpoints of its seeds, if none answers).

	Since version 0.4.0, node and repair have _pending\_work_: an array with the names of the background work that runs or is due. It is empty
	if the daemon is idle. A kv-node's names are _flush_, _compaction_, _tidying_ (what it flushes and merges once writes have stopped),
	_table\_removal_, _purge_, _drop_ (of moved partitions and dropped keyspaces) and _check_; a kv-repair's is _purge_.

	Since version 0.5.0, node has _dead\_bytes_, _reclaimable\_bytes_ and _size\_limits_ (maps with the _keyspace_, its _bytes_ and the member's _share_ of the limit). repair has
	_purge\_obstacles_: maps with a _member_ and a _kind_, which is _away_, _hints_, _refilling_ or _voters_.

	node also has the number of its _intents_, and _oldest\_intents_ (maps with _keyspace_ and _age\_us_). They are incomplete while _searches\_intents_ is true.

	Three optional arguments add details. Only their presence matters, not their value.

	With _traffic_, coordinator has three arrays of maps. _clients_ has _client_ (empty if unnamed), and the rates _requests_, _cost_, _bytes\_in_, _bytes\_out_, _delayed_ and _refused_;
	it is also present while _overloaded_ is true. _hot\_keys_ has _client_, _kind_, _keyspace_, _key_, and the rates _requests_, _bytes_ and _cost_. _slow\_requests_ has the same
	first four, and _answer_, _age\_us_, _client\_queue\_us_, _queue\_us_, _work\_us_ and, if known, _replica_. *kv-top*(1) explains them.

	With _histograms_, coordinator has the latency histograms _get\_us\_counts_, _put\_us\_counts_, _transaction\_us\_counts_ and _scan\_us\_counts_, and node has
	_sync\_us\_counts_. Each is an array of pairs: a bucket's upper edge in microseconds, and its count since the start. Empty buckets are left
	out, and the name with _total_ in place of _counts_ has the sum of the times. coordinator also has _peers_ (maps with _member_,
	_answer\_us\_counts_ and _answer\_us\_total_), and _outcomes_, which gives for each of put, get, scan and transaction the counts _ok_, _conflict_,
	_rejected_, _unknown_ and _failed_.

	With _sizes_, node has _keyspaces_: maps with the keyspace's _id_, the number of _partitions_ that were read, and the live _keys_ and their
	_bytes_ in those partitions. The request keeps a count running in the background for ten minutes. If it has started that count,
	_census\_is\_new_ is true, and _keyspaces_ may be missing.

*coordinator*
	Returns only the coordinator's counters. It also takes _histograms_. _finishes\_writes_ is present while it has unanswered writes
	to a keyspace that has become read-only, or transactions in one that no longer allows them.

*explain*
	Takes keyspace and key (both str), and returns epoch, keyspace, token, partition, slots,
	fallbacks, and replicas, a map from member number to what that kv-node has of the key. With key groups it also has group and group\_token.

*roots*
	Returns the root hash of every partition at this member's kv-node.

*verify*
	With the argument begin, this member's kv-node reads its replicas from the disk. The arguments placement and partition
	select a part of them. Answers with the numbers of _copies_, of those _left_ and of the _damaged_, of the damaged that are _alone_, and with the number of the
	kv-node's _start_. A restart cancels the request.

*proofs*
	Returns when each of this member's replicas was last found equal to all others, and which
	of their members are down. *repair* returns the same, and starts a comparison of all replicas.

*purge*, *compact*
	With the argument begin, this member's kv-repair purges all dead records of the partitions that it leads, or its kv-node removes its garbage. Both answer with _begun_, which is
	false if the request must be repeated, and _left_, which is 0 once the work has ended. If _process_ changes, a restart has cancelled it. *purge* also has _leads_ and
	_obstacles_, and *compact* has _disk\_bytes_ and _failure_.

*accept-loss*
	The argument is an array of maps with placement and partition. The refills of these replicas at this member's kv-node may
	end without a whole source, and their damaged blocks are dropped. A restart cancels the request. A map may also have
	_life_, as in the kv-node's _status_; if that has changed since, the request is refused. kv-repair ends such a refill only if
	each other replica is whole, or its kv-node lists the partition as _accepted_ in an OwedTold. A replica that has missed a purge
	is kept, unless its entry has _whole\_elsewhere_ set to true.

*vouch*
	Makes this member's kv-node and kv-gossip count without the voters' verdict. The report has the answer of each, as _node_ and
	_gossip_.

A kv-node knows _status_, _explain_, _roots_, _verify_, _compact_, _accept-loss_ and _vouch_; a kv-gossip _status_, _members_, _vouch_ and
_map-history_; a kv-repair _status_, _proofs_, _repair_ and _purge_. An unknown verb is answered _invalid_. New names may
appear in any of these maps.

# MESSAGES BETWEEN DAEMONS

In a request and in a response, _epoch_ is that of the sender's map. A
kv-node that is asked with an epoch older than the last change of the partition answers
_stale\_epoch_; one that meets a newer epoch waits for that map first. Frames here carry the
cluster id.

```
 7 Envelope       from u16, to u16
 8 Misaddressed   meant u16, member u16
```

An *Envelope* is the first message of a frame between daemons. It names the sending member and the intended one. A daemon of
another member handles nothing in that frame, and answers *Misaddressed* with its own number in _member_. Frames without an
envelope, as clients and versions before 0.3.0 send them, are accepted.

A coordinator hands the requests for a contended linearizable key to the coordinator of the key's first live replica. It hands on a step of a
transaction with this message, which *PutDone* answers. A coordinator ignores it from a client that has its own key.

```
25 TxnStep        id, keyspace u32, verb u8, intent, expected bytes, returns_value bool,
                  put [the fields of ClientPut]
28 PauseTransactions  keyspace u32, resumes bool
```

_verb_ is 1 to read the value, 2 to read the intent, 3 to lock, 4 to commit, 5 to drop a pending intent, 6 to apply one, and 7 to clear a committed one. The
answer _conflict_ means that the condition failed, or that the attempt's intent is not there. For a lock, _busy_ means that the attempt must be given up. A lock whose intent has _continued by_ only adds its change to the intent of that hold.

*PauseTransactions* passes the pause of a poll for intents on to the other coordinators. It has no answer.

These messages go to and from a kv-node:

```
 3 Done           id, answer, epoch u64, detail text
32 Mint           id, epoch u64, time_left duration, keyspace u32, key bytes, mode u8,
                  context, put putid, attempt u32, tombstone bool, value bytes,
                  ttl duration, hint_for list of u16, owed list of u16 {, until moment,
                  expires_at time, last_resort bool, must_not_grow bool}
33 MintMade       id, answer, epoch u64, record, round u64, repeated bool
                  {, now moment, stops bool, provisional bool}
34 MintDurable    id, answer
35 Merge          id, epoch u64, time_left duration, keyspace u32, key bytes, record,
                  round u64, hint_for list of u16, owed list of u16
                  {, tentative bool, deletes bool}
36 Merged         id, answer, epoch u64, older_remain bool, older context, digest hash
                  {, names_older bool, provisional bool}
37 Read           id, epoch u64, time_left duration, keyspace u32, key bytes,
                  digest_only bool, durable bool {, record_bytes_max u64}
38 ReadDone       id, answer, epoch u64, round u64, digest hash, has_record bool,
                  record, refilling bool {, record_bytes u64, unjudged bool,
                  is_of_register bool}
39 ScanPage       id, epoch u64, time_left duration, keyspace u32, from bytes, to bytes,
                  reverse bool, records_max u32 {, record_bytes_max u64, outlined bool,
                  span span}
40 ScanPageDone   id, answer, epoch u64, records list of [key, record, round],
                  exhausted bool, refilling list of u32
                  {, record_bytes u64, outlined bool, unjudged list of u32}
41 Owe            id, epoch u64, partitions list of partition, members list of u16
42 FindPut        id, epoch u64, time_left duration, keyspace u32, key bytes, put putid,
                  attempt u32, earlier_left duration, begun moment
43 PutFound       id, answer, epoch u64, known u8, record, round u64
44 RegisterStep   id, epoch u64, time_left duration, keyspace u32, key bytes, verb u8,
                  ballot, record {, parent ballot, oldest_in_doubt ballot, settles bool}
45 RegisterTold   id, answer, epoch u64, time u64, record, round u64
                  {, ancestors list of ballot, is_at_limit bool}
46 PollChanges    id, watcher u64, wait duration, keyspace u32, keys list of bytes,
                  from bytes, to bytes, run u64, position u64 {, of_intents bool}
47 ChangesPolled  id, answer, run u64, position u64, lost bool, overflowed bool,
                  keys list of bytes {, of_intents bool, knows_intents bool, epoch u64}
```

With _last\_resort_, a replica that refills or has no verdict may mint a sloppy put. A kv-node without a verdict takes only
_tentative_ merges, which count for no strict quorum and release no hint. _deletes_ marks a plain delete: _older_ then names
every value that remains. _unjudged_ marks replicas that are reported as refilling only because the verdict is overdue.

A kv-node that meets a damaged block during a *ScanPage* answers *corrupt*. If _refilling_ is not empty, it includes the damaged partitions, and the page is valid for
all others. An older coordinator discards such a page.

The _span_ of *ScanPage* limits the partitions that are read, as in *ClientScan*. An older kv-node reads all of them. If it returns a key of another partition, the coordinator answers the client *invalid*.

_is\_of\_register_ says that the *Read* was a durable read of a linearizable key, at a replica that takes part in rounds. A coordinator answers a
get of such a key from *ReadDone* only if a majority sets this field and has the same digest. Otherwise it starts again with *RegisterStep*.

Only *RegisterStep* changes a linearizable key. _verb_ 0 is a read. 1 is a prepare, with which the kv-node promises to refuse lower
ballots. 2 is an accept, which stores the record; with _settles_, it does so even on a full disk. The answer *conflict* means that a higher ballot was promised, and _time_ is
the time of the highest one. In an accept, _parent_ is the ballot of the record from which the new one was made, or [0, round + 1, 0, 0] if there was none. If a prepare has
_oldest\_in\_doubt_, _ancestors_ lists the ballot of the record, that of its parent, and so on, down to the first that is not above that ballot. The list
leaves out earlier steps of the same ballot, and ends early if the kv-node does not remember a parent.

*PollChanges* asks a kv-node which of _keys_, or of the range if there are none, have changed since _position_ in its list of recent changes.
_run_ is a random number that identifies that list, and is 0 if the coordinator has no position yet. With _wait_, the poll is answered only if there is a
change within that time, or if the position should advance. It replaces an earlier poll of the same _watcher_, which gets no answer. In
*ChangesPolled*, _lost_ means that the changes since the given position are unknown, and _overflowed_ that the cause was their number.
With _of\_intents_, it asks for the keys that have an intent or have lost one, from a list of its own. _knows\_intents_ is false until the kv-node has found the intents from before its start.

A *moment* is a time on a kv-node's own clock. It is an array of _run_ u64, a random number of the kv-node's
process, and _at_ duration, the time since that process began. _run_ 0 means no moment. A kv-node refuses a
*Mint* after _until_. *FindPut* asks a kv-node whether it has had a put: _known_ is 0 if it cannot tell, 1 for
no, 2 for yes. From then on the kv-node refuses the put's attempts up to _attempt_.

A kv-repair also exchanges these messages with kv-nodes:

```
64 HintList       id, epoch u64, owner u16, after_keyspace u32, after bytes, records_max u32
65 HintsListed    id, answer,
                  hints list of [keyspace u32, key, owners list of u16, record, round u64],
                  more bool, version u64 {, clients u32}
66 HintStrikes    id, epoch u64, strikes list of [keyspace u32, key, owner u16, digest hash]
67 TreeRoots      id, epoch u64, partitions list of partition
68 TreeRootsTold  id, answer, epoch u64,
                  roots list of [partition, root u64, refilling bool] {, in_doubt bool}
69 TreeLeaves     id, epoch u64, partition {, level u8, within list of u32,
                  salt u64, leaves list of u32}
70 TreeLeavesTold id, answer, epoch u64, leaves list of [u32, u64], refilling bool
                  {, level u8, short_nodes bytes, streams bool, keys u64, in_doubt bool,
                  copies_tables bool}
71 LeafKeys       id, epoch u64, partition, leaves list of u32, after_keyspace u32,
                  after bytes, keys_max u32
                  {, held list of u64, last_keyspace u32, last bytes, salt u64,
                  all_leaves bool, salvage bool, walk_bytes_max u64}
72 LeafKeysTold   id, answer, epoch u64, keys list of [keyspace u32, key, digest hash],
                  more bool {, to_agree list of [keyspace u32, key], compared bool,
                  lacked list of u32, unlike list of [keyspace u32, key, newest time],
                  clients u32, gaps list of [from bytes, to bytes, is_damaged bool],
                  silent bool, in_doubt bool, end [keyspace u32, key],
                  to_agree_bytes list of u32}
73 Fetch          id, epoch u64, keys list of [keyspace u32, key]
74 Fetched        id, answer, epoch u64, records list of
                  [answer, record, round u64 {, silent bool}] {, clients u32}
75 OwedList       id
76 OwedTold       id, answer, epoch u64, owed list of [partition, member u16, mark u64],
                  refilling list of partition {, life u64, incomplete list of partition,
                  accepted list of partition, outdated list of partition,
                  damaged list of partition}
77 OwedPaid       id, epoch u64, paid list of [partition, member u16, mark u64],
                  level list of partition {, life u64, caught_up list of partition}
78 MoveStatus     id, epoch u64
79 MoveStatusTold id, answer, epoch u64, filling list of partition,
                  hints list of partition
                  {, silent list of partition, returning list of partition}
80 PurgeStatus    id, epoch u64
81 PurgeStatusTold id, answer, epoch u64, dead list of [partition, records u64
                  {, is_whole_due bool, keyspaces list of u32, expired list of u32}],
                  behind list of partition, begun list of partition
                  {, old_intents list of [keyspace u32, key], purges_in_part bool,
                  lagging list of partition, is_urgent bool}
82 DeadKeys       id, epoch u64, partition, keys_max u32
                  {, after [keyspace u32, key], walk_bytes_max u64,
                  keyspaces list of u32, expired_only list of u32}
83 Purge          id, epoch u64, partition,
                  keys list of [keyspace u32, key, digest hash]
84 Mend           id, epoch u64, partition
85 StreamPage     id, epoch u64, partition, after [keyspace u32, key],
                  last [keyspace u32, key], records_max u32, held list of u64
86 StreamPageTold id, answer, epoch u64, round u64,
                  records list of [keyspace u32, key, record], more bool,
                  end [keyspace u32, key], clients u32
87 DropCopy       id, epoch u64, partitions list of partition
88 CopyRead       id, epoch u64, partition, after [keyspace u32, key],
                  last [keyspace u32, key], records_max u32, bytes_max u32,
                  hashes_only bool
89 CopyPage       id, answer, epoch u64, round u64, records bytes, checksum u64,
                  count u32, hashes list of u64, silent bool,
                  end [keyspace u32, key], more bool, slowdown u32
90 CopyWrite      id, epoch u64, partition, round u64, keyspace u32, records bytes,
                  checksum u64, unagreed list of u64, begins bool, ends bool
91 CopyWritten    id, answer, epoch u64, resumes_after [keyspace u32, key],
                  slowdown u32
```

_in\_doubt_ means that the kv-node's start has no verdict, so being equal to it proves nothing. _life_ changes with each start
and each verdict "behind"; *OwedPaid* with another one than the present or 0 is refused. _incomplete_ replicas need a whole source,
unless their loss is _accepted_. _outdated_ replicas have missed a purge; *DropCopy* drops them once a whole replica was seen elsewhere.
_damaged_ replicas have blocks that cannot be read; *Mend* drops those ranges. _caught\_up_ replicas are in sync with all others, but
keep refilling because a cp or strict keyspace has lost a write quorum. They count for reads of sloppy keyspaces.
Answers about trees show a replica as _refilling_ until it takes part in rounds for linearizable keys again. For so long, a successor
also lists it as _filling_ in *MoveStatusTold*, and the slot stays with its owner.

With _salvage_, *LeafKeys* skips damaged blocks, and the answer sets _gaps_, _silent_ and _in\_doubt_. A gap is a range of engine
keys (*kv-format*(5)) in which the replica may lack records; _to_ is exclusive. With _is\_damaged_ it is an unreadable range in this
page, and otherwise a range that was lost and is refilling. _silent_ means that the replica takes no part in rounds for linearizable keys.

_held_ has the leaf hash (*kv-format*(5)) of each key that the sender holds, up to the key _last_. A kv-node that sets _compared_ lists only its other keys,
in _unlike_. _lacked_ then has the positions in _held_ of the hashes that it does not have.

If _salt_ is not 0, hashes are shortened. The short hash is the low four bytes of the hash of two u64, the full hash and the salt, or 1 if those bytes are 0. The hash 0,
which means no key, stays 0. _held_ then has short hashes, and _short\_nodes_ replaces _leaves_. For each node in _within_, it has a u16 with a bit for each child that
is not 0, the first child lowest, followed by the short hashes of those children as u32. All are little-endian. A later comparison with another salt finds any difference that a collision has hidden.

A kv-node that sets _streams_ reports the number of _keys_ in its replica, and supports *StreamPage* and _all\_leaves_. A page has
the records after _after_ and up to _last_, in key order. Keyspace 0 with an empty key sets no bound. The page leaves out
linearizable records and those in _held_. With _more_, the next page begins after _end_.

A kv-node that sets _copies\_tables_ knows *CopyRead* and *CopyWrite*. A *CopyPage* has _count_ records of the keyspace in _end_. _records_ holds each key
and its encoded record, both preceded by their size as a varint, and _checksum_ is the XXH3-64 of these bytes. In a cp keyspace, _hashes_ has what each record
adds to its leaf. *CopyWrite* appends the records to a table, except those whose hashes are in the sorted list _unagreed_. Only a replica that fills or
refills accepts it. _begins_ discards an unfinished table, and the keys must then come after _resumes\_after_. With _ends_, the table is on disk before the answer.
_slowdown_ is the time that the kv-node's clients wait for its disk, in percent of the usual, or 0 if it has hardly any clients.

Unless _walk\_bytes\_max_ is 0, a listing stops once it has read so many bytes. It then sets _more_, and _end_ is the last key that it has read.

*LeafKeysTold* answers *DeadKeys*, too, and *Done* answers *Purge*, *Mend* and *DropCopy*. _clients_ is the number of clients'
requests that the kv-node had in the last second, for which a kv-repair slows down. It settles _old\_intents_ with gets of all replicas. In a purge, a _digest_ with its high
word inverted names a live record, whose context loses the pairs that no sibling needs. One with its low word inverted names an expired record, whose values become tombstones with the same dots.
*DeadKeys* lists only _keyspaces_ unless that is empty, and of those in _expired\_only_ only expired values. A kv-node with _purges\_in\_part_ knows these fields.

A kv-node that has used up its share of a size limit answers a *Mint* that adds data with _denied_, and sets _is\_at\_limit_ in *RegisterTold*.

These messages go to and from a kv-gossip. A _member_ is as in the map, but its texts are bin. Here a _ballot_ is
an array of counter u64 and member u16:

```
 96 Heartbeats    from u16, epoch u64, rows list of
                  [member u16, start u64, counter u64, daemons_up u8,
                   suspicions list of [suspecter u16, start u64, counter u64]
                   {, capabilities u64}] {, clock time, cluster_time time}
 97 MapPull       have u64
 98 MapPush       map
 99 Prepare       id, epoch u64, ballot, cluster hash
100 Promise       id, voter u16, store_id u64, promised bool, ballot, accepted_ballot ballot,
                  accepted map, decided map
101 Accept        id, epoch u64, ballot, map
102 Accepted      id, voter u16, store_id u64, accepted bool, ballot, decided map
103 Propose       id, time_left duration, map {, capabilities u64}
104 Proposed      id, answer, epoch u64, detail text
105 Watch         daemon u8, member u16, epoch u64, liveness_version u64
                  {, disk_is_full bool, capabilities u64, is_displaced bool, sent_at duration}
106 ViewTold      epoch u64, map, liveness_version u64,
                  members list of [member u16, liveness u8, daemons_up u8]
                  {, capabilities u64, time_source u8, cluster_time time, watch_sent_at duration}
107 StartShown    id, member u16, incarnation u64, start_number u64, incarnation_is_new bool,
                  run u64, judged_start u64 {, was_judged bool, base u64, names list of u64}
108 StartJudged   id, known bool, yes u8, answered u8, voters u8, behind bool {, latest u64}
109 StartVote     id, member u16, incarnation u64, start_number u64, incarnation_is_new bool,
                  run u64, judged_start u64 {, was_judged bool, base u64, names list of u64}
110 StartVoted    id, voter u16, yes bool, behind bool, knew bool {, latest u64}
111 Introduce     id
112 Introduced    id, member member, cluster hash, epoch u64 {, process u64}
113 StoreVote     vote [the fields of StartVote]
114 StartRecords  records list of
                  [member u16, daemon u8, incarnation u64, start_number u64, run u64, named bool]
```

_daemons\_up_ has bit 0 for kv-node, 1 for kv-gossip, 2 for kv-coordinator, 3 for kv-repair, and
bit 4 if the kv-node takes deletes only, as its disk is full, and bit 5 if its kv.toml has other endpoints, labels or
weight than the map;
_daemon_ is one of these numbers. _liveness_ is 0 alive, 1 suspect, 2 down.

_clock_ is the sender's own clock and _cluster\_time_ the agreed time, in microseconds since 1970, or 0 if unknown.
_time\_source_ tells a daemon what to use: 0 its host's clock; 1 nothing yet, as kv-gossip waits for other clocks; 2 the offset
that it has; 3 _cluster\_time_. _watch\_sent\_at_ returns the last _sent\_at_, which bounds the delay of the answer.

_run_ is the random name of a start. The directory continues all starts up to the number _base_, and those in _names_. If a
voter holds another start, it answers _behind_, with that start's number in _latest_. *StoreVote* asks the same about the start
of a kv-gossip, and *StartVoted* answers it. *StartRecords* passes a voter's starts to a new voter, and has no answer.

# THE CLUSTER MAP

```
map        [format, cluster id (bin 16), epoch, partition bits, members, voters, placements,
            keyspaces, reason, clients, dropped, moves paused]
             format: 4 while a keyspace has large transactions, else 3 while one may have intents,
             else 2 while one has key groups, otherwise 1
             dropped: the ids of the keyspaces that were dropped
             the last three: left out from the end if they are empty or false
member     [number, dc, rack, host, endpoints, weight, state, store id]
             endpoints: array of four, by daemon number; state: 0 active, 1 standby, 2 leaving,
             3 dead
voters     array of member numbers
placement  [id, n, counts, table, grows, target n, target counts]
             counts: flat array, dc, copies, ...; table: a row for each partition; grows: missing,
             or true while members have two slots of a row, as N was raised; target n: the N that was
             asked for, present only while N rises; target counts: the counts for that N, present
             only while N rises and if there are any; counts are then those of the present step
row        [changed, owners, fallbacks, leaving, moves, purge round, floor, ap floor]
             moves: flat array, slot index, successor, stage, ...
             purge round and floor: missing if nothing was ever purged there; ap floor: present only
             while it is below the floor
keyspace   [id, name, kind, placement, r, w, flags, ttl in nanoseconds, created,
            r quorum, w quorum, target r, target w, separator (bin), fields, bytes max]
             kind: 0 AP, 1 CP; flags: 1 strict, 2 last write wins, 4 read-only, 8 protected,
             16 may have intents, 32 transactions are ending, 64 large transactions;
             the quorums: missing, or 0,
             or, in place of r and w, 253 local-quorum and 252 each-quorum; the targets: R and W
             after the last step while N rises, otherwise missing or 0; separator and fields:
             present only with key groups or a size limit, and the separator is empty without groups;
             bytes max: present only with a size limit
client     [name, public key (bin 32), role, names of keyspaces]
             role: 0 read, 1 write, 2 admin; no keyspaces: all
```

Records that are read from a partition carry its _purge round_. A slot refuses a record of a round below the _floor_,
and a fallback a hint of one below the round. If the row has an _ap floor_, that replaces the floor for records of ap keyspaces: the purges since have dropped only cp records.

Texts in a map are str. A key's token is XXH3-64 of the key with the keyspace's id as the seed;
its partition is the token's highest _partition bits_ bits. With key groups, the partition is taken in the same way from the token of the key's
group. The group is the key up to and including the _fields_-th occurrence of _separator_, or the whole key if it has fewer. Occurrences are
found from the left, and do not overlap. No client needs this.

# LIMITS

[[ *What*
:[ *Limit*
|  key
:  1 to 1,024 bytes
|  value
:  1 MiB (1,048,576 bytes) unless set otherwise (*kv.toml*(5)); may be empty
|  siblings of a key
:  100, and 4 MiB together; refuses client puts only
|  transaction
:  1,024 keys (128 without large transactions); 4 MiB of keys and values in the request, and of values in the response, or four times _value\_bytes\_max_ up to 68 MiB
|  entries of a context
:  100,000
|  keyspace name
:  1 to 64 of A-Z a-z 0-9 \_ . - and not starting with . or -
|  frame
:  80 MiB, 65,536 messages
|  nesting
:  16
|  page of a scan
:  4,000 records, about 1 MiB
|  keys that a watch names
:  1,000
|  watchers at a coordinator
:  1,024, and 16 MiB of requests; then _busy_
|  time left
:  1 hour
|  operations in flight at a coordinator
:  65,536; see also OVERLOAD in *kv-coordinator*(8)

# EXAMPLES

This is a get of _hello_ in the keyspace _default_, with id 7, five seconds of time, and the keyspace's R:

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
   91 99                         one message, array of 9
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
```

A client in Python, with pyzmq and msgpack:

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

With it:

```
kv = Client("ipc:///run/kv/1/coordinator.sock")
kv.put(b"cart:7", b"milk")
values, context = kv.get(b"cart:7")
kv.put(b"cart:7", values[0] + b" bread", context)
```

This client uses one coordinator, and does not retry. *RULES FOR A CLIENT* describes retries.

# SEE ALSO

*kv*(7), *kv-consistency*(7), *kv-coordinator*(8)
