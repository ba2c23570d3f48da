kv-fsck(1)

# NAME

kv-fsck - check a stopped daemon's data directory for corruption

# SYNOPSIS

*kv-fsck* [options] _DIR_

# DESCRIPTION

Use *kv-fsck* to find the damaged files when a daemon exits with 6, or after a disk error. It verifies the metadata, the
SSTables and the commit log, and changes nothing. To check a running member, use *kv-repair-now --verify*.

_DIR_ is the _node_ or _gossip_ subdirectory of a member, or a copy of it. *kv-fsck* refuses a directory that is in use, and keeps
the daemon from starting during the check.

# WHAT TO DO

*kv-fsck* prints a line for each problem, and then a summary:

```
FILE: offset N: what is corrupt
note: FILE: what was found
DIR: RESULT; rows of metadata R, tables T, blocks B, entries E, log segments S, log records L
```

If the result is *nothing corrupt*, no action is needed. *not verified* _N_ counts the parts that could not be checked; fix the
cause that stderr names, and run it again. *findings* _N_ counts the corrupt places; a result can have both counts. If any
place is corrupt, check the disk, and then follow the step for the file:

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

A *note:* is not corruption. It reports a torn tail, which is an incomplete last write in the commit log that was never
acknowledged. It also reports a table that a crash left behind and the next start removes, a file that does not belong to kv, or a
check that damaged metadata has prevented. In the last case, use *kv-sst*(1) and *kv-log*(1).

# OUTPUT

An offset is the start of the damaged block, log record or unreadable bytes, and the check continues after it. For the metadata,
the line names the SQLite table and key instead.

In the output of *kv-fsck*, *kv-sst*(1) and *kv-log*(1), bytes that are not printable ASCII are printed as \\xNN, and a backslash is
doubled. In JSON, bytes that are not UTF-8 are printed in base64, and the field's name then ends in *\_b64*.

# LIMITS

- Damage to the last group of log records looks like a torn tail, and is only a note. It counts as corruption if the daemon
  stopped cleanly, or if a later record or the manifest shows that the group was synced.
- A truncated log or a missing last segment is not reported as corruption if the lost records were synced after the manifest last
  recorded the log's position. The manifest records it every few seconds while the kv-node writes.
- A damaged header in the last record of a segment may be only a note if its operations are already in tables.
- Unused parts of _meta.sqlite_, spare segments, reserve files and unlisted tables are not checked. Damage there is harmless.
- A directory that was restored as a whole to an earlier state passes the check; the voters detect that (*kv-node*(8)).
- Only a running kv-node compares the Merkle leaves with the data, and logs _leaves\_differ_.

# OPTIONS

*--json*
	Print JSON Lines. Each problem has _finding_ ("corrupt" or "note"), _file_, _offset_ if there is one, and _what_. The last
	object is the summary, with _directory_ and the counts _corrupt_, _notes_, _unverified_, _rows_, _tables_, _blocks_,
	_entries_, _segments_ and _records_.

; include help

# EXIT STATUS

The codes are those of *kv*(7). Notes do not change the code. A bad sector in a table or a log segment counts as corruption (exit 6).
The code is 2 if _DIR_ is not a data directory of kv, if its daemon is running, or if a newer version wrote some of its data.

# EXAMPLES

```
# systemctl stop kv-node@1
# kv-fsck /var/lib/kv/member-1/node
/var/lib/kv/member-1/node/000012.sst: offset 40960: data block: the block's checksum does not match
/var/lib/kv/member-1/node: findings 1; rows of metadata 41, tables 27, blocks 93114, entries 8214103, log segments 4, log records 1822
```

# SEE ALSO

*kv*(7), *kv-node*(8), *kv-repair-now*(1), *kv-format*(5), *kv-sst*(1), *kv-log*(1)
