#include "libkv/command/status/cluster_status.h"

#include <array>
#include <cstdio>

#include "libkv/base/contains.h"
#include "libkv/cli/units.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/availability.h"
#include "libkv/command/status/cluster_traffic.h"
#include "libkv/command/status/findings.h"
#include "libkv/command/status/slow_members.h"
#include "libkv/command/status/space.h"
#include "libkv/command/text_table.h"

namespace kv {

namespace {

constexpr const char* kDaemons[] = {"kv-node", "kv-gossip", "kv-coordinator", "kv-repair"};

// How the others see it; where there are none, how it sees itself.
Report seen(const ClusterSurvey& survey, MemberNumber subject) {
  const auto count = [&](bool itself) {
    std::array<uint64_t, 3> counts{};
    for_each_view(survey, subject, [&](MemberNumber observer, const SeenMember& row) {
      if ((observer == subject) == itself)
        ++counts[row.is_alive() ? 0 : row.liveness == "suspect" ? 1 : 2];
    });
    return counts;
  };
  std::array<uint64_t, 3> counts = count(false);
  if (counts[0] + counts[1] + counts[2] == 0) counts = count(true);
  return Report::object().set("alive", counts[0]).set("suspect", counts[1]).set("down", counts[2]);
}

Report daemons(const ClusterSurvey& survey, const MemberSurvey& member) {
  const std::vector<const char*> stopped = stopped_daemons(survey, member);
  Report up = Report::object();
  for (const char* daemon : kDaemons) up.set(daemon, !contains(stopped, std::string_view(daemon)));
  return up;
}

Report copy_at(const MemberSurvey& member, ReportPath path) {
  return member.status ? copy_at(*member.status, path) : Report();
}

Report member_row(const ClusterSurvey& survey, const MemberSurvey& member, const Report& mapped) {
  Report row = Report::object();
  for (const char* name :
       {"member", "dc", "rack", "host", "endpoint", "weight", "state", "slots", "first_slots"}) {
    const Report* value = mapped.find(name);
    row.set(name, value == nullptr ? Report() : *value);
  }
  row.set("answers", member.status.has_value());
  if (!member.status) row.set("why", member.why);
  if (is_too_old(survey, member)) row.set("too_old", true);
  if (const std::string release = release_seen(survey, member); !release.empty())
    row.set("release", release);
  row.set("seen", seen(survey, member.member)).set("daemons", daemons(survey, member));
  row.set("elsewhere", is_elsewhere(survey, member)).set("epoch", copy_at(member, {"epoch"}));
  for (const char* name :
       {"keys", "disk_bytes", "hints", "hints_unreadable", "owed", "refilling", "trees_building",
        "trees_unreadable", "disk_is_full", "storage", "reclaimable_bytes"})
    row.set(name, copy_at(member, {"node", name}));
  for (const char* name :
       {"partitions_to_prove", "partitions_proven", "seconds_since_proven_equal"})
    row.set(name, copy_at(member, {"repair", name}));
  const uint64_t answer = answer_microseconds(survey, member.member);
  const uint64_t sync = member.node().sync_us_recent.value_or(0);
  row.set("answer_us", answer != 0 ? Report(answer) : Report());
  row.set("sync_us", sync != 0 ? Report(sync) : Report());
  return row;
}

// `alive`, or, where the others do not see it alike, `alive:1,down:2`.
std::string seen_text(const Report& row) {
  if (text_at(row, {"state"}) == "dead" && number_at(row, {"seen", "alive"}) == 0) return "dead";
  std::string text;
  size_t kinds = 0;
  for (const char* liveness : {"alive", "suspect", "down"}) {
    const uint64_t count = number_at(row, {"seen", liveness});
    if (count == 0) continue;
    ++kinds;
    text += (text.empty() ? "" : ",") + std::string(liveness) + ":" + std::to_string(count);
  }
  if (kinds == 0) return "-";
  return kinds == 1 ? text.substr(0, text.find(':')) : text;
}

// `4/4`, or with the names of those that are not: `3/4,no:kv-repair`.
std::string daemons_text(const Report& row) {
  size_t up = 0;
  std::string missing;
  for (const char* daemon : kDaemons) {
    if (flag_at(row, {"daemons", daemon})) {
      ++up;
    } else {
      missing += std::string(",no:") + daemon;
    }
  }
  const std::string text = std::to_string(up) + "/4";
  return up == 0 ? text : text + missing;
}

// `3s`: every shared partition was equal that long ago or later; `12/64`: so many were yet.
std::string proven_text(const Report& row) {
  if (find_at(row, {"partitions_proven"}) == nullptr ||
      find_at(row, {"partitions_proven"})->is_null())
    return "-";
  const uint64_t proven = number_at(row, {"partitions_proven"});
  const uint64_t needed = number_at(row, {"partitions_to_prove"}, proven);
  if (proven < needed) return std::to_string(proven) + "/" + std::to_string(needed);
  const Report* seconds = row.find("seconds_since_proven_equal");
  const double value = seconds == nullptr ? 0 : seconds->as_real().value_or(0);
  return std::to_string(static_cast<uint64_t>(value)) + "s";
}

// Three digits are enough for a person; --json has every byte.
std::string bytes_text(const Report& row, ReportPath path) {
  const Report* at = find_at(row, path);
  if (at == nullptr || !at->as_unsigned()) return "-";
  return size_text(*at->as_unsigned());
}

/// Returns `no answer from member 2's kv-node, member 3; `, or nothing if all daemons answer.
std::string silent_daemons_text(const Report& status) {
  std::string text;
  const auto add = [&text](const std::string& name) {
    text.append(text.empty() ? "no answer from " : ", ").append(name);
  };
  for (const Report& row : elements_at(status, {"members"})) {
    if (text_at(row, {"state"}) == "dead") continue;
    const std::string member = "member " + shown_at(row, {"member"});
    const auto runs = [&row](const char* daemon) { return flag_at(row, {"daemons", daemon}); };
    if (std::ranges::none_of(kDaemons, runs)) {
      add(member);
      continue;
    }
    for (const char* daemon : kDaemons)
      if (!runs(daemon)) add(member + "'s " + daemon);
  }
  return text.empty() ? text : text + "; ";
}

Report list_of(std::vector<std::string> texts) {
  Report list = Report::array();
  for (std::string& text : texts) list.append(std::move(text));
  return list;
}

Report outage_report(const ClusterSurvey& survey, const Outage& outage, Report report) {
  const bool is_some = outage.keyspaces.size() < elements_at(survey.ring, {"keyspaces"}).size();
  report.set("keyspaces", is_some ? list_of({outage.keyspaces.begin(), outage.keyspaces.end()})
                                  : Report::array());
  report.set("reads_fail", outage.reads.size()).set("writes_fail", outage.writes.size());
  if (outage.some_cp_reads) report.set("some_cp_reads_fail", true);
  return report;
}

Report verdict_of(const ClusterSurvey& survey, OutagesByDc judged,
                  const std::vector<Finding>& found) {
  Outage all;
  Report by_dc = Report::array();
  for (auto& [dc, outage] : judged) {
    by_dc.append(outage_report(survey, outage, Report::object().set("dc", dc)));
    all.reads.merge(outage.reads);
    all.writes.merge(outage.writes);
    all.keyspaces.merge(outage.keyspaces);
    all.some_cp_reads = all.some_cp_reads || outage.some_cp_reads;
  }
  Report verdict = outage_report(
      survey, all, Report::object().set("partitions", number_at(survey.ring, {"partitions"})));
  const auto first =
      std::ranges::find_if(found, [](const Finding& each) { return !each.next.empty(); });
  verdict.set("next", first != found.end() ? first->next : "");
  if (overload_text(survey)) verdict.set("overloaded", true);
  return verdict.set("data_centres", std::move(by_dc));
}

bool has_severity(const Report& finding, Severity severity) {
  return text_at(finding, {"severity"}) == to_string(severity);
}

}  // namespace

Report status_of(const ClusterSurvey& survey) {
  Report status = Report::object();
  for (const char* name : {"cluster", "epoch", "partitions", "voters", "release"}) {
    const Report* value = survey.ring.find(name);
    status.set(name, value == nullptr ? Report() : *value);
  }
  Report members = Report::array();
  const Report* mapped = survey.ring.find("members");
  for (size_t i = 0; i < survey.members.size(); ++i)
    members.append(member_row(survey, survey.members[i], mapped->elements()[i]));
  OutagesByDc judged = outages(survey);
  const std::vector<Finding> found = findings(survey, judged);
  status.set("verdict", verdict_of(survey, std::move(judged), found));
  status.set("members", std::move(members));
  status.set("disagreements", list_of(disagreements(survey)));
  status.set("purge_waits", list_of(purge_waits(survey)));
  status.set("findings", Report::array()).set("troubles", Report::array());
  for (const Finding& each : found) {
    status["findings"].append(report_of(each));
    if (each.is_trouble) status["troubles"].append(each.text());
  }
  return status;
}

std::string verdict_text(const Report& status) {
  std::string text, working;
  for (const Report& finding : elements_at(status, {"findings"}))
    if (has_severity(finding, Severity::failing))
      text.append(text.empty() ? "" : "; ").append(text_at(finding, {"evidence"}));
  for (const Report& dc : elements_at(status, {"verdict", "data_centres"}))
    if (number_at(dc, {"reads_fail"}) + number_at(dc, {"writes_fail"}) == 0)
      working.append(working.empty() ? "" : ", ").append(text_at(dc, {"dc"}));
  const std::string all = "all " + shown_at(status, {"verdict", "partitions"}) + " partitions";
  if (!text.empty()) {
    if (!working.empty()) text += "; none fail in " + working;
  } else if (flag_at(status, {"verdict", "overloaded"})) {
    text = all + " have their quorums, but the overload delays or refuses requests";
  } else {
    text = "reads and writes succeed in " + all;
  }
  const std::string next = text_at(status, {"verdict", "next"});
  return next.empty() ? text : text + "; next: " + next;
}

Health health_of(const Report& status, const std::optional<std::string>& dc) {
  const bool is_judged =
      std::ranges::any_of(elements_at(status, {"verdict", "data_centres"}),
                          [&dc](const Report& each) { return text_at(each, {"dc"}) == dc; });
  ExitCode code = ExitCode::done;
  for (const Report& finding : elements_at(status, {"findings"})) {
    if (has_severity(finding, Severity::failing) && (!is_judged || dc == text_at(finding, {"dc"})))
      code = ExitCode::unavailable;
    if (code == ExitCode::done && !has_severity(finding, Severity::notice)) code = ExitCode::no;
  }
  if (code == ExitCode::done) return {code, "healthy: " + verdict_text(status)};
  std::string line = code == ExitCode::no ? "degraded: " : "failing: ";
  if (const auto& troubles = elements_at(status, {"troubles"}); !troubles.empty())
    line.append(troubles.front().as_text().value_or("")).append("; ");
  return {code, line + silent_daemons_text(status) + verdict_text(status)};
}

std::string status_text(const Report& status) {
  std::string out = "cluster " + text_at(status, {"cluster"}) + " epoch " +
                    shown_at(status, {"epoch"}) + " partitions " +
                    shown_at(status, {"partitions"}) + " members " +
                    std::to_string(status.find("members")->elements().size()) + "\n";
  TextTable table({"MEMBER", "DC", "HOST", "SEEN", "DAEMONS", "EPOCH", "SLOTS", "KEYS", "DISK",
                   "HINTS", "OWED", "REFILLING", "PROVEN", "RECLAIMABLE", "RELEASE"});
  for (const Report& row : status.find("members")->elements())
    table.add({shown_at(row, {"member"}), shown_at(row, {"dc"}), shown_at(row, {"host"}),
               seen_text(row), daemons_text(row), shown_at(row, {"epoch"}),
               shown_at(row, {"slots"}), shown_at(row, {"keys"}), bytes_text(row, {"disk_bytes"}),
               shown_at(row, {"hints"}), shown_at(row, {"owed"}), shown_at(row, {"refilling"}),
               proven_text(row), bytes_text(row, {"reclaimable_bytes"}),
               shown_at(row, {"release"})});
  out += table.text();
  for (const Report& text : status.find("disagreements")->elements())
    out.append("disagree: ").append(text.as_text().value_or("")).append("\n");
  for (const Report& finding : elements_at(status, {"findings"})) {
    const std::string code = text_at(finding, {"code"}), evidence = text_at(finding, {"evidence"});
    out += flag_at(finding, {"trouble"}) ? "trouble: "
           : code == "release-differs"   ? "upgrade: "
                                         : "finding: ";
    out.append(evidence).append(" [").append(code).append("]\n");
    out.append("  cure: ").append(text_at(finding, {"cure"})).append("\n");
  }
  for (const Report& text : elements_at(status, {"purge_waits"}))
    out.append("purge: waits for ").append(text.as_text().value_or("")).append("\n");
  return out;
}

}  // namespace kv
