kv-scale(1)

# NAME

kv-scale - add and remove members as the load changes

# SYNOPSIS

*kv-scale* *--target* _N_ | *--latency* _DURATION_ | *--disk* _PERCENT_ [options]

# DESCRIPTION

kv-scale compares up to three measures of load with their limits: the request rate per member, the latency, and the disk usage.

If any of them stays above its limit for a whole window, the cluster grows: a standby becomes active, and gets its share of the partitions.
Create standbys with *kv-member add --standby*, or let a hook order machines (see *HOOKS*). kv-scale warns on stderr if activating a standby would leave a
member with fewer than 7 replicas.

If all of them would have stayed below *--low* percent of their limits with one member fewer, the cluster shrinks: a member moves its replicas to the
others, and becomes a standby. The gap between the two thresholds keeps a member that has just joined from leaving at the same load.

kv-scale changes nothing during the *--pause* after a change, or while partitions move. If an active member is down, however, the cluster can grow even during a move.

Run one kv-scale for each cluster, either as _kv-scale.service_ or from a timer with *--once*. Two would interfere with each other.
_/usr/share/doc/kv/operations.md_ has the recipe "Scale with the load".

## What is measured

*Rate*
	Gets, puts, deletes, pages of scans, and transactions including read-only ones, divided by the active members that answer. Requests that
	fail or are refused as busy count, too. A transaction counts once, however many keys it has. The polls of watchers do not count.

*Latency*
	The highest p99 of gets, puts or transactions since the last sample, among the coordinators that had at least 64 requests. The limit
	also counts as exceeded if over 1 % of the requests are refused as busy throughout the window.

*Disk usage*
	The size of a member's data, as a percentage of that size plus the free space on its disk. The fullest active member counts.

The real load can be higher than these measures, so the cluster does not shrink if any of the following happened during the window:

- The kv-coordinator or kv-node of an active member did not answer or report its load, or a restart reset a coordinator's counters.
- A request was refused as busy, or over 1 % of a sample's requests failed.
- A coordinator with fewer than 64 requests exceeded *--latency*.

## Which member leaves

Members that this run of kv-scale has activated or ordered leave before all others. Within each group, kv-scale chooses the member whose kv-node served the
fewest reads and writes per second during the window. Rates within a tenth count as equal, and among equals the highest number leaves.

A member is skipped if the others could not hold all replicas, or only in fewer data centres or racks. If there is a _remove_ hook, a member whose
_host_ label is this host's name (*uname -n*) is skipped, too.

## Output

Each sample prints a line with these columns: seconds on the host's monotonic clock, requests per second, active members, standbys, the latency in ms, the disk usage in percent,
the decision (*stay*, *grow* or *shrink*), and its reason. A *shrink* line names the member and its rate, except with *--replay*. The line on which
the _add_ hook starts says *stay*, because the members have not changed yet.

# HOOKS

The hooks are the files _add_ and _remove_ in the directory that *--hooks* names. _/usr/share/doc/kv/examples/scale.d_ has a working pair.

The default directory is _scale.d_ beside the settings file, if it exists when kv-scale starts. There, either hook may be missing. That directory and its hooks
are refused if they are links, if their group or everybody may write to them, or if their owner is not root, this user or the owner of the settings file.

A hook is a program or a script. A script need not be executable; it is run by the program in its _#!_ line, or else by *sh*. A hook inherits kv-scale's environment and stderr, but
not options such as *--config*. Its stdin is empty, and its stdout is discarded.

kv-scale keeps sampling while a hook runs, and can activate a standby meanwhile. At most one _add_ and one _remove_ run at a time. After *--hook-timeout*, a hook and its
descendants are killed with SIGKILL. Every failure is reported on stderr.

## add

_add_ runs when the cluster should grow and no standby answers. It should add a member, active or as a standby, or start a standby that is switched off.
It may return before the member arrives. The cluster does not shrink while it runs.

Each run counts as a machine _on order_ until a new member serves. So does a run that fails or is killed, because it may have started a machine first. A hook
that has ordered nothing should exit 75; that run does not count, and is retried after *--pause*.

kv-scale warns if no member has arrived within *--hook-timeout* of the hook's start, or within *--pause* of its failure. Only then does it order another machine. It
orders none while three are on order, or while the active members and the machines on order add up to *--max*. To close the orders, add the missing members, or give
their machines back and delete the file that the warning names. kv-scale needs no restart for that.

