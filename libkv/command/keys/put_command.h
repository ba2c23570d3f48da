// What kv-put does.
#pragma once

#include <optional>
#include <string>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/cli/program.h"
#include "libkv/cli/record_reader.h"
#include "libkv/command/keys/condition.h"
#include "libkv/frontend/put_ttl.h"

namespace kv {

struct PutOptions {
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::optional<std::string> file;
  std::optional<std::string> exact_value;  ///< Of --value: whatever it is, stdin is not read.
  bool null = false, json_lines = false, tsv = false, is_csv = false;
  CsvOptions csv;
  bool keep_expiry = false, allows_empty = false, keeps_position = false, is_quiet = false;
  std::optional<std::string> context, context_to;
  bool sibling = false;
  ConditionOptions condition;
  ExpiryOptions expiry;
  Replicas w;
  bool strict = false;
  std::optional<std::string> rejects, resume;
  bool files = false;                 ///< The arguments are files and trees: put_files.h.
  bool follows_links = false;         ///< With `files`: also within directories.
  std::optional<std::string> prefix;  ///< With `files`: in front of their keys.
  std::vector<std::string> more;      ///< Arguments behind key and value.
};

ExitCode run_put(const PutOptions& options, const ClientFlags& flags, const Messages& messages);

}  // namespace kv
