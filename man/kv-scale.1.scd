kv-scale(1)

# NAME

kv-scale - add and remove members as the load changes

# SYNOPSIS

*kv-scale* *--target* _N_ | *--latency* _DURATION_ | *--disk* _PERCENT_ [options]

# DESCRIPTION

kv-scale compares the request rate per member, the latency and the disk usage with the limits that you give.

If any of them stays above its limit for a whole window, the cluster grows: a standby becomes active. Create standbys with
*kv-member add --standby*, or let a hook order machines. kv-scale warns if a member would be left with fewer than 7 replicas.

If all of them would have stayed below *--low* percent of their limits with one member fewer, the cluster shrinks: a member moves
its replicas to the others, and becomes a standby.

Nothing changes during the *--pause* after a change. Nor does it while partitions move, except that the cluster can grow if an
active member is down.

Run only one kv-scale for each cluster, as _kv-scale.service_ or from a timer with *--once*. _/usr/share/doc/kv/operations.md_ has
the recipe "Scale with the load".

## What is measured

*Rate*
	Gets, puts, deletes, pages of scans, and transactions, including those that fail or are refused, divided by the active
	members that answer. A transaction counts once, and the polls of watchers do not count.

*Latency*
	The highest p99 of gets, puts or transactions since the last sample, among the coordinators that had at least 64 requests.
	The limit also counts as exceeded if over 1 % of the requests are refused as busy throughout the window.

*Disk usage*
	The fullest active member's data, as a percentage of that data plus the free space on its disk.

The cluster does not shrink if the real load may have been higher during the window, because a member's report was missing, requests
were refused or failed, or a coordinator with few requests exceeded *--latency*.

## Which member leaves

Members that this run of kv-scale has activated or ordered leave first. Within each group, the member whose kv-node served the
fewest reads and writes during the window leaves. Among similar rates, the highest member number leaves.

A member is skipped if the others could not hold all replicas, or only in fewer data centres or racks. With a _remove_ hook, a
member whose _host_ label is this host's name (*uname -n*) is skipped, too.

## Output

Each sample prints a line with these columns: seconds on the monotonic clock, requests per second, active members, standbys,
latency in ms, disk usage in percent, the decision (*stay*, *grow* or *shrink*), and its reason. The line on which the _add_ hook
starts says *stay*.

# HOOKS

The hooks are the programs or scripts _add_ and _remove_ in the directory of *--hooks*. _/usr/share/doc/kv/examples/scale.d_ has
a working pair. A script need not be executable; it is run by the program in its _#!_ line, or else by *sh*. A hook inherits
kv-scale's environment and stderr, but not options such as *--config*. Its stdin is empty, and its stdout is discarded.

kv-scale keeps sampling while a hook runs, and can activate a standby meanwhile. At most one _add_ and one _remove_ run at a time.

Under _kv-scale.service_, hooks run as the user kv, and stop with the unit. They can use the network, the cluster's key and the
variables in _/etc/kv/scale.conf_, but not _/root_, _/home_ or *sudo*. They can write only to _$STATE_DIRECTORY_ and private
temporary directories, so set *HOME=$STATE_DIRECTORY* for tools that write to their home.

## add

_add_ runs when the cluster should grow and no standby answers. It should add a member, active or as a standby, or start a
standby that is switched off. It may return before the member arrives. The cluster does not shrink while it runs.

Each run counts as a machine _on order_ until a new member serves, even if it fails, because it may have started a machine
first. A hook that has ordered nothing should exit 75; that run does not count, and is retried after *--pause*.

kv-scale warns if no member has arrived within *--hook-timeout* of the hook's start, or within *--pause* of its failure. Only then
does it order another. It orders none while three are on order, or while active members and orders add up to *--max*. To close the
orders, add the missing members, or give their machines back and delete the file that the warning names. No restart is needed.

## remove N

_remove_ runs when kv-scale has made member _N_ a standby, and that member has no replicas left, unless somebody has activated
or removed it meanwhile. The hook may remove the member and give its machine back.

The hook must be safe to repeat: after a failure it is retried after *--pause*, for three runs in all, and a run that a restart
of kv-scale interrupts is repeated. Until then kv-scale does not activate the member, and afterwards it pauses as after a change.
If the member still runs, it is an ordinary standby.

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

*--min* _N_, *--max* _N_
	The bounds on the number of active members. The defaults are 3 and 1000.

*--once*
	Watch for one window, decide once, wait for the hooks, and exit. With a _remove_ hook, it first waits up to *--hook-timeout*
	for the replicas of a leaving member. A failed hook is retried by the next run.

*--dry-run*
	Print the decisions, but change nothing and run no hook. Machines on order are disregarded.

*--replay* _FILE_
	Print the decisions for the samples in an earlier output without *--json*. No cluster is contacted.

*--hooks* _DIR_
	The directory of the hooks, which should have both. The default is _scale.d_ beside the settings file, if it exists at the
	start; there, either hook may be missing. That directory and its hooks are refused if they are links, if their group or
	others may write to them, or if their owner is not root, this user or the owner of the settings file.

*--hook-timeout* _DURATION_
	How long a hook and its descendants may run before SIGKILL, and how long an ordered machine may take to join. Default: 1h.

*--state* _DIR_
	Where the hooks' open orders and removals are recorded, to survive a restart. No hook starts unless its run could be recorded.
	The default is the first of _$STATE_DIRECTORY_, _$XDG_STATE_HOME/kv-scale_ and _$HOME/.local/state/kv-scale_ whose variable
	is set, or else _/var/lib/kv-scale_. If the default is not writable, kv-scale warns, and keeps the state in memory.

*--json*
	Print a JSON object for each sample.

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
	The open orders and removals.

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

The other codes are as in *kv*(7).

# EXAMPLES

Record the load, and see what a lower target would have done:

```
$ kv-scale --target 20000 --dry-run >samples
$ kv-scale --target 15000 --replay samples | grep -v stay
```

# SEE ALSO

*kv-member*(1), *kv-metrics*(1), *kv-status*(1)
