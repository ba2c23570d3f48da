// The cluster map: the hard state of the cluster, changed only by a compare-and-set on its epoch
// that a majority of its voters agrees on (gossip/machines/map_register.h). Everybody plans by
// it.
//
// The *ring* is, for each placement, a table of Q equal partitions; a row lists the partition's
// slots in preference order, each an owner or, while it moves, an owner and its successor; then
// its fallbacks, who hold hints for it; then members that are leaving it, who may still hold some.
//
// A published map is immutable and shared (`std::shared_ptr<const ClusterMap>`).
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/model/ids.h"
#include "libkv/model/keyspace.h"
#include "libkv/model/release.h"

namespace kv {

struct Labels {
  std::string dc, rack, host;
  /// Takes over those of `newer` that are not empty.
  void update(const Labels& newer) {
    if (!newer.dc.empty()) dc = newer.dc;
    if (!newer.rack.empty()) rack = newer.rack;
    if (!newer.host.empty()) host = newer.host;
  }
  friend bool operator==(const Labels&, const Labels&) = default;
};
/// Host names count within their data centre. Members without a host label share none.
bool share_host(const Labels& a, const Labels& b);

enum class DaemonKind : uint8_t { node = 0, gossip = 1, coordinator = 2, repair = 3 };
constexpr int kDaemonKinds = 4;
const char* to_string(DaemonKind kind);  ///< `kv-node`, …

/// On disk and on the wire: never change.
enum class MemberState : uint8_t {
  active = 0,
  standby = 1,  ///< It has no partitions, and is there to take some.
  leaving = 2,  ///< Its partitions move to the others; then it is no member any more.
  dead = 3,     ///< The same, and it is off for good: nobody waits for it.
};
const char* to_string(MemberState state);  ///< `active`, …

struct MemberInfo {
  MemberNumber number = 0;
  Labels labels;
  std::string endpoints[kDaemonKinds];  ///< By DaemonKind.
  uint32_t weight = 1;
  MemberState state = MemberState::active;
  uint64_t store_id = 0;  ///< Of its kv-gossip's metadata; a voter with another one must not vote.

  const std::string& endpoint(DaemonKind kind) const { return endpoints[static_cast<int>(kind)]; }
  friend bool operator==(const MemberInfo&, const MemberInfo&) = default;
};

/// On disk and on the wire: never change.
enum class SlotStage : uint8_t {
  stable = 0,
  // The slot moves to its successor (ring_moves.h).
  write_both = 1,
  read_new = 2,
  // The slot is being dropped (lower_copies.h).
  drop_syncing = 3,
  drop_unread = 4,
  drop_undone = 5,
};

struct Slot {
  MemberNumber owner = 0;
  MemberNumber successor = 0;  ///< 0 unless the slot moves.
  SlotStage stage = SlotStage::stable;

  bool is_stable() const { return stage == SlotStage::stable; }
  bool is_dropping() const { return stage >= SlotStage::drop_syncing; }
  friend bool operator==(const Slot&, const Slot&) = default;
};

struct PartitionRow {
  std::vector<Slot> slots;              ///< N, in preference order.
  std::vector<MemberNumber> fallbacks;  ///< In the order in which they take over.
  std::vector<MemberNumber> leaving;
  Epoch changed = 0;  ///< The epoch at which this row last changed; purges are no change.
  /// Records travel with the round of the map by which they were read. Slots refuse those below the
  /// floor, and fallbacks refuse hints below the round (repair/machines/purger.h).
  Round round = 0, floor = 0;
  /// If set, the purges since this round have dropped only cp records, and have not waited for
  /// hints. Records of ap keyspaces are then accepted down to this round.
  std::optional<Round> ap_floor = {};

  Round floor_for(RecordKind kind) const {
    return kind == RecordKind::linearizable ? floor : ap_floor.value_or(floor);
  }
  friend bool operator==(const PartitionRow&, const PartitionRow&) = default;
};

struct DataCentreCount {
  std::string dc;
  uint8_t copies = 0;
  friend bool operator==(const DataCentreCount&, const DataCentreCount&) = default;
};

/// Returns `dc1=2,dc2=1`, as --placement takes it.
std::string counts_text(const std::vector<DataCentreCount>& counts);

/// The N of a keyspace for which nobody names one, if there are enough hosts.
inline constexpr uint8_t kDefaultN = 3;

/// Who has decided on a placement's N. It matters only below kDefaultN. On disk and on the wire:
/// never change.
enum class NOrigin : uint8_t {
  unknown = 0,  ///< It was not recorded.
  chosen = 1,
  automatic = 2,  ///< There were no more hosts. N rises when there are (raise_copies.h).
};
const char* to_string(NOrigin origin);  ///< `chosen`, …

struct Placement {
  PlacementId id = 0;
  uint8_t n = 3;
  std::vector<DataCentreCount> counts;  ///< Empty: as many data centres as the labels allow.
  std::vector<PartitionRow> table;      ///< Q rows, by partition.
  /// N was raised: a member has two slots of a row until a move hands one to a new member.
  bool grows = false;
  /// While N changes: the N that the admin has asked for (raise_copies.h, lower_copies.h). Else 0.
  uint8_t target_n = 0;
  /// While N changes: the counts for that N, if it has any. `counts` are those of the present step
  /// of a raise, and are empty while N falls.
  std::vector<DataCentreCount> target_counts = {};
  NOrigin n_origin = NOrigin::unknown;
  /// The partitions in which sloppy keyspaces have a loss that no admin has accepted yet, each with
  /// the epoch that recorded it (intact_replicas.h).
  std::map<PartitionId, Epoch> losses = {};

