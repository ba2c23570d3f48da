// A kv-node tells watchers which keys have changed.
#include "libkv/node/formats/node_limits.h"
#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

class ChangePollsTest : public ReplicaTest {
 protected:
  using Keys = std::vector<std::string>;

  void SetUp() override {
    settings.change_ring_keys = 16;
    open();
    last_ = poll_now(poll_of("a", "b"));
    ASSERT_TRUE(last_.lost);
  }
  /// From the position of the last answer.
  msg::PollChanges poll_of(const std::string& from, const std::string& to, Duration wait = {}) {
    return {++requests, 1, wait, kKeyspace, {}, from, to, last_.run, last_.position};
  }
  const msg::ChangesPolled& poll_now(const msg::PollChanges& poll) {
    replica->on({1}, poll);
    return last_ = answers.last<msg::ChangesPolled>();
  }
  size_t answered() { return answers.all<msg::ChangesPolled>().size(); }
  void write_keys(const std::string& prefix, int count) {
    for (int i = 0; i < count; ++i) {
      mint(prefix + std::to_string(i), "value");
      replica->answer_watchers();
    }
  }

  msg::ChangesPolled last_;
};

TEST_F(ChangePollsTest, MintsAndMergesCountIfTheyChangeSomething) {
  mint("a1", "value");
  mint("b", "beyond the range");
  for (int i = 0; i < 2; ++i) merge("a2", foreign(2, 1, "value"));
  EXPECT_EQ(poll_now(poll_of("a", "b")).keys, (Keys{"a1", "a2"}));
  EXPECT_EQ(poll_now(poll_of("a", "b")).keys, Keys{});
}

TEST_F(ChangePollsTest, AWaitingPollIsAnsweredOnlyForItsKeys) {
  msg::PollChanges poll = poll_of("", "", 5s);
  poll.keys = {"k0", "x"};
  replica->on({1}, poll);
  write_keys("k00", 2);
  EXPECT_EQ(answered(), 1u);
  write_keys("k", 1);
  EXPECT_EQ(answers.last<msg::ChangesPolled>().keys, Keys{"k0"});
  EXPECT_EQ(replica->counters().watchers, 0u);
}

TEST_F(ChangePollsTest, AWaitingPollMovesOnBeforeOtherKeysOvertakeIt) {
  replica->on({1}, poll_of("a", "b", 5s));
  write_keys("other", 8);
  ASSERT_EQ(answered(), 2u);
  EXPECT_FALSE(answers.last<msg::ChangesPolled>().lost);
  EXPECT_GT(answers.last<msg::ChangesPolled>().position, last_.position);
}

TEST_F(ChangePollsTest, ChangesAreLostByOverflowByIdlenessAndByARestart) {
  write_keys("a", 17);
  EXPECT_TRUE(poll_now(poll_of("a", "b")).overflowed);
  pass(59s);
  EXPECT_FALSE(poll_now(poll_of("a", "b")).lost);
  pass(61s);
  EXPECT_TRUE(poll_now(poll_of("a", "b")).lost);
  stop_and_open();
  EXPECT_TRUE(poll_now(poll_of("a", "b")).lost);
}

TEST_F(ChangePollsTest, TheEndOfAHintIsAChange) {
  open(4);
  const Record record = foreign(2, 1, "value");
  merge("a1", record, {1});
  poll_now(poll_of("a", "b"));
  msg::HintStrikes strikes;
  strikes.epoch = replica->epoch();
  msg::HintStrike& strike = strikes.strikes.emplace_back();
  strike.keyspace = kKeyspace;
  strike.key = bytes("a1");
  strike.owner = 1;
  strike.digest = digest_of(record);
  replica->on({1}, strikes);
  EXPECT_EQ(poll_now(poll_of("a", "b")).keys, Keys{"a1"});
}

TEST_F(ChangePollsTest, WaitingPollsAreBounded) {
  for (int i = 0; i < 2; ++i) replica->on({1}, poll_of("a", "b", 5s));
  EXPECT_EQ(replica->counters().watchers, 1u);
  for (uint64_t watcher = 2; watcher <= limits::waiting_polls_max + 1; ++watcher) {
    msg::PollChanges poll = poll_of("a", "b", 5s);
    poll.watcher = watcher;
    replica->on({watcher}, poll);
  }
  EXPECT_EQ(answers.last<msg::ChangesPolled>().answer, Answer::busy);
  pass(5s);
  EXPECT_EQ(replica->counters().watchers, 0u);
}

}  // namespace
}  // namespace kv::test
