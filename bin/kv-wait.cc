// kv-wait: returns when the cluster is ready, settled or idle.
#include <algorithm>
#include <string>

#include <unistd.h>

#include "libkv/cli/options.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/session.h"
#include "libkv/command/status/wait.h"

namespace {

// Longer than a request's: a cluster that starts or repairs itself takes its time.
constexpr const char* kTimeoutDefault = "60s";
constexpr size_t kMissingShownMax = 10;

std::string json_of(const kv::Waited& waited) {
  kv::Report missing = kv::Report::array();
  for (const std::string& what : waited.missing) missing.append(what);
  return kv::json_line(kv::Report::object()
                           .set("reached", waited.missing.empty())
                           .set("seconds", kv::seconds_of(waited.took))
                           .set("missing", std::move(missing)));
}

void say_missing(const kv::Messages& messages, const kv::Waited& waited) {
  if (waited.nobody_answered) return messages.say("the time was over: " + waited.missing[0]);
  const size_t shown = std::min(waited.missing.size(), kMissingShownMax);
  for (size_t i = 0; i < shown; ++i) messages.say("still missing: " + waited.missing[i]);
  if (shown < waited.missing.size())
    messages.say("and " + std::to_string(waited.missing.size() - shown) + " more");
}

struct OwnMember {
  uint64_t number = 0;
  std::string endpoint;  ///< Of its coordinator.
  bool is_on_this_host = false;
};

/// Returns the member that the settings describe. Its number is 0 if there is none.
OwnMember own_member(const kv::ClientFlags& flags) {
  const auto settings = kv::load_settings(kv::setting_sources(flags));
  if (!settings || !settings->has("member") || !settings->has("coordinator.endpoint")) return {};
  return {settings->number("member"), settings->text("coordinator.endpoint"),
          settings->has("directory") && ::access(settings->text("directory").c_str(), F_OK) == 0};
}

}  // namespace

int main(int argc, char** argv) {
  bool ready = false;
  bool settled = false;
  bool idle = false;
  bool self = false;
  bool json = false;
  std::optional<uint64_t> member;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-wait",
      .summary = "Wait until the cluster is ready, settled or idle",
      .options = {{"--ready", "", "until all members run, see each other and have the same map",
                   &ready},
                  {"--settled", "",
                   "until it is ready, no move or repair is pending, and all replicas are equal",
                   &settled},
                  {"--idle", "",
                   "until it is settled, and no flush, compaction or purge runs or is due", &idle},
                  {"--member", "N", "ask only about this member; the goal is --ready by default",
                   &member},
                  {"--self", "",
                   "like --member, for the process on this host that the settings describe", &self},
                  {"--json", "", "print one JSON object, also after a timeout", &json}},
      .examples = {{"kv-wait --ready --timeout 30s", "after starting a cluster"},
                   {"kv-wait --settled && kv-status", "after a member has come back"},
                   {"kv-wait --self --timeout 2s", "as the readiness probe of a container"},
                   {"kv-wait --idle && du -s /var/lib/kv", "after many deletes"}},
  };
  kv::add_client_options(program, flags, false);
  for (kv::Option& option : program.options)
    if (option.names == "--timeout")
      option.help = std::string("how long to wait (") + kTimeoutDefault + ")";
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);

  const kv::Messages messages(program.name);
  if (member && (*member == 0 || *member > UINT16_MAX))
    return kv::to_int(kv::tell_usage(messages, "--member takes a number from 1 to 65535"));
  if (self && member)
    return kv::to_int(kv::tell_usage(messages, "--self does not go with --member"));
  ready = ready || ((member || self) && !settled && !idle);
  if (ready + settled + idle != 1)
    return kv::to_int(
        kv::tell_usage(messages, "it needs exactly one of --ready, --settled and --idle"));
  if (!flags.timeout) flags.timeout = kTimeoutDefault;
  auto session = kv::Session::open(flags);
  if (!session) return kv::to_int(kv::tell_failure(messages, session.error()));
  const OwnMember own = own_member(flags);
  if (self && own.number == 0)
    return kv::to_int(
        kv::tell_usage(messages, "--self needs a member's settings in --config or KV_CONFIG"));
  if (self) member = own.number;
  self = self || (member == own.number && own.is_on_this_host && !flags.endpoint &&
                  std::ranges::count(session->settings().endpoints, own.endpoint) > 0);
  kv::WaitGoal goal = ready ? kv::WaitGoal::ready : kv::WaitGoal::settled;
  if (idle) goal = kv::WaitGoal::idle;
  const auto say_blocker = [&messages](const std::string& why) { messages.say("blocked: " + why); };
  const kv::Waited waited =
      kv::wait_for_cluster(session->client(), session->clock(),
                           {.goal = goal,
                            .timeout = session->settings().timeout,
                            .member = static_cast<kv::MemberNumber>(member.value_or(0)),
                            .own_endpoint = self ? own.endpoint : "",
                            .on_blocked = say_blocker});
  if (json) {
    const kv::ExitCode printed = kv::print(messages, json_of(waited));
    if (printed != kv::ExitCode::done) return kv::to_int(printed);
  }
  if (waited.missing.empty()) return 0;
  if (waited.hopeless) return kv::to_int(kv::tell_failure(messages, *waited.hopeless));
  say_missing(messages, waited);
  return kv::to_int(kv::ExitCode::no);
}
