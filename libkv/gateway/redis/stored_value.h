// A Redis string or hash, and how it is stored as one value (kv-format(5), REDIS VALUES). Pure.
//
// A string is stored as it is, so that kv-get and GET see the same bytes. A hash begins with a
// reserved prefix, and a string that happens to begin with that prefix is escaped.
// On disk: never change.
#pragma once

#include <list>
#include <string>
#include <unordered_map>
#include <utility>
#include <variant>

#include "libkv/base/bytes.h"

namespace kv::redis {

/// Its fields keep the order in which they were added.
class Hash {
 public:
  using Fields = std::list<std::pair<std::string, std::string>>;

  Hash() = default;
  Hash(const Hash& other) {
    for (const auto& [field, value] : other.fields_) set(field, value);
  }
  Hash& operator=(const Hash&) = delete;
  Hash(Hash&&) = default;
  Hash& operator=(Hash&&) = default;
  ~Hash() = default;

  const Fields& fields() const { return fields_; }
  const std::string* find(BytesView field) const;
  /// Returns true if the field is new.
  bool set(BytesView field, BytesView value);
  /// Returns true if the field was there.
  bool erase(BytesView field);

  size_t stored_bytes() const;
  /// What one field adds to stored_bytes().
  static size_t stored_bytes_of(BytesView field, BytesView value);

 private:
  Fields fields_;
  std::unordered_map<BytesView, Fields::iterator> index_;  // Its keys point into fields_.
  size_t field_bytes_ = 0;
};

/// monostate stands for a key that does not exist.
using Value = std::variant<std::monostate, std::string, Hash>;

/// REQUIRES: the value exists.
std::string encode_value(const Value& value);
/// Bytes that encode_value() has not made, as kv-put may store them, are a string.
Value decode_value(BytesView stored);
size_t stored_bytes_of_string(BytesView text);
/// `none`, `string` or `hash`.
const char* type_name(const Value& value);

}  // namespace kv::redis
