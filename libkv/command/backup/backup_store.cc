#include "libkv/command/backup/backup_store.h"

#include <algorithm>
#include <filesystem>

#include <fcntl.h>
#include <strings.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libkv/base/descriptor.h"
#include "libkv/base/posix_error.h"
#include "libkv/codec/map_codec.h"
#include "libkv/command/context_file.h"
#include "libkv/command/keys/shown_record.h"

namespace kv {

namespace {

Error store_error(const Error& error) {
  return error.kind == ErrorKind::no_space ? error : local_failure(error);
}

Result<Descriptor> lock_out_readers(const std::string& path) {
  Descriptor manifest(::open((path + "/MANIFEST").c_str(), O_RDWR | O_CLOEXEC));
  if (::flock(manifest.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return fail(ErrorKind::locked, path + " is being read, and stays until the next run");
  return manifest;
}

/// Starts the write-back of a file early. A long sync at its end would keep the backup from
/// polling.
class WriteBehind final : public ByteSink {
 public:
  WriteBehind(ByteSink& sink, int descriptor) : sink_(sink), descriptor_(descriptor) {}
  Status write(BytesView bytes) override {
    constexpr size_t kStepBytes = 16U << 20;
    if ((bytes_ += bytes.size()) >= kStepBytes) {
      bytes_ = 0;
      // The final sync reports any error.
      ::sync_file_range(descriptor_, 0, 0, SYNC_FILE_RANGE_WRITE);
    }
    return sink_.write(bytes);
  }

 private:
  ByteSink& sink_;
  const int descriptor_;
  size_t bytes_ = 0;
};

std::string backup_name(uint64_t number, WallTime began) {
  std::string name = std::to_string(number);
  name.insert(0, 6 - std::min<size_t>(6, name.size()), '0');
  std::string time = time_text(began);
  time.erase(time.find('.'));
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  return name + "-" + time + "Z";
}

}  // namespace

Result<std::unique_ptr<BackupStore>> BackupStore::open(const std::string& directory) {
  if (::access((directory + "/MANIFEST").c_str(), F_OK) == 0)
    return fail(ErrorKind::invalid, directory + " is a backup itself: name the directory above it");
  std::unique_ptr<BackupStore> store(new BackupStore(directory));
  KV_TRY(store->files_.make_directories(directory).transform_error(store_error));
  struct stat status {};
  if (::geteuid() == 0 && ::stat(directory.c_str(), &status) == 0 && status.st_uid != 0)
    store->owner_ = {status.st_uid, status.st_gid};
  const std::string lock_file = directory + "/LOCK";
  auto lock = store->files_.lock_directory(directory);
  if (!lock && lock.error().kind == ErrorKind::locked)
    return fail(ErrorKind::locked, directory + ": another kv-backup is writing there");
  if (!lock && lock.error().kind != ErrorKind::no_space &&
      (::stat(lock_file.c_str(), &status) == 0 || ::stat(directory.c_str(), &status) == 0) &&
      status.st_uid != ::geteuid())
    return fail(ErrorKind::io,
                lock.error().what + ": it belongs to another user; use chown -R on " + directory);
  KV_ASSIGN(store->lock_, std::move(lock).transform_error(store_error));
  store->give_to_owner(lock_file);
  return store;
}

BackupStore::~BackupStore() {
  if (lock_) static_cast<void>(remove_partial());
}

void BackupStore::give_to_owner(int descriptor) const {
  // Some network file systems refuse this, but they do not store files as root's, either.
  if (owner_) [[maybe_unused]]
    const int changed = ::fchown(descriptor, owner_->first, owner_->second);
}

/// Follows no link, because the owner of the directory could point it at any file.
void BackupStore::give_to_owner(const std::string& path) const {
  if (!owner_) return;
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat status {};
  if (file.valid() && ::fstat(file.get(), &status) == 0 &&
      (S_ISDIR(status.st_mode) || status.st_nlink == 1))
    give_to_owner(file.get());
}

/// Files that another host has open may stay for a while. They are moved out of the way, and a
/// later run removes them.
Status BackupStore::remove_partial() {
  constexpr BytesView kLeftover = ".kv-backup-leftover-";
  std::error_code error;
  for (const std::string& name : files_.list(directory_).value_or(std::vector<std::string>()))
    if (name.starts_with(kLeftover)) std::filesystem::remove_all(directory_ + "/" + name, error);
  // A killed run as root may leave an empty directory that this user cannot list.
  ::rmdir(partial().c_str());
  std::filesystem::remove_all(partial(), error);
  if (error == std::errc::directory_not_empty || error == std::errc::device_or_resource_busy)
    return rename(partial(),
                  directory_ + "/" + std::string(kLeftover) + std::to_string(system_entropy()));
  return error ? fail(ErrorKind::io, partial() + ": remove: " + error.message()) : Status();
}

Status BackupStore::rename(const std::string& from, const std::string& to) {
  const Status renamed = files_.rename(from, to);
  if (renamed || (::access(from.c_str(), F_OK) != 0 && ::access(to.c_str(), F_OK) == 0)) return {};
  return fail(store_error(renamed.error()));
}

Status BackupStore::link(const std::string& from, const std::string& to) {
  if (::linkat(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), AT_SYMLINK_FOLLOW) == 0) return {};
  const Error error = posix_error(from, "link", errno);
  std::error_code ignored;
  return std::filesystem::equivalent(from, to, ignored) ? Status() : fail(error);
}

/// Some network file systems cannot sync a directory, because their server does that for each
/// change.
Status BackupStore::sync_directory(const std::string& path) {
  const Descriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.valid() && (::fsync(directory.get()) == 0 || errno == EINVAL || errno == ENOTSUP))
    return {};
  return fail(store_error(posix_error(path, "sync directory", errno)));
}

Status BackupStore::check_name(const std::string& keyspace, const Backup& backup) const {
  const auto other = std::ranges::find_if(backup.saved, [&keyspace](const auto& each) {
    return ::strcasecmp(each.first.c_str(), keyspace.c_str()) == 0;
  });
  // The file LOCK is found under this name only if case is ignored.
  if (other == backup.saved.end() || ::access((directory_ + "/lock").c_str(), F_OK) != 0) return {};
  return fail(ErrorKind::io, directory_ + " ignores the case of file names, so keyspaces " +
                                 other->first + " and " + keyspace +
                                 " would share their files: save one of them elsewhere");
}

Result<Backup> BackupStore::begin(ClusterMap map, WallTime now,
                                  const std::vector<ListedBackup>& others) {
  KV_TRY(remove_partial());
  KV_TRY(files_.make_directories(partial()).transform_error(store_error));
  give_to_owner(partial());
  Backup backup;
  backup.path = partial();
  backup.time = backup.rank = now;
  backup.map = std::move(map);
  for (const ListedBackup& other : others) {
    next_number_ = std::max(next_number_, other.number + 1);
    backup.rank = std::max(backup.rank, other.rank + 1us);
    if (backup.series == 0 && other.backup) backup.series = other.backup->series;
  }
  if (backup.series == 0) backup.series = system_entropy() | 1;
  return backup;
}

Status BackupStore::write_file(const std::string& path,
                               const std::function<Status(ByteSink&)>& write) const {
  Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file.valid()) return fail(store_error(posix_error(path, "create", errno)));
  give_to_owner(file.get());
  Output output(file.get(), path);
  WriteBehind sink(output, file.get());
  KV_TRY(write(sink));
  KV_TRY(output.flush());
  if (::fsync(file.get()) != 0) return fail(store_error(posix_error(path, "sync", errno)));
  file.release();
  return output.finish();
}

