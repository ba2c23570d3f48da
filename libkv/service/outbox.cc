#include "libkv/service/outbox.h"

#include "libkv/service/packing.h"

namespace kv {

namespace {
constexpr size_t kPeersKnownMax = 10'000;
}  // namespace

void Outbox::note_member(PeerId peer, MemberNumber member) {
  // The transport does not report closed connections. Live peers are noted again with each frame.
  if (members_.size() >= kPeersKnownMax) members_.clear();
  members_[peer] = member;
}

FrameBuilder& Outbox::builder_for(Addressee to) {
  FrameBuilder& builder = gathered_[to];
  if (builder.empty()) order_.push_back(to);
  return builder;
}

void Outbox::send(Addressee to, FrameBuilder& builder) {
  ++frames_sent_;
  FrameHead head = head_;
  head.from = self_;
  head.to = to.member;
  if (const auto known = members_.find(to.peer); to.member == 0 && known != members_.end())
    head.to = known->second;
  Frame frame = builder.take(head);
  if (take_packed_.contains(static_cast<uint64_t>(to.peer))) frame = pack(std::move(frame), head);
  // A frame that cannot be handed over is a lost frame: whoever asked has a deadline of its own.
  if (!transport_.send(to.peer, std::move(frame))) ++frames_dropped_;
}

void Outbox::note_capabilities(PeerId peer, uint64_t capabilities) {
  if ((capabilities & msg::kTakesPacked) == 0) {
    take_packed_.erase(static_cast<uint64_t>(peer));
    return;
  }
  // The transport does not report closed connections. Live peers announce themselves again.
  if (take_packed_.size() >= kPeersKnownMax) take_packed_.clear();
  take_packed_.insert(static_cast<uint64_t>(peer));
}

void Outbox::flush() {
  // Sending may be to a peer twice where a batch was cut; then its builder is empty here.
  for (const Addressee to : order_) {
    const auto found = gathered_.find(to);
    if (found == gathered_.end()) continue;
    if (!found->second.empty()) send(to, found->second);
    gathered_.erase(found);
  }
  order_.clear();
}

}  // namespace kv
