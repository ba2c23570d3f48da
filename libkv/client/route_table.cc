#include "libkv/client/route_table.h"

#include <algorithm>
#include <utility>

#include "libkv/protocol/messages/transaction_request.h"

namespace kv {

namespace {

constexpr size_t kPositionBytes = 2;

KeyGroups groups_of(const msg::RouteKeyspace& keyspace) {
  return {keyspace.group_separator, keyspace.group_fields};
}

}  // namespace

std::optional<RouteTable> RouteTable::from(msg::RouteRing ring) {
  constexpr unsigned kPartitionBitsMax = 16;
  if (ring.partition_bits > kPartitionBitsMax) return std::nullopt;
  for (size_t i = 1; i < ring.members.size(); ++i)
    if (ring.members[i - 1].number >= ring.members[i].number) return std::nullopt;
  for (const msg::RoutePlacement& placement : ring.placements)
    if (placement.replicas.size() != (kPositionBytes * placement.n) << ring.partition_bits)
      return std::nullopt;
  RouteTable table;
  for (size_t i = 0; i < ring.keyspaces.size(); ++i) {
    const msg::RouteKeyspace& keyspace = ring.keyspaces[i];
    const KeyGroups groups = groups_of(keyspace);
    if (keyspace.placement >= ring.placements.size() || (groups.any() && !groups.check()))
      return std::nullopt;
    table.by_name_.emplace(keyspace.name, i);
  }
  table.ring_ = std::move(ring);
  return table;
}

size_t RouteTable::bytes() const {
  constexpr size_t kEntryBytes = 40;
  size_t bytes = kEntryBytes * (ring_.members.size() + ring_.keyspaces.size());
  for (const msg::RoutePlacement& placement : ring_.placements) bytes += placement.replicas.size();
  return bytes;
}

bool RouteTable::is_linearizable(const std::string& keyspace) const {
  const auto found = by_name_.find(keyspace);
  return found != by_name_.end() && ring_.keyspaces[found->second].is_linearizable;
}

std::optional<Route> RouteTable::route(const ClientMessage& request) const {
  std::optional<Route> route;
  std::visit(
      [&](const auto& message) {
        const auto found = by_name_.find(message.keyspace);
        if (found == by_name_.end()) return;
        const msg::RouteKeyspace& keyspace = ring_.keyspaces[found->second];
        route = Route();
        route->created = keyspace.created;
        describe(keyspace, message, &*route);
      },
      request);
  return route;
}

void RouteTable::find_replicas(const msg::RouteKeyspace& keyspace, BytesView key,
                               Route* route) const {
  const Token token = token_of(keyspace.id, groups_of(keyspace).group_of(key));
  find_replicas(keyspace, partition_of(token, ring_.partition_bits), route);
}

void RouteTable::find_replicas(const msg::RouteKeyspace& keyspace, size_t partition,
                               Route* route) const {
  const msg::RoutePlacement& placement = ring_.placements[keyspace.placement];
  route->affinity = partition;
  for (size_t slot = 0; slot < placement.n; ++slot) {
    const char* bytes = &placement.replicas[kPositionBytes * (partition * placement.n + slot)];
    const auto position =
        static_cast<uint16_t>(static_cast<uint8_t>(bytes[0]) | static_cast<uint8_t>(bytes[1]) << 8);
    if (position < ring_.members.size()) route->replicas.push_back(position);
  }
}

void RouteTable::describe(const msg::RouteKeyspace& keyspace, const msg::ClientPut& put,
                          Route* route) const {
  if (keyspace.is_linearizable) {
    route->kind = keyspace.writes_anywhere ? Route::Kind::cp_put : Route::Kind::leader;
  } else {
    const bool is_free = keyspace.writes_anywhere && keyspace.quorums_overlap && put.w == 0;
    route->kind = is_free ? Route::Kind::ap_put : Route::Kind::stable;
  }
  find_replicas(keyspace, put.key.view(), route);
}

/// If the quorums need not overlap, a get takes the way of the key's puts, so that it does not
/// overtake their copies.
void RouteTable::describe(const msg::RouteKeyspace& keyspace, const msg::ClientGet& get,
                          Route* route) const {
  route->kind = keyspace.quorums_overlap && get.r == 0 ? Route::Kind::any : Route::Kind::stable;
  find_replicas(keyspace, get.key.view(), route);
}

void RouteTable::describe(const msg::RouteKeyspace& keyspace, const msg::ClientScan& scan,
                          Route* route) const {
  if (scan.watch.watcher != 0) {
    route->kind = Route::Kind::stable;
    route->affinity = scan.watch.watcher;
  } else if (const auto group = groups_of(keyspace).group_of_range(scan.from, scan.to)) {
    find_replicas(keyspace, *group, route);
  } else {
    route->is_page = true;
    if (scan.span.size() == 1 && scan.span.first >> ring_.partition_bits == 0)
      find_replicas(keyspace, scan.span.first, route);
  }
}

/// Most rounds of a transaction are those of its primary, the smallest key that it writes.
void RouteTable::describe(const msg::RouteKeyspace& keyspace, const msg::ClientTxn& txn,
                          Route* route) const {
  if (txn.keys.empty()) return;
  const auto primary = std::ranges::min_element(
      txn.keys, {}, [](const msg::TxnKey& key) { return std::pair(!writes(key), key.key.view()); });
  route->kind = Route::Kind::leader;
  find_replicas(keyspace, primary->key.view(), route);
}

}  // namespace kv
