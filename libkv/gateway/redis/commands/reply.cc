#include "libkv/gateway/redis/commands/reply.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "libkv/gateway/redis/commands/limit_errors.h"
#include "libkv/model/keyspace.h"
#include "libkv/protocol/messages/detail_codes.h"

namespace kv::redis {

namespace {

void append_head(std::string& out, char type, int64_t number) {
  out.append(1, type).append(std::to_string(number)).append("\r\n");
}

void append_length(std::string& out, char type, size_t length) {
  append_head(out, type, static_cast<int64_t>(length));
}

/// A line may quote a client's bytes, which must not end it.
void append_line(std::string& out, char type, std::string text) {
  std::ranges::replace_if(
      text, [](char c) { return c == '\r' || c == '\n'; }, ' ');
  out.append(1, type).append(text).append("\r\n");
}

void append_items(std::string& out, const Reply& reply, bool resp3) {
  const bool is_paired =
      resp3 && reply.kind != Reply::Kind::array && reply.kind != Reply::Kind::set;
  const char type = reply.kind == Reply::Kind::map   ? '%'
                    : reply.kind == Reply::Kind::set ? '~'
                                                     : '*';
  append_length(out, resp3 ? type : '*', reply.items.size() / (is_paired ? 2 : 1));
  for (size_t i = 0; i < reply.items.size(); ++i) {
    if (resp3 && reply.kind == Reply::Kind::pairs && i % 2 == 0) out += "*2\r\n";
    append_reply(out, reply.items[i], resp3);
  }
}

}  // namespace

Reply Reply::real(double value) {
  std::array<char, 32> digits{};
  // Adding zero turns -0 into 0, as a small sorted set of Redis does.
  const auto written =
      std::to_chars(digits.begin(), digits.end(), value + 0.0, std::chars_format::general, 17);
  return {Kind::real, 0, std::string(digits.data(), written.ptr)};
}

size_t Reply::bytes() const {
  size_t sum = sizeof(Reply) + text.size();
  for (const Reply& item : items) sum += item.bytes();
  return sum;
}

void append_reply(std::string& out, const Reply& reply, bool resp3) {
  using enum Reply::Kind;
  switch (reply.kind) {
    case null:
    case null_array:
      out += resp3 ? "_\r\n" : reply.kind == null ? "$-1\r\n" : "*-1\r\n";
      return;
    case status:
    case error:
      return append_line(out, reply.kind == status ? '+' : '-', reply.text);
    case boolean:
      if (resp3) return append_line(out, '#', reply.number != 0 ? "t" : "f");
      [[fallthrough]];
    case integer:
      return append_head(out, ':', reply.number);
    case real:
    case big_number:
      if (resp3) return append_line(out, reply.kind == real ? ',' : '(', reply.text);
      [[fallthrough]];
    case bulk:
    case verbatim: {
      const BytesView format = resp3 && reply.kind == verbatim ? "txt:" : "";
      append_length(out, format.empty() ? '$' : '=', format.size() + reply.text.size());
      out.append(format).append(reply.text).append("\r\n");
      return;
    }
    case array:
    case set:
    case map:
    case pairs:
      return append_items(out, reply, resp3);
  }
}

Reply cluster_error(Answer answer, const std::string& detail, std::optional<Limit> if_invalid) {
  const std::string why = detail.empty() ? in_words(answer) : detail;
  if (answer == Answer::denied)
    return Reply::error(
        (code_of(answer, detail) == ErrorCode::size_limit ? "OOM " : "NOPERM ") + why,
        Cause::denied);
  if (answer == Answer::invalid && if_invalid) return limit_error(*if_invalid, why);
  if (answer == Answer::not_found) return misconfigured_error(why);
  if (answer == Answer::invalid || answer == Answer::corrupt) return Reply::error("ERR " + why);
  return is_refusal(answer) ? unavailable_error(why)
                            : unknown_error("the write may or may not have been stored: " + why);
}

Reply unknown_error(const std::string& what) {
  return Reply::error("UNKNOWN " + what, Cause::unknown);
}

Reply unavailable_error(const std::string& why) {
  return Reply::error("TRYAGAIN the command was not carried out: " + why, Cause::unavailable);
}

Reply behind_unknown_error() {
  return unavailable_error("it was pipelined behind a write whose outcome is unknown");
}

Reply misconfigured_error(const std::string& why) {
  return Reply::error("MISCONF " + why, Cause::misconfigured);
}

Reply disputed_time_error() {
  Reply error = unavailable_error("it needs the cluster's time, which is disputed: see kv-status");
  error.cause = Cause::disputed_time;
  return error;
}

Reply time_reply(WallTime now) {
  if (now == WallTime()) return disputed_time_error();
  return Reply::array({Reply::bulk(std::to_string(microseconds_of(now) / 1'000'000)),
                       Reply::bulk(std::to_string(microseconds_of(now) % 1'000'000))});
}

Reply syntax_error() {
  return Reply::error("ERR syntax error");
}

Reply wrong_type_error() {
  return Reply::error("WRONGTYPE Operation against a key holding the wrong kind of value");
}

Reply not_an_integer_error() {
  return Reply::error("ERR value is not an integer or out of range");
}

Reply arity_error(BytesView command) {
  return Reply::error("ERR wrong number of arguments for '" + std::string(command) + "' command");
}

Reply unknown_subcommand_error(BytesView command, BytesView subcommand) {
  return Reply::error("ERR unknown subcommand '" + std::string(subcommand.substr(0, 128)) +
                      "' of " + std::string(command) +
                      ": kv-redis(8) lists those that kv-redis has");
}

}  // namespace kv::redis
