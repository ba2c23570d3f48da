// Chooses the coordinator for each request of a client.
//
// Without routing, that is the *listed* endpoint which answered last, and after a failure the next
// one in the list. With routing, the router also learns the ring, connects to further coordinators,
// and sends each request to one of its key's replicas (peers/load_spread.h):
//
//   listed endpoint ── GetRoutes ──▶ the ring, and its cluster and data centre: the client's *home*
//   member of the ring ── needed ──▶ connected ── GetRoutes ──▶ confirmed ──▶ gets requests
//
// Routes are a hint. Any coordinator serves any key, so a wrong route only costs a hop.
//
// - A learned coordinator gets no request until it has answered on its present connection, as the
//   expected member of the home. So an address that the client cannot reach delays nothing.
// - The home changes only when a listed endpoint elsewhere serves a request, because local-quorum
//   means the coordinator's data centre. If the home still serves other keyspaces, only that
//   request's keyspace moves (keyspace_places.h).
// - The requests for one key follow each other where their order matters (key_pins.h).
// - A coordinator that is slow to answer is probed. If the probe stays unanswered, too, it gets no
//   new requests until it speaks again. After a longer silence, it must also pass its probation
//   (peers/probation.h), which belongs to the member and outlives the connection.
// - A coordinator may name a member whose link is bad. The client then avoids that one, too, and
//   need not lose writes to find out.
// - A client with little load keeps two coordinators, which it draws at random.
//
// Coordinators are named by numbers: the listed ones first, in their order. The number of a learned
// one is used again after its connection has ended. An endpoint that is listed twice in a row is a
// pair of *twins*: two connections to a name, which may lead to different members.
//
// router.cc routes the requests. router_connections.cc follows the ring, and decides which
// connections to make, probe and close.
//
// Pure; deterministic from the seed. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "libkv/client/clock_offset.h"
#include "libkv/client/key_pins.h"
#include "libkv/client/keyspace_places.h"
#include "libkv/client/route_table.h"
#include "libkv/peers/backoff.h"
#include "libkv/peers/load_spread.h"
#include "libkv/peers/probation.h"
#include "libkv/transport/retry_budget.h"
#include "libkv/transport/transport.h"

namespace kv {

struct RouterSettings {
  bool enabled = false;
  /// The ring is asked for after so many requests, or with a request that comes a second after the
  /// first. Here and for `demand_min`, the routers with the same `shared` count together.
  unsigned requests_before_ring = 32;
  size_t connections_min = 2;    ///< To learned coordinators, however light the load is.
  size_t connections_max = 128;  ///< To learned coordinators.
  /// A member is needed once it holds the keys of so many requests within a second.
  unsigned demand_min = 32;
  Duration needed_for = 60s;     ///< It then stays needed for this time.
  Duration probe_interval = 5s;  ///< Keeps a coordinator's clock, epoch and health up to date.
  Duration silence = 200ms;      ///< The waits for replies and probes derive from this.
  std::shared_ptr<LoadSpread::Shared> shared = nullptr;  ///< If null, the router has its own.
  /// Another router with the same `shared` watches the members' load. This one connects only to
  /// those that it sends to.
  bool is_follower = false;
};

struct RouterActions {
  struct Probe {
    size_t coordinator = 0;
    msg::GetRoutes message;
  };
  /// Each is to end in on_connected() or on_disconnected().
  std::vector<size_t> connect;
  std::vector<Probe> probes;
  /// Close those from which no reply is due, and call on_disconnected(). The rest are named again.
  std::vector<size_t> close;
};

class Router {
 public:
  /// `clock` names the client's monotonic clock (base/host_clock.h). REQUIRES: !listed.empty().
  Router(const std::vector<Endpoint>& listed, const RouterSettings& settings, uint64_t seed,
         uint64_t clock);

  /// Asks for the ring without waiting for requests, if routing is enabled.
  void start(Instant now);

  /// Ranks the members anew, so that a child process does not prefer those of its parent.
  void reseed(uint64_t seed) { spread_.reseed(seed); }

  size_t size() const { return coordinators_.size(); }
  const Endpoint& endpoint(size_t coordinator) const { return coordinators_[coordinator].endpoint; }
  bool is_listed(size_t coordinator) const { return coordinator < listed_; }
  /// Returns a few healthy coordinators of the home, for questions on other connections.
  std::vector<Endpoint> healthy_endpoints() const;

  // Requests. ClientRequest makes these calls.

