// Cuts a byte stream at delimiters in bounded memory: a field over its limit is skipped, not held.
// Not thread-safe; does not own the source.
//
//     buffer   |....consumed....|field being looked for|....free....|
//                               begin_                 end_
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"
#include "libkv/cli/byte_source.h"

namespace kv {

struct Field {
  BytesView bytes;        ///< Without the delimiter. Valid until the next call.
  bool delimited = true;  ///< False if the input ended before a delimiter.
  bool too_long = false;  ///< Then `bytes` is only its start, and its end may not have come yet.
};

class FieldScanner {
 public:
  explicit FieldScanner(ByteSource& source) : source_(source) {}

  /// The bytes up to the next `delimiter`, which is consumed; nothing at the end of the input. Of a
  /// field longer than `bytes_max` only the first kept_bytes_max are kept. That is returned at
  /// once, as its end may never come, and the next call passes over the rest.
  Result<std::optional<Field>> next(char delimiter, size_t bytes_max);

  /// Returns what has been read behind the last field.
  BytesView ahead() const { return {buffer_.data() + begin_, end_ - begin_}; }

  static constexpr size_t kept_bytes_max = 4096;

 private:
  Result<bool> refill();
  Field take(size_t length, bool delimited);
  Status skip_rest(char delimiter);

  ByteSource& source_;
  std::vector<char> buffer_;
  size_t begin_ = 0;
  size_t end_ = 0;
  bool is_within_field_ = false;  // One that was too long.
};

}  // namespace kv
