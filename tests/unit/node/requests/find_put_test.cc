// Whether a replica knows a put, and what it then refuses.
#include <gtest/gtest.h>

#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

class FindPutTest : public ReplicaTest {
 protected:
  /// A search for the mint's put, which was begun `ago`.
  msg::PutFound find(const msg::Mint& mint, Duration ago = 10ms, Attempt attempt = 1) {
    pass(ago);  // So that it was begun in this run.
    return find_begun(mint, {replica->time().run, replica->time().at - ago}, attempt);
  }
  msg::PutFound find_begun(const msg::Mint& mint, const msg::NodeTime& begun, Attempt attempt = 1) {
    msg::FindPut find;
    find.id = ++requests;
    find.epoch = replica->epoch();
    find.time_left = find.earlier_left = 5s;
    find.keyspace = mint.keyspace;
    find.key = mint.key;
    find.put = mint.put;
    find.attempt = attempt;
    find.begun = begun;
    find.extended_left = std::exchange(extended_left_, {});
    replica->on({find.id}, find);
    return answers.all<msg::PutFound>().empty() ? msg::PutFound{} : answers.last<msg::PutFound>();
  }

  Duration extended_left_{};  // Of the next search.
};

TEST_F(FindPutTest, ARetryLearnsHowLongAnExtendedTryMayMint) {
  open();
  const msg::Mint put = mint_of("k", "v");
  extended_left_ = 3s;
  const msg::PutFound first = find(put, 10ms, 0);
  EXPECT_EQ(first.known, msg::PutKnown::no);
  extended_left_ = 3s;
  EXPECT_EQ(find(put, 10ms, 1).extended_left, 0s) << "a try must not wait for itself";
  EXPECT_EQ(find(put, 1s, 16).extended_left, 2s);
  EXPECT_EQ(find(put, 1s, 32).extended_left, 1s);
  EXPECT_EQ(find(put, 2s, 48).extended_left, 0s);
}

TEST_F(FindPutTest, AnExtendedTryIsNotConfirmedOnceARetryHasSearched) {
  open();
  const msg::Mint put = mint_of("k", "v");
  EXPECT_EQ(find(put, 10ms, 16).known, msg::PutKnown::no);
  extended_left_ = 3s;
  EXPECT_EQ(find(put, 10ms, 0).known, msg::PutKnown::cannot_tell);
  EXPECT_EQ(find(put, 10ms, 32).extended_left, 0s);
}

TEST_F(FindPutTest, AReplicaThatHasThePutSaysWhetherItMayHaveForgottenItsTries) {
  open();
  const msg::Mint put = mint_of("k", "v");
  mint(put);
  EXPECT_FALSE(find(put).may_have_forgotten);
  const msg::PutFound of_another_run = find_begun(put, {replica->time().run + 1, 1s});
  EXPECT_EQ(of_another_run.known, msg::PutKnown::yes);
  EXPECT_TRUE(of_another_run.may_have_forgotten);
}

TEST_F(FindPutTest, OneThatLivesIsShown) {
  open();
  const msg::Mint put = mint_of("k", "v");
  mint(put);
  const msg::PutFound found = find(put);
  EXPECT_EQ(found.answer, Answer::ok);
  EXPECT_EQ(found.known, msg::PutKnown::yes);
  EXPECT_EQ(values(found.record), std::vector<std::string>{"v"});
}

TEST_F(FindPutTest, OneThatWasReplacedIsStillKnown) {
  open();
  const msg::Mint put = mint_of("k", "v");
  mint(put);
  mint("k", "w");
  const msg::PutFound found = find(put);
  EXPECT_EQ(found.known, msg::PutKnown::yes);
  EXPECT_EQ(values(found.record), std::vector<std::string>{"w"});
  // Nor is it made again: neither by the same message nor by another attempt.
  msg::Mint again = put;
  again.attempt = 2;
  EXPECT_TRUE(mint(again).repeated);
  EXPECT_EQ(values(read("k").record), std::vector<std::string>{"w"});
}

TEST_F(FindPutTest, OneThatCameCoveredIsKnown) {
  open();
  mint("k", "w");
  const Record before = read("k").record;
  Record covered = foreign(2, 1, "old");
  Record newer = before;
  newer.context.see(covered.siblings[0].dot);
  merge("k", newer);
  merge("k", covered);
  msg::Mint put = mint_of("k", "old");
  put.put = covered.siblings[0].put;
  EXPECT_EQ(find(put).known, msg::PutKnown::yes);
}

