// The decoded form of a member's replies to the verbs `status` and `cluster`. The daemons' reports
// have one member for each row of their tables (protocol/status_fields.h). Pure.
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
#include "libkv/protocol/status_fields.h"
#include "libkv/protocol/status_of_coordinator.h"
#include "libkv/protocol/status_of_gossip.h"
#include "libkv/protocol/status_of_node.h"
#include "libkv/protocol/status_of_repair.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

using ReportedNumber = std::optional<uint64_t>;
template <typename T>
using NamedValues = std::vector<std::pair<std::string, T>>;

/// Declares the member for a row of a table of status fields.
#define KV_STATUS_MEMBER_(type, name, ...) type name{};
/// Lists the members of a struct that are decoded from the fields of the same names.
#define KV_DECODED(...)                       \
  void decode(const auto& in) {               \
    in.read_named(#__VA_ARGS__, __VA_ARGS__); \
  }

/// The fields that all daemons report.
struct DaemonReport {
  // The tables use these types.
  using Number = ReportedNumber;
  using Real = std::optional<double>;
  using Members = std::vector<MemberNumber>;
  using Partitions = std::vector<PartitionKey>;
  using Texts = std::vector<std::string>;
  struct Unread {};  ///< The field is not decoded.

  struct Misrouting {
    MemberNumber meant = 0, answered = 0;
    KV_DECODED(meant, answered)
  };
  bool answered = false;
  KV_DAEMON_STATUS(KV_STATUS_MEMBER_)
};

struct NodeReport : DaemonReport {
  struct Refill {
    PartitionKey key;
    bool silent = false;     ///< The replica has its data again, but takes part in no cp round yet.
    bool caught_up = false;  ///< It still refills, but counts for reads of sloppy keyspaces.
  };
  struct Intent {
    uint64_t age_us = 0;
    KV_DECODED(age_us)
  };
  struct SizeLimit {
    std::string keyspace;
    uint64_t bytes = 0, share = 0;  ///< What the member has, and may have.
    KV_DECODED(keyspace, bytes, share)
  };
  KV_NODE_STATUS(KV_STATUS_MEMBER_)
  KV_STORAGE_STATUS(KV_STATUS_MEMBER_)
};

/// A kv-gossip describes its cluster to another one with these fields.
struct ClusterSummary {
  std::string cluster;
  std::string endpoint;  ///< Of its member's coordinator.
  uint64_t members = 0, age_seconds = 0;
  KV_DECODED(cluster, endpoint, members, age_seconds)
};

struct GossipReport : DaemonReport {
  KV_GOSSIP_STATUS(KV_STATUS_MEMBER_)
};

struct RepairReport : DaemonReport {
  struct PurgeObstacle {
    std::string kind;
    MemberNumber member = 0;
    KV_DECODED(kind, member)
  };
  KV_REPAIR_STATUS(KV_STATUS_MEMBER_)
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
    KV_DECODED(member, answers, mean_us, lasting_us, typical_us)
  };
  /// A member whose kv-node is on probation (coordinator/plan/routing.h).
  struct Stalls {
    MemberNumber member = 0;
    uint64_t stalls = 0, losses = 0;
    KV_DECODED(member, stalls, losses)
  };
  KV_COORDINATOR_STATUS(KV_STATUS_MEMBER_)
  RequestReport get, put, transaction;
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
  KV_DECODED(epoch, gossip_lost, settings_differ, changed_labels, not_reached_by, coordinator, node,
             gossip, repair)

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
  KV_DECODED(member, liveness, state, daemons, settings_differ, too_old, release, silent_seconds)

  bool is_alive() const { return liveness == "alive"; }
};

/// The reply to `cluster`.
struct ViewReport {
  std::string cluster;
  ReportedNumber capabilities, wall_time, cluster_time;
  bool time_is_disputed = false, is_downgrading = false;
  Release release_needed = kOldestServedRelease;
  std::vector<SeenMember> members;
  KV_DECODED(cluster, capabilities, wall_time, cluster_time, time_is_disputed, release_needed,
             is_downgrading, members)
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
