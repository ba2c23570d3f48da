// kv-repair-now: compares copies of partitions at once, and waits until all are proven equal.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/command/session.h"

namespace kv {

struct RepairOptions {
  std::optional<uint64_t> member, partition;  ///< Left out: all.
  std::optional<std::string> keyspace;        ///< Its partitions only.
  bool show = false;                          ///< Begin nothing: show when each was proven equal.
  bool verify = false;                        ///< First read the copies from the disks.
  bool reclaim = false;                       ///< Compare nothing: reclaim disk space.
  bool json = false;
};

ExitCode run_repair(const RepairOptions& options, const ClientFlags& flags,
                    const Messages& messages);

/// Returns nothing if the partition's copies were never found equal, or if nobody tells.
std::optional<double> seconds_since_proven_equal(Session& session, const std::string& keyspace,
                                                 uint64_t partition, const Messages& messages);
/// [{placement, partition, seconds_since_proven_equal}] as those coordinators' members know it.
Report proofs_of_partitions(Session& session, const std::vector<Endpoint>& coordinators,
                            const Messages& messages);

}  // namespace kv
