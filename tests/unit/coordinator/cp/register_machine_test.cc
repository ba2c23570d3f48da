// Histories of a linearizable key's rounds, and of its gets, that the simulator is not sure to
// meet.
#include "libkv/coordinator/cp/register_machine.h"

#include <gtest/gtest.h>

#include "libkv/coordinator/cp/register_read.h"
#include "libkv/coordinator/register_desk.h"
#include "libkv/model/register_ancestry.h"
#include "tests/kit/small_ring.h"

namespace kv {
namespace {

class RegisterMachineTest : public ::testing::Test {
 protected:
  RegisterMachineTest() {
    ring_.map.keyspaces[0].kind = KeyspaceKind::cp;
    ring_.map.placements[0].table[0].changed = 40;
    routing_.on_view(ring_.publish());
  }

  static RegisterRequest put(uint64_t number, ConditionKind condition = ConditionKind::none) {
    msg::ClientPut put;
    put.id = number;
    put.time_left = 60s;
    put.keyspace = "t";
    put.key = SharedBytes::copy_of("k");
    put.put = {9, number};
    put.value = SharedBytes::copy_of("v" + std::to_string(number));
    put.condition = condition;
    return {put, Instant{}};
  }
  static RegisterRequest get(uint64_t number) {
    msg::ClientGet get;
    get.id = number;
    get.time_left = 60s;
    get.keyspace = "t";
    get.key = SharedBytes::copy_of("k");
    return {get, Instant{}};
  }

  void begin(RegisterRequest first, std::optional<RegisterLead> lead = {}) {
    std::vector<RegisterMachine::Asked> asked;
    asked.push_back({1, std::move(first)});
    machine_ = std::make_unique<RegisterMachine>(RegisterSettings(), std::move(asked),
                                                 ring_.plan(routing_, at_.now), 1u << 16, 5,
                                                 std::move(lead));
    machine_->start(at_, &next());
  }
  void add(uint64_t client, RegisterRequest request) {
    machine_->add({client, std::move(request)}, at_, &next());
  }

  CoordinatorActions& next() {
    actions_ = {};
    return actions_;
  }
  /// The step that each member was asked last.
  void note_steps() {
    for (const ToNode& request : actions_.to_nodes)
      asked_[request.to] = std::get<msg::RegisterStep>(request.message);
  }
  msg::RegisterVerb verb() {
    note_steps();
    return asked_[1].verb;
  }
  /// The member does as it was asked, unless it was asked nothing new.
  void answer(MemberNumber member) {
    note_steps();
    const msg::RegisterStep step = asked_[member];
    if (step.verb == msg::RegisterVerb::accept) held_[member] = step.record;
    msg::RegisterTold told;
    told.id = step.id;
    told.epoch = ring_.map.epoch;
    told.record = step.verb == msg::RegisterVerb::accept ? Record() : held_[member];
    if (!step.oldest_in_doubt.is_none())
      told.ancestors = ancestry_.ancestors(told.record.ballot, step.oldest_in_doubt);
    take(told);
  }
  /// Other coordinators change the key so often that no version of `record` stays in its history.
  void bury(Record record) {
    Random random(1);
    for (uint64_t number = 100; number < 110; ++number) {
      RegisterDraft draft(record, 0, WallTime(), &random);
      draft.make(*put(number).change);
      const Ballot parent = parent_ballot(record, 0);
      record = draft.record();
      const uint64_t time = static_cast<uint64_t>(microseconds_of(at_.wall)) + number;
      record.ballot = {40, time, time, 0};
      ancestry_.note(record.ballot, parent);
    }
    held_[2] = held_[3] = record;
    at_.wall += 1s;
  }
  /// Returns a put whose accept only member 1 has taken, as another coordinator receives it.
  RegisterRequest stranded_put() {
    begin(put(1));
    for (const MemberNumber member : msg::Members{1, 2, 1}) answer(member);
    const auto message = message_of(machine_->take_left().at(0).request, 1, at_.now);
    return {std::get<msg::ClientPut>(message), at_.now};
  }
  void refuse(MemberNumber member) {
    note_steps();
    msg::RegisterTold told;
    told.id = asked_[member].id;
    told.answer = Answer::conflict;
    told.time = 1'000'000;
    take(told);
  }
  void cannot_send_to(MemberNumber member) {
    note_steps();
    machine_->on_not_sent(asked_[member].id, at_, &next());
  }
  void take(const msg::RegisterTold& told) {
    CoordinatorActions& actions = next();
    machine_->on_answer(told, at_, &actions);
    note_replies();
  }
  void note_replies() {
    for (const auto& [client, reply] : actions_.replies)
      answers_[client] = std::visit([](const auto& done) { return done.answer; }, reply);
  }
  void wait_until_woken() {
    at_.now = *actions_.wake_at;
    machine_->on_tick(at_, &next());
  }
  /// The answers become late, their members are given up, and the pause ends.
  void wait_for_next_round() {
    for (int i = 0; i < 3; ++i) wait_until_woken();
  }

