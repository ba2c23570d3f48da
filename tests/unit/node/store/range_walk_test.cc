#include "libkv/node/store/range_walk.h"

#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

class RangeWalkTest : public ReplicaTest {
 protected:
  struct Joiner {
    std::string keys = {};
    std::shared_ptr<int> visits = std::make_shared<int>();

    Result<bool> visit(BytesView key, BytesView) {
      keys += key;
      ++*visits;
      return true;
    }
  };

  RangeWalkTest() {
    store.rows = {{"a", ""}, {"b", ""}, {"c", ""}, {"d", ""}, {"e", ""}};
    engine = std::make_unique<FakeEngine>(&store);
  }
  Task<WalkResult> walk(Joiner* joiner, bool skips_damage = false) {
    return walk_range(*engine, tasks,
                      {.range = {"a", "z"}, .slice_keys = 2, .skips_damage = skips_damage}, joiner);
  }

  LaneTasks tasks{process.environment().executor};
};

TEST_F(RangeWalkTest, DamageEndsAWalkUnlessItIsSkipped) {
  engine->damaged = {"c"};
  Joiner strict, lenient;
  Task<WalkResult> ended = walk(&strict), skipped = walk(&lenient, true);
  run();
  ASSERT_TRUE(ended.is_done() && skipped.is_done());
  EXPECT_EQ(strict.keys, "ab");
  EXPECT_FALSE(ended.take().status);
  EXPECT_EQ(lenient.keys, "abde");
  const WalkResult result = skipped.take();
  EXPECT_TRUE(result.status);
  ASSERT_EQ(result.damaged_keys.size(), 1u);
  EXPECT_EQ(result.damaged_keys[0]->from, "c");
}

TEST_F(RangeWalkTest, TheSliceOfACancelledWalkOwnsItsVisitor) {
  auto joiner = std::make_unique<Joiner>();
  const std::shared_ptr<int> visits = joiner->visits;
  (void)walk(joiner.get());
  joiner.reset();
  EXPECT_EQ(visits.use_count(), 2);
  run();
  EXPECT_EQ(*visits, 2) << "no second slice begins";
  EXPECT_EQ(visits.use_count(), 1);
}

}  // namespace
}  // namespace kv::test
