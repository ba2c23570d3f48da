kv-format(5)

# NAME

kv-format - every byte that kv keeps on disk

# DESCRIPTION

What stands in the data directories of *kv-node*(8) and *kv-gossip*(8), exactly enough to read them with
another program; one of kv's tests does so by this page alone (of SSTables: versions 3 and 4). The same is
written, for readers of C++, at the head of the files that write it: in libkv/storage, libkv/meta and
libkv/node/formats.

*kv-fsck*(1) verifies it, but for what its page excepts; *kv-sst*(1) and *kv-log*(1) show single files.

*DUMP* describes what *kv-dump*(1) writes, *BACKUPS* what *kv-backup*(1) writes, and *RECOVERY FILES* what *kv-recover*(1) writes.
*REDIS VALUES* describes the values that *kv-redis*(8) stores.

# CONVENTIONS

[[ *Written*
:[ *Meaning*
|  u8 u16 u32 u64 i64
:  integers of so many bits, little-endian
|  be16 be32
:  unsigned integers, big-endian: in keys, so that their order is that of the numbers
|  varint
:  unsigned LEB128: seven bits a byte, the lowest first; the highest bit says that more follow
|  sized
:  a varint, then so many bytes
|  decimal
:  a number as ASCII digits
|  hash(BYTES, SEED)
:  XXH3-64 with a seed, as XXH3\_64bits\_withSeed of xxHash gives it. Without SEED: 0
|  a | b, a\*
:  a, then b; a any number of times

Additions of salts and offsets are modulo 2^64. A _sequence_ counts the operations of a directory, from 1,
without gaps, below 2^62. What is not zero where zero is written is a newer version's, or damage.

Formats have version numbers. A program that meets a greater one than it knows refuses it with exit code 2.
Numbers never get a second meaning; fields are only added at the end of msgpack arrays.

# DIRECTORIES

A member's _directory_ (*kv.toml*(5)) has one directory for each daemon that keeps something.

[[ *File*
:[ *What it is*
|  node/reserve
:  zeros: room for deletes on a full disk
|  node/N.reserve, node/reserve.new
:  Zeros: a short segment that the *COMMIT LOG* uses if the disk is full, and one that is being made
|  node/LOCK, gossip/LOCK
:  Empty. The daemon holds it by *flock*(2), exclusively, while it runs; who only reads may hold it shared
|  node/meta.sqlite, gossip/meta.sqlite
:  *METADATA*
|  node/meta.sqlite-journal, gossip/...
:  SQLite's rollback journal. It stays; its header is zeros but during a commit and after a crash in one
|  node/NNNNNN.log
:  A segment of the *COMMIT LOG*, or one that was released and waits for its next life under its old name
|  node/N.spare
:  Zeros (or a part of them) for a segment to come
|  node/NNNNNN.sst
:  An *SSTABLE*

NNNNNN is a decimal number, with zeros before it up to six digits. Logs and tables are counted apart. A
table that the manifest does not name is a leftover, and so is every spare at a start; both are removed.

Caches are not on disk, nor are the upper nodes of Merkle trees: a start makes them anew.

# METADATA

A SQLite 3 database, in rollback mode (journal\_mode PERSIST, synchronous FULL). _application\_id_ is
0x6b766d74 ("kvmt"), _user\_version_ 1. SQLite keeps the text that made a table, and kv takes any other text
for damage: that below, in one line, with one space at each break. Every table but *kv_totals* is

```
CREATE TABLE "NAME"(key BLOB PRIMARY KEY NOT NULL, value BLOB NOT NULL,
                    checksum INTEGER NOT NULL) WITHOUT ROWID

checksum   hash(counted(NAME) counted(key) counted(value)), as a signed 64-bit integer
counted    u64 length, then the bytes
```

and there is

```
CREATE TABLE kv_totals(id INTEGER PRIMARY KEY, sum INTEGER NOT NULL, row_count INTEGER NOT NULL)
```

with one row of _id_ 0: the sum of all other tables' checksums modulo 2^64, and the number of their rows. It
is changed in the transaction that changes them. The file may be read with *sqlite3*(1) while the daemon
runs; to write into it by other means than kv is to damage it.

Numbers in values are decimal unless another form is named. A row that is not there has no value yet.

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
:  64 bits in hexadecimal without leading zeros, drawn when the directory was made. *kv-recover*(1) replaces a kv-gossip's when it gives the cluster a new id
|  identity
:  cluster
:  the cluster's id, 32 hexadecimal digits
|  engine
:  format
:  1; 2 from the first row of _range\_drop_ on
|  engine
:  log\_secret
:  64 random bits, from which the log's salts are made
|  engine
:  flushed
:  all up to this sequence is in SSTables
|  engine
:  durable
:  up to here all was on the disk, in the log or in tables, at the last change of the manifest, or at the last start or renewal of a start that wrote
|  engine
:  clean
:  from a clean stop until the next write: the last sequence, which was durable
|  engine
:  log\_cuts
:  where starts that wrote had found the log to end: SEGMENT:OFFSET for each segment, one blank between. Durable records of it were damaged where _!_ and _flushed_ as of then follow: each start tells so until more is flushed
|  sstable
:  table number, 16 hexadecimal digits
:  *MANIFEST ROW*
|  range\_drop
:  sequence, 16 hexadecimal digits
:  varint version: 1, then a *KEY RANGE*: a drop that may mask something in a table
|  incarnation
:  incarnation
:  64 random bits: under which this node mints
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
:  a cluster map: *kv-protocol*(7). While N rises, it has the target N, counts, R and W, too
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
:  msgpack: [microseconds since 1970, reason as bin]; of the last 256 epochs
|  starts
:  member, 5 decimal digits
:  msgpack: [incarnation, start number, [retired incarnation, ...], run, knew, behind, named], the last three booleans; older
   rows end behind the third or the sixth. This is the last start of the member's kv-node; _run_ is its name
|  store\_starts
:  member, 5 decimal digits
:  the same for the member's kv-gossip

The tables _engine_, _sstable_, _range\_drop_, _incarnation_, _registers_ and _map_ are kv-node's, _gossip_, _history_, _starts_ and
_store\_starts_ kv-gossip's. Both have _own\_starts_. A table is made with its first row.

*MANIFEST ROW*: what is known of a table.

```
varint  version: 1 (2 must not be used again)
varint  number: of the file's name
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

*KEY RANGE*: _from_ up to, and without, _to_.

```
sized   from
sized   to; empty: there is no end
```

An entry of a table is *masked*, as if it were not there, if its key is in the range of a drop, of the
manifest or of the log, and its sequence is below that of the drop.

Of all entries of a key, in tables and in the log, the one with the highest sequence counts that is not masked;
a removal says that there is no such key. The tables of a copied partition enter level 6 with sequence 0, beneath everything else.
At level 0 tables may overlap; at every other level no two tables
have a key in common.

# COMMIT LOG

A segment is 4 MiB long, or longer if one record needs it. A fresh one is written through with zeros where many
writes are synced, so that a sync writes data alone; else it only gets its room, which reads as zeros. One
that was used before keeps its earlier life. Synced records are mostly written by whole pages of 4,096 bytes:
what stands in their first page already again, zeros behind the last.

```
segment  := record* | what an earlier life, or the filling with zeros, left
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

The header alone has no operations, and no other kind than 1 to 3 and no first sequence of 0 is valid. Behind the
last whole record a crash may have left an earlier life's bytes in the place of the padding.

So neither an earlier life of the segment nor a value that looks like a record passes for one.

The first record, at offset 0, is the segment's header. It has no operations; its sequence is the first that
the segment may hold, and everything below that was durable when the segment was begun. Its payload:

```
 0  u32  version: 2 (1: it has no drops)
 4  u32  flags: 1: the file had an earlier life
 8  u64  number
16  u64  salt
24  u64  length of the segment
```

The payload of a batch is its operations, which are numbered one by one. Small batches that were written
together may share a record: whoever reads cannot tell, and after a crash all of a record is there or none.

```
operation := 0 (u8) | sized key                   removes the key, or
             1 (u8) | sized key | sized value     puts the value
```

The drop of a range is one operation, and its payload a *KEY RANGE*: every key in it is removed.

*Where it ends.* Segments are read in the order of their numbers, records one behind the other. Reading may
begin at the newest segment whose header's sequence is at most _flushed_ + 1: nothing counts in those before it.
Of a segment that _log\_cuts_ names nothing counts from its offset on. A record that fails a check ends the
segment, unless valid records of the same salt follow it (at a multiple of
8). Then sequences are missing between. They are *damaged*, and what follows counts, if one of those records says
that they had been durable, or the header of the segment of the next number does, or, of the newest segment and of
those that were cut, the larger of _clean_ and _durable_; or if the disk does not give what stands between. Else all
that is missing, and all that follows in the segment, counts for nothing: a *torn tail*, which was never
acknowledged. A start that finds one changes no segment; before it writes anything it notes in _log\_cuts_ where the
newest one ends. A header whose sequence
is above the one that is expected makes all between damaged: a segment is gone, or its end. Where the log ends
before the larger of _clean_ and _durable_, all up to that is damaged, and the next record has a sequence above
it. What is up to _flushed_ is in tables already.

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

Blocks lie one behind the other from offset 0 to the footer. Each is stored so:

```
stored   := payload | trailer (16 bytes)

trailer:
 0  u8       compression of the payload: 0 none, 1 lz4 (a raw lz4 block), 2 zstd (a frame)
 1           3 zero bytes
 4  u32      length when not compressed
 8  u64      hash(payload and bytes 0 to 7 of the trailer, salt + offset of the block)
```

A section block, when not compressed, is

```
section block := length of the filter (u32) | filter | index
```

An index, and every other block, is, when not compressed,

```
block    := entry* | restart (u32)* | buckets | number of restarts + flags * 2^24 (u32)

entry    := shared (varint) | unshared (varint) | value length (varint)
            | sequence * 4 + kind (varint) | unshared bytes of the key | value
restart  := offset of an entry that shares nothing with the one before; the first is 0
buckets  := if flags = 1: bucket (u8)* | number of buckets (u16); if flags = 0: nothing
```

The key is the first _shared_ bytes of the entry's before, then the unshared bytes. Entries ascend by key,
those of one key from the highest sequence down. Kind 0 is a removal, 1 a value. A block of more than 254
restarts has no buckets.

*Data blocks* hold the entries. A bucket says where the newest version of a key stands in the block:

```
key hash := hash(key, 0xb100f)
bucket   := number (low 32 bits of key hash) * (number of buckets) / 2^32
value    := 255: no key of this block falls here; 254: keys of several restarts do;
            else the number of the restart at or behind which the keys of this bucket stand
```

*The index* of a section has one entry for each of its data blocks: the block's last key and sequence, and as
value its offset and the length of its payload (two varints). *The top index* has the same of each section
block, with the last key and sequence of the section. The versions of a key may lie in several blocks and
sections.

*The filter* of a section is a Bloom filter of its keys, whose bits of one key all lie in one line of 64 bytes:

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

A key one of whose bits is 0 is not in the section. A filter of another kind says nothing.

*The properties* are entries of sequence 0, with a name as key; unknown ones are passed over. Numbers are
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
:  a value of so many bytes has a data block to itself; missing: it may share one with smaller ones
|  sequence\_max, sequence\_min
:  as in the manifest row

# KEYS AND VALUES OF A KV-NODE

The keys in batches and tables begin with a space:

[[ *Key*
:[ *Value*
|  0, be16 placement, be32 partition, be32 leaf
:  *MERKLE LEAF*: u64 sum, u16 of how many keys (modulo 2^16). Not there: of none
|  0, be16 placement, be32 partition, 0xffffffff
:  u64, the mark: the partition's leaves are all there, and are those of its data as of this sequence
|  0, be16 placement, be32 partition
:  empty: the first release's mark, where nothing has been written since
|  1, be16 placement, be32 partition, be32 keyspace, the user's key
:  *STORED RECORD*: the member's own data
|  2, be16 placement, be32 partition, be32 keyspace, the user's key
:  *STORED HINT*: kept for others
|  3, be16 placement, be32 partition, be16 member
:  u64 mark: a repair is owed to the member's copy of the partition. A mark rises when it is owed anew
|  4, be16 placement, be32 partition
:  empty: the partition is refilling. A decimal number: it is level, and takes part in rounds for linearizable keys again
   once its row of the cluster map has changed after this epoch
|  4
:  empty: everything is refilling, and it is not yet known which partitions that is
|  4, 1
:  empty: hints were lost, and the repairs for them are not yet owed
|  5, be16 placement, be32 partition
:  u64: the purge round up to which the copy has kept up, if not 0

Rows of leaves are in no batch. Each flush writes those that have changed since the last one, and the marks: but none of a
partition whose tree is not ready yet, and none where a full disk made it leave out values. A start
believes them if the mark names the last sequence that was flushed, and adds what the log has besides; else it reads
the partition's data. The first release wrote the row of a leaf with each record: its mark goes with the first write
to the partition. A start that finds damage drops the whole space.

The space is a u8. The partition of a user's key: *kv-protocol*(7), THE CLUSTER MAP.

A cluster map has format 1, or format 2 while a keyspace has key groups. That applies to the maps in the metadata, in backups and in the files of
*kv-recover*(1). Versions before 0.3.0 refuse format 2, because they would look for the keys in the wrong partitions. The map returns to format 1
when the last such keyspace is dropped. The map has format 3 while a keyspace has transactions. A record has format 2 while it has an intent. Versions
before 0.4.0 refuse both.

*MERKLE LEAF*: the keys of a partition fall into leaves by the bits of their token that follow the
partition's, so many that partition and leaf together have 20. The sum, modulo 2^64, is that of _hash_ over
four u64 for each key: its token, its keyspace, and the high and the low half of its record's digest
(*kv-protocol*(7)). The token is that of the whole key, also with key groups, so a large group spreads over all leaves.

*STORED RECORD*, in msgpack, where _record_ is that of *kv-protocol*(7):

```
[1, record, birth, incarnation, round]

birth        the birth mark, 0 to 2^48-1, under which this node mints for the record; nil: none
incarnation  of this node when it set that mark; 0 without one
round        0; in a hint the lowest purge round of what it was merged from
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
  chain         the checksum of the block before; of the first block, the header's check

body      u8 1, keys up to the body's end
          u8 2, varint keys, varint siblings: the last block, with how many there were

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
```

_cluster.map_ is the encoded cluster map (*kv-protocol*(7)), which has the keyspaces' settings and the access list. _NAME.dump_ and _NAME.base_ have the
format in *DUMP*. So has a delta, but its version is 2, and a key in it with no siblings is deleted. For each key, the last file that has it counts. A backup is written and synced in _.kv-backup-partial_, and then renamed. Readers ignore _.kv-backup-partial_.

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
lacks NAME REASON     failed, dropped, excluded or unselected
check HASH            hash(all bytes before this line)
```

The newest backup has the highest rank. Version 0.3.0 reads only format 1. It neither writes nor reads the _series_ and _file_ lines, and the
rank of its backups is their time.

# RECOVERY FILES

A member's state and a recovery (*kv-recover*(1)) are text. The first line has the kind, _kv-recover-state_ or
_kv-recover-recovery_, a blank, and the version, 1. The rest is base64 in lines of 76 characters. A reader ignores a byte order mark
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

# EXAMPLE

The commit log of a directory, in Python, with XXH3 from its C library:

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

A dump, with the same hash function:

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
