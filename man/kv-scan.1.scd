kv-scan(1)

# NAME

kv-scan - print keys and values in key order

# SYNOPSIS

*kv-scan* [options]

# DESCRIPTION

Prints the records of a keyspace, all of them or those of a range, in the order of their keys'
bytes. It asks for a page at a time and prints as the pages come, so it may be stopped by
*head*(1) at any time, and memory is bounded. Without a format the output is *--tsv*, with
*--keys* a key a line.

What it prints, *kv-put* reads in the same format. No format has the time at which a value
expires (*kv-put --ttl*): a copy made so has its keyspace's ttl, or none, unless *kv-put* is given a *--ttl* again,
which then holds for all of it. To keep each value's expiry, use *kv-scan --jsonl --expiry | kv-put --jsonl --keep-expiry*.

*--prefix*, *--from* and *--to* may be combined: keys that satisfy all of them are printed.

It is no snapshot: what is put or deleted while it runs may be in it or not. A key that is
there all the time is in it, in every format that can show it. Each partition needs one whole copy for that, or the
scan fails as unavailable. It also fails if the keyspace is emptied or recreated while it runs.

As a last resort, a sloppy scan reads from restarted members whose data the voters have not yet confirmed, and from partitions whose copies have all lost
data. It then warns on stderr that keys may be missing or old; the exit code does not change. With *--strict* it fails instead.

Without *--siblings*, a key with siblings is printed without a value: *--tsv* has *\\N* in its place, and
*--jsonl* null. *--csv* prints the key alone. *-0* has no place for that, and leaves the key out. The key is named on stderr, and the exit code is 5.
*--jsonl --siblings* prints all siblings, and *kv-put --jsonl* stores them as siblings. If a page fails, the records
before it are printed, and the exit code says that the rest is missing.

The first ten keys that cannot be shown are named on stderr, and a last message counts the others.

A pipeline ends with the exit code of its last command. So the output itself shows that something is missing: by
such a key without a value, and by a last record without a key (*\\N* and null again, with *-0* a NUL alone, with *--csv* the line _(records are missing in this output)_).
*kv-put*, *kv-del* and *kv-get* notice this and end with 2. Plain lines of *--keys* cannot show it.

## Which partitions a scan reads

Each page of an ordered scan searches every partition, so its cost grows with the number of partitions. There are two ways to avoid that.

In a keyspace with key groups (*kv-keyspace*(1)), a range that lies within one group is read from R replicas of one partition. *The
prefix must include the group's last separator.* With *--group-by /*:

```
--prefix ann/                    one partition
--prefix ann/2027-               one partition
--prefix ann/ --from ann/2027    one partition
--from ann/2026 --to ann/2027    one partition
--prefix ann                     all partitions: anna/1 matches, too
--from ann/2027                  all partitions: the range has no end
```

In any keyspace, *--unordered*, *--segment* and *--count* read one partition after the other, so they need no merge. Use them for a large
range whose order does not matter. *--unordered* and *--segment* need members of version 0.3.0 or newer. With an older one, *--count* reads
in key order.

# OPTIONS

*--prefix* _P_
	Only keys that begin with _P_.

*--from* _A_
	Only keys from _A_ on, _A_ included.

*--to* _B_
	Only keys before _B_.

*--limit* _N_
	Print at most N keys.

*--reverse*
	From the last key to the first.

*--unordered*
	Print the keys in no particular order, which is faster for a large range. With *--limit*, it is not defined which keys are printed. It
	cannot be combined with *--reverse*.

*--segment* _I_/_N_
	Read only the _I_-th of _N_ parts of the keyspace, so that _N_ processes can share a scan. _I_ is from 1 to _N_, and _N_ is at most 65,536. It implies
	*--unordered*. The _N_ parts together have each key once. A part consists of whole partitions, so a key group is never divided, and some parts
	are empty if _N_ exceeds the number of partitions.

*--keys*
	Print keys only. Without a format some keys are refused and left out (exit 2): those that have
	a newline, end in a carriage return, or begin with a byte-order mark, since
	programs that read lines drop these. *--tsv* and *--jsonl* have any key, and *kv-get* and *kv-del*
	read them with the same option.

*--count*
	Print how many keys there are, and nothing else. The keys are counted partition by partition. No number is printed if a page fails.

*--meta*
	Print what is known about each key's values in their place: _KEY_ TAB _SIZE_ TAB _EXPIRY_ TAB
	_TIME_ TAB _SIBLINGS_, the key escaped as in *--tsv*. _SIZE_ is in bytes, of all siblings together;
	_EXPIRY_ is when the last of them expires, or *-*; _TIME_ is when the newest was put; _SIBLINGS_ is
	how many there are, 1 without a conflict. Times are in UTC and sort as text. With *--jsonl*:
	_key_, _size_, _expiry_ (or null), _timestamp_ and _siblings_.

