#include "tests/sim/transaction_faults.h"

#include <utility>

namespace kv {

void TransactionFaults::saw_accept(SimHost from, const msg::RegisterStep& accept) {
  const SharedIntent& intent = accept.record.intent;
  if (std::exchange(proposed_[std::string(accept.key.view())], intent) == intent) return;
  if (from > cluster_.members().size() || !random_.chance(share_)) return;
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
  SimNetwork& network = cluster_.network();
  for (SimHost other = 1; other <= cluster_.members().size(); ++other) {
    network.cut(host, other);
    cluster_.scheduler().after(time, [&network, host, other] { network.heal(host, other); });
  }
}

}  // namespace kv
