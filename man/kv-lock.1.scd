kv-lock(1)

# NAME

kv-lock - run a command while holding a lock of the whole cluster

# SYNOPSIS

*kv-lock* [options] _KEY_ *--* _COMMAND_ [_ARGUMENT_...]

# DESCRIPTION

*kv-lock* is *flock*(1) for a cluster. It waits for the lock named _KEY_, runs _COMMAND_, releases the lock, and exits with the
command's exit code. It renews the lock meanwhile, so the command may outlast *--ttl*. Two commands under one lock do not overlap,
with the exceptions in *LIMITS*.

The lock is a key of up to 1,018 bytes in a cp keyspace, and needs the role _write_ (*kv-access*(1)). *kv-get* _KEY_ shows the
holder's host and process. The key expires unless it is renewed, which frees the lock of a holder that has died.

By default, *kv-lock* waits without a time limit, also while the cluster is unavailable. Waiters take turns, roughly in order of
arrival. The next one keeps a claim in the key _KEY_*:waiter*, which expires within three seconds if that waiter is killed.
*--nonblock* and the last attempt of *--wait* ignore the claim.

## The command

_COMMAND_ runs without a shell, with the stdin, stdout and stderr of *kv-lock*. The lock is held until the command and its
descendants have ended, including those in the background, but not those that have started their own session.

*kv-lock* forwards SIGHUP, SIGINT, SIGQUIT and SIGTERM to the command and its descendants, except detached daemons. It forwards
SIGUSR1, SIGUSR2 and SIGALRM to the command alone. If the command dies of SIGHUP, or fails after SIGINT, SIGQUIT or SIGTERM,
descendants in other sessions that got the signal are killed before the lock is released.

Without a controlling terminal, the command has its own process group. On a terminal it is part of the shell's job:

- It can prompt, also within a pipeline.
- If it fails after Ctrl-C, *kv-lock* releases the lock and ends by SIGINT, so that a surrounding script stops, too. If only
  background children are left, a second Ctrl-C sends them SIGTERM.
- Ctrl-Z suspends the job, but the lock is still renewed. SIGSTOP, which some editors send, also stops the renewals.

## When the lock cannot be renewed

*kv-lock* renews the lock after each fifth of the ttl, and retries after a failure. If no renewal succeeds, it stops the command
and all its descendants, also those in other sessions, before the lock can expire, and exits 124. With the default ttl, they get
SIGTERM 23 seconds after the last successful renewal was sent, and SIGKILL after 28 seconds. A second process, _lock-guard_,
sends these signals, so they arrive in time even if *kv-lock* alone is paused.

They get SIGTERM at once, and SIGKILL within a second, if *kv-lock* is killed, or if a renewal finds that the key was deleted or
has another holder. Descendants in other sessions get SIGKILL as soon as the others have ended.

## The fence

The command finds a 64-bit number in *KV_LOCK_FENCE* that exceeds that of every earlier holder of this lock. Send it with each
request to the protected resource. If the resource refuses numbers below the highest that it has seen, a former holder cannot
overwrite its successor's work.

The last fence is stored in the key _KEY_*:fence*, which never expires. The next is that number plus one, or the cluster's time
in microseconds since 1970, whichever is higher. So fences keep rising even if you delete that key, empty the keyspace, or
restore a backup into any cluster. In those cases, the cluster's time must be later than at every earlier grant.

# OPTIONS

*--ttl* _DURATION_
	The lock expires this long after its last renewal. A longer ttl lets the command survive a longer outage, but a dead holder
	then blocks others for longer. The minimum is _2s_. Default: _30s_.

*--wait* _DURATION_
	Wait at most this long for the lock. A cluster that does not answer gets at least three seconds, and the requests that take a
	free lock get their usual timeout.

*-n*, *--nonblock*
	Try only once. If the lock is held, name the holder on stderr and exit 123. This cannot be combined with *--wait*.

*-E*, *--conflict-exit-code* _N_
	Exit with _N_, from 0 to 255, in place of 123.

*--hold* _DURATION_
	If the command exits 0, exit at once, but leave the lock taken for at least this time. With *--nonblock*, a job then runs
	once, although several hosts start it at different times. *kv-del* _KEY_ ends a hold.

*--quiet*
	Report only failures, and not that *kv-lock* is waiting or that another holder has the lock.

; include keyspace
	It must be a cp keyspace.

; include endpoint

; include timeout
	Requests about the lock get at most a fifth of the ttl, or one second if that is longer.

; include config

; include help

# EXIT STATUS

*kv-lock* exits with the code of _COMMAND_, or with 128 plus the number of the signal that ended it. If it cannot release or hold
the lock afterwards, it only warns, and the lock expires. Its own failures have these codes, and not those of *kv*(7):

*123*
	Another holder has the lock, and *--nonblock* was given or the time of *--wait* is over. The command was not run.

*124*
	The lock could not be renewed, and the command was stopped. Its work may be incomplete.

*125*
	*kv-lock* failed, and the command was not run. The causes include bad usage, a keyspace that is missing, not cp or at its size
	limit, denied access, and a cluster that was unavailable at the last attempt.

*126*
	_COMMAND_ was found, but could not be run.

*127*
	_COMMAND_ was not found.

# LIMITS

- A holder that is paused past its ttl, as when its machine or container is suspended, can overlap with the next one. The fence
  exposes this case.
- *kv-lock* cannot stop work that another service has started for the command, such as a container. Unless it runs as root, it
  cannot stop another user's processes; it waits for those in its own session, and names the others on stderr.
- If both *kv-lock* and its guard get SIGKILL, as from *pkill -9 -f*, the command is killed, but its children keep running.
- If you delete a lock's key, a waiter can take the lock before the holder's next renewal notices the loss.
- The lock depends on the cluster's time, and on a majority of the replicas of both its key and its fence. See LIMITS in
  *kv-consistency*(7).

# ENVIRONMENT

*KV_LOCK_FENCE*
	It is set for the command. See *The fence*.

; include client-environment

# EXAMPLES

Create the keyspace, and deploy from one host at a time:

```
$ kv-keyspace create locks --kind cp
$ kv-lock --keyspace locks --wait 10m deploy -- ./deploy production
```

Run a job once a night, from the same crontab on every host. Cron has no *KV_ENDPOINT*, so the settings come from a client's file:

```
0 2 * * * kv-lock --config /etc/report/kv.toml --keyspace locks -n -E 0 --quiet --hold 1h report -- make-report
```

Use a shell to pass the fence as an argument:

```
$ kv-lock --keyspace locks index -- sh -c './publish --fence "$KV_LOCK_FENCE"'
```

# SEE ALSO

*kv*(7), *kv-keyspace*(1), *kv-update*(1), *kv-consistency*(7), *flock*(1), *timeout*(1)
