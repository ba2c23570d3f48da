kv-redis(8)

# NAME

kv-redis - let Redis clients use a kv cluster

# SYNOPSIS

*kv-redis* [options]

# DESCRIPTION

kv-redis is a *gateway*: it accepts the Redis protocol (RESP2, RESP3 and inline commands), and carries out each command as a
client of a kv cluster. It has strings, hashes, sets, sorted sets, lists, expiry, transactions and Lua scripts, with the replies
of Redis 7.0. It suits sessions, caches, locks and rate limits, but is not a job queue or message broker.

It keeps no data, so any number of gateways may serve the same keys. When a coordinator fails, the gateway switches to another,
and the application's connections stay open.

Each Redis database is a cp keyspace, which has no default time to live unless it is a cache (see *CACHES*). Every command on one
key is therefore linearizable, also across gateways, and a write is acknowledged only when a majority of the key's replicas has
synced it. *kv-get*(1) and *kv-put*(1) see the same strings and expiry times; *kv-format*(5), REDIS VALUES, describes the other
types. _/usr/share/doc/kv/applications.md_ has the set-up, and settings for web frameworks.

# SETTINGS

kv-redis reads the sections _[client]_ and _[redis]_ of one file (*kv.toml*(5)). Start with the file that *kv-access add* prints:
that client's role and keyspaces apply to all users of the gateway. By default it listens on 127.0.0.1:6379 without a password,
and serves the keyspace _redis_ as database 0. See also GATEWAYS in *kv-security*(7).

The gateway notices a change of a keyspace's kind, default time to live or transactions within two seconds.

# TLS

With _redis.certificate\_file_ and _redis.private\_key\_file_, all endpoints accept only TLS 1.2 and 1.3, as in
*redis-cli -u rediss://HOST --cacert FILE*. Clients authenticate with the password, not with certificates. On SIGHUP, kv-redis reads
both files again for new connections, and keeps the old ones if they are faulty. It warns each hour of an expired certificate.

A handshake may take ten seconds, or one if another client needs its place at _redis.connections\_max_. A connection takes up to
26 KiB beside _redis.memory_, so their number is also limited to that setting divided by 26 KiB.

# COMMANDS

*Strings*
	GET, MGET, SET, MSET, MSETNX, SETEX, PSETEX, SETNX, GETSET, GETDEL, GETEX, APPEND, STRLEN, GETRANGE, SUBSTR, SETRANGE, INCR,
	INCRBY, INCRBYFLOAT, DECR, DECRBY.

*Hashes*
	HSET, HSETNX, HMSET, HGET, HMGET, HGETALL, HDEL, HEXISTS, HLEN, HKEYS, HVALS, HSTRLEN, HINCRBY, HINCRBYFLOAT, HSCAN,
	HRANDFIELD.

*Sets*
	SADD, SREM, SCARD, SMEMBERS, SISMEMBER, SMISMEMBER, SPOP, SRANDMEMBER, SSCAN, SMOVE, SUNION, SINTER, SDIFF, SINTERCARD,
	SUNIONSTORE, SINTERSTORE, SDIFFSTORE.

*Sorted sets*
	ZADD, ZINCRBY, ZREM, ZCARD, ZSCORE, ZMSCORE, ZRANK, ZREVRANK, ZCOUNT, ZLEXCOUNT, ZRANGE, ZREVRANGE, ZRANGEBYSCORE,
	ZREVRANGEBYSCORE, ZRANGEBYLEX, ZREVRANGEBYLEX, ZRANGESTORE, ZREMRANGEBYRANK, ZREMRANGEBYSCORE, ZREMRANGEBYLEX, ZPOPMIN,
	ZPOPMAX, ZMPOP, ZRANDMEMBER, ZSCAN, ZUNION, ZINTER, ZDIFF, ZINTERCARD, ZUNIONSTORE, ZINTERSTORE, ZDIFFSTORE.

*Lists*
	LPUSH, RPUSH, LPUSHX, RPUSHX, LPOP, RPOP, LMPOP, LLEN, LINDEX, LRANGE, LPOS, LSET, LINSERT, LREM, LTRIM, LMOVE, RPOPLPUSH.

