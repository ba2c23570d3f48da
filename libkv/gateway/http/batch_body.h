// Reads the JSON Lines in the body of a bulk load or another batch, without copying all of it. Not
// thread-safe.
#pragma once

#include <algorithm>
#include <memory>

#include "libkv/cli/record_reader.h"
#include "libkv/gateway/http_exchange.h"

namespace kv::http {

class BatchBody final : private ByteSource {
 public:
  /// Errors: invalid.
  static Status check(const HttpRequest& request) {
    // curl sends an empty body if it cannot read its file.
    if (request.body.empty()) return fail(ErrorKind::invalid, "the body is empty; send JSON Lines");
    if (const std::string* type = request.header("content-type");
        type != nullptr && type->starts_with("multipart/"))
      return fail(ErrorKind::invalid,
                  "the body is a form; send the lines alone, as curl --data-binary does");
    return {};
  }

  /// Returns the memory that reading this body needs.
  static size_t working_bytes(BytesView body, size_t value_bytes_max) {
    // A line is buffered, parsed, and copied into a put or into the rejected lines.
    constexpr size_t kReaderBytes = 192U << 10, kCopiesOfLine = 5;
    size_t longest = 0;
    for (size_t begin = 0; begin < body.size();) {
      const size_t end = std::min(body.find('\n', begin), body.size());
      longest = std::max(longest, end - begin);
      begin = end + 1;
    }
    // The reader skips a line that is far too long.
    return kReaderBytes + kCopiesOfLine * std::min(longest, 2 * value_bytes_max);
  }

  /// `body` must outlive it.
  BatchBody(BytesView body, const ReaderOptions& options)
      : body_(body), reader_(make_record_reader(*this, options)) {}

  const RecordReader& reader() const { return *reader_; }
  /// As RecordReader::next().
  Result<std::optional<ReadRecord>> next() {
    ++step_lines_;
    return reader_->next();
  }
  /// Returns true once after every few lines. The caller should then let other requests be served.
  bool ends_step() {
    constexpr size_t kStepLines = 256, kStepBytes = 256U << 10;
    if (step_lines_ < kStepLines && offset_ - step_offset_ < kStepBytes) return false;
    step_lines_ = 0;
    step_offset_ = offset_;
    return true;
  }

 private:
  Result<size_t> read(std::span<char> into) override {
    const size_t count = body_.copy(into.data(), into.size(), offset_);
    offset_ += count;
    return count;
  }

  const BytesView body_;
  size_t offset_ = 0, step_offset_ = 0, step_lines_ = 0;
  const std::unique_ptr<RecordReader> reader_;
};

}  // namespace kv::http
