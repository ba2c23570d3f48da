// kv-update: a linearizable key through a Unix filter, as one step.
#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/command/keys/update_command.h"

int main(int argc, char** argv) {
  kv::UpdateOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-update",
      .summary = "Change a value atomically, or renew its time to live",
      .arguments = {{"KEY", "the key", &options.key}},
      .options =
          {{"--with", "CMD",
            "a shell command that reads the value (empty for a missing key) and prints the new one",
            &options.with},
           {"--add", "N", "add N to a decimal number; a missing key counts as 0", &options.add},
           {"--if-present", "", "exit 1 if the key does not exist", &options.if_present},
           {"--ttl", "DURATION",
            "let the new value expire after this time; used alone, it renews the current value",
            &options.expiry.ttl},
           {"--initial-ttl", "DURATION", "let the key expire after this time, if this creates it",
            &options.initial_ttl},
           {"--no-expiry", "", "let the value never expire; it may be used alone",
            &options.expiry.never},
           {"--allow-empty", "", "let CMD make an existing value empty", &options.allows_empty},
           {"--print", "", "print the value that was stored", &options.print}},
      .examples = {{"kv-update hits --add 1", "a counter"},
                   {"kv-update --ttl 1h session:7", "keep the value, and let it expire in an hour"},
                   {"kv-update queue --allow-empty --with 'tail -n +2'",
                    "remove the first line of a value"}},
      .notes =
          "--add and --with need a cp keyspace. CMD runs again if the key changes meanwhile.\n"
          "Exit: 0 stored, 1 no such key, 3 unavailable, 4 unknown, 5 others kept changing it,\n"
          "8 the filter failed.",
  };
  kv::add_client_options(program, flags);
  kv::add_trace_option(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_update(options, flags, kv::Messages(program.name)));
}
