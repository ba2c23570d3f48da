// Finds out, once after a start, whether the other members can reach this one. They cannot while
// their DNS caches have its previous address, although its own connections to them work.
//
// Each other coordinator is asked to *call back*, over the connection that it has made to this
// member's name. A member is not waited for if it stays silent, or answers that it does not count.
//
// Pure: time is handed in. Not thread-safe.
#pragma once

#include <map>
#include <vector>

#include "libkv/base/time.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

class ReachCheck {
 public:
  ReachCheck(MemberNumber self, Instant started) : self_(self), started_(started) {}

  /// Only the first call has an effect.
  void begin(const ClusterMap& map, Instant now);
  /// Returns the members that are to be asked now.
  std::vector<MemberNumber> on_tick(Instant now);
  Instant next_wake() const { return members_.empty() ? Instant::max() : next_tick_; }

  /// `counts` is false for a member that does not know the question, or reaches no majority.
  void on_answer(MemberNumber member, bool counts);
  void on_call_back(MemberNumber member) { members_.erase(member); }

  /// Once this is empty after begin(), it stays so.
  std::vector<MemberNumber> awaited() const;

 private:
  struct Member {
    /// Questions are counted rather than time, so that a pause of this process excuses nobody.
    unsigned unanswered = 0;
    bool has_answered = false, is_excused = false;
  };

  const MemberNumber self_;
  const Instant started_;
  bool has_begun_ = false;
  Instant next_tick_{};
  std::map<MemberNumber, Member> members_;  ///< Those that have not called back.
};

}  // namespace kv
