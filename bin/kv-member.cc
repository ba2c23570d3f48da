// kv-member: members join, leave, and change their share, while the cluster serves.
#include "libkv/cli/options.h"
#include "libkv/command/admin/member_command.h"

int main(int argc, char** argv) {
  kv::MemberOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-member",
      .summary = "Add, remove and replace members while the cluster serves",
      .arguments =
          {{"ACTION",
            "list, add N=ENDPOINT, remove N, replace N=ENDPOINT, weight N=W, dead N, "
            "standby N, active N, undo N, label N rack=NAME, endpoint N=ENDPOINT, pause, "
            "resume, accept-loss or vouch N; plan before any of these only shows what it would do",
            &options.words}},
      .options =
          {
              {"--yes", "", "do not ask for confirmation; required without a terminal",
               &options.yes},
              {"--dry-run", "", "show the plan and change nothing, as plan does", &options.dry_run},
              {"--wait", "", "return when everything has moved", &options.wait},
              {"--standby", "", "add: it gets no partitions before it is made active",
               &options.standby},
              {"--weight", "W", "add: its weight, in place of that in its kv.toml",
               &options.weight},
              {"--last-copies", "", "dead: give up keys that perhaps no other member has",
               &options.last_copies},
              {"--json", "", "print JSON: an array for list, else the plan", &options.json},
              {"--svg", "", "plan: draw the ring, and who is to take over what", &options.svg},
          },
      .examples = {{"kv-member add 4=ipc:///run/kv/4/gossip --wait",
                    "a running member that belongs to no cluster joins"},
                   {"kv-member plan remove 2", "what would move"},
                   {"kv-member plan remove 2 --svg >plan.svg", "the same as a picture"},
                   {"kv-member dead 3", "its machine is off for good"},
                   {"kv-member label 2 rack=r7", "it stands in another rack now"},
                   {"kv-member accept-loss", "go on with what is left where no copy is whole"}},
      .notes =
          "ENDPOINT is that of the new member's kv-gossip. The moves go on without this command.\n"
          "Exit: 0 agreed, or moved with --wait; 1 not agreed to; 2 bad input, or it cannot be;\n"
          "3 unavailable: nothing was changed; 4 unknown: the change may have been made.",
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);
  return kv::to_int(kv::run_member(options, flags, kv::Messages(program.name)));
}
