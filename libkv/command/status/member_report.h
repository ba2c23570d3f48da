// The decoded form of a member's replies to the verbs `status` and `cluster`. It has the fields
// that kv-status, kv-wait, kv-top and kv-scale draw conclusions from. Pure.
//
// An optional is empty if the daemon did not answer, or if its release lacks the field. Plain
// flags, strings and lists announce a condition, so false or empty only means that none was
// reported. Check `answered` before concluding that there is none.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/command/status/latency_histogram.h"
#include "libkv/model/report.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

using ReportedNumber = std::optional<uint64_t>;
template <typename T>
using NamedValues = std::vector<std::pair<std::string, T>>;

/// The fields that several daemons report.
struct DaemonReport {
  struct Misrouting {
    MemberNumber meant = 0, answered = 0;
  };
  bool answered = false;
  ReportedNumber epoch;
  std::optional<std::string> displaced;  ///< The reason, if the daemon is displaced.
  bool cannot_reach_itself = false, has_clone = false;
  NamedValues<std::string> shared_settings;  ///< Those on which all members must agree.
  std::vector<Misrouting> misrouted;
  std::vector<MemberNumber> strangers, other_key;
  std::string connection_limit;  ///< The limit at which it has just turned connections away.
  ReportedNumber log_lines_dropped, log_stalled_seconds;
};

struct NodeReport : DaemonReport {
  struct Refill {
    PartitionKey key;
    bool silent = false;     ///< The replica has its data again, but takes part in no cp round yet.
    bool caught_up = false;  ///< It still refills, but counts for reads of sloppy keyspaces.
  };
  struct Intent {
    uint64_t age_us = 0;
  };
  struct SizeLimit {
    std::string keyspace;
    uint64_t bytes = 0, share = 0;  ///< What the member has, and may have.
  };
  std::string cluster;
  ReportedNumber life, uptime_seconds;
  std::optional<bool> start_judged;
  bool verdict_is_overdue = false;

  ReportedNumber keys, disk_bytes, disk_free_bytes, dead_bytes;
  std::vector<SizeLimit> size_limits;
  bool disk_is_full = false, log_failed = false;
  std::string refusing;      ///< The reason, if the storage engine refuses writes.
  bool lacks_space = false;  ///< That reason is a lack of disk space.
  ReportedNumber damaged_at_open, trees_unreadable, hints_unreadable;
  std::optional<std::vector<PartitionKey>> copies_damaged;
  std::vector<PartitionKey> copies_outdated, copies_not_mended;

  ReportedNumber hints, owed, backlog_seconds, filling, refilling, trees_building;
  std::vector<Refill> copies_refilling;
  bool searches_intents = false;
  std::vector<Intent> oldest_intents;
  std::optional<std::vector<std::string>> pending_work;

  ReportedNumber reads, mints, merges, storage_gets, write_stalls;
  ReportedNumber syncs, sync_us_total, sync_us_recent;
};

/// A kv-gossip describes its cluster to another one with these fields.
struct ClusterSummary {
  std::string cluster;
  std::string endpoint;  ///< Of its member's coordinator.
  uint64_t members = 0, age_seconds = 0;
};

struct GossipReport : DaemonReport {
  uint64_t cluster_age_seconds = 0;  ///< The time since this member's first map.
  std::optional<ClusterSummary> other_cluster;
  std::optional<bool> voter, start_judged;
  bool store_failed = false, store_is_retried = false;
  std::optional<std::string> store_error;
  ReportedNumber seeds;
  std::vector<std::string> silent_seeds;
  std::vector<MemberNumber> unreachable;
};

struct RepairReport : DaemonReport {
  struct PurgeObstacle {
    std::string kind;
    MemberNumber member = 0;
  };
  std::vector<PurgeObstacle> purge_obstacles;
  ReportedNumber partitions_proven, partitions_to_prove;
  std::optional<double> seconds_since_proven_equal;
  std::vector<MemberNumber> purges_wait_for;
  std::vector<PartitionKey> copies_beyond_repair;
  std::optional<std::vector<std::string>> pending_work;
};

