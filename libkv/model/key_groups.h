// Key groups: the keys of a keyspace that begin alike share a partition, so that a scan of them
// asks that partition alone. Pure.
//
//   separator "/", 1 field:    cart:7/bread  ─▶  cart:7/       cart:7  ─▶  cart:7 (a group of one)
//   separator "/", 2 fields:   eu/ann/42     ─▶  eu/ann/       eu/ann  ─▶  eu/ann
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"

namespace kv {

struct KeyGroups {
  static constexpr size_t kSeparatorBytesMax = 8, kFieldsMax = 8;

  std::string separator = {};  ///< Empty: the keyspace has no groups.
  uint64_t fields = 1;         ///< A group ends with so many separators.

  bool any() const { return !separator.empty(); }
  /// Returns the key up to and including the last of its group's separators, or the whole key if it
  /// has too few. Its hash chooses the partition. Separators are found from the left, and do not
  /// overlap. On disk: never change.
  BytesView group_of(BytesView key) const { return any() ? prefix_of(key).value_or(key) : key; }
  /// Returns the group that has all keys from `from` and before `to`, if there is one. An empty
  /// `to` means no end.
  std::optional<BytesView> group_of_range(BytesView from, BytesView to) const;
  /// Errors: invalid.
  Status check() const;

  friend bool operator==(const KeyGroups&, const KeyGroups&) = default;

 private:
  std::optional<BytesView> prefix_of(BytesView key) const;
};

/// Returns the first key after all that begin with `prefix`; empty if there is none (all bytes are
/// 0xff).
std::string after_prefix(std::string prefix);

}  // namespace kv
