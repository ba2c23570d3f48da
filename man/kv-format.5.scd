kv-format(5)

# NAME

kv-format - the formats of kv's files

# DESCRIPTION

This page describes the data directories of *kv-node*(8) and *kv-gossip*(8) in enough detail to read them with
another program. One of kv's tests does so from this page alone. It covers SSTables of versions 3 and 4. The C++ headers in libkv/storage, libkv/meta and
libkv/node/formats describe the same formats.

To check a directory for damage, use *kv-fsck*(1). To inspect single files, use *kv-sst*(1) and *kv-log*(1).

*DUMP* describes what *kv-dump*(1) writes, *BACKUPS* what *kv-backup*(1) writes, and *RECOVERY FILES* what *kv-recover*(1) writes.
*REDIS VALUES* describes the values that *kv-redis*(8) stores.

# CONVENTIONS

[[ *Notation*
:[ *Meaning*
|  u8 u16 u32 u64 i64
:  integers of that many bits, little-endian
|  be16 be32
:  unsigned integers, big-endian, so that keys sort in numeric order
|  varint
:  unsigned LEB128: seven bits a byte, the lowest first; the highest bit says that more follow
|  sized
:  a varint length, then that many bytes
|  decimal
:  a number as ASCII digits
|  hash(BYTES, SEED)
:  XXH3-64 with a seed, as computed by xxHash's XXH3\_64bits\_withSeed. The default SEED is 0
|  a | b, a\*
:  a, then b; a any number of times

Salts and offsets are added modulo 2^64. Each operation in a directory has a _sequence_ number. These numbers start at 1, have no
gaps, and stay below 2^62. If a field that is specified as zero has another value, it is damaged or a newer version wrote it.

Formats have version numbers. A program refuses a version that is newer than it knows, and exits with 2.
A number is never reused with another meaning, and new fields are only added at the end of msgpack arrays.

# DIRECTORIES

A member's _directory_ (*kv.toml*(5)) has a subdirectory for each daemon that stores data.

[[ *File*
:[ *What it is*
|  node/reserve
:  Zeros: disk space for deletes on a full disk
|  node/N.reserve, node/reserve.new
:  Zeros: a short segment that the *COMMIT LOG* uses if the disk is full, and one that is being created
|  node/LOCK, gossip/LOCK
:  Empty. A running daemon holds an exclusive *flock*(2) on it. Programs that only read may take a shared lock
|  node/meta.sqlite, gossip/meta.sqlite
:  *METADATA*
|  node/meta.sqlite-journal, gossip/...
:  SQLite's rollback journal. It is never removed. Its header is zeros, except during a commit or after a crash in one
|  node/NNNNNN.log
:  A segment of the *COMMIT LOG*, or a released segment, which keeps its name until it is reused
|  node/N.spare
:  Zeros: a file that is prepared as a future segment. It may be incomplete
|  node/NNNNNN.sst
:  An *SSTABLE*

NNNNNN is a decimal number, padded with zeros to six digits. Segments and tables are numbered separately. At its
start, kv-node removes all spares, and all tables that the manifest does not list.

Caches and the inner nodes of Merkle trees are not stored. kv-node rebuilds them after each start.

# METADATA

The metadata is a SQLite 3 database in rollback mode (journal\_mode PERSIST, synchronous FULL). Its _application\_id_ is
0x6b766d74 ("kvmt"), and its _user\_version_ is 1. SQLite stores the statement that created each table. kv treats the file as damaged unless that is exactly
the text below, on one line, with one space in place of each line break. Every table except *kv_totals* has this form:

```
CREATE TABLE "NAME"(key BLOB PRIMARY KEY NOT NULL, value BLOB NOT NULL,
                    checksum INTEGER NOT NULL) WITHOUT ROWID

checksum   hash(counted(NAME) counted(key) counted(value)), as a signed 64-bit integer
counted    u64 length, then the bytes
```

The remaining table is:

```
CREATE TABLE kv_totals(id INTEGER PRIMARY KEY, sum INTEGER NOT NULL, row_count INTEGER NOT NULL)
```

It has one row, with _id_ 0, which holds the sum of the checksums in all other tables modulo 2^64, and the number of their rows. Each
transaction that changes those rows updates it. You may read the file with *sqlite3*(1) while the daemon
runs. Never write to it: kv treats that as damage.

Numbers in values are decimal unless stated otherwise. A row is absent until it first gets a value.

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
:  64 bits in hexadecimal without leading zeros, chosen at random when the directory was created. *kv-recover*(1) replaces a kv-gossip's when it gives the cluster a new id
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
:  all operations up to this sequence were on disk, in the log or in tables. It is updated with each change of the manifest, before the first write
   after a start, and when a start is renewed (*kv-node*(8))
|  engine
:  clean
:  the last sequence at a clean stop, which was durable. The next write removes the row
|  engine
:  log\_cuts
:  where earlier starts found the log to end, as SEGMENT:OFFSET for each segment, separated by one space. If durable records of the segment were damaged,
   _!_ and the value of _flushed_ at that time follow. Each start reports that damage again until _flushed_ rises
|  sstable
:  table number, 16 hexadecimal digits
:  *MANIFEST ROW*
|  range\_drop
:  sequence, 16 hexadecimal digits
:  varint version: 1, then a *KEY RANGE*. The row is a range drop that may still mask entries in a table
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
:  msgpack: [base, judged, [number, name, ...]]. The directory continues every start up to the number _base_, and the
   listed ones (at most 64, the present one last). A name is 64 random bits; 0 stands for the starts of older versions. _judged_ is the number of the last start that had
   a verdict, or 0
|  registers
:  ceiling
:  microseconds since 1970: every ballot for a linearizable key that was promised or accepted here has an earlier time
|  map
:  newest
:  a cluster map: *kv-protocol*(7). While a keyspace's N is being raised, it also has the target N, replica counts, R and W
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
:  msgpack: [member, bits, ...], the capabilities that each member last reported (*kv-protocol*(7))
|  history
:  epoch, 20 decimal digits
:  msgpack: [microseconds since 1970, reason as bin]. The last 256 epochs are kept
|  starts
:  member, 5 decimal digits
:  msgpack: [incarnation, start number, [retired incarnation, ...], run, knew, behind, named]. The last three are booleans. Older
   rows end after the third or the sixth field. This is the last start of the member's kv-node; _run_ is its name
|  store\_starts
:  member, 5 decimal digits
:  the same for the member's kv-gossip

The tables _engine_, _sstable_, _range\_drop_, _incarnation_, _registers_ and _map_ belong to kv-node. The tables _gossip_, _history_, _starts_ and
_store\_starts_ belong to kv-gossip. Both have _identity_ and _own\_starts_. A table is created when its first row is written.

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

A *KEY RANGE* includes _from_ and excludes _to_:

```
sized   from
sized   to; empty: there is no end
```

An entry of a table is *masked* if its key is in the range of a drop, and its sequence is lower than the drop's. The drop may be in the
manifest or in the log. Readers must ignore masked entries.

The current entry of a key is the unmasked one with the highest sequence, in the tables or in the log. If that is
a removal, the key does not exist. The tables of a copied partition enter level 6 with sequence 0, so all other entries take precedence.
Tables at level 0 may overlap. At every other level, the key ranges of the tables are disjoint.

# COMMIT LOG

A segment is 4 MiB long, or longer if one record needs that. The reserved segments for a full disk have 256 KiB. If writes are synced often, a new segment is
first filled with zeros, so that later syncs need not write file metadata. Otherwise its space is only allocated, and reads as zeros. A
reused segment keeps its old data until that is overwritten. Synced records are usually written as whole pages of 4,096 bytes:
the earlier records in the first page are written again unchanged, and zeros fill the last page.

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

A record is valid only if its kind is 1 to 3 and its first sequence is not 0. Every record except the segment's header has at least one operation.
After a crash, the padding of the last complete record may hold old data instead of zeros.

Both checksums depend on the salt and the offset. So neither old data in a reused segment nor a value that looks like a record is mistaken for one.

The first record, at offset 0, is the segment's header. Its sequence is the first that
the segment may hold, and all lower sequences were durable when the segment was started. Its payload is:

```
 0  u32  version: 2 (1: it has no drops)
 4  u32  flags: 1: the file is reused
 8  u64  number
16  u64  salt
24  u64  length of the segment
```

The payload of a batch is its operations, which have consecutive sequences. Small batches that were written
together may share a record, and a reader cannot tell them apart. A record survives a crash completely or not at all.

```
operation := 0 (u8) | sized key                   removes the key, or
             1 (u8) | sized key | sized value     puts the value
```

A range drop is one operation. Its payload is a *KEY RANGE*, and it removes every key in that range.

*Finding the end of the log.* Read the segments in the order of their numbers, and their records in order. Operations up to _flushed_ are
already in tables, so start at the newest segment whose header's sequence is at most _flushed_ + 1, and ignore older segments.
If _log\_cuts_ has an offset for a segment, ignore everything from that offset on. Below, the _known durable sequence_ is the larger of _clean_ and _durable_.

A record that fails a check ends the segment, unless valid records with the same salt follow it, at offsets that are multiples of 8. In that case there is a gap
in the sequences. The missing records are *damaged*, and the records after them still count, if any of these holds:

- A later record of the segment shows that they were durable.
- The header of the segment with the next number shows that.
- The segment is the newest one or is in _log\_cuts_, and the known durable sequence shows that.
- The disk cannot read the bytes in the gap.

Otherwise the gap and the rest of the segment are a *torn tail*, which was never acknowledged and is ignored. A start does not erase a torn tail. Before its first
write, it records the end of the log in _log\_cuts_.

Records also count as damaged in two other cases:

- A segment's header has a higher sequence than expected. An earlier segment or its end is missing, and all sequences in between are damaged.
- The log ends before the known durable sequence. All sequences up to that one are damaged, and the next record gets a higher one.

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

An uncompressed section block has this form:

```
section block := length of the filter (u32) | filter | index
```

An index, and every other uncompressed block, has this form:

```
block    := entry* | restart (u32)* | buckets | number of restarts + flags * 2^24 (u32)

entry    := shared (varint) | unshared (varint) | value length (varint)
            | sequence * 4 + kind (varint) | unshared bytes of the key | value
restart  := offset of an entry that shares nothing with the one before; the first is 0
buckets  := if flags = 1: bucket (u8)* | number of buckets (u16); if flags = 0: nothing
```

An entry's key is the first _shared_ bytes of the previous key, followed by the unshared bytes. Entries are sorted by ascending key, and
then by descending sequence. Kind 0 is a removal, and kind 1 is a value. A block with more than 254
restarts has no buckets.

*Data blocks* hold the entries. The buckets are a hash index that locates the newest version of a key in the block:

```
key hash := hash(key, 0xb100f)
bucket   := number (low 32 bits of key hash) * (number of buckets) / 2^32
value    := 255: the bucket has no key; 254: it has keys of several restarts;
            otherwise the number of the restart at which to search for its keys
```

*The index* of a section has one entry for each data block. The entry has the block's last key and sequence, and its
value is the block's offset and payload length (two varints). *The top index* has such an entry for each section
block, with the last key and sequence of the section. The versions of a key may span several blocks and
sections.

*The filter* of a section is a Bloom filter of its keys. All bits of one key are in the same line of 64 bytes:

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

*The properties* are entries with sequence 0, whose keys are the names below. Readers must skip unknown names. Numbers are
decimal.

[[ *Name*
:[ *Value*
|  checksum
:  _xxh3-64_
|  created\_us
:  microseconds since 1970
|  entries, removals, raw\_bytes
:  as in the manifest row
|  first\_key, last\_key
:  as in the manifest row
|  index
:  _two-level_
|  large\_alone
:  a value of at least this many bytes has its own data block. Without this property, it may share a block with smaller values
|  sequence\_max, sequence\_min
:  as in the manifest row

# KEYS AND VALUES OF A KV-NODE

Each key in a batch or table begins with a u8, its _space_, which says what kind of row it is:

[[ *Key*
:[ *Value*
|  0, be16 placement, be32 partition, be32 leaf
:  *MERKLE LEAF*: u64 sum, u16 number of keys (modulo 2^16). A leaf without keys has no row
|  0, be16 placement, be32 partition, 0xffffffff
:  u64, the leaf mark: the partition's leaves are complete, and match its data as of this sequence
|  0, be16 placement, be32 partition
:  empty: the leaf mark of the first release. It remains until the partition is next written
|  1, be16 placement, be32 partition, be32 keyspace, the user's key
:  *STORED RECORD*: the member's own data
|  2, be16 placement, be32 partition, be32 keyspace, the user's key
:  *STORED HINT*: data that is kept for other members
|  3, be16 placement, be32 partition, be16 member
:  u64 mark: a repair is owed to that member's replica. The mark rises each time the repair becomes owed again
|  4, be16 placement, be32 partition
:  empty: the partition is refilling. A decimal epoch: the replica is in sync, but takes no part in rounds for linearizable keys.
   When its row of the cluster map changes after this epoch, the value becomes 0, and the replica takes part again after one more comparison
|  4
:  empty: all replicas are refilling, but their partitions have not yet been determined from the cluster map
|  4, 1
:  empty: hints were lost, and the owed repairs that replace them are not yet recorded
|  5, be16 placement, be32 partition
:  u64: the last purge round that the replica has kept up with. There is no row for round 0

Leaves are not written to the commit log. Each flush writes the leaves that have changed since the previous flush, and the leaf marks. It skips a
partition whose Merkle tree is not ready, and writes no marks if a full disk forced it to leave out values. If a partition's mark equals the last flushed
sequence, a start uses the stored leaves and applies the newer writes from the log. Otherwise it computes the leaves from
the partition's data. A start that finds damage drops all of space 0. The first release wrote a leaf with each record, so its mark is valid until the first write
to the partition removes it.

*kv-protocol*(7), THE CLUSTER MAP, explains how a user's key is assigned to a partition.

A cluster map has format 1, or format 2 while a keyspace has key groups. That applies to the maps in the metadata, in backups and in the files of
*kv-recover*(1). Versions before 0.3.0 refuse format 2, because they would look for the keys in the wrong partitions. The map returns to format 1
when the last such keyspace is dropped. The map has format 3 while a keyspace has transactions. A record has format 2 while it has an intent. Versions
before 0.4.0 refuse both. The map has format 4 while a keyspace has large transactions, whose intents can list more than 127 other keys. Versions before 0.5.0 refuse it.

*MERKLE LEAF*: the first 20 bits of a key's token select its leaf. The leaf's number consists of those that follow the
partition bits. The sum adds one _hash_ for each key, modulo 2^64. That hash covers
four u64: the key's token, its keyspace, and the high and the low half of its record's digest
(*kv-protocol*(7)). The token is that of the whole key, also with key groups, so a large group spreads over all leaves.

A *STORED RECORD* is a msgpack array. *kv-protocol*(7) defines _record_.

```
[1, record, birth, incarnation, round]

birth        the birth mark, 0 to 2^48-1, under which this node mints for the record; nil: none
incarnation  of this node when it set that mark; 0 without one
round        0; in a hint, the lowest purge round of the records merged into it
```

*STORED HINT*

```
u8      format: 1
be16    owners: members who have not acknowledged it yet
be16*   their numbers, ascending
        a stored record
```

# DUMP

*kv-dump*(1) writes a header and blocks. Nothing follows the last block.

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

key       sized key  varint siblings, at least 1  siblings
sibling   varint expiry  sized value
  expiry    microseconds since 1970-01-01T00:00:00Z; 0: it does not expire
```

Keys are in the order of their bytes. The siblings of a key are in the order of their values' bytes, then of
their expiry. Each checksum is the seed of the next, so a missing or misplaced block fails its check.

# BACKUPS

*kv-backup*(1) makes one subdirectory for each backup. Its name is a serial number of at least six digits, a hyphen, and the time in UTC at which the
backup began. The number is one more than the highest in the directory.

```
DIR/000012-20261226T020000Z/MANIFEST
                            cluster.map
                            NAME.dump      a keyspace that is saved in full; or:
                            NAME.base      a hard link to an earlier NAME.dump
                            NAME.I.delta   the changes since then, with I from 1
DIR/LOCK                                   kv-backup locks it with flock(2)
DIR/.kv-backup-partial/                    a backup that is being written or removed
DIR/.kv-backup-leftover-N/                 removed files that were still open
```

_cluster.map_ is the encoded cluster map (*kv-protocol*(7)), which has the keyspaces' settings and the access list. _NAME.dump_ and _NAME.base_ have the
format in *DUMP*. A delta has that format too, but its version is 2, and a key in it with no siblings is deleted. For each key, the last file that has it counts. A backup is written and synced in _.kv-backup-partial_, and then renamed. Readers ignore _.kv-backup-partial_.

_MANIFEST_ is text. Each line ends in a newline, and all numbers are decimal.

```
kv-backup VERSION     2 if there are deltas or "lacks" lines, otherwise 1
time TIME             when the backup began, as in 2026-12-26T02:00:00.123456Z
map HASH              hash(the bytes of cluster.map)
keyspace NAME KEYS    for each saved keyspace, sorted by name; KEYS counts its keys
series ID rank RANK   ID: that of the newest backup in DIR, or random
                      RANK: TIME in microseconds, but above all ranks in DIR
file NAME FILE HASH   for each dump, base and delta of keyspace NAME, in order;
                      HASH is its last block's checksum, which covers the whole file
transactions NAME S   since 0.5.0, if it has transactions; S is whole or torn
lacks NAME REASON     failed, dropped, excluded or unselected
check HASH            hash(all bytes before this line)
```

The newest backup has the highest rank. Version 0.3.0 reads only format 1. It neither writes nor reads the _series_ and _file_ lines, and the
rank of its backups is their time.

# RECOVERY FILES

A member's state and a recovery (*kv-recover*(1)) are text. The first line has the kind, _kv-recover-state_ or
_kv-recover-recovery_, a space, and the version, 1. The rest is base64 in lines of 76 characters. A reader ignores a byte order mark
and extra white space. The decoded bytes are a msgpack array, followed by its hash as a u64.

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

A map is a bin with a cluster map (*kv-protocol*(7)); in a state, an empty bin means that there is none. The fields of a start are
those of the table _starts_ in *METADATA*.

# REDIS VALUES

*kv-redis*(8) and *kv-import-redis*(1) store each Redis key under the same key in kv, and its expiry as the value's expiry. The value has one
of these forms:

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

UTF-8 never contains the byte 0xff, so text is always stored unchanged. Hashes, sets, sorted sets and lists have at least one element. The members of a set are in
ascending order of their bytes. Those of a sorted set ascend by score, and then by bytes. No member occurs twice. The fields of a hash are in the order in which
they were added. For example, _HSET cart apples 3_ stores the prefix, _h_, the byte 6, _apples_, the byte 1, and _3_.
_SADD tags red_ stores the prefix, _h_, the byte 10, the prefix, _u_, the bytes 4 and 3, and _red_.

A set, sorted set or list has the form of a hash with one field, so that a gateway of 0.3.0 preserves it. It is read as a hash if it has more fields or
another letter, or if its elements break these rules. A real hash must not be taken for one of these types, so a field that consists of the prefix and one more byte
is stored twice, first with an empty value. The last value of a field counts. A gateway of 0.3.0 stores it once, so a hash that it has written in
exactly the form of one of these types is read as that type.

A value that begins with the prefix is read as a plain string if fewer than two bytes follow the prefix, if the next byte is neither _s_ nor _h_, or if
its last field is incomplete. *kv-put*(1) does not escape what it stores.

In a database that is declared a cache, an expiry whose fraction of a second is 0.999999 was not set by a client. Redis commands do not see it.

# EXAMPLE

This Python code reads a segment of the commit log. It uses XXH3 from the xxHash C library:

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

This code reads a dump, with the same hash function:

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

*kv-node*(8), *kv-gossip*(8), *kv-fsck*(1), *kv-sst*(1), *kv-log*(1), *kv-dump*(1), *kv-recover*(1), *kv-redis*(8), *kv-protocol*(7), *kv.toml*(5)
