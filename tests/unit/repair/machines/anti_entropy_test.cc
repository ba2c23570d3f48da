#include "libkv/repair/machines/anti_entropy.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include <gtest/gtest.h>

#include "libkv/protocol/first_map.h"
#include "libkv/repair/machines/partition_exchange.h"
#include "libkv/ring/map_change.h"
#include "tests/unit/repair/machines/running_exchange.h"
#include "tests/unit/repair/machines/told_leaves.h"

namespace kv {
namespace {

// Four members, one partition of three slots and a fallback; all are up. The machine under test
// runs at `self`; what it asks is answered as told.
class AntiEntropyWorld {
 public:
  AntiEntropyWorld() {
    std::vector<msg::Introduced> members(4);
    for (MemberNumber i = 0; i < 4; ++i)
      members[i].member.number = static_cast<MemberNumber>(i + 1);
    FirstMapOptions options;
    options.cluster = {1, 1};
    options.partitions = 1;
    view_.map = std::make_shared<const ClusterMap>(first_map(members, options)->map);
    for (MemberNumber member = 1; member <= 4; ++member)
      view_.liveness[member] = {Liveness::alive, 0xf};
  }

  const PartitionRow& row() const { return view_.map->placements[0].table[0]; }
  PartitionKey partition() const { return {view_.map->placements[0].id, 0}; }
  MemberNumber slot(size_t i) const { return row().slots[i].owner; }
  MemberNumber fallback() const { return row().fallbacks[0]; }

  Driven<AntiEntropy> machine(MemberNumber self) const { return Driven<AntiEntropy>(self, {}, 1); }
  const View& view() const { return view_; }
  /// The third slot moves to the fallback, which fills it.
  void move_to_fallback() {
    ClusterMap map = *view_.map;
    PartitionRow& row = map.placements[0].table[0];
    row.slots[2] = {row.slots[2].owner, row.fallbacks[0], SlotStage::write_both};
    row.fallbacks.clear();
    row.changed = ++map.epoch;
    view_.map = std::make_shared<const ClusterMap>(std::move(map));
  }
  /// N rises: the first owner has a fourth slot, which moves to the fallback.
  void add_copy_at_fallback() {
    ClusterMap map = *view_.map;
    PartitionRow& row = map.placements[0].table[0];
    row.slots.push_back({row.slots[0].owner, row.fallbacks[0], SlotStage::write_both});
    row.fallbacks.clear();
    row.changed = ++map.epoch;
    view_.map = std::make_shared<const ClusterMap>(std::move(map));
  }
  void add_cp_keyspace(bool in_another_placement = false) {
    ClusterMap map = *view_.map;
    map.keyspaces.push_back(map.keyspaces[0]);
    map.keyspaces.back().kind = KeyspaceKind::cp;
    if (in_another_placement) ++map.keyspaces.back().placement;
    view_.map = std::make_shared<const ClusterMap>(std::move(map));
  }
  void set_map(std::shared_ptr<const ClusterMap> map) { view_.map = std::move(map); }
  /// No refill then waits for a map that has the loss of the sloppy keyspace.
  void record_loss() {
    set_map(std::make_shared<const ClusterMap>(
        with_losses(*view_.map, {partition()}, {view_.map->keyspaces[0].id})));
  }
  void make_strict(uint8_t w) {
    ClusterMap map = *view_.map;
    map.keyspaces[0].strict = true;
    map.keyspaces[0].w = w;
    view_.map = std::make_shared<const ClusterMap>(std::move(map));
  }
  void declare_dead(MemberNumber member) {
    ClusterMap map = *view_.map;
    map.members[member - 1u].state = MemberState::dead;
    view_.map = std::make_shared<const ClusterMap>(std::move(map));
  }
  void fill_disk(MemberNumber member) { view_.liveness[member].daemons_up |= kNodeIsFull; }
  void set_dc(MemberNumber member, const std::string& dc) {
    ClusterMap map = *view_.map;
    map.members[member - 1u].labels.dc = dc;
    view_.map = std::make_shared<const ClusterMap>(std::move(map));
  }
  void set_daemons(MemberNumber member, uint8_t daemons_up) {
    view_.liveness[member].daemons_up = daemons_up;
  }
  void suspect(MemberNumber member) { view_.liveness[member].liveness = Liveness::suspect; }
  void set_up(MemberNumber member, bool up) {
    view_.liveness[member].liveness = up ? Liveness::alive : Liveness::down;
  }

  /// The ids of the messages of one type in `actions`, with whom they go to.
  template <typename M>
  static std::vector<std::pair<MemberNumber, M>> sent(const RepairActions& actions) {
    std::vector<std::pair<MemberNumber, M>> messages;
    for (const RepairActions::Send& send : actions.sends)
      if (const auto* message = std::get_if<M>(&send.message))
        messages.emplace_back(send.to, *message);
    return messages;
  }

  /// All copies are the same, by their roots: answers all that `*actions` asks.
  void answer_equal_roots(Driven<AntiEntropy>* machine, Instant now, RepairActions* actions) const {
    for (const auto& [to, ask] : sent<msg::TreeRoots>(*actions)) {
      msg::TreeRootsTold equal;
      equal.id = ask.id;
      equal.roots = {{partition(), 5, false}};
      machine->on_answer(equal, now, actions);
    }
  }
  /// The same by their leaves, also of what is asked in turn. Returns who was asked.
  static std::vector<MemberNumber> answer_equal_leaves(Driven<AntiEntropy>* machine, Instant now,
                                                       RepairActions* actions) {
    std::vector<MemberNumber> asked;
    for (;;) {
      const auto all = sent<msg::TreeLeaves>(*actions);
      if (asked.size() == all.size()) return asked;
      const auto& [to, ask] = all[asked.size()];
      asked.push_back(to);
      msg::TreeLeavesTold told;
      told.id = ask.id;
      told.leaves = {{1, 7}};
      machine->on_answer(told, now, actions);
    }
  }

