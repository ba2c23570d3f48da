// The pairs of a range, one after the other.
#pragma once

#include <optional>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"
#include "libkv/storage/key_range.h"

namespace kv {

/// A walk reads large values with their keys, or only those that it is asked for. A merge of many
/// walks asks, so that it does not hold a large value of each.
/// `once` is like `with_keys`, but keeps no block in the cache.
enum class Values : uint8_t { with_keys, when_asked, once };

/// A key's value as of one instant, in key order over a range. Not thread-safe. Blocks are read by
/// next() itself: use it off the loop (Lane::read) or where waiting does no harm.
class EngineIterator {
 public:
  virtual ~EngineIterator() = default;
  virtual bool valid() const = 0;
  virtual void next() = 0;
  virtual BytesView key() const = 0;    ///< REQUIRES: valid(). Until next() or read_value().
  virtual BytesView value() const = 0;  ///< REQUIRES: valid(). Until next().
  /// Needed before value() with Values::when_asked. Errors: corrupt, io; then it is not valid any
  /// more.
  virtual Status read_value() { return {}; }
  /// The value's size, or that of its packed form if it was not read.
  virtual uint64_t value_bytes() const { return value().size(); }
  /// Ok unless reading failed (corrupt, io): then valid() is false and the range is not known.
  virtual Status status() const = 0;
  /// After `corrupt`: the keys that the block may hold, if that is known. Once they are dropped
  /// (Engine::drop_range) it is in nobody's way.
  virtual std::optional<KeyRange> unreadable() const { return std::nullopt; }
  /// After `corrupt`: goes on behind the block that cannot be read, if it is known where that ends.
  /// What the block held does not show, and older versions of its keys may: for who merges all that
  /// he finds. False: there is no going on.
  virtual bool pass_over() { return false; }
};

}  // namespace kv
