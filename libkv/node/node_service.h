// kv-node: a replica behind messages. Serves what coordinators and kv-repairs ask; asks nobody but
// its own member's kv-gossip, for the map and for the voters' word on its start.
//
// The newest map it serves by is kept in its metadata, so that a restart never makes it older.
// Without sockets or threads: the event loop and the simulator drive it alike.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "libkv/base/environment.h"
#include "libkv/model/recent_times.h"
#include "libkv/node/disk_reserve.h"
#include "libkv/node/node_memory.h"
#include "libkv/node/node_start.h"
#include "libkv/node/replica.h"
#include "libkv/service/data_directory.h"
#include "libkv/service/dispatch.h"
#include "libkv/service/map_watch.h"
#include "libkv/service/outbox.h"
#include "libkv/storage/engine.h"
#include "libkv/transport/loop_handler.h"

namespace kv {

struct NodeSettings {
  ReplicaSettings replica;
  Duration tick_interval = 100ms;
  /// What the process may have resident, and what tells how much it has; 0 and empty where nobody
  /// bounds it (node_memory.h).
  uint64_t memory_bytes_max = 0;
  std::function<uint64_t()> resident_bytes;
  uint64_t disk_reserve_bytes = 0;  ///< Kept for deletes (disk_reserve.h).

  /// Called when nothing can be served from this directory any more; may be empty.
  std::function<void(const Error&)> give_up;
};

class NodeService final : public LoopHandler, private ReplicaAnswers, private ReplicaSignals {
 public:
  /// Takes up the map and the incarnation that the directory keeps. Everything handed in must
  /// outlive it. Errors: corrupt, format, io, no_space.
  static Result<std::unique_ptr<NodeService>> open(Environment& environment, Transport& transport,
                                                   DataDirectory& directory, Engine& engine,
                                                   const MemberInfo& self,
                                                   const NodeSettings& settings);

  void on_frame(PeerId from, Frame frame, Instant now) override;
  Instant next_wake() const override;
  void on_tick(Instant now) override;
  void end_of_turn(Instant now) override;

  /// Finishes what was begun and leaves the clean flag; then `stopped`. Turns go on meanwhile.
  void stop(std::function<void(const Status&)> stopped);

  uint64_t refused() const { return replica_->counters().refused; }

  Replica& replica() { return *replica_; }
  const StartCheck& start() const { return start_->check(); }

 private:
  struct Receiver;
  /// The sender of the requests that the service makes of its own replica.
  static constexpr Asker kSelf{~uint64_t{0}};

  NodeService(Environment& environment, Transport& transport, DataDirectory& directory,
              Engine& engine, const MemberInfo& self, const NodeSettings& settings,
              MapPointer held);

  void take_answer(Asker asker, const AnswerView& told) override;
  void on_own_roots(const msg::TreeRootsTold& told);
  size_t untaken_bytes(Asker asker) const override {
    return transport_.unsent_bytes(PeerId{asker.number});
  }

  void map_wanted(Epoch epoch) override { watch_.want(epoch); }
  void incarnation_drawn(uint64_t incarnation, uint64_t start_number) override;

  void watch_memory(Instant now);
  void watch_disk(Instant now);
  void take_newest_map();

  void on_map_kept(const MapPointer& map, const Status& kept);
  void show_start(Instant now);
  void go_on_stopping(Instant now);
  void watch_directory(Instant now);
  void give_map_to_gossip(const msg::ViewTold& told, Instant now);
  void accept_loss(const Report& arguments);
  void on_frame_of_another_cluster(PeerId from, const Frame& frame);
  void on_ask(PeerId from, const msg::Ask& ask);
  void tell_settings(PeerId from, const msg::Ask& ask);
  void tell_status(PeerId from, const msg::Ask& ask);
  void on_compact(PeerId from, const msg::Ask& ask);
  Report size_limits() const;
  void on_verify(PeerId from, const msg::Ask& ask);
  void on_accept_loss(PeerId from, const msg::Ask& ask);
  void on_vouch(PeerId from, const msg::Ask& ask);
  void explain(PeerId from, const msg::Ask& ask);
  Report verify(const Report& arguments);
  void tell_roots(PeerId from, const msg::Ask& ask);
  Report status() const;

  Environment& environment_;
  Transport& transport_;
  DataDirectory& directory_;
  Engine& engine_;
  const MemberInfo self_;
  const NodeSettings settings_;
  Outbox outbox_;
  MapWatch watch_;
  Environment replica_environment_;  ///< Its clock tells the cluster's time.
  std::unique_ptr<Replica> replica_;
  std::unique_ptr<NodeStart> start_;
  DispatchCounters frames_;
  MemoryWatch memory_;
  DiskReserve reserve_;
  uint64_t damaged_in_jobs_ = 0;  // As the engine last counted.
  bool disk_is_full_ = false;     ///< As it was told last.

  const Instant started_ = environment_.clock.now();
  std::optional<Instant> backlog_since_;  ///< Since when it has had hints or owed repairs.
  Instant next_tick_{};
  Instant next_directory_check_{};
  std::optional<Instant> gossip_lacks_map_since_;
  /// Set while a stop waits for the voters to record the last renewal of the start.
  std::function<void(const Status&)> stopped_;
  std::optional<Instant> stop_at_;

  bool map_is_being_kept_ = false;
  RecentTimes recent_syncs_;
  uint64_t syncs_ = 0, sync_nanoseconds_ = 0;  ///< The engine's counters, as last added to it.
  std::optional<Instant> map_again_at_;        ///< It could not be kept, and that was told.
  std::unordered_map<msg::RequestId, std::pair<PeerId, msg::RequestId>> root_askers_;
  LaneTasks tasks_;  // Last: its completions use what is above.
};

}  // namespace kv
