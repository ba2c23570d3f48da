kv-explain(1)

# NAME

kv-explain - show where a key lies, and what each of its replicas has

# SYNOPSIS

*kv-explain* [options] _KEY_

# DESCRIPTION

Answers "why did I read this?": prints the key's token (its hash), the partition that the
token falls into, the members that own the partition's slots, and its fallbacks. Then it
asks each of these for its own copy, without merging or repairing anything. With encryption that needs the role _admin_
(*kv-access*(1)).

In a keyspace with key groups (*kv-keyspace*(1)), a line _group_ shows the key's group and the group's token. That token chooses the
partition, and the key's own token chooses only the Merkle leaf.

A row for each slot and fallback shows: the member; its ROLE, *slot-0* being the first; where its
copy was FOUND (*memtable*, *cache* or *disk* with the level of the table, *nowhere*; *unavailable*: the member
did not answer), the
LEAF of the partition's Merkle tree that covers the key, the DIGEST of the record, how many
SIBLINGS it has, and its causal CONTEXT. NOTE says *DIFFERS* where a slot's record is not
the one most slots have (on a tie, the one of the earliest slot), *refilling* where the
member lost data of this partition and is fetching it, or has restarted and waits for the voters to confirm its data, *hint* where it holds a record for
a member that was away.

Below, each sibling of each copy: its dot, its size or *deleted*, and when it was written,
in the cluster's time; of one that was put with *--ttl* also when it
*expires*, or *expired*. Reads take a value that has
expired for a deleted one.

Of a linearizable key its *version* stands there in place of a dot, and the *ballot* of the round that made it:
epoch, time and step. Copies with one ballot are one record.

If a transaction has locked the key, NOTE says *intent*. A further line has the attempt's id, when the transaction began, its primary key, and
the planned change. The primary's intent lists the other keys instead, and is the only one that turns from *pending* to *committed*. With
*--json*, the replica's record has _intent_.

Slots may differ for a moment after a write, and for longer after a member was down; reads
merge what they find, so a difference here is not a wrong read. A key that nobody has is
explained all the same.

# OPTIONS

*--json*
	Print one JSON object: _key_ (or _key_b64_), _token_, _partition_, _slots_,
	_fallbacks_, _replicas_ by member, _slots_differ_, and _seconds\_since\_proven\_equal_ of the
	partition's copies (null if that is not known). With key groups it also has _group_ (or _group_b64_) and _group\_token_. Tokens are
	64-bit numbers, which jq 1.6 and JavaScript round.

; include keyspace

; include endpoint

; include timeout

; include config

; include help

# EXIT STATUS

*0*
	Done, whether the key exists or not.

*2*
	Bad usage or settings, an empty or too long key, or no such keyspace.

*3*
	No coordinator answered; the message names those that were tried, and why.

; include exit-denied

*8*
	stdout cannot be written.

# EXAMPLES

```
$ kv-explain cart:7
$ kv-explain cart:7 --json | jq .slots_differ
```

# SEE ALSO

*kv*(7), *kv-get*(1), *kv-consistency*(7)
