// A ClusterLink over a session's client. Replies are handed on outside the client's turn, so that
// their handlers may send again. Not thread-safe.
#pragma once

#include <algorithm>
#include <ctime>
#include <optional>
#include <utility>
#include <vector>

#include "libkv/command/report_path.h"
#include "libkv/command/session.h"
#include "libkv/gateway/cluster_link.h"

namespace kv {

/// Returns the cluster's time less this host's, from the answer to the verb `cluster`. This host's
/// clock is taken for right if the cluster's reading fell between `asked` and `answered`.
inline std::chrono::microseconds clock_offset_of(const Report& cluster, WallTime asked,
                                                 WallTime answered) {
  const WallTime read = wall_time_of(static_cast<int64_t>(number_at(cluster, {"cluster_time"})));
  if (read == WallTime()) return {};
  return read - std::clamp(read, asked, std::max(asked, answered));
}

class ClientLink final : public ClusterLink {
 public:
  explicit ClientLink(Session& session) : session_(session) {}

  void send(ClientMessage request, std::function<void(ClientReply)> done) override {
    Duration& time = std::visit([](auto& each) -> Duration& { return each.time_left; }, request);
    if (time == Duration::zero()) time = session_.settings().timeout;
    if (auto* put = std::get_if<msg::ClientPut>(&request))
      put->put = session_.client().next_put_id();
    if (auto* txn = std::get_if<msg::ClientTxn>(&request))
      txn->put = session_.client().next_put_id();
    session_.client().start(std::move(request),
                            [this, done = std::move(done)](ClientReply reply) mutable {
                              arrived_.emplace_back(std::move(done), std::move(reply));
                            });
  }
  Instant now() override { return session_.clock().now(); }
  Duration processor_time() override {
    timespec used{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
  }
  WallTime wall() override {
    return clock_offset_ ? session_.clock().wall() + *clock_offset_ : WallTime();
  }

  /// None: the time is disputed.
  void set_clock_offset(std::optional<std::chrono::microseconds> offset) { clock_offset_ = offset; }
  void hand_on_replies() {
    handing_.swap(arrived_);
    for (auto& [done, reply] : handing_) done(std::move(reply));
    handing_.clear();
  }

 private:
  Session& session_;
  std::optional<std::chrono::microseconds> clock_offset_ = 0us;
  std::vector<std::pair<std::function<void(ClientReply)>, ClientReply>> arrived_, handing_;
};

}  // namespace kv
