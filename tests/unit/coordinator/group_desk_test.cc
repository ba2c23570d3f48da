// A request in a group against the same request with a machine of its own. Both get the same random
// events, and must send the same bytes at the same moments, before and after the hand-over.
#include "libkv/coordinator/group_desk.h"

#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "libkv/coordinator/put/put_group.h"
#include "libkv/coordinator/read/get_group.h"
#include "libkv/wire/frame_codec.h"
#include "tests/kit/small_ring.h"

namespace kv {
namespace {

constexpr PeerId kGroupClient{9};

/// Everything in the actions that leaves the machine.
std::string told_in(const CoordinatorActions& actions) {
  MsgpackWriter writer;
  const auto write = [&writer](const auto& message) { encode_message(message, writer); };
  for (const ToNode& request : actions.to_nodes) {
    writer.unsigned_integer(request.to);
    std::visit(write, request.message);
  }
  if (actions.reply) std::visit(write, *actions.reply);
  if (actions.underway) write(*actions.underway);
  for (const MemberNote& note : actions.notes) {
    writer.unsigned_integer(note.member);
    writer.unsigned_integer(static_cast<uint64_t>(note.kind));
    writer.integer(note.latency.count());
    writer.unsigned_integer(note.told.run);
  }
  writer.unsigned_integer(actions.replan.value_or(0));
  writer.boolean(actions.finished);
  return writer.take();
}

Sibling sibling_by(MemberNumber member, PutId put) {
  Sibling sibling;
  sibling.dot = {Actor(member, 7), 1};
  sibling.put = put;
  sibling.value = SharedBytes("v" + std::to_string(member));
  return sibling;
}

Record record_with(const std::vector<Sibling>& siblings) {
  Record record;
  for (const Sibling& sibling : siblings) record.context.see(sibling.dot);
  record.siblings = siblings;
  return record;
}

/// A ring of random shape and health, and kv-nodes that mostly say yes.
class RandomRing {
 public:
  explicit RandomRing(uint64_t seed) : random(seed) {
    const auto n = static_cast<uint8_t>(1 + random.below(5));
    const auto members = static_cast<MemberNumber>(n + random.below(4));
    const auto some = [&] { return static_cast<uint8_t>(1 + random.below(n)); };
    const uint8_t r = some();
    ring = testing::SmallRing(members, n, r, some(), one_in(4));
    for (MemberNumber member = 1; member <= members; ++member) {
      if (one_in(3)) ring.member(member).labels.dc = "dc2";
      if (one_in(7)) ring.set_up(member, false);
      if (one_in(40)) ring.view.liveness[member].daemons_up |= kNodeIsFull;
    }
    if (members > n && one_in(3)) {
      ring.map.placements[0].table[0].fallbacks.pop_back();
      Slot& slot = ring.slot(random.below(n));
      slot.successor = members;
      slot.stage = one_in(2) ? SlotStage::write_both : SlotStage::read_new;
    }
    routing.on_view(ring.publish());
    for (MemberNumber member = 1; member <= members; ++member) teach_routing(member);
  }

  bool one_in(uint64_t count) { return random.below(count) == 0; }
  uint8_t quorum() {
    constexpr Quorum kNamed[] = {Quorum::all, Quorum::majority, Quorum::local, Quorum::each};
    if (one_in(2)) return 0;
    return one_in(2) ? static_cast<uint8_t>(1 + random.below(3))
                     : static_cast<uint8_t>(kNamed[random.below(4)]);
  }
  Duration time_left() { return one_in(4) ? 1ms * static_cast<int>(random.below(60)) : 5000ms; }

