// A finding is a fault of a cluster. One table of checks (checks.cc) turns a survey into findings,
// and kv-status, kv-wait, kv-can-stop, /health and the console present those. One cause is one
// finding. Pure, except for KV_CLUSTER_DIR and KV_CONFIG in the advice.
#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

#include "libkv/command/status/availability.h"

namespace kv {

enum class Severity : uint8_t { notice, degraded, failing };
const char* to_string(Severity severity);

/// A finding may affect the commands that wait for the cluster.
enum class Waiting : uint8_t {
  unaffected,
  blocked,    ///< No waiting ends it, so it is reported beside whatever is missing.
  unsettled,  ///< The same, and the cluster is not settled while it lasts.
};

class Inspection;

struct Check {
  const char* code;
  void (*run)(Inspection&);
  const char* recipe;  ///< A heading of troubleshooting.md.
  Waiting waiting = Waiting::unaffected;
};

struct Finding {
  std::vector<MemberNumber> members = {};
  std::string evidence = {};
  std::string cure = {};  ///< In words. It is empty if `next` or the recipe says all.
  /// A command or a recipe() to follow now, if there is one. `, or, if CONDITION, ` may add
  /// another.
  std::string next = {};
  Severity severity = Severity::degraded;
  /// False for what passes or only needs a start: it is not among the `troubles` of kv-status.
  bool is_trouble = true;
  std::string dc = {};
  std::set<uint64_t> partitions = {};
  const Check* check = nullptr;

  /// Returns the evidence with the cure.
  std::string text() const { return cure.empty() ? evidence : evidence + ": " + cure; }
};

/// Returns the findings in the order in which they are to be cured. Only the findings about
/// failing requests depend on `outages`.
std::vector<Finding> findings(const ClusterSurvey& survey, const OutagesByDc& outages = {});
/// Returns what speaks against stopping the member. A notice does not forbid it. An outage of one
/// of the `spared` data centres is only a notice.
std::vector<Finding> findings_without(const ClusterSurvey& survey, MemberNumber member,
                                      const std::vector<std::string>& spared = {});
/// Return the tables of those two functions.
std::span<const Check> status_checks();
std::span<const Check> stop_checks();

Report report_of(const Finding& finding);

/// Returns the texts of the findings that affect waiting at least so much.
std::vector<std::string> blockers(const ClusterSurvey& survey, Waiting least = Waiting::blocked);
/// Returns them for the end of a message, each after a semicolon. Empty if the survey has failed.
std::string blockers_text(const Result<ClusterSurvey>& survey);

}  // namespace kv
