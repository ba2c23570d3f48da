// kv-status: every member's state, and where members disagree.
#include "libkv/cli/options.h"
#include "libkv/command/admin/repair_command.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/session.h"
#include "libkv/command/status/cluster_status.h"

int main(int argc, char** argv) {
  bool json = false, check = false;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-status",
      .summary = "Show every member's state, and where members disagree",
      .options = {{"--json", "", "print one JSON object", &json},
                  {"--check", "",
                   "print one line; exit 0 if healthy, 1 if degraded, 3 if reads or writes fail",
                   &check}},
      .examples = {{"kv-status", "a row for each member"},
                   {"kv-status --json | jq '.members[] | select(.hints > 0)'",
                    "the members that hold hints for others"}},
  };
  kv::add_client_options(program, flags, false);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);

  const kv::Messages messages(program.name);
  if (json && check) return kv::to_int(kv::tell_usage(messages, "--check does not go with --json"));
  auto session = kv::Session::open(flags);
  if (!session) return kv::to_int(kv::tell_failure(messages, session.error()));
  const auto found = kv::survey_once_noticed(session->client(), session->clock(),
                                             {.timeout = session->settings().timeout});
  if (!found && check && found.error().kind == kv::ErrorKind::unavailable) {
    const kv::ExitCode shown = kv::print(messages, "failing: " + found.error().what + "\n");
    return kv::to_int(kv::combine(shown, kv::ExitCode::unavailable));
  }
  if (!found) return kv::to_int(kv::tell_failure(messages, found.error()));
  kv::Report status = kv::status_of(*found);
  if (check) {
    const kv::Health health = kv::health_of(status);
    return kv::to_int(kv::combine(kv::print(messages, health.line + "\n"), health.code));
  }
  if (json) {
    std::vector<kv::Endpoint> answering;
    for (const kv::Report& row : kv::elements_at(status, {"members"}))
      if (kv::flag_at(row, {"answers"})) answering.push_back(kv::text_at(row, {"endpoint"}));
    status.set("proofs", kv::proofs_of_partitions(*session, answering, messages));
  } else {
    messages.say(kv::verdict_text(status));
  }
  return kv::to_int(kv::print(messages, json ? kv::json_line(status) : kv::status_text(status)));
}
