// The coordinators to which a program puts admin questions, which use connections of their own.
//
// The clients of one program share a list. So a gateway's background threads also leave a
// coordinator that has stalled, and go on when all listed members have left the cluster.
//
// Thread-safe.
#pragma once

#include <algorithm>
#include <mutex>
#include <utility>
#include <vector>

#include "libkv/transport/transport.h"

namespace kv {

class ContactList {
 public:
  explicit ContactList(std::vector<Endpoint> listed) : listed_(std::move(listed)) {}

  /// Returns all of them, in the order in which to ask.
  std::vector<Endpoint> endpoints() const {
    const std::lock_guard lock(mutex_);
    std::vector<Endpoint> endpoints = learned_;
    for (const Endpoint& endpoint : listed_)
      if (std::ranges::count(learned_, endpoint) == 0) endpoints.push_back(endpoint);
    return endpoints;
  }

  /// Sets the coordinators that a router knows to be healthy. They come first.
  void set_learned(std::vector<Endpoint> learned) {
    const std::lock_guard lock(mutex_);
    learned_ = std::move(learned);
  }

  /// Makes a listed coordinator the first of the listed ones.
  void on_answered(const Endpoint& endpoint) {
    const std::lock_guard lock(mutex_);
    std::rotate(listed_.begin(), std::ranges::find(listed_, endpoint), listed_.end());
  }

 private:
  mutable std::mutex mutex_;  ///< Each thread has its own client.
  std::vector<Endpoint> listed_;
  std::vector<Endpoint> learned_;
};

}  // namespace kv
