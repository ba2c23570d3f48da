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

The value is printed byte for byte. Only on a terminal is a missing final newline added. If _KEY_ is *-*, the key is one line of
stdin.

If concurrent writes have left several values, or *siblings* (*kv-consistency*(7)), *kv-get* exits 5 unless you give *--siblings*.

## Several keys

To print several keys, choose a format: *-0*, *--tsv* or *--jsonl*. The keys are fetched in parallel and printed in the
order given. A missing key is reported on stderr and skipped.

With *-*, the keys are read from stdin in the same format, as *kv-scan --keys* writes them. With *--meta*, *--siblings* or
*--to* and no format, each line is one literal key. If the value of a key from stdin cannot be read or printed, the output marks
it as missing (*kv-scan*(1)).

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

*-0*, *--null*, *--tsv*, *--jsonl*
	Print in one of these *FORMATS*. *--jsonl* includes the _context_. Keys on stdin end in NUL with *-0*, and are escaped with
	*--tsv*.

; include r

; include strict

*--snapshot*
	Read all keys as of one moment, so that the output has all changes of a transaction or none. This needs a cp keyspace,
	and has the limits of *kv-txn*(1). The default format is *--tsv*, even for one key. After a failure, the
	output has only a record that marks it as incomplete, which *kv-put* and *kv-txn* refuse.

*--to* _DIR_
	Write each value to the file _DIR_/_KEY_, as the reverse of *kv-put --files*. Directories are created, and existing files
	are replaced. A key is refused (exit 2) if it begins with a slash, or if a component is _.._ or a symbolic link.

; include keyspace

; include endpoint

; include timeout
	The limit applies to each key, and is extended for a value of more than 2 MiB.

; include config

*--trace*
	Print on stderr how long each request took, including retries, and how long its coordinator took. Further lines show what
	the coordinator asked of each replica, in microseconds since it began the request.

	One replica creates a put's new version (_mint_), which is copied to the others (_merge_, _store a hint_). A linearizable
	put has two rounds (_prepare_, _accept_). _no answer yet_ means that the quorum was reached without that replica. A coordinator
	that forwards a contended linearizable key reports no details.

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
	Invalid usage or setting, no such keyspace, a limit exceeded, R above N, _local-quorum_ in a data centre without replicas, or
	a value that the format cannot represent.

*3*
	Unavailable: no coordinator, or too few replicas, answered in time.

*5*
	A key has siblings, and *--siblings* was not given.

; include exit-corrupt

; include exit-denied

*8*
	stdout could not be written, or a file could not be read or written.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Change a value without losing a concurrent write. Use *&&*: at the end of a pipe, *kv-put* would store an empty value if *jq*
failed.

```
$ kv-get --context-to ctx cart:7 >old &&
    jq '. + ["milk"]' <old >new &&
    kv-put --context ctx cart:7 <new
```

# SEE ALSO

*kv*(7), *kv-put*(1), *kv-del*(1), *kv-scan*(1), *kv-explain*(1), *kv-consistency*(7)
