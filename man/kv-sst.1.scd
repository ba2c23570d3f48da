kv-sst(1)

# NAME

kv-sst - show what is in SSTables, and verify them

# SYNOPSIS

*kv-sst* [options] _FILE_...

*kv-sst* [*--json*] _DIRECTORY_...

# DESCRIPTION

Reads SSTables, the files NNNNNN.sst of a *kv-node*(8), wherever they lie: no kv-node is needed, nor the
rest of its directory, and nothing is written. A table never changes, so those of a running kv-node may be
read too, as long as they are there.

It always reads and verifies the whole file: each block's checksum, and that no byte lies outside of them;
the order of the entries; that each key is found by its block's hash index and by the filter; the
properties. What is wrong is told on stderr, with file and offset of the block, and the rest is shown all
the same. *kv-fsck*(1) verifies tables against their manifest, too. The bytes are described in
*kv-format*(5).

Of the directory of a kv-node that is stopped it lists the tables that the manifest there names, and opens
none.

# OUTPUT

Fields with tabs between. In file names, keys and values, bytes that are not printable ASCII are written
\\xNN, and a backslash twice. Nothing is cut.

Without an option, a line for each fact:

```
FILE  NAME  VALUE
```

[[ *Name*
:[ *What it is*
|  version, salt
:  of the footer
|  index\_offset, index\_bytes
:  where the top index block lies, and its length without its trailer
|  properties\_offset, properties\_bytes
:  the same of the properties
|  sections
:  how many there are, with a filter and an index each; 0 where the top index is damaged
|  filter\_probes, filter\_lines
:  the filters' shape: bits a key, and lines of 64 bytes, of all together. 0: of an unknown kind;
   absent where no filter could be read
|  property\_NAME
:  each property that the table has
|  data\_entries
:  the number of entries found

Of a directory, a line for each table, in the order in which a get looks into them:

```
FILE  LEVEL  BYTES  ENTRIES  REMOVALS  FIRST SEQUENCE  LAST SEQUENCE  FIRST KEY  LAST KEY
```

Keys are those of the engine: a space, placement, partition and keyspace stand before the user's.

# OPTIONS

*--blocks*
	A line for each block whose checksum holds:
	FILE, OFFSET, PART (_data_, _section_, _filter_, _index_ or _properties_), BYTES in the file without the
	trailer of 16, BYTES uncompressed, COMPRESSION (_none_, _lz4_ or _zstd_), ENTRIES.

*--entries*
	A line for each entry: FILE, OFFSET of its block, KEY, SEQUENCE, KIND (_value_ or _removal_), BYTES
	of its value.

*--values*
	With *--entries*: one more field, the value.

*--verify*
	Print only what is wrong, a line for each finding, and then one for the table:
	```
	FILE: offset N: what is wrong
	FILE: sound; blocks N, entries N
	```

*--json*
	Print JSON Lines: an object for each line above (without an option, one for the whole table, with
	a member for each NAME). Members: _file_; of a block _offset_, _part_, _bytes_, _raw\_bytes_,
	_compression_, _entries_; of an entry _offset_, _key_, _sequence_, _kind_, _value\_bytes_,
	_value_; of a directory's table _file_, _level_, _bytes_, _entries_, _removals_, _first\_sequence_,
	_last\_sequence_, _first\_key_, _last\_key_; of a finding _file_, _offset_, _what_, and at last _findings_, _blocks_, _entries_. Bytes
	that are not UTF-8 are given in base64, with *\_b64* behind the name. The salt is text, for it is
	larger than many readers' integers.

; include help

# EXIT STATUS

*0*
	All tables are sound.

*2*
	Usage; a newer version wrote a table; a directory is not a kv-node's, or its kv-node runs.

*6*
	A table is corrupt, or a directory's metadata.

*8*
	A file is missing or could not be read (it may be another user's), or stdout not be written.

Of several, the first of 8 2 6.

# EXAMPLES

Which tables has a kv-node, and how large is each level?

```
$ kv-sst /var/lib/kv/member-1/node | awk -F '\\t' '{ bytes[$2] += $3 } END { for (l in bytes) print l, bytes[l] }'
```

Keys, newest version first, with the user's key behind eleven bytes:

```
$ kv-sst --entries 000012.sst | head -n 1
000012.sst	0	\\x01\\x00\\x01\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x01cart:7	3068	value	116
```

Which of many are damaged?

```
$ kv-sst --verify --json *.sst | jq -r 'select(.findings > 0) | .file'
```

# SEE ALSO

*kv*(7), *kv-log*(1), *kv-fsck*(1), *kv-format*(5), *kv-node*(8)
