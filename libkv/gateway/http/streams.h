// Scans, watches and batches, whose responses are streamed. Each produces more only when its
// client has read what there is. Pure, apart from the link. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "libkv/base/random.h"
#include "libkv/gateway/client_link.h"
#include "libkv/gateway/http/route.h"

namespace kv::http {

class Streams {
 public:
  /// `link` must outlive it, and deliver no replies after its end. `seed` must be unpredictable.
  Streams(ClientLink& link, Duration timeout, size_t value_bytes_max, uint64_t seed);
  ~Streams();
  Streams(const Streams&) = delete;
  Streams& operator=(const Streams&) = delete;

  /// REQUIRES: the route is a scan, a watch, a bulk load or another batch.
  void begin(const Route& route, std::shared_ptr<HttpExchange> exchange);
  /// Advances the streams that have input or are due. The server may run in `after_each`, so
  /// that it can enforce its memory limit before the next stream writes.
  void advance(const std::function<void()>& after_each);
  Instant next_wake() const { return woken_.empty() ? next_wake_ : Instant::min(); }
  /// Ends all watches and batches of writes, now and from now on. Reads go on.
  void begin_stop();
  /// Ends the present watches, which would otherwise outlive the token that admitted them.
  void on_token_changed();
  size_t size() const { return streams_.size(); }
  /// Estimates the memory of the batches, without their bodies, and of the replies that may arrive.
  size_t held_bytes() const;

 private:
  class Stream;
  class ScanStream;
  class WatchStream;
  class BatchStream;
  class LoadStream;
  class GetStream;
  std::optional<HttpResponse> begin_batch(uint64_t id, const Route& route,
                                          const std::shared_ptr<HttpExchange>& exchange);
  void advance(uint64_t id);

  ClientLink& link_;
  const Duration timeout_;
  const size_t value_bytes_max_;
  Random random_;
  size_t batches_ = 0, working_bytes_ = 0, pipeline_bytes_ = 0;
  std::unordered_map<uint64_t, std::unique_ptr<Stream>> streams_;
  std::unordered_set<uint64_t> awaiting_;  ///< The streams that await values.
  std::vector<uint64_t> woken_;
  uint64_t last_id_ = 0;
  Instant next_wake_ = Instant::max();
  uint64_t last_id_of_old_token_ = 0;
  bool is_stopping_ = false;
};

}  // namespace kv::http
