kv-consistency(7)

# NAME

kv-consistency - what a get may and may not return

# DESCRIPTION

A key has N copies, on N members (on N hosts, where members are labelled with hosts). These
are its *slots*. The next members of the list are its *fallbacks*. A put is done when W copies
are durable; a get answers when R copies have been looked at. This page says what follows from
the choice of N, R and W, and shows for each promise that is *not* made the history that
breaks it.

A keyspace fixes N and gives R and W their defaults. *kv-get*, *kv-put*, *kv-del* and
*kv-scan* may ask for another R or W, from 1 to N. The keyspace _default_, made by *kv-init*(1),
has N = min(3, members) and R = W = a majority of N, with sloppy quorums.

A keyspace is of one of two kinds, *kv-keyspace create --kind*. *ap*, the default, goes on without a
majority, and writers that did not know of each other both succeed: there is no compare-and-set and no
lock. In *cp* each key is linearizable, and a minority is unavailable (*LINEARIZABLE KEYS*). All that comes
before that section is about *ap*.

# WHAT EVERY SET-UP PROMISES

*Durable*
	Exit 0 from a put means that W copies are on disk: the log of each was synced
	(*fdatasync*(2), or written with *O\_DSYNC*) before it was counted.

*No write is dropped silently, except with --lww*
	A value goes only when it expires, or when a put or delete covers it: one with a context
	that had seen it, or a plain one that found it. Two puts that did not know of each
	other both stay, as *siblings*. A keyspace made with *--lww* keeps only the put with the
	higher timestamp, and drops the other without a warning.

*Told apart*
	Exit 3, *unavailable*: nothing was stored anywhere. Exit 4, *unknown*: it may have been
	stored, and may show later. A put never says "not done" when it may have been.

*Safe to try again*
	A put is one write, however often the client or a coordinator tries it. Before a put is made
	again, every replica is asked for it. If one has it, that copy is what is stored. A replica or
	coordinator that stood still refuses, once it goes on, the puts that it was sent before.
	With *strict* quorums this always holds: if some replicas cannot be asked, the put ends as
	*unknown*. With *sloppy* quorums the put is then made again. So a value that somebody has read
	and deleted meanwhile may come back (history 7). No acknowledged put is lost that way.
	All this holds for a client on its coordinator's host. One elsewhere, as behind a tunnel, shares
	no clock with it: a try that lay in the socket of a coordinator that stood still may be carried
	out late, and then replace what was written since.

*Whole values*
	A block whose checksum fails counts as no answer of that replica, never as an old value or "no
	such key"; where too few others are left, the command says so (exit 6).

*Convergence*
	Once writes stop and the members can reach one another, all copies of a key become equal:
	hints are handed back, a get mends the stale copies it meets, and *kv-repair*(8) compares
	the rest.

# SLOPPY AND STRICT

*Sloppy*, the default: a slot that is down or late is stood in for by a live fallback, which
keeps the write as a *hint* for it. Hints count towards W and are read by gets that go to the
same fallback. So a put succeeds as long as W members of the key's list, slots and fallbacks,
can be reached by its coordinator. What is given up: W copies may be where no later get looks.

*Strict*, for a keyspace made with *kv-keyspace create* _NAME_ *--strict*, or a request made
with *--strict*: only slots count. A get answers only what R slots hold durably, and mends them
first where they do not. What cannot be done so is *unavailable* (a put: or *unknown*).

# THE TABLE

For N = 3. *Fresh*: a get that begins after a put was acknowledged sees it, or something newer.
*Monotonic*: of two gets, one after the other, the second never sees something older. *Down*:
how many of the three slots may be down for puts / gets to go on.

