#include "libkv/coordinator/read/scan_machine.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include <gtest/gtest.h>

#include "libkv/model/register.h"
#include "libkv/model/value_outline.h"
#include "tests/kit/small_ring.h"

namespace kv {
namespace {

// Members with keys, answering pages as a kv-node does; a page has two records at most.
class ScanWorld {
 public:
  ScanWorld(MemberNumber members, uint8_t r, bool strict = false, uint8_t n = 3)
      : ring(members, n, r, 2, strict), routing_(1, RoutingSettings()) {}

  testing::SmallRing ring;
  std::map<MemberNumber, std::map<std::string, Record>> held;
  std::function<void(const msg::ScanPage&)> on_page;  ///< Is called before a member answers.
  std::map<MemberNumber, int> silent_after;           ///< Pages that it still answers.
  std::map<MemberNumber, std::string> damaged;        ///< It cannot read this key's partition.
  std::set<MemberNumber> asked;
  int pages_with_values = 0;
  MemberNumber old_release = 0;           ///< This member ignores `reads_registers`.
  std::map<std::string, uint64_t> large;  ///< Keys, and the bytes that they are said to have.
  std::vector<msg::Underway> underway;
  ScanSettings settings;
  /// What member 2 answers when it is asked for more than its first page.
  std::function<void(msg::ScanPageDone*)> change_later_pages;

  void take_down(MemberNumber member) {
    ring.set_up(member, false);
    silent_after[member] = 0;
  }

  PartitionId partition(const std::string& key) {
    const MapPointer map = ring.publish().map;
    return partition_of(map->keyspaces[0], key, map->partition_bits);
  }

  void put(MemberNumber member, const std::string& key, uint64_t counter, bool tombstone = false) {
    Record& record = held[member][key];
    Sibling sibling;
    sibling.dot = {Actor(1, 1), counter};
    sibling.tombstone = tombstone;
    if (!tombstone) sibling.value = SharedBytes(key + std::to_string(counter));
    record.context.see(sibling.dot);
    record.siblings = {sibling};
  }

  msg::ScanDone page(msg::ClientScan scan) {
    routing_.on_view(ring.publish());
    scan.time_left = 5s;
    const auto& map = ring.view.map;
    ScanMachine machine(settings, scan,
                        scan_plan_for(map, map->keyspaces[0], scan, routing_, at_.now), 0);
    CoordinatorActions actions;
    machine.start(at_, &actions);
    for (int steps = 0; steps < 1000; ++steps) {
      if (actions.underway) underway.push_back(*actions.underway);
      if (actions.reply) return std::get<msg::ScanDone>(*actions.reply);
      actions = next(&machine, actions);
    }
    ADD_FAILURE() << "no reply";
    return {};
  }

  // All pages, as `key` or `key=value`.
  std::string all(msg::ClientScan scan) {
    std::string text;
    for (int pages = 0; pages < 100; ++pages) {
      const msg::ScanDone done = page(scan);
      if (done.answer != Answer::ok) return text + done.detail;
      for (const auto& record : done.records) {
        text += std::string(record.key.view());
        for (const Sibling& s : record.record.siblings) text += "=" + std::string(s.value.view());
        text += " ";
      }
      if (!done.more) return text;
      text += "| ";
      (scan.reverse ? scan.to : scan.from) = done.next;
    }
    return text + "no end";
  }

 private:
  CoordinatorActions next(ScanMachine* machine, const CoordinatorActions& before) {
    for (const ToNode& to : before.to_nodes) queue_.push_back(to);
    CoordinatorActions actions;
    if (queue_.empty()) {
      at_.now = std::max(at_.now, *before.wake_at);
      machine->on_tick(at_, &actions);
      return actions;
    }
    const ToNode to = queue_.back();
    queue_.pop_back();
    asked.insert(to.to);
    const auto silent = silent_after.find(to.to);
    if (silent != silent_after.end() && silent->second-- <= 0) {
      machine->on_not_sent(std::get<msg::ScanPage>(to.message).id, at_, &actions);
    } else {
      machine->on_answer(answer(to.to, std::get<msg::ScanPage>(to.message)), at_, &actions);
    }
    return actions;
  }

