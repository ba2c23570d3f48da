#include "tests/sim/sim_network.h"

#include <algorithm>
#include <bit>

#include "libkv/base/assert.h"
#include "libkv/wire/frame_codec.h"
#include "libkv/zmtp/tcp_state.h"

namespace kv {

namespace {
constexpr Duration kRetransmissionTimeout = 200ms;
}  // namespace

SimProcess::SimProcess(SimNetwork& network, SimHost host, Endpoint endpoint)
    : network_(network), host_(host), endpoint_(std::move(endpoint)), id_(network.next_process_++) {
  network_.processes_[id_] = this;
  network_.hosts_[id_] = host_;
  if (!endpoint_.empty()) network_.listening_[endpoint_] = id_;
}

SimProcess::~SimProcess() {
  detach();
}

void SimProcess::drive(LoopHandler* handler) {
  handler_ = handler;
  schedule_turn(network_.scheduler_.now());
}

void SimProcess::detach() {
  handler_ = nullptr;
  network_.processes_.erase(id_);
  const auto listening = network_.listening_.find(endpoint_);
  if (listening != network_.listening_.end() && listening->second == id_)
    network_.listening_.erase(listening);
}

void SimProcess::stall_until(Instant until) {
  stalled_until_ = std::max(stalled_until_, until);
  schedule_turn(stalled_until_);
}

void SimProcess::in_turn(const std::function<void()>& task) {
  tasks_.push_back(task);
  schedule_turn(network_.scheduler_.now());
}

PeerId SimProcess::connect(const Endpoint& endpoint) {
  const auto known = connected_.find(endpoint);
  if (known != connected_.end()) return known->second;
  const PeerId peer{next_peer_++};
  connected_[endpoint] = peer;
  outgoing_[static_cast<uint64_t>(peer)] = endpoint;
  return peer;
}

void SimProcess::disconnect(PeerId peer) {
  const auto found = outgoing_.find(static_cast<uint64_t>(peer));
  if (found == outgoing_.end()) return;
  connected_.erase(found->second);
  outgoing_.erase(found);
}

bool SimProcess::is_away(PeerId peer) const {
  const auto to = outgoing_.find(static_cast<uint64_t>(peer));
  return network_.tells_breaks_ && to != outgoing_.end() &&
         !network_.is_listening(network_.resolve(host_, to->second));
}

bool SimProcess::admits_connection() const {
  const auto link = network_.bad_links_.find(host_);
  if (link == network_.bad_links_.end() || !link->second.is_at_limit) return true;
  ++network_.turned_away_[id_];
  return false;
}

ConnectionLimit SimProcess::connection_limit() const {
  const auto count = network_.turned_away_.find(id_);
  if (count == network_.turned_away_.end()) return {};
  return {count->second, "the simulated connections"};
}

/// As the real transport does, it reports a connection as busy for a while after it last moved.
LinkState SimProcess::measure(PeerId peer, Instant now) {
  const auto to = outgoing_.find(static_cast<uint64_t>(peer));
  if ((network_.sent_until_.empty() && network_.centres_.empty() && network_.stalls_.empty()) ||
      to == outgoing_.end())
    return {};
  const auto other = network_.listening_.find(network_.resolve(host_, to->second));
  if (other == network_.listening_.end()) return {};
  LinkState link{
      .round_trip = 1ms + 2 * network_.distance(host_, network_.hosts_.at(other->second)),
      .bytes_per_second = network_.rate_between(id_, other->second),
      .timeouts = network_.timeouts(id_, other->second)};
  for (const auto& way : {std::pair(id_, other->second), std::pair(other->second, id_)}) {
    const auto sent = network_.sent_until_.find(way);
    if (sent != network_.sent_until_.end())
      link.busy_until = std::max(link.busy_until, std::min(sent->second, now) + 2s);
  }
  return link;
}

void SimProcess::charge(const Frame& frame, bool is_sent) {
  if (!costs_) return;
  const auto messages = static_cast<int64_t>(FrameParser(frame).messages_left());
  stalled_until_ = std::max(stalled_until_, network_.scheduler_.now()) +
                   (is_sent ? costs_->per_message * messages : costs_->per_message / 8) +
                   costs_->per_byte * static_cast<int64_t>(frame.size());
}

/// As in the real transports, the peers of a busy process take turns.
std::vector<std::pair<PeerId, Frame>> SimProcess::take_arrivals() {
  if (!costs_) return std::exchange(arrived_, {});
  constexpr unsigned kFramesOfAPeer = 32;
  std::vector<std::pair<PeerId, Frame>> taken;
  std::map<PeerId, unsigned> counts;
  for (auto& each : std::exchange(arrived_, {})) {
    const bool is_taken = counts[each.first]++ < kFramesOfAPeer;
    if (is_taken) charge(each.second, false);
    (is_taken ? taken : arrived_).push_back(std::move(each));
  }
  return taken;
}

bool SimProcess::send(PeerId peer, Frame frame) {
  charge(frame, true);
  const auto process = process_of_peer(peer);
  if (process) network_.carry(*this, *process, frame);
  // Somebody may listen later. libzmq would queue the frame until then, but here it is lost.
  return process || outgoing_.contains(static_cast<uint64_t>(peer));
}

size_t SimProcess::unsent_bytes(PeerId peer) const {
  const auto bytes = bytes_in_flight_.find(process_of_peer(peer).value_or(0));
  return bytes != bytes_in_flight_.end() ? bytes->second : 0;
}

void SimProcess::note_handshake(Instant at) {
  network_.handshakes_[id_] = at;
}

std::optional<Duration> SimProcess::connection_age(PeerId peer) const {
  const auto found = network_.handshakes_.find(process_of_peer(peer).value_or(0));
  if (found == network_.handshakes_.end()) return std::nullopt;
  return network_.scheduler().now() - found->second;
}

std::optional<uint64_t> SimProcess::process_of_peer(PeerId peer) const {
  const auto outgoing = outgoing_.find(static_cast<uint64_t>(peer));
  if (outgoing != outgoing_.end()) {
    const auto listening = network_.listening_.find(network_.resolve(host_, outgoing->second));
    if (listening != network_.listening_.end()) return listening->second;
  }
  const auto inbound = inbound_.find(static_cast<uint64_t>(peer));
  if (inbound != inbound_.end()) return inbound->second;
  return std::nullopt;
}

PeerId SimProcess::peer_of_process(uint64_t process) {
  // A reply comes from the process that an endpoint names: its peer is the outgoing one.
  const auto sender = network_.processes_.find(process);
  if (sender != network_.processes_.end()) {
    const auto known = connected_.find(sender->second->endpoint_);
    if (known != connected_.end()) return known->second;
  }
  const auto found = inbound_by_process_.find(process);
  if (found != inbound_by_process_.end()) return found->second;
  const PeerId peer{next_peer_++};
  inbound_by_process_[process] = peer;
  inbound_[static_cast<uint64_t>(peer)] = process;
  return peer;
}

void SimProcess::deliver(uint64_t from_process, Frame frame) {
  arrived_.emplace_back(peer_of_process(from_process), std::move(frame));
  schedule_turn(network_.scheduler_.now());
}

void SimProcess::schedule_turn(Instant at) {
  at = std::max(at, stalled_until_);
  if (handler_ == nullptr || at >= turn_at_) return;
  turn_at_ = at;
  const uint64_t number = ++turn_number_;
  const uint64_t id = id_;
  SimNetwork& network = network_;
  network_.scheduler_.at(at, [&network, id, number] {
    const auto found = network.processes_.find(id);
    if (found != network.processes_.end() && found->second->turn_number_ == number)
      found->second->take_turn();
  });
}

void SimProcess::take_turn() {
  turn_at_ = Instant::max();
  if (handler_ == nullptr) return;
  const Instant now = network_.scheduler_.now();
  if (now < stalled_until_) {
    schedule_turn(stalled_until_);
    return;
  }
  for (auto& [peer, frame] : take_arrivals()) handler_->on_frame(peer, std::move(frame), now);
  for (const auto& task : std::exchange(tasks_, {})) task();
  if (handler_->next_wake() <= now) handler_->on_tick(now);
  handler_->end_of_turn(now);
  const Instant wake = handler_->next_wake();
  if (wake != Instant::max()) schedule_turn(std::max(wake, now + 1us));
  if (!arrived_.empty() || !tasks_.empty()) schedule_turn(now);
}

void SimNetwork::carry(SimProcess& from, uint64_t to_process, const Frame& frame) {
  ++counters_.sent;
  if (observer_) observer_(from.host_, hosts_.at(to_process), frame);
  const auto to = processes_.find(to_process);
  if (to == processes_.end()) return;
  const bool local = from.host_ == to->second->host_;
  if (is_cut(from.host_, to->second->host_)) {
    ++counters_.cut;
    return;
  }
  if (!local && random_.chance(faults_.loss)) {
    ++counters_.lost;
    return;
  }
  carry_once(from.id_, to_process, frame);
  if (!local && random_.chance(faults_.duplicate) && (!may_repeat_ || may_repeat_(frame))) {
    ++counters_.duplicated;
    if (repeat_observer_) repeat_observer_(frame);
    carry_once(from.id_, to_process, frame);
  }
}

bool SimNetwork::is_cut(SimHost from, SimHost to) const {
  const std::pair way(from, to);
  return from != to && (cuts_.contains(way) || broken_.contains(way) || dark_.contains(from) ||
                        dark_.contains(to));
}

bool SimNetwork::is_impaired(SimHost one, SimHost other) const {
  // Up to this share, ten probes in a row are practically never lost.
  constexpr double kHarmlessLoss = 0.1;
  if (faults_.loss + faults_.straggle > kHarmlessLoss) return true;
  const auto has_bad_link = [this](SimHost host) {
    const auto rate = rates_.find(host);
    const auto link = bad_links_.find(host);
    return (rate != rates_.end() && rate->second != 0) ||
           (link != bad_links_.end() &&
            (link->second.loss > 0 || link->second.frame_bytes_max != SIZE_MAX)) ||
           std::ranges::any_of(misled_,
                               [host](const auto& way) { return way.second.first == host; });
  };
  return one != other &&
         (is_cut(one, other) || is_cut(other, one) || has_bad_link(one) || has_bad_link(other));
}

Duration SimNetwork::distance(SimHost one, SimHost other) const {
  const auto here = centres_.find(one), there = centres_.find(other);
  const bool is_far =
      here != centres_.end() && there != centres_.end() && here->second != there->second;
  return is_far ? centre_distance_ : Duration();
}

const SimProcess* SimNetwork::listener(const Endpoint& endpoint) const {
  const auto found = listening_.find(endpoint);
  return found != listening_.end() ? processes_.at(found->second) : nullptr;
}

const Endpoint& SimNetwork::resolve(SimHost from, const Endpoint& endpoint) const {
  const auto misled = misled_.find(endpoint);
  return misled == misled_.end() || misled->second.first == from ? endpoint : misled->second.second;
}

Duration SimNetwork::delay() {
  const auto spread = static_cast<uint64_t>((faults_.delay_max - faults_.delay_min).count()) + 1;
  Duration total = faults_.delay_min + Duration(static_cast<int64_t>(random_.below(spread)));
  if (random_.chance(faults_.straggle)) {
    ++counters_.straggled;
    const auto more = static_cast<uint64_t>(faults_.straggle_max.count()) + 1;
    total += Duration(static_cast<int64_t>(random_.below(more)));
  }
  return total;
}

uint64_t SimNetwork::rate_between(uint64_t one_process, uint64_t other_process) const {
  const SimHost one = hosts_.at(one_process), other = hosts_.at(other_process);
  uint64_t slowest = 0;
  for (const auto& [host, rate] : rates_)
    if (rate != 0 && (host == one) != (host == other) && (slowest == 0 || rate < slowest))
      slowest = rate;
  return slowest;
}

std::optional<Duration> SimNetwork::stall(uint64_t from_process, uint64_t to_process,
                                          size_t bytes) {
  if (bad_links_.empty()) return Duration();
  const SimHost from = hosts_.at(from_process), to = hosts_.at(to_process);
  if (from == to || !(bad_links_.contains(from) || bad_links_.contains(to))) return Duration();
  const auto link_of = [this](SimHost host) {
    return bad_links_.contains(host) ? bad_links_.at(host) : BadLink();
  };
  const Instant now = scheduler_.now();
  Stall& stall = stalls_[{from_process, to_process}];
  if (now >= stall.end) {
    Duration time = bytes > link_of(to).frame_bytes_max ? kTcpSilenceMax : Duration();
    while (time < kTcpSilenceMax && random_.chance(std::max(link_of(from).loss, link_of(to).loss)))
      time = 2 * time + kRetransmissionTimeout;
    stall = {now, now + std::min<Duration>(time, kTcpSilenceMax), time >= kTcpSilenceMax};
  }
  return stall.breaks ? std::nullopt : std::optional(stall.end - now);
}

unsigned SimNetwork::timeouts(uint64_t from_process, uint64_t to_process) const {
  const auto found = stalls_.find({from_process, to_process});
  if (found == stalls_.end() || scheduler_.now() >= found->second.end) return 0;
  const auto waits = (scheduler_.now() - found->second.begin) / kRetransmissionTimeout;
  return static_cast<unsigned>(std::bit_width(static_cast<uint64_t>(waits) + 1) - 1);
}

bool SimNetwork::has_broken(uint64_t from_process, uint64_t to_process) const {
  const auto found = stalls_.find({from_process, to_process});
  return found != stalls_.end() && found->second.breaks && scheduler_.now() >= found->second.end;
}

void SimNetwork::carry_once(uint64_t from_process, uint64_t to_process, Frame frame) {
  const std::optional<Duration> stalled = stall(from_process, to_process, frame.size());
  if (!stalled) return;
  Duration queued = *stalled;
  if (const uint64_t rate = rates_.empty() ? 0 : rate_between(from_process, to_process)) {
    constexpr Duration kQueueMax = 10s;
    const Instant now = scheduler_.now();
    Instant& until = sent_until_[{from_process, to_process}];
    if (until > now + kQueueMax) return;
    until =
        std::max(until, now) + Duration(static_cast<int64_t>(frame.size() * 1'000'000'000 / rate));
    queued += until - now;
  }
  if (!centres_.empty()) queued += distance(hosts_.at(from_process), hosts_.at(to_process));
  if (const auto from = processes_.find(from_process); from != processes_.end())
    from->second->bytes_in_flight_[to_process] += frame.size();
  scheduler_.after(queued + delay(), [this, from_process, to_process, frame = std::move(frame)] {
    const auto from = processes_.find(from_process), to = processes_.find(to_process);
    if (from == processes_.end()) return;
    from->second->bytes_in_flight_[to_process] -= frame.size();
    if (to == processes_.end() || to->second->handler_ == nullptr) return;
    if (arrival_observer_) arrival_observer_(hosts_.at(from_process), to->second->host_, frame);
    to->second->deliver(from_process, frame);
  });
}

void TurnExecutor::run(Lane lane, std::function<void()> work, std::function<void()> done) {
  inner_.run(lane, std::move(work), [this, done = std::move(done)] { process_.in_turn(done); });
}

bool TurnExecutor::begin_read(const std::shared_ptr<FileRead>& read, std::function<void()> done) {
  return inner_.begin_read(read, [this, done = std::move(done)] { process_.in_turn(done); });
}

void TurnExecutor::finish_read(FileRead& read) {
  inner_.finish_read(read);
}

}  // namespace kv
