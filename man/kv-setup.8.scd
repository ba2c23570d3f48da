kv-setup(8)

# NAME

kv-setup - make this host a member of a cluster across hosts

# SYNOPSIS

*kv-setup* *--member* _N_ *--address* _ADDRESS_ [options]

# DESCRIPTION

Writes the settings of a member (*kv.toml*(5)), and starts its daemons by their systemd units. It is run as root, on
each host once. The recipe "Install a cluster" in _/usr/share/doc/kv/operations.md_ has all the steps.

On the first member, without *--seed*, it also makes the cluster's key. On all others the key must have been copied
there before.

Nothing that exists is written over. A member that has its settings already is refused. An existing
_/etc/kv/cluster.key_ or _/etc/kv/kv.toml_ is not changed.

# OPTIONS

*--member* _N_
	The member's number, from 1 to 65,535, which no other member has.

*--address* _ADDRESS_
	This host's IP address or name, by which the other hosts reach it.

*--seed* _ADDRESS_
	The address of another member. It may be given several times. A member whose disk was wiped asks its seeds for
	the cluster.

*--port* _PORT_
	The first of four ports, those of kv-gossip, kv-node, kv-coordinator and kv-repair; _7001_ if it is not given.
	The seeds must have the same.

*--dc* _NAME_, *--rack* _NAME_
	The data centre and the rack. The copies of each value are put in different ones, as far as possible.

*--host* _NAME_
	The machine; its own name if it is not given. No two copies of a key are put on members with one _host_.

*--weight* _W_
	The member's share of the data, relative to the others'; _1_ if it is not given.

*--no-start*
	Write the files, and do not start the units.

*--help*
	Print a summary with examples.

# EXIT STATUS

*0*
	The member runs, or its files are written.

*2*
	Bad usage; the member has settings already; the cluster's key is missing.

*3*
	The units did not start.

*7*
	_/etc/kv_ cannot be written.

# FILES

_/etc/kv/member-N.toml_
	The member's settings.

_/etc/kv/cluster.key_
	The cluster's key, readable for the daemons' user alone.

_/etc/kv/kv.toml_
	What the commands on this host use.

# EXAMPLES

```
host1# kv-setup --member 1 --address 10.0.0.1 --dc dc1
host2# kv-setup --member 2 --address 10.0.0.2 --dc dc1 --seed 10.0.0.1
```

# SEE ALSO

*kv-install*(7), *kv.toml*(5), *kv-init*(1), *kv-access*(1), *kv-security*(7)
