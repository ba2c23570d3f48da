#include "libkv/command/status/metrics_text.h"

#include <cmath>

#include "libkv/base/contains.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/impairments.h"
#include "libkv/command/status/keyspace_sizes.h"
#include "libkv/command/status/space.h"

namespace kv {

namespace {

uint64_t count_able_voters(const ClusterSurvey& survey) {
  return static_cast<uint64_t>(std::ranges::count_if(survey.members, [&](const MemberSurvey& each) {
    return each.gossip().voter.value_or(false) &&
           contains(elements_at(survey.ring, {"voters"}), Report(each.member));
  }));
}

uint64_t count_moving_replicas(const Report& ring) {
  uint64_t moving = 0;
  for (const Report& placement : elements_at(ring, {"placements"}))
    for (const Report& row : elements_at(placement, {"rows"}))
      for (const Report& slot : elements_at(row, {"slots"}))
        moving += number_at(slot, {"successor"}) != 0 ? 1 : 0;
  return moving;
}

void add_proof_metrics(const Report& status, MetricsPage* page) {
  double oldest = 0;
  uint64_t unproven = 0;
  for (const Report& row : elements_at(status, {"members"})) {
    oldest = std::max(oldest, copy_at(row, {"seconds_since_proven_equal"}).as_real().value_or(0));
    const uint64_t needed = number_at(row, {"partitions_to_prove"});
    unproven += needed - std::min(needed, number_at(row, {"partitions_proven"}));
  }
  page->add("kv_cluster_proof_age_seconds", "", oldest);
  page->add("kv_cluster_replicas_unproven", "", unproven);
}

void add_verdict_metrics(const ClusterSurvey& survey, const Report& status, MetricsPage* page) {
  const ExitCode health = health_of(status).code;
  page->add("kv_cluster_reachable", "", true);
  page->add("kv_cluster_health", "", health == ExitCode::done ? 0 : health == ExitCode::no ? 1 : 2);
  page->add("kv_cluster_troubles", "", elements_at(status, {"troubles"}).size());
  page->add("kv_cluster_partitions", "", copy_at(status, {"verdict", "partitions"}));
  page->add("kv_cluster_partitions_unreadable", "", copy_at(status, {"verdict", "reads_fail"}));
  page->add("kv_cluster_partitions_unwritable", "", copy_at(status, {"verdict", "writes_fail"}));
  page->add("kv_cluster_voters", "", elements_at(status, {"voters"}).size());
  page->add("kv_cluster_voters_able", "", count_able_voters(survey));
  page->add("kv_cluster_moving_replicas", "", count_moving_replicas(survey.ring));
}

void add_row_metrics(const Report& row, MetricsPage* page) {
  const std::string member = metric_label("member", shown_at(row, {"member"}));
  page->add("kv_up", member, flag_at(row, {"answers"}));
  const Report daemons = copy_at(row, {"daemons"});
  for (const auto& [daemon, runs] : daemons.members())
    page->add("kv_daemon_up", member + "," + metric_label("daemon", daemon), runs);
  std::string labels = member;
  for (const char* name : {"dc", "rack", "host", "state"})
    labels.append(",").append(metric_label(name, text_at(row, {name})));
  page->add("kv_member_info", labels, 1);
  if (const std::string release = text_at(row, {"release"}); !release.empty())
    page->add("kv_member_release_info", member + "," + metric_label("release", release), 1);
}

void add_impairment_metrics(const ClusterSurvey& survey, MetricsPage* page) {
  std::set<std::pair<MemberNumber, Impairment::Cause>> found;
  for (const Impairment& each : impairments(survey)) found.emplace(each.member, each.cause);
  for (const MemberSurvey& each : survey.members) {
    const std::string member = metric_label("member", std::to_string(each.member)) + ",";
    for (const auto& [cause, label] : kImpairmentCauses)
      page->add("kv_member_impaired", member + metric_label("cause", label),
                found.contains({each.member, cause}));
    for (const auto& [name, daemon] : each.report().daemons())
      if (const ReportedNumber lines = daemon->log_lines_dropped)
        page->add("kv_log_lines_dropped_total", member + metric_label("daemon", name), *lines);
  }
}

void add_request_metrics(const std::string& member, const Report& coordinator, MetricsPage* page) {
  const Report outcomes = copy_at(coordinator, {"outcomes"});
  for (const auto& [kind, counts] : outcomes.members()) {
    const std::string labels = member + "," + metric_label("kind", kind);
    for (const auto& [outcome, count] : counts.members())
      page->add("kv_requests_total", labels + "," + metric_label("outcome", outcome), count);
    page->add_histogram("kv_request_duration_seconds", labels, coordinator, kind);
  }
  // These grow with the square of the cluster's size, so they have half as many buckets.
  for (const Report& peer : elements_at(coordinator, {"peers"}))
    page->add_histogram("kv_peer_duration_seconds",
                        member + "," + metric_label("peer", shown_at(peer, {"member"})), peer,
                        "answer", 2);
}

}  // namespace

void add_cluster_metrics(const ClusterSurvey& survey, MetricsPage* page) {
  const Report status = status_of(survey);
  add_verdict_metrics(survey, status, page);
  add_proof_metrics(status, page);
  add_impairment_metrics(survey, page);
  for (const auto& [name, size] : keyspace_sizes(survey)) {
    page->add("kv_keyspace_keys", metric_label("keyspace", name), size.keys);
    page->add("kv_keyspace_bytes", metric_label("keyspace", name), size.bytes);
  }
  for (const auto& [name, use] : size_limit_uses(survey))
    page->add("kv_keyspace_limit_used_ratio", metric_label("keyspace", name), use.ratio);
  for (const Report& keyspace : elements_at(survey.ring, {"keyspaces"}))
    if (const uint64_t limit = number_at(keyspace, {"bytes_max"}); limit != 0)
      page->add("kv_keyspace_bytes_max", metric_label("keyspace", text_at(keyspace, {"name"})),
                limit);
  for (const Report& row : elements_at(status, {"members"})) add_row_metrics(row, page);
  for (const MemberSurvey& each : survey.members) {
    if (!each.status) continue;
    const std::string member = metric_label("member", std::to_string(each.member));
    page->add_by_path("kv", member, *each.status);
    if (const Report* coordinator = each.status->find("coordinator"))
      add_request_metrics(member, *coordinator, page);
    if (const Report* node = each.status->find("node"))
      page->add_histogram("kv_node_sync_duration_seconds", member, *node, "sync");
  }
}

}  // namespace kv
