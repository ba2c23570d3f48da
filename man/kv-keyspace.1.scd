kv-keyspace(1)

# NAME

kv-keyspace - create, change, empty, drop, list and show keyspaces

# SYNOPSIS

*kv-keyspace* [options] *create* _NAME_++
*kv-keyspace* [options] *alter* _NAME_++
*kv-keyspace* [options] *empty* _NAME_ [*--yes*]++
*kv-keyspace* [options] *drop* _NAME_ [*--yes*]++
*kv-keyspace* [options] *list*++
*kv-keyspace* [options] *show* _NAME_

# DESCRIPTION

A keyspace is a set of keys with its own kind, number of replicas (N), and quorums for reads (R) and writes (W). Every cluster
starts with the keyspace *default*.

*create*
	Creates a keyspace. Its name has 1 to 64 of the characters A-Z a-z 0-9 \_ . - and must not begin with . or -.

*alter*
	Changes the settings of a keyspace while it is in use. The kind and the key groups cannot be changed. A new time to live applies
	only to later puts. After a change of R, W or strictness, gets may miss earlier puts until *kv-wait --settled* returns.

*empty*
	Removes all keys at once, and keeps the settings and the clients' permissions. It may also remove a concurrent put. If a
	member does not respond, *empty* names it: keys that are put through that member are lost until it learns of the change.

*drop*
	Removes the keyspace with all its keys. A new keyspace of the same name is empty.

*list*, *show*
	Print a row for each keyspace, or for one. *create* and *alter* also print the row. CREATED-EPOCH is the epoch of the
	cluster map in which the keyspace was created. The columns TTL, LWW, PLACEMENT, GROUP-BY
	(the separator, in quotes), FIELDS, READ-ONLY, PROTECTED, TRANSACTIONS and BYTES-MAX appear only if a keyspace has that
	setting; every cp keyspace has TRANSACTIONS.
	*show* adds USED for a size limit, and warns on stderr if a member that is down blocks purges.

*empty* and *drop* cannot be undone, so use *kv-dump*(1) first if you may need the data. On a terminal they ask for confirmation,
and remove nothing if somebody else empties or recreates the keyspace before you answer. Each member deletes the data in the
background, or when it returns.

A change needs a majority of the voters. The command returns when all running members have it (*kv-member*(1)), so a put right
after *create* finds the keyspace at any member.

# CHANGING THE REPLICAS

Keyspaces with the same N and placement share their partitions, so a change of either applies to them all, and *alter* names them.
An R or W that was a majority remains a majority. If R + W was greater than N, it remains greater.

*Raising N.* The cluster adds one replica at a time in the background, and resumes after a crash. Each step waits until all
members that hold the partitions are running and no partition is moving. *kv-ring*(1) shows the progress: 1,1>2,1 is a partition
whose second replica is being copied to member 2. Until that ends, member 1 counts twice. Fewer than W members may then hold a
write, and the partition may be unavailable while that member is down.

During the steps, R and W may be higher than their final values, so that reads still see acknowledged writes. *show* prints the
final values, and *--json* has the current ones in _now_. A lower R or W takes effect after the last step. To cancel the remaining
steps, run *alter --n* with the N in _now_.

*Lowering N.* You can only give up replicas that have no host: those of dead members that are not moving to another member, and
those that a raise cannot place. *alter* first brings the remaining replicas in sync, so all other members must be running, and
none may be refilling. It waits up to *--timeout* for that, or longer while it makes progress. N, R and W then change in one step.
N cannot be lowered during a raise, unless too few hosts are left to finish the raise. Lowering N then cancels it.

*Placement.* *alter --placement* sets the number of replicas in each data centre; unnamed ones get none. If the sum stays the
same, replicas move in the background. Otherwise N is raised or lowered as above. With a placement, *--n* alone cannot change N.

# TRANSACTIONS

Every cp keyspace has transactions (*kv-txn*(1), *kv-get --snapshot*). They add no cost to gets and puts. After each start, a
kv-node reads its cp records once in the background, to count them and to find the locks of unfinished transactions.

