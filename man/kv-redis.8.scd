kv-redis(8)

# NAME

kv-redis - let Redis clients use a kv cluster

# SYNOPSIS

*kv-redis* [options]

# DESCRIPTION

kv-redis is a *gateway*: it accepts the Redis protocol (RESP2, RESP3 and inline commands), and carries out each command as a
client of a kv cluster. It gives the result of Redis 7.0, or an error. It keeps no data, so any number of gateways may serve the
same keys, and it switches coordinators without closing connections.

Each database is a cp keyspace, so a write is acknowledged once a majority of its replicas has synced it. *kv-get*(1) and
*kv-put*(1) see the same strings and expiry times; *kv-format*(5) describes the other types.
_/usr/share/doc/kv/applications.md_ has the set-up.

# SETTINGS

kv-redis reads the sections _[client]_ and _[redis]_ of one file (*kv.toml*(5)). Start with the file that *kv-access add* prints:
that client's rights apply to all users of the gateway. By default it listens on 127.0.0.1:6379, and serves
the keyspace _redis_ as database 0. It notices changes of a keyspace within two seconds.

To listen on TCP, even on the loopback, kv-redis needs _redis.password\_file_ or _redis.allow\_local\_users_, which admits every
user of the host. Only a gateway that uses unencrypted TCP endpoints of the cluster, as any user could, needs neither.

# TLS

With _redis.certificate\_file_ and _redis.private\_key\_file_, all endpoints accept only TLS 1.2 and 1.3. Clients authenticate
with the password. SIGHUP reloads both files, unless the new ones are faulty, expired or not valid yet. A connection takes up
to 26 KiB beside _redis.memory_, so their number is also limited to that setting divided by 26 KiB.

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

CLIENT SETINFO, NO-EVICT and NO-TOUCH, FUNCTION FLUSH and LIST, and CONFIG SET of encoding thresholds have no effect. All other
commands get an error, among them those for blocking, streams and pub/sub.

A hash, set, sorted set or list is stored as one value, so it gets slower as it grows. HSCAN, SSCAN and ZSCAN return all matches
in one page, unless they are over 1,000 and over a given COUNT. Sets are listed in the order of their bytes. A score of -0 is returned as 0.

# ATOMICITY

Each command, MULTI and script is atomic, and a connection's commands take effect in their order, as the clients of every
gateway see them. The commands of a pipeline succeed or fail one by one.

A client may close its connection without waiting for the replies. All that the gateway has received is still carried out, although it can
fail like any pipeline (*ERRORS*), and the client then never learns of that. Once the
gateway has seen the close, later commands that name one of the written keys wait until then, and get TRYAGAIN after _client.timeout_.
This does not hold at another gateway, or for keys that a script does not declare. A close arrives behind all that the client has
sent. The gateway reads up to 4 MiB ahead in order to see it, while its connections hold less than an eighth of _redis.memory_. After a
longer pipeline, wait for the replies before you reconnect.

MGET, EXISTS and TOUCH are atomic at any size. Beyond the *LIMITS* of a transaction, they read their keys in parts, and then check that
those have not changed. A few busy keys cannot disturb that. If further keys keep changing, they get TRYAGAIN after _client.timeout_.

Anything else that exceeds these limits fails, and changes nothing, with these exceptions:

- DEL and UNLINK are split into atomic parts.
- In a database of _redis.caches_, MGET, EXISTS, TOUCH, MSET and MULTI are split, too. For the last two, the gateway logs
  _not\_atomic_. A MULTI is not split if it follows a WATCH, or has a command that needs several keys at once, such as RENAME or SUNION.
- In such a database, a script may delete more keys (*CACHES*).

The parts run in order, and end at the first failure. With _redis.always\_atomic_, nothing is split.

_redis.atomic\_multi = false_ is faster, but splits those commands in every database, and keeps the order only for each key. A
pipeline can then release a lock before its earlier writes are stored. Scripts, and a MULTI that is not split, are still atomic.

An empty key, or one of over 1,024 bytes, counts as missing. A command that would give it a value gets LIMIT, and so does any SET or MSET of it.
That error, or a value that is too large, undoes a whole MULTI, and a script that does not catch it. If a MULTI has only one key or is
split, a value that is too large fails only its command.

A WATCH may miss a write that changes nothing. AUTH, HELLO, SELECT of
another database, and the commands on whole databases are not allowed in a MULTI.

