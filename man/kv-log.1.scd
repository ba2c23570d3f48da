kv-log(1)

# NAME

kv-log - inspect and verify a commit log

# SYNOPSIS

*kv-log* [options] _FILE_|_DIR_...

# DESCRIPTION

*kv-log* shows whether the commit log (*kv-format*(5)) of a stopped *kv-node*(8) has lost synced writes, and what was written last. It
writes nothing. *kv-fsck*(1) describes the exit codes, the escapes in the output, and the limits of the check.

_DIR_ is the _node_ subdirectory of a member, or a copy of it. If its metadata is corrupt or missing, name the segments instead.

_FILE_ is one segment, _NNNNNN.log_. Do not rename it, because its checksums depend on its number. It is checked alone, so a
missing segment or a truncated end goes unnoticed.

Problems and notes go to stderr. Each segment gets a line with these fields, which are separated by tabs: FILE, BYTES, RECORDS,
OPERATIONS, the FIRST and LAST sequence number, the OFFSET at which the records end, and one of these states:

*clean*
	No action is needed.

*torn*
	No action is needed. The next start skips the incomplete last write, which was never acknowledged or is already in SSTables.

*damaged*
	A part of the segment is damaged, missing or unreadable. Follow *WHAT TO DO* in *kv-fsck*(1). Do not delete the segment, because
	kv-node still replays its valid records.

# OPTIONS

*--verify*, *--records* and *--operations* exclude each other.

*--verify*
	Print only the problems and notes, on stdout, and then a summary. The summary of a damaged log has *findings* _N_ in place of *sound*.
	```
	FILE: offset N: what is corrupt
	note: FILE: offset N: what a crash left behind
	DIR: sound; segments N, records N, last sequence N
	```

*--records*
	Print a line for each record: FILE, OFFSET, KIND (_header_, _batch_ or _drop_), FIRST sequence number, OPERATIONS, the highest sequence number that was
	DURABLE when the record was written, BYTES of its payload.

*--operations*
	Print a line for each operation: FILE, OFFSET of its record, SEQUENCE, _put_ or _remove_, KEY, BYTES of its value. For a range drop, the fields after
	SEQUENCE are _drop_, the first KEY, the BYTES of the end key, and the end key, which is exclusive. It is empty if the range has no end.

*--values*
	With *--operations*, add the value as the last field.

*--meta* _FILE_
	Take the salt, and the position up to which the log was synced, from this _meta.sqlite_. It must be from the same directory as the segments.
	Use it to read a _FILE_ whose header is damaged.

*--json*
	Print each line as a JSON object. Every object but the summary has _file_. The other fields are:

	- Segment: _bytes_, _records_, _operations_, _first_, _last_, _end\_offset_, _end_, and if it has a valid header, _version_, _salt_ (a string) and _recycled_.
	- Record: _offset_, _kind_, _first_, _operations_, _durable_, _bytes_.
	- Operation: _offset_, _sequence_, _operation_, _key_, _value\_bytes_, and with *--values* also _value_. A range drop has _to_ in place of the last two.
	- Problem of *--verify*: _finding_ ("corrupt" or "note"), _offset_, _what_.
	- Summary of *--verify*: _log_, _findings_, _segments_, _records_, _last\_sequence_.

; include help

# EXAMPLES

```
$ kv-log /var/lib/kv/member-1/node
/var/lib/kv/member-1/node/000017.log	4194304	1671	1670	9066	10735	4193208	clean
```

# SEE ALSO

*kv*(7), *kv-sst*(1), *kv-fsck*(1), *kv-format*(5), *kv-node*(8)
