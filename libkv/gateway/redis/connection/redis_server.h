// The sockets of kv-redis: accepts connections, moves their bytes, and closes those that pass a
// limit. One thread; nothing blocks.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "libkv/base/log.h"
#include "libkv/gateway/credentials.h"
#include "libkv/gateway/gateway_process.h"
#include "libkv/gateway/http_server.h"
#include "libkv/gateway/listeners.h"
#include "libkv/gateway/redis/connection/conversation.h"
#include "libkv/gateway/redis/connection/hidden_error_log.h"
#include "libkv/gateway/tls_stream.h"

namespace kv::redis {

class RedisServer {
 public:
  /// The references must outlive it. It follows the signals of `process`.
  RedisServer(SharedState& shared, std::vector<Listener> listeners, Credentials& credentials,
              const GatewayProcess& process);

  /// From now on serve() drives this server, too.
  void serve_too(std::unique_ptr<HttpServer> metrics);

  /// Becomes readable when serve() has something to do.
  int descriptor() const { return poller_.get(); }
  /// Reads what has arrived, begins commands, and sends the replies that are ready.
  void serve();
  /// True if serve() is due without new input.
  bool has_work() const {
    return !woken_.empty() || shared_.work.next_in_turn() || (metrics_ && metrics_->has_work());
  }
  /// True once it was told to stop, and has sent all replies or has waited long enough.
  bool has_stopped() const;

 private:
  struct Connection {
    Descriptor socket;
    std::shared_ptr<Conversation> conversation;
    Instant active_at{};  ///< When bytes last moved.
    Instant opened_at{};
    std::unique_ptr<TlsStream> tls = nullptr;

    uint32_t events = 0;  ///< That the poller waits for.
    size_t held_bytes = 0;
    bool is_woken = false;
    bool lingers = false;
    bool has_closed = false;  ///< The client has, although input may be left.
    bool is_broken = false;   ///< Its replies are discarded.
  };

  void poll_for(int socket, uint64_t id, uint32_t before, uint32_t events) const;
  void accept_all(const Listener& listener);
  bool make_room(Instant now);
  void shake_hands(uint64_t id, Connection& connection);
  void reload();
  void begin_stop();
  void wake(uint64_t id);
  bool has_spare_memory() const {
    return held_bytes_ < shared_.settings.gateway.memory_bytes_max / 8;
  }
  void read(Connection& connection, bool has_closed);
  void write(Connection& connection);
  void advance(uint64_t id);
  bool lingers(uint64_t id, Connection& connection, bool expects_input);
  void close(uint64_t id);
  void drop(uint64_t id, const std::string& why);
  void enforce_memory_limit();
  void close_idle(Instant now);

  SharedState& shared_;
  Log& log_;
  HiddenErrorLog warnings_;
  std::vector<Listener> listeners_;
  Credentials& credentials_;
  const GatewayProcess& process_;
  Descriptor poller_;
  std::unique_ptr<HttpServer> metrics_;
  std::unordered_map<uint64_t, Connection> connections_;
  std::set<uint64_t> handshakes_;  // The connections whose TLS handshake has not ended.
  std::vector<uint64_t> woken_;
  std::vector<char> buffer_;
  size_t held_bytes_ = 0;
  size_t untrimmed_bytes_ = 0;  // Of the connections that were dropped at the limit.
  Instant next_sweep_{};
  Instant next_warning_{};
  std::optional<Instant> stop_at_;
};

}  // namespace kv::redis
