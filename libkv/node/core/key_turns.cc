#include "libkv/node/core/key_turns.h"

#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"

namespace kv {

KeyTurns::KeyTurns(Engine& engine, size_t parked_max)
    : engine_(engine), parked_max_(parked_max), self_(std::make_shared<KeyTurns*>(this)) {}

bool KeyTurns::is_free(const std::string& key) const {
  return queues_.empty() || !queues_.contains(key) || KV_PLANTED(overtake_parked_steps);
}

bool KeyTurns::run(const std::string& key, Step step) {
  const auto found = queues_.find(key);
  if (found == queues_.end() || KV_PLANTED(overtake_parked_steps)) {
    if (auto cached = engine_.get_if_cached(key)) {
      step(std::move(*cached));
      return true;
    }
  }
  if (parked_ >= parked_max_) return false;
  ++parked_;
  if (found != queues_.end()) {
    found->second.push_back(std::move(step));
    return true;
  }
  queues_[key].push_back(std::move(step));
  begin_get(key);
  return true;
}

Completion<Result<Lookup>> KeyTurns::take(const std::string& key) {
  Completion<Result<Lookup>> found;
  if (!run(key, found.callback()))
    found.callback()(fail(ErrorKind::busy, "too many keys wait for the disk"));
  return found;
}

void KeyTurns::begin_get(const std::string& key) {
  unread_.push_back(key);
  read_waiting();
}

void KeyTurns::read_waiting() {
  while (!unread_.empty() && disk_.allows_more()) {
    const std::string key = std::move(unread_.front());
    unread_.pop_front();
    disk_.start();
    engine_.get(
        key, [alive = std::weak_ptr<KeyTurns*>(self_), key, drops = drops_](Result<Lookup> found) {
          const auto self = alive.lock();
          if (!self) return;
          KeyTurns& turns = **self;
          turns.disk_.end(found, !turns.unread_.empty());
          const bool is_stale = turns.drops_ != drops && !KV_PLANTED(keep_reads_over_drops);
          is_stale ? turns.begin_get(key) : turns.continue_with(key, std::move(found));
          turns.read_waiting();
        });
  }
}

void KeyTurns::continue_with(const std::string& key, Result<Lookup> found) {
  // What several reads bring in one turn of the loop leaves for the log as one group.
  engine_.begin_turn();
  // The entry stays while its steps run, so that what they ask of the same key queues behind.
  std::deque<Step>& queue = queues_.at(key);
  KV_ASSERT(!queue.empty());
  while (true) {
    const Step step = std::move(queue.front());
    queue.pop_front();
    --parked_;
    std::optional<Result<Lookup>> before;
    if (KV_PLANTED(steps_share_a_read)) before = found;
    step(std::move(found));
    if (queue.empty()) break;
    auto cached = before ? std::move(before) : engine_.get_if_cached(key);
    if (!cached) return begin_get(key);
    found = std::move(*cached);
  }
  queues_.erase(key);
}

}  // namespace kv
