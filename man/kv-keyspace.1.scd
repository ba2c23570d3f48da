kv-keyspace(1)

# NAME

kv-keyspace - make, change, empty, drop, list and show keyspaces

# SYNOPSIS

*kv-keyspace* [options] *create* _NAME_++
*kv-keyspace* [options] *alter* _NAME_++
*kv-keyspace* [options] *empty* _NAME_ [*--yes*]++
*kv-keyspace* [options] *drop* _NAME_ [*--yes*]++
*kv-keyspace* [options] *list*++
*kv-keyspace* [options] *show* _NAME_

# DESCRIPTION

A keyspace is a set of keys with settings of its own: how many copies there are, and how
many replicas a read and a write wait for. The keyspace *default* is there from the start.

*create*, *alter*, *empty* and *drop* change the cluster map, which needs a majority of the voters. They return when all running
members have the change, as *kv-member*(1) describes, so a put right after *create* finds the keyspace at any member.
As there, the voters get more time than *--timeout* for a large map.

*create* makes a keyspace. A name has 1 to 64 of A-Z a-z 0-9 \_ . - and does not
begin with . or -.

*alter* changes N, the placement, R, W, *--strict* or the time to live of one, while it is used. The kind and the key groups stay. A value that was
put before keeps its time. After a change of R, W or strictness, gets may miss earlier puts until the copies are equal
(*kv-wait --settled*).

Keyspaces that were made with the same N and placement share their partitions, so a change of either applies to all of them, and *alter*
names them. An R or W that was a majority stays one, and if R + W was above N, it stays above N.

To raise N, the cluster adds one copy at a time in the background, and resumes after a crash. Each step waits until all members that hold
the partitions run, and until no partition moves. *kv-ring*(1) shows the progress: 1,1>2,1 is a partition whose second copy is on
its way to member 2. Until it arrives, one member counts twice: fewer members than W may hold a write, and the partition may be
unavailable while that member is down. R and W may be higher
than their final values during the steps, so that reads still see acknowledged writes. *show* prints the final values; *--json*
has the present ones in _now_. A lower R or W takes effect after the last step. To cancel the remaining steps, run *alter --n* with the N in _now_.

N can fall only by copies that are on dead members and are not moving to another member. That is the case when too few hosts are left.
*alter* first makes the remaining copies equal, so all other members must run, and none may be refilling. It gives them *--timeout* to get ready.
The comparison takes as long as it makes progress, and is repeated if partitions move meanwhile. N, R and W then change
at once. N cannot fall while it is still rising, unless too few hosts are left for the raise to end. Lowering it then also gives up the raise.

*alter --placement* sets the number of copies in each data centre, and gives up a data centre that it does not name. If the sum
stays the same, copies move in the background. Otherwise N rises or falls as described above. A keyspace that has a placement
cannot change its N with *--n* alone.

*empty* removes all keys of a keyspace at once, however many they are; its settings and its clients' rights stay. A
put that is on its way meanwhile may be removed, too. If a member does not answer, *empty* names it: keys put through
that member are removed until it hears of the change.

*drop* removes a keyspace with all its keys. A new keyspace of the same name is empty.

On a terminal both ask first. The data leaves the disks by itself, with its hints, also on members that are down now. It cannot be brought back; *kv-dump*(1) makes a copy
before. If the keyspace is emptied or recreated while the question is open, nothing is removed.

A change that a member of an older version would misread is refused, and the message names that member (*kv-member*(1),
*MIXED VERSIONS*). *--read-only* and *--protect* need version 0.4.0 on all members. Raising N and *--group-by* need version 0.3.0 on all members. *drop*, *empty*, *--kind cp* and quorums by data centre need 0.2.0.

*list* prints a row for each; *show*, and *create* and *alter* when they are done, a row for one. The columns TTL, LWW, PLACEMENT,
GROUP-BY (the separator, in quotes), FIELDS, READ-ONLY and PROTECTED appear only if a keyspace has that setting. If a member that is away keeps deleted and expired records on the disks, *show* says so on stderr.

