#include "libkv/client/client_request.h"

#include <gtest/gtest.h>

#include "libkv/protocol/messages/detail_codes.h"

namespace kv {
namespace {

class RequestDriver {
 public:
  explicit RequestDriver(ClientMessage message)
      : random_(1), request_({}, {&router_, 100, &random_}, std::move(message)) {
    request_.start(now_, &act());
  }

  ClientActions& act() { return actions_ = ClientActions(); }
  void tick(Duration passed) {
    now_ += passed;
    request_.on_tick(now_, &act());
  }
  void tick_to_wake() { tick(*actions_.wake_at - now_); }
  template <typename M>
  void reply(msg::RequestId id, Answer answer) {
    M done;
    done.id = id;
    done.answer = answer;
    request_.on_reply(done, now_, &act());
  }
  void reply(const msg::PutDone& done) { request_.on_reply(done, now_, &act()); }
  Router& router() { return router_; }
  Duration passed() const { return now_ - Instant(); }
  void underway(msg::RequestId id, Duration time) {
    request_.on_underway({id, time}, now_, &act());
  }
  void no_connection(size_t endpoint, const Error& why = {ErrorKind::unavailable, "no such file"}) {
    request_.on_connect_failed(endpoint, why, now_, &act());
  }
  void transfer(size_t endpoint, Duration time) {
    request_.on_transfer(endpoint, now_ + time, &act());
  }
  void postpone(Duration time) {
    now_ += time;
    request_.postpone(time, &act());
  }
  void note_old_connection(size_t endpoint) { request_.note_old_connection(endpoint); }
  void disconnect(size_t endpoint) { request_.on_disconnected(endpoint, now_, &act()); }
  const msg::ClientPut& put() const { return std::get<msg::ClientPut>(actions_.send->message); }
  const msg::PutDone& put_done() const { return std::get<msg::PutDone>(*actions_.reply); }

  ClientActions actions_;

