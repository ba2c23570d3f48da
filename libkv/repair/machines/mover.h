// Leads the moves of partitions: asks each kv-node how far it is, and has the steps that are due
// agreed on as the next map (ring/ring_moves.h).
//
//   resting ── another view ──▶ asking ── all answered, or too late ──▶ deciding
//      ▲                          ▲                                        │
//      │ nothing to do            └── after a while: some still fill ──────┤
//      ├───────────────────────────────────────────────────────────────────┤
//      └── agreed, or not ── proposing ◀── steps are due, or in vain ──────┘
//
// The kv-repair of the lowest member that runs one leads. If two believe that they lead, one of
// them loses each compare-and-set, and plans anew.
//
// Each change of rows makes requests plan anew, so few of them take many steps: where some
// partitions are done and others are not, it waits, and longer each time. It does not wait for the
// rows of a member whose disk is full, or whose kv-repair is down: only that daemon fills its
// copies and delivers its hints. A step back from a drop is taken at once.
//
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "libkv/model/transfers.h"
#include "libkv/repair/machines/map_leader.h"
#include "libkv/repair/machines/repair_actions.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/ring_moves.h"
#include "libkv/ring/view.h"

namespace kv {

class Mover {
 public:
  struct Settings {
    Duration interval = 500ms;  ///< Between two rounds of questions, while something moves.
    Duration answer_timeout = 2s;
    Duration proposal_timeout = 10s;
    Duration rest = 10s;  ///< A copy may be damaged, and filled, without a change of the view.
    /// Before only some of the steps are taken; doubled each time.
    Duration pause_min = 10s, pause_max = 5min;
  };
  Mover(MemberNumber self, RepairRequestIds ids, const Settings& settings)
      : self_(self), ids_(ids), settings_(settings) {}

  void on_view(const View& view, Instant now, RepairActions* actions);
  void on_tick(Instant now, RepairActions* actions);
  void on_transfers(const Transfers& transfers);
  void on_status(const msg::MoveStatusTold& told, Instant now, RepairActions* actions);
  void on_proposed(const msg::Proposed& proposed, Instant now);
  Instant next_wake() const { return wake_; }

  /// Whether this one leads, as far as it knows.
  bool leads() const { return leads_map_changes(view_, self_); }
  /// Maps that it had agreed on.
  uint64_t changes() const { return changes_; }

 private:
  void ask(Instant now, RepairActions* actions);
  void decide(Instant now, RepairActions* actions);
  bool all_told() const;
  RingStep due_steps() const;
  bool can_work(MemberNumber member) const {
    return view_.is_up(member, DaemonKind::repair) && !view_.has_full_disk(member);
  }
  void take_back_copies(RingStep* step) const;
  std::optional<ClusterMap> with_copies_taken_back() const;
  bool has_refills() const;
  void lengthen_pause(Instant now);
  std::set<MemberNumber> ready() const;
  RingStep turn_back();
  RingStep begin_more();
  void propose(ClusterMap map, Instant now, RepairActions* actions);
  void rest(Instant now);

  const MemberNumber self_;
  RepairRequestIds ids_;
  const Settings settings_;
  View view_;
  Instant wake_{};
  Instant rests_until_{};
  std::map<msg::RequestId, MemberNumber> asked_;
  Instant asked_until_{};
  MoveWords words_;
  msg::RequestId proposal_ = 0;
  Instant proposal_until_{};
  Duration pause_{};
  Instant partly_at_{};    ///< Then some steps are taken though others are not due.
  Epoch begun_epoch_ = 0;  ///< By this map, and with these ready, nothing was to begin.
  std::set<MemberNumber> begun_ready_;
  FullMembers begun_full_;
  std::vector<MemberInfo> served_;  ///< With these, and those ready, no move was in vain.
  std::set<MemberNumber> served_ready_;
  uint64_t changes_ = 0;
};

}  // namespace kv
