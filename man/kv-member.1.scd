kv-member(1)

# NAME

kv-member - add, remove and replace members while the cluster serves

# SYNOPSIS

*kv-member* [options] [*plan*] [_ACTION_ [_ARGUMENT_...]]

# DESCRIPTION

Before a change, kv-member prints a plan: how many replicas (_copies_) move, their estimated size and time, and how many each
member has before and after. It counts only replicas that a keyspace uses. After you confirm, the voters agree on the change
(*kv*(7), *COMMANDS*), and the replicas move in the background while reads and writes continue (*kv-ring*(1)). If another change
has made the plan unsafe meanwhile, nothing is changed (exit 2).

*kv-member* _ACTION_ *--help* summarises one action.

# ACTIONS

_MEMBERS_ is one or more numbers, or *dc*=_NAME_ for the members of a data centre. _ENDPOINT_ is that of a kv-gossip.

*list*
	Prints a row for each member. This is the default.

*add* _N_=_ENDPOINT_
	Adds a member, which takes its share of the replicas. Its four daemons must run with their own *kv.toml*(5), belong to no
	cluster, and not be too old (_/usr/share/doc/kv/upgrading.md_). It may use a dead member's addresses, but not a number that is
	still listed.

	An automatic N rises with the new host, up to 3 (*kv-keyspace*(1)), and the plan says so.

	If a keyspace still lacks hosts, dead members keep the remaining slots until more members join. *add* and *active* warn if a
	member would hold fewer than 7 replicas, because the load is then uneven.

*remove* _MEMBERS_
	Moves their replicas to the others, and replaces their voters step by step, so that a majority always remains. A member
	disappears from the list when it neither votes nor holds anything, and can then be stopped. This is refused if a keyspace would
	have fewer hosts than replicas; first lower those with *kv-keyspace*(1).

*replace* _N_=_ENDPOINT_
	Removes member _N_, which must still be running, and adds the one at _ENDPOINT_, as *add* does. Use it to move a cluster of one
	member to another host: after an *add*, an automatic N would rise to 2, and the old member could not be removed.

*weight* _N_=_W_
	Gives the member _W_ times the replicas of a member of weight 1. Unless _W_ is 0, set the same *weight* in its kv.toml, or
	*kv-status*(1) reports the difference.

*dead* _N_
	Declares that the member will never return. It counts towards no quorum, and its replicas are rebuilt from the others. Its
	daemons serve nothing once they have the new map. Make sure that the machine is off: if it is merely cut off, it still serves
	requests with R = 1 or W = 1.

	Data that only this member had is lost, such as puts with W = 1, and the plan warns if W replicas of a partition would be dead.
	It also says if that is a known loss, which needs *accept-loss* (*kv-consistency*(7)). Until the replicas are rebuilt, the loss of
	another disk may need it, too. The change is refused if the member is alive, even if only this command can reach it, or if the voters would lose their majority.

*standby* _MEMBERS_, *active* _MEMBERS_
	A standby gives its replicas to the others, but stays a member. *active* gives it its share again.

*undo* _MEMBERS_
	Cancels their removal. They keep the replicas that have not moved yet. To undo an *add*, use *remove*.

*label* _N_… [*dc*=_NAME_] [*rack*=_NAME_] [*host*=_NAME_]
	Changes the location of members, and moves replicas where needed to keep them apart. Change each *kv.toml*(5), too. As in
	that file, a name may have only letters, digits, \_, - and dots. To move a
	member to a host that has replicas of the same keys, make it a *standby* first, and *active* afterwards. A host's name is local
	to its data centre, so all its members must change their data centre in one command.

*endpoint* _N_=_ENDPOINT_
	Changes the member's four addresses to those that its kv-gossip reports. First change its *kv.toml*(5) and restart its daemons,
	which serve no data until this change.

	It is refused while another process answers as member _N_ at the old endpoint, or if a new endpoint belongs to another member
	that is not dead. A majority of the voters must still be at their addresses; otherwise use *kv-recover*(1).

*pause*, *resume*
	While moves are paused, none begins, no data is copied for those that have begun, and a change of N waits. Writes still go to
	both members of each move.

