// The client between coordinators that answer, that say nothing, and that are not there.
#include "libkv/client/client.h"

#include <array>
#include <atomic>
#include <future>
#include <map>

#include <gtest/gtest.h>

#include "tests/kit/hand_clock.h"
#include "tests/kit/scripted_server.h"

namespace kv {
namespace {

using namespace kv::testing;

/// Records the requests, and answers ok to all but gets of the key `down`.
struct Answers {
  FrameBuilder told;
  std::vector<msg::ClientPut> puts;
  std::vector<msg::ClientGet> gets;
  uint64_t last_frame = 0;
  bool is_mute = false;

  void on(const msg::FrameNumber& frame) { last_frame = frame.number; }
  void on(msg::ClientPut&& put) {
    msg::PutDone done;
    done.id = put.id;
    told.add(done);
    puts.push_back(std::move(put));
  }
  void on(msg::ClientGet&& get) {
    msg::GetDone done;
    done.id = get.id;
    if (get.key.view() == "down") done.answer = Answer::unavailable;
    if (get.traced != 0) told.add(msg::Traced{get.id, {}, {}});
    told.add(done);
    gets.push_back(std::move(get));
  }
};

/// Answers whatever comes over one connection until it is closed, or until so many frames came.
void coordinate(int peer, Answers* answers, int frames = 1'000'000) {
  ScriptedServer::write_all(peer, server_handshake());
  ScriptedServer::read_exactly(peer, kZmtpGreetingBytes + zmtp_ready("DEALER").size());
  std::string come;
  while (frames > 0) {
    const auto header = parse_zmtp_frame_header(come, size_t{80} << 20);
    const bool whole = *header && come.size() >= (*header)->header_bytes + (*header)->body_bytes;
    if (!whole) {
      const size_t end = *header ? (*header)->header_bytes + (*header)->body_bytes : 0;
      const std::string more = ScriptedServer::read_exactly(peer, end > 0 ? end - come.size() : 1);
      if (more.empty()) return;
      come += more;
      continue;
    }
    --frames;
    const Frame frame(come.substr((*header)->header_bytes));
    come.clear();
    FrameParser parser(frame);
    ASSERT_TRUE(parser.for_each(*answers));
    if (!answers->told.empty() && !answers->is_mute)
      ScriptedServer::write_all(peer, message(std::string(answers->told.take({}).view())));
  }
}

/// A real clock that the test can set.
struct ShiftedClock final : Clock {
  Instant now() override { return steady.now() + shift; }
  WallTime wall() override { return WallTime(); }

  SteadyClock steady;
  Duration shift{};
};

class ClientTest : public ::testing::Test {
 protected:
  void start(std::vector<Endpoint> endpoints) {
    client.emplace(ClientOptions{std::move(endpoints), {}}, clock, 7);
  }
  msg::GetDone get(Duration time_left) {
    msg::ClientGet get;
    get.time_left = time_left;
    return client->get(get);
  }
  msg::ClientPut a_put(Duration time_left) {
    msg::ClientPut put;
    put.put = client->next_put_id();
    put.time_left = time_left;
    return put;
  }
  void speak(ScriptedServer& server) {
    server.serve([this](int peer) { coordinate(peer, &answers); });
  }
  /// Of the gets that came, each one's try number. REQUIRES: the client is gone, its server with
  /// it.
  std::vector<unsigned> tries() {
    other.finish();
    std::vector<unsigned> numbers;
    for (const msg::ClientGet& get : answers.gets) numbers.push_back(get.id & 0xff);
    return numbers;
  }
  Duration passed() { return clock.now() - begun; }

