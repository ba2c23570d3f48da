// Hint replay delivers the hints that its member's kv-node holds (DeCandia et al. 2007, 4.6).
//
// An owner is struck from a hint once it has durably acknowledged the hint's record. If the hint
// has grown meanwhile, its digest differs, and the kv-node keeps it. A hint for a slot that moves
// must be acknowledged by the slot's owner and its successor. A hint for a member that is not an
// owner, or whose slot is being dropped, must be acknowledged by all owners. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "libkv/repair/machines/calls.h"
#include "libkv/repair/machines/pace.h"
#include "libkv/ring/view.h"

namespace kv {

class HintReplay {
 public:
  struct Settings {
    Duration interval = 500ms;  ///< The pause between two passes over all hints.
    uint32_t records_per_page = 256;
  };
  /// `calls` must outlive it.
  HintReplay(MemberNumber self, Calls& calls, Settings settings)
      : self_(self), calls_(calls), settings_(settings) {}

  void on_view(const View& view);

  struct Counters {
    uint64_t delivered = 0, refused = 0, timed_out = 0, struck = 0;
  };
  const Counters& counters() const { return counters_; }

 private:
  struct Delivery {
    msg::Hint hint;
    /// For each owner that the hint names, the members that have yet to acknowledge it.
    std::map<MemberNumber, std::set<MemberNumber>> needs;
  };

  Task<> run();
  Task<> replay_all();
  Task<bool> replay_page(std::vector<msg::Hint> hints);
  Delivery plan(msg::Hint hint) const;
  Task<> deliver_all(MemberNumber to, std::vector<Delivery*> deliveries);
  Task<> deliver(MemberNumber to, Delivery& delivery, Signal& answered);

  const MemberNumber self_;
  Calls& calls_;
  const Settings settings_;
  View view_;
  /// The owners have changed, or one can take hints again, since the present pass began.
  bool has_news_ = false;
  Signal news_;
  /// The version of the hints, if the last pass could send none of them.
  std::optional<uint64_t> undeliverable_version_;
  std::map<MemberNumber, Pace> paces_;
  /// When each member last answered a hint. The later ones are queued behind that, and not late.
  std::map<MemberNumber, Instant> answered_at_;
  /// These members have let a call time out. The rest of the pass skips them, so that the hints of
  /// the others do not wait.
  std::set<MemberNumber> silent_;
  Counters counters_;
  Task<> task_ = run();
};

}  // namespace kv
