// kv-scale: lets members join and stand by as the load asks for.
#include "libkv/cli/options.h"
#include "libkv/command/admin/scale_command.h"

int main(int argc, char** argv) {
  kv::ScaleOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-scale",
      .summary = "Let members join and stand by as the traffic asks for",
      .options =
          {
              {"--target", "N", "requests a second that a member is to serve at most",
               &options.target},
              {"--latency", "DURATION", "the p99 that clients are to see at most",
               &options.latency},
              {"--disk", "PERCENT", "how full a member's disk is to be at most",
               &options.disk_percent},
              {"--low", "PERCENT",
               "one leaves if the others would have less than this part of each limit (60)",
               &options.low_percent},
              {"--window", "DURATION", "for so long the load must have been so (1m)",
               &options.settings.window},
              {"--pause", "DURATION", "after a change nothing is done for so long (2m)",
               &options.settings.pause},
              {"--interval", "DURATION", "between two looks at the members (10s)",
               &options.interval},
              {"--min", "N", "members that always stay active (3)", &options.settings.members_min},
              {"--max", "N", "members that are active at most (1000)",
               &options.settings.members_max},
              {"--once", "", "watch one window, decide once, and end: for a timer", &options.once},
              {"--dry-run", "", "decide, and change nothing", &options.dry_run},
              {"--replay", "FILE", "decide by an earlier output, without a cluster",
               &options.replay},
              {"--hooks", "DIR",
               "run DIR/add where no member stands by, and DIR/remove N when N has handed on its "
               "partitions "
               "(scale.d beside the settings file)",
               &options.hooks},
              {"--json", "", "print a JSON object for each look", &options.json},
          },
      .examples = {{"kv-scale --target 20000", "run as a service"},
                   {"kv-scale --target 20000 --dry-run >looks", "see what it would do"},
                   {"kv-scale --target 15000 --replay looks", "and with another target"}},
      .notes =
          "Each look prints a line: seconds, requests a second, active members, standby members, "
          "the\n"
          "p99 in ms, percent of the fullest disk; stay, grow or shrink, and why.\n"
          "The member that leaves serves the lowest rate for its weight; former standbys go first.",
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_scale(std::move(options), flags, kv::Messages(program.name)));
}