# SCANS

As in Redis, SCAN and KEYS list keys in no particular order, and COUNT is a hint. A page of SCAN can have a few hundred keys, or
none. A pattern that begins with literal text reads only the keys with that prefix. A
cursor is valid only at the gateway that returned it, which keeps the newest 16 MiB of them. KEYS, DBSIZE, FLUSHDB and FLUSHALL
go through the keys page by page, so they are slow and not atomic.

# CACHES

kv never evicts keys. To bound a database, name it in _redis.caches_ at every gateway and restart them, and then give its
keyspace a default time to live. Each key expires within that time, although TTL returns -1 unless a client has set an expiry.
Run FLUSHDB once, since older keys may expire earlier or later. Leave caches out of backups (*kv-backup --exclude*), because a
restored cache lacks all later invalidations.

Frameworks list the entries of a tag in a set or sorted set, which must outlive them. So each write to a set or sorted set renews it for
the keyspace's whole time to live. If a client sets a longer expiry on it, TTL returns -1. Any other key expires after about fifteen
sixteenths of that time from its creation, and no write extends that. Keep sessions, locks and version counters in another database.

In a cache, a script outside a MULTI may delete more keys than a transaction has. The gateway first counts and deletes,
one by one, the keys that the script deletes without reading them. It then commits the script's other changes together, and deletes
those keys once more, in case a client has written one meanwhile. Other clients can see these steps. If a step fails, the reply is
UNKNOWN, and the tags remain, so that the application can flush them again.

If the gateway dies after the commit, another one finishes the flush within about five seconds, or as soon as a command lists,
counts or looks for the tag. For that, the cache holds keys that begin with the byte 0xFF and _kv-redis:flush:_.

# SCRIPTS

A script can call all commands that name their keys, and PING, ECHO, TIME, SCAN and KEYS. *SCAN and KEYS are not snapshots*: they
may miss a key that another client adds meanwhile. PUBLISH and SPUBLISH do nothing and return 0.

A script runs again if its keys change meanwhile, and when it has found keys that it did not declare, which is slower. Only the
last run takes effect. Values that it deletes or replaces unread do not count as read. If _pcall(redis.call, ...)_ needs one
undeclared key too many, only that call fails.

At one gateway, no two scripts get the same microsecond from TIME. If the clocks of the gateways agree, a script never gets an earlier
time than a script whose writes it reads. A script that builds key names from TIME needs more round trips, and may wait a few
milliseconds before it commits. If such a script, or one that names keys after a counter, competes for one key at several gateways, it
gets much slower, and may get TRYAGAIN. Declare its keys, or keep its entries in a sorted set. For such a script, TIME stops
advancing after 10,000 calls.

The language is Lua 5.1, with the libraries of Redis 7.0. These differences are known:

- There is no _getfenv_, _setfenv_ or _newproxy_, and _redis.acl\_check\_cmd_ fails. _redis.log_ and _redis.set\_repl_ do nothing.
- In a table with a key of 32 bytes or more, _pairs_, _cjson_ and _cmsgpack_ may take the keys in another order than in Redis.
  Thousands of such strings that differ in only a few bytes also make a script slow.
- The settings of _cjson_ and the seed of _math.random_ last for one run.

A script that raises or returns an error keeps its earlier writes, as in Redis, and its error arrives unchanged. But a script is undone if
it exceeds its time, its memory or the size of a transaction (*LIMITS*). It is also undone if one of its calls has got an error that is
listed under *ERRORS*, and it then ends with any error. The reply is then the gateway's error. Each gateway caches the newest 16 MiB of scripts for EVALSHA.

# ERRORS

Besides Redis's usual errors, a client can get these. A script's own error may have the same code, without this meaning.

*TRYAGAIN*
	Nothing was stored, for example because no majority of the key's replicas answered. It is safe to retry.

*UNAVAILABLE*
	The same, for a command that others follow in a pipeline. Those may have been carried out, so retry only this one.

*UNKNOWN*
	The write may or may not have been stored, or a split command was stored in part. Read the key before you retry a command such
	as INCR. The write could still take effect, so the commands that were pipelined behind it fail. The gateway cannot see where
	a pipeline ends. It therefore also fails the commands that arrive in the next tenth of a second, or for up to a second if they
	keep arriving.

*NOPERM*
	The gateway's client may not do this (*kv-access*(1)), or the keyspace is read-only.

