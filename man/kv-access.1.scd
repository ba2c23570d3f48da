kv-access(1)

# NAME

kv-access - let clients connect over tcp, each by a key of its own

# SYNOPSIS

*kv-access* [options] [*list*]++
*kv-access* *new-cluster-key*++
*kv-access* *cluster-key*++
*kv-access* [options] *add* _NAME_ [*--role* _ROLE_] [*--dc* _DC_] [*--keyspace-only* _KEYSPACE_]...++
*kv-access* [options] *alter* _NAME_ [*--role* _ROLE_] [*--all-keyspaces* | *--keyspace-only* _KEYSPACE_...]++
*kv-access* [options] *new-client* _NAME_++
*kv-access* [options] *public-key*++
*kv-access* [options] *remove* _NAME_

# DESCRIPTION

*kv-access* manages the cluster's secret key, which gives full access, and the keys of clients (*kv-security*(7)).

*new-cluster-key* prints a new key file. *cluster-key* prints the setting with the cluster's public key, which clients need.

*add* creates a key for a client, and prints that client's settings: the coordinators, the cluster's public key and the client's
secret key. The secret key is stored nowhere else. *add* needs an encrypted cluster, such as that of *kv-cluster up --encrypted*.

*new-client* makes such a file without a cluster, from the key in *KV_KEY_FILE* and the coordinators in *--endpoint*. *public-key* prints the public key of the client's file
in *--config*. The client can connect once *add --public-key* has registered that.

A single command uses the first listed coordinator that answers, so *add* begins each new client's list at another member. The data
centre of *--dc* comes first, or else that of the lowest member. The list does not follow changes of members; *kv-network*(7) describes
routing and DNS names, which do.

A file that receives the output of *add*, *new-client* or *new-cluster-key* gets mode 600, because kv refuses a key that other
users may read. A file that root shares with another group by mode 640 keeps that. On a host with other users, also set *umask
077* first, or they could open the file before its mode is changed.

*alter* changes a client's role or replaces its keyspaces, and *remove* revokes its key. Both also apply to open connections, and
are logged as _admin\_change_. The commands wait until the coordinators enforce the change (*kv*(7), *COMMANDS*). A coordinator that
knows of a newer cluster map, but cannot fetch it, refuses all requests that are made with clients' keys (*kv-coordinator*(8)). After a
start or a pause, it first asks the other members whether its map is the newest.

The cluster and its backups remember the last 1,024 revoked keys. *add --public-key* refuses such a key, unless *--readmit* is given.
With *--if-absent* it warns, leaves the key out, and exits 0.

*list*, the default action, prints the clients with their public keys.

_ROLE_ is one of

[[ *Role*
:[ *May*
|  monitor
:  see the status, metrics and settings of the cluster, but no key or value
|  read
:  also get, scan and watch
|  write
:  also put and delete
|  admin
:  also make keyspaces, and change members and clients

*kv-member add*, *replace* and *endpoint* need the cluster's key; the role _admin_ is not enough.

The role _monitor_ is refused until all members have been seen to run a release that has it. While a client has that role, a member
of an older release cannot join (_/usr/share/doc/kv/upgrading.md_).

# OPTIONS

*--role* _ROLE_
	What the client may do; the default of *add* is _read_.

*--keyspace-only* _KEYSPACE_
	Limit the client to this keyspace. The option may be repeated. By default, a new client may use all. An _admin_ or
	a _monitor_ cannot be limited.

*--all-keyspaces*
	With *alter*, let the client use all keyspaces.

*--dc* _DC_
	With *add*, list this data centre's coordinators first. Name the one in which the client runs, because _local-quorum_ means the
	coordinator's data centre. If no member is in _DC_, nothing is changed, and the exit status is 2.

*--public-key* _KEY_
	With *add*, register this key in place of a new one. Nothing is printed.

*--readmit*
	With *--public-key*, add the key although it was revoked, also with *--if-absent*.

*--if-absent*
	With *add*, succeed if the client exists with this role, these keyspaces and, if it is given, this key. Its file cannot be printed again, so a script that
	runs twice should use *--public-key*, or append to the client's file with *>>*. If the client exists and the output is an empty file, as after *>*, the command fails.
	It also fails if the client is absent and the file that it would append to is not empty.

*--json*
	Print the clients as a JSON array.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*2*
	The client exists already or is unknown, or the key was revoked. The usage or a setting may also be wrong.

*3*
	Nothing was changed, because no coordinator or no majority of the voters answered.

*4*
	No answer in time; the change may have been made. Check with *list*. After *alter* or *remove*, this can also mean that the
	change was made, but a coordinator does not enforce it yet. The message names its member; stop it, or see *kv-status*(1).

The other codes are as in *kv*(7).

# EXAMPLES

A web server that writes sessions only:

```
host1$ (umask 077; kv-access add web --role write --keyspace-only sessions >web.toml)
web$ KV_CONFIG=web.toml kv-get --keyspace sessions 4711
```

"Automate it" in _/usr/share/doc/kv/installation.md_ shows *new-client*.

# BUGS

A member that cannot reach the others does not learn of a change, and goes by the old rights. *alter* and *remove* name such members.

# SEE ALSO

*kv*(7), *kv-install*(7), *kv-security*(7), *kv.toml*(5), *kv-init*(1), *kv-protocol*(7)
