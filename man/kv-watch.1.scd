kv-watch(1)

# NAME

kv-watch - print the state of keys, and then each change

# SYNOPSIS

*kv-watch* [options] _KEY_...++
*kv-watch* [options] *--prefix* _P_

# DESCRIPTION

*kv-watch* prints the state of the watched keys as JSON Lines, and then each change, until it is stopped or its reader exits. It
needs the same role as *kv-scan*(1).

```
$ kv-watch --prefix config/
{"event":"put","key":"config/port","value":"80","expiry":null}
{"event":"synced"}
{"event":"delete","key":"config/port"}
```

Once writes to a key stop and its replicas agree, the last line about that key is its state. Intermediate states may be skipped,
lines may be repeated, and there is no order between keys. In a cp keyspace, a key never goes back to an older state.

If its coordinator dies, the watch continues at another. If the cluster becomes unavailable, it warns and retries indefinitely.

# OUTPUT

The field _event_ has these values:

*put*
	The line has _key_, _value_ and _expiry_ (UTC, or null). Bytes that are not UTF-8 are in _key\_b64_ or _value\_b64_. If the
	key has siblings, _value_ is null, _siblings_ is their number, and _expiry_ is the latest.

*delete*
	The _key_ was deleted or has expired. A key that is absent at the start gets no line.

*synced*
	The whole state has been printed, at the start or after a reset, and may be used.

*reset*
	Changes may have been missed, and _reason_ says why. Forget all keys: the whole state follows again, without _delete_ lines.

Resets are normal, so every consumer that keeps state must handle them. They follow when watched partitions move, the keyspace is
emptied or recreated, or a watch exceeds its *LIMITS*. A member also causes one if it restarts, loses data, first answers this
watcher, or was not polled for a minute.

## Unreachable replicas

For each watched partition, the coordinator must reach as many replicas as a get needs, or one with sloppy quorums. Unless R is
_local-quorum_, it must also reach half of the watched keys' replicas and fallbacks.

Otherwise the watch tries its other endpoints after a few seconds. If none is better, it warns and prints the changes that it can
see. It retries them every 30 seconds, which delays changes by up to five seconds.

# OPTIONS

*--prefix* _P_
	Watch all keys that begin with _P_, which may be empty. Within one key group (*kv-keyspace*(1)), only that partition's
	replicas and fallbacks are polled and can cause resets.

*--keys*
	Leave the values out.

*--once*
	Exit after the first change. With *--exec*, exit after the first change that has run the command.

*--exec* _COMMAND_
	Run this command with _/bin/sh_ after a key is written, is deleted or expires, and after a reset if the values may differ. It starts
	when all known changes are printed, or after about a second.

	A *renewal*, which keeps a key's value and changes only its expiry, is printed but does not run the command. Putting the same
	value again runs it if neither write has an expiry, or if the key may have expired in between. A value that is replaced and restored before
	the watch can read it looks like a renewal. If an expiry is added or removed during a reset, the command runs.

	Runs never overlap, and changes during one cause another. The command has an empty stdin, and shares stdout and stderr. If it
	fails, *kv-watch* reports that and continues. If *kv-watch* is killed, the command finishes.

*--initial*
	Also run the command for the initial state. That run does not count for *--once*.

*--renewals*
	Also run the command after renewals, and give their lines to *--stdin*.

*--retry*
	Repeat a failed command until it succeeds, also with *--once*. The pause doubles from 1 to 30 seconds; a change shortens it
	to one.

*--stdin*
	Give the command the lines since its last run (with *--retry*, its last success), or from the last _reset_ line. The initial
	state needs *--initial*. Lines are buffered in _/tmp_.

; include r

; include strict

; include keyspace

; include endpoint

; include timeout
	It limits the start and each read, but not the wait for a change.

; include config

; include help

# EXIT STATUS

The codes are those of *kv*(7). They also cover these cases:

*0*
	With *--once*: a change was seen.

*2*
	The keyspace was dropped, or there are too many keys.

*3*
	The watch could not begin: the cluster is unavailable, or the coordinator is full.

*8*
	stdout could not be written, or the command of *--once --exec* failed.

# LIMITS

- A watch can name 1,000 keys. A prefix may cover any number.
- A watch remembers 200,000 expiry times, and resets when another is due.
- It suppresses repeated lines for 200,000 keys. With more, *--exec* and *--once* may react without a change.
- It rereads up to 1,000 keys that only fallbacks have served, every five seconds. Further ones may stay old until they change.
- A coordinator serves 1,024 watchers, with 16 MiB of requests, shared equally among client names when full. A kv-node holds
  4,096 polls, with 8 MiB.
- A kv-node remembers its last 65,536 changes, watched or not, or 4 MiB of their keys. A watcher further behind resets.

# ENVIRONMENT

; include client-environment

# EXAMPLES

Reload a service after each change:

```
$ kv-watch nginx.conf --initial --retry --exec './fetch-config && systemctl reload nginx'
```

Print a mirror of a prefix's UTF-8 values after each change:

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
