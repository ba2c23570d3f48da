// Decides when this member may drop the damaged blocks of a copy (msg::Mend), for anti-entropy.
//
// A damaged copy keeps serving every key that it can read. Dropping its damaged ranges makes the
// whole copy refill, so it may happen only after the copy has been *salvaged* with every other one:
// they have exchanged all that can still be read (partition_exchange.h). Then:
//
// - Some other copy must be whole, be readable in this one's damaged ranges, and have had room for
//   all of this one's records.
// - Damaged copies take turns, the lowest member first, so that only one refills at a time.
// - A copy waits for others that refill, but not for ever: they may be waiting for it.
//
// Pure.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "libkv/base/time.h"
#include "libkv/protocol/messages/node_messages.h"

namespace kv {

class DamagedCopies {
 public:
  struct Settings {
    Duration salvage_holds = 60s;  ///< After this time a salvage is repeated.
    Duration ask_again_after = 60s;
    Duration wait_for_others = 60s;  ///< For copies that refill, or whose turn comes first.
  };
  /// What a salvage has shown of the other copy.
  struct Peer {
    bool refills = false;  ///< Or it has refilled, and takes no part in cp rounds yet.
    bool is_damaged = false;
    bool overlaps =
        false;  ///< It is damaged in, or has lost, a range in which this one is damaged.
    bool is_behind = false;  ///< It had no room for some of this copy's records.
  };

  DamagedCopies(MemberNumber self, Settings settings) : self_(self), settings_(settings) {}

  /// Replaces the list of damaged copies with the one that the kv-node reports.
  void set(const std::vector<PartitionKey>& damaged, Instant now);
  std::vector<PartitionKey> list() const;
  bool contains(const PartitionKey& partition) const { return copies_.contains(partition); }

  bool needs_salvage(const PartitionKey& partition, MemberNumber member, Instant now) const;
  /// Does nothing unless the copy is listed.
  void note_salvage(const PartitionKey& partition, MemberNumber member, Peer peer, Instant now);

  /// `others`: the members with another copy. REQUIRES: contains(partition).
  bool may_mend(const PartitionKey& partition, const std::set<MemberNumber>& others,
                Instant now) const;
  /// True if no other copy can replace the damaged blocks. REQUIRES: contains(partition).
  bool is_beyond_repair(const PartitionKey& partition, const std::set<MemberNumber>& others) const;

  void note_asked(const PartitionKey& partition, Instant now);
  /// The kv-node was busy, so the request may be repeated at once.
  void note_busy(const PartitionKey& partition, Instant now);

 private:
  struct Salvage {
    Peer peer;
    Instant at{};
  };
  struct Copy {
    std::map<MemberNumber, Salvage> salvages;
    Instant since{};
    Instant ask_at{};
  };

  const MemberNumber self_;
  const Settings settings_;
  std::map<PartitionKey, Copy> copies_;
};

}  // namespace kv
