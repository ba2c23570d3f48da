kv-init(1)

# NAME

kv-init - make a cluster: its id and its first map

# SYNOPSIS

*kv-init* *--member* _NUMBER_=_ENDPOINT_... [options]

# DESCRIPTION

Makes one cluster of members whose daemons run and belong to no cluster yet. It

. asks each member's kv-gossip who it is: its labels, weight and endpoints come from its
  *kv.toml*(5);
. draws the cluster's id, 128 random bits;
. computes the first map: the partitions and their slots, the voters (up to seven of the
  members, an odd number, spread over data centres, racks and hosts), and the keyspace _default_
  with N = min(3, members) and R = W = a majority of N;
. has it agreed on by the voters;
. waits until all daemons that run have it, and names on stderr those that lack it after *--timeout*.

From then on every data directory belongs to this cluster for
good. Where the labels make a rule of the table impossible, it says which: on stderr if the
table still comes close, by refusing if there can be none, as with fewer hosts than N.

If any member belongs to a cluster already, or does not answer, nothing is done. Two kv-inits
at the same time make one cluster.

Prints the cluster's id, the counts, the voters and the keyspaces.

# OPTIONS

*--member* _NUMBER_=_ENDPOINT_
	A member's number, and the endpoint of its kv-gossip. Once for each member.

*--partitions* _Q_
	Into how many equal partitions the keys are divided: a power of two up to 16,384; _256_
	if it is not given. It cannot be changed later. More partitions spread more evenly over
	many members, but slow down ordered scans that are not within one key group (*kv-keyspace*(1)).
	The default suits up to 100 members; see _/usr/share/doc/kv/sizing.md_.

*--timeout* _DURATION_
	Give up after this time; _10s_ if it is not given.

*--json*
	Print one line of JSON: _cluster_, _epoch_, _members_, _partitions_.

; include help

# EXIT STATUS

*0*
	Agreed on.

*2*
	Usage; a member's number is not the one given, or it belongs to a cluster already; the
	number of partitions is no power of two, or too large; the members cannot satisfy the
	table's rules.

*3*
	A member did not answer.

*4*
	Unknown: the voters did not answer in time; it may have been agreed on. *kv-status*(1)
	tells.

*7*
	Denied: a member cannot be reached from here, as its socket is another user's, or its
	endpoint is on another host and there is no key for it. Nothing was waited for.

*8*
	stdout could not be written.

# EXAMPLES

```
$ kv-init --member 1=ipc:///run/kv/member-1/gossip.sock \\
          --member 2=ipc:///run/kv/member-2/gossip.sock \\
          --member 3=ipc:///run/kv/member-3/gossip.sock
```

Over tcp, then waiting until clients are served:

```
$ kv-init --member 1=tcp://127.0.0.1:7001 --member 2=tcp://127.0.0.1:7011 \\
          --member 3=tcp://127.0.0.1:7021
$ KV_ENDPOINT=tcp://127.0.0.1:7003 kv-wait --ready
```

*kv-cluster up* does all this for a throwaway cluster on one machine.

# SEE ALSO

*kv*(7), *kv.toml*(5), *kv-gossip*(8), *kv-wait*(1), *kv-keyspace*(1)
