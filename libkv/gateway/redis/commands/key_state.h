// One key as commands see and change it. A command is a pure function of this state and its
// arguments; key_queues.h reads the state from the cluster and writes it back.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "libkv/base/random.h"
#include "libkv/base/time.h"
#include "libkv/gateway/redis/commands/arguments.h"
#include "libkv/gateway/redis/commands/stored_value.h"

namespace kv::redis {

struct Expiry {
  WallTime at{};
  /// It was given as a time from now. It then goes to the cluster as that, so that this host's
  /// clock does not matter.
  bool is_relative = false;

  int64_t milliseconds() const { return microseconds_of(at) / 1000; }
};

struct KeyState {
  Value value = {};
  std::optional<Expiry> expiry = {};
  /// Counts the writes, including those that leave the value as it was.
  uint64_t writes = 0;

  WallTime now{};  ///< The cluster's time.
  size_t stored_bytes_max = 0;
  Random* random = nullptr;

  /// Zero unless the database is a cache (execution/cache_expiry.h).
  Duration cache_ttl{};
  WallTime cache_expiry{};  ///< When the key leaves the cache at the latest. 1970: not set yet.

  bool exists() const { return value.index() != 0; }
  /// Null if the value is of another type, or does not exist.
  std::string* string() { return std::get_if<std::string>(&value); }
  Hash* hash() { return std::get_if<Hash>(&value); }
  int64_t now_milliseconds() const { return microseconds_of(now) / 1000; }

  template <typename Type>
  bool is_other_than() const {
    return exists() && !std::holds_alternative<Type>(value);
  }
  /// Returns an empty collection if the value is of another type, or does not exist.
  template <typename Collection>
  const Collection& read() const {
    static const Collection empty;
    const auto* held = std::get_if<Collection>(&value);
    return held != nullptr ? *held : empty;
  }
  /// Counts a write, and creates the collection if need be. REQUIRES: !is_other_than<Collection>().
  template <typename Collection>
  Collection& edit() {
    ++writes;
    return exists() ? std::get<Collection>(value) : value.emplace<Collection>();
  }
  /// A collection ends with its last element.
  template <typename Collection>
  void remove_if_empty() {
    if (std::holds_alternative<Collection>(value) && read<Collection>().size() == 0) remove();
  }

  /// Keeps the expiry.
  void set(Value next) {
    value = std::move(next);
    ++writes;
  }
  void remove() {
    set({});
    expiry.reset();
    cache_expiry = {};
  }
  /// A moment that has passed removes the key. One after the year 2200 is taken for that.
  void expire_at(int64_t milliseconds, bool is_relative);

  /// Returns an error if a value of this stored size is over the limit.
  std::optional<Reply> check_size(size_t stored_bytes) const;
  template <typename Collection>
  bool has_room(size_t added_bytes) const {
    return added_bytes == 0 || read<Collection>().stored_bytes() + added_bytes <= stored_bytes_max;
  }
  Reply too_large_error() const;
};

/// How a command gives an expiry.
struct TimeUnit {
  bool is_seconds = false;
  bool is_relative = false;
};
/// Returns the moment in milliseconds since 1970; nothing if it overflows.
std::optional<int64_t> moment_of(int64_t amount, TimeUnit unit, const KeyState& key);
Reply invalid_expiry_error(const Arguments& arguments);

}  // namespace kv::redis
