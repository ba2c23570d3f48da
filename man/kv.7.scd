kv(7)

# NAME

kv - a distributed key-value store of small programs

# DESCRIPTION

kv keeps N copies of each key and its value on different members of a cluster, and goes on when
members die. Any member serves any key. It belongs to the family of Amazon's Dynamo: consistent hashing,
quorums, hinted handoff, version vectors, Merkle trees.

It consists of four daemons and of commands that are used in shell pipelines. This page is
the overview and the glossary; *kv-consistency*(7) says what may be relied on, and *kv-protocol*(7) describes the wire
protocol. _/usr/share/doc/kv/client.md_ shows how to use the C++ client.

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

Each entry ends with the word that Dynamo, Cassandra or Riak use, if they have one.

*alive, suspect, down*
	What the kv-gossips think of a member. A member is *dead* only when an admin has declared it so, for good.
	(Cassandra: up and down.)

*anti-entropy*
	kv-repair's comparison of replicas by their *Merkle trees*, and the exchange of the records that differ.
	(Cassandra: repair. Riak: active anti-entropy.)

*ap, cp*
	The two kinds of keyspace. An ap keyspace is writable while W replicas or fallbacks are up, and may have siblings. In a cp
	keyspace each key is linearizable. (For cp, Cassandra: lightweight transactions. Riak: strong consistency.)

*cluster map, epoch*
	The members, the ring, the keyspaces and the clients' keys. The epoch is a number that rises with each change.
	(Cassandra: cluster metadata. Riak: ring state.)

*cluster's time*
	The median of the members' clocks. Timestamps and expiry use it.

*context*
	The version vector that a client carries from a get to a put, so that the put replaces exactly what the get has
	seen. (Dynamo: context. Riak: causal context.)

*coordinator*
	The kv-coordinator that carries out a request. It need not hold the key. (Cassandra, Riak: the same. In Dynamo it
	is normally a replica of the key.)

*displaced*
	A daemon that serves nothing, because its address in the cluster map does not lead to it.

*dot, version vector*
	A dot names one write by the replica that minted it and a counter. A version vector says which dots a record has
	seen. (Dynamo: vector clock. Riak: dotted version vector.)

*fallback*
	A member that takes writes for a replica that is down. Some messages call it a *stand-in*. (Riak: fallback vnode.)

*fence*
	A number that rises with each holder of a lock, so that a resource can refuse a former holder. (Elsewhere: fencing token.)

*gateway*
	A daemon that serves another protocol to applications, and is itself a client of the cluster: *kv-redis*(8) or *kv-http*(8). It keeps no
	data and is not part of a member.

*hint, hinted handoff*
	A write that a fallback keeps for a replica that is down, and its delivery when the replica returns. (Dynamo,
	Cassandra, Riak: the same.)

*incarnation*
	A random number in a kv-node's dots. The kv-node draws a new one when it may have lost writes, so that no dot is
	used twice. (Riak: vnode id and actor epoch.)

*key group*
	The keys that are equal up to a separator, in a keyspace that was created with *--group-by*. They share a partition, so a scan
	of them reads only that one. (Cassandra: a partition, named by its partition key.)

*keyspace*
	A set of keys with its own N, R, W and kind. The keyspace _default_ is created with the cluster. (Cassandra: keyspace.
	Riak: bucket type.)

*lww*
	Last write wins: a keyspace setting under which the write with the highest timestamp replaces concurrent ones.
	(Cassandra: always. Riak: last\_write\_wins.)

*member*
	One of each daemon under one number, with labels (data centre, rack, host), endpoints and a weight. Several members
	may share a host. In kv, *node* means only the process kv-node. (Dynamo, Cassandra, Riak: node.)

*mint*
	To turn a put into a version. One replica applies the put to its record and gives it a dot; the others merge the
	result. (Riak: coordinate a put.)

*move*
	The transfer of a replica from its *owner* to a *successor*, after members have joined or left. (Cassandra:
	bootstrap, decommission. Riak: ownership handoff.)

*N, R, W*
	The number of replicas of each key; how many a get reads; how many must have a put on disk before it is
	acknowledged. (Cassandra: replication factor and consistency levels. Riak: n\_val, r, dw.)

*owed*
	A repair is owed if a write did not reach a replica and no hint covers it. A kv-node records that, and kv-repair
	then compares the partition first.

*partition, token*
	A key's token is the hash of its keyspace and its name. A partition is one of the equal ranges of tokens. Their
	number is fixed when the cluster is created. With key groups, the token of the key's group chooses the partition.
	(Dynamo, Riak: partition. Cassandra: token range (its partition is
	something else).)

*placement*
	A table that assigns the partitions to members. Keyspaces with the same N, and the same number of replicas in each
	data centre, share one. (Cassandra: replication strategy.)

*proven*
	A replica is proven when anti-entropy has found it equal to all others.

*purge*
	The removal of tombstones and expired values from the disks, once all replicas agree on them. No grace period
	decides it. (Cassandra: tombstone garbage collection. Riak: reaping.)

*read repair*
	A get sends the newest record to the stale replicas that it has read. (Dynamo, Cassandra, Riak: the same.)

*refilling, whole*
	A refilling replica has lost data, and is fetching it from the others. A whole replica has lost nothing.
	(Cassandra: rebuild. Riak: partition repair.)

*replica*
	One member's copy of a partition. Many pages and messages call it a *copy*. (Cassandra: replica. Riak: vnode.)

*ring*
	All placements together. For each partition it names the slots, in order of preference, and then the fallbacks.
	(Dynamo, Riak: ring; one row is a preference list.)

*segment*
	One of the parts into which *kv-scan --segment* divides a keyspace. It consists of whole partitions. (Elsewhere: a segment of a
	parallel scan.) The files of the commit log are also called segments.

