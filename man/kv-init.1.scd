kv-init(1)

# NAME

kv-init - create a cluster from members that belong to none

# SYNOPSIS

*kv-init* *--member* _NUMBER_=_ENDPOINT_... [options]

# DESCRIPTION

*kv-init* creates a cluster, and prints its id, its numbers of members and partitions, its voters and its keyspaces. It takes each
member's labels, weight and endpoints from that member's *kv.toml*(5), and chooses an odd number of up to seven voters, spread
over data centres, racks and hosts. The keyspace _default_ gets N = min(3, members), and majorities as R and W. An N below 3 rises by
itself as hosts join (*kv-keyspace*(1)). *kv-init* waits
until all running daemons have the cluster map, and names on stderr those that lack it after *--timeout*.

From then on, each member's data directory belongs to this cluster permanently. *kv-init* warns, and names the cause, if N or the
labels prevent an even spread of replicas. It fails if they allow no placement, as with fewer hosts than N.

Nothing is created if a member belongs to a cluster already, or does not answer in time. Two concurrent runs create one cluster.

# OPTIONS

*--member* _NUMBER_=_ENDPOINT_
	A member's number, and the endpoint of its kv-gossip. Once for each member.

*--partitions* _Q_
	The number of partitions, a power of two up to 16,384. It cannot be changed. The default, _256_, suits up to 100 members; see
	_/usr/share/doc/kv/sizing.md_.

*--timeout* _DURATION_
	Wait this long for the members to start, and then as long for the voters. The default is _10s_.

*--if-absent*
	Succeed, and print the cluster as it is now, if it exists with all of these members and this number of partitions. It may have gained members, and some may be down or
	have lost their disks. Any other cluster is an error that names the difference. So all hosts may run the same command,
	concurrently and repeatedly.

*--founder* _NUMBER_
	Act for this member, as *kv-serve*(8) and *kv-setup*(8) do; see FOUNDERS in *kv-serve*(8). It succeeds if any cluster has the member.
	It creates one only if the _gossip.seeds_ of every member are exactly the endpoints of *--member*, in the order of their numbers.

*--listen-time* _DURATION_, *--peers* _ENDPOINT_, *--no-create*
	With *--founder*, these set the time to listen for an existing cluster (15s), give a name for all members, and forbid creating a
	cluster. They exist for *kv-serve*(8), which describes their effects.

*--json*
	Print one line of JSON.

; include help

# EXIT STATUS

*0*
	The cluster was created, or with *--if-absent* it exists.

*2*
	The usage is wrong, a member has another number than was given or belongs to a cluster already, or the replicas cannot be placed on these members.

*3*
	A member did not answer.

*4*
	The voters did not answer in time, so the cluster may have been created. Run it again with *--if-absent*.

*7*
	Access to a member was denied, because its socket belongs to another user, or it is on another host and there is no key. With *--founder*, another founder has another cluster key.

The other codes are as in *kv*(7).

# EXAMPLES

```
$ kv-init --member 1=tcp://127.0.0.1:7001 --member 2=tcp://127.0.0.1:7011 \\
          --member 3=tcp://127.0.0.1:7021
$ KV_ENDPOINT=tcp://127.0.0.1:7003 kv-wait --ready
```

*kv-cluster up*, *kv-setup --founders* and *kv-serve --founders* run it for you.

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-gossip*(8), *kv-wait*(1), *kv-keyspace*(1)