*downgrade* [*cancel*]
	Prepares the cluster for members of the previous release (_/usr/share/doc/kv/upgrading.md_). It turns off the features that they
	would misread, waits for up to an hour until the cluster has settled, and lowers the release in the cluster map. All members must
	run. It prints no plan and does not ask, because *downgrade cancel* undoes it. If it fails or is interrupted, run it again.

In an encrypted cluster, *add*, *replace* and *endpoint* need the cluster's key. Run them on a member's host, or set
*KV_KEY_FILE*.

# RECOVERY

These two actions override a safety check, so they print the risk and ask first. *kv-status*(1) says when one is needed.

*accept-loss*
	Accepts a known loss (*kv-consistency*(7), *Known losses*), so that refills end and backups are complete again. It lists the partitions and their
	keyspaces, merges what their replicas hold, and waits until the result is treated as intact. It gives up the keys that no replica has
	or can read. Every member that holds such a replica must run with a confirmed start, or be declared dead.

	Your consent covers only the loss that was shown. If another replica of these partitions loses data meanwhile, or a shown
	replica's kv-node restarts, the command fails; run it again.

*vouch* _N_
	Makes the member eligible for quorums and lets it vote without the voters' start check, even if its kv-gossip's directory was lost. Use it
	only if a majority of the voters is lost. It is refused if such a majority runs, if the member is eligible already, or if another
	member has a newer cluster map.

	If the member's directory is not the one that it last ran with, strict and cp gets may return old values. An empty one still
	has to refill. An absent voter with a newer map must never run again. Requests that need more replicas than are running still
	fail, and the map cannot change until *kv-recover*(1) makes new voters.

# OPTIONS

*-y*, *--yes*
	Do not ask for confirmation. This is required without a terminal.

*--dry-run*
	Show the plan and change nothing, as *plan* does.

*--wait*
	Return when all replicas have moved. Every ten seconds, report on stderr the progress, the rate, and the remaining time or
	what blocks the moves. If the remaining moves need more hosts, say so and exit 0. Interrupting the command does not stop the
	moves.

*--if-absent*
	With *add*, succeed if the member exists with this endpoint and any given *--weight* or *--standby*. A difference is an error.
	So is the number of a removed or dead member, which only a plain *add* may reuse. While another new member has not been heard,
	the exit status is 3. A member of another cluster gets only a warning if its own coordinator is among the endpoints.

*--last-copies*
	With *dead*, give up keys that may have no other replica, as *accept-loss* does. This is required if a keyspace has N = 1, or
	the other replica is refilling or does not count for cp keys yet. The plan, or the refusal without this option, names all
	affected keyspaces. The option also accepts the loss of a write quorum that this death causes.

*--weight* _W_
	With *add* and *replace*, override the weight in the new member's kv.toml.

*--standby*
	With *add* and *replace*, give the new member no replicas until it is made active.

*--json*
	Print JSON: an array for *list*, and otherwise an object. A plan's _bytes\_moved_ and _seconds_ are null if they are unknown.

*--svg*
	With *plan*, draw the ring with each partition's present and next owners, as *kv-ring*(1) does.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*1*
	You did not confirm the change.

*2*
	The usage or a setting is wrong, the member is unknown or exists already, or the change was refused.

*3*
	Nothing was changed, because the coordinators, the new member or a majority of the voters did not answer. For *accept-loss* and
	*vouch*, a needed member does not answer or is not ready, or the loss has grown since it was shown.

*4*
	No answer came in time; *list* shows whether the change was made. *accept-loss* and *vouch* exit 4 after any failure if
	they may have taken effect, even in part. Check with *kv-status*(1).

*5*
	While *remove*, *replace* or *standby* waited, another change undid it.

*7*
	Access was denied. With *--if-absent*, this can mean that the member or the coordinators have another cluster key.

The other codes are as in *kv*(7).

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

_/usr/share/doc/kv/operations.md_ and _troubleshooting.md_ have recipes for members and data centres.

# SEE ALSO

*kv*(7), *kv-consistency*(7), *kv-scale*(1), *kv-can-stop*(1), *kv-ring*(1), *kv-status*(1), *kv-wait*(1), *kv-init*(1),
*kv-recover*(1)
