// `--rejects FILE`: the records of a bulk command that have failed, as JSON Lines.
//
// FILE may be the command's input, and may hold the only copy of its records. So the new rejects go
// to FILE.partial, which is renamed at the end. The earlier FILE then becomes FILE.old, because a
// producer that dies looks like the end of the input.
//
// A retry must not undo a later record of the input. So a line is overwritten with spaces once its
// key has got a newer value, and such lines are removed at the end.
//
// Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "libkv/base/hash.h"
#include "libkv/base/posix_file.h"
#include "libkv/cli/message.h"
#include "libkv/command/bulk/rejected_keys.h"

namespace kv {

/// Each line of a rejects file begins with this.
constexpr BytesView kRejectStart = "{\"record\":";

class RejectsFile {
 public:
  static constexpr const char* kPartialSuffix = ".partial";
  static constexpr const char* kOldSuffix = ".old";

  /// With `resumes`, it continues FILE.partial, or else a copy of FILE. Otherwise it moves such a
  /// file aside, and tells `messages`. Errors: invalid (FILE is no regular file, or is in use), io.
  static Result<std::unique_ptr<RejectsFile>> open(const std::string& path, bool resumes,
                                                   const Messages& messages);

  /// `place` is that of the record in the input. `record` is null if it is malformed.
  Status add(uint64_t place, const KeyValue* record, const std::string& line);
  /// Notes a record that the run which is resumed has stored or rejected.
  void on_skipped(uint64_t place, const KeyValue& record);
  /// Removes the lines that a stored record has made obsolete.
  Status on_stored(uint64_t place, const KeyValue& record, PutMode mode);
  /// Returns true if the retry of a line will replace this key's values.
  bool will_replace(BytesView key) const { return by_key_.will_replace(key); }
  /// Returns the number of lines that later records have made obsolete.
  uint64_t dropped() const { return dropped_; }
  Status sync();
  /// One of these is the last call. The second leaves the earlier rejects as they are.
  Status publish();
  void abandon();

 private:
  struct Line {
    uint64_t offset = 0, bytes = 0;
  };

  explicit RejectsFile(std::string path)
      : path_(std::move(path)), partial_(path_ + kPartialSuffix) {}
  Status begin(bool resumes, bool may_continue_file, const Messages& messages);
  Status lock_partial();
  Status replace_partial(BytesView start, const std::string& source);
  Status index_earlier_lines();
  Status blank(const Line& line);
  Status blank_earlier_try(uint64_t place, Hash128 identity);

  const std::string path_, partial_;
  std::optional<PosixFile> file_;
  uint64_t size_ = 0, dropped_ = 0;
  RejectedKeys<Line> by_key_;
  // The lines that a resumed run has found, by their places and contents. A line may be another
  // job's, until its record comes.
  std::map<std::pair<uint64_t, Hash128>, Line> earlier_tries_;
  bool is_new_ = false, continues_file_ = false, is_unsynced_ = false;
};

}  // namespace kv
