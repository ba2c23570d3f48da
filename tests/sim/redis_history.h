// Records what Redis clients did with a few keys, and checks the promises of kv-redis(8): each
// atomic operation is strictly serializable, a pipeline takes effect in its order, TRYAGAIN has
// stored nothing, and UNKNOWN has stored all or nothing, at most once.
//
// The model shares no code with the gateway. A key of any type is a set of elements, one bit each,
// and a bit for its ttl. No element is added twice, so a lost, doubled or stale write fits no order
// (order_search.h).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tests/sim/order_search.h"

namespace kv {

inline constexpr unsigned kRedisElementsMax = 63;

enum class RedisType : uint8_t { string, hash, set, sorted_set, list };

/// One command on one key, or from `key` to `target`.
struct RedisStep {
  enum class Verb : uint8_t {
    read,    ///< Its result is the elements.
    count,   ///< Its result is their number.
    exists,  ///< Its result is 1 or 0, as for the next two.
    has_ttl,
    expire,   ///< It sets a ttl. RedisHistory::allow_expiry() adds the effect of a short one.
    lapse,    ///< It is no command: it deletes the key if that has a ttl.
    erase,    ///< It deletes the key, and its result is 1 if that existed.
    append,   ///< It adds the element to a string or list. Its result is their number.
    insert,   ///< It adds the element to another type. Its result is 1 if that was new.
    remove,   ///< Its result is 1 if the key had the element, as for the next.
    move,     ///< It moves the element.
    copy,     ///< It replaces the target if the key exists. Its result is 1 then.
    replace,  ///< The element becomes the only one. Its result is 1.
  };
  Verb verb = Verb::read;
  size_t key = 0, target = 0;
  unsigned element = 0;
  std::optional<uint64_t> result = {};  ///< Empty if the client has not learned it.
  bool is_listed = false;  ///< A script asks KEYS whether a key that it has just written exists.

  bool has_target() const { return verb == Verb::move || verb == Verb::copy; }
  bool writes() const { return verb >= Verb::expire; }
  /// Returns a bit for each of its keys.
  unsigned keys() const { return 1U << key | (has_target() ? 1U << target : 0); }
};

/// Steps that take effect together.
struct RedisOperation {
  std::vector<RedisStep> steps = {};
  Instant begun{};
  Instant ended = Instant::max();  ///< It stays so if the outcome is unknown.
  uint64_t pipeline = 0;           ///< Operations with the same number were sent together.

  bool is_unknown() const { return ended == Instant::max(); }
  bool writes() const;
  unsigned keys() const;
};

class RedisHistory {
 public:
  /// Without `keeps_order`, a pipeline keeps its order only for each key.
  explicit RedisHistory(bool keeps_order = true) : keeps_order_(keeps_order) {}

  /// Adds an operation that was, or may have been, carried out. Those of a pipeline must be added
  /// in their order.
  void add(RedisOperation operation);
  /// The key may disappear once, at any moment from `since` on at which it has a ttl.
  void allow_expiry(size_t key, Instant since);

  size_t size() const { return operations_.size(); }
  /// Each of these doubles the orders that check() may have to try.
  size_t unknown() const { return unknown_; }
  /// Returns what is wrong, or an empty text.
  std::string check() const;
  /// Returns a line for each operation.
  std::string transcript() const;

 private:
  bool keeps_order_;
  std::vector<RedisOperation> operations_;
  size_t unknown_ = 0;
};

}  // namespace kv
