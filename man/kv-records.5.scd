kv-records(5)

# NAME

kv-records - the formats of record streams, rejects files, and resuming a load

# DESCRIPTION

*kv-get*(1) and *kv-scan*(1) print records, and *kv-put*(1) loads them. *kv-get* and *kv-del*(1) read keys in the same formats.

```
$ kv-scan --jsonl --prefix user: >users
$ kv-put --jsonl --keyspace archive --rejects bad --resume position <users
```

Lines of input may end in CR LF. Blank lines and a leading byte-order mark are ignored, and UTF-16 with a byte-order mark is
converted. Input that is not text, such as a dump or a compressed file, is refused as a whole (exit 2). Lines that end in CR
alone are refused, too, except in CSV. With *-0*, every byte is taken literally.

# NUL

With *-0*, a record is _KEY_ NUL _VALUE_ NUL. Keys and values may contain any byte except NUL.

# TSV

With *--tsv*, a record is _KEY_ TAB _VALUE_ NEWLINE. Keys and values may contain any byte. Tab, newline, carriage return,
backslash and NUL are escaped as \\t, \\n, \\r, \\\\ and \\0, and a byte-order mark at the start of a key as \\ufeff. Input may
also have \\b, \\f and \\v, which PostgreSQL writes. There are no octal escapes. A record whose value is missing (\\N) is
rejected.

Quotes are data. A line whose key begins and ends with a quote is rejected, because spreadsheets and R write their cells so. Load
such a file with *--csv*, which comma-separated input also needs. If the quotes belong to the key, the first is written as \\".

# JSON LINES

With *--jsonl*, each line is one JSON object. A JSON array needs *jq -c '.[]'* first.

_key_, _value_
	The key and its value. Bytes that are not UTF-8 are in _key\_b64_ or _value\_b64_ instead, in base64. In input, a value that
	is not a string is stored as compact JSON, and a key may be a number. Numbers keep all their digits. A null value is rejected.

_ttl_
	A time to live, such as _"30m"_. It overrides *--ttl*.

_expiry_
	The time at which the value expires, such as _"2027-01-31T12:00:00Z"_. For a value that does not expire, it is printed as null
	beside a _context_, and a scan of a keyspace with a time to live prints _"never"_.

	In input, a time needs a zone: _Z_, or an offset such as _+01:00_. It applies unless _ttl_ or *--ttl* is given. If it had
	passed when the load began, the record is rejected.

_context_, _source_
	The record replaces only the values that its context has seen. The field overrides *--context*. A printed context comes with
	an opaque _source_, which identifies its key, keyspace and cluster. If such lines are loaded elsewhere, the context is
	ignored, and a key's lines together replace its values.

_snapshot_
	*kv-get --snapshot* numbers its lines in this field, so that *kv-txn*(1) can refuse a part of them. A load ignores it.

A load rejects a record with a condition of *kv-txn*(1), such as _if\_value_. It also rejects a field that looks like a mistyped
condition, _ttl_, _expiry_ or _context_, such as _TTL_ or _expires\_at_, if the record lacks the right field. A field _delete_
must be false for *kv-put*, and true for *kv-del*. Other fields and nulls are ignored.

# CSV

*kv-scan --csv* prints RFC 4180, with commas and CR LF. Keys and values must be UTF-8 without NUL. To prevent formulas, a cell
that begins with =, +, -, @, a tab or a carriage return gets a leading apostrophe, unless it is a plain negative number.
*kv-put --csv* reads every cell back unchanged.

*kv-put --csv* reads RFC 4180 with any line ends, and also tab-separated spreadsheets. It ignores blank rows and empty trailing
columns. Malformed rows are rejected, and ambiguous input is refused before anything is stored.

## Columns

Two columns are a key and a value. More need *--value-column*, or *--header*, which stores the other columns as a JSON object of
strings. An unnamed or duplicate fourth column becomes _column\_4_ or, say, _size\_4_. Unnamed last columns are stored only where
they are filled, and only if a row of the sample fills them. Otherwise such a row is rejected.

A row that repeats one of about the last million keys is rejected if there are over two columns and no *--key-column*. Otherwise
it wins, with a warning.

## What is detected

*kv-put* finds the layout in a sample, the first 64 KiB. If these take over a second to arrive, it begins with the rows that it
has. If those leave a doubt, it says so and waits for more rows.

The separator (comma, semicolon, tab or *|*) is detected, or named by a first line such as _sep=;_. If a space follows every
separator other than tab, unquoted cells are trimmed, with a warning. Column names are always trimmed.

With *--header*, *kv-put* skips titles and repeated headers, rejects an apparent second header, and reports each guess. In a table
without numbers, it can miss a title or second header.

# REJECTS

With *--rejects* _FILE_, *kv-put* and *kv-del* save their failed records as JSON Lines. A line has the record's fields, its line
or record number (_record_), and a _reason_. A malformed record is in _raw_ or _raw\_b64_, and _cut_ is true if only its start was
saved. Correct it in the input. If the keyspace is missing, all records are saved.

Retry with *--jsonl* and the same options, except *--resume* and those that describe the input. A retry restarts each _ttl_, and
may replace other clients' later writes. A reject is dropped once a later record has replaced its key. Each reject takes about
100 bytes of memory.

Rejects are written to _FILE_.partial, which is renamed to _FILE_ at the end. It has mode 600, or the mode of the file that it
replaces. Earlier rejects are kept as _FILE_.old. _FILE_ may be the command's input. It must be a regular file in a writable
directory, and only one command can use it at a time.

A resumed run continues the interrupted run's rejects. Any other run renames a leftover partial file to _FILE_.partial.XXXXXX,
which you need to load only if that run's input is gone.

# RESUMING

With *--resume* _FILE_, *kv-put*, *kv-del* and *kv-restore*(1) save their position in the input to _FILE_ about once a second, and
start there if _FILE_ exists. After an interruption, repeat the command with the same input.

On SIGINT or SIGTERM, *kv-put* and *kv-del* then stop reading, finish the records that they have read, and save the exact
position. Another such signal, over a second later, ends them at once.

After that, or after SIGKILL, the next run repeats the records of the last second and those that were read ahead, which are at
most 44,000. With a condition such as *--if-absent*, it rejects those that were already stored.

The position stops at the first record that was unavailable, had an unknown outcome, was denied, or whose keyspace did not exist.
The next run retries that record and all later ones. Records that were rejected for other reasons count as done.

The command exits 2 if the input ends before the saved position. It also exits 2 if _FILE_.sum shows that the command, the
cluster, the keyspace or the finished records have changed, or that the keyspace has been emptied or dropped. If your input has
different values on each run, remove only _FILE_.sum, which skips these checks. Both files are removed when nothing is left to
resume, unless you give *--keep-position*.

# SEE ALSO

*kv*(7), *kv-put*(1), *kv-get*(1), *kv-del*(1), *kv-scan*(1)
