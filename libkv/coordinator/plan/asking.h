// An operation asks one member, perhaps several times, and takes the answer to any of them. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "libkv/base/inline_vector.h"
#include "libkv/coordinator/plan/coordinator_actions.h"

namespace kv {

struct Asking {
  unsigned sends = 0;
  Instant sent{};              ///< The last time.
  std::optional<Instant> due;  ///< Then the answer is late. Empty: nothing waits for it.
  Instant busy_until{};        ///< Of the member's connection: the request is not repeated before.
  InlineVector<msg::RequestId, 3> ids;
  /// Set while the member is late and not given up (patience.h).
  std::optional<Instant> look_at;
  /// The first send that is not answered, less the pauses of this process until then.
  std::optional<Instant> waits_since;

  /// The id of the request that is sent now.
  msg::RequestId ask(const Step& step) {
    ++sends;
    sent = step.now();
    if (!waits_since) begin_wait(step.at);
    ids.push_back(step.ids.draw());
    return ids.back();
  }
  bool has(msg::RequestId id) const { return std::find(ids.begin(), ids.end(), id) != ids.end(); }
  bool is_late(const Step& step) const { return due && *due <= step.now(); }
  bool needs_look(const Step& step) const { return look_at && *look_at <= step.now(); }

  void begin_wait(const Moment& at) { waits_since = at.now - at.paused; }
  void end_wait() {
    waits_since.reset();
    look_at.reset();
  }
  /// Returns how long the answer has been awaited while this process ran and the link was idle.
  Duration waited(const Moment& at) const {
    if (!waits_since) return Duration::zero();
    return std::max(at.now - std::max(*waits_since + at.paused, busy_until), Duration::zero());
  }
};

}  // namespace kv
