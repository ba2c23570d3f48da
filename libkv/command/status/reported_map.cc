#include "libkv/command/status/reported_map.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "libkv/command/report_path.h"
#include "libkv/ring/raise_copies.h"

namespace kv {

namespace {

template <typename Number>
Number narrow_at(const Report& report, ReportPath path, uint64_t otherwise = 0) {
  return static_cast<Number>(number_at(report, path, otherwise));
}

std::vector<MemberNumber> numbers_at(const Report& report, ReportPath path) {
  std::vector<MemberNumber> numbers;
  for (const Report& number : elements_at(report, path))
    numbers.push_back(static_cast<MemberNumber>(number.as_unsigned().value_or(0)));
  return numbers;
}

std::optional<Quorum> by_dc_at(const Report& report, ReportPath path) {
  for (const Quorum quorum : {Quorum::local, Quorum::each})
    if (text_at(report, path) == to_string(quorum)) return quorum;
  return std::nullopt;
}

void add_pending_quorums(const Report& report, Keyspace* keyspace) {
  PendingQuorums& pending = keyspace->pending.emplace();
  pending.awaits_hints = text_at(report, {"pending", "awaits"}) == "hints";
  for (const Report& w : elements_at(report, {"pending", "earlier"}))
    pending.earlier.push_back({narrow_at<uint8_t>(w, {"lacking"}), by_dc_at(w, {"w_quorum"})});
  if (!flag_at(report, {"pending", "holds_r"})) return;
  pending.r = {keyspace->r, keyspace->r_quorum};
  keyspace->r =
      std::min(narrow_at<uint8_t>(report, {"now", "r"}), narrow_at<uint8_t>(report, {"n"}));
  keyspace->r_quorum = by_dc_at(report, {"now", "r_quorum"});
}

/// Also completes the keyspace's placement, whose counts and target only this report has.
void add_reported_keyspace(const Report& report, ClusterMap* map) {
  Keyspace& keyspace = map->keyspaces.emplace_back();
  keyspace.id = narrow_at<KeyspaceId>(report, {"id"});
  keyspace.name = text_at(report, {"name"});
  keyspace.kind = text_at(report, {"kind"}) == "cp" ? KeyspaceKind::cp : KeyspaceKind::ap;
  keyspace.placement = narrow_at<PlacementId>(report, {"placement"});
  keyspace.r = narrow_at<uint8_t>(report, {"r"});
  keyspace.w = narrow_at<uint8_t>(report, {"w"});
  keyspace.r_quorum = by_dc_at(report, {"r_quorum"});
  keyspace.w_quorum = by_dc_at(report, {"w_quorum"});
  keyspace.strict = flag_at(report, {"strict"});
  keyspace.has_loss = flag_at(report, {"has_loss"});
  if (report.find("pending") != nullptr) add_pending_quorums(report, &keyspace);
  const auto placement = std::ranges::find(map->placements, keyspace.placement, &Placement::id);
  if (placement == map->placements.end()) return;
  const Placement wanted = placement_of_report(report);
  placement->counts = wanted.counts;
  placement->n_origin = wanted.n_origin;
  if (!is_n_changing(report)) return;
  keyspace.target_r = std::exchange(keyspace.r, narrow_at<uint8_t>(report, {"now", "r"}));
  keyspace.target_w = std::exchange(keyspace.w, narrow_at<uint8_t>(report, {"now", "w"}));
  placement->target_n = wanted.n;
  placement->target_counts = wanted.counts;
  placement->counts.clear();
}

}  // namespace

bool is_n_changing(const Report& keyspace) {
  return keyspace.find("now") != nullptr && !flag_at(keyspace, {"now", "n_is_final"});
}

Placement table_of_report(const Report& report) {
  Placement placement;
  placement.id = narrow_at<PlacementId>(report, {"placement"});
  placement.n = narrow_at<uint8_t>(report, {"n"});
  for (const Report& reported : elements_at(report, {"rows"})) {
    PartitionRow& row = placement.table.emplace_back();
    for (const Report& slot : elements_at(reported, {"slots"})) {
      const auto owner = narrow_at<MemberNumber>(slot, {"owner"});
      const auto successor = narrow_at<MemberNumber>(slot, {"successor"});
      const SlotStage moving =
          flag_at(slot, {"successor_is_read"}) ? SlotStage::read_new : SlotStage::write_both;
      row.slots.push_back({owner, successor, successor != 0 ? moving : SlotStage::stable});
      if (flag_at(slot, {"dropping"}))
        row.slots.back().stage =
            flag_at(slot, {"is_read"}) ? SlotStage::drop_syncing : SlotStage::drop_unread;
      placement.grows = placement.grows || has_two_slots(row, owner);
    }
    row.fallbacks = numbers_at(reported, {"fallbacks"});
    row.leaving = numbers_at(reported, {"leaving"});
  }
  for (const Report& loss : elements_at(report, {"losses"}))
    placement.losses[narrow_at<PartitionId>(loss, {"partition"})] = number_at(loss, {"epoch"});
  return placement;
}

std::vector<MemberInfo> members_of_report(const Report& ring) {
  std::vector<MemberInfo> members;
  for (const Report& row : elements_at(ring, {"members"})) {
    MemberInfo& member = members.emplace_back();
    member.number = narrow_at<MemberNumber>(row, {"member"});
    member.labels = {text_at(row, {"dc"}), text_at(row, {"rack"}), text_at(row, {"host"})};
    member.weight = narrow_at<uint32_t>(row, {"weight"}, 1);
    for (const MemberState state : {MemberState::standby, MemberState::leaving, MemberState::dead})
      if (text_at(row, {"state"}) == to_string(state)) member.state = state;
  }
  return members;
}

Placement placement_of_report(const Report& keyspace) {
  Placement placement;
  placement.n = narrow_at<uint8_t>(keyspace, {"n"});
  for (const NOrigin origin : {NOrigin::chosen, NOrigin::automatic})
    if (text_at(keyspace, {"n_origin"}) == to_string(origin)) placement.n_origin = origin;
  if (const Report* counts = keyspace.find("copies_by_dc"))
    for (const auto& [dc, copies] : counts->members())
      placement.counts.push_back({dc, static_cast<uint8_t>(copies.as_unsigned().value_or(0))});
  return placement;
}

ClusterMap unchecked_map_of_report(const Report& ring) {
  ClusterMap map;
  map.cluster = ClusterId::from_hex(text_at(ring, {"cluster"})).value_or(ClusterId());
  map.epoch = number_at(ring, {"epoch"});
  map.partition_bits = static_cast<uint8_t>(std::countr_zero(number_at(ring, {"partitions"})));
  if (text_at(ring, {"release"}) == release_text(kOldestServedRelease))
    map.release = kOldestServedRelease;
  map.moves_paused = flag_at(ring, {"moves_paused"});
  map.members = members_of_report(ring);
  map.voters = numbers_at(ring, {"voters"});
  for (const Report& placement : elements_at(ring, {"placements"}))
    map.placements.push_back(table_of_report(placement));
  for (const Report& keyspace : elements_at(ring, {"keyspaces"}))
    add_reported_keyspace(keyspace, &map);
  return map;
}

std::optional<ClusterMap> map_of_report(const Report& ring) {
  ClusterMap map = unchecked_map_of_report(ring);
  if (!check(map)) return std::nullopt;
  return map;
}

}  // namespace kv
