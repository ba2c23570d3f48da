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

Before a change, kv-member prints a plan: how many replicas (_copies_) move, their estimated size and time, and how many each
member has before and after. It counts only replicas that a keyspace uses. After you confirm, the voters agree on the change, and
the replicas move in the background while reads and writes continue. If another change has made the plan unsafe meanwhile, nothing
is changed (exit 2). The voters get *--timeout* plus a millisecond for each partition.

Like every command that changes the cluster map, kv-member returns when all daemons of all running members have the change. After
*--timeout* it names those that lack it on stderr, and still exits 0, because they get it when they return. It asks each member's
coordinator at its endpoint in the map, so it skips a member whose coordinator is down, and waits for the whole timeout if a
firewall blocks one.

*kv-member* _ACTION_ *--help* summarises one action.

# ACTIONS

*list*
	Prints a row for each member. This is the default.

*add* _N_=_ENDPOINT_
	Adds a member, which takes its share of replicas from the others. Its four daemons must be running with their own
	*kv.toml*(5), and must not belong to a cluster. _ENDPOINT_ is that of its kv-gossip. It may use the addresses of a dead
	member, but not the number of one that is still listed.

	If a keyspace still lacks hosts afterwards, the new member takes over what it can, and dead members keep the remaining slots
	until more members join. The plans of *add* and *active* warn if a member would hold replicas of fewer than 7 partitions,
	because the load is then uneven.

*remove* _N_
	Moves the member's replicas to the others. The member then disappears from the list, and its daemons can be stopped. This is
	refused if a keyspace would have fewer hosts than replicas.

*replace* _N_=_ENDPOINT_
	Removes member _N_, which must still be running, and adds the one at _ENDPOINT_.

*weight* _N_=_W_
	Gives the member _W_ times as many replicas as a member of weight 1, or none if _W_ is 0. Unless it is 0, set the same
	*weight* in its kv.toml, or *kv-status*(1) reports the difference.

*dead* _N_
	Declares that the member will never return. A dead member counts towards no quorum, and its replicas are rebuilt from the
	others. If its daemons run again, they serve nothing once they have the new map. Make sure that the machine is off: if it is
	merely cut off, its coordinator still serves requests with R = 1 or W = 1.

	Data that only this member had is lost, such as puts with W = 1. If a keyspace has N = 1, or the other replica is refilling or
	does not count for cp keys yet, you must give *--last-copies*. If W replicas of a partition would be dead, the plan warns that
	the latest puts may be lost. Until the replicas are rebuilt, the loss of another disk may need *accept-loss*.

	The change is refused if the member is alive, even if only this command can reach it, or if no majority of the voters would be
	left.

*standby* _N_, *active* _N_
	A standby gives its replicas to the others, but stays a member. *active* gives it its share again.

*undo* _N_
	Cancels the removal of a member, which keeps the replicas that have not moved yet. To undo an *add*, use *remove*.

*label* _N_… [*dc*=_NAME_] [*rack*=_NAME_] [*host*=_NAME_]
	Changes the location of members, and moves replicas where that is needed to keep them apart. Change the labels in each
	*kv.toml*(5), too. A member cannot move to a host that has replicas of the same keys; make it a *standby* first, and *active*
	afterwards. A host's name is local to its data centre, so all members of a host must change their data centre in one command.

*endpoint* _N_=_ENDPOINT_
	Changes the member's addresses. First change its *kv.toml*(5) and restart its daemons. _ENDPOINT_ is the new endpoint of its
	kv-gossip, which reports the other three. The daemons serve no data until the change is made.

	The change is refused while another process answers as member _N_ at the old endpoint, or if a new endpoint belongs to another
	member that is not dead. A majority of the voters must still be at their addresses; otherwise use *kv-recover*(1).

*pause*, *resume*
	While moves are paused, none begins, and no data is copied for those that have begun. Writes still go to both members of each
	move.

In an encrypted cluster, *add*, *replace* and *endpoint* need the cluster's key. Run them on a member's host, or name the key's
file in *KV_KEY_FILE*.

# RECOVERY

Both actions override a safety check, so they print the risk and ask first. *kv-status*(1) says when one is needed.

*accept-loss* ends the refill of partitions that have lost too many replicas (*kv-consistency*(7), *Known losses*). It lists the
partitions and keyspaces, merges what their replicas hold, and waits until the result counts as whole. It gives up the keys that
all replicas lack, and those of damaged blocks that no replica can read. Every member that holds such a replica must run with a
confirmed start, or be declared dead.

Your consent covers only the loss that was shown. If another replica of these partitions loses data meanwhile, or a shown
replica's kv-node restarts, the command fails; run it again.

