kv.toml(5)

# NAME

kv.toml - settings of a member's daemons and of the commands

# DESCRIPTION

One TOML file serves the four daemons of a member; the same file, or another, serves commands.
A command or daemon reads one file: that of *--config*, else of *KV_CONFIG*, else the first
there is of

. _$XDG\_CONFIG\_HOME/kv/kv.toml_, if XDG\_CONFIG\_HOME is an absolute path; without it
  _~/.config/kv/kv.toml_
. _/etc/kv/kv.toml_

A setting's value comes from the first of these that has it: a flag, the environment, the
file, the default. An empty variable counts as none. *kv-config*(1) shows each value and where
it came from.

A file that does not parse, names a setting or section that does not exist, or gives a value
of the wrong type is refused with its name and line, and exit 2. So is a malformed variable
of the environment.

# SETTINGS OF A MEMBER

They stand at the top of the file, before the first section. Those marked *required* are so for
daemons only.

*member* = a whole number; required
	This member's number, from 1 to 65,535; no other member of the cluster has it.

*directory* = text; required
	Where the member's daemons keep what must survive, each in a directory of its own within:
	_node_ and _gossip_. kv-coordinator and kv-repair keep nothing. It is made if it is
	missing. The systemd units may write below _/var/lib/kv/member-N_ only; for another place add
	*ReadWritePaths=* to them by *systemctl edit*.

*labels* = a table of labels such as {dc="dc1", host="h1"}
	Where the member stands. Three names have a meaning: _dc_ (data centre), _rack_ and _host_.
	No two copies of a key are put on members with one host; copies are spread over as many
	data centres, then racks, as there are. A member without a host counts as a host of its
	own. Names and values consist of letters, digits, *\_*, *-* and *.*

*weight* = a whole number; default *1*
	The member's share of the data, relative to the others'. At least 1.

*log_level* = one of debug, info, warning, error; default *info*; environment *KV_LOG_LEVEL*
	The least a daemon logs.

*value_bytes_max* = a size such as "64MiB"; default *1MiB*; environment *KV_VALUE_BYTES_MAX*
	The largest value that a put may bring, up to 64 MiB. kv-coordinator and kv-node refuse a
	larger one; *kv-put*(1) does so in a stream that it reads, before sending it. Give all
	members the same, and commands too. What was stored under a larger limit stays. A kv-node has a value
	up to six times in memory while it is written: where large ones are common, give it a *node.memory* of
	ten times the largest.

*key_file* = text; environment *KV_KEY_FILE*
	The file with the cluster's key, the same for all members. With it all that goes over tcp is
	encrypted, and daemons may listen on other addresses than the loopback. Only its owner may be able
	to read it. Commands on a member's host use it too. *kv-access*(1) makes it.

*timer_speedup* = a whole number; default *1*; environment *KV_TIMER_SPEEDUP*
	This setting is meant for tests. It makes background work come sooner, by dividing these times by a number from 1 to 100:

	In kv-node: the time without writes before it flushes and merges, the age at which a deleted record can be purged, the
	time that the sweep for dead records takes after a restart, and the pauses between the checks that follow damage and between
	the counts of keyspaces.

	In kv-repair: the intervals of anti-entropy, hint replay, moves and purges. None falls below 100 ms.

	It changes no timeout, no time to live, nothing in the failure detector, and nothing that the safety of data depends on.
	The daily sweep and the routine check of partitions also keep their pace. Members may have different values.
	*kv-wait --idle* waits until the work is done.

The labels, weight and endpoints of a member become part of the cluster map by *kv-init*(1).
After a change of endpoints, run *kv-member endpoint*: a daemon serves nothing while the map's endpoint does not lead to it.
If half of the voters or more have new endpoints, use *kv-recover*(1).

*gossip.endpoint* = an endpoint such as "ipc:///run/kv/node" or "tcp://127.0.0.1:7001"; required
	In section _[gossip]_: where *kv-gossip*(8) listens.

*gossip.seeds* = an endpoint or a list of endpoints; optional
	In section _[gossip]_: where other members' kv-gossips listen. They are asked while this one
	has no map, as after its disk was wiped, and when nobody has been heard for a while.

*node.endpoint* = an endpoint such as "ipc:///run/kv/node" or "tcp://127.0.0.1:7001"; required
	In section _[node]_: where *kv-node*(8) listens.

