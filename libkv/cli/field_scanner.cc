#include "libkv/cli/field_scanner.h"

#include <algorithm>
#include <cstring>

namespace kv {
namespace {

constexpr size_t kChunkBytes = 128 << 10;

}  // namespace

// Reads more behind end_, after making room for a whole chunk. False at the end of the input.
Result<bool> FieldScanner::refill() {
  if (begin_ > 0) {
    std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
    end_ -= begin_;
    begin_ = 0;
  }
  if (buffer_.size() - end_ < kChunkBytes / 2) {
    buffer_.resize(std::max(buffer_.size() * 2, kChunkBytes));
  }
  KV_ASSIGN(const size_t count, source_.read(std::span(buffer_).subspan(end_)));
  end_ += count;
  return count > 0;
}

Field FieldScanner::take(size_t length, bool delimited) {
  const BytesView bytes(buffer_.data() + begin_, length);
  begin_ += length + (delimited ? 1 : 0);
  return Field{.bytes = bytes, .delimited = delimited};
}

Result<std::optional<Field>> FieldScanner::next(char delimiter, size_t bytes_max) {
  if (is_within_field_) KV_TRY(skip_rest(delimiter));
  size_t searched = 0;
  for (;;) {
    const size_t held = end_ - begin_;
    const char* start = buffer_.data() + begin_;
    const void* found =
        held > searched ? std::memchr(start + searched, delimiter, held - searched) : nullptr;
    if (found != nullptr) {
      Field field = take(static_cast<size_t>(static_cast<const char*>(found) - start), true);
      field.too_long = field.bytes.size() > bytes_max;
      if (field.too_long) field.bytes = field.bytes.substr(0, kept_bytes_max);
      return field;
    }
    if (held > bytes_max) {
      is_within_field_ = true;
      const BytesView begun = take(held, false).bytes;
      return Field{.bytes = begun.substr(0, kept_bytes_max), .delimited = false, .too_long = true};
    }
    searched = held;
    KV_ASSIGN(const bool more, refill());
    if (!more) break;
  }
  if (begin_ == end_) return std::nullopt;
  return take(end_ - begin_, false);
}

Status FieldScanner::skip_rest(char delimiter) {
  while (is_within_field_) {
    begin_ = end_;
    KV_ASSIGN(const bool more, refill());
    const size_t found = BytesView(buffer_.data(), end_).find(delimiter);
    is_within_field_ = more && found == BytesView::npos;
    if (found != BytesView::npos) begin_ = found + 1;
  }
  return {};
}

}  // namespace kv
