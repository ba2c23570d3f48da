// Safety checks of a change of members that need nothing but the map. They run inside the
// compare-and-set loop, on the map that the change replaces, so two admins cannot each pass them
// with a change that is unsafe after the other's. Pure.
#pragma once

#include <set>
#include <string>

#include "libkv/ring/cluster_map.h"

namespace kv {

/// Returns the partitions of keyspaces whose only copy that is not dead is at this member.
std::set<PartitionKey> last_copies_at(const ClusterMap& map, MemberNumber member);

/// Returns the names of the keyspaces that use these partitions, separated by commas.
std::string keyspaces_in(const ClusterMap& map, const std::set<PartitionKey>& partitions);

/// Returns a text such as `3 partitions of keyspace carts, users`.
std::string partitions_of_keyspaces(const ClusterMap& map, const std::set<PartitionKey>& keys);

/// Refuses to give up a member that may have the last copy of keys in `at_stake`, unless the admin
/// has agreed to their loss in `given_up`. Errors: invalid.
Status check_given_up(const ClusterMap& map, MemberNumber member, std::set<PartitionKey> at_stake,
                      const std::set<PartitionKey>& given_up);

/// Returns the partitions in which, with this member, as many copies are dead as acknowledge a put.
/// The latest puts there may be at dead members alone. Keyspaces with W = 1 are left out: they run
/// that risk with every dead member.
std::set<PartitionKey> puts_at_risk(const ClusterMap& map, MemberNumber member);

/// Declares the member dead. Where that puts writes at risk and is a known loss, the map records
/// it, so that the cluster is not healthy until an admin accepts it. Errors: as of with_state().
Result<ClusterMap> with_death_and_losses(const ClusterMap& map, MemberNumber member);

/// The losses that an admin was shown, and has agreed to, before a member is declared dead.
struct DeadPlan {
  std::set<PartitionKey> given_up;  ///< With --last-copies.
  std::set<PartitionKey> at_risk;   ///< As of puts_at_risk().
};

/// Refuses to declare the member dead if that costs more by `map` than the plan has shown.
/// Errors: invalid.
Status check_as_planned(const ClusterMap& map, MemberNumber member, const DeadPlan& plan);

/// Refuses to give up a member without which the voters have no majority. Errors: invalid.
Status check_voters_remain(const ClusterMap& map, MemberNumber member);

}  // namespace kv
