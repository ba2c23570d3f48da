// Connects to an endpoint that has a host name, without ever waiting.
//
// It looks the name up and tries its addresses in the resolver's order. An address that has not
// answered within a quarter of a second is joined by the next one, and the first connection wins
// ("Happy Eyeballs", RFC 8305).
//
// Not thread-safe.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/descriptor.h"
#include "libkv/base/result.h"
#include "libkv/transport/endpoint.h"
#include "libkv/zmtp/host_lookup.h"
#include "libkv/zmtp/zmtp_socket.h"

namespace kv {

class NameDialer {
 public:
  /// REQUIRES: has_host_name(parsed).
  NameDialer(Endpoint endpoint, const ParsedEndpoint& parsed);

  /// Becomes readable when advance() should be called.
  int fd() const { return events_.get(); }
  bool is_looking_up() const { return !untried_; }
  /// Returns the connected socket, or nothing yet. Errors name the endpoint: the name is not known,
  /// or every address has failed. REQUIRES: no earlier call has returned a socket or an error.
  Result<std::optional<StreamSocket>> advance();

 private:
  struct Attempt {
    std::string address;
    StreamSocket socket;
  };
  void watch(int descriptor, uint32_t events);
  void try_next_address();

  const Endpoint endpoint_;
  const std::string host_;
  const uint16_t port_;
  const std::shared_ptr<HostLookup> lookup_;
  const Descriptor events_;  // An epoll instance over the lookup, the timer and the attempts.
  const Descriptor timer_;
  std::optional<std::deque<std::string>> untried_;
  std::vector<Attempt> attempts_;
  Error failure_;  // Of the attempt that failed last.
};

}  // namespace kv