  Answers answers;  ///< It must outlive the threads of the servers.
  // The client goes before the servers, whose scripts end with its connections.
  ScriptedServer silent;  ///< Connects, as the kernel does for a stopped process.
  ScriptedServer other;
  ShiftedClock clock;
  const Instant begun = clock.now();
  std::optional<Client> client;
};

TEST_F(ClientTest, ASilentCoordinatorIsPassedOverWithinTheTimeoutAndThenAvoided) {
  speak(other);
  start({silent.endpoint(), other.endpoint()});
  const msg::GetDone done = get(60s);
  EXPECT_EQ(done.answer, Answer::ok) << done.detail;
  EXPECT_LT(passed(), 20s) << "not a third of its time";
  EXPECT_EQ(get(5s).answer, Answer::ok);
  client.reset();
  EXPECT_EQ(tries(), (std::vector<unsigned>{1, 0}));
}

TEST_F(ClientTest, RequestsForAnUnavailableKeyLeaveTheWindowToOthers) {
  speak(other);
  start({other.endpoint()});
  msg::ClientGet down;
  down.time_left = 10min;
  down.key = SharedBytes(std::string("down"));
  for (int i = 0; i < 1500; ++i) client->start(down, [](const ClientReply&) {});
  EXPECT_GT(client->waiting(), 1000U);
  EXPECT_EQ(get(20s).answer, Answer::ok);
}

TEST_F(ClientTest, NothingWaitsBehindASilentCoordinator) {
  speak(other);
  start({silent.endpoint(), other.endpoint()});
  size_t stored = 0;
  for (int i = 0; i < 200; ++i) {
    client->start(a_put(60s), [&](const ClientReply& reply) {
      stored += std::get<msg::PutDone>(reply).answer == Answer::ok ? 1 : 0;
    });
  }
  while (client->in_flight() > 0) client->turn(1s);
  EXPECT_EQ(stored, 200u);
  EXPECT_LT(passed(), 100 * CoordinatorLink::kSilence)
      << "all of them pass it over at the same time";
}

TEST_F(ClientTest, OnlyTheWritesThatAStoppingCoordinatorHasReadAreInDoubt) {
  std::atomic<bool> has_read = false;
  silent.serve([&has_read](int peer) {
    Answers unanswered;
    unanswered.is_mute = true;
    coordinate(peer, &unanswered, 1);
    has_read = true;
    ScriptedServer::read_exactly(peer, 1);  // The second frame has arrived, and stays unread.
    FrameBuilder closing;
    closing.add(msg::FrameNumber{unanswered.last_frame});
    ScriptedServer::write_all(peer, message(std::string(closing.take({}).view())));
  });
  speak(other);
  start({silent.endpoint(), other.endpoint()});
  client->start(a_put(60s), [](const ClientReply&) {});
  while (!has_read) client->turn(1ms);
  EXPECT_EQ(client->put(a_put(60s)).answer, Answer::ok);
  while (client->in_flight() > 0) client->turn(1s);
  client.reset();
  other.finish();
  ASSERT_EQ(answers.puts.size(), 2U);
  for (const msg::ClientPut& put : answers.puts) EXPECT_EQ(put.in_doubt, put.put.number == 1);
}

TEST_F(ClientTest, AWriteThatWasNeverSentIsUnavailable) {
  start({silent.endpoint()});
  const msg::PutDone done = client->put(a_put(100ms));
  EXPECT_EQ(done.answer, Answer::unavailable);
  EXPECT_EQ(done.detail, "tried " + silent.endpoint() + " (no answer in time)");
}

TEST_F(ClientTest, WritesDoNotPileUpForACoordinatorThatHasStoppedReading) {
  std::promise<void> over;
  silent.serve([end = over.get_future().share()](int peer) {
    ScriptedServer::write_all(peer, server_handshake());
    end.wait();
  });
  start({silent.endpoint()});
  const auto put_until = [this](Answer wanted) {
    for (int i = 0; i < 100; ++i) {
      msg::ClientPut put = a_put(100ms);
      put.value = SharedBytes(std::string(1u << 20, 'v'));
      if (client->put(put).answer == wanted) return true;
    }
    return false;
  };
  EXPECT_TRUE(put_until(Answer::unknown));
  EXPECT_TRUE(put_until(Answer::unavailable)) << "all writes were queued";
  over.set_value();
}

TEST_F(ClientTest, ASilentOneThatWakesUpIsGivenWhatWasHeldForIt) {
  start({silent.endpoint()});
  std::optional<ClientReply> reply;
  client->start(a_put(30s), [&](ClientReply got) { reply = std::move(got); });
  while (passed() < 2 * CoordinatorLink::kSilence) client->turn(20ms);
  ASSERT_FALSE(reply);
  speak(silent);
  while (!reply) client->turn(1s);
  client.reset();
  silent.finish();
  EXPECT_EQ(std::get<msg::PutDone>(*reply).answer, Answer::ok);
  ASSERT_EQ(answers.puts.size(), 1u);
  EXPECT_EQ(answers.puts[0].try_number, 0u);
  // What is left of the first try's time, a third of the whole.
  EXPECT_LE(answers.puts[0].time_left, 10s - 2 * CoordinatorLink::kSilence);
  EXPECT_GT(answers.puts[0].time_left, 5s);
}

TEST_F(ClientTest, OneThatClosesBeforeItsReadyIsPassedOverAtOnce) {
  silent.serve([](int) {});
  speak(other);
  start({silent.endpoint(), other.endpoint()});
  EXPECT_EQ(get(60s).answer, Answer::ok);
  EXPECT_LT(passed(), 10s) << "not a third of its time";
  client.reset();
  EXPECT_EQ(tries(), std::vector<unsigned>{1});
}

TEST_F(ClientTest, APutBehindTheEndOfAConnectionIsNotInDoubt) {
  Answers first;
  silent.serve([&first](int peer) { coordinate(peer, &first, 1); });
  speak(other);
  start({silent.endpoint(), other.endpoint()});
  EXPECT_EQ(client->put(a_put(5s)).answer, Answer::ok);
  silent.finish();
  EXPECT_EQ(client->put(a_put(5s)).answer, Answer::ok);
  client.reset();
  other.finish();
  EXPECT_EQ(first.puts.size(), 1u);
  ASSERT_EQ(answers.puts.size(), 1u);
  EXPECT_EQ(answers.puts[0].try_number, 1u);
  EXPECT_FALSE(answers.puts[0].in_doubt);
}

TEST_F(ClientTest, AnIdleClientReturnsToACoordinatorThatHasRestarted) {
  other.serve([this](int peer) { coordinate(peer, &answers, 1); });
  start({other.endpoint(), "ipc:///nonexistent"});
  ASSERT_EQ(get(60s).answer, Answer::ok);
  other.finish();
  clock.shift += 10min;
  speak(other);
  EXPECT_EQ(get(60s).answer, Answer::ok);
  client.reset();
  // Only a busy machine makes the new connection late, and so causes a retry.
  const bool was_prompt = passed() - clock.shift < CoordinatorLink::kSilence;
  EXPECT_TRUE(tries().back() == 0 || !was_prompt);
}

TEST_F(ClientTest, APutThatMeetsTwoEndedConnectionsIsNotInDoubt) {
  std::array<std::promise<int>, 2> peers;
  other.serve([&](int peer) {
    peers[1].set_value(peer);
    coordinate(peer, &answers);
  });
  start({silent.endpoint(), other.endpoint()});
  ASSERT_EQ(get(60s).answer, Answer::ok);
  // Both connections are open from now on, and requests go to the second endpoint.
  std::promise<void> greeted;
  silent.serve([&](int peer) {
    peers[0].set_value(peer);
    ScriptedServer::write_all(peer, server_handshake());
    greeted.set_value();
    ScriptedServer::read_all(peer);
  });
  greeted.get_future().wait();
  for (int i = 0; i < 3; ++i) client->turn(0s);

  // The client gets no hint from the time that passes.
  const Instant before = clock.now();
  for (std::promise<int>& peer : peers) ::shutdown(peer.get_future().get(), SHUT_RDWR);
  silent.finish();
  other.finish();
  clock.shift -= clock.now() - before;
  EXPECT_EQ(client->put(a_put(300ms)).answer, Answer::unavailable);
}

TEST_F(ClientTest, WhatIsOverAtOnceIsToldByTheNextTurn) {
  start({"tcp://192.0.2.1:1"});
  std::optional<ClientReply> reply;
  client->start(a_put(20s), [&](ClientReply got) { reply = std::move(got); });
  EXPECT_FALSE(reply);
  EXPECT_EQ(client->in_flight(), 1u);
  client->turn(20s);
  ASSERT_TRUE(reply);
  EXPECT_EQ(std::get<msg::PutDone>(*reply).answer, Answer::denied);
  EXPECT_EQ(client->in_flight(), 0u);
  EXPECT_LT(passed(), 10s);
}

TEST_F(ClientTest, ManyRequestsLeaveBeforeTheNextTurn) {
  other.serve([this](int peer) { coordinate(peer, &answers, 2); });
  start({other.endpoint()});
  ASSERT_EQ(get(5s).answer, Answer::ok);
  for (int i = 0; i < 40; ++i) client->start(a_put(5s), [](const ClientReply&) { ADD_FAILURE(); });
  client.reset();
  other.finish();
  EXPECT_EQ(answers.puts.size(), 32u);
}

TEST_F(ClientTest, ManyPutsForAClosedConnectionAreUnavailableAndNotUnknown) {
  other.serve([this](int peer) { coordinate(peer, &answers, 1); });
  start({other.endpoint()});
  ASSERT_EQ(get(5s).answer, Answer::ok);
  other.finish();
  std::map<Answer, int> counts;
  for (int i = 0; i < 100; ++i)
    client->start(a_put(300ms), [&](const ClientReply& reply) {
      ++counts[std::get<msg::PutDone>(reply).answer];
    });
  EXPECT_TRUE(counts.empty());
  while (client->in_flight() > 0) client->turn(1s);
  EXPECT_EQ(counts[Answer::unavailable], 100);
}

/// A program that blocks for longer than its requests' timeout. Its clock jumps instead.
class BlockedCallerTest : public ::testing::Test, public Clock {
 protected:
  Instant now() override { return steady.now() + blocked; }
  WallTime wall() override { return {}; }
  void block() { blocked += 2h; }