  msg::ScanPageDone answer(MemberNumber member, const msg::ScanPage& page) {
    if (on_page) on_page(page);
    std::vector<msg::KeyRecord> found;
    for (const auto& [key, record] : held[member]) {
      if (page.hints_only && member <= ring.map.placements[0].n) break;
      if (key < page.from || (!page.to.empty() && key >= page.to)) continue;
      if (damaged.contains(member) && partition(key) == partition(damaged[member])) continue;
      found.push_back({SharedBytes(key), record, 0});
    }
    if (page.reverse) std::reverse(found.begin(), found.end());
    msg::ScanPageDone done;
    done.id = page.id;
    done.reads_registers = page.reads_registers && member != old_release;
    if (damaged.contains(member)) {
      done.answer = Answer::corrupt;
      done.refilling = {partition(damaged[member])};
    }
    done.exhausted = found.size() <= 2;
    if (!done.exhausted) found.resize(2);
    for (size_t i = 0; i < found.size() && page.record_bytes_max > 0; ++i) {
      const auto bytes = large.find(std::string(found[i].key.view()));
      if (bytes == large.end()) continue;
      if (i == 0) done.record_bytes = bytes->second;
      done.exhausted = false;
      found.resize(i);
    }
    done.records = found;
    pages_with_values += page.outlined ? 0 : 1;
    // Member 1 is of the first release, and sends values in any case.
    if (page.outlined && member != 1) {
      done.outlined = true;
      for (msg::KeyRecord& each : done.records) outline_values(&each.record);
    }
    if (member == 2 && !page.from.empty() && change_later_pages) change_later_pages(&done);
    return done;
  }

  Routing routing_;
  Moment at_;
  std::vector<ToNode> queue_;
};

ScanWorld five_keys(uint8_t r = 2, bool strict = false) {
  ScanWorld world(3, r, strict);
  for (const char* key : {"a", "b", "c", "d", "e"}) {
    for (MemberNumber m = 1; m <= 3; ++m) world.put(m, key, 1);
  }
  world.put(2, "b", 2);        // The others are stale.
  world.put(3, "d", 2, true);  // Deleted; the others do not know yet.
  world.held[1].erase("e");    // One has not got it.
  return world;
}

TEST(ScanMachine, MergesTheStreamsInKeyOrder) {
  ScanWorld world = five_keys(3);
  EXPECT_EQ(world.all({}), "a=a1 b=b2 c=c1 e=e1 ");
}

TEST(ScanMachine, APageKeepsWithinTheBytesThatItsClientAccepts) {
  ScanWorld world = five_keys(3);
  world.put(1, "c", 1000);
  msg::ClientScan scan;
  scan.reply_bytes_max = 6;
  EXPECT_EQ(world.all(scan), "a=a1 b=b2 | c=c1000 | e=e1 ");
  EXPECT_EQ(world.page(scan).needed_bytes, 6U);
  scan.reverse = true;
  EXPECT_EQ(world.all(scan), "e=e1 | c=c1000 | b=b2 a=a1 ");
  scan.to = "e";
  scan.reply_bytes_max = 5;
  const msg::ScanDone refusal = world.page(scan);
  EXPECT_EQ(refusal.answer, Answer::too_large);
  EXPECT_EQ(refusal.needed_bytes, 6U);
  EXPECT_TRUE(refusal.records.empty());
}

class AgreedScanTest : public ::testing::Test {
 protected:
  AgreedScanTest() {
    world_.ring.map.keyspaces[0].kind = KeyspaceKind::cp;
    world_.take_down(3);
  }

