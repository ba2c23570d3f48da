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

A plain put replaces the key's values. With *--context*, it replaces only the values that an earlier *kv-get* returned, and
any value written since then remains as a sibling (*kv-consistency*(7)). In a linearizable keyspace, a put can have a
condition, such as *--if-absent*.

In scripts, use *--value*, which avoids two mistakes:

- If _v_ is empty, *kv-put k $v* has no _VALUE_ and reads stdin. In a *while read* loop, it stores the rest of the loop's
  input. *kv-put* can warn of this only if that input is a file. Give *-* if you do want the rest.
- Under cron, stdin is empty, so *kv-put --ttl 1h* _KEY_ stores an empty value, with a warning. To keep a value and renew
  its time to live, use *kv-update --ttl*.

## Streams

With *-0*, *--tsv*, *--jsonl* or *--csv*, *kv-put* stores all records on stdin, in parallel batches and in bounded memory.
Records with the same key are stored in input order, so the last one wins.

A record that fails does not stop the others. The first ten failures are reported on stderr by line number (record number
with *-0*), and *--rejects* saves all of them. If the keyspace does not exist, *kv-put* reports that once and stops reading;
with *--rejects*, it copies the whole input to that file.

A final line on stderr shows how many records were read, stored and rejected, the time taken, and the rate. On a terminal,
the line also shows progress.

A stream starts with about 60 small records in flight. This window grows to 2,048 records or 8 MiB while replies are fast,
and shrinks when replies slow down. Replicas must read each value that is replaced or deleted, so records can time
out when many large values suddenly follow small ones. In that case, raise *--timeout*.

# OPTIONS

*--value* _TEXT_
	Store exactly _TEXT_, even if it is empty, is *-*, or looks like an option. Stdin is never read.

*--file* _FILE_
	Store the contents of _FILE_.

*-0*, *--null*, *--tsv*, *--jsonl*
	Read records from stdin in this format. See *FORMATS*.

*--csv*
	Read a spreadsheet's rows from stdin. See *CSV*.

*--header*
	With *--csv*: the first row names the columns, and is not stored.

*--separator* _CHAR_
	With *--csv*: the separator, as one character or as _comma_, _semicolon_ or _tab_. By default it is detected.

*--key-column* _COLUMN_
	With *--csv*: take the keys from this column. Give its number, from 1, or with *--header* its name. Default: _1_.

*--key-prefix* _P_
	With *--csv*: put _P_ in front of each key. A row whose key cell is empty is still rejected.

*--value-column* _COLUMN_
	With *--csv*: take the values from this column, and ignore the remaining columns.

*--encoding* _NAME_
	With *--csv*: the input is _utf-8_ (the default), _windows-1252_ or _iso-8859-1_. It is stored as UTF-8. A byte-order mark
	overrides this option.

*--short-rows*
	With *--csv*: take the cells that a row lacks at its end as empty.

*--verbatim*
	With *--csv*: keep all spaces, and do not take a row of several cells for a title or a further header.

*--ttl* _DURATION_
	Make each value expire after this time, such as _30m_ or _7d_. The maximum is _36500d_. By default a value gets the
	keyspace's time to live, if there is one. It never inherits the expiry of the value that it replaces.

*--keep-expiry*
	With *--jsonl*: make each value expire at its record's _expiry_, which overrides _ttl_ and *--ttl*. This is a UTC time such
	as _"2027-01-31T12:00:00Z"_, as *kv-scan --expiry* prints it. Without this option _expiry_ is ignored, with a warning at
	the first record that has an _expiry_ and no _ttl_.

*--context* _FILE_
	Replace only the values that were read when *kv-get --context-to* saved _FILE_. In a linearizable keyspace, this is the
	same as *--if-context*.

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
	Write each record of a stream that failed to _FILE_, as JSON Lines. Each line has _record_ (the line number, or the
	record number with *-0*, from 1) and _reason_. A well-formed record keeps its key, value, context, ttl and expiry, so
	*kv-put --jsonl* <_FILE_ retries it. A malformed record is in _raw_ or _raw\_b64_; if it was too long, only its start is
	saved, and _cut_ is true.

	_FILE_ must be a regular file, and must not be the input. It is overwritten, but a resumed run appends to it.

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

*--files* stores each file with its path, as given, as the key. *kv-get --to* writes the files back below a directory, so
the key omits a leading slash and everything up to the last _.._ component.

Directories are stored recursively. An empty directory becomes a key that ends in a slash, with an empty value. Names may
contain any bytes. Symbolic links are followed. Modes, owners and times are not stored.

The *LIMITS* apply to each path, including its prefix, and to each file. A file that cannot be read or stored is reported on
stderr and skipped, and the exit code is not 0. A final line on stderr counts the stored files.

# FORMATS

; include formats

	The optional fields _context_ and _ttl_ (a string such as _"30m"_) override *--context* and *--ttl*. A null field counts
	as missing. Other fields are ignored, so the output of *kv-get* and *kv-scan* is valid input.

	A _value_ that is an object, array, number or boolean is stored as JSON text without white space. A _key_ may be a number.
	Numbers keep all their digits.

A record whose value is marked as missing (*\\N* in *--tsv*, null in *--jsonl*) is rejected.

# CSV

