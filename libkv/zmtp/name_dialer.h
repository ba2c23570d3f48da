// Connects to an endpoint that has a host name, without ever waiting.
//
// It looks the name up and tries its addresses in the order of host_lookup.h. An address that has
// not answered within a tenth of a second is joined by the next one, and the first answer wins
// ("Happy Eyeballs", RFC 8305). The kernel accepts connections even for a frozen process, so among
// several addresses only the first byte of the server's greeting counts as an answer.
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
  /// The address `avoided` is tried last. REQUIRES: has_host_name(parsed).
  NameDialer(Endpoint endpoint, const ParsedEndpoint& parsed, std::string avoided);
  NameDialer(const NameDialer&) = delete;
  NameDialer& operator=(const NameDialer&) = delete;
  ~NameDialer();

  /// Becomes readable when advance() should be called.
  int fd() const { return events_.get(); }
  bool is_looking_up() const { return !untried_; }
  /// Returns the connected socket, or nothing yet. Errors name the endpoint: the name is not known,
  /// or every address has failed. REQUIRES: no earlier call has returned a socket or an error.
  Result<std::optional<StreamSocket>> advance();
  /// Returns the address that has answered, if the name has several. Otherwise it is empty.
  const std::string& chosen_address() const { return chosen_; }

 private:
  struct Attempt {
    std::string address;
    StreamSocket socket;
  };
  void watch(int descriptor, uint32_t events);
  void try_next_address();
  Result<bool> has_answered(const StreamSocket& socket) const;

  const Endpoint endpoint_;
  const std::string host_;
  const uint16_t port_;
  const std::string avoided_;
  std::string chosen_;
  const std::shared_ptr<HostLookup> lookup_;
  const Descriptor events_;  // An epoll instance over the lookup, the timer and the attempts.
  const Descriptor timer_;
  std::optional<std::deque<std::string>> untried_;
  bool awaits_greeting_ = false;  // With one address, that round trip would gain nothing.
  bool has_connected_ = false;
  std::vector<Attempt> attempts_;
  Error failure_;  // Of the attempt that failed last.
};

}  // namespace kv
