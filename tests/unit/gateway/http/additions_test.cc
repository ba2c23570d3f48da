#include "libkv/gateway/http/additions.h"

#include <gtest/gtest.h>

namespace kv::http {
namespace {

class AdditionsTest : public ::testing::Test, public ClusterLink {
 protected:
  void send(ClientMessage /*request*/, std::function<void(ClientReply)> done) override {
    reply = std::move(done);
  }
  Instant now() override { return time; }
  Duration processor_time() override { return {}; }
  WallTime wall() override { return {}; }

  void SetUp() override {
    exchange->request = {"POST", "/v1/counters/n?add=1"};
    additions.begin(route_of(exchange->request).value(), exchange);
  }
  void answer_get_and_put(const char* value, Answer outcome) {
    msg::GetDone got;
    got.record = {RecordKind::linearizable, {}, {Sibling()}};
    got.record.siblings[0].value = SharedBytes::copy_of(value);
    std::exchange(reply, nullptr)(got);
    scheduler.run(time);
    msg::PutDone done;
    done.answer = outcome;
    std::exchange(reply, nullptr)(done);
    scheduler.run(time);
  }
  HttpResponse response() const { return exchange->response().value_or(HttpResponse{0}); }

  Instant time{};
  std::function<void(ClientReply)> reply;
  Scheduler scheduler;
  Additions additions{*this, scheduler, 5s};
  const std::shared_ptr<HttpExchange> exchange = std::make_shared<HttpExchange>();
};

TEST_F(AdditionsTest, AnUnknownOutcomeIsNotRepeated) {
  answer_get_and_put("1", Answer::unknown);
  EXPECT_EQ(response().status, 504u);
  EXPECT_FALSE(reply);
  EXPECT_TRUE(additions.is_idle());
}

TEST_F(AdditionsTest, AConflictIsRepeatedOnTheNewValue) {
  answer_get_and_put("1", Answer::conflict);
  answer_get_and_put("7", Answer::ok);
  EXPECT_EQ(response().body.view(), "8");
}

TEST_F(AdditionsTest, ConflictsUntilTheDeadlineAddNothing) {
  time += 5s;
  answer_get_and_put("1", Answer::conflict);
  EXPECT_EQ(response().status, 503u);
  EXPECT_FALSE(reply);
}

}  // namespace
}  // namespace kv::http
