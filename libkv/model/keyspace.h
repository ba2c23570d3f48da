// A keyspace: a name under which keys live, with its own replication and consistency.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "libkv/base/time.h"
#include "libkv/model/ids.h"
#include "libkv/model/key_groups.h"
#include "libkv/model/record.h"

namespace kv {

/// Fixed at creation. On disk and on the wire: never change.
enum class KeyspaceKind : uint8_t { ap = 0, cp = 1 };

/// How many replicas: a count, or one of these. On disk and on the wire: never change.
enum class Quorum : uint8_t {
  keyspace = 0,     ///< What the keyspace says.
  each = 0xfc,      ///< A majority in each data centre; for writes.
  local = 0xfd,     ///< A majority of those in the coordinator's data centre.
  majority = 0xfe,  ///< Of all.
  all = 0xff,
};

/// A keyspace's R or W.
struct QuorumSetting {
  uint8_t number = 0;
  std::optional<Quorum> by_dc = {};  ///< If it is set, the number does not count.
  friend bool operator==(const QuorumSetting&, const QuorumSetting&) = default;
};

/// The part of a change of R, W or strictness that waits for the replicas (ring/quorum_change.h).
struct PendingQuorums {
  /// A weaker W by which writes were acknowledged before the change.
  struct EarlierW {
    uint8_t lacking = 0;  ///< At most so many of the present replicas lack such a write.
    std::optional<Quorum> by_dc = {};
    friend bool operator==(const EarlierW&, const EarlierW&) = default;
  };
  static constexpr size_t kEarlierMax = 3;  ///< A number, local-quorum and each-quorum.

  std::vector<EarlierW> earlier = {};
  bool awaits_hints = false;  ///< Hints may have counted for writes, and are not handed off yet.
  std::optional<QuorumSetting> r = {};  ///< The R that takes effect at the end, if it is another.
  friend bool operator==(const PendingQuorums&, const PendingQuorums&) = default;
};

struct Keyspace {
  KeyspaceId id = 0;
  std::string name;  ///< 1…64 of [A-Za-z0-9_.-], not starting with '-' or '.'.
  KeyspaceKind kind = KeyspaceKind::ap;
  PlacementId placement = 0;
  uint8_t r = 1;
  uint8_t w = 1;
  /// In place of these numbers, which members go by that do not know it: local, or for writes each.
  std::optional<Quorum> r_quorum = {}, w_quorum = {};
  bool strict = false;  ///< Quorums of slots only; hints never count.
  bool last_write_wins = false;
  Duration ttl = Duration::zero();  ///< Zero: values do not expire by themselves.
  Epoch created = 0;
  /// While N changes: the R and W that follow the last step. Else 0.
  uint8_t target_r = 0, target_w = 0;
  KeyGroups groups = {};      ///< Fixed at creation.
  bool is_read_only = false;  ///< Coordinators refuse its writes, and it cannot be emptied.
  bool is_protected = false;  ///< It cannot be dropped or emptied.
  /// The limit on the size of one replica of all its records, or 0. Each kv-node enforces its
  /// share.
  uint64_t bytes_max = 0;
  /// The stored flags of a cp keyspace that a release before 0.7.0 has left without transactions of
  /// the full size (map_codec.h). Its members still obey them, until a kv-gossip replaces the map.
  std::optional<uint8_t> old_transaction_flags = {};
  std::optional<PendingQuorums> pending = {};
  /// Acknowledged writes may be missing in the partitions of Placement::losses.
  bool has_loss = false;

  /// The flag 16 alone suffices, because 0.6.0 takes intents of any size from other members.
  bool has_transactions() const {
    return kind == KeyspaceKind::cp && old_transaction_flags.value_or(16) == 16;
  }
  bool may_have_intents() const { return kind == KeyspaceKind::cp && old_transaction_flags != 0; }
  bool has_guard() const { return is_read_only || is_protected; }
  uint8_t final_r() const { return target_r != 0 ? target_r : r; }
  uint8_t final_w() const { return target_w != 0 ? target_w : w; }
  /// Return R and W as they will be when every change of the keyspace has ended.
  QuorumSetting wanted_r() const {
    return pending && pending->r ? *pending->r : QuorumSetting{final_r(), r_quorum};
  }
  QuorumSetting wanted_w() const { return {final_w(), w_quorum}; }
  bool awaits_hints() const { return pending && pending->awaits_hints; }

  RecordKind record_kind() const {
    if (kind == KeyspaceKind::cp) return RecordKind::linearizable;
    return last_write_wins ? RecordKind::last_write_wins : RecordKind::causal;
  }
  friend bool operator==(const Keyspace&, const Keyspace&) = default;
};

/// As users write it: `local-quorum`.
const char* to_string(Quorum quorum);
std::string to_string(const QuorumSetting& setting);
bool is_keyspace_name(const std::string& name);
inline constexpr const char* kTransactionsStay =
    "transactions cannot be turned off: every cp keyspace has them, at no cost to gets and puts";
inline constexpr const char* kLossUndoesTransactions =
    "a recent transaction that used a lost key may be undone at its other keys, too, although it "
    "was acknowledged";
/// Returns the message for a write to a read-only keyspace.
inline std::string read_only_text(const std::string& name) {
  return "keyspace " + name + " is read-only: kv-keyspace alter " + name +
         " --read-write allows writes again";
}

}  // namespace kv
