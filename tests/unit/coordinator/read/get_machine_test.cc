// Histories of one get that no random world is sure to meet.
#include "libkv/coordinator/read/get_machine.h"

#include <gtest/gtest.h>

#include "libkv/base/thresholds.h"
#include "tests/kit/small_ring.h"

namespace kv {
namespace {

class GetMachineTest : public ::testing::Test {
 protected:
  GetMachineTest() : ring_{3, 3, 2, 2, true} {
    routing_.on_view(ring_.publish());
    get_.time_left = 60s;
    get_.keyspace = "t";
    get_.key = SharedBytes::copy_of("k");
    machine_ =
        std::make_unique<GetMachine>(GetSettings(), get_, ring_.plan(routing_, at_.now), 1u << 16);
    machine_->start(at_, &next());
  }

  CoordinatorActions& next() {
    actions_ = {};
    return actions_;
  }
  template <typename Message>
  std::vector<Message> sent() const {
    std::vector<Message> messages;
    for (const ToNode& request : actions_.to_nodes)
      if (const auto* message = std::get_if<Message>(&request.message))
        messages.push_back(*message);
    return messages;
  }
  static Record record_of(size_t value_bytes) {
    Record record;
    Sibling sibling;
    sibling.dot = {Actor(1, 3), 1};
    sibling.put = {7, 1};
    sibling.value = SharedBytes(std::string(value_bytes, 'v'));
    record.siblings.push_back(sibling);
    record.context.see(sibling.dot);
    return record;
  }
  void answer(const msg::Read& read, const Record& record, Round round = 0) {
    msg::ReadDone done;
    done.id = read.id;
    done.round = round;
    done.epoch = ring_.map.epoch;
    done.digest = digest_of(record);
    done.has_record = !read.digest_only;
    if (done.has_record) done.record = record;
    machine_->on_answer(done, at_, &next());
  }
  void answer(const msg::Merge& merge, Answer answer) {
    msg::Merged merged;
    merged.id = merge.id;
    merged.answer = answer;
    merged.epoch = ring_.map.epoch;
    machine_->on_answer(merged, at_, &next());
  }
  /// How long a repair is waited for that brings a value of so many bytes to a replica without it.
  Duration patience_of_repair(size_t value_bytes) {
    const auto reads = sent<msg::Read>();
    EXPECT_EQ(reads.size(), 2u);
    for (const msg::Read& read : reads)
      answer(read, read.digest_only ? Record() : record_of(value_bytes));
    EXPECT_EQ(sent<msg::Merge>().size(), 1u);
    return *actions_.wake_at - at_.now;
  }

  explicit GetMachineTest(const testing::SmallRing& ring) : ring_(ring) {
    get_.time_left = 60s;
    get_.keyspace = "t";
    get_.key = SharedBytes::copy_of("k");
  }

