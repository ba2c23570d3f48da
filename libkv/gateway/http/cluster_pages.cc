#include "libkv/gateway/http/cluster_pages.h"

#include <algorithm>

#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/explanation.h"
#include "libkv/command/status/metrics_text.h"
#include "libkv/frontend/missing_keyspace.h"
#include "libkv/gateway/http/console_status.h"
#include "libkv/gateway/http/key_requests.h"

namespace kv::http {

namespace {

constexpr Duration kSurveyAgeMax = 800ms;
/// Probes usually give up after a second, and a survey takes longer until a failure has been
/// noticed.
constexpr Duration kHealthPatience = 700ms, kUnheardTimeout = 200ms;
/// This covers a probe that runs once a minute.
constexpr Duration kPreviousHealthAgeMax = 70s;
constexpr size_t kExplainsWaitingMax = 8;

/// Returns an empty string if no member says it.
std::string role_of_asker(const ClusterSurvey& survey) {
  std::string role;
  for (const MemberSurvey& member : survey.members)
    if (member.status && role.empty())
      role = text_at(*member.status, {"coordinator", "asker_role"});
  return role;
}

HttpResponse uncached(HttpResponse response) {
  response.headers.emplace_back("Cache-Control", "no-store");
  return response;
}

}  // namespace

/// All that one survey gives. It is made beside the loop, as that takes long in a large cluster.
struct ClusterPages::Pages {
  Instant taken{};
  bool has_details = false;  ///< /health needs no sizes, and should not keep the census running.
  Health health;
  std::string metrics;
  HttpResponse status;
};

ClusterPages::ClusterPages(const GatewayProcess& process, bool serves_only_status,
                           std::function<void(MetricsPage*)> add_own_metrics)
    : clock_(process.session.clock()),
      timeout_(process.session.settings().timeout),
      serves_only_status_(serves_only_status),
      add_own_metrics_(std::move(add_own_metrics)),
      survey_client_(process.make_client()),
      explain_client_(process.make_client()) {}

void ClusterPages::attach_to(HttpServer& server) {
  for (ThreadExecutor* executor : {&surveys_, &explains_})
    server.also_wait_for(executor->completion_fd(), [executor] { executor->run_completions(); });
}

std::shared_ptr<const ClusterPages::Pages> ClusterPages::make_pages(bool with_details) const {
  const Result<ClusterSurvey> found = survey_once_noticed(*survey_client_, clock_,
                                                          {.timeout = timeout_,
                                                           .with_histograms = with_details,
                                                           .with_sizes = with_details,
                                                           .with_traffic = with_details,
                                                           .unheard_timeout = kUnheardTimeout});
  auto pages = std::make_shared<Pages>();
  pages->taken = clock_.now();
  pages->has_details = with_details;
  pages->health = found ? health_of(status_of(*found), home_dc(*found))
                        : Health{ExitCode::unavailable, "failing: " + found.error().what};
  const std::string role = found ? role_of_asker(*found) : "";
  const bool is_monitor = role == to_string(ClientRole::monitor);
  // A load balancer must not choose a gateway that is meant for data and refuses it.
  if (found && serves_only_status_ && !is_monitor)
    pages->health = {
        ExitCode::unavailable,
        "failing: this gateway serves no keys, although its client is no monitor: give it that "
        "role, or set token_file or allow_local_users in [http] and restart it"};
  MetricsPage metrics;
  if (!found) {
    metrics.add("kv_cluster_reachable", "", false);
    pages->status = error_response(found.error());
    // The console tells this error from those of a proxy by the header.
    pages->status.headers.emplace_back("Kv-Health", "failing");
  } else if (with_details) {
    add_cluster_metrics(*found, &metrics);
    pages->status = {200,
                     {{"Content-Type", "application/json"}},
                     SharedBytes(json_line(console_status(*found, pages->taken,
                                                          !serves_only_status_ && !is_monitor)))};
  }
  pages->metrics = metrics.text();
  return pages;
}

void ClusterPages::serve(const Route& route, std::shared_ptr<HttpExchange> exchange,
                         bool is_authorized) {
  if (route.kind == Route::Kind::explain) return explain(route, std::move(exchange));
  Waiting waiting{route.kind, is_authorized, std::move(exchange)};
  if (can_answer(waiting)) return answer(waiting);
  waiting_.push_back(std::move(waiting));
  if (route.kind == Route::Kind::health)
    next_wake_ = std::min(next_wake_, clock_.now() + kHealthPatience);
  if (surveys_.queued() == 0) begin_survey();
}

void ClusterPages::advance() {
  if (next_wake_ == Instant::max() || clock_.now() < next_wake_) return;
  next_wake_ = Instant::max();
  if (!pages_ || clock_.now() - pages_->taken > kPreviousHealthAgeMax) return;
  const auto is_health = [](const Waiting& each) { return each.kind == Route::Kind::health; };
  for (const Waiting& waiting : waiting_)
    if (is_health(waiting)) answer(waiting);
  std::erase_if(waiting_, is_health);
}

bool ClusterPages::can_answer(const Waiting& waiting) const {
  return pages_ && clock_.now() - pages_->taken < kSurveyAgeMax &&
         (pages_->has_details || waiting.kind == Route::Kind::health);
}

void ClusterPages::begin_survey() {
  const bool with_details = std::ranges::any_of(
      waiting_, [](const Waiting& each) { return each.kind != Route::Kind::health; });
  const auto pages = std::make_shared<std::shared_ptr<const Pages>>();
  surveys_.run(
      Lane::read, [=, this] { *pages = make_pages(with_details); },
      [this, pages] { end_survey(*pages); });
}

void ClusterPages::end_survey(std::shared_ptr<const Pages> pages) {
  pages_ = std::move(pages);
  next_wake_ = Instant::max();
  for (Waiting& waiting : std::exchange(waiting_, {})) {
    if (pages_->has_details || waiting.kind == Route::Kind::health) {
      answer(waiting);
    } else {
      waiting_.push_back(std::move(waiting));
    }
  }
  if (!waiting_.empty()) begin_survey();
}

void ClusterPages::answer(const Waiting& waiting) const {
  HttpResponse response = pages_->status;
  if (waiting.kind == Route::Kind::health) {
    const std::string& line = pages_->health.line;
    response = text_response(pages_->health.code == ExitCode::unavailable ? 503 : 200,
                             waiting.is_authorized ? line : line.substr(0, line.find(':')));
    response.headers.emplace_back("Age", std::to_string((clock_.now() - pages_->taken) / 1s));
  } else if (waiting.kind == Route::Kind::metrics) {
    MetricsPage own;
    add_own_metrics_(&own);
    response = {
        200, {{"Content-Type", kMetricsContentType}}, SharedBytes(pages_->metrics + own.text())};
  }
  waiting.exchange->respond(uncached(std::move(response)));
}

void ClusterPages::explain(const Route& route, std::shared_ptr<HttpExchange> exchange) {
  if (explains_.queued() >= kExplainsWaitingMax)
    return exchange->respond(error_response({ErrorKind::busy, "too many lookups are waiting"}));
  const auto response = std::make_shared<HttpResponse>();
  const auto ask = [this, route, response] {
    const std::string key = route.key.value_or("");
    Result<Informed> told =
        ask_first(*explain_client_, clock_, "explain",
                  Report::object().set("keyspace", route.keyspace).set("key", key), timeout_);
    if (!told && told.error().kind == ErrorKind::not_found)
      told = fail(missing_keyspace(route.keyspace));
    *response = told ? text_response(200, "") : error_response(told.error());
    if (told)
      response->body =
          SharedBytes(explanation_text(printable(key), with_differences(std::move(told->report))));
  };
  explains_.run(Lane::read, ask, [exchange = std::move(exchange), response] {
    exchange->respond(uncached(*response));
  });
}

}  // namespace kv::http
