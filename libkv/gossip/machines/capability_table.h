// A kv-gossip's table of each member's capability bits (model/capabilities.h).
//
// Members announce their bits in their heartbeats. One that announces none is of an older version,
// and is asked by Hello. The table is durable, so a member that is down keeps the bits that it had.
// One that was never heard lacks all of them.
//
// Pure: time is handed in. Not thread-safe.
#pragma once

#include <map>
#include <optional>

#include "libkv/gossip/machines/member_table.h"
#include "libkv/protocol/gossip_actions.h"
#include "libkv/ring/proposal_check.h"

namespace kv {

class CapabilityTable {
 public:
  CapabilityTable(MemberNumber self, CapabilitiesRow durable)
      : self_(self), known_(std::move(durable)) {}

  /// Takes over what the heartbeats have announced, and asks the members that announce nothing.
  /// Returns true if the table has changed.
  bool look(const MemberTable& members, Capabilities own, Instant now, GossipActions& actions);
  /// Notes an answer; the next look() takes it over.
  void on_hello_done(const msg::HelloDone& answer);

  /// This member's own bits as they were last noted; 0 if an older version wrote its store.
  Capabilities own() const {
    const auto known = known_.bits.find(self_);
    return known != known_.bits.end() ? known->second : 0;
  }
  /// True if the member is known to lack one of these bits.
  bool lacks(MemberNumber member, Capabilities bits) const;
  /// True if the member runs now, in a version that judges no starts of kv-gossips.
  bool judges_no_stores(MemberNumber member) const;

  struct Objection {
    MemberNumber member = 0;
    std::string text;
    std::string change = {};  ///< The change that it would misread, if its version is known.
  };
  /// Returns the first member that would misread the change from `held` to `next`.
  std::optional<Objection> objection(const ClusterMap& held, const ClusterMap& next) const;

 private:
  static constexpr Duration kAskInterval = 1s;

  struct Asked {
    uint64_t start = 0;  ///< Of the member's kv-gossip. It is also the id of the question.
    Instant at{};
    std::optional<Capabilities> answer;
  };
  std::optional<Capabilities> announced(const MemberRow& row, Instant now, GossipActions& actions);

  const MemberNumber self_;
  CapabilitiesRow known_;
  std::map<MemberNumber, Asked> asked_;  ///< Live members that announce nothing.
};

}  // namespace kv
