kv(7)

# NAME

kv - a distributed key-value store of small programs

# DESCRIPTION

kv keeps N copies of each key and its value on different members of a cluster, and goes on when
members die. Any member serves any key. It belongs to the family of Amazon's Dynamo: consistent hashing,
quorums, hinted handoff, version vectors, Merkle trees.

It consists of four daemons and of commands that are used in shell pipelines. This page has
the picture and the words; *kv-consistency*(7) says what may be relied on, *kv-protocol*(7) how to
write a client.

# THE PICTURE

```
  kv-get  kv-put  kv-del  kv-scan  kv-status ...        the commands
     |       |       |       |         |
     v       v       v       v         v
  kv-coordinator                                        any member's; keeps no data
     |             |              |
     v             v              v
  kv-node       kv-node        kv-node                  log, memtable, SSTables
     ^             ^              ^
     +--------- kv-repair --------+                     hints, anti-entropy

  kv-gossip <-> kv-gossip <-> kv-gossip                 who is alive; the cluster map
```

A client talks to coordinators only. A coordinator and a kv-repair talk to kv-nodes, their own
member's and others'. Every daemon watches its own member's kv-gossip.

# TERMS

*member*
	One of each daemon under one number, with labels (data centre, rack, host), endpoints and
	a weight. Several members may share a host.

*node*
	A kv-node process. Nothing else.

*keyspace*
	A name under which keys live, with its own N, R and W. _default_ is there from the start.

*partition, ring, slot*
	A key's *token* is the hash of keyspace and key. Equal ranges of tokens are the
	partitions; their number is fixed when the cluster is made. The *ring* is the table that
	names, for each partition, N members to hold it, its *slots*, in order of preference, and
	after them its *fallbacks*. A partition's slot at a member is what textbooks call a
	virtual node.

*coordinator*
	The kv-coordinator that carries out a request.

*N, R, W*
	How many copies there are; how many a get looks at; how many must be on disk before a put
	is done.

*hint, hinted handoff*
	A write that a fallback keeps for a slot that is down, and its delivery on return.

*sloppy, strict*
	Whether hints count towards W.

*read repair, anti-entropy*
	A get mends the stale copies it met. kv-repair compares copies by their *Merkle trees* and
	merges what differs.

*dot, version vector, causal context*
	A dot names one write: the replica that minted it, and a counter. A version vector says
	which dots were seen. A context is the vector that a client carries from a get to a put.

*sibling*
	One of several values of a key whose writers did not know of each other.

*tombstone*
	What a delete stores.

*cluster map, epoch, voter*
	Members, ring and keyspaces, under a number that rises with each change. A change is made
	if a majority of the voters, one to seven members, agrees.

*alive, suspect, down*
	What the kv-gossips think of a member.

*refilling*
	A copy that has lost data and is fetching it from the others. A copy that has lost nothing is *whole*.

*verdict on a start*
	The voters' decision whether a daemon's directory is the one that it last ran with. A start that has one is *judged*.

*displaced*
	A daemon that serves nothing, because its address in the cluster map does not lead to it.

*cluster's time*
	The median of the members' clocks. Timestamps and expiry use it.

# COMMANDS

Plumbing, whose output is stable to the byte: *kv-get*(1), *kv-put*(1), *kv-del*(1), *kv-scan*(1).

Whole keyspaces: *kv-dump*(1) and *kv-restore*(1). Siblings: *kv-merge*(1). Linearizable keys: *kv-update*(1).

Porcelain, for people: *kv-init*(1) makes a cluster, and *kv-member*(1) changes its members; *kv-status*(1), *kv-ring*(1) and
*kv-explain*(1) show it; *kv-keyspace*(1) makes and lists keyspaces; *kv-wait*(1) waits until it is
ready or settled; *kv-config*(1) shows settings; *kv-bench*(1) measures.

Across hosts: *kv-install*(7) shows the way. *kv-access*(1) makes the keys that encrypt tcp, and lets clients in.
*kv-network*(7) covers host names, slow links and floods.

