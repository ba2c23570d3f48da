#include <algorithm>
#include <set>

#include <gtest/gtest.h>

#include "libkv/base/thresholds.h"
#include "libkv/model/value_outline.h"
#include "libkv/node/formats/node_limits.h"
#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

class ReadTest : public ReplicaTest {
 protected:
  msg::Read read_of(const std::string& key) {
    msg::Read request;
    request.id = ++requests;
    request.epoch = replica->epoch();
    request.time_left = 5s;
    request.keyspace = kKeyspace;
    request.key = bytes(key);
    return request;
  }
  msg::ScanPage page_of(const std::string& from, const std::string& to) {
    msg::ScanPage request;
    request.epoch = replica->epoch();
    request.time_left = 5s;
    request.keyspace = kKeyspace;
    request.from = from;
    request.to = to;
    return request;
  }
  const msg::ScanPageDone& scan(const std::string& from, const std::string& to,
                                uint32_t records_max = 0, bool reverse = false) {
    msg::ScanPage request = page_of(from, to);
    request.records_max = records_max;
    request.reverse = reverse;
    replica->on({1}, request);
    run();
    return answers.last<msg::ScanPageDone>();
  }
  static std::vector<std::string> keys(const msg::ScanPageDone& page) {
    std::vector<std::string> names;
    for (const msg::KeyRecord& record : page.records) names.emplace_back(record.key.view());
    return names;
  }
};

TEST_F(ReadTest, AnAbsentKeyIsAnEmptyRecordWithADigest) {
  open();
  const msg::ReadDone done = read("k");
  EXPECT_EQ(done.answer, Answer::ok);
  EXPECT_TRUE(done.record.is_empty());
  EXPECT_EQ(done.digest, digest_of(Record{}));
}

TEST_F(ReadTest, ADigestIsWithoutTheRecord) {
  open();
  const Record made = mint("k", "v").record;
  msg::Read request = read_of("k");
  request.digest_only = true;
  replica->on({1}, request);
  EXPECT_FALSE(answers.last<msg::ReadDone>().has_record);
  EXPECT_TRUE(answers.last<msg::ReadDone>().record.is_empty());
  EXPECT_EQ(answers.last<msg::ReadDone>().digest, digest_of(made));
}

TEST_F(ReadTest, ADurableReadWaitsForTheLog) {
  open();
  engine->sync_by_itself = false;
  mint("k", "v");
  msg::Read request = read_of("k");
  request.durable = true;
  replica->on({1}, request);
  EXPECT_TRUE(answers.all<msg::ReadDone>().empty());
  engine->sync_now();
  EXPECT_EQ(values(answers.last<msg::ReadDone>().record), std::vector<std::string>{"v"});
}

TEST_F(ReadTest, AReadFromTheDiskHoldsNothingUp) {
  open();
  mint("k", "v");
  mint("m", "w");
  engine->cold = {own_key("k")};
  replica->on({1}, read_of("k"));
  EXPECT_EQ(values(read("m").record), std::vector<std::string>{"w"});
  EXPECT_EQ(answers.all<msg::ReadDone>().size(), 1u);
  engine->answer_read();
  EXPECT_EQ(values(answers.last<msg::ReadDone>().record), std::vector<std::string>{"v"});
}

TEST_F(ReadTest, ReadsThatWaitForTheDiskDelayNoOthers) {
  open();
  for (int i = 0; i < 20; ++i) mint("k" + std::to_string(i), "v" + std::to_string(i));
  engine->cold = {own_key("k3"), own_key("k7")};
  for (int i = 0; i < 20; ++i)
    replica->on({static_cast<uint64_t>(i)}, read_of("k" + std::to_string(i)));
  ASSERT_EQ(answers.all<msg::ReadDone>().size(), 18u) << "two wait for the disk, for themselves";
  ASSERT_EQ(engine->waiting_reads(), 2u);
  while (engine->waiting_reads() > 0) engine->answer_read();
  for (const auto& [asker, done] : answers.all<msg::ReadDone>())
    EXPECT_EQ(values(done.record), std::vector<std::string>{"v" + std::to_string(asker)});
  EXPECT_EQ(answers.all<msg::ReadDone>().size(), 20u);
}

