// One HTTP request and its response, between the server that has the socket and the handler that
// answers. Either may outlive the other's interest in it. Pure; not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/base/bytes.h"

namespace kv {

struct HttpRequest {
  std::string method;
  std::string target;  ///< The path and the query, not decoded.
  /// By name in lower case. The values of a repeated header are joined by commas.
  std::map<std::string, std::string, std::less<>> headers = {};
  std::string body = {};
  bool is_tcp = true;

  /// Returns null if the request has no such header.
  const std::string* header(std::string_view name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? nullptr : &found->second;
  }
  bool reads() const { return method == "GET" || method == "HEAD"; }
};

using HttpHeaders = std::vector<std::pair<const char*, std::string>>;

struct HttpResponse {
  unsigned status = 200;
  HttpHeaders headers = {};
  SharedBytes body = {};
};

/// Returns a response whose body is the message as a line of text.
inline HttpResponse text_response(unsigned status, const std::string& message) {
  return {status, {{"Content-Type", "text/plain; charset=utf-8"}}, SharedBytes(message + "\n")};
}

/// Every error has this header. Programs compare its codes, so they never change.
inline constexpr const char* kErrorHeader = "Kv-Error";

/// Returns the code of an error that has no more specific one.
constexpr const char* error_code_for(unsigned status) {
  switch (status) {
    case 400:
      return "invalid";
    case 401:
      return "unauthorized";
    case 403:
      return "denied";
    case 404:
      return "no_key";
    case 405:
      return "wrong_method";
    case 410:
      return "stale_cursor";
    case 411:
      return "length_required";
    case 412:
      return "condition_failed";
    case 413:
    case 431:
      return "too_large";
    case 422:
      return "lines_rejected";
    case 503:
      return "unavailable";
    case 504:
      return "unknown_outcome";
    case 507:
      return "size_limit";
    default:
      return "internal";
  }
}

/// Returns an error with a more specific code than that of its status.
inline HttpResponse text_response(unsigned status, const char* code, const std::string& message) {
  HttpResponse response = text_response(status, message);
  response.headers.emplace_back(kErrorHeader, code);
  return response;
}

/// Returns status 503, which promises that nothing was stored.
inline HttpResponse busy_response(const std::string& message, const char* code = "overloaded") {
  HttpResponse response = text_response(503, code, message);
  response.headers.emplace_back("Retry-After", "1");
  return response;
}

class HttpExchange {
 public:
  enum class Stream : uint8_t { none, open, finished, broken };

  HttpRequest request;
  HttpHeaders common_headers;  ///< They are added to whatever response it gets.
  bool only_reads = false;     ///< It changes nothing, whatever its method.
  bool is_endless = false;     ///< Its stream ends when the client closes its sending side.

  // For the handler. These do nothing once the exchange is closed, and only the first response
  // counts.
  void respond(HttpResponse response) { start(std::move(response), Stream::none); }
  /// Begins a response whose body follows by write(). A client without chunks can tell that the
  /// body was cut off only if it has a `length`.
  void begin_stream(HttpResponse head, std::optional<uint64_t> length = {}) {
    if (!response_) stream_length_ = length;
    start(std::move(head), Stream::open);
  }
  void write(std::string bytes) {
    if (!is_closed_) unsent_ = unsent_.empty() ? std::move(bytes) : std::move(unsent_) + bytes;
    notify();
  }
  /// States how much of the unsent response the handler has reserved memory for. The server counts
  /// only the rest.
  void set_leased_bytes(size_t bytes) { leased_bytes_ = bytes; }
  /// A stream that is not whole ends without its last chunk, which clients report as an error.
  void finish(bool is_whole) {
    if (stream_ == Stream::open) stream_ = is_whole ? Stream::finished : Stream::broken;
    notify();
  }
  size_t unsent_bytes() const { return unsent_.size() - sent_; }
  bool is_closed() const { return is_closed_; }
  /// Returns true if the connection can take no more until its client reads.
  bool is_blocked() const { return !is_closed_ && check_blocked && check_blocked(); }
  /// Closes the connection, and logs the reason.
  void drop(const char* why) const {
    if (!is_closed_ && on_drop) on_drop(why);
  }
  /// Is called when the last unsent byte has left, and when the exchange is closed.
  std::function<void()> on_progress;

  // For the server.
  const std::optional<HttpResponse>& response() const { return response_; }
  Stream stream() const { return stream_; }
  std::optional<uint64_t> stream_length() const { return stream_length_; }
  /// Moves up to `capacity` unsent bytes to `buffer`, and returns their number.
  size_t take(char* buffer, size_t capacity) {
    const size_t count = unsent_.copy(buffer, capacity, sent_);
    sent_ += count;
    if (count == 0 || sent_ < unsent_.size()) return count;
    drop_unsent();
    if (on_progress) on_progress();
    return count;
  }
  size_t held_bytes() const {
    const size_t output = unsent_.size() + (response_ ? response_->body.size() : 0);
    return request.body.capacity() + output - std::min(output, leased_bytes_);
  }
  void close() {
    is_closed_ = true;
    on_output = nullptr;
    drop_unsent();
    if (on_progress) std::exchange(on_progress, nullptr)();
  }
  /// Is called when there is something new to send.
  std::function<void()> on_output;
  std::function<bool()> check_blocked;
  std::function<void(const char* why)> on_drop;

 private:
  void start(HttpResponse response, Stream stream) {
    if (is_closed_ || response_) return;
    const auto is_code = [](const auto& each) {
      return std::string_view(each.first) == kErrorHeader;
    };
    if (response.status >= 400 && std::ranges::none_of(response.headers, is_code))
      response.headers.emplace_back(kErrorHeader, error_code_for(response.status));
    response_ = std::move(response);
    stream_ = stream;
    notify();
  }
  void notify() const {
    if (on_output) on_output();
  }
  void drop_unsent() {
    std::string().swap(unsent_);
    sent_ = 0;
  }

  std::optional<HttpResponse> response_;
  Stream stream_ = Stream::none;
  std::optional<uint64_t> stream_length_;
  std::string unsent_;
  size_t sent_ = 0, leased_bytes_ = 0;
  bool is_closed_ = false;
};

}  // namespace kv
