#include "libkv/ring/proposal_check.h"

#include <gtest/gtest.h>

#include "libkv/codec/map_codec.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

TEST(ProposalCheckTest, TheLatestRevokedKeysAreRemembered) {
  const auto key = [](size_t number) {
    return std::string(28, 'k') + std::to_string(1000 + number);
  };
  ClusterMap held = map_with(3, {.n = 3});
  const auto agree = [&](Result<ClusterMap> proposed) {
    proposed->revoked_keys.clear();
    held = vetted_proposal(held, *proposed, kOwnRelease).value();
  };
  for (size_t number = 0; number <= ClusterMap::kRevokedKeysMax; ++number) {
    agree(with_client(held, {"web", key(number), ClientRole::read, {}}));
    agree(without_client(held, "web"));
  }
  EXPECT_EQ(decode_map(encode_map(held)).value(), held);
  EXPECT_FALSE(held.has_revoked(key(0)));
  EXPECT_TRUE(held.has_revoked(key(1)));
  agree(with_client(held, {"web", key(1), ClientRole::read, {}}));
  EXPECT_FALSE(held.has_revoked(key(1)));
  EXPECT_TRUE(held.has_revoked(key(2)));
}

TEST(ProposalCheckTest, NoProposalBypassesAGuard) {
  const ClusterMap plain = map_with(3, {});
  for (const bool protects : {false, true}) {
    const ClusterMap held = *with_changed_keyspace(
        plain, "default", {.is_read_only = !protects, .is_protected = protects});
    ClusterMap seen = held;
    seen.keyspaces = plain.keyspaces;
    EXPECT_TRUE(vetted_proposal(held, *with_weight(held, 2, 7), kOwnRelease));
    EXPECT_FALSE(vetted_proposal(held, *with_emptied_keyspace(seen, "default"), kOwnRelease));
    EXPECT_EQ(vetted_proposal(held, *without_keyspace(seen, "default"), kOwnRelease).has_value(),
              !protects);
  }
}

TEST(ProposalCheckTest, ACommandOfThePreviousReleaseKeepsWhoChoseNAndAnOlderOneIsRefused) {
  const ClusterMap held = map_with(3, {.n = 1});
  const ClusterMap meant = *with_weight(held, 2, 7);
  ClusterMap proposed = meant;
  proposed.placements[0].n_origin = NOrigin::unknown;
  EXPECT_EQ(vetted_proposal(held, proposed, kOldestServedRelease).value(), meant);
  for (const Capabilities bits : {0U, 30U, 126U, 1022U, 2046U})
    EXPECT_EQ(vetted_proposal(held, proposed, release_of(bits)).error().what,
              "the command is from a release before 0.7.0: upgrade it");
}

TEST(ProposalCheckTest, ACommandThatIsTooOldToBeAMemberAddsNone) {
  const ClusterMap four =
      *with_keyspace(map_with(4, {.n = 3}), {.name = "cp", .kind = KeyspaceKind::cp});
  ClusterMap three = four;
  three.members.pop_back();
  EXPECT_TRUE(vetted_proposal(three, four, kOwnRelease));
  EXPECT_FALSE(vetted_proposal(three, four, kOldestServedRelease));
  three.release = kOldestServedRelease;
  EXPECT_TRUE(vetted_proposal(three, four, kOldestServedRelease));
}

TEST(ProposalCheckTest, ANewCpKeyspaceGetsTransactionsAndNoneLosesThem) {
  const ClusterMap plain = map_with(3, {.n = 3});
  const ClusterMap meant = *with_keyspace(plain, {.name = "cp", .kind = KeyspaceKind::cp});
  for (const int flags : {0, 16, 16 + 32, 16 + 32 + 64}) {
    ClusterMap proposed = meant;
    proposed.keyspaces.back().old_transaction_flags = static_cast<uint8_t>(flags);
    EXPECT_EQ(decode_map(encode_map(proposed)).value(), proposed);
    EXPECT_EQ(vetted_proposal(plain, proposed, kOldestServedRelease).value(), meant);
    if (flags == 16) continue;
    ++proposed.epoch;
    EXPECT_EQ(vetted_proposal(meant, proposed, kOldestServedRelease).error().what,
              kTransactionsStay);
  }
}

}  // namespace
}  // namespace kv
