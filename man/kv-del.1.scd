kv-del(1)

# NAME

kv-del - delete keys

# SYNOPSIS

*kv-del* [options] _KEY_...++
*kv-del* *--prefix* _P_ [*--yes*] [options]++
*kv-del* [*-0* | *--tsv* | *--jsonl*] [options] *-*

# DESCRIPTION

*kv-del* deletes each _KEY_ in turn, or all keys with a prefix. Deleting a missing key is not an error.

```
$ kv-del greeting
$ kv-del --prefix tmp:
```

Without *--context*, a delete removes every value that the replicas report, so it may also remove a concurrent put.

## Keys from stdin

With *-* or a format option, *kv-del* deletes the keys on stdin. Without a format, each line is one literal key.

*kv-scan --keys* writes each of these formats. *Do not forget --keys*: with *-0*, each value would be read as another key to
delete.

The keys are processed as *Streams* in *kv-put*(1) describes, but two records with the same key may be applied in either order.

# OPTIONS

*--prefix* _P_
	Delete all keys that begin with _P_, which must not be empty. *kv-del* first counts them and asks for confirmation. The
	delete is not atomic, even within a key group: a key that is written meanwhile may or may not be deleted. Memory is bounded.
	After a failure or interruption, run the command again.

*--yes*
	With *--prefix*: delete without counting or asking. This is required if there is no terminal.

*-0*, *--null*
	Read NUL-terminated keys from stdin.

*--jsonl*
	Read JSON Lines from stdin. Each object has _key_ or _key\_b64_ (base64), and may have a _context_, which overrides
	*--context*. Other fields are ignored, so the output of *kv-scan* and *kv-get* is valid input.

*--tsv*
	Read one key per line from stdin, escaped as *kv-scan --keys --tsv* writes it.

*--context* _FILE_
	Delete only the values that were read when *kv-get --context-to* saved _FILE_. Values written since then remain, except in
	a last-write-wins keyspace. In a linearizable keyspace, this is the same as *--if-context*.

*--if-present*, *--if-absent*, *--if-context* _FILE_
	Succeed only if the key exists, is absent, or has not changed since the context in _FILE_ was saved; otherwise exit 5. These
	options need a linearizable keyspace. *--if-absent* never deletes a value.

; include w

; include strict

*--rejects* _FILE_
	With keys from stdin or *--prefix*: write the failed keys to _FILE_, as *kv-put*(1) does. *kv-del --jsonl* can retry them.

; include resume

; include keyspace

; include endpoint

; include timeout
	The limit applies to each key.

; include config

; include trace

; include help

# TEXT INPUT

; include key-input

# EXIT STATUS

; include exit-order
With several keys, the code describes those that failed; the others are deleted.

*0*
	The delete is on the disks of W replicas, or the key did not exist.

*1*
	You did not confirm *--prefix*, and nothing was deleted.

*2*
	Invalid usage, setting or input, no such keyspace, a limit exceeded, W above N, _local-quorum_ in a data centre without
	replicas, or a damaged context.

*3*
	Unavailable: the key was not deleted. It is safe to retry.

*4*
	Unknown outcome: too few replicas answered in time, and the key may have been deleted. Read it before you retry.

*5*
	The condition was not met, and the key is unchanged.

; include exit-corrupt
	The key was not deleted.

; include exit-denied
; include exit-read-only

*8*
	A file could not be read or written.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Delete a range, the keys in a file, and a key with a NUL:

```
$ kv-scan --from log:2025 --to log:2026 --keys -0 | kv-del -0
$ kv-del - <keys.txt
$ printf '%s\\n' '{"key":"a\\u0000b"}' | kv-del --jsonl
```

# SEE ALSO

*kv*(7), *kv-put*(1), *kv-scan*(1), *kv-consistency*(7)
