kv-keyspace(1)

# NAME

kv-keyspace - create, change, empty, drop, list and show keyspaces

# SYNOPSIS

*kv-keyspace* [options] *create*|*alter*|*empty*|*drop*|*show* _NAME_++
*kv-keyspace* [options] *list*

# DESCRIPTION

A keyspace is a set of keys with its own kind, number of replicas (N), and quorums for reads (R) and writes (W). Every cluster
starts with the keyspace *default*.

*create*
	Creates a keyspace. Its name has 1 to 64 of the characters A-Z a-z 0-9 \_ . - and must not begin with . or -.

*alter*
	Changes a keyspace's settings while it is in use. See *CHANGING THE REPLICAS* and *CHANGING THE QUORUMS*.

*empty*
	Removes all keys at once, and possibly a concurrent put. The settings and the clients' permissions stay. *empty* names any
	member that does not respond: keys that are put through it are lost until it learns of the change.

*drop*
	Removes the keyspace with all its keys. A new keyspace of the same name is empty.

*list*, *show*
	Print a row for each keyspace, or for one, as *create* and *alter* also do. The column of an optional setting, such as TTL, appears
	only if a keyspace has it. *show* adds USED for a size limit, and warns on stderr if a member that is down blocks
	purges.

	*list* adds KEYS, the number of live keys, and SIZE, the bytes of one copy of their keys and values, before compression. The members count
	them in the background, so they are a few seconds old, or minutes if there are many large keyspaces. A _~_ marks an estimate, as
	for a keyspace of more than about 16 MiB on a member, or while a member is down. A keyspace that is not counted yet shows _-_.
	*kv-scan --count* counts exactly.

*empty* and *drop* cannot be undone, so consider *kv-dump*(1) first. They ask for confirmation, and remove nothing if somebody
else empties or recreates the keyspace meanwhile. Each member deletes the data in the background, or when it returns.

A change returns when all running members have it (*kv*(7), *COMMANDS*), so a put right after *create* finds the keyspace.

# CHANGING THE REPLICAS

*alter --n* and *--placement* raise or lower the number of replicas while the cluster serves. One *--placement* may raise one data
centre's number and lower another's. If a keyspace has a placement, *--n* alone cannot change N. A new keyspace shares the partitions
of one with the same N and placement, and they then change together; *kv-ring*(1) lists these groups.

*alter* first prints a plan on stderr. Its column THEN SURVIVES shows the failures that a key's own replicas will tolerate,
without fallbacks. *alter* asks for
confirmation if the change lowers N or a data centre's replicas, or affects a keyspace that you did not name.

N changes by one replica at a time, in the background, and resumes after a crash. *kv-ring*(1) and *kv-status*(1) show the
progress, and *kv-member pause* holds it. Each step waits for the partitions' moves to end, and for any of their members that is
down. *kv-consistency*(7), *Changing N*, describes R and W during and after the steps.

*Lowering N.* The replicas of dead members are dropped first, then those on full disks, and then those of leaving members. kv chooses
again if these states change. A replica is dropped only when the others are intact and have its writes, and its disk space is then
freed. Until the lowering ends, only replicas on full disks begin to move. It waits while the new placement lacks hosts.

*Full disks.* A change is refused (exit 2) if a replica on a full disk would have to stay and be brought in sync. The message names
the member. If a disk fills later, the change waits until you free space or remove that member, and *kv-status*(1) says so.

*Cancelling.* Alter the keyspace again, at any time. *kv-status*(1) shows the command that cancels the remaining steps.
If you ask for the original N or placement, replicas that were already dropped are copied again.

_operations.md_ has the recipes for adding and retiring a data centre.

## Automatic N

A keyspace that was created without *--n* and *--placement*, such as *default*, has an *automatic* N. If that is below 3, it rises by
itself as hosts join, up to 3, and the plan of *kv-member add* says so. The rise waits while moves are paused or a replica's disk is
full. N never falls by itself. R and W follow as in any change of N, so with one replica they become majorities, even if you have
named them. With two replicas, a majority is both, so requests fail while either member is down.

