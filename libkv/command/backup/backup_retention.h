// Decides which backups kv-backup --keep removes.
#pragma once

#include <string>
#include <vector>

#include "libkv/cli/message.h"
#include "libkv/command/backup/backup_chain.h"
#include "libkv/command/backup/backup_directory.h"

namespace kv {

/// Returns the paths of the backups that newer ones have replaced, oldest first. These stay:
///
/// - the newest `count` whole backups, and the damaged ones among them, of which it warns;
/// - the newest `count` sound copies of each keyspace. Backups from after its drop count as copies.
///   So do those that exclude it, but they never displace its last copy.
///   An incomplete copy displaces no complete one;
/// - those of other clusters than `map`'s, so that a new, empty cluster cannot displace them.
///
/// REQUIRES: `all` is sorted newest first.
std::vector<std::string> surplus_backups(const std::vector<ListedBackup>& all,
                                         const ClusterMap& map, uint64_t count,
                                         ChainVerifier& verifier, const Messages& messages);

/// Takes the backups out of `surplus` whose removal would free no data, because backups that stay
/// have links to all of it.
void spare_linked_backups(const std::vector<ListedBackup>& all, std::vector<std::string>* surplus);

}  // namespace kv