*Keys*
	DEL, UNLINK, EXISTS, TYPE, TOUCH, EXPIRE, PEXPIRE, EXPIREAT, PEXPIREAT, TTL, PTTL, EXPIRETIME, PEXPIRETIME, PERSIST, RENAME,
	RENAMENX, COPY (within the selected database, and without DB in scripts), MEMORY USAGE.

*Whole databases*
	SCAN, KEYS, DBSIZE, FLUSHDB, FLUSHALL. See *SCANS*.

*Transactions and scripts*
	MULTI, EXEC, DISCARD, WATCH, UNWATCH, EVAL, EVALSHA, EVAL\_RO, EVALSHA\_RO, SCRIPT (LOAD, EXISTS, FLUSH, KILL).

*Connection and server*
	HELLO, AUTH, SELECT, RESET, QUIT, PING, ECHO, TIME, INFO, COMMAND, CONFIG GET, CLIENT (ID, GETNAME, SETNAME, INFO, LIST). The
	only user is _default_. CLIENT LIST shows only the caller's connection.

CLIENT SETINFO, NO-EVICT and NO-TOUCH, FUNCTION FLUSH and LIST, and CONFIG SET of Redis's encoding thresholds are accepted and
have no effect. Any other command gets an error, and the connection stays open. In particular, there are no blocking commands,
streams, pub/sub or keyspace notifications, no bit operations, HyperLogLogs, geo commands, expiry of fields, functions, ACLs or
client-side caching, and no MOVE, SORT, LCS, RANDOMKEY, OBJECT, DUMP or WAIT.

A hash, set, sorted set or list is stored as one value. Each command reads it whole, and each change rewrites it, so they get
slower as it grows. A command that would make it exceed the limit of a value fails, and changes nothing. Up to an eighth of
_redis.memory_ caches large collections. HSCAN, SSCAN and ZSCAN return all matches in one page. Sets are listed in the order of
their members' bytes. A score of -0 is returned as 0. Scores have up to 17 digits, as in Redis 7.0, so 0.1 is returned as
0.10000000000000001.

# ATOMICITY

A command, a MULTI or a script on one key is always atomic. These are also atomic and strictly serializable on up to 1,024 keys:
MULTI, MSET, MSETNX, RENAME, RENAMENX, COPY, the commands on several sets, sorted sets or lists, and scripts.

The gateway commits them only if none of their keys has changed. Otherwise it locks the keys, so that other writers cannot starve
it, and retries for at most _client.timeout_. Other connections' reads do not wait for a transaction at the gateway, and their
writes wait at most a quarter of a second for each one before them.

If an MSET or MULTI exceeds a limit of a transaction, it *is atomic only for each key*.
Another client can then see some keys changed before the others, and a failure can leave only some of them changed. The gateway
counts this, and logs _not\_atomic_. _redis.atomic\_multi = false_ always runs them in this way, which is faster. A MULTI that
follows a WATCH, or has a script on several keys or a command such as RENAME, is never split: it is atomic, or fails.

MGET, DEL, UNLINK, EXISTS and TOUCH are atomic only for each key. _redis.always\_atomic_ makes them and every MSET and MULTI a
transaction, and refuses those that cannot be one.

A script that fails on the size limit of a key or value changes nothing. Neither does a MULTI that is atomic on several keys: EXEC
replies with that error for each command, or with EXECABORT if the command was refused when it was queued. Any other MULTI can
have the error among its replies, and its remaining commands have then taken effect.

A write that changes nothing, such as an LTRIM that keeps all elements, may not abort a WATCH. Neither may one script or MULTI
that creates a key and deletes it again. AUTH, HELLO and the commands on whole databases are not allowed between MULTI and EXEC.
SELECT is allowed there only for the database that is already selected.

# ORDER

Replies always come in the order of the commands. *A pipeline keeps its order for each key, but not across
keys*: after _SET a 1_ and _SET b 1_ in one pipeline, another client may see _b_ before _a_. If the order matters, wait for the
first reply. WATCH, SCAN, KEYS, DBSIZE, FLUSHDB, FLUSHALL, HELLO, RESET, and a command or MULTI with over 1,024 arguments wait for
all earlier commands of their connection, and later commands wait for them.

