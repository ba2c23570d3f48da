// Sends a long stream of gets or of puts through a Client. By default, it returns their replies in
// order.
//
//   const auto pipeline = Pipeline::open(client, {});
//   while (has_input() || pipeline->size() > 0) {
//     while (has_input() && pipeline->has_room()) pipeline->add(read_request());
//     pipeline->expect_more(has_input());
//     client.turn(1s);
//     while (const auto done = pipeline->take()) handle(done->reply);
//   }
//
// The requests travel in runs for one partition each (run_queue.h), and only the writes of one key
// keep their order. The client's turns send them. A request's timeout begins when it is its turn.
//
// A pipeline may be dropped at any time. Its requests in flight may then still take effect. Not
// thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "libkv/client/client.h"
#include "libkv/client/run_queue.h"

namespace kv {

class Pipeline final : public RequestSource, public std::enable_shared_from_this<Pipeline> {
 public:
  struct Options {
    RunQueue::Settings queue = {};
    /// If no request has succeeded for this long, and one that began after the first failure has
    /// failed too, the others are *unavailable* without being sent.
    Duration gives_up_after = Duration::max();
    /// Is called during a turn, after each reply. It must not call the pipeline or the client.
    std::function<void()> on_reply = {};
  };

  /// The client must outlive the pipeline.
  static std::shared_ptr<Pipeline> open(Client& client, Options options);

  /// Returns false if the caller should take a turn and some replies before it adds more.
  bool has_room();
  /// Gives a put its id, and returns the request's number. `extra_bytes` is memory that the caller
  /// holds until it takes the reply. REQUIRES: all requests are for the same keyspace.
  uint64_t add(ClientMessage request, size_t extra_bytes = 0);

  // See RunQueue.
  std::optional<RunQueue::Done> take() { return queue_.take(); }
  void refuse_rest(Answer answer, std::string detail) {
    queue_.refuse_rest(answer, std::move(detail));
  }
  void expect_more(bool does) { queue_.expect_more(does); }
  void set_bytes_max(size_t bytes) { queue_.set_bytes_max(bytes); }
  size_t size() const { return queue_.size(); }
  size_t bytes() const { return queue_.bytes(); }
  bool has_write_of(BytesView key) const { return queue_.has_write_of(key); }

 private:
  Pipeline(Client& client, Options options) : client_(client), options_(std::move(options)) {}

  bool start_more() override;
  void on_reply(uint64_t number, Instant began, ClientReply reply);

  Client& client_;
  const Options options_;
  RunQueue queue_{options_.queue};
  std::string keyspace_;
  uint64_t flow_ = 0;
  Instant served_at_ = client_.now();
  Instant first_failure_ = Instant::max();  ///< Since then.
};

}  // namespace kv
