kv-setup(8)

# NAME

kv-setup - make this host a member of a cluster

# SYNOPSIS

*kv-setup* *--founders* _LIST_ [*--member* _N_] [options]++
*kv-setup* *--member* _N_ *--address* _ADDRESS_ [*--seed* _ADDRESS_] [*--join*] [options]

# DESCRIPTION

*kv-setup* writes a member's settings, starts its systemd units, and founds or joins a cluster. Run it as root. Once the member is in a cluster, it changes no file, except that it adds the first *--seed* options to a founder's settings. If a founder with *--seed* has no cluster map yet, its kv-gossip is restarted to read them.
_/usr/share/doc/kv/installation.md_ has all steps.

Founders may run it in any order, and again; see FOUNDERS in *kv-serve*(8). If another founder does not answer within ten seconds, it says so and exits 0,
because the last founder creates the cluster. Only *kv-setup* founds or joins a cluster; a reboot does not.

If a new member is refused, its units are stopped, and its settings removed. If a mistyped *--founders* or *--join* command has left a member waiting, the corrected command
replaces its settings within a day, unless you have edited them or it would let a member with *--seed* create a cluster. No data is ever removed.

Without *--founders* and *--join*, run *kv-init*(1) or *kv-member add* afterwards. The cluster's key must be in place, except that a member without *--founders* and *--seed* creates it.

# OPTIONS

; include host-options

*--host* _NAME_
	The machine. No two replicas of a key are put on members with the same one. The default is this host's name.

*--if-absent*
	If the member's file exists with the labels, weight, endpoints and seeds of these options, use it. Otherwise name the difference.
	Further settings in the file do not count, nor do the seeds of a founder with *--seed*, or of a later member with *--founders*.
	*--founders* and *--join* imply this option.

*--timeout* _TIME_
	Wait this long for the other founders or for the seeds, as in _90s_ or _10m_. If they do not answer, exit 3. The default is 10s.

*--no-start*
	Only write the files.

*--help*
	Print a summary with examples.

# EXIT STATUS

*0*
	The member runs, or its files are written.

*2*
	The usage is wrong, the member has other settings, the cluster's key is missing, the founders disagree, or the member may not join.

*3*, *4*
	The units did not start, or the other members did not answer in time. Repeat the command.

*7*
	_/etc/kv_ cannot be written, or another founder or a seed has another cluster key. After you replace a key, run *systemctl restart kv.target* on that host.

# FILES

_/etc/kv/member-N.toml_
	The member's settings (*kv.toml*(5)).

_/etc/kv/cluster.key_
	The cluster's key. It is made readable only for the daemons' user.

_/etc/kv/kv.toml_
	The settings of the commands on this host.

# EXAMPLES

```
host2# kv-setup --member 2 --founders 10.0.0.1,10.0.0.2,10.0.0.3 --dc dc1
host4# kv-setup --member 4 --address 10.0.0.4 --seed 10.0.0.1 --join --dc dc1
```

# SEE ALSO

*kv-install*(7), *kv-serve*(8), *kv.toml*(5), *kv-access*(1), *kv-security*(7)