A script that *may use undeclared keys* also runs alone on its connection. The gateway judges
that from the script's text. To let a script overlap with other commands, write each command's name as a literal, and each key as
_KEYS[i]_ or as a variable that is set to nothing else.

# SCANS

SCAN examines at least 100 keys for a page, if that many remain, even with a lower COUNT. MATCH and TYPE then filter the page. If
a pattern begins with literal text, as _session:\*_ does, only keys with that prefix are read.

A cursor is valid on every connection to the gateway that returned it. The gateway keeps the newest 16 MiB of cursors. An older
one, or one from another gateway or from before a restart, gets an error; start again with 0.

KEYS, DBSIZE, FLUSHDB and FLUSHALL go through the keys page by page, so they are slow in a large database and are not atomic.
ASYNC has no effect.

# CACHES

kv never evicts keys, and frameworks such as Rails store entries without an expiry. To bound such a database, give its keyspace a
default time to live, and name it in _redis.caches_ at every gateway ("A cache" in _applications.md_). Each key then expires
within that time, and a later expiry of its own is cut. TTL still returns -1 for a key to which no client has given an expiry.
Keys from before the declaration may expire earlier or later, so run FLUSHDB once. Keep sessions, locks and rate limits that must
last longer in another database.

To make a cache of a database that is in use, first name it in _redis.caches_ and restart all gateways, and then set the time to live. Leave caches out of backups (*kv-backup --exclude*), because a restored
cache lacks all later invalidations.

A tag must outlive its entries. So a set or sorted set gets the whole time at each write, also if it already has the added member. One whose own expiry is later is treated as having none, also by TTL.
A key of another type gets about fifteen sixteenths of the time when it is created, and neither SET nor EXPIRE extends that. For this, SET in a cache reads the key first.
Such a key may thus go before entries that were stored later, so keep a key whose absence would make old entries valid, such as a version counter, in another database.

In a cache, a script outside a MULTI may delete more keys than a transaction has. The keys that it only deletes then go first, one by one, and its DEL counts each of them as existing. Its other changes commit last and together, so that a retry
still finds the tag. After such a commit the keys are deleted once more, because an entry may have been stored again in between. Other clients can see these steps, and a failure among them is UNKNOWN.
Such a script takes twice as long as DEL of all these keys, so raise the library's timeout for flushes.

The gateway keeps the list of these keys in the cache until it has finished. If it dies, any gateway of the cache takes over after about five seconds. A command that lists or counts the members of
a set or sorted set first finishes the flushes of that key, and so do EXISTS and TYPE. That costs a read of one more key, which must be available. The list's keys begin with the byte 0xFF and _kv-redis:flush:_, and SCAN, KEYS and DBSIZE leave them out.
If the cache is still at its size limit after the first deletes, the list does not fit. The script then ends with UNKNOWN, and its tags remain for a retry.

# SCRIPTS

A script can call all commands that name their keys, and PING, ECHO and TIME. It can also call SCAN and KEYS.
*Their result is not a snapshot*: it has the script's own changes and every key that exists throughout, but a key that another
client adds meanwhile may be missing. If another gateway changes one of its keys at the same time, the script runs again on the
new values; only the last run takes effect.

A script may use keys that it does not declare, which is slower: they look absent until the gateway has read them and runs the
script again. A script that fails on absent keys thus needs one run for each.

A script that exceeds the limits of a transaction fails, and changes nothing; but see *CACHES*. Values that it deletes or replaces
unread do not count. If _pcall(redis.call, ...)_ on an undeclared key exceeds them, only that call fails.

In scripts, PUBLISH and SPUBLISH do nothing and return 0; elsewhere they are refused.

The language is Lua 5.1, with the libraries of Redis 7.0. These differences are known:

- There is no _getfenv_, _setfenv_ or _newproxy_, and _redis.acl\_check\_cmd_ fails. _redis.log_ and _redis.set\_repl_ do nothing.
- In a table with a key of 32 bytes or more, _pairs_, _cjson_ and _cmsgpack_ may take the keys in another order than in Redis.
  Thousands of such strings that differ in only a few bytes also make a script slow.
- The settings of _cjson_ and the seed of _math.random_ last for one run.

A script that reaches one of its *LIMITS* is stopped, and its writes are undone. A script that raises an error keeps its earlier
writes, as in Redis, except as *ATOMICITY* says. Once the scripts of a transaction have taken one second, its remaining scripts
fail.

