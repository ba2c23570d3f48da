kv-http(8)

# NAME

kv-http - serve a kv cluster over HTTP, with a console and metrics

# SYNOPSIS

*kv-http* [options]

# DESCRIPTION

kv-http is a *gateway*: it accepts HTTP/1.1, and carries out each request as a client of a kv cluster. It also serves a health
check, metrics for Prometheus, and a read-only console. It keeps no data, so any number of gateways may serve the same keys.
_/usr/share/doc/kv/applications.md_ has the set-up, examples, and an nginx configuration.

# SETTINGS

kv-http reads the sections _[client]_ and _[http]_ of one file (*kv.toml*(5)). Start with the file that *kv-access add* prints;
that client's role and keyspaces apply to all users of the gateway. By default it listens on 127.0.0.1:7080, without TLS.
It serves data over TCP only if it has a token or admits all local users; see *ACCESS*.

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
:  /v1/_KEYSPACE_/_KEY_?ttl=_DURATION_
:  renews a key
|  POST
:  /v1/_KEYSPACE_/
:  stores many records
|  POST
:  /v1/_KEYSPACE_/?get
:  reads many keys
|  POST
:  /v1/_KEYSPACE_/?delete
:  deletes many keys
|  POST
:  /v1/_KEYSPACE_/?txn
:  reads and changes several keys in one step
|  GET
:  /v1/_KEYSPACE_/?prefix=_P_
:  scans, counts or watches a range of keys
|  GET
:  /health
:  says whether the cluster serves this data centre
|  GET
:  /metrics
:  returns the metrics
|  GET
:  /openapi.json
:  describes these routes in OpenAPI 3.1, for generators of clients
|  GET
:  /
:  returns the console

HEAD works wherever GET does.

_KEY_ is the rest of the path, including slashes, and may be percent-encoded. Most clients remove the segments _._ and _.._ from
a path, so pass a key that comes from a user as a parameter, with any method: _/v1/default/?key=.._ names the key _.._. A plus
sign means a space in a parameter, and itself in the path.

Below _/v1/_, a parameter that is unknown, repeated or meant for another kind of request gets 400. A flag may also be set to
_true_, _1_, _false_ or _0_. In an ap keyspace, *?r=*_N_, *?w=*_N_ and *?strict* set the quorum, as *--r*, *--w* and *--strict*
do in *kv-get*(1) and *kv-put*(1). A cp keyspace refuses *?r* and *?w*.

# READING A KEY

*200*
	The body is the value, always as _application/octet-stream_, and _ETag_ identifies it. If it expires, _Kv-Expiry_ has the
	time, such as _2027-01-31T12:00:00.000000Z_. In a 304, an empty _Kv-Expiry_ means that it does not expire.

*300*
	The key has siblings. The body is JSON Lines (_application/x-ndjson_), as *kv-get --siblings* prints them.

*404*
	The key has no value.

All three have the causal context in the header _Kv-Context_. Treat it and the entity tag as opaque. A proxy that compresses
responses may put _W/_ before a tag, or append a suffix such as _-gzip_; reads and writes accept such a tag like the original.

With *?siblings*, a key with any number of values gets status 200 and the lines of status 300. Otherwise, a key with one value
gets 304 if _If-None-Match_ lists its tag, and 412 if _If-Match_ does not.

# WRITING A KEY

PUT and DELETE answer 204, with the new _Kv-Context_, and PUT with the new _ETag_. Deleting a missing key succeeds.

PUT stores the body unchanged, and ignores _Content-Type_. With curl, use *--data-binary*, because *-d* removes a file's
newlines. A write with _Content-Encoding_, _Content-Range_ or _If-Unmodified-Since_ gets 400. *?ttl=*_DURATION_, such as _30m_,
overrides the keyspace's time to live. With *?no-expiry*, the value never expires. No request can have both.

A write replaces the key's value unconditionally, unless it has one of the following. They cannot be combined.

*Kv-Context:* _CONTEXT_
	In an ap keyspace, the write replaces exactly the values of the response with this context, and a newer value stays as a
	sibling. In a cp keyspace, it gets 412 if the key has changed since. In an lww keyspace, a PUT replaces even a newer value, and a DELETE gets 400.

*?sibling*
	In an ap keyspace, PUT keeps the present values, and adds a sibling.

*If-Match:* _TAG_, *If-Match: \**, *If-None-Match: \**
	Write only if the key still has this version, has a value, or has none; otherwise the status is 412. Give one tag; its quotes
	are optional. These need a cp keyspace, and get 400 in others.

