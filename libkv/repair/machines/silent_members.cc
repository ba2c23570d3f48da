#include "libkv/repair/machines/silent_members.h"

#include <algorithm>

#include "libkv/ring/map_change.h"

namespace kv {

namespace {

/// A connection has stalled for more than a second after this many retransmission timeouts.
constexpr unsigned kStalledTimeouts = 3;
/// A link is sampled ten times a second. Each sample that finds it in a retransmission timeout adds
/// this much to its debt, which passes with time. It grows if more than one sample in twenty does.
constexpr Duration kDebtPerLoss = 2s;
/// A link with this debt is lossy: it has lost about a second in a short time.
constexpr Duration kLossyDebt = 10 * kDebtPerLoss;

bool owns_slot(const ClusterMap& map, MemberNumber member) {
  for (const Placement& placement : map.placements)
    for (const PartitionRow& row : placement.table)
      if (std::ranges::count(row.slots, member, &Slot::owner) > 0) return true;
  return false;
}

}  // namespace

void SilentMembers::add(MemberNumber member, Instant until) {
  until_[member] = until;
  absences_[member].notify();
}

void SilentMembers::expire(Instant now) {
  std::erase_if(until_, [now](const auto& each) { return each.second <= now; });
}

void SilentMembers::on_view() {
  // A member that was down is asked as soon as it is back.
  std::erase_if(until_,
                [this](const auto& each) { return !view_.is_up(each.first, DaemonKind::node); });
  for (auto& [member, absence] : absences_)
    if (!is_present(member)) absence.notify();
}

void SilentMembers::on_transfers(const Transfers& transfers, Instant now, Instant until) {
  for (const auto& [member, link] : transfers.links) {
    if (link.timeouts == 0 || !view_.is_up(member, DaemonKind::node)) continue;
    Instant& debt_ends = loss_debt_ends_[member];
    debt_ends = std::min(std::max(debt_ends, now) + kDebtPerLoss, now + 2 * kLossyDebt);
    if (link.timeouts >= kStalledTimeouts || can_spare_lossy(member, now)) add(member, until);
  }
}

/// A lossy member answers, but delays each of the many steps of a run. It is left out only
/// if the other replicas are a majority and are all well, since a slow purge is better than none.
bool SilentMembers::can_spare_lossy(MemberNumber member, Instant now) const {
  const auto has_debt = [&](MemberNumber each, Duration debt) {
    const auto found = loss_debt_ends_.find(each);
    return found != loss_debt_ends_.end() && found->second >= now + debt;
  };
  const auto is_well = [&](const MemberInfo& other) {
    if (other.number == member) return true;
    if (other.state == MemberState::dead) return !owns_slot(*view_.map, other.number);
    return is_present(other.number) && !view_.has_full_disk(other.number) &&
           !obstacles_.contains({PurgeObstacle::Kind::refilling, other.number}) &&
           !has_debt(other.number, kLossyDebt / 2);
  };
  // While a placement grows, the lossy member may have two slots of a row.
  const auto keeps_majority = [&](const Placement& placement) {
    return !is_used(*view_.map, placement) || (placement.n > 2 && !placement.grows);
  };
  return view_.map && has_debt(member, kLossyDebt) &&
         std::ranges::all_of(view_.map->placements, keeps_majority) &&
         std::ranges::all_of(view_.map->members, is_well);
}

}  // namespace kv
