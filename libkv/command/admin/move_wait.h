// The --wait of kv-member and kv-keyspace: waits until replicas have moved, and reports progress.
#pragma once

#include "libkv/cli/message.h"
#include "libkv/command/session.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// Returns the first map from `epoch` on in which nothing is left to move, or in which the
/// remaining moves need more hosts. It has no time limit. With `skips_full_disks`, it does not wait
/// for the moves that would give a full member its share.
ClusterMap wait_until_moved(Session& session, Epoch epoch, const Messages& messages,
                            bool skips_full_disks = false);

}  // namespace kv
