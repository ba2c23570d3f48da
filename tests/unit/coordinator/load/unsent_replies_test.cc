#include "libkv/coordinator/load/unsent_replies.h"

#include <algorithm>
#include <map>
#include <vector>

#include <gtest/gtest.h>

#include "libkv/base/random.h"

namespace kv {
namespace {

class BackedUpTransport final : public Transport {
 public:
  PeerId connect(const Endpoint& /*endpoint*/) override { return PeerId::none; }
  void disconnect(PeerId /*peer*/) override {}
  bool send(PeerId /*peer*/, Frame /*frame*/) override { return true; }
  size_t unsent_bytes(PeerId /*peer*/) const override { return 0; }
  size_t bytes_on_the_way(PeerId peer) const override {
    return in_kernel.contains(peer) ? in_kernel.at(peer) : 0;
  }
  void dismiss(PeerId peer) override { dismissed.push_back(peer); }

  std::map<PeerId, size_t> in_kernel;
  std::vector<PeerId> dismissed;
};

TEST(UnsentReplies, ChargesOneLargeReplyForTheBytesInTheKernel) {
  Random random(1);
  BackedUpTransport transport;
  UnsentReplies unsent(transport, 1U << 30);
  const Instant now(1s);
  size_t expected = 0;
  for (uint64_t id = 1; id <= 200; ++id) {
    const size_t reply = random.below(64U << 10), waiting = random.below(128U << 10);
    transport.in_kernel[PeerId{id}] = waiting;
    unsent.on_reply(PeerId{id}, reply, now);
    if (reply >= 32U << 10) expected += std::min(reply, waiting);
  }
  unsent.end_of_turn(now);
  EXPECT_EQ(unsent.bytes(), expected);
}

TEST(UnsentReplies, RefusesReadsBeyondTheLimitAndClosesOnlyStalledConnections) {
  constexpr size_t kReplyBytes = 1U << 20;
  constexpr PeerId kSlow{1}, kStalled{2}, kQuick{3};
  BackedUpTransport transport;
  UnsentReplies unsent(transport, kReplyBytes * 3 / 2);
  Instant now(1s);
  transport.in_kernel = {{kSlow, 4 * kReplyBytes}, {kStalled, 4 * kReplyBytes}};
  for (const PeerId each : {kSlow, kStalled, kQuick}) unsent.on_reply(each, kReplyBytes, now);
  unsent.end_of_turn(now);
  EXPECT_TRUE(unsent.is_backed_up(kStalled));
  EXPECT_FALSE(unsent.is_backed_up(kQuick));
  for (; now < Instant(10s); now += 100ms) {
    transport.in_kernel[kSlow] -= 1000;
    unsent.end_of_turn(now);
  }
  EXPECT_EQ(transport.dismissed, std::vector{kStalled});
}

}  // namespace
}  // namespace kv