*--csv* reads RFC 4180 as spreadsheets write it. A cell in double quotes may contain separators, line breaks and doubled
quotes. Backslashes are ordinary characters. Lines may end in LF, CR LF or CR. Blank rows and empty trailing columns are
ignored. UTF-16 with a byte-order mark is converted. The apostrophe that *kv-scan --csv* puts in front of a formula is removed.

With two columns, one is the key and the other the value. With more, you need *--value-column* or *--header*. Without
*--value-column*, the value is then a JSON object that has each column except the key as a string, under the column's name.

A row may lack cells at its end if it has those of the key and of *--value-column*. The first such row causes a warning. A row that becomes a JSON object needs all cells, and so does a last row without a line end, because the file may be cut.
*--short-rows* accepts these, too. The key column needs no name, so the index that pandas writes can be the key. If a column's name is a number, the name wins over the number, with a warning.

If rows have the same key, the last one wins. This often means that *--key-column* is wrong, so *kv-put* warns of the first
repeat, and prints a count at the end if there were more. The check covers about the last million keys.

## Separators and spaces

The separator (comma, semicolon, tab or *|*) and the number of columns are detected from the first 64 KiB. As in Excel, a
first line such as _sep=;_ names the separator. If a second character fits every row, too, you get a warning or an error.

If a space follows every separator in that sample, as in _7, Ada, London_, the spaces around cells are dropped, with a
warning. Quotes or *--verbatim* keep them. In other files, and in all tab-separated ones, spaces are kept, and the first key that
begins or ends with one causes a warning. Column names are always trimmed.

## Titles and headers

Without *--header*, every row is a record; *kv-put* only warns if the first looks like a title or a header. With *--header*,
these rules apply, and each is reported on stderr:

- Rows with a single cell above the header are skipped as titles.
- A first row that is spaced like a sentence, such as _Sales, March_, is skipped as a title if the next row is wider. If it is
  only likely to be a title, the input is refused.
- Rows that repeat the header, as in concatenated files, are skipped.
- The row after the header is rejected if it looks like a second header. That is a row of dashes, or a row without numbers that names
  the key column again, or that has words above a numeric key column or above several numeric columns.

These are guesses. In a table without numbers, a title or a second header can go unnoticed. If a guess is wrong, use *--verbatim*.

## Errors

Ambiguous input is refused before anything is stored (exit 2). For example, the separator cannot be determined, the start of
the input is not UTF-8, or a column of the JSON object has a missing or duplicate name.

A single row is rejected if it has too many or too few cells, is not UTF-8, or has text after a closing quote. Unless spaces
are being dropped, a space before an opening quote is also an error.

# TEXT INPUT

*--tsv* and *--jsonl* accept text as Windows, Excel and PowerShell save it. Lines may end in CR LF, so a carriage return at
the end of a value must be escaped. Blank lines and a leading byte-order mark are ignored, and UTF-16 with a byte-order mark
is converted. With *-0*, every byte is taken literally.

Use *--csv* for a spreadsheet's file, even if it is tab-separated. *--tsv* keeps the quotes around cells, reads backslashes
as escapes, and converts no other encodings. It warns once for each sign of such a file: doubled quotes, a drive letter, \\b, \\f or \\v before a letter, and
text that is not UTF-8.

These inputs are refused before anything is stored (exit 2): compressed files, .xlsx files, dumps from *kv-dump*(1), UTF-16
without a byte-order mark, a JSON array (convert it with *jq -c '.[]'*), and lines that end in CR alone. *--tsv* also refuses
input that has commas or semicolons and no tabs.

# CONSUL AND ETCD

Their exports have base64 in the field _value_, and etcd's also in _key_. *kv-put* refuses them as they are, and warns if it gets their records unconverted. These commands load them. Leases,
flags and revisions are not kept.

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

# ENVIRONMENT

; include client-environment

# EXAMPLES

Store a value that expires:

```
$ kv-put --ttl 30m --value "$token" session:9
```

Store a list of keys in a loop or, faster, as one stream:

```
$ while read -r k; do kv-put --value "" "seen:$k"; done <keys
$ sed 's/.*/seen:&\\t/' keys | kv-put --tsv
```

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

Claim a unique name in a linearizable keyspace. For a lock, use *kv-lock*(1).

```
$ kv-put --if-absent user:ada "$id"; [ $? = 5 ] && echo "the name is taken"
```

Merge siblings that are JSON arrays, with *kv-merge*(1) or by hand. Use *&&* here: at the end of a pipe, *kv-put* would store
an empty value if *jq* failed.

```
$ kv-merge cart:7 --with 'jq -s "add | unique"'
$ kv-get --siblings --context-to ctx cart:7 >all &&
    jq -s 'map(.value | fromjson) | add | unique' all >new &&
    kv-put --context ctx cart:7 <new
```

Store a directory tree, and extract it again:

```
$ kv-put --files site
$ kv-scan --keys -0 --prefix site/ | kv-get -0 --to back -
$ diff -r site back/site
```

Copy a keyspace to another cluster, without the expiry times:

```
$ kv-scan --jsonl >all && KV_ENDPOINT=tcp://127.0.0.1:8003 kv-put --jsonl <all
```

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-del*(1), *kv-scan*(1), *kv-update*(1), *kv-lock*(1), *kv-consistency*(7)
