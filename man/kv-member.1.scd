kv-member(1)

# NAME

kv-member - add, remove and replace members while the cluster serves

# SYNOPSIS

*kv-member* [options] [*list*]++
*kv-member* [options] *add* _N_=_ENDPOINT_++
*kv-member* [options] *remove* _N_++
*kv-member* [options] *replace* _N_=_ENDPOINT_++
*kv-member* [options] *weight* _N_=_W_++
*kv-member* [options] *dead* _N_++
*kv-member* [options] *standby* _N_++
*kv-member* [options] *active* _N_++
*kv-member* [options] *undo* _N_++
*kv-member* [options] *label* _N_… [*dc*=_NAME_] [*rack*=_NAME_] [*host*=_NAME_]++
*kv-member* [options] *endpoint* _N_=_ENDPOINT_++
*kv-member* [options] *pause* | *resume*++
*kv-member* [options] *accept-loss*++
*kv-member* [options] *vouch* _N_++
*kv-member* [options] *plan* _CHANGE_

# DESCRIPTION

Changes who belongs to a cluster. Each change first shows its plan: how many copies of
partitions move, about how many bytes that is and how long it takes, and how many copies each member has before and
after. Only copies that a keyspace uses are counted. It asks whether to go on, and then has the change agreed by the voters. The partitions
move in the background; reads and writes go on. *kv-ring*(1) shows what moves.

Like every command that changes the cluster map, it returns when all daemons of all running members have the change. It waits for a daemon
that answers with an older map, and for a silent one until the others have noticed that it is down. After *--timeout* it names
those daemons on stderr. That does not change the exit status, because the change is made: a member that is down or paused gets it when it
returns. The daemons of a member whose kv-coordinator is down cannot be asked, and are not waited for. The command asks each
coordinator at its endpoint in the map, so it waits for the whole timeout if a firewall keeps it from one.

A large map takes time to cross a slow link, so the voters get *--timeout* and one more millisecond for each partition to agree on it.

The safety checks run again on the cluster map that the change replaces. If another change has made the plan unsafe in the
meantime, nothing is changed (exit 2).

*list* prints a row for each member. It is what the command does without a word.

*add*: a member joins. Its four daemons run, with a *kv.toml*(5) and a number of its own, and it
belongs to no cluster yet. _ENDPOINT_ is that of its kv-gossip. It takes its share of every
other member's partitions.
It may use the addresses of a dead member, but not the number of one that is still listed. It is accepted even if a keyspace still
lacks hosts afterwards: the new member takes over what it can, and dead members keep the remaining slots until more members join.

*remove*: the member hands its partitions to the others. When it has handed on everything, it is
gone from the list, and its daemons can be stopped. It is refused if fewer hosts would stay than a
key has copies.

*replace*: member _N_ leaves, and the one at _ENDPOINT_ joins. _N_ must still run.

*weight*: the member gets _W_ times as many partitions as one of weight 1. With 0 it gets none.
Set the same *weight* in its kv.toml, or *kv-status*(1) reports the difference.

*dead*: the member is off for good. It counts towards no quorum, and its copies are rebuilt from the others. If its daemons
run again, they serve nothing once they have the new map. Make sure that the machine is off: while it is cut off from all
others, it still serves requests with R = 1 or W = 1 through its own coordinator. What only this member had is
lost: puts that were acknowledged by it alone (W = 1), keyspaces with N = 1, and puts whose other copy another member has
lost and still refills, or has refilled but does not count for cp keys yet. The last two must be agreed to by *--last-copies*. A member that is alive is refused, even if only this command reaches it, and so is
one without which no majority of the voters is left. *plan* shows why *dead* would be refused. If W copies of a partition
would then be dead, the plan warns that the latest puts may be lost. The agreement covers only what the plan shows. Until the
member's copies are rebuilt, a disk that is lost later can cost a write quorum, and then needs *accept-loss*.

*standby*: the member hands its partitions to the others, and stays, without any. *active*: it takes its
share. *kv-scale*(1) does both by the load.

*undo*: a member that leaves stays after all, and keeps what it has not handed on yet. To undo an *add*, remove the
member.

*label*: the member stands in another data centre or rack, or on another host. Copies move if they must, so that they
are apart. Change the labels in its *kv.toml*(5), too. A host that has a copy of the same keys is refused: make the
member a *standby* before, and *active* after it. Several members get the same labels in one step. Those of one host must
go to another data centre together, as a host's name counts within its data centre.

*endpoint*: the member has other addresses. Change its *kv.toml*(5) first, and start its daemons again. _ENDPOINT_ is
where its kv-gossip answers now; that tells the other three. Until the change is made, the member's daemons are
displaced and serve no data (*kv-gossip*(8)). The change is refused while another process answers as member _N_ at the old
endpoint, or if a new endpoint belongs to another member that is not dead. A majority of the voters must still be at their
addresses; if more have moved, use *kv-recover*(1).

With encryption *add*, *replace* and *endpoint* need the cluster's key, as a member's kv-gossip lets nobody else in: run
them on a member's host, or name the key's file in *KV_KEY_FILE*.

*pause*: no partition begins to move, and none that moves is filled, until *resume*. Writes still go to both members of
those that move.

# RECOVERY

Both actions override a safety check. They print what is at risk and ask first. *kv-status*(1) says when one is needed.

