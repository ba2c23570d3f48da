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

/// Counters of a member's status, and what their rates are called.
struct Counter {
  const char* name;
  const char* daemon;
  const char* counter;
};
constexpr Counter kCounters[] = {{"gets", "coordinator", "gets"},
                                 {"puts", "coordinator", "puts"},
                                 {"scans", "coordinator", "scans"},
                                 {"stalls", "node", "write_stalls"}};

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

/// `kind`: get or put. If the interval had no such request, or an older coordinator has no
/// histogram, the percentiles are those of the coordinator's latest requests.
void TopTable::add_latencies(const Report& status, const std::string& kind, Report* row) {
  const Report* buckets = find_at(status, {"coordinator", kind + "_us_counts"});
  Histogram recent;
  if (buckets != nullptr) {
    Histogram all = latency_buckets(status, kind);
    Histogram& before = histograms_[{number_at(*row, {"member"}), kind}];
    recent = counts_since(before, all);
    before = std::move(all);
  }
  uint64_t measured = 0;
  for (const auto& [edge, count] : recent) measured += count;
  for (const uint64_t percent : {50, 99}) {
    const std::string name = kind + "_us_p" + std::to_string(percent);
    const uint64_t latest = number_at(status, {"coordinator", name});
    row->set(name, measured == 0 && latest != 0 ? Report(latest)
                                                : Report(bucket_percentile(recent, percent)));
  }
  row->set(kind + "s_measured", buckets != nullptr ? Report(measured) : Report());
}

void TopTable::add_sync_time(const Report& status, Report* row) {
  const auto rise = [&](const char* counter) {
    const uint64_t count = number_at(status, {"node", counter});
    const uint64_t before = std::exchange(counts_[{number_at(*row, {"member"}), counter}], count);
    return count - std::min(count, before);
  };
  const bool is_known = find_at(status, {"node", "sync_us_total"}) != nullptr;
  const uint64_t syncs = is_known ? rise("syncs") : 0;
  const uint64_t total = is_known ? rise("sync_us_total") : 0;
  row->set("sync_us", syncs != 0 ? Report(total / syncs) : Report());
}

Report TopTable::look(const ClusterSurvey& survey, Instant now) {
  Report members = Report::array();
  for (const MemberSurvey& member : survey.members) {
    Report row = Report::object().set("member", member.member).set("answers", !!member.status);
    const Report none = Report::object();
    const Report& status = member.status ? *member.status : none;
    const auto [looked, is_first] = looked_at_.try_emplace(member.member, now);
    const double seconds = seconds_of(now - looked->second);
    if (member.status) looked->second = now;
    for (const Counter& counter : kCounters) {
      Report rate;
      const ReportPath at = {counter.daemon, counter.counter};
      if (find_at(status, at) != nullptr) {
        const uint64_t count = number_at(status, at);
        const auto [last, is_new] = counts_.try_emplace({member.member, counter.name}, count);
        if (!is_new && count >= last->second && seconds > 0)
          rate = static_cast<double>(count - last->second) / seconds;
        last->second = count;
      }
      row.set(std::string(counter.name) + "_per_second", std::move(rate));
    }
    add_latencies(status, "get", &row);
    add_latencies(status, "put", &row);
    add_sync_time(status, &row);
    const uint64_t answer = answer_microseconds(survey, member.member);
    row.set("answer_us", answer != 0 ? Report(answer) : Report());
    row.set("operations", copy_at(status, {"coordinator", "operations"}));
    for (const char* name : {"hints", "owed", "refilling", "keys", "disk_bytes"})
      row.set(name, copy_at(status, {"node", name}));
    members.append(std::move(row));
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
                   " is missing: it does not answer, or is older than version 0.5.0");
    if (looks > 0 && looks == options.count) {
      const Status finished = output.finish();
      return finished ? ExitCode::done : tell_failure(messages, finished.error());
    }
    pause_until(next, session->clock());
  }
}

}  // namespace kv