/// A coordinator's statistics for one kind of request.
struct RequestReport {
  ReportedNumber p50_us, p99_us;  ///< These cover the latest requests, however old they are.
  /// These count from the daemon's start, and are reported only if histograms were requested.
  std::optional<BucketCounts> histogram;
  NamedValues<uint64_t> outcomes;
};

struct CoordinatorReport : DaemonReport {
  /// The recent response times of one member's kv-node.
  struct ReplicaTimes {
    MemberNumber member = 0;
    uint64_t answers = 0, mean_us = 0;
    ReportedNumber lasting_us, typical_us;  ///< See model/recent_times.h.
  };
  /// A member whose kv-node is on probation (coordinator/plan/routing.h).
  struct Stalls {
    MemberNumber member = 0;
    uint64_t stalls = 0, losses = 0;
  };
  ReportedNumber operations, gets, puts, scans, busy, unavailable, unknown;
  RequestReport get, put, transaction;
  std::vector<ReplicaTimes> replicas;
  std::vector<ReplicaTimes> avoided;  ///< By reads, for a long time. Only `mean_us` is set.
  std::vector<MemberNumber> silent;
  std::vector<Stalls> stalling;
};

/// The reply to `status`.
struct MemberReport {
  ReportedNumber epoch;  ///< It is 0 if the member has no cluster map.
  bool gossip_lost = false;
  std::vector<std::string> settings_differ;
  std::string changed_labels;                ///< As in ring/member_settings.h.
  std::vector<MemberNumber> not_reached_by;  ///< See coordinator/reach_check.h.
  CoordinatorReport coordinator;
  NodeReport node;
  GossipReport gossip;
  RepairReport repair;

  /// Returns each daemon's name and report.
  std::array<std::pair<const char*, const DaemonReport*>, 4> daemons() const {
    return {{{"kv-coordinator", &coordinator},
             {"kv-node", &node},
             {"kv-gossip", &gossip},
             {"kv-repair", &repair}}};
  }
};

/// What one member knows about another.
struct SeenMember {
  MemberNumber member = 0;
  std::string liveness, state;
  NamedValues<bool> daemons;  ///< Each one's name, and whether it runs.
  bool settings_differ = false;
  bool too_old = false;
  std::string release;
  uint64_t silent_seconds = 0;  ///< At least so long, it has not been seen alive.

  bool is_alive() const { return liveness == "alive"; }
};

/// The reply to `cluster`.
struct ViewReport {
  std::string cluster;
  ReportedNumber capabilities, wall_time, cluster_time;
  bool time_is_disputed = false;
  Release release_needed = kOldestServedRelease;
  std::vector<SeenMember> members;
};

/// Maps the path of each field that the decoder knows, such as `node.hints`, to whether any report
/// had it with the expected type. Tests use it to compare the decoder with real daemons.
using FieldLog = std::map<std::string, bool>;

/// A field of an unexpected type counts as not reported. REQUIRES: `*fields` is newly constructed.
void decode_fields(const Report& report, MemberReport* fields, FieldLog* log = nullptr);
void decode_fields(const Report& report, ViewReport* fields, FieldLog* log = nullptr);

/// A reply that may be missing, together with its decoded fields. It reads like a constant
/// std::optional<Report>, so the two forms cannot diverge.
template <typename Fields>
class DecodedReport {
 public:
  DecodedReport() = default;
  DecodedReport(Report report) : has_value_(true), report_(std::move(report)) {
    decode_fields(report_, &fields_);
  }

  bool has_value() const { return has_value_; }
  explicit operator bool() const { return has_value_; }
  const Report& operator*() const { return report_; }
  const Report* operator->() const { return &report_; }
  void reset() { *this = DecodedReport(); }
  /// If the reply is missing, no field is reported.
  const Fields& fields() const { return fields_; }

 private:
  bool has_value_ = false;
  Report report_;
  Fields fields_;
};

}  // namespace kv
