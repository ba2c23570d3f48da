// Every metric of kv, with its type, unit and help text. docs/metrics.md is made from this table.
// The metrics of the daemons' status fields are declared with those (protocol/status_fields.h).
// Released names never change. A new name follows Prometheus's conventions. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>

namespace kv {

enum class MetricType : uint8_t { counter, gauge, histogram };
const char* to_string(MetricType type);

struct Metric {
  /// For a field of a member's status, this is `kv_` and the path to the field.
  const char* name;
  MetricType type;
  const char* unit;
  const char* help;
  const char* labels = "";  ///< Beside those of its group.
  const char* suffix = "";

  std::string exported_name() const { return std::string(name) + suffix; }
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
