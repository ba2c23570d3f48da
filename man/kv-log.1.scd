kv-log(1)

# NAME

kv-log - inspect and verify a commit log

# SYNOPSIS

*kv-log* [options] _FILE_|_DIR_...

# DESCRIPTION

After a crash or a finding of *kv-fsck*(1), *kv-log* shows whether the commit log of a stopped *kv-node*(8) has lost synced
writes, and what was written last. It writes nothing. *kv-format*(5) describes the format.

_DIR_ is the kv-node's directory (the _node_ subdirectory of a member), or a copy of it. *kv-log* reads all segments, oldest first, and checks
them against each other and against the metadata. It refuses a running kv-node's directory.

_FILE_ is one segment, _NNNNNN.log_. Do not rename it, because its checksums depend on its number. It is checked alone, so a
missing segment or a truncated end goes unnoticed. If its header is damaged, use *--meta* to read the records.

# WHAT TO DO

By default, *kv-log* prints a line for each segment, whose last field is one of these:

*clean*
	No action is needed. Only zeros follow the last record, or old data if the file is reused. A file that holds only old data has no records.

*torn*
	No action is needed. The next start skips the incomplete write after the last record. A note says which case it is:

	- "a torn tail, which nobody was promised": a crash interrupted the write, and it was never acknowledged.
	- "a torn tail, or damage to what is flushed and not read again": the end may be damaged, but its operations are already in SSTables.

	Damage to the very last writes can look like a torn tail; see *LIMITS* in *kv-fsck*(1).

*damaged*
	Synced records are damaged or missing, or another part of the segment is damaged or unreadable. A finding says which. kv-node
	still replays the valid records after the damage.

	Check the disk, and follow *WHAT TO DO* in *kv-fsck*(1). Do not delete the segment.

A note that ends in "torn, or damaged" reports a bad header or padding that is not known to have been synced, and does not count
as corruption. Findings and notes go to stderr, except with *--verify*.

# OUTPUT

Fields are separated by tabs, and are never truncated. In file names, keys and values, bytes that are not printable ASCII are printed as
\\xNN, and a backslash is doubled.

A segment's line has FILE, BYTES, RECORDS, OPERATIONS, the FIRST and LAST sequence number of the operations, the OFFSET at which the records end, and END
(*clean*, *torn* or *damaged*).

# OPTIONS

*--verify*, *--records* and *--operations* exclude each other.

*--verify*
	Print only the findings and notes, on stdout, and then a summary. The summary of a damaged log has *findings* _N_ in place of *sound*.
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

*--json*
	Print each line as a JSON object. Every object but the summary has _file_. The other fields are:

	- Segment: _bytes_, _records_, _operations_, _first_, _last_, _end\_offset_, _end_, and if it has a valid header, _version_, _salt_ (a string) and _recycled_.
	- Record: _offset_, _kind_, _first_, _operations_, _durable_, _bytes_.
	- Operation: _offset_, _sequence_, _operation_, _key_, _value\_bytes_, and with *--values* also _value_. A range drop has _to_ in place of the last two.
	- Finding of *--verify*: _finding_ ("corrupt" or "note"), _offset_, _what_.
	- Summary of *--verify*: _log_, _findings_, _segments_, _records_, _last\_sequence_.

	Bytes that are not UTF-8 are printed in base64, and the field's name then ends in *\_b64*.

; include help

# EXIT STATUS

*0*
	No corruption was found. The log may have a torn tail.

*2*
	Bad usage, _DIR_ does not belong to a kv-node, its kv-node is running, _FILE_ is not named like a segment, or a newer version wrote the log.

*6*
	The log is corrupt, or the metadata that describes it is corrupt or missing. If the metadata is at fault, pass the segments as _FILE_ arguments.

*8*
	A file is missing or cannot be opened (check its owner), or stdout cannot be written.

If several apply, 8 takes precedence over 2, and 2 over 6.

# EXAMPLES

```
$ kv-log /var/lib/kv/member-1/node
/var/lib/kv/member-1/node/000017.log	4194304	1671	1670	9066	10735	4193208	clean
```

# SEE ALSO

*kv*(7), *kv-sst*(1), *kv-fsck*(1), *kv-format*(5), *kv-node*(8)
