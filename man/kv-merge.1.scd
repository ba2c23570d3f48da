kv-merge(1)

# NAME

kv-merge - merge the siblings of a key by a Unix filter

# SYNOPSIS

*kv-merge* _KEY_ *--with* _CMD_ [options]

# DESCRIPTION

A key whose writers did not know of each other has *siblings*. kv-merge gives them all to _CMD_, a command for
*sh*(1), and stores the output of _CMD_, byte for byte, in their place. It replaces these siblings and nothing
else. Without siblings _CMD_ does not run.

_CMD_ reads the values on its stdin, one after the other. A value that does not end in a newline gets one, so that
filters that read lines or JSON, such as *jq -s* and *sort -u*, can tell the values apart. For binary values use
*--files*.

If _CMD_ fails, nothing is stored. An empty output with exit code 0 is an empty value.

If others write the key at the same time, there are siblings again: the merged value and theirs. These are
merged in turn, up to ten times. So _CMD_ should give the same for *merge(merge(a, b), c)* as for all at once.

The merged value expires when the last of the siblings would have, or never if one of them does not.

# OPTIONS

*--with* _CMD_
	The filter. Its stderr is that of kv-merge.

*--files*
	Give the values to _CMD_ as files, which *"$@"* names, and nothing on its stdin. The files are in a directory of
	their own in *$TMPDIR*, and are removed when _CMD_ has ended.

; include r

; include w

*--strict*
	Count only the key's own slots, no hints.

; include keyspace

; include endpoint

; include timeout
	Each get and put has that time.

; include config

; include trace

; include help

# EXIT STATUS

*0*
	The key has one value: the merged one, or the one it had.

*1*
	No such key.

*2*
	Usage, a malformed setting, no such keyspace, R or W above N; _CMD_ wrote more than a value may have. Nothing was
	stored.

*3*
	Unavailable: nothing was stored, or, after others had written, not the last merge. Try again.

*4*
	Unknown: the merged value may have been stored. Try again.

*5*
	There were siblings again after ten merges: others keep writing the key.

*6*
	Too many replicas found the key's data corrupt: the others are too few, and trying
	again does not help.

; include exit-denied

*8*
	_CMD_ failed; the message has its exit code, or the signal that ended it. Nothing was stored.

# ENVIRONMENT

; include client-environment

*TMPDIR*
	Where *--files* puts the values; _/tmp_ if it is not set.

# EXAMPLES

JSON arrays, whose common items are kept once, and sorted; JSON objects; sets of lines:

```
$ kv-merge cart:7 --with 'jq -s "add | unique"'
$ kv-merge profile:7 --with 'jq -s add'
$ kv-merge tags:7 --with 'sort -u'
```

The largest of several binary values:

```
$ kv-merge photo:7 --files --with 'cat "$(ls -S "$@" | head -n 1)"'
```

All keys that have siblings:

```
$ kv-scan --jsonl --siblings | jq -r .key | uniq -d | while read -r key; do kv-merge "$key" --with 'sort -u'; done
```

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-put*(1), *kv-consistency*(7)
