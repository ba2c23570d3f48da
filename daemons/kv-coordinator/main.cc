// kv-coordinator: takes clients' requests and talks to the replicas for them.
#include "daemons/daemon.h"
#include "libkv/base/host_clock.h"
#include "libkv/base/process_memory.h"
#include "libkv/coordinator/coordinator_service.h"

namespace {

/// A page of a scan has a megabyte, and there are a few of them at a time.
constexpr uint64_t kKeptBlockBytes = 4u << 20;
/// A stop waits so long for requests that are under way; the rest may be in doubt.
constexpr kv::Duration kStopTimeout = std::chrono::seconds(2);
/// A stop then gives each new connection this much time to send its first frame.
constexpr kv::Duration kFirstFrameTimeout = std::chrono::seconds(1);

kv::CoordinatorSettings settings_of(const kv::DaemonWorld& world) {
  kv::CoordinatorSettings settings;
  settings.value_bytes_max = world.value_bytes_max;
  settings.routing.patience = world.patience;
  settings.memory_bytes = world.coordinator_memory_bytes;
  settings.resident_bytes = kv::resident_bytes;
  settings.processor_use = kv::processor_use;
  settings.clock = kv::host_clock();
  return settings;
}

class CoordinatorDaemon final : public kv::Daemon {
 public:
  explicit CoordinatorDaemon(const kv::DaemonWorld& world)
      : clock_(world.environment.clock),
        service_(world.environment, world.transport, world.self, settings_of(world)) {
    world.admit([this](kv::BytesView key) {
      if (!service_.knows_clients()) return kv::KeyVerdict::not_known_yet;
      return service_.accepts_key(key) ? kv::KeyVerdict::accepted : kv::KeyVerdict::rejected;
    });
  }
  kv::LoopHandler& handler() override { return service_; }
  kv::Status stop(kv::EventLoop& loop) override {
    service_.take_no_more();
    kv::finish(
        loop, service_, clock_, kStopTimeout, [this] { return !service_.owes_answers(); },
        [this] { return service_.refused(); });
    // Only a client that has sent a frame can be told that its later ones were not read.
    loop.transport().stop_accepting();
    const kv::Instant end = clock_.now() + kFirstFrameTimeout;
    while (clock_.now() < end &&
           loop.transport().awaits_first_frame(clock_.now() - kFirstFrameTimeout))
      loop.turn(service_, std::chrono::milliseconds(50));
    service_.abandon_all();
    loop.transport().close();
    return {};
  }

 private:
  kv::Clock& clock_;
  kv::CoordinatorService service_;
};

}  // namespace

int main(int argc, char** argv) {
  return kv::run_daemon(
      argc, argv,
      {kv::DaemonKind::coordinator, "Serve clients by talking to the replicas of each key"},
      [](const kv::DaemonWorld& world) -> kv::Result<std::unique_ptr<kv::Daemon>> {
        kv::settle_allocator(kKeptBlockBytes);
        return std::make_unique<CoordinatorDaemon>(world);
      });
}
