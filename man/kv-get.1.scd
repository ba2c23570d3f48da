kv-get(1)

# NAME

kv-get - print the value of a key

# SYNOPSIS

*kv-get* [options] _KEY_ | *-*++
*kv-get* *-0* | *--tsv* | *--jsonl* [options] _KEY_...++
*kv-get* *-0* | *--tsv* | *--jsonl* [options] *-*++
*kv-get* *--to* _DIR_ [options] _KEY_... | *-*

# DESCRIPTION

With one _KEY_ and no format: prints its value, byte for byte. Nothing is added, but on a
terminal a newline if the value does not end in one. The key may come on stdin, as a line, if _KEY_ is *-*.

With a format (needed for several keys): prints records, in the order asked for, many requests being
on their way at once. A key that is not there is told on stderr and left out. With *-* in place
of the keys they are read from stdin: each ending in NUL with *-0*, JSON Lines with *--jsonl*,
escaped lines with *--tsv*, and lines as they are otherwise (that is, with *--meta* or *--siblings*
alone). *kv-scan --keys* writes each of these formats. If the value of a key on stdin cannot be shown,
the record is printed without a value, as *kv-scan*(1) describes, so that the next command of a pipeline
notices.

A key whose writers did not know of each other has *siblings*. They are not guessed between:
the key is told on stderr, and the exit code is 5. *--siblings* shows them.

How many replicas are asked, and what follows from it, is told in *kv-consistency*(7).

# OPTIONS

*--siblings*
	JSON Lines: a line for each sibling, with its _dot_ beside key and value, and the
	_context_ that covers all of them.

*--meta*
	JSON Lines with _timestamp_ (when it was put), _expiry_ (or null) and _size_ beside each
	value, and the _context_.

*--context-to* _FILE_
	Save the causal context of the one _KEY_ in _FILE_: a line of text, to be given to
	*kv-put --context* unchanged. Also where there is no such key. _FILE_ is emptied first: it
	stays empty if the get fails, or finds siblings and was not asked to show them, so that
	no older context is taken for this one's. It is written before stdout is closed, and may
	be a pipe, such as *>(*_command_*)*.

*-0*, *--null*
	Records as _KEY_ NUL _VALUE_ NUL; keys on stdin end in NUL.

*--jsonl*
	Records as JSON Lines, with the _context_; keys on stdin as JSON Lines.

*--tsv*
	Records as _KEY_ TAB _VALUE_, escaped; keys on stdin a line each, escaped likewise.

; include r

*--strict*
	Count only what the key's own slots hold durably, no hints.

*--to* _DIR_
	Write each value into a file below _DIR_. The key is the file's path there, as *kv-put --files* has
	stored it. Keys may come on stdin, as above. Missing directories are made, and existing files are
	replaced. A key that would leave _DIR_ is refused (exit 2): one that begins with a slash, has a part
	_.._, or has a symbolic link on its way.

; include keyspace

; include endpoint

; include timeout
	Each key has that time. A value of more than 2 MiB gets the extra time that it needs.

; include config

*--trace*
	Print on standard error how long each request took, earlier tries included, and how long the coordinator that
	answered it; then what that asked each replica for, in microseconds since it took up the request. A put is made by one
	replica (_mint_) and copied to the others (_merge_, _store a hint_); a linearizable one has two rounds (_prepare_,
	_accept_). _no answer yet_: the quorum did not need it. A coordinator of an earlier version tells nothing, nor does one
	that hands a contended linearizable key on to another.

; include help

# FORMATS

*-0*
	_KEY_ NUL _VALUE_ NUL ... Any bytes but NUL.

*--tsv*
	_KEY_ TAB _VALUE_ NEWLINE. The bytes tab, newline, carriage return, backslash and NUL are
	written \\t \\n \\r \\\\ \\0, and a byte-order mark that begins a key \\ufeff. Any bytes.

*--jsonl*
	An object a line: _key_ and _value_; _key\_b64_ or _value\_b64_, in base64, where the bytes are
	not UTF-8; _context_. Any bytes.

# TEXT INPUT

Keys on stdin may be text as Windows, Excel and PowerShell save it. Lines may end in CR LF or be
blank, and a byte-order mark is not part of the first key. UTF-16 with such a mark is converted. Input
that is not text, such as a compressed file, is refused as a whole (exit 2). *-0* takes every byte as it
is.

# EXIT STATUS

If several things went wrong, the gravest decides: 7, 8, 2, 6, 4, 3, 5, 1.

*0*
	All were found.

*1*
	No such key.

*2*
	Usage, a malformed setting, no such keyspace, over a limit, R above N, a value that the
	format cannot show.

*3*
	Unavailable: too few replicas, or no coordinator, answered in time. The message names
	the endpoints that were tried and what each of them said.

*5*
	Siblings where one value was asked for.

*6*
	Too many replicas found the data corrupt: the others are too few, and trying again
	does not help. One that is corrupt beside enough others does no harm.

; include exit-denied

*8*
	stdout or a file could not be written, or a file not be read.

# ENVIRONMENT

; include client-environment

# EXAMPLES

The value, to a file:

```
$ kv-get cart:7 >cart
```

Read, change, and put back, so that a change by somebody else in between is not lost:

```
$ kv-get --context-to ctx cart:7 >old && jq '. + ["milk"]' <old >new && kv-put --context ctx cart:7 <new
```

The values of many keys:

```
$ kv-scan --prefix cart: --keys -0 | kv-get -0 - >carts
```

A tree that *kv-put --files* stored:

```
$ kv-scan --keys -0 --prefix site/ | kv-get -0 --to back -
```

Is it there?

```
$ if kv-get session:9 >/dev/null; then echo yes; fi
```

# SEE ALSO

*kv*(7), *kv-put*(1), *kv-del*(1), *kv-scan*(1), *kv-explain*(1), *kv-consistency*(7)
