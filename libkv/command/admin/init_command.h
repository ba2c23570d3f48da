// kv-init waits for each member's kv-gossip, makes the first cluster map from their answers, and
// proposes it to the voters.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "libkv/base/time.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"

namespace kv {

struct InitOptions {
  std::vector<std::string> members;  ///< `NUMBER=ENDPOINT` of each member's kv-gossip.
  uint64_t partitions = 256;
  Duration timeout = 10s;
  bool json = false;
  bool if_absent = false;  ///< A cluster that has these members already is no error.
};

ExitCode run_init(const InitOptions& options, const Messages& messages);

}  // namespace kv
