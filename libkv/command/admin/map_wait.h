// Waits until the daemons of all running members have a new cluster map. Every command that changes
// the map ends with this wait, so that the next command finds the change at any member.
//
// A daemon is waited for if it answers with an older map, or if it is silent although the failure
// detector says that it runs. The wait never fails, because the change has been made: after the
// timeout it names those daemons on stderr.
#pragma once

#include <string>
#include <vector>

#include "libkv/cli/message.h"
#include "libkv/client/client.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// Why a member is still waited for; empty if it is not. `row` is the member's in the answer to
/// `cluster`, and `status` its coordinator's answer to `status`. Pure.
std::string reason_to_wait(const Report& row, const Result<Report>& status, Epoch epoch);

/// Which coordinators have confirmed a new map.
struct Confirmations {
  bool any = false;
  std::vector<MemberNumber> missing = {};  ///< Whether these members run or not.
  std::vector<MemberNumber> behind = {};   ///< Those of them that last answered with an older map.
  std::vector<MemberNumber> silent = {};   ///< Those of them that never answered.
};

/// For a change that takes a right away, which `done` describes. Errors: unknown, if a coordinator
/// that answers does not enforce it.
Status check_is_enforced(const Confirmations& confirmations, const std::string& done);

/// Returns a view like the answer to `cluster`, with only the members' numbers and endpoints.
Report view_of(const ClusterMap& map);

/// `proposer` is the coordinator that had the map of `epoch` agreed on, with a view from before the
/// change. That view is used until a coordinator gives a newer one.
Confirmations wait_for_map(Client& client, Clock& clock, const Informed& proposer, Epoch epoch,
                           Duration timeout, const Messages& messages);

/// The same for a cluster's first map. The coordinators need not run yet, so this asks each daemon
/// itself, with the members' `keys`.
void wait_for_first_map(const CurveKeys& keys, Clock& clock, const ClusterMap& map,
                        Duration timeout, const Messages& messages);

}  // namespace kv