# READ-ONLY AND PROTECTED KEYSPACES

*alter --read-only* makes the coordinators refuse every put and delete, including the renewals of *kv-lock*(1). Commands then exit
7, or possibly 4 for a write that is being retried during the change. The keyspace cannot be emptied, but it can be dropped.
Values still expire, and replicas are still repaired.

The command exits 0 when every coordinator refuses writes, and has answered those that it had accepted. After *kv-wait --settled*,
a dump or backup then has every acknowledged write. If a member that is not declared dead does not confirm, the keyspace is
read-only but the command exits 4; repeat it when the member answers.

*alter --protect* makes the cluster refuse *drop* and *empty*, but not deletes such as
*kv-del --prefix*. kv-redis refuses FLUSHDB and FLUSHALL once it has seen the flag, which takes about two seconds.

# SIZE LIMITS

At the limit of *--bytes-max*, a write that would create a key or make its value longer is refused, and so is a whole transaction
with such a write. Nothing is stored, and commands exit 7. Gets, deletes and other overwrites still work. In a cp keyspace with a
limit, a write that makes a value longer always takes two round trips.

The limit counts each record once, before compression: its key, its value, and about 60 bytes. A delete frees its share at once,
and an expired value some seconds later. Tombstones are not counted, but a keyspace is also full when its records and tombstones
together take twice the limit. The disks need space for N replicas and their garbage (_/usr/share/doc/kv/sizing.md_).

Each member enforces its own share: one that holds half of the partitions accepts half of the limit. USED is the percentage for
the member that is nearest to its share. The metric _kv\_keyspace\_bytes_ has the live size of every keyspace, also without a
limit. The limit is not exact:

- If the data is uneven, as with large key groups or a few large values, some keys are refused before the whole keyspace has
  reached the limit.
- Writes in flight may exceed it.
- Deletes are always accepted, also of keys that do not exist.
- While all replicas of an ap key are down, fallbacks accept its puts as hints, up to 1 GiB each.
- A member still accepts records that another replica has accepted, including hints and repairs.
- After a restart, a kv-node counts too little until it has read the keyspace again.

# KEY GROUPS

By default, the whole key's hash chooses its partition, so even a short scan searches every partition. With *--group-by*, in an ap
or cp keyspace, the hash of the key's *group* chooses it. A scan, count, prefix delete or watch within one group then involves
only one partition.

The group is the beginning of the key, up to and including the first separator, or the _N_-th with *--group-fields* _N_. A key
with too few separators is its own group.

```
options                          key            group
--group-by /                     cart:7/bread   cart:7/
--group-by /                     cart:7         cart:7
--group-by / --group-fields 2    eu/ann/42      eu/ann/
```

A prefix selects one group only if it includes the group's last separator; *kv-scan*(1) has examples. *kv-explain*(1) shows a
key's group.

The keys of a group remain separate records, and a scan of them is not a snapshot. To change the grouping, create another
keyspace, and copy the keys with *kv-dump*(1) while nobody writes.

## Choosing groups

Begin each key with what the application lists by, such as a user or a device, and put the sort order after the separator, as in
_ann/2027-01-31T12:00:00_. Choose a separator that cannot occur in the group's name. Aim for many more groups than partitions,
each with a small share of the data and requests; a date or a country alone makes a poor group.

kv never limits or splits a group. A very large or very busy one has these costs:

- Only the N members of its partition serve it, and their other keys wait behind its requests. More members do not help.
- Each of those members needs disk space for all of it. The disks fill unevenly, because kv balances partitions by number, not by
  size.
- The parts of *kv-scan --segment* differ in size, and the sampled key counts and sizes in the metrics and the console become
  rough.

If a group can grow without bound, add a field that divides it. With *--group-fields 2* and keys such as
_sensor7/2027-01/31T12:00_, each month of each sensor is a group.

# OPTIONS

*--kind* _KIND_
	*create*: *ap* (the default), which keeps concurrent writes as siblings, or *cp*, which is linearizable (*kv-consistency*(7)).

