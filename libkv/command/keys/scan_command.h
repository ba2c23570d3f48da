// What kv-scan does.
#pragma once

#include <optional>
#include <string>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/cli/program.h"
#include "libkv/cli/record_writer.h"
#include "libkv/command/bulk/key_scan.h"

namespace kv {

struct ScanOptions {
  ScanRange range;
  std::optional<uint64_t> limit;
  bool reverse = false, keys_only = false;
  bool unordered = false, snapshot = false;
  std::optional<std::string> segment;  ///< `I/N`. It implies `unordered`.
  bool count = false;                  ///< Print how many keys there are, alone.
  bool meta = false;  ///< Of each key what is known about its values, in their place.
  bool null = false, json_lines = false, tsv = false, siblings = false, expiry = false;
  bool csv = false, header = false;
  std::vector<std::string> columns;  ///< Of JSON objects, for csv.
  Replicas r;
  bool strict = false;
};

/// Writes one record as kv-scan prints it. If its value cannot be shown, the record has none, and
/// the error says why. -0 has no place for such a record: there only the end of the output says
/// that one is missing. `snapshot` is the field of that name, if it has one (snapshot_lines.h).
Status write_scanned(const msg::KeyRecord& found, const ScanOptions& options,
                     const KeyspaceName& origin, bool has_ttl, RecordWriter& writer,
                     std::string_view snapshot = {});

ExitCode run_scan(const ScanOptions& options, const ClientFlags& flags, const Messages& messages);

}  // namespace kv
