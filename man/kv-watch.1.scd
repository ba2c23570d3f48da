kv-watch(1)

# NAME

kv-watch - print the state of keys, and then each change

# SYNOPSIS

*kv-watch* [options] _KEY_...++
*kv-watch* [options] *--prefix* _P_

# DESCRIPTION

*kv-watch* prints the present state of the watched keys as JSON Lines, and then a line for each change as soon as it sees it.
It runs until it is stopped, or its pipe's reader has gone. It needs the same role as *kv-scan*(1).

Once writes to a key stop and its replicas agree, the last line about that key is its state. Intermediate states may be skipped,
a line may be repeated, and there is no order between keys. In a cp keyspace, a key never goes back to an older state. Use a
watch to keep a copy up to date, and not to process every write.

If its coordinator dies, the watch continues at another. If the cluster becomes unavailable, it warns and retries indefinitely.

# OUTPUT

The field _event_ of each line has one of four values:

*put*
	The line has _key_, _value_ and _expiry_, which is a time in UTC or null. Bytes that are not UTF-8 are in _key\_b64_ or
	_value\_b64_, in base64. If the key has siblings, _value_ is null, _siblings_ is their number, and _expiry_ is that of the
	last to expire.

*delete*
	The _key_ has no value any more. A key that is absent when the watch begins gets no line. A watch of named keys also reports
	expiry in this way. *A watch with --prefix does not*, so its consumer must drop each value at its _expiry_.

*synced*
	The whole state has been printed, at the start or after a reset.

*reset*
	Changes may have been missed, and _reason_ says why. Forget all keys: the whole state follows again. A key that was deleted
	meanwhile gets no _delete_ line.

```
{"event":"put","key":"config/port","value":"80","expiry":null}
{"event":"synced"}
{"event":"put","key":"config/port","value":"8080","expiry":null}
{"event":"delete","key":"config/port"}
```

## Resets

Resets are normal, so every consumer that keeps state must handle them. They have these causes:

- The watcher fell too far behind (see *LIMITS*).
- A member that holds watched keys has restarted, has lost data, answers this watcher for the first time, or has not been polled
  by any watcher for a minute.
- Partitions of the watched keys have moved.
- The keyspace was emptied or recreated.

## Unreachable replicas

A watch learns of changes from the members that its coordinator reaches. For each watched partition, those must include as many
replicas as a get needs, or one replica with sloppy quorums. Unless R is _local-quorum_, they must also be at least half of the
watched keys' replicas and fallbacks.

If too few answer for more than a few seconds, as in a split network, the watch tries its other endpoints. If none is better, it
warns that changes may be late, and keeps printing the changes that it can see. It tries the others again every 30 seconds, which
delays those changes by up to five seconds.

# OPTIONS

*--prefix* _P_
	Watch all keys that begin with _P_, which may be empty. If _P_ lies within one key group (*kv-keyspace*(1)), only the
	replicas and fallbacks of that partition are polled, and other members and partitions cause no reset.

*--keys*
	Leave the values out of the lines.

*--once*
	Exit after the first change that follows the initial state. With *--exec*, run the command once before exiting.

*--exec* _COMMAND_
	Run _COMMAND_ with *sh*(1) after changes, including a put of the same value, and after a reset if the state may differ. One
	run can cover several changes: it starts when all known changes are printed, or after about a second if they keep coming.

	Runs never overlap, and changes during one cause another. The command has an empty stdin, and shares stdout and stderr with
	*kv-watch*. If it fails, *kv-watch* reports that and continues. If *kv-watch* is killed, the command runs to its end.

*--initial*
	With *--exec*: also run the command for the initial state. That run does not count for *--once*.

*--retry*
	With *--exec*: repeat a failed command until it succeeds, also with *--once*. The pause doubles from 1 to 30 seconds, and a
	change shortens it to a second.

*--stdin*
	With *--exec*: give the command the lines since its last run, or with *--retry* since its last successful run. They include
	the initial state only with *--initial*. After a reset, they begin with the _reset_ line. They are buffered in _/tmp_.

; include r

; include strict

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
	The usage or a setting is wrong, there are too many keys, the keyspace does not exist or was dropped, or R is _local-quorum_
	in a data centre without replicas.

*3*
	The watch could not begin: the cluster is unavailable, or the coordinator has too many watchers.
	A watch has begun once a coordinator has accepted it. If it then cannot read a key, it warns and keeps trying, so wait for
	_synced_ before you use the state.

; include exit-denied

*8*
	stdout could not be written, or the command of *--once --exec* failed.

# LIMITS

- A key that was read from fallbacks alone is read again every five seconds, until a replica answers. That covers up to 1,000
  keys; a further one may show an old value until its next change.
- A watch can name up to 1,000 keys. A prefix may cover any number.
- A coordinator serves up to 1,024 watchers, with 16 MiB of requests. When it is full, clients with different names get equal
  shares. A kv-node holds up to 4,096 waiting polls, with 8 MiB together.
- A kv-node remembers its last 65,536 changes, or 4 MiB of their keys, whether they are watched or not. A watcher that is
  further behind gets a reset.
- *kv-watch* suppresses repeated lines for up to 200,000 keys. With more, *--exec* and *--once* may react although nothing has
  changed.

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