If you name an N or a placement in *create* or *alter*, N is *chosen*, and stays as it is. *alter* asks first if that also pins the N
of other keyspaces. Below 3, keyspaces with a chosen and an automatic N never share partitions. To give one keyspace an N of its
own, create another with *--n*, and copy the keys with *kv-dump*(1) and *kv-restore*(1).

# CHANGING THE QUORUMS

A new W, a new strictness and a higher R apply to requests at once, so *alter --w 1* can restore writes during an outage.

If W or the strictness becomes stronger, earlier writes do not meet it yet. The change is then *pending* until the hints are handed
off and the replicas are in sync, and only from then on do the stronger promises cover those writes. Until then, a backup is
complete only if it meets the earlier W, too. A lower R that would miss earlier puts also takes effect only then. An R that does not overlap with the new W promises no
fresh gets, and applies at once.

*alter* says what is pending, *kv-status*(1) says what it waits for, and *--wait* and *kv-wait --settled* wait for its end. While N or
the quorums change, *list* and *show* print the settings to come, and the column NOW has the present N or R. While a member runs the
previous release, nothing is pending, and a lower R that promises fresh gets is refused.

# READ-ONLY AND PROTECTED KEYSPACES

*alter --read-only* makes the coordinators refuse every put and delete, including the renewals of *kv-lock*(1). Commands then exit
7, or possibly 4 for a write that is retried during the change. The keyspace can be dropped, but not emptied. Expiry and repair
continue.

The command exits 0 when every coordinator refuses writes, and has answered those that it had accepted. After *kv-wait --settled*,
a dump or backup then has every acknowledged write. If a member that is not dead does not confirm, the keyspace is read-only but
the command exits 4; repeat it when the member answers.

*alter --protect* makes the cluster refuse *drop* and *empty*, but not deletes such as *kv-del --prefix*. After about two seconds,
kv-redis also refuses FLUSHDB and FLUSHALL.

# SIZE LIMITS

At the limit of *--bytes-max*, a write that would create a key or lengthen its value is refused (exit 7), and so is a
transaction with such a write. Nothing is stored. Gets, deletes and other overwrites still work.

Each member enforces its own share of the limit, and USED is the percentage for the fullest. The limit is not exact; "Size limits"
in _/usr/share/doc/kv/sizing.md_ says what it counts.

# KEY GROUPS

By default, the whole key's hash chooses its partition, so even a short scan searches every partition. With *--group-by*, in an ap
or cp keyspace, the hash of the key's *group* chooses it. A scan, count, prefix delete or watch then involves only one partition,
if its prefix includes the group's last separator.

The group is the beginning of the key, up to and including the first separator, or the _N_-th with *--group-fields*. A key with
too few separators is its own group. *kv-explain*(1) shows a key's group.

```
options                          key            group
--group-by /                     cart:7/bread   cart:7/
--group-by /                     cart:7         cart:7
--group-by / --group-fields 2    eu/ann/42      eu/ann/
```

kv never limits or splits a group, so read "Choosing key groups" in _/usr/share/doc/kv/applications.md_ first.

# OPTIONS

These are for *create* only, and their settings cannot be changed later:

*--kind* _KIND_
	*ap* (the default) keeps concurrent writes as siblings, and *cp* is linearizable (*kv-consistency*(7)).

*--lww*
	Keep only the write with the latest timestamp, in the cluster's time. One of two concurrent writes is then lost, although both
	were acknowledged. A context cannot protect a later write, so a delete with one is refused.

*--group-by* _SEPARATOR_
	The separator of *KEY GROUPS*, which has 1 to 8 bytes of UTF-8.

*--group-fields* _N_
	With *--group-by*, a group ends with the _N_-th separator, from 1 (the default) to 8.

These are for *create* and *alter*:

*--n* _N_
	The number of replicas of each key, from 1 to 9. The default is 3. In a smaller cluster it is the number of members, and
	rises as hosts join (*Automatic N*).

