kv-lock(1)

# NAME

kv-lock - run a command while holding a lock of the whole cluster

# SYNOPSIS

*kv-lock* [options] _KEY_ *--* _COMMAND_ [_ARGUMENT_...]

# DESCRIPTION

*kv-lock* waits for the lock _KEY_, runs _COMMAND_ while renewing the lock, and releases it. Commands under one lock do not
overlap, except as *LIMITS* describes.

The lock is an expiring key of up to 1,018 bytes in a cp keyspace, and needs the role _write_. *kv-get* _KEY_ shows the holder's
host and process.

By default, *kv-lock* waits indefinitely, even through outages. Waiters take turns, roughly in order of arrival. The next one
keeps a claim in _KEY_*:waiter*, which expires within three seconds if it is killed. *--nonblock* and the last attempt of *--wait*
ignore the claim.

## The command

_COMMAND_ runs without a shell, and inherits stdin, stdout and stderr. The lock is held until it and its descendants have ended,
except those in other sessions.

SIGHUP, SIGINT, SIGQUIT and SIGTERM are forwarded to the command and its descendants, except detached daemons. SIGUSR1, SIGUSR2
and SIGALRM go to the command alone. If it dies of SIGHUP, or fails after SIGINT, SIGQUIT or SIGTERM, signalled descendants in
other sessions are killed before the release.

Without a terminal, the command has its own process group. On a terminal it can prompt, even within a pipeline. If it fails after
Ctrl-C, *kv-lock* releases the lock and ends by SIGINT. A second Ctrl-C sends SIGTERM to remaining background children. Renewals
continue after Ctrl-Z, but not after SIGSTOP, which some editors send.

## When the lock cannot be renewed

If no renewal succeeds, the command and all its descendants are stopped before the lock can expire, even if *kv-lock* alone is
paused. With the default ttl, they get SIGTERM 23 seconds after the last successful renewal was sent, and SIGKILL after 28.

They get SIGTERM at once, and SIGKILL within a second, if *kv-lock* is killed, or a renewal finds the key deleted or taken.
Descendants in other sessions get SIGKILL once the others have ended.

## The fence

*KV_LOCK_FENCE* holds a 64-bit number that exceeds that of every earlier holder. Send it with each request to the protected
resource. If that refuses numbers below the highest it has seen, a former holder cannot overwrite its successor's work.

The last fence is stored in _KEY_*:fence*, which never expires. Fences keep rising even if you delete that key, empty the
keyspace, or restore a backup into any cluster, provided that the cluster's time is later than at every earlier grant.

# OPTIONS

*--ttl* _DURATION_
	The lock expires this long after its last renewal. A longer ttl survives longer outages, but frees a dead holder's lock later.
	Minimum: _2s_. Default: _30s_.

*--wait* _DURATION_
	Wait at most this long. An unresponsive cluster gets at least three seconds, and taking a free lock gets the usual timeout.

*-n*, *--nonblock*
	Try only once, and name any holder on stderr. This excludes *--wait*.

*-E*, *--conflict-exit-code* _N_
	Exit with _N_ (0 to 255) instead of 123.

*--hold* _DURATION_
	If the command exits 0, exit at once, but leave the lock taken for at least this time. *kv-del* _KEY_ ends a hold.

*--quiet*
	Report only failures, and not that the lock is held.

; include keyspace

; include endpoint

; include timeout
	Requests get at most a fifth of the ttl, or one second if that is longer.

; include config

; include help

# EXIT STATUS

*kv-lock* exits with the code of _COMMAND_, or 128 plus its fatal signal's number. A failed release or hold only causes a
warning, and the lock expires. Its own codes are:

*123*
	The lock is held, with *--nonblock* or after *--wait*. The command was not run.

*124*
	The lock could not be renewed, and the command was stopped. Its work may be incomplete.

*125*
	The command was not run, for example because of bad usage, an unsuitable or full keyspace, denied access, or an unavailable
	cluster.

*126*
	_COMMAND_ could not be run.

*127*
	_COMMAND_ was not found.

# LIMITS

- A holder whose machine or container is suspended past the ttl can overlap with the next one. The fence exposes this.
- *kv-lock* cannot stop work that another service has started, such as a container. Only root can stop another user's processes;
  otherwise it waits for those in its session, and names the rest on stderr.
- If both *kv-lock* and its helper _lock-guard_ get SIGKILL, the command is killed, but its children keep running.
- If you delete a lock's key, a waiter can take it before the holder notices. The holder renews after each fifth of the ttl.
- The lock needs the cluster's time, and a majority of the replicas of both its key and its fence (*kv-consistency*(7), LIMITS).

# ENVIRONMENT

*KV_LOCK_FENCE*
	It is set for the command.

; include client-environment

# EXAMPLES

Deploy from one host at a time:

```
$ kv-keyspace create locks --kind cp
$ kv-lock --keyspace locks --wait 10m deploy -- ./deploy production
```

Run a job once a night, from every host's crontab:

```
0 2 * * * kv-lock --config /etc/report/kv.toml --keyspace locks -n -E 0 --quiet --hold 1h report -- make-report
```

Pass the fence as an argument:

```
$ kv-lock --keyspace locks index -- sh -c './publish --fence "$KV_LOCK_FENCE"'
```

# SEE ALSO

*kv*(7), *kv-keyspace*(1), *kv-update*(1), *kv-consistency*(7), *flock*(1), *timeout*(1)
