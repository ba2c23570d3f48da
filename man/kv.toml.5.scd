kv.toml(5)

# NAME

kv.toml - settings of a member's daemons and of the commands

# DESCRIPTION

The four daemons of a member share one TOML file. Commands can use the same file or another one. Each program reads only the first
of these:

. The file that *--config* names.
. The file that *KV_CONFIG* names.
. _$XDG\_CONFIG\_HOME/kv/kv.toml_, if it exists. If that variable is not an absolute path, _~/.config_ replaces it.
. _/etc/kv/kv.toml_, if it exists.

A flag overrides the environment, which overrides the file, which overrides the default. An empty environment variable is ignored.
*kv-config*(1) shows each value and its source.

In a command, the file of *--config* chooses the cluster: its _client.endpoint_ overrides *KV_ENDPOINT*, and its _key\_file_ or
_client.secret\_key_ overrides *KV_KEY_FILE*. This exception does not apply to *KV_CONFIG*, nor to a member's daemons, the gateways
or _kv::Db_.

If a file has a cluster's key (_client.cluster\_key_ or _key\_file_), the environment cannot lead a command, a gateway or
_kv::Db_ to another cluster, however the file was found. *KV_ENDPOINT* may name other TCP endpoints than the file, because the
connection checks the key. But the program exits 2 if that variable names another Unix socket, where no key is checked, or if
*KV_KEY_FILE* also replaces the file's key with a different one. To use the variables alone, set *KV_CONFIG* to _/dev/null_.

A program exits 2 for a syntax error, an unknown setting or section, a value of the wrong type, or a malformed variable. For an
error in the file, it names the line.

A name such as _node.memory_ means _memory_ in the section _[node]_. Settings without a dot belong before the first section.

# SETTINGS OF A MEMBER

Only daemons need the settings that are marked as required.

*member* = a whole number; required
	The member's number, from 1 to 65,535, which must be unique in the cluster.

*directory* = text; required
	The directory for the member's persistent data. It is created if it does not exist. The systemd units can write only below
	_/var/lib/kv/member-N_. To use another directory, add *ReadWritePaths=* to them with *systemctl edit*.

*labels* = a table of labels such as {dc="dc1", host="h1"}
	The member's _dc_ (data centre), _rack_ and _host_. kv never puts two replicas of a key on one host, and spreads them over as
	many data centres as possible, and then over as many racks. A member without the label _host_ counts as a separate host. Names
	and values may contain letters, digits, underscores, hyphens and dots.

*weight* = a whole number; default *1*
	The member's share of the data, relative to the others'. The minimum is 1.

*log_level* = one of debug, info, warning, error; default *info*; environment *KV_LOG_LEVEL*
	The lowest severity that a daemon logs.

*value_bytes_max* = a size such as "64MiB"; default *1MiB*; environment *KV_VALUE_BYTES_MAX*
	The maximum size of a value, up to 64 MiB. Use the same for all members and commands; *kv-status*(1) reports members that
	differ. Lowering it removes no stored values. "Change a setting" in _/usr/share/doc/kv/operations.md_ has the steps.

	kv-node holds up to six copies of a value while writing it. If large values are common, set _node.memory_ to ten times the
	size of the largest.

*key_file* = text; environment *KV_KEY_FILE*
	The file with the cluster's key (*kv-access*(1)). All members need the same key, and commands on a member's host use it too.
	With a key, all TCP traffic of the cluster is encrypted, and daemons may listen beyond the loopback. The file must be readable
	only by its owner. If that is root, the service's group may read it, too, which is how Kubernetes mounts a secret.

*timer_speedup* = a whole number; default *1*; environment *KV_TIMER_SPEEDUP*
	For tests: divides the timers of background work by a number from 1 to 100, which may differ between members. It shortens
	kv-node's waits before idle flushes, compactions, purges, counts and checks after damage, and kv-repair's intervals down to
	100 ms. It does not affect timeouts, times to live, failure detection, the daily sweep, the routine check of partitions, or
	the safety of data.

