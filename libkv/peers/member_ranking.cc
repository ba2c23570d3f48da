#include "libkv/peers/member_ranking.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"

namespace kv {

namespace {

constexpr Duration kReportInterval = 400ms;
/// A member with up to this multiple of the mean load keeps its clients.
constexpr double kLoadTolerated = 1.1;
/// A swap must lower the higher of the two loads to this fraction.
constexpr double kLoadAfterSwap = 0.93;

/// Returns a number above 0, and up to 1.
double random_fraction(Random& random) {
  constexpr uint64_t kSteps = 1U << 30;
  return static_cast<double>(random.below(kSteps) + 1) / kSteps;
}

/// The least of several exponential draws falls to each member in proportion to its weight.
double draw_rank(Random& random, uint32_t weight) {
  return -std::log(random_fraction(random)) / weight;
}

}  // namespace

void MemberRanking::reseed(uint64_t seed) {
  random_ = Random(seed);
  for (auto& [number, member] : members_) member.rank = draw_rank(random_, member.weight);
}

MemberRanking::Member& MemberRanking::find_or_add(const msg::RouteMember& member) {
  Member& found = members_[member.number];
  const uint32_t weight = std::max(member.weight, 1U);
  if (std::exchange(found.weight, weight) != weight) found.rank = draw_rank(random_, weight);
  return found;
}

bool MemberRanking::take_due_report(Member& of, Instant now) {
  if (now >= round_end_ && requests_ >= thresholds.requests_per_report * members_.size()) {
    if (!KV_PLANTED(keep_random_ranks)) rebalance();
    round_end_ = now + kReportInterval;
    requests_ = 0;
    for (auto& [number, member] : members_) {
      member.is_report_due = true;
      member.rate.reset();
    }
  }
  return std::exchange(of.is_report_due, false);
}

void MemberRanking::on_report(Member& of, uint64_t requests, Instant now) {
  const Duration time = now - of.reported_at.value_or(now);
  if (of.reported_at && time < kReportInterval / 2) return;
  if (of.reported_at && requests >= of.reported_requests) {
    of.own_rate = static_cast<double>(of.own_requests - of.own_requests_then) / seconds_of(time);
    of.rate = static_cast<double>(requests - of.reported_requests) / seconds_of(time);
  }
  of.reported_at = now;
  of.reported_requests = requests;
  of.own_requests_then = of.own_requests;
}

void MemberRanking::rebalance() {
  std::vector<Member*> known;
  double total_rate = 0;
  double total_weight = 0;
  for (auto& [number, member] : members_) {
    if (!member.rate) continue;
    known.push_back(&member);
    total_rate += *member.rate;
    total_weight += member.weight;
  }
  for (Member* const from : known) {
    const double load = *from->rate / from->weight;
    if (load <= kLoadTolerated * total_rate / total_weight) continue;
    Member* const to = known[random_.below(known.size())];
    const double moved = from->own_rate - to->own_rate;
    const bool helps = from->rank < to->rank && moved > 0 &&
                       (*to->rate + moved) / to->weight < kLoadAfterSwap * load;
    // Others act on the same reports, and only the round after the next one shows the result.
    if (helps && 2 * random_fraction(random_) < 1 - *to->rate / to->weight / load)
      return std::swap(from->rank, to->rank);
  }
}

}  // namespace kv
