#include "libkv/ring/lower_copies.h"

#include <sstream>

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "libkv/codec/map_codec.h"
#include "libkv/ring/quorum_rule.h"
#include "libkv/ring/raise_copies.h"
#include "libkv/ring/row_sync.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

constexpr auto kLocalQuorum = static_cast<uint64_t>(Quorum::local);

const PartitionRow& first_row(const ClusterMap& map) {
  return map.placement(map.keyspace("default")->placement)->table[0];
}

/// Members 1 to 3 are in data centre a, 4 to 6 in b, and 7 to 9 in c.
ClusterMap map_of_three_centres(const WantedKeyspace& keyspace) {
  ClusterMap map = map_with(9, {.name = "other"});
  map.keyspaces.clear();
  map.placements.clear();
  for (MemberInfo& member : map.members)
    member.labels.dc = std::string(1, static_cast<char>('a' + (member.number - 1) / 3));
  return with_keyspace(map, keyspace).value();
}

/// Follows every write that a quorum of the first row may have acknowledged, through a series of
/// maps. A write spreads only where the steps demand it.
class WrittenSets {
 public:
  void look(const ClusterMap& map) {
    const Keyspace& keyspace = *map.keyspace("default");
    const PartitionRow& row = first_row(map);
    if (before_) spread(*before_, row);
    // All replicas were compared before a change of quorums ended.
    if (before_ && before_->keyspace("default")->pending && !keyspace.pending &&
        map.reason.starts_with("moves"))
      writes_[""] = quorums(*before_, *before_->keyspace("default"), Access::write, "");
    note(map, keyspace);
    for (const char* dc : {"", "a", "b", "c"}) {
      for (const Bits members : quorums(map, keyspace, Access::write, dc))
        writes_[dc].insert(members);
      for (const Bits read : quorums(map, keyspace, Access::read, dc))
        for (const Bits written : writes_[dc])
          ASSERT_NE(read & written, 0U) << "after these maps:" << log_;
      if (*dc != 0 && std::ranges::all_of(row.slots, &Slot::is_stable))
        expect_on_write_quorum(quorums(map, keyspace, Access::write, dc), writes_[dc]);
    }
    before_ = map;
  }

 private:
  using Bits = unsigned;  // One for each member.

  /// A backup counts as complete if the members that it could not read form no write quorum.
  void expect_on_write_quorum(const std::set<Bits>& present, const std::set<Bits>& writes) const {
    for (const Bits written : present.empty() ? present : writes)
      ASSERT_TRUE(
          std::ranges::any_of(present, [written](Bits quorum) { return (quorum & ~written) == 0; }))
          << "a backup could miss a write after these maps:" << log_;
  }

  void note(const ClusterMap& map, const Keyspace& keyspace) {
    std::ostringstream line;
    line << "\ntarget " << +map.placement(keyspace.placement)->target_n << " R " << +keyspace.r
         << " W " << +keyspace.w << " then " << +keyspace.final_r() << " " << +keyspace.final_w()
         << (keyspace.pending ? " pending:" : ":");
    for (const Slot& slot : first_row(map).slots)
      line << " " << slot.owner << ">" << slot.successor << "/" << static_cast<int>(slot.stage);
    log_ += line.str();
  }

  static std::set<Bits> quorums(const ClusterMap& map, const Keyspace& keyspace, Access access,
                                const std::string& dc) {
    const std::vector<Slot>& slots = first_row(map).slots;
    const auto rule = default_rule(map, keyspace, access, slots, dc);
    std::set<Bits> all;
    if (!rule || dc.empty() == keyspace.r_quorum.has_value()) return all;
    for (unsigned chosen = 1; chosen < 1U << slots.size(); ++chosen) {
      if (!rule->is_met(static_cast<QuorumRule::Slots>(chosen))) continue;
      Bits members = 0;
      for (size_t i = 0; i < slots.size(); ++i)
        for (const MemberNumber member : members_of(slots[i]))
          if ((chosen >> i & 1) != 0 && (access == Access::write || member == reader_of(slots[i])))
            members |= 1U << member;
      all.insert(members);
    }
    return all;
  }

