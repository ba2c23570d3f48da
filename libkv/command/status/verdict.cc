#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/cluster_traffic.h"
#include "libkv/command/status/gossip_obstacles.h"
#include "libkv/command/status/impairments.h"
#include "libkv/command/status/known_losses.h"
#include "libkv/model/keyspace.h"

namespace kv {

namespace {

using Members = std::set<uint64_t>;

/// A partition's row as it stands: how much of it is up. A slot that moves is up if both of its
/// members are.
struct Copies {
  struct Part {
    size_t all = 0, up = 0;
  };
  size_t slots = 0;      ///< Up.
  size_t stand_ins = 0;  ///< Fallbacks that are up.
  std::map<std::string, Part> by_dc;
};

template <typename IsUp>
Copies copies_of(const Report& row, const std::map<uint64_t, std::string>& dc_of, IsUp&& is_up) {
  const auto serves = [&](const Report* member) {
    return member == nullptr || is_up(member->as_unsigned().value_or(0));
  };
  Copies copies;
  for (const Report& slot : elements_at(row, {"slots"})) {
    const bool is_whole = serves(slot.find("owner")) && serves(slot.find("successor"));
    const auto dc = dc_of.find(number_at(slot, {"owner"}));
    Copies::Part& part = copies.by_dc[dc != dc_of.end() ? dc->second : ""];
    ++part.all;
    part.up += is_whole ? 1 : 0;
    copies.slots += is_whole ? 1 : 0;
  }
  for (const Report& fallback : elements_at(row, {"fallbacks"}))
    copies.stand_ins += serves(&fallback) ? 1 : 0;
  return copies;
}

/// Nobody stands in for a linearizable key's slots.
bool is_strict(const Report& keyspace) {
  return flag_at(keyspace, {"strict"}) || text_at(keyspace, {"kind"}) == "cp";
}

bool has_default_ttl(const Report& keyspace) {
  const Report* seconds = keyspace.find("ttl_seconds");
  return seconds != nullptr && seconds->as_real().value_or(0) > 0;
}

/// Returns the keyspace's `n`, `r` or `w` at this moment: while N rises, that of the present step.
uint64_t present(const Report& keyspace, const std::string& which) {
  return number_at(keyspace, {"now", which}, number_at(keyspace, {which}));
}

/// Returns true if the keyspace's own R or W (`which`) can be had.
bool suffices(const Copies& copies, const Report& keyspace, const std::string& which) {
  const std::string quorum = text_at(keyspace, {which + "_quorum"});
  if (quorum.empty()) {
    const size_t stand_ins = is_strict(keyspace) ? 0 : copies.stand_ins;
    return copies.slots + stand_ins >= present(keyspace, which);
  }
  // Clients of a data centre that is dark altogether ask another one.
  const bool each = quorum == to_string(Quorum::each);
  return copies.slots > 0 &&
         std::all_of(copies.by_dc.begin(), copies.by_dc.end(), [each](const auto& entry) {
           const auto& [dc, part] = entry;
           return part.up > part.all / 2 || (part.up == 0 && !each);
         });
}

/// A fallback replaces only a replica that answers no reads, and only if fewer than W do.
bool takes_sloppy_puts(Copies writable, const Copies& readable, size_t slots,
                       const Report& keyspace) {
  const size_t replaceable = readable.slots < present(keyspace, "w") ? slots - readable.slots : 0;
  writable.stand_ins = std::min(writable.stand_ins, replaceable);
  return suffices(writable, keyspace, "w");
}

/// Those that serve: one that was wiped has no cluster map at first, and one that nobody finds
/// where the map says has died, or moved.
Members up_of(const Report& members) {
  Members up;
  for (const Report& row : members.elements())
    if (flag_at(row, {"daemons", "kv-node"}) && !flag_at(row, {"elsewhere"}) &&
        !(flag_at(row, {"too_old"}) && number_at(row, {"seen", "down"}) > 0) &&
        text_at(row, {"state"}) != "dead" && number_at(row, {"epoch"}, 1) != 0)
      up.insert(number_at(row, {"member"}));
  return up;
}

/// Returns the members that a member's coordinator reaches: it hears them, and they answer it. One
/// that is cut off from all others only suspects them, as nobody confirms it.
Members reached_from(const MemberSurvey& member, Members up) {
  for (const SeenMember& row : member.view().members)
    if (!row.is_alive()) up.erase(row.member);
  for (const MemberNumber silent : member.coordinator().silent) up.erase(silent);
  return up;
}

/// Those whose disks have room for values.
Members takers_of(const ClusterSurvey& survey, const Report& members) {
  Members takers = up_of(members);
  for (const MemberSurvey& member : survey.members)
    if (member.node().disk_is_full || !member.node().refusing.empty()) takers.erase(member.member);
  return takers;
}

/// In which partitions reads or writes cannot succeed at a keyspace's own R and W; a partition
/// stands there once for each table.
struct Failing {
  uint64_t partitions = 0;
  std::vector<uint64_t> reads, writes;
  std::set<std::string> keyspaces;  ///< In which they fail.
  /// The only majority of a cp partition includes a full disk, which cannot catch up on a key.
  bool some_cp_reads = false;
  size_t count() const { return reads.size() + writes.size(); }
};

/// True if the placement's keyspaces were dropped, and others are left.
bool is_unused(const Report& ring, uint64_t placement) {
  const auto& keyspaces = elements_at(ring, {"keyspaces"});
  return !keyspaces.empty() && std::ranges::none_of(keyspaces, [placement](const Report& keyspace) {
    return number_at(keyspace, {"placement"}, placement) == placement;
  });
}

/// `lacks_time`: the coordinator's time is disputed.
Failing failing_with(const ClusterSurvey& survey, const Members& up, const Members& takers,
                     bool lacks_time) {
  Failing failing;
  const Report& ring = survey.ring;
  const std::set<Copy> refilling = refilling_copies(survey, false);
  const std::set<Copy> unjudged = unjudged_copies(survey);
  std::set<Copy> uncounted = refilling, silent = refilling_copies(survey, true);
  uncounted.insert(unjudged.begin(), unjudged.end());
  silent.insert(unjudged.begin(), unjudged.end());
  std::map<uint64_t, std::string> dc_of;
  for (const Report& member : elements_at(ring, {"members"}))
    dc_of[number_at(member, {"member"})] = text_at(member, {"dc"});
  for (const Report& placement : elements_at(ring, {"placements"})) {
    const uint64_t id = number_at(placement, {"placement"});
    if (is_unused(ring, id)) continue;
    for (const Report& row : elements_at(placement, {"rows"})) {
      const uint64_t partition = number_at(row, {"partition"});
      // Counts what these members have, but for those copies.
      const auto copies = [&](const Members& members, const std::set<Copy>& but) {
        return copies_of(row, dc_of, [&](uint64_t member) {
          return members.count(member) != 0 && but.count({member, id, partition}) == 0;
        });
      };
      const Copies readable = copies(up, {}), whole = copies(up, refilling);
      const Copies writable = copies(takers, {});
      // If all copies refill, a sloppy read takes what they have.
      const size_t slots = elements_at(row, {"slots"}).size();
      const bool all_are_up = readable.slots == slots;
      bool reads = true, writes = true;
      for (const Report& keyspace : elements_at(ring, {"keyspaces"})) {
        if (number_at(keyspace, {"placement"}, id) != id) continue;
        const bool is_cp = text_at(keyspace, {"kind"}) == "cp";
        // Those who stand in, or refill, have only a part. They count for a sloppy quorum, but
        // somebody is to have the whole.
        // A quorum by data centre counts no replica that refills.
        const bool takes_parts = !is_strict(keyspace) && text_at(keyspace, {"r_quorum"}).empty();
        const Copies counted = is_strict(keyspace) ? copies(up, uncounted)
                               : takes_parts       ? readable
                                                   : whole;
        bool is_read = is_cp ? suffices(copies(up, silent), keyspace, "r")
                             : (whole.slots > 0 || (takes_parts && all_are_up)) &&
                                   suffices(counted, keyspace, "r");
        // A strict put is minted at a whole copy, and only judged ones acknowledge it.
        bool is_written = is_cp ? suffices(copies(takers, silent), keyspace, "w")
                          : is_strict(keyspace)
                              ? copies(takers, uncounted).slots > 0 &&
                                    suffices(copies(takers, unjudged), keyspace, "w")
                              : takes_sloppy_puts(writable, readable, slots, keyspace);
        failing.some_cp_reads |=
            is_cp && is_read && !is_written && copies(up, silent).slots < slots;
        if (lacks_time) {
          is_read = is_read && !(is_cp && has_default_ttl(keyspace));
          is_written = is_written && !has_default_ttl(keyspace) && !flag_at(keyspace, {"lww"});
        }
        if (!is_read || !is_written) failing.keyspaces.insert(text_at(keyspace, {"name"}));
        reads = reads && is_read;
        writes = writes && is_written;
      }
      ++failing.partitions;
      if (!reads) failing.reads.push_back(partition);
      if (!writes) failing.writes.push_back(partition);
    }
  }
  return failing;
}

/// Returns what fails through the best of the coordinators to which `may_go` says that a request
/// may go.
template <typename MayGo>
Failing failing_through(const ClusterSurvey& survey, const Members& up, const Members& takers,
                        MayGo may_go) {
  // For each coordinator: the members that it reaches, and whether its time is disputed.
  std::set<std::pair<Members, bool>> sights;
  for (const MemberSurvey& member : survey.members)
    if (member.cluster && may_go(member))
      sights.emplace(reached_from(member, up), has_disputed_time(member));
  if (sights.empty()) sights.emplace(up, false);
  std::optional<Failing> best;
  for (const auto& [sight, lacks_time] : sights) {
    Members open;
    std::set_intersection(takers.begin(), takers.end(), sight.begin(), sight.end(),
                          std::inserter(open, open.end()));
    Failing through = failing_with(survey, sight, open, lacks_time);
    if (!best || through.count() < best->count()) best = std::move(through);
  }
  return std::move(*best);
}

}  // namespace

namespace {

/// Adds the partitions in which the member may have the only copy of a put, as another copy
/// refills. A put is at W slots, so at least N - W + 1 whole copies must remain. Nobody may know
/// what is owed: that note can have been on the disk that was lost.
void add_sole_holdings(const ClusterSurvey& survey, const Members& up, uint64_t member,
                       std::set<uint64_t>* lost) {
  std::set<Copy> lacking = refilling_copies(survey, false);
  lacking.merge(unjudged_copies(survey));
  for (const Report& placement : elements_at(survey.ring, {"placements"})) {
    const uint64_t id = number_at(placement, {"placement"});
    uint64_t needed = 0;
    for (const Report& keyspace : elements_at(survey.ring, {"keyspaces"}))
      if (number_at(keyspace, {"placement"}, id) == id)
        needed = std::max(needed, present(keyspace, "n") + 1 - present(keyspace, "w"));
    for (const Report& row : elements_at(placement, {"rows"})) {
      const uint64_t partition = number_at(row, {"partition"});
      bool holds = false, another_lacks = false;
      uint64_t whole = 0;
      for (const Report& slot : elements_at(row, {"slots"})) {
        const uint64_t owner = number_at(slot, {"owner"});
        const bool lacks = lacking.contains({owner, id, partition});
        holds = holds || (owner == member && !lacks);
        another_lacks = another_lacks || (owner != member && lacks);
        whole += up.contains(owner) && !lacks ? 1 : 0;
      }
      if (holds && another_lacks && whole < needed) lost->insert(partition);
    }
  }
}

}  // namespace

std::string verdict_text(const Report& status) {
  const std::string all = shown_at(status, {"verdict", "partitions"}) + " partitions";
  const uint64_t reads = number_at(status, {"verdict", "reads_fail"});
  const uint64_t writes = number_at(status, {"verdict", "writes_fail"});
  std::string text = "reads and writes succeed in all " + all;
  if (flag_at(status, {"verdict", "overloaded"}))
    text = "all " + all + " have their quorums, but the overload delays or refuses requests";
  if (reads + writes > 0) {
    text = "reads fail in " + std::to_string(reads) + " and writes in " + std::to_string(writes) +
           " of " + all;
    // Where others go on, it matters which.
    const auto& named = elements_at(status, {"verdict", "keyspaces"});
    for (const Report& name : named)
      text += (&name == &named.front() ? ", in keyspace " : ", ") +
              std::string(name.as_text().value_or(""));
  }
  if (flag_at(status, {"verdict", "some_cp_reads_fail"}))
    text += ", and so do reads of the cp keys that a full disk has missed";
  const std::string next = text_at(status, {"verdict", "next"});
  return next.empty() ? text : text + "; next: " + next;
}

Report verdict_of(const ClusterSurvey& survey, const Report& members) {
  // A command that asks through a member that is cut off gets what that one can do. Endpoints that
  // are written otherwise than in the map name none.
  const bool any_is_named = std::any_of(survey.members.begin(), survey.members.end(),
                                        [](const MemberSurvey& member) { return member.is_named; });
  const Failing failing =
      failing_through(survey, up_of(members), takers_of(survey, members),
                      [&](const MemberSurvey& member) { return member.is_named || !any_is_named; });
  Report keyspaces = Report::array();
  if (failing.keyspaces.size() < elements_at(survey.ring, {"keyspaces"}).size())
    for (const std::string& name : failing.keyspaces) keyspaces.append(name);
  Report verdict = Report::object().set("partitions", failing.partitions);
  verdict.set("keyspaces", std::move(keyspaces)).set("reads_fail", failing.reads.size());
  verdict.set("writes_fail", failing.writes.size()).set("next", next_command(survey, members));
  if (failing.some_cp_reads) verdict.set("some_cp_reads_fail", true);
  if (overload_text(survey)) verdict.set("overloaded", true);
  return verdict;
}

std::vector<uint64_t> lost_without(const ClusterSurvey& survey, const Report& members,
                                   uint64_t member) {
  Members up = up_of(members), takers = takers_of(survey, members);
  const NodeReport& node = surveyed(survey, member).node();
  // A kv-node that runs but cannot be asked may have hints or owe repairs.
  const bool owes = node.answered ? node.owed != 0U || node.hints != 0U
                                  : is_heard(survey, static_cast<MemberNumber>(member), "kv-node");
  // Others take a few seconds to notice that one is gone: who does not answer now may be.
  for (const Report& row : members.elements()) {
    const uint64_t number = number_at(row, {"member"});
    if (number != member && flag_at(row, {"answers"})) continue;
    up.erase(number);
    takers.erase(number);
  }
  Members absent{member};
  for (const MemberNumber lossy : lossy_without(survey, member)) {
    absent.insert(lossy);
    up.erase(lossy);
    takers.erase(lossy);
  }
  const Failing failing = failing_through(survey, up, takers, [&](const MemberSurvey& other) {
    return !absent.contains(other.member);
  });
  std::set<uint64_t> lost(failing.reads.begin(), failing.reads.end());
  lost.insert(failing.writes.begin(), failing.writes.end());
  add_sole_holdings(survey, up, member, &lost);
  // The member may alone have what it owes to one copy, where another one refills.
  if (owes)
    for (const auto& [other, placement, partition] : refilling_copies(survey, false))
      if (other != member) lost.insert(partition);
  return {lost.begin(), lost.end()};
}

}  // namespace kv
