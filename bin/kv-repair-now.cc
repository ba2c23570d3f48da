// kv-repair-now: compares replicas, or reclaims disk space, at once.
#include "libkv/cli/options.h"
#include "libkv/command/admin/repair_command.h"

int main(int argc, char** argv) {
  kv::RepairOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-repair-now",
      .summary = "Compare the replicas of partitions now, or reclaim disk space now",
      .options = {{"--member", "N", "only the replicas of this member", &options.member},
                  {"--partition", "P", "only this partition", &options.partition},
                  {"--keyspace", "NAME", "only the partitions of this keyspace", &options.keyspace},
                  {"--verify", "",
                   "first read the replicas from the disks, and repair damaged blocks",
                   &options.verify},
                  {"--show", "", "only show when each replica was last proven equal to the others",
                   &options.show},
                  {"--reclaim", "", "only purge deleted and expired keys, and compact the tables",
                   &options.reclaim},
                  {"--json", "", "print JSON", &options.json}},
      .examples = {{"kv-repair-now", "return when all replicas are equal"},
                   {"kv-repair-now --verify --member 3", "check member 3 after errors of its disk"},
                   {"kv-repair-now --reclaim", "free disk space, also on a full disk"}},
      .notes =
          "The daemons do all this by themselves, at a slower pace. The exit code is 0 if it is "
          "done,\n"
          "1 if there is no such member, partition or keyspace, 3 if a member is down or a purge\n"
          "has to wait, and 6 if --verify has found damage where N is 1.",
  };
  kv::add_client_options(program, flags, false);
  for (kv::Option& option : program.options)
    if (option.names == "--timeout")
      option.help = "give up after this time (default: wait while it makes progress)";
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_repair(options, flags, kv::Messages(program.name)));
}
