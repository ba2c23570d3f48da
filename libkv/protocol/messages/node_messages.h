// What a kv-node is asked by coordinators and kv-repairs, and what it answers.
//
// Every message lists its fields once, in the order of the wire, for the encoder and the decoder
// alike (wire/field_codec.h). On the wire: never reorder; add at the end only, and count the added
// ones in kLaterFields for as long as the previous release does not send them. They then keep their
// defaults.
// A request names the type of its answer: Told.
// `id` is the asker's and comes back in the answer. `time_left` travels with the operation; what is
// past it is answered *late*. `epoch` is that of the map the asker planned with, and in an answer
// the one the node holds. A node answers *stale_epoch* if the partition has changed since the
// asker's epoch, and waits for the map if that epoch is newer than its own.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/hash.h"
#include "libkv/base/time.h"
#include "libkv/model/ids.h"
#include "libkv/model/mint.h"
#include "libkv/model/record.h"
#include "libkv/model/register.h"
#include "libkv/model/token.h"
#include "libkv/protocol/messages/answer.h"

/// A letter for each field of the message, in order; but `m`, which is the message itself.
#define KV_FIELDS(...)                           \
  template <typename Self, typename Visitor>     \
  static void fields(Self& m, Visitor&& visit) { \
    auto& [__VA_ARGS__] = m;                     \
    visit(__VA_ARGS__);                          \
  }

namespace kv::msg {

using RequestId = uint64_t;
using Members = std::vector<MemberNumber>;

/// A moment by a kv-node's own clock: the time since its process began. `run` is a random number of
/// that process; 0 stands for no moment.
struct NodeTime {
  uint64_t run = 0;
  Duration at{};
  KV_FIELDS(a, b)
  friend bool operator==(const NodeTime&, const NodeTime&) = default;
};

/// Mint a dot for this put. Answered by MintMade as soon as it is made, then by MintDurable.
struct Mint {
  using Told = struct MintMade;
  RequestId id = 0;
  Epoch epoch = 0;
  Duration time_left{};
  KeyspaceId keyspace = 0;
  SharedBytes key;
  PutMode mode = PutMode::over_what_is_there;
  CausalContext context;
  PutId put;
  Attempt attempt = 1;
  bool tombstone = false;
  SharedBytes value;
  Duration ttl{};    ///< Zero: it does not expire.
  Members hint_for;  ///< Not empty: mint into a hint for these owners (no slot is alive).
  Members owed;      ///< Slots that will not be reached: note that each is owed a repair.
  /// The node refuses it from this moment on, however long it was on its way. None: time_left
  /// alone counts, from when it is read.
  NodeTime until;
  WallTime expires_at{};  ///< In place of `ttl`, which older nodes go by. 1970: not set.
  /// The put is sloppy, and no whole copy can mint it: one that refills or has no verdict may.
  bool last_resort = false;
  /// Another replica is at the keyspace's size limit, so the put is denied here if it adds data.
  bool must_not_grow = false;
  bool restores = false;  ///< As in ClientPut.
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k, l, n, o, p, q, r, s, t)
};

struct MintMade {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  Record record;  ///< The whole record, as it is to be merged at the others.
  Round round = 0;
  bool repeated = false;  ///< The put had been made before.
  NodeTime now;
  bool stops = false;  ///< The node takes no more writes, and ends soon.
  /// The replica refills, or its start is not confirmed. It counts only as a fallback does.
  bool provisional = false;
  KV_FIELDS(a, b, c, d, e, f, g, h, i)
};

/// The mint's log is synced (ok), or its node has ceased to write (io).
struct MintDurable {
  RequestId id = 0;
  Answer answer = Answer::ok;
  KV_FIELDS(a, b)
};

/// Merge this record into yours. Answered, by Merged, when it is durable.
struct Merge {
  using Told = struct Merged;
  RequestId id = 0;
  Epoch epoch = 0;
  Duration time_left{};
  KeyspaceId keyspace = 0;
  SharedBytes key;
  Record record;
  Round round = 0;   ///< The lowest purge round of the members that read its parts.
  Members hint_for;  ///< Not empty: keep it as a hint for these owners.
  Members owed;
  /// The acknowledgement counts for no strict quorum and releases no hint. Only such merges are
  /// taken by a node whose start has no verdict.
  bool tentative = false;
  /// The record is a plain delete: Merged::older is to name every value that remains.
  bool deletes = false;
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k)
};

