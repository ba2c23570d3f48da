#include "libkv/command/backup/backup_directory.h"

#include <algorithm>
#include <filesystem>
#include <tuple>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "libkv/base/posix_environment.h"
#include "libkv/cli/message.h"
#include "libkv/cli/time_argument.h"
#include "libkv/cli/units.h"
#include "libkv/command/backup/restore_mark.h"
#include "libkv/command/context_file.h"
#include "libkv/command/keys/shown_record.h"

namespace kv {

namespace {

using BackupList = std::vector<ListedBackup>;

ListedBackup listed_backup(const std::string& path, uint64_t number, WallTime named_time) {
  ListedBackup listed{path, number, named_time, named_time, read_backup(path)};
  if (listed.backup) {
    listed.time = listed.backup->time;
    listed.rank = listed.backup->rank;
  }
  return listed;
}

/// Ranks an unreadable backup between the readable ones whose numbers are next to its own.
void rank_unreadable_backups(BackupList* all) {
  for (ListedBackup& damaged : *all) {
    if (damaged.backup) continue;
    for (const ListedBackup& other : *all) {
      if (!other.backup) continue;
      if (other.number + 1 == damaged.number) damaged.rank = std::max(damaged.rank, other.rank);
    }
    // A name has only whole seconds.
    for (const ListedBackup& other : *all)
      if (other.backup && other.number > damaged.number && other.time > damaged.time - 1s)
        damaged.rank = std::min(damaged.rank, other.rank);
  }
}

/// Ranks are certain within a series. Between series they are only as good as the clocks were.
bool may_be_newer(const ListedBackup& other, const ListedBackup& chosen) {
  const uint64_t series = chosen.backup->series;
  if (other.backup->series == 0) return series == 0 && other.number > chosen.number;
  return other.backup->series != series && other.time > chosen.time;
}

Status check_newest_is_certain(const std::string& directory, const BackupList& all) {
  const ListedBackup& newest = all.front();
  if (!newest.backup) return fail(newest.backup.error());
  for (const ListedBackup& other : all) {
    if (!other.backup) continue;
    const auto refuse = [&](const char* why) {
      return fail(ErrorKind::invalid,
                  directory + why + ": name one, such as " + newest.path + " or " + other.path);
    };
    if (other.backup->map.cluster != newest.backup->map.cluster)
      return refuse(" has backups of several clusters");
    if (may_be_newer(other, newest))
      return refuse(" has backups whose numbers and times disagree on which is the newest");
  }
  return {};
}

bool omits_on_purpose(const ListedBackup& listed, const std::string& keyspace) {
  if (!listed.backup || !listed.backup->omitted.contains(keyspace)) return false;
  const Omission why = listed.backup->omitted.at(keyspace);
  return why == Omission::excluded || why == Omission::unselected;
}

const ListedBackup* newest_with(const BackupList& all, const std::string& keyspace) {
  const auto found = std::ranges::find_if(all, [&](const ListedBackup& each) {
    return each.backup && each.backup->saved.contains(keyspace) &&
           !is_being_restored(each.backup->map.keyspace(keyspace));
  });
  return found != all.end() ? &*found : nullptr;
}

std::unexpected<Error> newest_lacks(const BackupList& all, const std::string& keyspace) {
  const ListedBackup* earlier = newest_with(all, keyspace);
  return fail(ErrorKind::invalid,
              all.front().path + " has no keyspace " + printable(keyspace) +
                  (earlier != nullptr
                       ? ": name a backup with --from; the last one that has it is " + earlier->path
                       : ""));
}

/// A restore that is repeated must not take a backup of its own unfinished work. An older one is
/// not chosen silently either, because it may be much older for the other keyspaces.
Status check_no_unfinished_restore(const BackupQuery& query, const BackupList& all) {
  const ListedBackup& newest = all.front();
  for (const Keyspace& keyspace : newest.backup->map.keyspaces) {
    const bool is_wanted = query.needs_all || query.keyspace == keyspace.name;
    if (!is_wanted || !is_being_restored(&keyspace)) continue;
    if (const ListedBackup* earlier = newest_with(all, keyspace.name))
      return fail(
          ErrorKind::invalid,
          newest.path + " was made during an unfinished restore of keyspace " + keyspace.name +
              ": name a backup with --from; the last one before that restore is " + earlier->path);
  }
  return {};
}

Status keep_as_of(const BackupQuery& query, BackupList* all) {
  const Result<WallTime> limit = parse_time_limit(*query.as_of, SystemClock().wall());
  if (!limit) return fail(ErrorKind::invalid, "--as-of: " + limit.error().what);
  const WallTime first = std::ranges::min_element(*all, {}, &ListedBackup::time)->time;
  std::erase_if(*all, [&](const ListedBackup& each) { return each.time > *limit; });
  if (!all->empty()) return {};
  return fail(ErrorKind::invalid, query.path + " has no backup as of " +
                                      time_text(std::max(*limit, WallTime())) +
                                      ": the oldest began at " + time_text(first));
}

}  // namespace

bool is_backup(const std::string& path) {
  return ::access((path + "/MANIFEST").c_str(), F_OK) == 0 ||
         ::access((path + "/cluster.map").c_str(), F_OK) == 0;
}

Result<BackupList> list_backups(const std::string& path) {
  if (is_backup(path)) return BackupList{listed_backup(path, 0, {})};
  const auto names = PosixFileSystem().list(path);
  if (!names && names.error().kind == ErrorKind::not_found)
    return fail(ErrorKind::invalid, path + ": there is no such directory");
  if (!names) return fail(local_failure(names.error()));
  BackupList all;
  for (const std::string& name : *names) {
    const size_t dash = name.find('-');
    if (dash == std::string::npos || name.size() - dash != 17 || name.back() != 'Z') continue;
    const Result<uint64_t> number = parse_number(name.substr(0, dash));
    const Result<WallTime> time = parse_time_limit(name.substr(dash + 1), {});
    if (number && time)
      all.push_back(listed_backup(std::filesystem::path(path) / name, *number, *time));
  }
  rank_unreadable_backups(&all);
  std::ranges::sort(all, std::greater(),
                    [](const ListedBackup& each) { return std::tie(each.rank, each.number); });
  return all;
}

Result<Backup> find_backup(const BackupQuery& query) {
  KV_ASSIGN(BackupList all, list_backups(query.path));
  if (all.empty())
    return fail(ErrorKind::invalid, query.path + ": there is no backup of kv-backup");
  if (query.as_of) KV_TRY(keep_as_of(query, &all));
  KV_TRY(check_newest_is_certain(query.path, all));
  if (query.keyspace && newest_with(all, *query.keyspace) != nullptr)
    std::erase_if(
        all, [&](const ListedBackup& each) { return omits_on_purpose(each, *query.keyspace); });
  KV_TRY(check_newest_is_certain(query.path, all));
  KV_TRY(check_no_unfinished_restore(query, all));
  Backup& newest = *all.front().backup;
  if (query.keyspace && !newest.saved.contains(*query.keyspace))
    return newest_lacks(all, *query.keyspace);
  for (const auto& [name, why] : newest.omitted)
    if (query.needs_all && why == Omission::unselected && newest_with(all, name) != nullptr)
      return newest_lacks(all, name);
  newest.read_lock = std::make_shared<Descriptor>(
      ::open((newest.path + "/MANIFEST").c_str(), O_RDONLY | O_CLOEXEC));
  // A backup on a file system without locks must be readable, too.
  ::flock(newest.read_lock->get(), LOCK_SH | LOCK_NB);
  return newest;
}

}  // namespace kv
