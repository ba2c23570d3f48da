// What a kv-repair asks kv-nodes, beside Merge: hints to hand back, trees to compare, records that
// differ, and what is owed.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "libkv/protocol/messages/node_messages.h"

namespace kv::msg {

/// The hints a node holds, in key order from `after` (exclusive). Answered by HintsListed.
struct HintList {
  using Told = struct HintsListed;
  RequestId id = 0;
  Epoch epoch = 0;
  MemberNumber owner = 0;  ///< Only those for this owner; 0: all.
  KeyspaceId after_keyspace = 0;
  std::string after;
  uint32_t records_max = 0;
  KV_FIELDS(a, b, c, d, e, f)
};

struct Hint {
  KeyspaceId keyspace = 0;
  SharedBytes key;
  Members owners;
  Record record;
  Round round = 0;
  KV_FIELDS(a, b, c, d, e)
};

struct HintsListed {
  RequestId id = 0;
  Answer answer = Answer::ok;
  std::vector<Hint> hints;
  bool more = false;
  uint64_t version = 0;  ///< Another one when a hint was added or has grown since.
  uint32_t clients = 0;  ///< Requests of clients that the node had in the last second.
  KV_FIELDS(a, b, c, d, e, f)
};

/// `owner` has durably acknowledged the hint as it was at `digest`: strike it, unless it has grown.
struct HintStrike {
  KeyspaceId keyspace = 0;
  SharedBytes key;
  MemberNumber owner = 0;
  Hash128 digest;
  KV_FIELDS(a, b, c, d)
};
/// Answered by Done, when durable.
struct HintStrikes {
  using Told = struct Done;
  RequestId id = 0;
  Epoch epoch = 0;
  std::vector<HintStrike> strikes;
  KV_FIELDS(a, b, c)
};

/// The root hashes of partitions. Answered by TreeRootsTold.
struct TreeRoots {
  using Told = struct TreeRootsTold;
  RequestId id = 0;
  Epoch epoch = 0;
  std::vector<PartitionKey> partitions;
  KV_FIELDS(a, b, c)
};
struct TreeRoot {
  PartitionKey partition;
  uint64_t root = 0;
  bool refilling = false;
  KV_FIELDS(a, b, c)
};
struct TreeRootsTold {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  std::vector<TreeRoot> roots;  ///< Of those asked for that the node holds.
  bool in_doubt = false;  ///< The node's start has no verdict: being equal to it proves nothing.
  KV_FIELDS(a, b, c, d, e)
};

/// The leaves of one partition's tree, some of them, or the nodes of a level above them. Answered
/// by TreeLeavesTold.
struct TreeLeaves {
  using Told = struct TreeLeavesTold;
  RequestId id = 0;
  Epoch epoch = 0;
  PartitionKey partition;
  uint8_t level = 0;             ///< Below the root; 0: all leaves.
  std::vector<uint32_t> within;  ///< With a level: the parents whose children are asked for.
  uint64_t salt = 0;             ///< With a level, and not 0: short hashes do (short_nodes.h).
  std::vector<uint32_t> leaves;  ///< With level 0 and a salt: short hashes of these do.
  KV_FIELDS(a, b, c, d, e, f, g)
};
struct TreeLeavesTold {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  std::vector<std::pair<uint32_t, uint64_t>> leaves;  ///< Those not zero, in order.
  bool refilling = false;                             ///< The copy lacks something that it had.
  uint8_t level = 0;  ///< That these are nodes of; 0: they are leaves, whatever was asked for.
  std::string short_nodes;     ///< With TreeLeaves::salt: in place of `leaves`.
  bool streams = false;        ///< Unused. It keeps its place on the wire.
  uint64_t keys = 0;           ///< Of the whole copy.
  bool in_doubt = false;       ///< As in TreeRootsTold.
  bool copies_tables = false;  ///< Unused. It keeps its place on the wire.
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k)
};

