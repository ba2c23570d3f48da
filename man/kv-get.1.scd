kv-get(1)

# NAME

kv-get - print the value of a key

# SYNOPSIS

*kv-get* [options] _KEY_|*-*++
*kv-get* *-0*|*--tsv*|*--jsonl* [options] _KEY_...|*-*++
*kv-get* *--to* _DIR_ [options] _KEY_...|*-*

# DESCRIPTION

*kv-get* prints the value of _KEY_ byte for byte. Only on a terminal does it add a missing final newline.

```
$ kv-get greeting
hello
```

With a format option, it prints several keys in the order given. A missing key is reported on stderr and skipped. On a
terminal, such a listing shows control characters as escapes, as *kv-scan*(1) does.

With *-*, it reads keys from stdin in that format, as *kv-scan --keys* writes them, and marks values that it cannot read or print
as missing (*kv-scan*(1)). Without a format, each line is one literal key; several need *--meta*, *--siblings* or *--to*.
With *-0*, every string on stdin is a key, so give *kv-scan* the option *--keys*.

; include key-input

# OPTIONS

*--siblings*
	Print a JSON line for each concurrent value, with its _dot_ and the _context_ that covers them all.

*--meta*
	Print JSON Lines that also have each value's write _timestamp_, _expiry_ (or null), _size_ and _context_.

*--context-to* _FILE_
	Save the context of a single _KEY_, even a missing one, as one line for *kv-put --context*. _FILE_ is left empty if the read
	fails, or finds siblings without *--siblings*. It may be a pipe, and is written before stdout is closed.

*-0*, *--null*, *--tsv*, *--jsonl*
	Print in one of these *FORMATS*. *--jsonl* includes the _context_.

; include r

; include strict

*--snapshot*
	Read all keys as of one moment. This needs a cp keyspace, and has the limits of *kv-txn*(1). The default format is *--tsv*.
	After a failure, the output is only a mark that *kv-put* and *kv-txn* refuse.

	Each JSON line has the field _snapshot_, which numbers it among all the keys that were named, including missing ones.
	*kv-txn* refuses to commit a part of these lines. *kv-put* ignores the field, and stores each line on its own.

*--to* _DIR_
	Write each value to the file _DIR_/_KEY_, creating directories. Only the owner can read new files and directories, and an
	existing file keeps its mode. A file appears or is replaced only when it is complete.

	A key is refused if it begins with a slash, or if a component is _.._ or a symbolic link. It is also refused if this command has
	already written another key to the same file, as with _a/b_, _a//b_ and _./a/b_.

; include keyspace

; include endpoint

; include timeout
	The limit applies to each key, and is extended for values over 2 MiB.

; include config

*--trace*
	Print on stderr how long each request and its coordinator took, and each replica's steps in microseconds. A put's version is
	created (_mint_) and copied (_merge_, _store a hint_); a linearizable put has _prepare_ and _accept_. _no answer yet_ means
	that the quorum did not need that replica. Forwarded requests have no details.

; include help

# FORMATS

; include formats

# EXIT STATUS

The codes are those of *kv*(7). They also cover these cases:

*1*
	At least one key does not exist.

*2*
	The format cannot represent a value, or *--to* has refused a key.

*3*
	Too few replicas answered in time. Or the value may have expired, and the time is disputed (*kv-consistency*(7)).

*5*
	A key has siblings, and *--siblings* was not given.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Change a value without losing a concurrent write. This does not apply to an lww keyspace, where the later put always wins.

```
$ kv-get --context-to ctx cart:7 >old &&
    jq '. + ["milk"]' old | kv-put --context ctx cart:7
```

Extract what *kv-put --files site* stored:

```
$ kv-scan --keys -0 --prefix site/ | kv-get -0 --to back -
```

# SEE ALSO

*kv*(7), *kv-put*(1), *kv-del*(1), *kv-scan*(1), *kv-explain*(1), *kv-consistency*(7)
