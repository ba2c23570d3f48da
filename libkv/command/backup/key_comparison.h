// Walks two sorted sources of keys side by side, in order to compare them. Not thread-safe.
#pragma once

#include <optional>
#include <utility>

#include "libkv/command/backup/dump_format.h"

namespace kv {

/// One key as a backup and as the cluster have it. A side that lacks the key has no siblings.
struct ComparedKey {
  DumpedKey saved, live;
};

class KeyComparison {
 public:
  /// Both must outlive this.
  KeyComparison(KeySource& saved, KeySource& live) : saved_{saved}, live_{live} {}

  /// Returns the next key that either source has, or nothing at the end. Errors: the sources'.
  Result<std::optional<ComparedKey>> next() {
    KV_TRY(saved_.fill());
    KV_TRY(live_.fill());
    if (!saved_.head && !live_.head) return std::nullopt;
    const bool saved_is_first =
        !live_.head || (saved_.head && saved_.head->key.view() < live_.head->key.view());
    const SharedBytes key = (saved_is_first ? saved_ : live_).head->key;
    return ComparedKey{saved_.take(key), live_.take(key)};
  }

 private:
  struct Side {
    KeySource& source;
    std::optional<DumpedKey> head = {};

    Status fill() {
      if (head) return {};
      KV_ASSIGN(head, source.next());
      return {};
    }
    DumpedKey take(const SharedBytes& key) {
      return head && head->key == key ? *std::exchange(head, std::nullopt) : DumpedKey{key, {}};
    }
  };

  Side saved_, live_;
};

}  // namespace kv
