#include "libkv/client/load_spread.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace kv {

namespace {

/// The step of a member with the mean weight.
constexpr uint32_t kStepRequests = 256;
/// The counts are halved when the targets have had so many steps each.
constexpr size_t kStepsRemembered = 32;
/// A replica that is closer to the next one by one member may be ahead by so many steps.
constexpr size_t kStepsPerDistance = 3;

}  // namespace

void LoadSpread::set_members(const std::vector<msg::RouteMember>& members) {
  set_targets({});
  if (members.size() != members_.size()) members_.assign(members.size(), {});
  uint64_t total = 0;
  for (const msg::RouteMember& member : members) total += member.weight;
  for (size_t i = 0; i < members.size(); ++i) {
    const uint64_t step =
        kStepRequests * members.size() * members[i].weight / std::max<uint64_t>(total, 1);
    members_[i].step = std::max<uint32_t>(static_cast<uint32_t>(step), 1);
  }
}

void LoadSpread::set_targets(std::vector<Target> targets) {
  // A member that comes back must not get all reads until it has caught up with the others.
  size_t fewest = targets_.empty() ? 0 : SIZE_MAX;
  for (const Target& target : targets_) fewest = std::min(fewest, steps_of(target.member));
  for (const Target& target : targets) {
    Member& member = members_[target.member];
    member.requests = std::max(member.requests, static_cast<uint32_t>(fewest * member.step));
  }
  for (const Target& target : targets_) members_[target.member].target.reset();
  targets_ = std::move(targets);
  for (size_t i = 0; i < targets_.size(); ++i) members_[targets_[i].member].target = i;
}

std::optional<size_t> LoadSpread::choose(const Route& route) {
  const Target* target = best_replica(route);
  if (target == nullptr) target = best_other(route);
  if (target == nullptr) return std::nullopt;
  count(target->member, route.is_page ? kStepRequests : 1);
  return target->member;
}

void LoadSpread::on_reply(size_t member, size_t bytes) {
  constexpr size_t kBytesPerRequest = 1024;
  count(member, static_cast<uint32_t>(std::min<size_t>(bytes / kBytesPerRequest, kStepRequests)));
}

const LoadSpread::Target* LoadSpread::best_replica(const Route& route) const {
  const Target* best = nullptr;
  std::tuple<bool, size_t, size_t> best_rank;
  for (const size_t member : route.replicas) {
    const std::optional<size_t> position = members_[member].target;
    if (!position || targets_[*position].epoch < route.created) continue;
    const Target& target = targets_[*position];
    if (route.kind == Route::Kind::leader) return &target;
    std::tuple<bool, size_t, size_t> rank{!target.is_on_own_host, 0, 0};
    if (route.kind == Route::Kind::any) {
      const size_t cost = steps_of(member) + kStepsPerDistance * distance_to_next(member, route);
      rank = {!target.is_on_own_host, cost, *position};
    }
    if (best != nullptr && rank >= best_rank) continue;
    best = &target;
    best_rank = rank;
  }
  return best;
}

const LoadSpread::Target* LoadSpread::best_other(const Route& route) const {
  const bool is_free = route.kind == Route::Kind::any;
  const auto rank = [&](const Target& target) {
    return std::pair(!target.is_on_own_host, is_free ? steps_of(target.member) : 0);
  };
  const Target* best = nullptr;
  for (size_t i = 0; i < targets_.size(); ++i) {
    const Target& target = targets_[(is_free ? i : i + route.affinity) % targets_.size()];
    if (target.epoch >= route.created && (best == nullptr || rank(target) < rank(*best)))
      best = &target;
  }
  return best;
}

/// In a large cluster, the distances must not outweigh the counts.
size_t LoadSpread::distance_to_next(size_t member, const Route& route) const {
  size_t distance = 4;
  for (const size_t other : route.replicas) {
    if (other != member)
      distance = std::min(distance, (other > member ? other : other + members_.size()) - member);
  }
  return distance;
}

void LoadSpread::count(size_t member, uint32_t requests) {
  members_[member].requests += requests;
  counted_ += requests;
  if (counted_ < kStepsRemembered * kStepRequests * targets_.size()) return;
  counted_ = 0;
  for (Member& each : members_) each.requests /= 2;
}

}  // namespace kv
