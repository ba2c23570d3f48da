// Two copies of a partition, and the exchange that makes one of them.
#include "libkv/repair/machines/partition_exchange.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "libkv/model/merkle_tree.h"
#include "libkv/model/short_nodes.h"
#include "libkv/repair/machines/pace.h"
#include "libkv/repair/machines/page_size.h"
#include "tests/unit/repair/machines/running_exchange.h"
#include "tests/unit/repair/machines/told_leaves.h"

namespace kv {
namespace {

using Copy = std::map<std::string, Record>;

Record record_of(MemberNumber member, uint64_t counter) {
  Record record;
  Sibling sibling;
  sibling.dot = {Actor(member, 1), counter};
  sibling.value = SharedBytes(std::to_string(member) + "/" + std::to_string(counter));
  sibling.timestamp = wall_time_of(static_cast<int64_t>(counter));
  for (uint64_t seen = 1; seen <= counter; ++seen) record.context.see({sibling.dot.actor, seen});
  record.siblings = {sibling};
  return record;
}

/// The members 1 and 2, who answer as a kv-node does. Pages and fetches are of two records. The
/// third slot's copy is only asked about linearizable keys.
class TwoCopies {
 public:
  explicit TwoCopies(PartitionSlots slots = {{{1}, {2}, {3}}}) {
    exchange_.plan.slots = std::move(slots);
    exchange_.plan.settings = {2, 2};
  }
  Copy& copy(MemberNumber member) { return copies_[member - 1u]; }
  RunningExchange& exchange() { return exchange_; }
  size_t to_agree() const { return actions_.to_agree.size(); }

