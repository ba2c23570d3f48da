// The ledger records kv-scale's machines across a restart: those that it has ordered with
// the add hook, and those that it has yet to give back with the remove hook.
//
// Each has a text form of decimal numbers, which is empty if there is nothing to remember. Times
// are wall times, because they must survive a reboot. Pure values.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "libkv/base/time.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// Each run of the add hook is an order until a member arrives. So is a run that fails, because it
/// may have started a machine first.
struct MachineOrders {
  static constexpr uint64_t kOpenMax = 3;

  uint64_t open = 0;
  WallTime due{};                ///< No further machine is ordered before this time.
  std::set<MemberNumber> known;  ///< These members cannot be the result of an open order.

  /// Returns why no machine may be ordered now. `vacancies` is --max less the active members.
  std::optional<std::string> objection(uint64_t vacancies, WallTime now) const;
  /// `present` has the active members, and the standbys that answer.
  void place(std::set<MemberNumber> present, WallTime deadline);
  /// Closes an order for each member that is newly present, and returns those members.
  std::set<MemberNumber> note_arrivals(const std::set<MemberNumber>& present);

  std::string text() const;
  static std::optional<MachineOrders> parse(const std::string& text);
};

/// The members that kv-scale has made standbys, and whose remove hook has not succeeded yet.
struct Retirements {
  static constexpr uint64_t kAttemptsMax = 3;

  struct Entry {
    uint64_t store_id = 0;  ///< Distinguishes the member from a later one with its number.
    uint64_t attempts = 0;
    WallTime retry_at{};
  };
  std::map<MemberNumber, Entry> members;

  /// True once the hook has run, so that the member's machine may disappear at any moment.
  bool has_begun(MemberNumber member) const;
  /// Forgets the members that are active again, or that somebody else has removed or replaced.
  void drop_cancelled(const ClusterMap& map);
  /// Returns a member whose hook may run now, or 0. REQUIRES: drop_cancelled() has seen this map.
  MemberNumber next_due(const ClusterMap& map, WallTime now) const;

  std::string text() const;
  static std::optional<Retirements> parse(const std::string& text);
};

}  // namespace kv
