#include "tests/sim/purge_judge.h"

namespace kv {

void PurgeJudge::saw_listed(MemberNumber member, const msg::LeafKeysTold& told) {
  for (const msg::KeyDigest& key : told.keys) listed_.emplace(member, key.digest.low);
}

void PurgeJudge::saw_purge(MemberNumber member, const msg::Purge& purge) {
  const PartitionRow* row = maps_.row(purge.epoch, purge.partition);
  for (const msg::KeyDigest& key : purge.keys) {
    const std::string name(key.key.view());
    if (!listed_.contains({member, key.digest.low}))
      history_.stale(name + ": unagreed: " + member_name(member) + " has not listed it");
    const auto found = records_.find(key.digest.low);
    if (row == nullptr || found == records_.end()) continue;
    const Record& record = found->second;
    for (const auto& [actor, last] : record.context.actors())
      for (Dot dot{actor, 1}; dot.counter <= last; ++dot.counter)
        if (std::ranges::count(record.siblings, dot, &Sibling::dot) == 0)
          buried_.try_emplace(dot, row->floor, name);
  }
}

void PurgeJudge::saw_record(MemberNumber member, const Record& record, Round round) {
  if (record.kind == RecordKind::linearizable) return;
  if (const auto [kept, is_new] = records_.try_emplace(digest_of(record).low, record); is_new)
    for (Sibling& sibling : kept->second.siblings) sibling.value = {};
  for (const Sibling& sibling : record.siblings) {
    const auto buried = buried_.find(sibling.dot);
    if (sibling.tombstone || buried == buried_.end() || round < buried->second.first) continue;
    history_.stale(buried->second.second + ": revived: " + member_name(member) +
                   " sends a value that was purged in round " +
                   std::to_string(buried->second.first));
  }
}

}  // namespace kv
