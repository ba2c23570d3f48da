// The file in which a bulk command saves its position in the input.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "libkv/base/result.h"
#include "libkv/base/time.h"
#include "libkv/command/session.h"

namespace kv {

/// `--resume FILE`: one line, how many records from the input's start are settled (stored or
/// rejected). Replaced whole by rename, about once a second, so that an interrupted run can be
/// taken up again; records settled since are then done twice, which is harmless.
///
/// FILE.sum has a count, a hash of the keyspace and of that many records, the command's name,
/// and a hash of the cluster's and the keyspace's ids, by which another job is recognised. An
/// emptied keyspace has a new id. The file is written after FILE, so its count is never the higher
/// one.
class ResumeFile {
 public:
  /// A missing file means none. Writes it, so that one that cannot be written is an error here.
  /// Errors: invalid (not such a file, or that of another command or keyspace), io, unavailable
  /// (the keyspace's id cannot be checked).
  static Result<std::unique_ptr<ResumeFile>> open(const std::string& path, Session& session,
                                                  std::string command);
  /// Returns true if a resume file at `path` writes or replaces the file `other`.
  static bool uses(const std::string& path, const std::string& other);

  uint64_t settled() const { return at_start_; }
  /// Call it for each record of the input, skipped or not, with a hash of the record.
  /// Errors: invalid (the skipped records are not those that were settled).
  Status note_read(uint64_t hash);
  Status settle_one();
  /// Saves the position unless the descriptor `input` becomes readable within a second.
  Status save_if_idle(int input);
  /// Writes the number now.
  Status save();
  /// It is called before each save, so that the position is never ahead of the rejects on disk.
  void before_saving(std::function<Status()> action) { before_saving_ = std::move(action); }
  /// Removes the files of a job that has nothing left to do, so that they stop no later job.
  static Status remove(const std::string& path);

 private:
  ResumeFile(std::string path, Session& session, std::string command)
      : path_(std::move(path)), command_(std::move(command)), session_(session) {}
  struct Sum {
    uint64_t records = 0, hash = 0;
  };
  Status read();
  Status read_sum();

  const std::string path_, command_;
  Session& session_;
  std::function<Status()> before_saving_;
  uint64_t at_start_ = 0;
  uint64_t keyspace_id_ = 0;  ///< Zero if it is unknown, or there is no such keyspace.
  uint64_t count_ = 0, saved_ = 0;
  Instant next_write_{};
  Sum read_;
  Sum settled_;                     ///< As FILE.sum has it, or is to have it.
  std::deque<uint64_t> unsettled_;  ///< The hash after each record that is read and not settled.
};

}  // namespace kv
