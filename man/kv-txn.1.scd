kv-txn(1)

# NAME

kv-txn - change several keys together, or none of them

# SYNOPSIS

*kv-txn* _KEY_... *--with* _CMD_ [options]++
*kv-txn* *--jsonl* [options]++
*kv-txn* *--sync* _PREFIX_ _DIRECTORY_|*--jsonl* [options]

# DESCRIPTION

*kv-txn* reads, checks and changes several keys of a cp keyspace in one step. No get or other transaction sees only some of its
changes (*kv-consistency*(7)).

```
$ kv-txn ann bob --with 'jq ".ann |= tonumber - 5 | .bob |= tonumber + 5"'
```

Every cp keyspace has transactions, and they add no cost to its gets and puts.

# FILTERS

With *--with*, _CMD_ reads a snapshot of the keys as one JSON object of strings, with null for a missing key. Keys and values must be UTF-8. It
prints an object with the same keys: a string is stored as text, null deletes, and anything else is stored as compact JSON. If any stage of
its pipeline fails, nothing is stored (FILTERS in *kv-update*(1)). *jq* gives null for a mistyped field, so *.ann = .bbo*
deletes _ann_.

A changed value gets the expiry of *--ttl* or *--no-expiry*. Without these options, a permanent value stays permanent. Any other
value keeps its expiry, or gets the keyspace's time to live if that ends later.

An unchanged value keeps its expiry, unless *--ttl* or *--no-expiry* moves it later. It is never shortened, and a permanent value
stays permanent. *--ttl* needs the cluster's time for this comparison, and exits 3 without it.

No key is locked while _CMD_ runs. After a conflict, *kv-txn* starts again until *--timeout*, unless _CMD_ changed nothing.

# LINES

With *--jsonl*, each line is a JSON object with a _key_, at most one condition, and at most one change. The changes are made only
if all conditions hold.

"if\_absent":true, "if\_present":true
	The key must be absent, or must exist.

"if\_value":_VALUE_
	The key must have exactly this value.

"context":_CONTEXT_
	The key must be unchanged since this context was printed.

"value":_VALUE_
	Store this value. It may have a _ttl_ or an _expiry_, written as in *kv-records*(5); see *Expiry* below.

"delete":true
	Delete the key.

"ttl":_DURATION_
	Without a _value_, renew the key: keep its value, and let it expire after this time. The key gets a new context. If it is
	missing or has expired, that is a failed condition.

A line with only a key prints its _key_, _value_ (null if missing), _context_, _source_ and _expiry_.

A key or value that is not a string stands for its compact JSON. For binary data, use _key\_b64_, _value\_b64_ and
_if\_value\_b64_. The fields _timestamp_, _size_, _dot_ and _source_ are ignored. Other fields, null values or conditions, and false flags
are errors.

The JSON Lines of *kv-get --snapshot* and *kv-scan --snapshot* have the field _snapshot_. If the input has one line of a snapshot, it must have a line
for every key that *kv-get* was given or *kv-scan* has printed, so a failed stage or a missing key commits nothing. Other lines may be added. To commit a
part on purpose, delete the field, as with *jq -c 'del(.snapshot)'*. For keys that may be missing, *--with* is simpler.

A line of a snapshot that stores or deletes must keep its _context_, or have _if\_value_ or _if\_absent_ instead. Edit the lines in
place, as with *.value = "5"*. A new object in *jq*, such as *{key,context,value}*, drops _snapshot_ and with it the guard against
committing a part. It also drops _expiry_.

Without that field, *kv-txn* cannot detect missing last lines, so let a producer that can fail write a file first. *jq* 1.6 exits 0
unless its last input fails, so use *jq -s*.

## Expiry

A line with neither _value_ nor _ttl_ changes no expiry, so one with an _expiry_ but no _context_ is refused, unless it is a delete with _"never"_.
A line with a _source_ and no _timestamp_, as *kv-get* prints it without *--meta*, is an
edit. Its value expires as one that a filter has changed (*FILTERS*), so the keyspace's time to live can extend its _expiry_. If that has passed,
an edit without a _context_ is refused. To give such a line an exact
time, set its _expiry_ to a time or to _"never"_, and delete its _source_. The value of any other line gets the first of these that is given:

