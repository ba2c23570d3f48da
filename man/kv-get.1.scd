kv-get(1)

# NAME

kv-get - print the value of a key

# SYNOPSIS

*kv-get* [options] _KEY_ | *-*++
*kv-get* *-0* | *--tsv* | *--jsonl* [options] _KEY_...++
*kv-get* *-0* | *--tsv* | *--jsonl* [options] *-*++
*kv-get* *--to* _DIR_ [options] _KEY_... | *-*

# DESCRIPTION

*kv-get* prints the value of _KEY_, or exits 1 if the key does not exist:

```
$ kv-get greeting
hello
```

The value is printed byte for byte. Only on a terminal is a missing final newline added. If _KEY_ is *-*, the key is read
from stdin, as one line.

Concurrent writes can leave a key with several values, called *siblings*. *kv-get* does not choose between them: it names
the key on stderr and exits 5. Use *--siblings* to see them. *kv-consistency*(7) explains how many replicas are read, and
what that guarantees.

## Several keys

To print several keys, choose a format: *-0*, *--tsv* or *--jsonl*. The keys are fetched in parallel and printed in the
order given. A key that does not exist is reported on stderr and skipped.

With *-*, the keys are read from stdin in the same format, as *kv-scan --keys* writes them. If you give *--meta*,
*--siblings* or *--to* without a format, each line is one literal key. If the value of a key from stdin cannot be read or
printed, the output marks it as missing (see *kv-scan*(1)), so that the next command in a pipeline notices.

# OPTIONS

*--siblings*
	Print JSON Lines, one line per sibling. Each has the key, the value, the sibling's _dot_, and the _context_ that covers
	all siblings.

*--meta*
	Print JSON Lines that also have each value's _timestamp_ (when it was written), _expiry_ (or null), _size_ and _context_.

*--context-to* _FILE_
	Save the causal context of a single _KEY_ in _FILE_, even if the key does not exist. The context is one line of text;
	pass it unchanged to *kv-put --context*.

	_FILE_ is emptied first, so that an old context cannot be used by mistake. It stays empty if the read fails, or finds
	siblings without *--siblings*. It is written before stdout is closed, and may be a pipe, such as *>(*_command_*)*.

*-0*, *--null*
	Print NUL-terminated keys and values. Keys on stdin end in NUL.

*--jsonl*
	Print JSON Lines, including the _context_. Keys on stdin are JSON Lines.

*--tsv*
	Print tab-separated keys and values. Keys on stdin are escaped, one per line.

; include r

; include strict

*--snapshot*
	Read all keys as of one moment, so that the output has all changes of a transaction (*kv-txn*(1)) or none. It needs a keyspace with
	transactions, and has the limits of *kv-txn*(1): 1,024 different keys, with 4 MiB of values by default. The default format is *--tsv*, even for one key. If it fails, the output has only a record that marks it as incomplete, which *kv-put* and *kv-txn* refuse.

*--to* _DIR_
	Write each value to the file _DIR_/_KEY_. This is the reverse of *kv-put --files*. Missing directories are created, and
	existing files are replaced. A key that could lead outside _DIR_ is refused (exit 2): it must not begin with a slash,
	and no component of it may be _.._ or a symbolic link.

; include keyspace

; include endpoint

; include timeout
	The limit applies to each key, and is extended for a value of more than 2 MiB.

; include config

*--trace*
	Print on stderr how long each request took, including retries, and how long its coordinator took. The lines after that
	show what the coordinator asked of each replica, in microseconds since it began the request.

	One replica creates the new version for a put (_mint_), which is then copied to the others (_merge_, _store a hint_). A
	linearizable put has two rounds (_prepare_, _accept_). _no answer yet_ means that the quorum was reached without that
	replica. A coordinator reports no details if it runs an older version, or if it forwards a contended linearizable key to
	another coordinator.

; include help

# FORMATS

; include formats

# TEXT INPUT

; include key-input

# EXIT STATUS

; include exit-order

*0*
	All keys were found.

*1*
	A key does not exist.

*2*
	Invalid usage or setting, no such keyspace, a limit exceeded, R above N, or a value that the format cannot represent.

*3*
	Unavailable: no coordinator, or too few replicas, answered in time. The message lists the endpoints that were tried,
	with the error from each.

*5*
	A key has siblings, and *--siblings* was not given.

; include exit-corrupt

; include exit-denied

*8*
	stdout could not be written, or a file could not be read or written.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Change a value without losing a concurrent write:

```
$ kv-get --context-to ctx cart:7 >old &&
    jq '. + ["milk"]' <old >new &&
    kv-put --context ctx cart:7 <new
```

Read many keys:

```
$ kv-scan --prefix cart: --keys -0 | kv-get -0 - >carts
```

Extract a directory tree that *kv-put --files* stored:

```
$ kv-scan --keys -0 --prefix site/ | kv-get -0 --to back -
```

Test whether a key exists:

```
$ if kv-get session:9 >/dev/null; then echo yes; fi
```

# SEE ALSO

*kv*(7), *kv-put*(1), *kv-del*(1), *kv-scan*(1), *kv-explain*(1), *kv-consistency*(7)
