#include "libkv/command/status/member_report.h"

#include <concepts>

namespace kv {

namespace {

/// A position in a report, at which there may be no value.
class FieldReader {
 public:
  FieldReader(const Report* value, FieldLog* log, std::string path = "")
      : value_(value != nullptr ? *value : missing()), log_(log), path_(std::move(path)) {}

  FieldReader operator[](const std::string& name) const {
    if (log_ == nullptr) return {value_.find(name), nullptr};
    return {value_.find(name), log_, path_.empty() ? name : path_ + "." + name};
  }
  bool is_answer() const { return is_object() && value_.find("error") == nullptr; }

  /// Leaves the field unchanged if the value is missing or has another type.
  template <typename T>
  void read(T* field) const {
    const bool found = convert(field);
    if (log_ != nullptr) (*log_)[path_] |= found;
  }

 private:
  static const Report& missing() {
    static const Report kNull;
    return kNull;
  }
  bool is_object() const { return value_.kind() == Report::Kind::object; }
  bool is_array() const { return value_.kind() == Report::Kind::array; }

  template <typename From, typename T>
  static bool assign(const std::optional<From>& value, T* field) {
    if (value) *field = static_cast<T>(*value);
    return value.has_value();
  }
  bool convert(bool* field) const { return assign(value_.as_boolean(), field); }
  bool convert(double* field) const { return assign(value_.as_real(), field); }
  bool convert(std::string* field) const { return assign(value_.as_text(), field); }
  template <typename T>
  bool convert(T* field) const {
    if constexpr (std::integral<T>) {
      return assign(value_.as_unsigned(), field);
    } else {
      read_fields(*this, field);
      return is_object();
    }
  }
  template <typename T>
  bool convert(std::optional<T>* field) const {
    if (!convert(&field->emplace())) field->reset();
    return field->has_value();
  }
  template <typename T>
  bool convert(std::vector<T>* list) const {
    for (const Report& element : value_.elements())
      FieldReader(&element, log_, path_).convert(&list->emplace_back());
    // The log names the fields of the elements even if the list is empty.
    if (T unused{}; log_ != nullptr) FieldReader(nullptr, log_, path_).convert(&unused);
    return is_array();
  }
  template <typename T>
  bool convert(NamedValues<T>* list) const {
    for (const auto& [name, value] : value_.members())
      FieldReader(&value, nullptr).convert(&list->emplace_back(name, T{}).second);
    return is_object();
  }
  bool convert(BucketCounts* counts) const {
    for (const Report& bucket : value_.elements())
      if (const auto& pair = bucket.elements(); pair.size() == 2)
        (*counts)[pair[0].as_unsigned().value_or(0)] = pair[1].as_unsigned().value_or(0);
    return is_array();
  }

