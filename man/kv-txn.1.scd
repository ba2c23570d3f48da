kv-txn(1)

# NAME

kv-txn - change several keys together, or none of them

# SYNOPSIS

*kv-txn* _KEY_... *--with* _CMD_ [options]++
*kv-txn* *--jsonl* [options]

# DESCRIPTION

*kv-txn* reads, checks and changes several keys of one keyspace in one step. No get or other transaction sees only some of its
changes. *kv-consistency*(7), TRANSACTIONS, states the exact guarantee. The keyspace must be of the kind cp:

```
$ kv-keyspace create bank --kind cp
$ export KV_KEYSPACE=bank
$ kv-put ann 100 && kv-put bob 100
$ kv-txn ann bob --with 'jq ".ann |= tonumber - 5 | .bob |= tonumber + 5"'
$ kv-get --snapshot ann bob
ann	95
bob	105
```

A transaction has up to 1,024 keys. It can send 4 MiB of keys and values, including the expected ones, and read 4 MiB. If four
times _value\_bytes\_max_ is more, that applies, up to 68 MiB. The input has at most 28 MiB.

The present values of its keys may have at most 32 MiB together, or twice the limit above if that is more. That includes the values
that it only replaces or deletes, because a lock rewrites them. A larger transaction changes nothing, and exits 2.

# FILTERS

With *--with*, *kv-txn* reads the keys as of one moment, and runs _CMD_ with *sh*(1). Its stdin is one JSON object with each
key's value as a string, or null for a missing key. Keys and values must be UTF-8.

The filter prints an object with exactly the same keys. A string is stored as its text, null deletes the key, and any other
value is stored as compact JSON. An unchanged key is not written, and keeps its context and expiry. A changed one gets *--ttl*,
or else the keyspace's time to live.

No key is locked while the filter runs. If one has changed meanwhile, *kv-txn* stores nothing and starts again, until
*--timeout* is over. A filter that changes nothing is not run again.

# LINES

With *--jsonl*, each line of stdin is a JSON object with a _key_, at most one condition, and at most one change. The changes are
made only if all conditions hold.

[[ *Member*
:[ *Meaning*
|  "if\_absent":true
:  Condition: the key does not exist.
|  "if\_present":true
:  Condition: the key exists.
|  "if\_value":_VALUE_
:  Condition: the key has exactly this value.
|  "context":_CONTEXT_
:  Condition: the key has not changed since *kv-get --jsonl* or *kv-txn* printed this context.
|  "value":_VALUE_
:  Change: store this value. It can have a _ttl_ such as "30m", or an _expiry_ as *kv-get --meta* prints it.
|  "delete":true
:  Change: delete the key.

A key or value that is not a string stands for its compact JSON. For bytes that are not UTF-8, use _key\_b64_, _value\_b64_ and
_if\_value\_b64_. The members _timestamp_ and _size_ are ignored. Any other member is an error, and so is a null value or
condition, or a false flag.

A line with only a key reads it: *kv-txn* prints a line with _key_, _value_ (null for a missing key) and _context_.

*kv-txn* cannot detect that lines are missing at the end. If their producer can fail halfway, let it write a file first.

# OPTIONS

*--with* _CMD_
	Change the keys with this shell command. See *FILTERS*.

*--jsonl*
	Read the transaction from stdin. See *LINES*.

*--ttl* _DURATION_
	Make the values that are stored expire after this time, unless a line has its own _ttl_ or _expiry_.

*--print*
	With *--with*: print the filter's output once it is stored.

; include keyspace

; include endpoint

; include timeout
	This also limits how long *--with* retries after conflicts.

; include config

; include help

# EXIT STATUS

*0*
	All changes were stored.

*2*
	Invalid usage, setting, line or output of the filter; too many keys or bytes; a key that is named twice; or a keyspace that is
	not cp. Nothing was stored.

*3*
	Unavailable: too few replicas of a key could be reached, or a key stayed locked. Nothing was stored.

*4*
	Unknown outcome: either all changes are stored, now or later, or none. Repeating the transaction may apply it twice, unless it
	has a condition that prevents this. See *EXAMPLES*.

*5*
	A condition failed, and the message names its key. With *--with*: other clients kept changing the keys. Nothing was stored.

; include exit-denied
; include exit-read-only

*8*
	_CMD_ failed, or stdin could not be read, and nothing was stored. If stdout could not be written, the message says that the
	transaction has taken effect.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Rename a key, unless the new name is taken. The value loses its expiry time:

```
$ kv-txn old new --with 'jq "if .new then error(\\"taken\\") else {old: null, new: .old} end"'
```

Create a user together with the entry of a unique index:

```
$ kv-txn --jsonl <<END
{"key":"user/7","if_absent":true,"value":{"mail":"ann@example.org"}}
{"key":"mail/ann@example.org","if_absent":true,"value":"7"}
END
```

Make a transfer that is safe to repeat after exit 4, because it stores a receipt:

```
$ kv-txn ann bob paid4711 --with 'jq "if .paid4711 then . else
    .ann |= tonumber - 5 | .bob |= tonumber + 5 | .paid4711 = 5 end"'
```

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-update*(1), *kv-keyspace*(1), *kv-consistency*(7)
