kv-put(1)

# NAME

kv-put - store a value under a key, or a stream of records

# SYNOPSIS

*kv-put* [options] _KEY_ [_VALUE_]++
*kv-put* [options] *--value* _TEXT_ _KEY_++
*kv-put* *-0* | *--tsv* | *--jsonl* | *--csv* [options]++
*kv-put* *--files* [options] _PATH_...

# DESCRIPTION

*kv-put* stores a value under _KEY_, and exits 0 once W replicas have it on disk:

```
$ kv-put greeting hello
$ kv-put photo:7 <photo.jpg
```

The value comes from _VALUE_, *--value* or *--file*. Without these, or if _VALUE_ is *-*, it is all of stdin. A terminal is
read only with *-*. The value is stored byte for byte, and may be empty.

A plain put replaces the key's values. To keep a concurrent write, use *--context* or a condition (*kv-consistency*(7)).

In scripts, use *--value*. If _v_ is empty, *kv-put k $v* reads stdin, which in a *while read* loop is the rest of the loop's
input. Under cron, stdin is empty, so a put without a value stores an empty one, with a warning. To renew only the time to
live, use *kv-update --ttl*.

## Streams

With *-0*, *--tsv*, *--jsonl* or *--csv*, *kv-put* stores all records on stdin, in parallel batches and in bounded memory.
Records with the same key are stored in input order, so the last one wins.

A record that fails does not stop the others. The first ten failures are reported on stderr by line number, and *--rejects* saves
all. If the keyspace does not exist, *kv-put* stops, and *--rejects* gets the whole input. A final line on stderr counts the
records that were read, stored and rejected.

Up to 2,048 records or 8 MiB are in flight. Replicas must read each value that is replaced or deleted, so raise *--timeout* if
records time out when many large values suddenly follow small ones.

# OPTIONS

*--value* _TEXT_
	Store exactly _TEXT_, even if it is empty, is *-*, or looks like an option. Stdin is never read.

*--file* _FILE_
	Store the contents of _FILE_.

*-0*, *--null*, *--tsv*, *--jsonl*
	Read records from stdin; see *FORMATS*.

*--csv*
	Read a spreadsheet's rows from stdin. See *CSV*. The next eight options need *--csv*, except as *--key-column* says.

*--header*
	The first row names the columns, and is not stored.

*--separator* _CHAR_
	The separator: one character, _comma_, _semicolon_ or _tab_. By default it is detected.

*--key-column* _COLUMN_
	Take the keys from this column. Give its number, from 1, or with *--header* its name. Default: _1_.

	With *--jsonl*, store each line's whole object under its top-level field of this name, which must be a string or a number.
	No other field has a meaning then. *--key-prefix* works, too, and *--value-column* chooses a field as the value.

*--key-prefix* _P_
	Put _P_ before each key. A row with an empty key cell is still rejected.

*--value-column* _COLUMN_
	Take the values from this column, and ignore the others.

*--encoding* _NAME_
	The input is _utf-8_ (the default), _windows-1252_ or _iso-8859-1_, unless it has a byte-order mark. It is stored as UTF-8.

*--short-rows*
	Treat the cells that a row lacks at its end as empty.

*--verbatim*
	Keep all spaces, and do not take a row of several cells for a title or a further header.

*--ttl* _DURATION_
	Make each value expire after this time, such as _30m_, up to _36500d_. The default is the keyspace's time to live, if any. A
	value never inherits the expiry of the one that it replaces.

*--keep-expiry*
	With *--jsonl*: make each value expire at its record's _expiry_, a UTC time such as _"2027-01-31T12:00:00Z"_ that overrides
	_ttl_ and *--ttl*. A time in the past makes the key's value disappear. Without this option, _expiry_ is ignored, with a
	warning.

*--context* _FILE_
	Replace only the values that were read when *kv-get --context-to* saved _FILE_. Values written since then remain as siblings.
	In a linearizable keyspace, this is the same as *--if-context*.

*--context-to* _FILE_
	For a single key: save the new context in _FILE_, so that a later put with *--context* replaces this value. If the put
	fails, _FILE_ keeps its contents. It may be a pipe.

*--sibling*
	Keep the existing values, and add this one as a sibling.

*--if-absent*
	Store only if the key does not exist; otherwise exit 5. This and the next two options need a linearizable keyspace.

*--if-present*
	Store only if the key exists.