  /// The answers that a kv-node gives to the request.
  std::vector<Message> answers_to(const msg::Mint& mint, MemberNumber member) {
    msg::MintMade made;
    made.id = mint.id;
    refuse_now_and_then(&made);
    made.record = record_with({sibling_by(member, mint.put)});
    made.record.siblings[0].tombstone = mint.tombstone;
    if (one_in(20)) made.record.siblings[0].attempt = msg::kAttemptsPerTry + 1;
    if (one_in(2)) made.record.siblings[0].timestamp = at.wall;
    if (one_in(8)) made.record = record_with({made.record.siblings[0], sibling_by(99, {5, 5})});
    made.round = random.below(3);
    made.now = {7, 2s};
    made.stops = one_in(30);
    made.provisional = one_in(30);
    return {made, msg::MintDurable{mint.id, one_in(25) ? Answer::io : Answer::ok}};
  }
  std::vector<Message> answers_to(const msg::Merge& merge, MemberNumber) {
    msg::Merged merged;
    merged.id = merge.id;
    refuse_now_and_then(&merged);
    merged.provisional = one_in(10);
    merged.older_remain = one_in(15);
    if (merged.older_remain) merged.older.see(Dot{Actor(98, 1), 1});
    return {merged};
  }
  std::vector<Message> answers_to(const msg::Read& read, MemberNumber member) {
    msg::ReadDone done;
    done.id = read.id;
    refuse_now_and_then(&done);
    const Record record = one_in(10) ? record_with({sibling_by(member, {2, 2})}) : held_;
    done.digest = digest_of(record);
    if (one_in(30)) done.record_bytes = 3u << 20;
    done.has_record = !read.digest_only && done.record_bytes == 0;
    if (done.has_record) done.record = record;
    done.round = one_in(20) ? 1 : 2;
    done.refilling = one_in(20);
    return {done};
  }
  template <typename Request>
  std::vector<Message> answers_to(const Request&, MemberNumber) {
    return {};
  }

  Random random;
  Moment at{Instant() + 100s, WallTime() + 100s};
  testing::SmallRing ring{1, 1, 1, 1};
  Routing routing{1, {}};

 private:
  void teach_routing(MemberNumber member) {
    if (!one_in(20)) routing.hear_clock(member, {7, 1s}, at.now);
    const Duration latency = 100us * static_cast<int>(1 + random.below(400));
    if (ring.view.is_up(member, DaemonKind::node))
      for (int i = 0; i < 40; ++i) {
        routing.note({member, MemberNote::Kind::answered, latency, {}}, at.now);
        routing.note({member, MemberNote::Kind::answered_durable, 2 * latency, {}}, at.now);
      }
    if (one_in(15)) routing.note({member, MemberNote::Kind::stops, {}, {}}, at.now);
  }
  template <typename Told>
  void refuse_now_and_then(Told* told) {
    constexpr Answer kRefusals[] = {Answer::busy, Answer::stale_epoch, Answer::stale_round,
                                    Answer::io, Answer::corrupt};
    if (!one_in(15)) return;
    told->answer = kRefusals[random.below(5)];
    told->epoch = 42;
  }
  Record some_record() {
    if (one_in(5)) return {};
    Record record = record_with({sibling_by(50, {1, 1})});
    if (one_in(4)) record = record_with({record.siblings[0], sibling_by(51, {1, 2})});
    record.siblings[0].tombstone = one_in(6);
    if (one_in(4)) record.siblings[0].expiry = at.wall + 1ms;
    return record;
  }
  const Record held_ = some_record();
};

struct Courses {
  size_t ended_in_group = 0, handed_over = 0, handed_over_after_reply = 0, never_grouped = 0;
};

/// One request, run both ways.
template <typename Group>
class Twins {
 public:
  Twins(RandomRing& world, Courses& courses) : world_(world), courses_(courses) {}

  void run(typename Group::Request request) {
    const MapPointer& map = world_.ring.view.map;
    const auto begin = [&](CoordinatorActions* actions) {
      typename Group::Request copy = request;
      return desk_.begin(kGroupClient, copy, map, map->keyspaces[0], world_.at, actions);
    };
    CoordinatorActions own, grouped, of_others;
    for (uint64_t others = world_.random.below(3); others > 0; --others) begin(&of_others);
    number_ = begin(&grouped);
    for (const uint64_t other : desk_.all())
      if (other != number_) desk_.hand_over(other);
    if (number_ == 0) {
      ++courses_.never_grouped;
      return;
    }
    Plan plan = world_.ring.plan(world_.routing, world_.at.now, request.key.view());
    machine_.emplace(settings_, std::move(request), std::move(plan), number_ << kRequestIdBits);
    machine_->start(world_.at, &own);
    compare(own, grouped);
    while (!finished_ && !::testing::Test::HasFailure()) next_event();
    if (handed_ == nullptr) ++courses_.ended_in_group;
    EXPECT_EQ(desk_.requests() + desk_.unanswered() + desk_.bytes(), 0u);
  }

