#include "tests/sim/mistakes.h"

#include <algorithm>

#include "libkv/ring/map_change.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/sim_client.h"

namespace kv {

namespace {

constexpr size_t kArchivedMax = 6;

}  // namespace

void copy_directory(const DiskImage& from, const std::string& directory, DiskImage* to) {
  using Kind = DiskOperation::Kind;
  std::set<std::string> directories;
  for (const std::string& path : from.paths()) {
    if (!path.starts_with(directory + "/")) continue;
    for (size_t end = path.find('/'); end != std::string::npos; end = path.find('/', end + 1)) {
      const std::string parent = path.substr(0, end);
      if (!to->is_directory(parent)) to->apply({Kind::make_directory, parent, {}, 0, 0, {}});
      directories.insert(parent);
    }
    const SimBytes& bytes = from.bytes(*from.find(path));
    std::string content(bytes.size(), '\0');
    bytes.read(0, content);
    const InodeNumber inode = to->next_inode();
    to->apply({Kind::create, path, {}, inode, 0, {}});
    to->apply({Kind::write, path, {}, inode, 0, SharedBytes(std::move(content))});
    to->apply({Kind::sync, path, {}, inode, 0, {}});
  }
  for (const std::string& parent : directories)
    to->apply({Kind::sync_directory, parent, {}, 0, 0, {}});
}

void Mistakes::later(Duration delay, std::function<void()> task) {
  cluster_.scheduler().after(delay, [alive = nemesis_.alive_, task = std::move(task)] {
    if (*alive) task();
  });
}

// Old directories.

Mistakes::Directory Mistakes::directory_of(SimMember& member) {
  return {member.disk().snapshot(), member.start_of(DaemonKind::node)->lineage().present().name,
          member.start_of(DaemonKind::gossip)->lineage().present().name};
}

bool Mistakes::may_replace(SimMember& member, const Directory& old, bool node, bool gossip) const {
  const auto is_noticed = [&member](DaemonKind daemon, uint64_t start) {
    const StartCheck& check = *member.start_of(daemon);
    return check.is_held_by_all() && check.lineage().present().name != start;
  };
  if (nemesis_.destroyed_ != nullptr || !nemesis_.spares_the_voters(member)) return false;
  return (!node || is_noticed(DaemonKind::node, old.node_start)) &&
         (!gossip || is_noticed(DaemonKind::gossip, old.gossip_start));
}

void Mistakes::bring_back_a_directory() {
  SimMember& member = nemesis_.any_member();
  if (nemesis_.down_[member.number()] || !member.runs_all()) return;
  Random& random = nemesis_.random_;
  std::vector<Directory>& archive = archive_[member.number()];
  if (archive.empty()) archive.emplace_back();  // The mount point without its volume.
  const Directory old =
      archive[random.chance(0.5) ? archive.size() - 1 : random.below(archive.size())];
  const Directory present = directory_of(member);
  if (archive.size() == kArchivedMax) archive.erase(archive.begin() + 1);
  archive.push_back(present);

  const uint64_t parts = 1 + random.below(3);
  const bool node = (parts & 1) != 0, gossip = (parts & 2) != 0;
  if (!may_replace(member, old, node, gossip)) {
    // After a restart, the backup that was just made is one of an earlier start.
    nemesis_.down_[member.number()] = true;
    member.kill_all();
    return nemesis_.start_later(member, nemesis_.between(50ms, 500ms));
  }
  nemesis_.count(FaultClass::old_directory);
  const uint64_t node_start = member.start_of(DaemonKind::node)->lineage().present().number;
  const uint64_t gossip_start = member.start_of(DaemonKind::gossip)->lineage().present().number;
  if (gossip) nemesis_.note_store_lost(member);
  if (node) nemesis_.note_destroyed(member);
  DiskImage image;
  copy_directory((node ? old : present).image, "member/node", &image);
  copy_directory((gossip ? old : present).image, "member/gossip", &image);
  member.roll_back(image);
  nemesis_.down_[member.number()] = true;
  if (node) watch_old_start(member, DaemonKind::node, node_start);
  if (gossip) watch_old_start(member, DaemonKind::gossip, gossip_start);
  start_in_some_order(member);
}

void Mistakes::start_in_some_order(SimMember& member) {
  const uint64_t order = nemesis_.random_.below(4);
  const Duration alone = nemesis_.between(1s, 8s);
  if (order == 0) nemesis_.isolate(member, alone);
  for (auto& other : cluster_.members()) {
    if (order != 1 || nemesis_.down_[other->number()]) continue;
    nemesis_.down_[other->number()] = true;
    other->kill_all();
    nemesis_.start_later(*other, alone + nemesis_.between(0ms, 1s));
  }
  nemesis_.start_later(member, nemesis_.between(10ms, order < 2 ? 100ms : 3s));
}

/// The old directory may count only once it has begun anew above the start that it lacks.
void Mistakes::watch_old_start(SimMember& member, DaemonKind daemon, uint64_t base) {
  const StartCheck* check = member.start_of(daemon);
  if (check == nullptr || !check->is_judged())
    return later(5ms, [this, &member, daemon, base] { watch_old_start(member, daemon, base); });
  if (check->lineage().base < base)
    cluster_.history().stale(member_name(member.number()) + ": unnoticed: its " +
                             to_string(daemon) + " counts with an old directory");
}

// Wrong processes.

void Mistakes::mislead_an_endpoint() {
  const SimMember& meant = nemesis_.any_member();
  const SimMember& reached = nemesis_.any_member();
  if (is_misled_ || &meant == &reached) return;
  nemesis_.count(FaultClass::wrong_endpoint);
  is_misled_ = true;
  for (const DaemonKind kind : kAllDaemons)
    cluster_.network().mislead(meant.number(), meant.info().endpoint(kind),
                               reached.info().endpoint(kind));
  later(nemesis_.between(500ms, 6s), [this] {
    cluster_.network().lead_right();
    is_misled_ = false;
  });
}

void Mistakes::run_a_copy() {
  SimMember& original = nemesis_.any_member();
  if (copy_ != nullptr || !original.runs_all()) return;
  const MapPointer& map = original.daemon(DaemonKind::gossip)->gossip()->map();
  if (map == nullptr || map->member(original.number()) == nullptr) return;
  nemesis_.count(FaultClass::member_copy);
  SimMember& copy = cluster_.copy_of(original);
  copy_ = &copy;
  static_cast<void>(copy.start_all());
  const Duration time = nemesis_.between(1s, 6s);
  for (Duration at = 100ms; at < time; at += 400ms)
    later(at, [this, &copy] {
      const SimKeyspace& keyspace = cluster_.keyspaces().front();
      cluster_.delete_through(copy, keyspace.name, SimClient::key_name(keyspace, 1));
    });
  later(time, [this, &copy] {
    copy.wipe();
    copy_ = nullptr;
  });
}

// Commands.

void Mistakes::race_two_admins() {
  const MapPointer map = cluster_.newest_map();
  if (map == nullptr || nemesis_.destroyed_ != nullptr || !nemesis_.owes_nothing()) return;
  const Placement& placement = map->placements[nemesis_.random_.below(map->placements.size())];
  const PartitionRow& row = placement.table[nemesis_.random_.below(placement.table.size())];
  if (!is_at_rest(*map) || row.slots.size() > 3) return;
  const std::vector<SimMember*> members = {cluster_.members()[row.slots[0].owner - 1u].get(),
                                           cluster_.members()[row.slots[1].owner - 1u].get()};
  const auto left = std::ranges::count_if(map->voters, [&](MemberNumber voter) {
    SimMember* each = cluster_.members()[voter - 1u].get();
    return std::ranges::count(members, each) == 0 && nemesis_.may_vote(*each, *map);
  });
  if (2 * static_cast<size_t>(left) <= map->voters.size()) return;
  for (const SimMember* member : members)
    if (nemesis_.down_[member->number()] || !cluster_.can_lose(member->number())) return;
  nemesis_.count(FaultClass::admin_race);
  nemesis_.destroyed_ = members[0];
  const Instant until = cluster_.scheduler().now() + 2s;
  for (SimMember* member : members) {
    nemesis_.down_[member->number()] = true;
    member->kill_all();
    // Both see a plan in which nothing is lost, and take their time to agree.
    const Admin admin{member, {{}, puts_at_risk(*map, member->number())}};
    later(nemesis_.between(0ms, 1s), [this, admin, until] { declare_dead(admin, until); });
  }
  later(2s, [this, members] { end_race(members); });
}

/// The compare-and-set loop of `kv-member dead`.
void Mistakes::declare_dead(const Admin& admin, Instant until) {
  const MapPointer map = cluster_.newest_map();
  const MemberNumber number = admin.member->number();
  if (map == nullptr || cluster_.scheduler().now() >= until || !nemesis_.running_) return;
  if (map->member(number) == nullptr || map->is_dead(number)) return;
  if (!check_as_planned(*map, number, admin.plan)) return;
  if (Result<ClusterMap> next = with_state(*map, number, MemberState::dead);
      next && has_enough_hosts(*next))
    cluster_.propose(nemesis_.any_member(), std::move(*next));
  later(100ms, [this, admin, until] { declare_dead(admin, until); });
}

/// A proposal may be decided long after it was made, so the members stay off until one is dead.
void Mistakes::end_race(const std::vector<SimMember*>& members) {
  if (!nemesis_.running_) return;
  const MapPointer map = cluster_.newest_map();
  const auto is_dead = [&map](const SimMember* member) {
    return map != nullptr &&
           (map->member(member->number()) == nullptr || map->is_dead(member->number()));
  };
  if (std::ranges::none_of(members, is_dead)) {
    const Admin admin{members[0], {}};
    declare_dead(admin, cluster_.scheduler().now() + 1ms);
    return later(500ms, [this, members] { end_race(members); });
  }
  for (SimMember* member : members) {
    if (is_dead(member)) {
      member->wipe();
      nemesis_.declare_dead(*member);
    } else {
      nemesis_.start_later(*member, 10ms);
    }
  }
}

void Mistakes::raise_copies() {
  if (nemesis_.destroyed_ != nullptr) return;
  if (nemesis_.random_.chance(0.7)) nemesis_.kill_member(FaultClass::member_kill);
  const uint64_t more = 1 + nemesis_.random_.below(2);
  later(nemesis_.between(0ms, 1s), [this, more] {
    const MapPointer map = cluster_.newest_map();
    const Keyspace* rising = map != nullptr ? map->keyspace("rising") : nullptr;
    if (rising == nullptr || !nemesis_.running_) return;
    const uint64_t n = map->placement(rising->placement)->final_n() + more;
    // One member must be left over, as the nemesis may lose one for good.
    if (n > SimCluster::kRisenCopies || n >= map->active_members().size()) return;
    Result<ClusterMap> next = with_changed_keyspace(*map, "rising", {.n = n});
    if (!next) return;
    nemesis_.count(FaultClass::raise_copies);
    cluster_.propose(nemesis_.any_member(), std::move(*next));
  });
}

// Clocks.

void Mistakes::set_a_clock_wrong() {
  if (wrong_clock_ != nullptr || cluster_.scheduler().now() < clocks_right_until_) return;
  nemesis_.count(FaultClass::wrong_clock);
  Random& random = nemesis_.random_;
  wrong_clock_ = &nemesis_.any_member();
  clock_error_ = random.chance(0.5) ? nemesis_.between(100ms, 60s) : nemesis_.between(1h, 72h);
  // So small an error is not outvoted.
  if (random.chance(0.3)) clock_error_ = nemesis_.between(100ms, 200ms);
  if (random.chance(0.5)) clock_error_ = -clock_error_;
  wrong_clock_->shift_wall(clock_error_);
  cluster_.trace().info("clock_wrong",
                        {{"member", wrong_clock_->number()}, {"by", seconds_of(clock_error_)}});
  later(nemesis_.between(1s, 10s), [this] { put_clock_right(); });
}

void Mistakes::put_clock_right() {
  if (wrong_clock_ == nullptr) return;
  std::exchange(wrong_clock_, nullptr)->shift_wall(-clock_error_);
  // A member that is down stays in view for a while with its last reading.
  clocks_right_until_ = cluster_.scheduler().now() + 9s;
}

void Mistakes::heal() {
  put_clock_right();
  cluster_.network().lead_right();
}

}  // namespace kv