  /// Returns the coordinator for the first try. Call end() with the same request later.
  size_t begin(const ClientMessage& request, Instant now);
  void end(const ClientMessage& request);
  /// Reports the number of requests that wait in the client for their first try.
  void on_waiting(size_t requests, Instant now) { spread_.on_waiting(requests, now); }
  /// Later requests for the key follow this one to its new coordinator.
  void on_retry(const ClientMessage& request, size_t coordinator);
  /// For a moment after the last connection to the home has ended, others may yet be made. Returns
  /// how long a retry should wait for that before it goes to this coordinator.
  Duration wait_before(size_t coordinator, Instant now) const;
  /// Returns the coordinators to try after `first`: two more of the home, and the listed ones.
  std::vector<size_t> alternatives(size_t first) const;
  bool may_use(size_t coordinator) const {
    return is_listed(coordinator) ? !coordinators_[coordinator].is_unused_twin
                                  : is_home(coordinator);
  }
  /// Returns the partition of the request's key, or 0 if that is not known.
  uint32_t partition_of(const ClientMessage& request) const;
  bool is_routing() const { return is_routing_ && spread_.has_targets(); }
  /// Returns true if the coordinator has recently reported that it is short of processor time.
  bool is_saturated(size_t coordinator, Instant now) const;
  bool knows_clock(size_t coordinator) const {
    return coordinators_[coordinator].connection.offset.clock() != 0;
  }
  /// A moment on the clock that `clock` names.
  struct Deadline {
    Duration until{};
    uint64_t clock = 0;
  };
  /// Returns the deadline on the coordinator's clock, or on the client's if that is not known.
  Deadline deadline_at(size_t coordinator, Instant deadline, Instant now) const;
  /// Without ticks there are no probes, so one travels with a request now and then, to read the
  /// coordinator's clock. Returns it if one is due. REQUIRES: the connection is open.
  std::optional<msg::GetRoutes> clock_probe(size_t coordinator, Instant now);
  void on_sent(size_t coordinator, Instant now);
  /// The coordinator has given a request its final answer.
  void on_served(const ClientMessage& request, size_t coordinator, Answer answer, Instant now);
  /// That answer was to the first try, and took this time.
  void on_latency(const ClientMessage& request, const ClientReply& reply, size_t coordinator,
                  Duration latency, Instant now);
  /// A try has failed, and another coordinator might have served it.
  void on_failed(const ClientMessage& request, size_t coordinator, Instant now);
  /// The coordinator has refused a try for overload, or as late. It gets fewer reads for a while,
  /// and its clock is read again.
  void on_overloaded(size_t coordinator, Instant now);
  /// It has refused a try whose deadline was converted to its clock as late.
  void on_deadline_refused(size_t coordinator) {
    coordinators_[coordinator].connection.offset.on_refusal();
  }
  /// Returns true if the coordinator has served the request's keyspace after `since`.
  bool has_served(const ClientMessage& request, size_t coordinator, Instant since) const;
  /// For retries while a coordinator works, but is slow or overloaded.
  RetryBudget& retries() { return retries_; }

  // Connections.

  /// `is_local`: the connection does not leave this host, as far as its addresses show.
  void on_connected(size_t coordinator, bool is_local, Instant now);
  /// The coordinator's name has several addresses. Returns its twin, which is used from now on.
  std::optional<size_t> enable_twin(size_t coordinator);
  /// A connection has ended, or could not be made.
  void on_disconnected(size_t coordinator, Instant now);
  /// A connection has ended while nobody was looking. Its coordinator may well be running again.
  void on_found_closed(size_t coordinator, Instant now);
  /// The client was not driven for a while, so it could not make new connections.
  void on_resumed(Instant now);
  /// All connections have ended, through no fault of their coordinators.
  void forget_connections(Instant now);
  /// A frame has arrived with this epoch in its head, or with epoch 0, a long one is moving.
  void on_heard(size_t coordinator, Epoch epoch);
  void on_routes(size_t coordinator, msg::Routes routes, Instant now);

  Instant next_wake() const { return next_tick_; }
  /// Call it after reading what has arrived, or coordinators are taken for silent.
  void on_tick(Instant now, RouterActions* actions);

 private:
  static constexpr Duration kBackoffMin = 200ms, kBackoffMax = 10s;
  /// A request tries this many further coordinators of the home before the listed ones.
  static constexpr size_t kHomeAlternatives = 2;

