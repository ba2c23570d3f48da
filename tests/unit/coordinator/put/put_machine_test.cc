// Histories of one put that no random world is sure to meet.
#include "libkv/coordinator/put/put_machine.h"

#include <map>

#include <gtest/gtest.h>

#include "libkv/protocol/messages/detail_codes.h"
#include "tests/kit/small_ring.h"

namespace kv {
namespace {

class PutMachineTest : public ::testing::Test {
 protected:
  PutMachineTest() {
    routing_.on_view(ring_.publish());
    for (MemberNumber member = 1; member <= 3; ++member)
      routing_.hear_clock(member, {member, 1s}, at_.now);
    put_.time_left = 2s;
    put_.keyspace = "t";
    put_.key = SharedBytes::copy_of("k");
    put_.put = {7, 1};
    put_.value = SharedBytes::copy_of("v");
    begin();
  }
  void begin() {
    machine_ =
        std::make_unique<PutMachine>(PutSettings(), put_, ring_.plan(routing_, at_.now), 1u << 16);
    machine_->start(at_, &next());
  }

  /// The first of its kind that was just sent.
  template <typename M>
  M take() {
    for (const ToNode& request : actions_.to_nodes) {
      if (const auto* sent = std::get_if<M>(&request.message)) return *sent;
    }
    ADD_FAILURE() << "no such request was sent";
    return {};
  }
  CoordinatorActions& next() {
    actions_ = {};
    return actions_;
  }
  msg::MintMade made(msg::RequestId id) const {
    msg::MintMade made;
    made.id = id;
    made.epoch = ring_.map.epoch;
    Sibling sibling;
    sibling.dot = {Actor(1, 3), 1};
    sibling.put = put_.put;
    sibling.value = put_.value;
    made.record.siblings.push_back(sibling);
    made.record.context.see(sibling.dot);
    return made;
  }