  void start(ClientOptions options) {
    options.endpoints = {server.endpoint()};
    client.emplace(std::move(options), *this, 7);
  }
  void speak() {
    server.serve([this](int peer) { coordinate(peer, &answers); });
  }
  void start_gets(int count, Duration timeout = 10min) {
    msg::ClientGet get;
    get.time_left = timeout;
    for (int i = 0; i < count; ++i)
      client->start(get, [this](const ClientReply& reply) {
        ++counts[std::get<msg::GetDone>(reply).answer];
      });
  }
  void finish() {
    while (client->in_flight() > 0) client->turn(1s);
  }

  SteadyClock steady;
  Duration blocked{};
  std::map<Answer, int> counts;
  Answers answers;
  ScriptedServer server;
  std::optional<Client> client;
};

TEST_F(BlockedCallerTest, RequestsSurviveWhetherTheyAreQueuedHeldOrSent) {
  start({.endpoints = {}, .pauses_timeouts_between_turns = true});
  start_gets(300);
  ASSERT_GT(client->waiting(), 0U);
  block();
  client->turn(0s);
  ASSERT_TRUE(counts.empty());
  server.serve([](int) {});  // The client has given up its first attempt to connect.
  speak();
  while (counts.empty()) client->turn(1s);
  while (client->in_flight() > 0) {
    block();
    client->turn(1s);
  }
  EXPECT_EQ(counts, (std::map<Answer, int>{{Answer::ok, 300}}));
}

TEST_F(BlockedCallerTest, RequestsSurviveATraceThatBlocks) {
  start({.endpoints = {},
         .on_trace = [this](const RequestTrace&) { block(); },
         .pauses_timeouts_between_turns = true});
  speak();
  start_gets(300);
  finish();
  EXPECT_GT(blocked, 0s);
  EXPECT_EQ(counts, (std::map<Answer, int>{{Answer::ok, 300}}));
}

TEST_F(BlockedCallerTest, ARequestGainsNoTimeFromABlockBeforeItsStart) {
  start({.endpoints = {}, .pauses_timeouts_between_turns = true});
  block();
  start_gets(1, 50ms);
  finish();
  EXPECT_EQ(counts[Answer::unavailable], 1);
}

TEST_F(BlockedCallerTest, ByDefaultTheTimeoutsRunBetweenTurns) {
  start({});
  start_gets(300);
  block();
  client->turn(0s);
  EXPECT_EQ(counts[Answer::unavailable], 300);
}

/// A coordinator without sockets. It is the only member of its data centre.
struct FakeCoordinator : Answers {
  enum class State { running, paused, down };

