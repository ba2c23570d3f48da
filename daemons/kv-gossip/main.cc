// kv-gossip: tells who is alive, keeps the cluster map, votes on its changes.
#include "daemons/daemon.h"
#include "libkv/base/process_memory.h"
#include "libkv/gossip/gossip_service.h"
#include "libkv/service/data_directory.h"

namespace {

class GossipDaemon final : public kv::Daemon {
 public:
  static kv::Result<std::unique_ptr<kv::Daemon>> open(const kv::DaemonWorld& world) {
    auto daemon = std::make_unique<GossipDaemon>();
    KV_ASSIGN(daemon->directory_,
              kv::DataDirectory::open(world.environment, world.directory + "/gossip",
                                      kv::DaemonKind::gossip, world.self.number));
    KV_ASSIGN(daemon->service_,
              kv::GossipService::open(
                  world.environment, world.transport, *daemon->directory_, world.self,
                  {.seeds = world.gossip_seeds, .resident_bytes = kv::resident_bytes}));
    daemon->clock_ = &world.environment.clock;
    return daemon;
  }
  kv::LoopHandler& handler() override { return *service_; }
  /// Goes on for a moment: a kv-node that was signalled at the same time renews its start.
  kv::Status stop(kv::EventLoop& loop) override {
    constexpr kv::Duration kLinger = std::chrono::milliseconds(100);
    for (const kv::Instant end = clock_->now() + kLinger; clock_->now() < end;)
      loop.turn(*service_, kLinger / 10);
    return {};
  }

 private:
  std::unique_ptr<kv::DataDirectory> directory_;
  std::unique_ptr<kv::GossipService> service_;
  kv::Clock* clock_ = nullptr;
};

}  // namespace

int main(int argc, char** argv) {
  return kv::run_daemon(argc, argv,
                        {kv::DaemonKind::gossip, "Tell who is alive and keep the cluster map"},
                        GossipDaemon::open);
}
