kv-repair(8)

# NAME

kv-repair - hand hints back, keep a member's copies equal, and lead moves

# SYNOPSIS

*kv-repair* [options]

# DESCRIPTION

Makes equal what is not, for its own member. It keeps no data and no files: what is owed
stands with the kv-nodes.

*Hints.* Twice a second it asks its own kv-node for the hints it holds, and sends those whose
owner is back to that owner's kv-node. A hint is struck only when the owner has it on disk,
and only if it has not grown meanwhile.

*Anti-entropy.* When a member returns, where a repair is owed or a partition is refilling, and
every five seconds while nothing else is to be done, it asks its own and another member's
kv-node for one hash per partition they share. For those that differ it fetches the hashes of
the leaves, lists keys and digests of the leaves that differ, and merges those records both
ways. Unless a repair is owed, leaves are looked at twice, a second apart, as puts may be on their way.
A repair that is owed is looked for every second.

```
   root hashes      p0 =   p1 =   p2 !=   p3 =
   leaves of p2     = = = != = = =
   keys of leaf 3   a =   b !=   c missing there
   merge            b both ways, c to there
```

So copies become equal without anybody reading them; *kv-wait --settled* waits for that, and
*kv-status*(1) shows what is still to do.

*Filling.* A copy that lacks an eighth of its keys, and at least 256, first gets the records of a full copy. Its member's
kv-repair streams them in key order. They are merged with what clients write meanwhile. After a crash, records that have arrived are not sent again.
Linearizable keys are left to the comparison that follows. A copy that has lost data is whole again once it is equal to
all others, so a member that is down holds that up, and so does one whose start the voters have not judged. At least one
of the other copies must be whole. If none is, or a write quorum of a cp or strict keyspace is lost, the refill lasts until *kv-member accept-loss*. *kv-status*(1) reports each case.

A copy that has lost data refills from its own rack or data centre first. *kv-metrics*(1) shows how many records
kv-repair has copied (_kv\_repair\_records\_moved_), how many of them in streams (_kv\_repair\_records\_streamed_),
and how many went from one data centre to another
(_kv\_repair\_records\_moved\_between\_dcs_).

*Moves.* Where members have come or gone (*kv-member*(1)), the kv-repair of a partition's next owner
fetches what that one lacks. The kv-repair of the lowest member that runs asks all kv-nodes how
far they are, and has the steps that are due agreed by the voters. It raises N in the same way, one copy at a time
(*kv-keyspace*(1)).

*Purges.* The same kv-repair has what was deleted or has expired dropped everywhere, once all copies agree on it
(*kv-consistency*(7)). Every ten seconds it asks where much is dead. _records\_purged_ and _purges\_wait\_for_ in its
report say how far it is. It trims long contexts the same way; each kv-node counts them in _clocks\_trimmed_.
Beside clients it works for a fifth of the time, unless
records die faster than that purges them.

If no kv-repair runs, reads and writes go on; hints, moves and purges wait where they are. A kv-repair does nothing while it is
displaced, or once it knows that its member was declared dead.

# OPTIONS

*--config* _FILE_
	The member's settings. Without it: *$KV_CONFIG*, which must exist if it is set; else the
	first there is of ~/.config/kv/kv.toml and /etc/kv/kv.toml. See *kv.toml*(5).

*--log-level* _LEVEL_
	The least to log: _debug_, _info_, _warning_ or _error_. Over *KV_LOG_LEVEL* and the
	file; default _info_.

*--ready-fd* _NUMBER_
	Write a newline to this open file descriptor, and close it, when the daemon listens.

*-h*, *--help*
	Print a summary with examples.

*--version*
	Print the version.

# READINESS, SIGNALS, LOG

It runs in the foreground, and starts no other process. It is *ready* when it listens on its
endpoint. It then tells whoever started it: by *--ready-fd*, and by _READY=1_ to
*$NOTIFY_SOCKET* (*sd_notify*(3)) if that is set.

*SIGTERM*, *SIGINT*
	Stop and exit 0. What was begun is begun again at the next start.

*SIGKILL*
	May come at any moment. Nothing is lost: merging twice is the same as merging once.

The log goes to stderr, an event a line: time in UTC, level, the event's name, then
key=value pairs. A value with spaces, quotes, *=* or control bytes stands in double quotes,
with \\" \\\\ and \\xNN as escapes.

```
2026-11-21T02:44:07.203118Z info listening daemon=kv-repair member=1 endpoint=ipc:///run/kv/member-1/repair.sock version=0.3.0
```

*kv-gossip*(8), *ADDRESSES*, describes the events that report a wrong address.

# EXIT STATUS

*0*
	It was told to stop, and stopped cleanly.

*2*
	Usage; a setting is missing, unknown or malformed; the endpoint is taken, or is reachable
	from other hosts.

*3*
	The endpoint's address is on no interface, or its name is not known. See *kv-network*(7).

*7*
	The system denied it an address.

*8*
	A file operation or the network here failed, also for want of permission. The message names it.

The systemd unit starts it again after any of these but 0, 2 and 7.

# ENVIRONMENT

*KV_CONFIG*, *KV_LOG_LEVEL*
	As above.

*NOTIFY_SOCKET*
	Where to announce readiness; set by systemd.

# FILES

_/etc/kv/kv.toml_, _~/.config/kv/kv.toml_
	The settings, if no other file is named.

_/etc/kv/member-N.toml_
	The settings that the unit kv-repair@N reads.

# EXAMPLES

Under systemd, for member 1 of this host:

```
# systemctl enable --now kv-repair@1
$ journalctl -u kv-repair@1
```

By hand, waiting until it listens:

```
$ mkfifo ready
$ kv-repair --config member-1/kv.toml --ready-fd 3 3>ready &
$ read <ready
```

For a try on one machine, *scripts/kv-cluster up 3* starts the daemons of three members.

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-status*(1), *kv-wait*(1), *kv-node*(8), *kv-gossip*(8), *kv-coordinator*(8), *kv-protocol*(7)
