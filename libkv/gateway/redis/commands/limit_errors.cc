#include "libkv/gateway/redis/commands/limit_errors.h"

#include <utility>

#include "libkv/base/limits.h"

namespace kv::redis {

namespace {

constexpr std::string_view kLimitCode = "LIMIT ";
constexpr std::string_view kArgumentsTooLarge = "the command's arguments are too large";

constexpr std::pair<std::string_view, Limit> kLimitPhrases[] = {
    {"a key must have 1 to ", Limit::key_bytes},
    {"(value_bytes_max", Limit::value_bytes},
    {"a value of ", Limit::value_bytes},
    {" keys can be used atomically", Limit::transaction_keys},
    {" keys is over the limit", Limit::transaction_keys},
    {"a key that is not its KEYS[1]", Limit::transaction_keys},
    {"Script attempted to list keys", Limit::transaction_keys},
    {"a transaction of ", Limit::transaction_bytes},
    {" bytes for a transaction", Limit::transaction_bytes},
    {"the sets are too large together", Limit::transaction_bytes},
    {"the commands have taken over ", Limit::transaction_time},
    {"those of this transaction have taken ", Limit::transaction_time},
    {" of processor time", Limit::script_time},
    {" instructions, and has changed nothing", Limit::script_time},
    {" of memory, and has changed nothing", Limit::memory},
    {" fit into redis.memory", Limit::memory},
    {kArgumentsTooLarge, Limit::memory},
    {"a command has at most ", Limit::request},
    {"a pattern has at most ", Limit::request},
    {"CONFIG GET takes at most ", Limit::request},
    {"a script has at most ", Limit::request},
    {"the transaction is too large", Limit::request},
    {"the reply is over the limit", Limit::reply},
    {"too many keys match", Limit::reply},
    {" in its reply, and has changed nothing", Limit::reply},
    {"invalid cursor: it is old", Limit::cursor},
};

}  // namespace

Reply limit_error(const std::string& text) {
  return Reply::error(std::string(kLimitCode) + text);
}

std::optional<Limit> limit_named_in(std::string_view text) {
  for (const auto& [phrase, limit] : kLimitPhrases)
    if (text.find(phrase) != std::string_view::npos) return limit;
  return std::nullopt;
}

std::optional<Limit> limit_of(const Reply& reply) {
  const size_t code = reply.is_error() ? reply.text.find(kLimitCode) : std::string::npos;
  if (code == std::string::npos) return std::nullopt;
  return limit_named_in(std::string_view(reply.text).substr(code));
}

bool is_size_error(const Reply& reply) {
  const std::optional<Limit> limit = limit_of(reply);
  return limit == Limit::key_bytes || limit == Limit::value_bytes ||
         (limit && reply.text.find(kArgumentsTooLarge) != std::string::npos);
}

Reply reply_too_large_error() {
  return limit_error("the reply is over the limit of 32MiB: ask for less at a time");
}

Reply too_many_keys_error(size_t keys_max) {
  return limit_error("at most " + std::to_string(keys_max) +
                     " keys can be used atomically: use fewer at a time");
}

Reply too_many_bytes_error(size_t bytes_max) {
  return limit_error("nothing was changed, because the written values are over the limit of " +
                     std::to_string(bytes_max) + " bytes for a transaction");
}

Reply list_too_large_error() {
  return limit_error("the keys that the script lists or deletes do not fit into redis.memory");
}

Reply pattern_too_long_error() {
  return limit_error("a pattern has at most 1024 bytes");
}

}  // namespace kv::redis
