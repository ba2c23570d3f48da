// Decides which backups kv-backup --keep removes.
#pragma once

#include <string>
#include <vector>

#include "libkv/cli/message.h"
#include "libkv/command/backup/backup_chain.h"
#include "libkv/command/backup/backup_directory.h"

namespace kv {

/// Returns the paths of the backups of `map`'s cluster that are older than its newest `count` whole
/// ones, oldest first. It spares the last backup with a sound copy of each keyspace of `map`. It
/// also spares those of other clusters, so that a new, empty cluster cannot displace them. It
/// warns of the damaged backups that it spares. REQUIRES: `all` is sorted newest first.
std::vector<std::string> surplus_backups(const std::vector<ListedBackup>& all,
                                         const ClusterMap& map, uint64_t count,
                                         ChainVerifier& verifier, const Messages& messages);

}  // namespace kv
