#include "libkv/command/status/availability.h"

#include <algorithm>
#include <bit>
#include <tuple>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/command/status/impairments.h"
#include "libkv/command/status/known_losses.h"
#include "libkv/command/status/reported_map.h"
#include "libkv/ring/intact_replicas.h"
#include "libkv/ring/quorum_change.h"
#include "libkv/ring/quorum_rule.h"

namespace kv {

namespace {

using MemberSet = std::set<MemberNumber>;

/// A coordinator's requests depend on its data centre, the members that it reaches, and its time.
struct Sight {
  std::string dc;
  MemberSet up;
  bool lacks_time = false;  ///< Its time is disputed.
  friend auto operator<=>(const Sight&, const Sight&) = default;
};

/// Returns the keyspace's `n`, `r` or `w` at this moment: while N changes, that of the present
/// step.
uint64_t present(const Report& keyspace, const std::string& which) {
  return number_at(keyspace, {"now", which}, number_at(keyspace, {which}));
}

/// Returns the name of the present R or W, if that is by data centre.
std::string present_by_dc(const Report& keyspace, const std::string& which) {
  const bool is_held = which == "r" && flag_at(keyspace, {"pending", "holds_r"});
  return is_held ? text_at(keyspace, {"now", "r_quorum"}) : text_at(keyspace, {which + "_quorum"});
}

bool is_placed_by(const Report& keyspace, const Placement& placement) {
  return number_at(keyspace, {"placement"}, placement.id) == placement.id;
}

/// Returns the members whose kv-nodes serve. One that was wiped has no cluster map at first, and
/// one that is not where the map says has died or moved.
MemberSet serving_members(const ClusterSurvey& survey) {
  MemberSet up;
  for (const MemberSurvey& member : survey.members)
    if (!contains(stopped_daemons(survey, member), std::string_view("kv-node")) &&
        !is_elsewhere(survey, member) && !is_ignored(survey, member.member) &&
        !is_declared_dead(survey, member.member) && member.report().epoch != 0U)
      up.insert(member.member);
  return up;
}

/// Returns the members that no request may count on once `stopped` is stopped. The others take a
/// few seconds to notice a death, so any member that does not answer may be gone.
MemberSet unreliable_without(const ClusterSurvey& survey, MemberNumber stopped) {
  MemberSet members{stopped};
  for (const MemberSurvey& member : survey.members)
    if (!member.status) members.insert(member.member);
  for (const MemberNumber lossy : lossy_without(survey, stopped)) members.insert(lossy);
  return members;
}

/// A coordinator reaches the members that it hears and that answer it. One that is cut off from all
/// others only suspects them, because nobody confirms it.
Sight sight_of(const ClusterSurvey& survey, const MemberSurvey& member, MemberSet up) {
  for (const SeenMember& row : member.view().members)
    if (!row.is_alive()) up.erase(row.member);
  for (const MemberNumber silent : member.coordinator().silent) up.erase(silent);
  return {dc_of(survey, member.member), std::move(up), member.view().time_is_disputed};
}

class OutageJudge {
 public:
  explicit OutageJudge(const ClusterSurvey& survey)
      : survey_(survey),
        refilling_(refilling_copies(survey, false)),
        silent_(refilling_copies(survey, true)),
        unjudged_(unjudged_copies(survey)) {
    for (const Report& placement : elements_at(survey.ring, {"placements"}))
      placements_.push_back(table_of_report(placement));
    for (const MemberSurvey& member : survey.members) {
      if (member.node().disk_is_full || !member.node().storage_refusing.empty())
        full_.insert(member.member);
      for (const NodeReport::Refill& copy : member.node().copies_refilling)
        if (!copy.silent && !copy.caught_up)
          behind_.emplace(member.member, copy.key.placement, copy.key.partition);
      const auto number = static_cast<uint32_t>(dc_numbers_.size());
      dc_number_of_[member.member] =
          dc_numbers_.try_emplace(dc_of(survey, member.member), number).first->second;
    }
  }

  /// Returns the keyspaces for which a centre that was judged has replicas.
  const std::set<std::string>& served() const { return served_; }

  Outage judge(const Sight& sight, const std::set<std::string>& skipped = {}) {
    Outage outage;
    for (const Placement& placement : placements_) {
      for (size_t partition = 0; partition < placement.table.size(); ++partition) {
        const RowState row = state_of(sight, placement, partition);
        for (const Report& keyspace : elements_at(survey_.ring, {"keyspaces"})) {
          if (!is_placed_by(keyspace, placement) || skipped.contains(text_at(keyspace, {"name"})))
            continue;
          const Service service = service_of(sight, row, keyspace);
          if (!service.reads) outage.reads.insert(partition);
          if (!service.writes) outage.writes.insert(partition);
          if (!service.reads || !service.writes)
            outage.keyspaces.insert(text_at(keyspace, {"name"}));
          outage.some_cp_reads = outage.some_cp_reads || service.misses_some_reads;
        }
      }
    }
    return outage;
  }