*--if-context* _FILE_
	Store only if the key has not changed since the context in _FILE_ was saved. If the key did not exist then, use
	*--if-absent*, because a purge (*kv-consistency*(7)) invalidates the context of a missing key.

; include w

; include strict

*--rejects* _FILE_
	Write the failed records of a stream to _FILE_ as JSON Lines, which *kv-put --jsonl* can retry. Each has _record_ (the line
	number, or with *-0* the record number, from 1), _reason_, and its key, value, context, ttl and expiry. A malformed record
	is in _raw_ or _raw\_b64_; _cut_ is true if only its start was saved. Correct those in the input, and load them from
	there, without the old *--resume* file.

	Give a retry another _FILE_, but otherwise the same options, above all *--keyspace*, *--sibling* and any condition. Leave out
	only *--resume*, and those for the input's format, columns and key prefix. A retry is a new put: its ttl starts again, and it
	may replace later values, also those from the same input. If keys repeat, load the input again instead.

	_FILE_ must be a regular file other than stdin and the files of *--resume*. It is overwritten, but a resumed run appends to
	it, so it may then list records that have since been stored.

	Do not pipe _FILE_ into the command that overwrites it: if the pipeline opens it late, it finds no records. Because _FILE_
	may hold their only copy, a command whose stdin is a pipe or socket saves them first, and names the copy in a warning. The copy of
	_dir/bad_ is _dir/.bad.old-XXXXXX_, or else a file in *$TMPDIR* or _/tmp_. If none can be written, the command exits 8. Each run
	makes its own copy, which you must delete. A job avoids that by moving _FILE_ away before the next run.

	A reader that is cut off within a line could pass on a wrong key or value. So if _FILE_ is open or is not yours, and the
	pipeline may be reading it, a new file takes its place. Links and locks stay with the old one, and the owner may change. If
	that fails, the command exits 2. The pipeline may be reading _FILE_ if one of its commands has opened it, runs as another user
	or in another container, or can read from such a process, a named pipe or a socket, as any client of a server can. Under *cron*
	or *ssh*, begin the job with *exec </dev/null*, so that their stdin does not count. _FILE_ may also be replaced if only another
	user or container has it open. So follow it with *tail -F*, and lock a separate file. Over NFS, a reader on another host may
	get an error when _FILE_ is replaced.

; include resume

*--files*
	Treat all arguments as files or directories to store. See *FILES*.

*--prefix* _P_
	With *--files*: put _P_ in front of each key.

; include keyspace

; include endpoint

; include timeout
	The limit applies to each record. A value above 1 MiB gets two more seconds for each further MiB.

; include config

; include trace

; include help

# FILES

*--files* stores each file under its path, without a leading slash and everything up to the last _.._ component.
*kv-get --to* writes the files back. Directories are stored recursively, and an empty one becomes a key that ends in a slash,
with an empty value. Names may contain any bytes. Symbolic links are followed. Modes, owners and times are not stored.

A file that cannot be read or stored is reported and skipped, and the exit code is not 0.

# FORMATS

; include formats

	The optional fields _context_ and _ttl_ (a string such as _"30m"_) override *--context* and *--ttl*. A null field counts
	as missing. Other fields are ignored, so the output of *kv-get* and *kv-scan* is valid input.

	A _value_ that is an object, array, number or boolean is stored as JSON text without white space. A _key_ may be a number.
	Numbers keep all their digits.

A record whose value is marked as missing (*\\N* in *--tsv*, null in *--jsonl*) is rejected.

# CSV

*--csv* reads RFC 4180 as spreadsheets write it. Lines may end in LF, CR LF or CR. Blank rows and empty trailing columns are
ignored. UTF-16 with a byte-order mark is converted. The apostrophe that *kv-scan --csv* puts in front of a formula is removed.

With two columns, one is the key and the other the value. With more, you need *--value-column* or *--header*. With *--header*
alone, the value is a JSON object that has the other columns as strings. The key column needs no name. If a column's name is a
number, the name wins over the position. If, say, column 4 has no name or repeats the name _size_, it is stored as _column\_4_ or
_size\_4_, with a warning. Unnamed columns at the end are stored only in the rows that fill them, and only if a row in the first
64 KiB does. Otherwise, and if the value is a single column, such a row is refused.

A repeated key often means that *--key-column* is wrong, so *kv-put* warns of repeats among about the last million keys.

## Separators and spaces