  struct Home {
    ClusterId cluster;
    std::string dc;
    friend bool operator==(const Home&, const Home&) = default;
  };
  /// The router forgets this state when the connection ends.
  struct Connection {
    enum class State { closed, connecting, open };
    State state = State::closed;
    Instant begun{};
    bool is_local = false;
    MemberNumber member = 0;   ///< The expected one, or for a listed endpoint the reported one.
    std::optional<Home> home;  ///< Set if its last answer to a probe was ok.
    Epoch epoch = 0;
    ClockOffset offset;
    Duration round_trip = Duration::max();  ///< The shortest of a probe.
    bool is_degraded = false;
    bool is_silent = false;
    std::optional<Instant> asked_at;   ///< The first request since it was last heard.
    std::optional<Instant> probed_at;  ///< The first probe since it was last heard.
    std::map<KeyspacePlaces::Key, Instant> served_at;
    Backoff next_probe;
    Backoff next_clock_probe;
    Backoff avoided;
  };
  struct Coordinator {
    Endpoint endpoint;
    Connection connection = {};
    uint64_t disconnects = 0;
    bool is_unused_twin = false;
    std::optional<Home> last_home = {};  ///< That it has reported, on any connection.
  };
  struct Member {
    std::optional<size_t> coordinator;
    Instant needed_until{};
    bool is_needed = false;
    Backoff next_connect;
    Probation probation;
    msg::RequestId trial = 0;  ///< The id of the latest.
  };
  struct Suspicion {
    MemberNumber suspect = 0, reporter = 0;
    Instant until{};
  };

  bool is_home(size_t coordinator) const;
  bool leads_home(size_t coordinator) const;
  bool expects_home(Instant now) const;
  bool is_healthy(size_t coordinator, Instant now) const;
  bool is_on_own_host(size_t coordinator) const;
  std::optional<size_t> position_of(MemberNumber number) const;
  std::optional<size_t> twin_of(size_t coordinator) const;
  void count_request(Instant now);
  size_t choose(const ClientMessage& request, KeyPins::Pin* pin, Instant now);
  void note_writer(KeyPins::Pin* pin, Route* route) const;
  std::optional<size_t> place_of(const ClientMessage& request, Instant now);
  void note_demand(const Route& route, Instant now);
  void leave(size_t coordinator, Instant now);
  void await_home(Instant now);
  void forget_connection(size_t coordinator, bool has_failed, Instant now);
  void tick_soon(Instant now);

  void take_ring(size_t source, msg::Routes routes, Instant now);
  void carry_members_over(const RouteTable& table);
  void find_needed_members(Instant now);
  void connect_members(Instant now, RouterActions* actions);
  std::optional<size_t> unused_number();
  void close_unneeded(Instant now, RouterActions* actions);
  void ask_for_ring(Instant now, RouterActions* actions);
  void watch(size_t coordinator, Instant now, RouterActions* actions);
  void begin_probation(size_t position, Instant now);
  void note_suspect(const msg::Routes& routes, Instant now);
  bool is_distrusted(MemberNumber number, Instant now) const;
  void probe(size_t coordinator, bool with_ring, Instant now, RouterActions* actions);
  void update_targets(Instant now);

  const RouterSettings settings_;
  const size_t listed_;
  const uint64_t clock_;
  std::vector<Coordinator> coordinators_;
  size_t preferred_ = 0;         ///< The listed coordinator for requests that are not routed.
  bool has_tried_twin_ = false;  ///< Its twin has failed just before.
  KeyspacePlaces places_;
  RetryBudget retries_;

  std::optional<Instant> first_request_;
  Instant next_tick_ = Instant::max();

  std::optional<Home> home_;
  size_t home_entry_ = 0;         ///< The listed coordinator that led to it.
  Instant home_awaited_until_{};  ///< See wait_before().
  Duration home_round_trip_{};    ///< The shortest that was measured.
  /// False while the last request was served by a listed coordinator that is not known to be in the
  /// home. Requests stay with it until it has sent its ring.
  bool is_routing_ = false;
  RouteTable table_;
  Epoch table_epoch_ = 0;
  Backoff next_ring_;
  std::vector<Member> members_;  ///< In the order of table_.members().
  std::vector<size_t> ranking_;  ///< Their positions, in this client's own random order.
  Suspicion suspicion_;
  LoadSpread spread_;
  std::vector<size_t> fallbacks_;  ///< The home's coordinators that speak, the best first.
  KeyPins pins_;
};

}  // namespace kv