# READ-ONLY AND PROTECTED KEYSPACES

*alter --read-only* makes the coordinators refuse every put and delete of the keyspace. Commands then exit 7, *kv-http* answers 403, and
*kv-redis* answers NOPERM. The keyspace cannot be emptied, but it can be dropped. Values still expire, and replicas are still repaired. A
holder of *kv-lock*(1) cannot renew its lock in such a keyspace. A write that is being retried during the change may exit 4.

The command exits 0 when every member's coordinator refuses writes, and has answered those that it had accepted before. If a member that is not
declared dead does not confirm that, the command exits 4, because that member may only be cut off. The keyspace is read-only all the
same; repeat the command when the member answers. After *kv-wait --settled*, a dump or backup then has every acknowledged write.

*alter --protect* makes the cluster refuse *drop* and *empty* for the keyspace, also from the commands of older versions. It does not prevent
deletes of keys, such as *kv-del --prefix*. *kv-redis* refuses FLUSHDB and FLUSHALL once it has seen the flag, which takes about two seconds.

Versions before 0.4.0 ignore both flags, so clear them before you downgrade a member. *--json* shows them as _read\_only_ and _protected_, if
they are set.

# KEY GROUPS

By default, the hash of the whole key chooses its partition. Neighbouring keys are therefore spread over the cluster, and even a
short scan must search every partition. In a keyspace that is created with *--group-by*, the hash of the key's *group* chooses the
partition. A scan, count, prefix delete or watch within one group then involves only that partition's replicas and fallbacks, however large the
cluster is. Both ap and cp keyspaces can have groups.

The group is the beginning of the key, up to and including the first separator, or the _N_-th with *--group-fields* _N_. A key that has
too few separators is a group of its own.

```
options                          key            group
--group-by /                     cart:7/bread   cart:7/
--group-by /                     cart:7         cart:7
--group-by / --group-fields 2    eu/ann/42      eu/ann/
```

A prefix selects one group only if it includes the group's last separator: use *--prefix cart:7/*, not *--prefix cart:7*. Other ranges
return correct results, too, but search every partition (*kv-scan*(1)). *kv-explain*(1) shows a key's group.

The keys of a group remain separate records. There is no transaction among them, and a scan of a group is not a snapshot.

## Choosing groups

Begin each key with the thing that the application lists by, such as a user, a cart or a device. Put the sort order after the separator, as in
_ann/2027-01-31T12:00:00_. Choose a separator that cannot occur in the group's name. Aim for many more groups than partitions, each
with a small share of the data and of the requests. A date or a country alone makes a poor group, because few groups then take all the load.

kv does not limit the size of a group, and never splits one. A very large or very busy group has these costs:

- Only the N members of its partition serve it, each with one event loop in its kv-node. More members do not make that group faster, and other
  keys on those members wait behind its requests.
- Its partition moves and refills as a whole, so each of the N members needs disk space for all of it.
- The members' disks fill unevenly, because kv balances the number of partitions and not their sizes.
- The parts of *kv-scan --segment* differ in size.
- The keyspace's key count and size in the metrics and the console become rough, because they are estimated from a sample of partitions.

If a group can grow without bound, add a field that divides it. With *--group-fields 2* and keys such as _sensor7/2027-01/31T12:00_, each month of
each sensor is a group.

## Changing groups, and older versions

The separator and the number of fields are fixed at creation. To change them, create another keyspace and copy the keys while nobody writes:

```
$ kv-keyspace create events2 --group-by /
$ kv-dump --keyspace events | kv-restore --keyspace events2
```

*--group-by* is refused until all members run version 0.3.0. The first such keyspace also needs every member to be up. While a keyspace with groups exists, the cluster map has format 2. Older
daemons, and older admin commands that read the map, refuse that format. *You cannot downgrade a member until all such keyspaces are dropped.*
Older clients can still get, put and scan the keys.

# OPTIONS

