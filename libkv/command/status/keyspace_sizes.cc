#include "libkv/command/status/keyspace_sizes.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "libkv/command/report_path.h"

namespace kv {

namespace {

bool is_census_new(const ClusterSurvey& survey) {
  return std::ranges::any_of(survey.members, [](const MemberSurvey& member) {
    return member.status && flag_at(*member.status, {"node", "census_is_new"});
  });
}

uint64_t count_replicas_of(const Report& keyspace, const Report& ring) {
  uint64_t replicas = 0;
  for (const Report& placement : elements_at(ring, {"placements"})) {
    if (number_at(placement, {"placement"}) != number_at(keyspace, {"placement"})) continue;
    for (const Report& row : elements_at(placement, {"rows"}))
      for (const Report& slot : elements_at(row, {"slots"}))
        replicas += number_at(slot, {"owner"}) != 0 ? 1 : 0;
  }
  return replicas;
}

}  // namespace

std::map<std::string, KeyspaceSize> keyspace_sizes(const ClusterSurvey& survey) {
  std::map<uint64_t, std::pair<uint64_t, KeyspaceSize>> sums;
  for (const MemberSurvey& member : survey.members) {
    if (!member.status || is_declared_dead(survey, member.member)) continue;
    for (const Report& count : elements_at(*member.status, {"node", "keyspaces"})) {
      auto& [partitions, size] = sums[number_at(count, {"id"})];
      partitions += number_at(count, {"partitions"});
      size.keys += number_at(count, {"keys"});
      size.bytes += number_at(count, {"bytes"});
      size.expiring += number_at(count, {"expiring"});
    }
  }
  std::map<std::string, KeyspaceSize> sizes;
  for (const Report& keyspace : elements_at(survey.ring, {"keyspaces"})) {
    const auto& [partitions, size] = sums[number_at(keyspace, {"id"})];
    if (partitions == 0) continue;
    const double factor = static_cast<double>(number_at(survey.ring, {"partitions"})) /
                          static_cast<double>(partitions);
    const auto scaled = [factor](uint64_t sum) {
      return static_cast<uint64_t>(std::llround(factor * static_cast<double>(sum)));
    };
    sizes[text_at(keyspace, {"name"})] = {scaled(size.keys), scaled(size.bytes),
                                          scaled(size.expiring),
                                          partitions != count_replicas_of(keyspace, survey.ring)};
  }
  return sizes;
}

void add_size(const std::map<std::string, KeyspaceSize>& sizes, Report* keyspace) {
  const auto size = sizes.find(text_at(*keyspace, {"name"}));
  if (size == sizes.end()) return;
  keyspace->set("keys", size->second.keys).set("bytes", size->second.bytes);
  keyspace->set("is_estimate", size->second.is_estimate);
}

Result<ClusterSurvey> survey_with_sizes(Client& client, Clock& clock, SurveyOptions options) {
  options.with_sizes = true;
  KV_ASSIGN(ClusterSurvey found, survey(client, clock, options));
  const bool is_new = is_census_new(found);
  for (const Duration pause : {20ms, 40ms, 80ms, 160ms}) {
    const std::map<std::string, KeyspaceSize> sizes = keyspace_sizes(found);
    const bool lacks_some = sizes.size() < elements_at(found.ring, {"keyspaces"}).size();
    const bool may_improve = is_new && std::ranges::any_of(sizes, [](const auto& each) {
                               return each.second.is_estimate;
                             });
    // A member that does not answer makes each survey slow.
    if ((!lacks_some && !may_improve) || found.took > 500ms) break;
    client.sleep(pause);
    Result<ClusterSurvey> next = survey(client, clock, options);
    if (!next) break;
    found = std::move(*next);
  }
  return found;
}

}  // namespace kv
