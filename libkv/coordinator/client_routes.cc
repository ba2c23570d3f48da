#include "libkv/coordinator/client_routes.h"

#include <algorithm>
#include <map>

#include "libkv/base/contains.h"
#include "libkv/ring/slot_members.h"

namespace kv {

namespace {

bool is_active_in(const MemberInfo& member, const std::string& dc) {
  return member.state == MemberState::active && member.labels.dc == dc;
}

msg::RoutePlacement routes_of(const Placement& placement,
                              const std::vector<msg::RouteMember>& members) {
  msg::RoutePlacement routes{placement.n, {}};
  for (const PartitionRow& row : placement.table) {
    for (const Slot& slot : row.slots) {
      const MemberNumber reader = reader_of(slot);
      const auto found = std::ranges::lower_bound(members, reader, {}, &msg::RouteMember::number);
      const bool is_listed = found != members.end() && found->number == reader;
      const auto position = is_listed ? found - members.begin() : msg::RoutePlacement::kUnlisted;
      routes.replicas.push_back(static_cast<char>(position & 0xff));
      routes.replicas.push_back(static_cast<char>(position >> 8));
    }
  }
  return routes;
}

/// A client stays in one data centre, so its local quorums meet each other.
bool quorums_overlap(const Keyspace& keyspace, const Placement& placement) {
  if (keyspace.kind == KeyspaceKind::cp) return true;
  if (keyspace.r_quorum || keyspace.w_quorum) return keyspace.r_quorum && keyspace.w_quorum;
  return keyspace.r + keyspace.w > placement.n;
}

}  // namespace

msg::RouteRing ring_for_client(const ClusterMap& map, const std::string& dc,
                               const ClientAccess* access) {
  msg::RouteRing ring;
  ring.partition_bits = map.partition_bits;
  for (const MemberInfo& member : map.members)
    if (is_active_in(member, dc))
      ring.members.push_back(
          {member.number, member.endpoint(DaemonKind::coordinator), member.weight});
  const bool is_limited = access != nullptr && !access->keyspaces.empty();
  std::map<PlacementId, uint16_t> positions;
  for (const Keyspace& keyspace : map.keyspaces) {
    if (is_limited && !contains(access->keyspaces, keyspace.name)) continue;
    const Placement& placement = *map.placement(keyspace.placement);
    const auto [position, is_new] =
        positions.emplace(placement.id, static_cast<uint16_t>(positions.size()));
    if (is_new) ring.placements.push_back(routes_of(placement, ring.members));
    ring.keyspaces.push_back({keyspace.name, keyspace.id, keyspace.created, position->second,
                              keyspace.kind == KeyspaceKind::cp,
                              quorums_overlap(keyspace, placement), keyspace.groups.separator,
                              keyspace.groups.fields, !keyspace.last_write_wins});
  }
  return ring;
}

bool lacks_nearby_nodes(const ClusterMap& map, const MemberInfo& self, const Routing& routing,
                        Instant now) {
  size_t live = 0;
  size_t missing = 0;
  for (const MemberInfo& member : map.members) {
    if (!is_active_in(member, self.labels.dc)) continue;
    const bool is_lossy = routing.stalls_of(member.number).losses > 1;
    ++(routing.candidate(member.number, now).live && !is_lossy ? live : missing);
  }
  return missing >= live || !routing.candidate(self.number, now).live;
}

MemberNumber sole_suspect(const View& view, const MemberInfo& self, const Routing& routing) {
  // Gossip loses such a member now and then, but one that is down must not hide one that is up.
  std::vector<MemberNumber> up;
  std::vector<MemberNumber> down;
  for (const MemberInfo& member : view.map->members)
    if (routing.has_bad_link(member.number) && is_active_in(member, self.labels.dc))
      (view.is_up(member.number, DaemonKind::node) ? up : down).push_back(member.number);
  const std::vector<MemberNumber>& suspects = up.empty() ? down : up;
  return suspects.size() == 1 ? suspects[0] : 0;
}

}  // namespace kv