/// Keys and digests of some leaves, in key order from `after` (exclusive). Those that the asker
/// holds alike need not be listed: it sends their hashes. Answered by LeafKeysTold.
struct LeafKeys {
  using Told = struct LeafKeysTold;
  RequestId id = 0;
  Epoch epoch = 0;
  PartitionKey partition;
  std::vector<uint32_t> leaves;  ///< Sorted.
  KeyspaceId after_keyspace = 0;
  std::string after;
  uint32_t keys_max = 0;
  std::vector<uint64_t> held;  ///< The leaf_hash() of each key that the asker holds, up to `last`.
  KeyspaceId last_keyspace = 0;
  std::string last;             ///< The last key to look at; 0 and empty: to the end.
  uint64_t salt = 0;            ///< Not 0: `held` has short hashes (short_hash()).
  bool all_leaves = false;      ///< In place of `leaves`.
  bool salvage = false;         ///< Skip damaged blocks, and report them in LeafKeysTold::gaps.
  uint64_t walk_bytes_max = 0;  ///< The page may end once so much has been read. 0: no bound.
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k, l, n, o)
};
struct KeyName {
  KeyspaceId keyspace = 0;
  SharedBytes key;
  KV_FIELDS(a, b)
};
struct KeyDigest {
  KeyspaceId keyspace = 0;
  SharedBytes key;
  Hash128 digest;
  KV_FIELDS(a, b, c)
};
struct KeyAge {
  KeyspaceId keyspace = 0;
  SharedBytes key;
  WallTime newest;  ///< The timestamp of its newest sibling.
  KV_FIELDS(a, b, c)
};
/// A range of engine keys (kv-format(5)) in which a copy may lack records. `to` is exclusive.
struct Gap {
  std::string from, to;
  bool is_damaged = false;  ///< It cannot be read. Otherwise it was lost, and refills.
  KV_FIELDS(a, b, c)
};
struct LeafKeysTold {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  std::vector<KeyDigest> keys;
  bool more = false;
  /// Of dead keys: linearizable values that have expired, and are to become tombstones in a round.
  std::vector<KeyName> to_agree;
  bool compared = false;         ///< With LeafKeys::held: `unlike` is told in place of `keys`.
  std::vector<uint32_t> lacked;  ///< Places in `held` of those that are not here.
  std::vector<KeyAge> unlike;    ///< Those here that are not in `held`.
  uint32_t clients = 0;          ///< Requests of clients that the node had in the last second.
  // With LeafKeys::salvage:
  std::vector<Gap> gaps;  ///< The damaged ranges within this page, and all lost ones.
  bool silent = false;    ///< The copy takes no part in rounds for linearizable keys.
  bool in_doubt = false;  ///< As in TreeRootsTold.
  /// With `more`: the page reaches up to this key. If it is empty, the page ends at the last listed
  /// key.
  KeyName end;
  std::vector<uint32_t> to_agree_bytes;  ///< The size of each record of `to_agree`.
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k, l, n, o, p)
};

/// Whole records by key. Answered by Fetched, in the order asked for (absent ones empty).
struct Fetch {
  using Told = struct Fetched;
  RequestId id = 0;
  Epoch epoch = 0;
  std::vector<KeyName> keys;
  KV_FIELDS(a, b, c)
};
struct FetchedRecord {
  Answer answer = Answer::ok;  ///< corrupt: this one cannot be read here.
  Record record;
  Round round = 0;
  bool silent = false;  ///< The copy has lost something: what it holds is no slot's word.
  KV_FIELDS(a, b, c, d)
};
struct Fetched {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  std::vector<FetchedRecord> records;
  uint32_t clients = 0;  ///< Requests of clients that the node had in the last second.
  KV_FIELDS(a, b, c, d, e)
};

/// Only a kv-repair of 0.7.0 sends this request, with further fields. A kv-node refuses it, so that
/// the sender fills the replica by an exchange instead of timing out.
struct StreamPage {
  using Told = struct StreamPageTold;
  RequestId id = 0;
  Epoch epoch = 0;
  KV_FIELDS(a, b)
};
struct StreamPageTold {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  // The remaining fields are never set, but 0.7.0 cannot decode the refusal without them.
  Round round = 0;
  std::vector<uint8_t> records;
  bool more = false;
  KeyName end;
  uint32_t clients = 0;
  KV_FIELDS(a, b, c, d, e, f, g, h)
};

