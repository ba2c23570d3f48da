kv-consistency(7)

# NAME

kv-consistency - what a get may and may not return

# DESCRIPTION

This page says what kv promises about reads and writes, and where those promises end.

Each key has N *replicas* on N different members. If the members have host labels, the replicas are also on N different
hosts. The next members in the key's preference list are its *fallbacks*. A coordinator acknowledges a put when W replicas have
it on disk, and answers a get when it has read R replicas. *kv*(7) defines the other terms.

A keyspace sets N and the defaults of R and W. *kv-get*, *kv-put*, *kv-del* and *kv-scan* can ask for another R or W, from 1
to N. There are two kinds of keyspace, which *kv-keyspace create --kind* selects:

*ap*
	This kind is the default. It can serve requests without a majority of a key's replicas, and concurrent writers both succeed.
	It has no compare-and-set and no locks. Its quorums are sloppy or strict.

*cp*
	Each key is linearizable, and is unavailable without a majority of its replicas. *LINEARIZABLE KEYS* describes this kind.
	The sections before that one describe ap keyspaces.

*kv-init*(1) creates the ap keyspace _default_ with sloppy quorums. Its N is 3, or the number of members if that is less, and
its R and W are a majority of N. In this keyspace a get sees every acknowledged put, and a delete removes every acknowledged
put, as long as a majority of the key's replicas respond within a second. If they do not, fallbacks take their place, provided that the cluster has
more than N members. Until the
replicas have caught up, a get may then return an old value, and a delete may miss a value.

A *plain* put or delete is one without a context. An *lww keyspace* is an ap keyspace that was created with *--lww*, in which
the last write wins.

# WHAT EVERY SET-UP PROMISES

These promises hold for every N, R and W, for sloppy and strict quorums, and for lww keyspaces. *WHEN DATA IS LOST* says what
happens when disks fail.

*Durability*
	Exit 0 from a put means that W replicas or fallbacks have it on disk. Each of them has synced its commit log
	(with *fdatasync*(2) or *O\_DSYNC*) before it was counted.

*Only expiry or another write removes a value*
	The keyspace decides which writes replace a value. Without *--lww*, a write replaces it only if the write's context has
	seen it, or if the write is plain and finds it. Two puts that did not know of each other both stay (*SIBLINGS*).

	In an lww keyspace, any write with a higher timestamp replaces the value. Of two concurrent puts, both are acknowledged,
	and one is discarded without a warning.

*A failed write is distinct from an unknown one*
	Exit 3 (*unavailable*) means that nothing was stored anywhere. Exit 4 (*unknown*) means that the write may have been stored,
	and may become visible later. kv never reports a write as failed if it may have been stored.

*Safe to try again*
	A put remains one write when the client or a coordinator retries it. Before a retry, the coordinator asks every replica
	for the put. If one has it, the coordinator stores that version and creates no new one. When a paused replica or coordinator
	resumes, it refuses the earlier attempts that were sent to it. There are two exceptions:

	- If no replica reports the put and some cannot be asked, a strict put ends as *unknown*, but a sloppy put is applied again.
	  A value that was read and deleted in the meantime may then come back (history 7). Without *--lww*, no acknowledged put is
	  lost that way. In an lww keyspace, the repeated put has a new timestamp, and may win over a put that was acknowledged in
	  the meantime.
	- A client on another host knows a coordinator's clock only through routing (*kv-network*(7)). Without routing, before the client has learned the ring,
	  or over a slow link, an attempt has no deadline that the coordinator can check. If that coordinator
	  is paused, it may later execute an attempt that was waiting in its socket, and so replace a newer write.

*Corruption is detected*
	A replica that reads a block with a bad checksum counts as not having answered. The damage never appears as an old value or
	as a missing key. If too few intact replicas are left, the command exits with 6.

*Convergence*
	Once writes stop and the members can reach each other, all replicas of a key become equal. Hinted handoff delivers missed
	writes, read repair updates the stale replicas that a get has read, and *kv-repair*(8) compares the rest.

# SLOPPY AND STRICT

With *sloppy* quorums, which are the default, a fallback can take the place of a replica that is down. The fallback stores the
write as a *hint*, and hands it to the replica when that returns. Hints can count towards W, and a get that asks the same fallback
reads them. A put therefore succeeds as long as its coordinator can reach W of the key's replicas and fallbacks. The price is
that a later get may not ask the members that hold the put (history 2).

