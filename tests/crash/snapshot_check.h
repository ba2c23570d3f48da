// Reads a snapshot in a random way, and compares what it shows with the model.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "libkv/base/random.h"
#include "tests/kit/engine_history.h"

namespace kv {

/// Errors: `invalid` for a false answer, and those of the reads.
inline Status check_snapshot(const EngineSnapshot& snapshot, const EngineState& state,
                             const KeyRange& range, Random& random) {
  const auto wrong = [](const std::string& what) { return fail(ErrorKind::invalid, what); };
  std::vector<std::pair<BytesView, BytesView>> pairs(
      state.lower_bound(range.from), range.to.empty() ? state.end() : state.lower_bound(range.to));
  const bool reverse = random.chance(0.5);
  if (reverse) std::reverse(pairs.begin(), pairs.end());
  const auto walk =
      snapshot.iterate(range, reverse, random.chance(0.7) ? Values::when_asked : Values::once);
  for (const auto& [key, value] : pairs) {
    KV_TRY(walk->status());
    if (!walk->valid() || walk->key() != key) return wrong("a walk misses " + std::string(key));
    if (random.chance(0.7)) {
      const Status read = walk->read_value();
      if (!read) return walk->status() ? wrong("a failed walk seems complete") : read;
      if (walk->value() != value) return wrong("a walk shows a false " + std::string(key));
    }
    walk->next();
  }
  KV_TRY(walk->status());
  if (walk->valid()) return wrong("a walk shows the absent key " + std::string(walk->key()));

  KV_ASSIGN(const Lookup found, snapshot.get(range.from));
  const auto pair = state.find(range.from);
  if (pair == state.end() ? !found.value : found.value && found.value->view() == pair->second)
    return {};
  return wrong("a get shows a false " + range.from);
}

}  // namespace kv