 private:
  View view_;
};

constexpr Instant kNow{std::chrono::seconds(10)};
constexpr uint8_t kWithoutRepair = 0xf & ~(1u << static_cast<int>(DaemonKind::repair));

TEST(AntiEntropy, FrequentComparisonsDoNotPostponeTheSecondLook) {
  AntiEntropyWorld world;
  Driven<AntiEntropy> machine = world.machine(world.slot(0));
  RepairActions actions;
  machine.on_view(world.view(), kNow, &actions);
  // Returns true once the keys of the differing leaf are asked for.
  const auto compare_at = [&](Instant now) {
    machine.compare_now(now, &actions);
    while (!actions.sends.empty()) {
      for (const RepairActions::Send& send : std::exchange(actions.sends, {})) {
        const uint64_t hash = send.to == world.slot(1) ? 5 : 6;
        if (std::holds_alternative<msg::LeafKeys>(send.message)) return true;
        if (const auto* ask = std::get_if<msg::TreeRoots>(&send.message)) {
          msg::TreeRootsTold roots;
          roots.id = ask->id;
          roots.roots = {{world.partition(), hash, false}};
          machine.on_answer(roots, now, &actions);
        } else if (const auto* nodes = std::get_if<msg::TreeLeaves>(&send.message)) {
          machine.on_answer(told_leaves(*nodes, TreeNodes{{3, hash}}), now, &actions);
        }
      }
    }
    return false;
  };
  for (const Duration later : {0ms, 400ms, 800ms}) EXPECT_FALSE(compare_at(kNow + later));
  EXPECT_TRUE(compare_at(kNow + 1200ms));
}

/// Its own kv-repair fetches all of it, and from one source: else each record came several times.
TEST(AntiEntropy, StalledExchangesDoNotHoldBackThoseWithOtherMembers) {
  std::vector<msg::Introduced> members(3);
  View view;
  for (MemberNumber member = 1; member <= 3; ++member) {
    members[member - 1U].member.number = member;
    view.liveness[member] = {Liveness::alive, 0xf};
  }
  FirstMapOptions options;
  options.cluster = {1, 1};
  options.partitions = 8;
  view.map = std::make_shared<const ClusterMap>(first_map(members, options)->map);
  Driven<AntiEntropy> machine(1, {}, 1);
  RepairActions actions;
  machine.on_view(view, kNow, &actions);
  machine.on_tick(kNow, &actions);
  // All roots differ. Member 2 answers first, so its exchanges fill the window.
  for (const MemberNumber member : std::vector<MemberNumber>{1, 2, 3}) {
    for (const auto& [to, ask] : AntiEntropyWorld::sent<msg::TreeRoots>(actions)) {
      msg::TreeRootsTold told{ask.id, Answer::ok, 1, {}};
      for (const PartitionKey& each : ask.partitions) told.roots.push_back({each, to, false});
      if (to == member) machine.on_answer(told, kNow, &actions);
    }
  }
  const auto exchanges_at = [&](Instant now, MemberNumber member) {
    machine.on_tick(now, &actions);
    return static_cast<size_t>(std::ranges::count(
        AntiEntropyWorld::sent<msg::TreeLeaves>(actions) | std::views::keys, member));
  };
  constexpr size_t kWindow = ExchangePace::kBounds.first;
  ASSERT_EQ(exchanges_at(kNow + 200ms, 2), kWindow);
  ASSERT_EQ(exchanges_at(kNow + 400ms, 3), 0U);

  machine.calls.on_transfers({{{2, {.timeouts = 1}}}});
  EXPECT_EQ(exchanges_at(kNow + 600ms, 3), kWindow);
  EXPECT_EQ(exchanges_at(kNow + 800ms, 2), kWindow);
}

TEST(AntiEntropy, ACopyThatRefillsIsLeftToItsMember) {
  struct Case {
    bool own_refills = false, other_refills = false;
  };
  // How many nodes are asked for their trees' leaves, once the roots have shown a difference.
  const auto asked = [](const Case& how) {
    AntiEntropyWorld world;
    Driven<AntiEntropy> machine = world.machine(world.slot(0));
    RepairActions actions;
    machine.on_view(world.view(), kNow, &actions);
    const auto answer_roots = [&] {
      for (const auto& [to, ask] :
           AntiEntropyWorld::sent<msg::TreeRoots>(std::exchange(actions, {}))) {
        const bool is_other = to == world.slot(1);
        const msg::TreeRoot root = {world.partition(), is_other ? 6u : 5u,
                                    is_other && how.other_refills};
        machine.on_answer(msg::TreeRootsTold{ask.id, Answer::ok, 1, {root}}, kNow, &actions);
      }
    };
    msg::OwedTold told;
    told.id = AntiEntropyWorld::sent<msg::OwedList>(actions).at(0).second.id;
    answer_roots();
    if (how.own_refills) {
      told.refilling = {world.partition()};
      machine.on_answer(told, kNow, &actions);
    }
    return AntiEntropyWorld::sent<msg::TreeLeaves>(actions).size();
  };
  EXPECT_EQ(asked({}), 2u);
  EXPECT_EQ(asked({.other_refills = true}), 0u);
  EXPECT_EQ(asked({.own_refills = true, .other_refills = true}), 2u) << "each may have a part";
}

TEST(AntiEntropy, AnAdditionalCopyIsFilledFromAllOthers) {
  AntiEntropyWorld world;
  const MemberNumber successor = world.fallback();
  world.add_copy_at_fallback();
  Driven<AntiEntropy> machine = world.machine(successor);
  RepairActions actions;
  machine.on_view(world.view(), kNow, &actions);
  msg::OwedTold told;
  told.id = AntiEntropyWorld::sent<msg::OwedList>(actions).at(0).second.id;
  told.refilling = {world.partition()};
  machine.on_answer(told, kNow, &actions);
  const auto asked = AntiEntropyWorld::answer_equal_leaves(&machine, kNow, &actions);
  EXPECT_EQ(std::set(asked.begin(), asked.end()).size(), 4u);
  EXPECT_EQ(AntiEntropyWorld::sent<msg::OwedPaid>(actions).size(), 1u);
}

TEST(AntiEntropy, ARefillEndsOnlyWithAWholeSourceOrAnAcceptedLoss) {
  struct Case {
    bool others_refill = false, others_in_doubt = false, loss_is_accepted = false;
    bool one_is_whole = false, has_cp = false;
    uint8_t strict_w = 0;
    bool third_is_dead = false, n_rises = false;
  };
  const auto ends = [](const Case& how) {
    AntiEntropyWorld world;
    if (how.has_cp) world.add_cp_keyspace();
    if (how.strict_w > 0) world.make_strict(how.strict_w);
    if (how.third_is_dead) world.declare_dead(world.slot(2));
    if (how.n_rises) world.add_copy_at_fallback();
    world.record_loss();
    Driven<AntiEntropy> machine = world.machine(world.slot(0));
    RepairActions actions;
    machine.on_view(world.view(), kNow, &actions);
    msg::OwedTold told;
    told.id = AntiEntropyWorld::sent<msg::OwedList>(actions).at(0).second.id;
    told.refilling = told.incomplete = {world.partition()};
    if (how.loss_is_accepted) told.accepted = told.refilling;
    machine.on_answer(told, kNow, &actions);
    for (size_t i = 0; i < AntiEntropyWorld::sent<msg::TreeLeaves>(actions).size() && i < 20; ++i) {
      const auto [to, ask] = AntiEntropyWorld::sent<msg::TreeLeaves>(actions)[i];
      msg::TreeLeavesTold leaves;
      leaves.id = ask.id;
      leaves.refilling =
          to == world.slot(0) || (how.others_refill && !(how.one_is_whole && to == world.slot(1)));
      leaves.in_doubt = to != world.slot(0) && how.others_in_doubt;
      machine.on_answer(leaves, kNow, &actions);
    }
    const auto paid = AntiEntropyWorld::sent<msg::OwedPaid>(actions);
    const bool is_level = !paid.empty() && !paid.back().second.level.empty();
    const bool has_source = !how.others_in_doubt && (!how.others_refill || how.one_is_whole);
    EXPECT_EQ(!paid.empty() && !paid.back().second.caught_up.empty(), has_source && !is_level);
    return is_level;
  };
  EXPECT_TRUE(ends({}));
  EXPECT_FALSE(ends({.others_refill = true}));
  EXPECT_TRUE(ends({.others_refill = true, .one_is_whole = true}));
  EXPECT_FALSE(ends({.others_refill = true, .one_is_whole = true, .has_cp = true}));
  EXPECT_TRUE(ends({.strict_w = 2}));
  EXPECT_FALSE(ends({.strict_w = 1}));
  EXPECT_FALSE(ends({.others_refill = true, .one_is_whole = true, .strict_w = 2}));
  EXPECT_TRUE(ends({.others_refill = true, .one_is_whole = true, .strict_w = 3}));
  EXPECT_FALSE(ends({.others_refill = true, .loss_is_accepted = true})) << "theirs is not";
  EXPECT_FALSE(ends({.others_in_doubt = true, .loss_is_accepted = true}));
  EXPECT_TRUE(ends({.third_is_dead = true}));
  EXPECT_FALSE(ends({.has_cp = true, .third_is_dead = true}));
  EXPECT_FALSE(ends({.strict_w = 2, .third_is_dead = true}));
  EXPECT_TRUE(ends({.strict_w = 3, .third_is_dead = true}));
  EXPECT_TRUE(ends({.loss_is_accepted = true, .has_cp = true, .third_is_dead = true}));
  EXPECT_TRUE(ends({.has_cp = true, .n_rises = true}));
  EXPECT_FALSE(
      ends({.others_refill = true, .one_is_whole = true, .has_cp = true, .n_rises = true}));
}

TEST(AntiEntropy, ARefillEndsOnlyWhenTheMapHasRecordedASloppyLoss) {
  AntiEntropyWorld world;
  Driven<AntiEntropy> machine = world.machine(world.slot(0));
  const Epoch lost_at = world.view().epoch();
  RepairActions actions;
  // The first two slots have lost their data. Returns true if the first one's refill has ended.
  const auto refill = [&](Instant now) {
    bool has_ended = false;
    machine.on_view(world.view(), now, &actions);
    machine.on_tick(now, &actions);
    while (!actions.sends.empty()) {
      for (const RepairActions::Send& send : std::exchange(actions.sends, {})) {
        has_ended |= std::holds_alternative<msg::OwedPaid>(send.message);
        if (const auto* list = std::get_if<msg::OwedList>(&send.message)) {
          msg::OwedTold told;
          told.id = list->id;
          told.epoch = lost_at;
          told.refilling = told.incomplete = {world.partition()};
          machine.on_answer(told, now, &actions);
        } else if (const auto* ask = std::get_if<msg::TreeLeaves>(&send.message)) {
          msg::TreeLeavesTold leaves;
          leaves.id = ask->id;
          leaves.refilling = send.to != world.slot(2);
          machine.on_answer(leaves, now, &actions);
        }
      }
    }
    return has_ended;
  };
  EXPECT_FALSE(refill(kNow) || refill(kNow + 1s));
  ASSERT_EQ(actions.proposals.size(), 1U);
  world.set_map(actions.proposals[0].map);
  EXPECT_TRUE(world.view().map->keyspaces[0].has_loss);
  EXPECT_TRUE(refill(kNow + 2s) || refill(kNow + 3s));
}

/// The first slot's loss is accepted, and both others refill, too.
class AcceptedLossTest : public ::testing::Test {
 protected:
  /// Answers all requests for three seconds. Returns true if the refill has ended.
  bool ends() {
    for (const Instant end = now_ + 3s; now_ < end; now_ += 1s) {
      machine_.on_view(world_.view(), now_, &actions_);
      machine_.on_tick(now_, &actions_);
      while (!actions_.sends.empty())
        for (const RepairActions::Send& send : std::exchange(actions_.sends, {})) answer(send);
    }
    return has_ended_;
  }
  void answer(const RepairActions::Send& send) {
    const bool refills = refilling_.contains(send.to);
    if (const auto* list = std::get_if<msg::OwedList>(&send.message)) {
      msg::OwedTold told;
      told.id = list->id;
      if (refills) told.refilling = told.incomplete = {world_.partition()};
      if (consents_.contains(send.to)) told.accepted = told.refilling;
      machine_.on_answer(told, now_, &actions_);
    } else if (const auto* nodes = std::get_if<msg::TreeLeaves>(&send.message)) {
      msg::TreeLeavesTold leaves;
      leaves.id = nodes->id;
      leaves.refilling = refills;
      machine_.on_answer(leaves, now_, &actions_);
    } else if (const auto* paid = std::get_if<msg::OwedPaid>(&send.message)) {
      has_ended_ = has_ended_ || !paid->level.empty();
    }
  }

