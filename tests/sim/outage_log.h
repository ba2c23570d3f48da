// Records when the injected faults have left a key with too few replicas, which is all that excuses
// a stale answer of a sloppy keyspace (README, "Choosing a keyspace").
//
// A replica is *out* for a coordinator if its kv-node or kv-gossip does not run or stands still, if
// the link between the two is cut or damaged, or if it has yet to recover from a restart or a loss
// of data. It stays out for a while after that, until the failure detectors have noticed. A full or
// failing disk does not put a replica out, because it still answers reads.
//
// Single-threaded. The cluster must outlive it.
#pragma once

#include <array>
#include <map>
#include <set>
#include <vector>

#include "libkv/ring/cluster_map.h"
#include "tests/sim/history.h"

namespace kv {

class SimCluster;
class SimMember;

class OutageLog final : public Outages {
 public:
  explicit OutageLog(SimCluster& cluster) : cluster_(cluster) {}

  /// Looks at the cluster from now on. REQUIRES: it has formed.
  void begin();
  /// The member has a damaged block, so any of its keys may be unreadable from now on.
  void note_damage(MemberNumber member) { damaged_.insert(member); }

  bool was_short(const std::string& key, unsigned needed, Instant since) override;
  Instant hints_delivered_after(Instant time) const override;

 private:
  using MemberBits = uint64_t;
  struct Seen {
    std::array<uint64_t, 2> processes{};     // Its kv-node and kv-gossip.
    std::array<Instant, 2> stalled_since{};  // Zero unless they stand still.
    std::map<MemberNumber, Instant> out_at;  // When each member was last out for this one.
  };

  void look();
  bool is_out(SimMember& member, Instant now);
  MemberBits out_for(const SimMember& observer, MemberBits out, Instant now);
  void note_shortages(const ClusterMap& map, const std::set<MemberBits>& views, Instant now);
  void note_hints(Instant now);

  SimCluster& cluster_;
  std::map<MemberNumber, Seen> seen_;
  std::set<MemberNumber> damaged_;
  /// The element at index n is when the partition last had only n replicas.
  std::map<PartitionKey, std::array<Instant, limits::copies_max>> short_at_;
  std::vector<Instant> without_hints_;  // Moments at which no member had any. Sorted.
  Instant looked_at_{};
};

}  // namespace kv
