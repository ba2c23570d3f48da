kv-install(7)

# NAME

kv-install - where to find the steps to install and extend a cluster

# DESCRIPTION

The recipe "Install a cluster" in _/usr/share/doc/kv/operations.md_ has the steps from the Debian package to a cluster on
several hosts. It uses *kv-setup*(8) to make each host a member, *kv-init*(1) to create the cluster, and *kv-access*(1) to admit clients.

# AFTER THE INSTALLATION

|[ *Another member*
:< Follow the recipe "Add a member". See *kv-member*(1).
|  *A new version*
:  Install the package on each host. Then run *kv-rolling-restart* on one host after the other, also on those that have only gateways.
|  *A backup*
:  Run *systemctl enable --now kv-backup.timer* on one host. See *kv-backup*(1).
|  *Redis clients*
:  Install the package on the application's host, put a client's file at _/etc/kv/redis-NAME.toml_, and run
   *systemctl enable --now kv-redis@NAME*. *kv-redis*(8) has the steps.
|  *HTTP and console*
:  Put a client's file at _/etc/kv/http-NAME.toml_, and run *systemctl enable --now kv-http@NAME*. *kv-http*(8) has the steps.
|  *Monitoring*
:  Prometheus scrapes *kv-http*(8) or *kv-metrics*(1). Alert rules and a Grafana dashboard are in _/usr/share/kv/monitoring_.

_/usr/share/doc/kv/operations.md_ has a recipe for each common task, also for dead disks and corruption.

Removing the package stops its daemons and keeps settings and data. Purging it (*apt purge kv*) removes both: all that the
members on this host have stored.

# SEE ALSO

*kv*(7), *kv-setup*(8), *kv-init*(1), *kv-access*(1), *kv-security*(7), *kv-member*(1)
