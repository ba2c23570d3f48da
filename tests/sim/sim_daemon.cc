#include "tests/sim/sim_daemon.h"

#include "tests/kit/memory_engine.h"
#include "tests/sim/history.h"

namespace kv {

SimDaemon::SimDaemon(const SimDaemonWorld& world, DaemonKind kind, const SimProcessOptions& options)
    : sim_environment_(world.scheduler, world.disk, world.log, options),
      process_(world.network, world.host, world.self.endpoint(kind)),
      executor_(sim_environment_.environment().executor, process_),
      environment_{sim_environment_.environment().files, sim_environment_.environment().clock,
                   executor_, world.log, sim_environment_.environment().entropy} {}

SimDaemon::~SimDaemon() {
  sim_environment_.kill();
  process_.detach();
}

Result<std::unique_ptr<SimDaemon>> SimDaemon::start(const SimDaemonWorld& world, DaemonKind kind,
                                                    const SimProcessOptions& options) {
  std::unique_ptr<SimDaemon> daemon(new SimDaemon(world, kind, options));
  KV_TRY(daemon->open(world, kind));
  daemon->process_.drive(daemon->node_ ? daemon->node_.get() : daemon->other_.get());
  return daemon;
}

Status SimDaemon::open(const SimDaemonWorld& world, DaemonKind kind) {
  switch (kind) {
    case DaemonKind::node:
      return open_node(world);
    case DaemonKind::gossip:
      return open_gossip(world);
    case DaemonKind::coordinator: {
      CoordinatorSettings settings;
      settings.clock = kSimClock;
      settings.routing.patience = world.patience;
      // Each coordinator reports that it is saturated in 4 of every 12 seconds, at its own times.
      settings.processor_use = [this, shift = 2s * world.self.number] {
        const Duration time = environment_.clock.now().time_since_epoch() + shift;
        return ThreadUses{{"", {.running = time / 12s * 4s + std::min<Duration>(time % 12s, 4s)}}};
      };
      // A real coordinator reads its clock for each frame. Here, a turn's time passes in one piece.
      if (world.has_slow_processors) settings.busy_max = 2s;
      other_ = std::make_unique<CoordinatorService>(environment_, process_, world.self, settings);
      return {};
    }
    case DaemonKind::repair: {
      RepairSettings settings;
      // A partition has few keys here. Copies and exchanges are to take several pages.
      settings.anti_entropy.exchange.keys_per_page = 8;
      settings.anti_entropy.exchange.records_per_fetch = 4;
      settings.anti_entropy.exchange.copy_from = 2;
      settings.anti_entropy.exchange.walk_bytes_max = 2000;
      settings.purges.walk_bytes_max = world.purge_walk_bytes;
      // Every third member copies no tables, so that its exchanges have much to do.
      settings.anti_entropy.exchange.records_per_copied_page = world.self.number % 3 == 0 ? 0 : 4;
      settings.purges.interval = 1s;
      settings.purges.always_leads = world.all_purge;
      if (world.hasty_purges) {
        settings.purges.interval = 200ms;
        settings.purges.answer_timeout = 2s;
        settings.purges.run_max = 20s;
        settings.purges.lists_at_once = 16;
      }
      other_ = std::make_unique<RepairService>(environment_, process_, world.self, settings);
      return {};
    }
  }
  return {};
}

Status SimDaemon::open_node(const SimDaemonWorld& world) {
  const std::string path = "member/node";
  KV_ASSIGN(directory_,
            DataDirectory::open(environment_, path, DaemonKind::node, world.self.number));
  const auto open_engine = world.memory_engine ? open_memory_engine : open_lsm_engine;
  KV_ASSIGN(engine_, open_engine(environment_, directory_->meta(), path, world.engine));
  NodeSettings settings;
  settings.disk_reserve_bytes = world.disk_reserve_bytes;
  // Each partition in the time of a run: leaves that differ are a violation (sim_run.cc).
  settings.replica.check_interval = 300ms;
  settings.replica.purge_age = History::kPurgeAge;
  settings.replica.purge_sweep_interval = 10s;
  settings.replica.purge_dead_min = 1;
  settings.replica.change_ring_keys = 48;
  settings.replica.copied_table_keys = 6;
  if (world.has_small_budgets) {
    settings.replica.hint_bytes_max = 4000;
    settings.replica.waiting_bytes_max = 500;
    settings.replica.parked_steps_max = 2;
    settings.replica.siblings_max = 3;
  }
  if (world.hasty_purges) settings.replica.clock_pairs_max = kHastyClockPairsMax;
  KV_ASSIGN(node_,
            NodeService::open(environment_, process_, *directory_, *engine_, world.self, settings));
  return {};
}

Status SimDaemon::open_gossip(const SimDaemonWorld& world) {
  KV_ASSIGN(directory_, DataDirectory::open(environment_, "member/gossip", DaemonKind::gossip,
                                            world.self.number));
  KV_ASSIGN(auto gossip, GossipService::open(environment_, process_, *directory_, world.self,
                                             GossipSettings{world.seeds}));
  gossip_ = gossip.get();
  other_ = std::move(gossip);
  return {};
}

void SimDaemon::stop(std::function<void(const Status&)> stopped) {
  node_->stop(std::move(stopped));
}

Status SimDaemon::close() {
  return engine_->close();
}

}  // namespace kv
