kv-fsck(1)

# NAME

kv-fsck - check a stopped daemon's data directory for corruption

# SYNOPSIS

*kv-fsck* [options] _DIR_

# DESCRIPTION

Use *kv-fsck* to find the damaged files when a daemon exits with 6, or after a disk error. It writes nothing, and so repairs
nothing. To check a member without stopping it, use *kv-repair-now --verify* instead.

_DIR_ is the directory that contains _meta.sqlite_: the _node_ or _gossip_ subdirectory of a member, or a copy of it. Stop the daemon
first. *kv-fsck* refuses a directory that is in use, and holds its lock so that the daemon cannot start during the check.

# WHAT TO DO

*kv-fsck* prints a line for each finding, and then a summary:

```
FILE: offset N: what is corrupt
note: FILE: what was found
DIR: VERDICT; rows of metadata R, tables T, blocks B, entries E, log segments S, log records L
```

The verdict has one of the following forms, or both of the last two.

*nothing corrupt*
	No action is needed, even if there are notes (see *NOTES*).

*findings* _N_
	There are _N_ corrupt places. Check the disk, and then follow the step below for the damaged file.

*not verified* _N_
	_N_ parts could not be checked, and stderr says why. Fix the cause, such as missing permissions or an outdated *kv-fsck*, and run it again.

The next step depends on the file:

An SSTable (_NNNNNN.sst_) or a log segment (_NNNNNN.log_) is damaged or missing
	Start the kv-node, and run *kv-repair-now --verify* and *kv-wait --settled*. The kv-node never serves damaged data, and fetches
	what it has lost from the other replicas. *kv-fsck* still reports a damaged block until a compaction rewrites its file. If the
	kv-node exits with 6 or logs _partition\_not\_mended_, replace its directory. See *DAMAGED DATA* in *kv-node*(8).

A kv-node's _meta.sqlite_ is damaged or missing
	The kv-node cannot start. Replace its directory. If _meta.sqlite_ is missing, *kv-fsck* checks no other file.

A kv-gossip's _meta.sqlite_ is damaged
	Move the _gossip_ directory aside and start the kv-gossip. It gets the cluster map from its seeds (*kv-gossip*(8)). If half of the voters or
	more have lost their directories, use *kv-recover*(1).

To replace a kv-node's directory, first check that *kv-status*(1) shows the other members alive and not refilling. Move the whole directory
aside and start the kv-node, which then refills from the other replicas. Keep the old directory until *kv-wait --settled* returns. If there
are no other replicas, it is the only copy of the data. The recipe is "Data is corrupt" in _/usr/share/doc/kv/operations.md_.

# NOTES

A line beginning with *note:* does not count as corruption. It reports one of these:

- A torn tail: an incomplete write at the end of the commit log, which was never acknowledged. The next start skips it. *kv-log*(1) explains
  the messages.
- A table that the manifest does not list. A crash left it behind, and the next start removes it.
- A file that does not belong to kv.
- A check that was impossible because the metadata is damaged. Check the tables with *kv-sst*(1) and the log with *kv-log*(1).

# CHECKS

In a kv-node's directory, *kv-fsck* checks the following. *kv-format*(5) describes the files.

Metadata
	The structure of _meta.sqlite_, the checksum of each row and of all rows together, the directory's identity, the incarnation and
	the cluster map. If a crash interrupted a transaction, it is rolled back in memory only.

Manifest
	Each listed table exists and has the listed size, key range, counts and sequence numbers. Tables of one level do not overlap, except at
	level 0. No table or range drop is newer than the last flush.

SSTables
	Each listed table passes the checks of *kv-sst*(1).

Commit log
	Each record has a valid checksum, and no record is missing that is known to have been synced.

Keys and values
	Each key and value in the tables and the log decodes as a record, a hint or another row of a kv-node.

A kv-gossip's directory has only metadata. There, *kv-fsck* checks the structure, the checksums and the identity.

The offset in a finding is the start of the damaged block or log record, or of the bytes that the disk cannot read. The check continues after
it. A finding in the metadata names the SQLite table and key instead. Bytes that are not printable ASCII are printed as \\xNN, and a backslash
is doubled.

# LIMITS

- Damage to the last group of log records looks like a torn tail, and is only a note. It counts as corruption if the daemon stopped cleanly,
  or if a later record or the manifest shows that the group was synced.
- A truncated log or a missing last segment is not reported as corruption if the lost records were synced after the manifest last recorded
  the log's position. The manifest records it at each flush and compaction, and every few seconds while the kv-node writes.
- A damaged header in the last record of a segment may be only a note if the record's operations are already in tables. They are checked there.
- *kv-fsck* does not check unused parts of _meta.sqlite_, spare segments, reserve files, or tables that the manifest does not list. Damage there is harmless.
- A directory that was restored as a whole to an earlier state passes the check. The voters detect that when the kv-node starts (*kv-node*(8)).
- *kv-fsck* does not compare the Merkle leaves with the data. A running kv-node does that, and logs _leaves\_differ_.

# OPTIONS

*--json*
	Print JSON Lines. Each finding has _finding_ ("corrupt" or "note"), _file_, _offset_ if there is one, and _what_. The last object
	is the summary, with _directory_ and the counts _corrupt_, _notes_, _unverified_, _rows_, _tables_, _blocks_, _entries_, _segments_ and _records_.
	A name that is not UTF-8 is printed in base64, as _file\_b64_ or _directory\_b64_.

; include help

# EXIT STATUS

*0*
	Nothing is corrupt. There may be notes.

*2*
	Bad usage, _DIR_ is not a data directory of kv, its daemon is running, or a newer version wrote some of its data.

*6*
	Something is corrupt. That includes a bad sector in a table or a log segment.

*8*
	_DIR_ is missing, a file cannot be opened or read (check its owner), or stdout cannot be written.

If several apply, 8 takes precedence over 2, and 2 over 6.

# EXAMPLES

```
# systemctl stop kv-node@1
# kv-fsck /var/lib/kv/member-1/node
/var/lib/kv/member-1/node/000012.sst: offset 40960: data block: the block's checksum does not match
/var/lib/kv/member-1/node: findings 1; rows of metadata 41, tables 27, blocks 93114, entries 8214103, log segments 4, log records 1822
```

List the damaged files:

```
$ kv-fsck --json DIR | jq -r 'select(.finding == "corrupt") | .file' | sort -u
```

# SEE ALSO

*kv*(7), *kv-node*(8), *kv-repair-now*(1), *kv-format*(5), *kv-sst*(1), *kv-log*(1)
