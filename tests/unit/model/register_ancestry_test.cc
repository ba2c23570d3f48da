#include "libkv/model/register_ancestry.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

using Ballots = std::vector<Ballot>;

Ballot ballot_at(uint64_t time, uint32_t step = 0) {
  return {1, time, time * 7, step};
}

std::optional<bool> descends(const Ballots& ancestors, const Ballots& rounds,
                             const Version& made_over = {5, 5}) {
  return descends_from(ancestors, rounds, made_over);
}

TEST(RegisterAncestry, ListsParentsDownToTheOldestOfInterest) {
  RegisterAncestry ancestry;
  ancestry.note(ballot_at(20), ballot_at(10, 3));
  ancestry.note(ballot_at(30), ballot_at(20, 8));
  ancestry.note(ballot_at(30, 1), ballot_at(30));
  EXPECT_EQ(ancestry.ancestors(ballot_at(30, 4), ballot_at(25)),
            (Ballots{ballot_at(30, 4), ballot_at(20, 8)}));
  EXPECT_EQ(ancestry.ancestors(ballot_at(30, 4), ballot_at(5)),
            (Ballots{ballot_at(30, 4), ballot_at(20, 8), ballot_at(10, 3)}));
}

TEST(RegisterAncestry, KeepsAtLeastOneGenerationAndAtMostTwo) {
  RegisterAncestry ancestry;
  const uint64_t last = 2 * RegisterAncestry::kGenerationSize + 10;
  for (uint64_t time = 2; time <= last; ++time) ancestry.note(ballot_at(time), ballot_at(time - 1));
  const auto count_from = [&](uint64_t time) {
    return ancestry.ancestors(ballot_at(time), ballot_at(1)).size();
  };
  EXPECT_EQ(count_from(last), RegisterAncestry::kAncestorsMax);
  EXPECT_GT(count_from(last - RegisterAncestry::kGenerationSize), 1U);
  EXPECT_EQ(count_from(5), 1U);
}

TEST(RegisterAncestry, ARoundIsAnAncestorOfItsLaterStepsOnly) {
  const Ballots ancestors{ballot_at(30), ballot_at(20, 3)};
  EXPECT_EQ(descends(ancestors, {ballot_at(20, 2)}), true);
  EXPECT_EQ(descends(ancestors, {ballot_at(20, 3)}), true);
  EXPECT_EQ(descends(ancestors, {ballot_at(20, 4)}), false);
  EXPECT_EQ(descends(ancestors, {ballot_at(25), ballot_at(30)}), true);
}

TEST(RegisterAncestry, AListThatEndsAboveARoundProvesNothing) {
  EXPECT_EQ(descends({ballot_at(30), ballot_at(20)}, {ballot_at(25), ballot_at(15)}), std::nullopt);
}

TEST(RegisterAncestry, APurgeMayHaveErasedTheChange) {
  const Ballots ancestors{ballot_at(30), parent_ballot(Record(), 4)};
  EXPECT_EQ(descends(ancestors, {ballot_at(20)}, Version{0, 4}), false);
  EXPECT_EQ(descends(ancestors, {ballot_at(20)}, Version{0, 3}), std::nullopt);
  EXPECT_EQ(descends(ancestors, {ballot_at(20)}), std::nullopt);
}

}  // namespace
}  // namespace kv