  uint8_t final_n() const { return target_n != 0 ? target_n : n; }
  bool is_falling() const { return final_n() < n; }
  friend bool operator==(const Placement&, const Placement&) = default;
};

/// On disk and on the wire: never change.
enum class ClientRole : uint8_t { read = 0, write = 1, admin = 2, monitor = 3 };
/// Each role may do all that those before it may. A monitor sees no key or value.
inline constexpr std::array kClientRoles = {ClientRole::monitor, ClientRole::read,
                                            ClientRole::write, ClientRole::admin};
constexpr bool allows(ClientRole role, ClientRole needed) {
  return needed == ClientRole::monitor || (role != ClientRole::monitor && role >= needed);
}
const char* to_string(ClientRole role);  ///< `read`, …

/// A client that may connect over tcp.
struct ClientAccess {
  static constexpr size_t kKeyBytes = 32;
  std::string name;
  std::string key;  ///< Public, of kKeyBytes.
  ClientRole role = ClientRole::read;
  std::vector<std::string> keyspaces;  ///< Empty: all.
  friend bool operator==(const ClientAccess&, const ClientAccess&) = default;
};

/// Returns the last eight bytes of a public key as a big-endian number. On disk and on the wire.
uint64_t key_fingerprint(const std::string& key);

/// The reason of a map whose addresses kv-recover has changed without a vote. It keeps the epoch of
/// the map that it was made from, so it can never replace a later one. The members propose it as
/// the next epoch once they run.
inline constexpr const char* kUnconfirmedAddresses = "kv-recover: new addresses, not yet confirmed";

struct ClusterMap {
  ClusterId cluster;
  Epoch epoch = 0;
  uint8_t partition_bits = 8;        ///< Q = 2^partition_bits. Fixed for the cluster's life.
  std::vector<MemberInfo> members;   ///< Sorted by number.
  std::vector<MemberNumber> voters;  ///< 1…7, sorted.
  std::vector<Placement> placements;
  std::vector<Keyspace> keyspaces;
  std::string reason;  ///< Why this epoch came to be; kept as history.
  std::vector<ClientAccess> clients;
  /// Keyspaces whose data is to be removed. None of them comes again: a new one has the number of
  /// the epoch in which it was made.
  std::vector<KeyspaceId> dropped;
  /// No partition begins to move, and those that move are not filled: an admin wants it so.
  bool moves_paused = false;
  /// The fingerprints of the latest client keys that were removed, the oldest first.
  std::vector<uint64_t> revoked_keys = {};
  static constexpr size_t kRevokedKeysMax = 1024;
  /// All members have been seen to run at least this release (gossip/machines/map_upgrade.h). A
  /// feature that the previous release would misread must wait for it, and raise release_needed().
  Release release = kOwnRelease;
  /// The epoch at which an admin began to return the cluster to the previous release, or 0. Until a
  /// member of that release is seen, no transaction is staged, and `release` does not rise.
  Epoch downgrade = 0;

  uint32_t partitions() const { return 1u << partition_bits; }
  const MemberInfo* member(MemberNumber number) const;       ///< Null if there is none.
  bool is_dead(MemberNumber number) const;                   ///< False if there is none.
  const ClientAccess* client(const std::string& key) const;  ///< Null if there is none.
  const Keyspace* keyspace(const std::string& name) const;   ///< Null if there is none.
  const Keyspace* keyspace(KeyspaceId id) const;             ///< Null if there is none.
  bool has_revoked(const std::string& key) const;
  /// Returns the oldest release that understands all fields of this map.
  Release release_of_fields() const;
  /// Returns the oldest release whose members can serve this cluster. `release` does not fall below
  /// it, and older members cannot join, and are ignored.
  Release release_needed() const;
  /// Returns true if coordinators may stage transactions (coordinator/cp/transaction_driver.h).
  bool allows_staging() const { return release >= 8 && downgrade == 0; }
  bool may_have_intents() const {
    return std::ranges::any_of(keyspaces, &Keyspace::may_have_intents);
  }
  const Placement* placement(PlacementId id) const;  ///< Null if there is none.
  std::vector<MemberInfo> active_members() const;
  /// Null if the placement or the partition is unknown.
  const PartitionRow* row(const PartitionKey& key) const;
  friend bool operator==(const ClusterMap&, const ClusterMap&) = default;
};
using MapPointer = std::shared_ptr<const ClusterMap>;

/// The rules that every map keeps: numbers unique and known; Q rows of N slots; never two slots of
/// a row on one member (but while the placement grows) or one host; no fallback that is a slot;
/// voters 1…7 and members; keyspaces' R and W within N. The error names the first breach.
Status check(const ClusterMap& map);

/// Returns the error for a change that members of a release before `needed` would misread.
Status refusal_without_release(Release needed);

}  // namespace kv
