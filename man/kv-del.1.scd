kv-del(1)

# NAME

kv-del - delete keys

# SYNOPSIS

*kv-del* [options] _KEY_...++
*kv-del* *--prefix* _P_ [*--yes*] [options]++
*kv-del* [*-0* | *--tsv* | *--jsonl*] [options] *-*

# DESCRIPTION

Deletes each _KEY_, one after the other. With *-* in place of the keys, or with a format, it deletes all
keys on stdin. Without a format each line is a key, taken as it is. *kv-scan --keys* writes each of these
formats. Do not forget its *--keys*: with *-0*, each value would be taken for a key, and that key deleted.
Without a format, *kv-del* warns of the first line that looks like a pair. Deleting a key that is not there succeeds, too (exit 0).

With *--prefix* it deletes all keys that begin with _P_. On a terminal it first counts them and asks. If _P_ includes a whole key group with its last
separator (*kv-keyspace*(1)), only one partition is searched. The keys are still deleted separately, so a reader may see a part of the group.

A delete is a put of a tombstone, so that replicas which missed it learn of it. Without a
context it deletes every value that the replicas report, whatever its timestamp, so it may also remove a put that overlaps
it. With *--context* it deletes exactly what that get has shown, and what others have put since stays. In an *--lww* keyspace
it deletes that, too.

Of a stream, records are sent in batches, many being on their way at once, in bounded memory. A record
that is bad, refused or unknown costs only itself: it is told on stderr (the first ten of
them) and goes to the file of *--rejects*. Two records of one key in one stream may be stored in
either order. At the end a line on stderr says how many were read, deleted and
rejected, in how many seconds, and how many a second; on a terminal the same is shown meanwhile.

A stream starts with eight records under way. That number grows to 2,048, or 8 MiB, while answers
come quickly or members are down. It shrinks when answers slow down. Replicas read each value that is
replaced or deleted. So if many large values suddenly follow small ones, some records may run out of
time; a longer *--timeout* helps.

# OPTIONS

*--prefix* _P_
	Delete all keys that begin with _P_, which must not be empty, in batches and bounded memory. On a
	terminal their number is shown, and only *y* or *yes* deletes them; after any other answer the
	exit code is 1. Without a terminal it needs *--yes*. It is no snapshot: a key that is put
	meanwhile may be deleted or stay. After a failure or interruption, run the command again.

*--yes*
	With *--prefix*: do not ask, and do not count.

*-0*, *--null*
	Read keys, each ending in NUL, from stdin.

*--jsonl*
	Read JSON Lines from stdin, each an object with _key_ or _key\_b64_ (base64), so that any key
	can be given, one with a NUL, too; and _context_ if any, which counts in place of
	*--context*. Other members are passed over: what *kv-scan* and *kv-get* wrote can be read.

*--tsv*
	Read keys, a line each, escaped as *kv-scan --keys --tsv* writes them, from stdin.

*--context* _FILE_
	Delete only what the context in _FILE_ has seen, as *kv-get --context-to* saved it.

*--if-absent*
	In a linearizable keyspace: only if there is no value, which deletes nothing. Else nothing changes, and the exit code is 5.

*--if-present*
	The same, only if there is a value.

*--if-context* _FILE_
	The same, only if the key is still as the context in _FILE_ has seen it. *--context* means the same there.

; include w

*--strict*
	Count only the key's own slots, no hints.

*--rejects* _FILE_
	Of a stream: write each record that was not deleted to _FILE_, as JSON Lines with _record_
	(its line, or with *-0* its number, from 1) and _reason_. Where the key itself was bad, _raw_ or _raw\_b64_ is what
	was read; over a limit only its start, and _cut_ is true. Any other stands there as _key_
	or _key\_b64_, and its context: *kv-del --jsonl* <_FILE_ tries them again.

*--resume* _FILE_
	Of a stream: keep in _FILE_ how many records are settled, from the start of the input,
	about once a second; and if _FILE_ has a number, pass over so many first. Give the same
	input again after an interruption. Refused records count as settled; from the first
	one on that was unavailable or unknown nothing does, so that it is tried again. The
	last ones may be deleted twice, which is harmless. An input with fewer records than
	_FILE_ says is refused (exit 2): it is not the same.

; include keyspace

; include endpoint

; include timeout
	Each key has that time.

; include config

; include trace

; include help

# TEXT INPUT

Keys on stdin may be text as Windows, Excel and PowerShell save it. Lines may end in CR LF or be
blank, and a byte-order mark is not part of the first key. UTF-16 with such a mark is converted. Input
that is not text, such as a compressed file, is refused as a whole (exit 2). *-0* takes every byte as it
is.

# EXIT STATUS

If several things went wrong, the gravest decides: 7, 8, 2, 6, 4, 3, 5, 1.

*0*
	Deleted, on the disks of W replicas; or not there.

*1*
	The question of *--prefix* was not answered with yes: nothing was deleted.

*2*
	Usage, a malformed setting, bad input, no such keyspace, over a limit, W above N, a
	context that is damaged.

*3*
	Unavailable: nothing was stored. Try again.

*4*
	Unknown: too few answers in time, and it may have been stored. Read, then decide.

*5*
	The condition is not met, and the key is as it was. In a stream the others are deleted.

*6*
	Too many replicas found the key's data corrupt: the others are too few, and trying
	again does not help. Nothing was stored.

; include exit-denied

*8*
	A file could not be read or written.

# ENVIRONMENT

; include client-environment

# EXAMPLES

```
$ kv-del greeting
$ kv-del --prefix tmp:
$ kv-scan --from log:2025 --to log:2026 --keys -0 | kv-del -0
$ kv-del - <keys.txt
$ printf '%s\\n' '{"key":"a\\u0000b"}' | kv-del --jsonl
```

# SEE ALSO

*kv*(7), *kv-put*(1), *kv-scan*(1), *kv-consistency*(7)
