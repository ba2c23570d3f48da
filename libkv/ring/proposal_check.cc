#include "libkv/ring/proposal_check.h"

#include <algorithm>
#include <set>

#include "libkv/ring/raise_copies.h"

namespace kv {

namespace {

bool has_quorum_by_dc(const Keyspace& keyspace) {
  return keyspace.r_quorum || keyspace.w_quorum;
}

/// True for the two changes that version 0.1.0 makes: a new keyspace, and a member's new store.
bool may_be_of_first_release(const ClusterMap& held, const ClusterMap& proposed) {
  const auto has_new_store = [&held](const MemberInfo& member) {
    const MemberInfo* before = held.member(member.number);
    return before != nullptr && before->store_id != member.store_id;
  };
  return proposed.keyspaces.size() > held.keyspaces.size() ||
         std::ranges::any_of(proposed.members, has_new_store);
}

/// Restores the fields that came with version 0.2.0. Neither change of 0.1.0 alters any of them.
void restore_second_release(const ClusterMap& held, ClusterMap* proposed) {
  proposed->clients = held.clients;
  proposed->dropped = held.dropped;
  proposed->moves_paused = held.moves_paused;
  for (Keyspace& keyspace : proposed->keyspaces) {
    const Keyspace* before = held.keyspace(keyspace.id);
    if (before == nullptr) continue;
    keyspace.r_quorum = before->r_quorum;
    keyspace.w_quorum = before->w_quorum;
  }
  for (Placement& placement : proposed->placements) {
    const Placement* before = held.placement(placement.id);
    if (before == nullptr || before->table.size() != placement.table.size()) continue;
    placement.grows = before->grows;
    for (size_t i = 0; i < placement.table.size(); ++i) {
      placement.table[i].round = before->table[i].round;
      placement.table[i].floor = before->table[i].floor;
    }
  }
}

/// Restores the targets of a raise of N. An R or W that the proposal changes becomes the target.
void restore_targets(const ClusterMap& held, const Placement& before, Placement* placement,
                     ClusterMap* proposed) {
  placement->target_n = before.target_n;
  placement->target_counts = before.target_counts;
  for (Keyspace& keyspace : proposed->keyspaces) {
    const Keyspace* known = held.keyspace(keyspace.name);
    if (keyspace.placement != before.id || known == nullptr) continue;
    keyspace.target_r = keyspace.r == known->r ? known->target_r : keyspace.r;
    keyspace.target_w = keyspace.w == known->w ? known->target_w : keyspace.w;
  }
}

/// Replaces a raise in one step with the beginning of one in several.
Status raise_in_steps(const ClusterMap& held, const Placement& before, Placement* placement,
                      ClusterMap* proposed) {
  const uint8_t n = placement->n;
  *placement = before;
  for (Keyspace& keyspace : proposed->keyspaces) {
    const Keyspace* known = held.keyspace(keyspace.name);
    if (keyspace.placement != before.id || known == nullptr) continue;
    keyspace.target_r = std::exchange(keyspace.r, known->r);
    keyspace.target_w = std::exchange(keyspace.w, known->w);
  }
  return begin_raise(before.id, n, proposed);
}

/// True if members join, or their shares change, in another way than by a replacement.
bool changes_shares(const ClusterMap& held, const ClusterMap& next) {
  bool joins = false, leaves = false;
  for (const MemberInfo& member : next.members) {
    const MemberInfo* before = held.member(member.number);
    joins = joins || before == nullptr;
    if (before == nullptr) continue;
    const bool goes = member.state == MemberState::leaving || member.state == MemberState::dead;
    leaves = leaves || (goes && before->state != member.state);
    const bool stands_by = member.state == MemberState::standby && before->state != member.state;
    if (stands_by || before->weight != member.weight || before->labels != member.labels)
      return true;
  }
  return joins && !leaves;
}

bool has_ap_floor(const ClusterMap& map) {
  return std::ranges::any_of(map.placements, [](const Placement& placement) {
    return std::ranges::any_of(placement.table,
                               [](const PartitionRow& row) { return row.ap_floor.has_value(); });
  });
}

bool closes_for_cp(const ClusterMap& held, const ClusterMap& next) {
  for (const Placement& placement : next.placements) {
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const PartitionRow& row = placement.table[id];
      const PartitionRow* before = row.ap_floor ? held.row({placement.id, id}) : nullptr;
      if (before != nullptr && row.floor > before->floor) return true;
    }
  }
  return false;
}

Status guard_refusal(const std::string& name, const char* state, const char* option) {
  return fail(ErrorKind::invalid, "keyspace " + name + " is " + state +
                                      ": to remove its keys, first run kv-keyspace alter " + name +
                                      " " + option);
}

}  // namespace

