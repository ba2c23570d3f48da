// kv-merge: a key's siblings through a Unix filter, and its output put back in their place.
#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/command/keys/merge_command.h"

int main(int argc, char** argv) {
  kv::MergeOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-merge",
      .summary = "Merge the siblings of a key by a Unix filter",
      .arguments = {{"KEY", "the key", &options.key}},
      .options =
          {
              {"--with", "CMD",
               "the filter, a shell command: it reads the values, each ending in a newline, and "
               "writes the new one",
               &options.with},
              {"--files", "", "give CMD the values as files, named by \"$@\", for any bytes",
               &options.files},
              {"--allow-empty", "", "store the output of CMD even if it is empty",
               &options.allows_empty},
              {"--ttl", "DURATION", "let the merged value expire after this time",
               &options.expiry.ttl},
              {"--no-expiry", "", "let the merged value never expire", &options.expiry.never},
              {"--r", "N", "wait for N replicas of a get instead of the keyspace's R", &options.r},
              {"--w", "N", "wait for N replicas of a put instead of the keyspace's W", &options.w},
              {"--strict", "", "count only the key's own replicas, not fallbacks", &options.strict},
          },
      .examples = {{"kv-merge cart:7 --with 'jq -s \"add | unique\"'",
                    "JSON arrays, each item once"},
                   {"kv-merge profile:7 --with 'jq -s add'", "JSON objects"},
                   {"kv-merge tags:7 --with 'sort -u'", "sets of lines"},
                   {"kv-merge photo:7 --files --with 'cat \"$(ls -S \"$@\" | head -n 1)\"'",
                    "the largest one"}},
      .notes =
          "Exit: 0 merged, or there were no siblings, 1 no such key, 3 unavailable, 4 unknown,\n"
          "5 others keep writing it, 8 the filter failed (nothing was stored).",
  };
  kv::add_client_options(program, flags);
  kv::add_trace_option(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_merge(options, flags, kv::Messages(program.name)));
}
