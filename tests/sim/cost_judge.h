// Judges what anti-entropy costs. Copies become equal all the same where it lists too
// much, so this judge watches the messages.
//
//   overlisted   a kv-node lists a key of a leaf that it was not asked for
#pragma once

#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "tests/sim/history.h"
#include "tests/sim/map_log.h"

namespace kv {

class CostJudge {
 public:
  /// Both must outlive it.
  CostJudge(const MapLog& maps, History& history) : maps_(maps), history_(history) {}

  void saw_asked(SimHost asker, MemberNumber member, const msg::LeafKeys& ask);
  void saw_asked(SimHost asker, MemberNumber member, const msg::DeadKeys& ask);
  void saw_listed(SimHost asker, MemberNumber member, const msg::LeafKeysTold& told);

 private:
  using Question = std::tuple<SimHost, MemberNumber, msg::RequestId>;

  const MapLog& maps_;
  History& history_;
  /// The leaves. A kv-repair that has started anew uses ids again: then nothing is judged.
  std::map<Question, std::optional<std::vector<uint32_t>>> listings_;
};

}  // namespace kv
