#include "libkv/ring/placement_table.h"

#include <algorithm>
#include <map>
#include <set>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "libkv/base/random.h"

namespace kv {
namespace {

MemberInfo member(MemberNumber number, const std::string& dc, const std::string& rack,
                  const std::string& host, uint32_t weight = 1) {
  MemberInfo info;
  info.number = number;
  info.labels = {dc, rack, host};
  info.weight = weight;
  return info;
}

std::vector<MemberInfo> alike(size_t count, size_t dcs = 1, size_t racks = 1) {
  std::vector<MemberInfo> members;
  for (size_t i = 0; i < count; ++i) {
    members.push_back(member(static_cast<MemberNumber>(i + 1), "dc" + std::to_string(i % dcs),
                             "r" + std::to_string(i / dcs % racks), "h" + std::to_string(i)));
  }
  return members;
}

Placement placement(uint8_t n, std::vector<DataCentreCount> counts = {}) {
  Placement result;
  result.id = 1;
  result.n = n;
  result.counts = std::move(counts);
  return result;
}

using Counts = std::map<MemberNumber, size_t>;

Counts slots_of(const std::vector<PartitionRow>& table) {
  Counts counts;
  for (const auto& row : table) {
    for (const Slot& slot : row.slots) ++counts[slot.owner];
  }
  return counts;
}

std::map<MemberNumber, MemberInfo> by_number(const std::vector<MemberInfo>& members) {
  std::map<MemberNumber, MemberInfo> result;
  for (const auto& info : members) result[info.number] = info;
  return result;
}

// The rules that hold for every table, whatever the labels.
void expect_apart(const PlacementPlan& plan, const std::vector<MemberInfo>& members, size_t n) {
  auto info = by_number(members);
  std::set<std::string> dcs, racks;
  for (const auto& m : members) {
    if (m.weight == 0) continue;
    dcs.insert(m.labels.dc);
    racks.insert(m.labels.dc + "/" + m.labels.rack);
  }
  for (const auto& row : plan.table) {
    std::set<MemberNumber> numbers;
    std::set<std::string> hosts, row_dcs, row_racks;
    for (const Slot& slot : row.slots) {
      const Labels& labels = info.at(slot.owner).labels;
      numbers.insert(slot.owner);
      hosts.insert(labels.dc + "/" + labels.host);
      row_dcs.insert(labels.dc);
      row_racks.insert(labels.dc + "/" + labels.rack);
    }
    ASSERT_EQ(row.slots.size(), n);
    ASSERT_EQ(numbers.size(), n);
    ASSERT_EQ(hosts.size(), n);
    ASSERT_EQ(row_dcs.size(), std::min(n, dcs.size()));
    ASSERT_EQ(row_racks.size(), std::min(n, racks.size()));
    for (const MemberNumber fallback : row.fallbacks) {
      ASSERT_TRUE(numbers.insert(fallback).second) << "a fallback twice or with a slot";
    }
  }
}

void expect_first_slots_even(const PlacementPlan& plan, size_t n) {
  Counts first;
  for (const auto& row : plan.table) ++first[row.slots[0].owner];
  for (const auto& [number, slots] : slots_of(plan.table)) {
    EXPECT_GE(first[number], slots / n) << number;
    EXPECT_LE(first[number], (slots + n - 1) / n) << number;
  }
}

void expect_even(const PlacementPlan& plan, const std::vector<MemberInfo>& members, size_t n) {
  double weight = 0;
  for (const auto& m : members) weight += m.weight;
  Counts counts = slots_of(plan.table);
  for (const auto& m : members) {
    const double ideal = m.weight / weight * static_cast<double>(n * plan.table.size());
    EXPECT_LT(std::abs(static_cast<double>(counts[m.number]) - ideal), 1.0) << m.number;
  }
  EXPECT_TRUE(plan.warnings.empty());
}

// What must move at the least, given how many slots each has now and is to have.
size_t least_moves(const std::vector<PartitionRow>& before,
                   const std::vector<PartitionRow>& after) {
  Counts old = slots_of(before);
  size_t least = 0;
  for (const auto& [number, slots] : slots_of(after)) {
    least += slots - std::min(slots, old[number]);
  }
  return least;
}

// Labels may force more than the numbers alone do: where newcomers make a rack the one that every
// row needs, their slots and those of the members that went are not the same rows.
void expect_few_moves(const PlacementPlan& plan, const std::vector<PartitionRow>& before) {
  const size_t least = least_moves(before, plan.table);
  EXPECT_GE(plan.slots_moved, least);
  EXPECT_LE(plan.slots_moved, 2 * least + 2);
}

PlacementPlan plan_of(const Placement& p, uint8_t bits, const std::vector<MemberInfo>& members,
                      const std::vector<PartitionRow>& present = {}) {
  auto plan = compute_table(p, bits, members, present);
  EXPECT_TRUE(plan.has_value()) << plan.error().what;
  return plan ? *plan : PlacementPlan();
}

TEST(PlacementTable, SpreadsEvenlyWithoutLabels) {
  for (const size_t count : {3u, 4u, 5u, 7u, 20u}) {
    const auto members = alike(count);
    const auto plan = plan_of(placement(3), 8, members);
    expect_apart(plan, members, 3);
    expect_even(plan, members, 3);
    expect_first_slots_even(plan, 3);
    EXPECT_EQ(plan.slots_moved, 0u);
    EXPECT_EQ(plan.table[0].fallbacks.size(), std::min<size_t>(4, count - 3));
  }
}

TEST(PlacementTable, OneMemberCanHoldEverything) {
  const auto members = alike(1);
  const auto plan = plan_of(placement(1), 4, members);
  expect_apart(plan, members, 1);
  EXPECT_TRUE(plan.table[0].fallbacks.empty());
}

TEST(PlacementTable, FollowsWeights) {
  auto members = alike(6);
  members[0].weight = 3;
  members[1].weight = 2;
  const auto plan = plan_of(placement(3), 8, members);
  expect_apart(plan, members, 3);
  expect_even(plan, members, 3);
}

TEST(PlacementTable, SaysWhereWeightsCannotBeFollowed) {
  auto members = alike(4);
  members[2].weight = 100;
  const auto plan = plan_of(placement(3), 6, members);
  expect_apart(plan, members, 3);
  EXPECT_EQ(slots_of(plan.table)[3], 64u);
  ASSERT_EQ(plan.warnings.size(), 1u);
  EXPECT_EQ(
      plan.warnings[0],
      "with N=3, no member can have more than one replica of each partition, so 4 of 4 members "
      "differ from their weight: member 3 has 64 replicas instead of 186.4");
}

TEST(PlacementTable, NamesThePlacementOrTheLabelsAsTheCauseOfAnImbalance) {
  const auto counted = plan_of(placement(3, {{"dc0", 2}, {"dc2", 1}}), 6, alike(9, 3));
  EXPECT_TRUE(counted.warnings.at(0).starts_with("the placement dc0=2,dc2=1 sets"));
  EXPECT_TRUE(plan_of(placement(3), 6, alike(7, 3)).warnings.at(0).starts_with("the labels keep"));
}

TEST(PlacementTable, AMemberWithoutWeightGetsNothing) {
  auto members = alike(4);
  members[1].weight = 0;
  const auto plan = plan_of(placement(3), 6, members);
  EXPECT_EQ(slots_of(plan.table).count(2), 0u);
}

TEST(PlacementTable, KeepsCountsOfDataCentres) {
  const auto members = alike(9, 3);
  const auto plan = plan_of(placement(3, {{"dc0", 2}, {"dc2", 1}}), 6, members);
  auto info = by_number(members);
  for (const auto& row : plan.table) {
    std::map<std::string, int> dcs;
    for (const Slot& slot : row.slots) ++dcs[info[slot.owner].labels.dc];
    EXPECT_EQ(dcs, (std::map<std::string, int>{{"dc0", 2}, {"dc2", 1}}));
  }
}

TEST(PlacementTable, RefusesWhatCannotBe) {
  const auto refusal = [](const Placement& p, const std::vector<MemberInfo>& members) {
    const auto plan = compute_table(p, 4, members, {});
    EXPECT_FALSE(plan.has_value());
    return plan ? std::string() : plan.error().what;
  };
  EXPECT_EQ(
      refusal(placement(3), alike(2)),
      "N=3 needs as many members, but only 2 can hold replicas: add members, or use a lower N");
  auto one_host = alike(3);
  for (auto& m : one_host) m.labels.host = "h";
  EXPECT_NE(refusal(placement(2), one_host).find("3 members on 1 hosts"), std::string::npos);
  EXPECT_EQ(refusal(placement(2, {{"dc9", 2}}), alike(3)),
            "placement: data centre dc9 has no active member");
  EXPECT_EQ(refusal(placement(2, {{"dc0", 2}}), alike(3, 3)),
            "placement: 2 copies asked for in data centre dc0, which has 1 hosts");
  EXPECT_EQ(refusal(placement(3, {{"dc0", 2}}), alike(3)),
            "placement: the data centres' counts make 2, not 3");
  auto two_racks = alike(4, 1, 2);
  two_racks[1].labels.host = "h0";
  EXPECT_EQ(refusal(placement(2), two_racks), "placement: host h0 is labelled with two racks");
}

TEST(PlacementTable, MovesOnlyTheNewMembersShare) {
  auto members = alike(10);
  const auto before = plan_of(placement(3), 8, members);
  members.push_back(member(11, "dc0", "r0", "h10"));
  const auto after = plan_of(placement(3), 8, members, before.table);
  expect_apart(after, members, 3);
  expect_even(after, members, 3);
  expect_first_slots_even(after, 3);
  EXPECT_EQ(after.slots_moved, slots_of(after.table)[11]);
}

TEST(PlacementTable, AStableTableStays) {
  const auto members = alike(12, 2, 3);
  const auto before = plan_of(placement(3), 8, members);
  const auto after = plan_of(placement(3), 8, members, before.table);
  EXPECT_EQ(after.slots_moved, 0u);
  for (size_t i = 0; i < before.table.size(); ++i) {
    EXPECT_EQ(after.table[i].slots, before.table[i].slots);
    EXPECT_EQ(after.table[i].fallbacks, before.table[i].fallbacks);
  }
}

TEST(PlacementTable, MoreCopiesKeepTheOldOnes) {
  const auto members = alike(9, 3);
  const auto before = plan_of(placement(2), 8, members);
  const auto after = plan_of(placement(3), 8, members, before.table);
  expect_apart(after, members, 3);
  EXPECT_EQ(after.slots_moved, 256u);
  const auto fewer = plan_of(placement(2), 8, members, after.table);
  expect_apart(fewer, members, 2);
  EXPECT_EQ(fewer.slots_moved, 0u);
}

TEST(PlacementTable, FallbacksCoverTheDataCentresOfTheSlots) {
  const auto members = alike(12, 3);
  const auto plan = plan_of(placement(3), 8, members);
  auto info = by_number(members);
  Counts loads;
  for (const auto& row : plan.table) {
    std::set<std::string> dcs;
    for (size_t i = 0; i < 3; ++i) dcs.insert(info[row.fallbacks[i]].labels.dc);
    EXPECT_EQ(dcs.size(), 3u);
    for (const MemberNumber fallback : row.fallbacks) ++loads[fallback];
  }
  for (const auto& [number, load] : loads)
    EXPECT_NEAR(static_cast<double>(load), 85.3, 12) << number;
}

TEST(PlacementTable, AMembersPartnersAreMany) {
  const auto members = alike(12);
  const auto plan = plan_of(placement(3), 8, members);
  std::map<MemberNumber, std::set<MemberNumber>> partners;
  for (const auto& row : plan.table) {
    for (const Slot& a : row.slots) {
      for (const Slot& b : row.slots) partners[a.owner].insert(b.owner);
    }
  }
  for (const auto& [number, met] : partners) EXPECT_EQ(met.size(), 12u) << number;
}

TEST(PlacementTable, MovesLittleAmongAHundredMembers) {
  auto members = alike(100, 3, 5);
  const auto before = plan_of(placement(3), 12, members);
  members.erase(members.begin() + 40, members.begin() + 43);
  members.push_back(member(200, "dc0", "r1", "h200", 2));
  const auto after = plan_of(placement(3), 12, members, before.table);
  expect_apart(after, members, 3);
  expect_few_moves(after, before.table);
}

// A random cluster, some of it drawn lopsided, and a random change to it.
std::vector<MemberInfo> random_members(Random& random) {
  std::vector<MemberInfo> members;
  const size_t dcs = 1 + random.below(4);
  const size_t racks = 1 + random.below(4);
  const bool weighted = random.chance(0.5);
  const size_t count = 3 + random.below(20);
  for (size_t i = 0; i < count; ++i) {
    const std::string dc = "dc" + std::to_string(random.below(dcs));
    const std::string rack = "r" + std::to_string(random.below(racks));
    // Hosts are shared now and then, within one rack as they must be.
    const std::string host = rack + "h" + std::to_string(random.below(2 * count));
    const auto weight = weighted ? static_cast<uint32_t>(1 + random.below(4)) : 1;
    members.push_back(member(static_cast<MemberNumber>(i + 1), dc, rack, host, weight));
  }
  return members;
}

void change(std::vector<MemberInfo>* members, Random& random) {
  const size_t removed = random.below(3);
  for (size_t i = 0; i < removed && members->size() > 1; ++i) {
    members->erase(members->begin() + static_cast<long>(random.below(members->size())));
  }
  const size_t added = random.below(3);
  for (size_t i = 0; i < added; ++i) {
    const MemberInfo& like = (*members)[random.below(members->size())];
    MemberNumber number = 100;
    for (const auto& m : *members) number = std::max<MemberNumber>(number, m.number + 1);
    members->push_back(member(number, like.labels.dc, like.labels.rack,
                              "new" + std::to_string(number), like.weight));
  }
}

RC_GTEST_PROP(PlacementTable, KeepsAllRulesThroughChanges, (uint64_t seed)) {
  Random random(seed);
  std::vector<MemberInfo> members = random_members(random);
  const auto n = static_cast<uint8_t>(1 + random.below(5));
  auto first = compute_table(placement(n), 6, members, {});
  if (!first) return;  // Too few hosts.
  expect_apart(*first, members, n);
  expect_first_slots_even(*first, n);
  for (int i = 0; i < 3; ++i) {
    const auto before = first->table;
    change(&members, random);
    const auto plan = compute_table(placement(n), 6, members, before);
    if (!plan) return;
    expect_apart(*plan, members, n);
    expect_first_slots_even(*plan, n);
    for (const auto& warning : plan->warnings) {
      EXPECT_EQ(warning.find("could not be moved"), std::string::npos) << warning;
    }
    first = plan;
    std::shuffle(members.begin(), members.end(), random);
    const auto again = compute_table(placement(n), 6, members, before);
    RC_ASSERT(again.has_value());
    RC_ASSERT(again->table == plan->table);
    RC_ASSERT(!::testing::Test::HasFailure());
  }
}

RC_GTEST_PROP(PlacementTable, MovesLittleWhereTheLabelsStayTheSame, (uint64_t seed)) {
  Random random(seed);
  const size_t dcs = 1 + random.below(3);
  const size_t racks = 1 + random.below(3);
  auto members = alike(dcs * racks * (6 + random.below(3)), dcs, racks);
  const auto n = static_cast<uint8_t>(1 + random.below(4));
  const auto before = compute_table(placement(n), 7, members, {});
  RC_ASSERT(before.has_value());
  change(&members, random);
  const auto after = compute_table(placement(n), 7, members, before->table);
  RC_ASSERT(after.has_value());
  expect_apart(*after, members, n);
  if (dcs == 1 && racks == 1) {
    EXPECT_EQ(after->slots_moved, least_moves(before->table, after->table));
  } else {
    expect_few_moves(*after, before->table);
  }
  RC_ASSERT(!::testing::Test::HasFailure());
}

/// Every set of `n` members that a row may have.
std::vector<std::vector<size_t>> possible_rows(const std::vector<MemberInfo>& members, size_t n) {
  std::set<std::string> dcs, racks;
  for (const auto& m : members) {
    dcs.insert(m.labels.dc);
    racks.insert(m.labels.dc + "/" + m.labels.rack);
  }
  std::vector<std::vector<size_t>> rows;
  for (unsigned chosen = 0; chosen < 1u << members.size(); ++chosen) {
    std::vector<size_t> row;
    std::set<std::string> hosts, row_dcs, row_racks;
    for (size_t i = 0; i < members.size(); ++i) {
      if ((chosen >> i & 1) == 0) continue;
      const Labels& labels = members[i].labels;
      row.push_back(i);
      hosts.insert(labels.host);
      row_dcs.insert(labels.dc);
      row_racks.insert(labels.dc + "/" + labels.rack);
    }
    const bool is_apart = hosts.size() == n && row_dcs.size() == std::min(n, dcs.size()) &&
                          row_racks.size() == std::min(n, racks.size());
    if (row.size() == n && is_apart) rows.push_back(row);
  }
  return rows;
}

/// What must move at the least, by trying all tables in which each member has as many slots.
size_t least_moves_of_all(const std::vector<PartitionRow>& before,
                          const std::vector<PartitionRow>& after,
                          const std::vector<MemberInfo>& members) {
  const auto rows = possible_rows(members, after[0].slots.size());
  Counts wanted = slots_of(after);
  // By how many slots each member has in the rows so far: the fewest moves.
  std::map<std::vector<size_t>, size_t> least = {{std::vector<size_t>(members.size()), 0}};
  for (const PartitionRow& present : before) {
    std::set<MemberNumber> holders;
    for (const Slot& slot : present.slots) holders.insert(slot.owner);
    std::map<std::vector<size_t>, size_t> next;
    for (const auto& [counts, moves] : least) {
      for (const auto& row : rows) {
        std::vector<size_t> filled = counts;
        size_t moved = moves;
        bool fits = true;
        for (const size_t i : row) {
          fits = fits && ++filled[i] <= wanted[members[i].number];
          moved += holders.count(members[i].number) == 0 ? 1 : 0;
        }
        if (!fits) continue;
        const auto [known, is_new] = next.emplace(std::move(filled), moved);
        if (!is_new) known->second = std::min(known->second, moved);
      }
    }
    least = std::move(next);
  }
  return least.size() == 1 ? least.begin()->second : 0;
}

RC_GTEST_PROP(PlacementTable, MovesLeastOfAllTablesThatKeepTheRules, (uint64_t seed)) {
  Random random(seed);
  auto members = alike(4 + random.below(3), 1 + random.below(2), 1 + random.below(3));
  const auto n = static_cast<uint8_t>(2 + random.below(2));
  const auto before = compute_table(placement(n), 3, members, {});
  if (!before) return;
  change(&members, random);
  if (random.chance(0.5)) members[random.below(members.size())].weight = 2;
  for (MemberInfo& each : members)
    if (random.chance(0.3)) each.labels.rack = "r" + std::to_string(random.below(3));
  const auto after = compute_table(placement(n), 3, members, before->table);
  if (!after || members.size() > 6) return;
  RC_ASSERT(after->slots_moved == least_moves_of_all(before->table, after->table, members));
}

}  // namespace
}  // namespace kv