struct Merged {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  /// Beside the incoming record's siblings an older one stands here that it does not cover (older
  /// by timestamp, then dot). For Merge::deletes, see siblings_to_delete().
  bool older_remain = false;
  CausalContext older;       ///< Then: the dots of those.
  Hash128 digest;            ///< Of the record as it is now.
  bool names_older = true;   ///< Unused. It keeps its place on the wire.
  bool provisional = false;  ///< As in MintMade.
  bool stops = false;        ///< As in MintMade.
  KV_FIELDS(a, b, c, d, e, f, g, h, i)
};

/// Before a put is made again: does this member know it? From now on the member refuses its
/// attempts up to `attempt`. Answered by PutFound.
struct FindPut {
  using Told = struct PutFound;
  RequestId id = 0;
  Epoch epoch = 0;
  Duration time_left{};
  KeyspaceId keyspace = 0;
  SharedBytes key;
  PutId put;
  Attempt attempt = 0;
  Duration earlier_left{};  ///< Earlier attempts may still arrive for so long.
  NodeTime begun;           ///< A moment before the put's first try.
  /// If not 0, this try has outlasted the time that its client gave it, and may mint for so long.
  Duration extended_left{};
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j)
};

/// On the wire: never change.
enum class PutKnown : uint8_t {
  cannot_tell = 0,  ///< It may have known the put, and forgotten.
  no = 1,           ///< It never had it, and refuses its earlier attempts from now on.
  yes = 2,
};

struct PutFound {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  PutKnown known = PutKnown::cannot_tell;
  Record record;  ///< If it is known: the whole record here.
  Round round = 0;
  Duration extended_left{};         ///< What remains of the `extended_left` of other tries.
  bool may_have_forgotten = false;  ///< Its memory does not reach back to the put's first try.
  KV_FIELDS(a, b, c, d, e, f, g, h)
};

/// Read a record; a fallback answers with the hint it holds. Answered by ReadDone.
struct Read {
  using Told = struct ReadDone;
  RequestId id = 0;
  Epoch epoch = 0;
  Duration time_left{};
  KeyspaceId keyspace = 0;
  SharedBytes key;
  bool digest_only = false;
  bool durable = false;           ///< Answer only once what is answered is durable.
  uint64_t record_bytes_max = 0;  ///< A larger record is left out; 0: none is.
  KV_FIELDS(a, b, c, d, e, f, g, h)
};

struct ReadDone {
  RequestId id = 0;
  Answer answer = Answer::ok;  ///< ok also for a key that is not there (an empty record).
  Epoch epoch = 0;
  Round round = 0;
  Hash128 digest;
  bool has_record = false;
  Record record;
  bool refilling = false;     ///< Merge it, but do not count it towards a strict R.
  uint64_t record_bytes = 0;  ///< Of a record that was left out, if it is large or was wanted.
  /// `refilling` is set only because the voters' verdict is overdue: no loss is known.
  bool unjudged = false;
  /// It was a durable read of a linearizable key, at a copy that takes part in rounds.
  bool is_of_register = false;
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k)
};

/// Records of a keyspace in key order, of all partitions (and hints) that the node holds.
struct ScanPage {
  using Told = struct ScanPageDone;
  RequestId id = 0;
  Epoch epoch = 0;
  Duration time_left{};
  KeyspaceId keyspace = 0;
  std::string from;  ///< Inclusive; the page starts here (reverse: `to`, exclusive, is its start).
  std::string to;    ///< Exclusive; empty: no end.
  bool reverse = false;
  uint32_t records_max = 0;
  uint64_t record_bytes_max = 0;  ///< The page ends before a larger one; 0: it does not.
  bool outlined = false;          ///< Outlines replace the values (model/value_outline.h).
  PartitionSpan span = {};        ///< If set, only these are read.
  bool hints_only = false;        ///< The member's own records are not needed.
  /// The page counts as a read of each key's register: it is answered once it is durable, and lists
  /// the partitions that take no part in rounds as refilling.
  bool reads_registers = false;
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k, l, n)
  static constexpr size_t kLaterFields = 1;
};

struct KeyRecord {
  SharedBytes key;
  Record record;
  Round round = 0;
  /// No field: the record's encoded form, which is sent in place of `record` unless it is empty.
  SharedBytes packed = {};

  template <typename Self, typename Visitor>
  static void fields(Self& m, Visitor&& visit) {
    visit(m.key, m.record, m.round);
  }
};

