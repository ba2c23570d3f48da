// kv-scale watches the load of the members, and lets standby members join or active
// ones stand by (scale_policy.h).
#pragma once

#include <optional>
#include <string>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/command/admin/scale_policy.h"

namespace kv {

struct ScaleOptions {
  ScaleSettings settings;
  uint64_t target = 0, disk_percent = 0, low_percent = 60;  ///< As they are typed.
  Duration latency{};
  Duration interval = 10s;  ///< Between two looks.
  bool once = false;        ///< End after the first look at a whole window.
  bool dry_run = false;     ///< Decide, and change nothing.
  bool json = false;
  std::optional<std::string> replay;  ///< A file of earlier looks, printed without --json.
  /// A directory with the programs `add` and `remove`. None: scale.d beside the settings file.
  std::optional<std::string> hooks;
  Duration hook_timeout = 1h;        ///< For a hook to end, and for an ordered machine to join.
  std::optional<std::string> state;  ///< The directory of the state files.
};

ExitCode run_scale(ScaleOptions options, const ClientFlags& flags, const Messages& messages);

}  // namespace kv
