// kv-access lets clients connect over tcp, each by a key of its own, and takes keys away again.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"

namespace kv {

struct AccessOptions {
  std::vector<std::string> words;  ///< The action, and a client's name if it needs one.
  std::optional<std::string> role;
  std::vector<std::string> keyspaces;     ///< Empty: all.
  std::optional<std::string> dc;          ///< The data centre whose coordinators come first.
  std::optional<std::string> public_key;  ///< Of a client whose file was made in advance.
  bool all_keyspaces = false;
  bool if_absent = false, readmits = false;
  bool json = false;
};

ExitCode run_access(const AccessOptions& options, const ClientFlags& flags,
                    const Messages& messages);

}  // namespace kv