  explicit FakeCoordinator(MemberNumber member) : number(member) {}
  Endpoint endpoint() const { return "ipc:///" + std::to_string(number); }
  /// Ends its connections, and drops the replies that the client has not read.
  void crash() {
    state = State::down;
    ++crashes;
  }

  using Answers::on;
  void on(msg::GetRoutes&& probe) {
    msg::Routes routes;
    routes.id = probe.id;
    routes.member = number;
    routes.dc = std::to_string(number);
    routes.clock = clock_name;
    routes.is_saturated = is_saturated;
    routes.now = Duration(probe.id) + 24h;
    routes.has_ring = probe.with_ring;
    routes.ring.members.push_back({number, endpoint()});
    told.add(routes);
  }

  const MemberNumber number;
  State state = State::running;  ///< While it is paused, no handshake ends.
  bool is_full = false;          ///< Its sockets take no bytes.
  uint64_t clock_name = 0;       ///< If set, it is on another host, whose clock is a day ahead.
  bool is_saturated = false;
  bool holds_replies = false;
  int crashes = 0;
};

class FakeSocket final : public ClientSocket {
 public:
  explicit FakeSocket(FakeCoordinator& peer) : peer_(peer), crashes_(peer.crashes) {}

  Result<bool> advance() override {
    KV_TRY(status());
    return peer_.state == FakeCoordinator::State::running;
  }
  Status queue(const Frame& frame) override {
    KV_TRY(status());
    if (peer_.is_full) return fail(ErrorKind::busy, "the socket is full");
    EXPECT_TRUE(FrameParser(frame).for_each(peer_));
    replies_.push_back(peer_.told.take({}));
    return {};
  }
  Status flush() override { return status(); }
  Result<std::optional<Frame>> try_receive() override {
    KV_TRY(status());
    if (read_ == replies_.size() || peer_.holds_replies) return std::nullopt;
    return replies_[read_++];
  }
  LinkState measure(Instant /*now*/) override { return {}; }

