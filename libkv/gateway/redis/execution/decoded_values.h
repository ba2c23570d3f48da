// Keeps the large collections that were used last in their decoded form, so that a command need not
// decode a value that has not changed. Each entry has the bytes that encode its value, and is used
// only in place of decoding those very bytes. So the cache knows nothing of versions, and an entry
// that is outdated, or whose put has failed, merely costs a miss.
//
// Pure. Not thread-safe.
#pragma once

#include <list>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "libkv/gateway/redis/commands/stored_value.h"

namespace kv::redis {

class DecodedValues {
 public:
  explicit DecodedValues(size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Returns decode_value(stored). An entry that has it is removed, until keep() adds it again.
  Value decode(std::string_view name, BytesView stored) {
    const auto found = index_.empty() ? index_.end() : index_.find(name);
    if (found == index_.end() || found->second->stored != stored) {
      Value value = decode_value(stored);
      misses_ += is_collection(value) ? 1 : 0;
      return value;
    }
    Value value = std::move(found->second->value);
    forget(name);
    return value;
  }

  /// Replaces the key's entry. REQUIRES: `stored` is the encoding of `value`.
  void keep(const std::string& name, BytesView stored, Value&& value) {
    constexpr size_t kSmallBytes = 16U << 10;
    forget(name);
    if (!is_collection(value)) return;
    const size_t decoded = decoded_bytes(value), bytes = decoded + stored.size();
    if (decoded < kSmallBytes || bytes > bytes_max_) return;
    while (bytes_ + bytes > bytes_max_) forget(entries_.front().name);
    bytes_ += bytes;
    const auto entry =
        entries_.insert(entries_.end(), {name, std::string(stored), std::move(value), bytes});
    index_.emplace(entry->name, entry);
  }

  void forget(std::string_view name) {
    const auto found = index_.empty() ? index_.end() : index_.find(name);
    if (found == index_.end()) return;
    const auto entry = found->second;
    bytes_ -= entry->bytes;
    index_.erase(found);
    entries_.erase(entry);
  }

  /// A planted bug: it claims that the key's entry has these bytes, whatever its value is.
  void mislabel(std::string_view name, BytesView stored) {
    if (const auto found = index_.find(name); found != index_.end()) found->second->stored = stored;
  }

  /// Counts the collections that had to be decoded.
  uint64_t misses() const { return misses_; }

 private:
  struct Entry {
    std::string name;
    std::string stored;
    Value value;
    size_t bytes = 0;
  };

  const size_t bytes_max_;
  size_t bytes_ = 0;
  uint64_t misses_ = 0;
  std::list<Entry> entries_;  // The one that was used last is at the end.
  std::unordered_map<std::string_view, std::list<Entry>::iterator>
      index_;  // Its keys are the names.
};

}  // namespace kv::redis
