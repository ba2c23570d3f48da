// kv-recover: gives stopped members a cluster map that the voters cannot agree on any more.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"

namespace kv {

struct RecoverOptions {
  std::string action;  ///< state, plan or apply.
  std::vector<std::string> files;
  std::optional<std::string> output, lost;
  bool new_cluster = false, yes = false, dry_run = false, json = false;
};

ExitCode run_recover(const RecoverOptions& options, const Messages& messages);

}  // namespace kv
