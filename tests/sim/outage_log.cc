#include "tests/sim/outage_log.h"

#include <algorithm>

#include "tests/sim/sim_cluster.h"

namespace kv {

namespace {

constexpr Duration kOutageLookInterval = 20ms;
/// The failure detectors notice within this time that a member is back.
constexpr Duration kOutageEcho = 3s;

uint64_t bit_of(MemberNumber member) {
  return uint64_t{1} << member;
}

}  // namespace

void OutageLog::begin() {
  look();
  note_hints(cluster_.scheduler().now());
  cluster_.scheduler().after(kOutageLookInterval, [this] { begin(); });
}

bool OutageLog::is_out(SimMember& member, Instant now) {
  Seen& seen = seen_[member.number()];
  bool is_out = member.is_stopping() || damaged_.contains(member.number());
  for (const size_t i : {0U, 1U}) {
    SimDaemon* daemon = member.daemon(i == 0 ? DaemonKind::node : DaemonKind::gossip);
    const uint64_t process = daemon != nullptr ? daemon->process().id() : 0;
    const uint64_t before = std::exchange(seen.processes.at(i), process);
    is_out |= process == 0 || (before != 0 && before != process);
    Instant& since = seen.stalled_since.at(i);
    const bool is_stalled = daemon != nullptr && daemon->process().is_stalled(now);
    since = !is_stalled ? Instant() : since == Instant() ? now : since;
    is_out |= is_stalled && now - since >= member.world().patience * 3 / 4;
  }
  return is_out || !member.start_of(DaemonKind::node)->is_judged() ||
         member.replica()->counters().refilling > 0;
}

OutageLog::MemberBits OutageLog::out_for(const SimMember& observer, MemberBits out, Instant now) {
  const SimNetwork& network = cluster_.network();
  SimDaemon* gossip = observer.daemon(DaemonKind::gossip);
  // Without its kv-gossip, a coordinator does not learn that a member is back.
  const bool has_old_view = gossip == nullptr || gossip->process().is_stalled(now);
  MemberBits bits = 0;
  auto& out_at = seen_[observer.number()].out_at;
  for (const auto& member : cluster_.members()) {
    const MemberNumber number = member->number();
    const bool was_out = out_at.contains(number) && now - out_at[number] < kOutageEcho;
    const bool is_out =
        (out & bit_of(number)) != 0 || network.is_impaired(observer.number(), number);
    if (is_out || (was_out && has_old_view)) out_at[number] = now;
    if (is_out || was_out) bits |= bit_of(number);
  }
  return bits;
}

void OutageLog::look() {
  const Instant now = cluster_.scheduler().now();
  if (std::exchange(looked_at_, now) == now) return;
  const MapPointer map = cluster_.newest_map_sent();
  MemberBits out = 0;
  for (const auto& member : cluster_.members())
    if (is_out(*member, now) || map->is_dead(member->number())) out |= bit_of(member->number());
  std::set<MemberBits> views;
  for (const auto& member : cluster_.members())
    if (const MemberBits bits = out_for(*member, out, now); bits != 0) views.insert(bits);
  if (!views.empty()) note_shortages(*map, views, now);
}

void OutageLog::note_shortages(const ClusterMap& map, const std::set<MemberBits>& views,
                               Instant now) {
  for (const Placement& placement : map.placements) {
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const std::vector<Slot>& slots = placement.table[id].slots;
      size_t least = slots.size();
      for (const MemberBits out : views) {
        const auto is_in = [out](const Slot& slot) {
          return (out & (bit_of(slot.owner) | bit_of(slot.successor))) == 0;
        };
        least = std::min(least, static_cast<size_t>(std::ranges::count_if(slots, is_in)));
      }
      if (least < slots.size()) short_at_[{placement.id, id}].at(least) = now;
    }
  }
}

void OutageLog::note_hints(Instant now) {
  const MapPointer map = cluster_.newest_map_sent();
  const auto has_none = [&map](const auto& member) {
    if (map->member(member->number()) == nullptr) return true;
    const Replica* replica = member->replica();
    return replica != nullptr && member->start_of(DaemonKind::node)->is_judged() &&
           replica->has_counted_hints() && replica->counters().hints == 0 &&
           replica->counters().refilling == 0;
  };
  if (std::ranges::all_of(cluster_.members(), has_none)) without_hints_.push_back(now);
}

bool OutageLog::was_short(const std::string& key, unsigned needed, Instant since) {
  look();
  const MapPointer map = cluster_.newest_map_sent();
  const Keyspace* keyspace = map->keyspace(key.substr(0, key.find('/')));
  if (keyspace == nullptr) return true;
  const auto found = short_at_.find(preference_list(*map, *keyspace, key).partition);
  if (found == short_at_.end()) return false;
  const std::span times(found->second.data(), std::min<size_t>(needed, limits::copies_max));
  return std::ranges::max(times) + kOutageLookInterval >= since;
}

Instant OutageLog::hints_delivered_after(Instant time) const {
  const auto found = std::ranges::upper_bound(without_hints_, time);
  return found != without_hints_.end() ? *found : Instant::max();
}

}  // namespace kv
