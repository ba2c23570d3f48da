// The file in which a bulk command saves the records that failed.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "libkv/base/environment.h"
#include "libkv/base/result.h"
#include "libkv/cli/message.h"

namespace kv {

/// Each line of a rejects file begins with this.
constexpr BytesView kRejectStart = "{\"record\":";

/// `--rejects FILE`: one JSON object a line.
///
/// The file may hold the only copy of its records, and a retry may feed them to stdin through a
/// pipe. Such a reader cannot always be told from one that watches for new rejects, and it may not
/// have started yet. So the file is only emptied beside a pipe after its records were copied.
class RejectsFile {
 public:
  /// The file is emptied, or continued with `append`. Tells `messages` where its records were
  /// copied, if they were.
  /// Errors: invalid (it is not a regular file, or is stdin), io, no_space.
  static Result<std::unique_ptr<RejectsFile>> open(const std::string& path, bool append,
                                                   const Messages& messages);
  Status write(const std::string& line);
  Status finish();

 private:
  RejectsFile(std::unique_ptr<File> file, uint64_t offset)
      : file_(std::move(file)), offset_(offset) {}

  std::unique_ptr<File> file_;
  uint64_t offset_;
};

}  // namespace kv
