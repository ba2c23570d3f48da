// kv-sst: shows what is in SSTables and verifies them, without their kv-node.
#include "libkv/cli/options.h"
#include "libkv/inspect/sst_command.h"

int main(int argc, char** argv) {
  kv::SstOptions options;
  const kv::Program program{
      .name = "kv-sst",
      .summary = "Inspect and verify SSTables",
      .arguments = {{"FILE", "an SSTable, such as 000012.sst, or a stopped kv-node's directory",
                     &options.paths, 1}},
      .options = {{"--blocks", "", "print a line for each block", &options.blocks},
                  {"--entries", "", "print a line for each entry", &options.entries},
                  {"--values", "", "with --entries, also print the values", &options.values},
                  {"--verify", "", "print only the findings and a summary", &options.verify},
                  {"--json", "", "print JSON Lines", &options.json}},
      .examples = {{"kv-sst /var/lib/kv/member-1/node", "list the tables by level"},
                   {"kv-sst 000012.sst", "print a table's footer, filter size and properties"},
                   {"kv-sst --entries 000012.sst | cut -f 3", "list its keys"},
                   {"kv-sst --verify *.sst", "find damaged tables and blocks"}},
      .notes = "kv-sst writes nothing. kv-format(5) describes the file format.",
  };
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_sst(options, kv::Messages(program.name)));
}
