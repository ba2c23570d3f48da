#include "tests/sim/interrupted_change.h"

#include <algorithm>
#include <array>

#include "libkv/ring/ring_moves.h"
#include "libkv/ring/slot_members.h"

namespace kv {

namespace {

constexpr std::array kChangeNames = {"join",       "removal",  "replacement", "rebuild",
                                     "raise",      "lowering", "relocation",  "rebuild elsewhere",
                                     "retirement", "quorums",  "growth"};

template <typename T, size_t kSize>
const T& any_of(const std::array<T, kSize>& choices, Random& random) {
  return choices[random.below(kSize)];
}

}  // namespace

ReplicaChange change_of_seed(uint64_t seed) {
  return static_cast<ReplicaChange>(seed % kChangeNames.size());
}

void prepare_cluster_for(ReplicaChange change, SimClusterOptions* options) {
  using enum ReplicaChange;
  if (change == growth) options->members = 1;
  if (change == raise || change == lowering) options->members = std::max(options->members, 5U);
  if (change != relocation && change != rebuild_elsewhere && change != retirement) return;
  options->centres = 2;
  options->members = 6;
}

std::string InterruptedChange::run(ReplicaChange change) {
  cluster_.run_for(2s);
  begin(change);
  await_steps(random_.below(5), 5s);
  std::string shape = kChangeNames.at(static_cast<size_t>(change));
  shape += " with " + strike(change);
  await_steps(random_.below(3), 1ms * static_cast<int>(random_.below(6000)));
  shape += " and " + strike(change);
  follower_.check_health();
  return shape;
}

void InterruptedChange::begin(ReplicaChange change) {
  const auto number_of = [](const SimMember& member) { return std::to_string(member.number()); };
  switch (change) {
    case ReplicaChange::join:
      return add_spare("add");
    case ReplicaChange::growth:
      cluster_.let_copies_change();
      add_spare("add");
      await_steps(random_.below(8), 5s);
      return add_spare("add");
    case ReplicaChange::replacement:
      return add_spare("replace " + number_of(pick_victim()));
    case ReplicaChange::removal: {
      const std::string number = number_of(pick_victim());
      cancel_ = [this, number] { admin_.run_member("undo " + number); };
      admin_.run_member("remove " + number);
      return;
    }
    case ReplicaChange::rebuild:
      mishaps_.strike(FaultClass::death, pick_victim());
      return follower_.check_health();
    case ReplicaChange::raise:
      return begin_alter("--n 3", any_of(std::array{"--n 4", "--n 5"}, random_));
    case ReplicaChange::lowering: {
      const auto [before, after] =
          any_of(std::array{std::pair("--n 3", "--n 2"), std::pair("--n 4", "--n 3"),
                            std::pair("--n 5", "--n 3")},
                 random_);
      return begin_alter(before, after);
    }
    case ReplicaChange::relocation:
      return begin_alter(
          "--placement dc0=3",
          any_of(std::array{"--placement dc0=2,dc1=1", "--placement dc1=3"}, random_));
    case ReplicaChange::rebuild_elsewhere:
      alter_and_wait("--placement dc0=3");
      mishaps_.strike(FaultClass::death, *cluster_.members()[2 * random_.below(3)]);
      admin_.run_alter("default --placement dc0=2,dc1=1");
      return;
    case ReplicaChange::retirement:
      return begin_alter(
          any_of(std::array{"--placement dc0=3,dc1=2", "--placement dc0=2,dc1=1"}, random_),
          "--placement dc0=3");
    case ReplicaChange::quorums:
      return begin_quorums();
  }
}

/// `command` is `add`, or `replace` with a member.
void InterruptedChange::add_spare(const std::string& command) {
  const SimMember& spare = *admin_.start_spare();
  const std::string number = std::to_string(spare.number());
  admin_.run_member((command == "add" ? "add " + number : command) + "=" +
                    spare.info().endpoint(DaemonKind::gossip));
  cancel_ = [this, command, number] {
    if (command != "add") admin_.run_member("undo " + words_of(command).back());
    admin_.run_member("remove " + number);
  };
}

void InterruptedChange::alter_and_wait(const std::string& options) {
  cluster_.let_copies_change();
  admin_.run_alter("default " + options);
  for (int i = 0; i < 600 && !is_at_rest(*cluster_.newest_map_sent()); ++i) cluster_.run_for(100ms);
}

void InterruptedChange::begin_alter(const std::string& before, const std::string& after) {
  alter_and_wait(before);
  cancel_ = [this, before] { admin_.run_alter("default " + before); };
  admin_.run_alter("default " + after);
}

/// One member has missed writes when the quorums change. Gets must stay fresh.
void InterruptedChange::begin_quorums() {
  cluster_.let_quorums_change();
  const auto [name, options] =
      any_of(std::array{std::pair("strict", " --r 1 --w 3"), std::pair("strict", " --r 3 --w 1"),
                        std::pair("default", " --r 1 --w 3 --strict")},
             random_);
  SimMember& lagging = pick_victim();
  lagging.kill(DaemonKind::node);
  cluster_.run_for(3s);
  admin_.run_alter(std::string(name) + options);
  static_cast<void>(lagging.start(DaemonKind::node));
  cancel_ = [this, name] { admin_.run_alter(std::string(name) + " --r 2 --w 2"); };
}

/// Runs until kv-repair has proposed so many steps, and stops as soon as the last one is known.
void InterruptedChange::await_steps(uint64_t steps, Duration limit) {
  SimScheduler& scheduler = cluster_.scheduler();
  const Instant deadline = scheduler.now() + limit;
  for (Epoch seen = cluster_.newest_map_sent()->epoch; steps > 0 && scheduler.now() < deadline;) {
    scheduler.run_one();
    const ClusterMap& map = *cluster_.newest_map_sent();
    if (std::exchange(seen, map.epoch) != map.epoch && map.reason.starts_with("moves:")) --steps;
  }
}

/// Returns a running member that holds a row of `default`, if possible one that is changing.
SimMember& InterruptedChange::pick_victim() {
  const MapPointer map = cluster_.newest_map_sent();
  std::vector<MemberNumber> any, involved;
  for (const PartitionRow& row : map->placement(map->keyspace("default")->placement)->table)
    for (const MemberNumber member : holders_of(row.slots)) {
      if (cluster_.members()[member - 1U]->is_off()) continue;
      any.push_back(member);
      if (!std::ranges::all_of(row.slots, &Slot::is_stable)) involved.push_back(member);
    }
  const std::vector<MemberNumber>& members = involved.empty() ? any : involved;
  return *cluster_.members()[members[random_.below(members.size())] - 1U];
}

std::string InterruptedChange::strike(ReplicaChange change) {
  using enum FaultClass;
  if (random_.chance(0.15)) {
    cancel_();
    return "cancel";
  }
  // A wipe heals by itself unless it meets a short stage, so it needs more tries.
  FaultClass fault =
      any_of(std::array{death, wipe, wipe, rot, disk_stays_full, disk_stays_full}, random_);
  SimMember& victim = pick_victim();
  // The first member of a growing cluster is its only voter, and may have the only replicas.
  if (change == ReplicaChange::growth && victim.number() == 1) fault = disk_stays_full;
  mishaps_.strike(fault, victim);
  if (fault == death) follower_.check_health();
  return to_string(fault);
}

}  // namespace kv