A 412 shows the key as a GET does, with its present value, _ETag_, _Kv-Context_ and _Kv-Expiry_, so a retry needs no further read.
If the key has no value, there is no _ETag_, and the body is a message. kv-http reads the key just after the condition has failed, so
the condition may hold again by then. If that read fails, its error replaces the 412.

# RENEWALS

In a cp keyspace, a POST with *?ttl* or *?no-expiry* and no body changes only a key's expiry. It never brings back a key that is missing or has
expired, and answers 404 then. With _If-Match_ or _Kv-Context_, it gets 412 instead, also if the key has changed.

The response is 204, with the key's new _Kv-Context_. After _If-Match_ with a tag, it also has the new _ETag_. A renewal is a write, so the old
tag and context no longer match. After 504, the 412 of a retry shows whether the value is still yours.

# COUNTERS

In a cp keyspace, a POST with *?add=*_N_ and no body atomically adds a decimal number such as _-5_ or _0.25_, as
*kv-update --add* does. The response is 200, with the sum as its body. A missing key counts as 0, or gets 412 with
_If-Match: \*_. A value that is not a number gets 400. The key keeps its expiry, or its lack of one, unless *?ttl* sets
another or *?no-expiry* removes it. *?initial-ttl=*_DURATION_ applies only if the addition creates the key, so
_?add=1&initial-ttl=1m_ counts the requests in a window of a minute.

A gateway stores concurrent additions to one key together, without conflicts. kv-http never repeats an addition that ends with
504.

# BULK LOADS

A POST without a key stores a body of JSON Lines, as *kv-put --jsonl* does. Each line succeeds or fails by itself, and one key's
lines are written in order. Nothing is stored before the whole body has arrived. If the client disconnects after that, any line
may be stored.

A value keeps its line's _expiry_, which is a time with a zone, such as _2027-01-31T13:00:00+01:00_. A line whose expiry had passed
when the load began is rejected. *?ttl* or a line's _ttl_ replaces the expiry, and *?no-expiry* overrides both fields. With
*?keep-expiry*, which excludes *?no-expiry*, the _expiry_ always applies: it overrides *?ttl*, it may have passed, and null means
never.

A line's _context_ is ignored if its _source_ names another key, keyspace or cluster. The key's lines then together replace its
values.

*?w*, *?strict*, *?sibling*, _If-Match: \*_ and _If-None-Match: \*_ apply to every line. _Kv-Stored_ and _Kv-Rejected_ count the
lines, and the status is one of these:

*204*
	All lines were stored.

*422*
	Some lines are malformed or were refused. The others were stored.

*503*
	The cluster or the gateway is unavailable, and nothing was stored.

*504*
	Some lines could not be stored, or their outcome is unknown. The others were stored.

The body has the rejected lines as *kv-put --rejects* writes them, with the _ttl_ that applied to them. Their _reason_ begins with
_unknown_ if a line may have been stored. Post that body with the same parameters to retry them, in parts if it is too large; a line
is left out if a later one has replaced its key. Correct a malformed line in the original file.

kv-http rejects the remaining lines without sending them if it is stopped, or if all writes have failed for _client.timeout_ and
the next writes fail too. An error of the whole request, such as an empty body, is reported as for a PUT.

# READING AND DELETING MANY KEYS

These requests work in every kind of keyspace. Each line of the body names a key, as in _{"key":"user:1"}_, so the output of a scan
will do. They are not atomic; for that, use *?txn*.

A POST with *?delete* deletes the keys, as *kv-del --jsonl* does. It takes *?w* and *?strict*, and is otherwise a bulk load:
_Kv-Stored_ counts the deletes, and the rejected lines can be posted with *?delete* again.

A POST with *?get* returns a line for each key that has a value, in the order of the body, as *kv-get --jsonl* does. It takes
*?r*, *?strict* and *?siblings*, and shows a key with siblings as a scan does. A malformed line or a key that cannot be read ends
the request with an error status. If 256 KiB of lines have come before that, the response has begun, and ends as a failed scan does.

# TRANSACTIONS

In a cp keyspace, a POST with *?txn* runs a body of up to 6 MiB as *kv-txn --jsonl* does, and likewise refuses a part of the
lines of *kv-get --snapshot*. *?ttl* and *?no-expiry* work as that command's options do. Conditions belong in the lines, so
_If-Match_, _If-None-Match_ and _Kv-Context_ are refused. If you
forget *?txn*, the request is a bulk load, which rejects lines with _if\_absent_, _if\_present_ or _if\_value_.

The status is 204, or 200 with a line for each key that was read. The line has _key_, _value_, _context_, _source_ and, if the
value expires, _expiry_. After 412, the body is such a line for the key whose condition failed, with its present
value. After 504, either all changes are stored or none, so do not let a proxy repeat the request. After any other error, nothing is stored.

