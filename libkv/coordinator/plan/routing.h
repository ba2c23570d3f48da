// A coordinator's own, quick opinion of the kv-nodes: who is near, who is quick, who has just
// failed to answer. It decides whom to try first and how long to wait, never what is true. Only its
// reports of slow members leave the process (slow_verdict.h).
//
//   up   = by the view, and neither disconnected nor silent for the patience (member_silence.h);
//          or not by the view, but it has answered recently
//   live = up, and it has not said that it stops
//
// A kv-gossip that has just started has heard of nobody. Such members count as up by the view, or
// fallbacks would take the place of healthy replicas after each restart.
//
// A member that is not live is *given up*: fallbacks may count in its place. It is still asked as a
// last resort, with a short wait, because a kv-gossip may be dead while its kv-node serves. If it
// answers it is up for a while, or until it is late once.
//
// Two time-outs without an answer between them put a member in a back-off, which doubles each time
// until it answers. A back-off only makes requests ask other members first.
//
// A member has *stalled* if it is silent for the patience, or if TCP waits to retransmit to it. It
// is then on probation (peers/probation.h). Its link is *bad* if it stalls again, or TCP is
// still retransmitting, two seconds after the first stall. Its back-off then lasts until the
// probation ends, whatever it answers meanwhile.
//
// Not thread-safe; deterministic; as large as the map's member list.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "libkv/base/limits.h"
#include "libkv/coordinator/plan/coordinator_actions.h"
#include "libkv/coordinator/plan/latency_profile.h"
#include "libkv/coordinator/plan/member_silence.h"
#include "libkv/coordinator/plan/node_clock.h"
#include "libkv/coordinator/plan/slow_verdict.h"
#include "libkv/model/recent_times.h"
#include "libkv/model/transfers.h"
#include "libkv/peers/backoff.h"
#include "libkv/peers/probation.h"
#include "libkv/peers/slow_members.h"
#include "libkv/ring/view.h"

namespace kv {

struct RoutingSettings {
  /// A member that is silent for so long is given up.
  Duration patience = limits::patience_default;
  unsigned timeouts_to_back_off = 2;
  Duration back_off_min = 500ms;
  Duration back_off_max = 8s;
  Duration shun_stopping = 300ms;  ///< How long a member that says that it stops is not live.
  /// While too few answers are known.
  Duration latency_unknown = 20ms;
  /// A hedge waits for the 95th percentile. An answer is late after four times the 99th. Both times
  /// stay within these bounds.
  Duration hedge_min = 1ms;
  Duration hedge_max = 200ms;
  Duration patience_min = 100ms;
  Duration patience_max = 1s;
  /// With one that is not up: an operation that needs it says soon that it cannot be had.
  Duration patience_not_up = 200ms;
  /// How long an answer makes a member up that the view says is not.
  Duration heard_for = 2s;
  Duration lag_kept = 2s;  ///< See Candidate::lag.
  /// A clock that was told longer ago is asked for again.
  Duration clock_age_max = 10s;
  unsigned answers_until_warm = 200;  ///< Of one that has come back; or
  unsigned clocks_until_warm = 3;     ///< so many times that it told its clock.
  Duration silence = 5s;  ///< Asked for its clock so long ago, a member that is up is silent.
};

/// The longest wait for one that is not up. A client turns to another coordinator after a third of
/// its time (client_request.h): by then it is to have heard that this one cannot be had.
inline Duration patience_with_not_up(Duration patience, Duration time_left) {
  return std::min(patience, std::max<Duration>(time_left / 4, 1ms));
}

/// A kv-node as an operation sees it when it is planned.
struct Candidate {
  MemberNumber member = 0;
  bool up = false;            ///< By the view, or heard of late: else it is the last to be tried.
  bool live = false;          ///< Up, and not stopping. Otherwise it is given up.
  bool backed_off = false;    ///< It was late repeatedly, so others are asked first.
  bool has_bad_link = false;  ///< It is backed off, and not waited for unless it is needed.
  bool slow = false;          ///< It has reached its rate limit for reads (slow_members.h).
  bool is_skipped = false;    ///< Other replicas mint in its place (slow_verdict.h).
  bool near = false;          ///< In the coordinator's data centre.
  bool full = false;          ///< By the view, its disk has room for deletes only.
  bool read_only = false;     ///< It is full, and live for gets, but not for this put.
  bool cold = false;          ///< It has come back, and answered little since: its memory fills.
  bool dc_down = false;       ///< It is not up, nor by the view any kv-node of its data centre.
  uint32_t dc = 0;    ///< Equal exactly for members with equal labels; a member without a host
  uint32_t host = 0;  ///< label counts as a host of its own.
  Duration quick{};   ///< Median latency.
  /// The same, as far as its last answer confirms it. It is forgotten after a while, so that gets
  /// find out when a member that they avoid is fast again.
  Duration lag{};
  /// How far its number is after the coordinator's own, cyclically. 0 for the own member.
  MemberNumber distance = 0;
  Duration hedge_after{};
  Duration patience{};            ///< An answer that needs no sync is late after this.
  Duration durable_patience{};    ///< The same for one that waits for a sync.
  uint64_t bytes_per_second = 0;  ///< Zero unless its link is known to be slow.
  /// How long it takes to notice that a large answer is on its way. Zero within a host.
  Duration notice_time{};
  NodeClock clock;  ///< Nothing is minted at one whose clock is not known.
};

class Routing {
 public:
  Routing(MemberNumber own_member, const RoutingSettings& settings);