/// Asks for the next records of a partition, all of one keyspace. Answered by CopyPage.
struct CopyRead {
  using Told = struct CopyPage;
  RequestId id = 0;
  Epoch epoch = 0;
  PartitionKey partition;
  KeyName after;                            ///< Exclusive; 0 and empty: from the start.
  KeyName last;                             ///< Inclusive; 0 and empty: to the end.
  uint32_t records_max = 0, bytes_max = 0;  ///< The last record may exceed `bytes_max`.
  bool hashes_only = false;
  KV_FIELDS(a, b, c, d, e, f, g, h)
};

struct CopyPage {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  Round round = 0;
  /// Holds each key and its encoded record, both preceded by a varint size.
  SharedBytes records;
  uint64_t checksum = 0;  ///< hash64() of `records`.
  uint32_t count = 0;
  std::vector<uint64_t> hashes;  ///< In a cp keyspace: the leaf_hash() of each record.
  bool silent = false;           ///< As in FetchedRecord.
  KeyName end;                   ///< The page reaches up to this key.
  bool more = false;
  /// The time that clients wait here, in percent of the usual; 0 without clients.
  uint32_t slowdown = 0;
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k, l)
};

/// Appends a page to the table that a filling or refilling replica is writing. Answered by
/// CopyWritten.
struct CopyWrite {
  using Told = struct CopyWritten;
  RequestId id = 0;
  Epoch epoch = 0;
  PartitionKey partition;
  Round round = 0;
  KeyspaceId keyspace = 0;
  SharedBytes records;
  uint64_t checksum = 0;
  std::vector<uint64_t> unagreed;  ///< The sorted hashes of the records that must be left out.
  bool begins = false;             ///< Discards the unfinished table of an earlier copy.
  bool ends = false;               ///< The table is committed before the answer.
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j)
};

struct CopyWritten {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  KeyName resumes_after;  ///< The last key of the tables that earlier copies have added.
  uint32_t slowdown = 0;  ///< As in CopyPage.
  KV_FIELDS(a, b, c, d, e)
};

/// What a node owes: partitions whose copy at a member is to be made equal, and its own partitions
/// that are refilling. Answered by OwedTold.
struct OwedList {
  using Told = struct OwedTold;
  RequestId id = 0;
  KV_FIELDS(a)
};
struct OwedRepair {
  PartitionKey partition;
  MemberNumber member = 0;
  uint64_t mark = 0;  ///< Rises each time the debt is incurred anew; OwedPaid names it.
  KV_FIELDS(a, b, c)
};
struct OwedTold {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  std::vector<OwedRepair> owed;
  std::vector<PartitionKey> refilling;
  /// Changes with each start and each verdict "behind". Earlier comparisons are void then.
  uint64_t life = 0;
  /// Those of `refilling` that have lost data, and need a whole copy as their source.
  std::vector<PartitionKey> incomplete;
  std::vector<PartitionKey> accepted;  ///< An admin has accepted the loss in these.
  std::vector<PartitionKey> outdated;  ///< These copies have missed a purge: see DropCopy.
  std::vector<PartitionKey> damaged;   ///< These copies have blocks that cannot be read: see Mend.
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j)
};

/// The partition was made equal with these members since the marks: strike those debts that have
/// not grown since. `level`: this node's copy is level with all other live slots (refilling ends).
/// Answered by Done, when durable.
struct OwedPaid {
  using Told = struct Done;
  RequestId id = 0;
  Epoch epoch = 0;
  std::vector<OwedRepair> paid;
  std::vector<PartitionKey> level;
  uint64_t life = 0;  ///< As OwedTold reported it; the node refuses another one. 0: any.
  /// These are level, too, but go on refilling, as a cp or strict keyspace has lost a write quorum.
  std::vector<PartitionKey> caught_up;
  /// These have been compared with all other replicas for ring/row_sync.h. That ends no refill.
  std::vector<PartitionKey> synced = {};
  KV_FIELDS(a, b, c, d, e, f, g)
};

