// Scans and watches, whose responses are streamed. Each asks the cluster for more only when its
// client has read what there is. Pure, apart from the link. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <unordered_map>
#include <vector>

#include "libkv/base/random.h"
#include "libkv/gateway/cluster_link.h"
#include "libkv/gateway/http/route.h"

namespace kv::http {

class Streams {
 public:
  /// `link` must outlive it, and deliver no replies after its end. `seed` must be unpredictable.
  Streams(ClusterLink& link, Duration timeout, uint64_t seed);
  ~Streams();
  Streams(const Streams&) = delete;
  Streams& operator=(const Streams&) = delete;

  /// REQUIRES: the route is a scan or a watch.
  void begin(const Route& route, std::shared_ptr<HttpExchange> exchange);
  /// Goes on with the streams that have news or are due.
  void advance();
  Instant next_wake() const { return woken_.empty() ? next_wake_ : Instant::min(); }
  /// Ends all watches, now and from now on. Scans go on.
  void end_watches();
  size_t size() const { return streams_.size(); }

 private:
  class Stream;
  class ScanStream;
  class WatchStream;
  void advance(uint64_t id);

  ClusterLink& link_;
  const Duration timeout_;
  Random random_;
  std::unordered_map<uint64_t, std::unique_ptr<Stream>> streams_;
  std::vector<uint64_t> woken_;
  uint64_t last_id_ = 0;
  Instant next_wake_ = Instant::max();
  bool ends_watches_ = false;
};

}  // namespace kv::http
