kv-serve(8)

# NAME

kv-serve - run a member's four daemons in the foreground

# SYNOPSIS

*kv-serve* *--directory* _DIR_ *--founders* _LIST_ [*--member* _N_] [options]++
*kv-serve* *--directory* _DIR_ *--member* _N_ *--address* _ADDRESS_ [*--seed* _ADDRESS_] [*--join*] [options]

# DESCRIPTION

*kv-serve* runs one member in a container, or under a supervisor other than systemd. It needs the cluster's key in *KV_KEY_FILE*, and no settings file. The
daemons' logs go to stderr, with the daemon's name before each line.

On SIGTERM, SIGINT or SIGQUIT it stops the daemons, beginning with kv-coordinator, and exits 0. SIGHUP is ignored. If a daemon ends by itself,
*kv-serve* stops the others and fails, so that the supervisor starts the member again. Use *kv-wait --self* as its readiness probe, but not for liveness.

Without *--founders* and *--join*, a new member waits for *kv-init*(1) or *kv-member add*. Start it that way, too, to change its address with *kv-member endpoint*.
If that changes its *--host*, also run *kv-member label*.

A cluster of one or two members gains replicas as hosts join, up to three (*kv-keyspace*(1), *Automatic N*). To move a cluster of one member to another host,
use *kv-member replace* instead of *--join*.

# FOUNDERS

The founders create a cluster once all of them have answered for 15 seconds, have the same list and partitions, and belong to none. Until then each logs whom it waits for.
A founder with an empty directory takes the cluster that it finds, and refills. One that has its data starts alone.

If all founders of a cluster that has grown lose their disks or are removed, they could create a second one. Two options prevent that:

- With *--peers*, every address of that name must also answer and belong to no cluster, and the founders must be among them. A stopped container has no address.
- A founder with *--seed* never creates a cluster. Add that once the cluster has grown.

A member that was removed or declared dead fails with exit 2, even with an empty directory, and needs a new number.

# OPTIONS

*--directory* _DIR_
	The directory for the member's data. It is created if it does not exist.

; include host-options

*--host* _NAME_
	The machine. No two replicas of a key are put on members with the same one. The default is the member's address.

*--help*
	Print a summary with examples.

# ENVIRONMENT

Each option can come from a variable with its name: *KV_DIRECTORY*, *KV_FOUNDERS*, *KV_MEMBER*, *KV_SEED*, *KV_JOIN*=_true_ and so on. An option overrides its variable.
*KV_PORT* is ignored if it is a URL, as Kubernetes sets it for a service named kv.

*KV_LISTEN_TIME* replaces the founders' 15 seconds; with *--peers*, make it longer than DNS caches that name. The daemons read their other settings from the variables in *kv.toml*(5), such as *KV_NODE_MEMORY*.

# EXIT STATUS

*0*
	A signal has stopped the member.

*2*
	The usage or a setting is wrong, the founders disagree, or the member may not join.

*3*
	Another kv-serve uses the directory, or the member's name or address is not available yet.

*7*
	The directory cannot be written, others can read the key, or the other members have another key.

*8*
	A daemon was killed, or has failed. Other codes of a daemon are passed on.

# FILES

_DIR/kv-serve.toml_
	The member's settings, which each start replaces. Commands on the same host can name it in *KV_CONFIG*.

# EXAMPLES

```
$ export KV_KEY_FILE=cluster.key
kv2$ kv-serve --member 2 --founders kv1,kv2,kv3 --directory /data
kv4$ kv-serve --member 4 --address kv4 --seed kv1 --join --directory /data
kv2$ KV_CONFIG=/data/kv-serve.toml kv-status
```

# SEE ALSO

*kv-install*(7), *kv-setup*(8), *kv-wait*(1), *kv.toml*(5), *kv-security*(7)
