// Room on the disk that is kept for deletes, so that a full disk can be emptied.
//
// When little is left, values are refused and deletes are not. A file sets room aside besides, as
// others may fill the disk, too: it is given up when nothing else is left, and made again later.
//
//   free space   ≥ 3 × bytes   the file is made, if it is missing
//                ≥ 2 × bytes   values are taken again
//                < 1 × bytes   values are refused
//                < ½ × bytes   the file is given up
//
// Values are refused, and taken again, earlier by what the engine has yet to write into tables: if
// that did not fit, neither the log nor what is deleted would ever leave the disk.
//
// Another program may take what the file gives up, and the commit log needs a new segment after
// each start. So a further quarter of `bytes` is kept in small segments. The log renames one when
// nothing else fits (log_segment_pool.h), and the engine removes some to free a dropped range.
// Missing ones are made whenever ½ × bytes are free.
//
// Lives on the loop's thread, and looks beside it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "libkv/base/environment.h"
#include "libkv/base/lane_tasks.h"

namespace kv {

class DiskReserve {
 public:
  struct Settings {
    std::string directory;
    uint64_t bytes = 0;  ///< 0: nothing is kept, and the disk is never called full.
    Duration interval = 1s;
    std::function<uint64_t()> unflushed = [] { return uint64_t{0}; };  ///< Bytes.
  };
  DiskReserve(Environment& environment, Settings settings);

  /// Looks at the disk when that is due.
  void on_time(Instant now);
  /// Only deletes are to be taken.
  bool is_full() const { return is_full_; }
  /// Returns the free bytes that the last look found; nothing before the first.
  std::optional<uint64_t> free() const { return free_; }

 private:
  struct Look {
    Status status;
    uint64_t free = 0;  ///< Afterwards.
    bool is_whole = false;
  };
  static Look look(FileSystem& files, const std::string& path, const Settings& settings,
                   bool was_whole);
  void looked(const Look& found);

  Environment& environment_;
  const Settings settings_;
  const std::string path_;
  Instant next_{};
  bool is_whole_ = false;  ///< The file is there.
  bool is_full_ = false;
  std::optional<uint64_t> free_;
  bool runs_ = false;
  LaneTasks tasks_;
};

}  // namespace kv
