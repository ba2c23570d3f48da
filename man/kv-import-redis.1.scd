kv-import-redis(1)

# NAME

kv-import-redis - copy the keys of a running Redis, with their expiry

# SYNOPSIS

*kv-import-redis* [options] _SOURCE_

# DESCRIPTION

*kv-import-redis* copies one database of a Redis into a keyspace, in the form that *kv-redis*(8) serves. It changes nothing in
Redis, works even if Redis's memory is full, and needs no gateway. The keyspace must be a cp keyspace without a default time to
live.

_SOURCE_ is _HOST_[:_PORT_], with 6379 as the default port, or the absolute path of a Unix socket. The prefix *rediss://* selects
TLS, and *redis://* changes nothing. A user, password or database cannot be part of _SOURCE_; use the options for them. The command
warns if other databases have keys.

With TLS, the certificate must be valid for _HOST_, and be signed by a CA of the system or of *--ca-file*. That of a shard may
instead be valid for the shard's announced address. Client certificates are not supported.

A replica must be in sync with its master when the import begins and when it ends, and must allow INFO, which shows that. The import
exits 3 if the replica's link is down, if the source is loading its data, or if it changes its role or its master meanwhile. The
copy lacks the writes that the replica has not yet received. If the master is lost for good, run REPLICAOF NO ONE on the replica first.
If a source allows neither HELLO nor INFO, the import cannot tell that it is a replica, and only warns.

If _SOURCE_ is a node of a Redis Cluster, each shard is copied from its master's announced address, with the same password. That
needs CLUSTER SLOTS and CLUSTER NODES. The import exits 3 if a shard cannot be reached, or if slots move meanwhile.

The copy is not a snapshot; for an exact one, stop the application's writes. A second run overwrites the keys, but does not delete
those that Redis no longer has. A time to live is cut to 36,500 days.

Strings, hashes, sets, sorted sets and lists are copied. That includes HyperLogLogs, bitmaps and geo indexes, whose commands
kv-redis lacks. Other types, such as streams, are left behind. So is a hash with fields that expire (HEXPIRE, since Redis 7.4 and
Valkey 9). The user needs the right to run HTTL on such a server.

# OUTPUT

The command prints how many keys it has copied, by type, and how many it has left behind, by Redis type or by one of the reasons
below. A key that Redis lists twice is counted twice.

*over a limit*
	The key is empty or longer than 1,024 bytes, or the value exceeds _value\_bytes\_max_ (*kv.toml*(5)). The first ten such keys
	are named on stderr.

*changed its type*, *changed its expiry*
	The key got another type, or got or lost its expiry, while it was being read.

*expiring fields*
	The hash has a field with an expiry of its own, which kv-redis does not support. Every such key is named on stderr.

*changed its fields*
	The hash lost a field each time that it was read, so its fields may be ones that expire. Every such key is named on stderr.

*malformed*
	The source's reply is not one that Redis gives for the type.

*not stored*
	The put failed, or its outcome is unknown. The first ten such keys are named on stderr.

If the import ends early, the last line begins with "the import is incomplete". With *--json*, _incomplete_ is then true.

# OPTIONS

*--database* _N_
	The Redis database to copy. Default: 0.

*-k*, *--keyspace* _NAME_
	The keyspace to write to. Default: the one that _redis.databases_ in kv.toml names for database _N_, which is _redis_ for
	database 0 if that is not set. *KV_KEYSPACE* and _client.keyspace_ do not apply.

*--match* _PATTERN_
	Copy only the keys that match this pattern of Redis's SCAN.

*--password-file* _FILE_
	Read Redis's password from _FILE_. It must have one line, and be readable only by its owner.

*--user* _NAME_
	The Redis user that the password belongs to. It needs *--password-file*.

*--ca-file* _FILE_
	Trust the CA certificates in _FILE_, which is in PEM, and not those of the system. It needs *rediss://*.

*--keep-existing*
	Do not overwrite keys that the keyspace already has. They are counted as _there already_, not as left behind.

*--one-node*
	Of a Redis Cluster, copy only the master that _SOURCE_ names. Run this for each master if the announced addresses cannot be
	reached, as through a tunnel.

*--json*
	Print one JSON object with _keyspace_, _copied_, _kept_ and _left\_behind_.

; include endpoint

; include timeout
	The limit applies to Redis, too.

; include config

; include help

# EXIT STATUS

The codes are those of *kv*(7), with these additions:

*1*
	The copy is finished, but some keys were left behind; see *OUTPUT*.

*2*
	The password's file or the CA file cannot be read, the keyspace is missing or unsuitable, Redis's certificate is not trusted,
	or Redis refused a command.

*3*, *4*
	The import is incomplete, and some keys may have been copied. Follow the error's advice, if it has any, and run the command
	again.

*7*
	Redis needs a password, refused it, or does not let its user run a command. Or other users may read the password's file.

# EXAMPLES

```
$ kv-import-redis localhost:6379
copied into keyspace redis: hash 1, set 2, string 2001
left behind: stream 1
```

From a managed service that has a CA of its own:

```
$ kv-import-redis rediss://redis.example.com:6380 --ca-file ca.pem --password-file secret
```

# SEE ALSO

*kv*(7), *kv-redis*(8), *kv-keyspace*(1), *kv.toml*(5)