  /// Returns the member's new value of the key, which the round `version` has written.
  Sibling& accept(MemberNumber member, const std::string& key, uint64_t version) {
    Record& record = world_.held[member][key];
    record = {RecordKind::linearizable, context_of({1, version}), {Sibling()}};
    record.ballot = {1, version, 1, 0};
    record.siblings[0].value = SharedBytes(key + std::to_string(version));
    return record.siblings[0];
  }
  /// Returns the keys that need no get, each with its version, and the others with a question mark.
  std::string agreed() {
    msg::ClientScan scan;
    scan.is_agreed = true;
    const msg::ScanDone done = world_.page(scan);
    std::string text = done.answer == Answer::ok ? "" : "failed";
    for (const msg::KeyRecord& row : done.records) {
      const std::optional<Version> version = version_in(row.record.context);
      text.append(row.key.view()).append(version ? std::to_string(version->number) : "?");
      text += version && row.record.siblings.empty() ? "- " : " ";
    }
    return text + (done.more ? "more" : "");
  }

  ScanWorld world_{3, 2, true};
};

TEST_F(AgreedScanTest, OnlyWhatAMajorityHoldsUnderOneBallotNeedsNoGet) {
  for (const MemberNumber member : msg::Members{1, 2}) {
    accept(member, "a", 1);
    accept(member, "b", member);
    accept(member, "d", 4).tombstone = true;
    accept(member, "e", 5).expiry = WallTime();
  }
  accept(2, "c", 3);
  EXPECT_EQ(agreed(), "a1 b? c? d4- e? ");
}

TEST_F(AgreedScanTest, TheKeysOfAPartitionThatMovesNeedGets) {
  for (const MemberNumber member : msg::Members{1, 2}) accept(member, "a", 1);
  world_.ring.map.members.emplace_back().number = 4;
  world_.ring.slot(0) = {1, 4, SlotStage::write_both};
  EXPECT_EQ(agreed(), "a? ");
}

TEST_F(AgreedScanTest, TheValuesOfThoseGetsCountTowardsThePage) {
  for (const char* key : {"a", "b", "c"}) accept(1, key, 1);
  world_.settings.bytes_max = 6;
  EXPECT_EQ(agreed(), "a? b? more");
}

TEST_F(AgreedScanTest, AReplicaOfThePreviousReleaseDoesNotCount) {
  world_.old_release = 2;
  EXPECT_EQ(agreed(), "failed");
}

msg::ClientScan covering(msg::Coverage coverage = msg::Coverage::complete) {
  msg::ClientScan scan;
  scan.strict = true;
  scan.coverage = coverage;
  return scan;
}

TEST(ScanMachine, ACompleteScanMissesNoHintThatIsHandedOffMeanwhile) {
  for (int moment = 0; moment < 40; ++moment) {
    ScanWorld world(5, 2);
    for (const char* key : {"a", "b", "c", "d", "e"}) {
      world.put(1, key, 1);
      world.put(4, key, 2);
    }
    int pages = 0;
    world.on_page = [&](const msg::ScanPage&) {
      if (pages++ == moment) world.held[3] = std::exchange(world.held[4], {});
    };
    std::string text = world.all(covering());
    std::erase_if(text, [](char each) { return each == '|' || each == ' '; });
    EXPECT_EQ(text, "a=a2b=b2c=c2d=d2e=e2") << moment;
  }
}

TEST(ScanMachine, AScanIsCompleteUnlessTheUnreadMembersFormAWriteQuorum) {
  using enum msg::Coverage;
  for (const bool is_strict : {false, true}) {
    for (MemberNumber one = 1; one <= 5; ++one) {
      for (MemberNumber other = one; other <= 5; ++other) {
        ScanWorld world(5, 1, is_strict);
        world.take_down(one);
        world.take_down(other);
        const bool has_gap = one != other && (!is_strict || other <= 3);
        EXPECT_EQ(world.page(covering()).answer, has_gap ? Answer::unavailable : Answer::ok);
        EXPECT_EQ(world.page(covering(incomplete)).coverage, has_gap ? incomplete : complete);
      }
    }
  }
}

TEST(ScanMachine, WhileASlotIsDroppedACompleteScanRulesOutTheOldAndTheNextWriteQuorum) {
  const auto answer = [](uint8_t n, SlotStage stage, MemberNumber one, MemberNumber other) {
    ScanWorld world(n, 1, true, n);
    world.ring.map.keyspaces[0].w = static_cast<uint8_t>(n / 2 + 1);
    for (PartitionRow& row : world.ring.map.placements[0].table) row.slots.back().stage = stage;
    world.take_down(one);
    world.take_down(other);
    return world.page(covering()).answer;
  };
  EXPECT_EQ(answer(3, SlotStage::drop_syncing, 2, 3), Answer::unavailable);
  EXPECT_EQ(answer(4, SlotStage::drop_syncing, 2, 3), Answer::ok);
  EXPECT_EQ(answer(4, SlotStage::drop_unread, 2, 3), Answer::unavailable);
}

// A put may have been acknowledged while the data centre had one replica more or fewer.
TEST(ScanMachine, WithQuorumsByDataCentreACompleteScanReadsMoreThanHalfOfTheReplicas) {
  for (const Quorum quorum : {Quorum::local, Quorum::each}) {
    for (uint8_t n = 2; n <= 5; ++n) {
      for (MemberNumber down = 1; down < n; ++down) {
        ScanWorld world(n, 1, true, n);
        world.ring.map.keyspaces[0].w_quorum = quorum;
        for (MemberNumber member = 1; member <= down; ++member) world.take_down(member);
        EXPECT_EQ(world.page(covering()).answer, 2 * down < n ? Answer::ok : Answer::unavailable)
            << down << " of " << +n;
      }
    }
  }
}

TEST(ScanMachine, ACompleteScanAlsoAsksADroppedReplicaThatNoReadCounts) {
  ScanWorld world(3, 1, true, 3);
  world.ring.map.keyspaces[0].w = 1;
  for (PartitionRow& row : world.ring.map.placements[0].table)
    std::ranges::find(row.slots, 3, &Slot::owner)->stage = SlotStage::drop_unread;
  EXPECT_EQ(world.page(covering()).answer, Answer::ok);
}

TEST(ScanMachine, ACompleteScanAsksMembersThatSeemToBeDown) {
  ScanWorld world(5, 2);
  world.put(4, "a", 1);
  world.ring.set_up(4, false);
  world.ring.set_up(5, false);
  EXPECT_EQ(world.all(covering()), "a=a1 ");
}

TEST(ScanMachine, PagesAreExact) {
  for (uint32_t records : {1u, 2u, 3u}) {
    ScanWorld world = five_keys(3);
    msg::ClientScan scan;
    scan.records_max = records;
    std::string text = world.all(scan);
    text.erase(std::remove(text.begin(), text.end(), '|'), text.end());
    text.erase(
        std::unique(text.begin(), text.end(), [](char x, char y) { return x == ' ' && y == ' '; }),
        text.end());
    EXPECT_EQ(text.substr(0, 20), "a=a1 b=b2 c=c1 e=e1 ");
  }
}

// A frame has a limit, and a client waits for each page.
TEST(ScanMachine, APageIsBoundedInBytesAndInDeletedKeys) {
  ScanWorld world = five_keys(3);
  world.settings.bytes_max = 6;  // Two keys with their values.
  EXPECT_EQ(world.all({}), "a=a1 b=b2 | c=c1 e=e1 ");
  world = five_keys(3);
  for (const char* key : {"a", "b", "c"}) world.put(1, key, 3, true);
  world.settings.looked_at_max = 2;
  EXPECT_EQ(world.all({}), "| | e=e1 ");
}

TEST(ScanMachine, ReverseRangeAndKeysOnly) {
  ScanWorld world = five_keys(3);
  msg::ClientScan scan;
  scan.reverse = true;
  scan.keys_only = true;
  scan.records_max = 2;
  scan.from = "b";
  scan.to = "e";
  EXPECT_EQ(world.all(scan), "c b ");
}

TEST(ScanMachine, ValuesThatAreNotWantedComeInOutline) {
  ScanWorld world = five_keys(3);
  world.held[3].erase("c");
  msg::ClientScan scan;
  scan.outlined = true;
  const msg::ScanDone done = world.page(scan);
  EXPECT_TRUE(done.outlined);
  ASSERT_EQ(done.records.size(), 4u);
  for (const msg::KeyRecord& found : done.records) EXPECT_EQ(outlined_bytes(found.record), 2u);
}

TEST(ScanMachine, TooFewReplicasIsUnavailableAndSaysWhere) {
  ScanWorld world = five_keys();
  world.take_down(2);
  world.take_down(3);
  EXPECT_EQ(world.all({}), "2 of 2 partitions lack 2 replicas that answer (R=2, epoch 41)");
}

TEST(ScanMachine, OneThatGossipGivesUpIsAskedWhereTheOthersDoNotSuffice) {
  ScanWorld world = five_keys();
  world.ring.set_up(2, false);
  EXPECT_EQ(world.all({}), "a=a1 b=b1 c=c1 e=e1 ");  // 1 and 3 are R.
  EXPECT_EQ(world.asked.count(2), 0u);
  world.ring.set_up(3, false);
  EXPECT_EQ(world.all({}), "a=a1 b=b2 c=c1 e=e1 ");
  // On the way, too: the one that is up fails after its first page.
  world = five_keys();
  world.ring.set_up(2, false);
  world.silent_after[3] = 1;
  EXPECT_EQ(world.all({}), "a=a1 b=b1 c=c1 d=d1 e=e1 ");
  EXPECT_EQ(world.asked.count(2), 1u);
}

TEST(ScanMachine, UnavailableComesSoonWhereThoseThatAreNotUpAreDead) {
  testing::SmallRing ring(3, 3, 2, 2);
  Routing routing(1, RoutingSettings());
  ring.set_up(2, false);
  ring.set_up(3, false);
  routing.on_view(ring.publish());
  Moment at;
  msg::ClientScan scan;
  scan.time_left = 5s;
  const auto& map = ring.view.map;
  ScanMachine machine({}, scan, scan_plan_for(map, map->keyspaces[0], {}, routing, at.now), 0);
  CoordinatorActions actions;
  machine.start(at, &actions);
  ASSERT_EQ(actions.to_nodes.size(), 3u);
  msg::ScanPageDone page;
  page.id = std::get<msg::ScanPage>(actions.to_nodes[0].message).id;
  page.exhausted = true;
  actions = {};
  machine.on_answer(page, at, &actions);
  ASSERT_TRUE(actions.wake_at);
  at.now = *actions.wake_at;
  actions = {};
  machine.on_tick(at, &actions);
  EXPECT_TRUE(actions.finished);
  EXPECT_LE(at.now - Instant(), 1s);
  EXPECT_EQ(std::get<msg::ScanDone>(*actions.reply).detail,
            "2 of 2 partitions lack 2 replicas that answer (R=2, epoch 41)");
}

TEST(ScanMachine, AFallbackStandsInForASlotThatIsDown) {
  for (bool strict : {false, true}) {
    ScanWorld world(4, 2, strict);
    world.take_down(2);
    world.take_down(3);
    world.put(1, "a", 1);
    world.put(4, "a", 2);
    EXPECT_EQ(world.all({}),
              strict ? "2 of 2 partitions lack 2 replicas that answer (R=2, epoch 41)" : "a=a2 ");
  }
}

// It has only what was put meanwhile: the keys that it lacks are not missing.
TEST(ScanMachine, ButNotForTheLastOne) {
  ScanWorld world(5, 2, false);
  for (MemberNumber member = 1; member <= 3; ++member) world.take_down(member);
  world.put(1, "a", 1);
  EXPECT_EQ(world.all({}), "2 of 2 partitions lack 2 replicas that answer (R=2, epoch 41)");
}

TEST(ScanMachine, NoMoreThanAreNeededAreAsked) {
  for (uint8_t r = 1; r <= 3; ++r) {
    ScanWorld world = five_keys(r);
    EXPECT_EQ(world.page({}).answer, Answer::ok);
    EXPECT_EQ(world.asked.size(), r);
  }
  ScanWorld world = five_keys(1);
  msg::ClientScan scan;
  scan.everywhere = true;
  EXPECT_EQ(world.page(scan).answer, Answer::ok);
  EXPECT_EQ(world.asked.size(), 3u);
}

/// Slots 1, 2 and 3 are here. Slots 4, 5 and 6 are in dc2, and a majority of them has a newer
/// value.
ScanWorld two_data_centres() {
  ScanWorld world(7, 2, false, 6);
  for (MemberNumber member = 4; member <= 7; ++member) world.ring.member(member).labels.dc = "dc2";
  for (MemberNumber member = 1; member <= 6; ++member) world.put(member, "a", member < 5 ? 1 : 2);
  return world;
}

TEST(ScanMachine, EachQuorumReadsAMajorityOfEachDataCentre) {
  msg::ClientScan scan;
  scan.r = static_cast<uint8_t>(Quorum::each);
  ScanWorld world = two_data_centres();
  EXPECT_EQ(world.all(scan), "a=a2 ");
  EXPECT_EQ(world.asked, (std::set<MemberNumber>{1, 2, 4, 5}));
  world = two_data_centres();
  world.silent_after[5] = 0;
  EXPECT_EQ(world.all(scan), "a=a2 ");
  EXPECT_EQ(world.asked, (std::set<MemberNumber>{1, 2, 4, 5, 6}));
}

TEST(ScanMachine, EachQuorumNamesTheDataCentreWithoutAMajority) {
  msg::ClientScan scan;
  scan.r = static_cast<uint8_t>(Quorum::each);
  ScanWorld world = two_data_centres();
  world.take_down(4);
  world.take_down(5);
  EXPECT_EQ(world.all(scan),
            "2 of 2 partitions lack a majority of the replicas in each data centre "
            "(R=each-quorum, epoch 41); no majority in data centre dc2");
  EXPECT_EQ(world.asked.count(7), 0u) << "nobody stands in";
}

TEST(ScanMachine, WhoWasSparedIsAskedWhereAnotherHasLostSomething) {
  ScanWorld world = five_keys(2, true);
  world.change_later_pages = [](msg::ScanPageDone* done) { done->refilling = {0, 1}; };
  EXPECT_EQ(world.all({}), "a=a1 b=b2 c=c1 e=e1 ");
  EXPECT_EQ(world.asked.size(), 3u);
}

TEST(ScanMachine, AMemberThatFailsOnTheWayIsLeftOut) {
  ScanWorld world = five_keys();
  world.silent_after[1] = 1;
  EXPECT_EQ(world.all({}), "a=a1 b=b2 c=c1 e=e1 ");
}

// It would be asked for the same page for ever.
TEST(ScanMachine, OneThatHasNothingAndDoesNotEndIsLeftOut) {
  ScanWorld world = five_keys();
  world.change_later_pages = [](msg::ScanPageDone* done) {
    done->records.clear();
    done->exhausted = false;
  };
  EXPECT_EQ(world.all({}), "a=a1 b=b2 c=c1 e=e1 ");
}

// Members 2 and 3 have acknowledged c. A fallback must not count in place of member 2, which is up.
TEST(ScanMachine, APageEndsWhereAReplicaRefusesItsMap) {
  ScanWorld world(5, 2);
  world.take_down(3);
  for (const char* key : {"a", "b", "c"}) world.put(2, key, 1);
  bool is_map_stale = true;
  world.change_later_pages = [&](msg::ScanPageDone* done) {
    if (!std::exchange(is_map_stale, false)) return;
    done->answer = Answer::stale_epoch;
    done->epoch = 42;
  };
  EXPECT_EQ(world.all({}), "a=a1 b=b1 | c=c1 ");
}

TEST(ScanMachine, NoFallbackCountsForAReplicaThatRefusesEveryMap) {
  ScanWorld world(5, 2);
  world.settings.replans_max = 0;
  world.take_down(3);
  world.put(2, "b", 1);
  world.change_later_pages = [](msg::ScanPageDone* done) {
    done->answer = Answer::stale_epoch;
    done->epoch = 42;
  };
  msg::ClientScan scan;
  scan.from = "a";
  EXPECT_EQ(world.page(scan).answer, Answer::unavailable);
}

// Member 1 missed the delete of c. Member 2 reads c after the purge. Only member 1 has e, and the
// map keeps changing.
TEST(ScanMachine, APageThatSpansAPurgeDoesNotShowTheDeletedValue) {
  ScanWorld world(3, 2, true);
  world.take_down(3);
  for (const char* key : {"c", "e"}) world.put(1, key, 1);
  for (const char* key : {"a", "b", "d"}) world.put(2, key, 1);
  Epoch epoch = world.ring.publish().map->epoch + 1;
  world.change_later_pages = [&](msg::ScanPageDone* done) {
    world.held[1].erase("c");
    done->epoch = ++epoch;
  };
  EXPECT_EQ(world.all({}), "a=a1 b=b1 d=d1 e=e1 ");
}

TEST(ScanMachine, APurgeDuringTheSecondReadCausesAThird) {
  ScanWorld world(3, 2, true);
  world.take_down(3);
  world.put(1, "c", 1);
  for (const char* key : {"a", "b"}) world.put(2, key, 1);
  world.put(2, "c", 2, true);
  Epoch reads = 0;
  world.change_later_pages = [&](msg::ScanPageDone* done) {
    world.held[2].erase("c");
    done->epoch = world.ring.map.epoch + ++reads;
    if (reads == 3) world.held[1].erase("c");
  };
  EXPECT_EQ(world.all({}), "a=a1 b=b1 ");
  EXPECT_EQ(reads, 3u);
}

TEST(ScanMachine, OneThatLostDataOnTheWayCountsNoMore) {
  ScanWorld world = five_keys(3, true);
  world.change_later_pages = [](msg::ScanPageDone* done) { done->refilling = {0, 1}; };
  EXPECT_EQ(world.all({}),
            "a=a1 b=b2 | 2 of 2 partitions lack 3 replicas that answer (R=3, epoch 41); member 2: "
            "it lost data and is fetching it, or awaits the voters' verdict on its start");
}

TEST(ScanMachine, WithoutAQuorumOnTheWayThePageEndsAtTheFrontier) {
  ScanWorld world = five_keys();
  world.silent_after[1] = 1;
  world.silent_after[2] = 1;
  const msg::ScanDone done = world.page({});
  EXPECT_EQ(done.answer, Answer::ok);
  EXPECT_EQ(done.records.size(), 2u);
  EXPECT_TRUE(done.more);
  EXPECT_EQ(done.next, std::string("b\0", 2));
}

// Else a page that takes its time was given up by all, though nobody else could answer.
TEST(ScanMachine, ALateMemberIsWaitedForWhereTheOthersDoNotSuffice) {
  testing::SmallRing ring(3, 3, 2, 2);
  Routing routing(1, RoutingSettings());
  routing.on_view(ring.publish());
  Moment at;
  msg::ClientScan scan;
  scan.time_left = 5s;
  const auto& map = ring.view.map;
  ScanMachine machine({}, scan, scan_plan_for(map, map->keyspaces[0], {}, routing, at.now), 0);
  CoordinatorActions actions;
  machine.start(at, &actions);
  std::map<MemberNumber, msg::RequestId> asked;
  const auto note = [&] {
    for (const ToNode& to : actions.to_nodes) asked[to.to] = std::get<msg::ScanPage>(to.message).id;
  };
  note();
  while (at.now < Instant() + 4s) {
    ASSERT_FALSE(actions.reply);
    at.now = std::min(*actions.wake_at, Instant() + 4s);
    actions = {};
    machine.on_tick(at, &actions);
    note();
  }
  for (const auto& [member, id] : asked) {
    msg::ScanPageDone page;
    page.id = id;
    page.exhausted = true;
    actions = {};
    machine.on_answer(page, at, &actions);
    if (actions.reply) break;
  }
  ASSERT_TRUE(actions.reply);
  EXPECT_EQ(std::get<msg::ScanDone>(*actions.reply).answer, Answer::ok);
}

// Each member tells its size first, and is asked for it with more patience.
TEST(ScanMachine, ALargeRecordHasItsTimeAndTheClientHearsOfIt) {
  ScanWorld world = five_keys();
  const std::string expected = world.all({});
  world.large = {{"c", 60u << 20}};
  msg::ClientScan scan;
  scan.takes_word = true;
  EXPECT_EQ(world.all(scan), expected);
  ASSERT_FALSE(world.underway.empty());
  EXPECT_GE(world.underway[0].time, patience_for(60u << 20));
  world.underway.clear();
  scan.takes_word = false;
  EXPECT_EQ(world.all(scan), expected);
  EXPECT_TRUE(world.underway.empty());
}

void put_everywhere(ScanWorld* world) {
  for (MemberNumber member = 1; member <= 3; ++member)
    for (const char* key : {"a", "b", "c", "d", "e", "f"}) world->put(member, key, 1);
}

TEST(ScanDamageTest, TwoMembersWithDamageInDifferentPartitionsServeAStrictScan) {
  ScanWorld world(3, 2, true);
  put_everywhere(&world);
  world.damaged[1] = "a";
  for (const char* key : {"b", "c", "d", "e", "f"})
    if (world.partition(key) != world.partition("a")) world.damaged[2] = key;
  ASSERT_EQ(world.damaged.size(), 2u);
  EXPECT_EQ(world.all({}), "a=a1 b=b1 c=c1 d=d1 e=e1 f=f1 ");
}

TEST(ScanDamageTest, OneWholeReplicaServesASloppyScanButNoStrictOne) {
  ScanWorld world(3, 2);
  put_everywhere(&world);
  world.damaged = {{1, "a"}, {2, "a"}};
  EXPECT_EQ(world.all({}), "a=a1 b=b1 c=c1 d=d1 e=e1 f=f1 ");
  msg::ClientScan strict;
  strict.strict = true;
  EXPECT_EQ(world.page(strict).answer, Answer::corrupt);
}

TEST(ScanDamageTest, APartitionThatIsDamagedEverywhereIsNeverReadAsEmpty) {
  ScanWorld world(3, 2);
  put_everywhere(&world);
  world.damaged = {{1, "a"}, {2, "a"}, {3, "a"}};
  EXPECT_EQ(world.page({}).answer, Answer::corrupt);
}

TEST(ScanValuesOnceTest, OneReplicaSendsValuesUnlessItIsBehindOrFails) {
  const auto scan_key = [](const std::function<void(ScanWorld&)>& change) {
    ScanWorld world(3, 2, true);
    for (MemberNumber member = 1; member <= 3; ++member) world.put(member, "k", 1);
    change(world);
    msg::ClientScan scan;
    scan.everywhere = scan.reads_values_once = true;
    scan.span = {world.partition("k"), world.partition("k") + 1U};
    const std::string result = world.all(scan);
    return result + std::to_string(world.pages_with_values);
  };
  EXPECT_EQ(scan_key([](ScanWorld&) {}), "k=k1 1");
  EXPECT_EQ(scan_key([](ScanWorld& world) { world.put(1, "k", 2); }), "k=k2 1");
  EXPECT_EQ(scan_key([](ScanWorld& world) { world.put(3, "k", 2, true); }), "1");
  EXPECT_EQ(scan_key([](ScanWorld& world) { world.put(3, "k", 2); }), "k=k2 4");
  EXPECT_EQ(scan_key([](ScanWorld& world) { world.held[1].clear(); }), "k=k1 4");
  EXPECT_EQ(scan_key([](ScanWorld& world) { world.silent_after[1] = 0; }), "k=k1 2");
}

}  // namespace
}  // namespace kv