Result<ClusterMap> with_skipped_fields(const ClusterMap& held, ClusterMap proposed) {
  if (may_be_of_first_release(held, proposed)) restore_second_release(held, &proposed);
  for (Placement& placement : proposed.placements) {
    const Placement* before = held.placement(placement.id);
    if (before == nullptr) continue;
    if (placement.n > before->n) {
      KV_TRY(raise_in_steps(held, *before, &placement, &proposed));
    } else if (placement.n == before->n && before->target_n != 0) {
      restore_targets(held, *before, &placement, &proposed);
    }
  }
  KV_TRY(check(proposed));
  return proposed;
}

ClusterMap with_skipped_guards(const ClusterMap& held, ClusterMap proposed) {
  for (Keyspace& keyspace : proposed.keyspaces) {
    // An emptied keyspace has a new id.
    if (const Keyspace* named = held.keyspace(keyspace.name))
      keyspace.transactions = named->transactions;
    const Keyspace* before = held.keyspace(keyspace.id);
    if (before == nullptr) continue;
    keyspace.is_read_only = before->is_read_only;
    keyspace.is_protected = before->is_protected;
  }
  return proposed;
}

ClusterMap with_skipped_limits(const ClusterMap& held, ClusterMap proposed) {
  for (Keyspace& keyspace : proposed.keyspaces)
    if (const Keyspace* named = held.keyspace(keyspace.name)) keyspace.bytes_max = named->bytes_max;
  for (Placement& placement : proposed.placements) {
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      // A floor that such a program raises is that of a purge which has waited for the hints.
      const PartitionRow* before = held.row({placement.id, id});
      if (before != nullptr && before->floor == placement.table[id].floor)
        placement.table[id].ap_floor = before->ap_floor;
    }
  }
  return proposed;
}

ClusterMap with_held_transaction_sizes(const ClusterMap& held, ClusterMap proposed) {
  for (Keyspace& keyspace : proposed.keyspaces) {
    const Keyspace* named = held.keyspace(keyspace.name);
    keyspace.has_large_transactions =
        named != nullptr && named->has_large_transactions && keyspace.may_have_intents();
  }
  return proposed;
}

ClusterMap with_revoked_keys(const ClusterMap& held, ClusterMap proposed, bool remembers) {
  std::vector<uint64_t> candidates = held.revoked_keys;
  if (remembers) {
    candidates.insert(candidates.end(), proposed.revoked_keys.begin(), proposed.revoked_keys.end());
    for (const ClientAccess& client : held.clients)
      candidates.push_back(key_fingerprint(client.key));
  }
  std::set<uint64_t> seen;
  for (const ClientAccess& client : proposed.clients) seen.insert(key_fingerprint(client.key));
  std::vector<uint64_t>& revoked = proposed.revoked_keys;
  revoked.clear();
  for (const uint64_t fingerprint : candidates)
    if (seen.insert(fingerprint).second) revoked.push_back(fingerprint);
  if (revoked.size() > ClusterMap::kRevokedKeysMax)
    revoked.erase(revoked.begin(), revoked.end() - ClusterMap::kRevokedKeysMax);
  return proposed;
}

Status check_keyspace_guards(const ClusterMap& held, const ClusterMap& next) {
  for (const Keyspace& keyspace : held.keyspaces) {
    // An emptied keyspace keeps its name, and gets a new id.
    if (next.keyspace(keyspace.id) != nullptr) continue;
    if (keyspace.is_protected) return guard_refusal(keyspace.name, "protected", "--unprotect");
    if (keyspace.is_read_only && next.keyspace(keyspace.name) != nullptr)
      return guard_refusal(keyspace.name, "read-only", "--read-write");
  }
  return {};
}