. No expiry, with *--no-expiry*.
. The line's _ttl_.
. The time in the line's _expiry_. If that has passed, the line is refused.
. *--ttl*.
. No expiry, if the line's _expiry_ is _"never"_.
. The keyspace's time to live.

To renew the lines of *kv-scan --jsonl* with *--ttl*, first pass them through *jq -c 'del(.expiry)'*.

# SYNC

*--sync* makes the keys that begin with _PREFIX_ equal to its input. It reads a snapshot of them (*kv-scan*(1)), and then, in one
transaction, writes the keys that differ and deletes those that the input lacks. It asks before it deletes. It refuses empty input, keys outside
the prefix, and more changes than the *LIMITS* allow. The input may have any number of unchanged keys.

Each file below _DIRECTORY_, also a hidden one, stands for the key that is _PREFIX_ followed by its relative path. Only _.git_ is left out. The prefix must end
with a separator such as _/_. A symbolic link, a special
file or an unreadable file is an error. With *--jsonl*, each line needs a _value_, or _"delete":true_, and its only condition may be a
_context_. That is ignored if the line's _source_ names another key, keyspace or cluster. An equal value is written only if the line or an
option asks for another expiry. Without such a request, a changed value expires as in *FILTERS*. An expiry that has passed is an error.

Each change is made only if its key still has its line's context, or else the version in the snapshot. Otherwise nothing is stored. A key that
appears after the snapshot stays, so run simultaneous syncs of one prefix under *kv-lock*(1).

If the lines are an export of *kv-scan --snapshot --jsonl*, no key that has changed since the export is deleted or replaced, even if its line
was removed or rewritten. At least one line must keep its field _snapshot_ for that. Keys that were created since then stay if all exported lines are still there, and otherwise make the command exit 5.
To return to an old export on purpose, or to apply one of another cluster, pass it through *jq -c 'del(.context, .snapshot)'*.

A pipeline that fails midway looks like removed lines, so with *--yes*, let it write a file first.

# OPTIONS

*--with* _CMD_
	Run this shell command; see *FILTERS*.

*--jsonl*
	Read *LINES* from stdin.

*--sync* _PREFIX_
	Make the keys with this prefix, which cannot be empty, equal to the directory or the lines; see *SYNC*.

*--dry-run*
	With *--sync*: print each key that would change after _+_ (created), _~_ (changed) or _-_ (deleted), check the conditions, and
	store nothing. This needs only the role _read_.

*-y*, *--yes*
	With *--sync*: delete keys without asking. Without a terminal, deleting needs this option.

*--ttl* _DURATION_
	Expire stored values after this time. *FILTERS* and *Expiry* have the exceptions.

*--no-expiry*
	Never expire stored values, whatever the keyspace or lines say.

*--print*
	Print the filter's output once it is stored.

; include keyspace

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

The codes are those of *kv*(7). After 2, 3 or 5, nothing was stored. The codes also cover these cases:

*1*
	The deletes of *--sync* were declined, and nothing was stored.

*2*
	A line or the filter's output is invalid, a key is repeated, a line of a snapshot is missing, or a limit is exceeded.

*3*
	Too few replicas could be reached, or a key stayed locked.

*4*
	Either all changes are stored, possibly later, or none. A retry may apply them twice; see *EXAMPLES*.

*5*
	A condition failed, or other clients kept changing the keys.

*8*
	_CMD_ or reading stdin failed, and nothing was stored; or printing failed after the transaction took effect.

# LIMITS

A transaction has up to 1,024 keys and 28 MiB of input. It can send 4 MiB, including expected values, and read 4 MiB. If four times
_value\_bytes\_max_ is more, that applies, up to 68 MiB. The present values of all its keys may total 32 MiB, or twice that limit
if that is more.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Create a user and a unique index entry:

```
$ kv-txn --jsonl <<END
{"key":"user/7","if_absent":true,"value":{"mail":"ann@example.org"}}
{"key":"mail/ann@example.org","if_absent":true,"value":"7"}
END
```

Store a receipt, so that a transfer is safe to retry:

```
$ kv-txn ann bob paid4711 --with 'jq "if .paid4711 then . else
    .ann |= tonumber - 5 | .bob |= tonumber + 5 | .paid4711 = 5 end"'
```

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-update*(1), *kv-keyspace*(1), *kv-consistency*(7)
