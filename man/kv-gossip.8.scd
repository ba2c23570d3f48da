kv-gossip(8)

# NAME

kv-gossip - tell who is alive and keep the cluster map

# SYNOPSIS

*kv-gossip* [options]

# DESCRIPTION

Every member runs one. The kv-gossips of a cluster

- exchange heartbeats, four times a second each with up to three others, and agree on who is
  _alive_, _suspect_ or _down_;
- keep the cluster map: members, voters, the table of slots, keyspaces. A change of it is made
  only if a majority of the voters (one to seven of the members) agrees. Any voter or other
  member may be asked for one;
- spread the map: its epoch rides on every heartbeat, and who is behind asks for it;
- agree on the cluster's time, the median of the members' clocks (*kv-consistency*(7)). In a cluster of three or more, a member's
  time is _disputed_ from its start until a second clock agrees with its own, or another member reports the agreed time;
- check the direct links. Each probes two other members a second, in turn, and repeats an unanswered probe each second. *kv-status*(1)
  names a member that is alive and has left ten probes in a row unanswered;
- record what each member's version supports, and refuse a change of the map that a member would misread. If an older program
  proposes a map without the fields that it does not know, they restore those fields.

The other daemons of the member *watch* their kv-gossip: they tell it that they run, and it tells
them the map and who is alive, at once when either changes.

```
   kv-gossip 1  <------->  kv-gossip 2  <------->  kv-gossip 3
     ^   ^   ^
     |   |   +---- kv-repair 1         watch: map + who is alive
     |   +-------- kv-coordinator 1
     +------------ kv-node 1
```

A member is *suspect* when its heartbeat has not risen for longer than its past suggests. It is
*down* when two others, in different racks or data centres if there are several, suspect it
and it has not answered; where two members are left, one is enough. A member reports one of its
own daemons as down after 1.2 seconds of silence, and needs no second opinion for that.

The voters also record each start of a kv-node and of a kv-gossip, to detect old directories (*kv-node*(8)). A kv-gossip votes
on maps only after a majority has confirmed its own start.

Without a majority of the voters the cluster continues with the last map. Changes of the map must wait, and a member that
restarts serves only sloppy requests.
Without its own kv-gossip a daemon goes on by the last thing it was told.

Before *kv-init*(1) there is no map, and a kv-gossip only answers who it is. The same holds for one
that *kv-member*(1) is to add. One that lost its disk asks the _seeds_ of its settings for the map. It
votes again once the others have agreed on a map with its new store, which it asks for by itself. If no seed answers
with a map for three seconds, it takes the one of its own kv-node. If half of the voters or more have lost their directories, use
*kv-recover*(1), and never *kv-init*.

What it decides is on its disk before it is said. After a failed commit it goes on gossiping,
but neither votes nor records starts. If the commit stored nothing, because the disk was full or no file descriptor was free,
kv-gossip retries it every three seconds, and votes again once it succeeds. After any other failure, such as a failed sync, it
must be restarted.

# ADDRESSES

All four daemons make the following checks, and *kv-status*(1) reports what they find.

Each frame between daemons names the member that it is for. A daemon refuses a frame for another member and logs
_frame\_for\_another\_member_. The sender logs _endpoint\_leads\_to\_another\_member_. Correct the host name, or run
*kv-member endpoint*.

Each daemon also checks who answers at its own endpoint in the cluster map. It is *displaced* if another process answers there
as its member. If its kv.toml has another endpoint, or the host name stands for another machine, it is also displaced until the
map's endpoint has led to it. A displaced daemon logs _displaced_ with the reason. It serves no data, casts no vote and shows no
start. The other members report it as down, but it answers *kv-status --endpoint* at its own address, and *kv-member endpoint*.
If it is a clone of a member, stop it. If the member has moved, run *kv-member endpoint*, or *kv-recover*(1) if half of the voters or
more have moved. The daemon logs _endpoint\_confirmed_ when it serves again.

A daemon logs _clone\_seen_ when a second process with its member number contacts it. It logs _cluster\_key\_refused_ when another
member accepts connections but repeatedly refuses its cluster key.

# OPTIONS

; include config

; include daemon-options

; include help

# READINESS, SIGNALS, LOG

; include daemon-readiness

*SIGTERM*, *SIGINT*
	Stop and exit 0.

*SIGKILL*
	May come at any moment. Its votes were synced before it gave them.

; include daemon-log

Events worth an alarm:

[[ *Event*
:[ *What it means*
|  metadata\_failed
:  A commit failed. The field _consequence_ says whether it is retried, or kv-gossip needs a restart. _metadata\_recovered_
   follows when a retry has succeeded.
|  store\_was\_rolled\_back
:  Its directory is an older one than it had: it votes no more until a map change names it anew.
|  start\_vouched\_for
:  An admin has run *kv-member vouch*.
|  displaced, endpoint\_leads\_to\_another\_member, frame\_for\_another\_member
:  An address leads to the wrong process: see *ADDRESSES*.
|  clone\_seen, cluster\_key\_refused
:  A second process runs as this member, or another member has a different cluster key: see *ADDRESSES*.
|  cluster\_not\_bound
:  A map of another cluster came in.
|  frame\_of\_another\_cluster
:  An endpoint of another cluster is in use here.

_map\_adopted_ tells each new map, with its epoch and reason. _member\_suspected_ tells each
suspicion, made here or heard of, with who is suspected and by whom; _member\_cleared_ that
nobody suspects the member any more; _member\_liveness_ and _member\_daemons_ what it is taken
for from then on (_alive_, _suspect_ or _down_), and which of its daemons run.

# EXIT STATUS

; include daemon-exit

# ENVIRONMENT

; include daemon-environment

# FILES

_DIRECTORY/gossip/LOCK_
	Locked while a kv-gossip uses the directory.

_DIRECTORY/gossip/meta.sqlite_
	The directory's identity and starts, promises and votes, the map and its history, and the members' starts and
	capabilities.

_DIRECTORY_ is the setting _directory_. An older copy of it has forgotten votes. The voters detect such a copy, and it
votes again only after a new map names it. *kv-consistency*(7), *LIMITS*, lists the cases that they cannot detect.

; include daemon-files

# EXAMPLES

; include daemon-examples

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-init*(1), *kv-recover*(1), *kv-node*(8), *kv-coordinator*(8), *kv-repair*(8), *kv-protocol*(7)
