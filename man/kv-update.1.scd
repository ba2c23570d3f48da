kv-update(1)

# NAME

kv-update - change a value atomically, or renew its time to live

# SYNOPSIS

*kv-update* _KEY_ *--add* _N_|*--with* _CMD_ [options]++
*kv-update* _KEY_ *--ttl* _DURATION_|*--no-expiry* [options]

# DESCRIPTION

*kv-update* atomically changes a value in a cp keyspace. After a conflict it retries until *--timeout*, so no update is lost.

```
$ kv-update hits --add 1
$ kv-update account:7 --with 'jq -c ".balance -= 5"'
```

The value keeps its expiry, or lack of one. If the keyspace has a time to live, a new key gets it, and *--with* restarts it for a
value that would expire sooner.

Alone, *--ttl* and *--no-expiry* change only the expiry. This also works in an ap keyspace, where a concurrent write becomes a
sibling, but not in an lww keyspace.

# FILTERS

The _CMD_ of *kv-update*, *kv-merge*(1) and *kv-txn*(1) runs under _/bin/bash --posix -O xpg\_echo -o pipefail_. If any stage of its
pipeline fails, nothing is stored. Of several commands in sequence, only the last one counts, so join them with *&&*.

Two ordinary commands can fail a pipeline. *head* stops reading early, which can end the stage before it; use *sed -n 1p* instead.
*grep* exits 1 if nothing matches; use *sed -n /*_PATTERN_*/p*.

As in *sh*, *echo* interprets backslashes, so print a value with *printf %s "$value"*. *read* fails if the value has no final
newline, although it sets its variable; use *value=$(cat)*, which drops final newlines.

# OPTIONS

*--add* _N_
	Add _N_ exactly: 1.50 plus 1 is 2.50. Both numbers must be plain decimals, of any length. A missing key counts as 0. Leading
	blanks are dropped, and trailing white space is kept.

*--with* _CMD_
	Pipe the value through the shell command _CMD_, and store its output byte for byte. A missing key gives empty input. _CMD_ has
	no time limit, and runs again on each retry.

*--allow-empty*
	Accept empty output from _CMD_. A missing key then stays missing.

*--if-present*
	Do not create the key or run _CMD_ if the key is missing.

*--ttl* _DURATION_
	Expire the value after this time, up to _36500d_.

*--initial-ttl* _DURATION_
	The same, but only if this update creates the key. *--add 1 --initial-ttl 1m* thus counts the calls in a window of a minute.

*--no-expiry*
	Never expire the value.

*--print*
	Print the stored value, if any, byte for byte.

; include keyspace

; include endpoint

; include timeout

; include config

; include trace

; include help

# EXIT STATUS

The codes are those of *kv*(7). After 1, 2, 3 or 5, nothing was stored. The codes also cover these cases:

*1*
	The key is missing, and you gave *--if-present*, changed only the expiry, or _CMD_ printed nothing without *--allow-empty*.

*2*
	The result is too large or unexpectedly empty, or *--add* found no number.

*4*
	The value may have been stored. Read it first, because a retry may apply the update twice.

*5*
	Other clients kept changing the key, or it has siblings (*kv-merge*(1)).

*8*
	_CMD_ failed, and nothing was stored; or *--print* failed after the value was stored.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Get a unique number:

```
$ ticket=$(kv-update tickets --add 1 --print)
```

# SEE ALSO

*kv*(7), *kv-put*(1), *kv-txn*(1), *kv-lock*(1), *kv-keyspace*(1), *kv-consistency*(7)
