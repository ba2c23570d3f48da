// kv-top: what the members do, live.
#include "libkv/cli/options.h"
#include "libkv/command/status/top_command.h"

int main(int argc, char** argv) {
  kv::TopOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-top",
      .summary = "Show live what each member does",
      .options = {{"--interval", "DURATION", "between two looks (2s)", &options.interval},
                  {"--count", "N", "end after N looks", &options.count},
                  {"--json", "", "print a JSON array for each look", &options.json}},
      .examples = {{"kv-top", "until it is interrupted"},
                   {"kv-top --count 1", "rates of the last two seconds"}},
      .notes = "Latencies are those of the last interval, at each member's coordinator.",
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_top(options, flags, kv::Messages(program.name)));
}
