// kv-txn changes several keys in one step: by lines of JSON, or by a Unix filter.
//
//   snapshot ─▶ filter ─▶ transaction, if all keys are still as they were read ─▶ exit 0
//      ▲                              │ one is not
//      └──────────────────────────────┘
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/command/session.h"
#include "libkv/frontend/put_ttl.h"

namespace kv {

struct TxnOptions {
  std::vector<std::string> keys;    ///< With `sync`: the directory.
  std::optional<std::string> sync;  ///< The prefix (sync_command.h).
  std::optional<std::string> with;  ///< The filter, a shell command.
  ExpiryOptions expiry;
  bool json_lines = false, print = false, dry_run = false, yes = false;
};

ExitCode run_txn(const TxnOptions& options, const ClientFlags& flags, const Messages& messages);

/// Errors: invalid, denied, unavailable, unknown, conflict.
Result<msg::PutDone> transact(Session& session, msg::ClientTxn txn);

/// Reads the keys as of one moment. A missing key has a record without a sibling.
/// Errors: invalid, denied, unavailable.
Result<std::vector<msg::KeyRecord>> read_snapshot(Session& session,
                                                  const std::vector<std::string>& keys);

}  // namespace kv