 private:
  using Slots = QuorumRule::Slots;
  /// Each set has the slots that are in this state. For a slot that moves, an ap read needs only
  /// the member that is read, and all other requests need both members.
  struct RowState {
    std::span<const Slot> slots;
    Slots read = 0, read_whole = 0, read_judged = 0;
    Slots read_caught_up = 0;  ///< Whole, as far as sloppy reads are concerned.
    Slots voting = 0;          ///< In the rounds of cp keys.
    Slots with_room = 0, whole = 0, judged = 0;
    size_t fallbacks = 0, fallbacks_with_room = 0;
  };
  struct Service {
    bool reads = true, writes = true, misses_some_reads = false;
  };

  RowState state_of(const Sight& sight, const Placement& placement, size_t partition) const {
    const PartitionRow& row = placement.table[partition];
    const auto is_up = [&](MemberNumber member) { return sight.up.contains(member); };
    const auto has_room = [&](MemberNumber member) {
      return is_up(member) && !full_.contains(member);
    };
    const auto not_in = [&](const std::set<Copy>& copies) {
      return [&](MemberNumber member) {
        return is_up(member) && !copies.contains({member, placement.id, partition});
      };
    };
    RowState state{row.slots};
    for (size_t i = 0; i < row.slots.size(); ++i) {
      const auto set_if = [i](bool holds, Slots* slots) {
        if (holds) *slots |= static_cast<Slots>(1U << i);
      };
      const MemberNumber reader = reader_of(row.slots[i]);
      const SlotMembers both = members_of(row.slots[i]);
      const bool is_judged = std::ranges::all_of(both, not_in(unjudged_));
      set_if(is_up(reader), &state.read);
      set_if(not_in(refilling_)(reader), &state.read_whole);
      set_if(not_in(behind_)(reader), &state.read_caught_up);
      set_if(not_in(unjudged_)(reader), &state.read_judged);
      set_if(is_judged && std::ranges::all_of(both, not_in(silent_)), &state.voting);
      set_if(std::ranges::all_of(both, has_room), &state.with_room);
      set_if(std::ranges::all_of(both, not_in(refilling_)), &state.whole);
      set_if(is_judged, &state.judged);
    }
    state.fallbacks = static_cast<size_t>(std::ranges::count_if(row.fallbacks, is_up));
    state.fallbacks_with_room = static_cast<size_t>(std::ranges::count_if(row.fallbacks, has_room));
    return state;
  }

  /// `which` is "r" or "w". Returns nothing if the keyspace has no replica for such requests in
  /// this data centre. They are then invalid whatever runs, so that is no outage.
  std::optional<QuorumRule> rule_for(const Sight& sight, const RowState& row,
                                     const Report& keyspace, const std::string& which) {
    const std::string quorum = present_by_dc(keyspace, which);
    const Access access = which == "r" ? Access::read : Access::write;
    if (text_at(keyspace, {"kind"}) == "cp") return QuorumRule(register_quorum(row.slots));
    if (quorum.empty())
      return rule_by_number(Quorum::keyspace, present(keyspace, which), access, row.slots);
    const uint32_t own = KV_PLANTED(judge_the_first_centre) ? 0 : dc_numbers_[sight.dc];
    return rule_by_dc(quorum == to_string(Quorum::each) ? Quorum::each : Quorum::local, access,
                      row.slots, [&](MemberNumber member) {
                        return MemberPlace{dc_number_of_[member], dc_number_of_[member] == own};
                      });
  }

  static bool serves_ap_reads(const RowState& row, const Report& keyspace, const QuorumRule& rule) {
    if (flag_at(keyspace, {"strict"})) return rule.is_met(row.read_whole & row.read_judged);
    if (!present_by_dc(keyspace, "r").empty()) return rule.is_met(row.read_caught_up);
    // Fallbacks and replicas that refill count, but one replica must be whole. If all of them
    // refill, the read takes what they have.
    const bool all_are_up = (row.read & rule.slots()) == rule.slots();
    return ((row.read_caught_up & rule.slots()) != 0 || all_are_up) &&
           rule.is_met(row.read, row.fallbacks);
  }

  static bool serves_ap_writes(const RowState& row, const Report& keyspace,
                               const QuorumRule& rule) {
    // A strict put is minted at a whole copy, and only judged ones acknowledge it.
    const Slots judged = row.with_room & row.judged;
    if (flag_at(keyspace, {"strict"})) return (judged & row.whole) != 0 && rule.is_met(judged);
    if (keyspace.find("w_quorum") != nullptr) return rule.is_met(row.with_room);
    // A fallback replaces only a replica that answers no reads, and only if fewer than W do.
    const size_t read = rule.reached(row.read);
    const size_t replaceable = read < rule.needed() ? rule.reached(rule.slots()) - read : 0;
    return rule.is_met(row.with_room, std::min(row.fallbacks_with_room, replaceable));
  }

