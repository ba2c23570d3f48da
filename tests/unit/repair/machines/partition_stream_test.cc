// A stream between two copies, whose kv-nodes are played by maps.
#include "libkv/repair/machines/partition_stream.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <variant>

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "libkv/node/maintenance/held_keys.h"

namespace kv {
namespace {

class PartitionStreamTest : public ::testing::Test {
 protected:
  static constexpr KeyspaceId kSpace = 7;
  static constexpr MemberNumber kSource = 2, kTarget = 1;
  static constexpr uint32_t kPage = 10, kSmallPage = 3;
  static constexpr Round kRound = 4;

  static Record written_by(MemberNumber member) {
    Sibling sibling;
    sibling.dot = {Actor(member, 1), 1};
    sibling.put = {member, 1};
    Record record;
    record.context.see(sibling.dot);
    record.siblings = {sibling};
    return record;
  }
  void fill_source(int count) {
    for (int i = 0; i < count; ++i) source["k" + std::to_string(1000 + i)] = written_by(kSource);
  }

  void begin() {
    actions = {};
    stream =
        std::make_unique<PartitionStream>(PartitionStream::Course{{1, 0}, kSource, kTarget, 5, 1},
                                          &ids, PartitionStream::Settings{kPage, kSmallPage, 5s});
    stream->start(now, &actions);
  }
  /// Answers one of the open requests; false if there is none.
  bool step(size_t index = 0) {
    if (actions.sends.empty() || stream->has_ended()) return false;
    const auto at = actions.sends.begin() + static_cast<ptrdiff_t>(index % actions.sends.size());
    const RepairActions::Send asked = std::move(*at);
    actions.sends.erase(at);
    now += 1ms;
    std::visit([&](const auto& message) { answer(asked.to, message); }, asked.message);
    return true;
  }
  void run() {
    while (step()) {
    }
  }

  std::map<std::string, Record> source, target;
  uint32_t clients = 0;
  Answer merge_answer = Answer::ok;
  size_t records_told = 0;
  Instant now{};
  RepairActions actions;
  RepairRequestIds ids{1};
  std::unique_ptr<PartitionStream> stream;

 private:
  void answer(MemberNumber at, const msg::LeafKeys& ask) {
    EXPECT_EQ(at, kTarget);
    EXPECT_TRUE(ask.all_leaves);
    msg::LeafKeysTold told;
    told.id = ask.id;
    told.clients = clients;
    for (auto it = target.upper_bound(ask.after); it != target.end() && !told.more; ++it) {
      told.more = told.keys.size() == ask.keys_max;
      if (!told.more) told.keys.push_back({kSpace, SharedBytes(it->first), digest_of(it->second)});
    }
    stream->on_keys(told, now, &actions);
  }
  void answer(MemberNumber at, const msg::StreamPage& ask) {
    EXPECT_EQ(at, kSource);
    msg::StreamPageTold told{ask.id,   Answer::ok, 5, kRound, {}, !ask.last.key.empty(),
                             ask.last, clients};
    HeldKeys held(ask.held, 0);
    size_t left = ask.records_max;
    for (auto it = source.upper_bound(std::string(ask.after.key.view()));
         it != source.end() && left > 0; ++it) {
      if (!ask.last.key.empty() && it->first > ask.last.key.view()) break;
      if (!held.meet(kSpace, it->first, digest_of(it->second)))
        told.records.push_back({kSpace, SharedBytes(it->first), it->second});
      if (--left > 0) continue;
      told.more = true;
      told.end = {kSpace, SharedBytes(it->first)};
    }
    records_told += told.records.size();
    stream->on_page(std::move(told), now, &actions);
  }
  void answer(MemberNumber at, const msg::Merge& ask) {
    EXPECT_EQ(at, kTarget);
    EXPECT_EQ(ask.round, kRound);
    Record& held = target[std::string(ask.key.view())];
    held = merge(held, ask.record);
    msg::Merged merged;
    merged.id = ask.id;
    merged.answer = merge_answer;
    ASSERT_TRUE(stream->awaits(ask.id));
    stream->on_merged(merged, now, &actions);
    EXPECT_FALSE(stream->awaits(ask.id));
  }
  template <typename Other>
  void answer(MemberNumber, const Other&) {
    ADD_FAILURE() << "a stream does not ask this";
  }
};

TEST_F(PartitionStreamTest, BringsWhatTheTargetLacksAndReplacesNothing) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    Random random(seed);
    const double in_source = random.unit(), in_target = random.unit();
    source.clear();
    target.clear();
    for (int i = 0; i < 80; ++i) {
      const std::string key = "k" + std::to_string(i);
      if (random.chance(in_source)) source[key] = written_by(kSource);
      if (random.chance(in_target))
        target[key] = written_by(random.chance(0.7) ? kSource : kTarget);
    }
    auto expected = target;
    size_t lacked = 0;
    for (const auto& [key, record] : source) {
      lacked += expected[key] == record ? 0 : 1;
      expected[key] = merge(expected[key], record);
    }
    begin();
    while (step(random.below(100))) {
    }
    ASSERT_TRUE(stream->has_ended()) << seed;
    ASSERT_EQ(target, expected) << seed;
    ASSERT_EQ(stream->records_moved(), lacked) << seed;
  }
}

TEST_F(PartitionStreamTest, AfterACrashWhatHasArrivedDoesNotTravelAgain) {
  fill_source(100);
  begin();
  while (target.size() < 55) ASSERT_TRUE(step());
  records_told = 0;
  begin();
  run();
  EXPECT_EQ(target, source);
  EXPECT_EQ(records_told, 45u);
}

TEST_F(PartitionStreamTest, ReadsOnePageAheadAndNoMore) {
  fill_source(100);
  begin();
  const auto is_no_merge = [](const RepairActions::Send& send) {
    return !std::holds_alternative<msg::Merge>(send.message);
  };
  for (auto next = actions.sends.begin(); next != actions.sends.end();
       next = std::ranges::find_if(actions.sends, is_no_merge))
    step(static_cast<size_t>(next - actions.sends.begin()));
  EXPECT_EQ(records_told, 2 * kPage);
  EXPECT_TRUE(target.empty());
}

TEST_F(PartitionStreamTest, BesideClientsItRestsAfterEachSmallPage) {
  fill_source(100);
  clients = 500;
  begin();
  run();
  stream->on_tick(now = stream->rests_until().value_or(now), &actions);
  const Instant began = now;
  run();
  EXPECT_EQ(target.size(), kSmallPage);
  const Instant until = now + 4 * (now - began);
  EXPECT_EQ(stream->rests_until(), until);
  stream->on_tick(until - 1us, &actions);
  EXPECT_TRUE(actions.sends.empty());
  stream->on_tick(now = until, &actions);
  run();
  EXPECT_EQ(target.size(), 2 * kSmallPage);
}

TEST_F(PartitionStreamTest, EndsAtARefusal) {
  fill_source(100);
  merge_answer = Answer::stale_round;
  begin();
  run();
  EXPECT_TRUE(stream->has_ended());
  EXPECT_EQ(records_told, kPage);
}

TEST_F(PartitionStreamTest, EndsAtAPageThatLeadsNowhere) {
  begin();
  step();
  msg::StreamPageTold told;
  told.id = std::get<msg::StreamPage>(actions.sends.at(0).message).id;
  told.more = true;
  stream->on_page(told, now, &actions);
  EXPECT_TRUE(stream->has_ended());
}

}  // namespace
}  // namespace kv
