#include "libkv/ring/map_change.h"

#include <algorithm>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/base/utf8.h"
#include "libkv/model/ttl.h"
#include "libkv/ring/lower_copies.h"
#include "libkv/ring/map_limits.h"
#include "libkv/ring/placement_table.h"
#include "libkv/ring/quorum_change.h"
#include "libkv/ring/raise_copies.h"
#include "libkv/ring/shortage.h"
#include "libkv/ring/slot_members.h"

namespace kv {

namespace {

std::unexpected<Error> refusal(std::string what) {
  return fail(ErrorKind::invalid, std::move(what));
}

/// Zero: values do not expire.
Status check_ttl(Duration ttl) {
  if (ttl < Duration::zero()) return refusal("a time to live cannot be negative");
  if (ttl > kTtlMax)
    return refusal("a time to live is at most " + std::to_string(kTtlMax / 24h) + " days");
  return {};
}

ClusterMap successor_of(const ClusterMap& map, std::string reason) {
  ClusterMap next = map;
  next.epoch = map.epoch + 1;
  next.reason = std::move(reason);
  return next;
}

/// Returns a text such as `write only in carts sessions`, for the reason of a map.
std::string rights_of(const ClientAccess& client) {
  std::string text =
      std::string(to_string(client.role)) + (client.keyspaces.empty() ? "" : " only in");
  for (const std::string& keyspace : client.keyspaces) text += " " + keyspace;
  return text.substr(0, limits::reason_bytes_max / 2);
}

/// Takes the endpoints away from a dead member that has one of them, and refuses them otherwise.
Status claim_endpoints(const MemberInfo& info, ClusterMap* map) {
  for (MemberInfo& member : map->members) {
    if (member.number == info.number) continue;
    for (const std::string& endpoint : info.endpoints) {
      if (endpoint.empty() || std::ranges::count(member.endpoints, endpoint) == 0) continue;
      if (member.state != MemberState::dead)
        return refusal("member " + std::to_string(info.number) + " has an endpoint of member " +
                       std::to_string(member.number) + ": " + endpoint);
      std::ranges::fill(member.endpoints, "");
    }
  }
  return {};
}

/// Returns the placement of that N and those counts, which is made on first use. Keyspaces share it
/// only if their N is to rise together or not at all.
Result<PlacementId> placement_of(uint8_t n, const std::vector<DataCentreCount>& counts,
                                 NOrigin origin, ClusterMap* map,
                                 std::vector<std::string>* warnings) {
  if (n >= kDefaultN || map->release < 8) origin = NOrigin::unknown;
  PlacementId id = 1;
  for (Placement& placement : map->placements) {
    id = std::max<PlacementId>(id, static_cast<PlacementId>(placement.id + 1));
    if (placement.n != n || placement.counts != counts || placement.target_n != 0) continue;
    if (!is_used(*map, placement)) placement.n_origin = origin;
    if (n >= kDefaultN || placement.n_origin == origin) return placement.id;
  }
  Placement placement;
  placement.id = id;
  placement.n = n;
  placement.counts = counts;
  placement.n_origin = origin;
  KV_ASSIGN(PlacementPlan plan, compute_table(placement, map->partition_bits, map->active_members(),
                                              {}, limits::fallbacks_default));
  placement.table = std::move(plan.table);
  for (PartitionRow& row : placement.table) row.changed = map->epoch;
  std::move(plan.warnings.begin(), plan.warnings.end(), std::back_inserter(*warnings));
  map->placements.push_back(std::move(placement));
  return id;
}

Status check_name(const ClusterMap& map, const std::string& name) {
  if (!is_keyspace_name(name))
    return refusal(
        "a keyspace's name has 1 to 64 of A-Z a-z 0-9 _ . - and does not begin with . or -");
  if (map.keyspace(name) != nullptr) return refusal("there is a keyspace " + name + " already");
  if (map.keyspaces.size() >= limits::keyspaces_max)
    return refusal("there are " + std::to_string(map.keyspaces.size()) +
                   " keyspaces, which is the limit");
  return {};
}

Result<MemberInfo*> find_member(ClusterMap* map, MemberNumber number) {
  for (MemberInfo& member : map->members)
    if (member.number == number) return &member;
  return refusal("there is no member " + std::to_string(number));
}

PartitionRow& row_of(ClusterMap* map, const PartitionKey& key) {
  const auto placement =
      std::find_if(map->placements.begin(), map->placements.end(),
                   [&key](const Placement& each) { return each.id == key.placement; });
  return placement->table[key.partition];
}

Status check_copies(const KeyspaceChange& change, uint64_t n, const Placement& placement) {
  if (change.n.value_or(n) != n)
    return refusal("the placement adds up to " + std::to_string(n) +
                   ", not to N=" + std::to_string(*change.n) + ": leave out --n");
  if (n < 1 || n > limits::copies_max)
    return refusal("N must be between 1 and " + std::to_string(limits::copies_max));
  if (n != placement.final_n() && !change.sets_counts() &&
      !final_placement(placement).counts.empty())
    return refusal(
        "the keyspace's replicas are counted by data centre: change them with --placement");
  return {};
}

/// Changes the counts at the present N. The replicas then move as after a change of members.
Status change_counts(PlacementId id, const std::vector<DataCentreCount>& counts, ClusterMap* map) {
  Placement& placement = *std::ranges::find(map->placements, id, &Placement::id);
  placement.counts = counts;
  KV_TRY(compute_table(placement, map->partition_bits, map->active_members(), placement.table,
                       limits::fallbacks_default));
  return {};
}

void renew_rows_of(MemberNumber member, ClusterMap* map) {
  for (Placement& placement : map->placements)
    for (PartitionRow& row : placement.table)
      if (contains(holders_of(row.slots), member) || contains(row.fallbacks, member))
        row.changed = map->epoch;
}

std::string name_of(MemberNumber member) {
  return "member " + std::to_string(member);
}

/// An id that no keyspace has, and no dropped one had: each change has an epoch of its own.
KeyspaceId new_keyspace_id(const ClusterMap& map) {
  KeyspaceId id = std::max<KeyspaceId>(1, static_cast<KeyspaceId>(map.epoch));
  for (const Keyspace& other : map.keyspaces) id = std::max(id, other.id + 1);
  for (const KeyspaceId gone : map.dropped) id = std::max(id, gone + 1);
  return id;
}

/// A placement outlives its keyspaces, and must not keep members from going. Where too few stay for
/// an unused one, it keeps a single slot of each row.
void narrow_unused_placements(ClusterMap* map) {
  for (Placement& placement : map->placements) {
    if (is_used(*map, placement)) continue;
    placement.target_n = 0;
    placement.target_counts.clear();
    for (PartitionRow& row : placement.table) {
      const auto dropping = std::ranges::find_if(row.slots, &Slot::is_dropping);
      if (dropping == row.slots.end()) continue;
      dropping->stage = SlotStage::stable;
      row.changed = map->epoch;
    }
    if (compute_table(placement, map->partition_bits, map->active_members(), placement.table,
                      limits::fallbacks_default))
      continue;
    placement.n = 1;
    placement.counts.clear();
    placement.grows = false;
    for (PartitionRow& row : placement.table) {
      row.slots.resize(1);
      row.changed = map->epoch;
    }
  }
}

/// A loss is recorded as a set of keyspaces and a set of partitions, and ends with either.
void forget_ended_losses(ClusterMap* map) {
  for (Keyspace& keyspace : map->keyspaces)
    keyspace.has_loss &= !map->placement(keyspace.placement)->losses.empty();
  for (Placement& placement : map->placements)
    if (std::ranges::none_of(map->keyspaces, [&placement](const Keyspace& keyspace) {
          return keyspace.has_loss && keyspace.placement == placement.id;
        }))
      placement.losses.clear();
}

void drop_data(KeyspaceId id, ClusterMap* map) {
  map->dropped.push_back(id);
  if (map->dropped.size() > limits::dropped_keyspaces_max) map->dropped.erase(map->dropped.begin());
}

}  // namespace

Status add_keyspace(const WantedKeyspace& wanted, ClusterMap* map,
                    std::vector<std::string>* warnings) {
  KV_TRY(check_name(*map, wanted.name));
  const auto active = std::count_if(map->members.begin(), map->members.end(),
                                    [](const auto& m) { return m.state == MemberState::active; });
  uint64_t counted = 0;
  for (const DataCentreCount& count : wanted.counts) counted += count.copies;
  if (!wanted.counts.empty() && wanted.n.value_or(counted) != counted)
    return refusal("the placement adds up to " + std::to_string(counted) +
                   ", not to N=" + std::to_string(*wanted.n) + ": leave out --n");
  const uint64_t usual = std::min<uint64_t>(kDefaultN, static_cast<uint64_t>(active));
  const uint64_t n = wanted.n.value_or(wanted.counts.empty() ? usual : counted);
  if (n < 1 || n > limits::copies_max)
    return refusal("N must be between 1 and " + std::to_string(limits::copies_max));
  if (wanted.kind == KeyspaceKind::cp &&
      (wanted.r || wanted.w || wanted.strict || wanted.last_write_wins))
    return refusal(
        "--r, --w, --strict and --lww cannot be set in a cp keyspace: its requests always need a "
        "majority");
  if (wanted.needs_transactions && wanted.kind != KeyspaceKind::cp)
    return refusal("transactions need a linearizable keyspace: add --kind cp");
  KV_TRY(check_ttl(wanted.ttl));
  KV_TRY(wanted.groups.check());
  if (!is_utf8(wanted.groups.separator))
    return refusal("the separator of key groups must be UTF-8");
  Keyspace keyspace;
  keyspace.groups = wanted.groups;
  KV_ASSIGN(const QuorumSetting r, quorum_setting('R', wanted.r.value_or(n / 2 + 1), n));
  KV_ASSIGN(const QuorumSetting w, quorum_setting('W', wanted.w.value_or(n / 2 + 1), n));
  keyspace.r = r.number;
  keyspace.r_quorum = r.by_dc;
  keyspace.w = w.number;
  keyspace.w_quorum = w.by_dc;
  keyspace.id = new_keyspace_id(*map);
  keyspace.name = wanted.name;
  keyspace.kind = wanted.kind;
  const NOrigin origin = wanted.n_origin.value_or(
      wanted.n || !wanted.counts.empty() ? NOrigin::chosen : NOrigin::automatic);
  KV_ASSIGN(keyspace.placement,
            placement_of(static_cast<uint8_t>(n), wanted.counts, origin, map, warnings));
  keyspace.strict = wanted.strict;
  keyspace.last_write_wins = wanted.last_write_wins;
  keyspace.ttl = wanted.ttl;
  keyspace.bytes_max = wanted.bytes_max;
  keyspace.created = map->epoch;
  map->keyspaces.push_back(std::move(keyspace));
  return {};
}

Result<ClusterMap> with_keyspace(const ClusterMap& map, const WantedKeyspace& wanted) {
  ClusterMap next = successor_of(map, "keyspace " + wanted.name + " created");
  std::vector<std::string> warnings;
  KV_TRY(add_keyspace(wanted, &next, &warnings));
  KV_TRY(check(next));
  return next;
}

uint64_t KeyspaceChange::copies(uint64_t present) const {
  uint64_t sum = 0;
  for (const DataCentreCount& count : counts) sum += count.copies;
  return counts.empty() ? n.value_or(present) : sum;
}

Status change_n(PlacementId id, uint8_t n, const std::vector<DataCentreCount>& counts,
                ClusterMap* map) {
  const Placement& placement = *map->placement(id);
  if (n == placement.n && placement.target_n == 0) return change_counts(id, counts, map);
  for (Keyspace& keyspace : map->keyspaces)
    if (keyspace.placement == id && n != placement.final_n()) follow_n(placement, n, &keyspace);
  return n < placement.n ? begin_lowering(id, n, counts, map) : begin_raise(id, n, map, counts);
}

Result<ClusterMap> with_changed_keyspace(const ClusterMap& map, const std::string& name,
                                         const KeyspaceChange& change) {
  ClusterMap next = successor_of(map, "keyspace " + name + " changed");
  const auto keyspace = std::find_if(next.keyspaces.begin(), next.keyspaces.end(),
                                     [&name](const Keyspace& each) { return each.name == name; });
  if (keyspace == next.keyspaces.end()) return refusal("there is no keyspace " + name);
  if (keyspace->kind == KeyspaceKind::cp && (change.r || change.w || change.strict))
    return refusal("keyspace " + name +
                   " is cp, so R, W and strict cannot be set: its requests always need a majority");
  Placement& placement = *std::ranges::find(next.placements, keyspace->placement, &Placement::id);
  const uint64_t n = change.copies(placement.final_n());
  KV_TRY(check_copies(change, n, placement));
  if (n != placement.final_n() || change.sets_counts())
    KV_TRY(change_n(placement.id, static_cast<uint8_t>(n), change.counts, &next));
  if (change.n || !change.counts.empty())
    placement.n_origin = n < kDefaultN && map.release >= 8 ? NOrigin::chosen : NOrigin::unknown;
  if (change.r || change.w || change.strict) {
    KV_ASSIGN(const QuorumSetting r,
              change.r ? quorum_setting('R', *change.r, n) : keyspace->wanted_r());
    KV_ASSIGN(const QuorumSetting w,
              change.w ? quorum_setting('W', *change.w, n) : keyspace->wanted_w());
    change_quorums(r, w, change.strict.value_or(keyspace->strict), &*keyspace, &next);
  }
  keep_gets_fresh(map, &next);
  if (change.ttl) KV_TRY(check_ttl(*change.ttl));
  keyspace->ttl = change.ttl.value_or(keyspace->ttl);
  keyspace->bytes_max = change.bytes_max.value_or(keyspace->bytes_max);
  keyspace->is_read_only = change.is_read_only.value_or(keyspace->is_read_only);
  keyspace->is_protected = change.is_protected.value_or(keyspace->is_protected);
  if (change.needs_transactions && keyspace->kind != KeyspaceKind::cp)
    return refusal("keyspace " + name + " is ap, and transactions need one made with --kind cp");
  keyspace->old_transaction_flags.reset();
  KV_TRY(check(next));
  return next;
}

Result<ClusterMap> without_keyspace(const ClusterMap& map, const std::string& name) {
  const Keyspace* keyspace = map.keyspace(name);
  if (keyspace == nullptr) return refusal("there is no keyspace " + name);
  ClusterMap next = successor_of(map, "keyspace " + name + " dropped");
  // A later one of that name is not theirs. And without any, a client might use all.
  for (ClientAccess& client : next.clients) {
    if (std::erase(client.keyspaces, name) > 0 && client.keyspaces.empty())
      return refusal("client " + client.name + " may use keyspace " + name +
                     " alone: first kv-access remove " + client.name);
  }
  drop_data(keyspace->id, &next);
  std::erase_if(next.keyspaces, [&name](const Keyspace& each) { return each.name == name; });
  forget_ended_losses(&next);
  narrow_unused_placements(&next);
  return next;
}

Result<ClusterMap> with_emptied_keyspace(const ClusterMap& map, const std::string& name) {
  ClusterMap next = successor_of(map, "keyspace " + name + " emptied");
  const auto keyspace = std::find_if(next.keyspaces.begin(), next.keyspaces.end(),
                                     [&name](const Keyspace& each) { return each.name == name; });
  if (keyspace == next.keyspaces.end()) return refusal("there is no keyspace " + name);
  drop_data(keyspace->id, &next);
  keyspace->id = new_keyspace_id(next);
  keyspace->created = next.epoch;
  keyspace->has_loss = false;
  forget_ended_losses(&next);
  KV_TRY(check(next));
  return next;
}

Result<ClusterMap> with_member(const ClusterMap& map, const MemberInfo& newcomer) {
  const std::string name = name_of(newcomer.number);
  if (map.is_dead(newcomer.number))
    return refusal(name +
                   " was declared dead, and is still listed: give the new one another number");
  if (newcomer.number == 0 || map.member(newcomer.number) != nullptr)
    return refusal("there is a " + name + " already");
  ClusterMap next = successor_of(map, name + " joins");
  KV_TRY(claim_endpoints(newcomer, &next));
  const auto after = std::find_if(next.members.begin(), next.members.end(),
                                  [&](const auto& m) { return m.number > newcomer.number; });
  next.members.insert(after, newcomer);
  KV_TRY(check(next));
  return next;
}

Result<ClusterMap> with_state(const ClusterMap& map, MemberNumber member, MemberState state) {
  const char* what = state == MemberState::leaving   ? " leaves"
                     : state == MemberState::dead    ? " is dead"
                     : state == MemberState::standby ? " stands by"
                                                     : " takes its share";
  ClusterMap next = successor_of(map, name_of(member) + what);
  KV_ASSIGN(MemberInfo * info, find_member(&next, member));
  // Its copies have missed purges: deleted values would return with it.
  if (info->state == MemberState::dead && !KV_PLANTED(revive_the_dead))
    return refusal(name_of(member) + " was declared dead");
  info->state = state;
  if (state == MemberState::dead && !KV_PLANTED(count_the_dead)) renew_rows_of(member, &next);
  narrow_unused_placements(&next);
  return next;
}

Result<ClusterMap> with_weight(const ClusterMap& map, MemberNumber member, uint32_t weight) {
  ClusterMap next =
      successor_of(map, name_of(member) + " has the weight " + std::to_string(weight));
  KV_ASSIGN(MemberInfo * info, find_member(&next, member));
  info->weight = weight;
  narrow_unused_placements(&next);
  return next;
}

Result<ClusterMap> with_labels(const ClusterMap& map, MemberNumber member, const Labels& labels) {
  ClusterMap next = successor_of(map, name_of(member) + " has other labels");
  KV_ASSIGN(MemberInfo * info, find_member(&next, member));
  info->labels.update(labels);
  narrow_unused_placements(&next);
  KV_TRY(check(next));
  return next;
}

Result<ClusterMap> with_endpoints(const ClusterMap& map, const MemberInfo& moved) {
  ClusterMap next = successor_of(map, name_of(moved.number) + " has other endpoints");
  KV_ASSIGN(MemberInfo * info, find_member(&next, moved.number));
  KV_TRY(claim_endpoints(moved, &next));
  std::copy(std::begin(moved.endpoints), std::end(moved.endpoints), std::begin(info->endpoints));
  KV_TRY(check(next));
  return next;
}

ClusterMap with_moves_paused(const ClusterMap& map, bool paused) {
  ClusterMap next = successor_of(map, paused ? "moves pause" : "moves go on");
  next.moves_paused = paused;
  return next;
}

Result<ClusterMap> with_client(const ClusterMap& map, const ClientAccess& client) {
  ClusterMap next =
      successor_of(map, "client " + client.name + " may " + rights_of(client) +
                            (map.has_revoked(client.key) ? ", with a key that was revoked" : ""));
  for (const std::string& keyspace : client.keyspaces)
    if (map.keyspace(keyspace) == nullptr) return refusal("there is no keyspace " + keyspace);
  for (const ClientAccess& other : map.clients)
    if (other.name == client.name) return refusal("there is a client " + client.name + " already");
  if (client.role == ClientRole::admin && !client.keyspaces.empty())
    return refusal(
        "an admin cannot be limited to keyspaces, because an admin can change the access list");
  if (client.role == ClientRole::monitor && !client.keyspaces.empty())
    return refusal("a monitor reads no keys, so it cannot be limited to keyspaces");
  next.clients.push_back(client);
  KV_TRY(check(next));
  return next;
}

Result<ClusterMap> with_altered_client(const ClusterMap& map, const std::string& name,
                                       std::optional<ClientRole> role,
                                       const std::optional<std::vector<std::string>>& keyspaces) {
  ClusterMap next = successor_of(map, "client " + name + " altered: it may ");
  const auto client = std::ranges::find(next.clients, name, &ClientAccess::name);
  if (client == next.clients.end()) return refusal("there is no client " + name);
  client->role = role.value_or(client->role);
  if (keyspaces) client->keyspaces = *keyspaces;
  if ((client->role == ClientRole::admin || client->role == ClientRole::monitor) &&
      !client->keyspaces.empty())
    return refusal(std::string(client->role == ClientRole::admin ? "an admin" : "a monitor") +
                   " cannot be limited to keyspaces: use another --role, or --all-keyspaces");
  for (const std::string& keyspace : client->keyspaces)
    if (keyspaces && map.keyspace(keyspace) == nullptr)
      return refusal("there is no keyspace " + keyspace);
  next.reason += rights_of(*client);
  KV_TRY(check(next));
  return next;
}

Result<ClusterMap> without_client(const ClusterMap& map, const std::string& name) {
  ClusterMap next = successor_of(map, "client " + name + " may no longer connect");
  const size_t removed = std::erase_if(
      next.clients, [&name](const ClientAccess& client) { return client.name == name; });
  if (removed == 0) return refusal("there is no client " + name);
  return next;
}

bool is_used(const ClusterMap& map, const Placement& placement) {
  return std::ranges::count(map.keyspaces, placement.id, &Keyspace::placement) > 0;
}

ClusterMap without_unused_placements(ClusterMap map) {
  std::erase_if(map.placements, [&map](const Placement& each) { return !is_used(map, each); });
  return map;
}

ClusterMap with_purges(const ClusterMap& map, const PurgeStep& step) {
  ClusterMap next = successor_of(
      map, "purges: " + std::to_string(step.begun.size()) + " partitions begun, " +
               std::to_string(step.closed.size() + step.closed_for_cp.size()) + " closed");
  for (const PartitionKey& key : step.begun) ++row_of(&next, key).round;
  for (const PartitionKey& key : step.closed) {
    PartitionRow& row = row_of(&next, key);
    row.floor = row.round;
    row.ap_floor.reset();
  }
  for (const PartitionKey& key : step.closed_for_cp) {
    PartitionRow& row = row_of(&next, key);
    if (row.floor < row.round) row.ap_floor = row.ap_floor.value_or(row.floor);
    row.floor = row.round;
  }
  return next;
}

ClusterMap with_rows_renewed(const ClusterMap& map, const std::set<PartitionKey>& partitions) {
  ClusterMap next = successor_of(
      map, "copies take part again: " + std::to_string(partitions.size()) + " partitions");
  for (const PartitionKey& key : partitions) row_of(&next, key).changed = next.epoch;
  return next;
}

void record_losses(const std::set<PartitionKey>& partitions, const std::set<KeyspaceId>& keyspaces,
                   ClusterMap* next) {
  for (const PartitionKey& key : partitions) {
    row_of(next, key).changed = next->epoch;
    std::ranges::find(next->placements, key.placement, &Placement::id)->losses[key.partition] =
        next->epoch;
  }
  for (Keyspace& keyspace : next->keyspaces) keyspace.has_loss |= keyspaces.contains(keyspace.id);
}

ClusterMap with_losses(const ClusterMap& map, const std::set<PartitionKey>& partitions,
                       const std::set<KeyspaceId>& keyspaces) {
  ClusterMap next = successor_of(
      map, "a loss is recorded in " + std::to_string(partitions.size()) + " partitions");
  record_losses(partitions, keyspaces, &next);
  return next;
}

ClusterMap without_losses(const ClusterMap& map, const std::map<PartitionKey, Epoch>& accepted) {
  ClusterMap next = successor_of(map, "a loss is accepted");
  for (Placement& placement : next.placements)
    std::erase_if(placement.losses, [&](const auto& loss) {
      const auto until = accepted.find({placement.id, loss.first});
      return until != accepted.end() && loss.second <= until->second;
    });
  forget_ended_losses(&next);
  return next;
}

ClusterMap with_store(const ClusterMap& map, MemberNumber member, uint64_t store_id) {
  ClusterMap next = successor_of(map, name_of(member) + " has a new store");
  for (MemberInfo& info : next.members)
    if (info.number == member) info.store_id = store_id;
  return next;
}

}  // namespace kv
