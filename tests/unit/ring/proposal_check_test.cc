#include "libkv/ring/proposal_check.h"

#include <gtest/gtest.h>

#include "libkv/codec/map_codec.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

/// The map as version 0.2.0 reads it.
ClusterMap without_targets(ClusterMap map) {
  for (Placement& placement : map.placements) placement.target_n = 0;
  for (Keyspace& keyspace : map.keyspaces) keyspace.target_r = keyspace.target_w = 0;
  return map;
}

Capabilities required(const ClusterMap& held, const Result<ClusterMap>& next) {
  Capabilities bits = 0;
  for (const Requirement& requirement : requirements_of(held, *next)) bits |= requirement.bit;
  return bits;
}

TEST(ProposalCheckTest, TheLatestRevokedKeysAreRememberedWhateverProgramProposes) {
  const auto key = [](size_t number) {
    return std::string(28, 'k') + std::to_string(1000 + number);
  };
  ClusterMap held = map_with(3, {.n = 3});
  const auto agree = [&](Result<ClusterMap> proposed, bool remembers = true) {
    proposed->revoked_keys.clear();
    const ClusterMap before = std::exchange(held, with_revoked_keys(held, *proposed, remembers));
    return required(before, held) & kKnowsRevokedKeys;
  };
  for (size_t number = 0; number <= ClusterMap::kRevokedKeysMax; ++number) {
    ASSERT_EQ(agree(with_client(held, {"web", key(number), ClientRole::read, {}})), 0U);
    ASSERT_EQ(agree(without_client(held, "web")), kKnowsRevokedKeys);
  }
  EXPECT_EQ(decode_map(encode_map(held)).value(), held);
  EXPECT_FALSE(held.has_revoked(key(0)));
  EXPECT_TRUE(held.has_revoked(key(1)));
  agree(with_client(held, {"web", key(1), ClientRole::read, {}}));
  EXPECT_EQ(agree(without_client(held, "web"), false), 0U);
  EXPECT_FALSE(held.has_revoked(key(1)));
  EXPECT_TRUE(held.has_revoked(key(2)));
}

TEST(ProposalCheckTest, AnOlderCommandDoesNotCancelARaise) {
  ClusterMap held = *with_changed_keyspace(map_with(5, {.n = 3}), "default", {.n = 5});
  ASSERT_TRUE(advance_moves(&held));
  const ClusterMap meant = *with_weight(held, 2, 7);
  const Result<ClusterMap> restored = with_skipped_fields(held, without_targets(meant));
  ASSERT_TRUE(restored) << restored.error().what;
  EXPECT_EQ(*restored, meant);
}

TEST(ProposalCheckTest, AnOlderCommandNeitherClearsNorBypassesAGuard) {
  const ClusterMap plain = map_with(3, {});
  for (const bool protects : {false, true}) {
    const ClusterMap held = *with_changed_keyspace(
        plain, "default", {.is_read_only = !protects, .is_protected = protects});
    EXPECT_EQ(required(plain, held), kKnowsKeyspaceGuards);
    EXPECT_NE(capabilities_in_use(held) & kKnowsKeyspaceGuards, 0u);
    ClusterMap seen = held;
    seen.keyspaces = plain.keyspaces;
    EXPECT_EQ(with_skipped_guards(held, *with_weight(seen, 2, 7)), *with_weight(held, 2, 7));
    EXPECT_TRUE(check_keyspace_guards(held, *with_weight(held, 2, 7)));
    EXPECT_FALSE(check_keyspace_guards(held, *with_emptied_keyspace(seen, "default")));
    EXPECT_EQ(check_keyspace_guards(held, *without_keyspace(seen, "default")).has_value(),
              !protects);
  }
}

TEST(ProposalCheckTest, LargeTransactionsNeedAllMembersAndSurviveOlderPrograms) {
  const ClusterMap small = *with_keyspace(
      map_with(3, {.n = 3}), {.name = "cp", .kind = KeyspaceKind::cp, .has_transactions = true});
  const ClusterMap large = *with_changed_keyspace(
      small, "cp", {.transactions = TransactionMode::on, .allows_large_transactions = true});
  EXPECT_EQ(required(small, large), kKnowsLargeTransactions);
  EXPECT_NE(capabilities_in_use(large) & kKnowsLargeTransactions, 0U);
  EXPECT_FALSE(with_held_transaction_sizes(small, large).has_large_transactions());
  EXPECT_TRUE(with_held_transaction_sizes(large, *with_emptied_keyspace(small, "cp"))
                  .has_large_transactions());
  // Large intents may exist until the transactions have ended.
  const ClusterMap ending =
      *with_changed_keyspace(large, "cp", {.transactions = TransactionMode::ending});
  EXPECT_TRUE(ending.has_large_transactions());
  EXPECT_FALSE(with_changed_keyspace(ending, "cp", {.transactions = TransactionMode::off})
                   ->has_large_transactions());
}