*--placement* _DC_=_N_,...
	The number of replicas in each data centre; unnamed ones get none. N is their sum. By default, the replicas are spread over as
	many data centres as possible.
	With *alter*, _none_ returns to that default.

*--r* _R_, *--w* _W_
	The number of replicas that a read or a write waits for, or *one*, *quorum* (a majority; the default), *all*, *local-quorum* or
	*each-quorum* (*kv-consistency*(7)).

*--strict*
	Count only a key's own replicas towards R and W, and never fallbacks.

*--ttl* _DURATION_
	Make the values of later puts expire after this time, or never with _0s_. A put may set another time or none (*kv-put*(1)). A
	value without an expiry stays without one when it is edited (*kv-update*(1)).

*--bytes-max* _SIZE_
	Limit the keyspace's size, as in _10GiB_. _0_ removes the limit.

*--transactions*, *--no-transactions*
	Every cp keyspace has transactions (*kv-txn*(1)), so the first has no effect there, and is an error elsewhere. The second always
	exits 2.

These are for *alter* only:

*--sloppy*
	Count fallbacks again.

*--read-only*, *--read-write*
	Refuse all writes, or accept them again.

*--protect*, *--unprotect*
	Refuse to drop or empty the keyspace, or allow that again.

*--dry-run*
	Print the plan on stdout, and change nothing.

*--wait*
	Return when all replicas have moved, as in *kv-member*(1), and no change of quorums is pending.

The other options are:

*--if-absent*
	With *create*, succeed if the keyspace exists with these settings, and otherwise name the differences. N, R, W and the placement
	are compared only if they are given.

*-y*, *--yes*
	With *alter*, *empty* and *drop*, do not ask for confirmation. If a confirmation is needed and there is no terminal,
	the command exits 2.

*--no-sizes*
	With *list*, leave out KEYS and SIZE. It then asks only one coordinator, and its output changes only with the
	settings.

*--json*
	Print an array for *list*, and an object for *create*, *alter* and *show*. _n_, _r_ and _w_ are the final values. _transactions_ and
	_large\_transactions_ are true for a cp keyspace. These fields are present only where they apply:

	- _keys_, _bytes_ and _is\_estimate_ are those of the columns KEYS and SIZE.
	- _now_ has the current _n_, _r_ and _w_ while N changes or a new R waits.
	- _pending_ describes a pending change of quorums. Its _awaits_ is _hints_ or _sync_.
	- _n\_origin_ is _chosen_ or _automatic_ if N is below 3, and the cluster map records its origin.
	- _has\_loss_ is true while a sloppy keyspace has a recorded loss (*kv-consistency*(7), *Known losses*).
	- _group\_by_, _group\_fields_, _bytes\_max_, _read\_only_ and _protected_ are the settings of those names.

	*show* adds _dead\_records_ (an estimate of the deleted and expired records in these partitions that await a purge),
	_purges\_wait\_for_ (the members that block it), and _limit\_used\_ratio_ (USED as a fraction).

	With *--dry-run*, print the plan as an object. Its numbers of bytes are null if they are unknown.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*1*
	You did not confirm, or the keyspace of *show*, *empty* or *drop* does not exist.

*2*
	The usage or a setting is wrong, or the change was refused: for example, the name is taken, N exceeds the hosts, R or W exceeds
	N, an option does not fit the kind, a needed replica's disk is full, or the keyspace is protected.

*3*
	No coordinator or no majority of the voters responded, and nothing was changed.

*4*
	No response came in time; *show* tells whether the change was made. For *--read-only*, *empty* and *drop*, it can also mean that
	a coordinator does not enforce the change yet.

*5*
	Another change replaced this one during *--wait*.

The other codes are as in *kv*(7).

# EXAMPLES

```
$ kv-keyspace create carts --n 3 --w 1
$ kv-keyspace create accounts --kind cp
$ kv-keyspace create bills --placement dc1=2,dc2=1
$ kv-keyspace alter bills --placement dc1=2 --yes --wait
```

# SEE ALSO

*kv*(7), *kv-consistency*(7), *kv-ring*(1), *kv-scan*(1), *kv-txn*(1)
