// The order in which one client prefers the members as coordinators.
//
// It begins at random, by the members' weights. Chance alone would leave a few busy clients uneven,
// so each coordinator reports how many requests it has had. A client swaps the ranks of a member
// with more than its share and a random other one, if that makes their loads more even. It does so
// with a probability that grows with their difference, or all clients would move at once
// (Berenbrink and others, "Distributed selfish load balancing", 2006).
//
// Pure; deterministic from the seed. Not thread-safe.
#pragma once

#include <map>
#include <optional>

#include "libkv/base/random.h"
#include "libkv/protocol/messages/route_messages.h"

namespace kv {

class MemberRanking {
 public:
  struct Member {
    double rank = 0;  ///< The lowest comes first.
    uint32_t weight = 0;
    uint64_t own_requests = 0;
    bool is_report_due = false;
    std::optional<Instant> reported_at;
    uint64_t reported_requests = 0, own_requests_then = 0;
    /// The requests a second between the last two reports. The first is reset when it is used.
    std::optional<double> rate;
    double own_rate = 0;
    // LoadSpread keeps the rest.
    unsigned demand = 0;  ///< The requests for its keys since `demand_since`.
    Instant demand_since{};
    unsigned delayed_probes = 0;  ///< In a row.
    Duration tolerated_delay{};   ///< A probe with less has already caused a trial.
    Instant tolerated_until{};
    unsigned saturated_reports = 0;  ///< In a row.
    Instant saturated_until{};       ///< By the member's own report.
  };

  explicit MemberRanking(uint64_t seed) : random_(seed) {}

  void reseed(uint64_t seed);
  /// Adds the member if it is new. The reference stays valid.
  Member& find_or_add(const msg::RouteMember& member);
  void on_request(Member& to) {
    ++to.own_requests;
    ++requests_;
  }
  /// Returns true, once for each round of reports, if the member is to be asked for one.
  bool take_due_report(Member& of, Instant now);
  /// `requests` counts those of all clients since the coordinator's start.
  static void on_report(Member& of, uint64_t requests, Instant now);

 private:
  void rebalance();

  Random random_;
  std::map<MemberNumber, Member> members_;
  uint64_t requests_ = 0;  ///< In this round.
  Instant round_end_{};
};

}  // namespace kv
