kv-security(7)

# NAME

kv-security - what kv protects, against whom, and what not

# DESCRIPTION

|[ *Who*
:< *What he can do*
|  somebody on the network without a key
:  Nothing with the data: neither read nor write, nor listen to others. He sees who talks to whom, when and how much. He
   can make connections, 1,024 from each address, each of which is closed after ten seconds without a key, and within
   a tenth of a second if it has sent more than 16 KiB. From many addresses he can delay new connections: let only members
   and clients reach the ports.
|  a client with a key
:  What its role allows, in its keyspaces, by way of the coordinators alone (*kv-access*(1)). The other daemons let only
   members in.
|  a client that was removed
:  Nothing from the moment the coordinator has the new cluster map: about a second. If the network is split, a part that has
   not heard of the removal still lets the client in, until the parts are connected again.
|  who has _/etc/kv/cluster.key_
:  Everything, as a member.
|  another user on a member's host
:  Nothing by the ipc sockets, which are open to the daemons' user alone. Over tcp, and on the Unix sockets
   between a member's daemons (*kv-network*(7)), he needs a key as anybody else. In a
   cluster without a key every local user can do everything over tcp; its daemons listen on the loopback only.
|  root on a member's host, or who has its disk
:  Everything that lies there. Data on the disk is not encrypted: use an encrypted file system.

# KEYS

The cluster's key is a CURVE key pair (rfc.zeromq.org/spec/26). Members know each other by it, and clients know the cluster by
its public half. Each connection is encrypted by keys of its own, which are gone when it ends. Somebody who
recorded the traffic and steals the cluster's key afterwards still cannot read the recording.

Secrets stand in files that only their owner may read, never in arguments or the environment. A daemon or command refuses a
file that others can read.

systemd can hand the cluster's key to the daemons, so that only root can read the file. Save this as
_/etc/kv/key.conf_:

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

Leave out kv-backup, kv-metrics or kv-scale if you have given it a client's file. They are commands, in which *KV_KEY_FILE* overrides the
client's key and role, with a warning. Do not put the drop-in into _kv-.service.d_, which applies to all of kv's units: if you have one there, replace it.

A client's key is changed by *kv-access remove* and *add*. The cluster's is changed while it serves. The key file may have
several lines _secret_: a member listens by the first, and lets in whoever has any of them.

. *kv-access new-cluster-key >>/etc/kv/cluster.key* on one host. Copy the file to the others, and restart one member
  after the other (*kv-rolling-restart*(8)).
. Put what *KV_KEY_FILE=/etc/kv/cluster.key kv-access cluster-key* prints into the settings of each client, in place of its line _cluster\_key_, and restart clients
  that run.
. Move the new line _secret_ to the top, on all hosts, and restart as before.
. Remove the old line on all hosts, and restart once more.

# DAEMONS

They run as the user _kv_. systemd lets them write only their own data and sockets, and use the network.
*kv-network*(7), FLOODS, has the limits on connections and on waiting messages. If a client with a key connects from a stranger's
address, the stranger's connections may send one message, of up to 80 MiB each, until their ten seconds are over.
A daemon limits how large a message may be, how many requests wait, and how much memory they take, before it acts on
them.

# GATEWAYS

A gateway, *kv-redis*(8) or *kv-http*(8), holds the key of one client. Whoever can use the gateway can do everything that this client's role allows in the
keyspaces that the gateway serves; with the role _write_, that includes FLUSHALL. Give each application its own client and its own gateway, and limit
the client with *--keyspace-only*.

A gateway uses its client's key, or does not start. If its file has a client's key, it ignores *KV_KEY_FILE* and _key\_file_, and refuses
ipc endpoints of coordinators, on which no role applies. If either names the cluster's key and the file has no client's key, it exits 2. A cluster
without a key has no clients, and there a gateway needs no key.

The units kv-redis@NAME and kv-http@NAME run as the user _kv_. They hide the data, sockets and backups of members on the same host, and
_/etc/kv/cluster.key_, also as a credential. They do not hide the files of other gateways in _/etc/kv_.

## kv-http

By default kv-http listens on the loopback without a token, so every user of its host can use it. To restrict that, set _http.token\_file_, or listen
only on a Unix socket, which has mode 0660. It refuses to listen beyond the loopback unless it has both a token and TLS. Wrong tokens are not slowed
down, so choose a long random one.

There is one token for all routes: whoever may scrape the metrics or open the console may also use the keys. For monitoring, run a separate gateway whose
client has the role _read_, and limit it with *--keyspace-only*. Without the token, a caller gets only the console's static files and the one word of _/health_.

A browser on the gateway's host can reach the loopback, so kv-http guards against web pages. It refuses a request whose _Origin_ is neither its own nor in
_http.origins_. Without a token, it also refuses a _Host_ that does not name the loopback, which defeats DNS rebinding. Values are sent as
_application/octet-stream_ with headers that keep a browser from rendering them or loading them as scripts. The console shows keys and values as text, and
its content security policy allows only its own files.

## kv-redis

By default kv-redis listens on the loopback without a password, so every user of its host can use it. To restrict that, set _redis.password\_file_, or
listen only on a Unix socket, which has mode 0660 and so admits the daemon's user and group. The metrics at _redis.metrics_ need no password.

The gateway's connections to the cluster are encrypted like those of any client, but its own clients' connections are not. kv-redis therefore refuses
to listen beyond the loopback unless it has a password and _redis.plaintext_ is true. Anyone who can observe that network then sees the password
and the data.

Before it has authenticated, a connection may send requests of at most 16 KiB, and is closed after ten seconds or five wrong passwords. New connections
are not slowed down, so choose a long random password. A connection that sends HTTP is closed, so that a web page cannot make a browser send commands.

## Lua scripts

Clients of kv-redis can run Lua 5.4 scripts inside the gateway's process. Each run gets a new interpreter, and can reach only the keys of its
database. It has no files, processes, network, modules, coroutines or debug library, and cannot load code or bytecode. It is stopped, and its writes are
undone, when it reaches a limit on instructions, memory or processor time (SCRIPTS in *kv-redis*(8)).

Other clients of the gateway wait while a script runs, and a flaw in the Lua library could expose the gateway's key. Keep that library up to date, and set
_redis.scripts_ to false if the application needs no scripts.

# SEE ALSO

*kv*(7), *kv-access*(1), *kv-http*(8), *kv-install*(7), *kv-network*(7), *kv-redis*(8), *kv.toml*(5), *kv-protocol*(7)
