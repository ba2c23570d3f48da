// kv-txn: changes several keys together, or none of them.
#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/command/keys/sync_command.h"

int main(int argc, char** argv) {
  kv::TxnOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-txn",
      .summary = "Change several keys together, or none of them",
      .arguments = {{"KEY", "a key that the filter reads or changes; with --sync, a directory",
                     &options.keys, 0}},
      .options =
          {{"--with", "CMD",
            "a shell command that reads a JSON object of the keys' values, and prints it changed; "
            "null is a missing key",
            &options.with},
           {"--jsonl", "",
            "read JSON Lines from stdin, each with a key, and optionally a condition and a change",
            &options.json_lines},
           {"--sync", "PREFIX",
            "make the keys with this prefix equal to the directory or the lines", &options.sync},
           {"--dry-run", "", "with --sync: print the difference, and change nothing",
            &options.dry_run},
           {"--yes", "", "with --sync: delete keys without asking", &options.yes},
           {"--ttl", "DURATION",
            "let the new values expire after this time, and unchanged ones no sooner",
            &options.expiry.ttl},
           {"--no-expiry", "", "let the values never expire", &options.expiry.never},
           {"--print", "", "print the filter's output once it is stored", &options.print}},
      .examples = {{R"(kv-txn ann bob --with 'jq ".ann |= tonumber - 5 | .bob |= tonumber + 5"')",
                    "a transfer"},
                   {R"(kv-txn a b --with 'jq "{a: .b, b: .a}"')", "swap two values"},
                   {"kv-txn --sync config/ ./config", "a key for each file, and no others"},
                   {"kv-txn --jsonl <changes",
                    R"(lines such as {"key":"a","if_absent":true,"value":"1"})"}},
      .notes =
          "It needs a keyspace made with --kind cp. CMD runs again if a key changes "
          "meanwhile.\n"
          "Exit: 0 stored, 3 unavailable, 4 unknown, 5 a condition failed, 8 the filter failed.",
  };
  kv::add_client_options(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  const kv::Messages messages(program.name);
  return kv::to_int(options.sync ? kv::run_sync(options, flags, messages)
                                 : kv::run_txn(options, flags, messages));
}
