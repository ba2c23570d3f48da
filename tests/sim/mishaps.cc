#include "tests/sim/mishaps.h"

#include <algorithm>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/command/admin/keyspaces.h"

namespace kv {

namespace {

/// A lasting fault is drawn this many times as often as a passing one.
constexpr size_t kLastingWeight = 3;

std::string number_of(const SimMember& member) {
  return std::to_string(member.number());
}

std::string outcome_of(const Status& status) {
  return status ? "done" : status.error().what;
}

bool may_have_changed(const Error& error) {
  return error.kind != ErrorKind::invalid && error.kind != ErrorKind::unavailable;
}

}  // namespace

bool is_lasting(FaultClass fault) {
  using enum FaultClass;
  constexpr std::array kLasting = {wipe,          roll_back,    old_directory, rot,
                                   death,         dead_returns, admin_race,    wrong_clock,
                                   member_change, raise_copies};
  return fault >= keyspace_drop || contains(kLasting, fault);
}

std::string draw_mishaps(uint64_t seed) {
  std::vector<FaultClass> pool;
  for (size_t i = 0; i < kFaultClasses; ++i) {
    const auto fault = static_cast<FaultClass>(i);
    if (fault == FaultClass::bad_link) continue;  // impairment_trial.h checks the advice for it.
    pool.insert(pool.end(), is_lasting(fault) ? kLastingWeight : 1, fault);
  }
  Random random(seed);
  std::string names;
  for (uint64_t left = 2 + random.below(2); left > 0; --left) {
    const FaultClass fault = pool[random.below(pool.size())];
    std::erase(pool, fault);
    names.append(names.empty() ? "" : ",").append(to_string(fault));
  }
  return names;
}

Mishaps::Mishaps(Nemesis& nemesis, SimAdmin& admin, SimCluster& cluster)
    : nemesis_(nemesis), admin_(admin), cluster_(cluster), random_(nemesis.random_) {
  for (const auto& member : cluster_.members())
    if (cluster_.map().member(member->number()) == nullptr) member->switch_off();
}

void Mishaps::run(Duration time) {
  const Instant begin = cluster_.scheduler().now();
  std::vector<std::pair<Instant, FaultClass>> plan;
  // A move or a refill of so few keys is short. Only mishaps close together meet within it.
  const Instant centre = begin + nemesis_.between(time / 4, time * 3 / 4);
  const Duration spread = random_.chance(0.5) ? time / 4 : time / 50;
  for (size_t i = 0; i < kFaultClasses; ++i) {
    const auto fault = static_cast<FaultClass>(i);
    if (!nemesis_.has(fault) || !is_lasting(fault)) continue;
    const bool repeats = fault == FaultClass::member_change || fault == FaultClass::wipe ||
                         fault == FaultClass::disk_stays_full;
    for (int times = repeats && random_.chance(0.4) ? 2 : 1; times > 0; --times)
      plan.emplace_back(centre + nemesis_.between(-spread, spread), fault);
  }
  std::ranges::sort(plan);
  for (const auto& [at, fault] : plan) {
    cluster_.scheduler().run_until(at);
    if (SimMember* member = pick_member()) strike(fault, *member);
  }
  cluster_.scheduler().run_until(std::max(begin + time, cluster_.scheduler().now() + 1s));
}

/// Returns a member of the cluster whose machine is on, or null.
SimMember* Mishaps::pick_member() {
  const MapPointer map = cluster_.newest_map();
  std::vector<SimMember*> members;
  for (const auto& member : cluster_.members()) {
    const MemberNumber number = member->number();
    const bool belongs =
        map == nullptr || (map->member(number) != nullptr && !map->is_dead(number));
    if (belongs && !member->is_off()) members.push_back(member.get());
  }
  return members.empty() ? nullptr : members[random_.below(members.size())];
}

/// Without any of its first disks, there is no cluster left to repair.
bool Mishaps::leaves_a_disk(FaultClass fault) const {
  constexpr std::array kLosing = {FaultClass::wipe, FaultClass::machine_loss, FaultClass::death,
                                  FaultClass::dead_returns};
  const size_t more = fault == FaultClass::admin_race ? 2 : contains(kLosing, fault) ? 1 : 0;
  return more == 0 ||
         lost_disks_.size() + more < std::max(cluster_.map().members.size(), size_t{2});
}

void Mishaps::strike(FaultClass fault, SimMember& member) {
  if (!leaves_a_disk(fault)) return;
  nemesis_.count(fault);
  cluster_.trace().info("mishap", {{"class", to_string(fault)}, {"member", member.number()}});
  switch (fault) {
    case FaultClass::wipe:
      return wipe(member);
    case FaultClass::roll_back:
    case FaultClass::old_directory:
      return set_back(member, fault);
    case FaultClass::rot:
      return rot(member);
    case FaultClass::machine_loss:
      return lose(member);
    case FaultClass::death:
    case FaultClass::dead_returns:
      return declare_dead(member, fault == FaultClass::dead_returns);
    case FaultClass::admin_race:
      return race_two_admins(member);
    case FaultClass::blackout:
      return black_out();
    case FaultClass::daemon_failure:
      return member.kill(nemesis_.any_daemon());
    case FaultClass::disk_stays_full:
      return fill_disk(member);
    case FaultClass::broken_link:
      return break_links(member);
    case FaultClass::wrong_clock:
      return set_clock_wrong(member);
    case FaultClass::member_change:
      return change_members(member);
    case FaultClass::raise_copies:
      return raise_copies();
    case FaultClass::keyspace_drop:
    case FaultClass::keyspace_empty:
      return remove_keys(fault == FaultClass::keyspace_drop);
    default:
      return;
  }
}

// Disks and machines.

void Mishaps::note_lost_disk(const SimMember& member) {
  lost_disks_.insert(member.number());
  cluster_.history().set_copies_lost(static_cast<unsigned>(lost_disks_.size()));
}

void Mishaps::restart(SimMember& member, Duration down_max) {
  member.kill_all();
  nemesis_.down_[member.number()] = true;
  nemesis_.start_later(member, nemesis_.between(10ms, down_max));
}

void Mishaps::wipe(SimMember& member) {
  note_lost_disk(member);
  member.wipe();
  restart(member, 3s);
}

/// The member is backed up and restarted, and the cluster goes on. Then the backup returns.
void Mishaps::set_back(SimMember& member, FaultClass fault) {
  const uint64_t parts = fault == FaultClass::roll_back ? 3 : 1 + random_.below(3);
  const bool gossip = (parts & 2) != 0 && !has_set_gossip_back_;
  const bool node = (parts & 1) != 0 || !gossip;
  member.kill_all();
  const DiskImage old = member.disk().snapshot();
  static_cast<void>(member.start_all());
  // The map may change between the backup and the restore.
  if (SimMember* other = pick_member(); other != nullptr && random_.chance(0.5))
    change_members(*other);
  cluster_.run_for(nemesis_.between(500ms, 3s));
  const auto is_held = [&member](DaemonKind daemon) {
    return member.runs(daemon) && member.start_of(daemon)->is_held_by_all();
  };
  if (!is_held(DaemonKind::node) || !is_held(DaemonKind::gossip)) return;
  has_set_gossip_back_ = has_set_gossip_back_ || gossip;
  if (node) note_lost_disk(member);
  member.kill_all();
  const DiskImage present = member.disk().snapshot();
  DiskImage image;
  copy_directory(node ? old : present, "member/node", &image);
  copy_directory(gossip ? old : present, "member/gossip", &image);
  member.roll_back(image);
  restart(member, 3s);
}

void Mishaps::rot(SimMember& member) {
  note_lost_disk(member);
  for (uint64_t blocks = 1 + random_.below(3); blocks > 0; --blocks) nemesis_.rot_a_block(member);
}

void Mishaps::lose(SimMember& member) {
  note_lost_disk(member);
  member.lose_for_good();
}

void Mishaps::declare_dead(SimMember& member, bool returns) {
  lose(member);
  const CommandResult result = admin_.run_member("dead " + number_of(member));
  if (!returns || result.code != ExitCode::done) return;
  member.switch_on();
  restart(member, 1s);
}

void Mishaps::race_two_admins(SimMember& first) {
  lose(first);
  SimMember* second = pick_member();
  if (second == nullptr) return;
  lose(*second);
  admin_.before_next_proposal([this, second] { admin_.run_member("dead " + number_of(*second)); });
  admin_.run_member("dead " + number_of(first));
  admin_.before_next_proposal(nullptr);
}

void Mishaps::black_out() {
  for (const auto& member : cluster_.members()) {
    if (member->is_off()) continue;
    nemesis_.lose_power(*member);
    restart(*member, 3s);
  }
  for (uint64_t off = 1 + random_.below(2); off > 0; --off)
    if (SimMember* member = pick_member()) member->switch_off();
}

void Mishaps::fill_disk(SimMember& member) {
  const uint64_t left = random_.below(random_.chance(0.5) ? 1u << 10 : 128u << 10);
  member.disk().set_capacity(member.disk().image().used_bytes() + left);
  if (random_.chance(0.5)) return;
  cluster_.run_for(nemesis_.between(0ms, 1s));
  restart(member, 1s);
}

void Mishaps::break_links(const SimMember& member) {
  std::vector<SimHost> here = {member.number()}, there;
  const uint64_t shape = random_.below(3);
  const SimMember* second = pick_member();
  if (shape == 2) here.push_back(second->number());
  for (const auto& other : cluster_.members())
    if (!contains(here, other->number()) && (shape != 0 || other.get() == second))
      there.push_back(other->number());
  if (shape != 0 && random_.chance(0.3)) there.push_back(kOperatorHost);
  const bool is_one_way = random_.chance(0.2);
  for (const SimHost a : here)
    for (const SimHost b : there) {
      cluster_.network().break_link(a, b);
      if (!is_one_way) cluster_.network().break_link(b, a);
    }
  cluster_.trace().info("links_broken", {{"here", here.size()},
                                         {"second", second->number()},
                                         {"there", there.size()},
                                         {"one_way", is_one_way ? "yes" : "no"}});
}

void Mishaps::set_clock_wrong(SimMember& member) {
  const Duration error =
      random_.chance(0.5) ? nemesis_.between(2s, 60s) : nemesis_.between(1h, 72h);
  member.shift_wall(random_.chance(0.5) ? error : -error);
  // With clocks that jump, too, more than one is wrong.
  if (nemesis_.has(FaultClass::clock_jump)) cluster_.history().excuse_expiry();
}

// Commands.

void Mishaps::change_members(const SimMember& member) {
  const std::string number = number_of(member);
  const uint64_t choice = random_.below(7);
  std::string arguments;
  if (choice < 3) {
    const SimMember* spare = admin_.start_spare();
    if (spare == nullptr) return;
    arguments = (choice == 0 ? "replace " + number : "add " + number_of(*spare)) + "=" +
                spare->info().endpoint(DaemonKind::gossip);
  } else {
    const std::array<std::string, 4> others = {"remove " + number, "standby " + number,
                                               "weight " + number + "=3",
                                               "label " + number + " rack=r1"};
    arguments = others[choice - 3];
  }
  if (random_.chance(0.15)) admin_.run_member("pause");
  admin_.run_member(arguments);
  if (choice == 3 && random_.chance(0.3)) admin_.run_member("undo " + number);
}

void Mishaps::raise_copies() {
  Session session = admin_.session();
  std::string text;
  const KeyspaceChange change{.n = 3 + random_.below(SimCluster::kRisenCopies - 2)};
  const auto changed = change_keyspace(session, "rising", change, Messages("kv-keyspace", &text));
  cluster_.trace().info("raised", {{"n", *change.n}, {"how", changed ? "" : changed.error().what}});
}

/// Runs `kv-keyspace empty`, or `drop` and perhaps `create`.
void Mishaps::remove_keys(bool drops) {
  const SimKeyspace keyspace = cluster_.keyspaces()[random_.below(4)];
  const MapPointer map = cluster_.newest_map();
  if (map == nullptr || map->keyspace(keyspace.name) == nullptr) return;
  const KeyspaceId id = map->keyspace(keyspace.name)->id;
  Session session = admin_.session();
  std::string text;
  const Messages messages("kv-keyspace", &text);
  const SimCluster::Mark before = cluster_.mark();
  Status removed;
  bool is_known_to_all = false;
  // A coordinator's requests wait for one new map, and it then learns of both changes at once.
  if (nemesis_.has(FaultClass::map_change)) {
    pick_member()->stall(DaemonKind::gossip, 500ms);
    cluster_.rotate_slots(*pick_member(), random_.next());
    cluster_.run_for(100ms);
  }
  if (drops) {
    removed = drop_keyspace(session, keyspace.name, id, messages);
  } else if (const auto late = empty_keyspace(session, keyspace.name, id, messages)) {
    is_known_to_all = late->empty();
  } else {
    removed = fail(late.error());
  }
  cluster_.trace().info("keys_removed", {{"of", keyspace.name}, {"how", outcome_of(removed)}});
  if (removed || may_have_changed(removed.error())) cluster_.excuse(keyspace.name, before);
  if (is_known_to_all) cluster_.use_new_keys(keyspace.name);
  if (!drops || !removed || random_.chance(0.5)) return;
  WantedKeyspace again{.name = keyspace.name, .n = keyspace.n};
  if (keyspace.linearizable) {
    again.kind = KeyspaceKind::cp;
  } else {
    again.r = keyspace.r;
    again.w = keyspace.w;
    again.strict = keyspace.strict;
  }
  static_cast<void>(create_keyspace(session.client(), session.clock(), again,
                                    session.settings().timeout, messages));
}

}  // namespace kv
