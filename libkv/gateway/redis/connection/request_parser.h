// Cuts a connection's bytes into commands: arrays of bulk strings, or inline lines as typed into
// telnet. It takes the bytes in pieces of any size, and holds no more than has arrived. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "libkv/base/result.h"
#include "libkv/gateway/redis/commands/arguments.h"

namespace kv::redis {

struct RequestLimits {
  size_t bytes_max = 0;  ///< Of all arguments of a command.
  size_t arguments_max = 0;
};

class RequestParser {
 public:
  /// Consumes `*input` up to the end of a command and returns that, or consumes all of it.
  /// Errors: invalid, with the text for the client; denied if the client speaks HTTP, as a web page
  /// would that tries to send commands. With ErrorCode::size_limit, only kv-redis has that limit,
  /// and the text lacks its code. After an error the connection must be closed.
  Result<std::optional<Arguments>> next(BytesView* input, const RequestLimits& limits);

  size_t held_bytes() const { return bytes_ + line_.size(); }

 private:
  enum class State : uint8_t { first_line, length_line, bulk, bulk_end };
  Result<bool> take_line(BytesView* input, const RequestLimits& limits);
  Status on_first_line(BytesView line, const RequestLimits& limits);
  Status on_length_line(BytesView line, const RequestLimits& limits);
  Status take_bulk(BytesView* input);

  State state_ = State::first_line;
  std::string line_;
  Arguments arguments_;
  size_t arguments_left_ = 0;
  size_t bytes_left_ = 0;  // Of the bulk string, or of its line end.
  size_t bytes_ = 0;
};

}  // namespace kv::redis
