#include "libkv/coordinator/load/unsent_replies.h"

#include <map>
#include <set>

#include <gtest/gtest.h>

namespace kv {
namespace {

class BackedUpTransport final : public Transport {
 public:
  PeerId connect(const Endpoint& /*endpoint*/) override { return PeerId::none; }
  void disconnect(PeerId /*peer*/) override {}
  bool send(PeerId /*peer*/, Frame /*frame*/) override { return true; }
  size_t unsent_bytes(PeerId peer) const override { return unsent.at(peer); }
  size_t bytes_on_the_way(PeerId peer) const override {
    return unsent.at(peer) + in_kernel.at(peer);
  }
  void dismiss(PeerId peer) override { dismissed.insert(peer); }

  std::map<PeerId, size_t> unsent, in_kernel;
  std::set<PeerId> dismissed;
};

constexpr size_t kReplyBytes = 1U << 20;
constexpr PeerId kSlow{1}, kStalled{2}, kSlowWithTwo{3};

std::set<PeerId> dismissed_with_budget(size_t bytes) {
  BackedUpTransport transport;
  transport.unsent = {
      {kSlow, kReplyBytes}, {kStalled, kReplyBytes}, {kSlowWithTwo, 2 * kReplyBytes}};
  UnsentReplies unsent(transport, bytes);
  for (const auto& [peer, size] : transport.unsent) {
    transport.in_kernel[peer] = kReplyBytes;
    unsent.on_reply(peer, kReplyBytes, Instant(1s));
  }
  for (Instant now(1s); now < Instant(10s); now += 100ms) {
    for (const PeerId peer : {kSlow, kSlowWithTwo}) transport.in_kernel[peer] -= 1000;
    unsent.end_of_turn(now);
  }
  return transport.dismissed;
}

TEST(UnsentReplies, ClosesStalledConnectionsFirstAndNeverASlowOneWithOneReply) {
  EXPECT_EQ(dismissed_with_budget(4 * kReplyBytes), std::set<PeerId>());
  EXPECT_EQ(dismissed_with_budget(kReplyBytes * 11 / 4), std::set{kStalled});
  EXPECT_EQ(dismissed_with_budget(kReplyBytes / 2), (std::set{kStalled, kSlowWithTwo}));
}

}  // namespace
}  // namespace kv
