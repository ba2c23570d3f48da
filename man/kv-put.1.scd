kv-put(1)

# NAME

kv-put - store a value under a key, or a stream of records

# SYNOPSIS

*kv-put* [options] _KEY_ [_VALUE_]++
*kv-put* [options] *--value* _TEXT_ _KEY_++
*kv-put* *-0* | *--tsv* | *--jsonl* | *--csv* [options]++
*kv-put* *--files* [options] _PATH_...

# DESCRIPTION

Stores a value under _KEY_: that of *--value* or *--file*, else _VALUE_, else all of stdin.
A _VALUE_ of exactly *-* means stdin, too. A terminal is not read unless *-* says so. An
empty value is a value. All bytes are kept.

In a script *--value* is the safe form. If _v_ is empty, *kv-put k $v* has no _VALUE_ and reads stdin. In a loop
it then stores the rest of the loop's own input (EXAMPLES), and says so if that is a file. A _VALUE_ of *-* means
that the rest is meant.

Under cron, stdin is empty, so *kv-put --ttl 1h* _KEY_ stores an empty value, and warns of it. To renew a value's time to live and
keep the value, use *kv-update --ttl*.

In a linearizable keyspace a put can be made only if a condition holds: see *--if-absent*.

A put without a context replaces what is there. With *--context* it replaces exactly what that
get has shown; what others have put since stays beside it, as a sibling. See
*kv-consistency*(7).

It ends with 0 once W replicas have the value on disk.

With a format, stores all records on stdin. Records are sent in batches, many being on their way
at once, in bounded memory. A record that is bad, refused or unknown costs only itself: it is told
on stderr by its line, or with *-0* its number (the first ten; the summary counts all), and goes to the file of
*--rejects*. If the keyspace does not exist, that is told once, and nothing more is read; with *--rejects* all is
read, and goes there. Records of one key are stored in the order of the input, so the last one wins. At the end a line
on stderr says how many were read, stored and rejected, in how many seconds, and how many a second;
on a terminal the same is shown meanwhile.

A stream starts with eight records under way. That number grows to 2,048, or 8 MiB, while answers
come quickly or members are down. It shrinks when answers slow down. Replicas read each value that is
replaced or deleted. So if many large values suddenly follow small ones, some records may run out of
time; a longer *--timeout* helps.

# OPTIONS

*--value* _TEXT_
	The value is exactly _TEXT_, even if that is empty, is *-*, or looks like an option. Stdin is
	never read.

*--file* _FILE_
	The value is the contents of _FILE_.

*-0*, *--null*
	Read _KEY_ NUL _VALUE_ NUL ... from stdin.

*--jsonl*
	Read JSON Lines from stdin.

*--tsv*
	Read _KEY_ TAB _VALUE_, escaped, from stdin.

*--csv*
	Read a spreadsheet's rows from stdin. See *CSV*.

*--header*
	With *--csv*: the first row names the columns, and is not stored.

*--separator* _CHAR_
	With *--csv*: cells are separated by this character, or by _comma_, _semicolon_ or _tab_. By default it is detected.

*--key-column* _COLUMN_
	With *--csv*: this column has the keys. Give its number, from 1, or with *--header* its name. Default: _1_.

*--value-column* _COLUMN_
	With *--csv*: this column has the values, and the remaining columns are ignored.

*--encoding* _NAME_
	With *--csv*: the input is _utf-8_ (the default), _windows-1252_ or _iso-8859-1_. It is stored as UTF-8. A byte-order mark
	overrides this option.

*--keep-expiry*
	With *--jsonl*: let each value expire at its record's _expiry_, a time in UTC such as _"2027-01-31T12:00:00Z"_, as *kv-scan --expiry*
	prints it. It overrides _ttl_ and *--ttl*. Without this option, _expiry_ is ignored, and the first record that has one and no _ttl_
	causes a warning.

*--context* _FILE_
	Replace exactly what the context in _FILE_ has seen, as *kv-get --context-to* saved it.

*--context-to* _FILE_
	Save the context after this put: with it a next put replaces this one. Of one key only. If
	_FILE_ cannot be opened nothing is put, and what it had stays if the put fails. It may be a
	pipe.

*--sibling*
	Keep all that is there, and store this beside it.

*--if-absent*
	In a linearizable keyspace: only if there is no value. Else nothing changes, and the exit code is 5.

*--if-present*
	The same, only if there is a value.