 private:
  void next_event() {
    // Either way wakes at the time that it has asked for.
    const Instant arrival =
        world_.at.now + (world_.one_in(12) ? 30000us : 50us) * (1 + world_.random.below(4));
    const Instant wake = std::min(wake_, desk_.next_wake());
    const bool is_tick = on_the_way_.empty() || (wake <= arrival && !world_.one_in(4));
    const Instant next = std::max(world_.at.now, is_tick ? wake : arrival);
    world_.at.wall += std::chrono::duration_cast<std::chrono::microseconds>(next - world_.at.now);
    world_.at.now = next;
    if (is_tick) return tick();
    const size_t index = world_.one_in(4) ? world_.random.below(on_the_way_.size()) : 0;
    const Message answer = on_the_way_[index];
    if (!world_.one_in(25)) on_the_way_.erase(on_the_way_.begin() + static_cast<ptrdiff_t>(index));
    if (!world_.one_in(25)) std::visit([this](const auto& each) { this->deliver(each); }, answer);
  }

  void tick() {
    if (!desk_.take_late(world_.at.now).empty()) hand_over();
    if (wake_ > world_.at.now) return;
    ASSERT_NE(handed_, nullptr) << "the machine is due, and the group sleeps on";
    CoordinatorActions own, grouped;
    machine_->on_tick(world_.at, &own);
    handed_->on_tick(world_.at, &grouped);
    compare(own, grouped);
  }

  template <typename Answered>
  void deliver(const Answered& answer) {
    CoordinatorActions own, grouped;
    if constexpr (requires { machine_->on_answer(answer, world_.at, &own); }) {
      Answered copy = answer;
      if (!desk_.take(copy, world_.at, &grouped)) {
        if (desk_.has(number_)) hand_over();
        handed_->on_answer(std::move(copy), world_.at, &grouped);
      }
      machine_->on_answer(answer, world_.at, &own);
      compare(own, grouped);
    }
  }

  void hand_over() {
    auto [handed, origin] = desk_.hand_over(number_);
    EXPECT_EQ(origin.client, kGroupClient);
    EXPECT_EQ(handed.wake_at, wake_);
    EXPECT_EQ(handed.answered, answered_);
    ++(answered_ ? courses_.handed_over_after_reply : courses_.handed_over);
    handed_ = std::move(handed.machine);
  }

  void compare(const CoordinatorActions& own, const CoordinatorActions& grouped) {
    EXPECT_EQ(told_in(own), told_in(grouped));
    finished_ = own.finished;
    answered_ |= own.reply.has_value();
    wake_ = own.wake_at.value_or(Instant::max());
    for (const ToNode& request : own.to_nodes) {
      const auto answer = [&](const auto& asked) { return world_.answers_to(asked, request.to); };
      for (Message& each : std::visit(answer, request.message))
        on_the_way_.push_back(std::move(each));
    }
  }

