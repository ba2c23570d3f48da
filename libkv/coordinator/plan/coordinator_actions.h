// What the coordinator's machines (put, get, scan) ask of the service around them.
//
// A machine never sends: it appends to the CoordinatorActions it is handed, and the service does
// what stands there and hands in an empty one the next time. Request ids are `base + k`, where base
// is the operation's number << 16: the service finds the machine of an answer by `id >> 16`.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "libkv/base/assert.h"
#include "libkv/base/time.h"
#include "libkv/model/transfers.h"
#include "libkv/protocol/messages/client_messages.h"
#include "libkv/protocol/messages/node_messages.h"

namespace kv {

class Routing;

/// The present, handed in with every event: machines have no clock.
struct Moment {
  Instant now{};
  WallTime wall{};  ///< Decides what is shown as expired. It is 1970 while the time is disputed.
  /// Set only while the time is disputed (protocol/cluster_time.h): the host's clock.
  std::optional<WallTime> disputed = {};
  Duration paused{};  ///< The sum of this process's pauses so far.
  /// Knows how long members have been silent. If null, a request knows only its own waits.
  const Routing* routing = nullptr;

  /// Returns the time for ballots and timestamps, whose safety does not depend on it.
  WallTime best_guess() const { return disputed.value_or(wall); }
  /// Returns the latest time that it may be: a value that expires by then may have expired.
  WallTime latest() const { return disputed ? WallTime::max() : wall; }
  /// Returns true if the time is disputed, and a value of the record has expired by the host's
  /// clock. A read can then neither return that value nor hide it.
  bool doubts_expiry_in(const Record& record) const {
    return disputed && std::ranges::any_of(record.siblings, [this](const Sibling& sibling) {
             return !sibling.tombstone && sibling.is_dead(*disputed);
           });
  }
};

/// The reason that a coordinator gives when it refuses a request that needs the time.
inline constexpr const char* kTimeIsDisputed =
    "the request needs the cluster's time, which is disputed, as no second clock confirms this "
    "member's: start the other members, or correct the clock that kv-status names";

constexpr unsigned kRequestIdBits = 16;  ///< Of an operation's own requests.

struct ToNode {
  template <typename M>
  ToNode(MemberNumber member, M&& request) : to(member), message(std::forward<M>(request)) {}
  template <typename M>
  ToNode(MemberNumber member, std::in_place_type_t<M> type) : to(member), message(type) {}

  MemberNumber to = 0;
  std::variant<msg::Mint, msg::Merge, msg::Read, msg::ScanPage, msg::Owe, msg::FindPut,
               msg::RegisterStep>
      message;
};

/// What an operation learnt of a member, for Routing.
struct MemberNote {
  enum class Kind {
    answered,          ///< Without a sync, after `latency`.
    answered_durable,  ///< After a sync, after `latency`.
    timed_out,         ///< Its answer is late.
    stops,             ///< It says that it ends soon.
  };
  MemberNumber member = 0;
  Kind kind = Kind::answered;
  Duration latency{};
  msg::NodeTime told{};  ///< The member's clock, where the answer told it.
};

struct CoordinatorActions {
  std::vector<ToNode> to_nodes;
  std::optional<ClientReply> reply;
  std::optional<msg::Underway> underway;  ///< For the client, who then waits longer.
  /// Rounds serve several clients: each one's reply, by the number that add() was given.
  std::vector<std::pair<uint64_t, ClientReply>> replies;
  std::vector<Instant> arrivals;  ///< Of the requests that `replies` answers, in the same order.
  /// Clients that wait for a transfer, by the same numbers; 0 is the operation's own client.
  std::vector<std::pair<uint64_t, msg::Underway>> underways;
  std::vector<MemberNote> notes;
  /// The plan is too old: call replan() once a map of this epoch or later is here.
  std::optional<Epoch> replan;
  /// Call on_tick() then; takes the place of what was asked for before. Empty: at no time.
  std::optional<Instant> wake_at;
  bool finished = false;  ///< Nothing more will come of the machine: destroy it.
  /// One trip did not do for a linearizable get: it goes on as a round (register_machine.h).
  bool needs_round = false;
  /// Others bid for the same key: one coordinator is to have all its rounds.
  bool outbid = false;

  /// Appends an empty request, to be filled in before the next is added.
  template <typename M>
  M& add(MemberNumber to) {
    return std::get<M>(to_nodes.emplace_back(to, std::in_place_type<M>).message);
  }
};

/// While a client waits, one answer has no more than such a part of the time that is left.
inline Duration part_of_time(Duration left, int parts) {
  return std::max<Duration>(left / parts, std::chrono::milliseconds(1));
}

/// Draws an operation's request ids. REQUIRES: fewer than 2^16 are drawn; a put's and a get's
/// bounds on attempts and sends see to that, a scan looks at what is left.
class RequestIds {
 public:
  explicit RequestIds(msg::RequestId base) : base_(base) {}
  msg::RequestId draw() {
    KV_ASSERT(next_ < (1u << kRequestIdBits));
    return base_ + next_++;
  }
  size_t left() const { return (1u << kRequestIdBits) - next_; }

 private:
  msg::RequestId base_;
  uint32_t next_ = 0;
};

/// What a machine's parts are handed while an event is taken.
struct Step {
  const Moment& at;
  RequestIds& ids;
  CoordinatorActions& out;

  Instant now() const { return at.now; }
  /// Zero once it has passed.
  Duration until(Instant moment) const { return std::max(Duration::zero(), moment - at.now); }
  Duration part_until(Instant deadline, int parts) const {
    return part_of_time(deadline - at.now, parts);
  }
  template <typename M>
  void send(MemberNumber to, M&& message) const {
    out.to_nodes.emplace_back(to, std::forward<M>(message));
  }
  void note_answered(MemberNumber member, Instant sent, bool durable,
                     const msg::NodeTime& told = {}) const {
    const auto kind = durable ? MemberNote::Kind::answered_durable : MemberNote::Kind::answered;
    out.notes.push_back({member, kind, at.now - sent, told});
  }
  /// Moves a request's deadline to the end of a transfer, and has the client wait for it. The
  /// client waits a little longer, so that it hears of the next extension or of the failure.
  void wait_for_transfer(Instant end, msg::RequestId request, Instant* deadline,
                         uint64_t client = 0) const {
    constexpr Duration kClientMargin = 1s;
    if (end <= at.now) return;
    *deadline = std::max(*deadline, end);
    out.underways.emplace_back(client, msg::Underway{request, end - at.now + kClientMargin});
  }
  void note_stops(MemberNumber member) const {
    out.notes.push_back({member, MemberNote::Kind::stops, Duration::zero(), {}});
  }
  void note_timed_out(MemberNumber member) const {
    out.notes.push_back({member, MemberNote::Kind::timed_out, Duration::zero(), {}});
  }
};

/// The earlier of what is there; for the wake-ups of several parts.
inline std::optional<Instant> earlier(std::optional<Instant> a, std::optional<Instant> b) {
  if (!a) return b;
  if (!b) return a;
  return *a < *b ? a : b;
}
inline Instant earlier(Instant a, const std::optional<Instant>& b) {
  return b && *b < a ? *b : a;
}

}  // namespace kv
