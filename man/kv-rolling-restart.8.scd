kv-rolling-restart(8)

# NAME

kv-rolling-restart - restart the members one after the other, and then the gateways

# SYNOPSIS

*kv-rolling-restart* [options] [_MEMBER_...]++
*kv-rolling-restart* *--gateways*

# DESCRIPTION

Before each restart it waits until all copies are equal (*kv-wait*(1)), and asks *kv-can-stop*(1) whether reads and
writes go on without the member. If they would not, it ends.
Without *--with* it restarts only members of this host: those that have a file _/etc/kv/member-N.toml_ and whose units are
enabled or running. Without a _MEMBER_ it restarts all of those, and with *--with* all members of the cluster.

Without *--with* and _MEMBER_, it then restarts the units _kv-redis@NAME_, _kv-http@NAME_ and _kv-scale_ that run on this host, one
after the other. This also works on a host that has only gateways, and needs no settings there. A gateway finishes the requests that it
has begun, and its clients must connect again. kv-scale is restarted only when the cluster is settled. The units _kv-backup_ and
_kv-metrics_ need no restart, because each run starts the installed program.

# OPTIONS

*--with* _COMMAND_
	What restarts a member; it is given the member's number. If it is not given, the units on this host are
	restarted.

*--gateways*
	Restart only this host's gateways and kv-scale. Use it when the members have been restarted by number or with *--with*.

*--timeout* _SECONDS_
	How long the cluster may take to settle before each restart; _600_ if it is not given.

*--help*
	Print a summary with examples.

# EXIT STATUS

*0*
	All were restarted, and the cluster has settled.

*1*
	A member, a gateway or kv-scale was not restarted: the reason is on stderr.

*2*
	Bad usage; a named member has no units on this host, or this host has nothing to restart. Nothing was restarted.

# EXAMPLES

After an upgrade, members that run on hosts of their own:

```
$ cat restart
#!/bin/sh
ssh "root@host$1" systemctl restart "kv-gossip@$1" "kv-node@$1" "kv-coordinator@$1" "kv-repair@$1"
$ kv-rolling-restart --with ./restart
$ for host in host1 web1; do ssh "root@$host" kv-rolling-restart --gateways; done
```

# SEE ALSO

*kv-can-stop*(1), *kv-wait*(1), *kv-http*(8), *kv-install*(7), *kv-redis*(8)
