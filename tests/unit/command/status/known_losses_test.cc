#include "libkv/command/status/known_losses.h"

#include <gtest/gtest.h>

#include "libkv/command/report_path.h"
#include "libkv/ring/ring_report.h"
#include "tests/unit/command/status/survey_sample.h"

namespace kv {
namespace {

/// One partition of a cp keyspace, and what has happened to its members.
struct Mishaps {
  std::vector<Slot> slots = {{1}, {2}, {3}};
  std::set<MemberNumber> refilling = {}, returning = {}, dead = {}, outdated = {}, damaged = {};
  bool is_local = false;  ///< A strict keyspace with a local write quorum takes its place.
};

KnownLosses losses_after(const Mishaps& mishaps) {
  ClusterSurvey survey{sample_ring(), {}};
  Placement placement;
  placement.id = 1;
  placement.table.emplace_back().slots = mishaps.slots;
  survey.ring.set("placements", report_of_placements({placement}));
  survey.ring.set("keyspaces",
                  Report::array().append(
                      Report::object().set("name", "c").set("kind", "cp").set("placement", 1)));
  if (mishaps.is_local) {
    Report local = Report::object().set("name", "l").set("placement", 1).set("strict", true);
    local.set("w", 4).set("w_quorum", "local-quorum");
    survey.ring.set("keyspaces", Report::array().append(std::move(local)));
  }
  Report members = Report::array();
  for (MemberNumber number = 1; number <= 6; ++number) {
    const char* state = mishaps.dead.contains(number) ? "dead" : "active";
    const char* dc = number <= 3 ? "a" : "b";
    members.append(Report::object().set("member", number).set("state", state).set("dc", dc));
    MemberSurvey& member = survey.members.emplace_back();
    member.member = number;
    member.status = sample_status();
    const Report copies =
        Report::array().append(Report::object().set("placement", 1).set("partition", 0));
    if (mishaps.outdated.contains(number))
      edit(member.status, "node")->set("copies_outdated", copies);
    if (mishaps.damaged.contains(number))
      edit(member.status, "node")->set("copies_damaged", copies);
    const bool returns = mishaps.returning.contains(number);
    if (!returns && !mishaps.refilling.contains(number)) continue;
    edit(member.status, "node")["copies_refilling"].append(
        Report::object().set("placement", 1).set("partition", 0).set("silent", returns));
  }
  survey.ring.set("members", std::move(members));
  return known_losses(survey);
}

TEST(KnownLosses, ADeadMemberAndALostDiskAreALostQuorum) {
  EXPECT_TRUE(losses_after({.refilling = {2}}).partitions().empty());
  EXPECT_TRUE(losses_after({.dead = {2, 3}}).partitions().empty());
  const KnownLosses losses = losses_after({.refilling = {2}, .dead = {3}});
  EXPECT_EQ(losses.quorum.size(), 1u);
  EXPECT_EQ(losses.holders, (std::set<MemberNumber>{1, 2}));
}

TEST(KnownLosses, ACopyIsLostUntilItTakesPartInRoundsAgain) {
  EXPECT_TRUE(losses_after({.returning = {2}}).partitions().empty());
  EXPECT_EQ(losses_after({.refilling = {3}, .returning = {2}}).quorum.size(), 1u);
}

TEST(KnownLosses, NoCopyIsWholeIfAllAreOutdatedOrDamaged) {
  EXPECT_TRUE(
      losses_after({.refilling = {3}, .outdated = {3}, .damaged = {1}}).partitions().empty());
  EXPECT_TRUE(losses_after({.refilling = {3}, .damaged = {1, 2}}).partitions().empty());
  EXPECT_EQ(losses_after({.refilling = {2, 3}, .outdated = {3}, .damaged = {1}}).all_copies.size(),
            1U);
}

TEST(KnownLosses, ASuccessorStandsForItsSlotOnceItIsRead) {
  const auto moving = [](SlotStage stage) { return std::vector<Slot>{{1}, {2}, {3, 4, stage}}; };
  Mishaps mishaps{.slots = moving(SlotStage::write_both), .refilling = {2}, .dead = {3}};
  EXPECT_FALSE(losses_after(mishaps).partitions().empty());
  mishaps.slots = moving(SlotStage::read_new);
  EXPECT_TRUE(losses_after(mishaps).partitions().empty());
  mishaps.refilling.insert(4);
  EXPECT_EQ(losses_after(mishaps).holders, (std::set<MemberNumber>{1, 2, 4}));
}

TEST(KnownLosses, TheMajorityOfOneDataCentreIsALocalQuorum) {
  const std::vector<Slot> slots = {{1}, {2}, {3}, {4}, {5}, {6}};
  EXPECT_FALSE(losses_after({.slots = slots, .refilling = {2}, .dead = {1}, .is_local = true})
                   .partitions()
                   .empty());
  EXPECT_TRUE(losses_after({.slots = slots, .refilling = {4}, .dead = {1}, .is_local = true})
                  .partitions()
                  .empty());
}

TEST(KnownLosses, ARaiseToAnOddNInventsNoLoss) {
  const std::vector<Slot> rising = {{1}, {2}, {1, 3, SlotStage::write_both}};
  EXPECT_TRUE(losses_after({.slots = rising, .refilling = {2}}).partitions().empty());
  EXPECT_TRUE(losses_after({.slots = rising, .refilling = {1}}).partitions().empty());
  EXPECT_FALSE(losses_after({.slots = rising, .refilling = {1, 2}}).partitions().empty());
}

TEST(KnownLosses, ARaiseOfNHidesNoLoss) {
  const std::vector<Slot> rising = {{1}, {2}, {3}, {1, 4, SlotStage::write_both}};
  EXPECT_TRUE(losses_after({.slots = rising, .refilling = {1}}).partitions().empty());
  EXPECT_TRUE(losses_after({.slots = rising, .refilling = {2}}).partitions().empty());
  EXPECT_FALSE(losses_after({.slots = rising, .refilling = {2, 3}}).partitions().empty());
}

}  // namespace
}  // namespace kv
