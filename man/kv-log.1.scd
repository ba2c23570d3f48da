kv-log(1)

# NAME

kv-log - show what is in a commit log and where it ends, and verify it

# SYNOPSIS

*kv-log* [options] _FILE_|_DIR_...

# DESCRIPTION

Reads the commit log of a stopped *kv-node*(8), and writes nothing. _DIR_ is the kv-node's directory or a
copy of it: then all segments are read, oldest first, and judged together by what the metadata beside them
knows. A directory whose kv-node runs is refused, and so is one that is not a kv-node's (a member's
directory has it below, as node). _FILE_ is one segment, NNNNNN.log (its name must be kept,
for its number is in its checksums): judged by itself alone.

The checksums of a segment are salted with a number that comes from the directory's metadata. With _DIR_ it
is taken from there. For a _FILE_ the salt is taken from the segment's own header, which proves itself by
its checksum; if the header is damaged, *--meta* brings the directory's metadata to read the rest by.

A segment of which only an earlier life is there has no records. The bytes are described in *kv-format*(5).

# WHERE IT ENDS

[[ *End*
:[ *What it means*
|  clean
:  Behind the last record are zeros, or an earlier life of the segment.
|  torn
:  Behind it is a part of what was being written in a crash. Nobody was promised it, and a start cuts
   it off. A note on stderr, or by *--verify*. Of what is in tables already it may be damage, which does no
   harm; the note says so.
|  damaged
:  There is a finding, on stderr or by *--verify*: records are damaged or missing which, as a later
   record, the next segment, the manifest or a clean stop says, had been synced; or the segment's header is, or
   another part of it; or a sector cannot be read. The records behind the damage count.

# OUTPUT

Fields with tabs between. In file names, keys and values, bytes that are not printable ASCII are written
\\xNN, and a backslash twice. Nothing is cut.

Without an option, a line for each segment: FILE, BYTES, RECORDS, OPERATIONS, the FIRST and LAST sequence of
these, the OFFSET at which the records end, END.

# OPTIONS

*--records*
	A line for each record: FILE, OFFSET, KIND (_header_, _batch_ or _drop_), FIRST sequence, OPERATIONS, the
	sequence that was DURABLE when it was written, BYTES of its payload.

*--operations*
	A line for each operation: FILE, OFFSET of its record, SEQUENCE, _put_ or _remove_, KEY, BYTES of
	its value. Of a range that was dropped: _drop_, its first KEY, the BYTES of the key where it ends,
	and that key; empty if there is no end.

*--values*
	With *--operations*: one more field, the value.

*--verify*
	Print only what is wrong, a line for each finding, and then one for the log:
	```
	FILE: offset N: what is wrong
	note: FILE: offset N: what a crash left
	DIR: sound; segments N, records N, last sequence N
	```

*--meta* _FILE_
	The meta.sqlite of the directory that the segments are from.

*--json*
	Print JSON Lines: an object for each line above. Members: _file_; of a segment _bytes_, _records_,
	_operations_, _first_, _last_, _end\_offset_, _end_, and of its header _version_, _salt_ (as text),
	_recycled_; of a record _offset_, _kind_, _first_, _operations_, _durable_, _bytes_; of an operation
	_offset_, _sequence_, _operation_, _key_, _value\_bytes_, _value_, or _key_ and _to_; of a finding _finding_
	("corrupt" or "note"), _file_, _offset_, _what_, and at last _log_, _findings_, _segments_,
	_records_, _last\_sequence_. Bytes that are not UTF-8 are given in base64, with *\_b64* behind the
	name.

; include help

# EXIT STATUS

*0*
	The log is sound; it may have a torn end.

*2*
	Usage; the directory is not a kv-node's, or its kv-node runs; a file is not named as a segment; or a
	newer version wrote it.

*6*
	Something is corrupt.

*8*
	A file is missing or could not be read (it may be another user's), or stdout not be written.

Of several, the first of 8 2 6.

# EXAMPLES

```
$ kv-log /var/lib/kv/member-1/node
/var/lib/kv/member-1/node/000017.log	4194304	1671	1670	9066	10735	4193208	clean
```

What was written last?

```
$ kv-log --operations --json DIR | tail -n 1 | jq .
```

# SEE ALSO

*kv*(7), *kv-sst*(1), *kv-fsck*(1), *kv-format*(5), *kv-node*(8)
