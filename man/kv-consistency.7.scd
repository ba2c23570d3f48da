kv-consistency(7)

# NAME

kv-consistency - what each kind of keyspace promises

# DESCRIPTION

Each key has N replicas. A put is acknowledged when W of them have synced it to disk, and a get reads R. The table assumes the
defaults, N = 3 and R = W = 2. A replica that is cut off or silent for a second counts as down. *kv*(7) defines the terms.

[[ *Promise*
:[ *sloppy (default)*
:[ *strict*
:[ *cp*
|  An acknowledged put is on two disks
:  yes
:  yes
:  yes
|  A get or scan sees every acknowledged put, and a deleted key stays deleted
:  unless two replicas were down
:  yes
:  yes
|  A get never returns older data than an earlier get
:  no
:  yes
:  yes
|  A backup that exits 0 has every acknowledged write
:  yes
:  yes
:  yes
|  With one replica down or full, requests
:  succeed
:  succeed
:  succeed
|  With two replicas down, requests
:  use fallbacks
:  fail
:  fail
|  With two replicas full, or one full and one down, puts
:  fail
:  fail
:  fail
|  Two concurrent puts
:  become siblings
:  become siblings
:  are ordered
|  Compare-and-set, locks and transactions
:  no
:  no
:  yes

Sloppy and strict keyspaces are both of the kind *ap* (*kv-keyspace*(1)). With *--lww*, they have no siblings: the put with the
higher timestamp wins, and the other is discarded although it was acknowledged. The promise for backups does not cover
*kv-backup --r* or *--sloppy*.

# EVERY KEYSPACE

*Failed and unknown writes*
	For a write of one key, exit 3 (*unavailable*) means that nothing was stored. Exit 4 (*unknown*) means that the write may have been stored, and may
	become visible later.

*Safe to retry*
	A put remains one write when the client library or a coordinator retries it. If kv cannot find out whether an earlier attempt
	was stored, a strict put ends as *unknown*, but a sloppy put is applied again. That can bring back a value that was deleted
	meanwhile, and in an lww keyspace it can replace a newer put.

	In an ap keyspace, an attempt that arrives after its deadline is refused. A slow link can extend that deadline by 50 seconds
	(*kv-network*(7), *SLOW LINKS*).

*Corruption is detected*
	Damage never appears as an old value or a missing key. If too few intact replicas are left, the command exits 6.

*Convergence*
	Once writes stop and the members can reach each other, all replicas become equal.

# SLOPPY AND STRICT

With *strict* quorums (*--strict*, for a keyspace or a request), only the key's own replicas count. A strict get can miss a sloppy
put whose hints have not been handed off, so make the writes strict too.

With *sloppy* quorums, a fallback keeps the writes for a replica that is down as hints, and serves them to gets. Only a cluster of
more than N members has fallbacks. A hint counts towards W only if fewer than W of the key's replicas answer reads. Until such
hints are handed off, a get may return an old value, and a delete may miss a value, which then stays. In this example, the network
is split, and A, B and C are the replicas:

```
client 1    put k=new    reaches only fallbacks: acknowledged
client 2    get k        reads A and B: old
            the network recovers, and the hints are handed off
client 2    get k        new
```

A replica with a full disk, a failed log or a stalled disk still answers reads, so a hint never counts in its place. If that leaves
too few replicas, a put fails with exit 3, or with exit 4 if a replica may have stored it. The error names the full disks, which
still accept deletes.

## Slow replicas

A coordinator treats a replica as down if it is stopping, or has been silent for the replica timeout. That is _coordinator.patience_ in
*kv.toml*(5), one second by default; raise it for slow disks and networks. Only then, or while the replica is refilling or its start is
unconfirmed, can a fallback count in its place. A replica that answers other requests is not treated as down, however slow it is for
one. A put waits for the replica that mints it, even a slow one, and a strict put ends as *unknown* if that replica goes down.

*A pause of any process or disk that is shorter than the replica timeout changes no result*, unless a request's timeout or a ttl ends
during the pause, or a queue fills up. A replica timeout above one second does not cover longer pauses of a whole daemon, because gossip
reports those. While a member fails, or is marked as slow or as recovered (*kv-network*(7)), concurrent unconditional puts may become
siblings.

# CHOOSING R AND W

Gets are *fresh* if they see every put that was acknowledged before they began. That needs R + W > N. They are *monotonic* if none
returns older data than a get that ended before it began. That needs strict quorums and 2R > N. A delete removes every
acknowledged put if 2W > N. With sloppy quorums, all of this holds only for a request that counts no fallback, and after the
hints that counted for earlier writes have been handed off.

For strict quorums and N = 3, that gives:

```
W  R  fresh  monotonic  replicas that may be down
2  2  yes    yes        1
3  1  yes    no         0 for puts, 2 for gets
1  3  yes    yes        2 for puts, 0 for gets
1  1  no     no         2
```

If all replicas of a key are down and the fallbacks lack it, a sloppy get is *unavailable*; it does not report a missing key. If
all are refilling, it accepts their answers.

## Several data centres

Quorums by data centre never count fallbacks.

*local-quorum*
	The request needs a majority of the replicas in the coordinator's data centre. Such a get sees all each-quorum puts, and the
	local-quorum puts of its own data centre. In a data centre without replicas, the request is refused (exit 2); that includes
	scans, counts, watches and prefix deletes.

*each-quorum*
	The request needs a majority in every data centre. Such a get or scan sees the local-quorum puts of all data centres.

A data centre that is cut off from the voters still serves local-quorum gets and puts of a sloppy keyspace, even if its members
restart. After such a restart, its scans exit 3.

A data centre that loses its last replica of a key refuses local-quorum writes from the start of that step, and then also reads
(exit 2). It also refuses such writes while its only replica moves in or out.

## Changing N

When *kv-keyspace alter* changes N, an R or W that was a majority remains one. If R + W was greater than N, it remains greater,
and gets stay fresh at every step.

While N rises, R and W may be higher than their final values, and a lower R or W may take effect only after the last step. Until a new
replica is filled, fewer than W members may hold a write, and a partition may be unavailable while the member that it is copied from is
down. Quorums by data centre are exempt from that.

While N falls, writes and all requests of a cp keyspace tolerate only as many failures as with the next lower N.

## Changing R, W and strictness

A get still sees every earlier put that both the old and the new settings promise it. Stronger settings cover earlier writes once
the change has stopped being pending (*kv-keyspace*(1), *CHANGING THE QUORUMS*).

# SIBLINGS

In an ap keyspace, a put with a context replaces exactly the values that its get has seen. Concurrent puts both stay, as siblings.
Siblings with the same bytes are shown as one, and a put wins over a concurrent delete. There is no compare-and-set, whatever R and
W are, so two clients can both read a stock of 1, and both sell the last ticket.

An unconditional (*plain*) put or delete, which has no context, replaces whatever it finds, including values that its writer has not read.

If a key has siblings, *kv-get* exits 5. To resolve them, use *kv-merge*(1), or put the merged value with the context of
*kv-get --siblings*.

A put is refused (exit 2) if it would leave more than 100 siblings, or more than 4 MiB of them. Equal values count, although a get
shows them as one; deleted and expired ones do not. Repair and *kv-restore*(1) may exceed it.

# LINEARIZABLE KEYS

In a cp keyspace, a majority of a key's replicas agrees on every change. Each get, put and delete takes effect at one moment
between its start and its end, and all clients see the same order. Without a majority the key is *unavailable*; it is never stale.
After exit 4, the change becomes visible later or never, and is never applied twice. A value with a ttl is gone for all clients
once one has found it expired.

*kv-put* and *kv-del* accept conditions such as *--if-absent*. *kv-update*(1) builds atomic updates on them, and *kv-lock*(1)
builds locks, whose holders can overlap if one is paused past its ttl.

In this queue, each job runs once. A claim stays until it expires, even if its worker has died or finished, so give each job a
unique name.

```
$ kv-scan --keys --prefix job: | while read -r job; do
      kv-put --if-absent --ttl 1h --value "$HOSTNAME" "taken:$job" || continue
      ./run "$job" </dev/null && kv-del "$job"
  done
```

# TRANSACTIONS

In a cp keyspace, *kv-txn*(1) changes several keys together, and *kv-get --snapshot* reads several together.
These requests, and the keyspace's gets, puts and deletes, are *strictly serializable*: each takes effect at one moment between
its start and its reply. That covers keys that are only read or compared, and does not depend on clocks.

A transaction needs a majority of the replicas of each key. After exit 4, all of its changes take effect, possibly later, or none
does. kv never repeats it; an application safely can, if a condition would fail the second time.

Other requests wait while a transaction has locked their keys. If its coordinator dies, they complete or abort it after the
replica timeout, or later if it is large. A locked value does not expire, and a transaction sees all or none of the values that expire at
the same moment, as far as the members' clocks agree.

The guarantee has these limits:

- A transaction covers one keyspace, and must name all its keys. It cannot lock a range.
- A scan may show a part of a concurrent transaction, and a watch reports each key separately. *kv-backup*(1) and *kv-dump*(1) keep
  each transaction atomic.
- A transaction exits 3 if the disks lack the space to finish or undo it (*FULL DISK* in *kv-node*(8)).
- If one of its keys loses its majority during a transaction, the other keys can be unavailable too, even after it was acknowledged.
  If that happens a moment later, only the smallest key that it has written accepts no further transaction. Both last until the
  majority is back. *kv-dump --r 1* then warns, and may show a part of the transaction, or none of it.
- Losing a majority of a key's replicas for good can leave a part of a transaction. It can also undo, at all of its keys, one that was
  acknowledged just before.

# SCANS, BACKUPS AND WATCHES

A scan reads R replicas of each key, and is as fresh as a get. It repairs nothing, and is not a snapshot: it may or may not show
concurrent writes. A cp scan may show a change that is still being agreed on.

A snapshot of a range (*kv-scan --snapshot*) is strictly serializable with all other requests to its cp keyspace. It has exactly the
keys and values that the range had at one moment during the command, or it fails.

Backups and dumps also read the hints, and do not depend on R (*kv-backup*(1)). *kv-watch*(1) states what a watch promises.

# TIME

Timestamps and expiry use the *cluster's time*, the median of the members' clocks. One wrong clock among three or more therefore
loses no write, hides no key and frees no lock early. In an lww keyspace, a key stays writable even if its timestamp is in the
future.

## Disputed time

In a cluster of three or more, a member's time is *disputed* after its start, until other members' clocks confirm or outvote it.
Nothing expires there meanwhile. Only these requests fail, with exit 3:

- gets and scans, in any keyspace, that meet a value which has expired by that member's own clock (a running watch warns and retries);
- puts of a value that expires, also by the keyspace's default ttl;
- puts and deletes in lww keyspaces;
- requests for a cp key whose value has a ttl, or gets one from an unfinished transaction.

*kv-status*(1) reports a dispute, and names the recipe that ends it.

# DELETES AND EXPIRY

A delete stores a tombstone, which takes its key and about 50 bytes. An expired value keeps its bytes until it is purged. In a hint,
it loses them within seconds.

## Purges

A purge removes tombstones and expired values from the disks, once no older value can come back. There is no grace period, so a
member may be away for any length of time.

Purges run by themselves: soon if there is much to free, and otherwise within a day. *kv-repair-now --reclaim* starts one at once, and
*kv-node*(8), *DISK SPACE*, says when files shrink.

Tombstones stay while a replica is down, is refilling or has a bad link, and so do the records that a full disk has missed. Expired
values are still freed if a majority of the replicas runs. In ap keyspaces, tombstones also stay while a fallback or a leaving member is
down, or hints cannot be delivered. *kv-status*(1) names the member, which must return or be declared dead. With N = 3 and up to seven
members, each member is a replica or a fallback of every partition.

# WHEN DATA IS LOST

An acknowledged put survives the loss of any W - 1 of the disks that held it. Replace one disk at a time, and run
*kv-wait --settled* after each.

## Empty and old directories

The voters record each start of a kv-node, and so detect a directory that was wiped, restored or mounted late. That member's
replicas then refill before they count again (*kv-node*(8), *STARTS AND REFILLS*).

Until a majority of the voters has confirmed its start, a member is not eligible for strict or cp quorums. Sloppy requests can use it
after three seconds. If the voters are lost, see *RECOVERY* in *kv-member*(1).

## Known losses

A refill does not end if all replicas of a partition have lost data, or if a write quorum has. A write quorum is a majority in a cp
keyspace, and W replicas in a strict keyspace (with _local-quorum_, a majority in any one data centre). A replica counts as lost
until its refill has ended, or if its member is dead. Until an admin runs *kv-member accept-loss*:

- Strict reads and cp requests fail, and no dump or backup is complete.
- Sloppy requests use the data that is left, and scans print a warning.
- *kv-status*(1) names the partition and its keyspaces.

A sloppy keyspace has a known loss if the lost replicas are both a write quorum and a majority.
With _local-quorum_, they must be a majority in one data centre, and at least two. With W = 1, the
replacement of one disk is therefore not a known loss. As long as one replica is intact, requests and refills continue, but the cluster
map records the loss. *kv-status*(1) then reports _data-lost_, the cluster does not settle, and no dump or backup of that keyspace is
complete (exit 3). That lasts until you run *kv-member accept-loss*, or empty or drop the keyspace.

If several dead members alone make up such a loss, in a keyspace of any kind with a W above 1, *kv-member dead* says so in its plan, and
records the loss in the same way. The replicas are then rebuilt from those that are left, and requests may return old values.

If no replica can read the keys of a damaged block, requests for them fail until *kv-member accept-loss* gives them up.

If a member has run without its volume, the volume counts as old when it returns, even if it has the only data. Stop the member,
mount the volume, start the member, and run *kv-member accept-loss*, which adopts the old directory where no intact replica is left.
Writes that only the temporary directory had are lost, so keys may have old values or return after a delete. Damaged blocks of
other replicas need a second *accept-loss*.

# LIMITS

kv cannot detect or prevent the following.

## Old directories

A member with an undetected old directory lacks acknowledged writes, so even strict or cp gets may return old values. To be safe,
start a member with an empty directory instead of a snapshot. kv cannot detect these cases:

- A kv-node snapshot, or a directory with deleted log files, lacks only the writes of the last two seconds before a crash. Beyond
  20 members, that time is a tenth of a second per member.
- A snapshot of a kv-gossip's directory was taken after that daemon's last start.
- The member cannot reach a voter that recorded a later start, or all those voters were rolled back with it. A cluster of one or
  two members has only one voter.

## Lost replicas

- In a sloppy keyspace whose W is below a majority, such as 1, kv reports no loss unless a majority of the replicas is lost. Puts that
  only the lost replicas had are gone.
- A backup cannot tell that a fallback has lost hints with its disk.
- A _local-quorum_ put is only as durable as the majority that acknowledged it. If a data centre's majority then grew, because a
  move was cancelled or ended beside a full disk, kv judges losses by the larger one before repair has spread that put.
- Acknowledged writes may be missing after *kv-member accept-loss*, *dead --last-copies* or *vouch*, or after a *kv-recover*(1) whose
  plan lists losses. Accepting covers only the loss that was shown.

## Clones and dead members

- A clone acts as the original if the member's address leads to it, as it may in another container (*kv-gossip*(8), *ADDRESSES*).
  Do not let a clone reach the other members.
- A member that is cut off does not learn that it was declared dead. Its coordinator still serves gets with R = 1 and puts with
  W = 1, and those puts are lost. Switch the machine off before you declare it dead.
- Members that *kv-recover --lost* has left out may still serve clients as the old cluster. Keep them switched off.

## Concurrent writes in ap keyspaces

- An unconditional delete may remove a concurrent put. *kv-del --context* keeps such puts; an lww keyspace refuses it.
- An unconditional put may fail to replace an older value that has a later timestamp. That value stays as a sibling, or wins in an lww
  keyspace.
- A put that ended as *unknown* can survive a later put or delete that missed its replica. A write with *--strict --w all*
  replaces it.
- A member that is cut off keeps its old R until it learns of a change, so its gets may miss puts that had a new, lower W.

## Clocks

- Values can expire early or late if two members' clocks are wrong, or one in a cluster of one or two members. Correct a clock as
  soon as *kv-status*(1) reports it.
- Unless all clocks are equal, the members' times may differ by about half a second. *kv-lock*(1) allows for that.
- If most heartbeats to a member are delayed by over a quarter of a second for five seconds, or just after its start, its time
  falls behind by that delay. Values can then expire that much early or late.
- A get or scan can deliver a value that has expired since the request began. A scan reads ahead, so a slow reader gets old pages.

## Upgrades

These promises need all members, gateways and clients to run this release. _/usr/share/doc/kv/upgrading.md_ says what differs
during an upgrade, and the changelog lists the faults of earlier releases.

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-put*(1), *kv-keyspace*(1), *kv-explain*(1)

Giuseppe DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", 2007. Nuno
Preguiça et al., "Dotted Version Vectors: Logical Clocks for Optimistic Replication", 2010. Denis
Rystsov, "CASPaxos: Replicated State Machines without logs", 2018.
