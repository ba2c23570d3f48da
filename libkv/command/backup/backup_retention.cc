#include "libkv/command/backup/backup_retention.h"

#include <set>

#include <sys/stat.h>

#include "libkv/base/contains.h"

namespace kv {

namespace {

/// A backup that stays, and those of its keyspaces that were found sound.
struct KeptBackup {
  const Backup* backup;
  std::set<std::string> sound;
};

/// An incomplete copy replaces only incomplete ones.
bool is_replaced(const std::string& keyspace, bool is_incomplete,
                 const std::vector<KeptBackup>& newer, uint64_t count) {
  uint64_t copies = 0, since_drop = 0, exclusions = 0;
  for (const auto& [backup, sound] : newer) {
    const auto omitted = backup->omitted.find(keyspace);
    if (sound.contains(keyspace) &&
        (is_incomplete || backup->saved.at(keyspace).is_known_complete()))
      ++copies;
    since_drop += backup->map.keyspace(keyspace) == nullptr ? 1 : 0;
    exclusions += omitted != backup->omitted.end() && omitted->second == Omission::excluded ? 1 : 0;
  }
  return copies + since_drop + (copies > 0 ? exclusions : 0) >= count;
}

std::set<ino_t> data_files_of(const ListedBackup& listed) {
  std::set<ino_t> files;
  if (!listed.backup) return files;
  for (const auto& [name, saved] : listed.backup->saved) {
    struct stat status {};
    for (size_t i = 0; i < saved.files.size(); ++i)
      if (::stat(listed.backup->file_path(name, i).c_str(), &status) == 0)
        files.insert(status.st_ino);
  }
  return files;
}

}  // namespace

std::vector<std::string> surplus_backups(const std::vector<ListedBackup>& all,
                                         const ClusterMap& map, uint64_t count,
                                         ChainVerifier& verifier, const Messages& messages) {
  std::vector<KeptBackup> kept;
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
    if (whole >= count && std::ranges::all_of(backup.saved, [&](const auto& each) {
          return is_replaced(each.first, !each.second.is_known_complete(), kept, count);
        })) {
      surplus.insert(surplus.begin(), backup.path);
      continue;
    }
    kept.push_back({&backup, {}});
    for (const auto& [name, saved] : backup.saved) {
      if (const auto files = verifier.verify(backup, name)) {
        kept.back().sound.insert(name);
      } else {
        messages.say("warning: --keep does not count a damaged backup: " + files.error().what);
      }
    }
    whole += kept.back().sound.size() == backup.saved.size() ? 1 : 0;
  }
  return surplus;
}

void spare_linked_backups(const std::vector<ListedBackup>& all, std::vector<std::string>* surplus) {
  std::set<ino_t> staying;
  for (const ListedBackup& listed : all)
    if (!contains(*surplus, listed.path)) staying.merge(data_files_of(listed));
  for (const ListedBackup& listed : all)
    if (std::ranges::includes(staying, data_files_of(listed))) std::erase(*surplus, listed.path);
}

}  // namespace kv
