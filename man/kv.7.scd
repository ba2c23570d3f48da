kv(7)

# NAME

kv - a distributed key-value store of small programs

# DESCRIPTION

kv stores each key and its value on N different members of a cluster, and keeps working when members fail. Any member serves
any key. The design follows Amazon's Dynamo: it uses consistent hashing, quorums, hinted handoff, version vectors and Merkle trees.
kv also has linearizable keyspaces, for locks and counters.

Each member runs four daemons. Users work with commands that fit into shell pipelines, and applications can use gateways for HTTP and
Redis clients.

This page is the overview and the glossary. *kv-consistency*(7) says what kv promises, and *kv-protocol*(7) describes the wire
protocol. _/usr/share/doc/kv/client.md_ shows how to use the C++ client.

# ARCHITECTURE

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

A client talks only to coordinators. A coordinator sends each request to the kv-nodes that hold the key's replicas, on its own member
or on others. kv-repair delivers hints to the kv-nodes and compares their replicas. Each daemon gets the cluster map and the members'
liveness from its own member's kv-gossip.

# TERMS

The parentheses at the end of an entry give the term that Dynamo, Cassandra or Riak use, if they have one.

*alive, suspect, down*
	The states that gossip assigns to a member, by its heartbeats. A member is *dead* only when an admin has declared it so, which is
	permanent. (Cassandra: up and down.)

*anti-entropy*
	The background repair in which kv-repair compares replicas by their *Merkle trees*, and exchanges the records that differ.
	(Cassandra: repair. Riak: active anti-entropy.)

*ap, cp*
	The two kinds of keyspace. An ap keyspace is writable while W replicas (or fallbacks, if it is sloppy) are up, and its keys may have siblings. In a cp
	keyspace each key is linearizable. (For cp, Cassandra: lightweight transactions. Riak: strong consistency.)

*cluster map, epoch*
	The cluster map lists the members, the ring, the keyspaces and the clients' keys. Its epoch is a number that rises with each change.
	(Cassandra: cluster metadata. Riak: ring state.)

*cluster's time*
	The median of the members' clocks. Timestamps and expiry use it. In a cluster of three or more, the time is *disputed* at a member
	from its start until a second clock agrees. Nothing expires there meanwhile, and requests that need the time exit with 3.

*context*
	The version vector that a client carries from a get to a put, so that the put replaces exactly what the get has
	seen. A put or delete without a context is called *plain*. (Dynamo: context. Riak: causal context.)

*coordinator*
	The kv-coordinator that executes a request. Its member need not hold the key. (Cassandra, Riak: the same. In Dynamo it
	is normally a replica of the key.)

*displaced*
	A daemon is displaced if its address in the cluster map does not lead to it. It then serves nothing.

*dot, version vector*
	A dot identifies one write by the replica that minted it and a counter. A version vector says which dots a record has
	seen. (Dynamo: vector clock. Riak: dotted version vector.)

*fallback*
	A member that takes writes, and answers gets, for a replica that is down or late. (Riak: fallback vnode.)

*fence*
	A number that rises with each holder of a lock, so that a resource can refuse a former holder. (Elsewhere: fencing token.)

*gateway*
	A daemon that serves another protocol to applications, and is itself a client of the cluster: *kv-redis*(8) or *kv-http*(8). It keeps no
	data and is not part of a member.

*hint, hinted handoff*
	A hint is a write that a fallback keeps for a replica that is down or late. Hinted handoff delivers it when the replica returns. (Dynamo,
	Cassandra, Riak: the same.)

*incarnation*
	A random number that identifies an unbroken history of a kv-node's data. The kv-node draws a new one when it may have lost writes, so
	that it uses no dot twice. (Riak: vnode id and actor epoch.)

*intent*
	A transaction's lock on a key, which is stored beside the value and has the planned change. The intent at the transaction's _primary_ key
	decides the outcome. (CockroachDB: write intent. Percolator: lock.)

*key group*
	The keys that are equal up to a separator, in a keyspace that was created with *--group-by*. They share a partition, so a scan
	of them reads only that one. (Cassandra: a partition, named by its partition key.)

*keyspace*
	A set of keys with its own N, R, W and kind. The keyspace _default_ is created with the cluster. (Cassandra: keyspace.
	Riak: bucket type.)

*lww*
	Last write wins. In a keyspace with this setting, the write with the highest timestamp replaces concurrent ones.
	(Cassandra: always. Riak: last\_write\_wins.)

*member*
	One instance of each of the four daemons, under one member number. A member has labels (data centre, rack, host), endpoints and a
	weight. Several members may share a host. In kv, *node* means only the process kv-node. (Dynamo, Cassandra, Riak: node.)

*mint*
	To turn a put into a new version of its key. One replica applies the put to its record and gives it a dot, and the others merge the
	result. (Riak: coordinate a put.)

*move*
	The transfer of a replica from its *owner* to a *successor*, after members have joined or left. (Cassandra:
	bootstrap, decommission. Riak: ownership handoff.)

