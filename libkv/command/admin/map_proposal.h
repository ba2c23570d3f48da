// Changing the cluster map from a command: the map is read from a coordinator, the next one made
// here, and the voters agree on it.
#pragma once

#include <algorithm>
#include <functional>
#include <vector>

#include "libkv/cli/message.h"
#include "libkv/command/admin/map_wait.h"
#include "libkv/command/session.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

struct HeldMap {
  Endpoint endpoint;  ///< The coordinator that told it.
  ClusterMap map;
  MemberNumber member = 0;  ///< Its member.
};
/// Errors: as of ask_first().
/// `may_be_old`: also of a member that was removed, and hears of no changes.
Result<HeldMap> held_map(Session& session, bool may_be_old = false);

/// Returns the time that the voters get beyond the timeout, because a large map may have to cross
/// a slow link. A partition's row takes about a fifth of a millisecond at 1 Mbit/s.
inline Duration allowance_for_map(uint64_t partitions) {
  return std::chrono::milliseconds(partitions);
}

/// The pause before a change that was answered *busy* or *conflict* is asked for again.
inline constexpr Duration kChangeRetryInterval = 50ms;

/// Returns one try's timeout. Near the deadline it is up to a second, to avoid an unknown outcome.
inline Duration time_for_change(Duration left, Duration timeout) {
  return std::max(left, std::min<Duration>(timeout, 1s));
}

/// Sends a verb that changes the map. If it could not be sent, the answer is *busy*, as from a
/// coordinator that is stopping. Errors: unknown, whose text begins with `doubt`.
Result<msg::Told> ask_for_change(Client& client, const Question& change, Duration timeout,
                                 const std::string& doubt);

struct MapChanged {
  Epoch epoch = 0;
  Endpoint proposer;  ///< The coordinator that had it agreed on.
  Confirmations confirmations = {};
};

/// Has the voters agree on what `change` makes of the present map. If another change comes first,
/// `change` is applied again to that map. Then it calls `on_agreed`, if there is one, and waits
/// until all running members have the new map (map_wait.h). Errors: unavailable (nothing was
/// changed), unknown, and those of `change`.
using ChangeMap = std::function<Result<ClusterMap>(const ClusterMap&)>;
Result<MapChanged> change_map(Session& session, HeldMap held, const Messages& messages,
                              const ChangeMap& change, const std::function<void()>& on_agreed = {});

}  // namespace kv
