// kv-top: what each member does, again and again: requests and their latencies, what waits, and how
// full it is.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "libkv/base/time.h"
#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/command/status/cluster_survey.h"

namespace kv {

/// Makes rates of two surveys. Pure.
class TopTable {
 public:
  /// An array with an object for each member. Rates are null at the first look, and after a
  /// restart.
  Report look(const ClusterSurvey& survey, Instant now);

 private:
  /// Requests by the upper edge of their latency's bucket, in microseconds.
  using Histogram = std::map<uint64_t, uint64_t>;
  void add_latencies(const Report& status, const std::string& kind, Report* row);
  void add_sync_time(const Report& status, Report* row);

  std::map<std::pair<uint64_t, std::string>, Histogram> histograms_;
  std::map<std::pair<uint64_t, std::string>, uint64_t> counts_;
  std::map<uint64_t, Instant> looked_at_;
};
/// A table with a row for each member.
std::string top_text(const Report& members);

struct TopOptions {
  Duration interval = 2s;
  std::optional<uint64_t> count;  ///< Of looks; none: until it is interrupted.
  bool json = false;
  bool clients = false, keys = false, slow = false;  ///< At most one of them replaces the members.
};

ExitCode run_top(const TopOptions& options, const ClientFlags& flags, const Messages& messages);

}  // namespace kv
