// Bounds the memory of replies that clients have not read yet.
//
// A connection may hold as much of the budget as remains free; beyond that, its reads are refused.
// If many connections exceed the budget together, those that have stopped reading are closed, the
// largest first. Far beyond the budget, so are those that read slowly and hold several replies.
// A slow connection with one reply is left to finish, since it would only ask again. So beyond
// twice the budget, no connection gets a large reply.
//
// Not thread-safe.
#pragma once

#include <map>

#include "libkv/transport/transport.h"

namespace kv {

class UnsentReplies {
 public:
  /// `transport` must outlive it.
  UnsentReplies(Transport& transport, size_t bytes_max)
      : transport_(transport), bytes_max_(bytes_max) {}

  /// Call it for each reply, with the size of its values.
  void on_reply(PeerId connection, size_t bytes, Instant now);
  /// Call it after the replies of a turn were handed to the transport.
  void end_of_turn(Instant now);
  /// Returns true if the connection should get no further values.
  bool is_backed_up(PeerId connection) const;
  /// Returns true if no connection should get values of this size.
  bool lacks_room_for(size_t bytes) const;
  size_t bytes() const { return bytes_; }

 private:
  struct Backlog {
    size_t bytes = 0, largest_reply = 0;
    Instant read_at{};  ///< When it was last seen to shrink.
    size_t kernel_bytes = 0;
    Instant moved_at{};  ///< When those were last seen to change.
  };
  void measure(Instant now);
  void close_stalled(Instant now);

  Transport& transport_;
  const size_t bytes_max_;
  std::map<PeerId, Backlog> backlogs_;
  size_t bytes_ = 0, unmeasured_bytes_ = 0;
  Instant next_measurement_{};
};

}  // namespace kv