With *strict* quorums, only the key's own replicas count. A get returns only what R replicas have on disk, and repairs them first
if they differ. If too few replicas respond, a get is *unavailable*, and a put is *unavailable* or *unknown*. Use *kv-keyspace
create* _NAME_ *--strict* for a whole keyspace, or *--strict* for one request. A strict get can miss a sloppy put whose hints have not
been handed off, so make the writes strict, too.

## Slow replicas

A fallback counts towards R or W only as a last resort: the coordinator must have *given up* so many replicas that the others
cannot form the quorum. With N = 3, W = 2 and one replica down, a put waits for the other two. A fallback still stores a hint for
the third, but that hint does not count. The coordinator gives a replica up when one of these happens:

- Gossip suspects its member, or has not heard from its kv-node for 1.2 seconds.
- The connection to it is refused or breaks.
- It reports that it is stopping or cannot serve.
- It has been silent for the *patience*, or has answered only other requests for twice as long.

The patience is one second by default. To change it, set _patience_ in the _[coordinator]_ table of each member's *kv.toml*(5), and
restart the coordinators. A longer one helps with slow disks and networks. A request waits for at most two ninths of its client's
timeout: 1.1 seconds by default, and 0.44 seconds with *--timeout 2s*. A cp key has no fallbacks. Each step of its request waits for a majority
in the same way, for at most two thirds of the time that is left, and then another round begins.

A request of any keyspace that cannot do without replicas which answer nobody is refused when their patience is over. Later ones ask those
replicas for at most 250 ms, and are then refused, too. A client repeats such a request until its timeout is over.

The coordinator measures silence for each member, not for each request, and probes all replicas once one is late. Only the first
requests after a failure therefore have to wait. A coordinator that was paused does not count its own pause as the others' silence.
A replica that is moving is given up when its owner or its successor is. A replica that is refilling, or whose start the voters have
not confirmed, counts only when a fallback would, and is reported as a fallback (*WHEN DATA IS LOST*).

Until it is given up, a slow replica only changes which replicas a request asks first. A get whose answer is late asks another of
the key's replicas without waiting for the patience. Writes still go to the slow replica. If its answer arrives before the
acknowledgement, the write also replaces the values that it reports. A put is minted at a fallback, is applied a second time (history 7), or ends as
*unknown* only after the silent replicas have been given up.

If the replica that was asked to mint a strict put is given up, nobody can say whether the put was made. The coordinator answers *unknown* at once, and the
client asks again until its timeout is over, in case the replica returns. Later puts avoid that replica.
A replica can rule out only puts that began after its last start. So a put stays *unknown* if the replica restarts without having stored it.

## What a sloppy quorum promises

Suppose that a request counts no fallback, and that all hints which counted for earlier writes of its key have been handed off to
their replicas. The request then finds acknowledged writes just as a strict one does:

- With R + W > N, a get sees every acknowledged put.
- With 2W > N, a plain delete removes every acknowledged put. A plain put replaces it, unless the older value has a later timestamp
  (*LIMITS*).

More generally, *a pause of any process or disk that is shorter than the patience changes no result*. It changes no exit code, resets
no watch, loses no lock and raises no alarm. The exceptions are a timeout or ttl that ends during the pause, and a bounded queue that
fills up. A patience above one second does not extend this to longer pauses of a whole daemon, because gossip reports those.

This also holds for a cp key that several coordinators write. If a round gets no answer, the coordinator asks the replicas whether the key's value
descends from that round, also in the client's next try. The client uses the late answers to its earlier tries, so several pauses in a row
change nothing either. Each kv-node remembers at least the last 32,768 rounds that began with a prepare, until it restarts.

kv reports when a fallback has counted. The reply to a put has the field _hints_, and the reply to a get has the field _fallbacks_
(*kv-protocol*(7)). The metric *kv\_coordinator\_fallback\_answers\_total* counts the puts and gets whose quorum needed a fallback:
see *kv-metrics | grep fallback\_answers*. Scans are not counted, and commands do not show it for a single request.

# CHOOSING R AND W

The table is for N = 3. Gets are *fresh* if a get that begins after a put was acknowledged sees that put or a newer write. They are
*monotonic* if a get never returns something older than a get that ended before it. In an lww keyspace, the timestamps decide what is
newer. The columns *puts* and *gets* say how many of the three replicas may be down while those requests still succeed.

