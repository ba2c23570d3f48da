// Decides which incoming TCP connections must be closed. libzmq accepts every connection, and
// reads an unfinished message of any length.
//
// - One address has a share of the connections, and all have a limit together. At that limit a new
//   connection takes the place of one that has sent no message yet: first of its own address, and
//   the oldest first. So a flood of connections displaces itself, and members still get in.
// - A *stranger* may send no more than a handshake. libzmq does not say which connection has passed
//   its handshake, so a connection is a stranger until one of its address has.
// - Unfinished messages have a limit together. Above it the largest are cut off.
//
// Pure. Not thread-safe.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "libkv/net/net_options.h"
#include "libkv/transport/transport.h"

namespace kv {

/// Names a connection for good; its descriptor alone may belong to a later one by now.
struct ConnectionName {
  int descriptor = -1;
  uint64_t ticket = 0;  ///< From let_in().
  friend auto operator<=>(const ConnectionName&, const ConnectionName&) = default;
};

class OpenConnections {
 public:
  /// `options` must outlive it.
  explicit OpenConnections(const NetOptions& options) : options_(options) {}

  void open(int descriptor, const std::string& address, Instant now = {});
  void close(int descriptor);
  enum class State { open, dismissed, closed };
  State state(const ConnectionName& name) const;
  size_t size() const { return connections_.size(); }
  /// A connection of this address has passed its handshake. Returns its ticket, which is lower than
  /// the number of any connection that is opened later. REQUIRES: open() was called for it.
  uint64_t let_in(const std::string& address);
  /// Returns true if a connection was opened after `since`, may have been let in, and is silent.
  bool awaits_first_message(Instant since) const;
  /// A whole message has come, which took at most so many bytes on the wire.
  void on_message(const ConnectionName& name, uint64_t bytes);
  /// Has the connection closed, if it is still open.
  void dismiss(const ConnectionName& name);
  /// Judges what the connections have received so far.
  void look(const std::function<uint64_t(int descriptor)>& received_bytes);
  /// Returns the open connections that were dismissed since the last call.
  std::vector<int> take_dismissed();
  const ConnectionLimit& limit() const { return limit_; }

 private:
  using ByAge = std::map<uint64_t, int>;
  struct Connection {
    std::string address;
    uint64_t number = 0;  ///< Rises with each connection.
    Instant opened_at{};
    uint64_t finished_bytes = 0;  ///< Of whole messages.
    bool has_spoken = false;
    bool is_dismissed = false;
  };
  struct Address {
    size_t open = 0;
    uint64_t let_in_up_to = 0;  ///< Connections with higher numbers are strangers.
    ByAge silent;
  };
  void dismiss(int descriptor);
  void release(const Connection& connection);

  const NetOptions& options_;
  uint64_t last_number_ = 0, last_ticket_ = 0;
  std::unordered_map<int, Connection> connections_;
  // These three leave out the dismissed connections.
  size_t open_ = 0;
  std::unordered_map<std::string, Address> addresses_;
  ByAge silent_;
  std::unordered_set<int> to_close_;
  ConnectionLimit limit_;
};

}  // namespace kv