  /// A comparison or a fill brings the writes of earlier maps, but not those made during it.
  void spread(const ClusterMap& before, const PartitionRow& row) {
    const PartitionRow& old = first_row(before);
    if (old.slots == row.slots) return;
    const auto has_stage = [](const PartitionRow& in, SlotStage stage) {
      return std::ranges::count(in.slots, stage, &Slot::stage) > 0;
    };
    const auto filling = std::ranges::find(old.slots, SlotStage::write_both, &Slot::stage);
    const bool is_filled = filling != old.slots.end() && has_stage(row, SlotStage::read_new);
    const bool is_synced =
        has_stage(old, SlotStage::drop_syncing) && has_stage(row, SlotStage::drop_unread);
    const auto moved = std::ranges::find(old.slots, SlotStage::read_new, &Slot::stage);
    const bool is_moved = moved != old.slots.end() &&
                          std::ranges::count(row.slots, moved->successor, &Slot::owner) > 0;
    Bits holders = 0, synced = 0;
    for (const MemberNumber member : holders_of(row.slots)) holders |= 1U << member;
    for (const Slot& slot : old.slots)
      if ((is_filled || is_synced || is_moved) &&
          must_sync(before, {before.keyspace("default")->placement, 0}, slot.owner))
        synced |= 1U << slot.owner;
    if (is_moved && synced != 0) synced |= 1U << moved->successor;
    const bool fills_from_all = is_filled && (synced != 0 || has_two_slots(old, filling->owner));
    for (auto& [dc, writes] : writes_) {
      const std::set<Bits> during = quorums(before, *before.keyspace("default"), Access::write, dc);
      for (Bits written : std::exchange(writes, during)) {
        if (is_filled && (fills_from_all || (written >> filling->owner & 1) != 0))
          written |= 1U << filling->successor;
        writes.insert(written | synced);
      }
      for (const Bits written : std::exchange(writes, {})) writes.insert(written & holders);
    }
  }

  std::string log_;
  std::optional<ClusterMap> before_;
  std::map<std::string, std::set<Bits>> writes_;  // By the centre, or "" for quorums by number.
};

/// Changes the keyspace ten times, mostly before the last change has ended.
void expect_quorums_to_meet(ClusterMap map, uint64_t seed,
                            const std::function<KeyspaceChange(Random&)>& draw) {
  Random random(seed);
  WrittenSets sets;
  for (int changes = 10; changes > 0; --changes) {
    ASSERT_NO_FATAL_FAILURE(sets.look(map));
    const KeyspaceChange change = draw(random);
    map = altered(map, change);
    const QuorumSetting r = map.keyspace("default")->wanted_r();
    ASSERT_EQ(r.number, change.r.value_or(r.number));
    for (uint64_t steps = changes == 1 ? 1000 : random.below(10); steps > 0; --steps) {
      ASSERT_NO_FATAL_FAILURE(sets.look(map));
      ASSERT_EQ(decode_map(encode_map(map)).value(), map);
      ASSERT_EQ(+map.keyspace("default")->wanted_r().number, +r.number) << map.reason;
      if (!advance_moves(&map)) break;
    }
  }
  EXPECT_TRUE(is_at_rest(map));
}

TEST(LowerCopiesTest, EveryReadMeetsEveryEarlierWriteWhileNRisesAndFalls) {
  const auto draw = [](Random& random) { return KeyspaceChange{.n = 1 + random.below(7)}; };
  for (uint64_t n = 1; n <= 6; ++n)
    for (uint64_t w = 1; w <= n; ++w)
      for (uint64_t r = n + 1 - w; r <= n; ++r)
        for (uint64_t seed = 100 * (n * 36 + w * 6 + r), end = seed + 10; seed < end; ++seed) {
          SCOPED_TRACE(::testing::Message()
                       << "N " << n << " R " << r << " W " << w << " " << seed);
          ASSERT_NO_FATAL_FAILURE(
              expect_quorums_to_meet(map_with(7, {.n = n, .r = r, .w = w}), seed, draw));
        }
}

TEST(LowerCopiesTest, EveryReadMeetsEveryEarlierWriteWhileRAndWChangeToo) {
  for (uint64_t seed = 1; seed <= 2000; ++seed) {
    SCOPED_TRACE(seed);
    uint64_t n = 3;
    const auto draw = [&n](Random& random) {
      KeyspaceChange change;
      if (random.chance(0.6)) change.n = n = 1 + random.below(5);
      if (change.n && random.chance(0.5)) return change;
      change.w = 1 + random.below(n);
      change.r = n + 1 - *change.w + (random.chance(0.8) ? 0 : random.below(*change.w));
      return change;
    };
    ASSERT_NO_FATAL_FAILURE(expect_quorums_to_meet(map_with(5, {.strict = true}), seed, draw));
  }
}

