kv-security(7)

# NAME

kv-security - kv's threat model, keys and gateways

# DESCRIPTION

What a person can do depends on their access:

*The network, without a key*
	They cannot read, write or intercept data, but can see who talks to whom, when and how much. They can open 1,024 connections
	from each address. Each is closed after ten seconds, or within a tenth of a second once it has sent over 16 KiB. If a client
	with a key connects from the same address, each may instead send one message of up to 80 MiB. An attacker with many addresses
	can delay new connections, so let only members and clients reach the ports.

*A client's key*
	They can do what the client's role allows in its keyspaces, and only through coordinators; the ports of the other daemons
	accept only members. A removed key stops working within about a second, and within a few at a member whose kv-gossip is
	down, unless the network is split (*kv-access*(1)).

	The role _monitor_ sees no key or value. It does see the members' addresses and settings, and the names, sizes and traffic of
	keyspaces and clients.

*The cluster's key* (_/etc/kv/cluster.key_)
	They can do everything that a member can.

*Another account on a member's host*
	They cannot use the ipc sockets, which admit only the daemons' user. They need a key for TCP, and for the Unix sockets between
	a member's daemons. A cluster without a key listens only on the loopback, where every local user has full access over TCP.

*Root on a member's host, or its disk*
	They have everything that is stored there. kv does not encrypt data on disk, so use an encrypted file system.

The daemons run as the user _kv_. systemd lets them write only their own data and sockets, and use the network. Each daemon limits
the size, number and memory of requests before it acts on them (*kv-network*(7), *FLOODS*).

# KEYS

The cluster's key is a CURVE key pair (rfc.zeromq.org/spec/26). Members authenticate each other with it, and clients authenticate
the cluster with its public key. Each connection has temporary keys of its own, so somebody who records the traffic and later
steals the cluster's key cannot read the recording.

Secrets are kept in files, never in arguments or the environment. A daemon or command refuses such a file if other users can read
it. _/usr/share/doc/kv/operations.md_ has the recipes for changing a client's key, and for changing the cluster's key while it
serves.

systemd can pass the cluster's key to the daemons, so that only root needs to read the file. Save this as _/etc/kv/key.conf_:

```
[Service]
LoadCredential=cluster.key:/etc/kv/cluster.key
Environment=KV_KEY_FILE=%d/cluster.key
```

Install it as a drop-in of the units that need that key, and then run *systemctl daemon-reload* and restart them:

```
for unit in node@ gossip@ coordinator@ repair@ backup metrics@ scale; do
	install -D -m 644 /etc/kv/key.conf "/etc/systemd/system/kv-$unit.service.d/key.conf"
done
```

Leave out kv-backup, kv-metrics or kv-scale if you have given it a client's file, because *KV_KEY_FILE* would override that
client's key and role. Do not use _kv-.service.d_, which applies to all of kv's units; if you have such a drop-in there, replace
it.

# GATEWAYS

A gateway, *kv-redis*(8) or *kv-http*(8), holds the key of one client. Its users can do everything that this client's role allows
in the keyspaces that it serves; with the role _write_, that includes FLUSHALL. Give each application its own client and gateway,
and limit the client with *--keyspace-only*.

A gateway never uses the cluster's key. If its file has a client's key, it ignores *KV_KEY_FILE* and _key\_file_, and refuses ipc
endpoints of coordinators, on which no role applies. Otherwise it exits 2 if either is set. In a cluster without a key, it needs
none.

The units kv-redis@NAME and kv-http@NAME run as the user _kv_. They hide the members' data, sockets and backups, and
_/etc/kv/cluster.key_, also as a credential. They do not hide the files of other gateways in _/etc/kv_.

A gateway that has a client's key is closed by default. To listen on TCP, even on the loopback, it needs _http.token\_file_ or
_redis.password\_file_. Guessing is not slowed down, so choose a long random secret. Alternatively, _allow\_local\_users_ admits every
user of its host (*kv.toml*(5)). A Unix socket needs neither, because it admits only the daemon's user and group. In a cluster without a key,
every local user can reach the data anyway, and a gateway admits them all unless it has a token or password.

## kv-http

There is one token for all routes, so whoever may scrape the metrics or open the console may also use the client's keys. For
monitoring, run a separate gateway whose client has the role _monitor_. On the loopback it needs no token, and then serves no key or
value even if its role is raised later.

kv-http checks _Origin_ and _Host_ to guard against web pages and DNS rebinding; see *ACCESS* in *kv-http*(8). Its headers keep a
browser from rendering values or loading them as scripts. The console shows keys and values as text, and its content security
policy allows only its own files.

## kv-redis

kv-redis listens beyond the loopback only with a password and TLS (*kv-redis*(8)). _redis.plaintext_ waives TLS; anyone who can
observe that network then sees the password and the data. The metrics at _redis.metrics_
need no password.

Before it has authenticated, a connection may send requests of at most 16 KiB, and is closed after ten seconds or five wrong
passwords. A connection that sends HTTP is closed, so that a web page cannot make a browser send commands.

## Lua scripts

Scripts run inside kv-redis's process. Each run gets a new interpreter with limits on time and memory, and can reach only the keys
of its database. It has no files, processes, network, modules or debug library, and cannot load bytecode.

Other clients of the gateway wait while a script runs, and a flaw in the Lua library could expose the gateway's key. Keep that
library up to date, and set _redis.scripts_ to false if the application needs no scripts.

# SEE ALSO

*kv*(7), *kv-access*(1), *kv-http*(8), *kv-install*(7), *kv-network*(7), *kv-redis*(8), *kv.toml*(5), *kv-protocol*(7)
