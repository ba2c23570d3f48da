// kv-init: makes a cluster out of members that belong to none.
#include "libkv/cli/message.h"
#include "libkv/cli/options.h"
#include "libkv/command/admin/init_command.h"

int main(int argc, char** argv) {
  kv::InitOptions options;
  kv::Program program{
      .name = "kv-init",
      .summary = "Create a cluster from members that belong to none",
      .options =
          {
              {"--member", "NUMBER=ENDPOINT",
               "a member and the endpoint of its kv-gossip; once for each", &options.members},
              {"--partitions", "Q",
               "equal partitions of the key space, a power of two (256); fixed for the cluster's "
               "life",
               &options.partitions},
              {"--timeout", "DURATION", "wait this long for the members (10s)", &options.timeout},
              {"--if-absent", "", "succeed if the cluster exists already with these members",
               &options.if_absent},
              {"--founder", "NUMBER",
               "run for this member, as kv-serve does: succeed if any cluster has it",
               &options.founder},
              {"--listen-time", "DURATION",
               "with --founder: wait this long for an existing cluster to make contact (15s)",
               &options.listen_time},
              {"--peers", "ENDPOINT",
               "with --founder: ask every address of this name for an existing cluster",
               &options.peers},
              {"--no-create", "", "with --founder: only wait for a cluster that exists",
               &options.only_waits},
              {"--json", "", "print JSON", &options.json},
          },
      .examples = {{"kv-init --member 1=ipc:///run/kv/1/gossip --member 2=ipc:///run/kv/2/gossip "
                    "--member 3=ipc:///run/kv/3/gossip",
                    "a cluster of three"}},
      .notes =
          "Labels, weights and the other daemons' endpoints come from each member's kv.toml.\n"
          "Exit: 0 created, 2 bad input or a member is in a cluster, 3 a member did not\n"
          "answer, 4 unknown: the cluster may have been created (see kv-status).",
  };
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_init(options, kv::Messages(program.name)));
}
