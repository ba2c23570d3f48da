// kv-config --member: the settings with which a member's daemons run.
#pragma once

#include <string>
#include <vector>

#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/command/session.h"

namespace kv {

/// Prints the settings in `names`, or all if it is empty. Daemons that have one value from one
/// origin share a row. REQUIRES: each name is that of a setting.
Result<ExitCode> print_member_settings(const ClientFlags& flags, uint64_t member,
                                       const std::vector<std::string>& names, bool as_json,
                                       const Messages& messages);

}  // namespace kv