TEST(LowerCopiesTest, LocalAndLinearizableQuorumsMeetWhileCentresChange) {
  const auto draw = [](Random& random) {
    KeyspaceChange change;
    while (change.counts.empty())
      for (const char* dc : {"a", "b", "c"})
        if (const auto copies = static_cast<uint8_t>(random.below(4)); copies > 0)
          change.counts.push_back({dc, copies});
    return change;
  };
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    const WantedKeyspace local{.r = kLocalQuorum, .w = kLocalQuorum, .counts = {{"a", 3}}};
    const WantedKeyspace cp{.kind = KeyspaceKind::cp, .counts = {{"a", 3}}};
    ASSERT_NO_FATAL_FAILURE(
        expect_quorums_to_meet(map_of_three_centres(seed % 4 != 0 ? local : cp), seed, draw));
  }
}

TEST(LowerCopiesTest, AWriteDuringAStepIsOnAQuorumOfTheReplicasThatStay) {
  for (const KeyspaceKind kind : {KeyspaceKind::ap, KeyspaceKind::cp}) {
    ClusterMap map = altered(map_with(4, {.kind = kind}), {.n = 2});
    ASSERT_TRUE(advance_moves(&map));
    const std::vector<Slot>& slots = first_row(map).slots;
    const QuorumRule rule = default_rule(map, map.keyspaces[0], Access::write, slots, "").value();
    EXPECT_EQ(rule.needed(), 2U);
    for (size_t i = 0; i < 3; ++i) EXPECT_EQ(rule.parts()[0].has(i), slots[i].is_stable());
  }
}

TEST(LowerCopiesTest, NoStepIsTakenWhileAnOwnerIsSilentOrNotInSync) {
  ClusterMap map = altered(map_with(3, {}), {.n = 2});
  for (int step = 0; step < 3; ++step) {
    for (MemberNumber member = 1; member <= 3; ++member) {
      MoveWords words = words_of_all(map);
      words.erase(member);
      EXPECT_FALSE(take_steps(map, words).next);
      words[member].filling.insert({1, 0});
      const bool is_read =
          std::ranges::count(first_row(map).slots, Slot{member, 0, SlotStage::drop_unread}) == 0;
      const ClusterMap next = take_steps(map, words).next.value_or(map);
      EXPECT_EQ(first_row(next) == first_row(map), step > 0 && is_read);
    }
    ASSERT_TRUE(advance_moves(&map));
  }
  EXPECT_EQ(map.placements[0].n, 2);
  EXPECT_EQ(first_row(map).leaving.size(), 1U) << "it may still hold hints";
}

TEST(LowerCopiesTest, TheLastLivingReplicaIsNotDropped) {
  ClusterMap map = altered(map_with(3, {.n = 2}), {.n = 1});
  ASSERT_TRUE(advance_moves(&map) && advance_moves(&map));
  const std::vector<Slot> slots = first_row(map).slots;
  const size_t dropped = slots[0].is_dropping() ? 0 : 1;
  ASSERT_EQ(slots[dropped].stage, SlotStage::drop_unread);
  map = with_state(map, slots[1 - dropped].owner, MemberState::dead).value();
  while (map.placements[0].n == 2) ASSERT_TRUE(advance_moves(&map));
  EXPECT_EQ(first_row(map).slots, std::vector<Slot>{{slots[dropped].owner}});
}

TEST(LowerCopiesTest, AStepIsUndoneWhileAReplicaRefills) {
  for (const auto stage : {&MoveWord::silent, &MoveWord::returning}) {
    ClusterMap map = altered(map_with(3, {.kind = KeyspaceKind::cp}), {.n = 2});
    ASSERT_TRUE(advance_moves(&map));
    MoveWords words = words_of_all(map);
    (words[1].*stage).insert({1, 0});
    map = take_steps(map, words).next.value();
    EXPECT_TRUE(std::ranges::all_of(first_row(map).slots, &Slot::is_stable));
    EXPECT_FALSE(take_steps(map, words).next);
  }
}

