kv-consistency(7)

# NAME

kv-consistency - what a get may and may not return

# DESCRIPTION

This page says what kv promises about reads and writes, and where those promises end. *kv*(7) defines the terms.

Each key has N replicas on different members, and on different hosts if the members have host labels. A put is acknowledged when W
replicas have it on disk, and a get reads R replicas. A keyspace sets N and the defaults of R and W, which a request can override.
There are two kinds of keyspace (*kv-keyspace*(1)):

*ap*
	This default kind can serve requests without a majority of a key's replicas, and concurrent writers both succeed. It has no
	compare-and-set and no locks. In an *lww keyspace* (*--lww*), the last write wins.

*cp*
	Each key is linearizable, and needs a majority of its replicas. The sections before *LINEARIZABLE KEYS* describe ap keyspaces.

*kv-init*(1) creates the sloppy ap keyspace _default_, whose R and W are a majority. There a get sees, and a delete removes, every
acknowledged put, as long as a majority of the key's replicas respond within a second. Otherwise fallbacks take their place, and
until the replicas catch up, a get may return an old value and a delete may miss one.

# WHAT EVERY SET-UP PROMISES

These promises hold for every N, R and W, for sloppy and strict quorums, and for lww keyspaces.

*Durability*
	Exit 0 from a put means that W replicas or fallbacks have synced it to disk, with *fdatasync*(2) or *O\_DSYNC*. For failed
	disks, see *WHEN DATA IS LOST*.

*Only expiry or another write removes a value*
	A write replaces a value only if its context has seen the value, or if it is *plain* (has no context) and finds the value.
	Concurrent puts both stay (*SIBLINGS*). In an lww keyspace, however, the higher timestamp wins, and the other put is silently
	discarded although it was acknowledged.

*A failed write is distinct from an unknown one*
	Exit 3 (*unavailable*) means that nothing was stored anywhere. Exit 4 (*unknown*) means that the write may have been stored,
	and may become visible later; kv never reports it as failed.

*Safe to try again*
	A put remains one write when the client or a coordinator retries it. The coordinator first asks every replica for the put, and
	reuses it if one has it. A paused replica or coordinator refuses the earlier attempts when it resumes. After a try with an unknown
	outcome, a plain put or delete may wait until that try's time is over, a third of the timeout, so that it cannot remove a
	later put. There are two exceptions:

	- If no replica reports the put and some cannot be asked or have restarted since, a strict put ends as *unknown*, but a sloppy put is applied again. A
	  value that was deleted meanwhile may then come back (history 7). No acknowledged put is lost that way, except in an lww
	  keyspace, where the repeated put has a new timestamp.
	- In an ap keyspace, an attempt that arrives after its deadline is refused ("Deadlines" in *kv-protocol*(7)). Over a slow link,
	  or with a value over 16 KiB on a new connection, it may be 50 seconds later if the replicas confirm that no retry has succeeded.
	  A sloppy retry learns from W replicas or fallbacks how long it must wait for that attempt. If fewer can tell, and one is
	  silent, it ends as *unknown*. With a client or member before 0.6.0, an attempt from another host may have no deadline, and
	  a retry may not wait for it.

*Corruption is detected*
	A replica that reads a bad checksum counts as not having answered. Damage never appears as an old value or a missing key. If
	too few intact replicas are left, the command exits with 6.

*Convergence*
	Once writes stop and the members can reach each other, hinted handoff, read repair and anti-entropy make all replicas equal.

# SLOPPY AND STRICT

With *sloppy* quorums, the default, a fallback can take the place of a replica that is down. It keeps the write as a hint until
the replica returns, and serves it to gets. A put therefore succeeds while its coordinator can reach W of the key's replicas and
fallbacks, but a later get may ask other members (history 2). Only a cluster of more than N members has fallbacks.

With *strict* quorums (*--strict*, for a keyspace or a request), only the key's own replicas count. A get returns only what R
replicas have on disk, and repairs them first if they differ. If too few respond, a get is *unavailable*, and a put is
*unavailable* or *unknown*. A strict get can miss a sloppy put whose hints have not been handed off, so make the writes strict
too.

## Slow replicas

