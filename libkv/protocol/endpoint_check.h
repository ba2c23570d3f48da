// Checks that this process is the one that the cluster map means by its member's number.
//
// A daemon sends Hello to the endpoint that the map has for it, and looks at who answers:
//
//   its own endpoint is     it answers itself   nobody answers   another process of the member
//   the map's               serves              serves           displaced
//   another one             serves              displaced        displaced
//   on another machine      serves              displaced        displaced
//
// A displaced daemon is a copy of a member, or a member whose address has changed without
// `kv-member endpoint`. It serves no data, casts no vote and shows no start.
//
// Pure: time is handed in. Not thread-safe.
#pragma once

#include <optional>
#include <string>

#include "libkv/protocol/messages/client_messages.h"

namespace kv {

class EndpointCheck {
 public:
  /// `process`: a random number of this process, not 0.
  EndpointCheck(MemberNumber self, std::string configured, uint64_t process)
      : self_(self), configured_(std::move(configured)), process_(process) {}

  /// The configured host name stands for an address of another machine.
  void note_named_elsewhere() { is_elsewhere_ = true; }

  /// `mapped`: the map's endpoint for this daemon; empty if the map does not have the member.
  void on_map(const std::string& mapped);
  /// Returns the probe to send to the map's endpoint, if one is due.
  std::optional<msg::Hello> on_tick(Instant now);
  Instant next_wake() const { return mapped_.empty() ? Instant::max() : next_probe_; }
  /// Returns false if it answers no probe.
  bool on_answer(const msg::HelloDone& answer, Instant now);

  /// True if this is a probe, and not one of this process.
  bool is_foreign_probe(const msg::Hello& hello) const {
    return hello.software.empty() && hello.id != 0 && hello.id - process_ > endpoints_seen_;
  }

  bool is_displaced() const;
  /// True if another process has lately answered as this member.
  bool has_rival(Instant now) const;
  /// True if it is displaced only because its own address does not lead to it.
  bool cannot_reach_itself(Instant now) const {
    return is_displaced() && !has_rival(now) && configured_ == mapped_;
  }
  /// The fault and its cure, for a log or a report. REQUIRES: is_displaced().
  std::string why_displaced(Instant now) const;

 private:
  enum class Answered { nobody, itself, rival };
  static constexpr Duration kProbeInterval = 1s;
  static constexpr Duration kConfirmedInterval = 10s;

  msg::RequestId probe_id() const { return process_ + endpoints_seen_; }

  const MemberNumber self_;
  const std::string configured_;
  const uint64_t process_;
  bool is_elsewhere_ = false;
  std::string mapped_;
  uint64_t endpoints_seen_ = 0;  ///< An answer from an earlier endpoint does not count.
  Answered answered_ = Answered::nobody;
  Instant answered_at_{};
  Instant next_probe_{};
};

}  // namespace kv