*accept-loss* applies to partitions in which every copy has lost data, or a write quorum of a cp or strict keyspace has.
The copy of a dead member counts as lost, and so does one that has not finished its refill. Strict and cp
requests to them fail until the loss is accepted. The command lists the partitions and keyspaces, merges what their copies
hold, and waits until the result counts as whole. Keys that all copies lack are given up. It also gives up the keys of damaged
blocks that no copy can read (*kv-node*(8), *DAMAGED DATA*). Every member that holds such a copy
must run and have the voters' verdict on its start, or be declared dead.

The consent covers only the loss that was shown. If another replica of these partitions loses data, or the kv-node of a shown
replica restarts, before the replicas count again, the command fails, and *kv-status*(1) reports the loss that is left to accept.

*accept-loss* also adopts an old directory where no whole replica is left. If a member has run without its volume, the volume counts as old when it returns,
although with N = 1 it has the only data. Stop the member, mount the volume, start the member, and then accept the loss. Writes
that only the temporary directory had are lost, so keys may have old values or return after a delete. If the other replicas have damaged blocks,
those are reported next, and need a second *accept-loss*.

*vouch*: member _N_ counts and votes without the voters' verdict on its start. Use it only if a majority of the voters is lost.
It also restores the vote of a voter whose kv-gossip directory was lost. If the member's directory is not the one that it
last ran with, strict and cp gets may return old values. If an absent voter has a newer cluster map, that voter must never run
again. The command is refused if the member counts already, if a majority of the voters runs, or if another member has a newer
map. An empty directory still has to refill.

Vouching does not replace lost members. Without a majority of the voters the cluster map cannot change, and requests that need
more replicas than are running still fail. To give the cluster new voters, use *kv-recover*(1).

# MIXED VERSIONS

Each member announces what its version supports. A change that some member would misread is refused (exit 2), and the message
names that member. A member that has never reported its version counts as too old; one that is down keeps the version that it
last reported. *dead*, *remove* and *replace* are never refused for the sake of a present member. *add* refuses a new member whose
version would misread the cluster map, and so does *replace* while N rises. While N rises, a voter that was downgraded cannot change
the map: upgrade it again, or the raise may not end.

# HOW A PARTITION MOVES

```
   2          2 holds the copy
   2>4        writes go to both; 4 fetches what it lacks
   2>4        4 has everything: it is read in place of 2
   4          2 drops its copy
```

All steps that are due become one change of the cluster map. All kv-repairs can lead them; the
first that runs does. So a move goes on whoever dies, and waits only while the member that
hands on, or the one that takes over, is away.

A member's own kv-repair fills its new copies and delivers its hints. While that daemon is down, those partitions wait
and the others go on. *--wait* and *kv-status*(1) name the daemon.

# OPTIONS

*--yes*
	Do not ask. Needed where there is no terminal.

*--dry-run*
	Show the plan and change nothing, as *plan* does.

*--wait*
	Return when everything has moved. Every ten seconds stderr tells how many copies are filled, how fast, and how
	much time is left, and which members or kv-repairs that are down it waits for. It also names the causes that waiting cannot
	remove, such as a full disk, as *kv-status*(1) does. It gives no time while the moves are blocked or stall. If all that remains needs more hosts, it says so and exits 0. If it is interrupted, the moves go on.

*--last-copies*
	*dead*: go on although some keys have, or may have, no other copy. They are lost. The plan names their keyspaces,
	and the command accepts the loss in those partitions, as *accept-loss* does.

*--weight* _W_
	With *add* and *replace*: the newcomer has this weight, in place of that in its kv.toml.

*--standby*
	*add*, *replace*: the new member gets no partitions before it is made active.

*--json*
	Print JSON: an array for *list*, else the plan: _epoch_, _change_, _slots_, _slots\_moved_,
	_bytes\_moved_ and _seconds_ (null if not known), _warnings_, _members_ (each with _member_, _slots_,
	_slots\_after_). *accept-loss* prints _partitions_ (each with _placement_ and _partition_), and *vouch* prints _member_.

*--svg*
	*plan*: draw the ring in place of the table, as *kv-ring*(1) does: who owns what, and who is to take
	it over.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	Agreed; with *--wait*, everything has moved that can move.

*1*
	The question was not answered with yes: nothing was changed.

*2*
	Bad usage or settings; there is no such member, or there is one already; the new one belongs
	to a cluster; too few members would stay; a safety or version check has refused the change.

*3*
	No coordinator answered, the new member did not, or no majority of the voters: nothing was
	changed. *accept-loss*, *vouch*: a member that is needed does not answer or is not ready. *accept-loss*: the loss
	has grown since it was shown.

*4*
	No answer in time; the change may have been made. *list* tells. *accept-loss*: the copies are still being merged, or more
	was lost meanwhile. In that case, or if a kv-node restarts before the merge ends, run the command again.

*5*
	With *--wait*, of *remove*, *replace* and *standby*: another change has undone this one meanwhile.

; include exit-denied

*8*
	stdout cannot be written.

# EXAMPLES

A fourth member joins:

```
$ kv-member add 4=ipc:///run/kv/4/gossip --yes --wait
member 4 joins: 48 of 192 copies of partitions move, about 1.2GiB in 3m
MEMBER  COPIES  AFTER
1       64      48
2       64      48
3       64      48
4       0       48
```

Member 3's machine has burnt down; member 4 takes its place:

```
$ kv-member dead 3
$ kv-member add 4=ipc:///run/kv/4/gossip
```

# SEE ALSO

*kv*(7), *kv-consistency*(7), *kv-scale*(1), *kv-can-stop*(1), *kv-ring*(1), *kv-status*(1), *kv-wait*(1), *kv-init*(1),
*kv-recover*(1)
