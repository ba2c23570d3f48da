// The checks of a change of members that need the running cluster: who is alive, which copies
// refill, and who answers at an endpoint. kv-member runs them before its question, and again on
// each map that it tries to replace. The checks that need only the map are in
// ring/member_checks.h.
#pragma once

#include <set>

#include "libkv/command/session.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// Refuses to give up a member that is alive until `deadline`, is needed for a majority of the
/// voters, or may have the last copy of a partition that is not in `given_up`.
Status check_is_off(Session& session, const ClusterMap& map, MemberNumber member,
                    const std::set<PartitionKey>& given_up, Instant deadline);

/// Refuses to move a member to the process `moved` while another process answers as that member at
/// the map's endpoint.
Status check_has_moved(Session& session, const ClusterMap& map, const msg::Introduced& moved);

/// Refuses a new member whose release is too old.
Status check_version(Session& session, const Endpoint& gossip);

/// Refuses a number that a voter remembers from an earlier map. Errors: invalid; unavailable or
/// denied unless most voters answer. REQUIRES: `map` does not have the member.
Status check_never_was_member(Session& session, const ClusterMap& map, MemberNumber member);

}  // namespace kv
