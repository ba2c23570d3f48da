#include "libkv/client/run_queue.h"

#include <cmath>
#include <functional>
#include <map>
#include <set>

#include <gtest/gtest.h>

#include "libkv/base/limits.h"
#include "libkv/base/random.h"
#include "libkv/coordinator/plan/reply_limit.h"

namespace kv {
namespace {

ClientMessage put_of(const std::string& key) {
  msg::ClientPut put;
  put.key = SharedBytes(key);
  return put;
}

ClientMessage put_of_new_key() {
  static unsigned keys = 0;
  return put_of(std::to_string(++keys));
}

ClientMessage get_of(const std::string& key) {
  msg::ClientGet get;
  get.key = SharedBytes(key);
  return get;
}

/// The reply's id is the number of the request that it answers.
ClientReply reply_to(const RunQueue::Next& sent, const SharedBytes& value = {}) {
  if (std::holds_alternative<msg::ClientPut>(sent.request)) {
    msg::PutDone done;
    done.id = sent.number;
    return done;
  }
  msg::GetDone done;
  done.id = sent.number;
  done.record.siblings.emplace_back().value = value;
  limit_reply(std::get<msg::ClientGet>(sent.request).reply_bytes_max, &done);
  return done;
}

constexpr size_t kLargestValue = limits::value_bytes_max_default;

SharedBytes value_of(size_t bytes) {
  static const SharedBytes kLargest(std::string(kLargestValue, 'v'));
  return kLargest.slice(kLargest.view().substr(0, bytes));
}

uint64_t accepted_by(const RunQueue::Next& sent) {
  return std::get<msg::ClientGet>(sent.request).reply_bytes_max;
}

uint64_t id_of(const ClientReply& reply) {
  return std::visit([](const auto& done) { return done.id; }, reply);
}

/// Returns the numbers of all that can be sent, with a bar before each run.
std::string runs_of(RunQueue& queue, Instant now = {}) {
  std::string text;
  while (const auto next = queue.next(now))
    text.append(next->continues_run ? " " : "|").append(std::to_string(next->number));
  return text;
}

TEST(RunQueue, SendsThePartitionOfTheOldestRequestFirst) {
  RunQueue queue({.run_requests = 3});
  for (const uint32_t partition : {7U, 2U, 7U, 5U, 2U, 7U, 7U})
    queue.add(put_of_new_key(), partition);
  EXPECT_EQ(runs_of(queue), "|1 3 6|2 5|4|7");
}

TEST(RunQueue, ReadsAheadOnlyUntilTheOldestRunIsComplete) {
  RunQueue queue({.run_requests = 2});
  for (const uint32_t partition : {1U, 2U, 2U, 3U}) queue.add(put_of_new_key(), partition);
  EXPECT_FALSE(queue.is_full());
  queue.expect_more(true);
  EXPECT_EQ(runs_of(queue), "");
  queue.add(put_of_new_key(), 1);
  EXPECT_TRUE(queue.is_full());
  EXPECT_EQ(runs_of(queue), "|1 5|2 3");
  queue.expect_more(false);
  EXPECT_EQ(runs_of(queue), "|4");
}

TEST(RunQueue, ASparseStreamWaitsASecondAtMost) {
  RunQueue queue({});
  queue.expect_more(true);
  const Instant start(1h);
  queue.add(put_of("a"), 1);
  EXPECT_EQ(runs_of(queue, start), "");
  queue.add(put_of("b"), 2);
  EXPECT_EQ(runs_of(queue, start + 500ms), "");
  queue.add(put_of("c"), 1);
  EXPECT_EQ(runs_of(queue, start + 999ms), "");
  EXPECT_EQ(runs_of(queue, start + 1s), "|1 3");
  EXPECT_EQ(runs_of(queue, start + 1500ms), "|2");
}

TEST(RunQueue, AWriteWaitsForTheLastOneOfItsKeyWithoutHoldingUpOthers) {
  RunQueue queue({});
  // The second write has another partition, as if the ring had been learned meanwhile.
  queue.add(put_of("a"), 0);
  queue.add(put_of("a"), 4);
  queue.add(put_of("b"), 4);
  EXPECT_EQ(runs_of(queue), "|1|3");
  queue.on_reply(1, msg::PutDone());
  EXPECT_EQ(runs_of(queue), "|2");
  EXPECT_TRUE(queue.take());
  EXPECT_TRUE(queue.has_write_of("a"));
  queue.on_reply(2, msg::PutDone());
  EXPECT_TRUE(queue.take());
  EXPECT_FALSE(queue.has_write_of("a"));
}

TEST(RunQueue, WithoutOrderAStuckRequestHoldsUpNoOthers) {
  RunQueue queue({.is_ordered = false, .bytes = 10 * RunQueue::kRequestBytes});
  queue.add(put_of("stuck"), 0);
  EXPECT_EQ(runs_of(queue), "|1");
  for (uint64_t number = 2; number < 100; ++number) {
    ASSERT_FALSE(queue.is_full());
    queue.add(put_of("key"), 1);
    queue.on_reply(queue.next({}).value().number, msg::PutDone());
    ASSERT_EQ(queue.take().value().number, number);
  }
  EXPECT_EQ(queue.size(), 1U);
}

TEST(RunQueue, OnlyTheOldestGetMayReserveMoreThanTheMemory) {
  RunQueue queue({.bytes = 10'000});
  for (int i = 0; i < 2; ++i) queue.add(get_of("key"), 0);
  const RunQueue::Next first = queue.next({}).value(), second = queue.next({}).value();
  queue.on_reply(2, reply_to(second, value_of(50'000)));
  EXPECT_FALSE(queue.next({}));
  queue.on_reply(1, reply_to(first, value_of(50'000)));
  EXPECT_FALSE(queue.take());
  for (uint64_t number = 1; number <= 2; ++number) {
    const RunQueue::Next again = queue.next({}).value();
    EXPECT_EQ(again.number, number);
    EXPECT_GT(queue.bytes(), 50'000U);
    queue.on_reply(number, reply_to(again, value_of(50'000)));
    EXPECT_FALSE(queue.next({}));
    EXPECT_EQ(std::get<msg::GetDone>(queue.take().value().reply).record.value_bytes(), 50'000U);
  }
}

TEST(RunQueue, KeepsAReplyThatIgnoresItsReservation) {
  RunQueue queue({.bytes = 10'000});
  for (int i = 0; i < 2; ++i) queue.add(get_of("key"), 0);
  EXPECT_EQ(runs_of(queue), "|1 2");
  queue.on_reply(2, reply_to({2, get_of("key")}, value_of(50'000)));
  EXPECT_GT(queue.bytes(), 50'000U);
  queue.add(get_of("key"), 0);
  queue.on_reply(1, reply_to({1, get_of("key")}));
  EXPECT_TRUE(queue.take());
  EXPECT_EQ(runs_of(queue), "");
  EXPECT_EQ(std::get<msg::GetDone>(queue.take().value().reply).record.value_bytes(), 50'000U);
  EXPECT_EQ(runs_of(queue), "|3");
}

TEST(RunQueue, TheCallersOwnLimitIsFinal) {
  RunQueue queue({});
  ClientMessage get = get_of("key");
  std::get<msg::ClientGet>(get).reply_bytes_max = 10;
  queue.add(get, 0);
  queue.on_reply(1, reply_to(queue.next({}).value(), value_of(11)));
  EXPECT_EQ(std::get<msg::GetDone>(queue.take().value().reply).needed_bytes, 11U);
}

TEST(RunQueue, ARefusalEndsTheGetsThatWouldBeSentAgain) {
  RunQueue queue({.bytes = 10'000});
  for (int i = 0; i < 2; ++i) queue.add(get_of("key"), 0);
  const RunQueue::Next first = queue.next({}).value(), second = queue.next({}).value();
  queue.on_reply(2, reply_to(second, value_of(50'000)));
  queue.add(get_of("key"), 0);
  queue.refuse_rest(Answer::unavailable, "not sent");
  queue.on_reply(1, reply_to(first, value_of(50'000)));
  EXPECT_EQ(runs_of(queue), "");
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(std::get<msg::GetDone>(queue.take().value().reply).detail, "not sent");
  EXPECT_EQ(queue.bytes(), 0U);
}

struct Traffic {
  size_t requests = 0, round_trips = 0;
};

/// Gets values with the default settings. Each round trip answers all that could be sent.
Traffic traffic_of(size_t gets, const std::function<size_t(uint64_t number)>& size_of) {
  RunQueue queue({});
  Random random(1);
  Traffic traffic;
  for (size_t added = 0; added < gets || queue.size() > 0; ++traffic.round_trips) {
    std::vector<RunQueue::Next> in_flight;
    do {
      for (; added < gets && !queue.is_full(); ++added)
        queue.add(get_of("key"), static_cast<uint32_t>(random.below(256)));
      while (auto next = queue.next({})) in_flight.push_back(std::move(*next));
    } while (added < gets && !queue.is_full());
    traffic.requests += in_flight.size();
    for (const RunQueue::Next& sent : in_flight)
      queue.on_reply(sent.number, reply_to(sent, value_of(size_of(sent.number))));
    while (queue.take()) continue;
  }
  return traffic;
}

TEST(RunQueue, LargeValuesAreAskedForOnce) {
  const Traffic traffic = traffic_of(5000, [](uint64_t) { return kLargestValue; });
  EXPECT_LE(traffic.requests, 5000U + 256) << "only the gets before the first reply are refused";
  EXPECT_LT(traffic.round_trips, 5000U / 20);
}

TEST(RunQueue, SmallValuesKeepAWideWindowBesideAFewLargeOnes) {
  const Traffic traffic =
      traffic_of(100'000, [](uint64_t number) { return number % 1000 == 0 ? kLargestValue : 100; });
  EXPECT_LE(traffic.requests, 100'100U);
  EXPECT_LT(traffic.round_trips, 100'000U / 700);
}

TEST(RunQueue, LargeValuesAfterSmallOnesAreNotFetchedOneAtATime) {
  const Traffic traffic =
      traffic_of(30'000, [](uint64_t number) { return number > 20'000 ? kLargestValue : 1; });
  EXPECT_LT(traffic.requests, 31'500U);
  EXPECT_LT(traffic.round_trips, 10'000U / 10);
}

TEST(RunQueue, RefusesOnlyWhatWasNotSent) {
  RunQueue queue({.in_flight = 1});
  queue.add(put_of("a"), 1);
  queue.add(put_of("a"), 1);
  queue.add(put_of("b"), 2);
  EXPECT_EQ(runs_of(queue), "|1");
  queue.refuse_rest(Answer::unavailable, "not sent");
  queue.add(put_of("c"), 3);
  EXPECT_FALSE(queue.take());
  queue.on_reply(1, msg::PutDone());
  EXPECT_EQ(runs_of(queue), "");
  EXPECT_EQ(std::get<msg::PutDone>(queue.take().value().reply).answer, Answer::ok);
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(std::get<msg::PutDone>(queue.take().value().reply).detail, "not sent");
  EXPECT_EQ(queue.size() + queue.bytes(), 0U);
}

TEST(RunQueue, RunsStayLongWhileTheClusterIsTheBottleneck) {
  constexpr size_t kRequests = 300'000, kPartitions = 256;
  RunQueue queue({});
  Random random(1);
  std::deque<RunQueue::Next> in_flight;
  size_t added = 0, taken = 0, runs = 0;
  while (taken < kRequests) {
    for (; added < kRequests && !queue.is_full(); ++added)
      queue.add(put_of(std::to_string(added)), static_cast<uint32_t>(random.below(kPartitions)));
    while (auto next = queue.next({})) {
      runs += next->continues_run ? 0 : 1;
      in_flight.push_back(std::move(*next));
    }
    queue.on_reply(in_flight.front().number, reply_to(in_flight.front()));
    in_flight.pop_front();
    while (queue.take()) ++taken;
  }
  EXPECT_GT(kRequests / runs, 100U);
}

/// Runs a random stream against small limits, and answers in a random order.
class RandomStream {
 public:
  explicit RandomStream(uint64_t seed)
      : random_(seed),
        limits_{seed % 3 != 0, 2000 + random_.below(seed % 5 < 2 ? 8'000'000 : 100'000),
                1 + random_.below(20), 1 + random_.below(5000), 1 + random_.below(50)},
        queue_(limits_),
        writes_(seed % 2 == 0) {}

  void run() {
    for (size_t steps = 0; taken_ < kRequests && !::testing::Test::HasFailure(); ++steps) {
      ASSERT_LT(steps, 1000 * kRequests) << "it is stuck";
      for (uint64_t n = random_.below(9); n > 0 && keys_.size() < kRequests && !queue_.is_full();
           --n)
        add();
      queue_.expect_more(keys_.size() < kRequests && random_.chance(0.9));
      for (uint64_t n = random_.below(9); n > 0 && send(); --n) continue;
      if (!in_flight_.empty()) answer();
      check_memory();
      if (random_.chance(0.7)) take();
      check_memory();
    }
    EXPECT_EQ(queue_.size() + queue_.bytes(), 0U);
  }
  size_t repeated_gets() const { return sent_ - kRequests; }

 private:
  static constexpr size_t kRequests = 1000;

  /// The queue counts all that is promised or has arrived, and stays within its documented bound.
  void check_memory() const {
    size_t bytes = queue_.size() * RunQueue::kRequestBytes + untaken_bytes_;
    if (!writes_)
      for (const RunQueue::Next& sent : in_flight_) bytes += accepted_by(sent);
    EXPECT_GE(queue_.bytes(), bytes);
    EXPECT_LE(queue_.bytes(), limits_.bytes + RunQueue::kRequestBytes + largest_ / 4 * 5 + 100);
  }
  void take() {
    while (const auto done = queue_.take()) {
      ++taken_;
      ASSERT_EQ(id_of(done->reply), limits_.is_ordered ? taken_ : done->number);
      if (writes_) continue;
      const size_t bytes = std::get<msg::GetDone>(done->reply).record.value_bytes();
      ASSERT_EQ(bytes, sizes_.at(done->number - 1));
      untaken_bytes_ -= bytes;
    }
  }
  /// Stretches of equal values alternate with those of any size, from 1 byte to the largest.
  size_t draw_size() {
    if (random_.chance(0.01)) is_mixed_ = !is_mixed_;
    if (sizes_.empty() || is_mixed_)
      return std::min(largest_, static_cast<size_t>(
                                    std::pow(2.0 * static_cast<double>(largest_), random_.unit())));
    return sizes_.back();
  }
  void add() {
    sizes_.push_back(draw_size());
    const uint64_t key = random_.below(1 + random_.below(300));
    keys_.push_back(key);
    queue_.add(writes_ ? put_of(std::to_string(key)) : get_of(std::to_string(key)),
               static_cast<uint32_t>(key % 7));
  }
  bool send() {
    auto next = queue_.next(now_ += 1ms * random_.below(100));
    if (!next) return false;
    ++sent_;
    const uint64_t key = keys_.at(next->number - 1);
    if (writes_) {
      EXPECT_TRUE(written_keys_.insert(key).second) << "two writes of a key are in flight";
      EXPECT_LT(std::exchange(last_writes_[key], next->number), next->number);
    } else {
      EXPECT_EQ(std::get<msg::ClientGet>(next->request).key.view(), std::to_string(key));
    }
    in_flight_.push_back(std::move(*next));
    EXPECT_LT(in_flight_.size(), limits_.in_flight + limits_.run_requests);
    return true;
  }
  void answer() {
    std::swap(in_flight_[random_.below(in_flight_.size())], in_flight_.back());
    const RunQueue::Next& sent = in_flight_.back();
    written_keys_.erase(keys_.at(sent.number - 1));
    const ClientReply reply = reply_to(sent, value_of(sizes_.at(sent.number - 1)));
    if (!writes_) untaken_bytes_ += std::get<msg::GetDone>(reply).record.value_bytes();
    queue_.on_reply(sent.number, reply);
    in_flight_.pop_back();
  }

  Random random_;
  Instant now_;
  const RunQueue::Settings limits_;
  RunQueue queue_;
  const bool writes_;
  const size_t largest_ = kLargestValue >> (4 * random_.below(3));
  bool is_mixed_ = false;
  std::vector<size_t> sizes_;
  std::vector<uint64_t> keys_;
  std::vector<RunQueue::Next> in_flight_;
  std::set<uint64_t> written_keys_;
  std::map<uint64_t, uint64_t> last_writes_;
  size_t sent_ = 0, taken_ = 0, untaken_bytes_ = 0;
};

TEST(RunQueue, KeepsItsOrdersAndBoundsInRandomStreams) {
  size_t repeated_gets = 0;
  for (uint64_t seed = 1; seed <= 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomStream stream(seed);
    stream.run();
    EXPECT_LE(stream.repeated_gets(), seed % 2 == 0 ? 0U : 250U);
    repeated_gets += stream.repeated_gets();
  }
  EXPECT_GT(repeated_gets, 0U);
}

}  // namespace
}  // namespace kv