*N, R, W*
	N is the number of replicas of each key. A get reads R of them, and W must have a put on disk before it is
	acknowledged. (Cassandra: replication factor and consistency levels. Riak: n\_val, r, dw.)

*owed*
	A repair is owed if a write did not reach a replica and no fallback holds a hint for it. A kv-node records that, and kv-repair
	then compares the partition first.

*partition, token*
	A key's token is the hash of its keyspace and its name. The tokens are divided into equal ranges, the partitions, whose
	number is fixed when the cluster is created. With key groups, the token of the key's group chooses the partition.
	(Dynamo, Riak: partition. Cassandra: token range; its partition is kv's key group.)

*patience*
	The time for which a coordinator waits for a silent replica before it *gives the replica up*. It is one second by default. A fallback
	counts towards a quorum only if the replicas that were not given up cannot form it.

*placement*
	A table that assigns the partitions to members. Keyspaces with the same N, and the same number of replicas in each
	data centre, share one. (Cassandra: replication strategy.)

*proven*
	A replica is proven when anti-entropy has found it equal to all others.

*purge*
	The removal of tombstones and expired values from the disks, once all replicas agree on them. There is no grace
	period. (Cassandra: tombstone garbage collection. Riak: reaping.)

*read repair*
	The repair in which a get sends the newest record to the stale replicas that it has read. (Dynamo, Cassandra, Riak: the same.)

*refilling, whole*
	A refilling replica has lost data, and is fetching it from the others. A whole replica has lost nothing.
	(Cassandra: rebuild. Riak: partition repair.)

*replica*
	One member's copy of a partition. Many pages and messages call it a *copy*. (Cassandra: replica. Riak: vnode.)

*ring, preference list*
	The ring consists of all placements. It has a row for each partition, the preference list, which names the slots in order of
	preference, and then the fallbacks. (Dynamo, Riak: the same.)

*segment*
	One of the parts into which *kv-scan --segment* divides a keyspace. It consists of whole partitions. The files of the commit log are
	also called segments. (Elsewhere: a segment of a parallel scan.)

*settled*
	The cluster is settled when all members run, the replicas are equal, and no hint, owed repair, refill or move is pending.
	*kv-wait --settled* waits for that.

*sibling*
	One of several values of a key whose writers did not know of each other. (Riak: sibling. Dynamo: divergent
	version.)

*sloppy, strict*
	With a sloppy quorum, fallbacks count towards R and W when too few of the key's own replicas respond. With a strict quorum, they never
	count. (Dynamo: sloppy quorum. Riak: pr and pw are strict. Cassandra: strict at every level but ANY.)

*slot*
	One of the first N places in a partition's preference list. The member in a slot holds a replica. (Riak: primary.)

*standby*
	A member that runs but holds no partitions, until *kv-member active* or *kv-scale*(1) gives it some.

*tombstone*
	The record that a delete stores, so that replicas which missed the delete learn of it. (Cassandra, Riak: the same.)

*verdict on a start*
	The voters' decision whether a daemon has started with the same directory that it last ran with, and not with an empty or older one.
	Messages call a start that has a verdict *judged* or *confirmed*.

*voter*
	One of up to seven members that agree, by majority, on each change of the cluster map. (Riak has one claimant in
	their place.) A leaving member votes while it has data, if there would otherwise be fewer than three voters.

# COMMANDS

*kv*(1) lists all commands. *kv-cluster*(1) runs a throwaway cluster on one machine.

*Keys and values*
	*kv-get*(1), *kv-put*(1), *kv-del*(1) and *kv-scan*(1) read and write keys. Their output is stable to the byte, so scripts can rely on it.
	*kv-watch*(1) follows the changes of keys, *kv-lock*(1) runs a command under a lock, *kv-update*(1) changes a linearizable
	key in one step, *kv-txn*(1) changes several together, and *kv-merge*(1) merges siblings.

*Backups*
	*kv-backup*(1) saves the whole cluster, *kv-dump*(1) saves one keyspace, and *kv-restore*(1) restores either.

*Administration*
	*kv-init*(1) creates a cluster, *kv-member*(1) changes its members, and *kv-keyspace*(1) creates, changes and lists keyspaces.
	*kv-scale*(1) adds and removes members as the load changes. *kv-can-stop*(1) says whether a member may be stopped, and
	*kv-rolling-restart*(8) restarts the members in turn. *kv-repair-now*(1) compares replicas at once, and *kv-bench*(1) measures
	throughput and latency.

*State of the cluster*
	*kv-status*(1) shows the members and their problems, *kv-ring*(1) the partitions, *kv-explain*(1) the replicas of one key, and
	*kv-config*(1) the settings. *kv-top*(1) shows live what each member does, and *kv-metrics*(1) prints the metrics for Prometheus.
	*kv-wait*(1) waits until the cluster is ready or settled.

*Several hosts*
	*kv-install*(7) introduces the installation, and *kv-setup*(8) makes a host a member. *kv-access*(1) creates the keys that encrypt tcp and
	admit clients (*kv-security*(7)). *kv-network*(7) covers host names, slow links and floods.

*Files of a stopped daemon*
	*kv-fsck*(1) verifies a whole directory. *kv-sst*(1) and *kv-log*(1) show and verify SSTables and commit logs, whose formats are in
	*kv-format*(5). *kv-recover*(1) recovers a cluster that has lost its voters, has new addresses, or is a copy of another.

*Daemons*
	Each member runs *kv-node*(8), *kv-gossip*(8), *kv-coordinator*(8) and *kv-repair*(8).

*Gateways*
	*kv-redis*(8) serves Redis clients, and *kv-import-redis*(1) copies the data of a running Redis. *kv-http*(8) serves keys over HTTP, and
	has a console that shows the cluster in a browser.

## Conventions

A duration is a whole number with one of the units ns, us, ms, s, m, h and d. Several such parts add up, as in _1h30m_.

In all commands, *--* ends the options, so that a key or value may begin with a dash, as in *kv-put -- offset -5*.

A command writes only data to stdout. Messages go to stderr, in this form:

```
kv-get: KEY: unavailable: tried ENDPOINT (unavailable: 1 of 2 replicas answered (R=2, epoch 41))
```

# EXIT STATUS

The codes are the same in all programs except *kv-lock*(1), which exits with the code of its command.

[[ *Code*
:[ *Meaning*
:[ *Retry?*
|  0
:  Success. Deleting a missing key also succeeds.
:  -
|  1
:  The key does not exist, or a yes/no command answers no.
:  -
|  2
:  The usage or input is bad, or exceeds a limit. For a daemon: its configuration or data format is wrong, or its directory is locked.
:  no
|  3
:  Unavailable: the request was not executed, and nothing was stored. This includes a busy cluster and a read that timed out.
:  yes
|  4
:  Unknown: a write got no answer in time, and may have been stored.
:  read, then decide
|  5
:  Conflict: a condition such as *--if-absent* was not met, a key has siblings where one value was asked for, or another
   change came first.
:  read, then decide
|  6
:  Corrupt data was found.
:  no
|  7
:  Denied by the client's role, for missing credentials, by the permissions of a socket or key file, or because the keyspace is read-only or at its size limit.
:  no
|  8
:  A local operation failed: on a file, stdout or the disk, or for lack of permissions on this host.
:  after fixing it
|  130
:  The command was interrupted.
:  -

On SIGHUP, kv-http reloads its token and certificate. The daemons and kv-redis ignore it.

A command that is ended by a signal has the shell's code for that signal. That is 143 after SIGTERM, and 141 if the reader of its output has
gone, as in *kv-scan | head*.

If several errors occur, the command exits with the first of these codes that applies: 7, 8, 2, 6, 4, 3, 5, 1.

# ENVIRONMENT

*KV_ENDPOINT*
	The coordinators to try, in order, separated by commas or spaces.

*KV_KEYSPACE*
	The keyspace to work in.

*KV_ROUTING*
	_true_ or _false_: whether clients spread their requests over all members (*kv-network*(7)).

*KV_TIMEOUT*
	The time to wait for an operation. A command waits longer while its data is moving over a slow link (*kv-network*(7)).

*KV_CONFIG*
	The file to read settings from.

*KV_LOG_LEVEL*
	The lowest level of the events that daemons log.

*KV_KEY_FILE*
	The file with the cluster's key, for tcp. It overrides a client's own key in kv.toml, and so grants full access.
	Commands warn on stderr when both keys are set. The gateways never use this key.

*KV_BIN*, *KV_CLUSTER_DIR*
	The directories in which *kv-cluster*(1) finds the programs and keeps its cluster.

*kv.toml*(5) names the variables that override other settings.

# FILES

_~/.config/kv/kv.toml_, _/etc/kv/kv.toml_
	The settings; see *kv.toml*(5).

_/etc/kv/member-N.toml_
	The settings of member N's daemons under systemd.

_/usr/share/doc/kv_
	Recipes for operators, and other guides.

_/usr/share/kv_
	Alert rules and a dashboard.

Each daemon's page lists its files.

# A FIRST SESSION

Start a throwaway cluster of three members on this machine:

```
$ kv-cluster up 3
$ eval "$(kv-cluster env)"
```

Store a value, read it, and show its replicas:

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

Kill a member. No data is lost, and requests still succeed:

```
$ kv-cluster kill 2
$ kv-get greeting
hello
$ echo again | kv-put greeting
$ kv-status
```

Start the member again, and wait until all replicas are equal:

```
$ kv-cluster start 2
$ kv-wait --settled
```

Put two values with the same context, as two concurrent writers would. Both stay as siblings, until a third put replaces them:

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

Stop the cluster and remove its data:

```
$ kv-cluster down --purge
```

# SEE ALSO

*kv-consistency*(7), *kv-protocol*(7), *kv.toml*(5)

Giuseppe DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", 2007.
