// kv-dump writes a keyspace, or the keys with a prefix, as one stream for kv-restore.
//
// The scan is strict unless told otherwise. A scan looks at every replica that is up anyway; strict
// adds that R of them must hold all that they are to hold. A member that was wiped and is being
// filled again counts as a replica in a sloppy scan, and a dump that lacked what only it had held
// would look whole.
#pragma once

#include <optional>
#include <string>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/cli/output.h"
#include "libkv/cli/program.h"
#include "libkv/command/session.h"

namespace kv {

struct DumpOptions {
  std::optional<std::string> prefix = {};
  Replicas r = {};
  bool sloppy = false;
};

/// Dumps the session's keyspace, says its summary, and returns the number of keys.
Result<uint64_t> write_dump(Session& session, const DumpOptions& options, ByteSink& sink,
                            const Messages& messages);

ExitCode run_dump(const DumpOptions& options, const ClientFlags& flags, const Messages& messages);

}  // namespace kv
