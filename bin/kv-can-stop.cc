// kv-can-stop: says whether reads and writes go on without a member.
#include <algorithm>
#include <set>
#include <string>

#include "libkv/cli/options.h"
#include "libkv/cli/units.h"
#include "libkv/command/outcome.h"
#include "libkv/command/session.h"
#include "libkv/command/status/findings.h"

namespace {

struct StopOptions {
  std::string member;
  std::vector<std::string> spared_dcs;
  bool json = false;
};

kv::Result<kv::ExitCode> check_stop(const StopOptions& options, const kv::ClientFlags& flags,
                                    const kv::Messages& messages) {
  const auto number = kv::parse_number(options.member);
  if (!number) return kv::tell_usage(messages, options.member + ": not a member's number");
  KV_ASSIGN(kv::Session session, kv::Session::open(flags));
  KV_ASSIGN(const kv::ClusterSurvey survey,
            kv::survey(session.client(), session.clock(), {.timeout = session.settings().timeout}));
  const kv::MemberNumber member = kv::surveyed(survey, *number).member;
  if (member == 0) return kv::tell_usage(messages, "there is no member " + options.member);
  for (const std::string& dc : options.spared_dcs)
    if (std::ranges::none_of(survey.members, [&](const kv::MemberSurvey& each) {
          return kv::dc_of(survey, each.member) == dc;
        }))
      return kv::tell_usage(messages,
                            "--allow-outage " + dc + ": no member is in this data centre");
  kv::ExitCode code = kv::ExitCode::done;
  std::set<uint64_t> lost;
  for (const kv::Finding& finding : kv::findings_without(survey, member, options.spared_dcs)) {
    messages.say(finding.evidence + (finding.cure.empty() ? "" : "; " + finding.cure) + " [" +
                 finding.check->code + "]");
    if (finding.severity == kv::Severity::notice) continue;
    code = kv::ExitCode::no;
    lost.insert(finding.partitions.begin(), finding.partitions.end());
  }
  kv::Report partitions = kv::Report::array();
  for (const uint64_t partition : lost) partitions.append(partition);
  return options.json ? kv::combine(kv::print(messages, kv::json_line(partitions)), code) : code;
}

}  // namespace

int main(int argc, char** argv) {
  StopOptions options;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-can-stop",
      .summary = "Check whether reads and writes succeed without a member",
      .arguments = {{"MEMBER", "the member's number", &options.member}},
      .options = {{"--allow-outage", "DC", "accept that requests in this data centre fail",
                   &options.spared_dcs},
                  {"--json", "", "print the partitions that would fail, as an array",
                   &options.json}},
      .examples = {{"kv-can-stop 2 && systemctl stop 'kv-*@2'", "stop member 2 if that is safe"}},
      .notes =
          "Exits 0 if the member can be stopped, 1 if requests would fail or the voters would "
          "lose\n"
          "their majority, and 3 if no coordinator answers.",
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);

  const kv::Messages messages(program.name);
  const kv::Result<kv::ExitCode> code = check_stop(options, flags, messages);
  return kv::to_int(code ? *code : kv::tell_failure(messages, code.error()));
}