TEST_F(ReadTest, AReadSeesTheWritesBeforeItInItsFrameAndNoOthers) {
  open();
  mint("k", "before");
  replica->on({1}, read_of("k"));
  replica->on({1}, mint_of("k", "after"));
  replica->on({2}, read_of("k"));
  const auto& done = answers.all<msg::ReadDone>();
  ASSERT_EQ(done.size(), 2u);
  EXPECT_EQ(values(done[0].second.record), std::vector<std::string>{"before"});
  EXPECT_EQ(values(done[1].second.record), std::vector<std::string>{"after"});
}

TEST_F(ReadTest, TwoPutsOfOneKeyInOneFrameFollowEachOther) {
  open();
  replica->on({1}, mint_of("k", "first"));
  replica->on({1}, mint_of("k", "second"));
  const Record record = read("k").record;
  EXPECT_EQ(values(record), std::vector<std::string>{"second"});
  EXPECT_TRUE(record.context.covers(answers.all<msg::MintMade>()[0].second.record.context));
}

TEST_F(ReadTest, WhatWasPlannedBeforeAMapIsNotAnsweredAfterIt) {
  open();
  mint("k", "v");
  engine->cold = {own_key("k")};
  replica->on({1}, read_of("k"));
  replica->set_map(map_with_rows(6, [](PartitionRow& row) { row.slots[0].owner = 6; }));
  engine->answer_read();
  EXPECT_EQ(answers.last<msg::ReadDone>().answer, Answer::stale_epoch);
}

TEST_F(ReadTest, AnAnswerAfterTheReplicasEndIsDropped) {
  open();
  engine->cold = {own_key("k")};
  replica->on({1}, read_of("k"));
  mint("k", "v");
  replica.reset();
  while (engine->waiting_reads() > 0) engine->answer_read();
  EXPECT_TRUE(answers.all<msg::ReadDone>().empty());
}

TEST_F(ReadTest, FetchAnswersInOrderEachForItself) {
  open();
  mint("a", "1");
  mint("b", "2");
  mint("c", "3");
  engine->cold = {own_key("a")};
  engine->damaged = {own_key("b")};
  msg::Fetch request;
  request.epoch = 5;
  for (const char* key : {"a", "b", "c", "d"}) request.keys.push_back({kKeyspace, bytes(key)});
  replica->on({1}, request);
  EXPECT_TRUE(answers.all<msg::Fetched>().empty());
  engine->answer_read();
  const msg::Fetched& fetched = answers.last<msg::Fetched>();
  ASSERT_EQ(fetched.records.size(), 4u);
  EXPECT_EQ(values(fetched.records[0].record), std::vector<std::string>{"1"});
  EXPECT_EQ(fetched.records[1].answer, Answer::corrupt);
  EXPECT_EQ(values(fetched.records[2].record), std::vector<std::string>{"3"});
  EXPECT_EQ(fetched.records[3].answer, Answer::ok);
  EXPECT_TRUE(fetched.records[3].record.is_empty());
}

TEST_F(ReadTest, OneFetchIsBoundedInBytes) {
  open();
  const std::string big(limits::fetch_bytes_max / 2 - 1000, 'x');
  settings.value_bytes_max = big.size();
  open();
  msg::Fetch request;
  request.epoch = 5;
  for (const char* key : {"a", "b", "c"}) {
    mint(key, big);
    request.keys.push_back({kKeyspace, bytes(key)});
  }
  replica->on({1}, request);
  const auto& records = answers.last<msg::Fetched>().records;
  EXPECT_EQ(records[0].answer, Answer::ok);
  EXPECT_EQ(records[1].answer, Answer::ok);
  EXPECT_EQ(records[2].answer, Answer::busy);
}

