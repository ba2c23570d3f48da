kv-watch(1)

# NAME

kv-watch - print the state of keys, and then each change

# SYNOPSIS

*kv-watch* [options] _KEY_...++
*kv-watch* [options] *--prefix* _P_

# DESCRIPTION

*kv-watch* prints the present state of the watched keys as JSON Lines, then a line _synced_, and then a line for each change that it
sees. Lines are written as soon as they are known. It runs until it is stopped, or until the reader of its pipe has gone.

*The promise:* once writes to a key stop and its replicas agree, the last line about that key is its state. States in between may
be skipped, a line may be repeated, and there is no order between keys. In a cp keyspace, a key never goes back to an older state.
A watch is therefore suited to keeping a copy up to date, and not to processing every write.

The members report only which keys have changed, and *kv-watch* then reads each with an ordinary get. It needs the same role as
*kv-scan*(1).

If its coordinator dies, *kv-watch* continues at another of *--endpoint*. If the cluster becomes unavailable after the watch has begun,
it warns on stderr that changes may be late, and retries without a time limit.

# OUTPUT

Each line is an object whose member _event_ has one of four values:

*put*
	The key has this value. The line has _key_, _value_ and _expiry_, which is a time in UTC or null. Bytes that are not UTF-8 are
	given in base64, as _key\_b64_ or _value\_b64_. If the key has siblings, _value_ is null, _siblings_ is their number, and _expiry_ is
	that of the last to expire; *kv-get --siblings* shows them.

*delete*
	The _key_ has no value any more. A key that is absent when the watch begins gets no line.

*synced*
	The whole state has been printed. This line follows the initial state, and the state after each reset.

*reset*
	Changes may have been missed, and _reason_ says why. Forget all keys: the whole state follows again, and then _synced_. A key that
	was deleted meanwhile gets no _delete_ line.

```
{"event":"put","key":"config/port","value":"80","expiry":null}
{"event":"synced"}
{"event":"put","key":"config/port","value":"8080","expiry":null}
{"event":"delete","key":"config/port"}
```

## Resets

Resets are part of normal operation, so every consumer that keeps state must handle them. They have these causes:

- The watcher fell too far behind, because it was paused, its reader or its *--exec* command was slow, or writes came too fast.
- A member that holds watched keys has restarted, has lost data, or answers this watcher for the first time.
- No watcher has polled such a member for a minute.
- Partitions of the watched keys have moved, as when a member joins or leaves.
- The keyspace was emptied or recreated.

## Expiry

A watch of named keys prints _delete_ when a value expires. A watch with *--prefix* does not report expiry, so its consumer must drop each
value at the _expiry_ of its last _put_ line.

# OPTIONS

*--prefix* _P_
	Watch all keys that begin with _P_, in place of named keys. An empty _P_ watches the whole keyspace. If _P_ includes a whole key group with its last
	separator (*kv-keyspace*(1)), only the replicas and fallbacks of that group's partition are polled (*kv-explain* lists them). Restarts of other members and moves of other
	partitions then cause no reset.

*--keys*
	Leave the values out of the lines.

*--once*
	Exit after the first change that follows the initial state. With *--exec*, run the command once before exiting.

*--exec* _COMMAND_
	Run _COMMAND_ with *sh*(1) after changes. Without *--initial* it does not run for the initial state, and it runs after a reset only if the state may
	differ from that before. One run can cover several changes: it starts when all known changes are printed, or about a second after the
	first of them if changes keep coming.

	Two runs never overlap. The watch pauses during a run, and changes that happen meanwhile cause another. The command's stdin is
	empty without *--stdin*, and it shares stdout and stderr with *kv-watch*. If it fails, *kv-watch* says so on stderr and continues.
	A put of the same value counts as a change. A command that is running when *kv-watch* is killed runs to its end.

*--initial*
	With *--exec*: also run the command once the initial state is printed. That run does not count as the change that *--once* waits for.

*--retry*
	With *--exec*: repeat a failed command until it succeeds, also with *--once*. The pause doubles from 1 to 30 seconds, and a change shortens it to a second.

*--stdin*
	With *--exec*: give the command the lines that were printed since its last run, or with *--retry* since its last successful run. They include the initial
	state only with *--initial*. After a reset, they begin with the _reset_ line and have the whole state. The lines wait in a file in _/tmp_.

; include r

*--strict*
	Count only what the keys' own slots hold durably, and no hints.

; include keyspace

; include endpoint

; include timeout
	It applies to the start of the watch and to each read, and does not limit the wait for a change.

; include config

; include help

# EXIT STATUS

*0*
	With *--once*: a change was seen.

*2*
	The usage or a setting is wrong, there are too many keys, or the keyspace does not exist or was dropped.

*3*
	The watch could not begin: the cluster is unavailable, or the coordinator has too many watchers or is older than 0.3.0.

; include exit-denied

*8*
	stdout could not be written, or the command of *--once --exec* failed.

# LIMITS

- The members and the coordinators need version 0.3.0 or newer. An older member reports no changes.
- A watch can name up to 1,000 keys. A prefix may cover any number.
- A coordinator serves up to 1,024 watchers, whose requests may have 16 MiB together. When it is full, clients with different names share these equally.
- A kv-node holds up to 4,096 waiting polls,
  with 8 MiB together.
- A kv-node remembers its last 65,536 changes, or 4 MiB of their keys, whether they are watched or not. A watcher that is further behind
  gets a reset.
- *kv-watch* remembers up to 200,000 keys in order to suppress repeated lines. With more keys, lines are repeated more often, and *--exec* and
  *--once* may react although nothing has changed.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Reload a service when its configuration changes:

```
$ kv-watch nginx.conf --initial --retry --exec './fetch-config && systemctl reload nginx' >/dev/null
```

Wait up to ten minutes for a key to change:

```
$ timeout 10m kv-watch --once config/flags >/dev/null
```

Keep a mirror of a prefix, and print it as one object whenever it is complete and has changed. This example assumes UTF-8 text that
does not expire.

```
$ kv-watch --prefix config/ | jq -nc --unbuffered '
    foreach inputs as $line ({mirror: {}};
      if   $line.event == "put"    then .mirror[$line.key] = $line.value
      elif $line.event == "delete" then del(.mirror[$line.key])
      elif $line.event == "reset"  then {mirror: {}}
      else .synced = true end;
      select(.synced) | .mirror)'
```

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-scan*(1), *kv-consistency*(7), *kv-protocol*(7)
