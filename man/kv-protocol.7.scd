kv-protocol(7)

# NAME

kv-protocol - what clients and daemons of kv say to one another

# DESCRIPTION

Everything a client in another language needs, with a ZeroMQ library and a msgpack library
at hand. A client talks to coordinators only, with the messages of *CLIENT MESSAGES* and
*ADMINISTRATION*. The messages between daemons stand here too, for whoever reads a trace.

The same bytes are described, for readers of C++, in libkv/protocol (the files named messages),
libkv/wire and libkv/codec.

# TRANSPORT

A daemon is a ROUTER socket at its endpoint, _ipc:///path_ or _tcp://host:port_. Whoever asks it
connects a DEALER socket. ZMTP 3.0 or later, mechanism NULL; over tcp CURVE, if the cluster has a key.

- A frame is *one* message part. A REQ socket, which puts an empty part before it, is answered
  in the same way; but it can wait for one answer only. A message of more parts is dropped.
- Any number of requests may be on their way at once. Answers come in any order and are told
  apart by their ids. Several answers may share a frame, as several requests may.
- Frames may be lost (a connection breaks, a queue is full). Nobody says so: the asker keeps
  its own deadline.
- A frame above 80 MiB closes the connection. So does a handshake that takes longer than ten
  seconds or, with keys, sends more than 16 KiB; of more than 16,384 clients, the one unheard for longest is forgotten (over ipc, closed).
- Over tcp a daemon does not slow a sender down. If 64 MiB of frames wait at a coordinator, it closes the connection that has most of
  them (*kv-network*(7)). Keep far fewer requests than that unanswered.
- libzmq connects to IPv6 addresses only if ZMQ\_IPV6 is set.
- Daemons send no ZMTP heartbeats; those of version 0.2.0 do. Use TCP keepalive to detect a dead host.
- Let libzmq choose the routing id: over tcp, of two clients that set the same one the second gets no answers.
- An ipc socket is open to its owner alone (mode 0600): whoever can connect may read and write
  everything.
- tcp is encrypted by CURVE (rfc.zeromq.org/spec/26) if the cluster has a key, as it must beyond the
  loopback. Set ZMQ\_CURVE\_SERVERKEY to the cluster's public key, and the client's own pair; *kv-access*(1)
  makes both, in hexadecimal. The client's public key is derived from its _secret\_key_, as by *zmq\_curve\_public*(3).
  An unknown client is not let in. A request that its role does not allow is
  answered _denied_.

A client that does not want libzmq can speak ZMTP itself (rfc.zeromq.org/spec/37). Then:
send the 64-byte greeting and a READY command naming the socket type DEALER, and send the
first message only after the peer's READY has come, or libzmq closes the connection. Answer
PING with PONG.

Java and .NET cannot open these ipc endpoints with their ZeroMQ libraries. Use tcp there.

# FRAMES

All is msgpack. A frame is an array of four:

```
[version, cluster, epoch, messages]

version    1
cluster    bin of 16 bytes: the cluster id; nil from a client
epoch      of the newest map the sender has; 0 from a client
messages   array of at most 65,536 messages

message    [number, field, field, ...]
```

A client sends nil and 0 for _cluster_ and _epoch_. One that was given a cluster id before may
send it: a daemon of another cluster then drops the frame.

A request with a field that is missing, of the wrong type or out of range is answered _invalid_ if its _id_ can be read (a _Hello_ gets no answer). The
other messages of its frame are carried out. Bytes that are no msgpack, and a message without a number, end the frame: the
messages before them have been carried out, and nothing is answered for the rest. A message of a number that the
receiver does not know is passed over without an answer.

# TYPES

