// Scans the keys of the session's keyspace in the form that a dump has. Not thread-safe.
//
// The scan reads the hints and every replica that is up. By default it fails if the other members
// could have acknowledged a write on their own.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/cli/program.h"
#include "libkv/cli/progress.h"
#include "libkv/command/backup/dump_format.h"
#include "libkv/command/bulk/merged_scan.h"

namespace kv {

struct LiveScanOptions {
  std::optional<std::string> prefix = {};
  Replicas r = {};
  bool sloppy = false;
  bool shows_progress = true;                ///< On a terminal.
  std::vector<PartitionId> partitions = {};  ///< As in MergedScan::Options.
  std::function<Status()> meanwhile = {};    ///< The same.
  bool reads_what_is_left = false;           ///< The same.
  bool is_for_comparison = false;            ///< The keyspace's R suffices.

  /// Returns true if the user has chosen a quorum, whose result may be incomplete.
  bool accepts_gaps() const { return sloppy || r.count != 0; }
};

class LiveKeys final : public KeySource {
 public:
  /// The session must outlive this.
  LiveKeys(Session& session, const LiveScanOptions& options);

  Result<std::optional<DumpedKey>> next() override;

  MergedScan& scan() { return scan_; }
  uint64_t keys() const { return counts_.keys; }
  /// Returns a text such as `dumped 3 keys, 40 bytes in 0.01 s from keyspace default`.
  std::string summary() const;

 private:
  Session& session_;
  MergedScan scan_;
  DumpCounts counts_;
  uint64_t bytes_ = 0;
  const Instant began_;
  const bool shows_progress_;
  Progress progress_;
};

}  // namespace kv
