// A small cluster for a machine that leads changes of the map (Mover, Purger). The test answers
// what the machine asks, and takes its proposals.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "libkv/protocol/first_map.h"
#include "tests/unit/repair/machines/driven.h"

namespace kv {

template <typename Machine>
class LeaderTest : public ::testing::Test {
 protected:
  /// One more member is up than the map has: it may join.
  explicit LeaderTest(MemberNumber members) {
    std::vector<msg::Introduced> introduced(members);
    for (MemberNumber i = 0; i < members; ++i)
      introduced[i].member = member(static_cast<MemberNumber>(i + 1));
    FirstMapOptions options;
    options.cluster = {1, 1};
    options.partitions = 8;
    map_ = first_map(introduced, options)->map;
    for (MemberNumber i = 1; i <= members + 1; ++i) up_[i] = {Liveness::alive, 0xf};
  }

  static MemberInfo member(MemberNumber number) {
    MemberInfo info;
    info.number = number;
    info.endpoints[0] = "sim://" + std::to_string(number);
    return info;
  }
  View view() {
    View seen{std::make_shared<const ClusterMap>(map_), {}};
    for (const MemberInfo& info : map_.members) seen.liveness[info.number] = up_[info.number];
    return seen;
  }
  void look() {
    act([&](RepairActions* actions) { machine_.on_view(view(), now_, actions); });
  }
  void pass(Duration time) {
    now_ += time;
    act([&](RepairActions* actions) { machine_.on_tick(now_, actions); });
  }

  virtual void answer(const RepairActions::Send& asked, RepairActions* actions) = 0;
  virtual void take(const msg::Propose& propose, RepairActions* actions) = 0;

  ClusterMap map_;
  std::map<MemberNumber, MemberLiveness> up_;
  Instant now_{10s};
  Driven<Machine> machine_{1};
  std::vector<std::string> reasons_;  ///< Of the maps that were proposed.

 private:
  /// Until the machine asks for nothing more.
  template <typename Act>
  void act(Act&& begin) {
    RepairActions actions;
    begin(&actions);
    while (!actions.sends.empty() || !actions.proposals.empty()) {
      const RepairActions round = std::exchange(actions, {});
      for (const auto& send : round.sends) answer(send, &actions);
      for (const msg::Propose& propose : round.proposals) {
        reasons_.push_back(propose.map->reason);
        take(propose, &actions);
      }
    }
  }
};

}  // namespace kv
