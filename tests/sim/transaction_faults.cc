#include "tests/sim/transaction_faults.h"

#include <utility>

namespace kv {

namespace {

void cut_for(SimCluster& cluster, SimHost from, SimHost to, Duration time) {
  SimNetwork& network = cluster.network();
  network.cut(from, to);
  cluster.scheduler().after(time, [&network, from, to] { network.heal(from, to); });
}

/// Leaves the outcome of a staged attempt to the settlers. Either its locks miss some members, or
/// their answers are lost, and the coordinator stalls for longer than the intent's patience.
void hit_staged_locks(SimCluster& cluster, SimHost from, const Intent& intent, Random& random) {
  const bool loses_answers = random.chance(0.2);
  for (SimHost other = 1; other <= cluster.members().size(); ++other) {
    if (loses_answers) {
      cut_for(cluster, other, from, 20ms);
    } else if (random.chance(0.5)) {
      cut_for(cluster, from, other, 1us);
    }
  }
  if (loses_answers)
    cluster.members()[from - 1]->stall(DaemonKind::coordinator, intent.patience + 200ms);
}

}  // namespace

void TransactionFaults::saw_accept(SimHost from, const msg::RegisterStep& accept) {
  const SharedIntent& intent = accept.record.intent;
  if (std::exchange(proposed_[std::string(accept.key.view())], intent) == intent) return;
  if (from > cluster_.members().size()) return;
  if (intent.is_pending() && intent->is_staged && !intent->others.empty() &&
      random_.chance(25 * share_))
    return hit_staged_locks(cluster_, from, *intent, random_);
  if (!random_.chance(share_)) return;
  SimMember& member = *cluster_.members()[from - 1];
  const Duration time = 1ms * static_cast<int>(1 + random_.below(random_.chance(0.8) ? 500 : 1500));
  const uint64_t fault = random_.below(5);
  // Only the coordinator's own kv-node gets this accept.
  if (fault == 0 || random_.chance(0.5)) silence(from, random_.chance(0.5) ? time : 1us);
  if (fault == 1) {
    cluster_.scheduler().after(1us * random_.below(300),
                               [&member] { member.kill(DaemonKind::coordinator); });
    cluster_.scheduler().after(
        time, [&member] { static_cast<void>(member.start(DaemonKind::coordinator)); });
  } else if (fault > 1) {
    member.stall(DaemonKind::coordinator, time);
  }
}

void TransactionFaults::silence(SimHost host, Duration time) {
  for (SimHost other = 1; other <= cluster_.members().size(); ++other)
    cut_for(cluster_, host, other, time);
}

}  // namespace kv
