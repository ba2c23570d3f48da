#include "tests/sim/operator_chores.h"

#include <algorithm>
#include <array>
#include <utility>

#include "libkv/ring/map_change.h"

namespace kv {

namespace {

bool is_restricted(const Keyspace& keyspace) {
  return keyspace.is_read_only || keyspace.bytes_max != 0;
}

}  // namespace

OperatorChores::OperatorChores(SimCluster& cluster, std::string favoured, uint64_t seed)
    : cluster_(cluster), favoured_(std::move(favoured)), random_(seed), asker_(cluster.network()) {
  cluster_.history().allow_denials();
  do_chore();
}

const SimMember& OperatorChores::any_member() {
  return *cluster_.members().at(random_.below(cluster_.members().size()));
}

void OperatorChores::do_chore() {
  if (is_finished_) return;
  random_.chance(0.5) ? ask_for_work() : toggle_restriction();
  cluster_.scheduler().after(1ms * static_cast<int>(1 + random_.below(500)),
                             [this] { do_chore(); });
}

void OperatorChores::ask_for_work() {
  constexpr std::array<std::pair<DaemonKind, const char*>, 4> kVerbs = {
      {{DaemonKind::repair, "purge"},
       {DaemonKind::repair, "repair"},
       {DaemonKind::node, "compact"},
       {DaemonKind::node, "verify"}}};
  const auto& [daemon, verb] = kVerbs.at(random_.below(kVerbs.size()));
  const SimMember& member = any_member();
  cluster_.trace().info("chore", {{"verb", verb}, {"member", member.number()}});
  asker_.send(member.info().endpoint(daemon),
              msg::Ask{1, 5s, verb, Report::object().set("begin", true)});
}

void OperatorChores::toggle_restriction() {
  const MapPointer map = cluster_.newest_map();
  if (map == nullptr) return;
  const Keyspace& any = map->keyspaces.at(random_.below(map->keyspaces.size()));
  const Keyspace& keyspace = random_.chance(0.5) ? *map->keyspace(favoured_) : any;
  if (is_restricted(keyspace)) return lift(keyspace.name);
  KeyspaceChange change{.is_read_only = true};
  if (random_.chance(0.75)) change = {.bytes_max = uint64_t{64} << random_.below(8)};
  cluster_.propose(any_member(), with_changed_keyspace(*map, keyspace.name, change).value());
}

/// The proposal may fail. REQUIRES: a kv-gossip has a map.
void OperatorChores::lift(const std::string& keyspace) {
  const KeyspaceChange change{.is_read_only = false, .bytes_max = 0};
  cluster_.propose(any_member(),
                   with_changed_keyspace(*cluster_.newest_map(), keyspace, change).value());
}

void OperatorChores::finish() {
  is_finished_ = true;
  // An earlier proposal may still be agreed, until another map has taken its epoch.
  const Epoch last = cluster_.newest_map_sent()->epoch + 1;
  for (int tries = 0; tries < 300; ++tries, cluster_.run_for(200ms)) {
    const MapPointer map = cluster_.newest_map();
    if (map == nullptr) continue;
    const auto restricted = std::ranges::find_if(map->keyspaces, is_restricted);
    if (restricted == map->keyspaces.end() && map->epoch > last) return;
    lift(restricted != map->keyspaces.end() ? restricted->name : favoured_);
  }
  cluster_.history().violation("the restrictions of a keyspace cannot be lifted");
}

}  // namespace kv
