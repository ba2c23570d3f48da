#include "libkv/command/admin/keyspace_plan.h"

#include <algorithm>
#include <optional>
#include <set>

#include "libkv/cli/units.h"
#include "libkv/command/report_path.h"
#include "libkv/command/text_table.h"
#include "libkv/ring/intact_replicas.h"
#include "libkv/ring/quorum_rule.h"
#include "libkv/ring/raise_copies.h"
#include "libkv/ring/ring_report.h"
#include "libkv/ring/shortage.h"

namespace kv {

namespace {

using Table = std::vector<PartitionRow>;

const Placement& placement_of_keyspace(const ClusterMap& map, const std::string& name) {
  return *map.placement(map.keyspace(name)->placement);
}

std::set<MemberNumber> readers_of_row(const PartitionRow& row) {
  std::set<MemberNumber> readers;
  for (const Slot& slot : row.slots) readers.insert(reader_of(slot));
  return readers;
}

std::map<std::string, size_t> replicas_by_dc(const ClusterMap& map, const Table& table) {
  std::map<std::string, size_t> replicas;
  for (const PartitionRow& row : table)
    for (const MemberNumber member : readers_of_row(row)) ++replicas[map.member(member)->labels.dc];
  return replicas;
}

/// The failures after which a keyspace's own replicas still serve all reads and writes.
struct Tolerance {
  size_t members = limits::copies_max;
  bool centre = true;  ///< The clients of any one data centre can go on in another.
};

void limit_by_row(const ClusterMap& map, const Keyspace& keyspace, const PartitionRow& row,
                  Tolerance* tolerance) {
  unsigned living = 0;
  std::map<std::string, unsigned> slots_by_dc;
  const IntactReplicas intact(row.slots, [&map](MemberNumber each) { return !map.is_dead(each); });
  for (size_t i = 0; i < row.slots.size(); ++i) {
    slots_by_dc[map.member(reader_of(row.slots[i]))->labels.dc] |= 1U << i;
    if (intact.holder(i) != 0) living |= 1U << i;
  }
  std::map<std::string, QuorumRule> rules;  // Reads and writes together, by the client's centre.
  for (const auto& [dc, slots] : slots_by_dc)
    for (const Access access : {Access::read, Access::write})
      if (const auto rule = default_rule(map, keyspace, access, row.slots, dc))
        for (const QuorumRule::Part& part : rule->parts()) {
          const size_t have = part.count(static_cast<QuorumRule::Slots>(living));
          tolerance->members =
              std::min(tolerance->members, have - std::min<size_t>(have, part.needed));
          rules[dc].add(part);
        }
  for (const auto& lost : slots_by_dc) {
    const auto left = static_cast<QuorumRule::Slots>(living & ~lost.second);
    const auto serves = [left](const auto& rule) { return rule.second.is_met(left); };
    tolerance->centre = tolerance->centre && std::ranges::any_of(rules, serves);
  }
}

Report state_of_keyspace(const ClusterMap& map, const Keyspace& keyspace, const Table& table) {
  Tolerance tolerance;
  for (const PartitionRow& row : table) limit_by_row(map, keyspace, row, &tolerance);
  const auto shown = [](const std::optional<Quorum>& quorum, uint8_t number) {
    return quorum ? Report(to_string(*quorum)) : Report(number);
  };
  return Report::object()
      .set("n", table.front().slots.size())
      .set("r", shown(keyspace.r_quorum, keyspace.r))
      .set("w", shown(keyspace.w_quorum, keyspace.w))
      .set("survives_members", tolerance.members)
      .set("survives_centre", tolerance.centre);
}

/// Counts the replicas of `from` that `to` lacks.
size_t count_lacking(const Table& from, const Table& to) {
  size_t lacking = 0;
  for (size_t i = 0; i < from.size(); ++i) {
    const std::set<MemberNumber> others = readers_of_row(to[i]);
    for (const MemberNumber member : readers_of_row(from[i]))
      if (!others.contains(member)) ++lacking;
  }
  return lacking;
}

/// Counts the rows that have a replica in the data centre in `from`, and none in `to`.
size_t count_rows_leaving(const ClusterMap& map, const Table& from, const Table& to,
                          const std::string& dc) {
  const auto is_there = [&](const Slot& slot) {
    return map.member(reader_of(slot))->labels.dc == dc;
  };
  size_t rows = 0;
  for (size_t i = 0; i < from.size(); ++i)
    if (std::ranges::any_of(from[i].slots, is_there) && std::ranges::none_of(to[i].slots, is_there))
      ++rows;
  return rows;
}

std::string amount_text(const Report& plan, const std::string& verb) {
  const uint64_t bytes = number_at(plan, {"bytes_" + verb});
  return shown_at(plan, {"slots_" + verb}) + " replicas" +
         (bytes > 0 ? " (about " + size_text(bytes) + ")" : "") + " are " + verb;
}

std::string quorums_text(const Report& state) {
  return "N=" + shown_at(state, {"n"}) + " R=" + shown_at(state, {"r"}) +
         " W=" + shown_at(state, {"w"});
}

std::string tolerance_text(const Report& state) {
  const uint64_t members = number_at(state, {"survives_members"});
  const std::string text = std::to_string(members) + (members == 1 ? " member" : " members");
  if (!flag_at(state, {"survives_centre"})) return members == 0 ? "no failure" : text;
  return members == 0 ? "a data centre, if its clients move" : text + ", or a data centre";
}

}  // namespace

bool changes_replicas(const ClusterMap& map, const ClusterMap& next, const std::string& name) {
  const Placement before = final_placement(placement_of_keyspace(map, name)),
                  after = final_placement(placement_of_keyspace(next, name));
  return before.n != after.n || !std::ranges::is_permutation(before.counts, after.counts);
}

bool affects_placement(const ClusterMap& map, const ClusterMap& next, const std::string& name) {
  const NOrigin before = placement_of_keyspace(map, name).n_origin;
  return changes_replicas(map, next, name) ||
         (before == NOrigin::automatic &&
          placement_of_keyspace(next, name).n_origin == NOrigin::chosen);
}

std::vector<std::string> affected_keyspaces(const ClusterMap& map, const ClusterMap& next,
                                            const std::string& name) {
  std::vector<std::string> names{name};
  if (!affects_placement(map, next, name)) return names;
  for (const Keyspace& other : map.keyspaces)
    if (other.name != name && other.placement == map.keyspace(name)->placement)
      names.push_back(other.name);
  return names;
}

Result<Report> keyspace_plan(const ClusterMap& map, const ClusterMap& next, const std::string& name,
                             const std::map<std::string, uint64_t>& bytes) {
  const Placement& present = placement_of_keyspace(map, name);
  const Placement target = final_placement(placement_of_keyspace(next, name));
  KV_ASSIGN(const PlacementPlan wanted,
            compute_table_with_the_dead(next, target, next.active_members()));
  const std::vector<std::string> names = affected_keyspaces(map, next, name);
  Report keyspaces = Report::array();
  uint64_t size = 0;
  bool is_size_known = true, has_local_quorums = false;
  for (const std::string& each : names) {
    Keyspace after = *next.keyspace(each);
    const QuorumSetting r = after.wanted_r();
    after.r = r.number;
    after.r_quorum = r.by_dc;
    after.w = after.final_w();
    keyspaces.append(Report::object()
                         .set("name", each)
                         .set("before", state_of_keyspace(map, *map.keyspace(each), present.table))
                         .set("after", state_of_keyspace(next, after, wanted.table)));
    has_local_quorums |= after.r_quorum == Quorum::local || after.w_quorum == Quorum::local;
    is_size_known = is_size_known && bytes.contains(each);
    if (is_size_known) size += bytes.at(each);
  }
  Report warnings = Report::array();
  bool lowers = target.n < present.final_n();
  std::map<std::string, size_t> remaining = replicas_by_dc(next, wanted.table);
  for (const auto& [dc, replicas] : replicas_by_dc(map, present.table)) {
    lowers = lowers || remaining[dc] < replicas;
    const size_t rows = count_rows_leaving(map, present.table, wanted.table, dc);
    if (rows > 0 && (remaining[dc] == 0 || has_local_quorums))
      warnings.append("data centre " + dc + " loses its last replica of " + std::to_string(rows) +
                      " partitions, and will refuse local-quorum requests for them: move its "
                      "clients first");
  }
  if (const std::string lack = shortage_text(next, target); !lack.empty())
    warnings.append(lack + ": kv-member add");
  if (present.target_n != 0 && changes_replicas(map, next, name))
    warnings.append("this cancels the change to N=" + std::to_string(present.target_n) +
                    " that is under way");
  if (present.n_origin == NOrigin::automatic && target.n_origin == NOrigin::chosen)
    warnings.append("N then stays at " + std::to_string(target.n) + " when hosts are added");
  if (const Keyspace& altered = *next.keyspace(name); altered.pending)
    warnings.append(pending_quorums_text(altered));
  if (next.moves_paused) warnings.append("moves are paused: kv-member resume");
  const std::string counts = counts_text(target.counts);
  Report plan = Report::object().set("epoch", map.epoch);
  plan.set("change", "keyspace " + name + " gets N=" + std::to_string(target.n) +
                         (counts.empty() ? "" : " (" + counts + ")"));
  plan.set("keyspaces", std::move(keyspaces));
  const auto add_amount = [&](const std::string& verb, size_t slots) {
    plan.set("slots_" + verb, slots);
    plan.set("bytes_" + verb, is_size_known ? Report(size * slots / map.partitions()) : Report());
  };
  add_amount("copied", count_lacking(wanted.table, present.table));
  add_amount("dropped", count_lacking(present.table, wanted.table));
  plan.set("needs_confirmation", (changes_replicas(map, next, name) && lowers) || names.size() > 1);
  return plan.set("warnings", std::move(warnings));
}

std::string keyspace_plan_text(const Report& plan) {
  std::string text = text_at(plan, {"change"}) + ": " + amount_text(plan, "copied") + ", and " +
                     amount_text(plan, "dropped") + "\n";
  TextTable table({"KEYSPACE", "BEFORE", "AFTER", "THEN SURVIVES"});
  for (const Report& keyspace : elements_at(plan, {"keyspaces"}))
    table.add({text_at(keyspace, {"name"}), quorums_text(*keyspace.find("before")),
               quorums_text(*keyspace.find("after")), tolerance_text(*keyspace.find("after"))});
  text += table.text();
  if (elements_at(plan, {"keyspaces"}).size() > 1)
    text += "note: these keyspaces share their partitions, so they change together\n";
  for (const Report& warning : elements_at(plan, {"warnings"}))
    text.append("note: ").append(warning.as_text().value_or("")).append("\n");
  return text;
}

}  // namespace kv