  testing::SmallRing ring_;
  Routing routing_{1, {}};
  Moment at_;
  msg::ClientGet get_;
  CoordinatorActions actions_;
  std::unique_ptr<GetMachine> machine_;
};

TEST_F(GetMachineTest, InADisputeAValueThatHasExpiredByTheOwnClockIsUnavailable) {
  Record record = record_of(1);
  record.siblings[0].expiry = WallTime() + 2h;
  for (const Duration clock : {1h, 3h}) {
    at_.disputed = WallTime() + std::chrono::duration_cast<std::chrono::seconds>(clock);
    machine_ =
        std::make_unique<GetMachine>(GetSettings(), get_, ring_.plan(routing_, at_.now), 1U << 16);
    machine_->start(at_, &next());
    for (const msg::Read& read : sent<msg::Read>()) answer(read, record);
    ASSERT_TRUE(actions_.reply);
    EXPECT_EQ(std::get<msg::GetDone>(*actions_.reply).answer,
              clock == 1h ? Answer::ok : Answer::unavailable);
  }
}

// Else a strict get would show a value that a single replica holds, and the next one might miss it.
TEST_F(GetMachineTest, AReplicaThatRefusedItsRepairDoesNotCount) {
  for (const msg::Read& read : sent<msg::Read>())
    answer(read, read.digest_only ? Record() : record_of(1));
  const auto repairs = sent<msg::Merge>();
  ASSERT_EQ(repairs.size(), 1u);
  answer(repairs[0], Answer::no_space);
  EXPECT_FALSE(actions_.reply);
  const auto elsewhere = sent<msg::Merge>();
  ASSERT_EQ(elsewhere.size(), 1u) << "the third replica may make up for it";
  answer(elsewhere[0], Answer::ok);
  ASSERT_TRUE(actions_.reply);
  EXPECT_EQ(std::get<msg::GetDone>(*actions_.reply).answer, Answer::ok);
}

// One replica was read before a purge, the other after it. The second must refuse the repair.
TEST_F(GetMachineTest, ARepairTravelsWithTheLowestRoundOfItsParts) {
  for (const msg::Read& read : sent<msg::Read>())
    answer(read, read.digest_only ? Record() : record_of(1), read.digest_only ? 4 : 3);
  answer(sent<msg::Read>().at(0), record_of(1), 3);
  EXPECT_EQ(sent<msg::Merge>().at(0).round, 3u);
}

// The first replica has missed either a delete that is then purged, or only the newest map.
TEST_F(GetMachineTest, AGetThatSpansAPurgeReadsTheOlderCopyOnceMore) {
  ring_.map.keyspaces[0].strict = false;
  routing_.on_view(ring_.publish());
  for (const Record& second : {Record(), record_of(1)}) {
    machine_ =
        std::make_unique<GetMachine>(GetSettings(), get_, ring_.plan(routing_, at_.now), 1u << 16);
    machine_->start(at_, &next());
    const auto reads = sent<msg::Read>();
    answer(reads.at(0), record_of(1), 3);
    answer(reads.at(1), Record(), 4);
    ASSERT_FALSE(actions_.reply);
    const msg::Read again = sent<msg::Read>().at(0);
    answer(reads.at(0), record_of(1), 3);
    answer(again, second, 3);
    EXPECT_EQ(std::get<msg::GetDone>(actions_.reply.value()).answer,
              second.is_empty() ? Answer::not_found : Answer::ok);
  }
}

TEST_F(GetMachineTest, AStrictGetDoesNotRepairWithAValueThatWasPurgedMeanwhile) {
  const auto reads = sent<msg::Read>();
  answer(reads.at(0), record_of(1), 3);
  answer(reads.at(1), Record(), 4);
  ASSERT_TRUE(sent<msg::Merge>().empty());
  answer(sent<msg::Read>().at(0), Record(), 4);
  EXPECT_TRUE(sent<msg::Merge>().empty());
  EXPECT_EQ(std::get<msg::GetDone>(actions_.reply.value()).answer, Answer::not_found);
}

// Nobody is left who could answer: the client need not wait for its deadline.
TEST_F(GetMachineTest, WhereAllRefuseTheirRepairsItIsUnavailableAtOnce) {
  for (const msg::Read& read : sent<msg::Read>())
    answer(read, read.digest_only ? Record() : record_of(1));
  for (int refusals = 0; refusals < 2; ++refusals) {
    const auto repairs = sent<msg::Merge>();
    ASSERT_EQ(repairs.size(), 1u);
    answer(repairs[0], Answer::no_space);
  }
  ASSERT_TRUE(actions_.reply);
  EXPECT_EQ(std::get<msg::GetDone>(*actions_.reply).answer, Answer::unavailable);
}

// The client turns to another coordinator after a third of its time: this one's word is to be there
// by then, also where both are a little late.
TEST_F(GetMachineTest, ThatTheOthersCannotBeHadIsSaidInAQuarterOfTheClientsTime) {
  ring_.set_up(2, false);
  ring_.set_up(3, false);
  routing_.on_view(ring_.publish());
  get_.time_left = 600ms;
  const Instant begun = at_.now;
  machine_ =
      std::make_unique<GetMachine>(GetSettings(), get_, ring_.plan(routing_, at_.now), 1u << 16);
  machine_->start(at_, &next());
  for (const msg::Read& read : sent<msg::Read>()) {
    if (!read.digest_only) answer(read, record_of(1));
  }
  for (int ticks = 0; ticks < 20 && !actions_.reply; ++ticks) {
    ASSERT_TRUE(actions_.wake_at.has_value());
    at_.now = std::max(at_.now, *actions_.wake_at);
    machine_->on_tick(at_, &next());
  }
  ASSERT_TRUE(actions_.reply.has_value());
  EXPECT_EQ(std::get<msg::GetDone>(*actions_.reply).answer, Answer::unavailable);
  EXPECT_LE(at_.now - begun, get_.time_left / 4);
}

/// Slots 1, 2 and 3; 4 and 5 stand in for those that are down.
class SloppyGetTest : public GetMachineTest {
 protected:
  explicit SloppyGetTest(const testing::SmallRing& ring = {5, 3, 2, 2, false})
      : GetMachineTest(ring) {}
  void begin(std::initializer_list<MemberNumber> down) {
    for (const MemberNumber member : down) ring_.set_up(member, false);
    routing_.on_view(ring_.publish());
    // Nobody stands in whose clock is not known.
    for (const MemberInfo& member : ring_.map.members)
      routing_.hear_clock(member.number, {1, 1s}, at_.now);
    machine_ =
        std::make_unique<GetMachine>(GetSettings(), get_, ring_.plan(routing_, at_.now), 1u << 16);
    machine_->start(at_, &next());
    keep();
  }
  void keep() {
    for (const ToNode& request : actions_.to_nodes)
      if (const auto* read = std::get_if<msg::Read>(&request.message)) asked_[request.to] = *read;
  }
  void tell(MemberNumber member, const Record& record, Round round = 0) {
    ASSERT_EQ(asked_.count(member), 1u) << member;
    answer(asked_[member], record, round);
    keep();
  }
  void tell_refilling(MemberNumber member) {
    msg::ReadDone done;
    done.id = asked_.at(member).id;
    done.digest = digest_of(Record());
    done.has_record = !asked_.at(member).digest_only;
    done.refilling = true;
    machine_->on_answer(done, at_, &next());
    keep();
  }
  void pass() {
    at_.now = std::max(at_.now, *actions_.wake_at);
    machine_->on_tick(at_, &next());
    keep();
  }
  std::optional<Answer> outcome() const {
    if (!actions_.reply) return std::nullopt;
    return std::get<msg::GetDone>(*actions_.reply).answer;
  }
  std::map<MemberNumber, msg::Read> asked_;
};

TEST_F(SloppyGetTest, ACopyThatRefillsDoesNotTellThatAKeyIsMissing) {
  get_.r = 1;
  begin({});
  tell_refilling(1);
  ASSERT_FALSE(outcome());
  tell(2, record_of(1));
  ASSERT_FALSE(outcome()) << "it has told a digest";
  tell(2, record_of(1));
  EXPECT_EQ(outcome(), Answer::ok);
}

TEST_F(SloppyGetTest, WithoutAWholeCopyAKeyIsUnavailableAndNotMissing) {
  begin({2, 3});
  tell_refilling(1);
  tell(4, Record());
  for (int ticks = 0; ticks < 100 && !outcome(); ++ticks) pass();
  EXPECT_EQ(outcome(), Answer::unavailable);
}

TEST_F(SloppyGetTest, AKeyIsMissingIfEveryCopyRefillsAndLacksIt) {
  begin({});
  for (const MemberNumber member : {MemberNumber{1}, MemberNumber{2}, MemberNumber{3}})
    tell_refilling(member);
  EXPECT_EQ(outcome(), Answer::not_found);
}

// Slots 1 and 2 are here, 3 is in another data centre, and 4 and 5 stand in.
TEST_F(SloppyGetTest, NobodyStandsInWhereADataCentresMajorityIsAskedFor) {
  ring_.member(3).labels.dc = "dc2";
  begin({2, 3});
  EXPECT_EQ(asked_.count(4), 1u);
  asked_.clear();
  get_.r = static_cast<uint8_t>(Quorum::local);
  begin({2, 3});
  EXPECT_EQ(asked_.count(4) + asked_.count(5), 0u);
  tell(1, record_of(1));
  for (int ticks = 0; ticks < 100 && !outcome(); ++ticks) pass();
  EXPECT_EQ(outcome(), Answer::unavailable);
}

TEST_F(SloppyGetTest, ALocalQuorumCountsAReplicaWhoseStartTheVotersCannotConfirm) {
  ring_.member(3).labels.dc = "dc2";
  get_.r = static_cast<uint8_t>(Quorum::local);
  begin({3});
  tell(1, Record());
  msg::ReadDone done;
  done.id = asked_.at(2).id;
  done.epoch = ring_.map.epoch;
  done.digest = digest_of(Record());
  done.has_record = done.refilling = done.unjudged = true;
  machine_->on_answer(done, at_, &next());
  EXPECT_EQ(outcome(), Answer::not_found);
}

/// Slots 1, 2 and 3 are here, slots 4, 5 and 6 in dc2. Member 7 is a fallback in dc2.
class EachQuorumGetTest : public SloppyGetTest {
 protected:
  EachQuorumGetTest() : SloppyGetTest({7, 6, 2, 2, false}) {
    for (MemberNumber member = 4; member <= 7; ++member) ring_.member(member).labels.dc = "dc2";
    get_.r = static_cast<uint8_t>(Quorum::each);
  }
  std::string asked() const {
    std::string members;
    for (const auto& [member, read] : asked_) members += std::to_string(member);
    return members;
  }
  void refuse(MemberNumber member, Answer answer) {
    msg::ReadDone done;
    done.id = asked_.at(member).id;
    done.answer = answer;
    machine_->on_answer(done, at_, &next());
    keep();
  }
  std::string detail() const { return std::get<msg::GetDone>(*actions_.reply).detail; }
};

TEST_F(EachQuorumGetTest, AMajorityOfEachDataCentreAnswersAndANearOneSendsTheRecord) {
  begin({});
  ASSERT_EQ(asked(), "1245");
  for (const auto& [member, read] : asked_) EXPECT_EQ(read.digest_only, member != 1) << member;
  for (const MemberNumber member : msg::Members{1, 2, 4}) tell(member, record_of(1));
  EXPECT_EQ(outcome(), std::nullopt);
  tell(5, record_of(1));
  EXPECT_EQ(outcome(), Answer::ok);
}

TEST_F(EachQuorumGetTest, ARefusalIsReplacedInItsDataCentre) {
  begin({});
  ASSERT_EQ(asked(), "1245");
  refuse(4, Answer::busy);
  EXPECT_EQ(asked(), "12456");
}

TEST_F(EachQuorumGetTest, AHedgeStaysInItsDataCentre) {
  begin({});
  ASSERT_EQ(asked(), "1245");
  for (const MemberNumber member : msg::Members{1, 2, 4}) tell(member, record_of(1));
  pass();
  ASSERT_EQ(asked(), "12456");
  tell(6, record_of(1));
  EXPECT_EQ(outcome(), Answer::ok);
}

TEST_F(EachQuorumGetTest, ASpareAnswerDoesNotCountForAnotherDataCentre) {
  begin({});
  ASSERT_EQ(asked(), "1245");
  pass();
  for (const MemberNumber member : msg::Members{1, 2, 3, 4}) tell(member, record_of(1));
  EXPECT_EQ(outcome(), std::nullopt);
}

TEST_F(EachQuorumGetTest, ADarkDataCentreIsNamedSoon) {
  begin({4, 5, 6});
  ASSERT_EQ(asked(), "12456");
  const Instant begun = at_.now;
  tell(1, record_of(1));
  tell(2, record_of(1));
  for (int ticks = 0; ticks < 100 && !outcome(); ++ticks) pass();
  ASSERT_EQ(outcome(), Answer::unavailable);
  EXPECT_EQ(detail(), "2 of 4 replicas answered (R=4, epoch 41); no majority in data centre dc2");
  EXPECT_LT(at_.now - begun, 1s);
}

TEST_F(EachQuorumGetTest, TooFewSoundCopiesInOneDataCentreAreCorrupt) {
  begin({});
  ASSERT_EQ(asked(), "1245");
  refuse(4, Answer::corrupt);
  refuse(5, Answer::corrupt);
  tell(6, record_of(1));
  ASSERT_EQ(outcome(), Answer::corrupt);
  EXPECT_NE(detail().find("data centre dc2"), std::string::npos) << detail();
}

TEST_F(EachQuorumGetTest, AStrictGetWaitsUntilAMajorityOfEachDataCentreHoldsTheRecord) {
  get_.strict = true;
  begin({});
  ASSERT_EQ(asked(), "1245");
  pass();
  for (const MemberNumber member : msg::Members{1, 2, 3, 4}) tell(member, record_of(1));
  tell(5, {});
  ASSERT_EQ(outcome(), std::nullopt) << "four hold it, but only one of them in dc2";
  ASSERT_EQ(sent<msg::Merge>().size(), 1u);
  answer(sent<msg::Merge>()[0], Answer::ok);
  EXPECT_EQ(outcome(), Answer::ok);
}

// They have what was put meanwhile, and the slot has all.
TEST_F(SloppyGetTest, ThatStandInsHaveNothingIsNoAnswerWhileASlotIsSlow) {
  begin({2, 3});
  tell(4, {});
  for (int ticks = 0; ticks < 5 && asked_.count(5) == 0; ++ticks) pass();
  tell(5, {});
  EXPECT_EQ(outcome(), std::nullopt);
  tell(1, record_of(1));
  if (!outcome()) tell(1, record_of(1));  // It had been asked for the digest alone.
  EXPECT_EQ(outcome(), Answer::ok);
}

// Members 2 and 3 may have acknowledged a value that member 1 lacks.
TEST_F(SloppyGetTest, NoFallbackCountsForAReplicaThatRefusesEveryMap) {
  begin({3});
  for (unsigned plans = 0; plans <= GetSettings().replans_max; ++plans) {
    if (plans > 0) machine_->replan(ring_.plan(routing_, at_.now), at_, &next());
    keep();
    tell(1, {});
    msg::ReadDone refused;
    refused.id = asked_.at(2).id;
    refused.answer = Answer::stale_epoch;
    refused.epoch = ring_.map.epoch + 1;
    machine_->on_answer(refused, at_, &next());
  }
  for (const msg::Read& read : sent<msg::Read>()) answer(read, {});
  EXPECT_EQ(outcome(), Answer::unavailable);
}

TEST_F(SloppyGetTest, AHintThatWasReadBeforeAPurgeIsNotShown) {
  begin({2, 3});
  pass();
  ASSERT_FALSE(asked_.at(5).digest_only);
  tell(5, record_of(1), 3);
  tell(1, {}, 4);
  ASSERT_EQ(outcome(), std::nullopt);
  tell(5, {}, 4);
  EXPECT_EQ(outcome(), Answer::not_found);
}

/// Slots 2 and 3 died a moment ago, and gossip has not noticed.
class SilentSlotsGetTest : public SloppyGetTest {
 protected:
  void expect_fallback_after(Duration patience) {
    begin({});
    const Instant begun = at_.now;
    while (!outcome() && at_.now - begun < 2s) {
      for (const MemberNumber member : msg::Members{1, 4, 5})
        if (!outcome() && asked_.count(member) != 0) {
          const msg::Read read = asked_.extract(member).mapped();
          answer(read, record_of(1));
          keep();
        }
      if (!outcome()) pass();
    }
    ASSERT_EQ(outcome(), Answer::ok);
    EXPECT_EQ(std::get<msg::GetDone>(*actions_.reply).fallbacks, 1);
    EXPECT_GE(at_.now - begun, patience);
    EXPECT_LE(at_.now - begun, patience + 200ms);
  }
};

TEST_F(SilentSlotsGetTest, FallbacksAreReadAfterThePatience) {
  expect_fallback_after(1s);
}

TEST_F(SilentSlotsGetTest, ARetryHasThePatienceOfTheFirstTry) {
  get_.time_left = 1800ms;
  get_.timeout = 3600ms;
  expect_fallback_after(800ms);
}

TEST_F(SilentSlotsGetTest, ALateRetryKeepsThePatienceOfTheFirstTry) {
  get_.time_left = 1300ms;
  get_.timeout = 5s;
  expect_fallback_after(1s);
}

// Slow slots are no reason to begin anew.
TEST_F(SloppyGetTest, LateAnswersCountAlthoughTheirSlotsWereGivenUp) {
  begin({});
  const auto slow = std::exchange(asked_, {});
  while (*actions_.wake_at < at_.now + 10s) pass();
  EXPECT_TRUE(asked_.contains(4)) << "a fallback was asked";
  asked_.clear();
  for (const auto& [member, read] : slow) answer(read, record_of(1));
  keep();
  // What told its digest alone is asked for the record, if the other had none.
  if (!outcome() && !asked_.empty()) tell(asked_.begin()->first, record_of(1));
  ASSERT_EQ(outcome(), Answer::ok);
  EXPECT_EQ(std::get<msg::GetDone>(*actions_.reply).fallbacks, 0);
}

TEST_F(SloppyGetTest, WithoutAnySlotAKeyIsNotMissingButUnavailable) {
  begin({1, 2, 3});
  tell(4, {});
  tell(5, {});
  const Instant begun = at_.now;
  for (int ticks = 0; ticks < 20 && !outcome(); ++ticks) pass();
  EXPECT_EQ(outcome(), Answer::unavailable);
  EXPECT_LE(at_.now - begun, 1s);
}

TEST_F(SloppyGetTest, WhatWasPutMeanwhileIsFoundWithoutAnySlot) {
  begin({1, 2, 3});
  tell(4, record_of(1));
  tell(5, record_of(1));
  EXPECT_EQ(outcome(), Answer::ok);
}

class GetMachineRepairTest : public GetMachineTest, public ::testing::WithParamInterface<size_t> {};

// Else it was sent again before it could be answered, and the replica held to be late.
TEST_P(GetMachineRepairTest, ARepairIsWaitedForAsLongAsItsValueTakes) {
  const Duration usual = ring_.plan(routing_, at_.now).candidate(1).durable_patience;
  EXPECT_EQ(patience_of_repair(GetParam()), usual + patience_for(GetParam()));
}

INSTANTIATE_TEST_SUITE_P(SmallAndLarge, GetMachineRepairTest, ::testing::Values(1, 3u << 20));

// A large record: its size comes in place of it. It is asked for once more, from one replica, with
// the time that it takes; a client that listens is told of that time.
class LargeGet : public GetMachineTest {
 protected:
  static constexpr uint64_t kBytes = 60u << 20;

