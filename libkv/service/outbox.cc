#include "libkv/service/outbox.h"

#include <algorithm>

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

FrameBuilder& Outbox::builder_for(Addressee to, Instant send_by) {
  const auto [entry, is_new] = gathered_.try_emplace(to);
  if (is_new) order_.push_back(to);
  entry->second.send_by = std::min(entry->second.send_by, send_by);
  return entry->second.builder;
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

void Outbox::flush_due(Instant now) {
  next_wake_ = Instant::max();
  auto kept = order_.begin();
  for (const Addressee to : order_) {
    const auto found = gathered_.find(to);
    auto& [builder, send_by] = found->second;
    // The builder is empty if its last message has filled a frame.
    if (!builder.empty() && now < send_by) {
      next_wake_ = std::min(next_wake_, send_by);
      *kept++ = to;
      continue;
    }
    if (!builder.empty()) send(to, builder);
    gathered_.erase(found);
  }
  order_.erase(kept, order_.end());
}

}  // namespace kv
