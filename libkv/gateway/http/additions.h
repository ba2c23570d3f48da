// POST /v1/KEYSPACE/KEY?add=N. All additions that wait for one key share a get and a conditional
// put, so the clients of one gateway never conflict with each other. A put whose outcome is unknown
// is reported, and never repeated. Pure, apart from the link. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "libkv/base/scheduler.h"
#include "libkv/base/task_group.h"
#include "libkv/gateway/cluster_link.h"
#include "libkv/gateway/http/route.h"

namespace kv::http {

class Additions {
 public:
  /// `link` and `scheduler` must outlive it.
  Additions(ClusterLink& link, Scheduler& scheduler, Duration timeout)
      : link_(link), scheduler_(scheduler), timeout_(timeout) {}

  /// REQUIRES: the route is an addition.
  void begin(Route route, std::shared_ptr<HttpExchange> exchange);
  bool is_idle() const { return queues_.empty(); }

 private:
  struct Addition {
    Route route;
    std::shared_ptr<HttpExchange> exchange;
    Instant deadline;
    SharedBytes sum = {};
  };
  using Batch = std::vector<Addition>;
  using Queues = std::map<std::pair<std::string, std::string>, Batch>;

  Task<> serve_key(Queues::iterator queue);
  void refuse_overdue(Batch* batch) const;
  static msg::ClientPut add_up(const msg::GetDone& got, Batch* batch, Batch* waiting);

  ClusterLink& link_;
  Scheduler& scheduler_;
  const Duration timeout_;
  Queues queues_;  // The additions that wait, by keyspace and key. Each entry has a task.
  TaskGroup tasks_;
};

}  // namespace kv::http
