// Decides whether concurrent operations fit one order in which each takes effect at a moment
// between its beginning and its end. The search is exact: it tries all orders, as far as operations
// overlap (Wing and Gong, "Testing and Verifying Concurrent Objects", 1993; Lowe, "Testing for
// Linearizability", 2017). The caller's model gives the operations their meaning.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "libkv/base/time.h"

namespace kv {

/// The most keys that the operations of one history can have.
inline constexpr size_t kSerialKeysMax = 5;

/// A number for each key. All are 0 at first.
using ModelState = std::array<uint64_t, kSerialKeysMax>;

struct ModelOperation {
  Instant begun{};
  /// Instant::max() if the outcome is unknown. It then takes effect at any later moment, or never.
  Instant ended = Instant::max();
  /// Changes the state. Returns false if the operation cannot have had its result in that state.
  std::function<bool(ModelState*)> apply = {};
  /// The indices of operations that overlap with it, but come first. None has an unknown outcome.
  std::vector<size_t> follows = {};

  // These only shorten the search.
  bool only_reads = false;
  /// An earlier operation with an unknown outcome and the same effect.
  std::optional<size_t> twin = {};
  /// True if no state that can follow it lets it apply again.
  bool cannot_repeat = false;

  bool is_unknown() const { return ended == Instant::max(); }
};

struct OrderVerdict {
  std::optional<size_t> misfit = {};  ///< The first operation to end that fits no order.
  bool has_too_many_orders = false;   ///< If so, the search has given up.
};

OrderVerdict search_order(const std::vector<ModelOperation>& operations);

}  // namespace kv
