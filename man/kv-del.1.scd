kv-del(1)

# NAME

kv-del - delete keys

# SYNOPSIS

*kv-del* [options] _KEY_...++
*kv-del* [options] *--prefix* _P_++
*kv-del* [options] [*--keys* *-0*|*--tsv*|*--jsonl*] *-*

# DESCRIPTION

*kv-del* deletes each _KEY_ in turn. Without *--context*, it may also remove a concurrent put.

```
$ kv-del greeting
$ kv-scan --from log:2025 --to log:2026 --keys -0 | kv-del --keys -0
```

With *-* or a format option, it reads keys from stdin like a stream of *kv-put*(1), but applies them in any order. Without a format,
each line is one literal key; lines that contain a tab or look like JSON records are rejected.

; include key-input

# OPTIONS

*--prefix* _P_
	Count the keys that begin with a nonempty _P_, ask for confirmation, and delete them in bounded memory. This is not atomic:
	keys written meanwhile may remain. After a failure, repeat the command. This excludes *--resume*.

*-y*, *--yes*
	With *--prefix*: do not count or ask. This is required without a terminal.

*--dry-run*
	With *--prefix*: only print how many keys would be deleted.

*-0*, *--null*
	Read NUL-terminated keys. This needs *--keys*, because *kv-scan -0* also prints values, which would be taken for keys.

*--keys*
	State that stdin has only keys, as *kv-scan --keys* prints them.

*--jsonl*
	Read objects with _key_ or _key\_b64_. A _context_ overrides *--context*, but is ignored if its _source_ is another key,
	keyspace or cluster. A record with a condition of *kv-txn*(1) is rejected, and so is one with a mistyped context or condition.
	A record whose _delete_ is not true is rejected, too. Other fields and nulls are ignored.

*--tsv*
	Read one escaped key per line.

*--context* _FILE_
	Delete only the values that *kv-get --context-to* _FILE_ read. Later ones remain. In a cp keyspace, this means
	*--if-context*. An lww keyspace could not keep a later value, so it refuses a delete with a context, also that of a JSON line.

*--if-present*, *--if-absent*, *--if-context* _FILE_
	In a cp keyspace: succeed only if the key exists, is absent, or is unchanged since _FILE_ was saved.

; include w

; include strict

*--rejects* _FILE_
	With stdin or *--prefix*: save failed keys as *kv-records*(5) describes. *kv-del --jsonl* retries them.

; include resume

*--keep-position*
	Keep the files of *--resume*.

*--quiet*
	Print only failures and warnings.

; include keyspace

; include endpoint

; include timeout
	The limit applies to each key.

; include config

; include trace

; include help

# EXIT STATUS

The codes are those of *kv*(7). Keys that did not fail are deleted. The codes also cover these cases:

*0*
	The delete is on the disks of W replicas, or the key did not exist.

*1*
	You declined, and nothing was deleted.

*3*
	A key was not deleted, or *--prefix* may have missed keys. Retrying is safe.

*5*
	A condition failed, and that key is unchanged.

# ENVIRONMENT

; include client-environment

# SEE ALSO

*kv*(7), *kv-put*(1), *kv-scan*(1), *kv-consistency*(7)
