#include "tests/sim/purge_judge.h"

#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/model/value_strip.h"

namespace kv {

namespace {

bool lives_for_ever(const Sibling& sibling) {
  return !sibling.tombstone && !sibling.expiry;
}

}  // namespace

void PurgeJudge::saw_asked(SimHost asker, MemberNumber member, const msg::DeadKeys& ask,
                           Sequence written) {
  // A question may arrive twice, and the answer may belong to either arrival.
  Sequence& least = asked_.try_emplace({asker, member, ask.id}, written).first->second;
  least = std::min(least, written);
  last_lister_[ask.partition] = asker;
  if (!ask.expired_only.empty()) stripping_[{asker, member, ask.id}] = ask.expired_only;
}

void PurgeJudge::saw_asked(SimHost asker, MemberNumber member, const msg::LeafKeys& ask) {
  asked_.erase({asker, member, ask.id});
}

void PurgeJudge::saw_listed(SimHost asker, MemberNumber member, const msg::LeafKeysTold& told,
                            Sequence durable) {
  for (const msg::KeyDigest& key : told.keys)
    listed_.try_emplace({member, key.digest.low}, told.epoch);
  if (const auto strips = stripping_.find({asker, member, told.id}); strips != stripping_.end()) {
    for (const msg::KeyDigest& key : told.keys)
      if (contains(strips->second, key.keyspace) && !records_.contains(key.digest.low))
        to_strip_.insert(key.digest.low);
  }
  const auto asked = asked_.find({asker, member, told.id});
  if (asked == asked_.end() || told.keys.empty() || durable >= asked->second) return;
  history_.stale(member_name(member) + ": unsynced: it lists dead records after write " +
                 std::to_string(asked->second) + ", and its log is durable up to write " +
                 std::to_string(durable));
}

void PurgeJudge::judge_listed(MemberNumber member, const msg::Purge& purge,
                              const msg::KeyDigest& key) {
  const std::string name(key.key.view());
  const auto listed = listed_.find({member, key.digest.low});
  const PartitionRow* now = maps_.row(purge.epoch, purge.partition);
  if (listed == listed_.end()) {
    // A record is stripped if a majority has listed it.
    const auto has_listed = [&](const Slot& slot) {
      return listed_.contains({slot.owner, strip_digest(key.digest).low}) ||
             (to_strip_.contains(key.digest.low) && listed_.contains({slot.owner, key.digest.low}));
    };
    if (now != nullptr &&
        2 * std::ranges::count_if(now->slots, has_listed) > std::ssize(now->slots))
      return;
    return history_.stale(name + ": unagreed: " + member_name(member) + " has not listed it");
  }
  const PartitionRow* then = maps_.row(listed->second, purge.partition);
  if (then == nullptr || now == nullptr || to_strip_.contains(key.digest.low)) return;
  const Keyspace* keyspace = maps_.of(purge.epoch)->keyspace(key.keyspace);
  const Round floor = keyspace != nullptr ? now->floor_for(keyspace->record_kind()) : now->floor;
  if (floor <= then->round)
    history_.stale(name + ": early: listed in round " + std::to_string(then->round) +
                   ", and purged with the floor at " + std::to_string(floor));
}

void PurgeJudge::saw_purge(SimHost leader, MemberNumber member, const msg::Purge& purge) {
  if (last_lister_[purge.partition] != leader) history_.note_overlap();
  const PartitionRow* row = maps_.row(purge.epoch, purge.partition);
  for (const msg::KeyDigest& key : purge.keys) {
    const std::string name(key.key.view());
    judge_listed(member, purge, key);
    const auto stripped = records_.find(strip_digest(key.digest).low);
    if (stripped != records_.end() && strip_digest(key.digest) == stripped->second.first &&
        std::ranges::any_of(stripped->second.second.siblings, lives_for_ever))
      history_.stale(name + ": alive: " + member_name(member) + " is to strip a value");
    const auto found = records_.find(key.digest.low);
    if (row == nullptr || found == records_.end()) continue;
    const auto& [whole_digest, record] = found->second;
    const bool is_dropped = key.digest == whole_digest;  // Else its clock is trimmed.
    if (is_dropped && std::ranges::any_of(record.siblings, lives_for_ever))
      history_.stale(name + ": alive: " + member_name(member) + " is to drop a value");
    for (const auto& [actor, last] : record.context.actors())
      for (Dot dot{actor, 1}; dot.counter <= last; ++dot.counter)
        if (std::ranges::count(record.siblings, dot, &Sibling::dot) == 0)
          buried_.try_emplace(dot, row->floor, name);
  }
}

void PurgeJudge::saw_record(MemberNumber member, const Record& record, Round round) {
  if (record.kind == RecordKind::linearizable) return;
  const Hash128 digest = digest_of(record);
  if (const auto [kept, is_new] = records_.try_emplace(digest.low, digest, record); is_new)
    for (Sibling& sibling : kept->second.second.siblings) sibling.value = {};
  for (const Sibling& sibling : record.siblings) {
    const auto buried = buried_.find(sibling.dot);
    if (sibling.tombstone || buried == buried_.end() || round < buried->second.first) continue;
    history_.stale(buried->second.second + ": revived: " + member_name(member) +
                   " sends a value that was purged in round " +
                   std::to_string(buried->second.first));
  }
}

}  // namespace kv
