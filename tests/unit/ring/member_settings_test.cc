#include "libkv/ring/member_settings.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

TEST(MemberSettings, NamesWhatDiffersAndNothingThatIsLeftOut) {
  MemberInfo mapped;
  mapped.number = 2;
  mapped.labels = {"dc1", "r1", "h1"};
  mapped.endpoints[0] = "ipc:///node";
  MemberInfo own = mapped;
  EXPECT_TRUE(differences(own, mapped).empty());
  own.labels = {"dc2", "", "h1"};
  own.weight = 3;
  own.endpoints[0] = "ipc:///other";
  EXPECT_EQ(differences(own, mapped),
            (std::vector<std::string>{
                "dc is \"dc2\" in kv.toml and \"dc1\" in the cluster map",
                "weight is \"3\" in kv.toml and \"1\" in the cluster map",
                "the endpoint of kv-node is \"ipc:///other\" in kv.toml and \"ipc:///node\" in the "
                "cluster map"}));
}

TEST(MemberSettings, AWeightOfZeroInTheMapIsNoDifference) {
  MemberInfo own, mapped;
  mapped.weight = 0;
  EXPECT_TRUE(differences(own, mapped).empty());
}

}  // namespace
}  // namespace kv
