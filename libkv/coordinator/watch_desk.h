// Serves watchers: scans for the keys that have changed since a client's cursors (msg::WatchAsk).
//
//   poll ─▶ ask each member that holds the keys ─▶ nothing new ─▶ ask it again, and let it wait
//                       │ news                                           │ news
//                       ▼                                                ▼
//           reply, once the live members have all given their first answer
//
// The first answers are awaited so that a busy member cannot crowd out the others' news. A watch's
// first poll waits for the whole patience, as a member that it misses would reset the watch.
// Cursors belong to the client, so any coordinator can serve its next poll. A silent member's
// cursor is returned unchanged.
//
// Silence shows that nothing has changed only if enough replicas of each watched partition have
// answered: as many as a get needs, or one if fallbacks may serve it. Otherwise the reply reports a
// *shortage*, and the watcher looks for a better coordinator (client/watcher.h).
//
// A backup's poll (msg::IntentPoll) asks each member once, and its reply names those that answered.
//
// When the desk is full, a client with less than its share takes the place of one with more.
//
// Pure; deterministic. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "libkv/coordinator/plan/quorum.h"
#include "libkv/coordinator/plan/routing.h"
#include "libkv/transport/transport.h"

namespace kv {

struct WatchDeskActions {
  std::vector<std::pair<MemberNumber, msg::PollChanges>> to_nodes;
  std::vector<std::pair<PeerId, msg::ScanDone>> replies;
};

class WatchDesk {
 public:
  /// Request ids are drawn from `next_id`. Both must outlive it.
  WatchDesk(const Routing& routing, uint64_t& next_id) : routing_(routing), next_id_(next_id) {}

  /// `owner` stands for the client's name. REQUIRES: the keyspace is one of the map's.
  void begin(PeerId client, uint64_t owner, msg::ClientScan request, const ClusterMap& map,
             const Keyspace& keyspace, Instant now, WatchDeskActions* actions);
  void on_answer(const msg::ChangesPolled& told, Instant now, WatchDeskActions* actions);
  /// Ends the polls that were begun with an older map.
  void on_map(Epoch epoch, WatchDeskActions* actions);
  void on_tick(Instant now, WatchDeskActions* actions);
  /// Answers all polls with `busy`, so that their clients turn to another coordinator.
  void abandon_all(WatchDeskActions* actions);

  Instant next_wake() const { return wakes_.empty() ? Instant::max() : wakes_.begin()->first; }
  size_t watchers() const { return polls_.size(); }

 private:
  using Partitions = std::map<PartitionId, std::vector<Slot>>;
  /// The members that hold some keys, and a hash that changes when their partitions' rows do.
  struct Holders {
    std::set<MemberNumber> members;
    uint64_t ring = 0;
    std::shared_ptr<const Partitions> partitions;
  };
  struct Source {
    msg::ChangeCursor cursor;
    msg::RequestId asked = 0;
    bool has_answered = false;
    bool is_heard = false;  ///< It has answered, even if the reply had no room for its keys.
    bool is_awaited = false;
  };
  struct Poll {
    PeerId client = PeerId::none;
    uint64_t owner = 0;
    msg::ClientScan request;
    msg::ScanDone reply;
    std::map<MemberNumber, Source> sources;
    std::shared_ptr<const Partitions> partitions;
    std::shared_ptr<const Keyspace> keyspace;
    uint8_t r = 0;  ///< As the watcher's gets request it.
    bool is_sloppy = false;
    std::set<std::string> keys;
    size_t bytes = 0;
    Instant patient_until{};  ///< With the members that are awaited.
    Instant until{};
    Instant wake{};
    Duration paused_before{};  ///< The pauses of this process that these times allow for.

    bool is_of_intents() const { return request.intents != msg::IntentPoll::none; }
  };

  static std::optional<std::pair<Answer, std::string>> objection(const msg::ClientScan& request,
                                                                 Epoch epoch);
  bool make_room(uint64_t owner, size_t bytes, WatchDeskActions* actions);
  Holders holders_of_keys(const ClusterMap& map, const Keyspace& keyspace,
                          const msg::ClientScan& request);
  void ask(uint64_t number, Source& source, Duration wait, WatchDeskActions* actions);
  static void take_intents(MemberNumber member, const msg::ChangesPolled& told, Poll* poll);
  void go_on(uint64_t number, Instant now, WatchDeskActions* actions);
  Result<QuorumRule> rule_of(const Keyspace& keyspace, uint8_t r, const std::vector<Slot>& slots,
                             Instant now) const;
  bool has_quorum(const Poll& poll, const std::vector<Slot>& slots) const;
  std::string shortage_of(const Poll& poll) const;
  void finish(uint64_t number, WatchDeskActions* actions);

  const Routing& routing_;
  uint64_t& next_id_;
  std::map<uint64_t, Poll> polls_;
  std::map<msg::RequestId, std::pair<uint64_t, MemberNumber>> asked_;  // To the poll and member.
  std::set<std::pair<Instant, uint64_t>> wakes_;
  size_t bytes_ = 0;
  std::map<uint64_t, size_t> shares_;  // The weight of the polls of each owner that has any.
  Epoch holders_epoch_ = 0;
  std::map<KeyspaceId, Holders> holders_;  // Of whole keyspaces, by that epoch's map.
};

}  // namespace kv