TEST_F(ReadTest, ExplainTellsWhereAKeyLies) {
  open();
  mint("k", "v");
  engine->cold = {own_key("k")};
  std::vector<KeyFacts> told;
  replica->explain(kKeyspace, bytes("k"), [&](const KeyFacts& facts) { told.push_back(facts); });
  engine->answer_read();
  ASSERT_EQ(told.size(), 1u);
  EXPECT_EQ(told[0].partition, partition("k"));
  EXPECT_EQ(told[0].own_found_in, FoundIn::disk);
  EXPECT_EQ(told[0].own_level, 1);
  EXPECT_TRUE(told[0].own->mark);
  EXPECT_TRUE(told[0].standing.mints);
  EXPECT_FALSE(told[0].hint);
}

// Scans.

TEST_F(ReadTest, AScanIsInKeyOrderOverAllPartitions) {
  open();
  std::vector<std::string> all;
  for (char c = 'a'; c <= 'z'; ++c) {
    all.emplace_back(1, c);
    mint(all.back(), "v");
  }
  EXPECT_EQ(keys(scan("", "")), all);
  EXPECT_TRUE(answers.last<msg::ScanPageDone>().exhausted);
  EXPECT_EQ(keys(scan("c", "f")), (std::vector<std::string>{"c", "d", "e"}));
  EXPECT_EQ(keys(scan("c", "f", 0, true)), (std::vector<std::string>{"e", "d", "c"}));
  EXPECT_EQ(keys(scan("", "", 2, true)), (std::vector<std::string>{"z", "y"}));
  EXPECT_FALSE(answers.last<msg::ScanPageDone>().exhausted);
  EXPECT_EQ(keys(scan("y", "", 2)), (std::vector<std::string>{"y", "z"}));
  EXPECT_TRUE(answers.last<msg::ScanPageDone>().exhausted);
  EXPECT_TRUE(keys(scan("f", "c")).empty());
}

TEST_F(ReadTest, InDoubtOfALossItMintsNothingAndCountsForNoStrictRead) {
  open();
  mint("k", "v");
  replica->begin_in_doubt(true);
  EXPECT_TRUE(read("k").refilling);
  const msg::ScanPageDone doubtful = scan("", "");
  EXPECT_EQ(keys(doubtful), std::vector<std::string>{"k"});
  EXPECT_FALSE(doubtful.refilling.empty());
  EXPECT_EQ(mint("k", "over what may be lost").answer, Answer::busy);
  replica->end_doubt();
  EXPECT_FALSE(read("k").refilling);
  EXPECT_TRUE(scan("", "").refilling.empty());
}

TEST_F(ReadTest, InDoubtItAcknowledgesOnlySloppyPuts) {
  open();
  replica->begin_in_doubt(true);
  msg::Merge request = merge_of("k", foreign(2, 1, "v"));
  merge(request);
  EXPECT_EQ(answers.last<msg::Merged>().answer, Answer::busy);
  pass(1h);
  merge(request);
  EXPECT_EQ(answers.last<msg::Merged>().answer, Answer::refilling);
  request.tentative = true;
  merge(request);
  EXPECT_EQ(answers.last<msg::Merged>().answer, Answer::ok);
}

TEST_F(ReadTest, WritesInDoubtOrDuringARefillAreProvisional) {
  open();
  const auto expect_provisional = [this](bool expected) {
    msg::Mint put = mint_of("minted", "v");
    put.last_resort = true;
    msg::Merge copy = merge_of("merged", foreign(2, 1, "v"));
    copy.tentative = true;
    const msg::MintMade made = mint(put);
    merge(copy);
    engine->sync_now();
    run();
    ASSERT_EQ(made.answer, Answer::ok);
    ASSERT_EQ(answers.last<msg::Merged>().id, copy.id);
    ASSERT_EQ(answers.last<msg::Merged>().answer, Answer::ok);
    EXPECT_EQ(made.provisional, expected);
    EXPECT_EQ(answers.last<msg::Merged>().provisional, expected);
  };
  expect_provisional(false);
  replica->begin_in_doubt(true);
  pass(1h);
  expect_provisional(true);
  replica->end_doubt();
  expect_provisional(false);
  hear_that_it_is_behind();
  expect_provisional(true);
}

