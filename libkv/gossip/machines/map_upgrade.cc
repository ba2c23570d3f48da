#include "libkv/gossip/machines/map_upgrade.h"

#include <algorithm>

namespace kv {

namespace {

Release common_release(const ClusterMap& held,
                       const std::map<MemberNumber, MemberLiveness>& members) {
  // A kv-gossip announces its own release until it has heard the other daemons.
  constexpr unsigned kServers =
      1U << static_cast<int>(DaemonKind::node) | 1U << static_cast<int>(DaemonKind::coordinator);
  Release common = held.downgrade != 0 ? held.release : kOwnRelease;
  for (const auto& [member, seen] : members) {
    if (held.is_dead(member)) continue;
    if (seen.release != 0) common = std::min(common, seen.release);
    if ((seen.daemons_up & kServers) != kServers) common = std::min(common, held.release);
  }
  return std::max(common, held.release_needed());
}

/// From then on, that member keeps the release from rising.
bool has_downgraded_member(const ClusterMap& held,
                           const std::map<MemberNumber, MemberLiveness>& members) {
  return held.release < kOwnRelease && std::ranges::any_of(members, [&held](const auto& each) {
           return !held.is_dead(each.first) && is_too_old(each.second.release, kOwnRelease);
         });
}

}  // namespace

std::optional<ClusterMap> upgraded_map(const ClusterMap& held,
                                       const std::map<MemberNumber, MemberLiveness>& members) {
  const Release release = common_release(held, members);
  const bool lacks_transactions = std::ranges::any_of(
      held.keyspaces, [](const Keyspace& each) { return each.old_transaction_flags.has_value(); });
  const bool ends_downgrade = held.downgrade != 0 && has_downgraded_member(held, members);
  if (release == held.release && !lacks_transactions && !ends_downgrade) return std::nullopt;
  ClusterMap next = held;
  ++next.epoch;
  next.release = release;
  if (ends_downgrade) next.downgrade = 0;
  for (Keyspace& keyspace : next.keyspaces) keyspace.old_transaction_flags.reset();
  next.reason = lacks_transactions ? "every cp keyspace has transactions"
                                   : "the cluster's release is " + release_text(release);
  return next;
}

}  // namespace kv