The cluster map records each member's labels, weight and endpoints. If you change them here, also run *kv-member label*, *weight*
or *endpoint*. A daemon serves no requests until the endpoint in the map leads to it.

*gossip.endpoint* = an endpoint such as "ipc:///run/kv/node" or "tcp://127.0.0.1:7001"; required
	Where *kv-gossip*(8) listens.

*gossip.seeds* = an endpoint or a list of endpoints; optional
	The gossip endpoints of other members. kv-gossip contacts them while it has no cluster map, for example after its disk was
	wiped, and when it has not heard from any member for a while.

*node.endpoint* = an endpoint such as "ipc:///run/kv/node" or "tcp://127.0.0.1:7001"; required
	Where *kv-node*(8) listens.

*node.memory* = a size such as "64MiB"; default *384MiB*; environment *KV_NODE_MEMORY*
	The limit on kv-node's resident memory, at least 64 MiB. You can change it at any restart. See MEMORY in *kv-node*(8).

*node.compression* = one of lz4, zstd; default *lz4*; environment *KV_NODE_COMPRESSION*
	The compression of the lowest level of kv-node's tables, which holds most of the data. With _zstd_, text and numbers need
	about a third less disk space, but a get that misses the cache takes a few microseconds longer. kv-node still uses lz4 where
	zstd saves little. You can change it at any restart, for the tables that are written afterwards. After a change back to lz4,
	the data can grow by up to 50 %.

*coordinator.endpoint* = an endpoint such as "ipc:///run/kv/node" or "tcp://127.0.0.1:7001"; required
	Where *kv-coordinator*(8) listens for clients.

*coordinator.memory* = a size such as "64MiB"; default *512MiB*; environment *KV_COORDINATOR_MEMORY*
	The memory that kv-coordinator may use under load, at least 128 MiB. If 16 times _value\_bytes\_max_ is more, that applies.
	See MEMORY in *kv-coordinator*(8).

*coordinator.patience* = a duration such as "5s"; default *1s*; environment *KV_COORDINATOR_PATIENCE*
	How long kv-coordinator waits for a silent replica before it gives it up, from 100ms to 1m. If you raise it, raise
	_client.timeout_ too, because a request waits for at most two ninths of that. See *Slow replicas* in *kv-consistency*(7).

*repair.endpoint* = an endpoint such as "ipc:///run/kv/node" or "tcp://127.0.0.1:7001"; required
	Where *kv-repair*(8) listens.

# SETTINGS OF COMMANDS

*client.endpoint* = an endpoint or a list of endpoints; environment *KV_ENDPOINT*
	The coordinators that a command tries, in order. In the environment and in *--endpoint*, separate the endpoints with commas or
	spaces.

*client.routing* = true or false; environment *KV_ROUTING*
	Whether clients learn the ring, and spread their requests over the members of their data centre. If it is not set, they do so
	when _client.endpoint_ comes from a file, and *kv-backup*(1) always does. See ROUTING in *kv-network*(7).

*client.keyspace* = text; default *default*; environment *KV_KEYSPACE*
	The keyspace that commands use.

*client.cluster_key* = text
	The cluster's public key, with which the client authenticates the cluster over TCP. While you change the cluster's key, list
	several keys, separated by commas.

*client.secret_key* = a secret text
	The client's secret key. *kv-access*(1) prints a file that contains this setting and _cluster\_key_. A file with a secret key
	must be readable only by its owner.

*client.timeout* = a duration such as "5s"; default *5s*; environment *KV_TIMEOUT*
	How long a command waits for an operation. It waits longer while data crosses a slow link (*kv-network*(7)). If a write has
	been refused, the command waits up to one more second for the response to its last attempt, to learn the outcome. For
	*kv-redis*(8) and *kv-http*(8), the minimum is 10ms.

# SETTINGS OF KV-REDIS

Both gateways also use _log\_level_, _value\_bytes\_max_, and the settings in _[client]_ except _keyspace_.

