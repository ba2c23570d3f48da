#include "libkv/command/status/top_command.h"

#include <cstdio>
#include <utility>

#include <poll.h>
#include <unistd.h>

#include "libkv/cli/output.h"
#include "libkv/cli/units.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/session.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/cluster_traffic.h"
#include "libkv/command/status/latency_histogram.h"
#include "libkv/command/status/slow_members.h"
#include "libkv/command/text_table.h"

namespace kv {

namespace {

constexpr const char* kToTopOfScreen = "\x1b[H\x1b[J";

/// Returns nothing if either reading is missing, or a restart has reset the counter.
ReportedNumber counter_increase(ReportedNumber before, ReportedNumber after) {
  if (!before || !after || *after < *before) return std::nullopt;
  return *after - *before;
}

std::optional<double> counter_rate(ReportedNumber before, ReportedNumber after, Duration time) {
  const ReportedNumber increase = counter_increase(before, after);
  if (!increase || time <= Duration::zero()) return std::nullopt;
  return static_cast<double>(*increase) / seconds_of(time);
}

ReportedNumber mean_sync_us(const NodeReport& before, const NodeReport& after) {
  const ReportedNumber syncs = counter_increase(before.syncs, after.syncs);
  const ReportedNumber total = counter_increase(before.sync_us_total, after.sync_us_total);
  if (!syncs || !total || *syncs == 0) return std::nullopt;
  return *total / *syncs;
}

/// `kind` is get or put. If no such request was measured in the interval,
/// the percentiles are those of the coordinator's latest requests.
void add_percentiles(const std::string& kind, const RequestReport& before,
                     const RequestReport& after, Report* row) {
  BucketCounts recent;
  if (before.histogram && after.histogram)
    recent = counts_since(*before.histogram, *after.histogram);
  uint64_t measured = 0;
  for (const auto& [edge, count] : recent) measured += count;
  const auto percentile = [&](uint64_t percent, ReportedNumber latest) {
    return measured == 0 && latest > 0U ? latest : bucket_percentile(recent, percent);
  };
  row->set(kind + "_us_p50", percentile(50, after.p50_us));
  row->set(kind + "_us_p99", percentile(99, after.p99_us));
  row->set(kind + "s_measured", after.histogram ? Report(measured) : Report());
}

std::string rate_text(const Report& row, const char* name) {
  const Report* rate = row.find(name);
  if (rate == nullptr || rate->is_null()) return "-";
  char text[32];
  std::snprintf(text, sizeof(text), "%.0f", rate->as_real().value_or(0));
  return text;
}

std::string latency_text(const Report& row, const char* name) {
  const uint64_t microseconds = number_at(row, {name});
  if (microseconds == 0) return "-";
  char text[32];
  std::snprintf(text, sizeof(text), "%.1fms", static_cast<double>(microseconds) / 1000);
  return text;
}

/// The table has the latencies of the last interval only. `kind`: get or put.
std::string percentile_text(const Report& row, const std::string& kind, const char* percent) {
  if (number_at(row, {kind + "s_measured"}, 1) == 0) return "-";
  return latency_text(row, (kind + "_us_p" + percent).c_str());
}

std::string traffic_screen(const ClusterTraffic& traffic, const TopOptions& options) {
  const TrafficView view = options.clients ? TrafficView::clients
                           : options.keys  ? TrafficView::keys
                                           : TrafficView::slow;
  return options.json ? json_line(traffic_report(traffic, view)) : traffic_text(traffic, view);
}

void pause_until(Instant next, Clock& clock) {
  const Duration pause = std::max<Duration>(next - clock.now(), 1ms);
  ::poll(nullptr, 0, static_cast<int>(pause / 1ms));
}

}  // namespace

Report TopTable::look(const ClusterSurvey& survey, Instant now) {
  Report members = Report::array();
  for (const MemberSurvey& member : survey.members) {
    Report row = Report::object().set("member", member.member).set("answers", !!member.status);
    const CoordinatorReport& coordinator = member.coordinator();
    const NodeReport& node = member.node();
    auto& last = coordinators_[member.member];
    auto& last_node = nodes_[member.member];
    row.set("gets_per_second", counter_rate(last.fields.gets, coordinator.gets, now - last.at));
    row.set("puts_per_second", counter_rate(last.fields.puts, coordinator.puts, now - last.at));
    row.set("scans_per_second", counter_rate(last.fields.scans, coordinator.scans, now - last.at));
    row.set("stalls_per_second",
            counter_rate(last_node.fields.write_stalls, node.write_stalls, now - last_node.at));
    add_percentiles("get", last.fields.get, coordinator.get, &row);
    add_percentiles("put", last.fields.put, coordinator.put, &row);
    row.set("sync_us", mean_sync_us(last_node.fields, node));
    const uint64_t answer = answer_microseconds(survey, member.member);
    row.set("answer_us", answer != 0 ? Report(answer) : Report());
    row.set("operations", coordinator.operations).set("hints", node.hints).set("owed", node.owed);
    row.set("refilling", node.refilling).set("keys", node.keys).set("disk_bytes", node.disk_bytes);
    members.append(std::move(row));
    if (coordinator.answered) last = {now, coordinator};
    if (node.answered) last_node = {now, node};
  }
  return members;
}

std::string top_text(const Report& members) {
  TextTable table({"MEMBER", "GETS/S", "P50", "P99", "PUTS/S", "P50", "P99", "SCANS/S", "OPEN",
                   "STALLS/S", "HINTS", "OWED", "REFILLING", "KEYS", "DISK", "ANSWER", "SYNC"});
  for (const Report& row : members.elements()) {
    const Report* disk = row.find("disk_bytes");
    table.add({shown_at(row, {"member"}), rate_text(row, "gets_per_second"),
               percentile_text(row, "get", "50"), percentile_text(row, "get", "99"),
               rate_text(row, "puts_per_second"), percentile_text(row, "put", "50"),
               percentile_text(row, "put", "99"), rate_text(row, "scans_per_second"),
               shown_at(row, {"operations"}), rate_text(row, "stalls_per_second"),
               shown_at(row, {"hints"}), shown_at(row, {"owed"}), shown_at(row, {"refilling"}),
               shown_at(row, {"keys"}),
               disk != nullptr && disk->as_unsigned() ? size_text(*disk->as_unsigned()) : "-",
               latency_text(row, "answer_us"), latency_text(row, "sync_us")});
  }
  return table.text();
}

ExitCode run_top(const TopOptions& options, const ClientFlags& flags, const Messages& messages) {
  if (options.count == 0u)
    return tell_failure(messages, {ErrorKind::invalid, "--count must be at least 1"});
  const int views = int{options.clients} + int{options.keys} + int{options.slow};
  if (views > 1) return tell_usage(messages, "--clients, --keys and --slow exclude each other");
  const bool shows_traffic = views == 1;
  // The table of members accepts 0, as it did in earlier releases.
  if (shows_traffic && options.interval <= Duration::zero())
    return tell_usage(messages, "--interval must be above 0 with --clients, --keys and --slow");
  auto session = Session::open(flags);
  if (!session) return tell_failure(messages, session.error());
  const bool is_screen = ::isatty(STDOUT_FILENO) != 0 && !options.json;
  TopTable table;
  Output output;
  // The members' rates need an earlier survey, which is not shown.
  const uint64_t first = shows_traffic ? 1 : 0;
  for (uint64_t looks = first;; ++looks) {
    const Instant next = session->clock().now() + options.interval;
    const auto found = survey(session->client(), session->clock(),
                              {.timeout = session->settings().timeout,
                               .with_histograms = !shows_traffic,
                               .with_traffic = shows_traffic});
    if (!found) {
      // One that has begun goes on: a cluster that is in trouble is what is watched.
      const ExitCode code = tell_failure(messages, found.error());
      if (looks == first || looks == options.count) return code;
      pause_until(next, session->clock());
      continue;
    }
    const Report members = table.look(*found, session->clock().now());
    const ClusterTraffic traffic = shows_traffic ? traffic_of(*found) : ClusterTraffic();
    if (looks > 0) {
      const std::string text = shows_traffic  ? traffic_screen(traffic, options)
                               : options.json ? json_line(members)
                                              : top_text(members);
      static_cast<void>(output.write((is_screen ? kToTopOfScreen : "") + text));
      if (const Status shown = output.flush(); !shown) return tell_failure(messages, shown.error());
    }
    if (!traffic.unreported.empty())
      messages.say("the traffic of member " + listed(traffic.unreported) +
                   " is missing: it does not answer");
    if (looks > 0 && looks == options.count) {
      const Status finished = output.finish();
      return finished ? ExitCode::done : tell_failure(messages, finished.error());
    }
    pause_until(next, session->clock());
  }
}

}  // namespace kv
