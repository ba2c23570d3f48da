// Judges which merges kv-nodes take, and when they give up hints. Anti-entropy soon hides a copy
// that went to the wrong place, so this judge watches the messages.
//
//   outdated   a merge is taken that was planned before its row's last change, or read before a
//              purge, by the map that the kv-node held when it arrived
//   ahead      a merge is taken before the map that it was planned with
//   dropped    a hint is struck before every member that it is for has taken it
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "tests/sim/history.h"
#include "tests/sim/map_log.h"

namespace kv {

class MergeJudge {
 public:
  /// Both must outlive it.
  MergeJudge(const MapLog& maps, History& history) : maps_(maps), history_(history) {}

  /// The merge has arrived at a kv-node that serves by the map `held`.
  void saw_arrive(SimHost asker, MemberNumber member, Epoch held, const msg::Merge& merge);
  void saw_merged(SimHost asker, MemberNumber member, const msg::Merged& merged);
  void saw_strikes(SimHost fallback, const msg::HintStrikes& strikes);

 private:
  /// The sender, the key and the digest of the record.
  using Sent = std::tuple<SimHost, std::string, uint64_t>;
  struct Arrived {
    Sent sent;
    Epoch planned = 0;
    bool is_outdated = false;
  };

  const MapLog& maps_;
  History& history_;
  std::map<std::tuple<SimHost, MemberNumber, msg::RequestId>, Arrived> arrived_;
  std::map<Sent, std::set<MemberNumber>> taken_;
};

}  // namespace kv