*settled*
	All members run, no hint, owed repair, refill or move is pending, and the replicas are equal. *kv-wait --settled*
	waits for that.

*sibling*
	One of several values of a key whose writers did not know of each other. (Riak: sibling. Dynamo: divergent
	version.)

*sloppy, strict*
	With a sloppy quorum, fallbacks count towards R and W. With a strict quorum only the slots do. (Dynamo: sloppy
	quorum. Riak: pr and pw are strict. Cassandra: strict at every level but ANY.)

*slot*
	One of the N places in a partition's row of the ring. The member in it holds a replica. (Riak: primary.)

*standby*
	A member that runs but holds no partitions, until *kv-member active* or *kv-scale*(1) gives it some.

*tombstone*
	The record that a delete stores, so that replicas which missed the delete learn of it. (Cassandra, Riak: the same.)

*verdict on a start*
	The voters' decision whether a daemon's directory is the one that it last ran with. A start that has a verdict is
	*judged*.

*voter*
	One of up to seven members that agree, by majority, on each change of the cluster map. (Riak has one claimant in
	their place.)

# COMMANDS

*kv*(1) lists all commands. *kv-cluster*(1) runs a throwaway cluster on one machine.

Plumbing, whose output is stable to the byte: *kv-get*(1), *kv-put*(1), *kv-del*(1), *kv-scan*(1).

For scripts: *kv-watch*(1) follows the changes of keys, *kv-lock*(1) runs a command under a lock, *kv-update*(1) changes a linearizable
key in one step, and *kv-merge*(1) merges siblings.

Backups: *kv-backup*(1) saves the whole cluster, *kv-dump*(1) saves one keyspace, and *kv-restore*(1) restores either.

Porcelain, for people: *kv-init*(1) makes a cluster, and *kv-member*(1) changes its members; *kv-status*(1), *kv-ring*(1) and
*kv-explain*(1) show it; *kv-keyspace*(1) makes and lists keyspaces; *kv-wait*(1) waits until it is
ready or settled; *kv-config*(1) shows settings; *kv-bench*(1) measures.

Across hosts: *kv-install*(7) explains the installation. *kv-access*(1) makes the keys that encrypt tcp, and lets clients in.
*kv-network*(7) covers host names, slow links and floods.

For operation: *kv-scale*(1) adds and removes members as the load changes, *kv-can-stop*(1) says whether a member
may be stopped, *kv-metrics*(1) prints the metrics for Prometheus, *kv-top*(1) shows live what each member does, and
*kv-repair-now*(1) compares replicas at once.

On the files of a stopped daemon: *kv-fsck*(1) verifies a whole directory; *kv-sst*(1) and *kv-log*(1) show
and verify SSTables and commit logs; *kv-format*(5) describes every byte. *kv-recover*(1) recovers a cluster that has lost
its voters, has new addresses, or is a copy.

Daemons: *kv-node*(8), *kv-gossip*(8), *kv-coordinator*(8), *kv-repair*(8).

For applications: the gateway *kv-redis*(8) serves Redis clients, and *kv-import-redis*(1) copies the data of a running Redis.
The gateway *kv-http*(8) serves keys over HTTP, and has a console that shows the cluster in a browser.

A duration is a whole number with one of the units ns, us, ms, s, m, h and d. Several such parts add up, as in _1h30m_.

In all commands *--* ends the options, so that a key or value such as _-5_ may follow (*kv-put --
offset -5*); stdout carries data and nothing else, and a message on stderr has the form

```
kv-get: KEY: unavailable: tried ENDPOINT (unavailable: 1 of 2 replicas answered (R=2, epoch 41))
```

# EXIT STATUS

The codes are the same in all programs except *kv-lock*(1), which exits with the code of its command:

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
:  unavailable: not done, nothing was stored; busy; a read that timed out
:  yes
|  4
:  unknown: a write without an answer in time; it may have been stored
:  read, then decide
|  5
:  conflict: a condition such as *--if-absent* was not met, a key has siblings where one value was asked for, or another
   change came first
:  read, then decide
|  6
:  corrupt data found
:  no
|  7
:  denied: by the client's role, for missing credentials, or by the permissions of a socket or key file
:  no
|  8
:  a local failure: a file, stdout, the disk, permissions here
:  after fixing it
|  130
:  interrupted
:  -

A command that a signal ends has the shell's code for it: 143 after SIGTERM; 141 for a stream whose
reader has gone, as in *kv-scan | head*.

If several things went wrong, the first of these is returned: 7, 8, 2, 6, 4, 3, 5, 1.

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
	The file with the cluster's key, for tcp. It overrides a client's own key in kv.toml, and so grants full access.
	Commands warn on stderr when both keys are set. The gateways never use this key.

*KV_BIN*, *KV_CLUSTER_DIR*
	Where *kv-cluster*(1) finds the programs, and where it keeps its cluster.

# FILES

_~/.config/kv/kv.toml_, _/etc/kv/kv.toml_
	Settings; *kv.toml*(5).

_/etc/kv/member-N.toml_
	Settings of member N's daemons under systemd.

_/usr/share/doc/kv_, _/usr/share/kv_
	Recipes and other guides; alert rules and a dashboard.

Each daemon's page lists its files.

# A FIRST SESSION

Start a throwaway cluster of three members on this machine:

```
$ kv-cluster up 3
$ eval "$(kv-cluster env)"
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
$ kv-cluster kill 2
$ kv-get greeting
hello
$ echo again | kv-put greeting
$ kv-status
```

Start it, and wait until all copies are equal:

```
$ kv-cluster start 2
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
$ kv-cluster down --purge
```

# SEE ALSO

*kv-consistency*(7), *kv-protocol*(7), *kv.toml*(5)

Giuseppe DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", 2007.
