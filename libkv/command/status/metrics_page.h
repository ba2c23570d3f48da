// Collects samples, and prints them in Prometheus's text format 0.0.4 with the types and help texts
// of metric_table.h. Pure.
//
//   page.add("kv_up", metric_label("member", "1"), true);   ─▶   kv_up{member="1"} 1
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "libkv/command/status/metric_table.h"
#include "libkv/model/report.h"

namespace kv {

inline constexpr const char* kMetricsContentType = "text/plain; version=0.0.4; charset=utf-8";

/// Returns `name="value"`, escaped. Several labels are joined by commas.
std::string metric_label(std::string_view name, std::string_view value);

class MetricsPage {
 public:
  /// Does nothing unless `value` is a number or a boolean. REQUIRES: the table has the name.
  void add(std::string_view name, const std::string& labels, const Report& value);
  /// Adds every number below `value` whose path is in the table. `path` is that of `value`.
  void add_by_path(const std::string& path, const std::string& labels, const Report& value);
  /// Adds the histogram that `holder` has under `key` (model/latency_report.h), if it has one. Each
  /// bucket's edge is 2^doublings times the one before. REQUIRES: `labels` is not empty.
  void add_histogram(std::string_view name, const std::string& labels, const Report& holder,
                     const std::string& key, unsigned doublings = 1);

  std::string text() const;

 private:
  void add_line(const Metric& metric, const char* suffix, const std::string& labels,
                const Report& value);

  std::map<const Metric*, std::string> lines_;
};

}  // namespace kv
