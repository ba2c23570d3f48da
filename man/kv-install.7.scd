kv-install(7)

# NAME

kv-install - from nothing to a cluster on several hosts

# DESCRIPTION

Three hosts, 10.0.0.1 to 10.0.0.3, become a cluster. Each needs Debian 12 or its like, and the ports 7001 to 7004 open
to the other members. Clients need 7003.

*1. Install* the package on each host. The README of the source tree says how to build it.

```
host1# apt install ./kv_0.4.0_amd64.deb
```

*2. Set up* the first member. It makes the cluster's key. Hosts need names of their own (*uname -n*), or one by
*--host*: no two copies go to one host.

```
host1# kv-setup --member 1 --address 10.0.0.1
```

*3. Copy the key*, and set up the others.

```
host1# scp -p /etc/kv/cluster.key root@10.0.0.2:/etc/kv/
host2# kv-setup --member 2 --address 10.0.0.2 --seed 10.0.0.1
```

The third likewise, with *--seed* 10.0.0.1 *--seed* 10.0.0.2.

*4. Make the cluster*, once, from any of them.

```
host1# kv-init --member 1=tcp://10.0.0.1:7001 --member 2=tcp://10.0.0.2:7001 \\
        --member 3=tcp://10.0.0.3:7001
host1# kv-wait --ready && kv-status
```

*5. Let clients in*, each by a key of its own.

```
host1# (umask 077; kv-access add web --role write >web.toml)
laptop$ scp -p root@10.0.0.1:web.toml .
laptop$ KV_CONFIG=web.toml kv-put greeting hello
```

The laptop needs the package, too. Everywhere here a host's name may stand for its address, if all hosts
know it. *kv-network*(7) tells how names, IPv6 and slow links are handled.

*6. Tell member 1 of the others.* It was set up without seeds, and needs them if its disk is ever wiped. In
_/etc/kv/member-1.toml_, below *[gossip]*, write

```
seeds = ["tcp://10.0.0.2:7001", "tcp://10.0.0.3:7001"]
```

Then run *systemctl restart kv-gossip@1*. The commands on this host know only its own coordinator so far: in
_/etc/kv/kv.toml_, below *[client]*, write

```
endpoint = ["tcp://10.0.0.1:7003", "tcp://10.0.0.2:7003", "tcp://10.0.0.3:7003"]
```

# LATER

|[ *A fourth member*
:< Install the package there and copy the key to it. Run *kv-setup --member 4 --address 10.0.0.4 --seed 10.0.0.1* there, then
   *kv-member add 4=tcp://10.0.0.4:7001* on any member.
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
