// The queue and its windows in front of a model of a cluster: one server behind a link.
#include "libkv/transport/admission_queue.h"

#include <deque>

#include <gtest/gtest.h>

#include "libkv/transport/retry_budget.h"

namespace kv {
namespace {

constexpr AdmissionQueue::Demand kSmallGet{2048, 100, 1};

struct ModelCluster {
  struct Source {
    AdmissionQueue::Sender sender;
    size_t concurrency = 0, reply_bytes = 0;
    Duration hidden_work{};
    size_t open = 0, served = 0;
    Duration slowest{};
  };
  struct Request {
    Source* source;
    Instant begun;
  };
  struct Running {
    Instant end;
    uint64_t request;
    AdmissionQueue::Ticket ticket;
  };

  /// The server takes 100 microseconds for a request, and 10 nanoseconds for a byte.
  void step() {
    for (; !running.empty() && running.front().end <= now; running.pop_front()) {
      const auto [source, begun] = requests.extract(running.front().request).mapped();
      queue.end(running.front().ticket, source->reply_bytes, now);
      --source->open;
      ++source->served;
      source->slowest = std::max(source->slowest, now - begun);
    }
    for (Source& source : sources) {
      for (; source.open < source.concurrency; ++source.open) {
        requests[++last] = {&source, now};
        queue.wait(source.sender, kSmallGet, last, now + 1h);
      }
    }
    while (const auto turn = queue.next(now)) {
      const Source& source = *requests.at(turn->request).source;
      free_at = std::max(free_at, now) + 100us + source.hidden_work +
                10ns * static_cast<int64_t>(source.reply_bytes);
      running.push_back({free_at + round_trip, turn->request, turn->ticket.value()});
    }
  }
  /// The sources' results are those of this time.
  void run(Duration time) {
    for (Source& source : sources) {
      source.served = 0;
      source.slowest = {};
    }
    for (const Instant end = now + time; now < end; now += 1ms) step();
  }

  std::vector<Source> sources;
  Duration round_trip = 1ms;
  AdmissionQueue queue{AdmissionQueue::Settings()};
  std::map<uint64_t, Request> requests;
  std::deque<Running> running;
  Instant now{1s}, free_at;
  uint64_t last = 0;
};

TEST(AdmissionQueue, FloodsKeepTheServerBusyAndItsQueueShortForMinutes) {
  ModelCluster model;
  model.sources = {{{1, 1, 1}, 1500, 100'000}, {{2, 2, 2}, 1500, 100'000}, {{1, 3, 3}, 1}};
  model.run(120s);
  model.run(10s);
  EXPECT_GT(model.sources[0].served + model.sources[1].served, 8500U);
  EXPECT_LT(model.sources[2].slowest, 150ms);
}

TEST(AdmissionQueue, TheWindowFillsALongLinkAlsoIfItWasShortBefore) {
  for (const Duration before : {Duration(0s), Duration(3s)}) {
    ModelCluster model;
    model.sources = {{{}, 20'000}};
    model.run(before);
    model.round_trip = 200ms;
    model.run(4s + 4 * before);
    model.run(10s);
    EXPECT_GT(model.sources[0].served, 85'000U);
  }
}

TEST(AdmissionQueue, RequestsThatCostMoreThanTheySeemToNarrowTheWindow) {
  ModelCluster model;
  model.sources = {{{}, 1500, 0, 10ms}};
  model.run(60s);
  EXPECT_LT(model.free_at - model.now, 1s);
}

TEST(AdmissionQueue, ClientsShareByCostAndThenTheirConnectionsDo) {
  ModelCluster model;
  model.sources = {{{1, 1, 1}, 2000, 9 * kSmallGet.cost}};
  for (uint64_t connection = 2; connection < 12; ++connection)
    model.sources.push_back({{1, 2, connection}, 100 * connection});
  model.run(5s);
  const auto first = static_cast<double>(model.sources[0].served);
  for (const auto& source : model.sources)
    EXPECT_NEAR(static_cast<double>(source.served), first, first / 10);
}

size_t start_all(AdmissionQueue& queue, uint64_t keyspace, Instant now) {
  size_t started = 0;
  while (started < 10'000 && queue.try_start({keyspace}, {64U << 10}, now)) ++started;
  return started;
}

TEST(AdmissionQueue, StalledRequestsLeaveTheWindowButKeepTheirMemory) {
  AdmissionQueue queue({.cost_max = 4U << 20});
  EXPECT_EQ(start_all(queue, 1, Instant(1s)), 8U);
  size_t later = 0;
  for (Instant now(1s); now < Instant(60s); now += 100ms) later += start_all(queue, 1, now);
  EXPECT_EQ(8 + later, 32U);
  EXPECT_EQ(start_all(queue, 2, Instant(61s)), 8U);
}

TEST(AdmissionQueue, ARequestExpiresBehindOthersAndTheLargestSenderIsShed) {
  AdmissionQueue queue({});
  const Instant now(1s);
  start_all(queue, 1, now);
  queue.wait({1, 1, 1}, kSmallGet, 1, now + 1h);
  queue.wait({1, 1, 1}, kSmallGet, 2, now + 50ms);
  queue.wait({1, 1, 1}, kSmallGet, 3, now + 1h);
  queue.wait({1, 2, 2}, kSmallGet, 4, now + 1h);
  EXPECT_FALSE(queue.next(now));
  const auto expired = queue.next(now + 50ms);
  ASSERT_TRUE(expired && !expired->ticket);
  EXPECT_EQ(expired->request, 2U);
  EXPECT_EQ(queue.shed(), std::vector<uint64_t>{3});
  EXPECT_EQ(queue.waiting_bytes(), 200U);
}

TEST(RetryBudget, AllowsABurstAndThenATenth) {
  RetryBudget budget;
  unsigned retries = 0;
  for (int i = 0; i < 10'000; ++i) {
    budget.on_request();
    retries += budget.take() ? 1 : 0;
  }
  EXPECT_EQ(retries, 1031U);
}

}  // namespace
}  // namespace kv