# SCANS

A GET without a key streams a range of keys in order, as *kv-scan --jsonl* does. The parameters *?prefix=*_P_, *?from=*_A_,
*?to=*_B_, *?limit=*_N_, *?reverse*, *?keys*, *?expiry* and *?siblings* work like the options of *kv-scan*(1). Without
*?siblings*, a key with siblings gets one line in which _value_ is null and _siblings_ is their number. The line of a value that
expires has its _expiry_, also without *?expiry*.

With *?snapshot*, a scan of a cp keyspace returns the range as it was at one moment, as *kv-scan --snapshot --jsonl* does. The whole range must
fit into a quarter of _http.memory_, which by default holds about 100,000 small keys; otherwise the status is 413. It excludes *?cursor*.

With *?count*, the body is only the number of keys in the range, up to any *?limit*. kv-http reads all those keys first, and
responds with an error if it may have missed some.

A scan needs *?cursor*, *?snapshot*, *?count* or one of these parameters, of which *?siblings* alone is not enough. An empty *?prefix* selects all keys. Without one, the request
gets 400, so that a lookup whose key is empty or a dot never returns other keys.

With *?cursor*, the response is one page of up to *?limit* keys, by default 1,000. A page with large values may have fewer. If
more keys may follow, it has the header _Kv-Cursor_. Repeat the request with *?cursor=* and that text until the header is missing.
A page that cannot be read completely gets an error status.

A cursor works with any gateway, and has no time limit. It gets 400 unless the keyspace, *?prefix*, *?from*, *?to* and *?reverse*
are those of the first page, and 410 once the keyspace has been emptied or recreated.

If any other scan fails after status 200 was sent, kv-http writes a last line, and closes the connection without the final chunk:

```
{"key":null,"value":null,"error":"REASON"}
```

An HTTP/1.1 client reports an incomplete body, and curl exits 18. Continue from the last key that arrived, with *?from=*, or with
*?to=* in a reverse scan.

A scan that reads replicas that may lack keys sends all that it finds, and then fails in this way. If its first page needs them,
it also has the header _Kv-Warning_. *?strict* rules such replicas out.

# WATCHES

With *?watch*, a GET of a key or a range streams the JSON Lines of *kv-watch*(1). It takes *?keys* and *?warnings*. A range needs
*?prefix*, which may be empty, or *?from* or *?to*. Every watch also reports the keys that expire. With curl, use *-N* to see each line at once.

Every watch begins with a _reset_ line, and then has the whole state. A client that reconnects can thus keep applying the lines.

After 15 quiet seconds, kv-http sends a space, which keeps proxies from closing the connection. A line may therefore begin with
spaces, which JSON allows; no line is empty. A client that receives nothing for much longer should reconnect.

If _Accept_ names _text/event-stream_, each line is a server-sent event, and a comment replaces the space. A browser's EventSource
cannot send a token; use fetch for that.

A watch changes its coordinator as *kv-watch*(1) does. If none reaches enough replicas, it keeps trying, also before its first
_synced_, and changes may be late. It is silent meanwhile unless it has *?warnings*, which adds the lines below. They are
independent of _reset_ and _synced_, which alone say whether the state is complete.

```
{"event":"warning","reason":"..."}
{"event":"recovered"}
```

If a watch cannot continue, it ends as a failed scan does, with the line below.

```
{"event":"error","reason":"kv-http is stopping"}
```

# HEALTH AND METRICS

_/health_ returns the line of *kv-status --check*, with status 200 if the cluster is _healthy_ or _degraded_, and 503 if it is
_failing_. If the request lacks a required token, the body is only that one word.

It answers for the gateway's own data centre, so requests that fail only in another one make it _degraded_. The gateway's data
centre is that of the first coordinator in _client.endpoint_ that answers; *kv-access add --dc* puts the right ones first. The
metrics and the console cover all data centres.

If the members are slow to answer, _/health_ returns its previous result instead of waiting, with the age in _Age_. A probe may
therefore see a failure one interval late. That result is at most 70 seconds old. If all members freeze at once, the status becomes
503 about two seconds after _client.timeout_.

_/metrics_ returns the cluster's metrics, as *kv-metrics*(1) does, and the gateway's own. If no coordinator answers, the status
is still 200, and _kv\_cluster\_reachable_ is 0.

These routes and the console need only the role _monitor_.

# THE CONSOLE

The page at _/_ shows what *kv-status*(1) and *kv-top*(1) report, with the ring, request rates and latencies. It loads nothing
from other hosts, and cannot change the cluster. It asks for the gateway's token, if any, and keeps it until the tab is closed.
The routes below _/console/_ are internal.

