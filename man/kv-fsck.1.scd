kv-fsck(1)

# NAME

kv-fsck - check a stopped daemon's data directory for corruption

# SYNOPSIS

*kv-fsck* [options] _DIR_

# DESCRIPTION

Use *kv-fsck* to find the damaged files when a daemon exits with 6, or after a disk error. It changes nothing. To check a running
member, use *kv-repair-now --verify*.

_DIR_ is the _node_ or _gossip_ subdirectory of a member, or a copy of it. *kv-fsck* refuses a directory that is in use, and keeps
the daemon from starting during the check.

# WHAT TO DO

*kv-fsck* prints a line for each finding, and then a summary:

```
FILE: offset N: what is corrupt
note: FILE: what was found
DIR: VERDICT; rows of metadata R, tables T, blocks B, entries E, log segments S, log records L
```

If the verdict is *nothing corrupt*, no action is needed. *not verified* _N_ counts the parts that could not be checked; fix the
cause that stderr names, and run it again. *findings* _N_ counts the corrupt places; a verdict can have both counts. If there are
findings, check the disk, and then follow the step for the file:

An SSTable (_NNNNNN.sst_) or a log segment (_NNNNNN.log_) is damaged or missing
	Start the kv-node, and run *kv-repair-now --verify* and *kv-wait --settled*. *kv-fsck* still reports a repaired block until a
	compaction rewrites its file. If the kv-node exits with 6 or logs _partition\_not\_mended_, replace its directory.

A kv-node's _meta.sqlite_ is damaged or missing
	The kv-node cannot start. Replace its directory. If _meta.sqlite_ is missing, *kv-fsck* checks no other file.

A kv-gossip's _meta.sqlite_ is damaged
	Move the _gossip_ directory aside and start the kv-gossip. If half of the voters or more have lost their directories, use
	*kv-recover*(1).

To replace a kv-node's directory, follow "Data is corrupt" in _/usr/share/doc/kv/troubleshooting.md_. Keep the old one until the
cluster has settled; without other replicas, it is the only copy.

# NOTES

A *note:* is not corruption. It reports one of these:

- A torn tail: an incomplete last write in the commit log, which was never acknowledged (*kv-log*(1)).
- An unlisted table that a crash left behind. The next start removes it.
- A file that does not belong to kv.
- A check that damaged metadata has prevented. Use *kv-sst*(1) and *kv-log*(1) instead.

# CHECKS

*kv-fsck* checks the structure, checksums and identity of _meta.sqlite_. For a kv-node, it also checks the incarnation, the
cluster map and the manifest, each listed table (against the manifest, and as *kv-sst*(1) does), and each log record's checksum.
No record that is known to have been synced may be missing, and each key and value must be decodable (*kv-format*(5)).

A finding's offset is the start of the damaged block, log record or unreadable bytes, and the check continues after it. A finding
in the metadata names the SQLite table and key instead. Bytes that are not printable ASCII are printed as \\xNN, and a backslash
is doubled.

# LIMITS

- Damage to the last group of log records looks like a torn tail, and is only a note. It counts as corruption if the daemon
  stopped cleanly, or if a later record or the manifest shows that the group was synced.
- A truncated log or a missing last segment is not reported as corruption if the lost records were synced after the manifest last
  recorded the log's position. The manifest records it at each flush and compaction, and every few seconds while the kv-node
  writes.
- A damaged header in the last record of a segment may be only a note if its operations are already in tables.
- Unused parts of _meta.sqlite_, spare segments, reserve files and unlisted tables are not checked. Damage there is harmless.
- A directory that was restored as a whole to an earlier state passes the check; the voters detect that (*kv-node*(8)).
- Only a running kv-node compares the Merkle leaves with the data, and logs _leaves\_differ_.

# OPTIONS

*--json*
	Print JSON Lines. Each finding has _finding_ ("corrupt" or "note"), _file_, _offset_ if there is one, and _what_. The last
	object is the summary, with _directory_ and the counts _corrupt_, _notes_, _unverified_, _rows_, _tables_, _blocks_,
	_entries_, _segments_ and _records_. A name that is not UTF-8 is printed in base64, as _file\_b64_ or _directory\_b64_.

; include help

# EXIT STATUS

*0*
	Nothing is corrupt. There may be notes.

*2*
	Bad usage, _DIR_ is not a data directory of kv, its daemon is running, or a newer version wrote some of its data.

*6*
	Something is corrupt. That includes a bad sector in a table or a log segment: a read that fails with EIO, EBADMSG or EUCLEAN.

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

# SEE ALSO

*kv*(7), *kv-node*(8), *kv-repair-now*(1), *kv-format*(5), *kv-sst*(1), *kv-log*(1)
