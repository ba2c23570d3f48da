// Putting, or deleting, a stream of records: pipelined, in batches, in bounded memory. A record
// that is bad, refused or unknown goes to the rejects file with its reason and costs only itself;
// the file is JSON Lines which, read again, tries once more what is worth it.
#pragma once

#include <optional>
#include <string>

#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/cli/record_reader.h"
#include "libkv/command/keys/condition.h"
#include "libkv/command/session.h"
#include "libkv/frontend/put_ttl.h"

namespace kv {

struct BulkPutOptions {
  bool tombstones = false;  ///< Delete the keys that are read.
  PutMode mode = PutMode::over_what_is_there;
  std::optional<CausalContext> context;  ///< For every record that brings none.
  Condition condition;
  ExpiryOptions expiry;
  bool keeps_expiry = false;  ///< A record's expiry overrides any time to live.
  CsvOptions csv;
  uint8_t w = 0;
  bool strict = false;
  std::optional<std::string> rejects;  ///< A file to be written.
  bool names_keys = false;             ///< Messages tell keys, not places in the input.
  bool refuses_pairs = false;          ///< Keys come as lines, which could be kv-scan's pairs.
  /// A file with the number of records that are settled; read first, kept up to date.
  std::optional<std::string> resume;
  bool keeps_position = false;  ///< That file stays when nothing is left to resume.
  bool is_quiet = false;        ///< Only failures and warnings are printed.
};

struct BulkPutFigures {
  uint64_t read = 0, skipped = 0, stored = 0, rejected = 0;
  bool deletes = false;            ///< `stored` counts deletes.
  ExitCode code = ExitCode::done;  ///< Of all outcomes together.
};

/// Runs until the end of the reader. Messages name the records that were rejected (the first few of
/// them, where there is a rejects file). Errors: of an input that cannot be read at all, and io of
/// a file named in the options. An input that fails behind its first record is told, and counts in
/// the figures' code.
Result<BulkPutFigures> bulk_put(Session& session, RecordReader& reader,
                                const BulkPutOptions& options, const Messages& messages);

/// Stores all records on stdin, or deletes all keys on it, and prints the closing line. Tells its
/// failures. With `resume`, SIGINT and SIGTERM end the process only after the records that were
/// read are done, and their position is saved.
ExitCode bulk_put_stdin(Session& session, RecordFormat format, const BulkPutOptions& options,
                        const Messages& messages);

/// The closing line: `read 60000, stored 59999, rejected 1 in 3.2 s (18750/s)`.
std::string summary(const BulkPutFigures& figures, Duration took);

}  // namespace kv
