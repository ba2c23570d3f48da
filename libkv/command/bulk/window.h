// A pipeline (client/pipeline.h) for a command that works through a long list. Its calls block, and
// hand each reply to a callback with the request's tag, in the order of the requests.
//
// Not thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <utility>

#include "libkv/cli/byte_source.h"
#include "libkv/client/pipeline.h"

namespace kv {

template <typename Tag>
class Window {
 public:
  using Outcome = std::function<void(const Tag&, const ClientReply&)>;

  Window(Client& client, Outcome outcome)
      : client_(client), pipeline_(Pipeline::open(client, {})), outcome_(std::move(outcome)) {}

  /// Adds a request, and first waits for earlier ones if there are too many. A put gets its id.
  /// `tag_bytes` is the size of any values that only the tag holds.
  void add(Tag tag, ClientMessage request, size_t tag_bytes = 0) {
    constexpr unsigned kRequestsPerTurn = 64;
    pipeline_->expect_more(true);
    while (!pipeline_->has_room()) turn(100ms);
    tags_.push_back(std::move(tag));
    pipeline_->add(std::move(request), tag_bytes);
    if (++added_ % kRequestsPerTurn == 0) advance();
  }
  /// Works until the descriptor can be read, or no request is left.
  void work_until_readable(int descriptor) {
    if (is_readable(descriptor)) return;
    pipeline_->expect_more(false);
    while (!empty() && !is_readable(descriptor)) turn(1s, descriptor);
  }
  /// Gives this outcome to all requests that have not been sent.
  void refuse_rest(Answer answer, std::string detail) {
    pipeline_->refuse_rest(answer, std::move(detail));
  }
  void finish() {
    pipeline_->expect_more(false);
    while (!empty()) turn(100ms);
  }
  /// Sends what is due, and passes on the replies that have come, without waiting.
  void advance() { turn({}); }
  bool empty() const { return tags_.empty(); }

 private:
  void turn(Duration limit, int descriptor = -1) {
    // Another user of the client may have received replies in its own turns.
    if (hand_out()) limit = {};
    client_.turn(limit, descriptor);
    hand_out();
  }
  /// Returns true if there was any reply.
  bool hand_out() {
    const size_t before = tags_.size();
    while (const std::optional<RunQueue::Done> done = pipeline_->take()) {
      const Tag tag = std::move(tags_.front());
      tags_.pop_front();
      outcome_(tag, done->reply);
    }
    return tags_.size() < before;
  }

  Client& client_;
  const std::shared_ptr<Pipeline> pipeline_;
  const Outcome outcome_;
  std::deque<Tag> tags_;
  unsigned added_ = 0;
};

}  // namespace kv
