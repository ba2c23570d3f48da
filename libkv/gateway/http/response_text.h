// The JSON Lines of a response that have not been sent yet. Escapes can make a value's text six
// times as large as the value, so a large value is kept as it is, and becomes text piece by piece.
//
// Pure. Not thread-safe.
#pragma once

#include <list>
#include <string>

#include "libkv/command/keys/shown_record.h"

namespace kv::http {

class ResponseText {
 public:
  /// A record with more bytes of values becomes text in pieces.
  static constexpr size_t kSliceBytes = 2048;

  void append(BytesView text) { tail_.text.append(text); }
  /// Appends the lines of show(). If that refuses the siblings, the line has their number.
  void append_record(BytesView key, const Record& record, const ShowOptions& options);
  /// Appends a line for each sibling. `lines` has them without the member `value`, which is put
  /// behind the member `key`. Any text after the last of these lines is kept.
  void append_with_values(BytesView lines, BytesView key, const Record& record);

  /// Returns the memory that it holds. The text is at least as long.
  size_t size() const { return part_bytes_ + tail_.text.size(); }
  /// Returns the length of all its text. To find it takes as long as to make the text.
  uint64_t length() const;
  bool empty() const { return parts_.empty() && tail_.text.empty(); }
  /// Returns true if no value has yet to become text.
  bool is_plain() const { return parts_.empty(); }
  /// Removes text from the front, and stops at the first chance after `bytes`.
  std::string take(size_t bytes);

 private:
  /// Text, and then the inside of a JSON string.
  struct Part {
    std::string text;
    SharedBytes value;
    bool is_base64 = false;
  };

  std::list<Part> parts_;
  size_t part_bytes_ = 0;
  StringSink tail_;  // It follows the parts.
  RecordWriter writer_{tail_, RecordFormat::json_lines};
};

/// Returns an upper bound on what escapes or base64 add to the length of these bytes.
size_t escape_bytes_max(BytesView bytes);

}  // namespace kv::http
