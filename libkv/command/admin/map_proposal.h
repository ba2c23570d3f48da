// Changing the cluster map from a command: the map is read from a coordinator, the next one made
// here, and the voters agree on it.
#pragma once

#include <functional>
#include <vector>

#include "libkv/cli/message.h"
#include "libkv/command/session.h"
#include "libkv/model/capabilities.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

struct HeldMap {
  Endpoint endpoint;  ///< The coordinator that told it.
  ClusterMap map;
  MemberNumber member = 0;        ///< Its member; 0 if an older version does not say.
  Capabilities capabilities = 0;  ///< That it and its kv-gossip have.
};
/// Errors: as of ask_first().
/// `may_be_old`: also of a member that was removed, and hears of no changes.
Result<HeldMap> held_map(Session& session, bool may_be_old = false);

/// Has the voters agree on what `change` makes of the present map. Where another change comes
/// first, it is made anew over that one. Returns the new map's epoch: a coordinator that is asked
/// next may still hold an older one. Errors: unavailable (nothing was changed), unknown, and those
/// of `change`.
using ChangeMap = std::function<Result<ClusterMap>(const ClusterMap&)>;
Result<Epoch> change_map(Session& session, HeldMap held, const ChangeMap& change);

/// Waits until each of `coordinators` has `epoch` or does not answer, or until `deadline`. Returns
/// those that still answer with an older map.
std::vector<Endpoint> wait_for_coordinators(const Client& client, Clock& clock,
                                            const std::vector<Endpoint>& coordinators, Epoch epoch,
                                            Instant deadline);

/// Follows a change of the clients, which was made over `map` and has `epoch`. A client may use any
/// coordinator, so this waits for all of them, and warns of those that lag after the timeout.
void wait_until_enforced(Session& session, const ClusterMap& map, Epoch epoch,
                         const Messages& messages);

}  // namespace kv