  int fd() const override { return -1; }
  bool wants_write() const override { return peer_.is_full; }
  size_t unsent_bytes() const override { return 0; }
  bool is_tcp() const override { return peer_.clock_name != 0; }
  bool is_looking_up() const override { return false; }
  const std::string& chosen_address() const override { return no_address_; }
  bool is_local() const override { return false; }
  bool has_ended() const override { return peer_.crashes != crashes_; }

 private:
  Status status() const {
    if (has_ended()) return fail(ErrorKind::unavailable, "connection reset");
    return {};
  }

  FakeCoordinator& peer_;
  const int crashes_;
  const std::string no_address_;
  std::vector<Frame> replies_;
  size_t read_ = 0;
};

/// A caller that is absent at exact moments, with a coordinator in each of two data centres.
class AbsentCallerTest : public ::testing::Test, public ClientNetwork {
 protected:
  Result<std::unique_ptr<ClientSocket>> begin(const Endpoint& endpoint) override {
    FakeCoordinator& peer = endpoint == home.endpoint() ? home : away;
    if (peer.state == FakeCoordinator::State::down)
      return fail(ErrorKind::unavailable, "connection refused");
    return std::make_unique<FakeSocket>(peer);
  }
  uint64_t clock_name() const override { return 1; }

  /// Returns when the client has learned its home.
  void start(std::vector<Endpoint> endpoints, bool pauses_timeouts) {
    client.emplace(ClientOptions{.endpoints = std::move(endpoints),
                                 .routing = {.enabled = true},
                                 .pauses_timeouts_between_turns = pauses_timeouts,
                                 .network = this},
                   clock, 7);
    client->learn_ring_now();
    run_for(10ms);
  }
  void run_for(Duration time) {
    const std::array ready{pollfd{-1, POLLIN, POLLIN}};
    for (const Instant end = clock.time + time; clock.time < end;) {
      clock.time += 1ms;
      client->turn_after_poll(ready);
    }
  }
  /// The caller returns with a get, because turn_after_poll() would take the time for a poll.
  void be_absent_for(Duration time) {
    clock.time += time;
    msg::ClientGet get;
    get.time_left = 60s;
    client->start(get, [](const ClientReply&) {});
    ASSERT_EQ(client->waiting(), 0U);
  }
  void start_put(Duration timeout) {
    msg::ClientPut put;
    put.put = client->next_put_id();
    put.time_left = timeout;
    client->start(put, [this](const ClientReply& reply) {
      put_answer = std::get<msg::PutDone>(reply).answer;
    });
    client->flush();
  }
  /// The home coordinator receives a put, and crashes before the client has read its reply.
  void leave_put_in_doubt(Duration timeout) {
    start_put(timeout);
    ASSERT_EQ(home.puts.size(), 1U);
    home.crash();
  }
  /// The retry of a put in doubt waits for a handshake, which ends only after the absence.
  void hold_retry_during(Duration absence) {
    start({home.endpoint()}, /*pauses_timeouts=*/true);
    leave_put_in_doubt(3s);
    home.state = FakeCoordinator::State::paused;
    run_for(50ms);
    be_absent_for(absence);
    home.state = FakeCoordinator::State::running;
    run_for(3s);
  }

