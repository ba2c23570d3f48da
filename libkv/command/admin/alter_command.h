// kv-keyspace alter: shows the plan of a change of replicas, asks if that is needed, has the voters
// agree on the change, and prints the keyspace.
#pragma once

#include <string>

#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/command/session.h"
#include "libkv/ring/map_change.h"

namespace kv {

struct AlterOptions {
  std::string name;
  KeyspaceChange change = {};
  bool yes = false, dry_run = false, wait = false, json = false;
};

/// Errors: those of change_keyspace(); conflict if another change has replaced this one during the
/// wait.
Result<ExitCode> alter_keyspace(Session& session, const AlterOptions& options,
                                const Messages& messages);

}  // namespace kv
