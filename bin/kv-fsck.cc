// kv-fsck: verifies everything in a stopped daemon's data directory, and writes nothing.
#include "libkv/cli/options.h"
#include "libkv/inspect/fsck_command.h"

int main(int argc, char** argv) {
  kv::FsckOptions options;
  const kv::Program program{
      .name = "kv-fsck",
      .summary = "Check a stopped daemon's data directory for corruption",
      .arguments = {{"DIR", "the directory that contains meta.sqlite: DATA/node or DATA/gossip",
                     &options.directory}},
      .options = {{"--json", "", "print JSON Lines", &options.json}},
      .examples = {{"kv-fsck /var/lib/kv/member-1/node", "check a kv-node's files"},
                   {"kv-fsck --json DIR | jq 'select(.finding == \"corrupt\")'",
                    "print only the corruption, as JSON"}},
      .notes =
          "Stop the daemon first. kv-fsck writes and repairs nothing.\n"
          "See kv-fsck(1) for what to do about a finding.",
  };
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_fsck(options, kv::Messages(program.name)));
}
