kv-update(1)

# NAME

kv-update - change a linearizable key by a Unix filter, as one step

# SYNOPSIS

*kv-update* _KEY_ *--with* _CMD_ [options]++
*kv-update* _KEY_ *--ttl* _DURATION_ [options]

# DESCRIPTION

Reads the value of _KEY_, gives it to _CMD_, a command for *sh*(1), and stores the output of _CMD_, byte for byte. It is
stored only if nobody has changed the key since it was read. Else all is done again, with the new value, until the
time of *--timeout* is over. So of any number of updates at the same time none is lost.

If there is no such key, _CMD_ reads nothing, and its output is stored as the first value. If that is empty, too, as that
of *jq* is, nothing is stored, which is told on stderr, and the exit code is 0. An empty
output for a key that is there is an empty value. _CMD_ may run several times; what it does beside its output happens
each time. If it fails, nothing is stored. A value's time to live is not kept: without *--ttl* the new
value has its keyspace's ttl, or none. The time that _CMD_ takes has no limit.

Where very many change one key all the time, some may not get their turn within *--timeout*: exit code 5.

*--with* needs a keyspace made with *kv-keyspace create --kind cp*. For siblings in other keyspaces there is *kv-merge*(1).

## Renewing a value

With *--ttl* and without *--with*, *kv-update* stores the same value again with a new time to live. The key must exist. This also works
in an ap keyspace, where a concurrent write becomes a sibling of the renewed value. A key that has siblings is refused. So is an *--lww*
keyspace, because a renewal could undo another write there.

# OPTIONS

*--with* _CMD_
	The filter. Its stderr is that of kv-update.

*--ttl* _DURATION_
	Let the new value expire after this time, such as _30m_ or _7d_, and at most 36500d. The time begins anew with
	each update.

*--print*
	Print the value that was stored, byte for byte. If nothing was stored, nothing is printed.

; include keyspace

; include endpoint

; include timeout

; include config

; include trace

; include help

# EXIT STATUS

*0*
	Stored.

*1*
	The key to renew does not exist.

*2*
	Usage, a malformed setting, no such keyspace, or one of another kind; _CMD_ wrote more than a value may have.
	Nothing was stored.

*3*
	Unavailable: no majority of the copies can be reached. Nothing was stored.

*4*
	Unknown: the value may have been stored. Read, then decide.

*5*
	Others kept changing the key, or the key to renew has siblings. Nothing was stored.

; include exit-denied

*8*
	_CMD_ failed; the message has its exit code, or the signal that ended it. Nothing was stored. With *--print*, this code can also mean
	that the value was stored and stdout could not be written.

# ENVIRONMENT

; include client-environment

# EXAMPLES

A counter, which begins at 1 and is exact up to 2^63 - 1; and a field of a JSON object:

```
$ kv-update hits --with 'read -r n; echo $((n + 1))'
$ kv-update account:7 --with 'jq -c ".balance -= 5"'
```

Draw a number that no other client gets, and give a session another hour:

```
$ ticket=$(kv-update tickets --print --with 'read -r n; echo $((n + 1))')
$ kv-update --ttl 1h session:7
```

# SEE ALSO

*kv*(7), *kv-put*(1), *kv-lock*(1), *kv-keyspace*(1), *kv-consistency*(7)
