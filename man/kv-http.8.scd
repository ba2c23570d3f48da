kv-http(8)

# NAME

kv-http - serve a kv cluster over HTTP, with a console and metrics

# SYNOPSIS

*kv-http* [options]

# DESCRIPTION

kv-http is a *gateway*: it accepts HTTP/1.1, and carries out each request as a client of a kv cluster. It reads, writes, scans and
watches keys in ap and cp keyspaces. It also serves a health check, metrics for Prometheus, and a read-only console for browsers.

It keeps no data, so any number of gateways may serve the same keys. It spreads its requests over the members, and leaves a coordinator
that fails (ROUTING in *kv-network*(7)).

_/usr/share/doc/kv/applications.md_ has a shopping cart in curl and in Python, and a configuration for nginx.

# SETTINGS

kv-http reads the sections _[client]_ and _[http]_ of one file (*kv.toml*(5)). Start with the file that *kv-access add* prints: the role
and keyspaces of that client apply to everyone who uses the gateway. Without a section _[http]_, it listens on 127.0.0.1:7080, without
TLS, and asks for no token. _client.timeout_ must be at least 10ms.

# ROUTES

[[ *Method*
:[ *Path*
:[ *Purpose*
|  GET
:  /v1/_KEYSPACE_/_KEY_
:  reads or watches a key
|  PUT
:  /v1/_KEYSPACE_/_KEY_
:  stores the body as the key's value
|  DELETE
:  /v1/_KEYSPACE_/_KEY_
:  deletes a key
|  POST
:  /v1/_KEYSPACE_/_KEY_?add=_N_
:  adds to a counter
|  POST
:  /v1/_KEYSPACE_/
:  stores many records
|  POST
:  /v1/_KEYSPACE_/?txn
:  reads and changes several keys in one step
|  GET
:  /v1/_KEYSPACE_/
:  scans or watches a range of keys
|  GET
:  /health
:  says whether the cluster serves
|  GET
:  /metrics
:  returns the metrics
|  GET
:  /
:  returns the console

HEAD works wherever GET does.

_KEY_ is the rest of the path, including any slashes. Percent-encoding can express every byte. Most clients remove the segments _._ and _.._ from
a path before they send it, so pass such a key, or any key that comes from a user, as a parameter: _/v1/default/?key=.._ names the key _.._ with
every method. A plus sign means a space in a parameter, and itself in the path.

Below _/v1/_, a parameter that is unknown, repeated or meant for another kind of request gets status 400. A parameter that is shown without a value
is a flag; it may also be set to _true_, _1_, _false_ or _0_. In an ap keyspace, these parameters set the quorum:

*?r=*_N_, *?w=*_N_
	The number of replicas for a read or a write, in place of the keyspace's R or W. The names *one*, *quorum*, *all*, *local-quorum* and
	*each-quorum* work as in *kv-get*(1) and *kv-put*(1). A cp keyspace refuses both parameters.

*?strict*
	Counts only the key's own replicas, and no fallbacks.

# READING A KEY

*200*
	The body is the value. Its type is always _application/octet-stream_, because kv does not store types. _ETag_ identifies the value. If the
	value expires, _Kv-Expiry_ has the time in UTC, as in _2027-01-31T12:00:00.000000Z_. In a 304 it may be empty, which means that the value does not expire.

*300*
	The key has siblings. The body is JSON Lines (_application/x-ndjson_) with one line for each sibling: _key_, _value_, _context_ and _dot_.
	Bytes that are not UTF-8 are given in base64, as _key\_b64_ or _value\_b64_.

*404*
	The key has no value.

All three responses have the header _Kv-Context_, which is the causal context of the read. Treat it and the entity tag as opaque.

With *?siblings*, a key with any number of values gets status 200 and the lines of status 300. Otherwise, a key with one value gets 304 if
_If-None-Match_ lists its tag, and 412 if _If-Match_ does not.

# WRITING A KEY

PUT and DELETE answer 204, with the new context in _Kv-Context_. PUT also returns the new _ETag_. Deleting a key that has no value succeeds.

PUT stores the body unchanged, and ignores _Content-Type_. With curl, use *--data-binary*: *-d* removes the newlines of a file. A write with
_Content-Encoding_, _Content-Range_ or _If-Unmodified-Since_ gets 400.

*?ttl=*_DURATION_
	PUT: the value expires after this time, such as _30m_ or _7d_. Without it, the keyspace's default applies.

A write without any of the following replaces the key's value, as a plain *kv-put*(1) does. It may have at most one of them:

*Kv-Context:* _CONTEXT_
	In an ap keyspace, the write replaces exactly the values that the response with this context had. A value that was written in the meantime
	stays as a sibling. In a cp keyspace, the write gets 412 if the key has changed since that response.

*?sibling*
	PUT, in an ap keyspace: keeps the present values, and stores the body as another sibling.

*If-Match:* _TAG_
	In a cp keyspace: writes only if the key still has this version. Give one tag; its quotes are optional.

*If-Match: \**
	In a cp keyspace: writes only if the key has a value.

*If-None-Match: \**
	In a cp keyspace: writes only if the key has no value.

If a condition does not hold, the status is 412 and nothing changes. An ap keyspace cannot check conditions, and answers 400.

# COUNTERS

In a cp keyspace, a POST with *?add=*_N_ and no body adds a decimal number such as _1_, _-5_ or _0.25_ to the key's value, as *kv-update --add* does.
The response is 200, with the sum as its body. A missing key counts as 0, or gets 412 with _If-Match: \*_. A value that is not a number gets 400.
The key keeps its expiry, unless *?ttl* gives a new one.

Each addition is atomic. Those that wait for one key in one gateway are stored together, so a busy counter causes no conflicts between them.
After a 504 the addition may have been made; kv-http never repeats it.

# BULK LOADS

A POST without a key stores a body of JSON Lines, as *kv-put --jsonl* does. Each line has _key_ and _value_, or their base64 forms, and may have _ttl_
and _context_. Each line succeeds or fails by itself. The lines of one key are written in their order. Nothing is stored before the whole body has
arrived, and a client that disconnects after that must assume that any of the lines were stored.

*?ttl*, *?w*, *?strict*, *?sibling*, _If-Match: \*_ and _If-None-Match: \*_ apply to every line. *?keep-expiry* stores the _expiry_ that a scan with
*?expiry* has written; without it, _Kv-Warning_ says that the expiry was dropped. The headers _Kv-Stored_ and _Kv-Rejected_ count the lines, and the status is one of these:

*204*
	All lines were stored.

*422*
	Some lines are malformed or were refused. The others were stored.

*503*
	The cluster or the gateway is unavailable, and nothing was stored.

*504*
	Some lines could not be stored, or their outcome is unknown. The others were stored.

If _Kv-Rejected_ is not 0, the body has the rejected lines as *kv-put --rejects* writes them: _record_ is the line's number, and _reason_ begins with
_unknown_ if it may have been stored. Post that body to try them again, in parts if it is over the limit. Note that a line then overwrites any later line of its key. A malformed
line is quoted in _raw_; correct it in the original file. If all writes fail for _client.timeout_, or the gateway stops, the remaining lines
are rejected without being sent. An error of the whole request, such as a missing keyspace or an empty body, is reported as for a PUT.

# TRANSACTIONS

In a keyspace with *--transactions*, a POST with *?txn* runs its body as one transaction. The body has the lines of *kv-txn --jsonl*, and up to 6 MiB.
*?ttl* applies to the values that have none of their own. Conditions belong in the lines, so _If-Match_, _If-None-Match_ and _Kv-Context_ are refused.

The status is 204, or 200 if keys were read; the body then has a line for each of those. After 412, the body names the key whose condition failed. After
504, either all changes are stored or none, so do not let a proxy repeat the request. After any other error, nothing is stored. A bulk load, which lacks *?txn*, rejects each line that has _if\_absent_,
_if\_present_ or _if\_value_.

```
$ curl --data-binary @changes.jsonl 'localhost:7080/v1/bank/?txn'
```

# SCANS

A GET without a key streams the keyspace in key order, as the lines of *kv-scan --jsonl*. A scan is not a snapshot. A key with siblings gets one
line in which _value_ is null and _siblings_ is their number.

*?prefix=*_P_, *?from=*_A_, *?to=*_B_
	Only keys that begin with _P_, that are not before _A_, and that are before _B_.

*?limit=*_N_
	At most _N_ keys.

*?reverse*
	From the last key to the first.

*?keys*
	Leaves the values out.

*?expiry*
	Adds _expiry_, _timestamp_ and _size_ to each value's line.

*?siblings*
	Returns a line for each sibling, with its _dot_ and _context_.

A range within one key group reads only one partition, as in *kv-scan*(1).

The header _Kv-Warning_ says that the scan reads replicas that may lack keys. If only a later page needs such replicas, it is too late for the header, so
the stream breaks with the error line below. A retry then gets the header, if those replicas are still needed. Use *?strict* to rule them out.

If a scan fails before its first page, the status reports the error. If it fails later, status 200 has already been sent. kv-http then writes
a last line, and closes the connection without the final chunk:

```
{"key":null,"value":null,"error":"REASON"}
```

An HTTP/1.1 client reports that as an incomplete body, and curl exits 18. To continue, scan again from the last key that arrived, with *?from=*, or with *?to=* in a reverse scan.

# WATCHES

With *?watch*, a GET of a key or of a keyspace streams the present state and then each change. *kv-watch*(1) describes the events _put_, _delete_,
_synced_ and _reset_, and what a watch promises. A watch of a keyspace takes *?prefix*, *?from* and *?to*, and *?keys* leaves the values out. With curl,
use *-N* to see each line at once.

The body is JSON Lines. If _Accept_ names _text/event-stream_, each line is sent as the data of a server-sent event, and a comment every 15 seconds
keeps proxies from closing the connection. A browser's EventSource cannot send a token; use fetch for a gateway that has one.

A watch that has begun waits out an unavailable cluster without any notice. If it cannot continue, for example because the gateway stops, it
writes a last line and closes the connection as a broken scan does:

```
{"event":"error","reason":"kv-http is stopping"}
```

A new watch begins with the whole state again, so treat every reconnection as a _reset_.

# HEALTH AND METRICS

_/health_ returns the line of *kv-status --check*. The status is 200 if the cluster is _healthy_ or _degraded_, and 503 if it is _failing_: some reads or
writes fail, or no coordinator answers. If the gateway has a token and the request lacks it, the body is only that one word.

A member that is known to be down does not delay _/health_. If a survey still takes over 0.7 seconds, as it does until a failure has been noticed,
_/health_ gives the previous survey's result, and its age in seconds in _Age_. A probe may thus see a failure one interval late. It waits only if there has been no survey in the last 70 seconds. If all members
freeze at once, the status becomes 503 about two seconds after _client.timeout_.

_/metrics_ returns the metrics of the whole cluster, as *kv-metrics*(1) does, and the gateway's own, whose names begin with _kv\_http\__. If no coordinator
answers, the status is still 200, and _kv\_cluster\_reachable_ is 0. _/usr/share/doc/kv/metrics.md_ lists the metrics.

These routes and the console share one survey of the members, which is reused for 0.8 seconds. They need only the role _read_.

# THE CONSOLE

The page at _/_ shows the verdict of *kv-status*(1) with its next step, the ring, the members, charts of request rates and latency, and the keyspaces
with their sizes. It refreshes about once a second, and shows a warning if a refresh fails or its data is more than seven seconds old. It loads nothing
from other hosts, and has no controls that change the cluster.

In the ring, the partitions run clockwise. Each band is one replica, in the colour of its member, and the first replica is outermost. Hatched replicas
are on members that are down, and a mark on the rim shows a partition that is moving. Click a member in the legend to highlight its replicas.

The table of members has these figures:

[[ *Column*
:[ *Meaning*
|  Version
:  the version of its kv-node
|  Replicas
:  the number of partition replicas that the member holds
|  Keys
:  its keys, including deleted ones that are not yet purged
|  Disk
:  the size of its tables and commit log
|  Free
:  the free space of its file system
|  Answers in
:  its kv-node's mean response time, if it was asked in the last seconds
|  Hints, Owed
:  the writes that it keeps for other members, and the repairs that it owes them
|  Refilling
:  its replicas that are fetching lost data
|  Proven equal
:  the age of its oldest proof that replicas agree

A keyspace's keys and size count one replica, before compression. They are estimates in a large keyspace.

"Look up a key" shows the first 4 KiB of a key's value, and its replicas as *kv-explain*(1) does. The replicas are shown only if the gateway's client has
the role _admin_. "List keys" shows the keys that begin with the text, 100 at a time; click one to look it up.

If the gateway has a token, the page asks for it and keeps it until the tab is closed. The page gets its data from _/console/status_ and
_/console/explain?keyspace=KEYSPACE&key=KEY_. These two routes are meant only for the console.

# ACCESS

*Token*
	If _http.token\_file_ is set, a request needs the header _Authorization: Bearer TOKEN_, or it gets 401. Only _/health_, the console's static
	files and CORS preflight requests are exempt.

*TLS*
	If _http.certificate\_file_ and _http.private\_key\_file_ are set, all endpoints speak only HTTPS, with TLS 1.2 or newer. kv-http listens beyond the
	loopback only if it has both TLS and a token. While the certificate is expired or not yet valid, it logs _certificate\_invalid_ once an hour.

*Reloading*
	On SIGHUP, which *systemctl reload* sends, kv-http reads the files of the token, the certificate and its key again, but not its settings. New connections
	get the new certificate. A new token applies to the next request, and ends all watches. If a file is faulty, the key does not match or the new
	certificate has expired, kv-http logs _reload\_failed_ with the reason, and keeps the previous token or certificate.

*Host*
	Without a token, a request over TCP gets 403 if its _Host_ is anything but _localhost_, _[::1]_ or an address that begins with 127. A reverse proxy
	that passes on its public name therefore needs a gateway with a token, or one on a Unix socket.

*Origin*
	With or without a token, a request gets 403 if it has an _Origin_ that is neither the gateway's own nor listed in _http.origins_. The console's own files, which hold no data, are exempt.

*CORS*
	For an origin in _http.origins_, kv-http answers OPTIONS with 204 and allows GET, HEAD, PUT, POST and DELETE. The page may send _Authorization_,
	_Content-Type_, _If-Match_, _If-None-Match_ and _Kv-Context_, and read _ETag_, _Kv-Context_, _Kv-Expiry_, _Kv-Stored_, _Kv-Rejected_, _Kv-Warning_ and _Retry-After_. There is no wildcard.

Responses have _X-Content-Type-Options: nosniff_ and _Cross-Origin-Resource-Policy: same-origin_. Reads of a key have _Cache-Control: no-cache_, and
streams and status pages have _no-store_. A Unix socket has mode 0660. See *kv-security*(7), GATEWAYS.

# ERRORS

The body of an error is a line of text that gives the reason.

*400*
	The request is invalid, the keyspace does not exist, or the key would have too many siblings.

*401*
	The token is missing or wrong.

*403*
	The _Host_ or _Origin_ is not allowed, or the gateway's client lacks the role or the keyspace (*kv-access*(1)).

*404*
	The key has no value, or the path is not a route.

*405*
	The route does not take this method. _Allow_ lists the methods that it takes.

*412*
	A condition does not hold. Nothing was stored.

*413*
	The value or the bulk load is too large.

*414*, *431*
	The URL or the headers are too large. The body of these two is HTML.

*500*
	The data is corrupt, or another unexpected error occurred.

*503*
	Too few replicas answered, or the cluster or the gateway is overloaded. Nothing was stored, and it is safe to retry after the time in _Retry-After_.

*504*
	The write may or may not have been stored. Read the key before you repeat a write that must not apply twice. Do the same if the connection
	breaks before the response.

*507*
	The keyspace has reached its size limit (*kv-keyspace*(1)), and the write would add data. Nothing was stored.

# LIMITS

[[ *What*
:[ *Limit*
|  a key
:  1 to 1,024 bytes
|  a value
:  _value\_bytes\_max_, by default 1 MiB
|  a bulk load
:  a quarter of _http.memory_, by default 64 MiB
|  a request's URL and headers
:  16 KiB (cookies: about 9 KiB), which must arrive within five seconds
|  a request's body
:  at least 1 KiB a second, with no pause of five seconds
|  connections
:  _http.connections\_max_, by default 2,000
|  requests and unread responses
:  _http.memory_, by default 256 MiB in all
|  an idle connection
:  _http.idle\_timeout_, by default two minutes
|  waiting lookups of replicas
:  8

To store larger values, raise _value\_bytes\_max_ on all members and in the gateway's file. A body needs either _Content-Length_ or chunked encoding.
If a chunked body is more than 8 MiB over the limit, the connection is closed without a 413.

kv-http closes a connection whose request is too slow. At the limit of connections, a new one displaces one that has no request in progress. If there is
none, the new one gets 503, or is just closed under TLS. Each watch occupies a connection.

Above _http.memory_, kv-http answers the largest unfinished upload with 503, or closes the connection that holds the most. A PUT gets 503 if unfinished writes use three quarters of that amount, and a bulk load
if requests and responses use half, or the buffers of other loads an eighth. A write that is under way is never cut off. Each open connection needs up to 32 KiB
in addition, so a request also gets 503 while more than 128 requests, plus 8 for each MiB of _http.memory_, wait for their response. Some room is reserved for _/health_ and _/metrics_.
Scans and watches pause while their client does not read.

# OPERATION

; include daemon-readiness

It also starts if the cluster does not answer. Requests then fail until it does.

HTTP/1.0, which nginx speaks to its backends by default, has no chunks. kv-http therefore resets the TCP connection of a scan or watch that breaks
off. A Unix socket cannot be reset, so use _proxy\_http\_version 1.1_ with one. A client may close its sending side after a request, except for a watch.

On SIGTERM or SIGINT it stops accepting connections, closes the idle ones, ends all watches and bulk loads, finishes the other requests that have begun, and exits. It
waits for them at most one second longer than _client.timeout_, so a long scan may be cut off. Additions get a second timeout.

The log goes to stderr in the format of *kv-node*(8). Requests are not logged. The warning _connection\_dropped_ says why a client was disconnected, at most
once a second.

# OPTIONS

*--listen* _LIST_
	Where to listen: _tcp://HOST:PORT_ or _ipc://PATH_, separated by commas. Overrides _http.listen_.

; include config

; include daemon-options

; include help

# EXIT STATUS

*0*
	It stopped cleanly after SIGTERM or SIGINT.

*2*
	The usage or a setting is wrong. The file of the token, the certificate or its key cannot be read or is invalid. An endpoint is in use, or it is
	beyond the loopback without a token and TLS.

*3*
	An endpoint's address is on no interface, or its name is not known.

*7*
	The system did not allow it to listen on an endpoint, or other users may read a file with a token or key.

*8*
	A file or network operation failed on this host.

The systemd unit restarts the daemon after every exit status except 0, 2 and 7.

# ENVIRONMENT

*KV_ENDPOINT*, *KV_ROUTING*, *KV_TIMEOUT*, *KV_VALUE_BYTES_MAX*
	They override the file; see *kv.toml*(5).

*KV_KEY_FILE*
	A gateway never uses the cluster's key. It ignores this variable and the setting _key\_file_ if its file has a client's key, and
	otherwise exits 2. See GATEWAYS in *kv-security*(7).

; include daemon-environment

# FILES

_/etc/kv/http-NAME.toml_
	The settings that the unit kv-http@NAME reads. The file holds a secret, so it must belong to the user _kv_ and have mode 600.

_/run/kv-http-NAME/_
	The directory in which that unit may create a Unix socket.

# EXAMPLES

A gateway for the client _shop_, on a member's host:

```
# (umask 077; kv-access add shop --role write >shop.toml)
# install -o kv -m 600 shop.toml /etc/kv/http-shop.toml
# systemctl enable --now kv-http@shop
$ curl -X PUT --data-binary hello 'localhost:7080/v1/default/greeting?ttl=1h'
$ curl 'localhost:7080/v1/default/?prefix=greet'
{"key":"greeting","value":"hello"}
$ curl -N 'localhost:7080/v1/default/greeting?watch'
```

Claiming a key in the cp keyspace _accounts_. A second caller gets 412:

```
$ curl -X PUT -H 'If-None-Match: *' --data-binary alice \\
    localhost:7080/v1/accounts/ticket:17
```

Counting, and copying a range of keys:

```
$ curl -X POST 'localhost:7080/v1/accounts/visits?add=1'
$ curl -f 'localhost:7080/v1/default/?prefix=greet&expiry' >keys.jsonl
$ curl --fail-with-body --data-binary @keys.jsonl \\
    'localhost:7080/v1/accounts/?keep-expiry' >rejects.jsonl
```

A section for a gateway that other hosts can reach:

```
[http]
listen = "tcp://0.0.0.0:7080"
token_file = "/etc/kv/http-shop.token"
certificate_file = "/etc/kv/http-shop.crt"
private_key_file = "/etc/kv/http-shop.key"
```

*kv-cluster up 3 --http 7080* starts a throwaway cluster with a gateway.

# SEE ALSO

*kv*(7), *kv-access*(1), *kv-metrics*(1), *kv-redis*(8), *kv-scan*(1), *kv-watch*(1), *kv.toml*(5), *kv-security*(7), *kv-consistency*(7)
