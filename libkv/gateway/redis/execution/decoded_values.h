// Keeps the large collections that were used last in their decoded form, so that a command need not
// decode a value that has not changed. The key is still read for each batch: an entry is used only
// if it has the version that the cluster has returned. Pure. Not thread-safe.
#pragma once

#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "libkv/gateway/redis/commands/stored_value.h"
#include "libkv/model/register.h"

namespace kv::redis {

class DecodedValues {
 public:
  explicit DecodedValues(size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Removes the key's entry, and returns its value if it has this version.
  std::optional<Value> take(std::string_view name, const Version& version) {
    const auto found = index_.empty() ? index_.end() : index_.find(name);
    if (found == index_.end()) return std::nullopt;
    const auto entry = found->second;
    std::optional<Value> value;
    if (entry->version == version) value.emplace(std::move(entry->value));
    bytes_ -= entry->bytes;
    index_.erase(found);
    entries_.erase(entry);
    return value;
  }
  void forget(std::string_view name) { take(name, {}); }

  /// `version` is empty while the value is being stored.
  void keep(const std::string& name, const std::optional<Version>& version, Value&& value) {
    constexpr size_t kSmallBytes = 16U << 10;
    forget(name);
    if (!is_collection(value)) return;
    const size_t bytes = decoded_bytes(value);
    if (bytes < kSmallBytes || bytes > bytes_max_) return;
    while (bytes_ + bytes > bytes_max_) forget(entries_.front().name);
    bytes_ += bytes;
    const auto entry = entries_.insert(entries_.end(), {name, version, std::move(value), bytes});
    index_.emplace(entry->name, entry);
  }
  /// The value that was last passed to keep() has been stored.
  void set_version(std::string_view name, const Version& version) {
    const auto found = index_.empty() ? index_.end() : index_.find(name);
    if (found != index_.end()) found->second->version = version;
  }

 private:
  struct Entry {
    std::string name;
    std::optional<Version> version;
    Value value;
    size_t bytes = 0;
  };

  const size_t bytes_max_;
  size_t bytes_ = 0;
  std::list<Entry> entries_;  // The one that was used last is at the end.
  std::unordered_map<std::string_view, std::list<Entry>::iterator>
      index_;  // Its keys are the names.
};

}  // namespace kv::redis
