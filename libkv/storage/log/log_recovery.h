// Recovery of the commit log: applies what is whole, cuts a torn tail, and tells damage apart from
// it. Blocking file operations. Of the newest segment it writes again, as they are, the records
// that count, and syncs them, so that a second recovery gives the same; and it removes spares. Else
// nothing changes on the disk: where it cut the log the manifest is told before anybody writes
// behind it (log_cut.h). What counts and what is damaged is log_chain.h's to say.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/environment.h"
#include "libkv/base/result.h"
#include "libkv/storage/log/log_scan.h"
#include "libkv/storage/log_cut.h"
#include "libkv/storage/recovery_report.h"
#include "libkv/storage/sequence.h"

namespace kv {

/// Reads the beginning of a file piece by piece. What the disk does not give is zeros, and told:
/// where the pieces begin.
/// Errors: io (a read has failed for another reason than a bad sector).
Result<std::vector<uint64_t>> read_around(File& file, std::span<char> bytes);

/// A segment that recovery found; `last` is its last sequence.
struct OldLogSegment {
  std::string path;
  Sequence last;
  uint64_t bytes;
};

struct LogRecoveryOptions {
  std::string directory;
  uint64_t secret = 0;
  Sequence flushed = 0;        ///< Everything up to it is in SSTables.
  Sequence known_durable = 0;  ///< What the manifest knows to have been durable.
  std::vector<LogCut> cuts{};  ///< Of earlier starts, behind which something was written.
};

struct LogRecovery {
  Sequence last_sequence = 0;
  uint64_t next_number = 1;
  bool torn_tail = false;
  std::vector<CorruptRange> corruption;
  std::vector<OldLogSegment> segments;  ///< Oldest first.
  std::vector<LogCut> cuts;  ///< What the next start must know, once something is written.
};

/// What counts of one segment: the records above `flushed` that bring operations, in order.
struct RecoveredSegment {
  std::vector<char> bytes;  ///< Into which the records point.
  std::vector<LogRecord> records;

  BytesView view() const { return {bytes.data(), bytes.size()}; }
};

/// Calls `apply` for each segment that may hold what is not flushed, oldest first. The segment is
/// valid only during the call. Errors: io, format.
Result<LogRecovery> recover_log(FileSystem& files, const LogRecoveryOptions& options,
                                const std::function<void(const RecoveredSegment&)>& apply);

}  // namespace kv