  testing::SmallRing ring_{3, 3, 2, 2};
  Routing routing_{1, {}};
  Moment at_;
  CoordinatorActions actions_;
  std::unique_ptr<RegisterMachine> machine_;
  std::map<MemberNumber, msg::RegisterStep> asked_;
  std::map<MemberNumber, Record> held_;
  std::map<uint64_t, Answer> answers_;
  RegisterAncestry ancestry_;
};

class IntentRoundsTest : public RegisterMachineTest {
 protected:
  /// Returns a step of the transaction with this number. Higher numbers are younger.
  static RegisterRequest step(ChangeVerb verb, uint64_t number, const std::string& primary = "a") {
    Intent intent;
    intent.attempt = {number, 1};
    intent.primary = primary;
    if (primary == "k") intent.others = {"z"};
    RegisterRequest request = put(number);
    request.change->verb = verb;
    request.change->intent = SharedIntent(intent);
    return request;
  }
  void finish() {
    for (int i = 0; i < 4 && !actions_.finished; ++i) answer(i % 2 == 0 ? 2 : 3);
    ASSERT_TRUE(actions_.finished);
  }
  /// Runs a request with members 2 and 3. Returns nothing if it must wait for an intent.
  std::optional<Answer> run(RegisterRequest request) {
    at_.wall += 1s;
    answers_.clear();
    begin(std::move(request));
    finish();
    return machine_->take_blocked().empty() ? std::optional(answers_.at(1)) : std::nullopt;
  }
  /// Returns true if members 1 and 2 can answer the request in one round trip.
  bool is_read_at_once(RegisterRequest request) {
    RegisterRead read(std::move(request), ring_.plan(routing_, at_.now), 1u << 16);
    read.start(at_, &next());
    note_steps();
    for (const MemberNumber member : msg::Members{1, 2}) {
      msg::RegisterTold told;
      told.id = asked_[member].id;
      told.record = held_[member];
      read.on_answer(told, at_, &next());
    }
    return actions_.reply.has_value();
  }
};

TEST_F(IntentRoundsTest, ALockIsNoVersionAndMakesOthersWait) {
  run(put(1));
  EXPECT_EQ(run(step(ChangeVerb::lock, 5)), Answer::ok);
  EXPECT_EQ(version_of(held_[2], 0), (Version{9, 1}));
  EXPECT_EQ(run(get(2)), std::nullopt);
  EXPECT_EQ(run(put(2)), std::nullopt);
  EXPECT_EQ(run(step(ChangeVerb::lock, 4)), std::nullopt) << "an older transaction waits";
  EXPECT_EQ(run(step(ChangeVerb::lock, 6)), Answer::busy) << "a younger one gives up";
  EXPECT_EQ(run(step(ChangeVerb::lock, 6, "k")), std::nullopt) << "unless it holds nothing";
  EXPECT_EQ(run(step(ChangeVerb::apply, 6)), Answer::conflict);
  EXPECT_EQ(run(step(ChangeVerb::apply, 5)), Answer::ok);
  EXPECT_EQ(held_[2].siblings.at(0).value.view(), "v5");
  EXPECT_FALSE(held_[2].intent);
}

TEST_F(IntentRoundsTest, ALockThatIsRefusedUnderAnOldLeadPreparesAtOnce) {
  ASSERT_EQ(run(put(1)), Answer::ok);
  begin(step(ChangeVerb::lock, 2), machine_->take_lead());
  ASSERT_EQ(verb(), msg::RegisterVerb::accept);
  for (const MemberNumber member : msg::Members{1, 2, 3}) refuse(member);
  EXPECT_FALSE(actions_.outbid);
  EXPECT_EQ(verb(), msg::RegisterVerb::prepare);
  // A refusal of that round is contention.
  for (const MemberNumber member : msg::Members{1, 2}) refuse(member);
  EXPECT_TRUE(actions_.outbid);
}

class StagedRoundsTest : public IntentRoundsTest {
 protected:
  /// Prepares the key with members 2 and 3, and returns the lock that can follow under `lead_`.
  RegisterRequest prepare(uint64_t number) {
    RegisterRequest read = step(ChangeVerb::read, number);
    read.change->prepares = true;
    EXPECT_EQ(run(std::move(read)), Answer::ok);
    lead_ = machine_->take_lead();
    RegisterRequest lock = step(ChangeVerb::lock, number);
    Intent intent = *lock.change->intent;
    intent.is_staged = true;
    lock.change->intent = SharedIntent(intent);
    for (const Ballot& ballot : std::get<msg::PutDone>(actions_.replies.at(0).second).made_in)
      lock.change->ballot = ballot;
    return lock;
  }
  /// Lets only member 1 accept the lock, and returns it as it is then in doubt.
  RegisterRequest strand(RegisterRequest lock) {
    begin(std::move(lock), lead_);
    answer(1);
    ancestry_.note(asked_[1].ballot, asked_[1].parent);
    return machine_->take_left().at(0).request;
  }

