// An HTTP server on libmicrohttpd, for a loop that has other work, too. It accepts connections,
// reads whole requests, and closes the connections that stall or pass a limit. One thread; nothing
// blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/environment.h"
#include "libkv/base/log.h"
#include "libkv/gateway/gateway_settings.h"
#include "libkv/gateway/http_exchange.h"
#include "libkv/gateway/listeners.h"
#include "libkv/gateway/tls_certificate.h"

namespace kv {

struct HttpServerOptions {
  GatewaySettings limits;
  size_t body_bytes_max = 0;
  size_t post_bytes_max = 0;  ///< Replaces `body_bytes_max` for the method POST.
  std::shared_ptr<const TlsCertificate> certificate = {};  ///< Null without TLS.
  /// Returns the memory that the handler holds, which counts towards the limit. May be empty.
  std::function<size_t()> handler_bytes = {};
  /// Sees each request before its body is read. A response refuses the request. May be empty.
  std::function<std::optional<HttpResponse>(HttpExchange&)> admit = {};
  /// Gets each whole request, and responds now or later.
  std::function<void(const std::shared_ptr<HttpExchange>&)> handle;
};

struct HttpCounters {
  uint64_t connections = 0;  ///< That are open now.
  uint64_t rejected = 0, dropped = 0;
  std::map<unsigned, uint64_t> responses;  ///< By status.
};

class HttpServer {
 public:
  /// `clock` and `log` must outlive it. Errors: io.
  static Result<std::unique_ptr<HttpServer>> start(HttpServerOptions options,
                                                   std::vector<Listener> listeners, Clock& clock,
                                                   Log& log);
  virtual ~HttpServer() = default;

  /// Becomes readable when serve() has something to do.
  virtual int descriptor() const = 0;
  /// Has descriptor() become readable with this one, too. serve() then calls `ready`.
  virtual void also_wait_for(int descriptor, std::function<void()> ready) = 0;
  /// Reads, handles and writes what it can. Call it after responding, and at least twice a second.
  virtual void serve() = 0;
  /// True if serve() is due without new input.
  virtual bool has_work() const = 0;
  /// Returns the memory of the bodies and responses, without what the handler has leased.
  virtual size_t held_bytes() const = 0;

  /// Presents this certificate to new connections. REQUIRES: the server was started with one.
  virtual void use_certificate(std::shared_ptr<const TlsCertificate> certificate) = 0;
  /// Stops listening. Each connection is closed once its present request is answered.
  virtual void begin_stop() = 0;
  virtual const HttpCounters& counters() const = 0;
};

}  // namespace kv
