kv-explain(1)

# NAME

kv-explain - show where a key is stored, and what each of its replicas has

# SYNOPSIS

*kv-explain* [options] _KEY_

# DESCRIPTION

*kv-explain* prints the key's token (its hash), its partition, and that partition's replicas and fallbacks. With key groups
(*kv-keyspace*(1)), it also prints the key's group, whose token chooses the partition. It then reads the key from each of these
members, without merging or repairing anything. With encryption, this needs the role _admin_ (*kv-access*(1)).

Each member gets a row:

[[ ROLE
:[ Its place in the preference list, such as *slot-0* or *fallback-0*.
|  FOUND
:  *memtable*, *cache*, *disk* with the table's level, *nowhere*, or *unavailable* if the member did not answer.
|  LEAF
:  The leaf of the partition's Merkle tree that covers the key.
|  DIGEST, SIBLINGS, CONTEXT
:  The record's hash, number of siblings, and causal context.
|  NOTE
:  *DIFFERS* if the record is not the one that most slots have, or on a tie the earliest. *refilling* if the member is fetching
   lost data, or its start is unconfirmed. *hint* if it holds the record for another member. *intent* if a transaction has
   locked the key.

Replicas may differ briefly after a write, and for longer after a member was down. Reads merge them, so a difference does not
imply a wrong read.

Below the table, each sibling has a line with its dot, its size or *deleted*, and when it was written and expires, in the
cluster's time. A cp key has a *version* in place of the dot, and the *ballot* of the round that wrote it. Replicas with the same ballot
have the same record.

An intent has a line with its transaction and the planned change. Only the intent at the transaction's primary key turns from *pending*
to *committed*. If it is *staged*, the transaction takes effect once each of its keys has the intent on a majority, unless its coordinator
aborts it instead of acknowledging it.

# OPTIONS

*--json*
	Print one JSON object. A key or group that is not UTF-8 is in _key_b64_ or _group_b64_. Tokens are 64-bit numbers, which jq 1.6 and JavaScript round.

; include keyspace

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

The codes are those of *kv*(7). *kv-explain* exits 0 whether the key exists or not.

# EXAMPLES

```
$ kv-explain cart:7
$ kv-explain cart:7 --json | jq .slots_differ
```

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-consistency*(7)