*node.memory* = a size such as "64MiB"; default *384MiB*; environment *KV_NODE_MEMORY*
	In section _[node]_: what kv-node may have in memory, from 64 MiB on: the whole process, as
	_RSS_ counts it. Its storage gets what the rest leaves; *kv-node*(8), MEMORY, tells how much
	that is. It may be changed at any restart.

*node.compression* = one of lz4, zstd; default *lz4*; environment *KV_NODE_COMPRESSION*
	In section _[node]_: what kv-node compresses the lowest level of its tables by, which has most of the
	data. With _zstd_, text and numbers take about a third less on the disk; a get that finds neither the value
	nor its neighbours in kv-node's own memory takes some microseconds more. What zstd gains little
	with has lz4 all the same. It may be changed at any restart, and holds for what is written from then on:
	on the way back to lz4 the data takes up to half as much again.

*coordinator.endpoint* = an endpoint such as "ipc:///run/kv/node" or "tcp://127.0.0.1:7001"; required
	In section _[coordinator]_: where *kv-coordinator*(8) listens: what clients are given as
	KV\_ENDPOINT.

*coordinator.patience* = a duration such as "5s"; default *1s*; environment *KV_COORDINATOR_PATIENCE*
	In section _[coordinator]_: how long kv-coordinator waits for a silent replica before a fallback may count in its
	place (*kv-consistency*(7)). From 100ms to 1m. A request waits for at most two thirds of its try, and a try has a third of
	the client's timeout, so a longer patience also needs a longer _client.timeout_. Whatever the patience, kv-gossip reports a
	kv-node as down when it has been silent for 1.2 seconds, and requests do not wait for it then.

*repair.endpoint* = an endpoint such as "ipc:///run/kv/node" or "tcp://127.0.0.1:7001"; required
	In section _[repair]_: where *kv-repair*(8) listens.

# SETTINGS OF COMMANDS

They stand in section _[client]_.

*client.endpoint* = an endpoint or a list of endpoints; environment *KV_ENDPOINT*
	The coordinators a command tries, in this order. In the file a string or an array of
	strings; in the environment and in *--endpoint* separated by commas or spaces.

*client.keyspace* = text; default *default*; environment *KV_KEYSPACE*
	The keyspace a command works in.

*client.cluster_key* = text
	The cluster's public key, by which the client knows it over tcp. Several, separated by commas, while the
	cluster's key is changed: *kv-security*(7).

*client.secret_key* = a secret text
	This client's own key. *kv-access*(1) prints a file with both. Only its owner may be able to read
	it.

*client.timeout* = a duration such as "5s"; default *5s*; environment *KV_TIMEOUT*
	How long a command waits for an operation before it gives up. It waits longer while the data is moving over a slow link
	(*kv-network*(7)). If a write has been refused, the answer to its last try is awaited for up to a second more, so that the
	outcome is known. For *kv-redis*(8) and *kv-http*(8) it must be at least 10ms.

# SETTINGS OF KV-REDIS

They stand in section _[redis]_. *kv-redis*(8) also uses _log\_level_, _value\_bytes\_max_, and the endpoints, keys and timeout in _[client]_.

*redis.listen* = an endpoint or a list of endpoints; default *tcp://127.0.0.1:6379*
	Where kv-redis listens. A Unix socket gets mode 0660. An address beyond the loopback, which may be the wildcard _0.0.0.0_, needs both
	_password\_file_ and _plaintext_.

*redis.databases* = a name or a list of names; default *redis*
	The keyspaces that are served as the databases 0, 1, and so on. Each must be of the kind cp and have no default time to live.
	No keyspace may be named twice. *kv-import-redis*(1) uses this list, too.

*redis.password_file* = text
	A file whose one line is the password that clients must give with AUTH or HELLO. Only its owner may be able to read it. It is read
	at the start. Without it, clients need no password.

*redis.plaintext* = true or false; default *false*
	Allows kv-redis to listen beyond the loopback, although the password and the data then cross the network unencrypted.

*redis.scripts* = true or false; default *true*
	Whether clients may run Lua scripts. Most libraries for locks and rate limits need them.

*redis.metrics* = an endpoint such as "ipc:///run/kv/node" or "tcp://127.0.0.1:7001"
	Where kv-redis serves Prometheus metrics over HTTP, at _/metrics_ and without a password. Without it, they are not served.

*redis.connections_max* = a whole number; default *10000*
	How many clients may be connected. Further ones get an error. A low limit on open files lowers this number.

