kv-scale(1)

# NAME

kv-scale - let members join and stand by as the load asks for

# SYNOPSIS

*kv-scale* *--target* _N_ | *--latency* _DURATION_ | *--disk* _PERCENT_ [options]

# DESCRIPTION

Watches up to three loads, each beside a limit: how many requests a second a member serves, how long clients
wait, and how full the members' disks are. If one of them has been above its limit for a whole window, a
member that stands by joins, and gets its share of the partitions. If by each of them the others would have
less than a part of the limit without it, the least useful member hands its partitions on and stands by. Members stand by that
were added with *kv-member add --standby*.

```
   a member's load
         limit  -------------------------  above any: one joins
                         nothing
   low * limit  -------------------------  below each without one: that one leaves
```

So a member that has just joined does not leave at the same load. After each change, and while partitions
move, nothing else is done. While a member is away none leaves, and others may join in its place.

The least useful member is the one whose kv-node served the fewest reads and writes a second, on average over the
window. Standbys that this run of *kv-scale* let join go before all others. Rates within a tenth count as equal, and
among equals the highest number goes. If there is a hook _remove_, the member whose label _host_ is this host's name stays.
A member is passed over if the others cannot hold all copies without it, or only in fewer data centres or racks.

It prints a line for each look: seconds, requests a second, active members, members that stand by, the highest
p99 of a coordinator in ms, how full the fullest disk is in percent, *stay*, *grow* or *shrink*, and why. A line with *shrink* names
the member and its rate, except with *--replay*. Before it adds a member, it warns on stderr if one would then hold fewer than 7 replicas.

Run it on one host, by the unit _kv-scale.service_, or with *--once* by a timer. Two of them would only get
in each other's way.

# OPTIONS

*--target* _N_
	Requests a second that a member is to serve at most.

*--latency* _DURATION_
	The p99 that clients are to see at most. More members help only if the members are busy, not if a disk
	is slow: set *--max*, too.

*--disk* _PERCENT_
	How full a member's disk is to be at most, of what the member has there and could have.

*--low* _PERCENT_
	One leaves if the others would have less than this part of each limit; 60 if it is not given.

*--window* _DURATION_
	For so long the load must have been so (1m).

*--pause* _DURATION_
	After a change nothing is done for so long (2m).

*--interval* _DURATION_
	Between two looks (10s).

*--min* _N_
	Members that always stay active (3).

*--max* _N_
	Members that are active at most (1000).

*--once*
	Watch one window, decide, and end.

*--dry-run*
	Decide, and change nothing.

*--replay* _FILE_
	Read the looks from an earlier output without *--json*, and print what would have been decided. No
	cluster is asked.

*--hooks* _DIR_
	Where no member stands by, run _DIR_/add, which may make a machine and add it. When member N stands by
	and has handed on all its partitions, run _DIR_/remove N, which may remove it and give its machine back.

	Without this option _DIR_ is _scale.d_ beside the settings file, if it exists: /etc/kv/scale.d for
	_kv-scale.service_. There either hook may be missing. That directory and its hooks are refused if they are links, if their group
	or everybody may write to them, or if their owner is not root, this user or the owner of the settings file.
	A hook is any program, or a script that its _#!_ line interprets; without one, *sh* does. A hook that fails is reported, and
	*--once* then exits 8. Hooks of the unit run as user kv, in its sandbox.

*--json*
	Print a JSON object for each look: _seconds_, _rate_, _members_, _standbys_, _latency\_ms_, _disk\_percent_,
	_decision_, _reason_.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	With *--once* or *--replay*: done. Else it runs until it is stopped; what fails is said on stderr and
	tried again.

*2*
	Bad usage or settings. With *--once*: a hook was refused.

*3*
	With *--once*: no member has answered, or a change of members has failed.

*8*
	stdout cannot be written, or _FILE_ cannot be read. With *--once*: a hook has failed.

# EXAMPLES

```
$ kv-scale --target 20000 --dry-run >looks
$ kv-scale --target 15000 --replay looks | grep -v stay
```

# SEE ALSO

*kv-member*(1), *kv-metrics*(1), *kv-status*(1)