Status BackupStore::commit(Backup* backup) {
  const std::string map_bytes = encode_map_for_commands(backup->map);
  const auto write_text = [this](const char* name, const std::string& text) {
    return write_file(partial() + name, [&text](ByteSink& sink) { return sink.write(text); });
  };
  KV_TRY(write_text("/cluster.map", map_bytes));
  KV_TRY(write_text("/MANIFEST", manifest_text(*backup, map_bytes)));
  KV_TRY(sync_directory(partial()));
  backup->path = std::filesystem::path(directory_) / backup_name(next_number_, backup->time);
  KV_TRY(rename(partial(), backup->path));
  return sync_directory(directory_);
}

bool BackupStore::is_being_read(const std::string& path) {
  return !lock_out_readers(path);
}

Status BackupStore::remove(const std::string& path) {
  // Files that cannot be removed would block the name under which the next backup is written.
  if (::access(path.c_str(), R_OK | W_OK | X_OK) != 0)
    return fail(store_error(posix_error(path, "remove", errno)));
  KV_ASSIGN(std::optional<Descriptor> lock, lock_out_readers(path));
  KV_TRY(remove_partial());
  const Status renamed = rename(path, partial());
  lock.reset();
  // An SMB server does not rename a directory in which a file is open.
  if (!renamed) KV_TRY(rename(path, partial()));
  KV_TRY(sync_directory(directory_));
  return remove_partial();
}

}  // namespace kv
