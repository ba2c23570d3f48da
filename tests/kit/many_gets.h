// Many keys at once, as a kv-node asks for them: memory answers what it holds, and each
// other key is a get of its own.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"
#include "libkv/storage/engine.h"

namespace kv {

using Lookups = std::vector<Result<Lookup>>;

/// Returns the answers in the order of the keys, if no disk is needed. Else it returns nothing, and
/// `done` gets them on the loop later.
inline std::optional<Lookups> get_many(Engine& engine, std::span<const BytesView> keys,
                                       std::function<void(Lookups)> done) {
  struct Waiting {
    Lookups answers;
    size_t left = 0;
    std::function<void(Lookups)> done;
  };
  const auto waiting = std::make_shared<Waiting>();
  waiting->answers.resize(keys.size());
  waiting->done = std::move(done);
  for (size_t i = 0; i < keys.size(); ++i) {
    if (auto cached = engine.get_if_cached(keys[i])) {
      waiting->answers[i] = std::move(*cached);
      continue;
    }
    ++waiting->left;
    engine.get(keys[i], [waiting, i](Result<Lookup> found) {
      waiting->answers[i] = std::move(found);
      if (--waiting->left == 0) waiting->done(std::move(waiting->answers));
    });
  }
  if (waiting->left == 0) return std::move(waiting->answers);
  return std::nullopt;
}

}  // namespace kv
