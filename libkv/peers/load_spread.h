// Chooses among the coordinators that a client can use. Members are named by their positions in the
// route table.
//
// A frame costs far more than a request in it, so the choice depends on the requests in flight:
//
//                a read goes to             a write goes to
//     a few      the best-ranked replica    the first replica
//     a batch    the best-ranked replica    the best-ranked replica      (member_ranking.h)
//     many       each replica in turn       the first replica
//
// The first replica mints a put, and leads the rounds of a cp key that several clients write. The
// ring gives each member its share of first slots. A large value counts as many requests. The last
// row also applies while a coordinator is a bottleneck: it is short of processor time, or refuses
// requests. If it lets even probes wait, that row applies for a short trial.
//
// A coordinator reads its own kv-node, and then the replica with the next member number
// (coordinator/read/get_messages.h). So when reads take turns, they prefer the replica that the
// next one follows most closely. That leaves each coordinator with few peers, and with full frames:
//
//     members    1  2  3  4  5  6  7  8  9
//     replicas      ●           ●  ●            6 coordinates, and asks 7
//
// A member that has had more than its share of requests loses such choices. Requests are counted in
// steps of dozens or hundreds, so consecutive ones make the same choice and share a frame.
//
// A replica on the client's own host comes first, and a slow one last (peers/slow_members.h).
// Like the mints, ap puts go to the next replica while the cluster passes the first one over.
//
// Pure. Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "libkv/peers/member_ranking.h"
#include "libkv/peers/route.h"
#include "libkv/peers/slow_members.h"

namespace kv {

class LoadSpread {
 public:
  struct Target {
    size_t member = 0;
    bool is_on_own_host = false;
    Epoch epoch = 0;  ///< The newest that its coordinator has shown.
  };
  /// Clients of one thread and one cluster may share this, and then choose like a single client.
  struct Shared {
    explicit Shared(uint64_t seed) : ranking(seed) {}

    MemberRanking ranking;
    SlowMembers slow_reads, slow_writes;
    msg::Members skipped;  ///< By the latest report of a coordinator.
    size_t in_flight = 0;
    uint64_t requests_without_ring = 0;
    unsigned contention = 0;  ///< Rises when a cp write is handed on, and falls with other writes.
    /// The hash of each such key, and when it was first handed on. A key may displace another.
    std::vector<std::pair<uint64_t, Instant>> handed_keys;
    Instant batches_until{}, many_until{}, spreads_until{}, contended_until{};
  };

  explicit LoadSpread(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {}

  /// Clears the targets. The counts are kept unless the number of members changes.
  void set_members(const std::vector<msg::RouteMember>& members);
  /// Sets the members that may be chosen.
  void set_targets(std::vector<Target> targets);
  bool has_targets() const { return !targets_.empty(); }
  double rank_of(size_t member) const { return members_[member].ranked->rank; }

  /// These count a request for all clients that share this. They return the number of requests that
  /// began before their client asked for the ring, and of those for the member's keys in this
  /// second.
  uint64_t count_request_without_ring() { return ++shared_->requests_without_ring; }
  unsigned count_demand(size_t member, Instant now);

  void on_begin() { ++shared_->in_flight; }
  void on_end() { --shared_->in_flight; }
  /// Counts the requests that wait in the client as part of its load.
  void on_waiting(size_t requests, Instant now) {
    note_load(shared_->in_flight + requests, 0, now);
  }
  /// Returns a replica if one is a target, or else another target. Counts the request.
  std::optional<size_t> choose(const Route& route, Instant now);
  /// Returns the replica that would get all such requests if it were a target, if there is one.
  std::optional<size_t> favourite(const Route& route, Instant now) const;
  /// The member has served a get or put with a value of this size at the first try.
  void on_get_done(size_t member, size_t bytes, Duration latency, Instant now);
  void on_put_done(size_t member, size_t bytes, Duration latency, Instant now);
  /// A coordinator has met another one's rounds, and passed a cp write on to the first replica.
  void on_handed_on(uint64_t key_hash, Instant now);
  void on_overloaded(size_t member, Instant now);

  /// The answer to a probe has taken `delay` longer than the fastest one on its connection.
  void on_report(size_t member, const msg::Routes& report, Duration delay, Instant now);
  bool is_saturated(size_t member, Instant now) const {
    return now < members_[member].ranked->saturated_until;
  }

  /// See MemberRanking.
  void reseed(uint64_t seed) { shared_->ranking.reseed(seed); }
  bool take_due_report(size_t member, Instant now);

 private:
  struct Member {
    MemberNumber number = 0;
    MemberRanking::Member* ranked = nullptr;
    std::optional<size_t> target;  ///< Its position in targets_.
    uint32_t requests = 0;         ///< Halved from time to time.
    uint32_t step = 1;             ///< Requests are counted in these units; by its weight.
  };
  enum class Order { slots, ranks, turns };

  void forget_lag(size_t member, size_t steps);
  void note_load(size_t requests, size_t bytes_each, Instant now);
  Order order_for(const Route& route, Instant now) const;
  const Target* last_writer(const Route& route, Instant now) const;
  bool is_bottleneck(size_t member, Instant now) const;
  void note_probe_delay(size_t member, Duration delay, Instant now);
  bool is_skipped(size_t member) const;
  bool is_slow(size_t member, Instant now) const;
  bool avoids(size_t member, const Route& route, Order order, Instant now) const;
  const Target* best_replica(const Route& route, Order order, Instant now) const;
  const Target* best_other(const Route& route, Order order, Instant now) const;
  size_t distance_to_next(size_t member, const Route& route) const;
  size_t steps_of(size_t member) const { return members_[member].requests / members_[member].step; }
  void count(size_t member, uint32_t requests);

  std::shared_ptr<Shared> shared_;
  std::vector<Member> members_;
  std::vector<Target> targets_;
  size_t counted_ = 0;  ///< Requests since the counts were halved.
};

}  // namespace kv