/// What do moves of partitions wait for at this node? Answered by MoveStatusTold.
struct MoveStatus {
  using Told = struct MoveStatusTold;
  RequestId id = 0;
  Epoch epoch = 0;
  KV_FIELDS(a, b)
};
struct MoveStatusTold {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;                    ///< Of the map that the node holds durably.
  std::vector<PartitionKey> filling;  ///< As in MoveWord.
  std::vector<PartitionKey> hints;    ///< As in MoveWord.
  /// Copies with linearizable keys that had lost something: those that are not level yet, and those
  /// that are, and take part in rounds again once their row has changed.
  std::vector<PartitionKey> silent, returning;
  KV_FIELDS(a, b, c, d, e, f, g)
};

/// Asks for the dead records there are, and what holds their purge up. Answered by PurgeStatusTold.
struct PurgeStatus {
  using Told = struct PurgeStatusTold;
  RequestId id = 0;
  Epoch epoch = 0;
  KV_FIELDS(a, b)
};
struct DeadRecords {
  PartitionKey partition;
  uint64_t records = 0;                    ///< About so many.
  bool is_whole_due = true;                ///< All keyspaces are to be listed.
  std::vector<KeyspaceId> keyspaces = {};  ///< Those that are worth a purge of their own. Sorted.
  std::vector<KeyspaceId> expired = {};  ///< Those in which expired values alone are worth a walk.
  KV_FIELDS(a, b, c, d, e)
};
struct PurgeStatusTold {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;                   ///< Of the map that the node holds durably.
  std::vector<DeadRecords> dead;     ///< Where a purge is worth it.
  std::vector<PartitionKey> behind;  ///< It has hints there, or its copy has not kept up.
  /// A purge has begun there, by the node's map.
  std::vector<PartitionKey> begun;
  std::vector<KeyName> old_intents = {};  ///< Keys that a get should settle.
  /// The kv-node knows the later fields of DeadKeys, strip_digest() and PartitionRow::ap_floor.
  bool purges_in_part = false;
  std::vector<PartitionKey> lagging = {};  ///< Those of `behind` whose replica has not kept up.
  bool is_urgent = false;  ///< Space is short, or much of it is dead: purges must not rest.
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j)
};

/// The keys of a partition whose records are dead, and their digests; with trim_digest() those that
/// have long clocks. Answered by LeafKeysTold.
struct DeadKeys {
  using Told = struct LeafKeysTold;
  RequestId id = 0;
  Epoch epoch = 0;
  PartitionKey partition = {};
  uint32_t keys_max = 0;
  KeyName after = {};                      ///< Exclusive; 0 and empty: from the start.
  uint64_t walk_bytes_max = 0;             ///< As in LeafKeys.
  std::vector<KeyspaceId> keyspaces = {};  ///< Only these are listed. Sorted; empty: all.
  /// Of these, only expired values are listed: in ap keyspaces with strip_digest(). Sorted.
  std::vector<KeyspaceId> expired_only = {};
  KV_FIELDS(a, b, c, d, e, f, g, h)
};

/// Drops, trims or strips these records where they are still the same. `epoch`: of the map that
/// closed the purge. Answered by Done, when durable.
struct Purge {
  using Told = struct Done;
  RequestId id = 0;
  Epoch epoch = 0;
  PartitionKey partition;
  std::vector<KeyDigest> keys;
  KV_FIELDS(a, b, c, d)
};

/// The copy has missed a purge, and another slot has a whole one: drop it, and refill. Answered by
/// Done.
struct DropCopy {
  using Told = struct Done;
  RequestId id = 0;
  Epoch epoch = 0;
  std::vector<PartitionKey> partitions;
  KV_FIELDS(a, b, c)
};

/// The copy cannot be read through, and another one can replace its broken blocks: drop what its
/// broken blocks may hold, and refill. Answered by Done, when durable. corrupt: it is not known
/// what they may hold.
struct Mend {
  using Told = struct Done;
  RequestId id = 0;
  Epoch epoch = 0;
  PartitionKey partition;
  KV_FIELDS(a, b, c)
};

}  // namespace kv::msg
