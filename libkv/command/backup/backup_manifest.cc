#include "libkv/command/backup/backup_manifest.h"

#include <array>
#include <sstream>

#include <unistd.h>

#include "libkv/base/hash.h"
#include "libkv/cli/time_argument.h"
#include "libkv/codec/map_codec.h"
#include "libkv/command/backup/restore_mark.h"
#include "libkv/command/context_file.h"
#include "libkv/command/keys/shown_record.h"

namespace kv {

namespace {

constexpr unsigned kManifestVersionMax = 3;
constexpr size_t kBackupFileBytesMax = 64u << 20;
/// On disk: never change.
constexpr std::array kOmissionNames = {"failed", "dropped", "excluded", "unselected"};

std::string first_line(unsigned version) {
  return "kv-backup " + std::to_string(version) + "\n";
}

/// Returns the lowest version whose readers do not mistake the backup for a full and complete one.
unsigned manifest_version(const Backup& backup) {
  const auto lacks_writes = [](const auto& each) { return each.second.may_lack_writes; };
  if (std::ranges::any_of(backup.saved, lacks_writes)) return 3;
  return backup.is_incremental() || !backup.omitted.empty() ? 2 : 1;
}

std::string check_line(BytesView text) {
  return "check " + std::to_string(hash64(text)) + "\n";
}

/// Returns false if the line is malformed. Unknown lines are skipped.
bool parse_manifest_line(const std::string& line, Backup* backup, uint64_t* map_hash) {
  std::istringstream words(line);
  std::string label, name, word;
  uint64_t number = 0;
  words >> label;
  if (label == "time" && words >> word) {
    const Result<WallTime> time = parse_time_limit(word, {});
    if (!time) return false;
    backup->time = backup->rank = *time;
  } else if (label == "map") {
    words >> *map_hash;
  } else if (label == "keyspace" && words >> name) {
    words >> backup->saved[name].keys;
  } else if (label == "series" && words >> backup->series >> word >> number) {
    backup->rank = wall_time_of(static_cast<int64_t>(number));
  } else if (label == "file" && words >> name >> word >> number) {
    backup->saved[name].files.emplace_back(number);
  } else if (label == "transactions" && words >> name >> word) {
    backup->saved[name].transactions =
        word == "whole" ? SavedTransactions::whole : SavedTransactions::torn;
  } else if (label == "incomplete" && words >> name) {
    backup->saved[name].may_lack_writes = true;
  } else if (label == "unchecked" && words >> name) {
    backup->saved[name].is_unchecked = true;
  } else if (label == "lacks" && words >> name >> word) {
    const auto* known = std::ranges::find(kOmissionNames, word);
    if (known == kOmissionNames.end()) return false;
    backup->omitted[name] = static_cast<Omission>(known - kOmissionNames.begin());
  }
  return !words.fail();
}

}  // namespace

const char* to_string(Omission omission) {
  return kOmissionNames.at(static_cast<size_t>(omission));
}

std::string omission_text(const std::string& keyspace, Omission why) {
  constexpr std::array kReasons = {"could not be read", "was dropped meanwhile", "was excluded",
                                   "was not selected"};
  return "keyspace " + keyspace + " is not in the backup, because it " +
         kReasons.at(static_cast<size_t>(why));
}

std::string backup_title(const Backup& backup) {
  return "backup " + backup.path + " of cluster " + backup.map.cluster.to_hex() + ", begun " +
         time_text(backup.time);
}

void warn_if_incomplete(const Backup& backup, const Messages& messages,
                        const std::optional<std::string>& only) {
  for (const auto& [name, saved] : backup.saved) {
    if (only.value_or(name) != name) continue;
    if (saved.may_lack_writes)
      messages.say("warning: keyspace " + name + " in " + backup.path + " is incomplete: " +
                   (is_being_restored(backup.map.keyspace(name))
                        ? "it was saved during an unfinished restore"
                        : "it may lack writes of members that could not be read"));
    if (saved.is_unchecked)
      messages.say("warning: keyspace " + name + " in " + backup.path +
                   " may lack hints: it was read through a coordinator of an earlier release");
    if (!backup.may_be_torn(name)) continue;
    messages.say("warning: keyspace " + name + " in " + backup.path +
                 " may contain only a part of some transactions" +
                 (saved.transactions == SavedTransactions::unrecorded
                      ? ", because a version before 0.5.0 has saved it"
                      : ""));
  }
}

bool Backup::may_be_torn(const std::string& keyspace) const {
  const SavedTransactions transactions = saved.at(keyspace).transactions;
  return transactions == SavedTransactions::unrecorded ? map.keyspace(keyspace)->may_have_intents()
                                                       : transactions == SavedTransactions::torn;
}

std::vector<std::string> Backup::file_paths(const std::string& keyspace) const {
  std::vector<std::string> paths;
  for (size_t i = 0; i < saved.at(keyspace).files.size(); ++i)
    paths.push_back(file_path(keyspace, i));
  return paths;
}

bool Backup::is_incremental() const {
  return std::ranges::any_of(saved, [](const auto& each) { return each.second.files.size() > 1; });
}

// A base is not named NAME.dump, so that no script takes it for the keyspace's present dump.
std::string Backup::file_name(const std::string& keyspace, size_t index) const {
  if (index > 0) return keyspace + "." + std::to_string(index) + ".delta";
  return keyspace + (saved.at(keyspace).files.size() > 1 ? ".base" : ".dump");
}

std::string manifest_text(const Backup& backup, BytesView map_bytes) {
  std::ostringstream text;
  text << first_line(manifest_version(backup)) << "time " << time_text(backup.time) << "\nmap "
       << hash64(map_bytes) << '\n';
  for (const auto& [name, saved] : backup.saved)
    text << "keyspace " << name << ' ' << saved.keys << '\n';
  text << "series " << backup.series << " rank " << microseconds_of(backup.rank) << '\n';
  for (const auto& [name, saved] : backup.saved)
    for (size_t i = 0; i < saved.files.size(); ++i)
      text << "file " << name << ' ' << backup.file_name(name, i) << ' ' << saved.files[i].value()
           << '\n';
  for (const auto& [name, saved] : backup.saved)
    if (saved.transactions != SavedTransactions::unrecorded)
      text << "transactions " << name
           << (saved.transactions == SavedTransactions::whole ? " whole\n" : " torn\n");
  for (const auto& [name, saved] : backup.saved) {
    if (saved.may_lack_writes) text << "incomplete " << name << '\n';
  }
  for (const auto& [name, why] : backup.omitted)
    text << "lacks " << name << ' ' << to_string(why) << '\n';
  return text.str() + check_line(text.str());
}

Result<Backup> read_backup(const std::string& path) {
  const auto corrupt = [&path](const std::string& what) {
    return fail(ErrorKind::corrupt, path + what);
  };
  for (const std::string name : {"/MANIFEST", "/cluster.map"})
    if (::access((path + name).c_str(), F_OK) != 0 && errno == ENOENT)
      return corrupt(name + " is missing");
  KV_ASSIGN(const std::string text, read_file(path + "/MANIFEST", kBackupFileBytesMax));
  KV_ASSIGN(const std::string map_bytes, read_file(path + "/cluster.map", kBackupFileBytesMax));
  const std::string body = text.substr(0, text.rfind("check "));
  if (body + check_line(body) != text) return corrupt("/MANIFEST is damaged");
  unsigned version = kManifestVersionMax;
  while (version > 0 && !body.starts_with(first_line(version))) --version;
  if (version == 0)
    return fail(ErrorKind::format, path + ": written by a newer version of kv-backup");
  Backup backup;
  backup.path = path;
  uint64_t map_hash = 0;
  std::istringstream lines(body);
  for (std::string line; std::getline(lines, line);)
    if (!parse_manifest_line(line, &backup, &map_hash)) return corrupt("/MANIFEST is malformed");
  if (hash64(map_bytes) != map_hash) return corrupt("/cluster.map is damaged");
  KV_ASSIGN(backup.map, decode_map(map_bytes));
  for (const Keyspace& keyspace : backup.map.keyspaces)
    if (!backup.saved.contains(keyspace.name) && !backup.omitted.contains(keyspace.name))
      return corrupt("/MANIFEST lacks keyspace " + keyspace.name);
  for (auto& [name, saved] : backup.saved) {
    if (backup.map.keyspace(name) == nullptr) return corrupt("/MANIFEST is malformed");
    if (saved.files.empty()) saved.files.emplace_back();
    // Version 0.7.0 does not know the mark, and saves such a keyspace as complete.
    saved.may_lack_writes |= is_being_restored(backup.map.keyspace(name));
  }
  return backup;
}

}  // namespace kv