*--n* _N_
	*create*, *alter*: the number of replicas of each key, from 1 to 7. The default is 3, or the number of members if that is
	less.

*--placement* _DC_=_N_,...
	*create*, *alter*: the number of replicas in each data centre. N is their sum. By default, the replicas are spread over as
	many data centres as possible.

*--r* _R_
	*create*, *alter*: the number of replicas that a read waits for. It can also be *one*, *quorum* (a majority of N; the default),
	*all*, *local-quorum* or *each-quorum*, which *kv-consistency*(7) explains.

*--w* _W_
	*create*, *alter*: the same for a write.

*--strict*
	*create*, *alter*: count only a key's own replicas towards R and W, and never fallbacks.

*--sloppy*
	*alter*: count fallbacks again.

*--lww*
	*create*: keep only the write with the latest timestamp, in the cluster's time. One of two concurrent writes is then lost,
	although both were acknowledged.

*--ttl* _DURATION_
	*create*, *alter*: make values expire after this time, unless a put sets another or none (*kv-put --no-expiry*). With _0s_,
	they do not expire. A value without an expiry stays without one when it is edited (*kv-update*(1)).

*--bytes-max* _SIZE_
	*create*, *alter*: limit the size of the keyspace, as in _10GiB_. _0_ removes the limit. See *SIZE LIMITS*.

*--transactions*
	*create*, *alter*: has no effect, because every cp keyspace has transactions. With an ap keyspace it is an error.

*--no-transactions*
	Always exits 2, because transactions cannot be turned off.

*--group-by* _SEPARATOR_
	*create*: the separator of *KEY GROUPS*, which has 1 to 8 bytes of UTF-8.

*--group-fields* _N_
	*create*, with *--group-by*: a group ends with the _N_-th separator. _N_ is from 1 to 8, and 1 by default.

*--read-only*, *--read-write*
	*alter*: refuse all writes, or accept them again.

*--protect*, *--unprotect*
	*alter*: refuse to drop or empty the keyspace, or allow that again.

*--if-absent*
	*create*: succeed if the keyspace exists with these settings, and otherwise name the differences. N, R, W and the placement
	are compared only if they are given.

*--yes*
	*empty*, *drop*: do not ask for confirmation.

*--json*
	Print an array for *list*, and an object for *create*, *alter* and *show*. _now_ (the current _n_, _r_ and _w_ while N rises),
	_group\_by_, _group\_fields_, _bytes\_max_, _read\_only_ and _protected_ are present only where they apply. _transactions_ and
	_large\_transactions_ are true for a cp keyspace.

	*show* adds _dead\_records_, which estimates how many deleted and expired records wait to be purged from the keyspaces that
	share these partitions. _purges\_wait\_for_ lists the members that hold up a purge, and _limit\_used\_ratio_ is USED as a
	fraction.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	The action succeeded.

*1*
	*show*, *empty*, *drop*: the keyspace does not exist, or you did not confirm.

*2*
	Invalid usage or settings. *create*: the name is invalid or taken, N exceeds
	the number of members, R or W exceeds N, or an option does not fit the kind. *alter*: too few replicas are on dead members to
	lower N. *empty*, *drop*: the keyspace is protected. *empty*: it is read-only.

*3*
	No coordinator or no majority of the voters responded, and nothing was changed. This code also means that the change needs a
	member that is down or refilling, or that N was not lowered because partitions kept moving.

*4*
	There was no response in time, and the change may have been made; check with *show*. *alter --read-only*: a coordinator has
	not confirmed the change. *empty*, *drop*: the change was made, but a coordinator that answers does not enforce it yet.

; include exit-denied

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-keyspace create carts --n 3 --w 1
$ kv-keyspace create accounts --kind cp
$ kv-keyspace create bills --placement dc1=2,dc2=1
$ kv-keyspace alter default --n 3
$ kv-keyspace show carts --json | jq .w
```

# SEE ALSO

*kv*(7), *kv-consistency*(7), *kv-ring*(1), *kv-scan*(1), *kv-txn*(1)