  std::optional<RegisterLead> lead_;
};

TEST_F(StagedRoundsTest, ALockIsAcceptedUnderTheBallotOfItsPrepare) {
  run(put(1));
  RegisterRequest lock = prepare(5);
  EXPECT_EQ(verb(), msg::RegisterVerb::prepare) << "the prepare writes nothing";
  const Ballot promised = asked_[2].ballot;
  begin(std::move(lock), lead_);
  EXPECT_EQ(verb(), msg::RegisterVerb::accept);
  finish();
  EXPECT_EQ(held_[2].ballot, promised);
  EXPECT_TRUE(held_[2].intent.is_of({5, 1}));
}

TEST_F(StagedRoundsTest, ALockThatHasLostItsBallotIsRefusedWithoutARound) {
  const RegisterRequest lock = prepare(5);
  begin(step(ChangeVerb::fence, 5), lead_);
  finish();
  begin(lock, machine_->take_lead());
  note_replies();
  EXPECT_EQ(answers_.at(1), Answer::busy);
  EXPECT_TRUE(actions_.to_nodes.empty());
}

TEST_F(StagedRoundsTest, AFenceKeepsALockOfAMinorityFromBeingAgreed) {
  run(put(1));
  strand(prepare(5));
  EXPECT_EQ(run(step(ChangeVerb::fence, 5)), Answer::conflict);
  EXPECT_GT(held_[2].ballot, held_[1].ballot);
}

TEST_F(StagedRoundsTest, ALockInDoubtIsFoundAfterItsIntentHasGone) {
  run(put(1));
  const Record before = held_[2];
  const RegisterRequest lock = strand(prepare(5));
  EXPECT_EQ(run(lock), Answer::busy);
  EXPECT_FALSE(held_[2].intent) << "it is never made again";
  bury(before);
  EXPECT_EQ(run(lock), Answer::busy);
  Record applied = held_[1];
  applied.intent = {};
  bury(applied);
  EXPECT_EQ(run(lock), Answer::ok);
  bury(applied);
  ancestry_ = {};
  EXPECT_EQ(run(lock), Answer::unknown);
}

TEST_F(StagedRoundsTest, ALargeValueGetsNoBallot) {
  RegisterRequest large = put(1);
  large.change->value = SharedBytes(std::string(5000, 'v'));
  run(std::move(large));
  EXPECT_TRUE(prepare(5).change->ballot.is_none());
}

TEST_F(IntentRoundsTest, ALeadWithoutItsValueServesOnlyARoundThatReplacesIt) {
  RegisterRequest large = put(1);
  large.change->value = SharedBytes(std::string(5000, 'v'));
  run(std::move(large));
  RegisterDesk desk;
  desk.begun("k", 1);
  desk.ended("k", machine_->take_lead());
  const std::optional<RegisterLead> lead = desk.begun("k", 2);
  ASSERT_EQ(lead.value().record.value_bytes(), 0U);
  RegisterRequest renewal = put(2);
  renewal.change->renews = true;
  for (const RegisterRequest& request :
       {get(2), put(2, ConditionKind::absent), put(1), renewal, step(ChangeVerb::lock, 2)}) {
    begin(request, lead);
    EXPECT_EQ(verb(), msg::RegisterVerb::prepare);
  }
  begin(put(2, ConditionKind::present), lead);
  EXPECT_EQ(verb(), msg::RegisterVerb::accept);
  EXPECT_EQ(asked_[1].record.siblings.at(0).value.view(), "v2");
}

TEST_F(IntentRoundsTest, ALockReservesTheValueThatAStaleReplicaLacks) {
  constexpr size_t kValueBytes = 200'000;
  RegisterRequest large = put(1);
  large.change->value = SharedBytes(std::string(kValueBytes, 'v'));
  run(std::move(large));
  at_.wall += 1s;
  begin(step(ChangeVerb::lock, 5));
  for (const MemberNumber member : msg::Members{1, 2}) answer(member);
  ASSERT_EQ(verb(), msg::RegisterVerb::prepare);
  EXPECT_GE(asked_[1].locked_value_bytes, kValueBytes);
  for (const MemberNumber member : msg::Members{1, 2}) answer(member);
  EXPECT_EQ(verb(), msg::RegisterVerb::accept);
}

TEST_F(IntentRoundsTest, TheLockOfARenewalReservesTheCopyOfItsValue) {
  const SharedBytes value(std::string(200'000, 'v'));
  RegisterRequest large = put(1);
  large.change->value = value;
  run(std::move(large));
  at_.wall += 1s;
  RegisterRequest renewal = step(ChangeVerb::lock, 5);
  renewal.change->renews = true;
  renewal.change->value = {};
  begin(std::move(renewal));
  for (const MemberNumber member : msg::Members{2, 3}) answer(member);
  ASSERT_EQ(verb(), msg::RegisterVerb::prepare);
  EXPECT_EQ(asked_[2].locked_value_bytes, value.size());
  finish();
  EXPECT_EQ(run(step(ChangeVerb::apply, 5)), Answer::ok);
  EXPECT_EQ(version_of(held_[2], 0), (Version{9, 5}));
  EXPECT_TRUE(held_[2].siblings.at(0).value == value);
}

TEST_F(IntentRoundsTest, ACommittedPrimaryServesGetsAndPutsAndCannotBeAborted) {
  run(step(ChangeVerb::lock, 5, "k"));
  EXPECT_EQ(run(step(ChangeVerb::clear, 5)), Answer::conflict);
  EXPECT_EQ(run(step(ChangeVerb::commit, 5)), Answer::ok);
  EXPECT_EQ(run(step(ChangeVerb::drop, 5)), Answer::conflict);
  EXPECT_EQ(run(get(1)), Answer::ok);
  EXPECT_EQ(run(put(2)), Answer::ok);
  EXPECT_EQ(run(step(ChangeVerb::commit, 5)), Answer::ok);
  EXPECT_EQ(held_[2].siblings.at(0).value.view(), "v2") << "a repeated commit changes nothing";
  EXPECT_EQ(run(step(ChangeVerb::lock, 6)), std::nullopt);
}

TEST_F(IntentRoundsTest, AHoldIsContinuedOnlyWhileItLastsAndOnlyByOneTransaction) {
  const auto continued = [](uint64_t put_number) {
    RegisterRequest request = put(put_number);
    Intent intent = *step(ChangeVerb::lock, 5).change->intent;
    intent.continued_by = {9, put_number};
    request.change->verb = ChangeVerb::lock;
    request.change->intent = SharedIntent(intent);
    return request;
  };
  EXPECT_EQ(run(continued(6)), Answer::busy);
  EXPECT_FALSE(held_[2].intent);
  RegisterRequest hold = step(ChangeVerb::lock, 5);
  hold.change->put = {};
  EXPECT_EQ(run(hold), Answer::ok);
  EXPECT_EQ(run(continued(6)), Answer::ok);
  EXPECT_EQ(run(continued(6)), Answer::ok);
  EXPECT_EQ(run(continued(7)), Answer::busy);
  EXPECT_EQ(run(step(ChangeVerb::apply, 5)), Answer::ok);
  EXPECT_EQ(held_[2].siblings.at(0).value.view(), "v6");
}

TEST_F(IntentRoundsTest, ALockInDoubtIsNeverMadeAgain) {
  begin(step(ChangeVerb::lock, 5, "k"));
  for (const MemberNumber member : msg::Members{1, 2, 1}) answer(member);
  const auto message = message_of(machine_->take_left().at(0).request, 1, at_.now);
  EXPECT_EQ(run({std::get<msg::TxnStep>(message), at_.now}), Answer::busy);
  EXPECT_FALSE(held_[2].intent);
}

TEST_F(IntentRoundsTest, ACommitThatOneReplicaHoldsIsNotTrusted) {
  run(step(ChangeVerb::lock, 5, "k"));
  held_[1] = held_[2];
  EXPECT_TRUE(is_read_at_once(step(ChangeVerb::look, 5)));
  begin(step(ChangeVerb::commit, 5), machine_->take_lead());
  answer(1);
  EXPECT_FALSE(is_read_at_once(step(ChangeVerb::look, 5)));
}

TEST_F(IntentRoundsTest, AValueExpiresOnlyWhenItsIntentIsGone) {
  RegisterRequest brief = put(1);
  brief.change->ttl = 1500ms;
  run(brief);
  run(step(ChangeVerb::lock, 5));
  EXPECT_EQ(run(get(2)), std::nullopt);
  EXPECT_FALSE(held_[2].siblings.at(0).tombstone);
  held_[1] = held_[2];
  EXPECT_FALSE(is_read_at_once(get(2)));
  run(step(ChangeVerb::drop, 5));
  EXPECT_TRUE(held_[2].siblings.at(0).tombstone);
}

TEST_F(RegisterMachineTest, APutIsPreparedAndAcceptedByAMajority) {
  begin(put(1));
  EXPECT_EQ(verb(), msg::RegisterVerb::prepare);
  EXPECT_EQ(asked_[1].ballot.epoch, 40u) << "of the row: one that was planned before is outbid";
  answer(1);
  answer(2);
  EXPECT_EQ(verb(), msg::RegisterVerb::accept);
  answer(1);
  EXPECT_TRUE(answers_.empty());
  answer(3);
  EXPECT_EQ(answers_[1], Answer::ok);
  EXPECT_TRUE(actions_.finished);
}

TEST_F(RegisterMachineTest, AMovingSlotCountsOnceBothItsMembersHaveAnswered) {
  ring_.map.members.push_back(ring_.map.members[0]);
  ring_.map.members.back().number = 4;
  ring_.set_up(4, true);
  ring_.slot(0) = {1, 4, SlotStage::write_both};
  routing_.on_view(ring_.publish());
  begin(put(1));
  answer(1);
  answer(2);
  EXPECT_EQ(verb(), msg::RegisterVerb::prepare);
  answer(4);
  EXPECT_EQ(verb(), msg::RegisterVerb::accept);
}

TEST_F(RegisterMachineTest, WhoHasLedGoesOnWithoutPreparing) {
  begin(put(1));
  for (int step = 0; step < 2; ++step)
    for (const MemberNumber member : msg::Members{1, 2}) answer(member);
  const auto lead = machine_->take_lead();
  ASSERT_TRUE(lead);
  begin(put(2), lead);
  EXPECT_EQ(verb(), msg::RegisterVerb::accept);
  EXPECT_GT(asked_[1].ballot, lead->record.ballot);
  // Refused by all, so that nothing is in doubt, it prepares.
  for (const MemberNumber member : msg::Members{1, 2, 3}) refuse(member);
  EXPECT_TRUE(actions_.outbid);
  wait_until_woken();
  EXPECT_EQ(verb(), msg::RegisterVerb::prepare);
  // After another change of the row what it has led counts no more.
  ring_.map.placements[0].table[0].changed = 41;
  routing_.on_view(ring_.publish());
  begin(put(3), lead);
  EXPECT_EQ(verb(), msg::RegisterVerb::prepare);
}

TEST_F(RegisterMachineTest, AnAcceptWithoutAPrepareWaitsForAPausedReplica) {
  begin(put(1));
  for (const MemberNumber member : msg::Members{1, 2, 1, 2}) answer(member);
  begin(put(2), machine_->take_lead());
  ASSERT_EQ(verb(), msg::RegisterVerb::accept);
  answers_.clear();
  answer(1);
  wait_until_woken();
  EXPECT_EQ(actions_.wake_at, Instant() + 1s);
  at_.now = Instant() + 700ms;
  answer(2);
  EXPECT_EQ(answers_, (std::map<uint64_t, Answer>{{1, Answer::ok}}));
}

TEST_F(RegisterMachineTest, AnswersCountThatWaitedDuringAPauseOfTheCoordinator) {
  begin(put(1));
  for (const MemberNumber member : msg::Members{1, 2, 1}) answer(member);
  at_.now += 700ms;
  at_.paused += 700ms;
  answer(2);
  EXPECT_EQ(answers_, (std::map<uint64_t, Answer>{{1, Answer::ok}}));
}

TEST_F(RegisterMachineTest, WhatComesMeanwhileGoesTogetherIntoTheNextRound) {
  begin(put(1));
  answer(1);
  answer(2);
  ASSERT_EQ(verb(), msg::RegisterVerb::accept);
  add(2, put(2, ConditionKind::absent));
  add(3, put(3, ConditionKind::present));
  add(4, get(4));
  answer(1);
  answer(2);
  EXPECT_EQ(answers_.size(), 1u);
  ASSERT_EQ(verb(), msg::RegisterVerb::accept);
  EXPECT_EQ(asked_[1].record.siblings.at(0).value.view(), "v3");
  answer(1);
  answer(2);
  EXPECT_EQ(answers_,
            (std::map<uint64_t, Answer>{
                {1, Answer::ok}, {2, Answer::conflict}, {3, Answer::ok}, {4, Answer::ok}}));
}

// An accept reached one replica; the next round finds it, or what it was made over.
TEST_F(RegisterMachineTest, AChangeInDoubtIsLookedForBeforeItIsMadeAgain) {
  for (const MemberNumber found_at : msg::Members{1, 2}) {
    held_.clear();
    answers_.clear();
    begin(put(1, ConditionKind::absent));
    answer(1);
    answer(2);
    answer(1);  // It alone accepts.
    wait_for_next_round();
    ASSERT_EQ(verb(), msg::RegisterVerb::prepare);
    answer(found_at);
    answer(3);
    ASSERT_EQ(verb(), msg::RegisterVerb::accept);
    EXPECT_EQ(asked_[1].record.context.puts().size(), 2u);
    answer(2);
    answer(3);
    EXPECT_EQ(answers_[1], Answer::ok) << "though it is there already";
  }
}

TEST_F(RegisterMachineTest, TheAncestryShowsThatAChangeWasMadeLongAgo) {
  const RegisterRequest stranded = stranded_put();
  bury(held_[1]);
  begin(stranded);
  answer(2);
  answer(3);
  EXPECT_EQ(answers_[1], Answer::ok);
  EXPECT_TRUE(actions_.to_nodes.empty());
}

TEST_F(RegisterMachineTest, TheAncestryShowsThatAChangeWasNeverMade) {
  const RegisterRequest stranded = stranded_put();
  bury({});
  begin(stranded);
  answer(2);
  answer(3);
  ASSERT_EQ(verb(), msg::RegisterVerb::accept);
  EXPECT_EQ(asked_[2].record.siblings.at(0).value.view(), "v1");
  EXPECT_EQ(asked_[2].parent, held_[2].ballot);
}

TEST_F(RegisterMachineTest, AChangeIsNotMadeAgainWhileAnotherTryMayHaveMadeIt) {
  RegisterRequest stranded = stranded_put();
  stranded.has_all_rounds = false;
  bury({});
  begin(stranded);
  answer(2);
  answer(3);
  ASSERT_EQ(actions_.replies.size(), 1U);
  const auto& done = std::get<msg::PutDone>(actions_.replies[0].second);
  EXPECT_EQ(done.answer, Answer::unknown);
  EXPECT_EQ(done.made_in, stranded.made_in);
}

TEST_F(RegisterMachineTest, AChangeInDoubtThatJoinsLateWaitsForItsOwnPrepare) {
  const RegisterRequest stranded = stranded_put();
  bury(held_[1]);
  begin(get(7));
  note_steps();
  add(2, stranded);
  for (const MemberNumber member : msg::Members{2, 3, 2, 3}) answer(member);
  EXPECT_FALSE(answers_.contains(2));
  ASSERT_EQ(verb(), msg::RegisterVerb::prepare);
  ancestry_.note(held_[2].ballot, {40, 109, 109, 0});
  answer(2);
  answer(3);
  EXPECT_EQ(answers_, (std::map<uint64_t, Answer>{{1, Answer::ok}, {2, Answer::ok}}));
}

// Put 2 is first made over put 1, which has stranded. Put 1 is made again after put 2 is agreed.
TEST_F(RegisterMachineTest, AChangeIsNotMadeTwiceWhenWhatItWasFirstMadeOverReturns) {
  Random random(1);
  RegisterDraft first({}, 0, WallTime(), &random);
  first.make(*put(10).change);
  Record base = first.record();
  base.ballot = {40, 0, 5, 0};
  held_[1] = held_[2] = base;
  stranded_put();
  at_.wall += 50us;
  begin(put(2));
  answer(1);
  answer(2);
  RegisterRequest second = machine_->take_left().at(0).request;
  bury(base);
  begin(second);
  for (const MemberNumber member : msg::Members{2, 3, 2}) answer(member);
  second = machine_->take_left().at(0).request;
  ASSERT_EQ(second.made_in.size(), 2U);

  Record record = held_[2];
  for (const uint64_t number : {11U, 12U, 13U, 14U, 1U}) {
    RegisterDraft draft(record, 0, WallTime(), &random);
    draft.make(*put(number).change);
    const Ballot parent = record.ballot;
    record = draft.record();
    record.ballot = {40, parent.time + 1, number, 0};
    ancestry_.note(record.ballot, parent);
  }
  held_[2] = held_[3] = record;
  begin(second);
  answer(2);
  answer(3);
  EXPECT_TRUE(actions_.to_nodes.empty());
  EXPECT_EQ(answers_[1], Answer::ok);
}

TEST_F(RegisterMachineTest, AChangeIsUnknownIfTheReplicasHaveForgottenTheAncestry) {
  const RegisterRequest stranded = stranded_put();
  bury(held_[1]);
  ancestry_ = {};
  begin(stranded);
  answer(2);
  answer(3);
  EXPECT_EQ(answers_[1], Answer::unknown);
}

TEST_F(RegisterMachineTest, AChangeThatWasLostSightOfIsUnknown) {
  RegisterRequest again = put(1);
  again.in_doubt = true;  // An earlier try's, by another coordinator.
  begin(again);
  answer(1);
  answer(2);
  EXPECT_EQ(answers_[1], Answer::unknown);
}

// A put strands twice, the second time over another's that had stranded too. The other's is made
// again by its own coordinator, above ours: what it says of ours is nothing.
TEST_F(RegisterMachineTest, AChangeInDoubtGoesByWhatItWasFirstMadeOver) {
  Random random(1);
  const auto after = [&random](Record record, uint64_t number) {
    RegisterDraft draft(record, 0, WallTime(), &random);
    draft.make(*put(number).change);
    Record next = draft.record();
    next.ballot = {40, number, 0, 0};
    return next;
  };
  const auto strand = [this] {
    ASSERT_EQ(verb(), msg::RegisterVerb::prepare);
    answer(2);
    answer(3);
    ASSERT_EQ(verb(), msg::RegisterVerb::accept);
    wait_for_next_round();
  };
  held_[2] = held_[3] = after({}, 10);
  begin(put(1));
  strand();
  held_[3] = after(held_[3], 11);
  strand();
  for (const uint64_t number : {12u, 13u, 14u}) held_[3] = after(held_[3], number);
  answer(2);
  answer(3);
  EXPECT_EQ(answers_[1], Answer::unknown);
}

TEST_F(RegisterMachineTest, ARefusalIsAcceptedBeforeItIsTold) {
  begin(put(1, ConditionKind::present));
  answer(1);
  answer(2);
  EXPECT_EQ(answers_[1], Answer::conflict) << "a majority holds nothing alike: nothing to accept";
  // One of two has more than the other.
  answers_.clear();
  begin(put(2));
  answer(1);
  answer(2);
  answer(1);
  begin(put(3, ConditionKind::absent));
  answer(1);
  answer(2);
  EXPECT_TRUE(answers_.empty());
  EXPECT_EQ(verb(), msg::RegisterVerb::accept);
  answer(2);
  answer(3);
  EXPECT_EQ(answers_[1], Answer::conflict);
}

/// A change may have been made after the first slot told what it holds, and before the get began.
TEST_F(RegisterMachineTest, WhoJoinsAfterTheSlotsWereAskedIsToldNothingThatOnlyTheyHeld) {
  begin(get(1));
  answer(1);
  add(2, get(2));
  answer(2);
  EXPECT_EQ(verb(), msg::RegisterVerb::accept);
  EXPECT_TRUE(answers_.empty());
  answer(1);
  answer(2);
  EXPECT_EQ(answers_.size(), 2u);
}

// An accept of this round may stand at a replica that has not told: then it must be looked for.
TEST_F(RegisterMachineTest, OnlyWhereNobodyCanHaveItIsAnAcceptWithoutDoubt) {
  enum class Third { refuses, is_away, is_silent };
  const auto is_in_doubt = [this](Third third) {
    held_.clear();
    answers_.clear();
    begin(put(1));
    answer(1);
    answer(2);
    if (third == Third::is_away) cannot_send_to(3);
    refuse(1);
    refuse(2);
    if (third == Third::refuses) refuse(3);
    const std::vector<RegisterMachine::Asked> left = machine_->take_left();
    return left.at(0).request.in_doubt;
  };
  EXPECT_FALSE(is_in_doubt(Third::refuses));
  EXPECT_FALSE(is_in_doubt(Third::is_away));
  EXPECT_TRUE(is_in_doubt(Third::is_silent));
}

// Clocks differ: another coordinator may still show the value.
/// The third would take it, and then it would be in doubt.
TEST_F(RegisterMachineTest, WithMostDisksFullAValueIsRefusedBeforeAnybodyHasIt) {
  for (const MemberNumber member : msg::Members{1, 2})
    ring_.view.liveness[member].daemons_up |= kNodeIsFull;
  routing_.on_view(ring_.publish());
  begin(put(1));
  answer(1);
  answer(3);
  EXPECT_EQ(answers_[1], Answer::unavailable);
  EXPECT_TRUE(actions_.finished);
}

TEST_F(RegisterMachineTest, AnExpiredValueIsNotCalledAbsentByAGetAlone) {
  at_.wall = WallTime(100s);
  Record expired;
  expired.kind = RecordKind::linearizable;
  expired.ballot = {40, 5, 1, 0};
  expired.siblings = {Sibling()};
  expired.siblings[0].expiry = WallTime(99s);
  RegisterRead read(get(1), ring_.plan(routing_, at_.now), 1u << 16);
  read.start(at_, &next());
  note_steps();
  for (const MemberNumber member : msg::Members{1, 2}) {
    msg::RegisterTold told;
    told.id = asked_[member].id;
    told.record = expired;
    read.on_answer(told, at_, &next());
  }
  EXPECT_FALSE(actions_.reply);
  EXPECT_TRUE(actions_.needs_round);
}

TEST_F(RegisterMachineTest, AGetTakesOneTripWhereAMajorityIsAlike) {
  Record old, stray;
  old.kind = stray.kind = RecordKind::linearizable;
  old.ballot = {40, 5, 1, 0};
  stray.ballot = {40, 6, 1, 0};
  for (const bool is_alike : {true, false}) {
    RegisterRead read(get(1), ring_.plan(routing_, at_.now), 1u << 16);
    read.start(at_, &next());
    note_steps();
    for (const MemberNumber member : msg::Members{1, 2, 3}) {
      msg::RegisterTold told;
      told.id = asked_[member].id;
      told.record = member == 1 ? stray : member == 2 || is_alike ? old : Record();
      if (!actions_.finished) read.on_answer(told, at_, &next());
    }
    EXPECT_EQ(actions_.reply.has_value(), is_alike);
    EXPECT_EQ(actions_.needs_round, !is_alike);
  }
}

// Member 1 missed the delete. It answers before it is repaired, and member 2 after the purge.
TEST_F(RegisterMachineTest, APrepareThatSpansAPurgeDoesNotReviveTheValue) {
  stranded_put();
  for (const bool is_third_down : {false, true}) {
    begin(get(2));
    const auto answer_after_purge = [this](MemberNumber member) {
      msg::RegisterTold told;
      told.id = asked_[member].id;
      told.epoch = ring_.map.epoch + 2;
      told.round = 1;
      take(told);
    };
    answer(1);
    answer_after_purge(2);
    ASSERT_EQ(verb(), msg::RegisterVerb::prepare);
    if (is_third_down) {
      cannot_send_to(3);
      EXPECT_EQ(actions_.replan, ring_.map.epoch + 2);
    } else {
      answer_after_purge(3);
      EXPECT_EQ(answers_.at(1), Answer::not_found);
    }
  }
}

TEST_F(RegisterMachineTest, AnAbsentKeyHasTheVersionOfTheLatestPurge) {
  RegisterRead read(get(1), ring_.plan(routing_, at_.now), 1u << 16);
  read.start(at_, &next());
  note_steps();
  for (const MemberNumber member : msg::Members{1, 2}) {
    msg::RegisterTold told;
    told.id = asked_[member].id;
    told.round = member;
    read.on_answer(told, at_, &next());
  }
  EXPECT_EQ(std::get<msg::GetDone>(actions_.reply.value()).record.context, context_of({0, 2}));
}

TEST_F(RegisterMachineTest, ReplicasWithABacklogCompleteOneRound) {
  begin(put(1));
  for (const auto expected : {msg::RegisterVerb::prepare, msg::RegisterVerb::accept}) {
    ASSERT_EQ(verb(), expected);
    at_.now += 700ms;
    machine_->on_tick(at_, &next());
    answer(1);
    answer(2);
  }
  EXPECT_EQ(answers_.at(1), Answer::ok);
}

TEST_F(RegisterMachineTest, ARefusedRoundDoesNotWaitForALateReplica) {
  begin(put(1));
  answer(1);
  refuse(2);
  wait_until_woken();
  EXPECT_TRUE(actions_.outbid);
  EXPECT_EQ(at_.now, Instant(100ms));
}

TEST_F(RegisterMachineTest, AGetWaitsForLateReplicasUnlessARoundCanDoWithoutThem) {
  // Each member that answers holds another record.
  const auto time_until_round = [this](const std::vector<Answer>& answers) {
    at_ = {};
    RegisterRead read(get(1), ring_.plan(routing_, at_.now), 1u << 16);
    read.start(at_, &next());
    note_steps();
    MemberNumber member = 0;
    for (const Answer answer : answers) {
      msg::RegisterTold told;
      told.id = asked_[++member].id;
      told.answer = answer;
      told.record.kind = RecordKind::linearizable;
      told.record.ballot = {40, member, 1, 0};
      read.on_answer(told, at_, &next());
    }
    while (!actions_.needs_round) {
      at_.now = actions_.wake_at.value();
      read.on_tick(at_, &next());
    }
    return at_.now.time_since_epoch();
  };
  EXPECT_EQ(time_until_round({Answer::ok}), limits::patience_default);
  EXPECT_EQ(time_until_round({Answer::ok, Answer::refilling}), limits::patience_default);
  EXPECT_EQ(time_until_round({Answer::ok, Answer::stale_epoch}), 100ms);
  EXPECT_EQ(time_until_round({Answer::ok, Answer::ok}), 100ms);
}

TEST_F(RegisterMachineTest, InADisputeAValueWithATtlIsNeitherExpiredNorShown) {
  RegisterRequest lock = put(1);
  lock.change->ttl = 1h;
  begin(lock);
  for (const MemberNumber member : msg::Members{1, 2, 1, 2}) answer(member);
  ASSERT_EQ(answers_[1], Answer::ok);
  for (const Duration error : {Duration(2h), Duration(1s)}) {
    at_.disputed = WallTime() + std::chrono::duration_cast<std::chrono::seconds>(error);
    for (const RegisterRequest& request : {get(2), put(3, ConditionKind::absent)}) {
      answers_.clear();
      begin(request);
      answer(1);
      answer(2);
      EXPECT_EQ(answers_[1], Answer::unavailable);
      EXPECT_TRUE(actions_.to_nodes.empty());
      EXPECT_TRUE(actions_.finished);
    }
  }
}

TEST_F(RegisterMachineTest, InADisputeAValueWithoutATtlIsWritten) {
  at_.disputed = WallTime() + 2h;
  begin(put(1));
  for (const MemberNumber member : msg::Members{1, 2, 1, 2}) answer(member);
  ASSERT_EQ(answers_.count(1), 1u);
  EXPECT_EQ(answers_[1], Answer::ok);
}

}  // namespace
}  // namespace kv
