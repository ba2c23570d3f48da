// What kv-get does.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/cli/program.h"

namespace kv {

struct GetOptions {
  std::vector<std::string> keys;  ///< `-` stands for keys on stdin.
  bool siblings = false;
  bool meta = false;
  std::optional<std::string> context_to;
  bool null = false, json_lines = false, tsv = false;
  Replicas r;
  bool strict = false;
  bool snapshot = false;
  std::optional<std::string> to;  ///< A directory to write the values into: file_tree.h.
};

ExitCode run_get(const GetOptions& options, const ClientFlags& flags, const Messages& messages);

}  // namespace kv
