// Files ready to become log segments: recycled ones and fresh ones, all of the full size and with
// their room on the disk. A fresh one is written through with zeros, so that a sync after
// overwriting a part need not write file metadata too; where hardly anybody syncs, or one record
// fills it, it only gets its room, which does not write the segment twice.
//
// If the disk has no space for a fresh one, the log uses a reserved segment (`N.reserve`), if the
// engine's owner has made any. It is renamed, so no other program can take its space in between.
//
// Thread-safe: the loop gives released segments back, the background lane prepares spares and the
// log's lane takes them; one lock guards the list of names.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/environment.h"

namespace kv {

class LogSegmentPool {
 public:
  LogSegmentPool(FileSystem& files, std::string directory, uint64_t segment_bytes)
      : files_(files), directory_(std::move(directory)), segment_bytes_(segment_bytes) {}

  /// Takes over a released segment of the full size. False: there are enough, the file is the
  /// caller's to remove.
  bool take_over(const std::string& path) { return add({path, true, segment_bytes_}); }
  /// True if the next segment has yet to be prepared.
  bool empty() const { return spares() == 0 && !needs_reserve_; }
  size_t spares() const;
  /// The size of a reserved segment, if the disk had no space for the last spare. Otherwise 0.
  uint64_t reserve_bytes() const { return reserve_bytes_; }
  /// Removes all others. Errors: io; they are spares no longer.
  Status keep_spares(size_t count);
  /// Removes all other reserved segments. REQUIRES: open_as() is not running. Errors: io.
  Status keep_reserved(size_t count);
  /// Whether fresh files are written through. They are until this says otherwise.
  void prewrite(bool yes) { prewrites_.store(yes, std::memory_order_relaxed); }
  /// Makes a fresh spare and syncs it, or finds that a reserved segment can take its place.
  /// Errors: io, no_space (then nothing is left behind).
  Status prepare_spare();

  struct Segment {
    std::unique_ptr<File> file;
    bool recycled = false;
    uint64_t bytes = 0;
  };
  /// A file under the name `path`, durable in its directory, with room for at least `bytes`. A
  /// spare if the usual size is enough and there is one. Errors: io; after no_space or busy, the
  /// same call may be repeated.
  Result<Segment> open_as(const std::string& path, uint64_t bytes);

  /// What fresh files were written through with.
  uint64_t filled_bytes() const { return filled_bytes_.load(std::memory_order_relaxed); }
  const std::string& directory() const { return directory_; }
  FileSystem& files() const { return files_; }

 private:
  struct Spare {
    std::string path;
    bool recycled = false;
    uint64_t bytes = 0;
  };
  bool add(const Spare& spare);
  bool take(Spare* spare);
  Status rename_spare(const std::string& path, uint64_t bytes);
  Result<Spare> next_file(uint64_t bytes);
  std::optional<Spare> find_reserved(uint64_t bytes) const;
  Result<std::string> make_fresh(uint64_t bytes);
  Status give_room(File& file, uint64_t bytes);

  FileSystem& files_;
  const std::string directory_;
  const uint64_t segment_bytes_;
  std::atomic<bool> prewrites_ = true;
  std::atomic<bool> needs_reserve_ = false;  // No spare fitted, and a reserved segment exists.
  std::atomic<uint64_t> reserve_bytes_ = 0;
  std::atomic<uint64_t> filled_bytes_ = 0;
  mutable std::mutex mutex_;
  Spare renamed_{};  // The newest segment. Only open_as() uses it.
  std::vector<Spare> spares_;
  uint64_t next_spare_ = 1;
};

}  // namespace kv
