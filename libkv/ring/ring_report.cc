#include "libkv/ring/ring_report.h"

#include <utility>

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
        slots.append(std::move(shown));
      }
      rows.append(Report::object()
                      .set("partition", p)
                      .set("slots", std::move(slots))
                      .set("fallbacks", report_of_members(row.fallbacks))
                      .set("leaving", report_of_members(row.leaving))
                      .set("changed", row.changed));
    }
    report.append(Report::object()
                      .set("placement", placement.id)
                      .set("n", placement.n)
                      .set("rows", std::move(rows)));
  }
  return report;
}

}  // namespace kv