std::vector<Requirement> requirements_of(const ClusterMap& held, const ClusterMap& next) {
  std::vector<Requirement> found;
  for (const Placement& placement : next.placements) {
    const Placement* before = held.placement(placement.id);
    if (before != nullptr && placement.final_n() > before->final_n())
      found.push_back({kRaisesInSteps, "raising N"});
    const auto uses_it = [&placement](const Keyspace& each) {
      return each.placement == placement.id;
    };
    if (before != nullptr && placement.n < before->n &&
        std::ranges::any_of(next.keyspaces, uses_it))
      found.push_back({kKnowsMapChanges, "lowering N"});
  }
  for (const Keyspace& keyspace : next.keyspaces) {
    const Keyspace* before = held.keyspace(keyspace.id);
    if (keyspace.kind == KeyspaceKind::cp && before == nullptr)
      found.push_back({kKnowsMapChanges, "a cp keyspace"});
    if (keyspace.groups.any() && before == nullptr)
      found.push_back({kKnowsKeyGroups, "a keyspace with key groups"});
    if (keyspace.may_have_intents() && (before == nullptr || !before->may_have_intents()))
      found.push_back({kKnowsTransactions, "a keyspace with transactions"});
    if (keyspace.has_large_transactions && (before == nullptr || !before->has_large_transactions))
      found.push_back({kKnowsLargeTransactions, "large transactions"});
    if (keyspace.is_read_only && (before == nullptr || !before->is_read_only))
      found.push_back({kKnowsKeyspaceGuards, "a read-only keyspace"});
    if (keyspace.is_protected && (before == nullptr || !before->is_protected))
      found.push_back({kKnowsKeyspaceGuards, "a protected keyspace"});
    if (keyspace.bytes_max != 0 && (before == nullptr || before->bytes_max == 0))
      found.push_back({kKnowsSizeLimits, "a size limit"});
    if (has_quorum_by_dc(keyspace) && (before == nullptr || !has_quorum_by_dc(*before)))
      found.push_back({kKnowsMapChanges, "a quorum by data centre"});
  }
  if (closes_for_cp(held, next)) found.push_back({kKnowsCpPurges, "a purge without the fallbacks"});
  if (next.dropped != held.dropped)
    found.push_back({kKnowsMapChanges, "dropping or emptying a keyspace"});
  if (next.clients.size() > held.clients.size())
    found.push_back({kKnowsMapChanges, "a client key"});
  if (!next.revoked_keys.empty() &&
      std::ranges::count(held.revoked_keys, next.revoked_keys.back()) == 0)
    found.push_back({kKnowsRevokedKeys, "a revoked key"});
  if (next.moves_paused && !held.moves_paused) found.push_back({kKnowsMapChanges, "pausing moves"});
  if (changes_shares(held, next)) found.push_back({kKnowsMapChanges, "a change of members"});
  return found;
}

Capabilities capabilities_in_use(const ClusterMap& map) {
  const bool rises = std::ranges::any_of(
      map.placements, [](const Placement& placement) { return placement.target_n != 0; });
  const bool has_limit =
      std::ranges::any_of(map.keyspaces, [](const Keyspace& each) { return each.bytes_max != 0; });
  // Every new member takes part in moves.
  return kKnowsMapChanges | (rises ? kRaisesInSteps : 0) | (has_limit ? kKnowsSizeLimits : 0) |
         (has_ap_floor(map) ? kKnowsCpPurges : 0) | (map.has_key_groups() ? kKnowsKeyGroups : 0) |
         (map.revoked_keys.empty() ? 0 : kKnowsRevokedKeys) |
         (map.may_have_intents() ? kKnowsTransactions : 0) |
         (map.has_large_transactions() ? kKnowsLargeTransactions : 0) |
         (std::ranges::any_of(map.keyspaces, &Keyspace::has_guard) ? kKnowsKeyspaceGuards : 0);
}

}  // namespace kv