  const Report& value_;
  FieldLog* log_;
  std::string path_;
};

void read_fields(const FieldReader& in, PartitionKey* key) {
  in["placement"].read(&key->placement);
  in["partition"].read(&key->partition);
}

void read_fields(const FieldReader& in, DaemonReport::Misrouting* mistake) {
  in["meant"].read(&mistake->meant);
  in["answered"].read(&mistake->answered);
}

void read_common_fields(const FieldReader& in, DaemonReport* daemon) {
  daemon->answered = in.is_answer();
  in["epoch"].read(&daemon->epoch);
  in["displaced"].read(&daemon->displaced);
  in["cannot_reach_itself"].read(&daemon->cannot_reach_itself);
  in["shared_settings"].read(&daemon->shared_settings);
  in["has_clone"].read(&daemon->has_clone);
  in["misrouted"].read(&daemon->misrouted);
  in["strangers"].read(&daemon->strangers);
  in["other_key"].read(&daemon->other_key);
  in["connection_limit"].read(&daemon->connection_limit);
  in["log_lines_dropped"].read(&daemon->log_lines_dropped);
  in["log_stalled_seconds"].read(&daemon->log_stalled_seconds);
}

void read_fields(const FieldReader& in, NodeReport::Refill* refill) {
  read_fields(in, &refill->key);
  in["silent"].read(&refill->silent);
  in["caught_up"].read(&refill->caught_up);
}

void read_fields(const FieldReader& in, NodeReport::Intent* intent) {
  in["age_us"].read(&intent->age_us);
}

void read_fields(const FieldReader& in, NodeReport::SizeLimit* limit) {
  in["keyspace"].read(&limit->keyspace);
  in["bytes"].read(&limit->bytes);
  in["share"].read(&limit->share);
}

void read_fields(const FieldReader& in, NodeReport* node) {
  read_common_fields(in, node);
  in["cluster"].read(&node->cluster);
  in["life"].read(&node->life);
  in["uptime_seconds"].read(&node->uptime_seconds);
  in["start_judged"].read(&node->start_judged);
  in["verdict_is_overdue"].read(&node->verdict_is_overdue);
  in["keys"].read(&node->keys);
  in["disk_bytes"].read(&node->disk_bytes);
  in["disk_free_bytes"].read(&node->disk_free_bytes);
  in["dead_bytes"].read(&node->dead_bytes);
  in["size_limits"].read(&node->size_limits);
  in["disk_is_full"].read(&node->disk_is_full);
  in["log_failed"].read(&node->log_failed);
  in["trees_unreadable"].read(&node->trees_unreadable);
  in["hints_unreadable"].read(&node->hints_unreadable);
  in["copies_damaged"].read(&node->copies_damaged);
  in["copies_outdated"].read(&node->copies_outdated);
  in["copies_not_mended"].read(&node->copies_not_mended);
  in["hints"].read(&node->hints);
  in["owed"].read(&node->owed);
  in["backlog_seconds"].read(&node->backlog_seconds);
  in["filling"].read(&node->filling);
  in["refilling"].read(&node->refilling);
  in["trees_building"].read(&node->trees_building);
  in["copies_refilling"].read(&node->copies_refilling);
  in["searches_intents"].read(&node->searches_intents);
  in["oldest_intents"].read(&node->oldest_intents);
  in["pending_work"].read(&node->pending_work);
  in["reads"].read(&node->reads);
  in["mints"].read(&node->mints);
  in["merges"].read(&node->merges);
  in["write_stalls"].read(&node->write_stalls);
  in["syncs"].read(&node->syncs);
  in["sync_us_total"].read(&node->sync_us_total);
  in["sync_us_recent"].read(&node->sync_us_recent);
  in["storage"]["refusing"].read(&node->refusing);
  in["storage"]["lacks_space"].read(&node->lacks_space);
  in["storage"]["damaged_at_open"].read(&node->damaged_at_open);
  in["storage"]["reads"]["gets"].read(&node->storage_gets);
}

void read_fields(const FieldReader& in, ClusterSummary* summary) {
  in["cluster"].read(&summary->cluster);
  in["endpoint"].read(&summary->endpoint);
  in["members"].read(&summary->members);
  in["age_seconds"].read(&summary->age_seconds);
}

void read_fields(const FieldReader& in, GossipReport* gossip) {
  read_common_fields(in, gossip);
  in["cluster_age_seconds"].read(&gossip->cluster_age_seconds);
  in["other_cluster"].read(&gossip->other_cluster);
  in["voter"].read(&gossip->voter);
  in["start_judged"].read(&gossip->start_judged);
  in["store_failed"].read(&gossip->store_failed);
  in["store_is_retried"].read(&gossip->store_is_retried);
  in["store_error"].read(&gossip->store_error);
  in["seeds"].read(&gossip->seeds);
  in["silent_seeds"].read(&gossip->silent_seeds);
  in["unreachable"].read(&gossip->unreachable);
}

void read_fields(const FieldReader& in, RepairReport::PurgeObstacle* obstacle) {
  in["kind"].read(&obstacle->kind);
  in["member"].read(&obstacle->member);
}

void read_fields(const FieldReader& in, RepairReport* repair) {
  read_common_fields(in, repair);
  in["partitions_proven"].read(&repair->partitions_proven);
  in["partitions_to_prove"].read(&repair->partitions_to_prove);
  in["seconds_since_proven_equal"].read(&repair->seconds_since_proven_equal);
  in["purge_obstacles"].read(&repair->purge_obstacles);
  in["purges_wait_for"].read(&repair->purges_wait_for);
  in["copies_beyond_repair"].read(&repair->copies_beyond_repair);
  in["pending_work"].read(&repair->pending_work);
}

void read_requests(const FieldReader& in, const std::string& kind, RequestReport* requests) {
  in[kind + "_us_counts"].read(&requests->histogram);
  in["outcomes"][kind].read(&requests->outcomes);
  if (kind == "transaction") return;  // No release reports percentiles of transactions.
  in[kind + "_us_p50"].read(&requests->p50_us);
  in[kind + "_us_p99"].read(&requests->p99_us);
}

void read_fields(const FieldReader& in, CoordinatorReport::ReplicaTimes* times) {
  in["member"].read(&times->member);
  in["answers"].read(&times->answers);
  in["mean_us"].read(&times->mean_us);
  in["lasting_us"].read(&times->lasting_us);
  in["typical_us"].read(&times->typical_us);
}

void read_fields(const FieldReader& in, CoordinatorReport::Stalls* link) {
  in["member"].read(&link->member);
  in["stalls"].read(&link->stalls);
  in["losses"].read(&link->losses);
}

void read_fields(const FieldReader& in, CoordinatorReport* coordinator) {
  read_common_fields(in, coordinator);
  in["operations"].read(&coordinator->operations);
  in["gets"].read(&coordinator->gets);
  in["puts"].read(&coordinator->puts);
  in["scans"].read(&coordinator->scans);
  in["busy"].read(&coordinator->busy);
  in["unavailable"].read(&coordinator->unavailable);
  in["unknown"].read(&coordinator->unknown);
  in["replicas"].read(&coordinator->replicas);
  in["avoided"].read(&coordinator->avoided);
  in["silent"].read(&coordinator->silent);
  in["stalling"].read(&coordinator->stalling);
  read_requests(in, "get", &coordinator->get);
  read_requests(in, "put", &coordinator->put);
  read_requests(in, "transaction", &coordinator->transaction);
}

void read_fields(const FieldReader& in, SeenMember* seen) {
  in["member"].read(&seen->member);
  in["liveness"].read(&seen->liveness);
  in["state"].read(&seen->state);
  in["daemons"].read(&seen->daemons);
  in["settings_differ"].read(&seen->settings_differ);
  in["too_old"].read(&seen->too_old);
  in["release"].read(&seen->release);
  in["silent_seconds"].read(&seen->silent_seconds);
}

}  // namespace

void decode_fields(const Report& report, MemberReport* fields, FieldLog* log) {
  const FieldReader in(&report, log);
  in["epoch"].read(&fields->epoch);
  in["gossip_lost"].read(&fields->gossip_lost);
  in["not_reached_by"].read(&fields->not_reached_by);
  in["settings_differ"].read(&fields->settings_differ);
  in["changed_labels"].read(&fields->changed_labels);
  in["coordinator"].read(&fields->coordinator);
  in["node"].read(&fields->node);
  in["gossip"].read(&fields->gossip);
  in["repair"].read(&fields->repair);
}

void decode_fields(const Report& report, ViewReport* fields, FieldLog* log) {
  const FieldReader in(&report, log);
  in["cluster"].read(&fields->cluster);
  in["capabilities"].read(&fields->capabilities);
  in["release_needed"].read(&fields->release_needed);
  in["wall_time"].read(&fields->wall_time);
  in["cluster_time"].read(&fields->cluster_time);
  in["time_is_disputed"].read(&fields->time_is_disputed);
  in["members"].read(&fields->members);
}

}  // namespace kv