*--if-context* _FILE_
	The same, only if the key is still as the context in _FILE_ has seen it. *--context* means the same there. Of a key
	that was not there use *--if-absent*: a purge (*kv-consistency*(7)) ends such a context.

*--ttl* _DURATION_
	Let the value expire after this time, such as _30m_ or _7d_, and at most 36500d. In a stream this
	holds for each value, but in *--jsonl* not for one that has a _ttl_ of its own. Without it a value has its keyspace's ttl, or none, even if the one that it replaces did. See also *--keep-expiry*.

; include w

*--strict*
	Count only the key's own slots, no hints.

*--rejects* _FILE_
	Of a stream: write each record that was not stored to _FILE_, as JSON Lines with _record_
	(its line, or with *-0* its number, from 1) and _reason_. Where the record itself was bad,
	_raw_ or _raw\_b64_ is what was read; over a limit only its start, and _cut_ is true. Any
	other stands there with its key, value, context, ttl and expiry as in *--jsonl*, whatever it was read
	as: *kv-put --jsonl* <_FILE_ tries them again. What _FILE_ held before is gone, but with
	*--resume*, which goes on with it. It must not be the input itself.

*--resume* _FILE_
	Of a stream: keep in _FILE_ how many records are settled, from the start of the input,
	about once a second; and if _FILE_ has a number, pass over so many first. Give the same
	input again after an interruption. Refused records count as settled; from the first
	one on that was unavailable or unknown, or had no keyspace, nothing does, so that it is tried again. The
	last ones may be stored twice, which is harmless. An input with fewer records than
	_FILE_ says is refused (exit 2): it is not the same. So is another keyspace, or an input whose skipped records
	have other keys or values: _FILE_.sum has their hash. If the same job makes other values each time, remove _FILE_.sum alone. Both files stay after the end. Remove _FILE_ before another job.

*--files*
	Store files and trees: all arguments are paths. See *FILES*.

*--prefix* _P_
	With *--files*: put _P_ in front of the keys.

; include keyspace

; include endpoint

; include timeout
	Each record has that time. A value above 1 MiB gets two more seconds for each further MiB.

; include config

; include trace

; include help

# FILES

*--files* stores a file's contents under its path, as it was given. Only a leading slash, and all up to the last
part _.._, are left out, since *kv-get --to* writes below a directory. For a directory it stores all files
below, each under its path. An empty directory is a key that ends in a slash, with an empty value. Names may have any
bytes. Symbolic links are followed. Modes, owners and times are not kept.

A file that cannot be read or stored is named on stderr and left out, and the exit code says so. A path may have
1,024 bytes with its prefix, a file as many as a value. The last line on stderr says how many files were stored.

*kv-get --to* writes them back.

# FORMATS

*-0*
	_KEY_ NUL _VALUE_ NUL ... Any bytes but NUL.

*--tsv*
	_KEY_ TAB _VALUE_ NEWLINE. The bytes tab, newline, carriage return, backslash and NUL are
	written \\t \\n \\r \\\\ \\0, and a byte-order mark that begins a key \\ufeff. Any bytes. A
	value of *\\N* means that the value is missing, and is refused.

*--jsonl*
	An object a line: _key_ or _key\_b64_, _value_ or _value\_b64_ (base64), and if any _context_
	and _ttl_ (a string such as _"30m"_), which count in place of *--context* and *--ttl*. A member that is null
	counts as missing. Other members are passed over, so that what *kv-get* and *kv-scan* wrote can be read. Any bytes.

	A _value_ that is an object, array, number or boolean is stored as its JSON text, without white space. A _key_ may be a number.
	Numbers keep all their digits.

# CSV

*--csv* reads RFC 4180 as spreadsheets write it. A cell in double quotes may contain separators and line breaks, and a quote in it is
written twice. Backslashes are ordinary characters. Lines may end in LF, CR LF or CR. Blank rows and empty columns at the end are ignored. UTF-16
with a byte-order mark is converted.

The separator (comma, semicolon or tab) and the number of columns are detected in the first 64 KiB. A first line such as _sep=;_ names the
separator, as it does for Excel. With *--header*, rows of a single cell above the header are skipped as titles, with a warning.
The first row that has the key of the row before it causes a warning, too, because that often means a wrong *--key-column*.

With two columns, one is the key and the other the value. With more, *--value-column* chooses the value. Without that option, *--header* is
required, and the value is a JSON object that has each column except the key's as a string, under the column's name.