The console can also list keys and show the first 4 KiB of a value, unless the gateway serves no keys, as with the role _monitor_.
With the role _admin_, it shows a key's replicas as *kv-explain*(1) does. Small boxes in a value mark invisible characters, and are
not part of the text that you copy.

# ACCESS

*Token*
	If _http.token\_file_ is set, a request needs the header _Authorization: Bearer TOKEN_. Only _/health_, _/openapi.json_, the console's static
	files and CORS preflight requests are exempt.

*Local users*
	To serve keys on TCP, even on the loopback, kv-http needs a token or _http.allow\_local\_users_, which admits every user of the
	host. The exception is a gateway that uses unencrypted TCP endpoints of the cluster, because any user could use those directly.

	Without a token or that setting, kv-http starts only if its client has the role _monitor_, or if no coordinator answers within
	_client.timeout_ or five seconds, whichever is less. If none answers, it logs _serves\_only\_status_. It then serves _/health_,
	_/metrics_ and the console, and answers requests for keys with 403 until it is restarted, even if the client's role changes.
	_/health_ fails while that role is not _monitor_.

*TLS*
	With _http.certificate\_file_, all endpoints need TLS 1.2 or newer. kv-http listens beyond the loopback only with TLS and a
	token. It logs _certificate\_invalid_ once an hour while the certificate is expired or not yet valid.

*Reloading*
	On SIGHUP (*systemctl reload*), kv-http rereads the token, the certificate and its key, but not its settings. A new token
	applies at once, and ends all watches. A new certificate applies to new connections. If a file is faulty or the certificate
	has expired or is not valid yet, kv-http logs _reload\_failed_, and keeps the previous one.

*Host*
	Without a token, the _Host_ of a request over TCP must be _localhost_, _[::1]_ or an address that begins with 127. A reverse
	proxy that passes on its public name therefore needs a token or a Unix socket.

*Origin*
	Even with a token, an _Origin_ must be the gateway's own or be listed in _http.origins_, except for the console's files and _/openapi.json_.
	There is no wildcard.

*CORS*
	A listed origin gets 204 for OPTIONS, and may use GET, HEAD, PUT, POST and DELETE. It may send _Authorization_,
	_Content-Type_, _If-Match_, _If-None-Match_ and _Kv-Context_, and read _ETag_, _Kv-Context_, _Kv-Cursor_, _Kv-Error_, _Kv-Expiry_, _Kv-Stored_,
	_Kv-Rejected_, _Kv-Warning_ and _Retry-After_.

Responses have _X-Content-Type-Options: nosniff_ and _Cross-Origin-Resource-Policy: same-origin_. Reads of a key have
_Cache-Control: no-cache_, and streams and status pages have _no-store_. See *kv-security*(7), GATEWAYS.

# ERRORS

The header _Kv-Error_ has one of the codes below. They never change, but a later release may add more specific ones, so handle an
unknown code by its status. The body is a line of text with the reason, except after 412 and for the rejected lines of a bulk load.

*400* _invalid_, _no\_keyspace_, _too\_many\_siblings_
	The request is invalid, the keyspace does not exist, or the key would have too many siblings.

*401* _unauthorized_
	The token is missing or wrong.

*403* _denied_
	The _Host_ or _Origin_ is not allowed, the gateway's client lacks the role or the keyspace (*kv-access*(1)), or the keyspace is
	read-only. Or the gateway serves no keys (*ACCESS*).

*404* _no\_key_, _no\_route_
	The key has no value, or the path is not a route.

*405* _wrong\_method_
	The route takes only the methods that _Allow_ lists.

*410* _stale\_cursor_
	The keyspace was emptied or recreated since a scan's first page, or the cursor is from another cluster. Discard the earlier
	pages, and start again.

*411* _length\_required_
	A PUT, or a POST without a key, has neither _Content-Length_ nor chunked encoding. An empty value needs _Content-Length: 0_.

*412* _condition\_failed_
	A condition does not hold. Nothing was stored.

*413*, *431* _too\_large_
	The value, the bulk load, the range of a snapshot or the headers are too large.

*422* _lines\_rejected_
	A bulk load has rejected some lines.

*500* _corrupt_, _internal_
	The data is corrupt, or another unexpected error occurred.

*503* _unavailable_, _overloaded_
	Too few replicas answered, or the cluster or the gateway is overloaded. Nothing was stored, and it is safe to retry after the
	time in _Retry-After_.

*504* _unknown\_outcome_
	The write may or may not have been stored. Read the key before you repeat a write that must not apply twice. Do the same if
	the connection breaks before the response.