  /// Takes labels and liveness over, and forgets who is no longer a member.
  void on_view(const View& view, Instant now = {});
  void note(const MemberNote& note, Instant now);
  /// One read of each member is timed at a time, even if its get ends without the answer.
  void on_read_sent(MemberNumber member, msg::RequestId id, Instant now);
  void on_read_done(MemberNumber member, const msg::ReadDone& done, Instant now);
  void on_transfers(const Transfers& transfers);
  /// The member's kv-node has told the time.
  void hear_clock(MemberNumber member, const msg::NodeTime& told, Instant now);
  /// The members whose clock is unknown or was told long ago; those that are not up, less often.
  std::vector<MemberNumber> clocks_to_ask(Instant now);
  /// Members whose kv-node is up by the view, and has long not answered this coordinator.
  std::vector<MemberNumber> silent(Instant now) const;

  /// Looks for stalls, and returns the members that are to be sent a trial.
  std::vector<MemberNumber> take_due_trials(Instant now);
  void on_trial_answered(MemberNumber member, Instant now);
  Instant next_wake() const;
  struct Stalls {
    unsigned all = 0;
    unsigned losses = 0;  ///< Those in which TCP had a retransmission timeout.
  };
  /// Returns zeros unless the member is on probation.
  Stalls stalls_of(MemberNumber member) const;
  bool has_bad_link(MemberNumber member) const;
  /// Counts how often keys have changed their minting replica for a bad link or a slow member.
  uint64_t minter_changes() const { return minter_changes_; }

  /// Compares the members' answer times when that is due. Returns those that get a timed probe now.
  std::vector<MemberNumber> take_due_probes(Instant now);
  void on_probe_answered(MemberNumber member, Duration latency, Instant now);
  const SlowVerdict& verdict() const { return verdict_; }

  /// How long each kv-node has taken to answer of late. A timeout counts as the time waited.
  std::map<MemberNumber, RecentTimes::Sum> recent_answers(Instant now) const;

  /// See SlowMembers::long_avoided().
  std::map<MemberNumber, Duration> long_avoided(Instant now) const {
    return slow_.long_avoided(now);
  }

  /// The answer times since the start, for the members that were ever asked.
  std::map<MemberNumber, LatencyCounts> all_answers() const;

  /// Not up if the member is unknown.
  Candidate candidate(MemberNumber member, Instant now) const;

  Duration patience() const { return settings_.patience; }
  /// Returns how long the member has been silent, or Duration::max() if it is given up for another
  /// reason.
  Duration silence_of(MemberNumber member, Instant now) const;
  MemberSilence& silence() { return silence_; }
  const MemberSilence& silence() const { return silence_; }

 private:
  /// What the profiles come to: asked for far more often than it changes.
  struct Pace {
    Duration quick{};
    Duration hedge_after{};
    Duration patience{};
    Duration durable_patience{};
  };
  struct Opinion {
    bool up = false;  ///< By the view.
    bool full = false;
    uint32_t dc = 0;
    uint32_t host = 0;
    RecentTimes recent;
    LatencyCounts all;
    LatencyProfile answers;
    LatencyProfile durable_answers;
    unsigned timeouts = 0;  ///< Since the last answer.
    Backoff back_off;
    Instant heard_until{};  ///< While not up by the view: it answered a while before.
    Instant stops_until{};  ///< It has said that it stops.
    Duration lag{};
    Instant lag_until{};
    msg::RequestId timed_read = 0;
    Instant timed_read_sent{};
    unsigned notes = 0;
    unsigned cold_for = 0;  ///< Answers.
    Pace pace;
    NodeClock clock;
    MemberLink link;
    Probation probation;
    Instant first_stall{};
    bool has_bad_link = false;
    unsigned losses = 0;                          ///< As in Stalls.
    bool was_silent = false, was_losing = false;  ///< At the last look for stalls.
    Instant clock_asked{};
    Instant unheard_since{};  ///< When it was asked first, after its last answer; zero: it was not.
  };

  void number_labels(const ClusterMap& map);
  void note_timeout(Opinion& opinion, Instant now) const;
  void look_for_stall(MemberNumber member, Opinion& opinion, Instant now) const;
  Pace pace_of(const Opinion& opinion) const;

  MemberNumber own_member_;
  RoutingSettings settings_;
  std::map<MemberNumber, Opinion> opinions_;
  MemberSilence silence_;
  SlowMembers slow_{own_member_};
  std::set<uint32_t> dcs_up_;
  uint32_t own_dc_ = 0;
  Instant next_stall_look_{};
  bool has_trials_ = false;
  SlowVerdict verdict_{own_member_};
  Instant next_comparison_{}, next_timed_probes_{};
  uint64_t minter_changes_ = 0;
};

/// Members with a lower rank are read first: live, backed off, stopping, and not up. Within each,
/// near comes before far, and warm before cold.
inline auto read_rank(const Candidate& c) {
  return std::make_tuple(!c.up, !c.live, c.backed_off, !c.near, c.cold);
}
/// Sorts by that rank, and then by the median latency.
void sort_for_reading(std::vector<Candidate>* candidates);

}  // namespace kv