TEST_F(ReadTest, InADisputeItSetsNoExpiryAndListsNothingAsDead) {
  open();
  msg::Mint brief = mint_of("brief", "v");
  brief.ttl = 1h;
  msg::DeadKeys dead_keys;
  dead_keys.epoch = replica->epoch();
  dead_keys.partition = partition("brief");
  replica->note_disputed_time(true);
  EXPECT_EQ(mint(brief).answer, Answer::busy);
  EXPECT_EQ(mint("plain", "v").answer, Answer::ok);
  replica->on({1}, dead_keys);
  EXPECT_EQ(answers.last<msg::DeadKeys::Told>().answer, Answer::busy);
  replica->note_disputed_time(false);
  EXPECT_EQ(mint(brief).answer, Answer::ok);
}

TEST_F(ReadTest, AnOverdueVerdictLetsSloppyReadsUseADirectoryThatHasCountedBefore) {
  for (const bool has_counted : {true, false}) {
    open();
    replica->begin_in_doubt(has_counted);
    EXPECT_FALSE(read("k").unjudged);
    pass(1h);
    EXPECT_TRUE(read("k").refilling);
    EXPECT_EQ(read("k").unjudged, has_counted);
  }
}

TEST_F(ReadTest, AScanPageIsLargerOnlyIfAsked) {
  open();
  for (int i = 0; i < 4'001; ++i) mint(std::to_string(i), "v");
  EXPECT_EQ(scan("", "").records.size(), 1'000u);
  EXPECT_EQ(scan("", "", 9'000).records.size(), 4'000u);
}

TEST_F(ReadTest, AScanIsBoundedInBytes) {
  open();
  settings.value_bytes_max = limits::scan_page_bytes_max;
  open();
  for (const char* key : {"a", "b", "c"}) mint(key, std::string(600'000, 'x'));
  EXPECT_EQ(keys(scan("", "")).size(), 2u);
  EXPECT_FALSE(answers.last<msg::ScanPageDone>().exhausted);
}

TEST_F(ReadTest, FewPagesAreReadAtATimeAndAllThatWaitAreAnswered) {
  open();
  mint("k", "v");
  for (size_t i = 0; i < 1024 + limits::scan_pages_at_once; ++i) replica->on({i}, page_of("", ""));
  EXPECT_EQ(replica->counters().scan_pages, limits::scan_pages_at_once);
  replica->on({2000}, page_of("", ""));
  EXPECT_EQ(replica->counters().refused, 1U);
  run();
  auto& pages = answers.all<msg::ScanPageDone>();
  ASSERT_EQ(pages.size(), 1024 + limits::scan_pages_at_once)
      << "a refusal would let a fallback count";
  std::set<uint64_t> answered;
  for (const auto& [asker, page] : pages) {
    answered.insert(asker);
    EXPECT_EQ(keys(page), std::vector<std::string>{"k"});
  }
  EXPECT_EQ(answered.size(), pages.size());
}

TEST_F(ReadTest, NoPageIsReadForAnAskerUntilItHasTakenItsAnswers) {
  settings.scan_pages_at_once = 1;
  settings.untaken_bytes_max = 1000;
  open();
  mint("k", "v");
  answers.untaken[1] = 1000;
  replica->on({1}, page_of("", ""));
  replica->on({2}, page_of("", ""));
  run();
  auto& pages = answers.all<msg::ScanPageDone>();
  ASSERT_EQ(pages.size(), 1u) << "others do not wait for it";
  EXPECT_EQ(pages[0].first, 2u);

  answers.untaken[1] = 999;
  replica->on_answers_taken();
  run();
  ASSERT_EQ(pages.size(), 2u);
  EXPECT_EQ(pages[1].first, 1u);
  EXPECT_EQ(keys(pages[1].second), std::vector<std::string>{"k"});
}

TEST_F(ReadTest, APageWhoseAskerTakesNothingIsLateInItsTime) {
  open();
  answers.untaken[1] = settings.untaken_bytes_max;
  replica->on({1}, page_of("", ""));
  run();
  replica->on_answers_taken();
  EXPECT_TRUE(answers.all<msg::ScanPageDone>().empty());
  pass(6s);
  replica->on_answers_taken();
  EXPECT_EQ(answers.last<msg::ScanPageDone>().answer, Answer::late);
  answers.untaken.clear();
  EXPECT_EQ(scan("", "").answer, Answer::ok) << "it does not count as running";
}

TEST_F(ReadTest, AnAskerThatTakesNothingDoesNotHoldAllPlaces) {
  open();
  mint("k", "v");
  answers.untaken[1] = settings.untaken_bytes_max;
  for (size_t i = 0; i < 2000; ++i) replica->on({1}, page_of("", ""));
  run();
  EXPECT_EQ(replica->counters().refused, 2000U - 64);
  EXPECT_TRUE(answers.all<msg::ScanPageDone>().empty());
  replica->on({2}, page_of("", ""));
  run();
  EXPECT_EQ(answers.last<msg::ScanPageDone>().answer, Answer::ok);
}

TEST_F(ReadTest, AFallbacksScanShowsItsHints) {
  open(4);
  msg::Merge request = merge_of("k", foreign(1, 1, "a"), {2});
  request.round = 0;
  merge(request);
  const msg::ScanPageDone& page = scan("", "");
  ASSERT_EQ(keys(page), std::vector<std::string>{"k"});
  EXPECT_EQ(values(page.records[0].record), std::vector<std::string>{"a"});
}

TEST_F(ReadTest, AScanOverADamagedBlockIsCorrupt) {
  open();
  for (const char* key : {"a", "b", "c"}) mint(key, "v");
  engine->damaged = {own_key("b")};
  const msg::ScanPageDone& page = scan("", "");
  EXPECT_EQ(page.answer, Answer::corrupt);
  EXPECT_EQ(page.refilling, std::vector{partition("b").partition});
}

TEST_F(ReadTest, AScanOverADamagedBlockHasAllKeysOfTheOtherPartitions) {
  open();
  std::vector<std::string> others;
  for (char name = 'a'; name <= 'z'; ++name) {
    const std::string key(1, name);
    mint(key, "v");
    if (partition(key) != partition("m")) others.push_back(key);
  }
  engine->damaged = {own_key("m")};
  std::vector<std::string> found = keys(scan("", ""));
  std::erase_if(found, [](const std::string& key) { return partition(key) == partition("m"); });
  EXPECT_EQ(found, others);
}

TEST_F(ReadTest, AScanOfAnOlderMapIsRefused) {
  open(1, map_with_rows(5, [](PartitionRow&) {}));
  msg::ScanPage request;
  request.epoch = 4;
  request.time_left = 5s;
  request.keyspace = kKeyspace;
  replica->on({1}, request);
  EXPECT_EQ(answers.last<msg::ScanPageDone>().answer, Answer::stale_epoch);
}

TEST_F(ReadTest, AScanOfAnOlderMapIsAlsoRefusedByAFormerReplica) {
  open(1, map_with_rows(5, [](PartitionRow& row) {
         for (Slot& slot : row.slots) slot.owner = slot.owner == 1 ? 4 : slot.owner;
         row.fallbacks.clear();
       }));
  msg::ScanPage request = page_of("", "");
  request.epoch = 4;
  replica->on({1}, request);
  run();
  EXPECT_EQ(answers.last<msg::ScanPageDone>().answer, Answer::stale_epoch);
}

TEST_F(ReadTest, ALargeRecordIsToldByItsSizeUntilItIsAskedForWhole) {
  settings.value_bytes_max = 2 * thresholds.large_record_bytes;
  open();
  const std::string large(thresholds.large_record_bytes + 1, 'v');
  const Record made = mint("k", large).record;
  mint("small", "v");
  msg::Read request = read_of("k");
  request.record_bytes_max = thresholds.large_record_bytes;
  replica->on({1}, request);
  EXPECT_FALSE(answers.last<msg::ReadDone>().has_record);
  EXPECT_EQ(answers.last<msg::ReadDone>().record_bytes, large.size());
  EXPECT_EQ(answers.last<msg::ReadDone>().digest, digest_of(made));
  request.record_bytes_max = 0;
  replica->on({1}, request);
  EXPECT_EQ(values(answers.last<msg::ReadDone>().record), std::vector<std::string>{large});
  request = read_of("small");
  request.record_bytes_max = thresholds.large_record_bytes;
  replica->on({1}, request);
  EXPECT_EQ(values(answers.last<msg::ReadDone>().record), std::vector<std::string>{"v"});
  EXPECT_EQ(answers.last<msg::ReadDone>().record_bytes, 0u);
  mint("small", "vv");
  request.record_bytes_max = 1;
  replica->on({1}, request);
  EXPECT_FALSE(answers.last<msg::ReadDone>().has_record);
  EXPECT_GE(answers.last<msg::ReadDone>().record_bytes, 2u);
}

TEST_F(ReadTest, AnAskerGetsNoLargeRecordUntilItHasTakenItsAnswers) {
  settings.untaken_bytes_max = 1000;
  open();
  mint("large", std::string(limits::frame_bytes_target + 1, 'v'));
  mint("small", "v");
  answers.untaken[1] = 1001;
  replica->on({1}, read_of("large"));
  EXPECT_TRUE(answers.all<msg::ReadDone>().empty());
  replica->on({1}, read_of("small"));
  EXPECT_EQ(answers.all<msg::ReadDone>().size(), 1u) << "a small one fills no memory";
  replica->on({2}, read_of("large"));
  EXPECT_EQ(answers.all<msg::ReadDone>().size(), 2u) << "others do not wait for it";
  replica->on_answers_taken();
  EXPECT_EQ(answers.all<msg::ReadDone>().size(), 2u);
  answers.untaken.clear();
  replica->on_answers_taken();
  ASSERT_EQ(answers.all<msg::ReadDone>().size(), 3u);
  EXPECT_EQ(answers.last<msg::ReadDone>().record.value_bytes(), limits::frame_bytes_target + 1);
}

TEST_F(ReadTest, ALargeRecordThatIsNeverTakenIsLateInItsTime) {
  open();
  mint("large", std::string(limits::frame_bytes_target + 1, 'v'));
  answers.untaken[1] = settings.untaken_bytes_max + 1;
  replica->on({1}, read_of("large"));
  pass(6s);
  replica->on_answers_taken();
  EXPECT_EQ(answers.last<msg::ReadDone>().answer, Answer::late);
}

TEST_F(ReadTest, APageEndsBeforeALargeRecordAndTellsItsSize) {
  open();
  mint("a", "1");
  const std::string large(5000, 'v');
  mint("b", large);
  mint("c", "3");
  msg::ScanPage request = page_of("", "");
  request.record_bytes_max = 4000;
  const auto scan_on = [&]() -> const msg::ScanPageDone& {
    replica->on({1}, request);
    run();
    return answers.last<msg::ScanPageDone>();
  };
  EXPECT_EQ(keys(scan_on()), std::vector<std::string>{"a"});
  EXPECT_FALSE(answers.last<msg::ScanPageDone>().exhausted);
  request.from = "b";
  EXPECT_TRUE(scan_on().records.empty());
  EXPECT_GE(answers.last<msg::ScanPageDone>().record_bytes, large.size());
  EXPECT_FALSE(answers.last<msg::ScanPageDone>().exhausted);
  request.record_bytes_max = 0;
  EXPECT_EQ(keys(scan_on()), (std::vector<std::string>{"b", "c"}));
  EXPECT_EQ(answers.last<msg::ScanPageDone>().record_bytes, 0u);
}

TEST_F(ReadTest, ValuesThatAreNotWantedAreOutlined) {
  open();
  mint("a", std::string(5000, 'v'));
  msg::ScanPage request = page_of("", "");
  request.outlined = true;
  replica->on({1}, request);
  run();
  const auto& page = answers.last<msg::ScanPageDone>();
  ASSERT_EQ(keys(page), std::vector<std::string>{"a"});
  EXPECT_TRUE(page.outlined);
  EXPECT_LT(page.records[0].record.value_bytes(), 100u);
  EXPECT_EQ(outlined_bytes(page.records[0].record), 5000u);
}

}  // namespace
}  // namespace kv::test