TEST(ProposalCheckTest, SizeLimitsAndApFloorsNeedAllMembersAndSurviveOlderPrograms) {
  const ClusterMap plain = with_purges(map_with(5, {.n = 3}), {.begun = {{1, 0}}, .closed = {}});
  const ClusterMap limited = *with_changed_keyspace(plain, "default", {.bytes_max = 1000});
  const ClusterMap held = with_purges(limited, {{}, {}, {{1, 0}}});
  EXPECT_EQ(required(plain, limited), kKnowsSizeLimits);
  EXPECT_EQ(required(limited, held), kKnowsCpPurges);
  const ClusterMap raised = with_purges(held, {.begun = {{1, 0}}, .closed = {}});
  EXPECT_EQ(required(raised, with_purges(raised, {{}, {}, {{1, 0}}})), kKnowsCpPurges);
  EXPECT_EQ(held.row({1, 0})->floor_for(RecordKind::causal), 0U);
  EXPECT_EQ(held.row({1, 0})->floor_for(RecordKind::linearizable), 1U);

  ClusterMap seen = held;
  seen.keyspaces[0].bytes_max = 0;
  seen.placements[0].table[0].ap_floor.reset();
  EXPECT_EQ(with_skipped_limits(held, *with_emptied_keyspace(seen, "default")),
            *with_emptied_keyspace(held, "default"));
  const ClusterMap purged = with_purges(seen, {{{1, 0}}, {{1, 0}}});
  EXPECT_FALSE(with_skipped_limits(held, purged).row({1, 0})->ap_floor);
}

TEST(ProposalCheckTest, ARaiseInOneStepBecomesOneInSeveral) {
  const ClusterMap held = map_with(5, {.n = 3});
  ClusterMap at_once = held;
  ++at_once.epoch;
  at_once.placements[0].n = 5;
  at_once.keyspaces[0].r = at_once.keyspaces[0].w = 3;
  const Result<ClusterMap> restored = with_skipped_fields(held, at_once);
  ASSERT_TRUE(restored) << restored.error().what;
  const ClusterMap meant = *with_changed_keyspace(held, "default", {.n = 5});
  EXPECT_EQ(restored->placements, meant.placements);
  EXPECT_EQ(restored->keyspaces, meant.keyspaces);
}

TEST(ProposalCheckTest, AKeyspaceMadeByTheFirstReleaseKeepsClientsAndDroppedKeyspaces) {
  ClusterMap held = *without_keyspace(*with_keyspace(map_with(3, {}), {.name = "a"}), "a");
  held = *with_client(held, {"web", std::string(32, 'k'), ClientRole::write, {}});
  const ClusterMap meant = *with_keyspace(held, {.name = "b"});
  ClusterMap proposed = meant;
  proposed.clients.clear();
  proposed.dropped.clear();
  const Result<ClusterMap> restored = with_skipped_fields(held, proposed);
  ASSERT_TRUE(restored) << restored.error().what;
  EXPECT_EQ(*restored, meant);
}

TEST(ProposalCheckTest, ChangesThatAnOlderMemberWouldMisreadNeedABit) {
  const ClusterMap held = map_with(5, {.n = 3});
  EXPECT_EQ(required(held, with_changed_keyspace(held, "default", {.n = 4})), kRaisesInSteps);
  EXPECT_EQ(required(held, with_keyspace(held, {.name = "a", .kind = KeyspaceKind::cp})),
            kKnowsMapChanges);
  EXPECT_EQ(required(held, with_emptied_keyspace(held, "default")), kKnowsMapChanges);
  EXPECT_EQ(required(held, with_weight(held, 2, 7)), kKnowsMapChanges);
}

TEST(ProposalCheckTest, AnOlderMemberCanAlwaysBeRemoved) {
  const ClusterMap held = map_with(5, {.n = 3});
  EXPECT_EQ(required(held, with_state(held, 2, MemberState::dead)), 0u);
  EXPECT_EQ(required(held, with_state(held, 2, MemberState::leaving)), 0u);
}

}  // namespace
}  // namespace kv
