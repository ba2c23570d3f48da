// The judge of histories: what fits an order, what does not, and that unknown puts, of which a
// broken network leaves many, do not keep it from an answer.
#include "tests/sim/linear_history.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "libkv/base/random.h"

namespace kv {
namespace {

using Result = LinearOperation::Result;

Instant at(int64_t microseconds) {
  return Instant(Duration(microseconds));
}

LinearOperation put(uint64_t number, int64_t begun, int64_t ended, Result result = Result::done) {
  LinearOperation put;
  put.put = {1, number};
  put.begun = at(begun);
  put.ended = at(ended);
  put.result = result;
  return put;
}

LinearOperation get(std::optional<uint64_t> shows, int64_t begun, int64_t ended) {
  LinearOperation get;
  get.is_get = true;
  if (shows) get.seen = Version{1, *shows};
  get.begun = at(begun);
  get.ended = at(ended);
  get.result = Result::done;
  return get;
}

std::string judge(const std::vector<LinearOperation>& operations) {
  bool judged = false;
  std::string found = not_linearizable(operations, &judged);
  return judged ? found : "too many orders";
}

TEST(LinearHistory, HalfOfATransactionAndWriteSkewFitNoOrder) {
  const auto writes = [](size_t key, uint64_t number) {
    return KeyAccess{.key = key, .writes = true, .written = Version{1, number}};
  };
  const auto reads = [](size_t key, std::optional<Version> seen) {
    return KeyAccess{.key = key, .reads = true, .seen = seen};
  };
  const auto fits = [](const std::vector<KeyAccess>& first, Result result,
                       const std::vector<KeyAccess>& second) {
    bool judged = false;
    const auto faults = not_serializable(
        {{at(0), at(9), first, result}, {at(0), at(9), second, Result::done}}, &judged);
    return faults.empty() && judged;
  };
  const Version one{1, 1};
  for (const Result result : {Result::done, Result::unknown}) {
    EXPECT_TRUE(fits({writes(0, 1), writes(1, 1)}, result, {reads(0, one), reads(1, one)}));
    EXPECT_TRUE(fits({writes(0, 1), writes(1, 1)}, result, {reads(0, {}), reads(1, {})}));
    EXPECT_FALSE(fits({writes(0, 1), writes(1, 1)}, result, {reads(0, one), reads(1, {})}));
  }
  EXPECT_TRUE(fits({writes(0, 1), reads(1, {})}, Result::done, {reads(0, one), writes(1, 2)}));
  EXPECT_FALSE(fits({writes(0, 1), reads(1, {})}, Result::done, {reads(0, {}), writes(1, 2)}));
}

TEST(LinearHistory, WhatFitsAnOrderDoes) {
  EXPECT_EQ(judge({get({}, 0, 1), put(1, 2, 5), get({}, 3, 4), get(1, 4, 6), get(1, 7, 8)}), "");
  EXPECT_EQ(judge({put(1, 0, 5), put(2, 0, 5), get(2, 6, 7)}), "");
}

TEST(LinearHistory, WhatFitsNoneIsNamed) {
  EXPECT_EQ(judge({put(1, 0, 1), get({}, 2, 3)}), "a get that shows nothing fits no order");
  // One has shown the new value before the other began.
  EXPECT_EQ(judge({put(1, 0, 1), put(2, 2, 9), get(2, 3, 4), get(1, 5, 6)}),
            "a get that shows 1/1 fits no order");
}

TEST(LinearHistory, AnUnknownPutMayHappenLateOrNever) {
  const LinearOperation unknown = put(2, 2, 3, Result::unknown);
  EXPECT_EQ(judge({put(1, 0, 1), unknown, get(1, 4, 5), get(2, 6, 7)}), "");
  EXPECT_EQ(judge({put(1, 0, 1), unknown, get(1, 4, 5)}), "");
  EXPECT_NE(judge({put(1, 0, 1), unknown, get(2, 4, 5), get(1, 6, 7)}), "");
  EXPECT_NE(judge({get(2, 0, 1), unknown}), "");
}

/// An unknown delete explains that a key is gone, and one explains that once.
TEST(LinearHistory, AnUnknownDeleteHappensOnce) {
  LinearOperation gone = put(9, 0, 0, Result::unknown);
  gone.is_delete = true;
  const std::vector<LinearOperation> twice = {gone, put(1, 1, 2), get({}, 3, 4), put(2, 5, 6),
                                              get({}, 7, 8)};
  EXPECT_NE(judge(twice), "");
  std::vector<LinearOperation> with_another = twice;
  gone.put.number = 10;
  with_another.push_back(gone);
  EXPECT_EQ(judge(with_another), "");
}

/// An unknown put that nobody has seen still makes the key be there.
TEST(LinearHistory, WhatNobodySawMeetsAConditionAllTheSame) {
  LinearOperation needs = put(1, 2, 3);
  needs.condition = ConditionKind::present;
  EXPECT_NE(judge({needs}), "");
  EXPECT_EQ(judge({put(7, 0, 1, Result::unknown), needs}), "");
}

/// Clients of a register that is one, by construction: each request happens at some moment between
/// its beginning and its end, and many are never answered.
std::vector<LinearOperation> real_history(Random& random, size_t count) {
  struct Moment {
    int64_t when;
    size_t which;
  };
  std::vector<LinearOperation> operations;
  std::vector<Moment> moments;
  for (size_t i = 0; i < count; ++i) {
    const auto begun = static_cast<int64_t>(i * 10 + random.below(10));
    const auto length = static_cast<int64_t>(1 + random.below(50));
    operations.push_back(random.chance(0.5) ? get({}, begun, begun + length)
                                            : put(i + 1, begun, begun + length));
    LinearOperation& operation = operations.back();
    if (!operation.is_get) {
      operation.is_delete = random.chance(0.2);
      operation.condition = static_cast<ConditionKind>(random.below(3));
    }
    moments.push_back({begun + static_cast<int64_t>(random.below(length + 1)), i});
  }
  std::sort(moments.begin(), moments.end(),
            [](const Moment& a, const Moment& b) { return a.when < b.when; });
  std::optional<Version> held;
  for (const Moment& moment : moments) {
    LinearOperation& operation = operations[moment.which];
    if (operation.is_get) {
      operation.seen = held;
      continue;
    }
    const bool is_met = operation.condition == ConditionKind::none ||
                        (operation.condition == ConditionKind::present) == held.has_value();
    if (!is_met) operation.result = Result::refused;
    if (is_met) held = operation.is_delete ? std::nullopt : std::optional(operation.put);
    if (random.chance(0.1)) operation.result = Result::unknown;
  }
  return operations;
}

TEST(LinearHistory, ALongHistoryWithManyUnknownPutsIsJudged) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Random random(seed);
    std::vector<LinearOperation> operations = real_history(random, 600);
    EXPECT_EQ(judge(operations), "") << seed;
    // A get of what has long been overwritten.
    operations.push_back(get(operations[0].is_get ? 999'999 : 1, 10'000, 10'001));
    EXPECT_NE(judge(operations), "") << seed;
  }
}

}  // namespace
}  // namespace kv
