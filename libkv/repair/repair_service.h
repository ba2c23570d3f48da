// kv-repair: hands hints back, keeps its member's partitions equal with their other copies, and
// leads their moves and purges where it is the first that runs.
//
// Keeps no data; all it knows it asks of kv-nodes. Without sockets or threads: the event loop and
// the simulator drive it alike.
#pragma once

#include "libkv/base/environment.h"
#include "libkv/repair/machines/anti_entropy.h"
#include "libkv/repair/machines/hint_replay.h"
#include "libkv/repair/machines/mover.h"
#include "libkv/repair/machines/purger.h"
#include "libkv/repair/machines/round_queue.h"
#include "libkv/service/dispatch.h"
#include "libkv/service/map_watch.h"
#include "libkv/service/outbox.h"
#include "libkv/transport/loop_handler.h"

namespace kv {

struct RepairSettings {
  HintReplay::Settings hints;
  AntiEntropy::Settings anti_entropy;
  Mover::Settings moves;
  Purger::Settings purges;
  uint64_t (*resident_bytes)() = nullptr;  ///< Measures the process for its status, if set.
};

/// Returns the default settings, with the intervals between pieces of work divided by
/// `timer_speedup`. Timeouts stay as they are. REQUIRES: timer_speedup >= 1.
RepairSettings repair_settings(uint32_t timer_speedup);

class RepairService final : public LoopHandler {
 public:
  RepairService(Environment& environment, Transport& transport, const MemberInfo& self,
                const RepairSettings& settings);

  void on_frame(PeerId from, Frame frame, Instant now) override;
  Instant next_wake() const override;
  void on_tick(Instant now) override;
  void end_of_turn(Instant now) override;

 private:
  struct Receiver;

  void perform();
  bool is_beyond_host(MemberNumber member) const;
  void on_view();
  Report status(Instant now) const;
  Report proofs(Instant now) const;

  Environment& environment_;
  Transport& transport_;
  uint64_t (*const resident_bytes_)();
  const MemberInfo self_;
  Outbox outbox_;
  MapWatch watch_;
  const uint64_t process_;  // A random number, by which an admin notices a restart.
  Calls calls_;
  HintReplay hints_;
  AntiEntropy anti_entropy_;
  Mover mover_;
  Purger purger_;
  RoundQueue rounds_;
  DispatchCounters counters_;
};

}  // namespace kv
