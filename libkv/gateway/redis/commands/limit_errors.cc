#include "libkv/gateway/redis/commands/limit_errors.h"

#include <format>

#include "libkv/base/limits.h"

namespace kv::redis {

Reply limit_error(Limit limit, const std::string& text) {
  Reply error = Reply::error("LIMIT " + text, Cause::limit);
  error.limit = limit;
  return error;
}

bool is_size_error(const Reply& reply) {
  const std::optional<Limit> limit = limit_of(reply);
  return limit == Limit::key_bytes || limit == Limit::value_bytes;
}

Reply impossible_key_error(size_t bytes) {
  return limit_error(Limit::key_bytes,
                     std::format("a key must have 1 to {} bytes, and this one has {}",
                                 limits::key_bytes_max, bytes));
}

Reply reply_too_large_error() {
  return limit_error(Limit::reply, "the reply is over the limit of 32MiB: ask for less at a time");
}

Reply too_many_keys_error(size_t keys_max) {
  return limit_error(
      Limit::transaction_keys,
      "at most " + std::to_string(keys_max) + " keys can be used atomically: use fewer at a time");
}

Reply too_many_bytes_error(size_t bytes_max) {
  return limit_error(Limit::transaction_bytes,
                     "nothing was changed, because the written values are over the limit of " +
                         std::to_string(bytes_max) + " bytes for a transaction");
}

Reply list_too_large_error() {
  return limit_error(Limit::memory,
                     "the keys that the script lists or deletes do not fit into redis.memory");
}

Reply reply_memory_error() {
  return limit_error(Limit::memory,
                     "the command was carried out, but its reply does not fit into redis.memory");
}

Reply pattern_too_long_error() {
  return limit_error(Limit::request, "a pattern has at most 1024 bytes");
}

}  // namespace kv::redis