  RandomRing& world_;
  Courses& courses_;
  const typename Group::Settings settings_;
  uint64_t next_operation_ = 1000;
  GroupDesk<Group> desk_{settings_, world_.routing, next_operation_};
  uint64_t number_ = 0;
  std::optional<typename Group::Machine> machine_;
  std::unique_ptr<typename Group::Machine> handed_;
  std::vector<Message> on_the_way_;
  Instant wake_{};
  bool answered_ = false, finished_ = false;
};

constexpr uint64_t kTwinSeeds = 6000;

TEST(GroupDeskTest, APutInAGroupDoesWhatItsMachineWould) {
  Courses courses;
  for (uint64_t seed = 1; seed <= kTwinSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomRing world(seed);
    msg::ClientPut put;
    put.id = 3;
    put.time_left = world.time_left();
    put.key = SharedBytes("k" + std::to_string(seed));
    put.put = {1, seed};
    put.tombstone = world.one_in(8);
    if (!put.tombstone) put.value = SharedBytes(std::string(world.one_in(30) ? 200'000 : 3, 'v'));
    if (world.one_in(3)) put.mode = world.one_in(2) ? PutMode::over_context : PutMode::sibling;
    if (put.mode == PutMode::over_context) put.context.see(Dot{Actor(3, 3), 3});
    if (world.one_in(4)) put.ttl = 1min;
    put.try_number = world.one_in(20) ? 1 : 0;
    put.w = world.quorum();
    put.strict = world.one_in(4);
    Twins<PutGroup>(world, courses).run(put);
  }
  EXPECT_GT(courses.ended_in_group, kTwinSeeds / 10);
  EXPECT_GT(courses.handed_over, kTwinSeeds / 10);
  EXPECT_GT(courses.handed_over_after_reply, kTwinSeeds / 50);
  EXPECT_GT(courses.never_grouped, kTwinSeeds / 10);
}

TEST(GroupDeskTest, AGetInAGroupDoesWhatItsMachineWould) {
  Courses courses;
  for (uint64_t seed = 1; seed <= kTwinSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomRing world(seed);
    msg::ClientGet get;
    get.id = 3;
    get.time_left = world.time_left();
    get.key = SharedBytes("k" + std::to_string(seed));
    get.r = world.quorum();
    get.strict = world.one_in(4);
    get.takes_word = true;
    if (seed % 2 == 0) get.reply_bytes_max = 1000;
    Twins<GetGroup>(world, courses).run(get);
  }
  EXPECT_GT(courses.ended_in_group, kTwinSeeds / 10);
  EXPECT_GT(courses.handed_over, kTwinSeeds / 10);
  EXPECT_GT(courses.never_grouped, kTwinSeeds / 10);
}

class GroupingTest : public ::testing::Test {
 protected:
  GroupingTest() { routing.on_view(ring.publish()); }
  /// Begins a get, and returns the number of its group.
  uint64_t group_of(const std::string& key, PeerId client = kGroupClient, uint8_t r = 0,
                    bool strict = false) {
    msg::ClientGet get;
    get.time_left = 5s;
    get.key = SharedBytes(key);
    get.r = r;
    get.strict = strict;
    CoordinatorActions actions;
    const MapPointer& map = ring.view.map;
    const uint64_t number = desk.begin(client, get, map, map->keyspaces[0], at, &actions);
    EXPECT_NE(number, 0u);
    return number / kGroupRequestsMax;
  }

  testing::SmallRing ring{4, 3, 2, 2};
  Routing routing{1, {}};
  GetSettings settings;
  uint64_t next_operation = 1;
  Moment at{Instant() + 1s, {}};
  GroupDesk<GetGroup> desk{settings, routing, next_operation};
};

TEST_F(GroupingTest, RequestsShareAGroupOnlyOnEqualTerms) {
  uint64_t last = group_of("a");
  EXPECT_EQ(group_of("b"), last);
  const auto is_new = [&last](uint64_t group) { return group != std::exchange(last, group); };
  EXPECT_TRUE(is_new(group_of("c", PeerId{10})));
  EXPECT_TRUE(is_new(group_of("c", PeerId{10}, 3)));
  EXPECT_TRUE(is_new(group_of("c", PeerId{10}, 3, true)));
  at.now += 1us;
  EXPECT_TRUE(is_new(group_of("c", PeerId{10}, 3, true)));
  ring.publish();
  EXPECT_TRUE(is_new(group_of("c", PeerId{10}, 3, true))) << "another map";
}

TEST_F(GroupingTest, PartitionsWithOtherMembersHaveOtherGroups) {
  ring.map.placements[0].table[1].slots[0] = {1, 4, SlotStage::read_new};
  ring.map.placements[0].table[1].fallbacks.clear();
  ring.view.map = std::make_shared<const ClusterMap>(ring.map);
  std::map<uint64_t, PartitionId> partitions;
  for (int i = 0; i < 20; ++i) {
    const std::string key = "k" + std::to_string(i);
    const PartitionId partition = ring.plan(routing, at.now, key).list.partition.partition;
    EXPECT_EQ(partitions.emplace(group_of(key), partition).first->second, partition);
  }
  EXPECT_GT(partitions.size(), 1u);
}

TEST_F(GroupingTest, NumbersBeginAnewBeforeTheyOverflowAnId) {
  next_operation = (uint64_t{1} << (64 - kRequestIdBits)) - 1;
  EXPECT_TRUE(desk.has(group_of("k") * kGroupRequestsMax));
}

TEST_F(GroupingTest, AFullGroupIsFollowedByAnother) {
  const uint64_t first = group_of("k");
  for (size_t i = 1; i < kGroupRequestsMax; ++i) EXPECT_EQ(group_of("k"), first);
  EXPECT_NE(group_of("k"), first);
  EXPECT_EQ(desk.requests(), kGroupRequestsMax + 1);
  EXPECT_GT(next_operation, desk.all().back());
  EXPECT_TRUE(desk.take_late(at.now).empty());
  EXPECT_EQ(desk.take_late(at.now + 1s), desk.all());
}

}  // namespace
}  // namespace kv