  /// Answers the oldest question; false if there is none, or if it is over.
  bool step() {
    start();
    if (actions_.sends.empty() || exchange_.state() != RunningExchange::State::running)
      return false;
    const RepairActions::Send asked = std::move(actions_.sends.front());
    actions_.sends.erase(actions_.sends.begin());
    if (asked.to == unreachable) return true;
    std::visit([&](const auto& message) { answer(asked.to, message); }, asked.message);
    return true;
  }
  RunningExchange::State run() {
    for (int steps = 0; step(); ++steps) {
      if (steps == 10'000) return RunningExchange::State::running;
    }
    return exchange_.state();
  }

  void start() {
    if (!std::exchange(has_started_, true)) exchange_.start(&actions_, now);
  }
  void tick(Duration later) {
    start();
    exchange_.on_tick(now + later, &actions_);
  }

  Instant now{};
  uint32_t clients = 0;  ///< Requests that the peer has of them in a second.
  Round rounds[4] = {};
  MemberNumber silent = 0;  ///< It has lost something.
  MemberNumber full = 0;    ///< It has no room for merges.
  MemberNumber unreachable = 0;
  std::vector<Round> merged_rounds;
  size_t merges_refused = 0;  ///< So many of the next.
  size_t values_told = 0;     ///< By the peer.
  size_t keys_told = 0;       ///< The same.
  /// If set, an answer has room for one record. This returns its place among those asked for.
  std::function<size_t(MemberNumber at, size_t asked)> fitting;

 private:
  void answer(MemberNumber at, const msg::TreeLeaves& ask) {
    msg::TreeLeavesTold told;
    told.id = ask.id;
    told.leaves = {{3, at}};
    exchange_.on_answer(told, now, &actions_);
  }
  void answer(MemberNumber at, const msg::LeafKeys& ask) {
    msg::LeafKeysTold told;
    told.id = ask.id;
    told.compared = !ask.held.empty();
    std::vector<uint64_t> here;
    for (auto it = copy(at).upper_bound(ask.after); it != copy(at).end(); ++it) {
      if (told.compared && !ask.last.empty() && it->first > ask.last) break;
      const Hash128 digest = digest_of(it->second);
      here.push_back(leaf_hash(7, token_of(7, it->first), digest));
      const auto& held = ask.held;
      const bool is_held = std::find(held.begin(), held.end(), here.back()) != held.end();
      if (told.compared && is_held) continue;
      told.more = told.keys.size() == ask.keys_max;
      if (told.more) break;
      told.keys.push_back({7, SharedBytes(it->first), digest});
      if (told.compared)
        told.unlike.push_back({7, SharedBytes(it->first), it->second.newest_timestamp()});
    }
    for (uint32_t place = 0; told.compared && place < ask.held.size(); ++place)
      if (std::find(here.begin(), here.end(), ask.held[place]) == here.end())
        told.lacked.push_back(place);
    if (at == 2) keys_told += told.keys.size();
    if (told.compared) told.keys.clear();
    told.clients = at == 2 ? clients : 0;
    exchange_.on_answer(told, now, &actions_);
  }
  void answer(MemberNumber at, const msg::Fetch& ask) {
    msg::Fetched told;
    told.id = ask.id;
    told.clients = at == 2 ? clients : 0;
    const size_t fits = fitting ? fitting(at, ask.keys.size()) : 0;
    for (const msg::KeyName& name : ask.keys) {
      if (fitting && told.records.size() != fits) {
        told.records.push_back({Answer::busy, {}, rounds[at - 1u], at == silent});
        continue;
      }
      const auto held = copy(at).find(std::string(name.key.view()));
      Record record = held == copy(at).end() ? Record() : held->second;
      if (at == 2) values_told += record.siblings.size();
      told.records.push_back({Answer::ok, record, rounds[at - 1u], at == silent});
    }
    exchange_.on_answer(told, now, &actions_);
  }
  void answer(MemberNumber at, const msg::Merge& ask) {
    msg::Merged merged;
    merged.id = ask.id;
    merged_rounds.push_back(ask.round);
    if (merges_refused > 0) {
      --merges_refused;
      merged.answer = Answer::busy;
    } else if (at == full) {
      merged.answer = Answer::no_space;
    } else {
      Record& held = copy(at)[std::string(ask.key.view())];
      held = merge(held, ask.record);
      merged.digest = digest_of(held);
    }
    exchange_.on_answer(merged, now, &actions_);
  }
  template <typename Other>
  void answer(MemberNumber, const Other&) {
    ADD_FAILURE() << "an exchange does not ask this";
  }

  Copy copies_[4];
  RepairActions actions_;
  RunningExchange exchange_;
  bool has_started_ = false;
};

TEST(PartitionExchange, MakesCopiesEqualWhateverIsMissingWhere) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    Random random(seed);
    TwoCopies world;
    for (char key = 'a'; key <= 'p'; ++key) {
      for (const MemberNumber member : msg::Members{1, 2}) {
        if (random.chance(0.4)) world.copy(member)[{key}] = record_of(member, 1);
        if (random.chance(0.2)) world.copy(member)[{key}] = record_of(4, 1 + random.below(3));
      }
      if (random.chance(0.3)) world.copy(1)[{key}] = world.copy(2)[{key}] = record_of(3, 1);
    }
    ASSERT_EQ(world.run(), RunningExchange::State::equal) << "seed " << seed;
    EXPECT_EQ(world.copy(1), world.copy(2)) << "seed " << seed;
  }
}

TEST(PartitionExchange, TheOldValueDoesNotTravelToTheNewOne) {
  TwoCopies world;
  for (const char* key : {"a", "b", "c"}) {
    world.copy(1)[key] = record_of(1, 2);
    world.copy(2)[key] = record_of(1, 1);
  }
  EXPECT_EQ(world.run(), RunningExchange::State::equal);
  EXPECT_EQ(world.copy(1), world.copy(2));
  EXPECT_EQ(world.values_told, 0u);
}

// The newest timestamp says nothing of what is beside it.
TEST(PartitionExchange, WhatANewerRecordDoesNotCoverIsFetchedAfterAll) {
  TwoCopies world;
  world.copy(1)["a"] = record_of(1, 2);
  world.copy(2)["a"] = record_of(2, 1);
  EXPECT_EQ(world.run(), RunningExchange::State::equal);
  EXPECT_EQ(world.copy(1)["a"].siblings.size(), 2u);
  EXPECT_EQ(world.copy(1), world.copy(2));
}

TEST(PartitionExchange, OnlyKeysThatAreNotAlikeAreTold) {
  TwoCopies world;
  for (char key = 'a'; key <= 'z'; ++key)
    world.copy(1)[{key}] = world.copy(2)[{key}] = record_of(3, 1);
  world.copy(2)["c"] = record_of(3, 2);
  world.copy(2)["zz"] = record_of(3, 1);
  world.copy(2).erase("p");
  EXPECT_EQ(world.run(), RunningExchange::State::equal);
  EXPECT_EQ(world.copy(1), world.copy(2));
  EXPECT_EQ(world.keys_told, 2u);
}

// Called equal, it would pay the debt that it was to pay.
TEST(PartitionExchange, FailsWhereAMergeWasRefusedThoughTheOthersAreMade) {
  TwoCopies world;
  for (const char* key : {"a", "b", "c", "d", "e"}) world.copy(1)[key] = record_of(1, 1);
  world.merges_refused = 1;
  EXPECT_EQ(world.run(), RunningExchange::State::failed);
  EXPECT_EQ(world.copy(2).size(), 4u);
}

TEST(PartitionExchange, TakesAllThatAPeerWithAFullDiskHas) {
  for (const MemberNumber full : msg::Members{1, 2}) {
    TwoCopies world;
    world.full = full;
    for (const char* key : {"a", "b", "c"}) {
      world.copy(1)[key] = record_of(1, 2);
      world.copy(2)[key] = record_of(2, 1);
    }
    world.copy(2)["d"] = record_of(2, 1);
    if (full == 1) {
      EXPECT_EQ(world.run(), RunningExchange::State::failed);
      continue;
    }
    EXPECT_EQ(world.run(), RunningExchange::State::equal);
    EXPECT_TRUE(world.exchange().result().leaves_peer_behind);
    for (const char* key : {"a", "b", "c"}) EXPECT_EQ(world.copy(1)[key].siblings.size(), 2u);
    EXPECT_TRUE(world.copy(1).contains("d"));
  }
}

// Else what was purged at one of the two could come back to it.
TEST(PartitionExchange, ARecordTravelsWithTheLowestRoundOfThoseWhoToldIt) {
  TwoCopies world;
  world.copy(1)["a"] = record_of(1, 1);
  world.copy(2)["b"] = record_of(2, 1);
  world.rounds[0] = 4;
  world.rounds[1] = 3;
  world.run();
  EXPECT_EQ(world.merged_rounds, (std::vector<Round>{4, 3}));
}

Record linearizable(uint64_t time) {
  Record record;
  record.kind = RecordKind::linearizable;
  record.ballot = {1, time, 1, 0};
  record.siblings = {Sibling()};
  return record;
}

/// Answers questions about nodes from whole trees; how many nodes were told in all.
size_t nodes_told(const MerkleTree (&trees)[2], bool shortens, std::vector<uint32_t>* leaves,
                  std::vector<uint32_t> suspected = {}) {
  RepairActions actions;
  RunningExchange exchange;
  if (shortens) exchange.plan.shortens_hashes = true;
  if (!suspected.empty()) exchange.plan.suspected = std::move(suspected);
  exchange.start(&actions);
  size_t told_in_all = 0;
  while (!actions.sends.empty()) {
    const RepairActions::Send asked = std::move(actions.sends.front());
    actions.sends.erase(actions.sends.begin());
    if (const auto* keys = std::get_if<msg::LeafKeys>(&asked.message)) {
      *leaves = keys->leaves;
      break;
    }
    const auto& ask = std::get<msg::TreeLeaves>(asked.message);
    const msg::TreeLeavesTold told = told_leaves(ask, trees[asked.to - 1U]);
    told_in_all += told.leaves.size() + told.short_nodes.size() / sizeof(uint32_t);
    EXPECT_EQ(ask.salt != 0, shortens && (ask.level != 0 || !ask.leaves.empty()));
    exchange.on_answer(told, Instant(), &actions);
  }
  return told_in_all;
}

TEST(PartitionExchange, OnlyTheWayToWhatDiffersIsTold) {
  MerkleTree trees[2] = {MerkleTree(6), MerkleTree(6)};
  Random random(1);
  for (int key = 0; key < 50'000; ++key) {
    const auto leaf = static_cast<uint32_t>(random.below(trees[0].leaf_count()));
    const uint64_t hash = random.next();
    for (MerkleTree& tree : trees) tree.add(leaf, hash);
  }
  std::vector<uint32_t> leaves;
  nodes_told(trees, false, &leaves);
  EXPECT_TRUE(leaves.empty());
  trees[1].add(777, 5);
  trees[0].add(9'000, 5);
  const std::vector<uint32_t> both = {777, 9'000};
  for (const bool shortens : {false, true}) {
    const size_t told = nodes_told(trees, shortens, &leaves);
    EXPECT_EQ(std::exchange(leaves, {}), both);
    EXPECT_LE(told, 2u * 2 * MerkleTree::kChildren * trees[0].depth());
  }
  EXPECT_EQ(nodes_told(trees, true, &leaves, {5, 9'000}), 4U)
      << "the way to leaves that differed before is known";
  EXPECT_EQ(leaves, std::vector<uint32_t>{9'000});
}

/// Answers the first descent with these numbers of keys at the members 1 and 2.
RepairActions descend_to_keys(RunningExchange& exchange, uint64_t own_keys, uint64_t peers_keys) {
  RepairActions actions;
  exchange.start(&actions);
  for (const RepairActions::Send& asked : std::exchange(actions.sends, {})) {
    msg::TreeLeavesTold told;
    told.id = std::get<msg::TreeLeaves>(asked.message).id;
    told.level = 1;
    told.leaves = {{0, asked.to}};
    told.keys = asked.to == 1 ? own_keys : peers_keys;
    exchange.on_answer(told, Instant(), &actions);
  }
  return actions;
}

/// Returns the member that a table copy fills, or 0 if none begins.
MemberNumber copied_into(uint64_t own_keys, uint64_t peers_keys) {
  RunningExchange exchange;
  const RepairActions actions = descend_to_keys(exchange, own_keys, peers_keys);
  return std::holds_alternative<msg::CopyWrite>(actions.sends.at(0).message) ? actions.sends[0].to
                                                                             : 0;
}

TEST(PartitionExchange, AnOwnCopyThatLacksManyKeysGetsATableCopy) {
  EXPECT_EQ(copied_into(0, 1000), 1);
  EXPECT_EQ(copied_into(1000, 500), 0);
  EXPECT_EQ(copied_into(0, 100), 0);
  EXPECT_EQ(copied_into(99'000, 100'000), 0);
}

TEST(PartitionExchange, ATableCopyThatTimesOutIsLeftToTheNextExchange) {
  RunningExchange exchange;
  RepairActions actions = descend_to_keys(exchange, 0, 1000);
  exchange.on_tick(Instant(5s), &actions);
  EXPECT_EQ(exchange.state(), RunningExchange::State::failed);
}

TEST(PartitionExchange, FailsWhereShortNodesDoNotParse) {
  RepairActions actions;
  RunningExchange exchange;
  exchange.plan.shortens_hashes = true;
  exchange.start(&actions);
  msg::TreeLeavesTold told;
  told.id = std::get<msg::TreeLeaves>(actions.sends.front().message).id;
  told.level = 1;
  told.short_nodes = std::string("\1\0\1\2\3", 5);
  exchange.on_answer(told, Instant(), &actions);
  EXPECT_EQ(exchange.state(), RunningExchange::State::failed);
}

// Puts are on their way while the trees are compared.
TEST(PartitionExchange, OnlyLeavesThatDifferedAtAnEarlierLookAreListed) {
  using Leaves = std::vector<std::pair<uint32_t, uint64_t>>;
  using State = RunningExchange::State;
  const Leaves mine = {{3, 1}, {4, 1}, {5, 1}}, theirs = {{3, 1}, {4, 2}, {5, 2}};
  // How it ends, or which leaves are listed.
  const auto exchange_with = [&](auto&& tell_what_to_do, ExchangeSettings settings = {}) {
    RepairActions actions;
    RunningExchange exchange;
    exchange.plan.settings = settings;
    tell_what_to_do(exchange);
    exchange.start(&actions);
    for (const RepairActions::Send& send : std::exchange(actions.sends, {})) {
      msg::TreeLeaves ask = std::get<msg::TreeLeaves>(send.message);
      ask.level = 0;
      const msg::TreeLeavesTold told = told_leaves(ask, send.to == 1 ? mine : theirs);
      exchange.on_answer(told, Instant(), &actions);
    }
    std::vector<uint32_t> leaves;
    if (exchange.state() == State::in_doubt) leaves = exchange.result().differing_leaves;
    if (!actions.sends.empty())
      leaves = std::get<msg::LeafKeys>(actions.sends.front().message).leaves;
    return std::make_pair(exchange.state(), leaves);
  };
  const std::vector<uint32_t> none, both = {4, 5}, one = {5};
  EXPECT_EQ(exchange_with([](RunningExchange&) {}), std::make_pair(State::running, both));
  const auto doubt = [](RunningExchange& exchange) { exchange.plan.doubts_a_few = true; };
  EXPECT_EQ(exchange_with(doubt), std::make_pair(State::in_doubt, both));
  EXPECT_EQ(exchange_with(doubt, {.doubted_max = 1}), std::make_pair(State::running, both));
  EXPECT_EQ(exchange_with([](RunningExchange& exchange) {
              exchange.plan.shortens_hashes = true;
              exchange.plan.suspected = std::vector<uint32_t>{3, 5};
            }),
            std::make_pair(State::running, one));
  EXPECT_EQ(exchange_with([](RunningExchange& exchange) {
              exchange.plan.shortens_hashes = true;
              exchange.plan.suspected = std::vector<uint32_t>{3, 7};
            }),
            std::make_pair(State::equal, none));
}

// Copied from one slot alone it would count as agreed on, though nobody may ever have been told.
TEST(PartitionExchange, OfLinearizableKeysOnlyWhatAMajorityHoldsIsCopied) {
  TwoCopies world;
  world.copy(2)["a"] = world.copy(3)["a"] = linearizable(4);
  EXPECT_EQ(world.run(), RunningExchange::State::equal);
  EXPECT_EQ(world.copy(1)["a"], linearizable(4));
  EXPECT_EQ(world.to_agree(), 0u);

  TwoCopies stray;
  stray.copy(1)["a"] = stray.copy(3)["a"] = linearizable(4);
  stray.copy(2)["a"] = linearizable(5);
  EXPECT_EQ(stray.run(), RunningExchange::State::failed);
  EXPECT_EQ(stray.copy(1)["a"], linearizable(4));
  EXPECT_EQ(stray.to_agree(), 1u);

  TwoCopies refilled;
  refilled.silent = 3;
  refilled.copy(2)["a"] = refilled.copy(3)["a"] = linearizable(4);
  EXPECT_EQ(refilled.run(), RunningExchange::State::failed);
  EXPECT_EQ(refilled.to_agree(), 1u);
}

// Otherwise the refill would wait for a round, and the round for the refill.
TEST(PartitionExchange, WhereNoRoundIsPossibleTheNewestLinearizableRecordIsCopied) {
  TwoCopies two({.slots = {{1}, {2}}});
  two.silent = 1;
  two.copy(1)["a"] = linearizable(5);
  two.copy(2)["a"] = linearizable(4);
  EXPECT_EQ(two.run(), RunningExchange::State::equal);
  EXPECT_EQ(two.copy(2)["a"], linearizable(5));

  TwoCopies moving({.slots = {{2}, {3, 1, SlotStage::write_both}}});
  moving.silent = 1;
  moving.copy(2)["a"] = linearizable(4);
  moving.copy(3)["a"] = linearizable(5);
  EXPECT_EQ(moving.run(), RunningExchange::State::equal);
  EXPECT_EQ(moving.copy(1)["a"], linearizable(5));
}

TEST(PartitionExchange, ARefillNeedsNoRoundThatAFullDiskWouldRefuse) {
  for (const bool without_rounds : {false, true}) {
    TwoCopies world;
    world.silent = 1;
    world.full = 2;
    world.copy(2)["a"] = linearizable(4);
    world.copy(3)["a"] = linearizable(5);
    if (without_rounds) world.exchange().plan.refills_without_rounds = true;
    EXPECT_EQ(world.run() == RunningExchange::State::equal, without_rounds);
    EXPECT_EQ(world.copy(1)["a"], without_rounds ? linearizable(5) : Record());
    EXPECT_EQ(world.copy(2)["a"], linearizable(4));
  }
}

TEST(PartitionExchange, ASuccessorBesideAFullDiskCopiesOnlyWhatBreaksNoPromise) {
  // Returns the successor's record, and the number of rounds that are asked for.
  const auto fill = [](std::vector<Slot> slots) {
    TwoCopies world({.slots = std::move(slots), .dead = {4}, .down = {5}, .full = {2}});
    world.full = 2;
    world.copy(2)["a"] = linearizable(4);
    world.copy(3)["a"] = linearizable(5);
    world.exchange().plan.refills_without_rounds = true;
    world.run();
    return std::pair(world.copy(1)["a"], world.to_agree());
  };
  const auto from = [](MemberNumber owner) { return Slot{owner, 1, SlotStage::write_both}; };
  EXPECT_EQ(fill({{2}, {3}, from(4)}), std::pair(linearizable(5), 0UZ));
  EXPECT_EQ(fill({from(2), {3}, {4}}), std::pair(linearizable(4), 0UZ));
  EXPECT_EQ(fill({{2}, {3}, from(2)}), std::pair(linearizable(5), 0UZ));
  EXPECT_EQ(fill({{2}, {3}, {4}, from(2)}), std::pair(Record(), 1UZ));
  EXPECT_EQ(fill({{2}, {3}, {5}, from(4)}), std::pair(Record(), 1UZ));
}

TEST(PartitionExchange, AsksForNoRoundThatAFullDiskWouldRefuse) {
  const auto rounds = [](std::vector<MemberNumber> full, MemberNumber silent, bool is_tombstone) {
    TwoCopies world({.slots = {{1}, {2}, {3}}, .full = std::move(full)});
    world.silent = silent;
    world.copy(1)["a"] = linearizable(5);
    world.copy(2)["a"] = linearizable(4);
    Sibling& newest = world.copy(1)["a"].siblings.at(0);
    newest.tombstone = is_tombstone;
    if (!is_tombstone) newest.value = SharedBytes("new");
    EXPECT_EQ(world.run(), RunningExchange::State::failed);
    return world.to_agree();
  };
  EXPECT_EQ(rounds({2}, 3, false), 0U);
  EXPECT_EQ(rounds({2, 3}, 0, false), 0U);
  EXPECT_EQ(rounds({2}, 3, true), 1U);
  EXPECT_EQ(rounds({2}, 0, false), 1U);
  EXPECT_EQ(rounds({1}, 3, false), 1U) << "the full disk has the newest value already";
  EXPECT_EQ(rounds({}, 3, false), 1U);
}

TEST(PartitionExchange, TheSuccessorOfADeadOwnerDoesNotHelpARound) {
  for (const SlotStage stage : {SlotStage::write_both, SlotStage::read_new}) {
    TwoCopies world({.slots = {{1}, {2}, {3, 4, stage}}, .dead = {3}, .full = {2}});
    world.copy(1)["a"] = linearizable(5);
    world.copy(1)["a"].siblings.at(0).value = SharedBytes("new");
    EXPECT_EQ(world.run(), RunningExchange::State::failed);
    EXPECT_EQ(world.to_agree(), 0U);
  }
}

// No round can run, because a moving slot needs its owner. The move waits for this refill.
TEST(PartitionExchange, TheFilledSuccessorOfADeadOwnerIsASourceOfARefill) {
  for (const SlotStage stage : {SlotStage::write_both, SlotStage::read_new}) {
    TwoCopies world({.slots = {{1}, {2}, {4, 3, stage}}, .dead = {4}});
    world.silent = 1;
    world.copy(2)["a"] = world.copy(3)["a"] = linearizable(4);
    EXPECT_EQ(world.run() == RunningExchange::State::equal, stage == SlotStage::read_new);
  }
}

TEST(PartitionExchange, RecordsThatDoNotFitIntoAnAnswerAreFetchedAgain) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    Random random(seed);
    TwoCopies world;
    world.full = seed % 2 == 0 ? 2 : 0;
    // With every third seed, the two replicas never choose the same one of two records.
    world.fitting = [&](MemberNumber at, size_t asked) {
      return seed % 3 == 0 ? at % asked : random.below(asked);
    };
    Copy all;
    for (char key = 'a'; key <= 'p'; ++key) {
      for (const MemberNumber member : msg::Members{1, 2}) {
        if (random.chance(0.4)) continue;
        const Record record = world.copy(member)[{key}] = record_of(member, 1 + random.below(3));
        all[{key}] = merge(all[{key}], record);
      }
    }
    for (char key = 'q'; key <= 'z'; ++key) {
      const MemberNumber holder = random.chance(0.5) ? 1 : 2;
      all[{key}] = world.copy(holder)[{key}] = world.copy(3)[{key}] = linearizable(4);
    }
    ASSERT_EQ(world.run(), RunningExchange::State::equal) << "seed " << seed;
    EXPECT_EQ(world.copy(1), all) << "seed " << seed;
    EXPECT_EQ(world.copy(2) == all, world.full == 0) << "seed " << seed;
  }
}

TEST(PartitionExchange, GoesOnWithoutAThirdSlotThatDoesNotAnswer) {
  for (const bool is_accepted : {false, true}) {
    TwoCopies world({.slots = {{1}, {2}, {3}}, .loss_is_accepted = is_accepted});
    world.unreachable = 3;
    world.silent = 1;
    world.copy(2)["a"] = linearizable(4);
    world.copy(3)["a"] = linearizable(5);
    for (const char* key : {"x", "y", "z"}) world.copy(2)[key] = record_of(2, 1);
    EXPECT_EQ(world.run(), RunningExchange::State::running);
    world.tick(6s);
    // The linearizable key needs the third slot, which may have a newer record.
    EXPECT_EQ(world.run(), RunningExchange::State::failed);
    EXPECT_EQ(world.to_agree(), 1U);
    EXPECT_FALSE(world.copy(1).contains("a"));
    EXPECT_EQ(world.copy(1).size(), 3U);
  }
}

TEST(PartitionExchange, FailsIfARecordIsRefusedEvenAlone) {
  TwoCopies world;
  world.fitting = [](MemberNumber, size_t asked) { return asked; };
  for (const char* key : {"a", "b", "c"}) world.copy(1)[key] = record_of(1, 1);
  EXPECT_EQ(world.run(), RunningExchange::State::failed);
}

TEST(PartitionExchange, ADeadMemberIsNoConsentToTheLossOfAnotherCopy) {
  for (const bool is_accepted : {false, true}) {
    TwoCopies world({.slots = {{1}, {2}, {3}}, .dead = {3}, .loss_is_accepted = is_accepted});
    world.silent = 1;
    world.copy(2)["a"] = linearizable(4);
    EXPECT_EQ(world.run() == RunningExchange::State::equal, is_accepted);
    EXPECT_EQ(world.copy(1).contains("a"), is_accepted);
  }
}

TEST(PartitionExchange, RestsBetweenFetchesWhereClientsAreServed) {
  TwoCopies world;
  for (const char* key : {"a", "b", "c", "d"}) world.copy(1)[key] = record_of(1, 1);
  world.clients = 1000;
  const Duration trip = 2ms;
  while (world.step()) world.now += trip;
  ASSERT_EQ(world.copy(2).size(), 2u);
  ASSERT_EQ(world.exchange().state(), RunningExchange::State::running);
  const Instant wake = world.exchange().calls.next_wake();
  EXPECT_GE(wake - world.now, 4 * trip);
  world.tick(wake - world.now - 1ns);
  EXPECT_FALSE(world.step());
  world.clients = 0;
  world.now = wake;
  world.tick(0s);
  EXPECT_EQ(world.run(), RunningExchange::State::equal);
  EXPECT_EQ(world.copy(2).size(), 4u);
}

// Each answer gives the exchange more time, so that one that never gets on would never end.
TEST(PartitionExchange, AnswersThatLeadNowhereEndIt) {
  // Answers as `answer` does until it is over, or has asked ten times.
  const auto run = [](auto&& answer) {
    RepairActions actions;
    RunningExchange exchange;
    exchange.start(&actions);
    for (int i = 0; i < 10 && exchange.state() == RunningExchange::State::running; ++i)
      for (const RepairActions::Send& send : std::exchange(actions.sends, {}))
        answer(exchange, send, &actions);
    return exchange.state();
  };
  const auto tell_leaves = [](RunningExchange& exchange, const RepairActions::Send& send,
                              uint8_t peers_level, RepairActions* actions) {
    msg::TreeLeavesTold told;
    told.id = std::get<msg::TreeLeaves>(send.message).id;
    told.leaves = {{1, send.to}};
    told.level = send.to == 2 ? peers_level : 0;
    exchange.on_answer(told, Instant(), actions);
  };
  EXPECT_EQ(run([&](auto& exchange, const auto& send, auto* actions) {
              tell_leaves(exchange, send, 2, actions);
            }),
            RunningExchange::State::failed);
  EXPECT_EQ(run([&](auto& exchange, const auto& send, auto* actions) {
              const auto* asked = std::get_if<msg::LeafKeys>(&send.message);
              if (asked == nullptr) return tell_leaves(exchange, send, 0, actions);
              msg::LeafKeysTold told;
              told.id = asked->id;
              told.compared = send.to == 2;
              told.more = send.to == 1;
              if (told.more) told.keys = {{7, SharedBytes("k"), {}}};  // The same page again.
              exchange.on_answer(told, Instant(), actions);
            }),
            RunningExchange::State::failed);
}

TEST(PartitionExchange, AnAnswerThatListsKeysInBothWaysFailsIt) {
  RepairActions actions;
  RunningExchange exchange;
  exchange.start(&actions);
  for (const RepairActions::Send& send : std::exchange(actions.sends, {})) {
    msg::TreeLeavesTold told;
    told.id = std::get<msg::TreeLeaves>(send.message).id;
    told.leaves = {{1, send.to}};
    exchange.on_answer(told, Instant(), &actions);
  }
  for (const bool compared : {false, true}) {
    msg::LeafKeysTold told;
    told.id = std::get<msg::LeafKeys>(actions.sends.back().message).id;
    told.keys = {{7, SharedBytes("k"), {}}};
    told.compared = compared;
    exchange.on_answer(told, Instant(), &actions);
  }
  EXPECT_EQ(exchange.state(), RunningExchange::State::failed);
}

TEST(PartitionExchange, MembersThatFillCopiesTogetherShareWhatOneAloneWouldDo) {
  EXPECT_EQ(rest_after(2ms, 1000), 8ms);
  EXPECT_EQ(rest_after(2ms, 1000, 3), 24ms);
  EXPECT_EQ(rest_after(1s, 1000, 3), 2s) << "there is a bound";
  EXPECT_EQ(rest_after(2ms, 0, 3), 0ms) << "nobody is served";
}

TEST(PartitionExchange, MayTakeLongAsLongAsAnswersCome) {
  TwoCopies world;
  for (const char* key : {"a", "b", "c", "d", "e"}) world.copy(1)[key] = record_of(1, 1);
  for (int i = 0; i < 10; ++i) {
    world.tick(2s);
    world.now += 2s;
    ASSERT_TRUE(world.step()) << i;
  }
  world.tick(5s);
  EXPECT_EQ(world.exchange().state(), RunningExchange::State::failed);
}

TEST(PartitionExchange, DoesNotTimeOutWhileThePeersLinkIsBusy) {
  TwoCopies two;
  ASSERT_TRUE(two.step());  // The own kv-node answers.
  two.exchange().calls.on_transfers({{{2, {.busy_until = two.now + 60s}}}});
  two.tick(60s);
  EXPECT_EQ(two.exchange().state(), RunningExchange::State::running);
  two.tick(66s);
  EXPECT_EQ(two.exchange().state(), RunningExchange::State::failed);
}

TEST(PartitionExchange, WhatIsLeftForThePeerToFetchProvesNothing) {
  TwoCopies two;
  two.copy(1)["mine"] = record_of(1, 1);
  two.copy(2)["theirs"] = record_of(2, 1);
  two.exchange().plan.peer_compares = true;
  two.exchange().calls.on_transfers({{{2, {.bytes_per_second = 1000}}}});
  two.run();
  EXPECT_TRUE(two.exchange().result().is_partial);
  EXPECT_TRUE(two.copy(1).contains("theirs"));
  EXPECT_FALSE(two.copy(2).contains("mine"));
}

TEST(PageSize, StartsSmallOverANetworkAndFollowsTheRate) {
  PageSize size;
  EXPECT_EQ(size.records(64), 64U) << "within a host";
  size.set_link({.round_trip = 1ms});
  EXPECT_EQ(size.records(64), 1U);
  size.on_page(1, 100);
  EXPECT_EQ(size.records(64), 64U);
  size.on_page(1, 100'000);
  EXPECT_EQ(size.records(64), 4U);
  size.set_link({.round_trip = 1ms, .bytes_per_second = 110'000});
  EXPECT_EQ(size.records(64), 2U);
  size.on_page(1, 10'000'000);
  EXPECT_EQ(size.records(64), 1U);
}

}  // namespace
}  // namespace kv
