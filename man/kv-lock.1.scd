kv-lock(1)

# NAME

kv-lock - run a command while holding a lock of the whole cluster

# SYNOPSIS

*kv-lock* [options] _KEY_ *--* _COMMAND_ [_ARGUMENT_...]

# DESCRIPTION

*kv-lock* is *flock*(1) for a cluster. It waits for the lock named _KEY_, runs _COMMAND_, releases the lock, and exits with the
command's exit code. It renews the lock while the command runs, so the command may take longer than *--ttl*. Two commands under
one lock do not overlap, with the exceptions in *LIMITS*.

The lock is a key in a cp keyspace, which you create once with *kv-keyspace create locks --kind cp*. Its value names the holder's
host and process, so *kv-get* _KEY_ shows who has it. The key expires unless it is renewed, which frees the lock of a holder that has
died. A client needs the role _write_ (*kv-access*(1)).

Without *--wait* or *--nonblock*, *kv-lock* waits without a time limit, also while the cluster is unavailable. Waiters retry about
twice a second, and get the lock in no particular order.

## The command

_COMMAND_ runs without a shell, in a process group of its own, with the stdin, stdout and stderr of *kv-lock*. The lock is held until
the command and all its descendants have ended, including those in the background or in other process groups. "The group" below means
all of them. *kv-lock* forwards SIGHUP, SIGINT, SIGQUIT and SIGTERM to the group. On a terminal, the command cannot be suspended with Ctrl-Z.

## When the lock cannot be renewed

*kv-lock* renews the lock after each fifth of the ttl, and retries a renewal that fails. If none succeeds, it stops the command's
process group before the lock can expire, and exits 124. With the default ttl of 30 seconds, the group gets SIGTERM 23 seconds
after the last successful renewal was sent, and SIGKILL after 28 seconds. A longer ttl lets the command survive a longer outage,
but the lock of a dead holder then stays taken for longer.

If a renewal finds that the key was deleted or has another holder, the group gets SIGTERM at once, and SIGKILL within a second.

A second process, _lock-guard_, sends these signals, so the command is also stopped in time if *kv-lock* alone is paused. If *kv-lock* is
killed, the group gets SIGTERM at once and SIGKILL within a second, and the lock expires by itself.

## The fence

The command finds a number in *KV_LOCK_FENCE* that is higher than that of every earlier holder of this lock. Numbers may be
skipped. Send it with each request to the resource that the lock protects. If the resource remembers the highest number that it has
seen and refuses lower ones, a former holder cannot overwrite its successor's work.

The last fence is stored in the key _KEY_*:fence* in the same keyspace. It stays after the lock is released, and the keyspace's ttl does not
apply to it. The next fence is that number plus one, or the cluster's time in microseconds since 1970, whichever is higher. A resource therefore needs 64 bits for it.

Fences also keep rising if you delete that key, empty the keyspace, or restore a backup, even into a new cluster. In these cases they rely on the
cluster's time, which must be later than it was at any earlier grant. The *kv-lock* of version 0.3.0 only adds one: it can share a lock with
later versions, but repeats numbers after a restore.

# OPTIONS

*--ttl* _DURATION_
	The lock expires this long after its last renewal. The minimum is _2s_. Default: _30s_.

*--wait* _DURATION_
	Wait at most this long for the lock.

*-n*, *--nonblock*
	Try only once. If the lock is held, name the holder on stderr and exit 123. This option and *--wait* exclude each other.

; include keyspace
	It must be a cp keyspace.

; include endpoint

; include timeout
	Requests about the lock get at most a fifth of the ttl, or one second if that is longer.

; include config

; include help

# EXIT STATUS

*kv-lock* does not use the exit codes of *kv*(7). It exits with the code of _COMMAND_, or with 128 plus the number of the signal that
ended it. Like *timeout*(1), it reports its own failures with codes that commands rarely use:

*123*
	Another holder has the lock, and *--nonblock* was given or the time of *--wait* is over. The command was not run.

*124*
	The lock could not be renewed, and the command was stopped. Its work may be incomplete.

*125*
	*kv-lock* failed, and the command was not run. The causes include bad usage, a keyspace that is missing or not cp, denied
	access, and a cluster that was unavailable at the last attempt.

*126*
	_COMMAND_ was found, but could not be run.

*127*
	_COMMAND_ was not found.

If the lock cannot be released after the command, *kv-lock* says so on stderr and still exits with the command's code. The lock then
expires by itself.

# LIMITS

- A holder that is paused past its ttl can overlap with the next one. This happens if a whole machine or container is suspended: the
  lock expires, and the command runs again for a while before it is stopped. The fence exposes this case, because the old holder
  has the lower number.
- A process that starts a session of its own, as a daemon does, is neither waited for nor stopped.
- If both *kv-lock* and its guard get SIGKILL, as from *pkill -9 -f*, the command is killed, but its children go on.
- If you delete a lock's key, a waiter can take the lock before the holder's next renewal notices the loss.
- The lock depends on the cluster's time and on a majority of the replicas of both its key and its fence, which may be on
  different members. *kv-consistency*(7) lists the failures that
  break these, under LIMITS.

# ENVIRONMENT

*KV_LOCK_FENCE*
	*kv-lock* sets this variable for the command. See *The fence*.

; include client-environment

# EXAMPLES

Create the keyspace, and deploy from one host at a time:

```
$ kv-keyspace create locks --kind cp
$ kv-lock --keyspace locks --wait 10m deploy -- ./deploy production
```

Skip a job if another host is running it. A host that starts after the job has ended runs it again.

```
$ kv-lock --keyspace locks --nonblock report -- make-report --all
```

The same in a crontab, which has no *KV_ENDPOINT*, so the settings come from a client's file:

```
0 2 * * * kv-lock --config /etc/report/kv.toml --keyspace locks -n report -- make-report
```

Use a shell to pass the fence as an argument:

```
$ kv-lock --keyspace locks index -- sh -c './publish --fence "$KV_LOCK_FENCE"'
```

# SEE ALSO

*kv*(7), *kv-keyspace*(1), *kv-update*(1), *kv-consistency*(7), *flock*(1), *timeout*(1)
