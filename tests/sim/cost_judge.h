// Judges what anti-entropy costs. Copies become equal all the same where it lists or hurries too
// much, so this judge watches the messages.
//
//   overlisted   a kv-node lists a key of a leaf that it was not asked for
//   hurried      beside clients, a stream asks for its next page without a rest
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

  void saw_asked(SimHost asker, MemberNumber member, const msg::StreamPage& ask, Instant now);
  void saw_page(SimHost asker, MemberNumber member, const msg::StreamPageTold& told, Instant now);

 private:
  using Question = std::tuple<SimHost, MemberNumber, msg::RequestId>;
  struct Page {
    msg::RequestId id = 0;
    Instant asked{};
    std::optional<Instant> told;  // For the first time.
    bool is_beside_clients = true;
  };

  const MapLog& maps_;
  History& history_;
  /// The leaves. A kv-repair that has started anew uses ids again: then nothing is judged.
  std::map<Question, std::optional<std::vector<uint32_t>>> listings_;
  std::map<std::tuple<SimHost, MemberNumber, PartitionKey>, Page> pages_;  // The last of each.
};

}  // namespace kv
