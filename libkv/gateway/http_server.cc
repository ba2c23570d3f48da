#include "libkv/gateway/http_server.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdarg>
#include <cstdio>
#include <unordered_map>

#include <fcntl.h>
#include <microhttpd.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "libkv/base/posix_error.h"
#include "libkv/cli/units.h"

namespace kv {

namespace {

/// A request's head must arrive within this time, and its body may not pause for longer.
constexpr Duration kHttpPatience = 5s;
constexpr int64_t kBodyBytesPerSecondMin = 1024;
/// After an early refusal the client may still be sending. Closing at once would reset the
/// connection, and the client would never read why.
constexpr Duration kLinger = 2s;
constexpr size_t kLingeringMax = 32;
/// Of a chunked body that is over the limit, so much more is discarded in order to answer 413.
constexpr size_t kDiscardedBytesMax = 8u << 20;
/// libmicrohttpd reads into one half of this. The other holds its index of the headers, a copy of
/// the cookies, and the response's head. It is cleared for each request, which is a large part of a
/// get's cost.
constexpr size_t kConnectionPoolBytes = 32u << 10;
/// Refusing a body of this size would save little beside the pool.
constexpr size_t kSmallBodyBytes = 4096;

/// Without that room, libmicrohttpd would close the connection after the request was carried out.
bool has_room_for_response(MHD_Connection* handle, const HttpRequest& request) {
  constexpr size_t kEntryBytes = 64, kResponseHeadBytes = 3u << 10,
                   kHalf = kConnectionPoolBytes / 2;
  const std::string* cookies = request.header("cookie");
  size_t bytes = kResponseHeadBytes + (cookies != nullptr ? cookies->size() : 0);
  for (const MHD_ValueKind kind : {MHD_HEADER_KIND, MHD_COOKIE_KIND, MHD_GET_ARGUMENT_KIND})
    bytes += kEntryBytes *
             static_cast<size_t>(MHD_get_connection_values(handle, kind, nullptr, nullptr));
  const MHD_ConnectionInfo* head =
      MHD_get_connection_info(handle, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
  return bytes <= kHalf && (head == nullptr || head->header_size <= kHalf);
}

/// libmicrohttpd 0.9 accepts white space in a header's name. It also appends a folded line to a
/// copy of the name, which then lies behind the value. Either would hide the header.
bool has_malformed_header(MHD_Connection* handle) {
  bool found = false;
  const auto check = [](void* result, MHD_ValueKind, const char* name, const char* value) {
    const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
    if (*name == '\0' || !std::ranges::all_of(std::string_view(name), is_visible) ||
        (*MHD_get_version() == '0' && std::less<>()(value, name)))
      *static_cast<bool*>(result) = true;
    return MHD_YES;
  };
  MHD_get_connection_values(handle, MHD_HEADER_KIND, check, &found);
  return found;
}

/// libmicrohttpd 0.9 takes a line that begins with a colon for the end of the head. It parses in
/// place, so more than two line ends after the last header show that.
bool has_nameless_header(MHD_Connection* handle, const char* method, const char* last) {
  const MHD_ConnectionInfo* head =
      MHD_get_connection_info(handle, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
  if (head == nullptr || *MHD_get_version() != '0') return false;
  const auto note = [](void* result, MHD_ValueKind, const char*, const char* value) {
    *static_cast<const char**>(result) = value;
    return MHD_YES;
  };
  MHD_get_connection_values(handle, MHD_HEADER_KIND, note, static_cast<void*>(&last));
  return method + head->header_size - std::string_view(last).end() > 4;
}

std::string lower_case_of(std::string text) {
  for (char& c : text) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return text;
}

/// libmicrohttpd 0.9 passes the target as a C string, so a raw NUL byte would shorten it to another
/// key. The request line is split in place, and the version directly follows a whole target.
bool is_target_cut_short(uintptr_t target_end, const char* version) {
  const uintptr_t gap = reinterpret_cast<uintptr_t>(version) - target_end;
  return gap > 1 && gap < kConnectionPoolBytes;
}

class MicroServer final : public HttpServer {
 public:
  MicroServer(HttpServerOptions options, std::vector<Listener> listeners, Clock& clock, Log& log)
      : options_(std::move(options)), listeners_(std::move(listeners)), clock_(clock), log_(log) {}
  MicroServer(const MicroServer&) = delete;
  MicroServer& operator=(const MicroServer&) = delete;
  ~MicroServer() override;
  Status open();

  int descriptor() const override { return poller_.get(); }
  void also_wait_for(int descriptor, std::function<void()> ready) override;
  void serve() override;
  bool has_work() const override;
  size_t held_bytes() const override { return held_bytes_; }
  void use_certificate(std::shared_ptr<const TlsCertificate> certificate) override {
    if (certificates_.empty() || certificates_.back() != certificate)
      certificates_.push_back(std::move(certificate));
  }
  void begin_stop() override;
  const HttpCounters& counters() const override { return counters_; }

 private:
  enum class Phase : uint8_t { idle, head, body, handled, responding };
  struct Connection {
    MicroServer* server = nullptr;
    MHD_Connection* handle = nullptr;
    int socket = -1;
    bool is_tcp = false;
    Phase phase = Phase::head;
    Instant deadline{};  ///< Of the phases before `handled`.
    std::shared_ptr<HttpExchange> exchange;
    uintptr_t target_end = 0;  ///< The address of the first NUL byte after the target's start.
    size_t body_bytes = 0;     ///< That have arrived, kept or not.
    size_t declared_bytes = 0, body_bytes_max = 0;
    size_t held_bytes = 0;
    std::shared_ptr<const TlsCertificate> certificate;
    bool is_suspended = false;
    bool is_closing = false;
    bool lingers = false;
    bool lacks_chunks = false;  ///< It speaks HTTP/1.0, as nginx does by default.
    bool resets_on_close = false;
  };

  // libmicrohttpd's callbacks.
  static void on_message(void* self, const char* format, va_list arguments);
  static void on_connection(void* self, MHD_Connection* handle, void** context,
                            MHD_ConnectionNotificationCode code);
  static void* on_target(void* self, const char* target, MHD_Connection* handle);
  static MHD_Result on_request(void* self, MHD_Connection* handle, const char* path,
                               const char* method, const char* version, const char* data,
                               size_t* size, void** context);
  static ssize_t on_stream(void* connection, uint64_t position, char* buffer, size_t capacity);
  static void on_completed(void* self, MHD_Connection* handle, void** context,
                           MHD_RequestTerminationCode code);

  MHD_Result take_head(Connection& connection, const char* method, const char* version);
  MHD_Result take_body(Connection& connection, BytesView bytes);
  void grow_body(Connection& connection);
  void refuse_body(Connection& connection);
  MHD_Result handle(Connection& connection);
  MHD_Result send_response(Connection& connection);
  static HttpResponse too_large(const Connection& connection);
  size_t held_bytes_max() const;
  void accept_all(const Listener& listener);
  bool has_too_many_requests(const HttpRequest& request) const;
  void enter(Connection& connection, Phase phase);
  static bool may_drop(const Connection& connection);
  void free_memory();
  bool make_room();
  static void reset_on_close(Connection& connection, bool resets);
  static void reset_if_unfinished(const Connection& connection);
  void suspend(Connection& connection);
  void resume(Connection& connection);
  void count_memory(Connection& connection);
  void close(Connection& connection);
  void drop(Connection& connection, const char* why);
  void sweep(Instant now);
  void discard_input(int socket);

  const HttpServerOptions options_;
  std::vector<Listener> listeners_;
  Clock& clock_;
  Log& log_;
  Descriptor poller_{::epoll_create1(EPOLL_CLOEXEC)};
  std::map<int, std::function<void()>> awaited_;
  MHD_Daemon* daemon_ = nullptr;
  std::string last_message_;
  // The last one is presented. The others stay until the sessions that use them have been freed.
  std::vector<std::shared_ptr<const TlsCertificate>> certificates_;
  std::unordered_map<MHD_Connection*, Connection> connections_;
  std::map<int, std::pair<Descriptor, Instant>> lingering_;
  size_t closing_ = 0;  // Connections that libmicrohttpd has yet to let go.
  size_t held_bytes_ = 0;
  size_t unanswered_ = 0;
  bool has_resumed_ = false;
  bool is_stopping_ = false;
  Instant next_sweep_{}, next_warning_{};
  HttpCounters counters_;
};

Status MicroServer::open() {
  if (!poller_.valid()) return fail(posix_error("the HTTP server", "epoll_create1", errno));
  const auto pointer = [](const std::string& text) { return const_cast<char*>(text.c_str()); };
  static const std::string kPriorities = kTlsPriorities;
  const bool has_tls = options_.certificate != nullptr;
  std::array<MHD_OptionItem, 4> tls = {
      {{has_tls ? MHD_OPTION_HTTPS_MEM_CERT : MHD_OPTION_END, 0,
        has_tls ? pointer(options_.certificate->chain_pem()) : nullptr},
       {MHD_OPTION_HTTPS_MEM_KEY, 0, has_tls ? pointer(options_.certificate->key_pem()) : nullptr},
       {MHD_OPTION_HTTPS_PRIORITIES, 0, pointer(kPriorities)},
       {MHD_OPTION_END, 0, nullptr}}};
  const unsigned flags = MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME |
                         MHD_USE_ERROR_LOG | (has_tls ? MHD_USE_TLS : 0);
  const auto idle_seconds =
      static_cast<unsigned>(std::min<int64_t>(options_.limits.idle_timeout / 1s, INT32_MAX));
  // clang-format off
  daemon_ = MHD_start_daemon(flags, 0, nullptr, nullptr, &on_request, this,
                             MHD_OPTION_EXTERNAL_LOGGER, &on_message, this,
                             MHD_OPTION_NOTIFY_CONNECTION, &on_connection, this,
                             MHD_OPTION_URI_LOG_CALLBACK, &on_target, this,
                             MHD_OPTION_NOTIFY_COMPLETED, &on_completed, this,
                             MHD_OPTION_CONNECTION_LIMIT, unsigned{INT32_MAX},
                             MHD_OPTION_CONNECTION_TIMEOUT, idle_seconds,
                             MHD_OPTION_CONNECTION_MEMORY_LIMIT, kConnectionPoolBytes,
                             MHD_OPTION_ARRAY, tls.data(), MHD_OPTION_END);
  // clang-format on
  if (daemon_ == nullptr) return fail(ErrorKind::io, "the HTTP server: " + last_message_);
  also_wait_for(MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd, [] {});
  for (const Listener& listener : listeners_)
    also_wait_for(listener.socket.get(), [this, &listener] { accept_all(listener); });
  return {};
}

MicroServer::~MicroServer() {
  if (daemon_ == nullptr) return;
  // libmicrohttpd aborts if it is stopped while a connection is suspended.
  for (auto& [handle, connection] : connections_) close(connection);
  MHD_run(daemon_);
  MHD_stop_daemon(daemon_);
}

void MicroServer::also_wait_for(int descriptor, std::function<void()> ready) {
  epoll_event event{EPOLLIN, {.fd = descriptor}};
  ::epoll_ctl(poller_.get(), EPOLL_CTL_ADD, descriptor, &event);
  awaited_[descriptor] = std::move(ready);
}

bool MicroServer::has_work() const {
  MHD_UNSIGNED_LONG_LONG milliseconds = 0;
  return has_resumed_ || (MHD_get_timeout(daemon_, &milliseconds) == MHD_YES && milliseconds == 0);
}

void MicroServer::serve() {
  std::array<epoll_event, 16> events{};
  const int count = ::epoll_wait(poller_.get(), events.data(), events.size(), 0);
  for (const epoll_event& event : std::span(events).first(static_cast<size_t>(std::max(count, 0))))
    if (const auto found = awaited_.find(event.data.fd); found != awaited_.end()) {
      const std::function<void()> ready = found->second;  // It may remove itself.
      ready();
    }
  if (const Instant now = clock_.now(); now >= next_sweep_) sweep(now);
  // A response takes libmicrohttpd several runs. The bound leaves time for the caller's work.
  for (int run = 0; run == 0 || (run < 3 && has_work()); ++run) {
    has_resumed_ = false;
    MHD_run(daemon_);
    free_memory();
  }
}

bool MicroServer::may_drop(const Connection& connection) {
  if (connection.held_bytes <= kSmallBodyBytes) return false;
  const HttpExchange& exchange = *connection.exchange;
  // The outcome of a write must not be lost. A bulk load streams its outcome.
  const bool is_under_way =
      connection.phase == Phase::handled || exchange.stream() != HttpExchange::Stream::none;
  if (is_under_way && !exchange.request.reads() && !exchange.only_reads) return false;
  // A complete response that its client takes at once frees the memory by itself.
  const bool is_complete = connection.phase != Phase::body && exchange.response() &&
                           exchange.stream() != HttpExchange::Stream::open;
  return !is_complete || exchange.is_blocked();
}

void MicroServer::free_memory() {
  if (held_bytes_ <= held_bytes_max()) return;
  std::vector<Connection*> candidates;
  for (auto& [handle, connection] : connections_)
    if (may_drop(connection)) candidates.push_back(&connection);
  std::ranges::sort(candidates, std::greater(), &Connection::held_bytes);
  for (Connection* largest : candidates) {
    if (held_bytes_ <= held_bytes_max()) return;
    if (largest->phase == Phase::body && !largest->exchange->response()) {
      refuse_body(*largest);
    } else {
      drop(*largest, "all connections together are over http.memory, and it holds the most");
    }
  }
}

void MicroServer::begin_stop() {
  is_stopping_ = true;
  for (const Listener& listener : listeners_) {
    ::epoll_ctl(poller_.get(), EPOLL_CTL_DEL, listener.socket.get(), nullptr);
    awaited_.erase(listener.socket.get());
  }
  listeners_.clear();
  for (auto& [handle, connection] : connections_)
    if (!connection.exchange) close(connection);
}

void MicroServer::accept_all(const Listener& listener) {
  constexpr int kAcceptedAtOnce = 64;

  for (int i = 0; i < kAcceptedAtOnce; ++i) {
    Descriptor socket = accept_from(listener);
    if (!socket.valid()) return;
    if (!make_room()) {
      constexpr BytesView kRefusal =
          "HTTP/1.1 503 Service Unavailable\r\nRetry-After: 1\r\nConnection: close\r\n"
          "Kv-Error: overloaded\r\nContent-Length: 21\r\n\r\ntoo many connections\n";
      if (!options_.certificate)
        ::send(socket.get(), kRefusal.data(), kRefusal.size(), MSG_NOSIGNAL);
      ++counters_.rejected;
      continue;
    }
    sockaddr_storage address{};
    socklen_t length = sizeof address;
    ::getpeername(socket.get(), reinterpret_cast<sockaddr*>(&address), &length);
    MHD_add_connection(daemon_, socket.release(), reinterpret_cast<sockaddr*>(&address), length);
  }
}

/// Each request keeps its connection's pool until it is answered, even if its client has gone.
bool MicroServer::has_too_many_requests(const HttpRequest& request) const {
  const size_t most = 128 + options_.limits.memory_bytes_max / 4 / kConnectionPoolBytes;
  constexpr size_t kReservedForProbes = 64;
  const bool is_probe =
      request.target.starts_with("/health") || request.target.starts_with("/metrics");
  return unanswered_ > most + (is_probe ? kReservedForProbes : 0);
}

void MicroServer::enter(Connection& connection, Phase phase) {
  const auto count = [](Phase each) -> size_t {
    return each == Phase::body || each == Phase::handled ? 1 : 0;
  };
  unanswered_ += count(phase) - count(std::exchange(connection.phase, phase));
}

/// At the limit, a connection that has no request in progress gives way to the new one.
bool MicroServer::make_room() {
  if (connections_.size() - closing_ < options_.limits.connections_max) return true;
  Connection* oldest = nullptr;
  for (auto& [handle, connection] : connections_)
    if (connection.phase <= Phase::head && !connection.is_closing &&
        (oldest == nullptr || connection.deadline < oldest->deadline))
      oldest = &connection;
  if (oldest != nullptr) drop(*oldest, "http.connections_max is reached, and it has no request");
  return oldest != nullptr;
}

void MicroServer::on_message(void* self, const char* format, va_list arguments) {
  std::array<char, 256> text{};
  // NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): libmicrohttpd has begun the list.
  static_cast<void>(std::vsnprintf(text.data(), text.size(), format, arguments));
  std::string& message = static_cast<MicroServer*>(self)->last_message_;
  message = text.data();
  message.erase(message.find_last_not_of(".\n") + 1);
  static_cast<MicroServer*>(self)->log_.debug("http", {{"what", message}});
}

void MicroServer::on_connection(void* self, MHD_Connection* handle, void** /*context*/,
                                MHD_ConnectionNotificationCode code) {
  MicroServer& server = *static_cast<MicroServer*>(self);
  Connection& connection = server.connections_[handle];
  if (code == MHD_CONNECTION_NOTIFY_STARTED) {
    connection.server = &server;
    connection.handle = handle;
    connection.socket =
        MHD_get_connection_info(handle, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    int domain = 0;
    socklen_t length = sizeof domain;
    ::getsockopt(connection.socket, SOL_SOCKET, SO_DOMAIN, &domain, &length);
    connection.is_tcp = domain != AF_UNIX;
    if (!server.certificates_.empty()) {
      connection.certificate = server.certificates_.back();
      connection.certificate->present_in(
          MHD_get_connection_info(handle, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session);
    }
    connection.deadline = server.clock_.now() + kHttpPatience;
  } else {
    if (connection.lingers && server.lingering_.size() < kLingeringMax)
      if (const int copy = ::fcntl(connection.socket, F_DUPFD_CLOEXEC, 0); copy >= 0) {
        server.lingering_[copy] = {Descriptor(copy), server.clock_.now() + kLinger};
        server.also_wait_for(copy, [&server, copy] { server.discard_input(copy); });
      }
    if (connection.exchange) connection.exchange->close();
    server.enter(connection, Phase::idle);
    server.held_bytes_ -= connection.held_bytes;
    server.closing_ -= connection.is_closing ? 1 : 0;
    server.connections_.erase(handle);
  }
  server.counters_.connections = server.connections_.size();
}

void MicroServer::discard_input(int socket) {
  std::array<char, 64u << 10> buffer;  // NOLINT(*-member-init): nothing reads it.
  const ssize_t count = ::recv(socket, buffer.data(), buffer.size(), MSG_DONTWAIT);
  if ((count > 0 || (count < 0 && errno == EAGAIN)) && clock_.now() < lingering_.at(socket).second)
    return;
  ::epoll_ctl(poller_.get(), EPOLL_CTL_DEL, socket, nullptr);
  awaited_.erase(socket);
  lingering_.erase(socket);
}

/// Only here is the target not yet decoded, and so not cut off at a %00.
void* MicroServer::on_target(void* self, const char* target, MHD_Connection* handle) {
  MicroServer& server = *static_cast<MicroServer*>(self);
  Connection& connection = server.connections_.at(handle);
  if (connection.phase == Phase::idle) connection.deadline = server.clock_.now() + kHttpPatience;
  server.enter(connection, Phase::head);
  connection.exchange = std::make_shared<HttpExchange>();
  connection.exchange->request.target = target != nullptr ? target : "";
  connection.target_end =
      reinterpret_cast<uintptr_t>(target) + connection.exchange->request.target.size();
  connection.exchange->request.is_tcp = connection.is_tcp;
  connection.body_bytes = 0;
  return &connection;
}

MHD_Result MicroServer::on_request(void* self, MHD_Connection* /*handle*/, const char* /*path*/,
                                   const char* method, const char* version, const char* data,
                                   size_t* size, void** context) {
  MicroServer& server = *static_cast<MicroServer*>(self);
  Connection& connection = *static_cast<Connection*>(*context);
  if (connection.is_closing) return MHD_NO;
  if (connection.phase == Phase::head) return server.take_head(connection, method, version);
  if (*size != 0) return server.take_body(connection, {data, std::exchange(*size, 0)});
  return server.handle(connection);
}

MHD_Result MicroServer::take_head(Connection& connection, const char* method, const char* version) {
  HttpExchange& exchange = *connection.exchange;
  exchange.request.method = method;
  connection.body_bytes_max =
      exchange.request.method == "POST" ? options_.post_bytes_max : options_.body_bytes_max;
  connection.lacks_chunks = std::string_view(version) == "HTTP/1.0";
  const auto add = [](void* request, MHD_ValueKind, const char* name, const char* value) {
    std::string& all = static_cast<HttpRequest*>(request)->headers[lower_case_of(name)];
    all.append(all.empty() ? "" : ", ").append(value != nullptr ? value : "");
    all.erase(all.find_last_not_of(" \t") + 1);
    return MHD_YES;
  };
  MHD_get_connection_values(connection.handle, MHD_HEADER_KIND, add, &exchange.request);
  enter(connection, Phase::body);
  connection.deadline = clock_.now() + kHttpPatience;

  const std::string* declared = exchange.request.header("content-length");
  const std::string* coding = exchange.request.header("transfer-encoding");
  const Result<uint64_t> length = declared != nullptr ? parse_number(*declared) : 0;
  std::optional<HttpResponse> refusal = options_.admit ? options_.admit(exchange) : std::nullopt;
  const bool is_malformed = has_malformed_header(connection.handle) ||
                            has_nameless_header(connection.handle, method, version);
  if (is_malformed)
    refusal = text_response(
        400, "a header is malformed: write it on one line, with no space before the colon");
  if (!refusal && !has_room_for_response(connection.handle, exchange.request)) {
    refusal = text_response(431, "the headers or cookies are too large");
    // There may be no room even for this response.
    constexpr BytesView kRefusal =
        "HTTP/1.1 431 Request Header Fields Too Large\r\nConnection: close\r\n"
        "Kv-Error: too_large\r\nContent-Length: 0\r\n\r\n";
    if (!options_.certificate) {
      ::send(connection.socket, kRefusal.data(), kRefusal.size(), MSG_NOSIGNAL);
      ++counters_.responses[refusal->status];
      connection.lingers = true;
      return MHD_NO;
    }
  }
  // A proxy in front might see the body end elsewhere, and take its rest for another request.
  const bool is_ambiguous =
      !length ||
      (coding != nullptr && (declared != nullptr || lower_case_of(*coding) != "chunked"));
  if (!refusal && is_ambiguous)
    refusal =
        text_response(400, "a body needs either one Content-Length or Transfer-Encoding: chunked");
  if (!refusal && is_target_cut_short(connection.target_end, version))
    refusal = text_response(400, "the URL contains a raw NUL byte; write %00 for it");
  if (!refusal && *length > connection.body_bytes_max) refusal = too_large(connection);
  if (!refusal && has_too_many_requests(exchange.request))
    refusal = busy_response("more requests are waiting than http.memory allows; retry");
  connection.declared_bytes = length.value_or(0);
  if (!refusal) return MHD_YES;
  exchange.respond(std::move(*refusal));
  // A response at this point closes the connection. Without a body, the next call sends it.
  connection.lingers = is_malformed || is_ambiguous || coding != nullptr || *length != 0;
  return connection.lingers ? send_response(connection) : MHD_YES;
}

size_t MicroServer::held_bytes_max() const {
  const size_t all = options_.limits.memory_bytes_max;
  return all - std::min(options_.handler_bytes ? options_.handler_bytes() : 0, all / 4 * 3);
}

HttpResponse MicroServer::too_large(const Connection& connection) {
  if (connection.exchange->request.method == "POST")
    return text_response(413, "the body is over the limit of " +
                                  format_size(connection.body_bytes_max) +
                                  ", a quarter of http.memory; send it in parts");
  return text_response(413, "the value is over the limit of " +
                                format_size(connection.body_bytes_max) +
                                " (value_bytes_max in the gateway's kv.toml)");
}

MHD_Result MicroServer::take_body(Connection& connection, BytesView bytes) {
  std::string& body = connection.exchange->request.body;
  connection.body_bytes += bytes.size();
  const auto is_kept = [&connection] {
    // No handler looks at the body of other methods. It would stay until the cluster replies.
    const std::string& method = connection.exchange->request.method;
    return connection.body_bytes <= connection.body_bytes_max && !connection.exchange->response() &&
           (method == "PUT" || method == "POST");
  };
  if (is_kept() && connection.body_bytes > body.capacity()) grow_body(connection);
  if (is_kept()) {
    body.append(bytes);
  } else {
    std::string().swap(body);
  }
  const Duration earned =
      Duration(1s) * static_cast<int64_t>(bytes.size()) / kBodyBytesPerSecondMin;
  connection.deadline = std::min(connection.deadline + earned, clock_.now() + kHttpPatience);
  count_memory(connection);
  return connection.body_bytes > connection.body_bytes_max + kDiscardedBytesMax ? MHD_NO : MHD_YES;
}

/// A body gets all its memory at once, because many that grow step by step fragment the heap.
void MicroServer::grow_body(Connection& connection) {
  HttpRequest& request = connection.exchange->request;
  const size_t bytes = connection.declared_bytes > 0
                           ? connection.declared_bytes
                           : std::min(16 * connection.body_bytes, connection.body_bytes_max);
  // A bulk load holds its body for long, and must leave room for other requests. Those may pass the
  // limit once, and serve() then makes room at the expense of the largest.
  const size_t others = held_bytes_ - connection.held_bytes;
  const bool fits =
      request.method == "POST"
          ? others + bytes <= std::min(held_bytes_max(), options_.limits.memory_bytes_max / 2)
          : others <= held_bytes_max() || bytes <= kSmallBodyBytes;
  fits ? request.body.reserve(bytes) : refuse_body(connection);
}

/// The rest of the body is discarded, and the response follows it.
void MicroServer::refuse_body(Connection& connection) {
  connection.exchange->respond(busy_response("other requests use too much of http.memory; retry"));
  std::string().swap(connection.exchange->request.body);
  count_memory(connection);
}

MHD_Result MicroServer::handle(Connection& connection) {
  HttpExchange& exchange = *connection.exchange;
  const bool is_first_call = connection.phase == Phase::body;
  enter(connection, Phase::handled);
  if (is_first_call && !exchange.response()) {
    if (connection.body_bytes > connection.body_bytes_max) {
      exchange.respond(too_large(connection));
    } else {
      options_.handle(connection.exchange);
    }
  }
  exchange.on_output = [this, &connection] {
    connection.exchange->response() ? resume(connection) : count_memory(connection);
  };
  exchange.check_blocked = [&connection] {
    pollfd writable{connection.socket, POLLOUT, 0};
    return ::poll(&writable, 1, 0) == 0;
  };
  exchange.on_drop = [this, &connection](const char* why) { drop(connection, why); };
  if (exchange.response()) return send_response(connection);
  // If it were suspended now, libmicrohttpd would read once more when it is resumed, and drop the
  // response of a client that has closed its sending side. It calls again in its next run.
  if (!is_first_call) suspend(connection);
  return MHD_YES;
}

MHD_Result MicroServer::send_response(Connection& connection) {
  const HttpExchange& exchange = *connection.exchange;
  const std::optional<uint64_t> length = exchange.stream_length();
  const bool lacks_length = exchange.stream() != HttpExchange::Stream::none && !length;
  // libmicrohttpd allocates this for each stream, but builds chunks in the connection's pool.
  const size_t block_bytes = connection.lacks_chunks || length ? 32U << 10 : 1U << 10;
  if (!exchange.response()) return MHD_NO;
  const HttpResponse& response = *exchange.response();
  enter(connection, Phase::responding);
  count_memory(connection);
  // The exchange keeps the body until the request is completed.
  MHD_Response* out =
      exchange.stream() == HttpExchange::Stream::none
          ? MHD_create_response_from_buffer(response.body.size(),
                                            const_cast<char*>(response.body.view().data()),
                                            MHD_RESPMEM_PERSISTENT)
          : MHD_create_response_from_callback(length.value_or(MHD_SIZE_UNKNOWN), block_bytes,
                                              &on_stream, &connection, nullptr);
  if (out == nullptr) return MHD_NO;
  // Version 0.9.75 would send the last chunk even in answer to HEAD. This flag forbids chunks.
  if (lacks_length && exchange.request.method == "HEAD")
    MHD_set_response_options(out, MHD_RF_HTTP_VERSION_1_0_ONLY, MHD_RO_END);
  for (const HttpHeaders* headers : {&response.headers, &exchange.common_headers})
    for (const auto& [name, value] : *headers) MHD_add_response_header(out, name, value.c_str());
  if (lacks_length && exchange.request.method != "HEAD") reset_on_close(connection, true);
  if (is_stopping_) MHD_add_response_header(out, "Connection", "close");
  ++counters_.responses[response.status];
  const MHD_Result queued = MHD_queue_response(connection.handle, response.status, out);
  MHD_destroy_response(out);
  return queued;
}

ssize_t MicroServer::on_stream(void* connection, uint64_t /*position*/, char* buffer,
                               size_t capacity) {
  Connection& own = *static_cast<Connection*>(connection);
  if (own.is_closing || !own.exchange) return MHD_CONTENT_READER_END_WITH_ERROR;
  const size_t count = own.exchange->take(buffer, capacity);
  own.server->count_memory(own);
  if (count > 0) return static_cast<ssize_t>(count);
  const HttpExchange::Stream stream = own.exchange->stream();
  if (stream == HttpExchange::Stream::finished) reset_on_close(own, false);
  if (stream == HttpExchange::Stream::broken) reset_if_unfinished(own);
  if (stream == HttpExchange::Stream::finished) return MHD_CONTENT_READER_END_OF_STREAM;
  if (stream == HttpExchange::Stream::broken) return MHD_CONTENT_READER_END_WITH_ERROR;
  own.server->suspend(own);
  return 0;
}

void MicroServer::on_completed(void* self, MHD_Connection* handle, void** /*context*/,
                               MHD_RequestTerminationCode /*code*/) {
  MicroServer& server = *static_cast<MicroServer*>(self);
  Connection& connection = server.connections_.at(handle);
  reset_if_unfinished(connection);
  if (connection.exchange) std::exchange(connection.exchange, nullptr)->close();
  server.enter(connection, Phase::idle);
  connection.deadline = server.clock_.now() + server.options_.limits.idle_timeout;
  server.count_memory(connection);
  if (server.is_stopping_) server.close(connection);
}

/// Without chunks, only a reset tells the client that a stream is incomplete. The kernel also sends
/// it if this process is killed.
void MicroServer::reset_on_close(Connection& connection, bool resets) {
  if (!connection.lacks_chunks || !connection.is_tcp) return;
  connection.resets_on_close = resets;
  const linger option{resets ? 1 : 0, 0};
  ::setsockopt(connection.socket, SOL_SOCKET, SO_LINGER, &option, sizeof option);
}

/// Must precede shutdown(), which would end the stream in the ordinary way.
void MicroServer::reset_if_unfinished(const Connection& connection) {
  const sockaddr none{AF_UNSPEC, {}};
  if (connection.resets_on_close)
    static_cast<void>(::connect(connection.socket, &none, sizeof none));
}

void MicroServer::suspend(Connection& connection) {
  count_memory(connection);
  connection.is_suspended = true;
  MHD_suspend_connection(connection.handle);
}

void MicroServer::resume(Connection& connection) {
  count_memory(connection);
  if (!std::exchange(connection.is_suspended, false)) return;
  has_resumed_ = true;
  MHD_resume_connection(connection.handle);
}

void MicroServer::count_memory(Connection& connection) {
  const size_t held =
      connection.exchange && !connection.is_closing ? connection.exchange->held_bytes() : 0;
  held_bytes_ += held - std::exchange(connection.held_bytes, held);
}

/// libmicrohttpd has no call for this. It notices the socket's end in its next run.
void MicroServer::close(Connection& connection) {
  if (std::exchange(connection.is_closing, true)) return;
  ++closing_;
  if (connection.phase == Phase::body) std::string().swap(connection.exchange->request.body);
  if (connection.exchange) connection.exchange->close();
  reset_if_unfinished(connection);
  ::shutdown(connection.socket, SHUT_RDWR);
  resume(connection);
}

void MicroServer::drop(Connection& connection, const char* why) {
  ++counters_.dropped;
  if (const Instant now = clock_.now(); now >= next_warning_) {
    next_warning_ = now + 1s;
    log_.warning("connection_dropped", {{"why", why}, {"so_far", counters_.dropped}});
  }
  close(connection);
}

void MicroServer::sweep(Instant now) {
  next_sweep_ = now + 500ms;
  std::erase_if(certificates_,
                [newest = certificates_.empty() ? nullptr : certificates_.back()](
                    const auto& each) { return each != newest && each.use_count() == 1; });
  for (auto& [handle, connection] : connections_) {
    if (connection.is_closing) continue;
    if (connection.phase <= Phase::body && now >= connection.deadline) {
      // Browsers open connections that they never use.
      connection.exchange ? drop(connection, "its request has stalled") : close(connection);
    } else if (connection.phase == Phase::responding && connection.is_suspended &&
               connection.exchange->is_endless) {
      // libmicrohttpd does not watch a suspended connection, and a watch may be quiet for ever.
      pollfd hang_up{connection.socket, POLLRDHUP, 0};
      if (::poll(&hang_up, 1, 0) > 0) close(connection);
    }
  }
  for (auto next = lingering_.begin(); next != lingering_.end();) discard_input((next++)->first);
}

}  // namespace

Result<std::unique_ptr<HttpServer>> HttpServer::start(HttpServerOptions options,
                                                      std::vector<Listener> listeners, Clock& clock,
                                                      Log& log) {
  auto server = std::make_unique<MicroServer>(std::move(options), std::move(listeners), clock, log);
  KV_TRY(server->open());
  return server;
}

}  // namespace kv
