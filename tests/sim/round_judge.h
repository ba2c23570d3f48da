// Judges the purge rounds that records travel with. A round that is too high does harm only if a
// purge of the same key ends meanwhile, so this judge watches the messages.
//
//   raised   a merge carries a later round than one of its siblings was read with. A merged record
//            must carry the lowest round of its parts, and a hint the round that it was kept with
#pragma once

#include <map>
#include <utility>

#include "tests/sim/history.h"

namespace kv {

class RoundJudge {
 public:
  /// `history` must outlive it.
  explicit RoundJudge(History& history) : history_(history) {}

  /// A kv-node has sent a record to a coordinator or kv-repair on the host `asker`.
  void saw_told(SimHost asker, const Record& record, Round round);
  void saw_merge(SimHost sender, const msg::Merge& merge);

 private:
  History& history_;
  // The highest round with which a host was told of a sibling. Actors are drawn for each key.
  std::map<std::pair<SimHost, Dot>, Round> told_;
};

}  // namespace kv
