kv-update(1)

# NAME

kv-update - change a value atomically, or renew its time to live

# SYNOPSIS

*kv-update* _KEY_ *--add* _N_ [options]++
*kv-update* _KEY_ *--with* _CMD_ [options]++
*kv-update* _KEY_ *--ttl* _DURATION_ [options]

# DESCRIPTION

*kv-update* atomically adds a number to the value of _KEY_, or passes it through a shell command:

```
$ kv-update hits --add 1
$ kv-update account:7 --with 'jq -c ".balance -= 5"'
```

If the key has changed since it was read, *kv-update* retries with the new value until *--timeout* is over, so no concurrent
update is lost. *--add* and *--with* need a cp keyspace (*kv-keyspace*(1)). To merge siblings in others, use *kv-merge*(1).

# OPTIONS

*--add* _N_
	Add _N_ to the value. A missing key counts as 0, but an empty value is an error. Both numbers must be plain decimals such as
	_12_, _-3_ or _+0.25_, of any length. The sum is exact and keeps the decimal places: 1.50 plus 1 is 2.50. Leading spaces and
	tabs in the value are dropped, and trailing white space is kept.

*--with* _CMD_
	Run _CMD_ with *sh*(1), with the value on its stdin, and store its output byte for byte, even if that is empty. _CMD_ has no
	time limit. It runs again on each retry, so its side effects can be repeated.

	For a missing key, _CMD_ gets empty input. If it then prints nothing, as *jq* does, *kv-update* stores nothing, says so on
	stderr, and exits 0.

*--if-present*
	If the key does not exist, exit 1 without creating it or running _CMD_.

*--ttl* _DURATION_
	Make the value expire this long after the update, up to _36500d_. See *EXPIRY*.

*--print*
	Print the stored value, byte for byte. If nothing was stored, nothing is printed.

; include keyspace

; include endpoint

; include timeout
	This also limits how long *kv-update* retries after conflicts.

; include config

; include trace

; include help

# EXPIRY

Without *--ttl*, *--add* keeps the value's expiry time, but *--with* discards it. A value that is left without an expiry time
gets the keyspace's time to live, if there is one.

With *--ttl* alone, *kv-update* stores the same value with a new time to live. This also works in an ap keyspace, where a
concurrent write becomes a sibling. It is refused for a key with siblings, and in an lww keyspace, where it could undo another
write.

# EXIT STATUS

*0*
	The value was stored, or _CMD_ printed nothing for a missing key.

*1*
	With *--if-present* or a renewal: the key does not exist.

*2*
	Invalid usage or setting, no such keyspace, the wrong kind of keyspace, a result that is too large, or *--add* on a value
	that is not a number. Nothing was stored.

*3*
	Unavailable: too few replicas could be reached. Nothing was stored.

*4*
	Unknown outcome: the value may have been stored. Read the key before you retry, or the update may be applied twice.

*5*
	Other clients kept changing the key, or the key to renew has siblings. Nothing was stored.

; include exit-corrupt

; include exit-denied
; include exit-read-only

*8*
	_CMD_ failed, and nothing was stored. The message gives its exit code or signal. With *--print*, this code can also mean
	that the value was stored but stdout could not be written.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Get a number that no other client gets:

```
$ ticket=$(kv-update tickets --add 1 --print)
```

# SEE ALSO

*kv*(7), *kv-put*(1), *kv-txn*(1), *kv-lock*(1), *kv-keyspace*(1), *kv-consistency*(7)
