// The seam between a Client and its sockets. The simulator implements it, and so runs the real
// client over a simulated network.
//
// Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "libkv/zmtp/zmtp_connection.h"

namespace kv {

/// One connection to a coordinator. No call waits. Those without a comment are ZmtpConnection's.
class ClientSocket {
 public:
  virtual ~ClientSocket() = default;

  virtual Result<bool> advance() = 0;
  virtual Status queue(const Frame& frame) = 0;
  virtual Status flush() = 0;
  virtual Result<std::optional<Frame>> try_receive() = 0;
  virtual LinkState measure(Instant now) = 0;

  virtual int fd() const = 0;
  virtual bool wants_write() const = 0;
  virtual size_t unsent_bytes() const = 0;
  virtual bool is_tcp() const = 0;
  virtual bool is_looking_up() const = 0;
  virtual const std::string& chosen_address() const = 0;
  /// Returns true if both ends have the same address.
  virtual bool is_local() const = 0;
  /// Returns true if the peer has closed or refused the connection, or the kernel has given it up.
  virtual bool has_ended() const = 0;
};

class ClientNetwork {
 public:
  virtual ~ClientNetwork() = default;
  /// Begins to connect, as ZmtpConnection::begin() does.
  virtual Result<std::unique_ptr<ClientSocket>> begin(const Endpoint& endpoint) = 0;
  /// Returns the name of the client's monotonic clock (base/host_clock.h).
  virtual uint64_t clock_name() const = 0;
};

/// Begins a real connection. `clock` must outlive it.
Result<std::unique_ptr<ClientSocket>> begin_zmtp_socket(const Endpoint& endpoint, Clock& clock,
                                                        ZmtpOptions options);

}  // namespace kv
