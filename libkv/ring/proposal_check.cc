#include "libkv/ring/proposal_check.h"

#include <set>
#include <utility>

namespace kv {

namespace {

Status guard_refusal(const std::string& name, const char* state, const char* option) {
  return fail(ErrorKind::invalid, "keyspace " + name + " is " + state +
                                      ": to remove its keys, first run kv-keyspace alter " + name +
                                      " " + option);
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

/// Returns the proposal with the revoked keys of `held`, and those that it lists or removes, less
/// those that it readmits.
ClusterMap with_revoked_keys(const ClusterMap& held, ClusterMap proposed) {
  std::vector<uint64_t> candidates = held.revoked_keys;
  candidates.insert(candidates.end(), proposed.revoked_keys.begin(), proposed.revoked_keys.end());
  for (const ClientAccess& client : held.clients) candidates.push_back(key_fingerprint(client.key));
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

/// A program of the previous release drops that field when it reads the map.
void restore_n_origins(const ClusterMap& held, ClusterMap* proposed) {
  for (Placement& placement : proposed->placements)
    if (const Placement* before = held.placement(placement.id))
      placement.n_origin = before->final_n() == placement.final_n() ? before->n_origin
                           : held.release >= 8                      ? NOrigin::chosen
                                                                    : NOrigin::unknown;
}

}  // namespace

Result<ClusterMap> vetted_proposal(const ClusterMap& held, ClusterMap proposed, Release proposer) {
  if (is_too_old(proposer))
    return fail(ErrorKind::invalid, "the command is from " + too_old_text() + ": upgrade it");
  // That command would not notice a new member that is as old as itself.
  const auto is_new = [&held](const MemberInfo& each) {
    return held.member(each.number) == nullptr;
  };
  if (is_too_old(proposer, held.release_needed()) && std::ranges::any_of(proposed.members, is_new))
    return fail(ErrorKind::invalid, "a command from " + too_old_text(held.release_needed()) +
                                        " cannot add a member to this cluster: upgrade it");
  KV_TRY(check_keyspace_guards(held, proposed));
  for (Keyspace& keyspace : proposed.keyspaces) {
    const Keyspace* before = held.keyspace(keyspace.id);
    if (before != nullptr && before->has_transactions() && !keyspace.has_transactions())
      return fail(ErrorKind::invalid, kTransactionsStay);
    keyspace.old_transaction_flags.reset();
  }
  if (proposer < kOwnRelease) {
    restore_n_origins(held, &proposed);
    proposed.downgrade = held.downgrade;
  }
  return with_revoked_keys(held, std::move(proposed));
}

}  // namespace kv
