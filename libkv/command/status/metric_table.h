// Every metric of kv, with its type, unit and help text. docs/metrics.md is made from this table.
// Released names never change. A new name follows Prometheus's conventions. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>

namespace kv {

enum class MetricType : uint8_t { counter, gauge, histogram };
const char* to_string(MetricType type);

struct Metric {
  const char* name;
  MetricType type;
  const char* unit;
  const char* help;
  const char* labels = "";  ///< Beside those of its group.
  /// A member's metric is named after the path to its number in the member's status. If it is not,
  /// this is the path.
  const char* source = nullptr;
};

struct MetricGroup {
  const char* title;
  const char* introduction;
  std::span<const Metric> metrics;
};

std::span<const MetricGroup> metric_groups();

/// The content of docs/metrics.md.
std::string metrics_manual();

}  // namespace kv
