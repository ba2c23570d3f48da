// Leads the moves of partitions. It asks each kv-node how far it is, and proposes the steps that
// are due as the next map (ring/ring_moves.h).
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
#include <optional>
#include <set>
#include <vector>

#include "libkv/repair/machines/calls.h"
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
  /// `calls` must outlive it.
  Mover(MemberNumber self, Calls& calls, const Settings& settings)
      : self_(self), calls_(calls), settings_(settings) {}

  void on_view(const View& view);

  /// Returns true if this member leads, as far as it knows.
  bool leads() const;
  /// Returns how many of its maps were agreed.
  uint64_t changes() const { return changes_; }

 private:
  struct Decision {
    std::optional<ClusterMap> next = {};
    bool is_at_rest = false;
  };

  Task<> run();
  Task<MoveWords> ask_all();
  Decision decide();
  bool have_all_answered() const;
  RingStep due_steps() const;
  bool can_work(MemberNumber member) const {
    return view_.is_up(member, DaemonKind::repair) && !view_.has_full_disk(member);
  }
  std::optional<ClusterMap> with_copies_taken_back() const;
  bool has_refills() const;
  void lengthen_pause();
  std::set<MemberNumber> ready() const;
  RingStep turn_back();
  RingStep begin_more();

  const MemberNumber self_;
  Calls& calls_;
  const Settings settings_;
  View view_;
  uint64_t views_ = 0;  ///< Counts its changes.
  Signal view_changed_;
  MoveWords words_;
  Duration pause_{};
  Instant partly_at_{};    ///< Then some steps are taken though others are not due.
  Epoch begun_epoch_ = 0;  ///< By this map, and with these ready, nothing was to begin.
  std::set<MemberNumber> begun_ready_;
  FullMembers begun_full_;
  std::vector<MemberInfo> served_;  ///< With these, and those ready, no move was in vain.
  std::set<MemberNumber> served_ready_;
  uint64_t changes_ = 0;
  Task<> task_ = run();
};

}  // namespace kv
