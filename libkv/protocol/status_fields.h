// The fields of the daemons' replies to the verb `status`. Each field is one row of a table: of the
// one below if all daemons have it, or else of that in status_of_DAEMON.h. Pure.
//
//   X(Number, hints, counters.hints, gauge("hints", "Writes that it keeps for other members."))
//     type    name   value           metric
//
// The tables are expanded in three places, each of which ignores the columns that it does not need:
//
// - The daemon's status() evaluates `value` in its own scope, and sets the field `name`. It leaves
//   out a null value. A row has the value `{}` if other code sets the field, or if the row only
//   describes the metric for a number within a list.
// - command/status/member_report.h declares a member `name` of that `type`, and decodes it. The
//   member keeps its default if the field is missing, as it may be in the previous release.
// - command/status/metric_table.cc exports the field as kv_DAEMON_name if the row has a `metric`.
//   docs/metrics.md lists the metrics in the order of the rows.
//
// Released names never change. The details that `status` adds only on request, such as histograms,
// have no rows.
#pragma once

#include <string_view>
#include <vector>

#include "libkv/model/report.h"

/// Identity::status() evaluates these values.
// clang-format off
#define KV_DAEMON_STATUS(X) \
  X(Number, epoch, epoch, gauge("epoch", "The epoch of its cluster map.")) \
  X(Number, member, self_, gauge("none", "Its member's number.")) \
  X(std::optional<std::string>, displaced, is_displaced() ? why_displaced(now) : Report()) \
  X(bool, cannot_reach_itself, check_.cannot_reach_itself(now)) \
  X(NamedValues<std::string>, shared_settings, must_agree) \
  X(std::vector<Misrouting>, misrouted, recent(misrouted_, "answered")) \
  X(Unread, misaddressed, recent(misaddressed_, "sender")) \
  /* The limit at which it has just turned connections away. */ \
  X(std::string, connection_limit, only_if(now < limit_reported_until_, limit_.text)) \
  X(Number, log_lines_dropped, log.dropped_lines) \
  X(Number, log_stalled_seconds, log.stalled_for / 1s) \
  /* A clone probes once a second. */ \
  X(bool, has_clone, only_if(clone_seen_at_ && now - *clone_seen_at_ < 3s, true)) \
  X(Members, strangers, strangers) \
  X(Members, other_key, unless_empty(status_list(other_key_)))
// clang-format on

/// Expands a row into a statement that sets its field in the local variable `report`.
#define KV_SET_STATUS_FIELD(type, name, value, ...) set_status_field(#name, value, &report);

namespace kv {

/// Returns the keys that lead to a field. Most fields are at the top, but the storage engine's are
/// in nested objects: storage_reads_gets is at {"storage", "reads", "gets"}.
std::vector<std::string_view> status_path(std::string_view name);

/// Does nothing if the value is null.
void set_status_field(std::string_view name, Report value, Report* status);

// These make the values of rows.

Report only_if(bool is_reported, Report value);
Report unless_empty(Report list);
/// Returns null if the function is null.
Report measured_by(uint64_t (*measure)());

template <typename Range>
Report status_list(const Range& values) {
  Report list = Report::array();
  for (const auto& value : values) list.append(value);
  return list;
}

}  // namespace kv