[[ *W*
:[ *R*
:[ *quorums*
:[ *fresh*
:[ *monotonic*
:[ *puts*
:[ *gets*
|  2
:  2
:  strict
:  yes
:  yes
:  1
:  1
|  3
:  1
:  strict
:  yes
:  no (history 3)
:  0
:  2
|  1
:  3
:  strict
:  yes
:  yes
:  2
:  0
|  1
:  1
:  strict
:  no (history 1)
:  no
:  2
:  2
|  2
:  2
:  sloppy
:  yes, unless a fallback counted for the get or the put
:  no
:  3
:  2
|  3
:  1
:  sloppy
:  yes, unless a fallback counted for the get or the put
:  no
:  3
:  2
|  1
:  3
:  sloppy
:  yes, unless a fallback counted for the get or the put
:  no
:  3
:  2
|  1
:  1
:  sloppy
:  no
:  no
:  3
:  2

With strict quorums and any N, gets are fresh if R + W > N, and monotonic if 2R > N. With sloppy quorums, gets are fresh if R + W > N,
under the conditions in *What a sloppy quorum promises*. A sloppy get answers before it repairs the replicas. So one get may see a put
that has not been acknowledged, and the next may miss it.

A put with W = 1 is on only one disk when it is acknowledged. If that disk is lost at once, the put is lost with it.

The sloppy rows assume that the cluster has more than N members, and that enough of them are up. Three members with N = 3 have no
fallbacks, so there a sloppy quorum survives the same failures as a strict one.

If all replicas of a key are down, a sloppy get can ask only fallbacks. It finds what was put since the replicas went down. A key that
the fallbacks do not have is reported as *unavailable*, not as missing. A refilling replica cannot show that a key is missing either, so
the get asks the other replicas, whatever R is. If all of them are refilling, a sloppy get accepts their answers (*WHEN DATA IS LOST*).

## Several data centres

A request or a keyspace can ask for quorums by data centre. Only the key's own replicas count for these, never fallbacks.

*local-quorum*
	The request waits for a majority of the replicas in the coordinator's data centre. A get with *--r local-quorum* sees all puts
	that were made with *--w each-quorum*, and all that the same data centre made with *--w local-quorum*. It may miss the newest puts
	of other data centres while they are in transit.

*each-quorum*
	The request waits for a majority of the replicas in every data centre. A get or scan with *--r each-quorum* sees all puts that
	were made with *--w local-quorum* in any data centre. While one data centre has no majority, the request is *unavailable*, and the
	message names that data centre.

A data centre that is cut off from the voters still serves local-quorum requests of a sloppy keyspace, even if its members restart.
Restarted members serve strict and cp requests only after the voters have confirmed their starts (*WHEN DATA IS LOST*).

# HISTORIES

Each history shows a promise that kv does not make. A, B and C are a key's replicas, D and E are its fallbacks, and X and Y are
coordinators. Time runs downwards.

*1. With R + W <= N, a get can miss an acknowledged put.* Here W = 1 and R = 1, and all members are up.

```
client 1    put k=new through X     A stores it: acknowledged
client 2    get k     through Y     reads B, which lacks the put so far: old
```

*2. With sloppy quorums, R + W > N does not help across a network partition.* Here W = 2 and R = 2. X can reach only D and E, and has
given up the replicas. Y can reach A, B and C.

```
client 1    put k=new through X     hints at D and E count: acknowledged
client 2    get k     through Y     reads A and B: old
            the network recovers; D and E hand off their hints
client 2    get k     through Y     new
```

A get through X would have returned _new_ during the partition. With strict quorums, the put would have been *unavailable*.

*3. With 2R <= N, reads can go backwards.* Here W = 3 and R = 1, with strict quorums.

```
client 1    put k=new through X     A has stored it, B and C not yet
client 2    get k     through Y     reads A: new
client 2    get k     through Y     reads B: old
client 1                            B and C have stored it: acknowledged
```

With R = 2, the first get would have found that A and B differ, and would have stored _new_ at B before it answered.

*4. An ap keyspace has no compare-and-set.* Here R = W = 2, with strict quorums. Both clients read 1, and both write 0.

```
client 1    get stock               1, context c
client 2    get stock               1, context c
client 1    put stock=0, context c  acknowledged
client 2    put stock=0, context c  acknowledged: neither replaces the other
client 1    get stock               two equal siblings, shown as one
```

The clients have sold two tickets, although only one was in stock. No choice of R and W prevents that, but a cp keyspace does
(*LINEARIZABLE KEYS*).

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

If the put carries the context of the get, both values stay as siblings until a client merges them:

```
$ kv-get cart --context-to ctx
$ kv-put cart --context ctx < new
```

*7. A sloppy put that is applied again can bring back a deleted value.* Here W = 2 and R = 1. This history needs a replica that fails
while the put is in progress, and stays silent until it is given up.

```
client 1    put k=v through X       A stores v; B and C are paused
client 2    get k                   reads A: v
client 2    del k, W = 1            A stores the tombstone, and then stops
            B and C resume          X asks for the put: B and C lack it
client 1                            X gives A up, and applies the put again
client 1                            B and C store it: acknowledged
client 2    get k                   v
```

A strict put would have ended as *unknown* (exit 4), and would not have been applied again.

# SIBLINGS

Siblings are values of one key whose writers did not know of each other. An lww keyspace has none.

If a key has siblings, *kv-get* prints no value, reports the conflict, and exits with 5. With *--siblings* it prints them all as JSON
Lines. Siblings with the same bytes are shown as one. If a put and a delete are concurrent, the put wins, and the tombstone is not shown.
To resolve siblings, put the merged value with the context of the get that returned them:

```
$ kv-get cart --siblings --context-to ctx >all && ./merge <all >new && kv-put cart --context ctx <new
```

A put is refused (exit 2) if it would leave more than 100 siblings, or more than 4 MiB of them. This limit never blocks repair, hinted
handoff or other merges between replicas.

kv detects concurrent writes with dotted version vectors. One replica *mints* each put: it gives the put a *dot*, which consists of that
replica's identity and a counter. A coordinator never mints. Each record has a *version vector* of all the dots that it has seen.
*kv-explain*(1) shows the dots of a key.

# LINEARIZABLE KEYS

In a keyspace that was created with *--kind cp*, a majority of a key's replicas agrees on every change. A key has one value, and there are
no siblings, hints, R or W. Each get, put and delete takes effect at one moment between its start and its end, and all clients see the same
order. Without a majority the key is *unavailable*; it is never stale.

*Conditions.* *kv-put* and *kv-del* accept *--if-absent*, *--if-present* and *--if-context* _FILE_, and exit with 5 if the condition is not
met. *kv-update*(1) reads a value, passes it through a filter, and stores the result only if the key has not changed in the meantime.

*Unknown outcomes.* As in other keyspaces, exit 4 means that the change may have been made. It becomes visible later or never, and it is
never applied twice.

*Several keys.* Only a transaction changes or reads several keys in one step (*TRANSACTIONS*). A scan reads each key from a
majority. It misses nothing that was acknowledged before it began, and it may show a change that the replicas are still agreeing on.

*Expiry.* A value with *--ttl* is gone for all clients once one coordinator finds that it has expired by the cluster's time (*TIME*).

*Lost replicas.* A replica that has lost its data is refilled with what a majority holds. It counts again after a change of the cluster map,
which the members make automatically. If a majority of a key's replicas is lost at once, the key is unavailable until an admin runs
*kv-member accept-loss*. The remaining replicas then count, and acknowledged changes may be missing. The replica of a dead member counts
as lost. If a majority is dead, *kv-member dead* has already shown that loss to the admin, and the remaining replicas count.

## Examples

*A counter.* Any number of clients can run this command at once. Every increment that exits with 0 is counted.

```
$ kv-update hits --with 'read -r n; echo $((n + 1))'
```

*A lock.* *kv-lock*(1) renews its lock while the command runs, and stops the command before the lock can expire. If the holder's machine is
paused for longer than the ttl, the holder can still overlap with the next one. A resource can detect that by the lock's fence.

```
$ kv-lock --keyspace locks report -- ./make-report
```

*A queue.* Each job runs once, however many workers there are. If a worker dies, its job stays claimed until the claim expires. The claim
also outlives a finished job, so give each job a unique name.

```
$ kv-scan --keys --prefix job: | while read -r job; do
      kv-put --if-absent --ttl 1h --value "$HOSTNAME" "taken:$job" || continue
      ./run "$job" </dev/null && kv-del "$job"
  done
```

# TRANSACTIONS

In a cp keyspace with *--transactions*, *kv-txn*(1) changes several keys together, and *kv-get --snapshot* reads several together. These requests,
and the keyspace's gets, puts and deletes, are *strictly serializable*: each takes effect at one moment between its start and its reply. That
covers the keys that a transaction only reads or compares. It holds through crashes, pauses, network cuts and moves, and does not depend on clocks.

A transaction needs a majority of the replicas of each of its keys. After exit 4, all of its changes take effect, possibly later, or none does. kv never
repeats it. An application can repeat it safely if it has a condition that fails the second time.

*Locks.* A transaction locks its keys with _intents_ for a few round trips, and other requests for those keys wait. If its coordinator dies or
pauses, they wait until the transaction is as old as _coordinator.patience_ (one second, plus a third of a second for each MiB of the transaction, and 2 ms for each key beyond 128), and then abort or complete it.
A transaction that was aborted in this way is retried by its coordinator with twice the patience. *kv-repair*(8) settles the intents that no request
meets. A lock is not a change: it leaves the key's context as it is. A locked value does not expire until the lock is gone. A transaction or snapshot still sees
either all or none of the values that expire at the same moment, as far as the members' clocks agree.

The guarantee has these limits:

- A transaction has the keys of one keyspace, and must name them all. It cannot lock a range.
- A scan or dump is not a snapshot, and can have some changes of a concurrent transaction without the others. It has every
  transaction that was acknowledged before it began, and never an intent. *kv-backup*(1) keeps each transaction whole.
- A watch reports each key separately.
- An intent can be settled only while the transaction's _primary_ key, the smallest that it writes, is available. If that key loses its majority during the
  transaction, the other keys are unavailable, too. If another key loses it after the commit, the primary serves gets and puts, but no further transaction.
  *kv-dump --r 1* then ignores the intents, with a warning, and may have a part of the transaction.
- While the time is disputed, an intent cannot be settled if the old or new value has an expiry time.
- Losing a majority of a key's replicas (*kv-member accept-loss*) can leave a part of a transaction.

# TIME

Timestamps and expiry use the *cluster's time*, which is the median of the members' clocks. One wrong clock among three or more therefore
loses no write, hides no key and frees no lock early. A member that hears too few clocks keeps its last agreed offset. In a cluster of one or
two members, a member that has no agreed offset uses its host's clock. *kv-status*(1) reports a clock that differs from the others.

In an lww keyspace, the write with the highest timestamp wins. A replica gives a new write a later timestamp than that of the value which it
holds. It does so even if that timestamp lies in the future, so the key stays writable.

## Disputed time

After its start, a member of a cluster of three or more trusts no clock until a second one agrees with it. Dead members do not count towards
the three. The member's time is *disputed* while it hears no other member, or only one whose clock differs from its own, as can happen after a
power cut. Nothing expires at that member, so a get in an ap keyspace may return a value whose ttl has passed. These requests exit with 3:

- puts with a ttl, including the keyspace's default ttl;
- puts and deletes in lww keyspaces;
- requests for a cp key whose value has a ttl, such as a lock.

All other requests are served. The dispute ends when two clocks agree, when the member hears two other clocks and can take the median, or when
another member reports the agreed time. *kv-status*(1) reports a dispute. To end it, start more members or correct the wrong clock.

# DELETES AND EXPIRY

A delete stores a *tombstone*, so that replicas which missed the delete learn of it. A value with *--ttl* becomes a tombstone at an instant that
the minting replica sets.

A plain delete removes every value that the replicas report before it is acknowledged, whatever their timestamps are. A plain put replaces what
the minting replica holds, and those values at other replicas that have older timestamps.

With 2W > N, a plain delete removes every acknowledged put, also when replicas are slow. With sloppy quorums there is an exception after replicas
were given up. A plain delete or put can miss a value if it counts a fallback itself, or if a hint that counted for that value has not been
handed off yet. The missed value then stays. If a delete must remove every earlier put even during such an outage, make all writes strict.

## Purges

A *purge* removes tombstones and expired values from the disks. It waits until all replicas have the same record, and until no older value can
come back from a hint, a repair or a member that was away. There is no grace period, so a purge does not depend on how long a member was away.

- A keyspace's dead records in a partition are purged in about half a minute once they are an eighth of its records there, and at least 16, or an eighth
  of its bytes, and at least 64 KiB. If the disk is full, or the keyspace has used three quarters of its size limit, 1 % of its bytes is enough. Fewer
  wait for up to a day, or for *kv-repair-now --reclaim*. An expired value counts as dead after at most a further eighth of its ttl.
- The value of a deleted key needs no purge. An expired value keeps its bytes until it is purged, or replaced by a tombstone. In a cp keyspace a
  round does that before the purge.
- Files shrink once a fifth of their bytes is garbage, also while clients write (*kv-node*(8), *DISK SPACE*).
- After a restart, a kv-node counts its records again. It begins after half a minute, and reads for a fifth of the time. Until it has read a
  partition, the records from before the restart make no purge due there.
- A replica that missed a purge, because its directory was rolled back, serves nothing. It is dropped and refilled once another member has a whole
  replica. Until then it is kept.

A member that is down holds up a part of the purges until it returns or is declared dead (*kv-member*(1)). It may have an old value that a tombstone must
still replace, or hints with acknowledged writes, which would be refused after a purge. *kv-status*(1) names it once a purge is due. In each partition, what
goes on depends on the member's role there:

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

A partition has up to four fallbacks, so with N = 3 each of up to seven members has a role in every partition. A tombstone takes its key and about 50 bytes.
A member with hints that it cannot deliver counts as in the second row, and a replica that refills as in the third. The first two columns need
version 0.5.0 on all members. With older ones, only the first row holds.

A key's context gains an entry with each crash or move of a member that mints for it. Within a day, a purge trims a context of more than 32 entries
to those that its values need. The purge skips a key that was written in the last five seconds, so a key that is written constantly keeps its entries.
Contexts that clients hold stay valid.

# SCANS

A page of a scan reads R replicas of every key in it, as a get does. With R + W > N, a strict scan shows every put that was acknowledged before the
page was requested. A scan repairs nothing, and it is not a snapshot: it may or may not show keys that are put while it runs.

The same holds for an unordered scan, and for a scan within a key group. Key groups (*kv-keyspace*(1)) change only where keys are stored. A scan
within one group needs only the replicas of its partition, so it also succeeds while other partitions are unavailable.

# WATCHES

Once writes to a key stop and its replicas agree, the last line that *kv-watch*(1) has printed about the key is its current state. The watch may skip
intermediate states and repeat a line, and there is no order between keys. In a cp keyspace, it never shows an older state of a key after a newer one.

# WHEN DATA IS LOST

An acknowledged put survives the loss of any W - 1 of the disks that held it. To replace a disk, stop the member, empty its directory and start it.
Run *kv-wait --settled* before you replace the next one.

## Empty and old directories

The voters record each start of a kv-node, and confirm that its directory continues the last recorded start. A kv-node that writes renews its start
every few seconds and when it stops, so the voters also detect a copy of the directory that was made while it ran.

Until a majority of the voters has confirmed its start, a member counts for no strict or cp request. That wait has no time limit, but sloppy requests
can use the member after three seconds. *kv-can-stop*(1) therefore refuses to stop a member if the voters would lose their majority. With fewer than
three voters none can be spared, and it only warns. If the voters are lost, *kv-member vouch* replaces their verdict, and *kv-recover*(1) replaces the
voters.

A directory that was wiped, restored or mounted late is *behind*. Its replicas refill from the other members before they count again. This applies to
all of the member's replicas in the current cluster map, including those that it has gained since the directory was copied.

## Known losses

A refill needs a whole replica as its source. It does not end if every replica of a partition has lost data, which with N = 1 is the only one. Nor
does it end if a write quorum has lost data: a majority of the replicas in a cp keyspace, or W replicas in a strict keyspace (with
_local-quorum_, a majority in any one data centre). A replica counts as lost
until its refill has ended, and also if its member is dead. Agreeing to *kv-member dead* does not accept the later loss of another disk.

Until an admin runs *kv-member accept-loss*, such a partition behaves as follows:

- Strict and cp requests fail, and so does *kv-dump*(1) without *--sloppy*.
- Sloppy requests use the data that is left, and scans print a warning.
- *kv-status*(1) names the partition and its keyspaces.

If one replica is still whole, sloppy keyspaces in the same partition do not have to wait for the admin. They can be read and dumped as usual once
the other replicas have caught up.

## Damaged blocks

A damaged block makes only its own keys unreadable, and only at that member. The member fetches them again from another replica. If no replica can
read them, requests for them fail until *kv-member accept-loss* gives them up.

# WHICH PROCESS IS A MEMBER

An answer counts only for the member that gave it. If a member's address leads to another member, that one refuses the request, and the intended member
counts as unreachable.

A daemon is *displaced* if another process answers as its member at the address in the cluster map. If the daemon's kv.toml has another address, or
the host name resolves to another machine, the daemon is also displaced until the map's address has led to the daemon itself. A displaced daemon serves
no data and casts no vote. So a clone of a member that is started elsewhere cannot change the original cluster.

A member that was declared dead counts towards no quorum at any coordinator that has the new map. Its own daemons stop serving when they receive that map.

# LIMITS

kv cannot detect or prevent the following cases. Each entry says what can go wrong, and how to avoid it.

## Old directories

kv detects a restored or emptied directory by the voters' record of its starts. If it misses one, the member counts although it lacks acknowledged
writes, and strict or cp gets may return old values. To be safe, start a member with an empty directory instead of a snapshot.

- kv cannot detect a kv-node snapshot, or deleted log files, if only the writes of the last two seconds before a crash are missing.
  In a cluster of more than 20 members, that time is a tenth of a second for each member.
- kv cannot detect a snapshot of a kv-gossip's directory that was taken after that daemon's last start.
- kv detects an old directory only when the member can reach a voter that recorded a later start.
- kv cannot detect an old directory if all those voters were rolled back with it. A cluster of one or two members has only one voter.

## Lost replicas

- In a sloppy keyspace, kv reports no loss while one replica is whole, even if W others have lost their data. Puts that only those
  replicas had are gone. Replace one disk at a time, and run *kv-wait --settled* in between.
- *kv-member accept-loss* and *kv-member vouch* override kv's checks. After them, acknowledged writes may be missing. An accepted loss covers only what
  the command has shown. A disk that is lost afterwards must be accepted separately.
  The same holds after *kv-recover*(1), if its plan lists losses.

## Clones and dead members

- A clone of a member acts as the original if the member's address leads to the clone, as it may in another container.
  Do not let a clone reach the other members.
- A member that is cut off from all others does not learn that it was declared dead. Its own coordinator still serves gets with
  R = 1 and puts with W = 1, and those puts are lost. After a restart it serves only sloppy requests. Switch the machine off before
  you declare it dead.
- Members that *kv-recover --lost* has left out do not learn of the recovery. If they run, they may serve clients as the old cluster, and
  those writes never reach the recovered one. Keep them switched off.

## Concurrent writes in ap keyspaces

- A plain delete may remove a concurrent put. Use *kv-del --context* to keep such puts. That does not help in an lww keyspace.
- A plain put may fail to replace an older value that has a later timestamp. That value stays as a sibling, or wins in an
  lww keyspace. A put with a context replaces every value that its get has seen.
- After you alter R, W or strictness, gets may miss earlier puts until *kv-wait --settled* returns.

## Clocks

- If the clocks of two members are wrong, values can expire early or late. In a cluster of one or two members, one wrong clock is enough.
  Correct a clock as soon as *kv-status*(1) reports it.
- The members' times may differ by about half a second, so a value can expire that much early. *kv-lock*(1) allows for that.

## Older versions

Upgrade all members and commands to remove these limits.

- With members before version 0.4.0, a short pause can make *kv-status --check* say _degraded_, and can end a put as *unknown* if several
  coordinators write its cp key.
- A coordinator before version 0.4.0 has no patience setting, and counts a fallback as soon as a replica is late. A member before that version
  uses its own clock after its start, until it hears from another member.
- A member before version 0.3.0 always uses its own clock, and so does a newer member that hears only such members after its start. The older
  member does not detect a wrong address, or that it is a clone or was declared dead.
- A *kv-member* before version 0.3.0 checks a change only before it asks for confirmation, so two admins can make changes that are unsafe together.
- Members that are downgraded below version 0.3.0 while a keyspace has key groups cannot read newer cluster maps. If they stopped in the seconds in
  which that keyspace was created, they start and serve by their last map, even keyspaces that were dropped since. *kv-status* names them.

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-put*(1), *kv-keyspace*(1), *kv-explain*(1)

Giuseppe DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", 2007. Nuno
Preguiça et al., "Dotted Version Vectors: Logical Clocks for Optimistic Replication", 2010. Denis
Rystsov, "CASPaxos: Replicated State Machines without logs", 2018.
