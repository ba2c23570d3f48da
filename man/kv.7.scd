kv(7)

# NAME

kv - a distributed key-value store of small programs

# DESCRIPTION

kv stores each key and its value on N different members of a cluster, and keeps working when members fail. Any member serves any
key. The design follows Amazon's Dynamo: it uses consistent hashing, quorums, hinted handoff, version vectors and Merkle trees. kv
also has linearizable keyspaces, for locks and counters.

Each member runs four daemons. The commands fit into shell pipelines, and gateways serve HTTP and Redis clients.

This page is the overview and the glossary. *kv-consistency*(7) says what kv promises, and *kv-install*(7) lists the guides.
*kv-security*(7), *kv-network*(7), *kv-records*(5), *kv-protocol*(7) and *kv-format*(5) cover those subjects, and
_/usr/share/doc/kv/client.md_ covers the C++ client.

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

A client talks only to a *kv-coordinator*(8), which sends each request to the *kv-node*(8) of each replica. *kv-repair*(8) keeps
the replicas equal. Each daemon gets the cluster map and the members' liveness from its own member's *kv-gossip*(8).

# TERMS

Parentheses give the terms of other systems, where they differ.

*alive, suspect, down*
	The states that gossip assigns to a member, by its heartbeats. A member is *dead* only when an admin has declared it so, which
	is permanent. (Cassandra: up and down.)

*anti-entropy*
	The background repair in which kv-repair compares replicas by their *Merkle trees*, and exchanges the records that differ.
	(Cassandra: repair. Riak: active anti-entropy.)

*ap, cp*
	The two kinds of keyspace. An ap keyspace uses quorums, and its keys may have siblings. In a cp keyspace each key is
	linearizable. (For cp, Cassandra: lightweight transactions. Riak: strong consistency.)

*cluster map, epoch*
	The cluster map lists the members, the ring, the keyspaces and the clients' keys. Its epoch is a number that rises with each
	change. (Cassandra: cluster metadata. Riak: ring state.)

*cluster's time*
	The median of the members' clocks. Timestamps and expiry use it. After its start, a member of a cluster of three or more
	treats the time as *disputed* until a second clock agrees.

*context*
	The version vector that a client carries from a get to a put, so that the put replaces exactly what the get has seen. A put or
	delete without a context is called *plain*. (Riak: causal context.)

*coordinator*
	The kv-coordinator that executes a request. Its member need not hold the key. (In Dynamo it is normally a replica.)

*displaced*
	A daemon whose address in the cluster map does not lead to it is displaced, and serves nothing.

*dot, version vector*
	A dot identifies one write by the replica that minted it and a counter. A version vector says which dots a record has seen.
	(Dynamo: vector clock. Riak: dotted version vector.)

*fallback*
	A member that takes writes, and answers gets, for a replica that is down or late. (Riak: fallback vnode.)

*fence*
	A number that rises with each holder of a lock, so that a resource can refuse a former holder. (Elsewhere: fencing token.)

*finding*
	One problem that *kv-status*(1) reports, with a code, a severity, its evidence and its cure.

*gateway*
	A daemon that serves another protocol to applications, and is itself a client of the cluster: *kv-redis*(8) or *kv-http*(8).
	It keeps no data and is not part of a member.

*hint, hinted handoff*
	A hint is a write that a fallback keeps for a replica that is down or late. Hinted handoff delivers it when the replica
	returns.

*incarnation*
	A random number that identifies an unbroken history of a kv-node's data. The kv-node draws a new one when it may have lost
	writes, so that it uses no dot twice. (Riak: vnode id and actor epoch.)

*intent*
	A transaction's lock on a key, which is stored beside the value and has the planned change. The intent at the transaction's
	_primary_ key records the outcome. (CockroachDB: write intent. Percolator: lock.)

*key group*
	The keys that are equal up to a separator, in a keyspace that was created with *--group-by*. They share a partition, so a scan
	of them reads only that one. (Cassandra: partition.)

*keyspace*
	A set of keys with its own N, R, W and kind. (Riak: bucket type.)

*lww*
	Last write wins. In a keyspace with this setting, the write with the highest timestamp replaces concurrent ones. (Cassandra:
	always. Riak: last\_write\_wins.)

*member*
	One instance of each of the four daemons, under one member number. A member has labels (data centre, rack, host), endpoints
	and a weight. Several members may share a host. In kv, *node* means only the process kv-node. (Dynamo, Cassandra, Riak: node.)

*mint*
	To turn a put into a new version of its key. One replica applies the put to its record and gives it a dot, and the others
	merge the result. (Riak: coordinate a put.)

*move*
	The transfer of a replica from its *owner* to a *successor*, after a change of the members or of a placement. (Cassandra:
	bootstrap, decommission. Riak: ownership handoff.)

*N, R, W*
	N is the number of replicas of each key, from 1 to 9. A get reads R of them, and W must have a put on disk before it is
	acknowledged. (Cassandra: replication factor and consistency levels. Riak: n\_val, r, dw.)

*owed*
	A repair is owed if a write did not reach a replica and no fallback holds a hint for it. A kv-node records that, and kv-repair
	then compares the partition first.

*partition, token*
	A key's token is the hash of its keyspace and its name. The tokens are divided into equal ranges, the partitions, whose number
	is fixed when the cluster is created. With key groups, the token of the key's group chooses the partition. (Cassandra: token
	range.)

*patience*
	How long a coordinator waits for a silent replica before it *gives the replica up*, by default one second.

*placement*
	A table that assigns the partitions to members. Keyspaces with the same N, and the same number of replicas in each data
	centre, share one. (Cassandra: replication strategy.)

*proven*
	A replica is proven when anti-entropy has found it equal to all others.

