kv-scan(1)

# NAME

kv-scan - print keys and values in key order

# SYNOPSIS

*kv-scan* [options]

# DESCRIPTION

*kv-scan* prints the keys and values of a keyspace, or of a range in it, sorted by the bytes of the keys:

```
$ kv-scan --prefix user: --limit 2
user:1  Ada
user:2  Grace
```

The default format is *--tsv*, and *kv-put*(1) can read all *FORMATS*. Records are fetched in pages, so memory is bounded.

A scan is not a snapshot: it may or may not show concurrent writes and deletes. It does include every key that exists for the
whole scan. For that it needs one replica of each partition that has lost no data. Otherwise it exits 3, or warns as follows.

As a last resort, a sloppy scan reads from restarted members that the voters have not yet confirmed, and from partitions whose
replicas have all lost data. It then warns that keys may be missing or old; the exit code does not change. With *--strict* it
fails instead.

## Incomplete output

A value is not printed if the format cannot represent it (exit 2), or if the key has siblings and *--siblings* is not given
(exit 5). The first ten such keys are named on stderr. If a page cannot be read, the scan fails after the records before it.

A pipeline returns only its last command's exit code, so the output also marks what is missing. *kv-put*, *kv-del* and *kv-get*
exit 2 if a key or value that they need has such a mark. *--keys* without a format has no marks.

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

## Which partitions a scan reads

Each page of an ordered scan searches every partition, which costs more as their number grows. These scans do not:

- A range within one key group (*kv-keyspace*(1)) is read from one partition. With *--group-by /*, that holds for
  *--prefix ann/* and *--from ann/2026 --to ann/2027*, but not for *--prefix ann*, which also matches _anna/1_.
- *--unordered*, *--segment* and *--count* read partition by partition.

A scan also reads deleted keys until they are purged, which happens soon if scans keep passing many (*kv-consistency*(7)). The reader of
a queue can skip them with *--from*.

# OPTIONS

*--prefix* _P_
	Print only keys that begin with _P_. A key must also satisfy any *--from* and *--to*.

*--from* _A_, *--to* _B_
	Print only keys from _A_ (inclusive) to _B_ (exclusive). Either bound may be left out.

*--limit* _N_
	Print at most _N_ keys.

*--reverse*
	Print in descending order. *--from* is still the lower bound.

*--unordered*
	Print the keys in no particular order, which is faster for a large range. With *--limit*, it is undefined which keys are
	printed. This option excludes *--reverse*.

*--segment* _I_/_N_
	Read only part _I_ of _N_, so that _N_ processes can share a scan. _I_ is from 1 to _N_, and _N_ is at most 65,536. This
	implies *--unordered*. Each key is in exactly one part. Parts consist of whole partitions, so a key group is never divided,
	and a part may be empty.

*--keys*
	Print only the keys. Without a format, each line is one literal key, and a key is skipped (exit 2) if it contains a newline,
	ends in a carriage return, or begins with a byte-order mark. *--tsv* and *--jsonl* can represent any key.

*--count*
	Print only the number of keys. Nothing is printed if a page cannot be read.

*--meta*
	Print metadata instead of values, in five tab-separated columns:

	- _key_, escaped as in *--tsv*
	- _size_ of all siblings together, in bytes
	- _expiry_ of the last sibling to expire, or *-* for never
	- _timestamp_ of the newest sibling
	- _siblings_: the number of concurrent values, including equal ones, which other output shows as one

	Times are in UTC and sort as text. With *--jsonl*, these are the field names, and _expiry_ is null for never.

*--expiry*
	With *--jsonl*: add _expiry_ (or null), _timestamp_ and _size_ to each value's line.

*--siblings*
	With *--jsonl*: print one line per sibling, with its _dot_ and the _context_ that covers all siblings. *kv-put --jsonl*
	stores these lines as siblings again.

*-0*, *--null*, *--tsv*, *--jsonl*
	Print in one of these *FORMATS*. With *--keys*, *-0* prints _KEY_ NUL.

*--csv*
	Print _KEY_,_VALUE_ for spreadsheets. See *FORMATS*. This option cannot be combined with *--meta*.

*--header*
	With *--csv*: begin with a row that names the columns.

*--column* _NAME_
	With *--csv*: read each value as a JSON object, and print its field _NAME_ instead of the whole value. The option may be
	repeated, and implies *--header*. A missing or null field gives an empty cell. A value that is not a JSON object is
	refused (exit 2).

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

*--csv*
	RFC 4180, with commas and CR LF. Keys and values must be UTF-8 without NUL. Cells are quoted where *kv-put --csv* needs that
	to read them back unchanged.

	To prevent formulas in a spreadsheet, a cell that begins with =, +, -, @, a tab or a carriage return gets an apostrophe in
	front, unless it is a plain negative number. Only *kv-put --csv* removes the apostrophe.

# EXIT STATUS

; include exit-order

*0*
	All records were printed.

*2*
	Invalid usage or setting, no such keyspace, R above N, _local-quorum_ in a data centre without replicas, or a record that the
	format cannot represent.

*3*
	Unavailable: too few replicas of a partition answered in time, or the keyspace was emptied or recreated.

*5*
	A key has siblings, and *--siblings* was not given.

; include exit-corrupt

; include exit-denied

*8*
	stdout could not be written.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Export two fields of each user to a spreadsheet:

```
$ kv-scan --prefix user: --csv --column name --column city >users.csv
```

Copy a keyspace with its expiry times, which are lost without the two expiry options:

```
$ kv-scan --jsonl --expiry | kv-put --jsonl --keep-expiry --keyspace copy
```

Export a keyspace with four processes:

```
$ seq 4 | xargs -P 4 -I % sh -c 'kv-scan --segment %/4 --jsonl >part%.jsonl'
```

Delete the values over a megabyte that were written before October 2026:

```
$ kv-scan --meta | awk -F '\\t' '$4 < "2026-10" && $2 > 1e6 { print $1 }' | kv-del --tsv
```

Rename a prefix, including siblings. Without *pipefail*, a failure of *jq* would go unnoticed.

```
$ set -o pipefail
$ kv-scan --prefix old: --jsonl --siblings >old.jsonl &&
    jq -c '.key |= sub("^old:"; "new:")' old.jsonl | kv-put --jsonl &&
    kv-del --jsonl <old.jsonl
```

The delete uses the scanned contexts, so a value that is written meanwhile remains under its old key. The new keys must be
unused, or their existing values become siblings. Expiry times are not copied. A key that is not UTF-8 must be renamed in
_key\_b64_.

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-put*(1), *kv-del*(1), *kv-watch*(1), *kv-keyspace*(1), *kv-consistency*(7)