Each gateway caches the newest 16 MiB of scripts. For others, EVALSHA replies NOSCRIPT.

# ERRORS

Besides Redis's usual errors, a client can get these:

*TRYAGAIN*
	The command was not carried out and nothing was stored, for example because no majority of the key's replicas answered. It is
	safe to retry.

*UNAVAILABLE*
	The same, for a command that others follow in a pipeline. Those may have been carried out, so retry only this one.

*UNKNOWN*
	The write may or may not have been stored, or only some of several keys were written. The gateway does not repeat it. Read the
	key before you retry a command such as INCR.

*NOPERM*
	The role or the keyspaces of the gateway's client do not allow the command (*kv-access*(1)), or the keyspace is read-only.

*OOM*
	The keyspace has reached its size limit (*kv-keyspace*(1)), and the command would create a key or make a value longer. Nothing
	was stored. An MSET that is atomic only for each key answers UNKNOWN if only some of its keys were refused.

*LIMIT*
	The command has met one of the *LIMITS* that Redis lacks, and a retry would meet it again. Nothing was stored, unless only the
	reply was too large. phpredis throws an exception for this code, whereas it returns _false_ for ERR. Version 5.3.7 still
	returns _false_ where the reply is an array, as for MGET or SCAN.

*MISCONF*
	The command was not carried out, because its database is missing or unfit, a SELECT has failed, or scripts are turned off. The
	gateway logs _misconfigured_.

*CROSSSLOT*
	Several keys would have to be used atomically, but they are in different databases.

If a MULTI fails as a whole, EXEC repeats the error for each command, because phpredis does not report an error in place of the
replies. EXECABORT, CROSSSLOT and MISCONF are EXEC's only reply. After WATCH, so are TRYAGAIN, NOPERM and OOM: nothing was changed
then, which is how applications read phpredis's _false_.

After a SELECT has failed, commands on keys fail until one succeeds. A SELECT that is refused inside MULTI only aborts that
transaction.

After a WATCH has failed, the next EXEC replies EXECABORT if its transaction uses one of those keys, was pipelined with the WATCH,
or had watched another key before. Any other transaction runs, so an application must not ignore an error of WATCH.

## Timeouts

Without a majority, a command fails only after _client.timeout_, which is 5 seconds by default. One that has not got its turn by
then fails with TRYAGAIN. Even under overload, a command ends within 1.5 times that timeout. A write that is in doubt may wait one
more second, and a value over 1 MiB or a slow link gets the time that it needs. In a pipeline, the time may start only after the
previous reply. Commands on whole databases have it for each page. A command on over 1,024 keys has it for each key until the
first TRYAGAIN or UNKNOWN, and the remaining keys then share it. Commands on one key share a write, and all get UNKNOWN if it is
in doubt when the oldest times out.

Give the Redis library a socket timeout of at least 10 seconds, or of twice _client.timeout_ if that is more. Otherwise it gives
up before it learns a write's outcome. go-redis, redis-py, ioredis and Lettuce can also resend commands by themselves after a
timeout or a lost connection, as they do with Redis. Turn that off where a write must not be repeated.

# LIMITS

