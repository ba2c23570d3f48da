// A transport that keeps what is sent, for tests of one service by itself; each endpoint is a peer.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "libkv/service/outbox.h"
#include "libkv/transport/transport.h"

namespace kv::testing {

class KeptFrames final : public Transport {
 public:
  PeerId connect(const Endpoint& endpoint) override {
    return static_cast<PeerId>(peers_.emplace(endpoint, peers_.size() + 1).first->second);
  }
  void disconnect(PeerId) override {}
  bool send(PeerId to, Frame frame) override {
    frames.emplace_back(to, std::move(frame));
    return true;
  }
  size_t unsent_bytes(PeerId peer) const override { return peer == lagging ? lagging_bytes : 0; }
  bool is_away(PeerId peer) const override { return all_away || peer == away; }
  LinkState measure(PeerId peer, Instant) override {
    if (!lossy) return {};
    return {.round_trip = 1ms, .timeouts = peer == lossy ? 1U : 0U};
  }
  std::optional<PeerId> away, lossy, lagging;
  size_t lagging_bytes = 0;
  bool all_away = false;
  std::vector<std::pair<PeerId, Frame>> frames;

 private:
  std::map<Endpoint, uint64_t> peers_;
};

/// The frame that would bring `message`.
template <typename M>
Frame frame_of(const M& message) {
  KeptFrames carried;
  Outbox outbox(carried);
  outbox.add(PeerId{1}, message);
  outbox.flush();
  return std::move(carried.frames[0].second);
}

}  // namespace kv::testing
