// A ClusterLink that bounds the memory of puts. The client copies a put's value for each
// coordinator that it tries, so only a part of the memory may be in flight. Further puts wait here
// in order, and are answered with *busy* if their time runs out. A transaction counts as a put. Not
// thread-safe.
#pragma once

#include <deque>

#include "libkv/gateway/cluster_link.h"

namespace kv::http {

class BoundedLink final : public ClusterLink {
 public:
  /// `next` must outlive it, and deliver no replies after its end.
  BoundedLink(ClusterLink& next, size_t memory_bytes, Duration timeout)
      : next_(next), memory_bytes_(memory_bytes), timeout_(timeout) {}

  void send(ClientMessage request, std::function<void(ClientReply)> done) override;
  Instant now() override { return next_.now(); }
  Duration processor_time() override { return next_.processor_time(); }
  WallTime wall() override { return next_.wall(); }

  size_t memory_bytes() const { return memory_bytes_; }
  /// Estimates the memory of all puts that wait or are in flight.
  size_t held_bytes() const;
  /// False if a client's put of this size should be refused.
  bool has_room_for(size_t value_bytes) const;
  /// True if bulk loads should leave the remaining room to single puts.
  bool is_half_full() const { return !waiting_.empty() || 2 * sent_bytes_ > sent_bytes_max(); }

 private:
  struct Waiting {
    ClientMessage put;
    std::function<void(ClientReply)> done;
    Instant deadline;
  };
  size_t sent_bytes_max() const { return memory_bytes_ / 16; }
  bool can_start(const ClientMessage& put) const;
  void start(ClientMessage put, std::function<void(ClientReply)> done);
  void start_waiting();

  ClusterLink& next_;
  const size_t memory_bytes_;
  const Duration timeout_;
  std::deque<Waiting> waiting_;
  size_t waiting_bytes_ = 0, sent_bytes_ = 0;
};

}  // namespace kv::http
