kv-sst(1)

# NAME

kv-sst - inspect and verify SSTables

# SYNOPSIS

*kv-sst* [options] _FILE_...

*kv-sst* [*--json*] _DIRECTORY_...

# DESCRIPTION

Use *kv-sst* to look inside an SSTable, or to verify tables when *kv-fsck*(1) cannot, because the kv-node is running or its metadata is
damaged. It writes nothing. If a table is damaged, follow *WHAT TO DO* in *kv-fsck*(1). Do not delete the file.

_FILE_ is a table of a *kv-node*(8), named _NNNNNN.sst_. No other file is needed. A running kv-node's tables are safe to read,
although a compaction may remove one.

*kv-sst* always verifies the whole file: its checksums, entry order, hash indexes, filters and properties, and that every byte
belongs to a block or the footer. It reports each finding on stderr with the file and the block's offset, and still prints what it
can read. Only *kv-fsck*(1) compares tables with the manifest. *kv-format*(5) describes the format.

_DIRECTORY_ is the directory of a stopped kv-node. *kv-sst* lists the tables in its manifest without opening them.

# OUTPUT

Fields are separated by tabs, and are never truncated. In file names, keys and values, bytes that are not printable ASCII are printed as
\\xNN, and a backslash is doubled. Keys are storage keys: in a record's key, 11 bytes for the space, placement, partition and keyspace precede the
user's key.

For a _FILE_, the default output has a line for each of the names below:

```
FILE  NAME  VALUE
```

[[ *Name*
:[ *Value*
|  version, salt
:  The format version and the checksum salt, from the footer.
|  index\_offset, index\_bytes
:  The offset of the top index block, and its length without the trailer.
|  properties\_offset, properties\_bytes
:  The same for the properties block.
|  property\_NAME
:  The value of each property of the table.
|  sections
:  The number of sections, each of which has a filter and an index. It is 0 if the top index is damaged.
|  filter\_probes, filter\_lines
:  The number of filter bits that each key sets, and the number of 64-byte lines in all filters. They are 0 for an unknown filter type, and
   absent if no filter could be read.
|  data\_entries
:  The number of entries that were found.

For a _DIRECTORY_, there is a line for each table, in the order in which a get searches them:

```
FILE  LEVEL  BYTES  ENTRIES  REMOVALS  FIRST SEQUENCE  LAST SEQUENCE  FIRST KEY  LAST KEY
```

# OPTIONS

*--verify*, *--blocks* and *--entries* exclude each other, and cannot be used with a _DIRECTORY_.

*--verify*
	Print only the findings, on stdout, and then a summary for each table. The summary of a damaged table has *findings* _N_ in place of *sound*.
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
	Print each line as a JSON object. The default output for a _FILE_ is a single object, with a field for each NAME. Every object
	has _file_. The other fields are:

	- Block: _offset_, _part_, _bytes_, _raw\_bytes_, _compression_, _entries_.
	- Entry: _offset_, _key_, _sequence_, _kind_, _value\_bytes_, and with *--values* also _value_.
	- Table of a _DIRECTORY_: _level_, _bytes_, _entries_, _removals_, _first\_sequence_, _last\_sequence_, _first\_key_, _last\_key_.
	- Finding of *--verify*: _offset_, _what_.
	- Summary of *--verify*: _findings_, _blocks_, _entries_.

	Bytes that are not UTF-8 are printed in base64, and the field's name then ends in *\_b64*. The salt is a string.

; include help

# EXIT STATUS

*0*
	No corruption was found.

*2*
	Bad usage, a newer version wrote a table, _DIRECTORY_ does not belong to a kv-node, or its kv-node is running.

*6*
	A table, or the metadata in _DIRECTORY_, is corrupt. That includes a bad sector in a table.

*8*
	A file is missing or cannot be opened (check its owner), or stdout cannot be written.

If several apply, 8 takes precedence over 2, and 2 over 6.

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