*redis.memory* = a size such as "64MiB"; default *256MiB*
	How much all connections together may hold in requests and unread replies; at least 1 MiB. Above that, the connection that holds the
	most is closed. Replies that wait for other keys of their command or transaction count against this limit, too. kv-redis raises it to four
	times _value\_bytes\_max_ if it is lower.

*redis.idle_timeout* = a duration such as "5s"; default *1h*
	A connection that is idle for this long is closed. At least 1s.

# SETTINGS OF KV-HTTP

They stand in section _[http]_. *kv-http*(8) also uses _log\_level_, _value\_bytes\_max_, and the endpoints, keys and timeout in _[client]_. It reads
the files that are named here at its start.

*http.listen* = an endpoint or a list of endpoints; default *tcp://127.0.0.1:7080*
	Where kv-http listens. A Unix socket gets mode 0660. An address beyond the loopback, which may be the wildcard _0.0.0.0_, needs
	_token\_file_, _certificate\_file_ and _private\_key\_file_.

*http.token_file* = text
	A file whose one line is the token that clients must send as _Authorization: Bearer TOKEN_. Only its owner may be able to read it.
	Without it, clients need no token.

*http.certificate_file* = text
	A file with the TLS certificate and its chain, in PEM. With it, all endpoints speak only HTTPS. It needs _private\_key\_file_.

*http.private_key_file* = text
	A file with the certificate's unencrypted key, in PEM. Only its owner may be able to read it.

*http.origins* = a name or a list of names
	The origins of the web pages that may use the gateway (CORS), such as _https://shop.example:8443_. Write each in lower case and without
	a path. Without it, requests from the pages of other origins are refused.

*http.connections_max* = a whole number; default *2000*
	How many clients may be connected. At the limit, a new connection displaces an idle one, or is refused. A low limit on open files lowers
	this number.

*http.memory* = a size such as "64MiB"; default *256MiB*
	How much all connections together may hold in requests and unread responses; at least 1 MiB. Above that, the connection that holds the
	most is closed.

*http.idle_timeout* = a duration such as "5s"; default *2m*
	A connection that is idle for this long is closed. A watch that waits for changes is not idle. At least 1s.

# VALUES

An *endpoint* is _ipc:///absolute/path_, of at most 107 bytes, or _tcp://host:port_, with a port
from 1 to 65535. An IPv6 address stands in brackets. It is both where a daemon listens and how
the others reach it: a wildcard is refused. Without a _key\_file_ nothing is encrypted, and a daemon
refuses (exit 2) to listen on any host but the loopback: 127.0.0.0/8, ::1 or localhost. The host may be a
name; *kv-network*(7) tells how it is looked up.

A *duration* is a whole number with one of ns us ms s m h d, in quotes. Several such parts add up, as in "1h30m". A *size* is a whole number
of bytes, or one with KiB, MiB or GiB, in quotes.

# FILES

_/etc/kv/kv.toml_, _~/.config/kv/kv.toml_
	Where daemons and commands look if they are told no other.

_/etc/kv/member-N.toml_
	What the systemd units kv-node@N, kv-gossip@N, kv-coordinator@N and kv-repair@N read.

_/etc/kv/redis-NAME.toml_, _/etc/kv/http-NAME.toml_
	What the systemd units kv-redis@NAME and kv-http@NAME read.

# EXAMPLES

Member 1 of a cluster over tcp, which also tells the commands where to go:

```
member = 1
directory = "/var/lib/kv/member-1"
labels = {dc = "dc1", rack = "r1", host = "h1"}

[gossip]
endpoint = "tcp://127.0.0.1:7001"
seeds = ["tcp://127.0.0.1:7011", "tcp://127.0.0.1:7021"]   # the other members' kv-gossips

[node]
endpoint = "tcp://127.0.0.1:7002"

[coordinator]
endpoint = "tcp://127.0.0.1:7003"

[repair]
endpoint = "tcp://127.0.0.1:7004"

[client]
endpoint = ["tcp://127.0.0.1:7003", "tcp://127.0.0.1:7013"]
timeout = "2s"
```

Without a _key\_file_ every user of this host may connect to these ports, and nobody is asked for a
password. An ipc endpoint is open to the daemon's own user alone.

# SEE ALSO

*kv*(7), *kv-access*(1), *kv-config*(1), *kv-http*(8), *kv-init*(1), *kv-redis*(8)
