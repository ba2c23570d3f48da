// kv-top: what the members do, live.
#include "libkv/cli/options.h"
#include "libkv/command/status/top_command.h"

int main(int argc, char** argv) {
  kv::TopOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-top",
      .summary = "Show live what each member does",
      .options =
          {{"--clients", "", "show each client's requests, bytes and refusals", &options.clients},
           {"--keys", "", "show the keys that cause the most load", &options.keys},
           {"--slow", "", "show the last slow requests, and what they waited for", &options.slow},
           {"--interval", "DURATION", "the time between two updates (2s)", &options.interval},
           {"--count", "N", "exit after N updates", &options.count},
           {"--json", "", "print a JSON array for each update", &options.json}},
      .examples = {{"kv-top", "until it is interrupted"},
                   {"kv-top --count 1", "rates of the last two seconds"},
                   {"kv-top --clients --count 1", "who causes the load"}},
      .notes = "Latencies are those of the last interval, at each member's coordinator.",
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_top(options, flags, kv::Messages(program.name)));
}
