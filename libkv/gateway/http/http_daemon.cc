#include "libkv/gateway/http/http_daemon.h"

#include <sys/signalfd.h>

#include "libkv/base/process_memory.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/report_path.h"
#include "libkv/gateway/client_link.h"
#include "libkv/gateway/credentials.h"
#include "libkv/gateway/http/additions.h"
#include "libkv/gateway/http/admission.h"
#include "libkv/gateway/http/cluster_pages.h"
#include "libkv/gateway/http/console_files.h"
#include "libkv/gateway/http/key_requests.h"
#include "libkv/gateway/http/streams.h"
#include "libkv/gateway/http/transaction_requests.h"
#include "libkv/gateway/refreshed.h"
#include "libkv/ring/cluster_map.h"

namespace kv::http {

namespace {

using std::chrono::microseconds;

/// A gateway that all local users can use may start if its role is monitor, or while no coordinator
/// says what it is. It then serves no data, whatever that role turns out to be, or becomes later.
Result<std::optional<std::string>> why_only_status(const GatewayProcess& process) {
  const Status is_closed = check_gateway_is_closed(process.settings, "http", "token_file");
  if (is_closed) return std::nullopt;
  const Result<Informed> told =
      ask_first(*process.make_client(), process.session.clock(), "coordinator", Report(),
                std::min<Duration>(process.session.settings().timeout, 5s));
  if (told && text_at(told->report, {"asker_role"}) == to_string(ClientRole::monitor))
    return "this gateway was started with the role monitor, and serves no keys or values";
  if (told) return fail(is_closed.error());
  if (process.only_checks)
    return fail(ErrorKind::invalid,
                "without a token, this client needs the role monitor, which cannot be checked: " +
                    told.error().what);
  process.log.warning("serves_only_status",
                      {{"why", is_closed.error().what}, {"role_unknown", told.error().what}});
  return "this gateway serves no keys or values: " + is_closed.error().what;
}

Result<HttpSettings> http_settings(const GatewayProcess& process) {
  HttpSettings settings;
  KV_ASSIGN(settings.gateway, gateway_settings(process.settings, "http", "token_file"));
  settings.gateway.connections_max =
      std::min(settings.gateway.connections_max, process.connections_possible);
  settings.timeout = process.session.settings().timeout;
  settings.origins = process.settings.names("http.origins");
  for (const std::string& origin : settings.origins)
    if (!is_origin(origin))
      return fail(ErrorKind::invalid,
                  "http.origins: " + origin +
                      " is not an origin such as https://shop.example:8443, in lower case and "
                      "without a path");
  KV_ASSIGN(settings.why_only_status, why_only_status(process));
  return settings;
}

HttpResponse file_response(const ConsoleFile& file) {
  return {200,
          {{"Content-Type", file.type},
           {"Cache-Control", "no-cache"},
           {"Content-Security-Policy",
            "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"}},
          SharedBytes(nullptr, file.content)};
}

class HttpDaemon {
 public:
  HttpDaemon(GatewayProcess& process, HttpSettings settings)
      : process_(process),
        settings_(std::move(settings)),
        link_(process.session, settings_.gateway.memory_bytes_max),
        credentials_(process.settings, "http", process.log),
        additions_(link_, scheduler_, settings_.timeout),
        streams_(link_, scheduler_, settings_.timeout, process.session.settings().value_bytes_max,
                 system_entropy()),
        pages_(process, settings_.why_only_status.has_value(),
               [this](MetricsPage* page) { add_metrics(page); }) {}

  Status start();
  void run();

 private:
  void handle(const std::shared_ptr<HttpExchange>& exchange);
  void write_key(Route route, const std::shared_ptr<HttpExchange>& exchange);
  void add_metrics(MetricsPage* page) const;
  void reload();
  void begin_stop();
  bool may_exit();
  void trim_heap(Instant now);

