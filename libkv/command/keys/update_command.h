// kv-update changes a linearizable key by a Unix filter.
//
//   get ─▶ filter ─▶ put, if the key is still as it was read ─▶ exit 0
//    ▲                            │ it is not
//    └────────────────────────────┘
#pragma once

#include <optional>
#include <string>

#include "libkv/base/time.h"
#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/frontend/put_ttl.h"

namespace kv {

struct UpdateOptions {
  std::string key;
  std::optional<std::string> with;  ///< The filter, a shell command.
  std::optional<std::string> add;   ///< Without this or `with`, only the expiry changes.
  bool print = false, if_present = false, allows_empty = false;
  ExpiryOptions expiry;
  std::optional<Duration> initial_ttl;  ///< For a key that the update creates.
};

ExitCode run_update(const UpdateOptions& options, const ClientFlags& flags,
                    const Messages& messages);

}  // namespace kv