 private:
  Instant now_;
  Router router_{{"ipc:a", "ipc:b"}, {}, 0, 0};
  Random random_;
  ClientRequest request_;
};

msg::ClientPut a_put() {
  msg::ClientPut put;
  put.put = {5, 6};
  put.time_left = 3s;
  return put;
}

msg::PutDone from_rounds(msg::RequestId id, Answer answer, std::vector<Ballot> made_in = {}) {
  msg::PutDone done;
  done.id = id;
  done.answer = answer;
  done.from_rounds = true;
  if (!made_in.empty()) done.made_over = {{7, 7}};
  done.made_in = std::move(made_in);
  return done;
}

msg::ClientGet a_get() {
  msg::ClientGet get;
  get.time_left = 3s;
  return get;
}

TEST(ClientRequest, AFewFailedConnectionsDoNotUseUpTheRetriesOfASlowLink) {
  RequestDriver client(a_put());
  const msg::RequestId first = client.put().id;
  client.transfer(0, 5s);
  client.tick(5s);
  client.reply<msg::PutDone>(first, Answer::late);
  int failures = 0;
  while (!client.actions_.reply) {
    failures += client.actions_.send ? 1 : 0;
    client.actions_.send ? client.no_connection(client.actions_.send->endpoint)
                         : client.tick_to_wake();
  }
  EXPECT_EQ(failures, 10);
  EXPECT_LT(client.passed(), 8s);
}

TEST(ClientRequest, ATryThatTheCoordinatorCallsTooShortIsFollowedByALongerOne) {
  RequestDriver client(a_put());
  msg::PutDone late;
  late.id = client.put().id;
  late.answer = Answer::late;
  late.detail = try_too_short_detail("late");
  client.tick(600ms);
  client.reply(late);
  client.tick_to_wake();
  EXPECT_EQ(client.put().time_left, 1800ms);
}

TEST(ClientRequest, TooLargeEndsAGetAndItsCoordinatorHasServedIt) {
  RequestDriver client(a_get());
  client.tick(1ms);
  client.reply<msg::GetDone>(100, Answer::too_large);
  EXPECT_EQ(std::get<msg::GetDone>(client.actions_.reply.value()).answer, Answer::too_large);
  EXPECT_TRUE(client.router().has_served(a_get(), 0, Instant()));
}

TEST(ClientRequest, APostponedPutKeepsItsTimeoutAndReportsItsTrueAge) {
  RequestDriver client(a_put());
  client.postpone(500ms);
  client.tick_to_wake();
  EXPECT_EQ(client.passed(), 1500ms);
  EXPECT_EQ(client.put().begun_ago, 1500ms);
  EXPECT_EQ(client.put().timeout, 3s);
}

TEST(ClientRequest, ARetryStaysWithItsCoordinatorOnlyIfTheConnectionWasOld) {
  for (const bool was_old : {false, true}) {
    RequestDriver client(a_put());
    if (was_old) client.note_old_connection(0);
    client.disconnect(0);
    client.tick_to_wake();
    EXPECT_EQ(client.actions_.send->endpoint, was_old ? 0U : 1U);
    EXPECT_TRUE(client.put().in_doubt);
  }
}

TEST(ClientRequest, APutInDoubtIsNotRepeatedLongAfterItsTimeout) {
  RequestDriver client(a_put());
  client.postpone(2h);
  while (!client.actions_.reply) {
    client.tick_to_wake();
    ASSERT_FALSE(client.actions_.send);
  }
  EXPECT_EQ(client.put_done().answer, Answer::unknown);
}

TEST(ClientRequest, APauseBeforeAPutIsInDoubtDoesNotPreventItsRetry) {
  RequestDriver client(a_put());
  client.postpone(2h);
  client.no_connection(0);
  client.tick_to_wake();
  ASSERT_TRUE(client.actions_.send);
  EXPECT_TRUE(client.put().in_doubt);
  EXPECT_EQ(client.put().begun_ago, 1s);
}

TEST(ClientRequest, WaitsWhileItsOwnConnectionMovesALongFrame) {
  RequestDriver client(a_get());
  for (int seconds = 0; seconds < 20; ++seconds) {
    client.transfer(0, 2s);
    client.tick(1s);
    ASSERT_FALSE(client.actions_.send || client.actions_.reply);
  }
  client.transfer(1, 60s);
  client.tick(2s);
  EXPECT_TRUE(client.actions_.reply) << "another coordinator's connection does not count";
}

TEST(ClientRequest, AWriteThatASlowLinkMadeLateGetsLongerTriesButNotForEver) {
  RequestDriver client(a_put());
  msg::RequestId id = 100;
  for (; !client.actions_.reply; ++id) {
    const Duration took = client.put().time_left + 5s;
    client.underway(id, took + 1s);
    client.tick(took);
    client.reply<msg::PutDone>(id, Answer::late);
    client.tick_to_wake();
    if (client.actions_.reply) break;
    EXPECT_GT(client.put().time_left, 2 * took);
  }
  EXPECT_EQ(id, 103U);
  EXPECT_EQ(client.put_done().answer, Answer::unavailable);
}

TEST(ClientRequest, ATryThatFailsShortlyBeforeItsEndIsLengthenedOnlyAfterALongTransfer) {
  for (const Duration transfer : {100ms, 900ms}) {
    RequestDriver client(a_put());
    ASSERT_EQ(client.put().time_left, 1s);
    client.underway(100, 3s);
    client.tick(transfer);
    client.underway(100, 3s);
    client.tick(950ms - transfer);
    client.reply<msg::PutDone>(100, Answer::unavailable);
    client.tick_to_wake();
    ASSERT_TRUE(client.actions_.send);
    EXPECT_EQ(client.put().time_left > 2s, transfer == 900ms);
  }
}

TEST(ClientRequest, ARetryThatItsCoordinatorUsesUpIsFollowedByOneAsLongAsTheFirst) {
  for (const bool is_used_up : {false, true}) {
    RequestDriver driver(a_put());
    const Duration first = driver.put().time_left;
    driver.tick_to_wake();
    EXPECT_EQ(driver.put().timeout, 3s);
    driver.tick(driver.put().time_left * (is_used_up ? 15 : 12) / 16);
    driver.reply<msg::PutDone>(101, Answer::unknown);
    driver.tick_to_wake();
    EXPECT_EQ(driver.put().time_left, is_used_up ? first : (3s - driver.passed()) / 3);
  }
}

TEST(ClientRequest, ARetryThatSucceedsTooLateIsFollowedByOneAsLongAsTheFirst) {
  msg::ClientPut put = a_put();
  put.time_left = 9s;
  RequestDriver driver(put);
  driver.tick_to_wake();
  driver.tick_to_wake();
  driver.reply<msg::PutDone>(101, Answer::ok);
  driver.reply<msg::PutDone>(102, Answer::unavailable);
  driver.tick_to_wake();
  EXPECT_EQ(driver.put().time_left, 3s);
}

TEST(ClientRequest, TriesTheNextCoordinatorWithTheSamePutIdAndTheNextTryNumber) {
  RequestDriver client(a_put());
  EXPECT_EQ(client.actions_.send->endpoint, 0u);
  EXPECT_EQ(client.put().try_number, 0u);
  client.tick(1s);
  ASSERT_TRUE(client.actions_.send);
  EXPECT_EQ(client.actions_.send->endpoint, 1u);
  EXPECT_EQ(client.put().try_number, 1u);
  EXPECT_EQ(client.put().put, (PutId{5, 6}));
  EXPECT_EQ(client.put().time_left, Duration(2s) / 3) << "a time of its own";
  // The first try's success is covered by the second one.
  client.reply<msg::PutDone>(100, Answer::ok);
  EXPECT_FALSE(client.actions_.reply);
  client.reply<msg::PutDone>(101, Answer::ok);
  EXPECT_EQ(client.put_done().answer, Answer::ok);
}

TEST(ClientRequest, ALaterTryOfAGetTellsHowMuchTimeTheFirstHad) {
  RequestDriver client(a_get());
  const msg::ClientGet first = std::get<msg::ClientGet>(client.actions_.send->message);
  client.tick_to_wake();
  ASSERT_TRUE(client.actions_.send);
  const auto& second = std::get<msg::ClientGet>(client.actions_.send->message);
  EXPECT_LT(second.time_left, first.time_left);
  EXPECT_EQ(second.timeout, first.time_left);
}

TEST(ClientRequest, ALaterTryOfAPutTellsOfTheEarlierOnes) {
  RequestDriver client(a_put());
  EXPECT_EQ(client.put().begun_ago, Duration::zero());
  EXPECT_FALSE(client.put().in_doubt);
  // Its connection breaks: it may have been received, and its time is not over.
  client.tick(100ms);
  client.disconnect(0);
  client.tick_to_wake();
  const Duration past = client.put().begun_ago;
  EXPECT_GE(past, 100ms);
  EXPECT_TRUE(client.put().in_doubt);
  EXPECT_EQ(client.put().earlier_left, 1s - past);
}

TEST(ClientRequest, TheRoundsOfAnUnknownChangeGoToTheNextTryUnlessATryIsUnaccountedFor) {
  RequestDriver client(a_put());
  const msg::PutDone unknown = from_rounds(100, Answer::unknown, {{1, 2, 3, 4}});
  client.reply(unknown);
  client.tick_to_wake();
  EXPECT_EQ(client.put().made_over, unknown.made_over);
  client.reply<msg::PutDone>(client.put().id, Answer::busy);
  client.tick_to_wake();
  EXPECT_EQ(client.put().made_in, unknown.made_in);
  client.tick_to_wake();
  EXPECT_TRUE(client.put().made_over.empty());
  EXPECT_FALSE(client.put().has_all_rounds);
}

TEST(ClientRequest, TheLateSuccessOfALinearizableChangeCounts) {
  RequestDriver client(a_put());
  client.tick_to_wake();
  client.reply(from_rounds(100, Answer::ok));
  ASSERT_TRUE(client.actions_.reply);
  EXPECT_EQ(client.put_done().answer, Answer::ok);
}

TEST(ClientRequest, AnUnansweredTryIsAwaitedUntilTheTimeIsOver) {
  RequestDriver client(a_put());
  for (client.tick_to_wake(); client.actions_.send; client.tick_to_wake()) {
    client.reply(from_rounds(client.put().id, Answer::unknown));
    ASSERT_FALSE(client.actions_.reply);
  }
  EXPECT_EQ(client.passed(), 3s);
  EXPECT_EQ(client.put_done().answer, Answer::unknown);
}

TEST(ClientRequest, ATryThatOnlyLookedLeavesNoDoubtAfterALateRefusal) {
  RequestDriver client(a_put());
  client.tick_to_wake();
  client.reply(from_rounds(101, Answer::unknown));
  client.tick_to_wake();
  EXPECT_TRUE(client.put().in_doubt);
  client.reply(from_rounds(102, Answer::unknown));
  client.reply(from_rounds(100, Answer::unavailable));
  client.tick_to_wake();
  EXPECT_FALSE(client.put().in_doubt);
}

TEST(ClientRequest, TheRoundsOfOverlappingTriesAreJoined) {
  const Ballot first{1, 2, 3, 0}, second{1, 5, 6, 0};
  RequestDriver client(a_put());
  client.tick_to_wake();
  client.reply(from_rounds(101, Answer::unknown, {second}));
  client.reply(from_rounds(100, Answer::unknown, {first}));
  client.tick_to_wake();
  EXPECT_TRUE(client.put().has_all_rounds);
  EXPECT_EQ(client.put().made_in, (std::vector{second, first}));
}

TEST(ClientRequest, AConflictRulesOutEarlierTriesButNoLaterOnes) {
  RequestDriver client(a_put());
  client.tick_to_wake();
  client.reply(from_rounds(100, Answer::conflict));
  client.tick_to_wake();
  EXPECT_TRUE(client.put().in_doubt);
  client.reply(from_rounds(102, Answer::conflict));
  ASSERT_TRUE(client.actions_.reply);
  EXPECT_EQ(client.put_done().answer, Answer::conflict);
}

TEST(ClientRequest, QuickRefusalsAreRetriedForAllOfALongTimeout) {
  msg::ClientPut put = a_put();
  put.time_left = 10min;
  RequestDriver client(put);
  while (!client.actions_.reply) {
    client.reply<msg::PutDone>(client.put().id, Answer::unavailable);
    if (!client.actions_.reply) client.tick_to_wake();
  }
  EXPECT_GT(client.passed(), 9min);
}

TEST(ClientRequest, ARefusedTryOfAPutLeavesNoDoubt) {
  RequestDriver client(a_put());
  client.reply<msg::PutDone>(100, Answer::busy);
  client.tick_to_wake();
  EXPECT_EQ(client.put().try_number, 1u);
  EXPECT_FALSE(client.put().in_doubt);
}

TEST(ClientRequest, AWriteThatMayHaveBeenReceivedIsUnknown) {
  RequestDriver client(a_put());
  client.tick(3s);
  EXPECT_EQ(client.put_done().answer, Answer::unknown);
}

TEST(ClientRequest, AWriteThatNobodyReceivedIsUnavailableAndNamesWhoWasTried) {
  RequestDriver client(a_put());
  client.no_connection(0);
  ASSERT_TRUE(client.actions_.send);
  EXPECT_EQ(client.actions_.send->endpoint, 1u);
  client.no_connection(1);
  EXPECT_FALSE(client.actions_.send);
  int rounds = 0;
  while (!client.actions_.reply && ++rounds < 200) {
    client.tick_to_wake();
    while (client.actions_.send) client.no_connection(client.actions_.send->endpoint);
  }
  ASSERT_TRUE(client.actions_.reply);
  EXPECT_EQ(client.put_done().answer, Answer::unavailable);
  EXPECT_EQ(client.put_done().detail, "tried ipc:a (no such file), ipc:b (no such file)");
}

TEST(ClientRequest, EndpointsThatCanNeverWorkEndItAtOnce) {
  const Error denied{ErrorKind::denied, "stay on this host"};
  const Error invalid{ErrorKind::invalid, "names a directory"};
  for (const auto& [first, second, answer] :
       {std::tuple(denied, denied, Answer::denied), std::tuple(invalid, invalid, Answer::invalid),
        std::tuple(invalid, denied, Answer::denied), std::tuple(denied, invalid, Answer::denied)}) {
    RequestDriver client(a_put());
    client.no_connection(0, first);
    ASSERT_TRUE(client.actions_.send);
    client.no_connection(1, second);
    ASSERT_TRUE(client.actions_.reply);
    EXPECT_EQ(client.put_done().answer, answer);
    EXPECT_EQ(client.put_done().detail,
              "tried ipc:a (" + first.what + "), ipc:b (" + second.what + ")");
  }
}

TEST(ClientRequest, AnEndpointThatMayWorkYetIsWaitedFor) {
  RequestDriver client(a_put());
  client.no_connection(0, {ErrorKind::denied, "stay on this host"});
  client.no_connection(1);
  ASSERT_FALSE(client.actions_.reply);
  client.tick_to_wake();
  client.no_connection(0, {ErrorKind::denied, "stay on this host"});
  client.reply<msg::PutDone>(103, Answer::ok);
  EXPECT_EQ(client.put_done().answer, Answer::ok);
}

TEST(ClientRequest, ARejectedKeyIsDeniedAlthoughAnotherEndpointIsDown) {
  for (const auto& [code, answer] : {std::pair(ErrorCode::key_rejected, Answer::denied),
                                     std::pair(ErrorCode::none, Answer::unavailable)}) {
    RequestDriver client(a_put());
    while (!client.actions_.reply) {
      client.no_connection(0, {ErrorKind::denied, "no", code});
      client.no_connection(1);
      if (!client.actions_.reply) client.tick_to_wake();
    }
    EXPECT_EQ(client.put_done().answer, answer);
  }
}

TEST(ClientRequest, AWriteThatMayBeStoredIsUnknownWhateverBecomesOfTheEndpoints) {
  RequestDriver client(a_put());
  client.tick(1s);
  client.no_connection(1, {ErrorKind::denied, "no permission"});
  client.tick_to_wake();
  client.no_connection(0, {ErrorKind::denied, "no permission"});
  EXPECT_EQ(client.put_done().answer, Answer::unknown);
}

TEST(ClientRequest, AnOverloadedCoordinatorIsNotLeftAndWithoutBudgetGetsALongPause) {
  RequestDriver client(a_put());
  msg::PutDone refusal;
  refusal.id = 100;
  refusal.answer = Answer::busy;
  refusal.detail = "overloaded: too much";
  client.reply(refusal);
  client.tick_to_wake();
  EXPECT_EQ(client.actions_.send->endpoint, 0U);
  EXPECT_LT(client.passed(), 10ms);
  ASSERT_TRUE(client.router().retries().take(31));
  ++refusal.id;
  client.reply(refusal);
  client.tick_to_wake();
  EXPECT_EQ(client.actions_.send->endpoint, 0U);
  EXPECT_GT(client.passed(), 1s);
}

TEST(ClientRequest, WithoutBudgetALateGetIsRetriedOnlyOnceItsCoordinatorServesNobody) {
  RequestDriver client(a_get());
  ASSERT_TRUE(client.router().retries().take(32));
  client.router().on_served(a_get(), 0, Answer::ok, *client.actions_.wake_at - 1ms);
  client.tick_to_wake();
  EXPECT_FALSE(client.actions_.send);
  client.tick_to_wake();
  ASSERT_TRUE(client.actions_.send);
  EXPECT_EQ(client.actions_.send->endpoint, 1U);
}

TEST(ClientRequest, SaysWhenLateRefusalsHaveRemovedADoubt) {
  RequestDriver client(a_put());
  client.tick_to_wake();
  const msg::RequestId second = client.put().id;
  client.reply<msg::PutDone>(100, Answer::unavailable);
  client.reply<msg::PutDone>(second, Answer::unavailable);
  client.tick(1h);
  EXPECT_EQ(client.put_done().answer, Answer::unavailable);
  EXPECT_TRUE(client.put_done().detail.ends_with("nothing was stored")) << client.put_done().detail;
}

// The next endpoint may be in another data centre, where local-quorum would miss earlier writes.
TEST(ClientRequest, ACoordinatorThatAnswersLateIsNotLeft) {
  RequestDriver client(a_put());
  client.reply<msg::PutDone>(100, Answer::late);
  client.tick_to_wake();
  EXPECT_EQ(client.actions_.send->endpoint, 0U);
  EXPECT_EQ(client.router().begin(a_get(), {}), 0U);
}

TEST(ClientRequest, ASlowCoordinatorIsNotLeftWhileItServesTheKeyspace) {
  for (const auto& [keyspace, endpoint] : {std::pair("", 0U), std::pair("other", 1U)}) {
    RequestDriver client(a_get());
    msg::ClientGet served = a_get();
    served.keyspace = keyspace;
    client.router().on_served(served, 0, Answer::ok, *client.actions_.wake_at - 1ms);
    client.tick_to_wake();
    EXPECT_EQ(client.actions_.send->endpoint, endpoint);
    EXPECT_EQ(client.router().begin(a_get(), {}), endpoint);
  }
}

TEST(ClientRequest, ARefusalIsTriedAgainAfterAPause) {
  RequestDriver client(a_put());
  client.reply<msg::PutDone>(100, Answer::busy);
  EXPECT_FALSE(client.actions_.send);
  client.tick_to_wake();
  ASSERT_TRUE(client.actions_.send);
  EXPECT_EQ(client.put().try_number, 1u);
  client.reply<msg::PutDone>(101, Answer::invalid);
  EXPECT_EQ(client.put_done().answer, Answer::invalid);
}

TEST(ClientRequest, AFinalRefusalAfterATryThatMayBeStoredIsUnknown) {
  RequestDriver client(a_put());
  client.tick(1s);
  client.reply<msg::PutDone>(101, Answer::too_many_siblings);
  EXPECT_EQ(client.put_done().answer, Answer::unknown);
}

TEST(ClientRequest, AReadTakesAnyTrysAnswerAndIsOtherwiseUnavailable) {
  RequestDriver late(a_get());
  late.tick(1s);
  late.reply<msg::GetDone>(100, Answer::not_found);
  ASSERT_TRUE(late.actions_.reply);
  EXPECT_EQ(std::get<msg::GetDone>(*late.actions_.reply).answer, Answer::not_found);
  RequestDriver never(a_get());
  never.tick(1s);
  never.tick(2s);
  ASSERT_TRUE(never.actions_.reply);
  const auto& done = std::get<msg::GetDone>(*never.actions_.reply);
  EXPECT_EQ(done.answer, Answer::unavailable);
  EXPECT_EQ(done.detail, "tried ipc:a (no answer in 1.0s), ipc:b (no answer in time)");
}

// It names the cause, and the silence may be nothing but the end of the client's time.
TEST(ClientRequest, WhatTheCoordinatorSaidIsToldAfterASilentTryOfARead) {
  RequestDriver client(a_get());
  client.reply<msg::GetDone>(100, Answer::unavailable);
  client.tick_to_wake();
  client.reply<msg::GetDone>(101, Answer::busy);
  client.tick_to_wake();
  client.tick(3s);
  ASSERT_TRUE(client.actions_.reply);
  const std::string detail = std::get<msg::GetDone>(*client.actions_.reply).detail;
  EXPECT_EQ(detail, "tried ipc:a (unavailable, then no answer in time), ipc:b (busy)");
}

// Else it was asked for at another coordinator, again and again, and came nowhere.
TEST(ClientRequest, AGetWhoseValueIsOnItsWayIsWaitedFor) {
  RequestDriver client(a_get());
  EXPECT_TRUE(std::get<msg::ClientGet>(client.actions_.send->message).takes_word);
  client.underway(100, 30s);
  client.tick(29s);
  EXPECT_FALSE(client.actions_.send);
  EXPECT_FALSE(client.actions_.reply);
  client.reply<msg::GetDone>(100, Answer::ok);
  EXPECT_TRUE(client.actions_.reply);
}

TEST(ClientRequest, WordOfATryThatWasGivenUpChangesNothing) {
  RequestDriver client(a_get());
  client.tick(1s);
  ASSERT_TRUE(client.actions_.send);
  client.underway(100, 30s);
  client.tick(3s);
  EXPECT_TRUE(client.actions_.reply);
}

}  // namespace
}  // namespace kv
