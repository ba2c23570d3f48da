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
  const RedisOutcome outcome = outcome_of(reply, history_.allows_denials());
  if (outcome == RedisOutcome::unexpected) history_.violation("a cache has replied " + reply.text);
  if (outcome == RedisOutcome::done) history_.checked_redis(1);
  return outcome;
}

/// Clients move on to a new tag now and then. Otherwise a later flush would hide a faulty one.
RedisPipeline RedisCacheWorkload::next(Instant now) {
  if (random_.chance(0.004)) ++tags_;
  const size_t tag = tags_ - (random_.chance(0.9) ? 1 : 2);
  const std::string entry = entry_name(tag, random_.below(kEntriesOfTag));
  const double kind = random_.unit();
  return kind < 0.55 ? store(tag, entry, now) : kind < 0.8 ? read(entry) : flush(tag, now);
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
    const auto& [reply, at, may_be_split, gateway] = replies.back();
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

RedisPipeline RedisCacheWorkload::read(const std::string& entry) {
  const auto on_replies = [this, entry, flushed_before = flushed_before_[entry],
                           replaced_before =
                               replaced_before_[entry]](const std::vector<TimedReply>& replies) {
    const auto& [reply, at, may_be_split, gateway] = replies[0];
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

/// Flushes the tag, or only lists it.
RedisPipeline RedisCacheWorkload::flush(size_t tag, Instant now) {
  RedisPipeline pipeline{{{"smembers", tag_name(tag)}}};
  if (random_.chance(0.1))
    pipeline.commands[0] = {"eval",
                            "for _, entry in ipairs(redis.call('smembers', KEYS[1])) do "
                            "redis.call('del', entry) end redis.call('del', KEYS[1]) return 0",
                            "1", tag_name(tag)};
  pipeline.on_replies = [this, tag, now](const std::vector<TimedReply>& replies) {
    const RedisOutcome outcome = check_outcome(replies[0].reply);
    // If no client looks at the tag again, the gateways must finish the flush by themselves.
    if (outcome == RedisOutcome::unknown && tag + 1 == tags_ && random_.chance(0.5)) tags_ += 2;
    if (outcome != RedisOutcome::done) return RedisPipeline();
    return note_members(tag, replies[0].reply.items, now);
  };
  return pipeline;
}

/// Returns a read of the missing entry that was stored last, because a flush most likely misses it.
RedisPipeline RedisCacheWorkload::note_members(size_t tag, const std::vector<redis::Reply>& members,
                                               Instant begun) {
  std::string latest;
  for (size_t i = 0; i < kEntriesOfTag; ++i) {
    const std::string entry = entry_name(tag, i);
    if (std::ranges::count(members, entry, &redis::Reply::text) > 0) continue;
    flushed_before_[entry] = std::max(flushed_before_[entry], begun);
    if (latest.empty() || replaced_before_[entry] > replaced_before_[latest]) latest = entry;
  }
  return latest.empty() ? RedisPipeline() : read(latest);
}

/// SISMEMBER finishes no flush, so this finds those that no gateway has taken over.
RedisPipeline RedisCacheWorkload::next_final_read() {
  if (finally_read_ == tags_) return {};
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
