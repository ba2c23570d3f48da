#include "tests/sim/round_judge.h"

#include <algorithm>
#include <string>

namespace kv {

void RoundJudge::saw_told(SimHost asker, const Record& record, Round round) {
  for (const Sibling& sibling : record.siblings) {
    Round& highest = told_[{asker, sibling.dot}];
    highest = std::max(highest, round);
  }
}

void RoundJudge::saw_merge(SimHost sender, const msg::Merge& merge) {
  if (merge.record.kind == RecordKind::linearizable) return;
  for (const Sibling& sibling : merge.record.siblings) {
    const auto told = told_.find({sender, sibling.dot});
    if (told == told_.end() || merge.round <= told->second) continue;
    history_.stale(std::string(merge.key.view()) + ": raised: member " + std::to_string(sender) +
                   " has read a sibling in round " + std::to_string(told->second) +
                   ", and sends it with round " + std::to_string(merge.round));
  }
}

}  // namespace kv
