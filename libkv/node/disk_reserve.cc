#include "libkv/node/disk_reserve.h"

#include <memory>
#include <utility>

#include "libkv/base/planted.h"

namespace kv {

namespace {

constexpr uint64_t kReservedSegmentBytes = 256u << 10;

/// True if an earlier run has left the file.
bool has_file(FileSystem& files, const std::string& path, uint64_t bytes) {
  if (!files.exists(path).value_or(false)) return false;
  const auto file = files.open(path, OpenMode::read);
  return file && (*file)->size().value_or(0) >= bytes;
}

/// True if the file has its room now. Where a file system sets none aside, there is nothing to
/// keep.
Result<bool> make_file(FileSystem& files, const std::string& path, uint64_t bytes) {
  KV_ASSIGN(const std::unique_ptr<File> file, files.open(path, OpenMode::write));
  return file->reserve(bytes);
}

Status give_up_file(FileSystem& files, const std::string& path) {
  KV_ASSIGN(const std::unique_ptr<File> file, files.open(path, OpenMode::write));
  return file->truncate(0);
}

/// Makes those that are missing. Each gets its name only when it has its space, because the log may
/// take it at any moment.
Status make_reserved_segments(FileSystem& files, const std::string& directory, uint64_t bytes) {
  const std::string unfinished = directory + "/reserve.new";
  for (uint64_t number = 1; number <= bytes / kReservedSegmentBytes; ++number) {
    const std::string path = directory + "/" + std::to_string(number) + ".reserve";
    if (files.exists(path).value_or(true)) continue;
    KV_ASSIGN(const bool has_space, make_file(files, unfinished, kReservedSegmentBytes));
    if (!has_space) return {};
    KV_TRY(files.rename(unfinished, path));
  }
  return {};
}

}  // namespace

DiskReserve::DiskReserve(Environment& environment, Settings settings)
    : environment_(environment),
      settings_(std::move(settings)),
      path_(settings_.directory + "/reserve"),
      tasks_(environment.executor) {}

void DiskReserve::on_time(Instant now) {
  if (settings_.bytes == 0 || runs_ || now < next_) return;
  runs_ = true;
  next_ = now + settings_.interval;
  auto found = std::make_shared<Look>();
  tasks_.run(
      Lane::metadata,
      [&files = environment_.files, path = path_, settings = settings_, found,
       was_whole = is_whole_] { *found = look(files, path, settings, was_whole); },
      [this, found] {
        runs_ = false;
        looked(*found);
      });
}

DiskReserve::Look DiskReserve::look(FileSystem& files, const std::string& path,
                                    const Settings& settings, bool was_whole) {
  Look found{{}, 0, was_whole || has_file(files, path, settings.bytes)};
  const auto measure = [&] {
    const Result<uint64_t> free = files.free_bytes(settings.directory);
    if (!free) found.status = fail(free.error());
    found.free = free.value_or(0);
    return free.has_value();
  };
  if (!measure()) return found;
  if (found.free < settings.bytes / 2 && found.is_whole && !KV_PLANTED(keep_reserve_when_full)) {
    found.status = give_up_file(files, path);
    found.is_whole = !found.status;
    measure();
  } else if (found.free >= 3 * settings.bytes && !found.is_whole) {
    const Result<bool> made = make_file(files, path, settings.bytes);
    if (!made) found.status = fail(made.error());
    found.is_whole = made.has_value();
    measure();
  }
  if (found.free >= settings.bytes / 2) {
    // A failure must not hide that the disk is full. The next look tries again.
    (void)make_reserved_segments(files, settings.directory, settings.bytes / 4);
    measure();
  }
  return found;
}

void DiskReserve::looked(const Look& found) {
  if (!found.status) {
    environment_.log.warning("disk_reserve_failed", {{"what", found.status.error().what}});
    return;
  }
  is_whole_ = found.is_whole;
  free_ = found.free;
  // Without the file, what it gave up is not for values.
  const uint64_t needed = is_full_ || !is_whole_ ? 2 * settings_.bytes : settings_.bytes;
  const bool is_full = found.free < needed + settings_.unflushed();
  if (is_full == is_full_) return;
  is_full_ = is_full;
  environment_.log.warning(is_full ? "disk_is_full" : "disk_has_room",
                           {{"free_bytes", found.free}, {"takes", is_full ? "deletes" : "all"}});
}

}  // namespace kv
