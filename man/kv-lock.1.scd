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
died. _KEY_ may have up to 1,018 bytes. A client needs the role _write_ (*kv-access*(1)).

Without *--wait* or *--nonblock*, *kv-lock* waits without a time limit, also while the cluster is unavailable.

Waiters take turns. The one that has waited longest, give or take a second, keeps a claim in the key _KEY_*:waiter*, and the others leave the free lock to it. They look about twice a second,
so after shorter commands the order is only approximate. The claim of a waiter that was killed expires within three seconds. *--nonblock*, the last attempt of *--wait*, and versions before
0.5.0 ignore the claim, and take a lock that is free.

## The command

_COMMAND_ runs without a shell, with the stdin, stdout and stderr of *kv-lock*. The lock is held until the command and its descendants have
ended, including those in the background or in other process groups. *kv-lock* does not wait for descendants that have started a session of their own.

*kv-lock* forwards SIGHUP, SIGINT, SIGQUIT and SIGTERM to the command and its descendants, except daemons that have detached from it. It forwards
SIGUSR1, SIGUSR2 and SIGALRM to the command alone. If the command dies of SIGHUP, or fails after SIGINT, SIGQUIT or SIGTERM, the descendants in other sessions that got the signal
are killed before the lock is released.

Without a controlling terminal, as under cron, the command has a process group of its own. On a terminal it is a part of the shell's job, as under *flock*(1):

- It can prompt, also within a pipeline.
- If it fails after Ctrl-C, *kv-lock* releases the lock and ends by SIGINT, so that a script or loop around it stops, too. If the command
  catches Ctrl-C and later exits 0, so does *kv-lock*. If only background children are left, a second Ctrl-C sends them SIGTERM.
- Ctrl-Z suspends the job. The lock is still renewed, so it stays taken until the job is resumed and ends. SIGSTOP, which some editors send to their job,
  stops the renewals, too.

## When the lock cannot be renewed

*kv-lock* renews the lock after each fifth of the ttl, and retries a renewal that fails. If none succeeds, it stops the command
and all its descendants before the lock can expire, and exits 124. With the default ttl of 30 seconds, they get SIGTERM 23 seconds
after the last successful renewal was sent, and SIGKILL after 28 seconds. A longer ttl lets the command survive a longer outage,
but the lock of a dead holder then stays taken for longer.

If a renewal finds that the key was deleted or has another holder, they get SIGTERM at once, and SIGKILL within a second.

This includes descendants in other sessions, such as a job under *su -c* or a daemon. Those get SIGKILL as soon as the others have ended.

A second process, _lock-guard_, sends these signals, so the command is also stopped in time if *kv-lock* alone is paused. If *kv-lock* is
killed, the processes get SIGTERM at once and SIGKILL within a second, and the lock expires by itself.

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
	Wait at most this long for the lock. With less than _3s_, a cluster that does not answer still gets three seconds. Once the lock is found
	free, the requests that take it get their usual time.

*-n*, *--nonblock*
	Try only once. If the lock is held, name the holder on stderr and exit 123. This option and *--wait* exclude each other.

*-E*, *--conflict-exit-code* _N_
	Exit with _N_, from 0 to 255, in place of 123.

*--hold* _DURATION_
	If the command exits 0, leave the lock taken for at least this time from then on. *kv-lock* itself exits at once. With *--nonblock*, a job then runs
	once, although several hosts start it at different times. After a failure, the lock is released as usual. *kv-del* _KEY_ ends a hold.

*--quiet*
	Do not report that another holder has the lock, or that the cluster is being waited for. Failures are still reported.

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
	*kv-lock* failed, and the command was not run. The causes include bad usage, a keyspace that is missing, not cp or at its size limit, denied
	access, and a cluster that was unavailable at the last attempt.

*126*
	_COMMAND_ was found, but could not be run.

*127*
	_COMMAND_ was not found.

If the lock cannot be released or held after the command, *kv-lock* says so on stderr and still exits with the command's code. The lock then
expires by itself.

# LIMITS

- A holder that is paused past its ttl can overlap with the next one. This happens if a whole machine or container is suspended: the
  lock expires, and the command runs again for a while before it is stopped. The fence exposes this case, because the old holder
  has the lower number.
- *kv-lock* cannot stop work that another service has started for the command, such as a container, or processes of another user unless it
  runs as root. It waits for such a process in its own session, and names one in another session on stderr.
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
