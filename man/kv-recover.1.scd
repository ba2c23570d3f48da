kv-recover(1)

# NAME

kv-recover - recover a stopped cluster that has lost its voters, has moved, or is a copy

# SYNOPSIS

*kv-recover* *state* [_KV.TOML_]++
*kv-recover* *plan* [options] _STATE_...++
*kv-recover* *apply* _RECOVERY_ [_KV.TOML_...]

# DESCRIPTION

*kv-recover* writes a new cluster map into the directories of stopped members, without a vote. It changes no keys or values. While
a majority of the voters can still agree, use *kv-member*(1) instead.

Stop all daemons of all members, and give each member's kv.toml the endpoints that it is to have. Then take three steps:

*state*
	Prints one member's endpoints, newest map, votes and record of starts. Run it for each surviving member. It also checks
	whether any member still answers. A missing kv-gossip directory is created.

*plan*
	Makes a recovery from the newest map in the states. It prints what it will do and what may be lost, asks for confirmation,
	and writes the recovery file. A _STATE_ that ends in _.toml_ is the kv.toml of a member on this host. Except with
	*--new-cluster*, *plan* refuses if a member was running when the states were read.

*apply*
	Writes the recovery into the directories of this host's members. Apply the same file to every member whose state was given,
	and then start them. It is safe to repeat, and must be repeated after an interruption. It refuses a member that the recovery
	leaves out, that has a newer map, or whose directory or endpoints differ from its state.

The default _KV.TOML_ is _/etc/kv/member-\*.toml_; for *state* there must be only one. Run *state* and *apply* as root or as the
owner of the member's directory. The files are text, and hold no secret keys (*kv-format*(5), *RECOVERY FILES*).

# KINDS OF RECOVERY

*plan* chooses the kind from the states and the options. Each member whose state is given gets the endpoints of its kv.toml.
The package's _troubleshooting.md_ has full recipes for the first two kinds, and _operations.md_ for a copy.

## New addresses

This kind applies if the states include a majority of the voters with their original directories. The cluster keeps its id,
voters, members and data. If it has agreed on a newer map since the plan was made, that map prevails, and you must plan again.
If a member that was not given has moved, too, run *kv-member endpoint* afterwards.

## New voters

This kind applies if there is no such majority. Every member that is not dead must be given or be named in *--lost*. A member
with an empty disk can be given, and then refills. The voters are chosen from the given members.

The cluster keeps its keyspaces, clients and encryption keys, and all data that the survivors hold. It gets a new id, so the
members in *--lost* can never rejoin it. They are declared dead, and must stay off, or they could serve clients as the old
cluster. The following is lost, and *plan* names the affected keyspaces:

- All keys of a partition whose replicas were all lost.
- Acknowledged writes that had reached no survivor, also in cp keyspaces. Keys may be missing, have old values, or return after
  a delete.
- Changes of members, keyspaces and clients that no survivor had received.

After the start, follow *kv-status*(1).

## A copy

With *--new-cluster*, copies of the members' directories become a cluster with a new id. The original may keep running, and is
not changed. Do not start the copies before *apply*. Name members that were not copied in *--lost*; the losses above then apply.
The new cluster accepts the original's cluster key and client keys until you change them (*kv-access*(1)).

# OPTIONS

All of these but *--help* and *--version* are for *plan*.

*--output* _FILE_
	Write the recovery to _FILE_, which must not exist. Do not make a second plan once the first is applied to any member.

*--lost* _LIST_
	Confirm that these members, such as _2,3_, are off for good. It is refused while the voters have a majority, except with
	*--new-cluster*; use *kv-member dead* then.

*--new-cluster*
	The members are copies, and become a cluster of their own.

*--dry-run*
	Print the plan, and write nothing.

*-y*, *--yes*
	Do not ask. This is required without a terminal.

*--json*
	Print the plan as one JSON object.

; include help

# EXIT STATUS

*0*
	Done. *apply* also exits 0 for a member that has the recovery already.

*1*
	You did not confirm.

*2*
	Bad usage or settings; a daemon still runs; the plan or the recovery was refused. The message says what to do instead.

*6*
	A state, the recovery file or a member's metadata is damaged.

*7*
	Other users may read the cluster's key file.

The other codes are as in *kv*(7).

# EXAMPLES

All members are on this host, and their kv.toml files have new endpoints:

```
# kv-recover plan /etc/kv/member-*.toml --output recovery
# kv-recover apply recovery
```

# SEE ALSO

*kv*(7), *kv-status*(1), *kv-member*(1), *kv-keyspace*(1), *kv-gossip*(8), *kv-consistency*(7), *kv-format*(5)
