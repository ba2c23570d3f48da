kv-rolling-restart(8)

# NAME

kv-rolling-restart - restart members and gateways one at a time

# SYNOPSIS

*kv-rolling-restart* [options] [_MEMBER_...]++
*kv-rolling-restart* *--gateways* | *--check*

# DESCRIPTION

*kv-rolling-restart* restarts members while the cluster keeps serving. Before each member, it waits until the cluster has settled
(*kv-wait*(1)), and exits if *kv-can-stop*(1) reports that the member cannot be stopped safely. Before the first restart, it
also checks that no member is too old to serve beside this release. _/usr/share/doc/kv/upgrading.md_ has the steps of an upgrade.

By default it restarts this host's members: those with a file _/etc/kv/member-N.toml_ and an enabled or running kv-node unit. It
then restarts the host's running _kv-redis@NAME_, _kv-http@NAME_ and _kv-scale_ units, unless you give _MEMBER_ or *--with*. A host
with only gateways needs no settings.

A gateway finishes its current requests, and its clients must reconnect. kv-scale is restarted only when the cluster has settled.
The units _kv-backup_ and _kv-metrics_ need no restart.

Before it restarts anything, it checks the files in _/etc/kv_ of the members and gateways that it will restart, with the variables
of their units. It names each unit that would not start again. Each file is checked with the *--check* of *kv-node*(8),
*kv-http*(8) or *kv-redis*(8). With *--with*, no file is checked.

# OPTIONS

*--with* _COMMAND_
	Restart each member by running _COMMAND_ with its number as the last argument. Without _MEMBER_, this restarts all members of
	the cluster.

*--gateways*
	Restart only this host's gateways and kv-scale.

*--check*
	Check every _member-N.toml_, _http-NAME.toml_ and _redis-NAME.toml_ in _/etc/kv_, also of units that do not run, and restart
	nothing. The package runs this after an upgrade.

*--allow-outage* _DC_
	Accept that requests fail for the clients of this data centre while a member restarts (*kv-can-stop*(1)). The option may be
	repeated.

*--timeout* _SECONDS_
	Wait at most this long each time for the cluster to settle. Default: _600_.

*--help*
	Print a summary with examples.

# EXIT STATUS

*0*
	Everything was restarted. If that included members, the cluster has settled. With *--check*: all files have passed.

*1*
	A restart failed or was unsafe, or the cluster did not settle in time. Or a member is too old, or a file has failed the check;
	the message names it, and nothing was restarted.

*2*
	Nothing was restarted: the usage is invalid, a named member has no units on this host, or there is nothing to restart.

# EXAMPLES

Restart members and gateways on several hosts after an upgrade:

```
$ cat restart
#!/bin/sh
ssh "root@host$1" systemctl restart "kv-gossip@$1" "kv-node@$1" "kv-coordinator@$1" "kv-repair@$1"
$ kv-rolling-restart --with ./restart
$ for host in host1 web1; do ssh "root@$host" kv-rolling-restart --gateways; done
```

# SEE ALSO

*kv-can-stop*(1), *kv-wait*(1), *kv-http*(8), *kv-install*(7), *kv-redis*(8)
