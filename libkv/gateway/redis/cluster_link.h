// What kv-redis's commands need of the cluster. The daemon has a Client behind it, and unit tests a
// fake.
#pragma once

#include <functional>

#include "libkv/client/client_request.h"

namespace kv::redis {

class ClusterLink {
 public:
  virtual ~ClusterLink() = default;
  /// Sets the request's time, and a put's id. `done` is called later, exactly once.
  virtual void send(ClientMessage request, std::function<void(ClientReply)> done) = 0;
  virtual Instant now() = 0;
  /// The cluster's time, by which values expire.
  virtual WallTime wall() = 0;
};

}  // namespace kv::redis
