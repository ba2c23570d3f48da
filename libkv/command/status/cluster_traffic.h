// The clients, hot keys and slow requests of a whole cluster, from the reports of its coordinators
// (coordinator/load/traffic_stats.h). Rates are per second. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/command/status/cluster_survey.h"

namespace kv {

struct ClientTraffic {
  std::string client;
  double requests = 0, bytes_in = 0, bytes_out = 0, delayed = 0, refused = 0;
  double share = 0;  ///< Its part of the estimated work, from 0 to 1.
};

/// Identifies a request's client and target. For a scan, `key` is the start of its range.
struct RequestSubject {
  std::string client, kind, keyspace, key;
  friend auto operator<=>(const RequestSubject&, const RequestSubject&) = default;
};

struct HotKey {
  RequestSubject subject;
  double requests = 0, bytes = 0, share = 0;
};

struct SlowRequest {
  RequestSubject subject;
  MemberNumber coordinator = 0;
  std::string answer;
  uint64_t age_us = 0, client_queue_us = 0, queue_us = 0, work_us = 0;
  std::optional<uint64_t> replica;
};

struct ClusterTraffic {
  std::vector<ClientTraffic> clients;      ///< The largest share first.
  std::vector<HotKey> keys;                ///< The largest share first.
  std::vector<SlowRequest> slow_requests;  ///< The newest first.
  std::vector<MemberNumber> overloaded;
  /// These have not answered, or are too old. Without SurveyOptions::with_traffic, only overloaded
  /// members report.
  std::vector<MemberNumber> unreported;
};

ClusterTraffic traffic_of(const ClusterSurvey& survey);

/// Returns the trouble for kv-status, if a member is overloaded.
std::optional<std::string> overload_text(const ClusterSurvey& survey);

enum class TrafficView { clients, keys, slow };
/// Return an array with an object for each row, and the same as a table.
Report traffic_report(const ClusterTraffic& traffic, TrafficView view);
std::string traffic_text(const ClusterTraffic& traffic, TrafficView view);

}  // namespace kv