[[ *W*
:[ *R*
:[ *quorums*
:[ *fresh*
:[ *monotonic*
:[ *down: puts / gets*
|  2
:  2
:  strict
:  yes
:  yes
:  1 / 1
|  3
:  1
:  strict
:  yes
:  no: history 3
:  0 / 2
|  1
:  3
:  strict
:  yes
:  yes
:  2 / 0
|  1
:  1
:  strict
:  no: history 1
:  no
:  2 / 2
|  2
:  2
:  sloppy
:  while no slot is missed
:  no: history 2
:  3 / 2 with fallbacks
|  3
:  1
:  sloppy
:  while no slot is missed
:  no
:  3 / 2 with fallbacks
|  1
:  3
:  sloppy
:  while no slot is missed
:  no
:  3 / 2 with fallbacks
|  1
:  1
:  sloppy
:  no
:  no
:  3 / 2 with fallbacks

In general, with strict quorums: R + W > N makes gets fresh; 2R > N makes them monotonic. A
put with W = 1 is on one disk when it is acknowledged. If that disk is lost at once, so is the
put.

With several data centres, a request or its keyspace can ask for a majority of the copies in the coordinator's data centre
alone (*--r local-quorum*, *--w local-quorum*). Such gets see all puts that waited for *--w each-quorum*, and all that the same data
centre made with *--w local-quorum*; only the key's own replicas count for these, never stand-ins. Of the others' puts they
may miss the newest, for as long as the way between takes.

A get or scan with *--r each-quorum* waits for a majority of the key's own replicas in every data centre. It sees all puts
that waited for *--w local-quorum*, in whichever data centre. While one data centre has no majority it is *unavailable*, and
the message names that data centre.

"With fallbacks" means: if the cluster has members beyond the N slots, and enough of them
live. Three members with N = 3 have none; there a sloppy quorum survives what a strict one
does. A sloppy get whose slots are all down has only fallbacks to ask. It finds what was put since; a key
that they do not have is *unavailable*, and not missing. Nor does a copy that refills tell that a key is missing: the
other slots are asked, whatever R is. If all of them refill, a sloppy get accepts their answers (*WHEN DATA IS LOST*).

# HISTORIES

A, B, C are a key's slots, D and E its fallbacks; X and Y are coordinators. Time runs down.

*1. R + W <= N: a get misses an acknowledged put.* N = 3, W = 1, R = 1, nobody down.

```
client 1    put k=new through X     A stores it; X answers: done
client 2    get k     through Y     reads B, whose copy is still on its way: old
```

*2. Sloppy quorums: R + W > N does not help across a partition.* W = 2, R = 2. The network is
cut; X sees D and E only, Y sees A, B and C.

```
client 1    put k=new through X     hints at D and E count: done
client 2    get k     through Y     reads A and B: old
            the network is mended; D and E hand their hints to A, B and C
client 2    get k     through Y     new
```

A get through X in the meantime would have seen _new_. With strict quorums the put would
have been *unavailable*.

*3. 2R <= N: reads go backwards.* W = 3, R = 1, strict. A put is on its way.

```
client 1    put k=new through X     A has stored it, B and C have not yet
client 2    get k     through Y     reads A: new
client 2    get k     through Y     reads B: old
client 1                            B and C have stored it: done
```

With R = 2 the first get would have found A and B to differ, stored _new_ at B too, and only
then answered.

*4. No set-up here is a compare-and-set.* Both clients read 1 and both write 0. N = 3,
R = W = 2, strict.

```
client 1    get stock               1, context c
client 2    get stock               1, context c
client 1    put stock=0, context c  done
client 2    put stock=0, context c  done: neither covered the other
client 1    get stock               two siblings with the same bytes, shown as one
```

Two tickets are sold, one was there. No choice of R and W prevents it. *LINEARIZABLE KEYS* do.

*5. "Unknown" may become true later.*

```
client 1    put k=new through X     A stores it; B and C do not answer: exit 4
client 2    get k, R = 2            reads B and C: old
client 2    get k, R = 2            reads A and B: new
```

It may also come true beside a put or delete that was made since, which reached B and C and not A. One with *--w all*
covers it.

*6. A plain put does not know what its writer has read.* It covers what is there when it is
minted, whether the writer saw it or not:

```
client 1    get cart                {milk}
client 2    put cart={milk,bread}   done
client 1    put cart={milk,eggs}    done: bread is gone
```

Send the context of the get and both stay, as siblings, until somebody merges them:

```
$ kv-get cart --context-to ctx
$ kv-put cart --context ctx < new
```

*7. A sloppy put that is made again may bring back what was deleted.* N = 3, W = 2, R = 1.

```
client 1    put k=v through X       A stores v; B and C stand still
client 2    get k                   reads A: v
client 2    del k, W = 1            A stores the delete: done. Then A stops
            B and C go on           X asks who has the put: B and C have not, A is silent
client 1                            X makes the put again at B; C stores it: done
client 2    get k                   v
```

A strict put would have been *unknown* (exit 4) instead, and not made again.

# SIBLINGS

*kv-get* of a key with siblings prints nothing, says so, and ends with exit 5. *--siblings*
prints them all as JSON Lines. Siblings with the same bytes are shown as one. A delete beside
a concurrent put is not shown: the write wins. To resolve, put the merged value back with the
context of the get that showed them:

```
$ kv-get cart --siblings --context-to ctx >all && ./merge <all >new && kv-put cart --context ctx <new
```

A put is refused (exit 2) if it would leave more than 100 siblings, or more than 4 MiB of
them. Merging copies, repair and hand-off are never refused for that.

How it is known who knew of whom: each put gets a *dot*, the replica that minted it and a
counter, and a record carries a *version vector* of all dots that were seen. A coordinator
never mints. *kv-explain*(1) shows the dots of a key.

# LINEARIZABLE KEYS

In a keyspace made with *--kind cp* a majority of the key's slots agrees on every change. There is one value, and no
siblings, hints, R or W. Each get, put and delete of a key takes effect at one moment between its beginning and its
end, and everybody sees the same order. Without a majority the key is *unavailable*, never stale.

*Conditions.* *kv-put* and *kv-del* take *--if-absent*, *--if-present* and *--if-context* _FILE_, and end with 5 where
the condition is not met. *kv-update*(1) reads a value, has a filter change it, and stores the result only if nobody
was quicker.

*Unknown.* Exit 4 means what it means elsewhere: the change may have been made, and shows later or never. It is never
made twice.

*Between keys* there is no order, and no transaction, even within a key group. A scan reads a majority key by key. It misses nothing that was
acknowledged before it began, and may show a change that is still being agreed on.

*A counter.* As many as count at the same time, none whose exit code is 0 is lost:

```
$ kv-update hits --with 'read -r n; echo $((n + 1))'
```

*A lock.* *kv-lock*(1) renews its lock while the command runs, and stops the command before the lock can expire. A holder whose
machine is paused past the ttl can still overlap with the next one, which the lock's fence exposes.

```
$ kv-lock --keyspace locks report -- ./make-report
```

*A queue* whose jobs run once each, however many take from it. A job that was taken by somebody who died stays taken
until the claim expires. The claim outlives the job, too: give each job a name of its own.

```
$ kv-scan --keys --prefix job: | while read -r job; do
      kv-put --if-absent --ttl 1h --value "$HOSTNAME" "taken:$job" || continue
      ./run "$job" </dev/null && kv-del "$job"
  done
```

*Time.* A value with *--ttl* is gone for everybody once one coordinator finds that it has expired by the cluster's time
(*TIME*).

*After losses.* A copy that lost its data is filled with what a majority holds. It counts again after a change of the
cluster map, which the members make by themselves. If a majority of the copies is lost at once, the key
is unavailable until an admin runs *kv-member accept-loss*. Then the remaining copies
count, and acknowledged changes may be missing. The copy of a dead member counts as lost. If a majority is dead,
*kv-member dead* has shown that loss, and the remaining copies count.

# TIME

Timestamps and expiry use the *cluster's time*, which is the median of the members' clocks. One wrong clock among three or
more therefore loses no write, hides no key and frees no lock early. A member that hears too few clocks keeps its last
agreed offset. A cluster of one member uses its host's clock. *kv-status*(1) reports a clock that differs from the others.

In a keyspace made with *--lww*, the write with the highest timestamp wins. A replica stamps a new write later than the value
that it holds, even if that value's timestamp lies in the future, so the key stays writable.

# DELETES AND EXPIRY

A delete stores a tombstone, so that copies which missed it learn of it. A plain delete (one without a context) removes every
value that the replicas report before it is acknowledged, whatever their timestamps are. A plain put replaces what the minting
replica holds, and those values at other replicas that have older timestamps. A value with *--ttl* becomes a tombstone at an
instant that the minting replica sets.

With sloppy quorums, a plain delete or put can miss an acknowledged value that is still a hint or at a late replica. That value
then stays. A replica that stalls for a tenth of a second can cause this, if the cluster has more members than N. If a delete must remove
every earlier put, make all writes strict, with W above N / 2.

Tombstones and expired values leave the disk by a *purge*: once every copy has the same, and nothing older can come
back from a hint, a repair or a member that was away. No clock decides it. It takes about half a minute where an
eighth of a partition, and at least 16 records, are dead; elsewhere a day. A kv-node that was restarted looks for dead
records at a thousand records a second. The value of a deleted key needs no purge, and goes at the next compaction. An
expired value keeps its space until its purge. Files shrink once a fifth of their bytes is purged, or nothing is written.
A member that is down holds the purges of its partitions up until it is back, or is
declared dead (*kv-member*(1)); *kv-status*(1) names it once a purge is due. A copy that missed a purge, because its directory was
rolled back, serves nothing. It is dropped and refilled once another member has a whole copy, and kept if none has.

A key's context gains a pair with each crash or move of a member that mints for it. A purge trims a context of more than
32 pairs to those that its values need, within a day. It passes over a key that was written in the last five
seconds, so a key that never rests keeps its pairs. Contexts that clients hold stay valid.

# SCANS

A page of a scan looks at R copies of every key in it, as a get does. A strict scan with
R + W > N shows every put that was acknowledged before the page was asked for. It mends
nothing, and it is no snapshot: keys put while it runs may be in it or not.

The same holds for a scan within a key group, and for an unordered scan. Key groups (*kv-keyspace*(1)) change only where keys are stored. A scan
within one group needs only the replicas of its partition, so it also succeeds while other partitions are unavailable.

# WATCHES

Once writes to a key stop and its replicas agree, the last line that *kv-watch*(1) has printed about it is its state. States in between may
be skipped, a line may be repeated, and there is no order between keys. In a cp keyspace, a key never goes back to an older state.

# WHEN DATA IS LOST

A put that was acknowledged with W = w survives the loss of any w - 1 of the disks that held it. To replace a disk, stop the
member, empty its directory and start it. Run *kv-wait --settled* before you replace the next one.

*Empty and old directories.* The voters record each start of a kv-node. A kv-node that writes renews its start every few
seconds and when it stops, so a copy of its directory that was made while it ran is detected, too. Until a majority of them has confirmed that the
directory continues the last recorded start, the member counts for no strict or cp request. That wait has no time limit, but
sloppy requests resume after three seconds. If the voters are lost, *kv-member vouch* replaces their verdict, and *kv-recover*(1) replaces the voters. A directory
that was wiped, restored or mounted late is *behind*: its copies refill from the other members before they count again. These are all its copies
by the current cluster map, also those that the member has gained since the directory was copied.

*Known losses.* A refill needs a whole copy as its source. If every copy of a partition has lost data (with N = 1, the only
one), the refill does not end. The same holds if a write quorum has: a majority of a cp keyspace's copies, or W copies of a
strict keyspace. Strict and cp requests to that partition fail, and so does *kv-dump*(1) without *--sloppy*.
Sloppy requests use what is left, and scans print a warning. *kv-status*(1) names the partitions and keyspaces until an admin
runs *kv-member accept-loss*. If one copy is still whole, sloppy keyspaces in the same partitions do not have to wait for that: they can be
read and dumped as usual once the other copies have caught up. A copy counts as lost if its member is dead, or until its refill
has ended. Agreeing to *kv-member dead* does not cover a disk that is lost later.

*Damaged blocks.* A damaged block makes only its own keys unreadable, and only at that member. They are fetched again from
another copy. If no copy can read them, requests for them fail until *kv-member accept-loss* gives them up.

# WHICH PROCESS IS A MEMBER

An answer counts only for the member that gave it. If a member's address leads to another member, that one refuses the
request, and the intended member counts as unreachable.

A daemon is *displaced* if another process answers as its member at the address in the cluster map. It is also displaced until
that address has led to the daemon itself, if its kv.toml has another address or the host name stands for another machine. A
displaced daemon serves no data and casts no vote. So a clone of a member that is started elsewhere cannot change the original
cluster.

A member that was declared dead counts towards no quorum at any coordinator that has the new map. Its own daemons stop serving
when they receive that map.

# LIMITS

These are the cases that kv cannot detect or prevent. Each says what can go wrong, and how to avoid it.

## Old directories

kv detects a restored or emptied directory by the voters' record of its starts. If it misses one, the member counts although it
lacks acknowledged writes, and strict or cp gets may return old values. To be safe, start a member with an empty directory in
place of a snapshot.

- kv cannot detect a kv-node snapshot, or deleted log files, if only the writes of the last two seconds before a crash are missing.
  In a cluster of more than 20 members, that time is a tenth of a second for each member.
- kv cannot detect a snapshot of a kv-gossip's directory that was taken after that daemon's last start.
- kv detects an old directory only when the member can reach a voter that recorded a later start.
- kv cannot detect an old directory if all those voters were rolled back with it. A cluster of one or two members has only one voter.

## Lost replicas

- In a sloppy keyspace, kv reports no loss while one replica is whole, even if W others have lost their data. Puts that only those
  replicas had are gone. Replace one disk at a time, and run *kv-wait --settled* in between.
- *kv-member accept-loss* and *kv-member vouch* override kv's checks. After them, acknowledged writes may be missing.
  The same holds after *kv-recover*(1), if its plan lists losses.
- *kv-member accept-loss* holds for its partitions until their replicas count again, usually for seconds. If another of their disks
  is lost in that time, kv may not ask again.

## Clones and dead members

- A clone of a member takes itself for the original if the member's address leads to the clone, as it may in another container.
  Do not let a clone reach the other members.
- A member that was declared dead, and is cut off from all others, does not learn of it. Its own coordinator still serves gets with
  R = 1 and puts with W = 1, and those puts are lost. After a restart it serves only sloppy requests. Switch the machine off before
  you declare it dead.
- Members that *kv-recover --lost* has left out do not learn of it. If they run, they may serve clients as the old cluster, and
  those writes never reach the recovered one. Keep them off.

## Concurrent writes in ap keyspaces

- A delete without a context may remove a concurrent put. Use *kv-del --context* to keep such puts; that does not help in an
  *--lww* keyspace.
- A plain put may fail to replace an older value that has a later timestamp. That value stays as a sibling, and wins in an
  *--lww* keyspace. A put with a context replaces every value that its get has seen.
- After you alter R, W or strictness, gets may miss earlier puts until *kv-wait --settled* returns.

## Clocks

- If the clocks of two members are wrong, values can expire early or late. Correct a clock as soon as *kv-status*(1) reports it.
- A member that starts with a wrong clock uses that clock until it hears from another member.
- The members' times may differ by about half a second, so a value can expire that much early. *kv-lock*(1) allows for that.

## Versions before 0.3.0

Upgrade all members and commands to remove these limits.

- An older member uses its own clock. It does not detect a wrong address, or that it is a clone or was declared dead.
- An older *kv-member* checks a change only before it asks for confirmation, so two admins can make changes that are unsafe together.
- Members that go back to an older version while a keyspace has key groups cannot read newer cluster maps. If they stopped in the seconds in which that keyspace was created,
  they start, and serve by their last map, even keyspaces that were dropped since. *kv-status* names them.

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-put*(1), *kv-keyspace*(1), *kv-explain*(1)

Giuseppe DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", 2007. Nuno
Preguiça et al., "Dotted Version Vectors: Logical Clocks for Optimistic Replication", 2010. Denis
Rystsov, "CASPaxos: Replicated State Machines without logs", 2018.
