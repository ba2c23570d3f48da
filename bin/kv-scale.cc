// kv-scale: adds and removes members as the load changes.
#include "libkv/cli/options.h"
#include "libkv/command/admin/scale_command.h"

int main(int argc, char** argv) {
  kv::ScaleOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-scale",
      .summary = "Add and remove members as the load changes",
      .options =
          {
              {"--target", "N", "limit for each member's requests per second", &options.target},
              {"--latency", "DURATION", "limit for the p99 latency", &options.latency},
              {"--disk", "PERCENT", "limit for the usage of the fullest disk",
               &options.disk_percent},
              {"--low", "PERCENT",
               "shrink if the load would stay below this share of each limit (60)",
               &options.low_percent},
              {"--window", "DURATION", "how long the load must stay beyond a threshold (1m)",
               &options.settings.window},
              {"--pause", "DURATION", "how long to wait after a change (2m)",
               &options.settings.pause},
              {"--interval", "DURATION", "time between two samples (10s)", &options.interval},
              {"--min", "N", "minimum number of active members (3)", &options.settings.members_min},
              {"--max", "N", "maximum number of active members (1000)",
               &options.settings.members_max},
              {"--once", "", "watch for one window, decide once, and exit", &options.once},
              {"--dry-run", "", "print the decisions, but change nothing", &options.dry_run},
              {"--replay", "FILE", "take the samples from an earlier output, without a cluster",
               &options.replay},
              {"--hooks", "DIR", "directory of the hooks (scale.d beside the settings file)",
               &options.hooks},
              {"--hook-timeout", "DURATION",
               "time for a hook to end, and for an ordered machine to join (1h)",
               &options.hook_timeout},
              {"--state", "DIR",
               "where to record open orders and removals (~/.local/state/kv-scale)",
               &options.state},
              {"--json", "", "print a JSON object for each sample", &options.json},
          },
      .examples = {{"kv-scale --target 20000", "run as a service"},
                   {"kv-scale --target 20000 --dry-run >samples", "see what it would do"},
                   {"kv-scale --target 15000 --replay samples",
                    "try another target on the same load"}},
      .notes =
          "Each sample prints a line: seconds, requests per second, active members, standbys, the\n"
          "p99 in ms, the fullest disk in percent, stay, grow or shrink, and the reason.\n"
          "To grow, kv-scale activates a standby, or runs the hook `add` if there is none.\n"
          "To shrink, it makes the least busy member a standby, preferring those that it added,\n"
          "and runs the hook `remove N` when that member has no replicas left.",
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_scale(std::move(options), flags, kv::Messages(program.name)));
}