  GatewayProcess& process_;
  HttpSettings settings_;
  ClientLink link_;
  Credentials credentials_;
  Scheduler scheduler_;
  Additions additions_;
  Streams streams_;
  ClusterPages pages_;
  std::unique_ptr<HttpServer> server_;
  std::optional<Instant> stop_at_;
  Instant next_trim_{};
  uint64_t trimmed_to_ = 0;  ///< The resident bytes after the last trim.
};

Status HttpDaemon::start() {
  KV_TRY(credentials_.load_certificate(process_.session.clock().wall()));
  HttpServerOptions options{
      .limits = settings_.gateway,
      .body_bytes_max = process_.session.settings().value_bytes_max,
      .post_bytes_max = settings_.gateway.memory_bytes_max / 4,
      .certificate = credentials_.certificate(),
      .handler_bytes = [this] { return link_.held_bytes() + streams_.held_bytes(); },
      .admit =
          [this](HttpExchange& each) {
            return admit(settings_, each.request, &each.common_headers);
          },
      .handle = [this](const std::shared_ptr<HttpExchange>& each) { handle(each); }};
  const bool may_reach_out = !settings_.gateway.secret.empty() && options.certificate;
  const std::string objection =
      may_reach_out ? ""
                    : "reaches beyond this host: that needs token_file, "
                      "certificate_file and private_key_file in [http]; see kv-http(8)";
  if (process_.only_checks) return check_listening(settings_.gateway.listen, objection);
  KV_ASSIGN(std::vector<Listener> listeners, listen_at(settings_.gateway.listen, objection));
  KV_ASSIGN(server_, HttpServer::start(std::move(options), std::move(listeners),
                                       process_.session.clock(), process_.log));
  pages_.attach_to(*server_);
  server_->also_wait_for(process_.stop_signals, [this] { begin_stop(); });
  server_->also_wait_for(process_.reload_signal, [this] { reload(); });
  return process_.announce(settings_.gateway.listen);
}

void HttpDaemon::run() {
  // Only watches need the cluster's time: no member reports that a key has expired.
  const auto ask_time = [client = process_.make_client(),
                         &clock = process_.session.clock()](microseconds before) {
    const WallTime asked = clock.wall();
    const Result<Informed> told = ask_first(*client, clock, "cluster", Report(), 1s);
    return told ? clock_offset_of(told->report, asked, clock.wall()) : before;
  };
  Refreshed<microseconds> clock_offset({}, ask_time, 10s, 1s);
  clock_offset.hurry();
  while (!may_exit()) {
    const Instant now = link_.now();
    const Instant wake =
        std::clamp(std::min({scheduler_.next_wake(), streams_.next_wake(), pages_.next_wake()}),
                   now, now + 250ms);
    process_.session.client().turn(server_->has_work() ? Duration::zero() : wake - now,
                                   server_->descriptor());
    if (streams_.size() > 0) link_.set_clock_offset(*clock_offset.get());
    link_.hand_on_replies();
    streams_.set_other_bytes(link_.held_bytes() + server_->held_bytes());
    scheduler_.run(link_.now());
    pages_.advance();
    credentials_.warn_if_invalid(process_.session.clock().wall());
    server_->serve();
    streams_.drop_slow_readers(link_.now());
    trim_heap(now);
  }
}

/// The holes that freed bodies leave stay resident, and the heap grows for each body that fits
/// none.
void HttpDaemon::trim_heap(Instant now) {
  if (now < next_trim_) return;
  next_trim_ = now + 20ms;
  const uint64_t memory = settings_.gateway.memory_bytes_max;
  if (resident_bytes() <= std::max(memory, trimmed_to_) + memory / 8) return;
  trim_memory();
  trimmed_to_ = resident_bytes();
}

bool HttpDaemon::may_exit() {
  if (!stop_at_) return false;
  // An addition has one timeout for its get, and one for its put.
  const Instant end = additions_.is_idle() ? *stop_at_ : *stop_at_ + settings_.timeout;
  return server_->counters().connections == 0 || link_.now() >= end;
}

void HttpDaemon::reload() {
  signalfd_siginfo taken{};
  if (::read(process_.reload_signal, &taken, sizeof taken) < 0) return;
  const std::string old_token = settings_.gateway.secret;
  credentials_.reload(process_.session.clock().wall(), &settings_.gateway.secret);
  if (credentials_.certificate()) server_->use_certificate(credentials_.certificate());
  if (settings_.gateway.secret != old_token) streams_.on_token_changed();
}

void HttpDaemon::begin_stop() {
  signalfd_siginfo taken{};
  if (::read(process_.stop_signals, &taken, sizeof taken) < 0 || stop_at_) return;
  process_.log.info("stopping", {{"connections", server_->counters().connections}});
  stop_at_ = link_.now() + settings_.timeout + 1s;
  server_->begin_stop();
  streams_.begin_stop();
}

void HttpDaemon::handle(const std::shared_ptr<HttpExchange>& exchange) {
  std::expected<Route, HttpResponse> route = route_of(exchange->request);
  if (!route) return exchange->respond(std::move(route.error()));
  if (settings_.why_only_status && route->is_about_keys())
    return exchange->respond(text_response(403, *settings_.why_only_status));
  scheduler_.set_now(link_.now());
  switch (route->kind) {
    case Route::Kind::put:
    case Route::Kind::remove:
    case Route::Kind::renew:
      return write_key(std::move(*route), exchange);
    case Route::Kind::add:
      return additions_.begin(std::move(*route), exchange);
    case Route::Kind::transaction:
      return begin_transaction(*route, exchange, link_, streams_);
    case Route::Kind::get:
    case Route::Kind::load:
    case Route::Kind::batch_get:
    case Route::Kind::batch_delete:
    case Route::Kind::scan:
    case Route::Kind::watch:
      return streams_.begin(std::move(*route), exchange);
    case Route::Kind::file:
      return exchange->respond(file_response(*console_file(route->file)));
    default:
      return pages_.serve(*route, exchange, is_authorized(settings_, exchange->request));
  }
}

void HttpDaemon::write_key(Route route, const std::shared_ptr<HttpExchange>& exchange) {
  Result<msg::ClientPut> put = put_for(route, exchange->request);
  if (!put) return exchange->respond(error_response(put.error()));
  const SharedBytes value = put->value;
  if (!link_.has_room_for(value.size() + streams_.held_bytes()))
    return exchange->respond(
        busy_response("the values that are being written are over http.memory; retry"));
  link_.send(
      std::move(*put), [this, exchange, value, route = std::move(route)](const ClientReply& reply) {
        const auto& done = std::get<msg::PutDone>(reply);
        if (done.answer == Answer::conflict && is_conditional(exchange->request))
          return streams_.show_conflict(route.keyspace, route.key.value_or(""), false, exchange);
        exchange->respond(route.kind == Route::Kind::renew
                              ? response_to_renewal(route, exchange->request, done)
                              : response_to_put(route, value, done));
      });
}

void HttpDaemon::add_metrics(MetricsPage* page) const {
  const HttpCounters& counters = server_->counters();
  for (const auto& [status, count] : counters.responses)
    page->add("kv_http_responses_total", metric_label("code", std::to_string(status)), count);
  page->add("kv_http_connections", "", counters.connections);
  page->add("kv_http_connections_rejected_total", "", counters.rejected);
  page->add("kv_http_connections_dropped_total", "", counters.dropped);
  page->add("kv_http_streams", "", streams_.size());
  page->add("kv_http_resident_bytes", "", resident_bytes());
  page->add("kv_http_log_lines_dropped_total", "", process_.log.health().dropped_lines);
  if (const auto& certificate = credentials_.certificate())
    page->add("kv_http_certificate_expiry_timestamp_seconds", "",
              static_cast<uint64_t>(certificate->expiry().time_since_epoch() / 1s));
}

}  // namespace

Status serve_http(GatewayProcess& process) {
  KV_ASSIGN(HttpSettings settings, http_settings(process));
  HttpDaemon daemon(process, std::move(settings));
  KV_TRY(daemon.start());
  if (!process.only_checks) daemon.run();
  return {};
}

}  // namespace kv::http
