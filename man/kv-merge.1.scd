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

*--r* _N_
	Wait for N replicas of a get in place of the keyspace's R: 1 up to its N. Or a word: *one*, *quorum* (a
	majority), *all*, or *local-quorum*, a majority of those in the coordinator's data centre; *each-quorum*: a majority in
	each data centre.

*--w* _N_
	Wait for N replicas of a put in place of the keyspace's W: 1 up to its N. Or a word: *one*, *quorum* (a
	majority), *all*, or *local-quorum*, a majority of those in the coordinator's data centre; *each-quorum*: a majority in
	each data centre.

*--strict*
	Count only the key's own slots, no hints.

*--keyspace* _NAME_
	The keyspace to work in. Over *KV_KEYSPACE* and the file; _default_ if none says.

*--endpoint* _LIST_
	The coordinators to try, in this order, separated by commas. Over *KV_ENDPOINT* and the
	file. One that does not answer is passed over for the next.

*--timeout* _DURATION_
	Give up each get or put after this time, such as _250ms_ or _5s_. Over *KV_TIMEOUT* and the file;
	_5s_ if none says.

*--config* _FILE_
	Read settings from _FILE_. Without it: *$KV_CONFIG*, which must exist if it is set; else
	the first there is of ~/.config/kv/kv.toml and /etc/kv/kv.toml.

*--trace*
	Print on standard error what each replica did for a request, in microseconds, as *kv-get*(1) says.

*-h*, *--help*
	Print a summary with examples.

*--version*
	Print the version.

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

*7*
	Denied: no coordinator can be reached from here, as its socket is another user's, or its
	endpoint is on another host and there is no key for it. Nothing was waited for.

*8*
	_CMD_ failed; the message has its exit code, or the signal that ended it. Nothing was stored.

# ENVIRONMENT

*KV_ENDPOINT*, *KV_KEYSPACE*, *KV_TIMEOUT*, *KV_CONFIG*
	As above. *kv-config*(1) shows what holds and where it came from.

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
