#include "libkv/gateway/http/console_status.h"

#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/cluster_traffic.h"
#include "libkv/command/status/keyspace_sizes.h"
#include "libkv/command/status/ring_text.h"
#include "libkv/command/status/space.h"

namespace kv::http {

namespace {

Report console_member(const Report& row, const MemberSurvey& member) {
  Report shown = Report::object();
  for (const char* name : {"member", "dc", "rack", "host", "state", "answers", "daemons", "slots",
                           "keys", "disk_bytes", "disk_is_full", "hints", "owed", "refilling",
                           "answer_us", "seconds_since_proven_equal"})
    shown.set(name, copy_at(row, {name}));
  if (!member.status) return shown;
  for (const char* name : {"disk_free_bytes", "version"})
    shown.set(name, copy_at(*member.status, {"node", name}));
  for (const char* name :
       {"outcomes", "get_us_counts", "put_us_counts", "scan_us_counts", "transaction_us_counts"})
    shown.set(name, copy_at(*member.status, {"coordinator", name}));
  return shown;
}

Report console_keyspaces(const ClusterSurvey& survey) {
  const std::map<std::string, KeyspaceSize> sizes = keyspace_sizes(survey);
  const std::map<std::string, LimitUse> uses = size_limit_uses(survey);
  Report all = Report::array();
  for (Report keyspace : elements_at(survey.ring, {"keyspaces"})) {
    const std::string name = text_at(keyspace, {"name"});
    add_size(sizes, &keyspace);
    if (const auto use = uses.find(name); use != uses.end())
      keyspace.set("limit_used_ratio", use->second.ratio);
    all.append(std::move(keyspace));
  }
  return all;
}

/// Each partition is a list of [owner, successor], where 0 stands for no successor.
Report console_placements(const Report& ring) {
  Report all = Report::array();
  for (const Report& placement : elements_at(ring, {"placements"})) {
    Report rows = Report::array();
    for (const Report& row : elements_at(placement, {"rows"})) {
      Report slots = Report::array();
      for (const Report& slot : elements_at(row, {"slots"}))
        slots.append(Report::array()
                         .append(number_at(slot, {"owner"}))
                         .append(number_at(slot, {"successor"})));
      rows.append(std::move(slots));
    }
    all.append(Report::object()
                   .set("placement", copy_at(placement, {"placement"}))
                   .set("rows", std::move(rows)));
  }
  return all;
}

}  // namespace

Report console_status(const ClusterSurvey& survey, Instant taken, bool reads_keys) {
  const Report status = status_of(survey);
  const std::string line = health_of(status).line;
  Report shown = Report::object().set("seconds", seconds_of(taken.time_since_epoch()));
  shown.set("health", line.substr(0, line.find(':'))).set("version", KV_VERSION);
  for (const char* name : {"cluster", "epoch", "voters", "findings", "disagreements"})
    shown.set(name, copy_at(status, {name}));
  shown.set("next", text_at(status, {"verdict", "next"}));
  Report without_next = status;
  without_next["verdict"].set("next", "");
  shown.set("verdict", verdict_text(without_next));
  Report members = Report::array();
  for (size_t i = 0; i < survey.members.size(); ++i)
    members.append(console_member(elements_at(status, {"members"})[i], survey.members[i]));
  shown.set("members", std::move(members)).set("keyspaces", console_keyspaces(survey));
  ClusterTraffic traffic = traffic_of(survey);
  shown.set("reads_keys", reads_keys);
  if (!reads_keys) {
    traffic.keys.clear();
    for (SlowRequest& request : traffic.slow_requests) request.subject.key.clear();
  }
  shown.set("clients", traffic_report(traffic, TrafficView::clients));
  shown.set("hot_keys", traffic_report(traffic, TrafficView::keys));
  shown.set("slow_requests", traffic_report(traffic, TrafficView::slow));
  return shown.set("placements", console_placements(ring_in_use(survey.ring)));
}

}  // namespace kv::http
