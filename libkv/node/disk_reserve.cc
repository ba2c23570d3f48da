#include "libkv/node/disk_reserve.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/base/random.h"

namespace kv {

namespace {

/// A reserved segment serves one start, or about a thousand deletes.
constexpr uint64_t kReservedSegmentBytes = 256u << 10;

/// True if an earlier run has left the file.
bool has_file(FileSystem& files, const std::string& path, uint64_t bytes) {
  if (!files.exists(path).value_or(false)) return false;
  const auto file = files.open(path, OpenMode::write);
  if (!file || (*file)->size().value_or(0) < bytes) return false;
  std::string first(std::min<uint64_t>(bytes, 8), '\0');
  if (!(*file)->read_at(0, first) || first.find_first_not_of('\0') != std::string::npos)
    return true;
  // A file of zeros has no space if the file system only pretends to reserve.
  return (*file)->reserve(bytes).value_or(true);
}

/// Returns false if the file system cannot reserve space.
Result<bool> make_file(FileSystem& files, const std::string& path, uint64_t bytes) {
  KV_ASSIGN(const std::unique_ptr<File> file, files.open(path, OpenMode::write));
  return file->reserve(bytes);
}

/// Takes the space by writing. The bytes are random, so that neither compression nor deduplication
/// can save any of it.
Status fill_file(FileSystem& files, const std::string& path, uint64_t bytes, uint64_t seed) {
  constexpr uint64_t kPieceBytes = 1u << 20;
  KV_ASSIGN(const std::unique_ptr<File> file, files.open(path, OpenMode::write));
  Random random(seed);
  for (uint64_t offset = 0; offset < bytes; offset += kPieceBytes) {
    std::string piece(std::min(kPieceBytes, bytes - offset), '\0');
    for (char& byte : piece) byte = static_cast<char>(random.next());
    if (Status written = file->write_at(offset, piece); !written) {
      (void)file->truncate(0);  // A part of the file would never be given up.
      return written;
    }
  }
  return file->sync();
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
    if (made && !*made) found.status = fill_file(files, path, settings.bytes, found.free);
    found.is_whole = found.status.has_value();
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
