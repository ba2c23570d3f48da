kv-merge(1)

# NAME

kv-merge - merge the siblings of a key with a Unix filter

# SYNOPSIS

*kv-merge* _KEY_ *--with* _CMD_ [options]

# DESCRIPTION

*kv-merge* passes a key's concurrent values, its *siblings*, to the shell command _CMD_, and replaces exactly those with its
output, byte for byte, even if that is empty. _CMD_ does not run if the key has only one value, or if all are equal;
the latter are replaced by one.

_CMD_ reads the values from stdin. A missing final newline is added to each, so that filters such as *jq -s* and *sort -u* can tell
them apart. Use *--files* for binary values.

If another client writes the key meanwhile, *kv-merge* merges again, up to ten times in all. _CMD_ should therefore give the same
result whether it merges values in steps or all at once.

The merged value gets the siblings' latest expiry time, or none if one of them has none.

# OPTIONS

*--with* _CMD_
	Run this filter with *sh*(1). Its stderr is passed through.

*--files*
	Pass the values as temporary files, named in *"$@"*, and leave stdin empty. The files are removed when _CMD_ exits.

; include r

; include w

; include strict

; include keyspace

; include endpoint

; include timeout
	The timeout applies to each get and put separately.

; include config

; include trace

; include help

# EXIT STATUS

*0*
	The siblings were merged, or the key had only one value.

*1*
	The key does not exist.

*2*
	The usage or a setting is invalid, the keyspace does not exist, R or W exceeds N, or the output of _CMD_ is too large.

*3*
	Unavailable: the last merge was not stored. Retry.

*4*
	Unknown: the merged value may have been stored. It is safe to retry.

*5*
	The key still has siblings after ten merges, because other clients keep writing it.

; include exit-corrupt

; include exit-denied

*8*
	_CMD_ failed or was killed, or the temporary files could not be written. That merge was not stored.

# ENVIRONMENT

; include client-environment

*TMPDIR*
	*--files* creates a private directory here. Default: _/tmp_.

# EXAMPLES

Merge JSON arrays:

```
$ kv-merge cart:7 --with 'jq -s "add | unique"'
```

Keep the largest binary value:

```
$ kv-merge photo:7 --files --with 'cat "$(ls -S "$@" | head -n 1)"'
```

Merge every key that has siblings:

```
$ kv-scan --jsonl --siblings | jq -r .key | uniq -d | while read -r key; do kv-merge "$key" --with 'sort -u'; done
```

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-put*(1), *kv-consistency*(7)