A fallback counts towards R or W only if the coordinator has *given up* so many replicas that the rest cannot form the quorum. The
same goes for a replica that is refilling, or whose start the voters have not confirmed. With N = 3, W = 2 and one replica down, a
put waits for the other two, and the hint for the third does not count. A replica is given up in these cases:

- Gossip suspects its member, or has not heard from its kv-node for 1.2 seconds. It is not enough that a kv-gossip has just
  started, and has not yet heard from the member or its kv-node.
- The connection to it is refused or breaks.
- It reports that it is stopping or cannot serve.
- It has been silent for the *patience*, or has answered only other requests for twice as long.

A moving replica is given up when its owner or its successor is.

The patience is _coordinator.patience_ in each member's *kv.toml*(5), one second by default. Raise it for slow disks and networks,
and restart the coordinators. A request waits for at most two ninths of its client's timeout, or 1.1 seconds by default. For a cp
key, each step waits likewise for a majority, for at most two thirds of the remaining time, and then a new round begins.

Silence is measured per member and excludes the coordinator's own pauses, so only the first requests after a failure wait. If a
request in any keyspace needs silent replicas, it is refused when the patience is over, and later ones after at most 250 ms. The
client retries until its timeout.

Until it is given up, a slow replica affects only which replicas are asked first; a late get asks another at once. It still
receives writes, and if it responds before the acknowledgement, the write also replaces the values that it reports. A put is
minted at a fallback, is applied twice (history 7), or ends as *unknown* only after the silent replicas have been given up.

If the replica that was to mint a strict put is given up, the outcome is *unknown*, and later puts avoid that replica. The client
keeps asking until its timeout, in case the replica returns. The put stays *unknown* if the replica restarts without having stored
it.

## What a sloppy quorum promises

Suppose that a request counts no fallback, and that all hints which counted for earlier writes of its key have been handed off. It
then finds acknowledged writes just as a strict request does:

- With R + W > N, a get sees every acknowledged put.
- With 2W > N, a plain delete removes every acknowledged put, even when replicas are slow. A plain put replaces it, unless the
  older value has a later timestamp (*LIMITS*).

More generally, *a pause of any process or disk that is shorter than the patience changes no result*. It changes no exit code,
resets no watch, loses no lock and raises no alarm. The exceptions are a timeout or ttl that ends during the pause, and a bounded
queue that fills up. A patience above one second does not cover longer pauses of a whole daemon, because gossip reports those.

This also holds for repeated pauses, and for a cp key that several coordinators write. To determine the outcome of an unanswered
round, each kv-node remembers at least the last 32,768 rounds that began with a prepare, until it restarts.

The metric *kv\_coordinator\_fallback\_answers\_total* counts the puts and gets, but not scans, whose quorum needed a fallback.
Responses (*kv-protocol*(7)) also report it, but commands do not.

# CHOOSING R AND W

Gets are *fresh* if they see every put that was acknowledged before they began, or a newer write. They are *monotonic* if none
returns something older than a get that ended before it began. In an lww keyspace, timestamps decide what is newer.

With strict quorums, gets are fresh if R + W > N, and monotonic if 2R > N. With sloppy quorums, they are fresh if R + W > N, under
the conditions above. Sloppy gets are not monotonic, because they respond before they repair the replicas.

A strict put succeeds with up to N - W replicas down, and a strict get with up to N - R. If enough fallbacks are up, a sloppy put
needs no replica, and a sloppy get needs one to find older values. Without fallbacks, a sloppy quorum survives the same failures
as a strict one. For strict quorums and N = 3, that gives:

```
W  R  fresh           monotonic       replicas that may be down
2  2  yes             yes             1
3  1  yes             no (history 3)  0 for puts, 2 for gets
1  3  yes             yes             2 for puts, 0 for gets
1  1  no (history 1)  no              2
```

If all replicas of a key are down, a sloppy get finds only what the fallbacks have received since. If they lack the key, it is
*unavailable*, not missing. A refilling replica cannot show that a key is missing either, so the get asks the others, whatever R
is. If all are refilling, a sloppy get accepts their answers.

## Several data centres

Quorums by data centre never count fallbacks.

*local-quorum*
	The request needs a majority of the replicas in the coordinator's data centre. Such a get sees all each-quorum puts, and the
	local-quorum puts of its own data centre. It may miss puts that are in transit from others.

