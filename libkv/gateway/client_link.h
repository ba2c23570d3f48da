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
#include "libkv/wire/request_cost.h"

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
  /// `memory_bytes` is the gateway's setting. Each try copies its values, so only a part of that
  /// may be in flight.
  ClientLink(Session& session, size_t memory_bytes)
      : session_(session), memory_bytes_(memory_bytes) {
    session_.client().limit_bytes_in_flight(memory_bytes / 8);
  }

  void send(ClientMessage request, std::function<void(ClientReply)> done) override {
    Duration& time = std::visit([](auto& each) -> Duration& { return each.time_left; }, request);
    if (time == Duration::zero()) time = session_.settings().timeout;
    if (auto* put = std::get_if<msg::ClientPut>(&request))
      put->put = session_.client().next_put_id();
    if (auto* txn = std::get_if<msg::ClientTxn>(&request))
      txn->put = session_.client().next_put_id();
    const uint64_t flow = flow_of(request);
    session_.client().start_in_flow(flow, std::move(request),
                                    [this, done = std::move(done)](ClientReply reply) mutable {
                                      arrived_.emplace_back(std::move(done), std::move(reply));
                                    });
  }
  bool has_waiting(std::string_view keyspace) override {
    for (uint64_t flow = 0; flow < kLargeFlow; ++flow)
      if (session_.client().has_waiting(keyspace, flow)) return true;
    return false;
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

  Client& client() { return session_.client(); }
  ClusterId cluster() const { return session_.client().cluster(); }
  size_t memory_bytes() const { return memory_bytes_; }
  size_t held_bytes() const { return session_.client().held_bytes(); }
  /// Returns false if a write of this size should be refused. A single value may be larger than the
  /// memory.
  bool has_room_for(size_t value_bytes) const {
    return session_.client().held_request_bytes() <= memory_bytes_ / 8 ||
           held_bytes() + value_bytes <= memory_bytes_ / 4 * 3;
  }

  /// None: the time is disputed.
  void set_clock_offset(std::optional<std::chrono::microseconds> offset) { clock_offset_ = offset; }
  void hand_on_replies() {
    handing_.swap(arrived_);
    for (auto& [done, reply] : handing_) done(std::move(reply));
    handing_.clear();
  }

 private:
  static constexpr uint64_t kLargeFlow = std::variant_size_v<ClientMessage>;

  /// The kinds of small requests take turns with each other, and with the large writes.
  static uint64_t flow_of(const ClientMessage& request) {
    constexpr size_t kLargeBytes = 32U << 10;
    const size_t bytes =
        std::visit([](const auto& each) { return demand_of(each).bytes; }, request);
    return bytes > kLargeBytes ? kLargeFlow : request.index();
  }

  Session& session_;
  const size_t memory_bytes_;
  std::optional<std::chrono::microseconds> clock_offset_ = 0us;
  std::vector<std::pair<std::function<void(ClientReply)>, ClientReply>> arrived_, handing_;
};

}  // namespace kv
