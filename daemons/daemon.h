// What the four daemons share: parse, take settings, build the world (log, executor, loop), let the
// daemon open what it owns, listen, announce readiness, run until SIGTERM or SIGINT, stop cleanly.
#pragma once

#include <functional>
#include <memory>

#include "libkv/base/environment.h"
#include "libkv/base/result.h"
#include "libkv/net/event_loop.h"
#include "libkv/ring/cluster_map.h"
#include "libkv/transport/loop_handler.h"

namespace kv {

/// What a daemon is made of: opened before it listens, stopped after its last request.
class Daemon {
 public:
  virtual ~Daemon() = default;
  virtual LoopHandler& handler() = 0;
  /// Finishes what was begun; may run turns of the loop. Called once, after the signal.
  virtual Status stop(EventLoop& loop) = 0;
};

/// Turns the loop until `is_over`, for `limit` at most, and then until `refused` has not risen for
/// a moment: clients that were refused have turned elsewhere by then, and requests that are under
/// way to a daemon when it ends are in doubt. Returns false if it was not over in time.
bool finish(EventLoop& loop, LoopHandler& handler, Clock& clock, Duration limit,
            const std::function<bool()>& is_over, const std::function<uint64_t()>& refused);

struct DaemonWorld {
  Environment& environment;
  Transport& transport;
  MemberInfo self;
  std::string directory;  ///< The member's; each daemon keeps its own below it.
  std::vector<Endpoint> gossip_seeds;
  size_t value_bytes_max;
  uint64_t node_memory_bytes;
  uint64_t coordinator_memory_bytes;
  std::string node_compression;  ///< lz4 or zstd.
  uint32_t timer_speedup;        ///< Divides the intervals of background work.
  Duration patience;             ///< Of kv-coordinator with a silent replica.
  size_t descriptors;  ///< That the process may have; connections over ipc take at most half.
  /// Ends the daemon with this error as its last word, once the turn is over.
  std::function<void(const Error&)> give_up;
  /// Lets clients connect over tcp by keys of their own; without it only members can.
  std::function<void(Admission)> admit;
};

struct DaemonKindInfo {
  DaemonKind kind;
  const char* summary;
};

/// The whole of a daemon's main. Returns its exit code.
int run_daemon(int argc, char** argv, const DaemonKindInfo& info,
               const std::function<Result<std::unique_ptr<Daemon>>(const DaemonWorld&)>& open);

}  // namespace kv