*507* _size\_limit_
	The keyspace has reached its size limit (*kv-keyspace*(1)), and the write would add data. Nothing was stored.

libmicrohttpd itself refuses a request that is not HTTP, or whose URL or headers are far too large. Its 400, 414 and 431 have a body of
HTML, and no code.

# LIMITS

[[ *What*
:[ *Limit*
|  a key
:  1 to 1,024 bytes
|  a value
:  _value\_bytes\_max_, by default 1 MiB
|  the body of a bulk load, *?get* or *?delete*
:  a quarter of _http.memory_, by default 64 MiB
|  a request's URL and headers
:  16 KiB (cookies: about 9 KiB), which must arrive within five seconds
|  a request's body
:  at least 1 KiB a second, with no pause of five seconds
|  connections, their memory and idle time
:  _http.connections\_max_, _http.memory_ and _http.idle\_timeout_ (*kv.toml*(5))
|  the console's waiting lookups of replicas
:  8

To store larger values, raise _value\_bytes\_max_ on all members and in the gateway's file. If a request is too slow, or a chunked
body is over 8 MiB too large, the connection is closed.

At the limit of connections, a new one displaces an idle one. If there is none, it gets 503, or is closed under TLS. Each watch
occupies a connection, and each connection needs up to 32 KiB beyond _http.memory_, or twice that while it sends a stream under HTTP/1.0,
or a page or list of siblings with large values.

Scans, watches and *?get* pause while their client does not read. If _http.memory_ is short, pages, *?get* and reads of large values
wait, and kv-http closes the connections of slow readers that hold much of it. A request that has waited for 20 seconds before its
response begins gets 503. A value is served even if it is larger than _http.memory_.

New requests get 503 before _http.memory_ is used up, so that _/health_ and _/metrics_ still work. Above that limit, kv-http answers
the largest unfinished upload with 503, or closes the connection that holds the most. A write that is under way is never cut off.

# OPERATION

; include daemon-readiness

It also starts if the cluster does not answer; requests fail until it does.

HTTP/1.0, nginx's default for backends, has no chunks, so kv-http resets the TCP connection of a failed scan or watch. A Unix
socket cannot be reset, so use _proxy\_http\_version 1.1_ with one. A client may close its sending side after a request, except
for a watch.

On SIGTERM or SIGINT, kv-http stops accepting connections, ends all watches and bulk loads, and finishes the other requests. It
waits at most _client.timeout_ plus one second, so a long scan may be cut off. Additions get the timeout twice.

The log goes to stderr in the format of *kv-node*(8). Requests are not logged. The warning _connection\_dropped_ says why a
client was disconnected, at most once a second.

# OPTIONS

*--listen* _LIST_
	Where to listen: _tcp://HOST:PORT_ or _ipc://PATH_, separated by commas. Overrides _http.listen_.

*--check*
	Check the settings and the files that they name, and exit 0 without listening. If kv-http would need the role _monitor_ to
	start, the check fails unless a coordinator confirms that role.

; include config

; include daemon-options

; include help

# EXIT STATUS

*0*
	It stopped cleanly after SIGTERM or SIGINT.

*2*
	The usage or a setting is wrong. The file of the token, the certificate or its key cannot be read or is invalid. An endpoint
	is in use, or it is beyond the loopback without a token and TLS. The gateway would give all local users its access to the cluster,
	although _http.allow\_local\_users_ is not set.

*3*
	An endpoint's address is on no interface, or its name is not known.

*7*
	The system did not allow it to listen on an endpoint, or other users may read a file with a token or key.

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

_/etc/kv/http-NAME.toml_
	The settings of the unit kv-http@NAME. The file holds a secret, so it must belong to the user _kv_ and have mode 600.

_/run/kv-http-NAME/_
	Where that unit may create a Unix socket.

# EXAMPLES

Claiming a key in the cp keyspace _accounts_. A second caller gets 412:

```
$ curl -X PUT -H 'If-None-Match: *' --data-binary alice \\
    localhost:7080/v1/accounts/ticket:17
```

Copying a range of keys with their expiry:

```
$ curl -f 'localhost:7080/v1/default/?prefix=greet' >keys.jsonl
$ curl --fail-with-body --data-binary @keys.jsonl \\
    localhost:7080/v1/accounts/ >rejects.jsonl
```

# SEE ALSO

*kv*(7), *kv-access*(1), *kv-metrics*(1), *kv-redis*(8), *kv-scan*(1), *kv-watch*(1), *kv.toml*(5), *kv-security*(7),
*kv-consistency*(7)