struct ScanPageDone {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  std::vector<KeyRecord> records;      ///< In the order asked for.
  bool exhausted = false;              ///< There is nothing beyond the last one within the range.
  std::vector<PartitionId> refilling;  ///< Partitions of the keyspace's placement not level here.
  uint64_t record_bytes = 0;           ///< Of the first one, which is larger than was asked for.
  bool outlined = false;
  std::vector<PartitionId> unjudged;  ///< Those of `refilling` that are as ReadDone::unjudged says.
  bool reads_registers = false;  ///< As requested, unless the member runs the previous release.
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j)
  static constexpr size_t kLaterFields = 1;
};

/// A step of a round for a linearizable key (coordinator/cp/register_machine.h). On the wire:
/// never change.
enum class RegisterVerb : uint8_t {
  read = 0,
  prepare = 1,  ///< Refuse all ballots below this one from now on.
  accept = 2,   ///< Hold this record, whose ballot it is.
};

/// Answered by RegisterTold, once what that shows is durable.
struct RegisterStep {
  using Told = struct RegisterTold;
  RequestId id = 0;
  Epoch epoch = 0;
  Duration time_left{};
  KeyspaceId keyspace = 0;
  SharedBytes key;
  RegisterVerb verb = RegisterVerb::read;
  kv::Ballot ballot;
  Record record;  ///< For accept.
  /// For accept: the record that `record` was made from (model/register_ancestry.h).
  kv::Ballot parent;
  /// For prepare: asks for the ancestors of the held record, down to this ballot.
  kv::Ballot oldest_in_doubt;
  /// For accept: it is about an intent, adds no value, and has no majority without the replicas
  /// whose disks are full. So they do not refuse it.
  bool settles = false;
  /// For prepare and accept: the round makes a new lock, which needs space
  /// (node/core/lock_space.h).
  bool locks = false;
  uint64_t locked_value_bytes = 0;  ///< For prepare: the size of that transaction's new value.
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k, l, n)
};

struct RegisterTold {
  RequestId id = 0;
  Answer answer = Answer::ok;  ///< conflict: a higher ballot was promised.
  Epoch epoch = 0;
  uint64_t time = 0;  ///< Of the highest ballot here. The next one goes above it.
  Record record;      ///< As it is now.
  Round round = 0;
  std::vector<kv::Ballot>
      ancestors;             ///< Of `record`, its own ballot first, if they were asked for.
  bool is_at_limit = false;  ///< The kv-node has used up its share of the keyspace's bytes_max.
  /// For a read: the process's run, the writes that it has made, and a number that is not below
  /// that of the key's last write.
  uint64_t run = 0, writes = 0, last_write = 0;
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j, k)
};

/// Which of these keys have changed since a position of the node's ring? Answered by ChangesPolled.
/// With `wait`, it is answered only if there is news within that time, or if the position should be
/// moved on. It replaces an earlier poll of the same watcher, which gets no answer.
struct PollChanges {
  using Told = struct ChangesPolled;
  RequestId id = 0;
  uint64_t watcher = 0;
  Duration wait{};
  KeyspaceId keyspace = 0;
  std::vector<std::string> keys;  ///< If there are none: the range.
  std::string from;               ///< Inclusive.
  std::string to;                 ///< Exclusive; empty: no end.
  uint64_t run = 0;               ///< 0: the asker has no position yet.
  uint64_t position = 0;
  /// Asks for the keys that have an intent, or have lost one since the position. Such a poll has
  /// positions of its own, and does not wait.
  bool of_intents = false;
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j)
};

struct ChangesPolled {
  RequestId id = 0;
  Answer answer = Answer::ok;
  uint64_t run = 0;
  uint64_t position = 0;    ///< From where to poll next.
  bool lost = false;        ///< The changes since the given position are unknown.
  bool overflowed = false;  ///< They are lost because there were too many.
  std::vector<std::string> keys;
  bool of_intents = false;     ///< Unused. It keeps its place on the wire.
  bool knows_intents = false;  ///< It has found all intents from before its start.
  Epoch epoch = 0;
  KV_FIELDS(a, b, c, d, e, f, g, h, i, j)
};

/// Keep a repair owed to `members` for these partitions. Answered by Done, when durable.
struct Owe {
  using Told = struct Done;
  RequestId id = 0;
  Epoch epoch = 0;
  std::vector<PartitionKey> partitions;
  Members members;
  KV_FIELDS(a, b, c, d)
};

/// The answer of requests that have nothing else to tell.
struct Done {
  RequestId id = 0;
  Answer answer = Answer::ok;
  Epoch epoch = 0;
  std::string detail;
  KV_FIELDS(a, b, c, d)
};

}  // namespace kv::msg
