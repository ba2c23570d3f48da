#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

using CensusTest = ReplicaTest;

TEST_F(CensusTest, CountsInRoundsWhileSomebodyAsks) {
  open();
  const auto keys = [this] { return replica->census().counts().at(kKeyspace).keys; };
  for (int i = 0; i < 20; ++i) mint("key" + std::to_string(i), "value");
  EXPECT_TRUE(replica->census().counts().empty());
  run();
  EXPECT_EQ(keys(), 20u);
  EXPECT_EQ(replica->census().counts().at(kOtherKeyspace).partitions, 4u);

  mint("another", "value");
  pass(1s);
  run();
  EXPECT_EQ(keys(), 20u) << "it pauses between two rounds";
  pass(1s);
  run();
  EXPECT_EQ(keys(), 21u);

  pass(9min);
  EXPECT_TRUE(replica->census().is_running());
  pass(1min);
  EXPECT_FALSE(replica->census().is_running());
  EXPECT_TRUE(replica->census().counts().empty());
  run();
  EXPECT_EQ(keys(), 21u);
}

}  // namespace
}  // namespace kv::test
