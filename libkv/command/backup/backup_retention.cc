#include "libkv/command/backup/backup_retention.h"

#include <set>

namespace kv {

std::vector<std::string> surplus_backups(const std::vector<ListedBackup>& all,
                                         const ClusterMap& map, uint64_t count,
                                         ChainVerifier& verifier, const Messages& messages) {
  std::set<std::string> unsaved;
  for (const Keyspace& keyspace : map.keyspaces) unsaved.insert(keyspace.name);
  std::vector<std::string> surplus;
  uint64_t whole = 0;
  for (const ListedBackup& listed : all) {
    if (!listed.backup) {
      messages.say("warning: --keep neither counts nor removes this backup: " +
                   listed.backup.error().what);
      continue;
    }
    const Backup& backup = *listed.backup;
    if (backup.map.cluster != map.cluster) continue;
    const bool is_recent = whole < count;
    bool is_needed = is_recent, is_whole = true;
    for (const auto& [name, saved] : backup.saved) {
      if (!is_recent && !unsaved.contains(name)) continue;
      // Even a damaged copy stays as long as there is no newer sound one.
      is_needed = true;
      if (const auto files = verifier.verify(backup, name)) {
        unsaved.erase(name);
      } else {
        is_whole = false;
        messages.say("warning: --keep does not count a damaged backup: " + files.error().what);
      }
    }
    whole += is_whole ? 1 : 0;
    if (!is_needed) surplus.insert(surplus.begin(), backup.path);
  }
  return surplus;
}

}  // namespace kv
