// Judges the purge rounds that records travel with. A round that is too high does harm only if a
// purge of the same key ends meanwhile, so this judge watches the messages.
//
//   raised   a merge carries a later round than one of its siblings was read with. A merged record
//            must carry the lowest round of its parts, and a hint the round that it was kept with
//   lifted   a fallback tells a sibling with a later round than its hint came with
//   unread   a put fails as its round is refused, and its coordinator has not read it again
#pragma once

#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "tests/sim/history.h"
#include "tests/sim/map_log.h"

namespace kv {

class RoundJudge {
 public:
  /// Both must outlive it.
  RoundJudge(const MapLog& maps, History& history) : maps_(maps), history_(history) {}

  /// A kv-node has sent a record to a coordinator or kv-repair on the host `asker`.
  void saw_told(SimHost asker, const Record& record, Round round);
  void saw_merge(SimHost sender, MemberNumber to, const msg::Merge& merge);
  /// A kv-node has answered a read.
  void saw_read(MemberNumber member, const msg::ReadDone& done);

  void saw_put(SimHost client, SimHost coordinator, const msg::ClientPut& put);
  void saw_search(SimHost coordinator, const msg::FindPut& search);
  /// The answer has arrived at the sender of the merge.
  void saw_merged(SimHost sender, const msg::Merged& merged, Instant now);
  void saw_put_done(SimHost coordinator, SimHost client, const msg::PutDone& done, Instant now);

 private:
  using PutAt = std::pair<SimHost, PutId>;

  const MapLog& maps_;
  History& history_;
  // The highest round with which a host was told of a sibling. Actors are drawn for each key.
  std::map<std::pair<SimHost, Dot>, Round> told_;
  struct Hinted {
    Round round = 0;  // The highest.
    KeyspaceId keyspace = 0;
    std::string key;
  };
  std::map<std::pair<MemberNumber, Dot>, Hinted> hinted_;
  std::map<std::tuple<SimHost, SimHost, msg::RequestId>, PutId> puts_;  // By client, coordinator.
  std::map<std::pair<SimHost, msg::RequestId>, PutId> merges_;  // The put of the newest sibling.
  std::map<PutAt, Instant> refused_;
  std::set<PutAt> searched_;
};

}  // namespace kv
