// kv-node: stores a member's share of the data.
#include <algorithm>

#include "daemons/daemon.h"
#include "libkv/base/limits.h"
#include "libkv/base/process_memory.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/node/node_memory.h"
#include "libkv/node/node_service.h"
#include "libkv/service/data_directory.h"

namespace {

/// How long a clean stop may take before it is given up; the log replays the rest.
constexpr kv::Duration kStopTimeout = std::chrono::seconds(20);

/// The allocator keeps freed blocks up to this size. Where memory allows, that includes values of a
/// megabyte. With a limit above 4 MiB, a memtable's aligned blocks would fragment the heap.
uint64_t kept_block_bytes(uint64_t memory_bytes) {
  constexpr uint64_t kShare = 64, kLeast = 128u << 10, kMost = 4u << 20;
  const uint64_t room = memory_bytes - kv::limits::node_memory_bytes_min;
  return std::clamp(room / kShare, kLeast, kMost);
}

class NodeDaemon final : public kv::Daemon {
 public:
  static kv::Result<std::unique_ptr<kv::Daemon>> open(const kv::DaemonWorld& world) {
    kv::settle_allocator(kept_block_bytes(world.node_memory_bytes));
    auto daemon = std::make_unique<NodeDaemon>();
    const std::string path = world.directory + "/node";
    KV_ASSIGN(daemon->directory_, kv::DataDirectory::open(world.environment, path,
                                                          kv::DaemonKind::node, world.self.number));
    kv::EngineOptions options;
    const kv::NodeMemory memory =
        kv::divide_node_memory(world.node_memory_bytes, world.value_bytes_max);
    options.memory_bytes = memory.storage_bytes;
    if (world.node_compression == "zstd") options.last_level_compression = kv::Compression::zstd;
    options.idle_after /= world.timer_speedup;
    options.group_prefix_bytes = kv::kPartitionPrefixBytes;
    // The engine also closes tables when their indexes exceed its memory budget.
    options.open_tables_max = world.descriptors / 4;
    KV_ASSIGN(daemon->engine_,
              kv::open_lsm_engine(world.environment, daemon->directory_->meta(), path, options));
    kv::NodeSettings settings;
    settings.replica.value_bytes_max = world.value_bytes_max;
    settings.replica.waiting_bytes_max = memory.waiting_bytes;
    settings.replica.scan_pages_at_once = memory.scan_pages;
    settings.replica.untaken_bytes_max = memory.untaken_bytes;
    settings.replica.copied_table_keys = memory.waiting_bytes / 512;
    settings.replica.timer_speedup = world.timer_speedup;
    settings.memory_bytes_max = world.node_memory_bytes;
    settings.resident_bytes = kv::resident_bytes;
    settings.disk_reserve_bytes = kv::limits::disk_reserve_bytes;
    settings.give_up = world.give_up;
    KV_ASSIGN(daemon->service_,
              kv::NodeService::open(world.environment, world.transport, *daemon->directory_,
                                    *daemon->engine_, world.self, settings));
    daemon->clock_ = &world.environment.clock;
    return daemon;
  }

  kv::LoopHandler& handler() override { return *service_; }

  kv::Status stop(kv::EventLoop& loop) override {
    std::optional<kv::Status> stopped;
    service_->stop([&](const kv::Status& status) { stopped = status; });
    const bool is_over = kv::finish(
        loop, *service_, *clock_, kStopTimeout, [&] { return stopped.has_value(); },
        [this] { return service_->refused(); });
    if (!is_over) return kv::fail(kv::ErrorKind::io, "log and metadata were not synced in time");
    loop.transport().close();
    KV_TRY(*stopped);
    return engine_->close();
  }

 private:
  std::unique_ptr<kv::DataDirectory> directory_;
  std::unique_ptr<kv::Engine> engine_;
  std::unique_ptr<kv::NodeService> service_;
  kv::Clock* clock_ = nullptr;
};

}  // namespace

int main(int argc, char** argv) {
  return kv::run_daemon(argc, argv, {kv::DaemonKind::node, "Store a member's share of the data"},
                        NodeDaemon::open);
}
