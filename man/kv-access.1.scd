kv-access(1)

# NAME

kv-access - let clients connect over tcp, each by a key of its own

# SYNOPSIS

*kv-access* [options] [*list*]++
*kv-access* *new-cluster-key*++
*kv-access* *cluster-key*++
*kv-access* [options] *add* _NAME_ [*--role* _ROLE_] [*--keyspace-only* _KEYSPACE_]...++
*kv-access* [options] *remove* _NAME_

# DESCRIPTION

A cluster across hosts has a key. All its members have it in a file, which *kv.toml*(5) names as
_key\_file_. It encrypts what goes over tcp, and lets members know each other. Who has it may do
everything.

*new-cluster-key* prints such a file. *cluster-key* prints the line by which clients know the cluster.

*add* lets a client in by a key of its own, and prints the settings that the client needs: the
coordinators, the cluster's public key and its own secret one. The secret is kept nowhere else.
A file that *add* or *new-cluster-key* prints to gets mode 600, as no program of kv takes a key that others may
read. On a host with other users set *umask 077* before, too: they could open the file until then.

*remove* takes it away. It holds at once, for connections that stand too: as soon as a coordinator
has the new cluster map, which is a matter of a second.

*list* prints the clients with their public keys. It is what the command does without a word.

_ROLE_ is one of

[[ *Role*
:[ *May*
|  read
:  get, scan and watch; see the state of the cluster
|  write
:  put and delete too
|  admin
:  also make keyspaces, and change members and clients. What needs the cluster's key, too, *kv-member*(1) says

Clients connect to coordinators only. The other daemons' ports let members in alone. An ipc endpoint
asks for no key: it is open to the daemon's own user.

# OPTIONS

*--role* _ROLE_
	What the client may do; _read_ if it is not given.

*--keyspace-only* _KEYSPACE_
	Only here. It may be given several times; without it, everywhere. Not for an _admin_.

*--json*
	Print JSON: an array of clients, each with _name_, _role_, _public\_key_, _keyspaces_.

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	Done.

*2*
	Bad usage or settings; there is such a client already, or none of that name.

*3*
	No coordinator answered, or no majority of the voters: nothing was changed.

*4*
	No answer in time; the change may have been made. *list* tells.

; include exit-denied

*8*
	stdout cannot be written, or a file cannot be read.

# EXAMPLES

A cluster of three hosts. The key is made once and copied to each:

```
host1$ (umask 077; kv-access new-cluster-key >/etc/kv/cluster.key)
host1$ cat /etc/kv/member-1.toml
member = 1
directory = "/var/lib/kv/member-1"
key_file = "/etc/kv/cluster.key"

[gossip]
endpoint = "tcp://10.0.0.1:7001"
seeds = ["tcp://10.0.0.2:7001", "tcp://10.0.0.3:7001"]
...
host1$ export KV_KEY_FILE=/etc/kv/cluster.key
host1$ kv-init --member 1=tcp://10.0.0.1:7001 --member 2=tcp://10.0.0.2:7001 \\
        --member 3=tcp://10.0.0.3:7001
```

A web server that writes sessions only:

```
host1$ (umask 077; kv-access add web --role write --keyspace-only sessions >web.toml)
web$ KV_CONFIG=web.toml kv-get --keyspace sessions 4711
```

# BUGS

A client that is removed in one half of a cut network is let in by the other until they meet again.

# SEE ALSO

*kv*(7), *kv-install*(7), *kv-security*(7), *kv.toml*(5), *kv-init*(1), *kv-protocol*(7)
