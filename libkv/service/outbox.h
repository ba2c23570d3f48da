// The outbox of a service: gathers what a turn has to say to each peer, and sends it as one frame a
// peer at the turn's end. Here "everything is a batch" happens: idle, a frame carries one message
// and nothing waits; under load frames grow by themselves.
//
// Not thread-safe.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "libkv/base/thresholds.h"
#include "libkv/codec/message_limits.h"
#include "libkv/service/peers.h"
#include "libkv/transport/transport.h"
#include "libkv/wire/frame_codec.h"

namespace kv {

class Outbox {
 public:
  explicit Outbox(Transport& transport) : transport_(transport) {}

  /// What leads every frame from now on.
  void set_head(const FrameHead& head) { head_ = head; }
  /// The member that envelopes name as the sender.
  void set_sender(MemberNumber self) { self_ = self; }
  /// The peer has sent a frame with an envelope, so replies to it get one, too.
  void note_member(PeerId peer, MemberNumber member);

  /// Adds a message for a peer; PeerId::none drops it. A batch beyond thresholds.frame_bytes
  /// is sent at once.
  template <typename M>
  void add(Addressee to, const M& message) {
    if (to.peer == PeerId::none) return;
    FrameBuilder& builder = builder_for(to);
    builder.add(message);
    if (builder.bytes() >= thresholds.frame_bytes ||
        builder.count() + 1 >= limits::frame_messages_max)  // One more for the envelope.
      send(to, builder);
  }

  /// Packs frames for the peer from now on if its `capabilities` allow it (packing.h), else not.
  void note_capabilities(PeerId peer, uint64_t capabilities);

  /// Sends what was gathered, in the order in which peers were first addressed.
  void flush();

  uint64_t frames_sent() const { return frames_sent_; }
  uint64_t frames_dropped() const { return frames_dropped_; }

 private:
  struct Hash {
    size_t operator()(const Addressee& to) const { return static_cast<size_t>(to.peer); }
  };

  FrameBuilder& builder_for(Addressee to);
  void send(Addressee to, FrameBuilder& builder);

  Transport& transport_;
  FrameHead head_;
  MemberNumber self_ = 0;
  std::vector<Addressee> order_;  ///< Peers with something gathered: the order of sending.
  std::unordered_map<Addressee, FrameBuilder, Hash> gathered_;  ///< Never iterated.
  std::unordered_map<PeerId, MemberNumber> members_;            ///< Never iterated.
  std::unordered_set<uint64_t> take_packed_;
  uint64_t frames_sent_ = 0;
  uint64_t frames_dropped_ = 0;
};

}  // namespace kv
