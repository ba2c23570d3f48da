kv-sst(1)

# NAME

kv-sst - inspect and verify SSTables

# SYNOPSIS

*kv-sst* [options] _FILE_...

*kv-sst* [*--json*] _DIRECTORY_...

# DESCRIPTION

Use *kv-sst* to look inside an SSTable, or to verify tables when *kv-fsck*(1) cannot, because the kv-node is running or its metadata is
damaged. It writes nothing. If a table is damaged, follow *WHAT TO DO* in *kv-fsck*(1), and do not delete the file. That page also
describes the exit codes, and the escapes in the output. Fields are separated by tabs.

_FILE_ is a table of a *kv-node*(8), named _NNNNNN.sst_. A running kv-node's tables are safe to read, although a compaction may remove
one. *kv-sst* always verifies the entire file, reports each problem on stderr, and still prints what it can read. By default it
prints FILE, NAME and VALUE for each field of the footer, each property (*kv-format*(5)), and the counts of sections, filter lines and
entries.

_DIRECTORY_ is the directory of a stopped kv-node. *kv-sst* lists the tables in its manifest without opening them, in the order in
which a get searches them:

```
FILE  LEVEL  BYTES  ENTRIES  REMOVALS  FIRST SEQUENCE  LAST SEQUENCE  FIRST KEY  LAST KEY
```

Keys are storage keys: in a record's key, 11 bytes for the space, placement, partition and keyspace precede the user's key.

# OPTIONS

*--verify*, *--blocks* and *--entries* exclude each other, and cannot be used with a _DIRECTORY_.

*--verify*
	Print only the problems, on stdout, and then a summary for each table. The summary of a damaged table has *findings* _N_ in place of *sound*.
	```
	FILE: offset N: what is corrupt
	FILE: sound; blocks N, entries N
	```

*--blocks*
	Print a line for each block that has a valid checksum: FILE, OFFSET, PART (_data_, _section_, _index_ or _properties_), stored BYTES without the
	16-byte trailer, uncompressed BYTES, COMPRESSION (_none_, _lz4_ or _zstd_), ENTRIES.

*--entries*
	Print a line for each entry: FILE, OFFSET of its block, KEY, SEQUENCE, KIND (_value_ or _removal_), BYTES of its value. Entries are
	sorted by key, with the newest version first.

*--values*
	With *--entries*, add the value as the last field.

*--json*
	Print each line as a JSON object. The default output for a _FILE_ is a single object, with a field for each NAME, in which the
	salt is a string. Every object
	has _file_. The other fields are:

	- Block: _offset_, _part_, _bytes_, _raw\_bytes_, _compression_, _entries_.
	- Entry: _offset_, _key_, _sequence_, _kind_, _value\_bytes_, and with *--values* also _value_.
	- Table of a _DIRECTORY_: _level_, _bytes_, _entries_, _removals_, _first\_sequence_, _last\_sequence_, _first\_key_, _last\_key_.
	- Problem of *--verify*: _offset_, _what_.
	- Summary of *--verify*: _findings_, _blocks_, _entries_.

; include help

# EXAMPLES

List the damaged tables:

```
$ kv-sst --verify --json *.sst | jq -r 'select(.findings > 0) | .file'
```

Find the entries of the key _cart:7_:

```
$ kv-sst --entries 000012.sst | grep -F cart:7
000012.sst	0	\\x01\\x00\\x01\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x01cart:7	3068	value	116
```

# SEE ALSO

*kv*(7), *kv-log*(1), *kv-fsck*(1), *kv-format*(5), *kv-node*(8)
