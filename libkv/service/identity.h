// Keeps a daemon from being taken for another one. All four daemons use it.
//
// - It refuses frames that are meant for another member, and reports that to their sender.
// - It refuses the frames of members whose release is too old, so that they are cut off.
// - It notes which of its own peers' endpoints lead to other members.
// - It checks that the map's endpoint leads to this process (endpoint_check.h), and that the map
//   does not declare the member dead.
// - It notes clones of its member, senders of another cluster, and members with another key.
//
// Not thread-safe.
#pragma once

#include <map>
#include <set>

#include "libkv/base/environment.h"
#include "libkv/protocol/endpoint_check.h"
#include "libkv/ring/view.h"
#include "libkv/service/outbox.h"
#include "libkv/service/peers.h"

namespace kv {

class Identity {
 public:
  /// Everything but `self` must outlive it.
  Identity(Environment& environment, DaemonKind daemon, const MemberInfo& self,
           const Transport& transport, Outbox& outbox, Peers& peers);

  void on_map(const MapPointer& map);
  void on_view(const View& view);
  void on_tick(Instant now);
  Instant next_wake() const { return check_.next_wake(); }

  /// Returns false if the frame must not be handled.
  bool admit(PeerId from, const FrameHead& head, Instant now);
  void on_misaddressed(const msg::Misaddressed& refusal, Instant now);
  /// Returns true if it answers this daemon's probe of its own endpoint.
  bool take_probe_answer(const msg::HelloDone& answer, Instant now);

  /// Notes the probe of a process that takes this one's endpoint for its own.
  void on_hello(const msg::Hello& hello, Instant now);
  void on_frame_of_another_cluster(const FrameHead& head, Instant now);

  /// The answer to a Hello.
  msg::HelloDone introduce(msg::RequestId id, uint64_t capabilities, Epoch epoch) const;
  uint64_t process() const { return process_; }

  bool is_displaced() const { return check_.is_displaced(); }
  /// Neither displaced nor declared dead.
  bool may_serve() const { return !is_dead_ && !is_displaced(); }
  /// `member 3's kv-node serves nothing: …`. REQUIRES: is_displaced().
  std::string why_displaced(Instant now) const;
  /// True if a displaced daemon may propose this map: it moves the member to where this daemon
  /// listens, and no other process answers as the member.
  bool may_propose(const ClusterMap& next, Instant now) const;
  /// True if the member's endpoint has just led to another member.
  bool leads_elsewhere(MemberNumber member) const;

  /// Returns the fields that all daemons have in their status (protocol/status_fields.h).
  Report status(Epoch epoch, Instant now) const;
  /// Returns the answer to the verb `settings`.
  Report settings() const;

 private:
  struct Mistake {
    MemberNumber other = 0;
    Instant at{};
  };
  using Mistakes = std::map<MemberNumber, Mistake>;  ///< By the member that was meant.

  /// Returns true if this is news.
  static bool note(Mistakes* mistakes, MemberNumber meant, MemberNumber other, Instant now);
  void log_changes(Instant now);
  void look_at_binding();
  void look_at_keys(Instant now);
  void look_at_limit(Instant now);

  Clock& clock_;
  Log& log_;
  const std::vector<RunningSetting> settings_;
  const DaemonKind daemon_;
  const MemberNumber self_;
  const std::string configured_;
  const uint64_t process_;
  const Transport& transport_;
  Outbox& outbox_;
  Peers& peers_;
  MapPointer map_;
  EndpointCheck check_;
  bool is_dead_ = false;
  bool has_probed_ = false;
  std::string logged_;       ///< Why it is displaced, as it was logged last.
  Mistakes misrouted_;       ///< Own frames, with the member that they reached.
  Mistakes misaddressed_;    ///< Others' frames, with their sender.
  Mistakes strangers_;       ///< Frames of another cluster, by their sender.
  MemberNumber sender_ = 0;  ///< Of the frame that is being handled.
  std::optional<Instant> clone_seen_at_;
  std::set<MemberNumber> other_key_;
  std::set<MemberNumber> too_old_;
  Instant keys_due_{};
  ConnectionLimit limit_;
  Instant limit_reported_until_{};
};

}  // namespace kv
