#include "libkv/storage/log/log_segment_pool.h"

#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/storage/background_limits.h"
#include "libkv/storage/file_names.h"

namespace kv {

namespace {

constexpr size_t kFillBytes = 128 << 10;

Status fill_with_zeros(File& file, uint64_t bytes) {
  const std::string zeros(static_cast<size_t>(std::min<uint64_t>(bytes, kFillBytes)), '\0');
  for (uint64_t offset = 0; offset < bytes; offset += zeros.size()) {
    const auto piece = static_cast<size_t>(std::min<uint64_t>(bytes - offset, zeros.size()));
    KV_TRY(file.write_at(offset, BytesView(zeros).substr(0, piece)));
    file.begin_writeback(offset, piece);  // All at once, it would hold up the log's syncs.
  }
  return {};
}

}  // namespace

bool LogSegmentPool::add(const Spare& spare) {
  const std::lock_guard lock(mutex_);
  if (spares_.size() >= limits::log_spare_segments_max) return false;
  spares_.push_back(spare);
  reserve_bytes_ = 0;
  return true;
}

size_t LogSegmentPool::spares() const {
  const std::lock_guard lock(mutex_);
  return spares_.size();
}

Status LogSegmentPool::keep_spares(size_t count) {
  std::vector<Spare> others;
  {
    const std::lock_guard lock(mutex_);
    const size_t kept = std::min(count, spares_.size());
    others.assign(spares_.begin() + static_cast<ptrdiff_t>(kept), spares_.end());
    spares_.resize(kept);
  }
  Status status;
  for (const Spare& spare : others)
    if (const Status removed = files_.remove(spare.path); !removed) status = removed;
  // Only then is their room free, whatever the file system.
  if (!others.empty()) KV_TRY(files_.sync_directory(directory_));
  return status;
}

Status LogSegmentPool::keep_reserved(size_t count) {
  KV_ASSIGN(std::vector<std::string> names, files_.list(directory_));
  std::erase_if(names, [](const std::string& name) { return !numbered_file(name, ".reserve"); });
  if (names.size() <= count) return {};
  for (size_t i = count; i < names.size(); ++i) KV_TRY(files_.remove(directory_ + "/" + names[i]));
  return files_.sync_directory(directory_);
}

bool LogSegmentPool::take(Spare* spare) {
  const std::lock_guard lock(mutex_);
  if (spares_.empty()) return false;
  *spare = spares_.front();
  spares_.erase(spares_.begin());
  return true;
}

Result<std::string> LogSegmentPool::make_fresh(uint64_t bytes) {
  std::string path;
  {
    const std::lock_guard lock(mutex_);
    path = directory_ + "/" + std::to_string(next_spare_++) + ".spare";
  }
  KV_ASSIGN(auto file, files_.open(path, OpenMode::write));
  const Status ready = give_room(*file, bytes);
  if (!ready) {
    file.reset();
    // The error to tell is the first one; what is left is removed at the next open.
    (void)files_.remove(path);
    return fail(ready.error());
  }
  return path;
}

Status LogSegmentPool::give_room(File& file, uint64_t bytes) {
  bool reserved = false;
  if (bytes != segment_bytes_ || !prewrites_.load(std::memory_order_relaxed)) {
    KV_ASSIGN(reserved, file.reserve(bytes));
  }
  if (!reserved) {
    KV_TRY(fill_with_zeros(file, bytes));
    filled_bytes_.fetch_add(bytes, std::memory_order_relaxed);
  }
  return file.sync();
}

/// Returns a reserved segment of at least `bytes`.
std::optional<LogSegmentPool::Spare> LogSegmentPool::find_reserved(uint64_t bytes) const {
  const auto names = files_.list(directory_);
  if (!names || KV_PLANTED(never_use_reserved_segments)) return std::nullopt;
  for (const std::string& name : *names) {
    if (!numbered_file(name, ".reserve")) continue;
    const std::string path = directory_ + "/" + name;
    const auto file = files_.open(path, OpenMode::read);
    const uint64_t size = file ? (*file)->size().value_or(0) : 0;
    if (size > 0 && size >= bytes) return Spare{path, false, size};
  }
  return std::nullopt;
}

Status LogSegmentPool::prepare_spare() {
  const Result<std::string> path = make_fresh(segment_bytes_);
  if (path) return add({*path, false, segment_bytes_}) ? Status() : files_.remove(*path);
  const auto reserved = path.error().kind == ErrorKind::no_space ? find_reserved(0) : std::nullopt;
  reserve_bytes_ = reserved ? reserved->bytes : 0;
  needs_reserve_ = reserved.has_value();
  return reserved ? Status() : fail(path.error());
}

Result<LogSegmentPool::Segment> LogSegmentPool::open_as(const std::string& path, uint64_t bytes) {
  if (renamed_.path != path) KV_TRY(rename_spare(path, bytes));
  if (!KV_PLANTED(skip_directory_sync)) KV_TRY(files_.sync_directory(directory_));
  KV_ASSIGN(auto file, files_.open(path, OpenMode::write_through));
  return Segment{std::move(file), renamed_.recycled, renamed_.bytes};
}

/// Returns a spare, else a fresh file, else a reserved segment.
Result<LogSegmentPool::Spare> LogSegmentPool::next_file(uint64_t bytes) {
  needs_reserve_ = false;
  if (Spare spare; bytes <= segment_bytes_ && take(&spare)) return spare;
  const uint64_t fresh_bytes = std::max(bytes, segment_bytes_);
  const Result<std::string> fresh = make_fresh(fresh_bytes);
  if (fresh) return Spare{*fresh, false, fresh_bytes};
  const auto reserved =
      fresh.error().kind == ErrorKind::no_space ? find_reserved(bytes) : std::nullopt;
  if (!reserved) return fail(fresh.error());
  // Its size must be durable before a header names it.
  KV_ASSIGN(const auto file, files_.open(reserved->path, OpenMode::write));
  KV_TRY(file->sync());
  return *reserved;
}

Status LogSegmentPool::rename_spare(const std::string& path, uint64_t bytes) {
  KV_ASSIGN(const Spare spare, next_file(bytes));
  if (const Status renamed = files_.rename(spare.path, path); !renamed) {
    // Of another size it would not do as a spare, and goes at the next open.
    if (spare.bytes == segment_bytes_) (void)add(spare);
    return fail(renamed.error());
  }
  renamed_ = {path, spare.recycled, spare.bytes};
  return {};
}

}  // namespace kv
