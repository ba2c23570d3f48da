// What a gateway's requests need of the cluster. The daemons have a Client behind it, and unit
// tests a fake.
#pragma once

#include <functional>

#include "libkv/client/client_request.h"

namespace kv {

class ClusterLink {
 public:
  virtual ~ClusterLink() = default;
  /// Sets a put's id, and the request's time unless it has one. `done` is called later, exactly
  /// once.
  virtual void send(ClientMessage request, std::function<void(ClientReply)> done) = 0;
  /// Returns true if small requests for the keyspace are waiting for their turn.
  virtual bool has_waiting(std::string_view /*keyspace*/) { return false; }
  virtual Instant now() = 0;
  /// The processor time that this thread has used. A pause of the process adds nothing to it.
  virtual Duration processor_time() = 0;
  /// The cluster's time, by which values expire. Returns 1970 while it is disputed.
  virtual WallTime wall() = 0;
};

}  // namespace kv
