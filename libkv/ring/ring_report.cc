#include "libkv/ring/ring_report.h"

#include <algorithm>
#include <utility>

#include "libkv/ring/member_checks.h"
#include "libkv/ring/raise_copies.h"

namespace kv {

Report report_of_members(const std::vector<MemberNumber>& members) {
  Report report = Report::array();
  for (const MemberNumber member : members) report.append(member);
  return report;
}

Report report_of_placements(const std::vector<Placement>& placements) {
  Report report = Report::array();
  for (const Placement& placement : placements) {
    Report rows = Report::array();
    for (PartitionId p = 0; p < placement.table.size(); ++p) {
      const PartitionRow& row = placement.table[p];
      Report slots = Report::array();
      for (const Slot& slot : row.slots) {
        Report shown = Report::object().set("owner", slot.owner);
        if (slot.successor != 0) shown.set("successor", slot.successor);
        if (slot.stage == SlotStage::read_new) shown.set("successor_is_read", true);
        if (slot.is_dropping())
          shown.set("dropping", true).set("is_read", slot.stage != SlotStage::drop_unread);
        slots.append(std::move(shown));
      }
      rows.append(Report::object()
                      .set("partition", p)
                      .set("slots", std::move(slots))
                      .set("fallbacks", report_of_members(row.fallbacks))
                      .set("leaving", report_of_members(row.leaving))
                      .set("changed", row.changed));
    }
    Report table = Report::object().set("placement", placement.id).set("n", placement.n);
    table.set("rows", std::move(rows));
    for (const auto& [partition, epoch] : placement.losses)
      table["losses"].append(Report::object().set("partition", partition).set("epoch", epoch));
    report.append(std::move(table));
  }
  return report;
}

std::string change_of_n_text(const ClusterMap& map, const Placement& placement) {
  const std::string target = std::to_string(placement.target_n);
  const std::string course = placement.is_falling()             ? ", and falls to " + target
                             : placement.target_n > placement.n ? ", and rises to " + target
                                                                : ", and its last step has begun";
  const auto ready = std::ranges::count_if(placement.table, [&](const PartitionRow& row) {
    if (placement.is_falling())
      return std::ranges::count(row.slots, SlotStage::drop_unread, &Slot::stage) > 0;
    return std::ranges::all_of(row.slots, [&row](const Slot& slot) {
      return slot.is_stable() && !has_two_slots(row, slot.owner);
    });
  });
  return "N of keyspace " + keyspaces_in(map, {{placement.id, 0}}) + " is " +
         std::to_string(placement.n) + course + "; " + std::to_string(ready) + " of " +
         std::to_string(placement.table.size()) + " partitions are ready for the next step";
}

std::string pending_quorums_text(const Keyspace& keyspace) {
  const std::string condition =
      std::string(keyspace.awaits_hints() ? "the hints are handed off and " : "") +
      "the replicas are in sync";
  if (!keyspace.pending->r)
    return "the new settings of keyspace " + keyspace.name + " cover its earlier writes once " +
           condition;
  return "keyspace " + keyspace.name + " gets R=" + to_string(keyspace.wanted_r()) + " once " +
         condition + ", and uses R=" + to_string(QuorumSetting{keyspace.r, keyspace.r_quorum}) +
         " until then";
}

}  // namespace kv
