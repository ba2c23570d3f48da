#include "libkv/command/backup/backup_directory.h"

#include <algorithm>
#include <filesystem>
#include <sstream>

#include <fcntl.h>
#include <unistd.h>

#include "libkv/base/hash.h"
#include "libkv/base/posix_error.h"
#include "libkv/cli/units.h"
#include "libkv/codec/map_codec.h"
#include "libkv/command/backup/dump_format.h"
#include "libkv/command/context_file.h"
#include "libkv/command/keys/shown_record.h"

namespace kv {

namespace {

constexpr BytesView kManifestStart = "kv-backup 1\n";
constexpr size_t kBackupFileBytesMax = 64u << 20;

Error at_path(const std::string& path, const Error& error) {
  return {error.kind, path + ": " + error.what};
}

bool is_present(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0;
}

std::string check_line(BytesView text) {
  return "check " + std::to_string(hash64(text)) + "\n";
}

std::string manifest_text(const Backup& backup, BytesView map_bytes) {
  std::string text = std::string(kManifestStart) + "time " + backup.time + "\nmap " +
                     std::to_string(hash64(map_bytes)) + "\n";
  for (const auto& [name, keys] : backup.keys)
    text += "keyspace " + name + " " + std::to_string(keys) + "\n";
  return text + check_line(text);
}

Result<Backup> read_backup(const std::string& path) {
  for (const char* name : {"/MANIFEST", "/cluster.map"})
    if (::access((path + name).c_str(), F_OK) != 0 && errno == ENOENT)
      return fail(ErrorKind::corrupt, path + name + " is missing");
  KV_ASSIGN(const std::string text, read_file(path + "/MANIFEST", kBackupFileBytesMax));
  KV_ASSIGN(const std::string map_bytes, read_file(path + "/cluster.map", kBackupFileBytesMax));
  const std::string body = text.substr(0, text.rfind("check "));
  if (body + check_line(body) != text)
    return fail(ErrorKind::corrupt, path + "/MANIFEST is damaged");
  if (!body.starts_with(kManifestStart))
    return fail(ErrorKind::format, path + ": written by a newer version of kv-backup");
  Backup backup;
  backup.path = path;
  std::istringstream words(body.substr(kManifestStart.size()));
  std::string label, name;
  uint64_t map_hash = 0;
  words >> label >> backup.time >> label >> map_hash;
  for (uint64_t keys = 0; words >> label >> name >> keys;) backup.keys[name] = keys;
  if (hash64(map_bytes) != map_hash)
    return fail(ErrorKind::corrupt, path + "/cluster.map is damaged");
  KV_ASSIGN(backup.map, decode_map(map_bytes));
  for (const Keyspace& keyspace : backup.map.keyspaces)
    if (!backup.keys.contains(keyspace.name))
      return fail(ErrorKind::corrupt, path + "/MANIFEST lacks keyspace " + keyspace.name);
  return backup;
}

/// Returns the paths of the backups in a directory, by their numbers.
Result<std::map<uint64_t, std::string>> list_backups(const std::string& directory) {
  const auto names = PosixFileSystem().list(directory);
  if (!names) return fail(local_failure(names.error()));
  std::map<uint64_t, std::string> paths;
  for (const std::string& name : *names) {
    const size_t dash = name.find('-');
    const Result<uint64_t> number = parse_number(name.substr(0, dash));
    const bool has_time =
        dash != std::string::npos && name.size() - dash == 17 && name.back() == 'Z';
    if (number && has_time) paths[*number] = std::filesystem::path(directory) / name;
  }
  return paths;
}

Status remove_tree(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  return error ? fail(ErrorKind::io, path + ": remove: " + error.message()) : Status();
}

Status write_durably(const std::string& path, const std::function<Status(ByteSink&)>& write) {
  const int descriptor = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (descriptor < 0) return fail(local_failure(posix_error(path, "create", errno)));
  Output output(descriptor, path);
  Status written = write(output);
  if (written) written = output.flush();
  if (written && ::fsync(descriptor) != 0) written = fail(posix_error(path, "sync", errno));
  const Status closed = output.finish();
  return written ? closed : written;
}

}  // namespace

Result<Backup> find_backup(const std::string& path) {
  if (is_present(path + "/MANIFEST") || is_present(path + "/cluster.map")) return read_backup(path);
  if (!is_present(path)) return fail(ErrorKind::invalid, path + ": there is no such directory");
  KV_ASSIGN(const auto paths, list_backups(path));
  if (paths.empty()) return fail(ErrorKind::invalid, path + ": there is no backup of kv-backup");
  KV_ASSIGN(Backup newest, read_backup(paths.rbegin()->second));
  for (auto older = paths.rbegin(); older != paths.rend(); ++older) {
    const Result<Backup> other = read_backup(older->second);
    if (other && other->map.cluster != newest.map.cluster)
      return fail(ErrorKind::invalid, path +
                                          " has backups of several clusters: name one, such as " +
                                          newest.path + " or " + other->path);
  }
  return newest;
}

Status with_dump(const Backup& backup, const std::string& keyspace,
                 const std::function<Status(int descriptor)>& read) {
  const std::string path = backup.dump_path(keyspace);
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0 && errno == ENOENT) return fail(ErrorKind::corrupt, path + " is missing");
  if (descriptor < 0) return fail(local_failure(posix_error(path, "open", errno)));
  Status status = read(descriptor);
  ::close(descriptor);
  return status;
}

