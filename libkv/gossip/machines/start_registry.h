// The voters' memory of starts, by which a kv-node or kv-gossip learns that its directory is not
// the one that it last had, although no file betrays that.
//
// Each start is shown to the voters with the starts before it (lineage.h). A voter keeps the last
// start of each daemon. If that is not among those shown, the directory is *behind*, and nothing is
// recorded. Otherwise the voter records the start and says yes, provided that it holds the same
// incarnation or that the incarnation was drawn anew. A kv-node that gets no majority for a kept
// incarnation draws a new one.
//
// A voter that is new, or whose store is, knows of no starts. So the other voters hand their rows
// to it, and each running daemon shows its start once more, as one that was judged.
//
// Frames may come late or twice. So an incarnation that was replaced is remembered as retired, and
// an old announcement of it does not bring it back. And a process may show its start again, also
// under another incarnation, as the answer may have been lost: what was true of it when it was
// first recorded is kept with the row, by the random number of its run, and is told again.
//
// Pure: time and randomness are handed in. Not thread-safe.
#pragma once

#include <map>

#include "libkv/base/random.h"
#include "libkv/base/time.h"
#include "libkv/protocol/gossip_actions.h"

namespace kv {

/// The voter's side.
class StartRegistry {
 public:
  struct Settings {
    MemberNumber self = 0;
    uint64_t store_id = 0;
    size_t retired_max = 8;
  };
  /// `durable`: the rows of the store; `held`: its newest map.
  StartRegistry(const Settings& settings, std::vector<StartRow> durable, MapPointer held,
                GossipActions& actions);

  /// Hands its rows to new voters. If it is no voter any more it forgets them, as they would grow
  /// old unseen.
  void on_map(MapPointer map, GossipActions& actions);
  void on_vote(const msg::StartVote& vote, AskerId asker, GossipActions& actions,
               DaemonKind daemon = DaemonKind::node);
  /// Takes over the starts of daemons of which it holds none.
  void on_records(const msg::StartRecords& handed, GossipActions& actions);
  /// Repeats the last hand-over a few times, as it is not acknowledged.
  void on_tick(Instant now, GossipActions& actions);

  /// Answers no from now on: the store has failed.
  void stop() { stopped_ = true; }
  /// REQUIRES: all that it has asked to persist is durable.
  void resume() { stopped_ = false; }
  /// The store has another id from now on, and knows of no starts.
  void renew(uint64_t store_id) {
    settings_.store_id = store_id;
    rows_.clear();
  }

 private:
  struct HandOver {
    msg::StartRecords rows;
    std::vector<MemberNumber> to;
    unsigned sends_left = 0;
    Instant due{};
  };

  void begin_hand_over(const ClusterMap& next);
  void judge(const msg::StartVote& vote, DaemonKind daemon, msg::StartVoted& voted,
             GossipActions& actions);
  static bool is_taken(const msg::StartVote& vote, const StartRow* row);
  void forget_unless_voter(GossipActions& actions);

  Settings settings_;
  std::map<std::pair<MemberNumber, DaemonKind>, StartRow> rows_;
  HandOver hand_over_;
  MapPointer held_;
  bool stopped_ = false;
};

/// The asker's side: carries a start of its own member to the voters, and reports their verdict.
class StartInquiry {
 public:
  struct Settings {
    Duration resend_after = 200ms;
    Duration give_up_after = 2s;
    /// A majority that said yes waits so long for the others, one of which may know better.
    Duration wait_for_all = 1s;
    size_t inquiries_max = 16;
  };
  StartInquiry(const Settings& settings, Random random, MapPointer held);

  void on_map(MapPointer map) { held_ = std::move(map); }
  /// Answered by StartJudged: once a majority of other members' voters, which knew the member, said
  /// yes; or a majority has answered and one says behind; or all have answered; or the time is
  /// over. Without a map there are no voters, and the answer is no.
  void on_shown(const msg::StartShown& shown, AskerId asker, Instant now, GossipActions& actions,
                DaemonKind daemon = DaemonKind::node);
  void on_voted(const msg::StartVoted& voted, GossipActions& actions);
  void on_tick(Instant now, GossipActions& actions);
  /// Instant::max() when there is nothing to do.
  Instant next_wake() const;

 private:
  struct Inquiry {
    msg::StartVote vote;
    msg::RequestId shown_id = 0;
    AskerId asker = AskerId::nobody;
    std::vector<MemberNumber> voters;
    std::map<MemberNumber, bool> answers;
    DaemonKind daemon = DaemonKind::node;
    /// Voters that said yes and knew the member. Its own may have been restored along with it.
    size_t knew = 0;
    uint64_t latest = 0;
    Instant majority_suffices_at;
    bool behind = false;
    Instant resend_at;
    Instant give_up_at;
    size_t yes() const;
  };
  void ask(Inquiry& inquiry, Instant now, GossipActions& actions) const;
  static bool is_settled(const Inquiry& inquiry);
  static void judge(const Inquiry& inquiry, GossipActions& actions);

  const Settings settings_;
  Random random_;
  MapPointer held_;
  std::vector<Inquiry> inquiries_;
};

}  // namespace kv
