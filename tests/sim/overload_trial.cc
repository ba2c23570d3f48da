#include "tests/sim/overload_trial.h"

#include "libkv/client/client_request.h"
#include "libkv/service/outbox.h"
#include "libkv/wire/request_cost.h"

namespace kv {

namespace {

constexpr Duration kLoadTimeout = 3s, kLoadTick = 5ms;
constexpr unsigned kLoadKeys = 64, kLoadTryBits = 8;
/// This is about a fortieth of a real machine's speed, which keeps the runs short.
constexpr ProcessorCosts kDaemonCosts{240us, 60ns};

struct LoadShape {
  const char* keyspace;
  bool writes;
  size_t value_bytes;
};
constexpr LoadShape kLoadShapes[] = {{"cp", false, 32'000},
                                     {"default", false, 100},
                                     {"default", true, 100},
                                     {"default", false, 32'000},
                                     {"cp", true, 100}};

struct LoadResults {
  uint64_t served = 0, failed = 0, fallbacks = 0;
  Duration slowest{};
};

/// Sends requests at a fixed rate, or keeps a number of them in flight. With a window, it also
/// learns the ring. Without one it stands for a client of 0.4.0 on another host, which names no
/// deadline, has no retry budget, and leaves a coordinator that is busy.
class LoadClient final : public LoopHandler {
 public:
  LoadClient(SimCluster& cluster, SimHost host, const std::vector<Endpoint>& endpoints,
             bool has_window, LoadResults& results)
      : results_(results),
        has_window_(has_window),
        random_(host),
        router_(endpoints, {.enabled = has_window}, host, has_window ? kSimClock : 0),
        process_(cluster.network(), host, "") {
    process_.drive(this);
    for (size_t i = 0; i < endpoints.size(); ++i) {
      peers_.push_back(process_.connect(endpoints[i]));
      router_.on_connected(i, false, {});
    }
  }

  LoadShape shape{};
  double rate = 0;
  size_t concurrency = 0;

  void on_frame(PeerId from, Frame frame, Instant now) override {
    now_ = now;
    sender_ = static_cast<size_t>(std::ranges::find(peers_, from) - peers_.begin());
    router_.on_heard(sender_, 0);
    static_cast<void>(FrameParser(frame).for_each(*this));
  }
  void on(msg::GetDone&& done) { take(done.id, done); }
  void on(msg::PutDone&& done) { take(done.id, done); }
  void on(msg::Underway&& underway) {
    drive(underway.id >> kLoadTryBits, [&](ClientRequest& machine, ClientActions* actions) {
      machine.on_underway(underway, now_, actions);
    });
  }
  void on(msg::Routes&& routes) { router_.on_routes(sender_, std::move(routes), now_); }
  Instant next_wake() const override { return next_tick_; }

  void on_tick(Instant now) override {
    now_ = now;
    next_tick_ = now + kLoadTick;
    RouterActions routing;
    router_.on_tick(now, &routing);
    for (const auto& [coordinator, probe] : routing.probes)
      outbox_.add(peers_.at(coordinator), probe);
    // All coordinators are listed, so no further connection is needed.
    for (const size_t coordinator : routing.connect) router_.on_disconnected(coordinator, now);
    owed_ += rate * seconds_of(kLoadTick);
    while (owed_ >= 1) {
      --owed_;
      add();
    }
    while (!wakes_.empty() && wakes_.begin()->first <= now)
      drive(
          wakes_.extract(wakes_.begin()).value().second,
          [now](ClientRequest& machine, ClientActions* actions) { machine.on_tick(now, actions); });
  }

  void end_of_turn(Instant now) override {
    now_ = now;
    while (requests_.size() < concurrency) add();
    while (const auto turn = window_.next(now)) {
      if (turn->ticket) {
        launch(turn->request, turn->ticket);
      } else {
        ++results_.failed;
        requests_.erase(turn->request);
      }
    }
    outbox_.flush();
  }

 private:
  struct Request {
    ClientMessage message;
    Instant begun;
    std::optional<AdmissionQueue::Ticket> ticket = {};
    std::unique_ptr<ClientRequest> machine = {};
  };

  void add() {
    if (!shape.writes) return add(msg::ClientGet());
    msg::ClientPut put;
    put.put = {process_.host(), next_number_};
    put.value = SharedBytes(std::string(shape.value_bytes, 'v'));
    add(std::move(put));
  }
  template <typename Message>
  void add(Message message) {
    const uint64_t number = next_number_++;
    message.keyspace = shape.keyspace;
    // Small puts get new keys, so that they do not contend.
    const bool is_shared = !shape.writes || shape.value_bytes > 100;
    message.key =
        SharedBytes("load/" + std::to_string(is_shared ? number % kLoadKeys : random_.next()));
    const AdmissionQueue::Demand demand = demand_of(message);
    requests_.emplace(number, Request{std::move(message), now_});
    if (!has_window_) return launch(number, std::nullopt);
    window_.wait({}, demand, number, now_ + queue_time_max(kLoadTimeout));
  }
  void launch(uint64_t number, const std::optional<AdmissionQueue::Ticket>& ticket) {
    Request& request = requests_.at(number);
    request.ticket = ticket;
    std::visit(
        [&](auto& each) {
          each.queued = now_ - request.begun;
          each.time_left = kLoadTimeout - each.queued;
        },
        request.message);
    request.machine = std::make_unique<ClientRequest>(
        ClientRequestSettings(), ClientRequest::Setting{&router_, number << kLoadTryBits, &random_},
        request.message);
    drive(number,
          [this](ClientRequest& machine, ClientActions* actions) { machine.start(now_, actions); });
  }
  void take(msg::RequestId id, ClientReply reply) {
    const auto forget_overload = [](auto& done) {
      if (done.answer == Answer::late) done.answer = Answer::busy;
      if (done.answer == Answer::busy) done.detail.clear();
    };
    if (!has_window_) std::visit(forget_overload, reply);
    const auto found = requests_.find(id >> kLoadTryBits);
    if (found != requests_.end() &&
        std::visit([](const auto& done) { return done.answer; }, reply) == Answer::unavailable) {
      if (const auto ticket = std::exchange(found->second.ticket, {}))
        window_.end(*ticket, std::nullopt, now_);
    }
    drive(id >> kLoadTryBits, [&](ClientRequest& machine, ClientActions* actions) {
      machine.on_reply(reply, now_, actions);
    });
  }
  void drive(uint64_t number, const std::function<void(ClientRequest&, ClientActions*)>& event) {
    const auto found = requests_.find(number);
    if (found == requests_.end()) return;
    ClientActions actions;
    if (!has_window_) router_.retries() = {};
    event(*found->second.machine, &actions);
    if (actions.wake_at) wakes_.emplace(*actions.wake_at, number);
    if (actions.send) {
      const PeerId to = peers_.at(actions.send->endpoint);
      std::visit(
          [&](auto& message) {
            if (!has_window_) message.until = {};
            outbox_.add(to, message);
          },
          actions.send->message);
    }
    if (actions.reply) finish(requests_.extract(found).mapped(), *actions.reply);
  }
  void finish(const Request& request, const ClientReply& reply) {
    const std::optional<size_t> bytes = served_bytes(reply);
    if (request.ticket) window_.end(*request.ticket, bytes, now_);
    ++(bytes ? results_.served : results_.failed);
    results_.slowest = std::max(results_.slowest, now_ - request.begun);
    const auto* put = std::get_if<msg::PutDone>(&reply);
    results_.fallbacks += put != nullptr ? put->hints : std::get<msg::GetDone>(reply).fallbacks;
  }

  LoadResults& results_;
  const bool has_window_;
  Random random_;
  Router router_;
  std::vector<PeerId> peers_;
  size_t sender_ = 0;  ///< The coordinator whose frame is being read.
  AdmissionQueue window_{AdmissionQueue::Settings()};
  std::map<uint64_t, Request> requests_;
  std::set<std::pair<Instant, uint64_t>> wakes_;
  uint64_t next_number_ = 1;
  double owed_ = 0;
  Instant now_{}, next_tick_{};
  SimProcess process_;
  Outbox outbox_{process_};
};

class OverloadTrial {
 public:
  OverloadTrial(SimCluster& cluster, uint64_t seed)
      : cluster_(cluster),
        shape_(kLoadShapes[seed % std::size(kLoadShapes)]),
        event_(seed % 3),
        has_windows_(seed % 2 == 0),
        light_(cluster, kFirstHost, cluster.coordinators(), true, light_results_) {
    const std::vector<Endpoint> endpoints = cluster.coordinators();
    for (SimHost host = kFirstHost + 1; clients_.size() < endpoints.size(); ++host)
      clients_.emplace_back(cluster, host, endpoints, has_windows_, results_);
  }

  void run() {
    store_values();
    measure_peak();
    light_.rate = 10;
    offer(kSteadyShare, 1s);
    event_ == 0 ? burst() : pause(event_ == 1 ? DaemonKind::node : DaemonKind::coordinator);
    offer(kSteadyShare, 2 * kLoadTimeout);
    const double served = offer(kSteadyShare, 1s);
    expect(results_.failed == 0 && results_.slowest < 500ms && served > 0.9 * kSteadyShare,
           "the overload has not passed");
  }

 private:
  static constexpr SimHost kFirstHost = 400'000;
  static constexpr double kSteadyShare = 0.6;

  void store_values() {
    light_.shape = {shape_.keyspace, true, shape_.value_bytes + 1};
    light_.rate = kLoadKeys;
    cluster_.run_for(1s);
    light_.rate = 0;
    light_.shape = {shape_.keyspace, false, 0};
  }
  void measure_peak() {
    for (const auto& member : cluster_.members())
      for (const DaemonKind kind : {DaemonKind::node, DaemonKind::coordinator})
        member->daemon(kind)->process().set_costs(kDaemonCosts);
    for (LoadClient& client : clients_) {
      client.shape = shape_;
      client.concurrency = 12;
    }
    cluster_.run_for(1s);  // The clients learn the ring.
    results_ = {};
    cluster_.run_for(1s);
    peak_ = static_cast<double>(results_.served);
    for (LoadClient& client : clients_) client.concurrency = 0;
  }
  /// Offers a multiple of the peak, and returns the multiple that was served.
  double offer(double share, Duration time) {
    for (LoadClient& client : clients_)
      client.rate = share * peak_ / static_cast<double>(clients_.size());
    results_ = light_results_ = {};
    cluster_.run_for(time);
    return static_cast<double>(results_.served) / seconds_of(time) / peak_;
  }
  void burst() {
    const double served = offer(5, 4s);
    expect(light_results_.failed == 0, "a burst has made a light client fail");
    expect(served >= 0.5, "less than half of the peak was served in a burst");
    expect(results_.fallbacks == 0, "a burst has made requests count fallbacks");
    if (!has_windows_) {
      offer(kSteadyShare, kLoadTimeout);  // The retries of the burst go on for so long.
      return;
    }
    expect(light_results_.slowest < 1s, "a burst has held up a light client");
  }
  void pause(DaemonKind kind) {
    for (size_t i = 0; i < 2; ++i) cluster_.members()[i]->stall(kind, 3s);
    offer(kSteadyShare, 3s);
  }
  void expect(bool holds, const std::string& otherwise) {
    if (holds) return;
    cluster_.history().violation(otherwise + ": peak " + std::to_string(static_cast<int>(peak_)) +
                                 ", served " + std::to_string(results_.served) + ", failed " +
                                 std::to_string(results_.failed) + ", slowest " +
                                 std::to_string(results_.slowest / 1ms) + " ms");
  }

  SimCluster& cluster_;
  const LoadShape shape_;
  const uint64_t event_;
  const bool has_windows_;
  LoadResults results_, light_results_;
  LoadClient light_;
  std::deque<LoadClient> clients_;
  double peak_ = 0;
};

}  // namespace

void try_overload(SimCluster& cluster, uint64_t seed) {
  cluster.network().observe({});
  cluster.network().observe_arrivals({});
  OverloadTrial(cluster, seed).run();
}

}  // namespace kv
