// kv-recover: gives stopped members a cluster map that the voters cannot agree on any more.
#include "libkv/cli/options.h"
#include "libkv/recover/recover_command.h"

int main(int argc, char** argv) {
  kv::RecoverOptions options;
  const kv::Program program{
      .name = "kv-recover",
      .summary = "Recover a stopped cluster that has lost its voters, has moved, or is a copy",
      .arguments = {{"ACTION", "state, plan or apply", &options.action},
                    {"FILE",
                     "state: a member's kv.toml; plan: the survivors' states or .toml files; "
                     "apply: the recovery, then members' kv.toml",
                     &options.files}},
      .options = {{"--output", "FILE", "plan: write the recovery to FILE", &options.output},
                  {"--lost", "LIST", "plan: these members are off for good, such as 2,3",
                   &options.lost},
                  {"--new-cluster", "",
                   "plan: the members are copies, and become a cluster of their own",
                   &options.new_cluster},
                  {"--dry-run", "", "plan: only show it", &options.dry_run},
                  {"--yes", "", "plan: do not ask", &options.yes},
                  {"--json", "", "plan: show it as one JSON object", &options.json}},
      .examples = {{"kv-recover state >1.state",
                    "on each surviving host, with its daemons stopped"},
                   {"kv-recover plan 1.state --lost 2,3 --output recovery",
                    "once; it shows what is lost, and asks"},
                   {"kv-recover apply recovery", "on each surviving host; then start the daemons"}},
      .notes = "Without a kv.toml, state and apply take this host's /etc/kv/member-N.toml.",
  };
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_recover(options, kv::Messages(program.name)));
}