*redis.listen* = an endpoint or a list of endpoints; default *tcp://127.0.0.1:6379*
	Where kv-redis listens. A Unix socket gets mode 0660. Any address other than the loopback, including the wildcard _0.0.0.0_,
	needs _password\_file_, and either _certificate\_file_ or _plaintext_.

*redis.databases* = a name or a list of names; default *redis*
	The keyspaces that are served as the databases 0, 1, and so on. Each must be of the kind cp, and have no default time to live
	unless it is in _redis.caches_. No keyspace may be named twice. *kv-import-redis*(1) uses this list, too.

*redis.password_file* = text
	A file whose one line is the password that clients must send with AUTH or HELLO. It is read at startup, and must be readable
	only by its owner. By default there is no password.

*redis.allow\_local\_users* = true or false; default *false*; environment *KV_ALLOW_LOCAL_USERS*
	Whether every user of this host may use kv-redis without a password. If it listens on TCP, and has _client.secret\_key_ or
	an ipc endpoint of a coordinator, kv-redis needs this or _password\_file_. A password that is set is always required.

*redis.certificate_file* = text
	A PEM file with the TLS certificate and its chain. If this is set, all endpoints accept only TLS, and _private\_key\_file_ is
	required.

*redis.private_key_file* = text
	A PEM file with the certificate's unencrypted private key. It must be readable only by its owner.

*redis.plaintext* = true or false; default *false*
	Allows kv-redis to listen beyond the loopback without TLS, although the password and the data then cross the network unencrypted.

*redis.scripts* = true or false; default *true*
	Whether clients may run Lua scripts. Most libraries for locks and rate limits need them.

*redis.always\_atomic* = true or false; default *false*
	Whether no command, MULTI or script is ever split. If it is too large for a transaction, it is then refused, except for MGET, EXISTS and TOUCH. It overrides _redis.atomic\_multi_.
	See ATOMICITY in *kv-redis*(8).

*redis.atomic\_multi* = true or false; default *true*
	Whether commands on several keys are atomic, and pipelines keep their order. With _false_ both hold only for each key. That is
	faster, but a pipeline or MULTI can then release a lock before its other writes are stored.

*redis.caches* = a name or a list of names
	The keyspaces in _redis.databases_ that are caches. Each needs a default time to live of at least 2s; one that has none gets
	a warning, and only splits a large MSET or MULTI. See CACHES in *kv-redis*(8).

*redis.script\_time* = a duration such as "5s"; default *2s*
	The processor time after which one run of a script is stopped, from 10ms to 60s. It also allows 10 million instructions for
	each second. Other clients wait during a run.

*redis.metrics* = an endpoint such as "ipc:///run/kv/node" or "tcp://127.0.0.1:7001"
	Where kv-redis serves Prometheus metrics over HTTP, at _/metrics_ and without a password. They are off by default.

*redis.connections_max* = a whole number; default *10000*
	The maximum number of client connections; further ones get an error. kv-redis lowers it if its limit on open files is too low.

*redis.memory* = a size such as "64MiB"; default *256MiB*
	The memory limit for the requests and replies of all connections together. The minimum is 1 MiB. If four times
	_value\_bytes\_max_ is more, that applies. See LIMITS in *kv-redis*(8).

*redis.idle_timeout* = a duration such as "5s"; default *1h*
	kv-redis closes a connection that has been idle for this long. The minimum is 1s.

# SETTINGS OF KV-HTTP

kv-http reads the files named here at its start and on SIGHUP.

*http.listen* = an endpoint or a list of endpoints; default *tcp://127.0.0.1:7080*
	Where kv-http listens. A Unix socket gets mode 0660. Any address other than the loopback, including the wildcard _0.0.0.0_,
	needs _token\_file_, _certificate\_file_ and _private\_key\_file_.

*http.token_file* = text
	A file whose one line is the token that clients must send as _Authorization: Bearer TOKEN_. It must be readable only by its
	owner. By default there is no token.

