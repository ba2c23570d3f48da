kv-merge(1)

# NAME

kv-merge - merge the siblings of a key with a Unix filter

# SYNOPSIS

*kv-merge* _KEY_ *--with* _CMD_ [options]

# DESCRIPTION

*kv-merge* passes a key's concurrent values (*siblings*) to _CMD_, and replaces exactly those with its output, byte for byte:

```
$ kv-merge cart:7 --with 'jq -s "add | unique"'
```

If there is only one distinct value, it is kept without running _CMD_. After a concurrent write, *kv-merge* merges again, so _CMD_ should give
the same result in steps as at once.

The result gets the siblings' latest expiry, or none if any sibling has none. *--ttl* and *--no-expiry* replace that expiry,
also if the key has only one value. An lww keyspace refuses such a change, because it could undo another write.

# OPTIONS

*--with* _CMD_
	Run this shell command with the values on stdin. A missing final newline is added to each. If any stage of its pipeline
	fails, nothing is stored (FILTERS in *kv-update*(1)).

*--files*
	Pass the values unchanged as temporary files, named in *"$@"*, instead of on stdin.

*--allow-empty*
	Accept empty output from _CMD_.

*--ttl* _DURATION_
	Expire the result after this time.

*--no-expiry*
	Never expire the result.

; include r

; include w

; include strict

; include keyspace

; include endpoint

; include timeout
	The limit applies to each get and put.

; include config

; include trace

; include help

# EXIT STATUS

The codes are those of *kv*(7). Retrying is safe after 3 and after 4. The codes also cover these cases:

*0*
	The key has one value.

*2*
	The output of _CMD_ is empty or too large.

*5*
	The key still has siblings after ten merges.

*8*
	_CMD_ or a file operation failed. That merge was not stored.

# ENVIRONMENT

; include client-environment

*TMPDIR*
	*--files* creates a private directory here. Default: _/tmp_.

# EXAMPLES

Keep the largest binary value:

```
$ kv-merge photo:7 --files --with 'cat "$(ls -S "$@" | head -n 1)"'
```

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-put*(1), *kv-update*(1), *kv-consistency*(7)
