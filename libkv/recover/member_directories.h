// Reads a stopped member's directories for a recovery, and writes the recovery into them. Both hold
// the directories' locks, so they fail while a daemon runs. Blocking file operations.
#pragma once

#include <string>

#include "libkv/base/environment.h"
#include "libkv/recover/recovery_plan.h"

namespace kv {

/// `directory` has the subdirectories gossip and node. If gossip is missing it is created, so that
/// the recovery can be bound to it.
/// Errors: those of DataDirectory::open().
Result<Survivor> read_survivor(Environment& environment, const std::string& directory,
                               const MemberInfo& member);

/// Returns false if the member has this recovery already. No data is changed, only the cluster's id
/// and map. If it is interrupted, the daemons refuse to serve until it is repeated.
/// Errors: invalid (the recovery is not for this member or directory, or the member has a newer
/// map), and those of DataDirectory::open().
Result<bool> apply_recovery(Environment& environment, const std::string& directory,
                            MemberNumber member, const Recovery& recovery);

}  // namespace kv