*each-quorum*
	The request needs a majority in every data centre, and is otherwise *unavailable*. Such a get or scan sees the local-quorum
	puts of all data centres.

A data centre that is cut off from the voters still serves local-quorum requests of a sloppy keyspace, even if its members
restart.

# HISTORIES

Each history shows a promise that kv does not make. A, B and C are a key's replicas, D and E its fallbacks, and X and Y
coordinators.

*1. With R + W <= N, a get can miss an acknowledged put.* Here W = 1 and R = 1, and all members are up.

```
client 1    put k=new through X     A stores it: acknowledged
client 2    get k     through Y     reads B, which lacks the put so far: old
```

*2. With sloppy quorums, R + W > N does not help across a network partition.* Here W = R = 2. X reaches only D and E, and Y
reaches the replicas.

```
client 1    put k=new through X     hints at D and E count: acknowledged
client 2    get k     through Y     reads A and B: old
            the network recovers; D and E hand off their hints
client 2    get k     through Y     new
```

A get through X would have returned _new_ throughout. A strict put would have been *unavailable*.

*3. With 2R <= N, reads can go backwards.* Here W = 3 and R = 1, with strict quorums.

```
client 1    put k=new through X     A has stored it, B and C not yet
client 2    get k     through Y     reads A: new
client 2    get k     through Y     reads B: old
client 1                            B and C have stored it: acknowledged
```

*4. An ap keyspace has no compare-and-set.* Two clients sell the last ticket, whatever R and W are. A cp keyspace prevents that.

```
client 1    get stock               1, context c
client 2    get stock               1, context c
client 1    put stock=0, context c  acknowledged
client 2    put stock=0, context c  acknowledged: neither replaces the other
client 1    get stock               two equal siblings, shown as one
```

*5. A put that ended as unknown can take effect later.*

```
client 1    put k=new through X     A stores it; B and C are silent: exit 4
client 2    get k, R = 2            reads B and C: old
client 2    get k, R = 2            reads A and B: new
```

The value can also survive a later put or delete that reached B and C but not A. A write with *--strict --w all* replaces it.

*6. A plain put can replace a value that its writer has not read.* It replaces whatever is stored when it is minted.

```
client 1    get cart                {milk}
client 2    put cart={milk,bread}   acknowledged
client 1    put cart={milk,eggs}    acknowledged: the bread is gone
```

Had the put carried the get's context, both values would have stayed as siblings.

*7. A sloppy put that is applied again can bring back a deleted value.* Here W = 2 and R = 1, and A fails during the put.

```
client 1    put k=v through X       A stores v; B and C are paused
client 2    get k                   reads A: v
client 2    del k, W = 1            A stores the tombstone, and then stops
            B and C resume          X asks for the put: B and C lack it
client 1                            X gives A up, and applies the put again
client 1                            B and C store it: acknowledged
client 2    get k                   v
```

# SIBLINGS

*kv-explain*(1) shows the version vectors of a key's siblings. An lww keyspace has no siblings. Siblings with the same bytes are
shown as one, and a put wins over a concurrent delete.

If a key has siblings, *kv-get* prints no value and exits with 5. To resolve them, use *kv-merge*(1), or put the merged value with
the context of *kv-get --siblings*.

A put is refused (exit 2) if it would leave more than 100 siblings, or more than 4 MiB of them. This limit never blocks repair,
hinted handoff or other merges between replicas.

# LINEARIZABLE KEYS

In a cp keyspace, a majority of a key's replicas agrees on every change. There are no siblings, hints, fallbacks, R or W. Each
get, put and delete takes effect at one moment between its start and its end, and all clients see the same order. Without a
majority the key is *unavailable*; it is never stale.

*Conditions.* *kv-put* and *kv-del* accept conditions such as *--if-absent*. *kv-update*(1) builds atomic updates on them, and
*kv-lock*(1) builds locks, whose holders can overlap if one is paused past its ttl.

*Unknown outcomes.* After exit 4, the change becomes visible later or never. It is never applied twice.

*Expiry.* A value with a ttl is gone for all clients once one coordinator finds it expired.

*Lost replicas.* A replica that has lost its data is refilled with what a majority holds, and counts again after an automatic
change of the cluster map. If a majority is lost at once, see *Known losses*. If a majority is declared dead, the remaining
replicas count without *kv-member accept-loss*. In both cases, acknowledged changes may be missing.

