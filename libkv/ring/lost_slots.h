// Counts the slots of a partition that may lack acknowledged writes. If they form a write quorum, a
// write may be gone from every copy. kv-repair then ends no refill, and kv-status reports a loss,
// so both count here. Pure.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/ring/cluster_map.h"
#include "libkv/ring/slot_members.h"

namespace kv {

/// `whole`: the members that are not dead and have lost nothing.
///
/// A successor stands for its slot from the moment that it is read. While N rises, a member has two
/// slots, and stands for only one of them: the quorums have grown by a slot, but the writes from
/// before that step have no additional copy yet (raise_copies.h).
inline size_t lost_slots(std::span<const Slot> slots, std::set<MemberNumber> whole) {
  size_t lost = 0;
  for (const Slot& slot : slots) {
    if (slot.stage == SlotStage::read_new && whole.contains(slot.successor)) continue;
    if (whole.erase(slot.owner) == 0) ++lost;
  }
  return lost;
}

/// The slots that acknowledge a write in a keyspace.
struct WriteRule {
  bool is_cp = false;
  bool is_local = false;  ///< A majority in any one data centre is enough.
  size_t w = 0;           ///< Used if neither is set.
};

inline WriteRule write_rule_of(const Keyspace& keyspace) {
  return {keyspace.kind == KeyspaceKind::cp, keyspace.w_quorum == Quorum::local, keyspace.w};
}

/// Returns true if the lost slots alone may have acknowledged a write. `dc_of` returns the data
/// centre of a member.
template <typename DcOf>
bool is_quorum_lost(const WriteRule& quorum, std::span<const Slot> slots,
                    const std::set<MemberNumber>& whole, DcOf dc_of) {
  if (quorum.is_cp) return lost_slots(slots, whole) >= majority_of(slots);
  if (!quorum.is_local || KV_PLANTED(lose_local_quorums_silently))
    return lost_slots(slots, whole) >= quorum.w;
  std::map<std::string, std::vector<Slot>> by_dc;
  for (const Slot& slot : slots) by_dc[dc_of(reader_of(slot))].push_back(slot);
  return std::any_of(by_dc.begin(), by_dc.end(), [&whole](const auto& dc) {
    return lost_slots(dc.second, whole) > dc.second.size() / 2;
  });
}

inline bool is_quorum_lost(const ClusterMap& map, const Keyspace& keyspace,
                           std::span<const Slot> slots, const std::set<MemberNumber>& whole) {
  return is_quorum_lost(write_rule_of(keyspace), slots, whole,
                        [&map](MemberNumber member) { return map.member(member)->labels.dc; });
}

}  // namespace kv
