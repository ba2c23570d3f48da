#include "tests/sim/round_judge.h"

#include <algorithm>
#include <string>

#include "libkv/base/contains.h"

namespace kv {

void RoundJudge::saw_told(SimHost asker, const Record& record, Round round) {
  for (const Sibling& sibling : record.siblings) {
    Round& highest = told_[{asker, sibling.dot}];
    highest = std::max(highest, round);
  }
}

void RoundJudge::saw_merge(SimHost sender, MemberNumber to, const msg::Merge& merge) {
  if (merge.record.kind == RecordKind::linearizable || merge.record.siblings.empty()) return;
  merges_[{sender, merge.id}] = std::ranges::max(merge.record.siblings, is_older).put;
  for (const Sibling& sibling : merge.record.siblings) {
    if (!merge.hint_for.empty()) {
      Hinted& hinted = hinted_[{to, sibling.dot}];
      hinted = {std::max(hinted.round, merge.round), merge.keyspace, std::string(merge.key.view())};
    }
    const auto told = told_.find({sender, sibling.dot});
    if (told == told_.end() || merge.round <= told->second) continue;
    history_.stale(std::string(merge.key.view()) + ": raised: member " + std::to_string(sender) +
                   " has read a sibling in round " + std::to_string(told->second) +
                   ", and sends it with round " + std::to_string(merge.round));
  }
}

void RoundJudge::saw_read(MemberNumber member, const msg::ReadDone& done) {
  for (const Sibling& sibling : done.record.siblings) {
    const auto found = hinted_.find({member, sibling.dot});
    if (found == hinted_.end() || done.round <= found->second.round) continue;
    const auto& [round, keyspace, key] = found->second;
    // The sibling may be own data, or have come another way, where the row has ever changed.
    const PartitionRow* row = maps_.row(done.epoch, keyspace, key);
    if (row == nullptr || row->changed > 1 || contains(holders_of(row->slots), member) ||
        sibling.dot.actor.member() == member)
      continue;
    history_.stale(key + ": lifted: " + member_name(member) + " took a hint of round " +
                   std::to_string(round) + ", and tells it with round " +
                   std::to_string(done.round));
  }
}

void RoundJudge::saw_put(SimHost client, SimHost coordinator, const msg::ClientPut& put) {
  puts_[{client, coordinator, put.id}] = put.put;
}

void RoundJudge::saw_search(SimHost coordinator, const msg::FindPut& search) {
  searched_.emplace(coordinator, search.put);
}

void RoundJudge::saw_merged(SimHost sender, const msg::Merged& merged, Instant now) {
  const auto merge = merges_.find({sender, merged.id});
  if (merged.answer == Answer::stale_round && merge != merges_.end())
    refused_[{sender, merge->second}] = now;
}

void RoundJudge::saw_put_done(SimHost coordinator, SimHost client, const msg::PutDone& done,
                              Instant now) {
  // A put that ends later than this after a refusal may have had another reason.
  constexpr Duration kAtOnce = 1ms;
  const auto put = puts_.find({client, coordinator, done.id});
  if (done.answer == Answer::ok || put == puts_.end()) return;
  const PutAt at{coordinator, put->second};
  const auto refused = refused_.find(at);
  if (refused == refused_.end() || now - refused->second > kAtOnce || searched_.contains(at))
    return;
  history_.stale("member " + std::to_string(coordinator) +
                 ": unread: it gives a put up as its round is refused: " + done.detail);
}

}  // namespace kv
