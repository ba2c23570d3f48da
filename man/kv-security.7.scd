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
:  Nothing by the ipc sockets, which are open to the daemons' user alone. Over tcp he needs a key as anybody else. In a
   cluster without a key every local user can do everything over tcp; its daemons listen on the loopback only.
|  root on a member's host, or who has its disk
:  Everything that lies there. Data on the disk is not encrypted: use an encrypted file system.

# KEYS

The cluster's key is a CURVE key pair (rfc.zeromq.org/spec/26). Members know each other by it, and clients know the cluster by
its public half. Each connection is encrypted by keys of its own, which are gone when it ends. Somebody who
recorded the traffic and steals the cluster's key afterwards still cannot read the recording.

Secrets stand in files that only their owner may read, never in arguments or the environment. A daemon or command refuses a
file that others can read.

systemd can hand the cluster's key to the daemons, so that only root can read the file. This goes into
_/etc/systemd/system/kv-.service.d/key.conf_, before *systemctl daemon-reload* and a restart:

```
[Service]
LoadCredential=cluster.key:/etc/kv/cluster.key
Environment=KV_KEY_FILE=%d/cluster.key
```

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

# SEE ALSO

*kv*(7), *kv-access*(1), *kv-install*(7), *kv-network*(7),  *kv.toml*(5), *kv-protocol*(7)
