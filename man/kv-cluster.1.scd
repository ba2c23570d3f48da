kv-cluster(1)

# NAME

kv-cluster - run a throwaway cluster on this machine, without root

# SYNOPSIS

*kv-cluster* *up* _N_ [options]++
*kv-cluster* *down* [*--purge*]++
*kv-cluster* *env* | *status* | *pids* | *heal*++
*kv-cluster* *kill* | *stop* | *start* | *restart* | *pause* | *resume* _M_ [_DAEMON_]++
*kv-cluster* *add* [_N_] [*--standby*]++
*kv-cluster* *remove* | *wipe* | *dir* _M_++
*kv-cluster* *log* _M_ _DAEMON_++
*kv-cluster* *cut* _A_ _B_ [*--one-way*]++
*kv-cluster* *loss* _PERCENT_

# DESCRIPTION

*kv-cluster* runs the daemons of a cluster as the calling user, for development and for trying out failures. Nothing restarts them
after a crash or a reboot. For real data, see *kv-install*(7).

It ignores your kv.toml, *KV_CONFIG*, *KV_ENDPOINT*, *KV_KEY_FILE* and *KV_KEYSPACE*, so it can run beside a real cluster.

Members are numbered from 1. _DAEMON_ is kv-node, kv-gossip, kv-coordinator or kv-repair; without it, an action applies to all
four. In place of _M_, the word *redis* or *http* names that gateway for *kill*, *stop*, *start*, *restart*, *pause*, *resume*,
*dir* and *log*; it takes no _DAEMON_.

*up* _N_
	Creates a cluster of _N_ members, or restarts an existing one with its data and original options, and waits until it serves.

*down*
	Stops all daemons.

*env*
	Prints the variables that point a shell at this cluster, for *eval "$(kv-cluster env)"*. They replace or unset the
	*KV_ENDPOINT*, *KV_KEY_FILE*, *KV_KEYSPACE* and *KV_CONFIG* of any other cluster, so use another shell for that. Commands then
	use one coordinator, unless *KV_ROUTING* is _true_ (*kv-network*(7)).

*status*, *pids*
	Show the daemons. *status* exits 0 only if all run. The state _lost_ means that a daemon runs but its socket is gone.

*kill*, *stop*, *start*, *restart*, *pause*, *resume*
	*kill* sends SIGKILL, *stop* SIGTERM, *pause* SIGSTOP and *resume* SIGCONT. *kill*, *stop*, *pause* and *start* wait until
	they are done.

*add*, *remove*
	_N_ members (default 1) join, or member _M_ leaves. Both return when the data has moved. A member that *kv-member*(1) has
	already removed or declared dead is only stopped and deleted.

*wipe*
	Deletes the data of a member that is down, as if its disk had been replaced.

*dir*, *log*
	Print a member's directory, or a daemon's log.

*cut*, *loss*, *heal*
	With *--netns*: members _A_ and _B_ lose what they send to each other, or every member loses _PERCENT_ of its incoming
	packets. *heal* undoes both.

# OPTIONS

*--port* _P_
	*up*: member 1 serves clients on TCP port _P_ of 127.0.0.1, member 2 on _P_+1, and so on. Without *--encrypted*, every local
	user has full access. If the default directory already has a cluster without this port, the new cluster gets a directory
	beside it, _kv-cluster-port-P_.

	With any other command, the option selects the cluster that was made with this port.

*--default*
	Select the cluster that *up* without *--port* uses. While there is a second cluster beside it, *down --purge* needs one of
	these two options. If only the second one exists, the commands use it without an option.

*--redis* _PORT_
	*up*: start *kv-redis*(8) on this port of 127.0.0.1, with the cp keyspaces _redis_ and _redis1_ as databases 0 and 1.

*--http* _PORT_
	*up*: start *kv-http*(8) and its console on this port of 127.0.0.1.

	Both options also add the gateway to a cluster that exists, and later *up* commands start it again. Every local user can
	connect, unless a password or token is set. *kv-cluster* therefore starts the gateway with
	*KV_ALLOW_LOCAL_USERS*, and says so. It does not if *--set* gives that gateway a _password\_file_, a _token\_file_ or
	_allow\_local\_users_.

*--partitions* _Q_
	*up*: the number of partitions. Default: 64.

*--dc* _K_
	*up*: spread the members over _K_ data centres, in turn.

*--standby* _S_
	*up*: _S_ more members stand by, without partitions. With *add* it takes no number, and the new members stand by.

*--set* _NAME_=_VALUE_
	*up*: write a setting of *kv.toml*(5) for all members, such as _value\_bytes\_max=64MiB_ or _node.memory=1GiB_. It may be
	repeated. Members' settings apply only when the cluster is created. A gateway's, such as _redis.scripts_, also apply later,
	and restart it.

*--tcp*
	*up*: all daemons listen on free loopback ports in place of Unix sockets.

*--encrypted*
	*up*: like *--tcp*, with a cluster key. A _cluster.key_ that is already in the cluster's directory is used.

*--address* _A_
	*up*: with *--encrypted*, listen at address _A_ in place of 127.0.0.1.

*--netns*
	*up*: give each member a network namespace and an address of its own, and encrypt. This needs root.

*--purge*
	*down*: remove the data, too.

*--one-way*
	*cut*: lose only what _A_ sends to _B_.

*-h*, *--help*
	Print a summary with examples.

# EXIT STATUS

*0*
	Done.

*1*
	*status*: some daemon does not run.

*2*
	Bad usage; there is no such cluster or member; the cluster is up already; a port is in use.

*3*
	A daemon did not start or stop in time. The message shows the end of its log. *add* also exits 3 if the join was not
	confirmed; it may still take effect.

*8*
	A program is not installed.

*remove* passes on the exit status of *kv-member*(1).

# ENVIRONMENT

*KV_CLUSTER_DIR*
	The cluster's directory. Each directory is a separate cluster. Default: _$XDG\_STATE\_HOME/kv-cluster_
	(_~/.local/state/kv-cluster_), or _/tmp/kv-cluster-UID_ if that cannot be created.

*KV_BIN*
	A directory with kv's programs, to use in place of the installed ones.

# FILES

_KV\_CLUSTER\_DIR/member-M/_
	The member's kv.toml, _data/_, a log and a pid file for each daemon, and the sockets.

_KV\_CLUSTER\_DIR/gateway-redis/_, _KV\_CLUSTER\_DIR/gateway-http/_
	The gateway's log and pid file, and its kv.toml, which each *up* writes anew. With *--encrypted*, _client.toml_ keeps the key
	of the gateway's client, _gateway-redis_ or _gateway-http_, which has the role _admin_.

The default cluster has its sockets in *$XDG_RUNTIME_DIR*. A logout removes them while the daemons keep running; *up* then
restarts the daemons.

# EXAMPLES

```
$ kv-cluster up 3 --http 7080 --redis 6379 --set redis.idle_timeout=24h
$ kv-cluster kill 2
$ kv-cluster log redis
$ kv-cluster down --purge
```

# SEE ALSO

*kv*(7), *kv-http*(8), *kv-install*(7), *kv-redis*(8), *kv-status*(1)