In this queue, each job runs once. A claim stays until it expires, even if its worker has died or finished, so give each job a
unique name.

```
$ kv-scan --keys --prefix job: | while read -r job; do
      kv-put --if-absent --ttl 1h --value "$HOSTNAME" "taken:$job" || continue
      ./run "$job" </dev/null && kv-del "$job"
  done
```

# TRANSACTIONS

In a cp keyspace with *--transactions*, *kv-txn*(1) changes several keys together, and *kv-get --snapshot* reads several together.
These requests, and the keyspace's gets, puts and deletes, are *strictly serializable*: each takes effect at one moment between
its start and its reply. That covers keys that are only read or compared. It holds through crashes, pauses, network cuts and
moves, and does not depend on clocks.

A transaction needs a majority of the replicas of each key. After exit 4, all of its changes take effect, possibly later, or none
does. kv never repeats it; an application safely can, if a condition would fail the second time.

A transaction locks its keys with intents for a few round trips, and other requests for them wait. If its coordinator dies or
pauses, they abort or complete it once it is as old as the patience, plus a third of a second per MiB and 2 ms per key beyond 128.
Its coordinator retries an aborted transaction with twice the patience. *kv-repair*(8) settles the intents that no request meets.

A lock does not change the key's context, and a locked value does not expire. A transaction or snapshot still sees all or none of
the values that expire at the same moment, as far as the members' clocks agree.

The guarantee has these limits:

- A transaction covers one keyspace, and must name all its keys. It cannot lock a range.
- A scan or dump may show a part of a concurrent transaction. It has every transaction that was acknowledged before it began, and
  never an intent. *kv-backup*(1) keeps each transaction whole.
- A watch reports each key separately.
- A transaction fails with exit 3 if the disks lack the space to finish or undo it (*FULL DISK* in *kv-node*(8)).
- If the transaction's _primary_ key, the smallest that it writes, loses its majority during the transaction, the other keys are
  unavailable too. If another key loses it after the commit, the primary serves gets and puts, but no further transaction.
  *kv-dump --r 1* then ignores the intents with a warning, and may show a part of the transaction.
- While the time is disputed, an intent cannot be settled if the old or new value has an expiry time.
- Losing a majority of a key's replicas (*kv-member accept-loss*) can leave a part of a transaction.

# TIME

Timestamps and expiry use the *cluster's time*, the median of the members' clocks. One wrong clock among three or more therefore
loses no write, hides no key and frees no lock early. A member that hears too few clocks keeps its last agreed offset. If it has
none, and the cluster has one or two members, it uses its host's clock.

A member uses its host's clock while that is within a quarter of a second of the cluster's time. Because heartbeats can be
delayed, it sets its time back by more than a quarter of a second only after the median has been behind for five seconds. After
its start it waits only half a second, and not at all if the difference is over a minute. See also *Clocks* in *LIMITS*.

In an lww keyspace, a replica gives a new write a later timestamp than its present value, even a future one, so the key stays
writable.

## Disputed time

In a cluster of three or more members that are not dead, a member trusts no clock after its start. Its time is *disputed* until
two clocks agree, it hears two other clocks, or another member reports the agreed time. Nothing expires there meanwhile, so a get
in an ap keyspace may return a value past its ttl. Only these requests fail, with exit 3:

- puts with a ttl, including the keyspace's default ttl;
- puts and deletes in lww keyspaces;
- requests for a cp key whose value has a ttl, such as a lock.

*kv-status*(1) reports a dispute. To end it, start more members or correct the wrong clock.

# DELETES AND EXPIRY

A delete stores a tombstone. A value with a ttl becomes one at an instant that the minting replica sets.

A plain delete removes every value that the replicas report before it is acknowledged, whatever their timestamps. A plain put
replaces what the minting replica holds, and the values with older timestamps at other replicas.

Unless the conditions in *What a sloppy quorum promises* hold, a sloppy delete or put can miss a value, which then stays. To rule
that out, make all writes strict.

## Purges

A purge removes tombstones and expired values from the disks. It waits until all replicas have the same record, and no older value
can come back from a hint, a repair or an absent member. There is no grace period, so a member may be away for any length of time.

