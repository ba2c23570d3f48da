#include "tests/sim/redis_cache_workload.h"

namespace kv {

namespace {

constexpr size_t kEntriesOfTag = 24;

std::string tag_name(size_t tag) {
  return "tag:" + std::to_string(tag);
}

std::string entry_name(size_t tag, size_t entry) {
  return "entry:" + std::to_string(tag) + ":" + std::to_string(entry);
}

}  // namespace

RedisOutcome RedisCacheWorkload::check_outcome(const redis::Reply& reply) {
  const RedisOutcome outcome = outcome_of(reply);
  if (outcome == RedisOutcome::unexpected) history_.violation("a cache has replied " + reply.text);
  if (outcome == RedisOutcome::done) history_.checked_redis(1);
  return outcome;
}

/// Clients move on to a new tag now and then. Otherwise a later flush would hide a faulty one.
RedisPipeline RedisCacheWorkload::next(Instant now) {
  if (random_.chance(0.004)) tags_.emplace_back();
  const size_t tag = tags_.size() - (random_.chance(0.9) ? 1 : 2);
  const std::string entry = entry_name(tag, random_.below(kEntriesOfTag));
  const double kind = random_.unit();
  return kind < 0.55 ? store(tag, entry, now) : kind < 0.9 ? read(tag, entry) : flush(tag, now);
}

RedisPipeline RedisCacheWorkload::store(size_t tag, const std::string& entry, Instant now) {
  const std::string value = std::to_string(stores_.size());
  Store& store = stores_.emplace_back(Store{entry});
  RedisPipeline pipeline{
      {{"multi"}, {"set", entry, value}, {"sadd", tag_name(tag), entry}, {"exec"}}};
  if (random_.chance(0.3)) pipeline.commands[1] = {"setex", entry, "3600", value};
  // A MULTI could then be split, and so store an entry without its tag.
  if (has_small_transactions())
    pipeline.commands = {
        {"eval", "redis.call('set', KEYS[1], ARGV[1]) return redis.call('sadd', KEYS[2], KEYS[1])",
         "2", entry, tag_name(tag), value}};
  pipeline.on_replies = [this, &store, now](const std::vector<TimedReply>& replies) {
    const auto& [reply, at] = replies.back();
    const RedisOutcome outcome = check_outcome(reply.items.empty() ? reply : reply.items[0]);
    if (outcome == RedisOutcome::done) {
      store.ended = std::min(store.ended, at);
      replaced_before_[store.entry] = std::max(replaced_before_[store.entry], now);
    }
    store.has_failed = outcome == RedisOutcome::not_done;
    if (store.has_failed && store.ended != Instant::max())
      history_.violation(store.entry + ": a value was read whose store has failed");
    return RedisPipeline();
  };
  return pipeline;
}

RedisPipeline RedisCacheWorkload::read(size_t tag, const std::string& entry) {
  const auto on_replies = [this, entry, flushed_before = tags_[tag].flushed_before,
                           replaced_before =
                               replaced_before_[entry]](const std::vector<TimedReply>& replies) {
    const auto& [reply, at] = replies[0];
    if (check_outcome(reply) != RedisOutcome::done || reply.kind == redis::Reply::Kind::null)
      return RedisPipeline();
    const auto index = static_cast<size_t>(redis::parse_integer(reply.text).value_or(-1));
    if (index >= stores_.size() || stores_[index].entry != entry || stores_[index].has_failed) {
      history_.violation(entry + ": the value " + reply.text + " was never stored");
    } else if (stores_[index].ended < flushed_before) {
      history_.violation(entry + ": the value " + reply.text + " has outlived a flush of its tag");
    } else if (stores_[index].ended < replaced_before) {
      history_.violation(entry + ": the value " + reply.text + " had been replaced");
    } else {
      stores_[index].ended = std::min(stores_[index].ended, at);
    }
    return RedisPipeline();
  };
  return {{{"get", entry}}, on_replies};
}

/// Flushes the tag, or only looks whether it is empty.
RedisPipeline RedisCacheWorkload::flush(size_t tag, Instant now) {
  RedisPipeline pipeline{{{"scard", tag_name(tag)}}};
  if (random_.chance(0.25))
    pipeline.commands[0] = {"eval",
                            "for _, entry in ipairs(redis.call('smembers', KEYS[1])) do "
                            "redis.call('del', entry) end redis.call('del', KEYS[1]) return 0",
                            "1", tag_name(tag)};
  pipeline.on_replies = [this, tag, now](const std::vector<TimedReply>& replies) {
    if (check_outcome(replies[0].reply) == RedisOutcome::done && replies[0].reply.number == 0)
      tags_[tag].flushed_before = std::max(tags_[tag].flushed_before, now);
    return RedisPipeline();
  };
  return pipeline;
}

/// SISMEMBER finishes no flush, so this finds those that no gateway has taken over.
RedisPipeline RedisCacheWorkload::next_final_read() {
  if (finally_read_ == tags_.size()) return {};
  RedisPipeline pipeline;
  for (size_t i = 0; i < kEntriesOfTag; ++i) {
    pipeline.commands.push_back({"get", entry_name(finally_read_, i)});
    pipeline.commands.push_back(
        {"sismember", tag_name(finally_read_), entry_name(finally_read_, i)});
  }
  pipeline.on_replies = [this](const std::vector<TimedReply>& replies) {
    if (std::ranges::any_of(replies, [](const TimedReply& each) { return each.reply.is_error(); }))
      return RedisPipeline();
    for (size_t i = 0; i < kEntriesOfTag; ++i)
      if (!replies[2 * i].reply.text.empty() && replies[2 * i + 1].reply.number == 0)
        history_.violation(entry_name(finally_read_, i) + ": it has lost its tag");
    ++finally_read_;
    return RedisPipeline();
  };
  return pipeline;
}

}  // namespace kv
