#include "libkv/gossip/machines/proposal_vetting.h"

#include <gtest/gtest.h>

#include "tests/kit/gossip_maps.h"

namespace kv {
namespace {

/// Member 1 vets a map that raises N. Member 2 was upgraded, and its data is of an older version.
class ProposalVettingTest : public ::testing::Test {
 protected:
  static constexpr Capabilities kOld = kOwnCapabilities & ~kRaisesInSteps;
  static constexpr uint8_t kAllDaemons = 15;
  static constexpr uint8_t kWithoutNode = kAllDaemons & ~(1 << static_cast<int>(DaemonKind::node));

  static MapPointer first_map() {
    ClusterMap map = make_map(2, 2);
    map.placements.emplace_back().n = 1;
    return std::make_shared<const ClusterMap>(map);
  }

  /// Lets the time pass, in which member 2 keeps announcing this, and returns the last verdict.
  ProposalVetting::Verdict vet_for(Duration time, uint8_t daemons_up, Capabilities bits) {
    ProposalVetting::Verdict verdict{.waits = true};
    for (const Instant end = now_ + time; now_ < end && verdict.waits; now_ += 250ms) {
      GossipActions actions;
      detector_.on_heartbeats({2, held_->epoch, {{2, 1, ++counter_, daemons_up, {}, bits}}}, now_,
                              actions);
      capabilities_.look(detector_.table(), kOwnCapabilities, now_, actions);
      ClusterMap next = *held_;
      ++next.epoch;
      next.placements[0].target_n = 2;
      msg::Propose asked{1, 20s, std::make_shared<const ClusterMap>(next), kOwnCapabilities};
      verdict = vetting_.vet(*held_, asked, now_ - began_, true, now_);
    }
    return verdict;
  }

  const MapPointer held_ = first_map();
  const Instant began_ = Instant() + 1h;
  Instant now_ = began_;
  uint64_t counter_ = 0;
  FailureDetector detector_{{.self = 1, .start_number = 1, .history = {}}, Random(1), held_, now_};
  CapabilityTable capabilities_{1, {}};
  ProposalVetting vetting_{capabilities_, detector_};
};

TEST_F(ProposalVettingTest, AProposalWaitsForAKvNodeThatOpensOlderData) {
  ASSERT_TRUE(vet_for(8s, kWithoutNode, kOld).waits);
  const ProposalVetting::Verdict verdict = vet_for(1s, kAllDaemons, kOwnCapabilities);
  EXPECT_FALSE(verdict.waits);
  EXPECT_EQ(verdict.answer, Answer::ok) << verdict.detail;
}

TEST_F(ProposalVettingTest, AKvNodeThatStartsTooLateIsNotSaidToRunAnOlderVersion) {
  const ProposalVetting::Verdict verdict = vet_for(11s, kWithoutNode, kOld);
  EXPECT_EQ(verdict.answer, Answer::invalid);
  EXPECT_TRUE(verdict.detail.starts_with("member 2's kv-node is not up")) << verdict.detail;
}

TEST_F(ProposalVettingTest, AMemberThatRunsAnOlderVersionIsNamedSoon) {
  const ProposalVetting::Verdict verdict = vet_for(2s, kAllDaemons, kOld);
  EXPECT_EQ(verdict.answer, Answer::invalid);
  EXPECT_TRUE(verdict.detail.starts_with("member 2 runs an older version")) << verdict.detail;
}

}  // namespace
}  // namespace kv
