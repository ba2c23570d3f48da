// Decides which incoming TCP connections must be closed. libzmq accepts every connection, and
// reads an unfinished message of any length.
//
// - One address has a share of the connections, and all have a limit together. At that limit a new
//   connection takes the place of one that has sent no message yet: first of its own address, and
//   the oldest first. So a flood of connections displaces itself, and members still get in.
// - A *stranger* may send no more than a handshake. libzmq does not say which connection has shown
//   a key, so a connection is a stranger until one of its address has.
// - Unfinished messages have a limit together. Above it the largest are cut off.
//
// Pure. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "libkv/net/net_options.h"

namespace kv {

class OpenConnections {
 public:
  /// `options` must outlive it.
  explicit OpenConnections(const NetOptions& options) : options_(options) {}

  void open(int descriptor, const std::string& address);
  void close(int descriptor);
  /// True until close(), also for one that is to be closed.
  bool has(int descriptor) const { return connections_.contains(descriptor); }
  size_t size() const { return connections_.size(); }
  /// A connection of this address has shown a key.
  void let_in(const std::string& address);
  /// A whole message has come, which took at most so many bytes on the wire.
  void on_message(int descriptor, uint64_t bytes);
  /// Judges what the connections have received so far. Without keys nobody is a stranger.
  void look(const std::function<uint64_t(int descriptor)>& received_bytes, bool has_keys);
  /// Returns the open connections that were dismissed since the last call.
  std::vector<int> take_dismissed();

 private:
  using ByAge = std::map<uint64_t, int>;
  struct Connection {
    std::string address;
    uint64_t number = 0;          ///< Rises with each connection.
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
  uint64_t last_number_ = 0;
  std::unordered_map<int, Connection> connections_;
  // These three leave out the dismissed connections.
  size_t open_ = 0;
  std::unordered_map<std::string, Address> addresses_;
  ByAge silent_;
  std::unordered_set<int> to_close_;
};

}  // namespace kv
