#include "libkv/command/status/metrics_page.h"

#include <cstdio>

#include "libkv/base/assert.h"
#include "libkv/base/latency_counts.h"
#include "libkv/base/utf8.h"
#include "libkv/command/report_path.h"

namespace kv {

namespace {

/// Histograms go from 131 µs to 8.6 s.
constexpr size_t kFirstMetricBucket = 6, kLastMetricBucket = 38;

/// Returns null if no metric has that name.
const Metric* find_metric(std::string_view name) {
  static const auto kByName = [] {
    std::map<std::string_view, const Metric*> all;
    for (const MetricGroup& group : metric_groups())
      for (const Metric& metric : group.metrics) all[metric.name] = &metric;
    return all;
  }();
  const auto found = kByName.find(name);
  return found == kByName.end() ? nullptr : found->second;
}

const Metric& known_metric(std::string_view name) {
  const Metric* metric = find_metric(name);
  KV_ASSERT(metric != nullptr);
  return *metric;
}

uint64_t count_up_to(const Report& buckets, uint64_t microseconds) {
  uint64_t count = 0;
  for (const Report& bucket : buckets.elements())
    if (const auto& pair = bucket.elements();
        pair.size() == 2 && pair[0].as_unsigned().value_or(0) <= microseconds)
      count += pair[1].as_unsigned().value_or(0);
  return count;
}

}  // namespace

std::string metric_label(std::string_view name, std::string_view value) {
  const bool is_text = is_utf8(value);  // Prometheus would reject the whole page otherwise.
  std::string label = std::string(name) + "=\"";
  for (const char c : value) {
    if (c == '\\' || c == '"' || c == '\n') label += '\\';
    label += c == '\n' ? 'n' : !is_text && (c & 0x80) != 0 ? '?' : c;
  }
  return label + '"';
}

void MetricsPage::add_line(const Metric& metric, const char* suffix, const std::string& labels,
                           const Report& value) {
  const std::optional<bool> flag = value.as_boolean();
  if (!flag && !value.as_real()) return;
  std::string& lines = lines_[&metric].append(metric.exported_name()).append(suffix);
  if (!labels.empty()) lines.append("{").append(labels).append("}");
  lines.append(" ").append(json_line(flag ? Report(*flag ? 1 : 0) : value));
}

void MetricsPage::add(std::string_view name, const std::string& labels, const Report& value) {
  add_line(known_metric(name), "", labels, value);
}

void MetricsPage::add_by_path(const std::string& path, const std::string& labels,
                              const Report& value) {
  for (const auto& [name, below] : value.members())
    add_by_path(std::string(path).append("_").append(name), labels, below);
  for (size_t i = 0; i < value.elements().size(); ++i)
    add_by_path(path, labels + "," + metric_label("index", std::to_string(i)), value.elements()[i]);
  if (const Metric* metric = find_metric(path)) add_line(*metric, "", labels, value);
}

void MetricsPage::add_histogram(std::string_view name, const std::string& labels,
                                const Report& holder, const std::string& key, unsigned doublings) {
  const Report* buckets = holder.find(key + "_us_counts");
  if (buckets == nullptr) return;
  const Metric& metric = known_metric(name);
  for (size_t bucket = kFirstMetricBucket; bucket <= kLastMetricBucket;
       bucket += size_t{2} * doublings) {
    const Duration edge = LatencyCounts::upper_edge(bucket);
    char seconds[32];
    static_cast<void>(std::snprintf(seconds, sizeof seconds, "%.9f", seconds_of(edge)));
    add_line(metric, "_bucket", labels + "," + metric_label("le", seconds),
             count_up_to(*buckets, static_cast<uint64_t>(microseconds_of(edge))));
  }
  const uint64_t count = count_up_to(*buckets, UINT64_MAX);
  add_line(metric, "_bucket", labels + "," + metric_label("le", "+Inf"), count);
  add_line(metric, "_sum", labels,
           static_cast<double>(number_at(holder, {key + "_us_total"})) / 1e6);
  add_line(metric, "_count", labels, count);
}

std::string MetricsPage::text() const {
  std::string page;
  for (const MetricGroup& group : metric_groups())
    for (const Metric& metric : group.metrics) {
      const auto found = lines_.find(&metric);
      if (found == lines_.end()) continue;
      const std::string name = metric.exported_name();
      page.append("# HELP ").append(name).append(" ").append(metric.help);
      page.append("\n# TYPE ").append(name).append(" ").append(to_string(metric.type));
      page.append("\n").append(found->second);
    }
  return page;
}

}  // namespace kv
