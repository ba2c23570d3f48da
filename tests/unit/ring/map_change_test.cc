#include "libkv/ring/map_change.h"

#include <set>

#include <gtest/gtest.h>

#include "libkv/ring/voters.h"

namespace kv {
namespace {

class MapChangeTest : public ::testing::Test {
 protected:
  MapChangeTest() {
    map_.cluster = {1, 2};
    map_.epoch = 1;
    map_.partition_bits = 3;
    for (MemberNumber number = 1; number <= 3; ++number) {
      MemberInfo member;
      member.number = number;
      member.endpoints[0] = "sim://" + std::to_string(number);
      map_.members.push_back(member);
    }
    map_.voters = choose_voters(map_.members);
    std::vector<std::string> warnings;
    EXPECT_TRUE(add_keyspace({}, &map_, &warnings));
  }
  void make(const std::string& name, KeyspaceKind kind = KeyspaceKind::ap) {
    map_ = *with_keyspace(map_, {.name = name, .kind = kind});
  }
  void drop(const std::string& name) { map_ = *without_keyspace(map_, name); }

  ClusterMap map_;
};

TEST_F(MapChangeTest, AMemberThatWasDeclaredDeadStaysSo) {
  map_ = *with_state(map_, 2, MemberState::dead);
  for (const MemberState state : {MemberState::active, MemberState::standby, MemberState::leaving})
    EXPECT_FALSE(with_state(map_, 2, state));
}

// Its data may still lie somewhere.
TEST_F(MapChangeTest, NoKeyspaceHasTheNumberOfADroppedOne) {
  std::set<KeyspaceId> all = {map_.keyspace("default")->id};
  for (int i = 0; i < 4; ++i) {
    make("a");
    EXPECT_TRUE(all.insert(map_.keyspace("a")->id).second);
    drop("a");
    EXPECT_EQ(map_.dropped.size(), static_cast<size_t>(i + 1));
    EXPECT_EQ(all.count(map_.dropped.back()), 1u);
  }
}

TEST_F(MapChangeTest, ADroppedNumberThatIsAheadOfTheEpochIsNotUsedAgain) {
  const auto ahead = static_cast<KeyspaceId>(map_.epoch + 1);
  map_.dropped = {ahead};
  for (const char* name : {"a", "b"}) {
    make(name);
    EXPECT_GT(map_.keyspace(name)->id, ahead);
  }
}

TEST_F(MapChangeTest, AnEmptiedKeyspaceKeepsItsSettingsAndItsClients) {
  map_ = *with_keyspace(map_, {.name = "a", .r = 1, .ttl = 1h});
  map_ = *with_client(map_, {"web", std::string(32, 'k'), ClientRole::write, {"a"}});
  Keyspace before = *map_.keyspace("a");
  map_ = *with_emptied_keyspace(map_, "a");
  const Keyspace after = *map_.keyspace("a");
  EXPECT_EQ(map_.dropped, std::vector<KeyspaceId>{before.id});
  EXPECT_GT(after.id, before.id);
  before.id = after.id;
  before.created = map_.epoch;
  EXPECT_EQ(after, before);
  EXPECT_EQ(map_.clients[0].keyspaces, std::vector<std::string>{"a"});
  EXPECT_FALSE(with_emptied_keyspace(map_, "b"));
}

// Without any keyspace it could use all.
TEST_F(MapChangeTest, AClientKeepsNoRightToADroppedKeyspace) {
  make("a");
  make("b");
  map_ = *with_client(map_, {"web", std::string(32, 'k'), ClientRole::write, {"a", "b"}});
  drop("a");
  EXPECT_EQ(map_.clients[0].keyspaces, std::vector<std::string>{"b"});
  EXPECT_FALSE(without_keyspace(map_, "b"));
  EXPECT_FALSE(without_keyspace(map_, "a")) << "there is none any more";
}

TEST_F(MapChangeTest, AKeyspaceIsChangedWithinItsRules) {
  make("a");
  make("sold", KeyspaceKind::cp);
  map_ = *with_changed_keyspace(map_, "a", {.r = 3, .strict = true, .ttl = 5s});
  const Keyspace changed = *map_.keyspace("a");
  EXPECT_EQ(changed.r, 3);
  EXPECT_EQ(changed.w, 2);
  EXPECT_TRUE(changed.strict);
  EXPECT_EQ(changed.ttl, Duration(5s));
  EXPECT_FALSE(with_changed_keyspace(map_, "a", {.w = 4}));
  EXPECT_FALSE(with_changed_keyspace(map_, "a", {.r = 0}));
  EXPECT_FALSE(with_changed_keyspace(map_, "sold", {.r = 1}));
  EXPECT_TRUE(with_changed_keyspace(map_, "sold", {.ttl = 5s}));
  EXPECT_FALSE(with_changed_keyspace(map_, "none", {.r = 1}));
}

TEST_F(MapChangeTest, RAndWMayBeCountedByDataCentre) {
  const auto number = [](Quorum quorum) { return static_cast<uint64_t>(quorum); };
  map_ = *with_keyspace(map_, {.name = "a", .r = number(Quorum::local), .w = number(Quorum::each)});
  const Keyspace made = *map_.keyspace("a");
  EXPECT_EQ(made.r_quorum, Quorum::local);
  EXPECT_EQ(made.w_quorum, Quorum::each);
  EXPECT_EQ(made.r, 2) << "for members that do not know it";
  const auto each = with_keyspace(map_, {.name = "b", .r = number(Quorum::each)});
  ASSERT_TRUE(each);
  EXPECT_EQ(each->keyspace("b")->r_quorum, Quorum::each);
  map_ = *with_changed_keyspace(map_, "a", {.r = 1, .w = number(Quorum::all)});
  const Keyspace changed = *map_.keyspace("a");
  EXPECT_EQ(changed.wanted_r(), QuorumSetting{1});
  EXPECT_EQ(changed.wanted_w(), QuorumSetting{3});
  EXPECT_EQ(changed.r_quorum, Quorum::local) << "until the replicas are in sync";
}

// A read that met each write with two copies meets it with three.
TEST_F(MapChangeTest, WithMoreCopiesReadsAndWritesStillOverlap) {
  map_ = *with_keyspace(map_, {.name = "a", .n = 2, .r = 1, .w = 2});
  map_ = *with_keyspace(map_, {.name = "b", .n = 2, .r = 1, .w = 1});
  map_ = *with_changed_keyspace(map_, "b", {.n = 3});
  const auto terms = [this](const char* name) {
    const Keyspace& keyspace = *map_.keyspace(name);
    return std::pair<int, int>(keyspace.final_r(), keyspace.final_w());
  };
  EXPECT_EQ(terms("a"), std::pair(1, 3));
  EXPECT_EQ(terms("b"), std::pair(1, 1)) << "it never overlapped";
}

TEST_F(MapChangeTest, CopiesAreCountedByDataCentre) {
  for (MemberInfo& member : map_.members) member.labels.dc = member.number == 3 ? "dc2" : "dc1";
  EXPECT_FALSE(with_keyspace(map_, {.name = "a", .counts = {{"dc1", 1}, {"dc2", 2}}}));
  EXPECT_FALSE(with_keyspace(map_, {.name = "a", .n = 3, .counts = {{"dc1", 1}, {"dc2", 1}}}));
  map_ = *with_keyspace(map_, {.name = "a", .counts = {{"dc1", 1}, {"dc2", 1}}});
  const Placement& placement = *map_.placement(map_.keyspace("a")->placement);
  EXPECT_EQ(placement.n, 2);
  for (const PartitionRow& row : placement.table)
    EXPECT_TRUE(row.slots[0].owner == 3 || row.slots[1].owner == 3);
  map_ = *with_keyspace(map_, {.name = "b", .n = 2});
  EXPECT_NE(map_.keyspace("b")->placement, map_.keyspace("a")->placement);
}

TEST_F(MapChangeTest, AMemberIsRelabelledAndMoves) {
  map_ = *with_labels(map_, 2, {.dc = "", .rack = "r7", .host = ""});
  map_ = *with_labels(map_, 2, {.dc = "dc2", .rack = "", .host = ""});
  EXPECT_EQ(map_.member(2)->labels, (Labels{"dc2", "r7", ""}));
  EXPECT_FALSE(with_labels(map_, 9, {.dc = "dc2", .rack = "", .host = ""}));
  MemberInfo moved = *map_.member(2);
  moved.endpoints[0] = "sim://elsewhere";
  moved.weight = 7;
  map_ = *with_endpoints(map_, moved);
  EXPECT_EQ(map_.member(2)->endpoints[0], "sim://elsewhere");
  EXPECT_EQ(map_.member(2)->weight, 1u) << "the map's counts";
}

}  // namespace
}  // namespace kv
