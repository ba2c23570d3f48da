#include "libkv/gateway/redis/execution/key_queues.h"

#include <gtest/gtest.h>

namespace kv::redis {
namespace {

/// One linearizable key, whose requests the test carries out one at a time.
class OneKeyCluster final : public ClusterLink {
 public:
  void send(ClientMessage request, std::function<void(ClientReply)> done) override {
    sent.emplace_back(std::move(request), std::move(done));
  }
  Instant now() override { return time; }
  Duration processor_time() override { return time.time_since_epoch() - paused; }
  WallTime wall() override { return cluster_time; }

  void store(const std::string& text) {
    value = text;
    ++version.number;
  }
  /// Returns the reply, which is not yet delivered.
  ClientReply carry_out(const ClientMessage& request) {
    if (const auto* put = std::get_if<msg::ClientPut>(&request)) {
      msg::PutDone done;
      if (put->condition == ConditionKind::version && put->version != version)
        done.answer = Answer::conflict;
      if (done.answer == Answer::ok) store(std::string(put->value.view()));
      done.context = context_of(version);
      return done;
    }
    if (std::holds_alternative<msg::ClientTxn>(request)) {
      store("");
      return msg::PutDone();
    }
    msg::GetDone done;
    done.record = {RecordKind::linearizable, context_of(version), {Sibling()}};
    done.record.siblings[0].value = SharedBytes::copy_of(value);
    return done;
  }
  void deliver(const ClientReply& reply) {
    const auto done = std::move(sent.front().second);
    sent.pop_front();
    done(reply);
  }

  std::deque<std::pair<ClientMessage, std::function<void(ClientReply)>>> sent;
  std::string value = "0";
  Version version{1, 1};
  Instant time{1h};
  Duration paused{};
  WallTime cluster_time{1000s};
};

class KeyQueuesTest : public ::testing::Test {
 protected:
  void add(const Arguments& arguments, uint64_t connection = 1) {
    const size_t place = replies_.size();
    replies_.emplace_back("none");
    const auto done = [this, place](const KeyOutcome& outcome) {
      const Reply& reply = outcome.failure ? outcome.failure.value() : outcome.replies[0];
      replies_[place] = reply.kind == Reply::Kind::integer
                            ? std::to_string(reply.number)
                            : reply.text.substr(0, reply.text.find(' '));
    };
    queues_.add("redis", "k",
                {connection, {{find_key_command(arguments[0]), arguments}}, {}, done});
  }
  const ClientMessage& next_request() {
    queues_.advance();
    return cluster_.sent.at(0).first;
  }
  void step() { cluster_.deliver(cluster_.carry_out(next_request())); }
  void finish() {
    while (!queues_.is_idle()) step();
  }

