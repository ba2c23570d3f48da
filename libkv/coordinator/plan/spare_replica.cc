#include "libkv/coordinator/plan/spare_replica.h"

namespace kv {

MemberNumber spare_replica(const Plan& plan, MemberNumber minter) {
  // A replica that lacks the previous put, and whose clock is behind, must not become the minter.
  if (plan.keyspace->record_kind() == RecordKind::last_write_wins) return 0;
  MemberNumber spare = 0, spare_distance = 0;
  for (const Slot& slot : plan.list.slots) {
    const Candidate& replica = plan.candidate(slot.owner);
    const bool is_healthy = replica.live && !replica.backed_off && !replica.slow &&
                            !replica.is_skipped && !replica.full && !replica.cold;
    if (!is_healthy || !replica.near || members_of(slot).size() > 1) return 0;
    if (slot.owner == minter || replica.distance <= spare_distance) continue;
    spare = slot.owner;
    spare_distance = replica.distance;
  }
  return spare;
}

}  // namespace kv
