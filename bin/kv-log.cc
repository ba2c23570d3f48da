// kv-log: shows what is in a commit log and where it ends, and verifies it, without its kv-node.
#include "libkv/cli/options.h"
#include "libkv/inspect/log_command.h"

int main(int argc, char** argv) {
  kv::LogOptions options;
  const kv::Program program{
      .name = "kv-log",
      .summary = "Inspect and verify a commit log",
      .arguments = {{"FILE|DIR", "a segment, such as 000012.log, or a stopped kv-node's directory",
                     &options.paths, 1}},
      .options = {{"--records", "", "print a line for each record instead of each segment",
                   &options.records},
                  {"--operations", "", "print a line for each operation", &options.operations},
                  {"--values", "", "with --operations, also print the values", &options.values},
                  {"--verify", "", "print only the findings and a summary", &options.verify},
                  {"--meta", "FILE",
                   "use this meta.sqlite to read a segment whose header is damaged", &options.meta},
                  {"--json", "", "print JSON Lines", &options.json}},
      .examples = {{"kv-log /var/lib/kv/member-1/node",
                    "list the segments: clean, torn or damaged"},
                   {"kv-log --operations 000012.log | tail", "print the last operations"},
                   {"kv-log --verify DIR", "check whether synced writes were lost"}},
      .notes =
          "Stop the kv-node first. kv-log writes nothing.\n"
          "kv-format(5) describes the file format.",
  };
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_log(options, kv::Messages(program.name)));
}
