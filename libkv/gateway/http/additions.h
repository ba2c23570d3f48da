// POST /v1/KEYSPACE/KEY?add=N. All additions that wait for one key share a get and a conditional
// put, so the clients of one gateway never conflict with each other. A put whose outcome is unknown
// is reported, and never repeated. Pure, apart from the link. Not thread-safe.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "libkv/client/contention.h"
#include "libkv/gateway/cluster_link.h"
#include "libkv/gateway/http/route.h"

namespace kv::http {

class Additions {
 public:
  /// `link` must outlive it, and deliver no replies after its end.
  Additions(ClusterLink& link, Duration timeout) : link_(link), timeout_(timeout) {}

  /// REQUIRES: the route is an addition.
  void begin(Route route, std::shared_ptr<HttpExchange> exchange);
  /// Goes on with the keys whose pause is over.
  void advance();
  bool is_idle() const { return queues_.empty(); }
  Instant next_wake() const { return paused_.empty() ? Instant::max() : paused_.begin()->first; }

 private:
  struct Addition {
    Route route;
    std::shared_ptr<HttpExchange> exchange;
    Instant deadline;
    SharedBytes sum = {};
  };
  struct Queue {
    std::deque<Addition> waiting;
    std::vector<Addition> batch;  ///< These arrived before the present get began.
    WriteStreak streak;
  };
  using Queues = std::map<std::pair<std::string, std::string>, Queue>;

  void get(Queues::iterator entry);
  void on_get(Queues::iterator entry, const msg::GetDone& got);
  void on_put(Queues::iterator entry, const msg::PutDone& done);

  ClusterLink& link_;
  const Duration timeout_;
  Queues queues_;  // By keyspace and key. Each is either paused or waits for the cluster.
  std::multimap<Instant, Queues::iterator> paused_;
};

}  // namespace kv::http
