kv-fsck(1)

# NAME

kv-fsck - verify everything in a stopped daemon's data directory

# SYNOPSIS

*kv-fsck* [options] _DIR_

# DESCRIPTION

Reads every byte, but for spare segments, that a *kv-node*(8) keeps in _DIR_, which is the directory that has a meta.sqlite, and
says what is not as it was written. It writes nothing: what SQLite would roll back after a crash is
rolled back in memory. It holds the directory's lock meanwhile, so that no daemon starts, and refuses a
directory whose daemon runs. A copy of a stopped daemon's directory will do as well.

What it verifies:

- the metadata: the structure of the file, the checksum of each row and that over all rows; whose the
  directory is, the incarnation, and the cluster map;
- the manifest: that the tables it names are there with their sizes, key ranges, counts and sequences,
  that the tables of a level do not overlap, and that no table and no dropped range has what was not yet
  flushed;
- each SSTable: the checksum of each block, and that no byte lies outside of them; the order of keys;
  that each key is found by its block's hash index, and by the filter; the properties;
- each segment of the commit log: the checksum of each record, and that no record is missing which is
  known to have been synced;
- each key and value, in tables and log: that it is a record, a hint, or another row of a kv-node.

Of a *kv-gossip*(8)'s directory, which has metadata alone: its rows, and whose it is. Whether Merkle
leaves are those of the data is not checked: a kv-node does that while it runs (_leaves\_differ_).

The bytes are described in *kv-format*(5).

# OUTPUT

A line for each finding, then one with the numbers of what was read. Where something is corrupt, it
begins with *findings* and their number; where something could not be looked at (stderr says why), with
*not verified* and the number of these:

```
FILE: offset N: what is wrong
note: FILE: what is there
DIR: nothing corrupt; rows of metadata R, tables T, blocks B, entries E, log segments S, log records L
```

The offset is that of the block or log record in which the damage lies, or of what cannot be read, behind which it
goes on; in metadata, table and key are
named instead. Bytes that are not printable ASCII are written \\xNN, and a backslash twice.

A _note_ is what a crash leaves behind and the next start passes over or clears away: a torn end of the log, which
nobody was promised; a table that no manifest names. Or a file that is not kv's. Or it says what cannot be
known where metadata is damaged. It is no corruption.

# OPTIONS

*--json*
	Print JSON Lines: for each finding an object with _finding_ ("corrupt" or "note"), _file_,
	_offset_ if there is one, and _what_; at last one with _directory_, _corrupt_ and _notes_ (the
	numbers of findings), _unverified_ (how much could not be looked at), _rows_, _tables_, _blocks_,
	_entries_, _segments_ and _records_. A name
	that is not UTF-8 is given as _file\_b64_ or _directory\_b64_.

; include help

# WHAT IT CANNOT KNOW

- The last group of the log, if it was damaged, looks like one that a crash has torn: unless the daemon was
  stopped cleanly, or a later record or the manifest (of each flush and compaction) says that it was synced, it
  is a note.
- So is the end of a log that was cut off, or whose last segment is gone, if the missing records were synced after the manifest
  last noted how far the log is. A kv-node that writes notes that every few seconds.
- The same holds of the last record of any segment if its header is damaged and its operations are in tables
  already, where they are verified.
- A bit that is wrong in a part of meta.sqlite that SQLite does not use is not found, nor is one in a spare
  segment; neither does harm.
- A whole directory that was set back to an earlier state is sound; *kv-node*(8) finds that out from the voters.

Where the metadata is so damaged that it names no tables, verify them by *kv-sst*(1) and *kv-log*(1).

# WHEN SOMETHING IS CORRUPT

A kv-node starts over damaged tables and log segments: it never answers from them, and what they held is
read from the other replicas (_partition\_unreadable_ in *kv-node*(8)). A damaged table stays damaged. To be
rid of it, or where metadata is damaged, over which no kv-node starts, empty the directory and start the
kv-node: it is filled from the others. Keep a copy if there are no others.

# EXIT STATUS

*0*
	Nothing is corrupt. (There may be notes.)

*2*
	Usage; the directory is not one of kv; its daemon runs; or a newer version wrote it, or a part of it.

*6*
	Something is corrupt.

*8*
	A file could not be read (it may be another user's), or stdout not be written.

Of several, the first of 8 2 6.

# EXAMPLES

```
# systemctl stop kv-node@1
# kv-fsck /var/lib/kv/member-1/node
/var/lib/kv/member-1/node/000012.sst: offset 40960: data block: the block's checksum does not match
/var/lib/kv/member-1/node: findings 1; rows of metadata 41, tables 27, blocks 93114, entries 8214103, log segments 4, log records 1822
```

In a script:

```
$ kv-fsck --json DIR | jq -r 'select(.finding == "corrupt") | .file' | sort -u
```

# SEE ALSO

*kv*(7), *kv-node*(8), *kv-format*(5), *kv-sst*(1), *kv-log*(1)