  void begin(bool takes_word) {
    get_.time_left = 5s;
    get_.takes_word = takes_word;
    machine_ =
        std::make_unique<GetMachine>(GetSettings(), get_, ring_.plan(routing_, at_.now), 1u << 16);
    machine_->start(at_, &next());
  }
  void tell_size(const msg::Read& read) {
    msg::ReadDone done;
    done.id = read.id;
    done.epoch = ring_.map.epoch;
    done.digest = {5, 5};
    if (!read.digest_only) done.record_bytes = kBytes;
    machine_->on_answer(done, at_, &next());
  }
};

TEST_F(LargeGet, ItsRecordIsAskedForOnceAndWithItsTime) {
  begin(true);
  const auto reads = sent<msg::Read>();
  ASSERT_EQ(reads.size(), 2u);
  std::vector<msg::Read> whole;
  std::optional<msg::Underway> underway;
  for (const msg::Read& read : reads) {
    EXPECT_EQ(read.record_bytes_max, read.digest_only ? 0 : thresholds.large_record_bytes);
    tell_size(read);
    if (actions_.underway) underway = actions_.underway;
    for (const msg::Read& again : sent<msg::Read>()) whole.push_back(again);
  }
  ASSERT_EQ(whole.size(), 1u);
  EXPECT_FALSE(whole[0].digest_only);
  EXPECT_EQ(whole[0].record_bytes_max, 0u);
  ASSERT_TRUE(underway);
  EXPECT_GE(underway->time, patience_for(kBytes));
  // Nobody else is asked for it while it is on its way.
  const Instant comes = at_.now + patience_for(kBytes);
  while (*actions_.wake_at < comes) {
    at_.now = *actions_.wake_at;
    machine_->on_tick(at_, &next());
    for (const msg::Read& read : sent<msg::Read>()) EXPECT_TRUE(read.digest_only);
  }
  EXPECT_FALSE(actions_.reply);
}

TEST_F(LargeGet, ARecordThatTheClientDoesNotAcceptIsNotFetched) {
  get_.reply_bytes_max = 100;
  begin(true);
  const msg::Read read = sent<msg::Read>().at(0);
  EXPECT_EQ(read.record_bytes_max, 100U);
  tell_size(read);
  const auto& done = std::get<msg::GetDone>(actions_.reply.value());
  EXPECT_EQ(done.answer, Answer::too_large);
  EXPECT_EQ(done.needed_bytes, kBytes);
  EXPECT_TRUE(actions_.finished && actions_.to_nodes.empty() && !actions_.underway);
}

// A kv-node of the previous release does that unless the record is large.
TEST_F(LargeGet, ARecordThatIsLeftOutWithoutItsSizeIsFetchedAndMeasured) {
  get_.reply_bytes_max = 100;
  begin(true);
  for (msg::Read read : sent<msg::Read>()) {
    read.digest_only = true;
    answer(read, record_of(101));
  }
  const msg::Read again = sent<msg::Read>().at(0);
  EXPECT_EQ(again.record_bytes_max, thresholds.large_record_bytes);
  answer(again, record_of(101));
  const auto& done = std::get<msg::GetDone>(actions_.reply.value());
  EXPECT_EQ(done.answer, Answer::too_large);
  EXPECT_EQ(done.needed_bytes, 101U);
  EXPECT_TRUE(done.record.siblings.empty());
}

TEST_F(LargeGet, AClientThatDoesNotListenKeepsItsDeadline) {
  begin(false);
  const Instant deadline = at_.now + get_.time_left;
  for (const msg::Read& read : sent<msg::Read>()) {
    tell_size(read);
    EXPECT_FALSE(actions_.underway);
  }
  while (!actions_.reply && at_.now <= deadline + 1s) {
    ASSERT_TRUE(actions_.wake_at);
    at_.now = std::max(at_.now + 1ms, *actions_.wake_at);
    machine_->on_tick(at_, &next());
  }
  EXPECT_TRUE(actions_.reply);
}

}  // namespace
}  // namespace kv