*http.allow\_local\_users* = true or false; default *false*; environment *KV_ALLOW_LOCAL_USERS*
	Whether every user of this host may use kv-http without a token. If it listens on TCP, and has _client.secret\_key_ or
	an ipc endpoint of a coordinator, kv-http needs this or _token\_file_ to serve keys. A token that is set is always required. See ACCESS in *kv-http*(8).

*http.certificate_file* = text
	Like _redis.certificate\_file_. If this is set, all endpoints accept only HTTPS.

*http.private_key_file* = text
	Like _redis.private\_key\_file_.

*http.origins* = a name or a list of names
	The origins of the web pages that may use the gateway (CORS), such as _https://shop.example:8443_. Write each in lower case
	and without a path. By default, kv-http refuses requests from pages of any origin but its own.

*http.connections_max* = a whole number; default *2000*
	The maximum number of client connections. kv-http lowers it if its limit on open files is too low.

*http.memory* = a size such as "64MiB"; default *256MiB*
	The memory limit for the requests and unread responses of all connections together. The minimum is 1 MiB. See LIMITS in
	*kv-http*(8) for this setting and the previous one.

*http.idle_timeout* = a duration such as "5s"; default *2m*
	kv-http closes a connection that has been idle for this long. A watch that waits for changes is not idle. The minimum is 1s.

# MEMORY LIMITS

If a daemon's control group or one above it has a memory limit, as in a container or with systemd's *MemoryMax* or *MemoryHigh*, the daemon lowers its default
_memory_ at its start, and logs _memory\_fitted_. *kv-config*(1) shows the result only with *--member*.

- A kv-node or kv-coordinator with a limit of its own takes three quarters of it.
- If the limit also covers their parent process or other groups, as under *kv-serve*(8) or in a slice, the two share all but 64
  MiB of it. kv-node gets about three fifths.
- A gateway takes a third.

A setting that you have given is never changed. If it exceeds the limit, or the settings of kv-node and kv-coordinator and those
64 MiB exceed a shared one, the daemon logs the warning _memory\_exceeds\_limit_. What a large _value\_bytes\_max_ adds counts, too, and a gateway counts
1.5 times its setting. Several members or gateways that share one limit need explicit settings. So does a container under version 2
of control groups whose only limit is on a group above it, which the kernel hides.

# VALUES

An *endpoint* is either _ipc:///absolute/path_, with at most 107 bytes, or _tcp://host:port_, with a port from 1 to 65535. The
host is a name, an IPv4 address, or an IPv6 address in brackets (*kv-network*(7)).

A member's daemon listens on its endpoint, and other programs connect to the same endpoint, so it cannot be a wildcard address.
Without a _key\_file_, traffic is not encrypted, and the daemon exits 2 unless the host is the loopback: 127.0.0.0/8, ::1 or
localhost.

A *duration* is a quoted whole number with one of the units ns, us, ms, s, m, h and d. You can combine units, as in "1h30m".

A *size* is a whole number of bytes, or a quoted whole number with the unit KiB, MiB or GiB.

# FILES

_/etc/kv/member-N.toml_
	The settings of member N's systemd units, such as kv-node@N.

_/etc/kv/redis-NAME.toml_, _/etc/kv/http-NAME.toml_
	The settings of the units kv-redis@NAME and kv-http@NAME.

# EXAMPLES

This file configures member 1 over TCP, and lists the coordinators for commands:

```
member = 1
directory = "/var/lib/kv/member-1"
labels = {dc = "dc1", rack = "r1", host = "h1"}

[gossip]
endpoint = "tcp://127.0.0.1:7001"
seeds = ["tcp://127.0.0.1:7011", "tcp://127.0.0.1:7021"]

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

The example has no _key\_file_, so every user of the host can connect (*kv-security*(7)).

# SEE ALSO

*kv*(7), *kv-access*(1), *kv-config*(1), *kv-http*(8), *kv-init*(1), *kv-redis*(8)