  AntiEntropyWorld world_;
  Driven<AntiEntropy> machine_ = world_.machine(world_.slot(0));
  std::set<MemberNumber> refilling_ = {world_.slot(0), world_.slot(1), world_.slot(2)};
  std::set<MemberNumber> consents_ = {world_.slot(0), world_.slot(1)};
  RepairActions actions_;
  Instant now_ = kNow;
  bool has_ended_ = false;
};

TEST_F(AcceptedLossTest, ItDoesNotCoverAReplicaThatWasLostLater) {
  EXPECT_FALSE(ends());
  consents_.insert(world_.slot(2));
  EXPECT_TRUE(ends());
}

TEST_F(AcceptedLossTest, APeerWhoseRefillHasEndedNeedsNoConsent) {
  world_.add_cp_keyspace();
  EXPECT_FALSE(ends());
  refilling_.erase(world_.slot(2));
  EXPECT_TRUE(ends());
}

/// The first slot's kv-repair is given `told`. Its copy has a record that the others lack, and
/// those in `full` have no room for it. Returns all that was sent.
RepairActions exchange_beside(const AntiEntropyWorld& world, msg::OwedTold told,
                              const std::set<MemberNumber>& full, size_t value_bytes = 1,
                              Duration time = 3s) {
  const MemberNumber self = world.slot(0);
  const bool is_damaged = !told.damaged.empty();
  Record record;
  record.siblings.emplace_back().value = SharedBytes(std::string(value_bytes, 'v'));
  record.siblings[0].dot = {Actor(self, 1), 1};
  record.context.see(record.siblings[0].dot);
  Driven<AntiEntropy> machine = world.machine(self);
  RepairActions actions;
  machine.on_view(world.view(), kNow, &actions);
  size_t next = 0;
  for (Instant now = kNow; now < kNow + time; now += 1s) {
    machine.on_tick(now, &actions);
    for (; next < actions.sends.size(); ++next) {
      const RepairActions::Send send = actions.sends[next];
      if (const auto* list = std::get_if<msg::OwedList>(&send.message)) {
        told.id = list->id;
        machine.on_answer(told, now, &actions);
      } else if (const auto* nodes = std::get_if<msg::TreeLeaves>(&send.message)) {
        msg::TreeLeavesTold leaves = told_leaves(*nodes, TreeNodes{{1, send.to}});
        leaves.answer = is_damaged && send.to == self ? Answer::corrupt : Answer::ok;
        machine.on_answer(leaves, now, &actions);
      } else if (const auto* page = std::get_if<msg::LeafKeys>(&send.message)) {
        msg::LeafKeysTold keys;
        keys.id = page->id;
        if (send.to == self) keys.keys = {{7, SharedBytes("k"), digest_of(record)}};
        machine.on_answer(keys, now, &actions);
      } else if (const auto* fetch = std::get_if<msg::Fetch>(&send.message)) {
        msg::Fetched fetched;
        fetched.id = fetch->id;
        fetched.records = {{Answer::ok, send.to == self ? record : Record()}};
        machine.on_answer(fetched, now, &actions);
      } else if (const auto* merge = std::get_if<msg::Merge>(&send.message)) {
        msg::Merged merged;
        merged.id = merge->id;
        merged.answer = full.contains(send.to) ? Answer::no_space : Answer::ok;
        merged.digest = digest_of(record);
        machine.on_answer(merged, now, &actions);
      }
    }
  }
  return actions;
}

TEST(AntiEntropy, ARefillEndsBesideAFullDiskButPaysItNoDebt) {
  const AntiEntropyWorld world;
  msg::OwedTold told;
  told.refilling = told.incomplete = {world.partition()};
  told.owed = {{world.partition(), world.slot(1), 77}};
  const auto sent =
      AntiEntropyWorld::sent<msg::OwedPaid>(exchange_beside(world, told, {world.slot(1)}));
  EXPECT_TRUE(
      std::ranges::any_of(sent, [](const auto& each) { return !each.second.level.empty(); }));
  EXPECT_TRUE(std::ranges::all_of(sent, [](const auto& each) { return each.second.paid.empty(); }));
}

TEST(AntiEntropy, AFullDiskIsOfferedAboutAMegabyteASecond) {
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    Random random(seed);
    AntiEntropyWorld world;
    const bool is_still_full = seed % 4 != 0;
    if (is_still_full) world.fill_disk(world.slot(1));
    msg::OwedTold told;
    told.owed = {{world.partition(), world.slot(1), 77}};
    const size_t bytes = 1 + random.below(4'000'000), seconds = 12;
    const size_t offers = AntiEntropyWorld::sent<msg::Merge>(
                              exchange_beside(world, told, {world.slot(1)}, bytes, 12s))
                              .size();
    // The machine ticks each second, so a rest ends at the next whole one.
    const size_t period = is_still_full ? bytes / 1'000'000 + 1 : 1;
    EXPECT_GE(offers, seconds / period) << "seed " << seed;
    if (!is_still_full) continue;
    EXPECT_LE((offers - 1) * bytes, seconds * 1'000'000) << "seed " << seed;
  }
}

TEST(AntiEntropy, ADamagedCopyIsMendedIfAnotherOneHadRoomForItsRecords) {
  const AntiEntropyWorld world;
  msg::OwedTold told;
  told.damaged = {world.partition()};
  const auto mends = [&](const std::set<MemberNumber>& full) {
    return !AntiEntropyWorld::sent<msg::Mend>(exchange_beside(world, told, full)).empty();
  };
  EXPECT_TRUE(mends({world.slot(1)}));
  EXPECT_FALSE(mends({world.slot(1), world.slot(2)}));
}

// Under load copies differ at each moment; nobody is to walk over his data for that.
TEST(AntiEntropy, WhereOnlyTheTreesTellOfADifferenceTheyAreLookedAtTwice) {
  const auto listed_after = [](bool own_refills) -> std::optional<Duration> {
    const AntiEntropyWorld world;
    Driven<AntiEntropy> machine = world.machine(world.slot(0));
    RepairActions actions;
    machine.on_view(world.view(), kNow, &actions);
    msg::OwedTold told;
    told.id = AntiEntropyWorld::sent<msg::OwedList>(actions).at(0).second.id;
    if (own_refills) told.refilling = {world.partition()};
    machine.on_answer(told, kNow, &actions);
    for (Instant now = kNow; now < kNow + 5s; now = std::max(machine.next_wake(), now + 1ms)) {
      machine.on_tick(now, &actions);
      while (!actions.sends.empty()) {
        const RepairActions asked = std::exchange(actions, {});
        if (!AntiEntropyWorld::sent<msg::LeafKeys>(asked).empty()) return now - kNow;
        for (const auto& [to, ask] : AntiEntropyWorld::sent<msg::TreeRoots>(asked))
          machine.on_answer(
              msg::TreeRootsTold{ask.id, Answer::ok, 1, {{world.partition(), to, false}}}, now,
              &actions);
        for (const auto& [to, ask] : AntiEntropyWorld::sent<msg::TreeLeaves>(asked)) {
          machine.on_answer(told_leaves(ask, TreeNodes{{1, to}}), now, &actions);
        }
      }
    }
    return std::nullopt;
  };
  EXPECT_EQ(listed_after(true), Duration::zero());
  EXPECT_EQ(listed_after(false), AntiEntropy::Settings().second_look_after);
}

TEST(AntiEntropy, AFallbackHasTheSlotItOwesComparedWithTheOthers) {
  const AntiEntropyWorld world;
  Driven<AntiEntropy> machine = world.machine(world.fallback());
  RepairActions actions;
  machine.on_view(world.view(), kNow, &actions);
  const auto asked = AntiEntropyWorld::sent<msg::OwedList>(actions);
  ASSERT_EQ(asked.size(), 1u);
  msg::OwedTold told;
  told.id = asked[0].second.id;
  told.owed = {{world.partition(), world.slot(2), 77}};
  actions = {};
  machine.on_answer(told, kNow, &actions);
  EXPECT_EQ(AntiEntropyWorld::sent<msg::TreeLeaves>(actions).size(), 2u) << "one after the other";
  std::vector<MemberNumber> compared =
      AntiEntropyWorld::answer_equal_leaves(&machine, kNow, &actions);
  std::sort(compared.begin(), compared.end());
  std::vector<MemberNumber> expected = {world.slot(0), world.slot(1), world.slot(2), world.slot(2)};
  std::sort(expected.begin(), expected.end());
  EXPECT_EQ(compared, expected);
  const auto paid = AntiEntropyWorld::sent<msg::OwedPaid>(actions);
  ASSERT_EQ(paid.size(), 1u);
  EXPECT_EQ(paid[0].first, world.fallback());
  ASSERT_EQ(paid[0].second.paid.size(), 1u);
  EXPECT_EQ(paid[0].second.paid[0].mark, 77u);
}

// The leaves were told before the debt was incurred anew, so they say nothing about it.
TEST(AntiEntropy, AnExchangePaysNoDebtThatIsNewerThanItsBegin) {
  const AntiEntropyWorld world;
  Driven<AntiEntropy> machine = world.machine(world.slot(0));
  RepairActions actions;
  machine.on_view(world.view(), kNow, &actions);
  const auto list_debt = [&](uint64_t mark, Instant now) {
    const auto asked = AntiEntropyWorld::sent<msg::OwedList>(actions);
    ASSERT_EQ(asked.size(), 1u);
    msg::OwedTold told;
    told.id = asked[0].second.id;
    told.owed = {{world.partition(), world.slot(1), mark}};
    actions = {};
    machine.on_answer(told, now, &actions);
  };
  list_debt(77, kNow);
  RepairActions exchange = std::exchange(actions, {});
  machine.on_tick(kNow + 1s, &actions);
  list_debt(78, kNow + 1s);
  AntiEntropyWorld::answer_equal_leaves(&machine, kNow + 2s, &exchange);
  EXPECT_TRUE(AntiEntropyWorld::sent<msg::OwedPaid>(exchange).empty());
  // The next exchange began after it.
  actions = {};
  machine.on_tick(kNow + 3s, &actions);
  list_debt(78, kNow + 3s);
  AntiEntropyWorld::answer_equal_leaves(&machine, kNow + 3s, &actions);
  const auto paid = AntiEntropyWorld::sent<msg::OwedPaid>(actions);
  ASSERT_EQ(paid.size(), 1u);
  ASSERT_EQ(paid[0].second.paid.size(), 1u);
  EXPECT_EQ(paid[0].second.paid[0].mark, 78u);
}

// What a peer says is a record of another kind must neither be merged nor end the process.
TEST(AntiEntropy, RecordsOfTwoKindsAreNotMadeEqual) {
  const auto outcome = [](RecordKind mine, RecordKind theirs) {
    RepairActions actions;
    RunningExchange exchange;
    exchange.start(&actions);
    uint64_t leaf = 0;
    for (const auto& [to, ask] : AntiEntropyWorld::sent<msg::TreeLeaves>(actions)) {
      msg::TreeLeavesTold told;
      told.id = ask.id;
      told.leaves = {{1, ++leaf}};
      exchange.on_answer(told, kNow, &actions);
    }
    uint64_t digest = 0;
    for (const size_t asked : {0, 1}) {  // The own kv-node, then the peer.
      msg::LeafKeysTold told;
      told.id = AntiEntropyWorld::sent<msg::LeafKeys>(actions).at(asked).second.id;
      told.keys = {{7, SharedBytes("k"), {++digest, 0}}};
      exchange.on_answer(told, kNow, &actions);
    }
    for (const auto& [to, ask] : AntiEntropyWorld::sent<msg::Fetch>(actions)) {
      msg::Fetched told;
      told.id = ask.id;
      told.records.resize(1);
      Record& record = told.records[0].record;
      record.kind = to == 1 ? mine : theirs;
      Sibling sibling;
      sibling.dot = {Actor(to, 1), 1};
      record.context.see(sibling.dot);
      record.siblings.push_back(sibling);
      exchange.on_answer(told, kNow, &actions);
    }
    const bool merged = !AntiEntropyWorld::sent<msg::Merge>(actions).empty();
    return std::make_pair(exchange.state(), merged);
  };
  using State = RunningExchange::State;
  EXPECT_EQ(outcome(RecordKind::causal, RecordKind::causal), std::make_pair(State::running, true));
  EXPECT_EQ(outcome(RecordKind::causal, RecordKind::last_write_wins),
            std::make_pair(State::failed, false));
  EXPECT_EQ(outcome(RecordKind::linearizable, RecordKind::linearizable),
            std::make_pair(State::failed, false));
}

/// Beside clients, the rest after a step of 10 ms of a member that fills a copy, where so many do.
Duration rest_among(MemberNumber fillers) {
  AntiEntropyWorld world;
  world.move_to_fallback();
  ClusterMap map = *world.view().map;
  PartitionRow& row = map.placements[0].table[0];
  for (MemberNumber i = 1; i < fillers; ++i) {
    map.members.emplace_back().number = static_cast<MemberNumber>(10 + i);
    row.slots[i - 1u].successor = map.members.back().number;
    row.slots[i - 1u].stage = SlotStage::write_both;
  }
  Driven<AntiEntropy> machine = world.machine(row.slots[2].successor);
  const View view = {std::make_shared<const ClusterMap>(std::move(map)), world.view().liveness};
  RepairActions actions;
  Instant now = kNow;
  machine.on_view(view, now, &actions);
  for (int i = 0; i < 20 && now == kNow; ++i) {
    const RepairActions asked = std::exchange(actions, {});
    for (const auto& [to, ask] : AntiEntropyWorld::sent<msg::OwedList>(asked)) {
      msg::OwedTold told;
      told.id = ask.id;
      told.refilling = {world.partition()};
      machine.on_answer(told, now, &actions);
    }
    for (const auto& [to, ask] : AntiEntropyWorld::sent<msg::TreeLeaves>(asked)) {
      msg::TreeLeavesTold told;
      told.id = ask.id;
      told.leaves = {{1, to}};
      machine.on_answer(told, now, &actions);
    }
    for (const auto& [to, ask] : AntiEntropyWorld::sent<msg::LeafKeys>(asked)) {
      msg::LeafKeysTold told;
      told.id = ask.id;
      told.keys = {{7, SharedBytes("k"), {to, 0}}};
      machine.on_answer(told, now, &actions);
    }
    for (const auto& [to, ask] : AntiEntropyWorld::sent<msg::Fetch>(asked)) {
      now = kNow + 10ms;
      msg::Fetched told;
      told.id = ask.id;
      told.records.resize(1);
      told.clients = 1000;
      machine.on_answer(told, now, &actions);
    }
  }
  return machine.next_wake() - now;
}

TEST(AntiEntropy, MembersThatFillCopiesAtOnceRestLonger) {
  EXPECT_EQ(rest_among(1), 40ms);
  EXPECT_EQ(rest_among(3), 120ms);
}

TEST(AntiEntropy, ARefillEndsByComparisonsOfRootsAlone) {
  const AntiEntropyWorld world;
  const MemberNumber self = world.slot(0);
  Driven<AntiEntropy> machine = world.machine(self);
  RepairActions actions;
  machine.on_view(world.view(), kNow, &actions);
  const auto owed = AntiEntropyWorld::sent<msg::OwedList>(actions);
  ASSERT_EQ(owed.size(), 1u);
  ASSERT_EQ(AntiEntropyWorld::sent<msg::TreeRoots>(actions).size(), 4u);
  // The refill is listed at the same moment as the roots were asked for; one peer's exchanges fail.
  msg::OwedTold told;
  told.id = owed[0].second.id;
  told.refilling = {world.partition()};
  RepairActions asked = std::exchange(actions, {});
  machine.on_answer(told, kNow, &actions);
  for (const auto& [to, ask] : AntiEntropyWorld::sent<msg::TreeLeaves>(actions)) {
    msg::TreeLeavesTold refused;
    refused.id = ask.id;
    refused.answer = Answer::busy;
    machine.on_answer(refused, kNow, &actions);
  }
  world.answer_equal_roots(&machine, kNow, &asked);
  EXPECT_TRUE(AntiEntropyWorld::sent<msg::OwedPaid>(asked).empty());
  // The next listing finds all equal: nothing is left to exchange, and that is told.
  actions = {};
  machine.on_tick(kNow + 1s, &actions);
  const auto again = AntiEntropyWorld::sent<msg::OwedList>(actions);
  ASSERT_EQ(again.size(), 1u);
  told.id = again[0].second.id;
  actions = {};
  machine.on_answer(told, kNow + 1s, &actions);
  const auto paid = AntiEntropyWorld::sent<msg::OwedPaid>(actions);
  ASSERT_EQ(paid.size(), 1u);
  EXPECT_EQ(paid[0].second.level, std::vector<PartitionKey>{world.partition()});
}

// As with an exchange's leaves: the roots were told before.
TEST(AntiEntropy, AComparisonOfRootsPaysNoDebtThatIsNewerThanItsBegin) {
  const AntiEntropyWorld world;
  Driven<AntiEntropy> machine = world.machine(world.slot(0));
  RepairActions begun;
  machine.on_view(world.view(), kNow, &begun);
  RepairActions actions;
  const auto list_debt = [&](const RepairActions& asked, Instant now) {
    msg::OwedTold told;
    told.id = AntiEntropyWorld::sent<msg::OwedList>(asked).at(0).second.id;
    told.owed = {{world.partition(), world.slot(1), 77}};
    actions = {};
    machine.on_answer(told, now, &actions);
  };
  list_debt(begun, kNow + 500ms);
  world.answer_equal_roots(&machine, kNow + 900ms, &begun);
  RepairActions later;
  machine.on_tick(kNow + 1s, &later);
  list_debt(later, kNow + 1s);
  EXPECT_TRUE(AntiEntropyWorld::sent<msg::OwedPaid>(actions).empty());
}

TEST(AntiEntropy, WhatIsNeverAnsweredIsAskedAgain) {
  const AntiEntropyWorld world;
  Driven<AntiEntropy> machine = world.machine(world.slot(0));
  RepairActions lost;
  machine.on_view(world.view(), kNow, &lost);
  RepairActions actions;
  for (Duration later = 1s; later <= 10s; later += 1s) machine.on_tick(kNow + later, &actions);
  EXPECT_FALSE(AntiEntropyWorld::sent<msg::OwedList>(actions).empty());
  EXPECT_FALSE(AntiEntropyWorld::sent<msg::TreeRoots>(actions).empty());
}

TEST(AntiEntropy, OneThatIsDownIsLeftAloneAndComparedAtOnceWhenItReturns) {
  AntiEntropyWorld world;
  const MemberNumber peer = world.slot(1);
  Driven<AntiEntropy> machine = world.machine(world.slot(0));
  RepairActions actions;
  machine.on_view(world.view(), kNow, &actions);
  msg::OwedTold told;
  told.id = AntiEntropyWorld::sent<msg::OwedList>(actions).at(0).second.id;
  told.owed = {{world.partition(), peer, 77}};
  world.answer_equal_roots(&machine, kNow, &actions);
  world.set_up(peer, false);
  actions = {};
  machine.on_view(world.view(), kNow + 100ms, &actions);
  machine.on_answer(told, kNow + 100ms, &actions);
  EXPECT_TRUE(AntiEntropyWorld::sent<msg::TreeLeaves>(actions).empty());
  EXPECT_TRUE(AntiEntropyWorld::sent<msg::TreeRoots>(actions).empty());
  world.set_up(peer, true);
  machine.on_view(world.view(), kNow + 200ms, &actions);
  const auto compared = AntiEntropyWorld::sent<msg::TreeRoots>(actions);
  ASSERT_EQ(compared.size(), 2u);
  EXPECT_EQ(compared[1].first, peer);
}

// From every other slot the same would come once more.
TEST(AntiEntropy, ASuccessorFillsFromItsSlotsOwnerAlone) {
  AntiEntropyWorld world;
  const MemberNumber successor = world.fallback();
  const MemberNumber owner = world.slot(2);
  world.move_to_fallback();
  Driven<AntiEntropy> machine = world.machine(successor);
  RepairActions actions;
  machine.on_view(world.view(), kNow, &actions);
  EXPECT_TRUE(AntiEntropyWorld::sent<msg::TreeRoots>(actions).empty());
  const auto listed = [&](Instant now) {
    const auto asked = AntiEntropyWorld::sent<msg::OwedList>(actions);
    ASSERT_EQ(asked.size(), 1u);
    msg::OwedTold told;
    told.id = asked[0].second.id;
    told.refilling = {world.partition()};
    actions = {};
    machine.on_answer(told, now, &actions);
  };
  const auto answer = [&](bool owner_refills, Instant now) {
    const auto asked = AntiEntropyWorld::sent<msg::TreeLeaves>(actions);
    ASSERT_EQ(asked.size(), 2u);
    for (const auto& [to, ask] : asked) {
      EXPECT_TRUE(to == successor || to == owner) << to;
      msg::TreeLeavesTold told;
      told.id = ask.id;
      told.refilling = to == owner && owner_refills;
      machine.on_answer(told, now, &actions);
    }
  };
  // What the owner lacks itself would be missing for good.
  listed(kNow);
  answer(true, kNow);
  EXPECT_TRUE(AntiEntropyWorld::sent<msg::OwedPaid>(actions).empty());
  actions = {};
  machine.on_tick(kNow + 1s, &actions);
  listed(kNow + 1s);
  answer(false, kNow + 1s);
  const auto level = AntiEntropyWorld::sent<msg::OwedPaid>(actions);
  ASSERT_EQ(level.size(), 1u);
  EXPECT_EQ(level[0].second.level, std::vector<PartitionKey>{world.partition()});
}

TEST(AntiEntropy, NobodyComparesWithACopyThatIsBeingFilled) {
  AntiEntropyWorld world;
  const MemberNumber successor = world.fallback();
  world.move_to_fallback();
  Driven<AntiEntropy> machine = world.machine(world.slot(0));
  RepairActions actions;
  machine.on_view(world.view(), kNow, &actions);
  for (const auto& [to, roots] : AntiEntropyWorld::sent<msg::TreeRoots>(actions))
    EXPECT_NE(to, successor);
}

/// Runs the exchanges that the first slot's kv-repair begins on `told`. `gaps`: of each member's
/// copy; all that can be read is equal.
RepairActions salvage_with(const AntiEntropyWorld& world, msg::OwedTold told,
                           std::map<MemberNumber, std::vector<msg::Gap>> gaps,
                           std::vector<PartitionKey>* beyond_repair = nullptr) {
  Driven<AntiEntropy> machine = world.machine(world.slot(0));
  RepairActions actions;
  machine.on_view(world.view(), kNow, &actions);
  for (Instant now = kNow; now < kNow + 4s; now += 1s) {
    machine.on_tick(now, &actions);
    told.id = AntiEntropyWorld::sent<msg::OwedList>(actions).back().second.id;
    size_t next = actions.sends.size();
    machine.on_answer(told, now, &actions);
    for (; next < actions.sends.size(); ++next) {
      const RepairActions::Send send = actions.sends[next];
      const std::vector<msg::Gap>& own = gaps[send.to];
      const bool is_damaged = std::ranges::any_of(own, &msg::Gap::is_damaged);
      if (const auto* ask = std::get_if<msg::TreeLeaves>(&send.message)) {
        msg::TreeLeavesTold leaves = told_leaves(*ask, TreeNodes());
        leaves.answer = is_damaged ? Answer::corrupt : Answer::ok;
        leaves.refilling = !own.empty() && !is_damaged;
        machine.on_answer(leaves, now, &actions);
      } else if (const auto* list = std::get_if<msg::LeafKeys>(&send.message)) {
        msg::LeafKeysTold keys;
        keys.id = list->id;
        keys.gaps = own;
        machine.on_answer(keys, now, &actions);
      }
    }
  }
  if (beyond_repair != nullptr) *beyond_repair = machine.beyond_repair();
  return actions;
}

// The other copies wait for this one, and this one for them. Only an admin can end that.
TEST(AntiEntropy, DamageIsBeyondRepairIfAllOtherCopiesHaveLostItsRange) {
  const AntiEntropyWorld world;
  msg::OwedTold told;
  told.damaged = {world.partition()};
  const auto is_beyond_repair = [&](const msg::Gap& third) {
    std::vector<PartitionKey> beyond;
    salvage_with(world, told,
                 {{world.slot(0), {{"c", "e", true}}},
                  {world.slot(1), {{"a", "z", false}}},
                  {world.slot(2), {third}}},
                 &beyond);
    return !beyond.empty();
  };
  EXPECT_TRUE(is_beyond_repair({"a", "z", false}));
  EXPECT_FALSE(is_beyond_repair({"e", "z", false}));
}

TEST(AntiEntropy, ADamagedCopyIsMendedIfAnotherOneCanReadItsKeys) {
  const AntiEntropyWorld world;
  msg::OwedTold told;
  told.damaged = {world.partition()};
  const auto mends = [&](const msg::Gap& second, const msg::Gap& third) {
    const RepairActions actions = salvage_with(
        world, told,
        {{world.slot(0), {{"c", "e", true}}}, {world.slot(1), {second}}, {world.slot(2), {third}}});
    return AntiEntropyWorld::sent<msg::Mend>(actions).size();
  };
  ASSERT_LT(world.slot(0), std::min(world.slot(1), world.slot(2))) << "the lowest member is first";
  EXPECT_EQ(mends({"a", "c", true}, {"d", "f", true}), 1u);
  EXPECT_EQ(mends({"a", "d", true}, {"d", "f", true}), 0u);
}

TEST(AntiEntropy, ARefillTrustsADamagedCopyOnlyIfItCanReadWhatWasLost) {
  AntiEntropyWorld world;
  world.record_loss();
  msg::OwedTold told;
  told.refilling = told.incomplete = {world.partition()};
  const auto ends = [&](const msg::Gap& damaged) {
    const msg::Gap lost{"c", "e", false};
    const RepairActions actions = salvage_with(
        world, told,
        {{world.slot(0), {lost}}, {world.slot(1), {damaged}}, {world.slot(2), {lost}}});
    return !AntiEntropyWorld::sent<msg::OwedPaid>(actions).empty();
  };
  EXPECT_TRUE(ends({"e", "g", true}));
  EXPECT_FALSE(ends({"d", "g", true}));
}

TEST(AntiEntropy, ACopyRefillsFromItsOwnDataCentreFirst) {
  for (const size_t far : {1, 2}) {
    AntiEntropyWorld world;
    world.set_dc(world.slot(far), "far");
    const MemberNumber self = world.slot(0);
    Driven<AntiEntropy> machine = world.machine(self);
    RepairActions actions;
    machine.on_view(world.view(), kNow, &actions);
    msg::OwedTold told;
    told.id = AntiEntropyWorld::sent<msg::OwedList>(actions).at(0).second.id;
    told.refilling = {world.partition()};
    machine.on_answer(told, kNow, &actions);
    EXPECT_EQ(AntiEntropyWorld::answer_equal_leaves(&machine, kNow, &actions),
              (std::vector<MemberNumber>{self, world.slot(3 - far), self, world.slot(far)}));
  }
}

// A kv-gossip that has just started suspects all that it has not heard yet, and a node may refuse
// for a moment while the map changes.
TEST(AntiEntropy, AFarSourceWaitsAMomentForANearOneThatIsSuspectedOrRefuses) {
  for (const bool is_suspected : {true, false}) {
    AntiEntropyWorld world;
    world.set_dc(world.slot(1), "far");
    if (is_suspected) world.suspect(world.slot(2));
    Driven<AntiEntropy> machine = world.machine(world.slot(0));
    RepairActions actions;
    machine.on_view(world.view(), kNow, &actions);
    msg::OwedTold told;
    told.id = AntiEntropyWorld::sent<msg::OwedList>(actions).at(0).second.id;
    told.refilling = {world.partition()};
    machine.on_answer(told, kNow, &actions);
    const auto far_is_asked = [&] {
      return std::ranges::any_of(AntiEntropyWorld::sent<msg::TreeLeaves>(actions),
                                 [&](const auto& sent) { return sent.first == world.slot(1); });
    };
    for (const auto& [to, ask] : AntiEntropyWorld::sent<msg::TreeLeaves>(actions)) {
      msg::TreeLeavesTold refused;
      refused.id = ask.id;
      refused.answer = Answer::busy;
      machine.on_answer(refused, kNow, &actions);
    }
    EXPECT_FALSE(far_is_asked()) << is_suspected;
    machine.on_tick(kNow + 3s, &actions);
    EXPECT_TRUE(far_is_asked()) << is_suspected;
  }
}

/// Has the machine of slot 0 compare its roots. Only the root of slot 1 differs from its own, and
/// `refilling` says by its roots that it refills. Returns true if an exchange begins.
bool exchanges_at(Instant now, Driven<AntiEntropy>* machine, const AntiEntropyWorld& world,
                  MemberNumber refilling) {
  RepairActions actions;
  machine->on_view(world.view(), now, &actions);
  machine->compare_now(now, &actions);
  for (size_t i = 0; i < AntiEntropyWorld::sent<msg::TreeRoots>(actions).size(); ++i) {
    const auto [to, ask] = AntiEntropyWorld::sent<msg::TreeRoots>(actions)[i];
    const msg::TreeRoot root = {world.partition(), to == world.slot(1) ? 6u : 5u, to == refilling};
    machine->on_answer(msg::TreeRootsTold{ask.id, Answer::ok, 1, {root}}, now, &actions);
  }
  return !AntiEntropyWorld::sent<msg::TreeLeaves>(actions).empty();
}

/// The same with a new machine, which compares at once and again `later`.
bool exchanges_after_roots(const AntiEntropyWorld& world, MemberNumber refilling,
                           Duration later = {}) {
  Driven<AntiEntropy> machine = world.machine(world.slot(0));
  return exchanges_at(kNow, &machine, world, refilling) ||
         exchanges_at(kNow + later, &machine, world, refilling);
}

// After a start, the roots tell of a refill up to a second before the node lists it.
TEST(AntiEntropy, ARefillThatIsNotListedYetTakesNoFarSource) {
  AntiEntropyWorld world;
  EXPECT_TRUE(exchanges_after_roots(world, world.slot(0)));
  world.set_dc(world.slot(1), "far");
  EXPECT_FALSE(exchanges_after_roots(world, world.slot(0)));
  world.set_up(world.slot(2), false);
  EXPECT_TRUE(exchanges_after_roots(world, world.slot(0)));
}

TEST(AntiEntropy, ARefillThatIsNotListedYetWaitsForASuspectedVoter) {
  AntiEntropyWorld world;
  world.suspect(world.slot(2));
  world.add_cp_keyspace(/*in_another_placement=*/true);
  EXPECT_TRUE(exchanges_after_roots(world, world.slot(0))) << "ap keys need no votes";
  world.add_cp_keyspace();
  EXPECT_FALSE(exchanges_after_roots(world, world.slot(0)));
  EXPECT_TRUE(exchanges_after_roots(world, world.slot(0), 3s));
  EXPECT_TRUE(exchanges_after_roots(world, 0)) << "a whole replica votes itself";
  world.declare_dead(world.slot(2));
  EXPECT_TRUE(exchanges_after_roots(world, world.slot(0)));
}

// Slot 0 refills a partition with cp keys. Of its two sources, slot 2 is suspected.
class SuspectedVoterTest : public testing::Test {
 protected:
  SuspectedVoterTest() {
    world_.add_cp_keyspace();
    world_.suspect(world_.slot(2));
    machine_.on_view(world_.view(), kNow, &actions_);
  }
  void list_refill(Instant now) {
    msg::OwedTold told;
    told.id = AntiEntropyWorld::sent<msg::OwedList>(actions_).at(0).second.id;
    told.refilling = {world_.partition()};
    machine_.on_answer(told, now, &actions_);
  }
  bool has_begun() const { return !AntiEntropyWorld::sent<msg::TreeLeaves>(actions_).empty(); }

