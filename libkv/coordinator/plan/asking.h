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

  /// The id of the request that is sent now.
  msg::RequestId ask(const Step& step) {
    ++sends;
    sent = step.now();
    ids.push_back(step.ids.draw());
    return ids.back();
  }
  bool has(msg::RequestId id) const { return std::find(ids.begin(), ids.end(), id) != ids.end(); }
  bool is_late(const Step& step) const { return due && *due <= step.now(); }
};

}  // namespace kv
