// kv-get: the value of a key, byte for byte; or of many, as records.
#include <cstdio>

#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/command/keys/get_command.h"

int main(int argc, char** argv) {
  kv::GetOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-get",
      .summary = "Print the value of a key",
      .arguments = {{"KEY", "the key; - reads keys from stdin", &options.keys, 1,
                     "to get that key, use: echo - | kv-get -"}},
      .options =
          {
              {"--siblings", "", "print all siblings, as JSON Lines with value and dot",
               &options.siblings},
              {"--meta", "", "print JSON Lines with each value's timestamp, expiry and size",
               &options.meta},
              {"--context-to", "FILE",
               "save the causal context for kv-put --context; FILE is empty if the read fails",
               &options.context_to},
              {"-0,--null", "", "print KEY NUL VALUE NUL …; keys on stdin end in NUL",
               &options.null},
              {"--jsonl", "", "print JSON Lines; keys on stdin are JSON Lines",
               &options.json_lines},
              {"--tsv", "", "print KEY TAB VALUE, escaped; keys on stdin are also escaped",
               &options.tsv},
              {"--r", "N",
               "wait for N replicas instead of the keyspace's R; N may also be one, quorum, all, "
               "local-quorum or each-quorum",
               &options.r},
              {"--strict", "", "count only a key's own replicas, not fallbacks", &options.strict},
              {"--snapshot", "",
               "read all keys as of one moment, in a cp keyspace; the default "
               "format is --tsv",
               &options.snapshot},
              {"--to", "DIR", "write each value to the file DIR/KEY; new files are private",
               &options.to},
          },
      .examples = {{"kv-get greeting", "print the value, byte for byte"},
                   {"kv-get --context-to ctx cart:7 >cart", "read a value in order to change it"},
                   {"kv-scan --keys -0 | kv-get -0 -", "read the keys from stdin"},
                   {"kv-scan --keys -0 --prefix site/ | kv-get -0 --to back -",
                    "extract files that kv-put --files stored"}},
      .notes = "Exit: 0 found, 1 no such key, 3 unavailable, 5 siblings, 6 corrupt.",
  };
  kv::add_client_options(program, flags);
  kv::add_trace_option(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_get(options, flags, kv::Messages(program.name)));
}