TEST_F(FindPutTest, NoMeansNever) {
  open();
  msg::Mint put = mint_of("k", "v");
  put.attempt = 3;
  EXPECT_EQ(find(put, 10ms, 3).known, msg::PutKnown::no);
  const msg::MintMade refused = mint(put);
  EXPECT_EQ(refused.answer, Answer::late);
  EXPECT_TRUE(read("k").record.is_empty());
  put.attempt = 4;
  EXPECT_EQ(mint(put).answer, Answer::ok) << "a later attempt is made";
}

TEST_F(FindPutTest, AMintThatWaitsForItsKeyIsRefusedToo) {
  open();
  engine->cold = {own_key("k")};
  const msg::Mint put = mint_of("k", "v");
  mint(put);
  find(put);
  engine->answer_read();
  engine->answer_read();
  EXPECT_EQ(answers.last<msg::MintMade>().answer, Answer::late);
  EXPECT_EQ(answers.last<msg::PutFound>().known, msg::PutKnown::no);
}

TEST_F(FindPutTest, AfterARestartItCannotTellOfWhatWasBefore) {
  open();
  const msg::Mint put = mint_of("k", "v");
  const msg::NodeTime begun = replica->time();
  crash_and_open();
  EXPECT_EQ(find_begun(put, begun).known, msg::PutKnown::cannot_tell);
  EXPECT_EQ(find_begun(put, {}).known, msg::PutKnown::cannot_tell);
  EXPECT_EQ(find(put).known, msg::PutKnown::no);
}

TEST_F(FindPutTest, ANewcomerToTheRowCannotTellOfWhatWasBefore) {
  const auto without_four = map_with_rows(5, [](PartitionRow& row) { row.fallbacks = {5}; });
  open(4, without_four);
  pass(1s);
  const msg::NodeTime begun = replica->time();
  pass(1s);
  replica->set_map(share(make_map(6)));
  const msg::Mint put = mint_of("k", "v");
  EXPECT_EQ(find_begun(put, begun).known, msg::PutKnown::cannot_tell);
  EXPECT_EQ(find(put).known, msg::PutKnown::no);
}

// It may have made the put, and has dropped its copy.
TEST_F(FindPutTest, NobodySpeaksForAMemberThatHasLeftTheRow) {
  open(2);
  pass(1s);
  const msg::NodeTime begun = replica->time();
  pass(1s);
  replica->set_map(map_with_rows(6, [](PartitionRow& row) {
    row.slots[0].owner = 4;
    row.fallbacks = {5};
  }));
  const msg::Mint put = mint_of("k", "v");
  EXPECT_EQ(find_begun(put, begun).known, msg::PutKnown::cannot_tell);
  EXPECT_EQ(find(put).known, msg::PutKnown::no);
}

TEST_F(FindPutTest, AFallbackCannotTellOfAHintThatItHandedOver) {
  open(4);
  msg::Mint put = mint_of("k", "v");
  put.hint_for = {2};
  const Record made = mint(put).record;
  EXPECT_EQ(find(put).known, msg::PutKnown::yes);
  msg::HintStrikes strikes;
  strikes.epoch = replica->epoch();
  strikes.strikes = {{kKeyspace, bytes("k"), 2, digest_of(made)}};
  replica->on({1}, strikes);
  EXPECT_EQ(find(put).known, msg::PutKnown::cannot_tell);
  EXPECT_EQ(mint(put).answer, Answer::late) << "a repeated mint does not bring it back";
  // Nor does another put's hint stand for it.
  msg::Mint other = mint_of("k", "w");
  other.hint_for = {2};
  EXPECT_EQ(mint(other).answer, Answer::ok);
  EXPECT_EQ(find(put).known, msg::PutKnown::cannot_tell);
  EXPECT_EQ(mint(put).answer, Answer::late);
}

// However long it was on its way: the moment is the node's own.
TEST_F(FindPutTest, AMintIsRefusedAfterTheMomentItNames) {
  open();
  msg::Mint put = mint_of("k", "v");
  put.until = replica->time();
  put.until.at += 100ms;
  pass(99ms);
  EXPECT_EQ(mint(put).answer, Answer::ok);
  msg::Mint late = mint_of("j", "v");
  late.until = put.until;
  pass(1ms);
  const msg::MintMade refused = mint(late);
  EXPECT_EQ(refused.answer, Answer::late);
  EXPECT_EQ(refused.now, replica->time()) << "a refusal tells the time, too";
  late.until = {replica->time().run + 1, replica->time().at + 1h};
  EXPECT_EQ(mint(late).answer, Answer::late) << "a moment of another run is past";
}

}  // namespace
}  // namespace kv::test
