// kv-txn --sync makes a prefix equal to JSON Lines or to a directory, in one transaction.
#pragma once

#include "libkv/command/keys/txn_command.h"

namespace kv {

/// REQUIRES: options.sync is set.
ExitCode run_sync(const TxnOptions& options, const ClientFlags& flags, const Messages& messages);

}  // namespace kv
