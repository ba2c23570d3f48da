// Runs a Watcher over a Client, for a thread that has nothing else to wait for. Not thread-safe.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "libkv/client/client.h"
#include "libkv/client/watcher.h"

namespace kv {

class BlockingWatch {
 public:
  /// `client` must outlive this, and must have no turn afterwards. `cluster_time` may block: it is
  /// called only for values that expire.
  BlockingWatch(Client& client, WatchTarget target, std::function<WallTime()> cluster_time)
      : client_(client),
        watcher_(std::move(target), client.next_put_id().client | 1),
        cluster_time_(std::move(cluster_time)) {}

  /// Waits for replies, for at most `limit` or until the descriptor `also` can be read. It then
  /// sends the watcher's requests, and returns its other actions, which may be none.
  WatcherActions next(Duration limit, int also = -1);
  /// As Watcher::is_quiet().
  bool is_quiet() const { return watcher_.is_quiet(); }

 private:
  Client& client_;
  Watcher watcher_;
  const std::function<WallTime()> cluster_time_;
  std::vector<std::pair<uint64_t, ClientReply>> replies_;
};

}  // namespace kv
