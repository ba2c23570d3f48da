// kv-can-stop: says whether reads and writes go on without a member.
#include <algorithm>
#include <string>

#include "libkv/cli/options.h"
#include "libkv/cli/units.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/session.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/impairments.h"
#include "libkv/command/status/known_losses.h"
#include "libkv/command/status/voter_majority.h"

namespace {

/// Its kv-node serves, but only its kv-coordinator tells whether its copies are whole.
void say_who_does_not_count(const kv::Messages& messages, const kv::Report& members,
                            uint64_t member) {
  for (const kv::Report& row : members.elements()) {
    const uint64_t other = kv::number_at(row, {"member"});
    const bool serves =
        kv::flag_at(row, {"daemons", "kv-node"}) && !kv::flag_at(row, {"elsewhere"});
    if (other != member && serves && !kv::flag_at(row, {"answers"}))
      messages.say("the copies of member " + std::to_string(other) +
                   " do not count, as they may refill: start its kv-coordinator to find out");
  }
}

}  // namespace

int main(int argc, char** argv) {
  std::string member;
  bool json = false;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-can-stop",
      .summary = "Check whether reads and writes succeed without a member",
      .arguments = {{"MEMBER", "the member's number", &member}},
      .options = {{"--json", "", "print the partitions that would fail, as an array", &json}},
      .examples = {{"kv-can-stop 2 && systemctl stop 'kv-*@2'", "stop member 2 if that is safe"}},
      .notes =
          "Exits 0 if the member can be stopped, 1 if requests would fail or the voters would "
          "lose\n"
          "their majority, and 3 if no coordinator answers.",
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);

  const kv::Messages messages(program.name);
  const auto number = kv::parse_number(member);
  if (!number) return kv::to_int(kv::tell_usage(messages, member + ": not a member's number"));
  auto session = kv::Session::open(flags);
  if (!session) return kv::to_int(kv::tell_failure(messages, session.error()));
  const auto found =
      kv::survey(session->client(), session->clock(), {.timeout = session->settings().timeout});
  if (!found) return kv::to_int(kv::tell_failure(messages, found.error()));
  const bool is_member = std::any_of(found->members.begin(), found->members.end(),
                                     [&](const auto& each) { return each.member == *number; });
  if (!is_member) return kv::to_int(kv::tell_usage(messages, "there is no member " + member));
  const kv::Report status = kv::status_of(*found);
  const auto lost = kv::lost_without(*found, *status.find("members"), *number);
  if (json) {
    kv::Report partitions = kv::Report::array();
    for (const uint64_t partition : lost) partitions.append(partition);
    if (const auto printed = kv::print(messages, kv::json_line(partitions));
        printed != kv::ExitCode::done)
      return kv::to_int(printed);
  }
  const auto majority = kv::majority_lost_without(*found, *number);
  if (majority) messages.say(majority->text);
  if (lost.empty())
    return kv::to_int(majority && majority->is_avoidable ? kv::ExitCode::no : kv::ExitCode::done);
  messages.say("without member " + member + " reads or writes fail in " +
               std::to_string(lost.size()) + " partitions: " + kv::partitions_text(lost));
  say_who_does_not_count(messages, *status.find("members"), *number);
  for (const kv::MemberNumber lossy : kv::lossy_without(*found, *number))
    messages.say("member " + std::to_string(lossy) +
                 " does not count, because it loses packets: see kv-status");
  return kv::to_int(kv::ExitCode::no);
}
