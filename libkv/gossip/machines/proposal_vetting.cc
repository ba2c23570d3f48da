#include "libkv/gossip/machines/proposal_vetting.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/ring/map_change.h"

namespace kv {

namespace {

void replace_map(msg::Propose& asked, ClusterMap map) {
  asked.map = std::make_shared<const ClusterMap>(std::move(map));
}

Status restore_skipped_fields(const ClusterMap& held, msg::Propose& asked) {
  const auto lacks = [&](Capabilities bit) { return (asked.capabilities & bit) == 0; };
  if (lacks(kKnowsSizeLimits)) replace_map(asked, with_skipped_limits(held, *asked.map));
  if (lacks(kKnowsKeyspaceGuards)) replace_map(asked, with_skipped_guards(held, *asked.map));
  if (lacks(kKnowsLargeTransactions))
    replace_map(asked, with_held_transaction_sizes(held, *asked.map));
  if (lacks(kRaisesInSteps) && !KV_PLANTED(take_maps_as_they_come)) {
    KV_ASSIGN(ClusterMap whole, with_skipped_fields(held, *asked.map));
    replace_map(asked, std::move(whole));
    asked.capabilities = kOwnCapabilities;
  }
  return check_keyspace_guards(held, *asked.map);
}

}  // namespace

auto ProposalVetting::vet(const ClusterMap& held, msg::Propose& asked, Duration waited,
                          bool can_wait, Instant now) -> Verdict {
  // A newer map, or the version of a member that has just started, comes within a few heartbeats.
  constexpr Duration kLongestWait = 1500ms, kNodeStartWait = 30s;
  const auto may_wait = [&](Duration longest) {
    return can_wait && waited < std::min(longest, asked.time_left / 2);
  };
  if (asked.map->epoch > held.epoch + 1) {
    if (may_wait(kLongestWait)) return {.waits = true};
    return {Answer::unavailable, "epoch " + std::to_string(held.epoch) + " is the one held"};
  }
  // The proposer reports whether it was decided, or another one.
  if (asked.map->epoch <= held.epoch) return {};
  if (const Status restored = restore_skipped_fields(held, asked); !restored)
    return {Answer::invalid, restored.error().what};
  const auto revoke_keys = [&](bool remembers) {
    if (asked.map->clients != held.clients || asked.map->revoked_keys != held.revoked_keys)
      replace_map(asked, with_revoked_keys(held, *asked.map, remembers));
  };
  revoke_keys(true);
  auto objection = capabilities_.objection(held, *asked.map);
  if (objection) {
    // A member that was upgraded counts as old until its kv-node has opened its data. A key that is
    // being revoked must not stay valid for so long.
    const bool is_starting =
        runs_without_node(objection->member) && asked.map->clients == held.clients;
    const Duration longest = is_starting ? kNodeStartWait : kLongestWait;
    if (note_objection(now) < longest && may_wait(longest)) return {.waits = true};
    // Beside an older member, a change is made in the way of its version.
    revoke_keys(false);
    if (capabilities_.objection(held, *asked.map))
      replace_map(asked, with_held_transaction_sizes(held, *asked.map));
    objection = capabilities_.objection(held, *asked.map);
  }
  if (objection && !objection->change.empty() && runs_without_node(objection->member))
    return {Answer::invalid,
            "member " + std::to_string(objection->member) +
                "'s kv-node is not up, and last ran an older version, which would misread " +
                objection->change +
                ": start it in this version, and give a longer --timeout if it is starting"};
  if (objection) return {Answer::invalid, objection->text};
  asked.time_left = std::max<Duration>(asked.time_left - waited, 1ms);
  return {};
}

/// Returns how long proposals have been meeting an old member while nobody started or stopped. One
/// that is made again after a conflict must not wait from the beginning, or it might never pass.
Duration ProposalVetting::note_objection(Instant now) {
  if (now - objections_.latest > 500ms ||
      objections_.liveness_version != detector_.liveness_version())
    objections_ = {detector_.liveness_version(), now};
  objections_.latest = now;
  return now - objections_.first;
}

bool ProposalVetting::runs_without_node(MemberNumber member) const {
  const auto liveness = detector_.liveness();
  const auto seen = liveness.find(member);
  return seen != liveness.end() && seen->second.liveness == Liveness::alive &&
         !seen->second.is_up(DaemonKind::node);
}

}  // namespace kv
