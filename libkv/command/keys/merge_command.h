// kv-merge resolves a key's siblings by a Unix filter.
//
//   get ─┬─ no such key ─▶ exit 1
//    ▲   ├─ one value ───▶ exit 0
//    │   └─ siblings ────▶ filter ─▶ put over the context of the get
//    └─ others may have written ────────┘
#pragma once

#include <optional>
#include <string>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/cli/program.h"
#include "libkv/frontend/put_ttl.h"

namespace kv {

struct MergeOptions {
  std::string key;
  std::string with;    ///< The filter, a shell command.
  bool files = false;  ///< The values are files, named in its arguments, and not its stdin.
  Replicas r, w;
  bool strict = false;
  ExpiryOptions expiry;
  bool allows_empty = false;
};

ExitCode run_merge(const MergeOptions& options, const ClientFlags& flags, const Messages& messages);

}  // namespace kv
