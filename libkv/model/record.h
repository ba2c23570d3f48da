// A record: what one key's replicas agree on by merging. Siblings that none has superseded, and a
// causal context of all that was seen. Merging is commutative, associative and idempotent, and
// never prunes. Pure values; values of siblings are shared, not copied.
//
//   put at S, first:        context [s1:1]                siblings {s1:1 → a}
//   put at S over it:       context [s1:2]                siblings {s1:2 → b}
//   a put at T with the
//   first one's context:    context [s1:1, s2:1]          siblings {s2:1 → c}
//   merged:                 context [s1:2, s2:1]          siblings {s1:2 → b, s2:1 → c}
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/hash.h"
#include "libkv/base/time.h"
#include "libkv/model/ballot.h"
#include "libkv/model/version_vector.h"

namespace kv {

/// How records of a keyspace merge. On disk and on the wire: never change.
enum class RecordKind : uint8_t { causal = 0, last_write_wins = 1, linearizable = 2 };

struct Sibling {
  Dot dot;
  PutId put;
  Attempt attempt = 1;
  bool tombstone = false;
  SharedBytes value;               ///< Empty for a tombstone.
  std::optional<WallTime> expiry;  ///< When it becomes a tombstone by itself.
  WallTime timestamp;              ///< When it was minted (hybrid logical; shown, and decides lww).

  /// A tombstone, or expired at `now`.
  bool is_dead(WallTime now) const { return tombstone || (expiry && *expiry <= now); }
  friend bool operator==(const Sibling&, const Sibling&) = default;
};

/// Compares timestamps, then dots. The other fields decide only if a dot was used twice, so that
/// all replicas settle on the same sibling.
bool is_older(const Sibling& a, const Sibling& b);

/// A transaction's lock on a linearizable key (coordinator/cp/transaction_driver.h). It lies beside
/// the value, and is not a version of the key.
struct Intent {
  PutId attempt;
  std::string primary;
  std::vector<std::string> others;  ///< Listed only at the primary.
  bool is_committed = false;        ///< Set only at the primary, whose value is then the new one.
  /// Absent at a key that is only read. The primary has one only while it is staged and pending.
  std::optional<Sibling> change;
  // These two decide who waits for whom, and for how long. Safety depends on neither.
  WallTime began{};
  Duration patience{};
  /// The put id of the transaction that has continued this hold. No other may do so after it.
  PutId continued_by = {};
  bool is_batch = false;  ///< As in msg::ClientTxn.
  /// The attempt has committed once all of its keys have agreed on their intents.
  bool is_staged = false;

  size_t key_bytes() const;
  friend bool operator==(const Intent&, const Intent&) = default;
};

/// An immutable Intent, or none. It keeps the records without an intent small.
class SharedIntent {
 public:
  SharedIntent() = default;
  explicit SharedIntent(Intent intent)
      : intent_(std::make_shared<const Intent>(std::move(intent))) {}

  explicit operator bool() const { return intent_ != nullptr; }
  const Intent& operator*() const { return *intent_; }
  const Intent* operator->() const { return intent_.get(); }
  bool is_of(const PutId& attempt) const { return intent_ && intent_->attempt == attempt; }
  /// Returns true if the value beside it may be outdated.
  bool is_pending() const { return intent_ && !intent_->is_committed; }
  /// Returns true if a backup must contain all of the transaction's changes or none.
  bool concerns_backups() const { return intent_ && !intent_->is_batch; }

  friend bool operator==(const SharedIntent& a, const SharedIntent& b) {
    return a.intent_ == b.intent_ || (a && b && *a == *b);
  }

 private:
  std::shared_ptr<const Intent> intent_;
};

struct Record {
  RecordKind kind = RecordKind::causal;
  CausalContext context;
  std::vector<Sibling> siblings;  ///< Sorted by dot.
  Ballot ballot{};                ///< Of linearizable ones only (model/register.h).
  SharedIntent intent = {};

  /// Whether nothing in it is to be shown at `now`.
  bool is_dead(WallTime now) const;
  /// Whether it was never written.
  bool is_empty() const { return siblings.empty() && context.empty() && ballot.is_none(); }
  uint64_t value_bytes() const;
  WallTime newest_timestamp() const;  ///< Of its siblings; the epoch of 1970 if it has none.
  friend bool operator==(const Record&, const Record&) = default;
};

/// Whether a record that a stranger sent may be merged with others of this kind.
inline bool is_of_kind(const Record& record, RecordKind kind) {
  return record.is_empty() || record.kind == kind;
}

/// Whether merge() takes the two: what peers sent must be asked first.
inline bool may_merge(const Record& a, const Record& b) {
  if (a.is_empty() || b.is_empty()) return true;
  return a.kind == b.kind;
}

/// A sibling survives if both have it, or if the other side's context contains neither its dot nor
/// its (put id, attempt). Of linearizable records the higher ballot's is taken: only what a
/// majority has agreed on may be copied so. REQUIRES: a.kind == b.kind unless one of them is empty.
Record merge(const Record& a, const Record& b);

/// Over kind, context, and every sibling's dot, put, attempt, expiry, timestamp, tombstone and hash
/// of value: equal digests mean equal records, and a dot that was used twice shows.
Hash128 digest_of(const Record& record);

/// The sibling that the put has made, by any attempt; null if the record has none.
const Sibling* sibling_of(const Record& record, const PutId& put);

/// True if the record has the put's sibling, or covers it by the put's id.
bool knows_put(const Record& record, const PutId& put);

/// The dots of the siblings in `held` that are older than the oldest one of `incoming`, if that one
/// lives in `held`. A plain put is to cover them, too.
CausalContext older_siblings(const Record& incoming, const Record& held);

/// The same where `incoming` is a plain delete, which is also to cover
/// every value in `held`, whatever its timestamp. For last-write-wins, the result has the timestamp
/// that the tombstone must exceed. Empty if nothing is left to delete.
CausalContext siblings_to_delete(const Record& incoming, const Record& held);

/// The siblings that a client is shown: living ones in dot order, of those with the same bytes the
/// one that lives longest, and no tombstone beside values. Indices into `record.siblings`.
std::vector<size_t> visible_siblings(const Record& record, WallTime now);
/// The same with the equal ones.
std::vector<size_t> living_siblings(const Record& record, WallTime now);

}  // namespace kv