  HandClock clock;
  FakeCoordinator home{1}, away{2};
  std::optional<Answer> put_answer;
  std::optional<Client> client;
};

TEST_F(AbsentCallerTest, AfterOneReplyAPutHasADeadlineOnItsCoordinatorsClock) {
  home.clock_name = 9;
  for (const bool routes : {false, true}) {
    client.emplace(
        ClientOptions{
            .endpoints = {home.endpoint()}, .routing = {.enabled = routes}, .network = this},
        clock, 7);
    be_absent_for(0s);
    run_for(10ms);
    clock.time += 3s;
    home.puts.clear();
    start_put(3s);
    ASSERT_EQ(home.puts.size(), 1U);
    EXPECT_EQ(home.puts[0].clock, 9U);
    const Duration left = home.puts[0].until - 24h - clock.time.time_since_epoch();
    EXPECT_GT(left, 900ms);
    EXPECT_LE(left, 1s);
  }
}

TEST_F(AbsentCallerTest, OnlyABusyClientDelaysFramesAndOnlyForASaturatedCoordinator) {
  home.clock_name = 9;
  for (const bool is_saturated : {false, true}) {
    home.is_saturated = is_saturated;
    home.holds_replies = false;
    start({home.endpoint()}, /*pauses_timeouts=*/false);
    run_for(5500ms);
    const auto put = [this](int count) {
      msg::ClientPut request;
      request.time_left = 5s;
      for (int i = 0; i < count; ++i) client->start(request, [](const ClientReply&) {});
      run_for(1ms);
      return home.puts.size();
    };
    for (int round = 0; round < 10; ++round) {
      home.holds_replies = true;
      put(6);
      run_for(25ms);
      home.holds_replies = false;
      run_for(1ms);
    }
    home.puts.clear();
    home.holds_replies = true;
    EXPECT_EQ(put(7), 7U);
    EXPECT_EQ(put(1), is_saturated ? 7U : 8U);
    EXPECT_EQ(put(1), is_saturated ? 7U : 9U);
    EXPECT_TRUE(!is_saturated || client->next_wake() <= clock.time + 10ms);
    run_for(10ms);
    EXPECT_EQ(home.puts.size(), 9U);
  }
}

TEST_F(AbsentCallerTest, ShortAbsencesDoNotProlongTheWaitForADeadHome) {
  start({home.endpoint(), away.endpoint()}, /*pauses_timeouts=*/false);
  home.crash();
  run_for(1ms);
  const auto work = [this](int absences) {
    for (int i = 0; i < absences; ++i) {
      be_absent_for(150ms);
      run_for(10ms);
    }
  };
  work(2);
  EXPECT_TRUE(away.gets.empty()) << "the home has 0.4 seconds to return";
  work(1);
  EXPECT_FALSE(away.gets.empty());
}

TEST_F(AbsentCallerTest, AfterAPauseAShortRequestStillWaitsAThirdOfItsTimeForItsHome) {
  start({home.endpoint(), away.endpoint()}, /*pauses_timeouts=*/true);
  leave_put_in_doubt(450ms);
  be_absent_for(250ms);
  run_for(140ms);
  EXPECT_TRUE(away.puts.empty());
  run_for(40ms);
  EXPECT_EQ(away.puts.size(), 1U);
  EXPECT_EQ(put_answer, Answer::ok);
}

TEST_F(AbsentCallerTest, AHeldRetryInDoubtIsSentWithTheRestOfItsRealTime) {
  hold_retry_during(500ms);
  ASSERT_EQ(home.puts.size(), 2U);
  EXPECT_TRUE(home.puts[1].in_doubt);
  EXPECT_LT(home.puts[1].time_left, 500ms) << "the try had a second";
  EXPECT_GE(home.puts[1].begun_ago, 500ms);
  EXPECT_EQ(put_answer, Answer::ok);
}

// The retry could bring back a value that others have replaced meanwhile.
TEST_F(AbsentCallerTest, AHeldRetryInDoubtIsNotSentLongAfterItsTimeout) {
  hold_retry_during(2h);
  EXPECT_EQ(home.gets.size(), 1U) << "the new connection works";
  EXPECT_EQ(home.puts.size(), 1U);
  EXPECT_EQ(put_answer, Answer::unknown);
}

TEST_F(AbsentCallerTest, ARetryInDoubtThatTheSocketHasNotTakenIsNotSentLongAfterItsTimeout) {
  start({home.endpoint()}, /*pauses_timeouts=*/true);
  leave_put_in_doubt(3s);
  home.state = FakeCoordinator::State::running;
  home.is_full = true;
  run_for(100ms);
  be_absent_for(2h);
  home.is_full = false;
  run_for(3s);
  EXPECT_EQ(home.gets.size(), 1U);
  EXPECT_EQ(home.puts.size(), 1U);
  EXPECT_EQ(put_answer, Answer::unknown);
}

TEST_F(AbsentCallerTest, TheWithdrawalOfUnsentBytesKeepsTheRepliesThatHaveArrived) {
  start({home.endpoint()}, /*pauses_timeouts=*/true);
  leave_put_in_doubt(3s);
  home.state = FakeCoordinator::State::running;
  for (int turns = 0; turns < 1000 && home.puts.size() < 2; ++turns) run_for(1ms);
  ASSERT_FALSE(put_answer) << "the reply to the retry must be unread";
  home.is_full = true;
  be_absent_for(0s);
  be_absent_for(2h);
  client->flush();
  home.is_full = false;
  run_for(1s);
  EXPECT_EQ(put_answer, Answer::ok);
  EXPECT_EQ(home.gets.size(), 2U);
}

TEST_F(AbsentCallerTest, AnUnsentTryOfAPutThatHasEndedElsewhereIsNotSentAfterAnAbsence) {
  start({home.endpoint(), away.endpoint()}, /*pauses_timeouts=*/false);
  home.is_full = true;
  start_put(3s);
  run_for(3s);
  ASSERT_EQ(put_answer, Answer::ok);
  be_absent_for(2h);
  home.is_full = false;
  run_for(1s);
  EXPECT_TRUE(home.puts.empty());
}

TEST_F(AbsentCallerTest, AHeldRetryWhoseTimeHasPassedIsFollowedByAnotherAtOnce) {
  start({home.endpoint()}, /*pauses_timeouts=*/true);
  leave_put_in_doubt(3s);
  home.state = FakeCoordinator::State::paused;
  run_for(50ms);
  be_absent_for(2s);
  home.state = FakeCoordinator::State::running;
  run_for(200ms);
  EXPECT_EQ(put_answer, Answer::ok);
}

TEST_F(AbsentCallerTest, AHandshakeThatEndsDuringAnAbsenceDoesNotCountAgainstTheCoordinator) {
  client.emplace(ClientOptions{.endpoints = {home.endpoint(), away.endpoint()},
                               .pauses_timeouts_between_turns = true,
                               .network = this},
                 clock, 7);
  be_absent_for(0s);
  home.crash();
  home.state = FakeCoordinator::State::running;
  be_absent_for(1min);
  run_for(100ms);
  EXPECT_EQ(home.gets.size(), 2U);
  EXPECT_TRUE(away.gets.empty());
}

}  // namespace
}  // namespace kv
