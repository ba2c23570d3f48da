// Runs a task (stream.h) for each get, scan, watch and batch, and keeps slow readers from holding
// the memory that other requests wait for. Not thread-safe.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>

#include "libkv/gateway/http/stream.h"

namespace kv::http {

class Streams {
 public:
  /// `link` and `scheduler` must outlive it, and it must outlive the server. `seed` must be
  /// unpredictable.
  Streams(ClientLink& link, Scheduler& scheduler, Duration timeout, size_t value_bytes_max,
          uint64_t seed);

  /// REQUIRES: the route is a get, a scan, a watch, a bulk load or another batch.
  void begin(Route route, std::shared_ptr<HttpExchange> exchange);
  /// Reads the key whose condition has failed, and responds with 412 and its present value: as a
  /// GET does, or as a line of JSON.
  void show_conflict(std::string keyspace, BytesView key, bool as_line,
                     std::shared_ptr<HttpExchange> exchange);
  /// Ends all watches and batches of writes, now and from now on. Reads go on.
  void begin_stop();
  /// Ends the present watches, which would otherwise outlive the token that admitted them.
  void on_token_changed();

  /// Sets the memory that uploads and writes hold. Replies get less if that is much.
  void set_other_bytes(size_t bytes);
  /// Closes the connections of slow readers if memory is short. Call it after the server has run,
  /// and at next_wake(). No task may call it.
  void drop_slow_readers(Instant now);
  Instant next_wake() const { return context_.replies.is_short() ? next_check_ : Instant::max(); }

  /// Returns the number of streams, without the gets of one key.
  size_t size() const { return running_.size() - gets_; }
  size_t held_bytes() const { return context_.replies.leased_bytes() + load_bytes(); }

 private:
  struct Running {
    Running(StreamContext& context, Route route, std::shared_ptr<HttpExchange> exchange)
        : stream(context, std::move(route), std::move(exchange)) {}

    Stream stream;
    std::optional<Task<>> task;
  };

  void get_small_value(Route route, std::shared_ptr<HttpExchange> exchange);
  /// A get's task waits for `value_bytes` of memory before it reads.
  void begin_task(Route route, std::shared_ptr<HttpExchange> exchange,
                  size_t value_bytes = Stream::kSmallBytes);
  size_t load_bytes() const;

  StreamContext context_;
  std::list<Running> running_;  // Each stays until its exchange is closed.
  size_t gets_ = 0;
  std::optional<Error> stop_;
  Instant next_check_{};
};

}  // namespace kv::http
