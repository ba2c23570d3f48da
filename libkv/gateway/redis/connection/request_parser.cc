#include "libkv/gateway/redis/connection/request_parser.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace kv::redis {

namespace {

constexpr size_t kInlineBytesMax = 64 << 10;
constexpr size_t kNumberLineBytesMax = 32;
constexpr BytesView kSpaces = " \t\r\v\f";

std::unexpected<Error> protocol_error(const std::string& what) {
  return fail(ErrorKind::invalid, "ERR Protocol error: " + what);
}

/// Redis refuses only much larger requests, and then with the code ERR.
std::unexpected<Error> oversized_error(const std::string& what, bool is_allowed_by_redis) {
  if (!is_allowed_by_redis) return protocol_error(what);
  return fail(Error(ErrorKind::invalid, "Protocol error: " + what, ErrorCode::size_limit));
}

/// Takes what follows a backslash within double quotes.
char take_escape(BytesView* line) {
  const char c = line->front();
  line->remove_prefix(1);
  uint8_t byte = 0;
  if (c == 'x' && line->size() >= 2 &&
      std::from_chars(line->data(), line->data() + 2, byte, 16).ptr == line->data() + 2) {
    line->remove_prefix(2);
    return static_cast<char>(byte);
  }
  const size_t known = BytesView("nrtba").find(c);
  return known == BytesView::npos ? c : "\n\r\t\b\a"[known];
}

/// Returns nothing if a quote is not closed, or if text follows it.
std::optional<std::string> take_word(BytesView* line) {
  std::string word;
  char quote = 0;
  while (!line->empty() && (quote != 0 || kSpaces.find(line->front()) == BytesView::npos)) {
    const char c = line->front();
    line->remove_prefix(1);
    if (quote == 0 && (c == '"' || c == '\'')) {
      quote = c;
    } else if (c == quote) {
      if (!line->empty() && kSpaces.find(line->front()) == BytesView::npos) return std::nullopt;
      return word;
    } else if (c == '\\' && !line->empty() &&
               (quote == '"' || (quote != 0 && line->front() == quote))) {
      word += take_escape(line);
    } else {
      word += c;
    }
  }
  return quote == 0 ? std::optional(word) : std::nullopt;
}

Result<Arguments> split_inline(BytesView line) {
  const BytesView last_word = line.substr(line.rfind(' ') + 1);
  if (last_word == "HTTP/1.0" || last_word == "HTTP/1.1" || last_word == "HTTP/2.0" ||
      is_word(line.substr(0, 5), "host:") || is_word(line.substr(0, 5), "post "))
    return fail(ErrorKind::denied, "the client speaks HTTP");
  if (line.find('\0') != BytesView::npos) return protocol_error("a NUL in an inline request");
  Arguments words;
  while (true) {
    line.remove_prefix(std::min(line.find_first_not_of(kSpaces), line.size()));
    if (line.empty()) return words;
    std::optional<std::string> word = take_word(&line);
    if (!word) return protocol_error("unbalanced quotes in request");
    words.push_back(std::move(*word));
  }
}

}  // namespace

/// Returns true if `line_` is whole. It then lacks its line end.
Result<bool> RequestParser::take_line(BytesView* input, const RequestLimits& limits) {
  const char first = line_.empty() ? input->front() : line_.front();
  if (state_ == State::length_line && first != '$')
    return protocol_error(std::string("expected '$', got '") + first + "'");
  const bool is_inline = state_ == State::first_line && first != '*';
  const size_t end = std::min(input->find('\n'), input->size());
  if (line_.size() + end >
      (is_inline ? std::min(kInlineBytesMax, limits.bytes_max) : kNumberLineBytesMax))
    return protocol_error(is_inline      ? "too big inline request"
                          : first == '*' ? "too big mbulk count string"
                                         : "too big bulk count string");
  line_.append(input->substr(0, end));
  const bool is_whole = end < input->size();
  input->remove_prefix(end + (is_whole ? 1 : 0));
  if (is_whole && line_.ends_with('\r')) line_.pop_back();
  return is_whole;
}

Status RequestParser::on_first_line(BytesView line, const RequestLimits& limits) {
  if (!line.starts_with('*')) {
    KV_ASSIGN(arguments_, split_inline(line));
    return {};
  }
  const std::optional<int64_t> count = parse_integer(line.substr(1));
  if (!count) return protocol_error("invalid multibulk length");
  if (*count <= 0) return {};
  if (static_cast<uint64_t>(*count) > limits.arguments_max)
    return oversized_error("invalid multibulk length: a command has at most " +
                               std::to_string(limits.arguments_max) + " arguments",
                           *count <= INT32_MAX);
  arguments_left_ = static_cast<size_t>(*count);
  arguments_.reserve(std::min<size_t>(arguments_left_, 16));
  state_ = State::length_line;
  return {};
}

Status RequestParser::on_length_line(BytesView line, const RequestLimits& limits) {
  const std::optional<int64_t> length = parse_integer(line.substr(1));
  if (!length || *length < 0) return protocol_error("invalid bulk length");
  bytes_left_ = static_cast<size_t>(*length);
  if (bytes_left_ + bytes_ > limits.bytes_max)
    return oversized_error(
        "invalid bulk length: a command has at most " + std::to_string(limits.bytes_max) + " bytes",
        *length <= (512 << 20));
  // A string that grew by doubling would hold up to twice the memory that is counted for it.
  arguments_.emplace_back().reserve(std::min<size_t>(bytes_left_, 1u << 20));
  bytes_ += sizeof(std::string);
  state_ = State::bulk;
  return {};
}

Status RequestParser::take_bulk(BytesView* input) {
  if (state_ == State::bulk) {
    const BytesView part = input->substr(0, bytes_left_);
    arguments_.back().append(part);
    input->remove_prefix(part.size());
    bytes_ += part.size();
    bytes_left_ -= part.size();
    if (bytes_left_ > 0) return {};
    state_ = State::bulk_end;
    bytes_left_ = 2;
  }
  for (; bytes_left_ > 0 && !input->empty(); --bytes_left_, input->remove_prefix(1))
    if (input->front() != (bytes_left_ == 2 ? '\r' : '\n'))
      return protocol_error("a bulk string is longer than its length says");
  if (bytes_left_ == 0) state_ = --arguments_left_ > 0 ? State::length_line : State::first_line;
  return {};
}

Result<std::optional<Arguments>> RequestParser::next(BytesView* input,
                                                     const RequestLimits& limits) {
  while (!input->empty()) {
    if (state_ == State::bulk || state_ == State::bulk_end) {
      KV_TRY(take_bulk(input));
    } else {
      KV_ASSIGN(const bool is_whole, take_line(input, limits));
      if (!is_whole) break;
      const std::string line = std::exchange(line_, {});
      KV_TRY(state_ == State::first_line ? on_first_line(line, limits)
                                         : on_length_line(line, limits));
    }
    if (state_ != State::first_line || arguments_.empty()) continue;
    bytes_ = 0;
    return std::exchange(arguments_, {});
  }
  return std::nullopt;
}

}  // namespace kv::redis