TEST(LowerCopiesTest, CancellingRestoresTheRowsAndQuorumsAlsoWhileAMemberIsDown) {
  const ClusterMap before = map_with(6, {.n = 6, .r = 2, .w = 5});
  ClusterMap map = altered(before, {.n = 3});
  ASSERT_TRUE(advance_moves(&map));
  map = take_steps(altered(map, {.n = 6}), {{1, {}}}).next.value();
  EXPECT_EQ(first_row(map).slots, first_row(before).slots);
  EXPECT_EQ(finished(map).keyspaces, before.keyspaces);
}

TEST(LowerCopiesTest, NoLivingReplicaIsDroppedWhileTheTargetLacksHosts) {
  ClusterMap map = map_of_three_centres({.counts = {{"a", 3}, {"b", 3}}});
  map = altered(map, {.counts = {{"a", 3}}});
  map = finished(with_state(map, 1, MemberState::dead).value());
  EXPECT_EQ(map.placements[0].n, 5);
  EXPECT_TRUE(std::ranges::all_of(first_row(map).slots, &Slot::is_stable));
}

TEST(LowerCopiesTest, ACorrectedTargetKeepsTheReplicasThatItWants) {
  ClusterMap map = map_of_three_centres({.counts = {{"a", 1}, {"b", 1}}});
  map = altered(map, {.counts = {{"b", 1}}});
  ASSERT_TRUE(advance_moves(&map));
  map = altered(map, {.counts = {{"a", 1}}});
  while (map.placements[0].n == 2) ASSERT_TRUE(advance_moves(&map));
  EXPECT_EQ(map.member(first_row(map).slots.at(0).owner)->labels.dc, "a");
}

TEST(LowerCopiesTest, ARaiseThatLacksHostsCanBeGivenUp) {
  ClusterMap map = altered(map_with(4, {}), {.n = 4});
  ASSERT_TRUE(advance_moves(&map));
  map = finished(altered(with_state(map, 4, MemberState::dead).value(), {.n = 3}));
  EXPECT_TRUE(is_at_rest(map));
  EXPECT_FALSE(map.placements[0].grows);
  EXPECT_EQ(map.members.size(), 3U);
}

TEST(LowerCopiesTest, RetiringACentreCopiesNothingAndRefusesItsLocalWritesBeforeItsReads) {
  ClusterMap map = map_of_three_centres(
      {.r = kLocalQuorum, .w = kLocalQuorum, .counts = {{"a", 3}, {"b", 3}, {"c", 3}}});
  map = altered(map, {.counts = {{"b", 3}, {"c", 3}}});
  std::vector<std::pair<bool, bool>> served;
  do {
    EXPECT_TRUE(copies_begun(map).empty());
    const auto rule = [&map](Access access, const char* dc) {
      return default_rule(map, map.keyspaces[0], access, first_row(map).slots, dc);
    };
    const std::pair now(rule(Access::read, "a").has_value(), rule(Access::write, "a").has_value());
    if (served.empty() || served.back() != now) served.push_back(now);
    EXPECT_EQ(rule(Access::write, "b").value().needed(), 2U);
  } while (advance_moves(&map));
  EXPECT_EQ(served, (decltype(served){{true, true}, {true, false}, {false, false}}));
  EXPECT_EQ(map.placements[0].n, 6);
}

TEST(LowerCopiesTest, AddingACentreLeavesThePresentReplicasAndTheirLocalQuorums) {
  ClusterMap map =
      map_of_three_centres({.r = kLocalQuorum, .w = kLocalQuorum, .counts = {{"b", 3}}});
  map.placements[0].counts.clear();
  map = altered(map, {.counts = {{"a", 3}, {"b", 3}}});
  do {
    const QuorumRule rule =
        default_rule(map, map.keyspaces[0], Access::write, first_row(map).slots, "b").value();
    EXPECT_EQ(std::popcount(rule.slots()), 3);
    EXPECT_EQ(rule.needed(), 2U);
  } while (advance_moves(&map));
}

TEST(LowerCopiesTest, DroppingTheLastKeyspaceEndsItsLowering) {
  ClusterMap map = altered(map_with(9, {.n = 9}), {.n = 2});
  ASSERT_TRUE(advance_moves(&map));
  map = without_keyspace(map, "default").value();
  EXPECT_TRUE(check(map));
  EXPECT_EQ(map.placements[0].target_n, 0);
}

}  // namespace
}  // namespace kv