*OOM*
	The keyspace has reached its size limit (*kv-keyspace*(1)). Nothing was stored.

*LIMIT*
	The command has met one of the *LIMITS*, and a retry would meet it again. Nothing was stored, unless only the reply was too
	large. phpredis 5.3.7 returns _false_ for it where the reply is an array, and otherwise throws.

*MISCONF*
	The database is missing or unfit, the last SELECT has failed, or scripts are turned off.

*CROSSSLOT*
	A MULTI uses another database than its WATCH.

If a MULTI fails as a whole, EXEC repeats the error for each command, because phpredis would hide a single one. EXECABORT,
CROSSSLOT and MISCONF are not repeated. After WATCH, neither are TRYAGAIN, NOPERM and OOM, because the application then expects that
EXEC may change nothing.

After a WATCH has failed, the next EXEC replies EXECABORT if it uses one of those keys, was pipelined with the WATCH, or has
watched another key. Any other transaction runs.

## Timeouts

Without a majority, a command fails after _client.timeout_, which is 5 seconds by default. Even under overload it ends within 1.5
times that. A write that is in doubt may take one more second, and a large value or a slow link gets the time that it needs. In a
pipeline, the time may start only after the previous reply.
Split commands, large reads and scans have the timeout for each part. A command that waits for a closed connection has it again afterwards.

Give the Redis library a socket timeout of at least twice _client.timeout_, so that it learns each outcome. go-redis, redis-py, ioredis and
Lettuce can resend commands by themselves; turn that off where a write must not be repeated.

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
:  a reply has 32 MiB and one more value, and a script's reply has 32 levels of nesting
:  nothing
|  cursor
:  see *SCANS*
:  nothing

The metric _kv\_redis\_limit\_refusals\_total_ and the warning _limit\_reached_ use these names. Raise _value\_bytes\_max_ on all
members first, and then in the gateway's file. An expiry after the start of the year 2200 is cut to that.

kv-redis closes a connection that breaks the protocol, exceeds the limits of a request, fails to authenticate, does not read its
replies, or is idle for _redis.idle\_timeout_. If all connections exceed _redis.memory_, it closes the largest. That setting does
not count scripts, cached collections or the program, so allow a container 1.5 times that size, and 64 MiB more.

# OPERATION

; include daemon-readiness

It also starts without the cluster or a keyspace, and then logs _database\_not\_served_. PING does not ask the cluster; use GET
for a health check. On SIGTERM or SIGINT it finishes the commands that it has begun, and all those of closed
connections, for at most _client.timeout_ plus one second.

The log goes to stderr in the format of *kv-node*(8). The warning _connection\_dropped_ says why a client was disconnected.
INFO shows this gateway's counters, such as _keyspace\_hits_ and _keyspace\_misses_, and an estimate of each database's keys that is a few seconds old. _/usr/share/doc/kv/metrics.md_ lists
the metrics.

# OPTIONS

*--listen* _LIST_
	Where to listen: _tcp://HOST:PORT_ or _ipc://PATH_, separated by commas. Overrides _redis.listen_.

*--check*
	Check the settings and the files that they name, and exit 0 without listening or asking the cluster.

; include config

; include daemon-options

; include help

# EXIT STATUS

*0*
	It stopped cleanly after SIGTERM or SIGINT.

*2*
	The usage, a setting or a database's keyspace is unfit, or an endpoint is in use. The gateway listens on TCP, and needs
	a password or _redis.allow\_local\_users_.

*3*
	An endpoint's address is on no interface, or its name is not known.

*7*
	The system did not allow it to listen on an endpoint. A file with a key is not readable, or other users may read a file with a
	password or key.

*8*
	A file or network operation failed on this host.

The systemd unit restarts the daemon after every exit status except 0, 2 and 7.

# ENVIRONMENT

*KV_ALLOW_LOCAL_USERS*, *KV_ENDPOINT*, *KV_ROUTING*, *KV_TIMEOUT*, *KV_VALUE_BYTES_MAX*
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

Serve sessions and a cache:

```
[redis]
password_file = "/etc/kv/redis-shop.password"
databases = ["sessions", "cache"]
caches = ["cache"]
```

# SEE ALSO

*kv*(7), *kv-import-redis*(1), *kv-access*(1), *kv-keyspace*(1), *kv.toml*(5), *kv-security*(7), *kv-consistency*(7)