If a member has run without its volume, the volume counts as old when it returns, even if it has the only data. Stop the member,
mount the volume, start the member, and run *accept-loss*, which adopts the old directory where no whole replica is left. Writes
that only the temporary directory had are lost, so keys may have old values or return after a delete. Damaged blocks of other
replicas need a second *accept-loss*.

*vouch* lets member _N_ count and vote without the voters' verdict on its start, even if its kv-gossip's directory was lost. Use
it only if a majority of the voters is lost. If the member's directory is not the one that it last ran with, strict and cp gets
may return old values. If an absent voter has a newer cluster map, that voter must never run again. The command is refused if the
member counts already, if a majority of the voters runs, or if another member has a newer map. An empty directory still has to
refill.

After vouching, requests that need more replicas than are running still fail, and the cluster map cannot change. To get new
voters, use *kv-recover*(1).

# RELEASES

A release serves one cluster only with the release before it and the one after it. *add* and *replace* refuse a new member that is
too old (exit 2). _/usr/share/doc/kv/upgrading.md_ has the policy and the steps.

# HOW A PARTITION MOVES

```
   2          2 has the replica
   2>4        writes go to both, and 4 copies the data
   2>4        4 is in sync, and is read in place of 2
   4          2 drops its replica
```

*kv-ring*(1) shows these steps, *kv-repair*(8) carries them out, and _/usr/share/doc/kv/sizing.md_ estimates their time. A move
waits while its old or new owner is down, or a kv-repair that must fill the replica or deliver hints for it. It also waits while
the new owner repairs damaged data.

# OPTIONS

*--yes*
	Do not ask for confirmation. This is required if there is no terminal.

*--dry-run*
	Show the plan and change nothing, as *plan* does.

*--wait*
	Return when all replicas have moved. Every ten seconds, report on stderr the progress, the rate, and the remaining time or
	what blocks the moves. If the remaining moves need more hosts, the command says so and exits 0. Interrupting it does not stop
	the moves.

*--if-absent*
	With *add*, succeed if the member exists with this endpoint, and with the *--weight* or *--standby* that is given. Any
	difference is an error. So is the number of a member that was removed or declared dead, which only a plain *add* may reuse.
	While another new member has not been heard, the exit status is 3. A member of another cluster gets only a warning if its own
	coordinator is among the endpoints.

*--last-copies*
	With *dead*, proceed although some keys may have no other replica. They are lost. The plan names their keyspaces, and the
	command accepts the loss that the plan shows, as *accept-loss* does.

*--weight* _W_
	With *add* and *replace*, override the weight in the new member's kv.toml.

*--standby*
	With *add* and *replace*, give the new member no replicas until it is made active.

*--json*
	Print JSON. *list* prints an array. A plan has _epoch_, _change_, _slots_, _slots\_moved_, _bytes\_moved_ and _seconds_ (null
	if unknown), _warnings_, and _members_ (each with _member_, _slots_ and _slots\_after_). *accept-loss* prints _partitions_
	(each with _placement_ and _partition_), and *vouch* prints _member_.

*--svg*
	With *plan*, draw the ring with each partition's present and next owners, as *kv-ring*(1) does.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	The change was made. With *--wait*, all replicas that can move have moved.

*1*
	The change was not confirmed, and was not made.

*2*
	The usage or a setting is wrong, the member is unknown or exists already, the new member belongs to a cluster, too few members
	would remain, or a safety or version check has refused the change.

*3*
	Nothing was changed, because the coordinators, the new member or a majority of the voters could not be reached. For
	*accept-loss* and *vouch*, a member that is needed does not answer or is not ready, or the loss has grown since it was shown.

*4*
	No answer came in time, and *list* shows whether the change was made. For *accept-loss*, the replicas are still being merged,
	or more was lost meanwhile. See *RECOVERY*.

*5*
	While *remove*, *replace* or *standby* waited, another change undid it.

; include exit-denied
	With *--if-absent*, it also exits 7 if the member or the coordinators have another cluster key.

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-member add 4=ipc:///run/kv/4/gossip --yes --wait
member 4 joins: 48 of 192 copies of partitions move, about 1.2GiB in 13s
MEMBER  COPIES  AFTER
1       64      48
2       64      48
3       64      48
4       0       48
```

_/usr/share/doc/kv/operations.md_ and _troubleshooting.md_ have the recipes for replacing members.

# SEE ALSO

*kv*(7), *kv-consistency*(7), *kv-scale*(1), *kv-can-stop*(1), *kv-ring*(1), *kv-status*(1), *kv-wait*(1), *kv-init*(1),
*kv-recover*(1)
