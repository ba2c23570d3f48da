// kv-repair-now --reclaim: returns the space of deleted, expired and replaced values to the disks
// now. It has the kv-repairs purge all dead records, and then the kv-nodes compact their tables.
#pragma once

#include <cstdint>
#include <optional>

#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/command/session.h"

namespace kv {

struct ReclaimOptions {
  std::optional<uint64_t> member;  ///< Only this one compacts. Purges are always of all.
  Instant deadline = Instant::max();
  bool json = false;
};

/// Prints each member's disk use before and after. Returns *unavailable* if some space could not be
/// reclaimed, and says why. Errors: denied, not_found (the member), unavailable.
Result<ExitCode> reclaim_space(Session& session, const ReclaimOptions& options,
                               const Messages& messages);

}  // namespace kv