  Service service_of(const Sight& sight, const RowState& row, const Report& keyspace) {
    const std::optional<QuorumRule> r = rule_for(sight, row, keyspace, "r"),
                                    w = rule_for(sight, row, keyspace, "w");
    const bool is_cp = text_at(keyspace, {"kind"}) == "cp";
    if (r && w) served_.insert(text_at(keyspace, {"name"}));
    Service service;
    if (r) service.reads = is_cp ? r->is_met(row.voting) : serves_ap_reads(row, keyspace, *r);
    if (w)
      service.writes =
          is_cp ? w->is_met(row.voting & row.with_room) : serves_ap_writes(row, keyspace, *w);
    service.misses_some_reads = is_cp && service.reads && !service.writes &&
                                static_cast<size_t>(std::popcount(row.voting)) < row.slots.size();
    if (!sight.lacks_time) return service;
    const bool has_ttl = copy_at(keyspace, {"ttl_seconds"}).as_real().value_or(0) > 0;
    if (is_cp && has_ttl) service.reads = false;
    if (has_ttl || flag_at(keyspace, {"lww"})) service.writes = false;
    return service;
  }

  const ClusterSurvey& survey_;
  const std::set<Copy> refilling_, silent_, unjudged_;
  std::set<Copy> behind_;  ///< The copies that refill, and have not caught up.
  std::vector<Placement> placements_;
  MemberSet full_;
  std::set<std::string> served_;
  std::map<std::string, uint32_t> dc_numbers_;
  std::map<MemberNumber, uint32_t> dc_number_of_;
};

}  // namespace

OutagesByDc outages(const ClusterSurvey& survey, MemberNumber stopped) {
  const MemberSet absent = stopped != 0 ? unreliable_without(survey, stopped) : MemberSet();
  MemberSet up = serving_members(survey);
  for (const MemberNumber member : absent) up.erase(member);
  const auto is_preferred = [&](const MemberSurvey& member) {
    return stopped != 0 ? !absent.contains(member.member) : member.is_named;
  };
  std::vector<const MemberSurvey*> coordinators;
  std::set<std::string> dcs_with_preferred;
  for (const MemberSurvey& member : survey.members) {
    if (!member.cluster || member.member == stopped || is_declared_dead(survey, member.member) ||
        is_ignored(survey, member.member))
      continue;
    coordinators.push_back(&member);
    if (is_preferred(member)) dcs_with_preferred.insert(dc_of(survey, member.member));
  }
  std::set<Sight> sights;
  for (const MemberSurvey* member : coordinators)
    if (is_preferred(*member) || !dcs_with_preferred.contains(dc_of(survey, member->member)))
      sights.insert(sight_of(survey, *member, up));
  if (sights.empty()) sights.insert({stopped != 0 ? dc_of(survey, stopped) : home_dc(survey), up});
  OutageJudge judge(survey);
  OutagesByDc by_dc;
  for (const Sight& sight : sights) {
    const Outage outage = judge.judge(sight);
    Outage& best = by_dc.try_emplace(sight.dc, outage).first->second;
    if (outage.count() < best.count()) best = outage;
  }
  // The clients of a dark centre cannot turn elsewhere for a keyspace that has replicas only there.
  const std::set<std::string> served = judge.served();
  for (const MemberSurvey& member : survey.members) {
    const std::string dc = dc_of(survey, member.member);
    if (by_dc.contains(dc)) continue;
    if (Outage outage = judge.judge({dc, {}}, served); outage.count() > 0)
      by_dc[dc] = std::move(outage);
  }
  return by_dc;
}

/// A put is at W slots, so while another copy refills, at least N - W + 1 whole ones must remain.
/// Nobody may know what is owed, because that note can have been on the disk that was lost.
std::set<uint64_t> sole_copies(const ClusterSurvey& survey, MemberNumber member) {
  MemberSet up = serving_members(survey);
  for (const MemberNumber absent : unreliable_without(survey, member)) up.erase(absent);
  const std::set<Copy> refilling = refilling_copies(survey, false);
  std::set<Copy> lacking = unjudged_copies(survey);
  lacking.insert(refilling.begin(), refilling.end());
  std::set<uint64_t> partitions;
  const ClusterMap map = unchecked_map_of_report(survey.ring);
  for (const Placement& placement : map.placements) {
    size_t needed = 0;
    for (const Keyspace& keyspace : map.keyspaces)
      if (keyspace.placement == placement.id)
        for (const QuorumSetting& w : write_quorums(keyspace, placement))
          needed = std::max<size_t>(needed, placement.n + 1U - w.number);
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const auto lacks = [&](MemberNumber each) {
        return lacking.contains({each, placement.id, id});
      };
      const std::set<MemberNumber> holders = living_holders(map, placement.table[id]);
      if (!holders.contains(member) || lacks(member) || std::ranges::none_of(holders, lacks))
        continue;
      const IntactReplicas left(map, {placement.id, id}, [&](MemberNumber each) {
        return up.contains(each) && !lacks(each);
      });
      if (left.count() < needed) partitions.insert(id);
    }
  }
  // The member may also be alone with what it owes to others. A kv-node that runs but cannot be
  // asked may owe anything.
  const NodeReport& node = surveyed(survey, member).node();
  if (node.answered ? node.owed != 0U || node.hints != 0U : is_heard(survey, member, "kv-node"))
    for (const auto& [other, placement, partition] : refilling)
      if (other != member) partitions.insert(partition);
  return partitions;
}

}  // namespace kv
