// Decides which members ap puts skip when they choose their minting replica.
//
// Concurrent plain puts replace each other only if they are minted at the same replica, so no
// coordinator may act on its own opinion. It *reports* the kv-nodes of its data centre that have
// answered far slower than the others for seconds, and gossip spreads the reports. The *verdict* is
// a function of the view, and so the same everywhere: two independent reports.
//
// - Members get different mixes of requests, so the answers to those only raise a suspicion. A
//   report rests on probes, which are the same for all.
// - A client may send all its puts to one coordinator. So once a member is reported, a few other
//   coordinators probe it, too.
// - A member that is skipped has less to do, and may seem to have recovered. So its reporters
//   keep their reports for ten seconds of a verdict, and twice as long after each relapse.
//
// Pure; deterministic. Not thread-safe.
#pragma once

#include <map>
#include <vector>

#include "libkv/model/recent_times.h"
#include "libkv/ring/view.h"

namespace kv {

class SlowVerdict {
 public:
  using Members = std::vector<MemberNumber>;

  explicit SlowVerdict(MemberNumber own_member) : own_member_(own_member) {}

  /// Returns true if the verdict has changed. REQUIRES: the view has a map.
  bool on_view(const View& view, Instant now);
  void on_probe_answered(MemberNumber member, Duration latency, Instant now);
  /// Call it about twice a second, with the answers to requests.
  void compare(const std::map<MemberNumber, RecentTimes::Sum>& answers, Instant now);

  /// Returns the members that this coordinator reports as slow.
  Members reports(Instant now) const;
  /// Returns the members that it should probe: those in doubt, and some to compare them with.
  const Members& to_probe() const { return to_probe_; }
  const Members& skipped() const { return skipped_; }

 private:
  struct History {
    Instant reported_until{};
    unsigned verdicts = 0;
    Instant skipped_at{};  ///< The last moment at which it was.
  };

  void begin_verdict(MemberNumber member, bool is_reporter, Instant now);
  void choose_probes(const Members& suspects);

  MemberNumber own_member_;
  std::map<MemberNumber, History> histories_;
  std::map<MemberNumber, RecentTimes> probes_;
  Members peers_;      ///< The other running kv-nodes of this data centre.
  Members reported_;   ///< By anybody.
  Members witnessed_;  ///< Those of them that this coordinator must probe.
  Members to_probe_, skipped_;
};

}  // namespace kv
