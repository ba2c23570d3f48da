#include "libkv/client/run_queue.h"

#include <map>
#include <set>

#include <gtest/gtest.h>

#include "libkv/base/random.h"

namespace kv {
namespace {

ClientMessage put_of(const std::string& key) {
  msg::ClientPut put;
  put.key = SharedBytes(key);
  return put;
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
  return done;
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
  for (const uint32_t partition : {7U, 2U, 7U, 5U, 2U, 7U, 7U}) queue.add(get_of("key"), partition);
  EXPECT_EQ(runs_of(queue), "|1 3 6|2 5|4|7");
}

TEST(RunQueue, ReadsAheadOnlyUntilTheOldestRunIsComplete) {
  RunQueue queue({.run_requests = 2});
  for (const uint32_t partition : {1U, 2U, 2U, 3U}) queue.add(get_of("key"), partition);
  EXPECT_FALSE(queue.is_full());
  queue.expect_more(true);
  EXPECT_EQ(runs_of(queue), "");
  queue.add(get_of("key"), 1);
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

TEST(RunQueue, TheFirstGetShowsHowManyMayFollow) {
  RunQueue queue({.run_bytes = 2000, .first_gets = 1});
  for (int i = 0; i < 2; ++i) queue.add(get_of("key"), 0);
  const RunQueue::Next first = queue.next({}).value();
  EXPECT_FALSE(queue.next({}));
  queue.on_reply(1, reply_to(first, SharedBytes(std::string(1000, 'v'))));
  for (int i = 0; i < 3; ++i) queue.add(get_of("key"), 0);
  EXPECT_EQ(runs_of(queue), " 2|3 4|5");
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
        limits_{seed % 3 != 0, 2000 + random_.below(100'000), 1 + random_.below(20),
                1 + random_.below(5000), 1 + random_.below(50)},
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
      while (const auto done = queue_.take()) {
        ++taken_;
        ASSERT_EQ(id_of(done->reply), limits_.is_ordered ? taken_ : done->number);
      }
      ASSERT_LE(queue_.bytes(), 3 * (limits_.bytes + large_.size()));
    }
    EXPECT_EQ(queue_.size() + queue_.bytes(), 0U);
  }
  size_t repeated_gets() const { return sent_ - kRequests; }

 private:
  static constexpr size_t kRequests = 1000;

  void add() {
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
  /// The values turn from tiny to large and back without notice.
  void answer() {
    std::swap(in_flight_[random_.below(in_flight_.size())], in_flight_.back());
    const RunQueue::Next& sent = in_flight_.back();
    written_keys_.erase(keys_.at(sent.number - 1));
    queue_.on_reply(sent.number,
                    reply_to(sent, sent.number / 250 % 2 == 1 ? large_ : SharedBytes()));
    in_flight_.pop_back();
  }

  Random random_;
  Instant now_;
  const RunQueue::Settings limits_;
  RunQueue queue_;
  const bool writes_;
  const SharedBytes large_{std::string(30'000, 'v')};
  std::vector<uint64_t> keys_;
  std::vector<RunQueue::Next> in_flight_;
  std::set<uint64_t> written_keys_;
  std::map<uint64_t, uint64_t> last_writes_;
  size_t sent_ = 0, taken_ = 0;
};

TEST(RunQueue, KeepsItsOrdersAndBoundsInRandomStreams) {
  size_t repeated_gets = 0;
  for (uint64_t seed = 1; seed <= 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomStream stream(seed);
    stream.run();
    EXPECT_LE(stream.repeated_gets(), seed % 2 == 0 ? 0U : 500U);
    repeated_gets += stream.repeated_gets();
  }
  EXPECT_GT(repeated_gets, 0U);
}

}  // namespace
}  // namespace kv