[[ *Name*
:[ *msgpack*
|  u8 u16 u32 u64
:  unsigned integer up to 2^8-1, 2^16-1, 2^32-1, 2^64-1
|  bool
:  boolean
|  duration
:  integer, microseconds
|  bytes, text
:  bin; str is taken too. Answers always have bin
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

A struct stands as an array of its fields. Send an integer that is not negative in one of
msgpack's unsigned forms; any width that holds it will do.

# VERSIONING

- The version of a frame rises only with a change that an older receiver could not pass over.
  A frame of another version is dropped.
- Fields are added at the end of messages and structs only. An array that is longer than the
  receiver knows is read as far as it is known. A message may end before the fields that stand
  in braces below. A shorter one is refused.
- Numbers of messages and of answers are never given a second meaning.
- _Hello_ tells capabilities, a set of bits. A peer that never said hello is served as one
  without capabilities. Saying it is optional.
- The capabilities 2, 4, 8, 16 and 32 describe a member's version. 2 (since 0.2.0): moves, purges, cp keyspaces, quorums by data
  centre, clients and dropped keyspaces. 4 (0.3.0): N rises in steps. 8 (0.3.0): it judges the starts of kv-gossips. 16, which is
  bit 4 (0.3.0): key groups, and format 2 of the map. 32 (0.4.0): read-only and protected keyspaces. Version
  0.2.0 announces none, and is recognised by _software_. A map that needs a capability is refused until every member that is
  not dead has reported it.
- With capability 1 a peer takes *Packed*: a frame of _frame\_bytes_ bytes, compressed by zstd, whose messages
  stand for this one. Members on different hosts pack what their copies lack. A frame in a packed one may not be packed again.

# RULES FOR A CLIENT

*Ids*
	_id_ is the client's. It comes back in the answer. Make it different for all requests of
	one connection.

*Time left*
	_time\_left_ says how long the client will wait from now. It must be above zero; more
	than an hour is taken for an hour. The coordinator passes on what is left, and answers
	when fifteen sixteenths of it are over if nothing better was known until then. Wait a
	little longer than _time\_left_ and then treat the request as unanswered.

*Quorums*
	_r_ and _w_ are numbers of replicas, 1 to N. 0 means the keyspace's own, 255 all N. Any
	other above N is answered _invalid_. _strict_ asks for strict quorums in a sloppy keyspace; it does not
	make a strict one sloppy.

*Put ids*
	A put has a _putid_: 64 random bits drawn once by the client process, and a number that
	it raises with each put (a put that is tried again keeps it). It is what makes a retry
	safe.

*Trying again*
	On _unavailable_, _busy_, _unknown_, _stale\_epoch_, _refilling_, _not\_replica_, _late_,
	_wrong\_cluster_, _no\_map_, _stale\_round_, _io_, _no\_space_, or no answer in time,
	a client may ask again, here or at another coordinator. All other answers are final.

*Trying a put again*
	Give each try a _time\_left_ of its own, such as a third of what the client has, and begin
	the next when that is over, or the try was refused or its connection broke. Send the same
	putid and fields, a new id, and _try\_number_ one higher. From then on only the newest
	try's _ok_ counts. Three fields let the coordinator find out whether the put was made
	already: _in\_doubt_ is false only if every earlier try was refused or could not be sent;
	_earlier\_left_ is what is left of the earlier tries' time; _begun\_ago_ is how long ago
	the first one was begun. _until_ is the end of the try's time by the client's monotonic
	clock (CLOCK\_MONOTONIC, in microseconds), and _clock_ says which one that is: the first 12
	hex digits of _/proc/sys/kernel/random/boot\_id_ as a number times 65536, XOR the inode of
	_/proc/self/ns/time_. A coordinator with the same clock refuses tries that waited in its
	socket for too long. With _clock_ 0 or another, _time\_left_ counts from when it reads them.

*What may be said*
	A put was *not* stored if every try was answered with anything but _ok_, _unknown_ and
	_io_ (or could not be sent). If a try went unanswered, or was answered _unknown_ or
	_io_, it may have been stored.

*Epochs*
	Answers name the epoch of the map they were planned with. A client may ignore it.

# ANSWERS

[[ *Code*
:[ *Name*
:[ *Meaning to a client*
|  0
:  ok
:  Done.
|  1
:  not\_found
:  Nothing visible under the key; or no such keyspace, then _detail_ says so.
|  2
:  invalid
:  Bad input or over a limit. Final.
|  3
:  unavailable
:  Not done; nothing was stored.
|  4
:  unknown
:  A write without enough answers in time: it may have been stored.
|  5
:  conflict
:  A condition was not met.
|  6
:  corrupt
:  The key's bytes fail their checksum. Never told as "absent".
|  7
:  denied
:  Not allowed.
|  8
:  io
:  A node has stopped to write until its restart.
|  9
:  no\_space
:  A disk is full.
|  10
:  busy
:  A queue is full, or a node has only just started.
|  11
:  stale\_epoch
:  Planned with a map that is too old.
|  12
:  refilling
:  A replica has lost data and is not in sync yet, or its start has no verdict.
|  13
:  not\_replica
:  By its map the node does not hold the key; or it is displaced or declared dead.
|  14
:  too\_many\_siblings
:  The put would leave more than 100 siblings, or 4 MiB of them. Final.
|  15
:  late
:  The time was over before it was begun; nothing was done.
|  16
:  wrong\_cluster
:  It belongs to another cluster.
|  17
:  no\_map
:  There is no map yet: before *kv-init*(1), or just started. Or the coordinator is displaced or declared dead.
|  18
:  stale\_round
:  Read before a purge that has happened there.

Codes from 11 on, but 14, are what daemons tell each other; a coordinator deals with them and
a client seldom sees one. Treat a code that is not listed as _unavailable_ for a read and as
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
                  made_in list of ballot, has_all_rounds bool}
17 PutDone      id u64, answer, detail text, epoch u64, slots u8, hints u8,
                needed u8, context context {, made_over list of putid, made_in list of ballot,
                from_rounds bool}

18 ClientGet    id u64, time_left duration, keyspace text, key bytes, r u8, strict bool
                {, handed_on bool, takes_word bool, traced u64}
19 GetDone      id u64, answer, detail text, epoch u64, replicas u8, needed u8,
                record record {, fallbacks u8}

20 ClientScan   id u64, time_left duration, keyspace text, from bytes, to bytes,
                reverse bool, keys_only bool, records_max u32, r u8, strict bool
                {, takes_word bool, outlined bool, everywhere bool, traced u64, salvage bool,
                watch watch_ask, span span}
21 ScanDone     id u64, answer, detail text, epoch u64,
                records list of [key bytes, record record, round u64],
                more bool, next bytes {, outlined bool, keyspace u32, doubtful u32,
                watch watch_news, partitions u32, span span}

22 Underway  id u64, time duration
23 Traced    id u64, took duration,
             steps list of [member u16, what text, asked duration, answered duration, answer]
```

_detail_ is a phrase for a person, empty with _ok_. _process_ is a random number that the daemon drew at its start.

*ClientPut* stores _value_, or deletes the key if _tombstone_ is true (then send an empty
value; deleting what is not there is _ok_). _mode_:

	0	over what is there: covers all siblings the minting replica holds, and older ones
		that other replicas hold; a delete covers all that they report. The context is empty.
	1	over the context: covers exactly what _context_ covers, as an earlier answer gave it.
	2	sibling: covers nothing.

In a linearizable keyspace _condition_ says when the change is made: 0 always, 1 if there is no value, 2 if there is one,
3 if the newest version is _version_. Else the answer is _conflict_. The context of an answer there has the version alone,
as its one put; _mode_ 1 with it is condition 3. _handed\_on_ is for coordinators among themselves.

An answer with _from\_rounds_ counts even if the client has begun another try since. _ok_ is final. _conflict_ means that neither this try
nor an earlier one has made the change. _unknown_ lists in _made\_in_ the rounds in which the try may have made it; if there are none, the try stored
nothing. Once every try has been refused or has listed its rounds, the client should send the next with all those rounds, the latest
_made\_over_, and _has\_all\_rounds_. The coordinator can then find out whether the change was made.

_ttl_ above zero makes the value expire that long after it is minted; zero means never (or
the keyspace's own time). _expires\_at_, in microseconds since 1970, stands for it if it is not 0. In the answer _slots_ replicas hold it durably, and _needed_ is W.
_hints_ is the number of fallbacks, and of replicas that refill, that were counted to reach W. _context_, with _ok_, may be sent with the writer's next put.

*ClientGet* answers _ok_ with one visible sibling or more, or _not\_found_ with none. More than
one sibling means that writers did not know of each other: show them all, and put the result
back with _mode_ 1 and the record's context. The record's context is there also with
_not\_found_ after a delete; a put with it covers the delete. _fallbacks_ is the number of fallbacks, and of replicas that refill, that
were counted to reach R.

A record of more than 2 MiB takes its time. To a client that has set _takes\_word_ the coordinator sends *Underway* as soon
as it knows of one: the answer comes within _time_ from then on. It also sends *Underway*, twice a second, while the request
waits for a transfer over a slow link. Except in a linearizable keyspace, a put is still made only within its _time\_left_; if that was too short, give the next
try more.

To a client whose _traced_ is not 0 the coordinator sends *Traced* before the answer: what it asked members for, when it did,
and when they answered (0: they have not), since it took up the request.

_w_ and _r_ are numbers of replicas, or: 0 what the keyspace says, 255 all, 254 a majority, 253 a majority of those in the
coordinator's data centre, 252 a majority in each data centre. The last three are not known to a coordinator of the
first release, which answers _invalid_.

*ClientScan* answers one page in key order (bytes compared as unsigned). _from_ is inclusive,
_to_ exclusive, empty meaning no bound. While _more_ is true ask again, with _from_ set to
_next_, or if _reverse_ is true with _to_ set to _next_. _records\_max_ 0 means 1,000, and 4,000
is the most; a page also ends at about 1 MiB, or after 10,000 keys looked at. So it may be
short, or empty, with _more_ true. With _keys\_only_ the records have no siblings. Ignore
_round_.

A page is read from as many replicas as R says; with _everywhere_ from all that are up. If no better copy answers,
a sloppy scan or one with _salvage_ counts copies whose start has no verdict. Unless _strict_ is set, it also reads partitions
whose copies have all lost data. _doubtful_ is the number of partitions that were read in either way.

_keyspace_ is the keyspace's id. If it changes between two pages, the keyspace was emptied or recreated, and the scan is
incomplete.

A request's _span_ limits the page to the keys of those partitions, still in key order. If its _end_ is 0, it stands for all partitions. In
the answer, _partitions_ is the cluster's number of partitions, and _span_ has those that may hold keys of the range, whichever were asked for: one
if the range lies within a key group, and otherwise all. A coordinator before 0.3.0 ignores the request's _span_, and its _partitions_ is missing or 0.

To read a keyspace without order, first ask with the empty span [1, 1], which reads nothing and returns these two fields. Then divide the answer's
_span_ into smaller ones, and page through each. Check _partitions_ in every answer, because an older coordinator would repeat the keys of other spans.

With _outlined_ a sibling has, in place of its value, the value's size (u64) and hash (two u64, the high half first),
little-endian. The answer says so by _outlined_, too: without it the values are there.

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

A client need not look into a context: it keeps the decoded array of an answer and sends it
back unchanged. An empty one is _[[], [], 0]_. The highest 16 bits of an actor are the
member's number, the others random bits drawn by it; (actor, counter) is the sibling's *dot*.

Commands keep a context in a file as text: *kv1:* followed by base64url (RFC 4648, section 5,
without padding) of the context's bytes and the low 32 bits of their XXH3-64, little-endian.

# ADMINISTRATION

```
 4 Ask          id u64, time_left duration, verb text, arguments report
 5 Told         id u64, answer, detail text, report report
```

Any daemon may be asked; a client asks coordinators. _arguments_ is nil, or a map. Verbs of a
coordinator:

*cluster*
	A map: cluster, epoch, partitions, reason, asked\_member, voters, members (each:
	member, liveness, dc, rack, host, weight, daemons, endpoint, slots, first\_slots) and
	keyspaces. _endpoint_ is the member's coordinator: this is how a client learns of all
	of them from one. _wall\_time_ is the host's clock and _cluster\_time_ the cluster's, in microseconds since 1970.
	_cluster\_time_ is 0 while no second clock confirms this member's. _time\_is\_disputed_ is true if that outlasts the first two seconds.
	_capabilities_ has the bits that this coordinator and its kv-gossip share.
	_displaced_ has the reason if this coordinator is displaced.

*ring*
	The same, and placements: each with its id, n, and a row for each partition (slots,
	fallbacks, leaving, changed). A slot has an owner. While it moves it has a successor, and successor\_is\_read in the last stage.

*keyspaces*
	An array: name, id, kind, n, r, w, strict, lww, created\_epoch; r\_quorum and w\_quorum where they are counted by
	data centre. While N rises, n, r and w are the targets, and _now_ has the present n, r and w. A keyspace with key groups has group\_by and group\_fields.
	The members read\_only and protected are present only if they are true.

*keyspace-create*
	Arguments name and, if wanted, n, r, w (integers; 253 and 252 as in the map), strict (boolean), group\_by (str, the
	separator of key groups) and group\_fields (integer). Answers with
	_epoch_ once a majority of the voters has agreed; _unknown_ if they did not answer in
	time. An older coordinator ignores group\_by and creates a keyspace without groups, so first check that *cluster* reports capability 16.

*map*
	The encoded cluster _map_, this _member_, and the _capabilities_ that its coordinator and kv-gossip share.

*propose*
	Proposes the argument _map_ as the next cluster map. _capabilities_ are those of the program that made it: fields that
	such a program would skip are restored.

*status*
	This member's four daemons: member, epoch, gossip\_lost, and a map of counters for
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

	Two optional arguments add details. Only their presence matters, not their value.

	With _histograms_, coordinator has the latency histograms _get\_us\_counts_, _put\_us\_counts_ and _scan\_us\_counts_, and node has
	_sync\_us\_counts_. Each is an array of pairs: a bucket's upper edge in microseconds, and its count since the start. Empty buckets are left
	out, and the name with _total_ in place of _counts_ has the sum of the times. coordinator also has _peers_ (maps with _member_,
	_answer\_us\_counts_ and _answer\_us\_total_), and _outcomes_, which gives for each of put, get and scan the counts _ok_, _conflict_,
	_rejected_, _unknown_ and _failed_.

	With _sizes_, node has _keyspaces_: maps with the keyspace's _id_, the number of _partitions_ that were read, and the live _keys_ and their
	_bytes_ in those partitions. The request keeps a count running in the background for ten minutes. If it has started that count,
	_census\_is\_new_ is true, and _keyspaces_ may be missing.

*coordinator*
	The coordinator's own counters only. It also takes _histograms_. _finishes\_writes_ is present while it has unanswered writes
	to a keyspace that has become read-only.

*explain*
	Arguments keyspace and key (both str): epoch, keyspace, token, partition, slots,
	fallbacks, and replicas, a map from member number to what that kv-node has of the key. With key groups it also has group and group\_token.

*roots*
	The root hash of every partition at this member's kv-node.

*verify*
	With the argument begin, this member's kv-node reads its copies from the disk. The arguments placement and partition
	choose some. Answers with the numbers of _copies_, of those _left_ and of the _damaged_, of the damaged that are _alone_, and with the number of the
	kv-node's _start_. A new start has forgotten the request.

*proofs*
	When this member's copy of each partition was last found equal to all others, and which
	members with a copy are away. *repair*: the same, and all copies are compared now.

*accept-loss*
	The argument is an array of maps with placement and partition. The refills of these copies at this member's kv-node may
	end without a whole source, and their damaged blocks are dropped. A new start forgets the request. A map may also have
	_life_, as in the kv-node's _status_; if that has changed since, the request is refused. kv-repair ends such a refill only if
	each other replica is whole, or its kv-node lists the partition as _accepted_ in an OwedTold. A copy that has missed a purge
	is kept, unless its entry has _whole\_elsewhere_ set to true.

*vouch*
	This member's kv-node and kv-gossip count without the voters' verdict. The report has the answer of each, as _node_ and
	_gossip_.

A kv-node knows _status_, _explain_, _roots_, _verify_, _accept-loss_ and _vouch_; a kv-gossip _status_, _members_, _vouch_ and
_map-history_; a kv-repair _status_, _proofs_ and _repair_. An unknown verb is answered _invalid_. New names may
appear in any of these maps.

# MESSAGES BETWEEN DAEMONS

_epoch_ is that of the map the asker planned with; in an answer, the one the answerer holds. A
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

To and from a kv-node:

```
 3 Done           id, answer, epoch u64, detail text
32 Mint           id, epoch u64, time_left duration, keyspace u32, key bytes, mode u8,
                  context, put putid, attempt u32, tombstone bool, value bytes,
                  ttl duration, hint_for list of u16, owed list of u16 {, until moment,
                  expires_at time, last_resort bool}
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
                  ballot, record {, parent ballot, oldest_in_doubt ballot}
45 RegisterTold   id, answer, epoch u64, time u64, record, round u64
                  {, ancestors list of ballot}
46 PollChanges    id, watcher u64, wait duration, keyspace u32, keys list of bytes,
                  from bytes, to bytes, run u64, position u64
47 ChangesPolled  id, answer, run u64, position u64, lost bool, overflowed bool,
                  keys list of bytes
```

With _last\_resort_, a copy that refills or has no verdict may mint a sloppy put. A kv-node without a verdict takes only
_tentative_ merges, which count for no strict quorum and release no hint. _deletes_ marks a plain delete: _older_ then names
every value that remains. _unjudged_ marks copies that are reported as refilling only because the verdict is overdue.

A kv-node that meets a damaged block during a *ScanPage* answers *corrupt*. If _refilling_ is not empty, it includes the damaged partitions, and the page is valid for
all others. An older coordinator discards such a page.

The _span_ of *ScanPage* limits the partitions that are read, as in *ClientScan*. An older kv-node reads all of them. If it returns a key of another partition, the coordinator answers the client *invalid*.

_is\_of\_register_ says that the *Read* was a durable read of a linearizable key, at a replica that takes part in rounds. A coordinator answers a
get of such a key from *ReadDone* only if a majority sets this field and has the same digest. Otherwise it starts again with *RegisterStep*.

Linearizable keys are written by *RegisterStep* alone: _verb_ 0 reads, 1 has the kv-node promise to refuse lower
ballots, 2 has it hold the record. The answer *conflict* means that a higher ballot was promised. _time_ is the highest
one's. In an accept, _parent_ is the ballot of the record from which the new one was made, or [0, round + 1, 0, 0] if there was none. If a prepare has
_oldest\_in\_doubt_, _ancestors_ lists the ballot of the record, that of its parent, and so on, down to the first that is not above that ballot. The list
leaves out earlier steps of the same ballot, and ends early if the kv-node does not remember a parent.

*PollChanges* asks a kv-node which of _keys_, or of the range if there are none, have changed since _position_ in its list of recent changes.
_run_ is a random number that identifies that list, and is 0 if the coordinator has no position yet. With _wait_, the poll is answered only if there is a
change within that time, or if the position should advance. It replaces an earlier poll of the same _watcher_, which gets no answer. In
*ChangesPolled*, _lost_ means that the changes since the given position are unknown, and _overflowed_ that the cause was their number.

A *moment* is a time on a kv-node's own clock. It is an array of _run_ u64, a random number of the kv-node's
process, and _at_ duration, the time since that process began. _run_ 0 means no moment. A kv-node refuses a
*Mint* after _until_. *FindPut* asks a kv-node whether it has had a put: _known_ is 0 if it cannot tell, 1 for
no, 2 for yes. From then on the kv-node refuses the put's attempts up to _attempt_.

A kv-repair also sends, to kv-nodes:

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
                  silent bool, in_doubt bool, end [keyspace u32, key]}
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
81 PurgeStatusTold id, answer, epoch u64, dead list of [partition, records u64],
                  behind list of partition, begun list of partition
82 DeadKeys       id, epoch u64, partition, keys_max u32
                  {, after [keyspace u32, key], walk_bytes_max u64}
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
and each verdict "behind"; *OwedPaid* with another one than the present or 0 is refused. _incomplete_ copies need a whole source,
unless their loss is _accepted_. _outdated_ copies have missed a purge; *DropCopy* drops them once a whole copy was seen elsewhere.
_damaged_ copies have blocks that cannot be read; *Mend* drops those ranges. _caught\_up_ copies are in sync with all others, but
keep refilling because a cp or strict keyspace has lost a write quorum. They count for reads of sloppy keyspaces.
Answers about trees show a copy as _refilling_ until it takes part in rounds for linearizable keys again. For so long, a successor
also lists it as _filling_ in *MoveStatusTold*, and the slot stays with its owner.

With _salvage_, *LeafKeys* skips damaged blocks, and the answer sets _gaps_, _silent_ and _in\_doubt_. A gap is a range of engine
keys (*kv-format*(5)) in which the copy may lack records; _to_ is exclusive. With _is\_damaged_ it is an unreadable range in this
page, and otherwise a range that was lost and is refilling. _silent_ means that the copy takes no part in rounds for linearizable keys.

_held_ has what each key that the asker holds adds to its leaf (see *kv-format*(5)), up to the key _last_. A kv-node that
has _compared_ them tells only the keys that are not among them, in _unlike_, and _lacked_ has the places in _held_ of those
that it does not have.

Where _salt_ is not 0, hashes are short: the low four bytes of _hash_ over two u64, the whole one and the salt, or 1 if
they are 0. (The hash 0, of no key, stays 0.) _held_ then has such, and in place of _leaves_ stands _short_nodes_: for each
node of _within_ a u16, whose lowest bit is its first child's, and the short hash of each child that is not 0, as u32; all
little-endian. Another salt shows what one has missed.

A kv-node that sets _streams_ tells the number of _keys_ in its copy, and knows *StreamPage* and _all\_leaves_. A page has
the records behind _after_ and up to _last_, in key order. Keyspace 0 with an empty key sets no bound. The page leaves out
linearizable records and those in _held_. With _more_, the next page begins behind _end_.

A kv-node that sets _copies\_tables_ knows *CopyRead* and *CopyWrite*. A *CopyPage* has _count_ records of the keyspace in _end_. _records_ holds each key
and its encoded record, both preceded by their size as a varint, and _checksum_ is the XXH3-64 of these bytes. In a cp keyspace, _hashes_ has what each record
adds to its leaf. *CopyWrite* appends the records to a table, except those whose hashes are in the sorted list _unagreed_. Only a replica that fills or
refills accepts it. _begins_ discards an unfinished table, and the keys must then come after _resumes\_after_. With _ends_, the table is on disk before the answer.
_slowdown_ is the time that the kv-node's clients wait for its disk, in percent of the usual, or 0 if it has hardly any clients.

Unless _walk\_bytes\_max_ is 0, a listing stops once it has read so many bytes. It then sets _more_, and _end_ is the last key that it has read.

*LeafKeysTold* answers *DeadKeys*, too, and *Done* answers *Purge*, *Mend* and *DropCopy*. _clients_ is the number of clients'
requests that the kv-node had in the last second: a kv-repair gives way to them. In a purge, a _digest_ with its high
word inverted names a record that lives: its context loses the pairs that no sibling needs.

To and from a kv-gossip. A _member_ struct is the map's, with its texts as bin; a _ballot_ is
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
             format: 2 while a keyspace has key groups, otherwise 1
             clients, then the ids of keyspaces that were dropped, then whether moves are paused:
             missing as far as nothing more is to be said
member     [number, dc, rack, host, endpoints, weight, state, store id]
             endpoints: array of four, by daemon number; state: 0 active, 1 standby, 2 leaving,
             3 dead
voters     array of member numbers
placement  [id, n, counts, table, grows, target n, target counts]
             counts: flat array, dc, copies, ...; table: a row for each partition; grows: missing,
             or true while members have two slots of a row, as N was raised; target n: the N that was
             asked for, present only while N rises; target counts: the counts for that N, present
             only while N rises and if there are any; counts are then those of the present step
row        [changed, owners, fallbacks, leaving, moves, purge round, floor]
             moves: flat array, slot index, successor, stage, ...
             the last two: missing if nothing was ever purged there
keyspace   [id, name, kind, placement, r, w, flags, ttl in nanoseconds, created,
            r quorum, w quorum, target r, target w, separator (bin), fields]
             kind: 0 AP, 1 CP; flags: 1 strict, 2 last write wins, 4 read-only, 8 protected;
             the quorums: missing, or 0,
             or, in place of r and w, 253 local-quorum and 252 each-quorum; the targets: R and W
             after the last step while N rises, otherwise missing or 0; separator and fields:
             present only with key groups
client     [name, public key (bin 32), role, names of keyspaces]
             role: 0 read, 1 write, 2 admin; no keyspaces: all
```

Records that are read from a partition carry its _purge round_. A slot refuses a record of a round below the _floor_,
and a fallback a hint of one below the round.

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
:  65,536, and 256 MiB of keys and values; then _busy_

# EXAMPLES

A get of _hello_ in keyspace _default_, id 7, 5 seconds left, R as the keyspace has it:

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

and its answer, if member 1 had minted _world_ there:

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

It asks one coordinator and does not try again; *RULES FOR A CLIENT* says how to.

# SEE ALSO

*kv*(7), *kv-consistency*(7), *kv-coordinator*(8)
