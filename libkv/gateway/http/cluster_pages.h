// The pages about the cluster: /health, /metrics, and the console's data. They come from a survey
// of all members, which is made on demand and beside the loop. Requests share it, so that any
// number of them costs the cluster about one survey a second.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "libkv/base/thread_executor.h"
#include "libkv/command/status/metrics_page.h"
#include "libkv/gateway/gateway_process.h"
#include "libkv/gateway/http/route.h"
#include "libkv/gateway/http_server.h"

namespace kv::http {

class ClusterPages {
 public:
  /// `add_own_metrics` adds those of the gateway. `process` must outlive it. With
  /// `serves_only_status`, the status names no key.
  ClusterPages(const GatewayProcess& process, bool serves_only_status,
               std::function<void(MetricsPage*)> add_own_metrics);
  /// Has the server's loop deliver the results. Call it once, before serve().
  void attach_to(HttpServer& server);

  /// Without `is_authorized`, /health tells only its first word.
  /// REQUIRES: the route is health, metrics, status or explain.
  void serve(const Route& route, std::shared_ptr<HttpExchange> exchange, bool is_authorized);
  /// Answers the requests for /health that cannot wait any longer from the previous survey.
  void advance();
  Instant next_wake() const { return next_wake_; }

 private:
  struct Pages;
  struct Waiting {
    Route::Kind kind;
    bool is_authorized;
    std::shared_ptr<HttpExchange> exchange;
  };
  /// Runs in the thread of `surveys_`.
  std::shared_ptr<const Pages> make_pages(bool with_details) const;
  bool can_answer(const Waiting& waiting) const;
  void begin_survey();
  void end_survey(std::shared_ptr<const Pages> pages);
  void answer(const Waiting& waiting) const;
  void explain(const Route& route, std::shared_ptr<HttpExchange> exchange);

  Clock& clock_;
  const Duration timeout_;
  const bool serves_only_status_;
  const std::function<void(MetricsPage*)> add_own_metrics_;
  const std::shared_ptr<Client> survey_client_, explain_client_;  // Each is one thread's.
  std::shared_ptr<const Pages> pages_;
  std::vector<Waiting> waiting_;
  Instant next_wake_ = Instant::max();
  // These come last, because their threads use the members above.
  ThreadExecutor surveys_{{.read_threads = 1}}, explains_{{.read_threads = 1}};
};

}  // namespace kv::http
