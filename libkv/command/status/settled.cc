#include "libkv/command/status/settled.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/findings.h"
#include "libkv/command/status/remedies.h"
#include "libkv/command/status/reported_map.h"
#include "libkv/ring/member_checks.h"
#include "libkv/ring/raise_copies.h"
#include "libkv/ring/ring_moves.h"

namespace kv {

namespace {

std::string member_text(MemberNumber member) {
  return "member " + std::to_string(member);
}

std::string seen_by(MemberNumber member, const std::string& subject, const std::string& state) {
  return subject + state + " to " + member_text(member);
}

void missing_of_daemons(const MemberSurvey& member, std::vector<std::string>* missing) {
  if (!member.cluster || !member.status) {
    missing->push_back(member_text(member.member) + " does not answer: " + member.why);
    return;
  }
  for (const auto& [name, daemon] : member.report().daemons())
    if (!daemon->answered)
      missing->push_back(member_text(member.member) + "'s " + name + " does not answer");
  if (member.node().start_judged == false)
    missing->push_back(member_text(member.member) +
                       "'s kv-node has not yet heard from the voters about its start");
  if (member.gossip().start_judged == false)
    missing->push_back(member_text(member.member) +
                       "'s kv-gossip has not yet heard from the voters about its start");
}

void missing_of_member(const MemberSurvey& member, std::vector<std::string>* missing) {
  missing_of_daemons(member, missing);
  if (!member.cluster || !member.status) return;
  for (const SeenMember& row : member.view().members) {
    const std::string subject = member_text(row.member);
    if (row.state == "dead") continue;
    if (!row.is_alive()) {
      missing->push_back(seen_by(member.member, subject, " is " + row.liveness));
      continue;
    }
    for (const auto& [daemon, is_up] : row.daemons)
      if (!is_up) missing->push_back(seen_by(member.member, subject, "'s " + daemon + " is down"));
  }
}

void owed_by_member(const MemberSurvey& member, std::vector<std::string>* missing) {
  const NodeReport& node = member.node();
  const std::pair<ReportedNumber, const char*> counted[] = {
      {node.hints, "hints"},
      {node.owed, "owed repairs"},
      {node.refilling, "partitions refilling"},
      {node.trees_building, "trees being built"},
      {node.trees_unreadable, "partitions that cannot be read"}};
  for (const auto& [reported, what] : counted) {
    const uint64_t count = reported.value_or(0);
    if (count != 0)
      missing->push_back(member_text(member.member) + " has " + std::to_string(count) + " " + what);
  }
}

/// The intents of running transactions come and go, so only those count that are older than the
/// wait, or seem to be abandoned.
void intents_of_member(const MemberSurvey& member, Duration waited,
                       std::vector<std::string>* missing) {
  const auto age_min =
      static_cast<uint64_t>(microseconds_of(std::min(waited, limits::abandoned_intent_age)));
  const auto is_old = [age_min](const NodeReport::Intent& oldest) {
    return oldest.age_us >= age_min;
  };
  if (member.node().searches_intents)
    missing->push_back(member_text(member.member) +
                       " is searching for the intents of unfinished transactions");
  if (std::ranges::any_of(member.node().oldest_intents, is_old))
    missing->push_back(member_text(member.member) + " has intents of unfinished transactions");
}

using RootKey = std::pair<uint64_t, uint64_t>;  // placement, partition
using RootsOfMember = std::map<RootKey, uint64_t>;

// The verb's answer is under its own name, beside who answered.
RootsOfMember roots_of(const MemberSurvey& member) {
  RootsOfMember roots;
  const Report* told = member.roots ? member.roots->find("roots") : nullptr;
  if (told == nullptr) return roots;
  for (const Report& root : told->elements())
    roots[{number_at(root, {"placement"}), number_at(root, {"partition"})}] =
        number_at(root, {"root"});
  return roots;
}

struct RootCounts {
  size_t unknown = 0, differing = 0;
};

void compare(const std::map<MemberNumber, RootsOfMember>& all, const RootKey& key,
             const Report& slots, RootCounts* counts) {
  std::optional<uint64_t> first;
  bool unknown = false;
  bool differs = false;
  for (const Report& slot : slots.elements()) {
    const auto owner = all.find(static_cast<MemberNumber>(number_at(slot, {"owner"})));
    const auto root =
        owner == all.end() ? RootsOfMember::const_iterator() : owner->second.find(key);
    if (owner == all.end() || root == owner->second.end()) {
      unknown = true;
      continue;
    }
    if (!first) first = root->second;
    differs |= *first != root->second;
  }
  counts->unknown += unknown ? 1 : 0;
  counts->differing += differs ? 1 : 0;
}

/// New copies begin beside the old ones (a raised N), and are then spread by moves.
bool can_be_spread(const Report& slots, size_t members) {
  std::set<uint64_t> owners;
  for (const Report& slot : slots.elements()) owners.insert(number_at(slot, {"owner"}));
  return owners.size() < std::min(slots.elements().size(), members);
}

void moves_in(const Report& ring, std::vector<std::string>* missing) {
  uint64_t moving = 0, leaving = 0, doubled = 0;
  const std::vector<Report>& members = ring.find("members")->elements();
  const auto serving =
      static_cast<size_t>(std::count_if(members.begin(), members.end(), [](const Report& member) {
        return text_at(member, {"state"}, "active") == "active";
      }));
  for (const Report& placement : ring.find("placements")->elements()) {
    for (const Report& row : placement.find("rows")->elements()) {
      doubled += can_be_spread(*row.find("slots"), serving) ? 1 : 0;
      for (const Report& slot : row.find("slots")->elements())
        moving += slot.find("successor") != nullptr ? 1 : 0;
      const Report* leavers = row.find("leaving");
      leaving += leavers != nullptr ? leavers->elements().size() : 0;
    }
  }
  if (moving != 0) missing->push_back(std::to_string(moving) + " copies of partitions move");
  if (doubled != 0)
    missing->push_back(std::to_string(doubled) + " partitions have two copies on one member");
  if (leaving != 0)
    missing->push_back(std::to_string(leaving) + " stand-ins have not handed on their hints");
  for (const Report& member : members) {
    const std::string state = text_at(member, {"state"}, "active");
    if (state == "leaving" || state == "dead")
      missing->push_back("member " + shown_at(member, {"member"}) + " is " + state +
                         " and still listed");
  }
}

/// Moves that have not begun: the members' states, weights or labels ask for them.
void moves_to_come(const ClusterMap& map, std::vector<std::string>* missing) {
  if (is_at_rest(map)) return;
  const Result<MovePlan> plan = plan_moves(map);
  size_t to_come = plan ? plan->slots_moved : 0;
  for (const auto& [member, begun] : copies_begun(map)) to_come -= std::min(to_come, begun);
  if (to_come != 0)
    missing->push_back(std::to_string(to_come) + " copies of partitions are still to move");
  if (map.moves_paused) missing->emplace_back("moves are paused: kv-member resume");
  if (missing->empty()) missing->emplace_back("the partitions are still to be put in order");
}

/// Each kv-repair has compared all its partitions in that time, and mended what differed.
bool was_proven_equal(const ClusterSurvey& survey, Duration within) {
  return std::all_of(survey.members.begin(), survey.members.end(),
                     [within](const MemberSurvey& member) {
                       const RepairReport& repair = member.repair();
                       const std::optional<double> since = repair.seconds_since_proven_equal;
                       return since && *since <= seconds_of(within) &&
                              repair.partitions_proven >= repair.partitions_to_prove;
                     });
}

std::vector<std::string> missing_members(const ClusterSurvey& survey) {
  std::vector<std::string> missing;
  if (const std::string why = text_at(survey.ring, {"displaced"}); !why.empty())
    missing.push_back(why);
  for (const MemberSurvey& member : survey.members)
    if (!is_declared_dead(survey, member.member)) missing_of_member(member, &missing);
  // What members say differently that are all there: epochs above all.
  if (missing.empty()) missing = disagreements(survey);
  return missing;
}

std::vector<std::string> missing_work(const ClusterSurvey& survey, Duration waited) {
  std::vector<std::string> missing = missing_members(survey);
  // The loss of another disk at this moment could cost the voters their majority.
  for (const MemberNumber voter : barred_voters(survey))
    if (!is_declared_dead(survey, voter))
      missing.push_back(member_text(voter) + " has lost its vote, and has not got it back yet");
  for (const Report& keyspace : elements_at(survey.ring, {"keyspaces"})) {
    const std::string name = text_at(keyspace, {"name"});
    if (is_n_changing(keyspace))
      missing.push_back("N of keyspace " + name + " is still changing to " +
                        shown_at(keyspace, {"n"}));
    if (keyspace.find("pending") != nullptr)
      missing.push_back("the quorums of keyspace " + name + " are still changing");
  }
  const ClusterMap reported = unchecked_map_of_report(survey.ring);
  for (const Placement& placement : reported.placements)
    if (automatic_n(reported, placement) != 0)
      missing.push_back("N of keyspace " + keyspaces_in(reported, {{placement.id, 0}}) +
                        " is still to rise");
  std::map<MemberNumber, RootsOfMember> roots;
  for (const MemberSurvey& member : survey.members) {
    owed_by_member(member, &missing);
    intents_of_member(member, std::max(waited - survey.took, Duration::zero()), &missing);
    roots[member.member] = roots_of(member);
  }
  RootCounts counts;
  const Report* placements = survey.ring.find("placements");
  if (placements == nullptr) return missing;
  moves_in(survey.ring, &missing);
  if (survey.map) moves_to_come(*survey.map, &missing);
  for (const Report& placement : placements->elements())
    for (const Report& row : placement.find("rows")->elements())
      compare(roots, {number_at(placement, {"placement"}), number_at(row, {"partition"})},
              *row.find("slots"), &counts);
  if (counts.unknown != 0)
    missing.push_back(std::to_string(counts.unknown) +
                      " partitions have copies without a tree yet");
  if (counts.differing != 0 && !was_proven_equal(survey, waited))
    missing.push_back(std::to_string(counts.differing) + " partitions have copies that differ");
  return missing;
}

/// Returns the background work of each daemon that can have some, and has answered.
NamedValues<std::optional<std::vector<std::string>>> pending_work_of(const MemberSurvey& member) {
  NamedValues<std::optional<std::vector<std::string>>> work;
  if (member.node().answered) work.emplace_back("kv-node", member.node().pending_work);
  if (member.repair().answered) work.emplace_back("kv-repair", member.repair().pending_work);
  return work;
}

/// A later version may report work that this one has no phrase for.
std::string pending_work_text(std::string_view name) {
  static constexpr std::pair<std::string_view, const char*> kPhrases[] = {
      {"flush", "is flushing a memtable"},
      {"compaction", "has a compaction running or due"},
      {"tidying", "has not finished the flushes and compactions that follow its last write"},
      {"table_removal", "has obsolete tables to remove"},
      {"purge", "has a purge running or due"},
      {"drop", "has data of moved partitions or dropped keyspaces to remove"},
      {"check", "is checking its partitions for damage"}};
  for (const auto& [known, phrase] : kPhrases)
    if (name == known) return phrase;
  return "has background work: " + std::string(name);
}

void add_pending_work(const MemberSurvey& member, std::vector<std::string>* missing) {
  for (const auto& [daemon, work] : pending_work_of(member))
    for (const std::string& name : work.value_or(std::vector<std::string>()))
      missing->push_back(member_text(member.member) + "'s " + daemon + " " +
                         pending_work_text(name));
}

/// Puts the causes that no waiting removes in front of what is missing.
std::vector<std::string> with_causes(const ClusterSurvey& survey, std::vector<std::string> missing,
                                     bool is_to_settle) {
  if (missing.empty()) return is_to_settle ? blockers(survey, Waiting::unsettled) : missing;
  const std::vector<std::string> causes = blockers(survey);
  missing.insert(missing.begin(), causes.begin(), causes.end());
  return missing;
}

}  // namespace

std::vector<std::string> missing_for_ready(const ClusterSurvey& survey) {
  return with_causes(survey, missing_members(survey), false);
}

std::vector<std::string> missing_for_settled(const ClusterSurvey& survey, Duration waited) {
  return with_causes(survey, missing_work(survey, waited), true);
}

std::vector<std::string> missing_for_idle(const ClusterSurvey& survey) {
  std::vector<std::string> missing = missing_work(survey, Duration::zero());
  for (const MemberSurvey& member : survey.members) {
    if (!member.status || is_declared_dead(survey, member.member)) continue;
    add_pending_work(member, &missing);
  }
  return with_causes(survey, std::move(missing), true);
}

std::vector<std::string> missing_for_member(const ClusterSurvey& survey, MemberNumber member,
                                            bool is_to_settle, bool is_to_idle) {
  const MemberSurvey& found = surveyed(survey, member);
  if (found.member == 0) return {member_text(member) + " is not in the cluster"};
  if (is_declared_dead(survey, member)) return {member_text(member) + " was declared dead"};
  std::vector<std::string> missing;
  for (const auto& [name, daemon] : found.report().daemons()) {
    if (daemon->displaced) missing.push_back(*daemon->displaced);
    if (daemon->epoch == 0U)
      missing.push_back(member_text(member) + "'s " + name + " has no cluster map");
  }
  missing_of_daemons(found, &missing);
  for (const MemberNumber other : found.report().not_reached_by)
    missing.push_back(
        member_text(other) + " has not reached " + member_text(member) +
        " since its start: if this outlasts the DNS caches, check the name and the firewall");
  if (is_to_settle) owed_by_member(found, &missing);
  if (is_to_idle) add_pending_work(found, &missing);
  return missing;
}

}  // namespace kv
