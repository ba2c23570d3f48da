kv-put(1)

# NAME

kv-put - store a value under a key, or a stream of records

# SYNOPSIS

*kv-put* [options] _KEY_ [_VALUE_]++
*kv-put* *-0*|*--tsv*|*--jsonl*|*--csv* [options]++
*kv-put* *--files* [options] _PATH_...

# DESCRIPTION

*kv-put* replaces the values of _KEY_ with _VALUE_, byte for byte:

```
$ kv-put greeting hello
$ kv-put photo:7 <photo.jpg
```

If _VALUE_ is missing or *-*, the value is all of stdin. A terminal or a partly read file needs *-*. After *--*, a lone dash is
refused as a value, because it may be data; use *--value* for that.

## Streams

With a format option, *kv-put* stores all records on stdin, in parallel and in bounded memory. A key's last record wins. A failed
record does not stop the others. The first ten failures and a summary go to stderr. With routing, it reads up to 32 MiB
ahead and sends each partition's records together, so records of different keys may be stored in any order.

# OPTIONS

*--value* _TEXT_
	Store exactly _TEXT_, and never read stdin. Use this in scripts: if _v_ is empty, *kv-put k $v* reads stdin, which may be a
	loop's input.

*--file* _FILE_
	Store the contents of _FILE_.

*--allow-empty*
	Accept an empty single value from a pipe or device. Arguments, regular files and records may always be empty.

*-0*, *--null*, *--tsv*, *--jsonl*, *--csv*
	Read a stream; see *kv-records*(5).

*--ttl* _DURATION_
	Expire values after this time, up to _36500d_. The default is the keyspace's time to live, not the replaced value's expiry.

*--no-expiry*
	Never expire values, whatever the keyspace or records say.

*--keep-expiry*
	With *--jsonl*: let _expiry_ override _ttl_ and *--ttl*. A past time removes the value. Without _ttl_, null means never.

*--context* _FILE_
	Replace only the values that *kv-get --context-to* _FILE_ read. Later ones remain as siblings. In a cp keyspace, this means
	*--if-context*. In an lww keyspace, the later put wins anyway, and the context only makes this one newer than the value that was read.

*--context-to* _FILE_
	Save a single put's new context in _FILE_, which may be a pipe. A failed put leaves it unchanged.

*--sibling*
	Add the value as a sibling. An lww or cp keyspace refuses this.

*--if-absent*, *--if-present*, *--if-context* _FILE_
	These need a cp keyspace. Store only if the key is absent, exists, or is unchanged since _FILE_ was saved. A purge invalidates
	a missing key's context, so use *--if-absent* for such a key.

; include w

; include strict

*--rejects* _FILE_
	Save a stream's failed records; see *REJECTS* in *kv-records*(5).

; include resume

*--keep-position*
	Keep the files of *--resume*.

*--quiet*
	Print only failures and warnings.

*--files*
	Store each file under its path, recursively, without a leading slash or anything up to the last _.._ component. Keys
	have no empty or _._ components, so *--files .* stores _./a_ as _a_. An empty directory becomes a key ending in a slash. Modes,
	owners and times are not stored. Skipped files cause a nonzero exit.

*--follow-links*
	With *--files*: follow symbolic links within directories, instead of skipping them.

*--prefix* _P_
	With *--files*: put _P_ before each key.

; include keyspace

; include endpoint

; include timeout
	The limit applies to each record, plus two seconds per MiB beyond the first.

; include config

; include trace

; include help

## CSV options

*--header*
	The first row names the columns.

*--separator* _CHAR_
	Split at this character, _comma_, _semicolon_ or _tab_.

*--key-column* _COLUMN_
	Take keys from this column, given by its name or else its number (default: _1_). With *--jsonl*, store each whole object
	under this top-level field, a string or number. Other fields then have no special meaning, and the next two options also apply.

*--key-prefix* _P_
	Put _P_ before each key. An empty key cell is still rejected.

*--value-column* _COLUMN_
	Take values from this column.

*--encoding* _NAME_
	Convert from _utf-8_ (the default), _windows-1252_ or _iso-8859-1_. A byte-order mark overrides this.

*--backslashes*
	Read backslash escapes, as cqlsh and MySQL write them; \\N is null. By default, that and escaped quotes are refused.

*--short-rows*
	Treat a row's missing last cells as empty. Otherwise a row needs every cell that is stored, and a last row without a line end
	needs all cells.

*--verbatim*
	Keep spaces, backslashes before quotes, and rows of several cells that resemble titles or headers.

# EXIT STATUS

The codes are those of *kv*(7). Exit 0 means that every value is on the disks of W replicas. For one key, exit 3, 5 or 6 means
that nothing was stored. After exit 4 the value may have been stored, so read the key before you retry.

In a stream or with *--files*, the code describes the failed records, and the others are stored. If the file of *--context-to*,
*--rejects* or *--resume* cannot be opened, nothing is stored (exit 8).

# LIMITS

A key has 1 to 1,024 bytes. A value has at most 1 MiB, unless members and commands set _value\_bytes\_max_ (*kv.toml*(5)). A key
cannot grow beyond 100 live siblings, equal ones included, or beyond 4 MiB in several siblings.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Load a file, and retry its failures:

```
$ kv-put --tsv --rejects bad <pairs.tsv
$ kv-put --jsonl --rejects bad <bad
```

Load a spreadsheet:

```
$ kv-put --csv --header --key-column id --key-prefix user: <users.csv
```

Import from Consul or etcd, without leases, flags and revisions:

```
$ consul kv export | jq -c '.[] | {key, value_b64: .value}' | kv-put --jsonl
$ curl -fsS "$CONSUL/v1/kv/?recurse" |
    jq -c '.[] | {key: .Key, value_b64: (.Value // "")}' | kv-put --jsonl
$ etcdctl get --prefix '' -w json |
    jq -c '.kvs[]? | {key_b64: .key, value_b64: (.value // "")}' | kv-put --jsonl
```

# SEE ALSO

*kv*(7), *kv-records*(5), *kv-get*(1), *kv-del*(1), *kv-scan*(1), *kv-update*(1), *kv-merge*(1), *kv-consistency*(7)
