#include "libkv/command/admin/move_wait.h"

#include <algorithm>
#include <set>

#include "libkv/command/admin/long_wait.h"
#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/admin/move_time.h"
#include "libkv/command/status/findings.h"
#include "libkv/command/status/remedies.h"
#include "libkv/ring/lower_copies.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/ring_moves.h"
#include "libkv/ring/ring_report.h"
#include "libkv/ring/shortage.h"

namespace kv {

namespace {

/// Counts the copies that are still to be filled. A member that answers says how many it has filled
/// of those that it began.
size_t unfilled(const ClusterMap& map, const std::optional<ClusterSurvey>& found) {
  const ClusterMap shown = without_unused_placements(map);
  const Result<MovePlan> plan = plan_moves(shown);
  size_t left = plan ? plan->slots_moved : 0;
  if (!found) return left;
  const std::map<MemberNumber, size_t> begun_by = copies_begun(shown);
  for (const MemberSurvey& member : found->members) {
    const auto begun = begun_by.find(member.member);
    const Report* filling = member.status ? find_at(*member.status, {"node", "filling"}) : nullptr;
    if (begun == begun_by.end() || filling == nullptr) continue;
    const size_t done = begun->second - std::min(begun->second, filling->as_unsigned().value_or(0));
    left -= std::min(left, done);
  }
  return left;
}

/// True if nothing can move any more, and only dead members' slots are left to move.
bool only_lacks_hosts(const ClusterMap& map) {
  std::set<MemberNumber> living;
  for (const MemberInfo& member : map.members) {
    if (member.state == MemberState::leaving) return false;
    if (member.state != MemberState::dead) living.insert(member.number);
  }
  const auto is_short = [&map](const Placement& placement) {
    return is_used(map, placement) && !shortage_text(map, placement).empty();
  };
  const auto awaits_replicas = [&map](const Keyspace& keyspace) {
    return keyspace.pending && map.placement(keyspace.placement)->target_n == 0;
  };
  return std::ranges::any_of(map.placements, is_short) && !map.moves_paused &&
         std::ranges::none_of(map.placements, &Placement::is_falling) &&
         std::ranges::none_of(map.keyspaces, awaits_replicas) && moves_left(map).slots == 0 &&
         !begin_moves(map, living).next;
}

/// Returns true if every change has ended, and the only moves left to begin go to full disks.
bool only_lacks_space(Session& session, const ClusterMap& map) {
  if (map.moves_paused || moves_left(map).slots > 0 ||
      std::ranges::any_of(map.placements, &Placement::target_n) ||
      std::ranges::any_of(map.keyspaces,
                          [](const Keyspace& each) { return each.pending.has_value(); }))
    return false;
  for (const Placement& placement : without_unused_placements(map).placements)
    for (const PartitionRow& row : placement.table)
      for (const Slot& slot : row.slots)
        if (!placement.counts.empty() && exceeds_count(map, row, slot, placement.counts))
          return false;
  const auto found =
      survey(session.client(), session.clock(), {.timeout = session.settings().timeout});
  const FullMembers full = found ? full_members(*found) : FullMembers();
  std::set<MemberNumber> members;
  for (const MemberInfo& member : map.members) members.insert(member.number);
  return !full.empty() && !begin_moves(map, members, full).next;
}

/// Returns what keeps the moves from going on, each after a semicolon.
std::string obstacles_text(const ClusterMap& map, const std::optional<ClusterSurvey>& found) {
  std::string text;
  if (found) {
    for (const MemberInfo& member : map.members)
      if (!map.is_dead(member.number) && !is_heard(*found, member.number, "kv-node"))
        text.append("; member ")
            .append(std::to_string(member.number))
            .append(" is down, and the moves from and to it wait: start it, or, if it is lost, ")
            .append(remedy_for_loss(*found, member.number));
    text += blockers_text(*found);
  }
  return map.moves_paused ? text + "; moves are paused: kv-member resume" : text;
}

std::string progress_text(Session& session, const ClusterMap& map, MoveProgress* progress) {
  auto surveyed =
      survey(session.client(), session.clock(), {.timeout = session.settings().timeout});
  const auto found = surveyed ? std::optional(std::move(*surveyed)) : std::nullopt;
  const size_t left = unfilled(map, found);
  const std::string obstacles = obstacles_text(map, found);
  std::string text;
  for (const Placement& placement : map.placements)
    if (placement.target_n != 0)
      text.append(text.empty() ? "" : "; ").append(change_of_n_text(map, placement));
  for (const Keyspace& keyspace : map.keyspaces)
    if (keyspace.pending)
      text.append(text.empty() ? "" : "; ").append(pending_quorums_text(keyspace));
  if (text.empty() || left > 0)
    text.append(text.empty() ? "" : "; ")
        .append(progress->tell(left, found ? copy_size(*found) : std::nullopt,
                               session.clock().now(), !obstacles.empty()));
  if (const size_t leaving = moves_left(map).leaving; left == 0 && leaving > 0)
    text += "; " + std::to_string(leaving) + " fallbacks still hold hints";
  return text + obstacles;
}

}  // namespace

ClusterMap wait_until_moved(Session& session, Epoch epoch, const Messages& messages,
                            bool skips_full_disks) {
  // Where the member that goes is the only one that is asked, its last map says that it is gone.
  const auto look = [&session] {
    Result<HeldMap> held = held_map(session);
    return held ? held : held_map(session, true);
  };
  Result<HeldMap> held = look();
  MoveProgress progress(held ? unfilled(held->map, std::nullopt) : 0, session.clock().now());
  for (LongWait wait(session.client());; wait.pause(), held = look()) {
    const bool is_new = held && held->map.epoch >= epoch;
    if (is_new && is_at_rest(held->map)) return std::move(held->map);
    if (is_new && only_lacks_hosts(held->map)) {
      for (const Placement& placement : without_unused_placements(held->map).placements)
        if (const std::string lack = shortage_text(held->map, placement); !lack.empty())
          messages.say("all that can move has moved, but " + lack + ": kv-member add");
      return std::move(held->map);
    }
    if (!wait.is_due()) continue;
    if (is_new && skips_full_disks && only_lacks_space(session, held->map)) {
      messages.say(
          "the change has ended, but members with a full disk lack their share of replicas");
      return std::move(held->map);
    }
    messages.say(held ? progress_text(session, held->map, &progress) : held.error().what);
  }
}

}  // namespace kv
