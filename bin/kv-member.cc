// kv-member: members join, leave, and change their share, while the cluster serves.
#include "libkv/cli/action_help.h"
#include "libkv/command/admin/member_command.h"

namespace {

std::vector<kv::ActionHelp> member_actions() {
  const std::vector<std::string> change = {"--yes", "--dry-run", "--wait", "--svg"};
  const auto change_with = [&change](std::vector<std::string> more) {
    more.insert(more.end(), change.begin(), change.end());
    return more;
  };
  const std::string weight = "--weight: override the weight in the new member's settings";
  const std::string standby = "--standby: give the new member no replicas until it is made active";
  return {
      {"list",
       "",
       "Print each member's state, labels and number of replicas",
       "This is the default action.",
       {},
       {{"kv-member list --json", "for a script"}}},
      {"add",
       "N=ENDPOINT",
       "Add a member, which takes its share of the replicas",
       "The new member's four daemons must run, and must not belong to a cluster. ENDPOINT is that "
       "of\nits kv-gossip.",
       change_with(
           {weight, standby,
            "--if-absent: succeed if this member exists; refuse the number of a former member"}),
       {{"kv-member add 4=tcp://10.0.0.4:7001 --wait", "return when its replicas have arrived"}}},
      {"remove",
       "N… | dc=NAME",
       "Move a running member's replicas to the others, and remove it",
       "A host must remain for each replica of a key. Stop the member when it is no longer "
       "listed.\nFor a member that will never run again, use dead.",
       change,
       {{"kv-member remove 2 --wait", "return when member 2 can be stopped"},
        {"kv-member remove dc=dc1 --wait", "remove all members of data centre dc1"}}},
      {"replace",
       "N=ENDPOINT",
       "Remove a running member, and add another in one step",
       "N is the member that leaves. ENDPOINT is the kv-gossip of the new one, which has its own "
       "number.",
       change_with({weight, standby}),
       {{"kv-member replace 2=tcp://10.0.0.4:7001 --wait", "the member at 10.0.0.4 takes over"}}},
      {"weight",
       "N=W",
       "Change a member's share of the replicas",
       "The member gets W times the replicas of a member of weight 1. Set the same weight in its "
       "settings.",
       change,
       {{"kv-member weight 1=2 --wait", "member 1 has a disk of twice the size"}}},
      {"dead",
       "N",
       "Declare that a member will never return",
       "Its replicas are rebuilt from the others, and data that only it had is lost. This cannot "
       "be\nundone. Make sure that its machine is off.",
       change_with({"--last-copies: proceed although some keys may have no other replica"}),
       {{"kv-member plan dead 3", "show what would be lost"},
        {"kv-member dead 3 --wait", "rebuild its replicas"}}},
      {"standby",
       "N… | dc=NAME",
       "Move a member's replicas to the others, but keep it as a member",
       "The action active gives it its share again.",
       change,
       {{"kv-member standby 4 --wait", "empty member 4"}}},
      {"active",
       "N… | dc=NAME",
       "Give a standby its share of the replicas",
       "",
       change,
       {{"kv-member active 4 --wait", "fill member 4"}}},
      {"undo",
       "N… | dc=NAME",
       "Cancel the removal of a member",
       "This works while the member is still listed. To undo an add, use remove.",
       change,
       {{"kv-member undo 2", "member 2 stays"}}},
      {"label",
       "N... LABEL...",
       "Change the data centre, rack or host of members",
       "A LABEL is dc=NAME, rack=NAME or host=NAME. Replicas move if that is needed to keep them "
       "apart.\nSet the same labels in the members' settings.",
       change,
       {{"kv-member label 2 rack=r7", "member 2 has moved to another rack"}}},
      {"endpoint",
       "N=ENDPOINT",
       "Record a member's new address",
       "First change the member's settings, and restart it. ENDPOINT is the new one of its "
       "kv-gossip.\nIf half of the voters or more have moved, use kv-recover.",
       change,
       {{"kv-member endpoint 2=tcp://10.1.0.2:7001", "member 2 has moved"}}},
      {"pause",
       "",
       "Stop copying data for moves",
       "Writes still go to both members of each move that has begun.",
       change,
       {{"kv-member pause --yes", "during a peak of the load"}}},
      {"resume",
       "",
       "Continue the moves after a pause",
       "",
       change,
       {{"kv-member resume --yes --wait", "return when they have ended"}}},
      {"accept-loss",
       "",
       "Give up the data that no replica has",
       "While a partition may have lost data, the cluster is not healthy, no backup is complete, "
       "and\nstrict reads and cp requests fail there. The command lists what is at risk, and asks. "
       "Use "
       "it\nonly if kv-status advises it.",
       {"--yes", "--dry-run"},
       {{"kv-member plan accept-loss", "only list the partitions"}}},
      {"vouch",
       "N",
       "Let a member serve and vote although the voters cannot confirm its start",
       "If its directory is an old copy, strict and cp gets may then return old values. Use this "
       "only if\na majority of the voters is lost, and kv-status advises it.",
       {"--yes", "--dry-run"},
       {{"kv-member vouch 1", "member 1 is the only survivor"}}},
      {"downgrade",
       "[cancel]",
       "Prepare the cluster for the previous release",
       "It turns off the features that the previous release would misread, and waits until the "
       "cluster has\nsettled. All members must run.",
       {},
       {{"kv-member downgrade", "then install the old package"},
        {"kv-member downgrade cancel", "stay with this release"}}},
      {"plan",
       "ACTION...",
       "Show what an action would do, and change nothing",
       "",
       {"--svg"},
       {{"kv-member plan remove 2", "show what would move"},
        {"kv-member plan remove 2 --svg >plan.svg", "draw it"}}},
  };
}

}  // namespace

int main(int argc, char** argv) {
  kv::MemberOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-member",
      .summary = "Add, remove and replace members while the cluster serves",
      .arguments = {{"ACTION",
                     "list, add, remove, replace, weight, dead, standby, active, undo, label, "
                     "endpoint, pause, resume, accept-loss, vouch, downgrade or plan",
                     &options.words}},
      .options =
          {
              {"--yes", "", "do not ask for confirmation; required without a terminal",
               &options.yes},
              {"--dry-run", "", "show the plan and change nothing, as plan does", &options.dry_run},
              {"--wait", "", "return when all replicas have moved", &options.wait},
              {"--if-absent", "", "add: succeed if this member exists", &options.if_absent},
              {"--standby", "", "add, replace: give the new member no replicas yet",
               &options.standby},
              {"--weight", "W", "add, replace: override the new member's weight", &options.weight},
              {"--last-copies", "", "dead: give up keys that may have no other replica",
               &options.last_copies},
              {"--json", "", "print the list or the plan as JSON", &options.json},
              {"--svg", "",
               "with plan or --dry-run, draw the ring with the present and next owners",
               &options.svg},
          },
      .examples = {{"kv-member add 4=tcp://10.0.0.4:7001 --wait",
                    "add a running member that belongs to no cluster"},
                   {"kv-member plan remove 2", "show what would move"},
                   {"kv-member dead 3", "give up a member whose machine is lost"}},
      .notes =
          "Moves continue if this command is interrupted.\n"
          "Exit: 0 done; 1 not confirmed; 2 bad input, or the change was refused; 3 unavailable, "
          "and\n"
          "nothing was changed; 4 unknown: the change may have been made; 5 another change "
          "has\nundone this one during --wait.",
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, member_actions(), argc, argv))
    return kv::to_int(*code);
  return kv::to_int(kv::run_member(options, flags, kv::Messages(program.name)));
}
