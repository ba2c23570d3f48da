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
#include "libkv/ring/quorum_rule.h"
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

/// The placement of that N and those counts, made on first use.
Result<PlacementId> placement_of(uint8_t n, const std::vector<DataCentreCount>& counts,
                                 ClusterMap* map, std::vector<std::string>* warnings) {
  PlacementId id = 1;
  for (const Placement& placement : map->placements) {
    if (placement.n == n && placement.counts == counts && placement.target_n == 0)
      return placement.id;
    id = std::max<PlacementId>(id, static_cast<PlacementId>(placement.id + 1));
  }
  Placement placement;
  placement.id = id;
  placement.n = n;
  placement.counts = counts;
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

uint64_t majority_of_copies(uint64_t n) {
  return n / 2 + 1;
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

struct Replicas {
  uint8_t number = 0;
  std::optional<Quorum> quorum = {};
};

Result<Replicas> replicas(char letter, uint64_t asked, uint64_t n) {
  const auto majority = static_cast<uint8_t>(majority_of_copies(n));
  const auto quorum = asked <= UINT8_MAX ? static_cast<Quorum>(asked) : Quorum::keyspace;
  if (quorum == Quorum::majority) return Replicas{majority};
  if (quorum == Quorum::all) return Replicas{static_cast<uint8_t>(n)};
  if (quorum == Quorum::local || quorum == Quorum::each) return Replicas{majority, quorum};
  if (asked < 1 || asked > n)
    return refusal(std::string(1, letter) + "=" + std::to_string(asked) +
                   " must be between 1 and N=" + std::to_string(n));
  return Replicas{static_cast<uint8_t>(asked)};
}

Status set_replicas(const std::optional<uint64_t>& r, const std::optional<uint64_t>& w, uint64_t n,
                    Keyspace* keyspace) {
  if (r) {
    KV_ASSIGN(const Replicas reads, replicas('R', *r, n));
    keyspace->r = reads.number;
    keyspace->r_quorum = reads.quorum;
  }
  if (w) {
    KV_ASSIGN(const Replicas writes, replicas('W', *w, n));
    keyspace->w = writes.number;
    keyspace->w_quorum = writes.quorum;
  }
  return {};
}

/// Sets the target R and W for another N. A majority stays one, and R + W stays above N.
/// A lowering that is cancelled leaves R and W as they are.
void follow_copies(const Placement& placement, uint64_t n, Keyspace* keyspace) {
  const bool ends_lowering = placement.is_falling() && n >= placement.n;
  if (ends_lowering) keyspace->target_r = keyspace->target_w = 0;
  const uint64_t before = ends_lowering ? placement.n : placement.final_n();
  const auto follow = [&](uint64_t replicas) {
    return replicas == majority_of_copies(before) ? majority_of_copies(n) : std::min(replicas, n);
  };
  const bool overlapped = uint64_t{keyspace->final_r()} + keyspace->final_w() > before;
  uint64_t r = follow(keyspace->final_r()), w = follow(keyspace->final_w());
  uint64_t step_r = keyspace->r, step_w = keyspace->w;  // After the last step down, if any.
  for (uint64_t present = placement.n; present > n; --present) {
    step_r = quorum_with_one_fewer(step_r, present);
    step_w = quorum_with_one_fewer(step_w, present);
  }
  if (overlapped) {
    // A later raise relies on W, so it must not overstate how many replicas the present writes
    // have.
    const uint64_t added = n - std::min<uint64_t>(n, placement.n);
    w = std::min(std::max(w, n + 1 - r), step_w + added);
    r = std::max(r, n + 1 - w);
  }
  // The targets of an earlier change may not overlap with the quorums of the steps.
  const bool are_apart = overlapped && n <= placement.n && std::min(r + step_w, step_r + w) <= n;
  keyspace->target_r = static_cast<uint8_t>(are_apart ? step_r : r);
  keyspace->target_w = static_cast<uint8_t>(are_apart ? step_w : w);
}

/// Changes R and W while N changes, or together with N. They count in full after the last step.
Status set_target_replicas(const KeyspaceChange& change, const Placement& placement, uint64_t n,
                           Keyspace* keyspace) {
  Keyspace wanted = *keyspace;
  KV_TRY(set_replicas(change.r, change.w, n, &wanted));
  keyspace->r_quorum = wanted.r_quorum;
  keyspace->w_quorum = wanted.w_quorum;
  if (change.r) keyspace->target_r = wanted.r;
  if (change.w) keyspace->target_w = wanted.w;
  if (n != placement.final_n()) return {};
  // The present quorums may have been widened for a step, and must not shrink.
  keyspace->r = std::max(keyspace->r, std::min(wanted.r, placement.n));
  keyspace->w = std::max(keyspace->w, std::min(wanted.w, placement.n));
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
  const uint64_t usual = std::min<uint64_t>(3, static_cast<uint64_t>(active));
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
  KV_TRY(set_replicas(wanted.r.value_or(majority_of_copies(n)),
                      wanted.w.value_or(majority_of_copies(n)), n, &keyspace));
  keyspace.id = new_keyspace_id(*map);
  keyspace.name = wanted.name;
  keyspace.kind = wanted.kind;
  KV_ASSIGN(keyspace.placement,
            placement_of(static_cast<uint8_t>(n), wanted.counts, map, warnings));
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

Result<ClusterMap> with_changed_keyspace(const ClusterMap& map, const std::string& name,
                                         const KeyspaceChange& change) {
  ClusterMap next = successor_of(map, "keyspace " + name + " changed");
  const auto keyspace = std::find_if(next.keyspaces.begin(), next.keyspaces.end(),
                                     [&name](const Keyspace& each) { return each.name == name; });
  if (keyspace == next.keyspaces.end()) return refusal("there is no keyspace " + name);
  if (keyspace->kind == KeyspaceKind::cp && (change.r || change.w || change.strict))
    return refusal("keyspace " + name +
                   " is cp, so R, W and strict cannot be set: its requests always need a majority");
  const Placement& placement = *map.placement(keyspace->placement);
  const uint64_t before = placement.final_n();
  const uint64_t n = change.copies(before);
  KV_TRY(check_copies(change, n, placement));
  if (n == before && placement.target_n == 0) {
    if (change.sets_counts()) KV_TRY(change_counts(placement.id, change.counts, &next));
    KV_TRY(set_replicas(change.r, change.w, n, &*keyspace));
  } else {
    for (Keyspace& sharing : next.keyspaces)
      if (sharing.placement == placement.id && n != before) follow_copies(placement, n, &sharing);
    KV_TRY(set_target_replicas(change, placement, n, &*keyspace));
    const auto target = static_cast<uint8_t>(n);
    if (n != before || change.sets_counts())
      KV_TRY(n < placement.n ? begin_lowering(placement.id, target, change.counts, &next)
                             : begin_raise(placement.id, target, &next, change.counts));
  }
  if (change.ttl) KV_TRY(check_ttl(*change.ttl));
  keyspace->strict = change.strict.value_or(keyspace->strict);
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

ClusterMap with_store(const ClusterMap& map, MemberNumber member, uint64_t store_id) {
  ClusterMap next = successor_of(map, name_of(member) + " has a new store");
  for (MemberInfo& info : next.members)
    if (info.number == member) info.store_id = store_id;
  return next;
}

}  // namespace kv