  OneKeyCluster cluster_;
  KeyQueues queues_{cluster_, 100, 1u << 20, 5s, 1};
  std::vector<std::string> replies_;
  using Replies = std::vector<std::string>;
};

TEST_F(KeyQueuesTest, WaitingCommandsShareOneGetAndOnePut) {
  for (int i = 0; i < 3; ++i) add({"incr", "k"});
  step();
  add({"incr", "k"});
  finish();
  EXPECT_EQ(replies_, (Replies{"1", "2", "3", "4"}));
  EXPECT_EQ(queues_.counters().gets, 2U);
  EXPECT_EQ(queues_.counters().puts, 2U);
}

TEST_F(KeyQueuesTest, OverwritesBeforeADeleteStillShareAPut) {
  for (int i = 0; i < 100; ++i) add({"set", "k", "v"});
  add({"del", "k"});
  finish();
  EXPECT_EQ(replies_.back(), "1");
  EXPECT_EQ(queues_.counters().puts, 1U);
}

TEST_F(KeyQueuesTest, TheDeleteOfAFlushReadsNothingAndRunsAlone) {
  const auto done = [](const KeyOutcome& outcome) { EXPECT_FALSE(outcome.failure); };
  queues_.add(
      "redis", "k",
      {.steps = {{find_key_command("del"), {"del", "k"}}}, .done = done, .deletes_unread = true});
  add({"set", "k", "v"});
  const auto put = std::get<msg::ClientPut>(next_request());
  EXPECT_TRUE(put.tombstone);
  EXPECT_EQ(put.condition, ConditionKind::none);
  finish();
  EXPECT_EQ(cluster_.value, "v");
  EXPECT_EQ(queues_.counters().gets, 0U);
}

TEST_F(KeyQueuesTest, TheDeleteOfAFlushIsNotRepeatedAfterAnUnknownResult) {
  bool has_failed = false;
  const auto done = [&](const KeyOutcome& outcome) { has_failed = outcome.failure.has_value(); };
  queues_.add(
      "redis", "k",
      {.steps = {{find_key_command("del"), {"del", "k"}}}, .done = done, .deletes_unread = true});
  next_request();
  msg::PutDone unknown;
  unknown.answer = Answer::unknown;
  cluster_.deliver(unknown);
  EXPECT_TRUE(has_failed);
  EXPECT_TRUE(queues_.is_idle());
}

TEST_F(KeyQueuesTest, AConflictRunsTheBatchAgain) {
  add({"incr", "k"});
  step();
  cluster_.store("10");
  finish();
  EXPECT_EQ(replies_, Replies{"11"});
}

TEST_F(KeyQueuesTest, AReadIsNeverAnsweredFromARememberedValue) {
  add({"set", "k", "mine"});
  const ClientReply stored = cluster_.carry_out(next_request());
  cluster_.store("theirs");
  add({"get", "k"});
  cluster_.deliver(stored);
  queues_.advance();
  finish();
  EXPECT_EQ(replies_, (Replies{"OK", "theirs"}));
}

TEST_F(KeyQueuesTest, AReadIsNeverAnsweredFromAGetThatBeganBeforeIt) {
  add({"get", "k"});
  const ClientReply read = cluster_.carry_out(next_request());
  cluster_.store("newer");
  add({"get", "k"});
  cluster_.deliver(read);
  finish();
  EXPECT_EQ(replies_, (Replies{"0", "newer"}));
}

TEST_F(KeyQueuesTest, APutThatMayBeStoredIsReportedAndNotMadeAgain) {
  add({"get", "k"}, 1);
  add({"get", "k"}, 2);
  add({"incr", "k"}, 2);
  step();
  auto done = std::get<msg::PutDone>(cluster_.carry_out(next_request()));
  done.answer = Answer::unknown;
  cluster_.deliver(done);
  finish();
  EXPECT_EQ(replies_, (Replies{"1", "TRYAGAIN", "UNKNOWN"}));
  EXPECT_EQ(cluster_.value, "1");
}

TEST_F(KeyQueuesTest, ARelativeTimeGoesOutAsATtlAndIsReadBackBeforeItIsKept) {
  add({"set", "k", "1", "ex", "10"});
  const auto put = std::get<msg::ClientPut>(next_request());
  EXPECT_EQ(put.condition, ConditionKind::none);
  EXPECT_EQ(put.ttl, 10s);
  EXPECT_EQ(put.expires_at, WallTime());
  add({"incr", "k"});
  step();
  EXPECT_TRUE(std::holds_alternative<msg::ClientGet>(next_request()));
}

TEST_F(KeyQueuesTest, AKeyThatIsWrittenAllTheTimeIsLeftToOtherGatewaysForAMoment) {
  add({"set", "k", "1"});
  next_request();
  add({"incr", "k"});
  cluster_.time += 1s;
  step();
  queues_.advance();
  EXPECT_TRUE(cluster_.sent.empty());
  cluster_.time = queues_.next_wake();
  finish();
  EXPECT_EQ(replies_, (Replies{"OK", "2"}));
}

TEST_F(KeyQueuesTest, ATransactionThatTakesTooLongIsUndoneAsAWhole) {
  const KeyStep increment{find_key_command("incr"), {"incr", "k"}};
  const KeyStep slow{.script = [this](KeySet&) {
    cluster_.time += 1s;
    return Reply::ok();
  }};
  bool has_failed = false;
  queues_.add("redis", "k", {1, {increment, slow, increment}, {}, [&](const KeyOutcome& outcome) {
                               has_failed = outcome.failure.has_value();
                             }});
  add({"incr", "k"});
  finish();
  EXPECT_TRUE(has_failed);
  EXPECT_EQ(cluster_.value, "1");
}

TEST_F(KeyQueuesTest, APauseOfTheProcessUndoesNoTransaction) {
  const KeyStep increment{find_key_command("incr"), {"incr", "k"}};
  const KeyStep pause{.script = [this](KeySet&) {
    cluster_.time += 700ms;
    cluster_.paused += 700ms;
    return Reply::ok();
  }};
  queues_.add("redis", "k", {1, {increment, pause, increment}, {}, [](const KeyOutcome&) {}});
  finish();
  EXPECT_EQ(cluster_.value, "2");
}

TEST_F(KeyQueuesTest, InADisputeOnlyCommandsThatSetAnExpiryFail) {
  cluster_.cluster_time = WallTime();
  add({"expireat", "k", "500"});
  step();
  add({"incr", "k"});
  finish();
  EXPECT_EQ(replies_, (Replies{"TRYAGAIN", "1"}));
  EXPECT_EQ(queues_.counters().puts, 1u);
}

}  // namespace
}  // namespace kv::redis
