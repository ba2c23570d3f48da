// kv-repair-now --verify: has kv-nodes read their copies from the disk, and waits until they have.
// A comparison of copies looks at Merkle trees alone, and so misses a block that has rotted unread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "libkv/cli/message.h"
#include "libkv/command/admin/disk_reading.h"
#include "libkv/command/session.h"

namespace kv {

struct CopiesToVerify {
  std::map<uint64_t, Endpoint> members;          ///< With their coordinators.
  std::optional<uint64_t> placement, partition;  ///< Left out: all.
};

/// Names the members with damaged copies. kv-repair mends those by itself.
/// Errors: denied; unavailable: a member does not answer, or `deadline` has passed.
Result<CopyCounts> verify_copies(Session& session, const CopiesToVerify& copies, Instant deadline,
                                 const Messages& messages);

}  // namespace kv