*--kind* _KIND_
	*create*: how it behaves. *ap*, the default, stays writable whenever W replicas (or
	fallbacks, if it is sloppy) can be reached, and keeps siblings. *cp* makes each key linearizable: a majority of its
	copies agrees on every change, and without one it is unavailable. It has no R, W or siblings, and takes
	conditions (*kv-put --if-absent*, *kv-update*(1)).
	*kv-consistency*(7) compares the two.

*--n* _N_
	*create*: copies of each key, from 1 to 7; 3 if left out, or the number of members if that is less.
	*alter*: more copies, or fewer by giving up those of dead members.

*--placement* _DC_=_N_,...
	*create*, *alter*: so many copies in each data centre; N is their sum. Without it the copies are in as many data
	centres as there are.

*--r* _R_
	*create*, *alter*: replicas a read waits for: a number, *one*, *quorum* (a majority of N; the default), *all*,
	*local-quorum* (a majority of the copies in the coordinator's data centre), or *each-quorum* (a majority in each data
	centre). *kv-consistency*(7) says what each promises.

*--w* _W_
	*create*, *alter*: the same for a write.

*--strict*
	*create*, *alter*: only the owners of a key count towards R and W, never fallbacks.

*--sloppy*
	*alter*: fallbacks count again.

*--lww*
	*create*: the last write wins, by timestamps in the cluster's time. There are no siblings. Of two
	writers that did not know of each other one is lost, although both were told that it is done.

*--ttl* _DURATION_
	*create*, *alter*: values expire after this time, unless a put gives another one. _0s_: they do not.

*--group-by* _SEPARATOR_
	*create*: keys that are equal up to and including _SEPARATOR_ share a partition. The separator has 1 to 8 bytes of UTF-8. See *KEY GROUPS*.

*--group-fields* _N_
	*create*, with *--group-by*: a group ends with the _N_-th separator. _N_ is from 1 to 8, and 1 by default.

*--read-only*, *--read-write*
	*alter*: refuse all writes, or accept them again.

*--protect*, *--unprotect*
	*alter*: refuse to drop or empty the keyspace, or allow that again.

*--yes*
	*empty*, *drop*: do not ask.

*--json*
	Print JSON: an array for *list*, an object for *create* and *show*. With *show* it has _dead\_records_, about how
	many deleted and expired records wait to be purged from the partitions of this N, and _purges\_wait\_for_, the members
	for which a purge that is due waits. Few dead records wait for up to a day (*kv-consistency*(7)). A kv-node counts only records that were written since it started.
	While N rises, _now_ has the present _n_, _r_ and _w_. A keyspace with key groups has _group\_by_ and _group\_fields_.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	Done.

*1*
	*show*, *empty*, *drop*: there is no such keyspace; or the question of the last two was not answered with yes.

*2*
	Bad usage or settings; *create*: a bad name, a name that is taken, N above the number
	of members, R or W above N, R or W for *cp*; a member's version would misread the change. *alter*: too few copies are on
	dead members to lower N. *empty*, *drop*: the keyspace is protected; *empty*: it is read-only.

*3*
	No coordinator answered, or no majority of the voters: nothing was changed. Also: N was not lowered, because a member is down or
	refilling, or because partitions kept moving.

*4*
	*create*: no answer in time; the keyspace may have been made. *show* tells. *alter --read-only*: a coordinator has not confirmed the change.

; include exit-denied

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-keyspace create carts --n 3 --w 1
$ kv-keyspace create accounts --kind cp
$ kv-keyspace create bills --placement dc1=2,dc2=1
$ kv-keyspace create events --group-by /
$ kv-keyspace alter carts --w 2
$ kv-keyspace alter default --n 3
$ kv-keyspace alter bills --placement dc1=2,dc3=1
$ kv-keyspace list
$ kv-keyspace show carts --json | jq .w
```

# SEE ALSO

*kv*(7), *kv-consistency*(7), *kv-ring*(1), *kv-scan*(1)