The separator (comma, semicolon, tab or *|*) and the number of columns are detected from the first 64 KiB. A first line such as
_sep=;_ names the separator. If a space follows every separator in that sample, as in _7, Ada, London_, the spaces around
unquoted cells are dropped, with a warning. Other files, and all tab-separated ones, keep them. Column names are always trimmed.

## Titles and headers

Without *--header*, every row is a record. With *--header*, *kv-put* makes these guesses, and reports each on stderr:

- It skips empty rows and titles above the header: rows with text in one cell only, and a first row such as _Sales, March_
  if the next row is wider. If that row is only likely to be a title, the input is refused.
- It skips rows that repeat the header, as in concatenated files.
- It rejects the row after the header if that looks like a second header, such as dashes, or words above numeric columns.

In a table without numbers, a title or a second header can go unnoticed. If a guess is wrong, use *--verbatim*.

## Errors

Ambiguous input is refused before anything is stored (exit 2). For example, the separator cannot be determined, the start of
the input is not UTF-8, or *--key-column* gives the name of two columns.

A row is rejected if it has too many cells, is not UTF-8, or has text after a closing quote. So is one with a space before an
opening quote, unless spaces are being dropped. Without *--short-rows*, a row must have its key and value cells. It needs all
cells if it becomes a JSON object, or if it is the last and has no line end.

# TEXT INPUT

With *--tsv* and *--jsonl*, lines may end in CR LF, so a carriage return at the end of a value must be escaped. Blank lines and
a leading byte-order mark are ignored, and UTF-16 with a byte-order mark is converted. With *-0*, every byte is taken literally.

Use *--csv* for a spreadsheet's file, even if it is tab-separated: *--tsv* keeps the quotes around cells, and reads backslashes
as escapes.

These inputs are refused before anything is stored (exit 2): compressed files, .xlsx files, dumps from *kv-dump*(1), UTF-16
without a byte-order mark, a JSON array (convert it with *jq -c '.[]'*), and lines that end in CR alone. *--tsv* also refuses
input that has commas or semicolons and no tabs.

# CONSUL AND ETCD

*kv-put* refuses their exports, which are in base64, until you convert them. Leases, flags and revisions are not kept.

```
$ consul kv export | jq -c '.[] | {key, value_b64: .value}' | kv-put --jsonl
$ curl -fsS "$CONSUL/v1/kv/?recurse" |
    jq -c '.[] | {key: .Key, value_b64: (.Value // "")}' | kv-put --jsonl
$ etcdctl get --prefix '' -w json |
    jq -c '.kvs[]? | {key_b64: .key, value_b64: (.value // "")}' | kv-put --jsonl
```

# EXIT STATUS

; include exit-order
In a stream, the code describes the records that failed; the others are stored.

*0*
	The value is on the disks of W replicas.

*2*
	Invalid usage, setting or input, no such keyspace, a limit exceeded, W above N, or a damaged context.

*3*
	Unavailable: the value was not stored. It is safe to retry.

*4*
	Unknown outcome: too few replicas answered in time, and the value may have been stored. Read the key before you retry.

*5*
	The condition was not met, and the value was not stored.

; include exit-corrupt
	The value was not stored.

; include exit-denied
; include exit-read-only

*8*
	A file could not be read or written. If the file for *--context-to*, *--rejects* or *--resume* cannot be opened, nothing
	is stored.

# LIMITS

A key has 1 to 1,024 bytes. A value has at most 1 MiB; to change that, set _value\_bytes\_max_ (*kv.toml*(5)) for both the
members and the commands. A put is refused if it would grow a key beyond 100 siblings, or beyond 4 MiB in several siblings.
Equal, deleted and expired values do not use up that limit.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Load a file, show why any records failed, and retry them:

```
$ kv-put --tsv --rejects bad <pairs.tsv || jq -r .reason bad
$ kv-put --jsonl <bad
```

Load a spreadsheet, with one JSON object per row:

```
$ printf 'id,name,city\\n7,Ada,London\\n' |
    kv-put --csv --header --key-column id --key-prefix user:
$ kv-get user:7
{"name":"Ada","city":"London"}
```

Store a directory tree, and extract it:

```
$ kv-put --files site
$ kv-scan --keys -0 --prefix site/ | kv-get -0 --to back -
$ diff -r site back/site
```

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-del*(1), *kv-scan*(1), *kv-update*(1), *kv-merge*(1), *kv-consistency*(7)
