// Scans the keys of the session's keyspace in the form that a dump has. Not thread-safe.
//
// The scan reads every replica that is up. It is strict by default, so R replicas must be whole. A
// sloppy scan also counts a replica that is refilling, and could lack keys without an error.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/cli/program.h"
#include "libkv/cli/progress.h"
#include "libkv/command/backup/dump_format.h"
#include "libkv/command/bulk/key_scan.h"

namespace kv {

struct LiveScanOptions {
  std::optional<std::string> prefix = {};
  Replicas r = {};
  bool sloppy = false;
  bool shows_progress = true;  ///< On a terminal.
};

class LiveKeys final : public KeySource {
 public:
  /// The session must outlive this.
  LiveKeys(Session& session, const LiveScanOptions& options);

  Result<std::optional<DumpedKey>> next() override;

  uint64_t keys() const { return counts_.keys; }
  /// Returns a text such as `dumped 3 keys, 40 bytes in 0.01 s from keyspace default`.
  std::string summary() const;
  void warn_if_doubtful(const Messages& messages) const { scan_.warn_if_doubtful(messages); }

 private:
  Session& session_;
  KeyScan scan_;
  std::vector<msg::KeyRecord> page_;
  size_t position_ = 0;
  DumpCounts counts_;
  uint64_t bytes_ = 0;
  const Instant began_;
  const bool shows_progress_;
  Progress progress_;
};

}  // namespace kv
