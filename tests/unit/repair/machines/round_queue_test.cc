#include "libkv/repair/machines/round_queue.h"

#include <set>

#include <gtest/gtest.h>

#include "libkv/protocol/first_map.h"

namespace kv {
namespace {

class RoundQueueTest : public ::testing::Test {
 protected:
  void use_members(MemberNumber members) {
    std::vector<msg::Introduced> introduced(members);
    for (MemberNumber i = 1; i <= members; ++i) {
      introduced[i - 1].member.number = i;
      introduced[i - 1].member.endpoints[0] = "sim://" + std::to_string(i);
      view_.liveness[i] = {Liveness::alive, 0xf};
    }
    FirstMapOptions options;
    options.cluster = {1, 1};
    options.partitions = 64;
    view_.map = std::make_shared<const ClusterMap>(first_map(introduced, options)->map);
  }
  msg::KeyName name(const std::string& key) const {
    return {view_.map->keyspaces[0].id, SharedBytes::copy_of(key)};
  }
  void expire(int keys, uint32_t bytes) {
    RepairActions actions;
    for (int i = 0; i < keys; ++i) actions.to_expire.push_back({name(std::to_string(i)), bytes});
    queue_.add(view_, &actions);
  }
  std::vector<RoundQueue::Get> take(bool hurries = false) {
    return queue_.take_gets(view_, now_, hurries);
  }
  void answer(const RoundQueue::Get& get) {
    msg::GetDone done;
    done.id = get.message.id;
    done.answer = Answer::not_found;
    queue_.on_done(done);
  }

  View view_;
  Instant now_{10s};
  RoundQueue queue_{1};
};

TEST_F(RoundQueueTest, EveryExpiredKeyGetsItsRound) {
  use_members(3);
  expire(20'000, 100);
  std::set<std::string> keys;
  for (auto gets = take(); !gets.empty(); gets = take()) {
    for (const RoundQueue::Get& get : gets) {
      keys.emplace(get.message.key.view());
      answer(get);
    }
  }
  EXPECT_EQ(keys.size(), 20'000U);
  EXPECT_EQ(queue_.size(), 0U);
}

TEST_F(RoundQueueTest, EachRunningCoordinatorHasItsOwnWindow) {
  use_members(9);
  view_.liveness[4] = {Liveness::down, 0};
  expire(20'000, 100);
  const std::vector<RoundQueue::Get> gets = take();
  EXPECT_EQ(gets.size(), 8U * 32);
  EXPECT_EQ(std::ranges::count(gets, 4, &RoundQueue::Get::coordinator), 0);
  EXPECT_EQ(take(true).size(), 8U * (256 - 32));
}

TEST_F(RoundQueueTest, LargeValuesAreBoundedByBytesAndIntentsComeFirst) {
  use_members(1);
  expire(100, 1U << 20);
  const std::vector<RoundQueue::Get> gets = take(true);
  ASSERT_EQ(gets.size(), 2U);
  RepairActions actions;
  actions.to_agree.push_back(name("locked"));
  queue_.add(view_, &actions);
  answer(gets[0]);
  EXPECT_EQ(take().at(0).message.key.view(), "locked");
}

TEST_F(RoundQueueTest, ASilentCoordinatorIsAvoidedForAMinute) {
  use_members(3);
  const auto gets_for_second = [&] {
    expire(30, 100);
    const std::vector<RoundQueue::Get> gets = take();
    EXPECT_EQ(gets.size(), 30U);
    for (const RoundQueue::Get& get : gets)
      if (get.coordinator != 2) answer(get);
    now_ += 40s;
    take();
    return std::ranges::count(gets, 2, &RoundQueue::Get::coordinator);
  };
  EXPECT_GT(gets_for_second(), 0);
  EXPECT_EQ(gets_for_second(), 0);
  EXPECT_GT(gets_for_second(), 0);
}

TEST_F(RoundQueueTest, ASilentCoordinatorsKeysAreGivenUp) {
  use_members(1);
  expire(1'000, 100);
  take();
  now_ = queue_.next_wake();
  EXPECT_TRUE(take().empty());
  EXPECT_EQ(queue_.size(), 0U);
}

}  // namespace
}  // namespace kv