  testing::SmallRing ring_{3, 3, 2, 2, true};
  Routing routing_{1, {}};
  Moment at_;
  msg::ClientPut put_;
  CoordinatorActions actions_;
  std::unique_ptr<PutMachine> machine_;
};

class SlowPutTest : public PutMachineTest {
 protected:
  SlowPutTest() {
    put_.takes_word = true;
    begin();
  }
  /// Ten seconds in which all links are busy. The put's own time is two.
  void transfer() {
    for (int i = 0; i < 100; ++i) {
      at_.now += 100ms;
      Transfers transfers;
      for (MemberNumber member = 1; member <= 3; ++member)
        transfers.links[member].busy_until = at_.now + 2s;
      machine_->on_transfers(transfers, at_, &next());
      ASSERT_EQ(actions_.underways.size(), 1U);
      machine_->on_tick(at_, &next());
      ASSERT_FALSE(actions_.reply);
      ASSERT_TRUE(actions_.to_nodes.empty()) << "nothing is sent twice";
    }
  }
};

TEST_F(SlowPutTest, CopiesOnTheirWayAreWaitedFor) {
  const msg::RequestId mint = take<msg::Mint>().id;
  machine_->on_answer(made(mint), at_, &next());
  msg::Merged merged;
  merged.id = take<msg::Merge>().id;
  msg::MintDurable durable;
  durable.id = mint;
  machine_->on_answer(durable, at_, &next());
  transfer();
  machine_->on_answer(merged, at_, &next());
  ASSERT_TRUE(actions_.reply);
  EXPECT_EQ(std::get<msg::PutDone>(*actions_.reply).answer, Answer::ok);
}

TEST_F(SlowPutTest, ALargeStrictPutMayBeMintedUntilTheEndOfItsTry) {
  EXPECT_LT(take<msg::Mint>().time_left, put_.time_left * 3 / 4);
  put_.value = SharedBytes::copy_of(std::string(700'000, 'v'));
  begin();
  EXPECT_GT(take<msg::Mint>().time_left, put_.time_left * 3 / 4);
  EXPECT_LE(take<msg::Mint>().time_left, put_.time_left);
}

// The client may not have heard of the wait, and then counts on the end of its try.
TEST_F(SlowPutTest, NothingIsMintedAfterTheTimeOfTheTry) {
  msg::MintMade refused;
  refused.id = take<msg::Mint>().id;
  refused.answer = Answer::late;
  transfer();
  machine_->on_answer(refused, at_, &next());
  EXPECT_TRUE(actions_.to_nodes.empty());
  ASSERT_TRUE(actions_.reply);
  EXPECT_EQ(std::get<msg::PutDone>(*actions_.reply).answer, Answer::unavailable);
}

TEST_F(PutMachineTest, ANodeThatRefusesAsItStopsIsToldToRouting) {
  msg::MintMade refused;
  refused.id = take<msg::Mint>().id;
  refused.answer = Answer::busy;
  refused.stops = true;
  machine_->on_answer(refused, at_, &next());
  const auto stops = [](const MemberNote& note) { return note.kind == MemberNote::Kind::stops; };
  EXPECT_EQ(std::ranges::count_if(actions_.notes, stops), 1);
  take<msg::Mint>();  // At the next site: the first was never made.
}

TEST_F(PutMachineTest, AtASizeLimitAReplicaThatHasTheKeyMayStillOverwriteIt) {
  EXPECT_FALSE(take<msg::Mint>().must_not_grow);
  msg::MintMade denied;
  denied.id = take<msg::Mint>().id;
  denied.answer = Answer::denied;
  machine_->on_answer(denied, at_, &next());
  ASSERT_FALSE(actions_.reply);
  const msg::Mint second = take<msg::Mint>();
  EXPECT_TRUE(second.must_not_grow);
  machine_->on_answer(made(second.id), at_, &next());
  take<msg::Merge>();
}

TEST_F(PutMachineTest, APutThatAllReplicasDenyIsDenied) {
  for (int replica = 0; replica < 3; ++replica) {
    ASSERT_FALSE(actions_.reply);
    msg::MintMade denied;
    denied.id = take<msg::Mint>().id;
    denied.answer = Answer::denied;
    machine_->on_answer(denied, at_, &next());
  }
  ASSERT_TRUE(actions_.reply);
  EXPECT_EQ(std::get<msg::PutDone>(*actions_.reply).answer, Answer::denied);
}

// Else it was sent again before it could be answered, and again.
TEST_F(PutMachineTest, ALargeValueIsWaitedForAsLongAsItTakes) {
  const Duration small = *actions_.wake_at - at_.now;
  put_.time_left = 5s;
  put_.value = SharedBytes(std::string(3u << 20, 'v'));
  begin();
  const msg::RequestId first = take<msg::Mint>().id;
  const Duration large = *actions_.wake_at - at_.now;
  EXPECT_EQ(large, small + patience_for(3u << 20));
  EXPECT_GE(large, 900ms);

  at_.now = at_.now + large;
  machine_->on_answer(made(first), at_, &next());
  EXPECT_GE(*actions_.wake_at - at_.now, 900ms) << "so are its merges";
}

// The moment is the node's: what it told at the start was 1 s, and no time has passed since.
TEST_F(PutMachineTest, AMintNamesUntilWhenItMayBeMadeByTheNodesClock) {
  const Duration patience = *actions_.wake_at - at_.now;
  const msg::Mint mint = take<msg::Mint>();
  EXPECT_EQ(mint.until, (msg::NodeTime{1, 1s + 2 * patience}));
  at_.now += patience;
  machine_->on_tick(at_, &next());
  const msg::FindPut find = take<msg::FindPut>();
  EXPECT_EQ(find.earlier_left, patience) << "it may still be made while it is looked for";
  EXPECT_EQ(find.begun.run, 1u);
  EXPECT_LE(find.begun.at, 1s);
  EXPECT_GE(find.begun.at, 1s - 1ms);
}

// The client's coordinator died with the kv-node beside it, a moment after it was sent the put.
TEST_F(PutMachineTest, WhoHasGoneIsNotWaitedForWhereHintsCount) {
  put_.try_number = 1;
  put_.in_doubt = true;
  put_.earlier_left = 1500ms;
  for (const bool strict : {false, true}) {
    ring_.map.keyspaces[0].strict = strict;
    ring_.publish();
    next();
    begin();
    std::map<MemberNumber, msg::RequestId> asked;
    for (const ToNode& request : actions_.to_nodes)
      asked[request.to] = std::get<msg::FindPut>(request.message).id;
    ASSERT_EQ(asked.size(), 3u);
    msg::PutFound no;
    no.known = msg::PutKnown::no;
    for (const MemberNumber member : {MemberNumber{2}, MemberNumber{3}}) {
      no.id = asked[member];
      machine_->on_answer(no, at_, &next());
      EXPECT_TRUE(actions_.to_nodes.empty()) << "member 1 may have it";
    }
    machine_->on_not_sent(asked[1], at_, &next());
    EXPECT_EQ(actions_.to_nodes.size(), strict ? 0 : 1);
    if (!strict) take<msg::Mint>();
  }
}

TEST_F(PutMachineTest, ALateTryIsMintedOnlyIfNoQuorumCanHaveItsRetry) {
  put_.extension = 50s;
  ring_.map.keyspaces[0].strict = false;
  ring_.publish();
  // Each replica says yes or no, or cannot tell.
  for (const std::string answers : {"nn", "?nn", "?n?", "ny"}) {
    SCOPED_TRACE(answers);
    begin();
    const auto asked = actions_.to_nodes;
    ASSERT_EQ(asked.size(), 3U);
    for (size_t i = 0; i < answers.size(); ++i) {
      msg::PutFound found;
      found.id = std::get<msg::FindPut>(asked[i].message).id;
      if (answers[i] == 'n') found.known = msg::PutKnown::no;
      if (answers[i] == 'y') {
        found.known = msg::PutKnown::yes;
        found.record = made(0).record;
      }
      machine_->on_answer(found, at_, &next());
    }
    if (answers.ends_with("nn")) {
      take<msg::Mint>();
      continue;
    }
    EXPECT_TRUE(actions_.to_nodes.empty());
    ASSERT_TRUE(actions_.reply);
    EXPECT_EQ(std::get<msg::PutDone>(*actions_.reply).answer, Answer::late);
  }
}

TEST_F(PutMachineTest, TwoAttemptsAreSpreadWithTheLowerOfTheirRounds) {
  ring_.map.keyspaces[0].strict = false;
  ring_.publish();
  next();
  begin();
  msg::MintMade first = made(take<msg::Mint>().id);
  first.round = 3;
  at_.now = *actions_.wake_at;
  machine_->on_tick(at_, &next());
  for (const ToNode& request : std::vector(actions_.to_nodes)) {
    msg::PutFound cannot_tell;
    cannot_tell.id = std::get<msg::FindPut>(request.message).id;
    machine_->on_answer(cannot_tell, at_, &next());
  }
  msg::MintMade second = made(take<msg::Mint>().id);
  second.round = 4;
  machine_->on_answer(first, at_, &next());
  machine_->on_answer(second, at_, &next());
  EXPECT_EQ(take<msg::Merge>().round, 3u);
}

// Its client may have gone on by then, and somebody may have written what it would cover.
TEST_F(PutMachineTest, APutCoversNothingMoreAfterItsDeadline) {
  const msg::RequestId minted = take<msg::Mint>().id;
  machine_->on_answer(made(minted), at_, &next());
  const msg::RequestId merge = take<msg::Merge>().id;
  machine_->on_answer(msg::MintDurable{minted, Answer::ok}, at_, &next());
  at_.now += put_.time_left;
  msg::Merged merged;
  merged.id = merge;
  merged.older_remain = true;
  merged.older.see(Dot{Actor(2, 5), 1});
  machine_->on_answer(merged, at_, &next());
  EXPECT_TRUE(actions_.to_nodes.empty());
  ASSERT_TRUE(actions_.reply);
  EXPECT_EQ(std::get<msg::PutDone>(*actions_.reply).answer, Answer::unknown);
}

/// The site already has the put, beside a sibling with an older timestamp.
class RepeatedMintTest : public PutMachineTest {
 protected:
  RepeatedMintTest() {
    const auto mint = take<msg::Mint>();
    answer_ = made(mint.id);
    answer_.repeated = true;
    answer_.record.siblings[0].attempt = mint.attempt;
    answer_.record.siblings[0].timestamp = WallTime(2s);
    Sibling older;
    older.dot = {Actor(2, 5), 1};
    older.put = {8, 1};
    older.timestamp = WallTime(1s);
    answer_.record.siblings.push_back(older);
    answer_.record.context.see(older.dot);
  }

  msg::MintMade answer_;
};

TEST_F(RepeatedMintTest, APlainPutCoversTheOlderSibling) {
  machine_->on_answer(answer_, at_, &next());
  ASSERT_EQ(actions_.to_nodes.size(), 3U) << "the site needs the new record, too";
  for (const ToNode& request : actions_.to_nodes) {
    const Record& sent = std::get<msg::Merge>(request.message).record;
    ASSERT_EQ(sent.siblings.size(), 1U);
    EXPECT_EQ(sent.siblings[0].put, put_.put);
    EXPECT_TRUE(sent.context.covers(answer_.record.context));
  }
}

TEST_F(RepeatedMintTest, ATryThatALaterOneHasOvertakenCoversNothing) {
  answer_.record.siblings[0].attempt += 16;
  machine_->on_answer(answer_, at_, &next());
  EXPECT_EQ(take<msg::Merge>().record.siblings.size(), 2U);
}

TEST_F(RepeatedMintTest, ALateTryCoversNothingAndAsksForMoreTime) {
  put_.extension = 50s;
  begin();
  EXPECT_EQ(take<msg::FindPut>().extended_left, take<msg::FindPut>().time_left);
  const auto asked = actions_.to_nodes;
  msg::PutFound no;
  no.known = msg::PutKnown::no;
  for (size_t i = 0; i < 2; ++i) {
    no.id = std::get<msg::FindPut>(asked.at(i).message).id;
    machine_->on_answer(no, at_, &next());
  }
  answer_.id = take<msg::Mint>().id;
  machine_->on_answer(answer_, at_, &next());
  EXPECT_EQ(take<msg::Merge>().record.siblings.size(), 2U);
  ASSERT_TRUE(actions_.reply);
  EXPECT_TRUE(std::get<msg::PutDone>(*actions_.reply).detail.starts_with(kTryTooShortMark));
}

/// A plain delete or put whose client lost its connection, and tried again at another coordinator.
class RetriedWriteTest : public PutMachineTest {
 protected:
  RetriedWriteTest() {
    put_.tombstone = true;
    put_.value = {};
  }
  void begin_retry() {
    put_.try_number = 1;
    put_.in_doubt = true;
    put_.earlier_left = 1500ms;
    begin();
  }
  Record record_of(Attempt attempt) const {
    Record record = made(0).record;
    record.siblings[0].tombstone = put_.tombstone;
    record.siblings[0].attempt = attempt;
    return record;
  }
  static Record with_later_value(Record record) {
    Sibling later;
    later.dot = {Actor(2, 5), 1};
    later.put = {8, 1};
    later.timestamp = WallTime(9s);
    record.siblings.push_back(later);
    record.context.see(later.dot);
    return record;
  }
  void find(msg::RequestId id, Record record) {
    msg::PutFound found;
    found.id = id;
    found.known = msg::PutKnown::yes;
    found.record = std::move(record);
    machine_->on_answer(found, at_, &next());
  }
  /// Acknowledges the merges that were just sent, and returns the client's answer, if it has one.
  std::optional<Answer> store_merges() {
    const std::vector<ToNode> sent = actions_.to_nodes;
    next();
    for (const ToNode& request : sent) {
      msg::Merged merged;
      merged.id = std::get<msg::Merge>(request.message).id;
      if (!actions_.finished) machine_->on_answer(merged, at_, &actions_);
    }
    return answer();
  }
  std::optional<Answer> answer() const {
    if (!actions_.reply) return std::nullopt;
    return std::get<msg::PutDone>(*actions_.reply).answer;
  }
  void expect_to_cover_nothing() {
    EXPECT_EQ(answer(), Answer::unknown);
    const auto merge = take<msg::Merge>();
    EXPECT_EQ(merge.record.siblings.size(), 2U);
    EXPECT_FALSE(merge.deletes);
  }
};

TEST_F(RetriedWriteTest, ADeleteIsAcknowledgedOnlyOnceTheEarlierTryCanCoverNoMore) {
  begin_retry();
  const Instant earlier_over = at_.now + put_.earlier_left;
  find(take<msg::FindPut>().id, record_of(1));
  ASSERT_EQ(store_merges(), std::nullopt);
  ASSERT_EQ(actions_.wake_at, earlier_over);
  at_.now = earlier_over;
  machine_->on_tick(at_, &next());
  EXPECT_EQ(answer(), Answer::ok);
}

/// A sloppy retry whose third replica is silent, and may still get the mint of an extended try.
class RetryAfterExtensionTest : public RetriedWriteTest {
 protected:
  /// Returns after what time the retry mints or spreads the put, or nothing if it fails instead.
  std::optional<Duration> time_to_write(msg::PutKnown second, Duration extended_left) {
    ring_.map.keyspaces[0].strict = false;
    ++ring_.map.epoch;
    routing_.on_view(ring_.publish());
    put_.time_left = 20s;
    begin_retry();
    const Instant begun = at_.now;
    const auto asked = actions_.to_nodes;
    for (size_t i = 0; i < 2; ++i) {
      msg::PutFound found;
      found.id = std::get<msg::FindPut>(asked.at(i).message).id;
      found.known = i == 0 ? msg::PutKnown::no : second;
      found.extended_left = extended_left;
      found.may_have_forgotten = found.known != msg::PutKnown::no;
      if (found.known == msg::PutKnown::yes) found.record = record_of(1);
      machine_->on_answer(found, at_, &next());
    }
    const auto is_search = [](const ToNode& to) {
      return std::holds_alternative<msg::FindPut>(to.message);
    };
    while (std::ranges::all_of(actions_.to_nodes, is_search)) {
      if (actions_.reply) return std::nullopt;
      at_.now = *actions_.wake_at;
      machine_->on_tick(at_, &next());
    }
    return at_.now - begun;
  }
};

TEST_F(RetryAfterExtensionTest, WaitsForTheTimeThatTheReplicasReport) {
  put_.follows_extension = true;
  EXPECT_LT(time_to_write(msg::PutKnown::no, 0s).value(), 18s);
  EXPECT_GE(time_to_write(msg::PutKnown::no, 18s).value(), 18s);
}

TEST_F(RetryAfterExtensionTest, FailsIfAReplicaMayHaveForgottenThatTime) {
  for (const msg::PutKnown known : {msg::PutKnown::cannot_tell, msg::PutKnown::yes}) {
    put_.follows_extension = false;
    EXPECT_TRUE(time_to_write(known, 0s));
    put_.follows_extension = true;
    EXPECT_FALSE(time_to_write(known, 0s));
  }
}

TEST_F(RetriedWriteTest, APutWaitsOnlyWhileALiveReplicaLacksIt) {
  put_.tombstone = false;
  for (const bool is_dead : {false, true}) {
    next();
    begin_retry();
    const msg::RequestId first = take<msg::FindPut>().id;
    const msg::RequestId last = std::get<msg::FindPut>(actions_.to_nodes.back().message).id;
    if (is_dead) machine_->on_not_sent(last, at_, &next());
    find(first, record_of(1));
    ASSERT_EQ(actions_.to_nodes.size(), 3U);
    const ToNode third = actions_.to_nodes.back();
    actions_.to_nodes.pop_back();
    ASSERT_EQ(store_merges().has_value(), is_dead);
    if (!is_dead) {
      next().to_nodes.push_back(third);
      store_merges();
    }
    EXPECT_EQ(answer(), Answer::ok);
  }
}

TEST_F(RetriedWriteTest, ADeleteDoesNotWaitIfEveryReplicaRefusesTheEarlierTry) {
  begin_retry();
  for (const ToNode& request : std::vector(actions_.to_nodes)) {
    msg::PutFound no;
    no.id = std::get<msg::FindPut>(request.message).id;
    no.known = msg::PutKnown::no;
    machine_->on_answer(no, at_, &next());
  }
  const auto mint = take<msg::Mint>();
  msg::MintMade minted = made(mint.id);
  minted.record = record_of(mint.attempt);
  machine_->on_answer(minted, at_, &next());
  EXPECT_EQ(store_merges(), Answer::ok);
}

TEST_F(RetriedWriteTest, ADeleteCoversTheValuesBesideTheTombstoneThatItFinds) {
  begin_retry();
  find(take<msg::FindPut>().id, with_later_value(record_of(1)));
  const auto merge = take<msg::Merge>();
  ASSERT_EQ(merge.record.siblings.size(), 1U);
  EXPECT_TRUE(merge.record.siblings[0].tombstone);
  EXPECT_TRUE(merge.deletes);
}

TEST_F(RetriedWriteTest, ATryThatFindsALaterTrysTombstoneCoversNothing) {
  begin();
  msg::MintMade repeated = made(take<msg::Mint>().id);
  repeated.repeated = true;
  repeated.record = with_later_value(record_of(msg::kAttemptsPerTry + 1));
  machine_->on_answer(repeated, at_, &next());
  expect_to_cover_nothing();
}

TEST_F(RetriedWriteTest, ATryThatFindsTheTombstoneAfterItsDeadlineCoversNothing) {
  begin_retry();
  const msg::RequestId search = take<msg::FindPut>().id;
  at_.now += put_.time_left;
  find(search, with_later_value(record_of(1)));
  expect_to_cover_nothing();
}

TEST_F(PutMachineTest, NothingIsMintedWhereTheClockIsNotKnown) {
  Routing stranger(1, {});
  stranger.on_view(ring_.publish());
  stranger.hear_clock(2, {2, 1s}, at_.now);
  machine_ =
      std::make_unique<PutMachine>(PutSettings(), put_, ring_.plan(stranger, at_.now), 1u << 16);
  machine_->start(at_, &next());
  ASSERT_EQ(actions_.to_nodes.size(), 1u);
  EXPECT_EQ(actions_.to_nodes[0].to, 2);
}

TEST_F(PutMachineTest, AMintThatIsHeardOfWhenANewerMapShowsNobodyIsNotSpread) {
  const msg::RequestId first = take<msg::Mint>().id;
  at_.now = *actions_.wake_at;
  machine_->on_tick(at_, &next());
  msg::PutFound stale;
  stale.id = take<msg::FindPut>().id;
  stale.answer = Answer::stale_epoch;
  stale.epoch = ++ring_.map.epoch;
  machine_->on_answer(stale, at_, &next());
  ASSERT_EQ(actions_.replan, ring_.map.epoch);

  // The coordinator's own kv-gossip has just come back and knows of nobody yet.
  for (MemberNumber member = 1; member <= 3; ++member) ring_.set_up(member, false);
  routing_.on_view(ring_.publish());
  machine_->replan(ring_.plan(routing_, at_.now), at_, &next());
  machine_->on_answer(made(first), at_, &next());
  EXPECT_FALSE(actions_.reply.has_value());

  for (int ticks = 0; ticks < 20 && !actions_.finished; ++ticks) {
    ASSERT_TRUE(actions_.wake_at.has_value());
    at_.now = std::max(at_.now, *actions_.wake_at);
    const bool replied = actions_.reply.has_value();
    machine_->on_tick(at_, &next());
    // It was made somewhere, so it is not said to be stored nowhere.
    if (!replied && actions_.reply) {
      EXPECT_EQ(std::get<msg::PutDone>(*actions_.reply).answer, Answer::unknown);
    }
  }
  EXPECT_TRUE(actions_.finished);
}

// Nothing is left behind by a put that cannot reach W.
TEST_F(PutMachineTest, FullDisksAreKnownBeforeAnythingIsMade) {
  ring_.view.liveness[2].daemons_up |= kNodeIsFull;
  ring_.view.liveness[3].daemons_up |= kNodeIsFull;
  routing_.on_view(ring_.publish());
  next();
  begin();
  EXPECT_TRUE(actions_.to_nodes.empty());
  ASSERT_TRUE(actions_.reply);
  const auto& done = std::get<msg::PutDone>(*actions_.reply);
  EXPECT_EQ(done.answer, Answer::unavailable);
  EXPECT_EQ(done.detail,
            "1 of 2 replicas can be reached (W=2, epoch 41); member 2: no space left on the "
            "device; member 3: no space left on the device");

  put_.tombstone = true;
  put_.value = {};
  next();
  begin();
  EXPECT_FALSE(actions_.reply);
  take<msg::Mint>();
}

/// Five members, of which 4 and 5 are fallbacks. All that are asked answer at once.
class SloppyPutTest : public PutMachineTest {
 protected:
  SloppyPutTest() { ring_ = {5, 3, 2, 2}; }

  msg::PutDone run() {
    routing_.on_view(ring_.publish());
    for (MemberNumber member = 1; member <= 5; ++member)
      routing_.hear_clock(member, {member, 1s}, at_.now);
    next();
    begin();
    for (size_t done = 0; !actions_.reply; ++done) {
      for (; done == actions_.to_nodes.size() && !actions_.reply;) {
        at_.now = actions_.wake_at.value();
        machine_->on_tick(at_, &actions_);
      }
      if (!actions_.reply) answer(ToNode(actions_.to_nodes[done]));
    }
    return std::get<msg::PutDone>(*actions_.reply);
  }
  void answer(const ToNode& request) {
    if (!ring_.view.may_serve(request.to)) return;
    const Answer refusal = refusals_[request.to];
    if (const auto* mint = std::get_if<msg::Mint>(&request.message)) {
      msg::MintMade told = made(mint->id);
      told.answer = refusal;
      machine_->on_answer(told, at_, &actions_);
      if (refusal == Answer::ok) machine_->on_answer(msg::MintDurable{mint->id}, at_, &actions_);
    } else if (const auto* merge = std::get_if<msg::Merge>(&request.message)) {
      msg::Merged merged;
      merged.id = merge->id;
      merged.answer = refusal;
      merged.stops = stops_;
      machine_->on_answer(merged, at_, &actions_);
    }
  }
  void fill(MemberNumber member) { ring_.view.liveness[member].daemons_up |= kNodeIsFull; }

  std::map<MemberNumber, Answer> refusals_;
  bool stops_ = false;
};

TEST_F(SloppyPutTest, NoHintCountsWhileWReplicasAnswerReads) {
  fill(2);
  EXPECT_EQ(run().slots, 2);
  ring_.set_up(3, false);
  const msg::PutDone done = run();
  EXPECT_EQ(done.answer, Answer::unavailable);
  EXPECT_NE(done.detail.find("member 2: no space"), std::string::npos) << done.detail;
  ring_.set_up(3, true);
  fill(3);
  EXPECT_EQ(run().answer, Answer::unavailable);
}

TEST_F(SloppyPutTest, HintsForDeadReplicasCountBesideAFullOne) {
  fill(1);
  ring_.set_up(2, false);
  ring_.set_up(3, false);
  const msg::PutDone done = run();
  EXPECT_EQ(done.answer, Answer::ok);
  EXPECT_EQ(done.hints, 2);
}

TEST_F(SloppyPutTest, AReplicaThatRefusesIsReplacedOnlyIfGetsDoNotTrustIt) {
  for (const Answer refusal : {Answer::no_space, Answer::io, Answer::busy, Answer::invalid}) {
    refusals_ = {{2, refusal}, {3, refusal}};
    EXPECT_EQ(run().answer, Answer::unknown) << to_string(refusal);
  }
  for (const Answer refusal : {Answer::corrupt, Answer::no_map, Answer::refilling}) {
    refusals_ = {{2, refusal}, {3, refusal}};
    EXPECT_EQ(run().hints, 1) << to_string(refusal);
  }
  refusals_ = {{2, Answer::busy}, {3, Answer::busy}};
  stops_ = true;
  EXPECT_EQ(run().hints, 1);
}

TEST_F(SloppyPutTest, MintsThatFullDisksRefuseLeaveNothingAtAFallback) {
  refusals_ = {{1, Answer::no_space}, {2, Answer::no_space}, {3, Answer::no_space}};
  EXPECT_EQ(run().answer, Answer::unavailable);
}

TEST_F(SloppyPutTest, AMovingSlotCountsWithAHintOnlyIfItsReaderHasThePut) {
  ring_ = {6, 3, 2, 2};
  ring_.slot(1) = {2, 6, SlotStage::write_both};
  ring_.map.placements[0].table[0].fallbacks = {4, 5};
  ring_.set_up(3, false);
  fill(6);
  EXPECT_EQ(run().answer, Answer::ok);
  refusals_ = {{2, Answer::no_space}};
  EXPECT_EQ(run().answer, Answer::unknown);
}

}  // namespace
}  // namespace kv
