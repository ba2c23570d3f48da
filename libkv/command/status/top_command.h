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
  /// A daemon's last answer. Each daemon has its own time, because it can miss a survey alone.
  template <typename Fields>
  struct Reading {
    Instant at{};
    Fields fields;
  };
  std::map<MemberNumber, Reading<CoordinatorReport>> coordinators_;
  std::map<MemberNumber, Reading<NodeReport>> nodes_;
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
