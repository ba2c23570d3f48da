// Measures how long each kv-node has owed this coordinator an answer.
//
// A silence begins with the first request after the member's last answer, and any answer ends it.
// When one member is late, all are probed. The silences of members that failed together therefore
// run together, and a request does not wait for one after the other. Time in which this process
// was paused, or in which the member's connection was busy with a long frame, is not silence.
//
// Only members that gossip reports as up are measured. Pure. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "libkv/base/time.h"
#include "libkv/model/transfers.h"

namespace kv {

class MemberSilence {
 public:
  /// Silences are looked at this often while there are any.
  static constexpr Duration kLookInterval = 50ms;
  static constexpr Duration kProbeInterval = 250ms;

  explicit MemberSilence(Duration patience) : patience_(patience) {}

  /// Starts or stops measuring the member.
  void set_up(MemberNumber member, bool is_up);
  void on_transfers(const Transfers& transfers);
  void asked(MemberNumber member, Instant now);
  void heard(MemberNumber member);
  /// The member has no connection. It counts as silent for ever, until it is heard or connected.
  void disconnected(MemberNumber member, Instant now);
  /// Starts the silence anew for each disconnected member for which `is_connected` returns true.
  template <typename IsConnected>
  void find_reconnected(const IsConnected& is_connected, Instant now) {
    for (auto& [number, member] : members_) {
      if (!member.is_disconnected || !is_connected(number)) continue;
      member.is_disconnected = false;
      member.asked_at = now;
    }
  }

  /// The process will have its next event by `wake`, unless it is paused.
  void expect_event_by(Instant wake);
  /// Must be called before anything else is done with an event.
  void on_event(Instant now);
  /// Returns the sum of this process's pauses.
  Duration paused() const { return paused_; }

  /// Returns how long the member has been silent, or Duration::max() if it has no connection.
  Duration of(MemberNumber member, Instant now) const;

  /// Returns the members that are to be sent a probe now, and takes them as asked.
  std::vector<MemberNumber> on_tick(Instant now);
  Instant next_wake() const { return look_at_; }

 private:
  struct Member {
    std::optional<Instant> asked_at;  ///< Empty: it owes no answer.
    bool is_disconnected = false;
    MemberLink link;
    Instant probe_after{};
  };
  static Duration silence_of(const Member& member, Instant now);

  Duration patience_;
  std::map<MemberNumber, Member> members_;
  Instant look_at_ = Instant::max();
  Instant event_at_{};
  Instant expected_at_ = Instant::max();
  Duration paused_{};
};

}  // namespace kv