[[ *Name*
:[ *Limit*
:[ *Raised by*
|  key\_bytes
:  a key has 1 to 1,024 bytes
:  nothing
|  value\_bytes
:  a string, or all elements of a key, have 1 MiB
:  _value\_bytes\_max_
|  transaction\_keys
:  1,024 keys are used atomically
:  see *CACHES*
|  transaction\_bytes
:  a transaction reads 4 MiB and writes 4 MiB, and the present values of its keys have 32 MiB
:  _value\_bytes\_max_, times four, and times eight for the 32 MiB
|  transaction\_time
:  the commands of a MULTI take 500 ms of processor time, and its scripts 1 s
:  nothing
|  script\_time
:  a run of a script takes 2 s of processor time, or 20 million instructions
:  _redis.script\_time_
|  memory
:  a script has 64 MiB, and all scripts together list or delete 32 MiB of keys
:  _redis.memory_, of which these are a quarter and an eighth
|  request
:  a command or MULTI has 16 MiB, with 32 bytes more for each argument, a script's source 1 MiB, and a pattern 1,024 bytes
:  _value\_bytes\_max_, times two, for the 16 MiB
|  reply
:  a reply has 32 MiB, and one more value
:  nothing
|  cursor
:  see *SCANS*
:  nothing

The metric _kv\_redis\_limit\_refusals\_total_ counts the errors LIMIT by these names, and the warning _limit\_reached_ names the
remedy.

Raise _value\_bytes\_max_ on all members first, and then in the gateway's file. An expiry after the start of the year 2200 is cut
to that.

kv-redis closes a connection that breaks the protocol, exceeds the limits of a request, sends HTTP, fails to authenticate
(*kv-security*(7)), keeps sending without reading its replies, or is idle for _redis.idle\_timeout_.

If all connections together hold more than _redis.memory_, kv-redis closes the one that holds the most. Running commands take at
most half of that memory; further ones wait for up to _client.timeout_, and a larger one runs alone. A reply that does not fit
while it waits for other keys is replaced by an error, although its command was carried out. _redis.memory_ does not count the
running script, cached collections, listed keys or the program itself, so allow a container 1.5 times that size, and 64 MiB more.

Requests in flight have a window for each keyspace (OVERLOAD in *kv-coordinator*(8)). Small requests for keys whose replicas are
down do not hold up other commands.

# OPERATION

; include daemon-readiness

It also starts if the cluster does not answer or a keyspace does not exist yet. It then logs _database\_not\_served_, and commands
on keys fail until the keyspace is available. PING does not ask the cluster; use GET for a health check.

On SIGTERM or SIGINT it accepts no more commands, finishes those that it has begun, for at most _client.timeout_ plus one second,
and exits.

The log goes to stderr in the format of *kv-node*(8). The warning _connection\_dropped_ says why a client was disconnected, at
most once a second. _not\_atomic_, _misconfigured_ and each limit's _limit\_reached_ appear at most once a
minute.

INFO shows the gateway's counters, and an estimate of each database's keys, which the members then keep sampling for ten minutes.
The estimate is a few seconds old, or older if the database is large or the members do not answer within half a second. _avg\_ttl_
is always 0. DBSIZE counts exactly. _/usr/share/doc/kv/metrics.md_ lists the metrics at _redis.metrics_.

# OPTIONS

*--listen* _LIST_
	Where to listen: _tcp://HOST:PORT_ or _ipc://PATH_, separated by commas. Overrides _redis.listen_.

; include config

; include daemon-options

; include help

# EXIT STATUS

*0*
	It stopped cleanly after SIGTERM or SIGINT.

*2*
	The usage or a setting is wrong. An endpoint is in use, or it is beyond the loopback without _password\_file_ and either TLS or _plaintext_.
	A database's keyspace is not cp, or has a default time to live and is not in _redis.caches_. The password's file cannot be
	read.

*3*
	An endpoint's address is on no interface, or its name is not known.

*7*
	The system did not allow it to listen on an endpoint. A file with a key is not readable, or other users may read a file with a
	password or key.

*8*
	A file or network operation failed on this host.

The systemd unit restarts the daemon after every exit status except 0, 2 and 7.

# ENVIRONMENT

*KV_ENDPOINT*, *KV_ROUTING*, *KV_TIMEOUT*, *KV_VALUE_BYTES_MAX*
	They override the file; see *kv.toml*(5).

*KV_KEY_FILE*
	A gateway never uses the cluster's key; see GATEWAYS in *kv-security*(7).

; include daemon-environment

# FILES

_/etc/kv/redis-NAME.toml_
	The settings of the unit kv-redis@NAME. The file holds a secret, so it must belong to the user _kv_ and have mode 600.

_/run/kv-redis-NAME/_
	Where that unit may create a Unix socket.

# EXAMPLES

This section serves two databases on a Unix socket, with metrics:

```
[redis]
listen = "ipc:///run/kv-redis-shop/socket"
databases = ["sessions", "cache"]
caches = ["cache"]
metrics = "tcp://127.0.0.1:9708"
```

# SEE ALSO

*kv*(7), *kv-import-redis*(1), *kv-access*(1), *kv-keyspace*(1), *kv.toml*(5), *kv-security*(7), *kv-consistency*(7)
