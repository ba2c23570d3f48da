// A Redis value, and how it is stored (kv-format(5), REDIS VALUES). Pure.
//
// A string is stored as it is, so that kv-get and GET see the same bytes. Other types begin with a
// reserved prefix, and a string that happens to begin with that prefix is escaped.
//
// A set, sorted set or list has the form of a hash with one reserved field.
// On disk: never change.
#pragma once

#include <string>
#include <variant>

#include "libkv/gateway/redis/commands/collections.h"

namespace kv::redis {

/// monostate stands for a key that does not exist.
using Value = std::variant<std::monostate, std::string, Hash, Set, SortedSet, List>;

inline bool is_collection(const Value& value) {
  return value.index() > 1;
}

/// REQUIRES: the value exists.
std::string encode_value(const Value& value);
/// Bytes that encode_value() has not made, as kv-put may store them, are a string.
Value decode_value(BytesView stored);
size_t stored_bytes_of_string(BytesView text);
/// Returns the size of encode_value(), or 0 if the value does not exist.
size_t stored_bytes_of(const Value& value);
/// Estimates the memory of a decoded value.
size_t decoded_bytes(const Value& value);
/// Returns the reply of TYPE.
const char* type_name(const Value& value);

}  // namespace kv::redis
