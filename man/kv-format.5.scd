kv-format(5)

# NAME

kv-format - the formats of kv's files

# DESCRIPTION

This page describes kv's data directories, dumps, backups, recovery files and Redis values in enough detail to read them with
another program. *kv-protocol*(7) defines contexts and records.

# CONVENTIONS

[[ *Notation*
:[ *Meaning*
|  u8 u16 u32 u64 i64
:  little-endian integers of that many bits
|  be16 be32
:  big-endian unsigned integers
|  varint
:  unsigned LEB128
|  sized
:  a varint length, then that many bytes
|  decimal
:  a number as ASCII digits
|  hash(BYTES, SEED)
:  xxHash's XXH3\_64bits\_withSeed; the default SEED is 0
|  a | b, a\*
:  a, then b; a any number of times

Salts and offsets are added modulo 2^64. Each operation in a directory has a _sequence_ number; these start at 1, have no gaps,
and stay below 2^62. A field that is specified as zero has another value only if it is damaged, or a newer version wrote it.

A program refuses a newer format version than it knows, and exits with 2. Version numbers are never reused, and new fields are
added only at the end of msgpack arrays.

# DIRECTORIES

These files are in a member's _directory_ (*kv.toml*(5)):

[[ *File*
:[ *Contents*
|  node/reserve, node/reserve.new, node/N.reserve
:  Zeros or random bytes that reserve space for deletes and log segments on a full disk
|  node/LOCK, gossip/LOCK
:  Empty. A running daemon holds an exclusive *flock*(2) on it, and readers may take a shared one
|  node/meta.sqlite, gossip/meta.sqlite
:  *METADATA*
|  node/meta.sqlite-journal, gossip/...
:  SQLite's rollback journal, which is never removed. Its header is zeros unless a commit is unfinished
|  node/NNNNNN.log
:  A segment of the *COMMIT LOG*. A released segment keeps its name until it is reused
|  node/N.spare
:  Zeros for a future segment, possibly incomplete
|  node/NNNNNN.sst
:  An *SSTABLE*

NNNNNN is a decimal number, zero-padded to six digits. Segments and tables are numbered separately. At its start, kv-node removes
all spares, and all tables that the manifest does not list.

# METADATA

The metadata is a SQLite 3 database (journal\_mode PERSIST, synchronous FULL) with _application\_id_ 0x6b766d74 ("kvmt") and
_user\_version_ 1. You may read it while the daemon runs, but kv treats any write as damage. Each table's stored statement must
match one of these exactly, with one space in place of the line break:

```
CREATE TABLE "NAME"(key BLOB PRIMARY KEY NOT NULL, value BLOB NOT NULL,
                    checksum INTEGER NOT NULL) WITHOUT ROWID

CREATE TABLE kv_totals(id INTEGER PRIMARY KEY, sum INTEGER NOT NULL, row_count INTEGER NOT NULL)

checksum   hash(counted(NAME) counted(key) counted(value)), as a signed 64-bit integer
counted    u64 length, then the bytes
```

_kv\_totals_ has one row, with _id_ 0. It holds the sum of all other tables' checksums modulo 2^64, and the number of their rows.
Other tables and rows are absent until they are first written. Numbers in values are decimal unless stated otherwise.

[[ *Table*
:[ *Key*
:[ *Value*
|  identity
:  format
:  1
|  identity
:  daemon
:  _kv-node_ or _kv-gossip_
|  identity
:  member
:  the member's number
|  identity
:  store
:  a random 64-bit id of the directory, in hexadecimal without leading zeros. *kv-recover*(1) replaces a kv-gossip's along with
   the cluster's id
|  identity
:  cluster
:  the cluster's id, 32 hexadecimal digits
|  engine
:  format
:  1, or 2 once a row of _range\_drop_ has been written
|  engine
:  log\_secret
:  64 random bits, from which the log's salts are derived
|  engine
:  flushed
:  all operations up to this sequence are in SSTables
|  engine
:  durable
:  all operations up to this sequence were on disk, in the log or in tables. The row is not updated for every write
|  engine
:  clean
:  the last sequence at a clean stop, which was durable. The next write removes the row
|  engine
:  log\_cuts
:  where earlier starts found the log to end, as SEGMENT:OFFSET entries separated by one space. If durable records of the segment
   were damaged, _!_ and a sequence number follow. Each start reports the damage until _flushed_ exceeds that number
|  sstable
:  table number, 16 hexadecimal digits
:  *MANIFEST ROW*
|  range\_drop
:  sequence, 16 hexadecimal digits
:  varint version: 1, then the *KEY RANGE* of a drop that may still mask entries
|  incarnation
:  incarnation
:  64 random bits: the incarnation under which this node mints
|  incarnation
:  start\_number
:  how often the kv-node has started here
|  incarnation
:  judged\_start
:  the last start that had a verdict; written only by versions before 0.3.0
|  incarnation
:  clean\_at
:  only after a clean stop: the log's last sequence
|  own\_starts
:  lineage
:  msgpack: [base, judged, [number, name, ...]]. The directory continues every start up to _base_, and the listed ones (at most
   64, the current one last). A name is 64 random bits, or 0 for older versions. _judged_ is the last start with a verdict, or 0
|  registers
:  ceiling
:  microseconds since 1970, later than every ballot for a cp key that was promised or accepted here
|  map
:  newest
:  *THE CLUSTER MAP*
|  gossip
:  start
:  how often the kv-gossip has started here
|  gossip
:  map
:  the newest decided cluster map
|  gossip
:  acceptor
:  msgpack: [epoch, promised counter, its member, accepted counter, its member, map as bin, or nil]
|  gossip
:  capabilities
:  msgpack: [member, bits, ...], as each member last reported them. Only releases before 0.7.0 read it, and 0.8.0 does not write it
|  gossip
:  known\_members
:  msgpack: [member, ...] of all maps that this kv-gossip or its peers have had, from 0.5.0 on
|  history
:  epoch, 20 decimal digits
:  msgpack: [microseconds since 1970, reason as bin]. The last 256 epochs are kept
|  starts
:  member, 5 decimal digits
:  the last start of the member's kv-node, in msgpack: [incarnation, start number, [retired incarnation, ...], run, knew, behind,
   named]. _run_ is its name, and the last three are booleans. Older rows end after the third or sixth field
|  store\_starts
:  member, 5 decimal digits
:  the same for the member's kv-gossip

_gossip_, _history_, _starts_ and _store\_starts_ belong to kv-gossip. Both daemons have _identity_ and _own\_starts_, and the
other tables belong to kv-node.

A *MANIFEST ROW* describes one SSTable:

```
varint  version: 1 (2 must not be used again)
varint  number in the file's name
varint  level: 0 to 6
varint  bytes of the file
u64     salt
varint  entries
varint  removals among them
varint  bytes of all keys and values
varint  lowest sequence
varint  highest sequence
i64     created, microseconds since 1970
sized   first key
sized   last key
```

A *KEY RANGE* is two sized keys: the start (inclusive) and the end (exclusive; empty for no end).

Readers must ignore an entry that is *masked*: its key is in the range of a drop with a higher sequence, in the manifest or in the
log. A key's current entry is the unmasked one with the highest sequence, in the tables or the log. If that is a removal, the key
does not exist. The tables of a copied partition enter level 6 with sequence 0. Only the tables at level 0 may overlap each other.

# COMMIT LOG

A segment has 4 MiB, or more if one record needs it. The reserved segments for a full disk have 256 KiB. Synced records are
usually written as whole pages of 4,096 bytes, which rewrites earlier records unchanged and pads with zeros.

```
segment  := record* | zeros, or old data from an earlier use of the file
record   := header (40 bytes) | payload | zeros up to a multiple of 8 bytes

 0  u32  check: the low 32 bits of hash(bytes 4 to 39, salt + offset)
 4  u32  length of the payload
 8  u64  sequence of the first operation
16  u64  highest sequence that was known to be durable when the record was written
24  u32  operations
28  u8   kind: 1 the segment's header, 2 a batch, 3 the drop of a range (4 must not be used again)
29       3 zero bytes
32  u64  hash(payload, salt + offset)

salt     hash(segment's number as u64, log_secret)
offset   of the record in its segment
```

A record is valid only if its kind is 1 to 3 and its first sequence is not 0. Every record except the segment's header has at
least one operation. A record survives a crash completely or not at all, but the last one's padding may then hold old data. The
salt and offset in the checksums keep old data and values from being mistaken for records.

The first record is the segment's header. Its sequence is the first that the segment may hold, and all lower ones were durable
when it was written. Its payload is:

```
 0  u32  version: 2 (1: it has no drops)
 4  u32  flags: 1: the file is reused
 8  u64  number
16  u64  salt
24  u64  length of the segment
```

A range drop is one operation, which removes every key in the *KEY RANGE* that is its payload. A batch's payload is a series of
operations with consecutive sequences, possibly from several writes:

```
operation := 0 (u8) | sized key                   removes the key, or
             1 (u8) | sized key | sized value     puts the value
```

*Finding the end of the log.* Start at the newest segment whose header's sequence is at most _flushed_ + 1, and read the segments
in numerical order. If _log\_cuts_ has an offset for a segment, ignore everything from there on. The _known durable sequence_ is
the larger of _clean_ and _durable_.

A record that fails a check ends the segment, unless valid records with the same salt follow at offsets that are multiples of 8.
The records in that gap are *damaged*, and those after it still count, if any of these holds:

- A later record of the segment, or the header of the segment with the next number, shows that they were durable.
- The segment is the newest one or is in _log\_cuts_, and the known durable sequence shows that.
- The disk cannot read the bytes in the gap.

Otherwise the gap and the rest of the segment are a *torn tail*, which was never acknowledged and is ignored. kv-node does not
erase it, but records the end of the log in _log\_cuts_ before its first write.

Missing sequences are also damaged if a segment's header skips them, or if the log ends before the known durable sequence. In the
latter case, the next record gets a sequence above that one.

# SSTABLE

```
table    := section* | top index block | properties block | footer (80 bytes)
section  := data block* | section block

footer:
 0  u64 u64  top index block: offset, length of its payload
16  u64 u64  0 0
32  u64 u64  properties block
48  u64      salt of the table
56  u32      version: 3; 4 if data blocks are compressed by zstd
60  u32      0
64  u64      hash(bytes 0 to 63)
72  8 bytes  "kvtable1"
```

Blocks follow each other without gaps, from offset 0 to the footer. Each is stored as:

```
stored   := payload | trailer (16 bytes)

trailer:
 0  u8       compression of the payload: 0 none, 1 lz4 (a raw lz4 block), 2 zstd (a frame)
 1           3 zero bytes
 4  u32      length when not compressed
 8  u64      hash(payload and bytes 0 to 7 of the trailer, salt + offset of the block)
```

The index in a section block, and every other block, has the form _block_ when uncompressed:

```
section block := length of the filter (u32) | filter | index

block    := entry* | restart (u32)* | buckets | number of restarts + flags * 2^24 (u32)

entry    := shared (varint) | unshared (varint) | value length (varint)
            | sequence * 4 + kind (varint) | unshared bytes of the key | value
restart  := offset of an entry that shares nothing with the one before; the first is 0
buckets  := if flags = 1: bucket (u8)* | number of buckets (u16); if flags = 0: nothing
```

An entry's key is the first _shared_ bytes of the previous key, followed by the unshared bytes. Entries are sorted by ascending
key, then by descending sequence, and a key's versions may span blocks and sections. Kind 0 is a removal, and kind 1 is a value.

*Data blocks* hold the entries. Their buckets, which are absent with more than 254 restarts, locate a key's newest version:

```
key hash := hash(key, 0xb100f)
bucket   := number (low 32 bits of key hash) * (number of buckets) / 2^32
value    := 255: the bucket has no key; 254: it has keys of several restarts;
            otherwise the number of the restart at which to search for its keys
```

*The index* of a section has an entry for each data block, with the block's last key and sequence. Its value is the block's offset
and payload length (two varints). *The top index* has such an entry for each section block.

*The filter* of a section is a blocked Bloom filter of its keys:

```
 0  u8   kind: 1
 1  u8   probes, at most 16
 2  u16  0
 4  u32  lines
 8       lines of 64 bytes

line of a key    (high 32 bits of key hash) * lines / 2^32
bits of a key    x = low 32 bits of key hash; for each probe: the bit x / 2^23 of the line
                 (bit b is b mod 8 of byte b / 8), then x = x * 0x9e3779b9 modulo 2^32
```

If any of a key's bits is 0, the key is not in the section. Readers must ignore a filter of an unknown kind.

*The properties* are entries with sequence 0 and these keys. Numbers are decimal, and readers must skip unknown names.

[[ *Name*
:[ *Value*
|  checksum
:  _xxh3-64_
|  created\_us, entries, removals, raw\_bytes, first\_key, last\_key, sequence\_max, sequence\_min
:  as in the manifest row
|  index
:  _two-level_
|  large\_alone
:  values of at least this many bytes have their own data block; absent if they may share one

# KEYS AND VALUES OF A KV-NODE

Each key in a batch or table begins with a u8, its _space_:

[[ *Key*
:[ *Value*
|  0, be16 placement, be32 partition, be32 leaf
:  *MERKLE LEAF*: u64 sum, u16 number of keys (modulo 2^16). A leaf without keys has no row
|  0, be16 placement, be32 partition, 0xffffffff
:  u64, the leaf mark: the partition's leaves are complete, and match its data as of this sequence
|  0, be16 placement, be32 partition
:  empty: the leaf mark of the first release, valid until the next write to the partition removes it
|  1, be16 placement, be32 partition, be32 keyspace, the user's key
:  *STORED RECORD*: the member's own data
|  2, be16 placement, be32 partition, be32 keyspace, the user's key
:  *STORED HINT*: data that is kept for other members
|  3, be16 placement, be32 partition, be16 member
:  u64: a repair is owed to that member's replica. The number rises each time it becomes owed again
|  4, be16 placement, be32 partition
:  empty: the partition is refilling. A decimal epoch: the replica is in sync, but takes no part in cp rounds. When its row of the
   cluster map changes after this epoch, the value becomes 0, and it takes part again after one more comparison
|  4
:  empty: all replicas are refilling, and their partitions are not yet known
|  4, 1
:  empty: hints were lost, and the owed repairs that replace them are not yet recorded
|  5, be16 placement, be32 partition
:  u64: the last purge round that the replica has kept up with; absent for round 0

Leaves and their marks are written by flushes, not to the commit log. A partition's stored leaves are valid only if its mark
equals the last flushed sequence. Otherwise kv-node recomputes them from the data. A start that finds damage drops all of space 0.

*MERKLE LEAF*: a key's leaf number is the first 20 bits of its token, without the partition bits. The token is that of the whole
key, even with key groups. The sum adds, modulo 2^64, a _hash_ of four u64 for each key: its token, its keyspace, and the high and
low half of its record's digest (_digest\_of_ in libkv/model/record.h).

A *STORED RECORD* is a msgpack array:

```
[1, record, birth, incarnation, round]

birth        the birth mark, 0 to 2^48-1, under which this node mints for the record; nil: none
incarnation  of this node when it set that mark; 0 without one
round        0; in a hint, the lowest purge round of the records merged into it
```

In a record's dots, the highest 16 bits of an actor are a member number, and the rest are random. A record that a transaction has
locked has format 2, which clients never receive:

```
record     [2, kind, context, siblings, ballot, intent]
  intent   [client u64, number u64, primary bytes, others list of bytes,
            committed bool, change, began time, patience duration
            {, client u64, number u64 {, is_batch bool {, is_staged bool}}}]
             client, number     the id of the attempt
             others, committed  set only at the primary
             change             a sibling; nil at a key that is only read, and at the primary
                                unless that is staged and not committed
             is_staged          it may have been acknowledged if all its keys have their intents
             the second pair    put id of the transaction that continues this hold, or 0, 0
```

*STORED HINT*

```
u8      format: 1
be16    owners: members who have not acknowledged it yet
be16*   their numbers, ascending
        a stored record
```

# THE CLUSTER MAP

A cluster map is a msgpack array:

```
map        [format, cluster id (bin 16), epoch, partition bits, members, voters, placements,
            keyspaces, reason, clients, dropped keyspace ids, moves paused, revoked keys,
            release, downgrade]
             a revoked key: the last 8 bytes of the public key, as a big-endian u64
             release: the minor number of the release that all members have been seen to run;
             6 if it is absent
             downgrade: the epoch at which kv-member downgrade began
             format: 5 or 6, as described below; 1 to 4 are only read
             the last six: omitted from the end if empty, false or absent
member     [number, dc, rack, host, endpoints, weight, state, store id]
             endpoints: of kv-node, kv-gossip, kv-coordinator and kv-repair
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

Versions before 0.3.0 refuse cluster maps of format 2. Those before 0.4.0 refuse format 3 and records of format 2, and those
before 0.5.0 refuse format 4. Those before 0.7.0 refuse format 5, also in a backup. It adds the role _monitor_, an N above 7, a
target N below N, and the stages 3, 4 and 5 of a slot (with successor 0). Since 0.8.0, no map is written in an earlier format.

Versions before 0.8.0 refuse format 6, which adds a keyspace's _pending_ and flag 128, and a placement's _losses_. It is written while a
map has one of those. Members also use it if the release is 8 and there is a cp keyspace, because 0.7.0 would misread a staged intent. A
placement's _n origin_ and the map's _downgrade_ are also written in format 5, and 0.7.0 ignores them.

Since 0.7.0, a cluster map ends with the release that all members have been seen to run, and every cp keyspace has the flags 16
and 64. A kv-gossip sets them on a cp keyspace that lacks them.

# DUMP

*kv-dump*(1) writes a header and blocks, and nothing after the last block.

```
header    "kv-dump"  u8 10  u32 version: 1  u32 0  u64 check
  check     hash(the 16 bytes before it)

block     u32 length  u32 length check  body  u64 checksum
  length        of the body: 1 to 80 MiB and 256 KiB
  length check  the low 32 bits of hash(the four bytes of length, chain)
  checksum      hash(body, chain)
  chain         the previous block's checksum; for the first block, the header's check

body      u8 1, keys up to the body's end
          u8 2, varint keys, varint siblings: the last block, with the totals
          u8 3 in place of 2: the same, but the dump may lack acknowledged writes

key       sized key  varint siblings, at least 1  siblings
sibling   varint expiry  sized value
  expiry    microseconds since 1970; 0: never
```

Keys are sorted by their bytes, and siblings by their values' bytes and then their expiry.

# BACKUPS

Each backup of *kv-backup*(1) is a subdirectory. Its name has a serial number of at least six digits, one more than the highest in
the directory, and the time in UTC at which the backup began.

```
DIR/000012-20261226T020000Z/MANIFEST
                            cluster.map
                            NAME.dump      a keyspace that is saved in full; or:
                            NAME.base      a hard link to an earlier NAME.dump
                            NAME.I.delta   the changes since then, with I from 1
DIR/LOCK                                   kv-backup locks it with flock(2)
DIR/.kv-backup-partial/                    a backup being written or removed; readers ignore it
DIR/.kv-backup-leftover-N/                 removed files that were still open
```

_cluster.map_ is the encoded cluster map. Dumps, bases and deltas have the format in *DUMP*. A delta has version 2, and a key in
it with no siblings is deleted. For each key, the last file that has it counts.

_MANIFEST_ is text. Each line ends in a newline, and all numbers are decimal.

```
kv-backup VERSION     3 with "incomplete" lines, else 2 with deltas or "lacks" lines, else 1
time TIME             when the backup began, as in 2026-12-26T02:00:00.123456Z
map HASH              hash(the bytes of cluster.map)
keyspace NAME KEYS    for each saved keyspace, sorted by name; KEYS counts its keys
series ID rank RANK   ID: that of the newest backup in DIR, or random
                      RANK: TIME in microseconds, but above all ranks in DIR
file NAME FILE HASH   for each dump, base and delta of keyspace NAME, in order;
                      HASH is its last block's checksum, which covers the whole file
transactions NAME S   since 0.5.0, if it has transactions, as every cp keyspace has
                      since 0.7.0; S is whole or torn
incomplete NAME       since 0.7.0, if it may lack acknowledged writes
unchecked NAME        only by 0.7.0, if a coordinator of 0.6.0 could not check that
lacks NAME REASON     failed, dropped, excluded or unselected
check HASH            hash(all bytes before this line)
```

The newest backup has the highest rank. Version 0.3.0 reads only format 1, and neither writes nor reads _series_ and _file_ lines.
The rank of its backups is their time. Versions before 0.7.0 refuse format 3, and take a dump's block of type 3 for damage. In a
backup, only _MANIFEST_ marks a keyspace as incomplete.

# RECOVERY FILES

The files of *kv-recover*(1) are text. The first line is _kv-recover-state 1_ or _kv-recover-recovery 1_: the kind and the
version. The rest is base64 in lines of 76 characters; a byte order mark and extra white space are ignored. It encodes a msgpack
array, followed by its hash as a u64.

```
state     [member, endpoint, endpoint, endpoint, endpoint, store id, map, accepted map,
           accepted counter, its member, starts, has data, running]
  endpoint      from kv.toml: of kv-node, kv-gossip, kv-coordinator and kv-repair
  store id      of the kv-gossip's directory
  map           the newer one of the kv-gossip's and the kv-node's
  accepted map  the map that it last accepted as a voter; its ballot follows
  has data      false if the kv-node's directory is missing or new
  running       array of the members that answered at their addresses in the map

recovery  [old cluster, epoch, map, starts, stores]
  old cluster   its id, as 32 hexadecimal digits
  epoch         of the map that the plan started from; no member may have a newer one
  map           the new cluster map
  stores        [member, store id, ...] of the states in the plan

starts    array of [member, incarnation, start number, run, knew, behind, named,
                    [retired incarnation, ...]]
```

A map is a bin, which in a state is empty if there is none. The fields of a start are those of the table _starts_ in *METADATA*.

# REDIS VALUES

*kv-redis*(8) and *kv-import-redis*(1) keep each Redis key's name and expiry, and store its value in one of these forms:

```
string          its bytes, if they do not begin with the prefix
escaped string  prefix | "s" | its bytes, which begin with the prefix
hash            prefix | "h" | (sized field | sized value)*
set             header("u") | sized((sized member)*)
sorted set      header("z") | sized((score | sized member)*)
list            header("l") | sized((sized element)*)

header(letter)  prefix | "h" | sized(prefix | letter)
score           an IEEE 754 double, little-endian, and not NaN
prefix          the byte 0xff, then "kv-redis": 9 bytes
```

Collections have at least one element, and no member occurs twice. Set members are sorted by their bytes, and those of a sorted
set by score and then bytes. Hash fields are in insertion order.

A set, sorted set or list looks like a hash with one field, so that a gateway of 0.3.0 preserves it. It is read as a hash if it
has more fields or another letter, or if its elements break these rules. In a real hash, a field that consists of the prefix and
one more byte is therefore stored twice, first with an empty value; the last value counts. A gateway of 0.3.0 stores it once, so
such a hash may be read as one of these types.

A value that begins with the prefix is read as a plain string if fewer than two bytes follow, if the next byte is neither _s_ nor
_h_, or if its last field is incomplete. *kv-put*(1) does not escape values.

In a database that is declared a cache, an expiry whose fraction of a second is 0.999999 was not set by a client, and Redis
commands do not see it.

# EXAMPLE

This Python code reads a segment of the commit log:

```
import ctypes, struct
xxh = ctypes.CDLL("libxxhash.so.0").XXH3_64bits_withSeed
xxh.restype = ctypes.c_uint64
xxh.argtypes = [ctypes.c_char_p, ctypes.c_size_t, ctypes.c_uint64]

def hash64(data, seed=0):
    return xxh(data, len(data), seed % 2**64)

def records(segment, salt):
    """(offset, kind, first sequence, operations, payload) of each record before the first bad one."""
    offset = 0
    while offset + 40 <= len(segment):
        header = segment[offset:offset + 40]
        check, length, first, durable, count, kind, whole = struct.unpack("<IIQQIIQ", header)
        payload = segment[offset + 40:offset + 40 + length]
        if check != hash64(header[4:], salt + offset) % 2**32 or whole != hash64(payload, salt + offset):
            return
        yield offset, kind, first, count, payload
        offset += (40 + length + 7) // 8 * 8
```

This code reads a dump:

```
def varint(data, at):
    value = shift = 0
    while True:
        value |= (data[at] & 127) << shift
        at, shift = at + 1, shift + 7
        if data[at - 1] < 128:
            return value, at

def sized(data, at):
    length, at = varint(data, at)
    return data[at:at + length], at + length

def dumped(data):
    """(key, [(value, expiry)]) of each key; fails at what is damaged or cut."""
    chain = hash64(data[:16])
    assert data[:8] == b"kv-dump" + bytes([10]) and struct.unpack_from("<IIQ", data, 8) == (1, 0, chain)
    at, kind = 24, 1
    while kind == 1:
        length, check = struct.unpack_from("<II", data, at)
        assert check == hash64(data[at:at + 4], chain) % 2**32
        body = data[at + 8:at + 8 + length]
        chain = hash64(body, chain)
        assert struct.unpack_from("<Q", data, at + 8 + length)[0] == chain
        at, kind, field = at + length + 16, body[0], 1
        while kind == 1 and field < length:
            key, field = sized(body, field)
            count, field = varint(body, field)
            siblings = []
            for _ in range(count):
                expiry, field = varint(body, field)
                value, field = sized(body, field)
                siblings.append((value, expiry))
            yield key, siblings
    assert at == len(data)
```

# SEE ALSO

*kv-fsck*(1), *kv-sst*(1) and *kv-log*(1) check and show these files. See also *kv-node*(8), *kv-gossip*(8) and *kv-protocol*(7).
