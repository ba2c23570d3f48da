// kv-repair-now: has copies compared at once.
#include "libkv/cli/options.h"
#include "libkv/command/admin/repair_command.h"

int main(int argc, char** argv) {
  kv::RepairOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-repair-now",
      .summary = "Compare the copies of partitions at once, and wait until all are equal",
      .options = {{"--member", "N", "only copies of this member", &options.member},
                  {"--partition", "P", "only this partition", &options.partition},
                  {"--keyspace", "NAME", "only partitions of this keyspace", &options.keyspace},
                  {"--verify", "",
                   "first read the copies from the disks, and have damaged blocks mended",
                   &options.verify},
                  {"--show", "", "begin nothing: show when each copy was last proven equal",
                   &options.show},
                  {"--json", "", "print JSON", &options.json}},
      .examples = {{"kv-repair-now", "everything, now"},
                   {"kv-repair-now --verify --member 3", "after errors of its disk"},
                   {"kv-repair-now --show", "when each copy was proven equal last"}},
      .notes =
          "kv-repair does the same by itself all the time. Exit: 0 all are equal; 1 there is no "
          "such\n"
          "member, partition or keyspace; 3 a member with a copy is away, or does not answer;\n"
          "6 --verify has found damage where N is 1.",
  };
  kv::add_client_options(program, flags, false);
  for (kv::Option& option : program.options)
    if (option.names == "--timeout")
      option.help = "how long to wait; else as long as more is proven equal";
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_repair(options, flags, kv::Messages(program.name)));
}