For operation: *kv-scale*(1) lets members come and go by the load, *kv-can-stop*(1) says whether a member
may be stopped, *kv-metrics*(1) prints all counters for Prometheus, *kv-top*(1) shows live what each member does, and
*kv-repair-now*(1) has copies compared at once.

On the files of a stopped daemon: *kv-fsck*(1) verifies a whole directory; *kv-sst*(1) and *kv-log*(1) show
and verify SSTables and commit logs; *kv-format*(5) describes every byte.

Daemons: *kv-node*(8), *kv-gossip*(8), *kv-coordinator*(8), *kv-repair*(8).

In all commands *--* ends the options, so that a key or value such as _-5_ may follow (*kv-put --
offset -5*); stdout carries data and nothing else, and a message on stderr has the form

```
kv-get: KEY: unavailable: tried ENDPOINT (unavailable: 1 of 2 replicas answered (R=2, epoch 41))
```

# EXIT STATUS

The same in all programs:

[[ *Code*
:[ *Meaning*
:[ *Try again?*
|  0
:  done; also: deleting what is not there
:  -
|  1
:  no such key; the answer of a yes/no command is no
:  -
|  2
:  usage, bad input, over a limit; a daemon: configuration, format, lock
:  no
|  3
:  unavailable: not done, nothing was stored; busy; a read out of time
:  yes
|  4
:  unknown: a write without an answer in time; it may have been stored
:  read, then decide
|  5
:  conflict: siblings where one value was asked for
:  resolve
|  6
:  corrupt data found
:  no
|  7
:  denied
:  no
|  8
:  a local failure: a file, stdout, the disk, permissions here
:  mend it
|  130
:  interrupted
:  -

A command that a signal ends has the shell's code for it: 143 after SIGTERM; 141 for a stream whose
reader has gone, as in *kv-scan | head*.

If several things went wrong, the gravest decides: 7, 8, 2, 6, 4, 3, 5, 1.

# ENVIRONMENT

*KV_ENDPOINT*
	The coordinators to try, in order, separated by commas or spaces.

*KV_KEYSPACE*
	The keyspace to work in.

*KV_TIMEOUT*
	How long to wait for an operation. A command waits longer while the data is moving over a slow link (*kv-network*(7)).

*KV_CONFIG*
	The file to read settings from.

*KV_LOG_LEVEL*
	What daemons log.

*KV_KEY_FILE*
	The cluster's key, for tcp.

The scripts of the source tree also know *KV_BIN*, where the programs are, and *KV_CLUSTER_DIR*,
where a throwaway cluster lives.

# FILES

_~/.config/kv/kv.toml_, _/etc/kv/kv.toml_
	Settings; *kv.toml*(5).

_/etc/kv/member-N.toml_
	Settings of member N's daemons under systemd.

The files of the daemons are told in their pages.

# A FIRST SESSION

In the source tree, a throwaway cluster of three members on this machine:

```
$ scripts/build
$ scripts/kv-cluster up 3
$ eval "$(scripts/kv-cluster env)"
```

Put, get, and see where it is:

```
$ echo hello | kv-put greeting
$ kv-get greeting
hello
$ kv-explain greeting
```

See what each replica did for a request, and how long that took:

```
$ kv-get --trace greeting
```

Kill a member. Nothing is lost, and nothing stops:

```
$ scripts/kv-cluster kill 2
$ kv-get greeting
hello
$ echo again | kv-put greeting
$ kv-status
```

Start it, and wait until all copies are equal:

```
$ scripts/kv-cluster start 2
$ kv-wait --settled
```

Two writers who do not know of each other:

```
$ kv-get greeting --context-to ctx
again
$ echo mine | kv-put --context ctx greeting
$ echo yours | kv-put --context ctx greeting
$ kv-get greeting
kv-get: greeting: conflict: 2 siblings; ...
$ kv-get --siblings --context-to ctx greeting | jq -r .value
mine

yours

$ echo ours | kv-put --context ctx greeting
$ kv-get greeting
ours
```

Stop it and remove its data:

```
$ scripts/kv-cluster down --purge
```

# SEE ALSO

*kv-consistency*(7), *kv-protocol*(7), *kv.toml*(5)

Giuseppe DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", 2007.