  AntiEntropyWorld world_;
  Driven<AntiEntropy> machine_ = world_.machine(world_.slot(0));
  RepairActions actions_;
};

TEST_F(SuspectedVoterTest, TheRefillBeginsWhenTheVoterIsHeard) {
  list_refill(kNow);
  EXPECT_FALSE(has_begun());
  world_.set_up(world_.slot(2), true);
  machine_.on_view(world_.view(), kNow + 100ms, &actions_);
  EXPECT_TRUE(has_begun());
}

TEST_F(SuspectedVoterTest, TheRefillDoesNotWaitForAVoterThatIsDown) {
  list_refill(kNow);
  world_.set_up(world_.slot(2), false);
  machine_.on_view(world_.view(), kNow + 100ms, &actions_);
  EXPECT_TRUE(has_begun());
}

TEST_F(SuspectedVoterTest, ALastingSuspicionDelaysTheRefillByThreeSeconds) {
  list_refill(kNow);
  machine_.on_view(world_.view(), kNow + 2900ms, &actions_);
  EXPECT_FALSE(has_begun());
  machine_.on_tick(kNow + 3s, &actions_);
  EXPECT_TRUE(has_begun());
}

TEST_F(SuspectedVoterTest, ANewSuspicionHasItsOwnWait) {
  world_.set_up(world_.slot(2), true);
  machine_.on_view(world_.view(), kNow + 1s, &actions_);
  world_.suspect(world_.slot(2));
  machine_.on_view(world_.view(), kNow + 4s, &actions_);
  list_refill(kNow + 4s);
  EXPECT_FALSE(has_begun());
}

TEST_F(SuspectedVoterTest, TheRefillDoesNotWaitForAVoterThatMakesNoMajority) {
  world_.add_copy_at_fallback();  // Three of four slots are needed, and two are the own ones.
  machine_.on_view(world_.view(), kNow, &actions_);
  list_refill(kNow);
  EXPECT_TRUE(has_begun());
}

TEST(AntiEntropy, ASuccessorWaitsOnlyForVotersThatItNeeds) {
  for (const bool are_two_suspected : {false, true}) {
    AntiEntropyWorld world;
    const MemberNumber self = world.fallback();
    world.add_cp_keyspace();
    world.move_to_fallback();
    world.suspect(world.slot(0));
    if (are_two_suspected) world.suspect(world.slot(1));
    Driven<AntiEntropy> machine = world.machine(self);
    RepairActions actions;
    machine.on_view(world.view(), kNow, &actions);
    msg::OwedTold told;
    told.id = AntiEntropyWorld::sent<msg::OwedList>(actions).at(0).second.id;
    told.refilling = {world.partition()};
    machine.on_answer(told, kNow, &actions);
    EXPECT_EQ(AntiEntropyWorld::sent<msg::TreeLeaves>(actions).empty(), are_two_suspected);
  }
}

TEST(AntiEntropy, ACopyWithoutItsOwnRepairIsRefilledByTheNearestMember) {
  AntiEntropyWorld world;
  world.set_daemons(world.slot(1), kWithoutRepair);
  EXPECT_FALSE(exchanges_after_roots(world, world.slot(1), 2900ms)) << "it may be about to start";
  EXPECT_TRUE(exchanges_after_roots(world, world.slot(1), 3s));
  world.set_dc(world.slot(0), "far");
  EXPECT_FALSE(exchanges_after_roots(world, world.slot(1), 3s));
  world.set_daemons(world.slot(2), kWithoutRepair);
  EXPECT_TRUE(exchanges_after_roots(world, world.slot(1), 3s));
}

TEST(AntiEntropy, ARepairThatKeepsCrashingIsAwaitedOnce) {
  AntiEntropyWorld world;
  Driven<AntiEntropy> machine = world.machine(world.slot(0));
  for (const Duration later : {0s, 1s, 2s, 3s}) {
    world.set_daemons(world.slot(1), 0xf);
    EXPECT_FALSE(exchanges_at(kNow + later, &machine, world, world.slot(1)));
    world.set_daemons(world.slot(1), kWithoutRepair);
    EXPECT_EQ(exchanges_at(kNow + later, &machine, world, world.slot(1)), later == 3s);
  }
}

TEST(AntiEntropy, EachRefillWaitsForItsOwnRepair) {
  AntiEntropyWorld world;
  world.set_daemons(world.slot(1), kWithoutRepair);
  Driven<AntiEntropy> machine = world.machine(world.slot(0));
  EXPECT_FALSE(exchanges_at(kNow, &machine, world, world.slot(1)));
  RepairActions actions;
  machine.compare_now(kNow + 1s, &actions);
  world.answer_equal_roots(&machine, kNow + 1s, &actions);
  EXPECT_FALSE(exchanges_at(kNow + 4s, &machine, world, world.slot(1)));
  EXPECT_TRUE(exchanges_at(kNow + 7s, &machine, world, world.slot(1)));
}

}  // namespace
}  // namespace kv
