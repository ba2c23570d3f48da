// kv-member shows what a change of the members would move, has the voters agree on it, and, with
// --wait, waits until everything has moved. The moves go on without it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"

namespace kv {

class Session;

struct MemberOptions {
  std::vector<std::string> words;  ///< `list`, or a change (member_change.h); `plan` before it.
  bool yes = false;                ///< Do not ask.
  bool dry_run = false;            ///< Show the plan, and change nothing.
  bool wait = false;
  bool standby = false;            ///< add: it gets no partitions yet.
  std::optional<uint64_t> weight;  ///< add: in place of that in its settings.
  bool last_copies = false;        ///< dead: although keys may have no other copy.
  bool if_absent = false;          ///< add: the same member is no error, and a former one is.
  bool json = false, svg = false;
};

ExitCode run_member(const MemberOptions& options, const ClientFlags& flags,
                    const Messages& messages);
/// The same with a session that `open` makes once the options have been checked.
using OpenSession = std::function<Result<Session>()>;
ExitCode run_member(const MemberOptions& options, const OpenSession& open,
                    const Messages& messages);

}  // namespace kv
