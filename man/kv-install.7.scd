kv-install(7)

# NAME

kv-install - where to find the steps to install and operate a cluster

# DESCRIPTION

A cluster needs a shared key, and one command on each host: *kv-setup*(8) under systemd, or *kv-serve*(8) in a container. These guides have the steps:

|[ _/usr/share/doc/kv/tutorial.md_
:< a first cluster on one machine
|  _/usr/share/doc/kv/installation.md_
:  a cluster on hosts or in containers, its clients, and how to remove kv
|  _/usr/share/doc/kv/applications.md_
:  the gateways for HTTP and Redis clients
|  _/usr/share/doc/kv/coordination.md_
:  configuration, service discovery and elections
|  _/usr/share/doc/kv/operations.md_
:  monitoring, more and fewer members, and keys
|  _/usr/share/doc/kv/upgrading.md_
:  upgrades, the way back, and what each release asks of its users
|  _/usr/share/doc/kv/backups.md_
:  backups and restores
|  _/usr/share/doc/kv/troubleshooting.md_
:  the recipes that *kv-status*(1) and the alerts name

# SEE ALSO

*kv*(7), *kv-setup*(8), *kv-serve*(8), *kv-access*(1), *kv-security*(7), *kv-member*(1)
