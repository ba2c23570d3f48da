// kv-del deletes keys: those named, those on stdin, or all with a prefix.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/cli/program.h"
#include "libkv/command/keys/condition.h"

namespace kv {

struct DeleteOptions {
  std::vector<std::string> keys;  ///< `-` alone: they come on stdin.
  bool null = false, json_lines = false, tsv = false;
  bool keys_only = false;  ///< The user states that stdin has no values.
  std::optional<std::string> prefix;
  bool yes = false;  ///< Do not ask before deleting by prefix.
  std::optional<std::string> context;
  ConditionOptions condition;
  Replicas w;
  bool strict = false;
  std::optional<std::string> rejects, resume;
  bool is_dry_run = false, keeps_position = false, is_quiet = false;
};

ExitCode run_delete(const DeleteOptions& options, const ClientFlags& flags,
                    const Messages& messages);

}  // namespace kv
