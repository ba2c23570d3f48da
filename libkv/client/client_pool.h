// Several clients in one thread, each with its own connections. One poll waits for all of them.
// With routing, they prefer the same coordinators. The first one watches the members' load, so give
// it its share of the requests.
//
// Not thread-safe.
#pragma once

#include <deque>
#include <vector>

#include "libkv/client/client.h"

namespace kv {

class ClientPool {
 public:
  /// `clock` must outlive it.
  explicit ClientPool(Clock& clock) : clock_(clock) {}

  void add(ClientOptions options, uint64_t seed);
  size_t size() const { return clients_.size(); }
  Client& operator[](size_t index) { return clients_[index]; }

  size_t in_flight() const;
  /// As Client::turn(), for all.
  void turn(Duration limit);

 private:
  Clock& clock_;
  std::shared_ptr<LoadSpread::Shared> routing_;
  std::deque<Client> clients_;
  std::vector<pollfd> awaited_;
  std::vector<size_t> ends_;  ///< Of each client's descriptors in awaited_.
};

}  // namespace kv
