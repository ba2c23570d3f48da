#include "libkv/ring/shortage.h"

#include <algorithm>

#include "libkv/ring/map_change.h"
#include "libkv/ring/map_limits.h"
#include "libkv/ring/member_checks.h"
#include "libkv/ring/raise_copies.h"

namespace kv {

namespace {

size_t hosts_missing(const Placement& placement, const std::vector<MemberInfo>& owners) {
  size_t hosts = 0;
  for (const Shortage& shortage : shortages(placement, owners)) hosts += shortage.hosts;
  return hosts;
}

}  // namespace

size_t count_hosts(const std::vector<MemberInfo>& owners, const std::string* dc) {
  std::set<std::pair<std::string, std::string>> named;
  size_t unnamed = 0;
  for (const MemberInfo& owner : owners) {
    if (owner.weight == 0 || (dc != nullptr && owner.labels.dc != *dc)) continue;
    if (owner.labels.host.empty()) ++unnamed;
    if (!owner.labels.host.empty()) named.emplace(owner.labels.dc, owner.labels.host);
  }
  return named.size() + unnamed;
}

std::vector<Shortage> shortages(const Placement& placement, const std::vector<MemberInfo>& owners) {
  std::vector<Shortage> found;
  for (const DataCentreCount& count : placement.counts) {
    const size_t hosts = count_hosts(owners, &count.dc);
    if (hosts < count.copies) found.push_back({count.dc, count.copies - hosts});
  }
  const size_t hosts = count_hosts(owners, nullptr);
  if (placement.counts.empty() && hosts < placement.n) found.push_back({"", placement.n - hosts});
  return found;
}

std::string shortage_text(const ClusterMap& map, const Placement& placement) {
  const std::string names = keyspaces_in(map, {{placement.id, 0}});
  const std::string subject =
      std::ranges::count(map.keyspaces, placement.id, &Keyspace::placement) > 1
          ? "keyspaces " + names + " need "
          : "keyspace " + names + " needs ";
  std::string text;
  for (const Shortage& shortage : shortages(final_placement(placement), map.active_members())) {
    text += text.empty() ? subject : " and ";
    text += std::to_string(shortage.hosts) + (shortage.hosts == 1 ? " more host" : " more hosts");
    if (!shortage.dc.empty()) text += " in " + shortage.dc;
  }
  return text;
}

Result<PlacementPlan> compute_table_with_the_dead(const ClusterMap& map, const Placement& placement,
                                                  std::vector<MemberInfo> owners) {
  size_t missing = hosts_missing(placement, owners);
  for (const MemberInfo& member : map.members) {
    if (missing == 0 || member.state != MemberState::dead) continue;
    owners.push_back(member);
    const size_t with_it = hosts_missing(placement, owners);
    if (with_it == missing) owners.pop_back();
    missing = with_it;
  }
  KV_ASSIGN(PlacementPlan plan, compute_table(placement, map.partition_bits, owners,
                                              placement.table, limits::fallbacks_default));
  for (PartitionRow& row : plan.table)
    std::erase_if(row.fallbacks, [&map](MemberNumber member) { return map.is_dead(member); });
  return plan;
}

Status check_no_shorter(const ClusterMap& map, const ClusterMap& next) {
  const std::vector<MemberInfo> before = map.active_members(), after = next.active_members();
  for (const Placement& present : next.placements) {
    if (!is_used(next, present)) continue;
    const Placement placement = final_placement(present);
    const size_t missing = hosts_missing(placement, after);
    if (missing > 0 && missing <= hosts_missing(placement, before)) continue;
    if (missing > 0)
      return fail(ErrorKind::invalid,
                  "after this change, " + shortage_text(next, present) +
                      ": first add members, or lower the replicas with kv-keyspace alter");
    KV_TRY(compute_table(placement, next.partition_bits, after, placement.table,
                         limits::fallbacks_default));
  }
  return {};
}

}  // namespace kv