- A keyspace's tombstones and expired values (*dead records*) in a partition are purged in about half a minute once they are an
  eighth of its records there (at least 16) or of its bytes (at least 64 KiB). On a full disk, or at three quarters of the
  keyspace's size limit, 1 % of its bytes is enough. Fewer wait for up to a day, or for *kv-repair-now --reclaim*.
- Dead records slow scans, so they are also purged once scans have skipped as many as an eighth of the records there (at least
  256). Only pages with dozens of dead records count.
- An expired value counts as dead within a further eighth of its ttl. It keeps its bytes until it is purged or replaced by a
  tombstone, whereas a deleted value needs no purge. *kv-node*(8), *DISK SPACE*, says when files shrink.
- Half a minute after a restart, a kv-node begins to recount its records. Until it reaches a partition, the older records there
  trigger no purge.
- A rolled-back replica that has missed a purge serves nothing. It is kept until another member has a whole replica, and is then
  dropped and refilled.

A member that is down may have old values or undelivered hints, so it delays some purges until it returns or is declared dead.
*kv-status*(1) names it. The effect depends on its role in each partition:

[[ *The member is*
:[ *Bytes of expired values*
:[ *Tombstones in cp keyspaces*
:[ *Tombstones in ap keyspaces*
|  none of these
:  freed
:  purged
:  purged
|  a fallback, or leaving
:  freed
:  purged
:  stay
|  a replica
:  freed, if a majority runs
:  stay
:  stay

A member with undeliverable hints counts as in the second row, and a refilling replica as in the third. So does a replica with a
full disk, for the records that it has missed. A member counts as down for 30 seconds after its link has stalled, and for a minute
after it has left a question unanswered for 30 seconds. One that keeps losing packets counts as down if all others are well, and
every keyspace has an N of at least 3 that is not being raised. Unless all members run version 0.5.0 or later, only the first
row holds. A partition has up to four fallbacks, so with N = 3 and up to seven members, each has a role in every partition. A
tombstone takes its key and about 50 bytes.

A key's context gains an entry with each crash or move of a member that mints for it. Within a day, a purge trims a context of
more than 32 entries, unless the key was written in the last five seconds. Contexts that clients hold stay valid.

# SCANS

A page of a scan reads R replicas of each key. With R + W > N, a strict scan shows every put that was acknowledged before the page
was requested. A cp scan reads a majority; it misses nothing that was acknowledged before it began, and may show a change that is
still being agreed on. A scan repairs nothing, and is not a snapshot: it may or may not show concurrent puts.

The same holds for unordered scans and scans within a key group. The latter need only the replicas of one partition.

# WATCHES

*kv-watch*(1) states what a watch promises.

# WHEN DATA IS LOST

An acknowledged put survives the loss of any W - 1 of the disks that held it, so with W = 1 it survives none. Replace one disk at
a time, and run *kv-wait --settled* after each.

## Empty and old directories

The voters record each start of a kv-node, and so detect a directory that was wiped, restored or mounted late, even from a copy
made while the kv-node ran. That member's replicas then refill before they count again (*kv-node*(8), *STARTS AND REFILLS*).

Until a majority of the voters has confirmed its start, a member counts for no strict or cp request. That wait has no time limit,
but sloppy requests can use the member after three seconds. If the voters are lost, see *RECOVERY* in *kv-member*(1).

## Known losses

A refill does not end if every replica of a partition has lost data, or if a write quorum has. A write quorum is a majority in a
cp keyspace, and W replicas in a strict keyspace (with _local-quorum_, a majority in any one data centre). A replica counts as
lost until its refill has ended, or if its member is dead. Agreeing to *kv-member dead* does not accept the later loss of another
disk.

Until an admin runs *kv-member accept-loss*, such a partition behaves as follows:

- Strict and cp requests fail, and so does *kv-dump*(1) without *--sloppy*.
- Sloppy requests use the data that is left, and scans print a warning.
- *kv-status*(1) names the partition and its keyspaces.

If one replica is still whole, the partition's sloppy keyspaces can be read and dumped as usual once the others have caught up.

If no replica can read the keys of a damaged block, requests for them fail until *kv-member accept-loss* gives them up.

# WHICH PROCESS IS A MEMBER

An answer counts only for the member that gave it. If a member's address leads to another member, the intended one counts as
unreachable. A clone that is started elsewhere is *displaced* (*kv-gossip*(8), *ADDRESSES*), so it cannot change the original
cluster.

A member that was declared dead counts towards no quorum at a coordinator that has the new map, and stops serving when it receives
that map.

# LIMITS

kv cannot detect or prevent the following.

## Old directories

A member with an undetected old directory counts although it lacks acknowledged writes, so strict or cp gets may return old
values. To be safe, start a member with an empty directory instead of a snapshot. kv cannot detect these cases:

- A kv-node snapshot, or a directory with deleted log files, lacks only the writes of the last two seconds before a crash. Beyond
  20 members, that time is a tenth of a second per member.
- A snapshot of a kv-gossip's directory was taken after that daemon's last start.
- The member cannot reach a voter that recorded a later start, or all those voters were rolled back with it. A cluster of one or
  two members has only one voter.

## Lost replicas

- In a sloppy keyspace, kv reports no loss while one replica is whole, even if W others have lost their data. Puts that only they
  had are gone.
- Acknowledged writes may be missing after *kv-member accept-loss*, *kv-member vouch*, or a *kv-recover*(1) whose plan lists
  losses. Accepting covers only the loss that was shown.

## Clones and dead members

- A clone acts as the original if the member's address leads to it, as it may in another container. Do not let a clone reach the
  other members.
- A member that is cut off does not learn that it was declared dead. Its coordinator still serves gets with R = 1 and puts with
  W = 1, and those puts are lost. After a restart it serves only sloppy requests. Switch the machine off before you declare it
  dead.
- Members that *kv-recover --lost* has left out may still serve clients as the old cluster, and those writes never reach the
  recovered one. Keep them switched off.

## Concurrent writes in ap keyspaces

- A plain delete may remove a concurrent put. *kv-del --context* keeps such puts, except in an lww keyspace.
- A plain put may fail to replace an older value that has a later timestamp. That value stays as a sibling, or wins in an
  lww keyspace. A put with a context replaces every value that its get has seen.
- After you alter R, W or strictness, gets may miss earlier puts until *kv-wait --settled* returns.

## Clocks

- Values can expire early or late if two members' clocks are wrong, or one in a cluster of one or two members. Correct a clock as
  soon as *kv-status*(1) reports it.
- The members' times may differ by about half a second, so a value can expire that much early or late. *kv-lock*(1) allows for that.
  If all clocks are equal, the members' times are equal too, except in the next case.
- If the heartbeats from most members are all delayed by over a quarter of a second for five seconds, or for the first half second in
  which a member hears them, that member's time falls behind by the delay until they arrive promptly again. Values expire that much
  late at its coordinator, and those that it mints expire that much early.
- A ttl counts from the moment at which the value is minted, and the coordinator checks the expiry when it reads the value. A get
  or a page of a scan can therefore deliver a value that has expired since the request began. A scan asks for pages ahead, so with a
  slow reader they can be old.

## Older versions

Upgrade all members and commands to remove these limits.

- With a client or coordinator before 0.5.0, a retry can give up a replica after two thirds of its own time, so a shorter pause
  can make it count a fallback.
- With members before 0.4.0, a short pause can make *kv-status --check* say _degraded_, and can end a put as *unknown* if several
  coordinators write its cp key. Their coordinators have no patience setting, and count a fallback as soon as a replica is late.
  Such a member uses its own clock after its start, until it hears from another.
- A member before 0.3.0 always uses its own clock, as does a newer one that hears only such members after its start. The older
  member does not detect a wrong address, or that it is a clone or was declared dead. A *kv-member* before 0.3.0 checks a change
  only before it asks for confirmation, so two admins can make changes that are unsafe together.
- Members that are downgraded below 0.3.0 cannot read cluster maps with key groups. If they stopped while such a keyspace was
  being created, they serve by their last map, even keyspaces that were dropped since. *kv-status* names them.

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-put*(1), *kv-keyspace*(1), *kv-explain*(1)

Giuseppe DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", 2007. Nuno
Preguiça et al., "Dotted Version Vectors: Logical Clocks for Optimistic Replication", 2010. Denis
Rystsov, "CASPaxos: Replicated State Machines without logs", 2018.