*--expiry*
	With *--jsonl*: add _expiry_ (or null), _timestamp_ and _size_ to each value's line.

*-0*, *--null*
	Records as _KEY_ NUL _VALUE_ NUL; with *--keys*, _KEY_ NUL. A key or value that has a NUL
	is refused and left out (exit 2), as is a key with siblings (exit 5).

*--jsonl*
	Records as JSON Lines.

*--tsv*
	Records as _KEY_ TAB _VALUE_, escaped.

*--csv*
	Print _KEY_,_VALUE_ for spreadsheets. See *FORMATS*. It cannot be combined with *--meta*.

*--header*
	With *--csv*: begin with a row that names the columns.

*--column* _NAME_
	With *--csv*: read each value as a JSON object, and print its member _NAME_ as a column in place of the value. The option may be
	repeated, and implies *--header*. A member that is missing or null gives an empty cell. A value that is not a JSON object is refused (exit 2).

*--siblings*
	With *--jsonl*: a line for each sibling, with its _dot_ and the _context_ that covers all.

; include r

*--strict*
	Count only what the keys' own slots hold durably, no hints.

; include keyspace

; include endpoint

; include timeout
	Each page has that time.

; include config

; include trace

; include help

# FORMATS

*-0*
	_KEY_ NUL _VALUE_ NUL ... Any bytes but NUL.

*--tsv*
	_KEY_ TAB _VALUE_ NEWLINE. The bytes tab, newline, carriage return, backslash and NUL are
	written \\t \\n \\r \\\\ \\0, and a byte-order mark that begins a key \\ufeff. Any bytes.

*--jsonl*
	An object a line: _key_ and _value_; _key\_b64_ or _value\_b64_, in base64, where the bytes are
	not UTF-8; with *--siblings* also _dot_ and _context_. Any bytes.

*--csv*
	The output follows RFC 4180, with commas and CR LF, in UTF-8. A key or value that is not UTF-8, or has a NUL, is refused (exit 2).

	A spreadsheet would run a cell as a formula if it begins with =, +, -, @, a tab or a carriage return. Such a cell gets an apostrophe in front,
	unless it is a plain negative number. *kv-put --csv* removes the apostrophe again; other programs see it as part of the cell.

# EXIT STATUS

If several things went wrong, the gravest decides: 7, 8, 2, 6, 4, 3, 5, 1.

*0*
	All was printed.

*2*
	Usage, a malformed setting, no such keyspace, R above N, a record the format cannot show.

*3*
	Unavailable: for some partition too few replicas answered in time; or the keyspace was emptied. With *--unordered* or
	*--segment*: the coordinator is older than 0.3.0. An older kv-node behind a newer coordinator gives exit 2.

*5*
	A key has siblings.

*6*
	Too many replicas found the data corrupt: the others are too few, and trying again
	does not help. One that is corrupt beside enough others does no harm.

; include exit-denied

*8*
	stdout could not be written.

# ENVIRONMENT

; include client-environment

# EXAMPLES

```
$ kv-scan --prefix user: --limit 10
$ kv-scan --count --prefix user:
$ kv-scan --jsonl | kv-put --jsonl --keyspace copy
$ kv-scan --prefix log:2026-11- --reverse --jsonl | head -n 20 | jq -r .value
$ kv-scan --prefix user: --csv --column name --column city >users.csv
```

The last 50 events of one user, in a keyspace with *--group-by /*; and an export by four processes:

```
$ kv-scan --keyspace events --prefix ann/ --reverse --limit 50
$ seq 4 | xargs -P 4 -I % sh -c 'kv-scan --keyspace events --segment %/4 --jsonl >part%.jsonl'
```

The ten largest values; and deleting what was put before October, and is over a megabyte:

```
$ kv-scan --meta | sort -t "$(printf '\\t')" -k 2,2nr | head
$ kv-scan --meta | awk -F '\\t' '$4 < "2026-10" && $2 > 1e6 { print $1 }' | kv-del --tsv
```

Rename a prefix, siblings included. The records that were read are deleted with their contexts, so what
others write meanwhile stays under its old name. The new names must be unused: a value that is there
already becomes a sibling. The copies live for ever unless *--ttl* is given. Without *pipefail* a failure
of *jq* would go unnoticed. (A key that is not UTF-8 stands in _key\_b64_, and has to be renamed there.)

```
$ set -o pipefail
$ kv-scan --prefix old: --jsonl --siblings >old.jsonl &&
    jq -c '.key |= sub("^old:"; "new:")' old.jsonl | kv-put --jsonl &&
    kv-del --jsonl <old.jsonl
```

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-put*(1), *kv-del*(1), *kv-watch*(1), *kv-keyspace*(1), *kv-consistency*(7)
