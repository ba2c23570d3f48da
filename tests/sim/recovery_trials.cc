#include "tests/sim/recovery_trials.h"

#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/recover/member_directories.h"
#include "libkv/recover/recovery_files.h"
#include "libkv/ring/map_change.h"

namespace kv {

namespace {

constexpr Duration kChangeLimit = 60s;

MapPointer map_at(const SimMember& member) {
  return member.daemon(DaemonKind::gossip)->gossip()->map();
}

/// Proposes through `through` until its map is as wanted. Returns false if it never is.
bool change_until(SimCluster& cluster, const SimMember& through,
                  const std::function<bool(const ClusterMap&)>& is_done,
                  const std::function<Result<ClusterMap>(const ClusterMap&)>& change) {
  const Instant deadline = cluster.scheduler().now() + kChangeLimit;
  while (!is_done(*map_at(through)) && cluster.scheduler().now() < deadline) {
    if (Result<ClusterMap> next = change(*map_at(through)))
      cluster.propose(through, std::move(*next));
    cluster.run_for(250ms);
  }
  return is_done(*map_at(through));
}

}  // namespace

bool RecoveryTrials::violated(const std::string& what) {
  cluster_.history().violation(what);
  return false;
}

RecoveryTrials::Members RecoveryTrials::members_of(const ClusterMap& map) {
  Members members;
  for (const auto& member : cluster_.members())
    if (map.member(member->number()) != nullptr) members.push_back(member.get());
  return members;
}

Result<RecoveryPlan> RecoveryTrials::recover(const Members& survivors,
                                             const RecoveryWishes& wishes) {
  const auto on_host = [this](SimMember& member) {
    return std::make_unique<SimEnvironment>(cluster_.scheduler(), member.disk(), cluster_.trace(),
                                            SimProcessOptions{.seed = random_.next()});
  };
  std::vector<Survivor> states;
  for (SimMember* member : survivors) {
    KV_ASSIGN(const Survivor state,
              read_survivor(on_host(*member)->environment(), "member", member->info()));
    KV_ASSIGN(states.emplace_back(), decode_survivor(encode_survivor(state)));
  }
  KV_ASSIGN(RecoveryPlan plan, plan_recovery(states, wishes, random_));
  KV_ASSIGN(const Recovery recovery, decode_recovery(encode_recovery(plan.recovery)));
  for (SimMember* member : survivors) {
    KV_TRY(apply_recovery(on_host(*member)->environment(), "member", member->number(), recovery));
    member->lose_power(any_crash());
  }
  return plan;
}

bool RecoveryTrials::change_addresses() {
  const Members members = members_of(*cluster_.newest_map());
  Members moved = members;
  if (random_.chance(0.5))
    moved.erase(moved.begin() + static_cast<ptrdiff_t>(random_.below(moved.size())));
  for (SimMember* member : members) member->lose_power(any_crash());
  for (SimMember* member : moved) member->move_endpoints();
  const Result<RecoveryPlan> plan = recover(moved, {});
  if (!plan) return violated("unrecovered: " + plan.error().what);
  if (!plan->losses.empty() || !plan->recovery.keeps_id())
    return violated("costly: only addresses have changed");
  for (SimMember* member : members)
    if (!member->start_all()) return violated("unrecovered: a member does not start");
  return true;
}

bool RecoveryTrials::add_outsiders(const ClusterMap& old, const SimMember& through) {
  for (const auto& member : cluster_.members()) {
    if (old.member(member->number()) != nullptr) continue;
    MemberInfo newcomer = member->info();
    newcomer.store_id = member->daemon(DaemonKind::gossip)->store_id();
    const bool has_joined = change_until(
        cluster_, through,
        [&](const ClusterMap& map) { return map.member(newcomer.number) != nullptr; },
        [&](const ClusterMap& map) { return with_member(map, newcomer); });
    if (!has_joined)
      return violated("unrecovered: " + member_name(newcomer.number) + " cannot join");
  }
  return true;
}

/// The lost voters are a majority of the old ones. Out of the others' reach, they agree on maps
/// until their epoch is the higher one.
void RecoveryTrials::run_old_cluster(const Members& lost, Epoch beyond) {
  for (SimMember* member : lost) {
    for (const auto& other : cluster_.members())
      if (!contains(lost, other.get())) cluster_.network().cut(member->number(), other->number());
    static_cast<void>(member->start_all());
  }
  change_until(
      cluster_, *lost[0], [beyond](const ClusterMap& map) { return map.epoch > beyond; },
      [&lost](const ClusterMap& map) {
        const MemberNumber own = lost[0]->number();
        return with_weight(map, own, map.member(own)->weight % 2 + 1);
      });
  cluster_.network().heal_all();
}

bool RecoveryTrials::replace_voters(const std::function<void()>& use) {
  const MapPointer old = cluster_.newest_map();
  Members survivors, lost;
  RecoveryWishes wishes;
  wishes.lost = {old->voters.begin(), old->voters.end()};
  wishes.lost.erase(old->voters[random_.below(old->voters.size())]);
  for (SimMember* member : members_of(*old)) {
    (wishes.lost.contains(member->number()) ? lost : survivors).push_back(member);
    member->lose_power(any_crash());
  }
  cluster_.leave_out(wishes.lost);
  const Result<RecoveryPlan> plan = recover(survivors, wishes);
  if (!plan) return violated("unrecovered: " + plan.error().what);
  for (SimMember* member : survivors)
    if (!member->start_all()) return violated("unrecovered: a survivor does not start");
  if (!add_outsiders(*old, *survivors[0])) return false;

  run_old_cluster(lost, map_at(*survivors[0])->epoch + 30);
  use();
  for (const SimMember* survivor : survivors) {
    const MapPointer map = map_at(*survivor);
    const auto is_back = [&map](MemberNumber member) {
      return map->member(member) != nullptr && !map->is_dead(member);
    };
    if (std::ranges::any_of(wishes.lost, is_back))
      return violated(member_name(survivor->number()) + ": mixed: it has the old cluster's map");
  }
  for (SimMember* member : lost) member->kill_all();
  return true;
}

}  // namespace kv