Ambiguous input is refused before anything is stored (exit 2), and the message names the cause. The causes include a separator that
cannot be determined, a start that is not UTF-8, and columns of the JSON object that have no name or the same name. A single row is
rejected if it has the wrong number of cells, has a space before an opening quote or text after a closing one, or is not UTF-8.

*kv-scan --csv* puts an apostrophe in front of a cell that a spreadsheet would run as a formula. *kv-put --csv* removes that apostrophe.

# TEXT INPUT

*--tsv* and *--jsonl* also read text as Windows, Excel and PowerShell save it. Lines may end in CR LF
or be blank, and a byte-order mark is not part of the first key. UTF-16 with such a mark is
converted. In *--tsv* a carriage return that ends a value is written \\r, and a backslash \\\\. All other bytes are kept,
whatever they are encoded in, and *-0* takes every byte as it is. Quotes are kept as well, even those that
a spreadsheet puts around a cell with quotes or line breaks.

So read a spreadsheet's file with *--csv*, even if it has tabs. *--tsv* warns once of each sign of such a file: a value with doubled quotes,
a Windows path whose backslashes are read as escapes, and text that is not UTF-8.

Some other input is refused as a whole, before anything is stored (exit 2): one that is
compressed, an .xlsx, a dump of *kv-dump*(1), UTF-16 without a mark, a JSON array (*jq -c '.[]'* makes lines of it), lines that
end in CR alone. *--tsv* also refuses input that has commas or semicolons and no tabs.

# EXIT STATUS

If several things went wrong, the gravest decides: 7, 8, 2, 6, 4, 3, 5, 1.

*0*
	Stored: on the disks of W replicas.

*2*
	Usage, a malformed setting, bad input, no such keyspace, over a limit, W above N, a
	context that is damaged.

*3*
	Unavailable: nothing was stored. Try again.

*4*
	Unknown: too few answers in time, and it may have been stored. Read, then decide.

*5*
	The condition is not met, and nothing was stored. In a stream the others are stored.

*6*
	Too many replicas found the key's data corrupt: the others are too few, and trying
	again does not help. Nothing was stored.

; include exit-denied

*8*
	A file could not be read or written. Those of *--context-to*, *--rejects* and *--resume* are
	opened first: nothing was stored if that failed.

# LIMITS

A key has 1 to 1,024 bytes, a value at most 1 MiB, or what _value\_bytes\_max_ says
(*kv.toml*(5)) to the members and to the commands alike. A put that would leave more than 100 siblings is refused.

# ENVIRONMENT

; include client-environment

# EXAMPLES

```
$ echo hello | kv-put greeting
$ kv-put greeting hello
$ kv-put --file photo.jpg photo:7
$ kv-put --ttl 30m session:9 "$token"
```

In a loop, which reads its keys from stdin as well; many keys are stored faster as one stream:

```
$ while read -r k; do kv-put --value "" "seen:$k"; done <keys
$ sed 's/.*/seen:&\\t/' keys | kv-put --tsv
```

Many, keeping what was not stored:

```
$ kv-put --tsv --rejects bad <pairs.tsv || jq -r .reason bad
$ kv-put --jsonl <bad
```

Load a spreadsheet, with one JSON object for each row:

```
$ printf 'id,name,city\\n7,Ada,London\\n' | kv-put --csv --header --key-column id
$ kv-get 7
{"name":"Ada","city":"London"}
```

Claim a name once, in a linearizable keyspace. For a lock, use *kv-lock*(1).

```
$ kv-put --if-absent user:ada "$id"; [ $? = 5 ] && echo "the name is taken"
```

Resolve siblings that are JSON arrays, in one step or in three. The put is made only if the others have succeeded. At the
end of a pipe it would store an empty value if *jq* failed:

```
$ kv-merge cart:7 --with 'jq -s "add | unique"'
$ kv-get --siblings --context-to ctx cart:7 >all &&
    jq -s 'map(.value | fromjson) | add | unique' all >new &&
    kv-put --context ctx cart:7 <new
```

A tree, and back:

```
$ kv-put --files site
$ kv-scan --keys -0 --prefix site/ | kv-get -0 --to back -
$ diff -r site back/site
```

Copy a keyspace to another cluster (the copies have that keyspace's ttl, or none):

```
$ kv-scan --jsonl >all && KV_ENDPOINT=tcp://127.0.0.1:8003 kv-put --jsonl <all
```

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-del*(1), *kv-scan*(1), *kv-update*(1), *kv-lock*(1), *kv-consistency*(7)