Status verify_dump(const Backup& backup, const std::string& keyspace) {
  const std::string path = backup.dump_path(keyspace);
  return with_dump(backup, keyspace, [&](int descriptor) -> Status {
    DescriptorSource source(descriptor, path);
    DumpReader reader(source);
    for (;;) {
      const auto key = reader.next();
      if (!key && key.error().kind == ErrorKind::invalid)
        return fail(ErrorKind::corrupt, path + " is no dump any more");
      if (!key) return fail(at_path(path, key.error()));
      if (!*key) break;
    }
    if (reader.counts().keys == backup.keys.at(keyspace)) return {};
    return fail(ErrorKind::corrupt, path + " is not the dump that MANIFEST lists");
  });
}

Result<std::unique_ptr<NewBackup>> NewBackup::begin(const std::string& directory, ClusterMap map,
                                                    WallTime now) {
  if (is_present(directory + "/MANIFEST"))
    return fail(ErrorKind::invalid, directory + " is a backup itself: name the directory above it");
  std::unique_ptr<NewBackup> made(new NewBackup(directory));
  if (const Status there = made->files_.make_directories(directory); !there)
    return fail(local_failure(there.error()));
  auto lock = made->files_.lock_directory(directory);
  if (!lock && lock.error().kind == ErrorKind::locked)
    return fail(ErrorKind::locked, directory + ": another kv-backup is writing there");
  if (!lock) return fail(local_failure(lock.error()));
  made->lock_ = std::move(*lock);
  KV_TRY(remove_tree(made->partial()));
  KV_TRY(made->files_.make_directories(made->partial()));
  made->backup_ = {made->partial(), time_text(now), std::move(map), {}};
  return made;
}

NewBackup::~NewBackup() {
  if (lock_) static_cast<void>(remove_tree(partial()));
}

Status NewBackup::add_dump(const std::string& keyspace,
                           const std::function<Result<uint64_t>(ByteSink&)>& write) {
  return write_durably(backup_.dump_path(keyspace), [&](ByteSink& sink) -> Status {
    KV_ASSIGN(backup_.keys[keyspace], write(sink));
    return {};
  });
}

Result<std::string> NewBackup::commit() {
  const std::string map_bytes = encode_map(backup_.map);
  const auto write_text = [this](const char* name, const std::string& text) {
    return write_durably(partial() + name, [&text](ByteSink& sink) { return sink.write(text); });
  };
  KV_TRY(write_text("/cluster.map", map_bytes));
  KV_TRY(write_text("/MANIFEST", manifest_text(backup_, map_bytes)));
  KV_TRY(files_.sync_directory(partial()));
  // The number orders backups, since a clock may have been wrong.
  KV_ASSIGN(const auto others, list_backups(directory_));
  std::string name = std::to_string(others.empty() ? 1 : others.rbegin()->first + 1);
  name.insert(0, 6 - std::min<size_t>(6, name.size()), '0');
  std::string time = backup_.time.substr(0, backup_.time.find('.'));
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  backup_.path = std::filesystem::path(directory_) / (name + "-" + time + "Z");
  KV_TRY(files_.rename(partial(), backup_.path));
  KV_TRY(files_.sync_directory(directory_));
  return backup_.path;
}

Result<std::vector<std::string>> NewBackup::keep_newest(uint64_t count) {
  KV_ASSIGN(const auto paths, list_backups(directory_));
  std::vector<std::string> removed;
  uint64_t seen = 0;
  for (auto each = paths.rbegin(); each != paths.rend(); ++each) {
    const Result<Backup> backup = read_backup(each->second);
    if (!backup || backup->map.cluster != backup_.map.cluster || ++seen <= count) continue;
    KV_TRY(files_.rename(backup->path, partial()));
    KV_TRY(files_.sync_directory(directory_));
    KV_TRY(remove_tree(partial()));
    removed.push_back(backup->path);
  }
  return removed;
}

}  // namespace kv
