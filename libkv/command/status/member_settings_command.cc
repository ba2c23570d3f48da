#include "libkv/command/status/member_settings_command.h"

#include <map>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/cli/settings.h"
#include "libkv/command/outcome.h"
#include "libkv/command/status/cluster_survey.h"

namespace kv {

namespace {

constexpr std::array kDaemonParts = {"node", "gossip", "coordinator", "repair"};

Result<Report> ask_for_settings(Session& session, uint64_t member) {
  const Duration timeout = session.settings().timeout;
  KV_ASSIGN(Informed told,
            ask_first(session.client(), session.clock(), "cluster", Report(), timeout));
  const ClusterSurvey cluster{std::move(told.report), {}};
  const Endpoint endpoint = text_at(mapped_row(cluster, member), {"endpoint"});
  const std::string name = "member " + std::to_string(member);
  if (endpoint.empty()) return fail(ErrorKind::invalid, "there is no " + name);
  Result<Report> answer =
      ask_each(session.client(), {{endpoint, "settings", Report()}}, timeout)[0];
  if (answer) return answer;
  return fail(answer.error().kind, name + " does not answer: " + answer.error().what);
}

std::string rows_of_setting(const Report& answer, const std::string& name, bool as_json) {
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> daemons_by_value;
  for (const char* part : kDaemonParts)
    if (const Report* found = find_at(answer, {part, name}))
      daemons_by_value[{text_at(*found, {"value"}), text_at(*found, {"from"})}].push_back(
          std::string("kv-") + part);
  std::string rows;
  for (const auto& [value, daemons] : daemons_by_value) {
    Report row = Report::object().set("name", name).set("value", value.first);
    row.set("from", value.second);
    std::string line = name;
    line.append("\t").append(value.first).append("\t").append(value.second);
    for (const std::string& daemon : daemons) {
      row["daemons"].append(daemon);
      line.append(daemon == daemons.front() ? "\t" : ",").append(daemon);
    }
    rows += as_json ? json_line(row) : line + '\n';
  }
  return rows;
}

}  // namespace

Result<ExitCode> print_member_settings(const ClientFlags& flags, uint64_t member,
                                       const std::vector<std::string>& names, bool as_json,
                                       const Messages& messages) {
  for (const std::string& name : names)
    if (const auto section = find_setting(name)->section;
        !section.empty() && !contains(kDaemonParts, section))
      return fail(ErrorKind::invalid, name + " is no setting of a member's daemons");
  KV_ASSIGN(Session session, Session::open(flags));
  KV_ASSIGN(const Report answer, ask_for_settings(session, member));
  std::string text;
  for (const Setting& setting : all_settings())
    if (const std::string name = setting.full_name(); names.empty() || contains(names, name))
      text += rows_of_setting(answer, name, as_json);
  ExitCode code = print(messages, text);
  for (const char* part : kDaemonParts) {
    if (find_at(answer, {part, "error"}) == nullptr) continue;
    messages.say(std::string("the settings of kv-") + part +
                 " are missing: " + text_at(answer, {part, "detail"}));
    code = combine(code, ExitCode::unavailable);
  }
  return code;
}

}  // namespace kv
