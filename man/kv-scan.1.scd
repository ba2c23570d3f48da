kv-scan(1)

# NAME

kv-scan - print keys and values in key order

# SYNOPSIS

*kv-scan* [options]

# DESCRIPTION

*kv-scan* prints the keys and values of a keyspace or range, sorted by the bytes of the keys, in bounded memory:

```
$ kv-scan --prefix user: --limit 2
user:1  Ada
user:2  Grace
```

On a terminal, control characters and bytes that are not UTF-8 are shown as escapes, such as \\x1b, unless the format has its own.
Pipes and files get the exact bytes.

Without *--snapshot*, a scan may or may not show concurrent changes. It includes every key that exists for the whole scan, or
exits 3. If a partition has only replicas that have lost data or are unconfirmed after a restart, a sloppy scan prints what they
have before it exits 3; *--strict* fails at once.

Each page of an ordered scan searches every partition, unless the range lies within one key group (*kv-keyspace*(1)). With
*--group-by /*, *--prefix ann/* is within one group, but *--prefix ann* is not. A scan also reads deleted keys until they are
purged; the reader of a queue can skip them with *--from*.

## Snapshots

In a cp keyspace, *--snapshot* prints exactly the keys and values that the range had at one moment during the command. It shows no part of a
transaction, and no change that is not yet agreed on. It needs only the role _read_, and a majority of each partition's replicas.

It reads the whole range into memory, up to 1 GiB, before it prints anything or applies *--limit*. Each key needs about 600 bytes beyond its
own, and so does a deleted one until it is purged. It then reads the range's versions again until nothing has changed, except for up to 1,024 keys
with 4 MiB, which it reads in a transaction and may briefly lock. If more keep changing until *--timeout*, it exits 3.

With *--jsonl*, each line has its key's _context_ and the field _snapshot_. Such an export can be edited and passed to *kv-txn*(1), and
cannot overwrite a later change.

## Incomplete output

A value is left out if the format cannot represent it, or if it has siblings and *--siblings* is not given. Stderr names the first
ten such keys. The output marks what is missing, except with *--keys* and no format. *kv-put*, *kv-del* and *kv-get* exit 2 if
something that they need is marked.

[[ *Format*
:[ *Missing value*
:[ *Last record, if keys are missing*
|  *--tsv*
:  \\N
:  the key \\N
|  *--jsonl*
:  null
:  a null key
|  *--csv*
:  the key alone
:  (records are missing in this output)
|  *-0*
:  the key is omitted
:  a single NUL

# OPTIONS

*--prefix* _P_
	Print only keys that begin with _P_.

*--from* _A_, *--to* _B_
	Print only keys from _A_ (inclusive) to _B_ (exclusive). Either bound can be used alone, or with *--prefix*.

*--limit* _N_
	Print at most _N_ keys.

*--reverse*
	Print in descending order. *--from* is still the lower bound.

*--snapshot*
	Read the range at one moment; see *Snapshots*. It excludes *--unordered*, *--segment* and *--r*.

*--unordered*
	Read partition by partition, which is faster for a large range. With *--limit*, any keys may be chosen.

*--segment* _I_/_N_
	Read only part _I_ (from 1) of _N_ (at most 65,536), unordered. Each key is in exactly one part, and a key group is never
	divided. A part may be empty.

*--keys*
	Print only the keys. Without a format, each line is one literal key, and a key is skipped (exit 2) if it contains a newline,
	ends in a carriage return, or begins with a byte-order mark.

*--count*
	Print only the number of keys, or nothing if the scan fails.

*--meta*
	Print five tab-separated columns, or JSON fields, instead of values. Times are in UTC and sort as text.

	- _key_, escaped as in *--tsv*
	- _size_ of all siblings together, in bytes
	- _expiry_ of the last sibling to expire; *-* or null means never
	- _timestamp_ of the newest sibling
	- _siblings_, the number of concurrent values, including equal ones

*--expiry*
	With *--jsonl*: add _timestamp_ and _size_, and a null _expiry_ for values that never expire. In a keyspace with a time to live,
	such values have _"never"_, also without this option.

*--siblings*
	With *--jsonl*: print one line per sibling, with its _dot_ and the _context_ that covers all siblings. *kv-put --jsonl*
	stores them as siblings again. Only this option and *--snapshot* print a context. Without one, writing a line back or deleting its key also
	replaces any value that was written since the scan.

*-0*, *--null*, *--tsv*, *--jsonl*, *--csv*
	Print in one of these *FORMATS*, which *kv-put*(1) can read. The default is *--tsv*.

*--header*
	With *--csv*: begin with the columns' names.

*--column* _NAME_
	With *--csv*: print this field of each value, which must be a JSON object. A missing or null field gives an empty cell. The
	option may be repeated, and implies *--header*.

; include r

; include strict

; include keyspace

; include endpoint

; include timeout
	The limit applies to each page.

; include config

; include trace

; include help

# FORMATS

; include formats

# EXIT STATUS

The codes are those of *kv*(7). They also cover these cases:

*2*
	The format cannot represent a record. Or a snapshot is too large, or its keyspace is not cp.

*3*
	Keys may be missing or old: too few complete replicas answered in time, or the keyspace was emptied or recreated. A scan also
	stops at a value that may have expired while the time is disputed (*kv-consistency*(7)).

*5*
	A key has siblings, and *--siblings* was not given.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Export two fields to a spreadsheet:

```
$ kv-scan --prefix user: --csv --column name --column city >users.csv
```

Copy a keyspace with its expiry times. If only the target has a time to live, values without an expiry get it, unless you add
*--expiry* and *kv-put --keep-expiry*.

```
$ kv-scan --jsonl | kv-put --jsonl --keyspace copy
```

Delete the values over a megabyte that were written before October 2026:

```
$ kv-scan --meta | awk -F '\\t' '$4 < "2026-10" && $2 > 1e6 { print $1 }' | kv-del --tsv
```

Rename a prefix, replacing any values under the new names. A key that is not UTF-8 stops it before any change. A value
that is written meanwhile remains under its old
key; in a cp keyspace, *kv-del* then exits 5. An lww keyspace cannot keep such a value, so *kv-del* exits 2 there and deletes
nothing. Stop its writers first, and end with *kv-del --prefix old:* instead.

```
$ from=old: to=new:
$ kv-scan --prefix "$from" --jsonl --siblings >old.jsonl &&
    jq -cn --arg from "$from" --arg to "$to" 'inputs | .key |=
      if startswith($from) then $to + ltrimstr($from) else error end' old.jsonl >new.jsonl &&
    kv-put --jsonl <new.jsonl &&
    kv-del --jsonl <old.jsonl
```

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-put*(1), *kv-del*(1), *kv-watch*(1), *kv-keyspace*(1), *kv-consistency*(7)