## remove N

_remove_ runs when kv-scale has made member _N_ a standby, and that member has no replicas left. It may remove the member and give its machine back.
It does not run if somebody has activated or removed the member in the meantime.

A hook that fails is retried after *--pause*, for three runs in all, even if it has already removed the member. A run that is interrupted by a restart of kv-scale is
repeated, too. So the hook must be safe to repeat.

kv-scale does not activate the member while the hook runs or awaits a retry, and pauses afterwards as after a change. If the member still runs then, it is an ordinary standby.

## Hooks under systemd

The hooks of _kv-scale.service_ run as the user kv, in the unit's sandbox. They can use the network, and read the cluster's key and the variables in _/etc/kv/scale.conf_.
They can write only to _$STATE_DIRECTORY_ and to private temporary directories, so set *HOME=$STATE_DIRECTORY* in a hook whose tools write to their home directory.
They cannot read _/root_ or _/home_, or use *sudo*. Stopping the unit stops them.

# OPTIONS

*--target* _N_
	The limit for each member's requests per second.

*--latency* _DURATION_
	The limit for the p99 latency. More members help only if the members are busy, and not if a disk is slow, so also set *--max*.

*--disk* _PERCENT_
	The limit for the disk usage, at most 95.

*--low* _PERCENT_
	Shrink if the remaining members would stay below this share of each limit, at most 95. Default: 60.

*--window* _DURATION_
	How long the load must stay beyond a threshold. Default: 1m.

*--pause* _DURATION_
	How long to wait after a change. Default: 2m.

*--interval* _DURATION_
	The time between two samples. Default: 10s.

*--min* _N_
	The minimum number of active members. Default: 3.

*--max* _N_
	The maximum number of active members. Default: 1000.

*--once*
	Watch for one window, decide once, and exit. It waits for its hooks. If there is a _remove_ hook, it first waits up to *--hook-timeout* for
	the replicas of a leaving member.
	It does not wait to retry a hook; the next run does that.

*--dry-run*
	Print the decisions, but change nothing and run no hook. It disregards the machines that are on order.

*--replay* _FILE_
	Read the samples from an earlier output without *--json*, and print what would have been decided by their numbers. No cluster is contacted.

*--hooks* _DIR_
	The directory of the hooks. It should have both.

*--hook-timeout* _DURATION_
	How long a hook may run, and how long an ordered machine may take to join. Default: 1h.

*--state* _DIR_
	Where open orders and removals are recorded, so that they survive a restart. It is used only with hooks, and no hook starts unless its run could be recorded.
	The default is the first of _$STATE_DIRECTORY_, _$XDG_STATE_HOME/kv-scale_ and _$HOME/.local/state/kv-scale_ whose variable is set, or else _/var/lib/kv-scale_.
	If the default is not writable at the start, kv-scale warns, and keeps the state in memory.

*--json*
	Print a JSON object for each sample, with _seconds_, _rate_, _members_, _standbys_, _latency\_ms_, _disk\_percent_, _decision_ and _reason_.

; include endpoint

; include timeout

; include config

; include help

# FILES

_kv-scale.service_ uses these:

_/etc/kv/scale.conf_
	The options, as in *KV_SCALE="--target 20000 --max 6"*. Without them the unit fails, and its log names this file.

_/etc/kv/scale.d_
	The hooks.

_/var/lib/kv-scale_
	The state: _ID.orders_ and _ID.removals_, where _ID_ is the cluster's id. They exist only while something is open.

# EXIT STATUS

Without *--once* or *--replay*, kv-scale runs until it is stopped. It reports failures on stderr, and continues.

*0*
	*--once* or *--replay* has finished.

*2*
	The usage or a setting is wrong. With *--once*, a hook was refused.

*3*
	With *--once*, no member answered, or a change of members failed or did not finish.

*8*
	stdout cannot be written, or _FILE_ cannot be read. With *--once*, a hook failed, or the state could not be read or written.

# EXAMPLES

Record the load, and see what a lower target would have done:

```
$ kv-scale --target 20000 --dry-run >samples
$ kv-scale --target 15000 --replay samples | grep -v stay
```

# SEE ALSO

*kv-member*(1), *kv-metrics*(1), *kv-status*(1)
