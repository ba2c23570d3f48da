kv-txn(1)

# NAME

kv-txn - change several keys together, or none of them

# SYNOPSIS

*kv-txn* _KEY_... *--with* _CMD_ [options]++
*kv-txn* *--jsonl* [options]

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

A line with only a key prints its _key_, _value_ (null if missing), _context_, _source_ and _expiry_.

A key or value that is not a string stands for its compact JSON. For binary data, use _key\_b64_, _value\_b64_ and
_if\_value\_b64_. The fields _timestamp_, _size_, _dot_ and _source_ are ignored. Other fields, null values or conditions, and false flags
are errors.

The lines of *kv-get --snapshot --jsonl* have the field _snapshot_. If the input has one line of a snapshot, it must have a line
for every key that *kv-get* was given, so a failed stage or a missing key commits nothing. Other lines may be added. To commit a
part on purpose, delete the field, as with *jq -c 'del(.snapshot)'*. For keys that may be missing, *--with* is simpler.

A line of a snapshot that stores or deletes must keep its _context_, or have _if\_value_ or _if\_absent_ instead. Edit the lines in
place, as with *.value = "5"*. A new object in *jq*, such as *{key,context,value}*, drops _snapshot_ and with it the guard against
committing a part. It also drops _expiry_.

Without that field, *kv-txn* cannot detect missing last lines, so let a producer that can fail write a file first. *jq* 1.6 exits 0
unless its last input fails, so use *jq -s*.

## Expiry

A line without a _value_ changes no expiry. A line with a _source_ and no _timestamp_, as *kv-get* prints it without *--meta*, is an
edit. Its value expires as one that a filter has changed (*FILTERS*), so the keyspace's time to live can extend its _expiry_. To give such a line an exact
time, set its _expiry_ to a time or to _"never"_, and delete its _source_. The value of any other line gets the first of these that is given:

. No expiry, with *--no-expiry*.
. The line's _ttl_.
. The time in the line's _expiry_.
. *--ttl*.
. No expiry, if the line's _expiry_ is _"never"_.
. The keyspace's time to live.

To renew the lines of *kv-scan --jsonl* with *--ttl*, first pass them through *jq -c 'del(.expiry)'*.

# OPTIONS

*--with* _CMD_
	Run this shell command; see *FILTERS*.

*--jsonl*
	Read *LINES* from stdin.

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
