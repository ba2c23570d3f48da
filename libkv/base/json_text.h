// Writes JSON (RFC 8259) member by member, without a tree. Pure.
//
//   output.write(JsonLine().text("file", path).number("offset", 12).line());
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "libkv/base/bytes.h"

namespace kv {

/// Appends `text` quoted and escaped. Bytes that are not UTF-8 would make invalid JSON: each is
/// replaced by U+FFFD; use JsonLine::bytes() for what must come back unchanged.
void append_json_string(std::string& out, BytesView text);

/// Builds one object.
class JsonLine {
 public:
  JsonLine() = default;
  /// Reuses the memory of `buffer`.
  explicit JsonLine(std::string buffer) : text_(std::move(buffer)) { text_.clear(); }

  /// Replaces bytes that are not UTF-8, so it suits names and messages.
  JsonLine& text(std::string_view name, BytesView value);
  /// Writes `name`, or `name_b64` if the value is not UTF-8, so that it comes back unchanged.
  JsonLine& bytes(std::string_view name, BytesView value);
  /// Leaves the member out if there is no value.
  JsonLine& number(std::string_view name, std::optional<uint64_t> value) {
    return value ? json(name, std::to_string(*value)) : *this;
  }
  JsonLine& flag(std::string_view name, bool value) { return json(name, value ? "true" : "false"); }
  JsonLine& null(std::string_view name) { return json(name, "null"); }
  /// REQUIRES: `value` is JSON text.
  JsonLine& json(std::string_view name, std::string_view value);
  /// Adds the members of `other`.
  JsonLine& append(const JsonLine& other);

  /// Returns the closed object, and begins a new one.
  std::string object() { return text_.empty() ? "{}" : std::exchange(text_, {}) + '}'; }
  /// The same with a newline.
  std::string line() { return object() + '\n'; }

 private:
  std::string text_;
};

}  // namespace kv
