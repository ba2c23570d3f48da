#include "libkv/gateway/http/response_text.h"

#include <algorithm>
#include <utility>

#include "libkv/base/base64.h"
#include "libkv/base/utf8.h"

namespace kv::http {

namespace {

/// Appends the text of the value's first bytes, and returns their number. A slice ends after a
/// whole character, or after a whole group of base64.
size_t append_slice(std::string& text, BytesView value, bool is_base64) {
  size_t bytes = std::min(value.size(), ResponseText::kSliceBytes / 3 * 3);
  if (is_base64) {
    append_base64(text, value.substr(0, bytes));
    return bytes;
  }
  while (bytes < value.size() && (static_cast<unsigned char>(value[bytes]) & 0xc0) == 0x80) ++bytes;
  const size_t quote = text.size();
  append_json_string(text, value.substr(0, bytes));
  text.erase(quote, 1).pop_back();
  return bytes;
}

}  // namespace

void ResponseText::append_record(BytesView key, const Record& record, const ShowOptions& options) {
  // JSON Lines can hold any record, and a string takes any write.
  if (record.siblings.size() > 1 && !options.siblings) {
    static_cast<void>(
        writer_.write_without_value(key, JsonLine().number("siblings", record.siblings.size())));
  } else if (record.value_bytes() <= kSliceBytes) {
    static_cast<void>(show(key, record, options, writer_));
  } else {
    StringSink lines;
    RecordWriter without_values(lines, RecordFormat::json_lines, true);
    static_cast<void>(show(key, record, options, without_values));
    append_with_values(lines.text, key, record);
  }
}

void ResponseText::append_with_values(BytesView lines, BytesView key, const Record& record) {
  const std::string object = JsonLine().bytes("key", key).object();
  // Quotes within a JSON string are escaped, so this text can only be the member itself.
  const BytesView member = BytesView(object).substr(1, object.size() - 2);
  for (const Sibling& sibling : record.siblings) {
    const size_t end = lines.find(member) + member.size();
    const bool is_base64 = !is_utf8(sibling.value.view());
    append(lines.substr(0, end));
    append(is_base64 ? R"(,"value_b64":")" : R"(,"value":")");
    part_bytes_ += tail_.text.size() + sibling.value.size();
    parts_.push_back({std::exchange(tail_.text, "\""), sibling.value, is_base64});
    lines.remove_prefix(end);
  }
  append(lines);
}

uint64_t ResponseText::length() const {
  uint64_t length = tail_.text.size();
  std::string slice;
  for (const Part& part : parts_) {
    length += part.text.size();
    if (part.is_base64) {
      length += (part.value.size() + 2) / 3 * 4;
      continue;
    }
    for (BytesView rest = part.value.view(); !rest.empty(); slice.clear()) {
      rest.remove_prefix(append_slice(slice, rest, false));
      length += slice.size();
    }
  }
  return length;
}

std::string ResponseText::take(size_t bytes) {
  if (parts_.empty()) return std::exchange(tail_.text, {});
  std::string piece;
  while (!parts_.empty() && piece.size() < bytes) {
    Part& part = parts_.front();
    piece += part.text;
    const size_t taken = append_slice(piece, part.value.view(), part.is_base64);
    part_bytes_ -= std::exchange(part.text, {}).size() + taken;
    part.value = part.value.slice(part.value.view().substr(taken));
    if (part.value.empty()) parts_.pop_front();
  }
  if (parts_.empty()) piece += std::exchange(tail_.text, {});
  return piece;
}

size_t escape_bytes_max(BytesView bytes) {
  size_t escapes = 0;
  for (const char each : bytes) {
    const auto byte = static_cast<unsigned char>(each);
    if (byte == '"' || byte == '\\') escapes += 1;
    if (byte < 0x20 || byte == 0x7f || byte == 0xc2) escapes += 5;
  }
  return std::max(escapes, bytes.size() / 3 + 4);
}

}  // namespace kv::http