*purge*
	The removal of tombstones and expired values from the disks, once all replicas agree on them. There is no grace period.
	(Cassandra: tombstone garbage collection. Riak: reaping.)

*read repair*
	The repair in which a get sends the newest record to the stale replicas that it has read.

*refilling, whole*
	A refilling replica has lost data, and is fetching it from the others. A whole replica has lost nothing. (Cassandra: rebuild.
	Riak: partition repair.)

*replica*
	One member's copy of a partition. Many pages and messages call it a *copy*. (Riak: vnode.)

*ring, preference list*
	The ring consists of all placements. It has a row for each partition, the preference list, which names the slots in order of
	preference, and then the fallbacks.

*segment*
	One of the parts into which *kv-scan --segment* divides a keyspace. It consists of whole partitions. The files of the commit
	log are also called segments.

*settled*
	The cluster is settled when all members run, the replicas are equal, and no hint, owed repair, refill, move or change of N is
	pending. *kv-wait --settled* waits for that.

*sibling*
	One of several values of a key whose writers did not know of each other. (Dynamo: divergent version.)

*sloppy, strict*
	With a sloppy quorum, fallbacks count towards R and W when too few of the key's own replicas respond. With a strict quorum,
	they never count. (Riak: pr and pw are strict. Cassandra: strict at every level but ANY.)

*slot*
	One of the first N places in a partition's preference list. The member in a slot holds a replica. (Riak: primary.)

*standby*
	A member that runs but holds no partitions, until *kv-member active* or *kv-scale*(1) gives it some.

*tombstone*
	The record that a delete stores, so that replicas which missed the delete learn of it.

*verdict on a start*
	The voters' decision whether a daemon has started with the same directory that it last ran with, and not with an empty or
	older one. Messages call a start that has a verdict *judged* or *confirmed*.

*voter*
	One of up to seven members that agree, by majority, on each change of the cluster map. (Riak has one claimant in their place.)
	A leaving member votes while it has data, if there would otherwise be fewer than three voters.

# COMMANDS

*kv*(1) without arguments lists all commands. Start with these:

|[ keys and values
:< *kv-get*(1), *kv-put*(1), *kv-del*(1), *kv-scan*(1), whose output is stable to the byte
|  locks and atomic changes
:  *kv-lock*(1), *kv-update*(1), *kv-txn*(1)
|  backups
:  *kv-backup*(1), *kv-restore*(1)
|  administration
:  *kv-status*(1), *kv-keyspace*(1), *kv-member*(1), *kv-access*(1)

In all commands, *--* ends the options, so that a key or value may begin with a dash, as in *kv-put -- offset -5*. Where a lone
dash means stdin, it must stand before any *--*. After *--* it may be data, so the command exits 2. *kv-put --value -* stores a
dash, and *echo - | kv-get -* reads the key of that name.

A duration is a whole number with one of the units ns, us, ms, s, m, h and d, or a sum such as _1h30m_.

A change of the cluster map needs a majority of the voters. *kv-member*(1) gives them *--timeout* plus a millisecond for each
partition. Every command that makes such a change returns when all daemons of all running members have it. After *--timeout* it
names those that lack it on stderr, and still exits 0 unless its page says otherwise, because they get the change when they
return. It asks each member's coordinator at its endpoint in the map, so it skips a member whose coordinator is down, and waits for
the whole timeout if a firewall blocks one.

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
:  The usage or input is bad, or exceeds a limit. For a daemon: its configuration or data format is wrong, or its directory is
   locked.
:  no
|  3
:  Unavailable: the request was not executed, and nothing was stored. This includes a busy cluster and a read that timed out.
   A stream, restore or import may have stored its other records.
:  yes
|  4
:  Unknown: a write got no answer in time, and may have been stored.
:  read, then decide
|  5
:  Conflict: a condition such as *--if-absent* was not met, a key has siblings where one value was asked for, or another change
   came first.
:  read, then decide
|  6
:  Corrupt data was found.
:  no
|  7
:  Denied by the client's role, for missing credentials, by the permissions of a socket or key file, or because the keyspace is
   read-only or at its size limit.
:  no
|  8
:  A local operation failed: on a file, stdout or the disk, or for lack of permissions on this host.
:  after fixing it
|  130
:  The command was interrupted.
:  -

; include exit-order

A command that is ended by a signal has the shell's code for it: 143 after SIGTERM, or 141 after SIGPIPE, as in *kv-scan | head*.
A member's daemons ignore SIGHUP. The gateways reload their certificates on it, and kv-http also its token.

# ENVIRONMENT

*KV_CONFIG*
	The file to read settings from, in place of _~/.config/kv/kv.toml_ or _/etc/kv/kv.toml_.

*KV_ENDPOINT*, *KV_KEYSPACE*, *KV_TIMEOUT*
	The coordinators to try, the keyspace to work in, and the time to wait for an operation.

*KV_KEY_FILE*
	The file with the cluster's key. In commands it overrides a client's own key, with a warning, and so grants full access.

*kv.toml*(5) describes the settings, and says when these variables override a file.

# FILES

_/usr/share/doc/kv_
	Recipes for operators, and other guides.

_/usr/share/kv_
	Alert rules and a dashboard.

# EXAMPLES

_/usr/share/doc/kv/tutorial.md_ continues this example with failures, conflicts and backups.

```
$ kv-cluster up 3 && eval "$(kv-cluster env)"
$ echo hello | kv-put greeting
$ kv-get greeting
hello
$ kv-cluster down --purge
```

# SEE ALSO

*kv-consistency*(7), *kv-protocol*(7), *kv.toml*(5)

Giuseppe DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", 2007.
