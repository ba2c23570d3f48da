#include "libkv/client/router.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/hash.h"
#include "libkv/base/planted.h"

namespace kv {

namespace {

constexpr Duration kTickInterval = 100ms;
constexpr Duration kBackoffMin = 200ms;
constexpr Duration kBackoffMax = 10s;
/// A request tries this many further coordinators of the home before the listed ones.
constexpr size_t kHomeAlternatives = 2;
/// The router picks its spare connections among this many members, unless none of them answers.
constexpr size_t kSpareCandidates = 8;
constexpr size_t kServedKeyspacesMax = 256;
/// A new connection needs this many round trips for TCP, CURVE and its first probe.
constexpr int kRoundTripsToConnect = 6;
constexpr Duration kHomeRoundTripMax = 200ms;
/// The pause between two requests for the ring grows with its size.
constexpr Duration kPausePerRingByte = 20us;

/// Returns the wait for a reply before a coordinator is probed, and then the wait for the probe
/// before others are preferred. It is short, because each strict put that goes to a frozen member
/// ends in doubt, while a false alarm only costs a hop.
Duration short_wait(const RouterSettings& settings, const ClockOffset& offset) {
  return settings.silence / 4 + 2 * std::min<Duration>(offset.uncertainty(), 1s);
}

/// Returns nothing for scans and transactions, which take several steps, and so have no order.
std::optional<uint64_t> pin_of(const ClientMessage& request) {
  return std::visit(
      [](const auto& message) -> std::optional<uint64_t> {
        if constexpr (requires { message.key; })
          return hash64(message.key.view(), hash64(message.keyspace));
        return std::nullopt;
      },
      request);
}

/// The id is the time of asking, so that every answer gives a reading of the clock.
msg::GetRoutes probe_at(Instant now, bool with_ring) {
  return {static_cast<msg::RequestId>(now.time_since_epoch().count()), with_ring};
}

}  // namespace

void Router::Backoff::extend(Instant now, Duration pause_max) {
  pause = doubled(pause, pause_max, kBackoffMin);
  until = now + pause;
}

Router::Router(const std::vector<Endpoint>& listed, const RouterSettings& settings, uint64_t seed,
               uint64_t clock)
    : settings_(settings),
      listed_(listed.size()),
      clock_(clock),
      spread_(settings.shared ? settings.shared : std::make_shared<LoadSpread::Shared>(seed)) {
  KV_ASSERT(!listed.empty());
  for (const Endpoint& endpoint : listed) coordinators_.push_back({endpoint});
  for (size_t i = 1; i < listed_; ++i) coordinators_[i].is_unused_twin = listed[i] == listed[i - 1];
}

void Router::start(Instant now) {
  if (settings_.enabled) next_tick_ = now;
}

bool Router::is_home(size_t coordinator) const {
  return home_ && coordinators_[coordinator].connection.home == home_;
}

/// A listed coordinator is taken to be where it was, until its new connection shows otherwise.
bool Router::leads_home(size_t coordinator) const {
  return is_home(coordinator) ||
         (is_listed(coordinator) && is_routing_ && coordinators_[coordinator].last_home == home_);
}

/// Returns true if coordinators of the home answer, or new connections to them may soon.
bool Router::expects_home(Instant now) const {
  return is_routing_ && (!fallbacks_.empty() || now < home_awaited_until_);
}

bool Router::is_healthy(size_t coordinator, Instant now) const {
  const Connection& connection = coordinators_[coordinator].connection;
  const bool stalls = connection.probed_at &&
                      now - *connection.probed_at >= short_wait(settings_, connection.offset);
  return is_home(coordinator) && !stalls && !connection.is_degraded &&
         now >= connection.avoided.until && !is_distrusted(connection.member, now);
}

bool Router::is_distrusted(MemberNumber number, Instant now) const {
  if (KV_PLANTED(trust_stalled_coordinators)) return false;
  if (number == suspicion_.suspect && now < suspicion_.until) return true;
  const std::optional<size_t> position = position_of(number);
  return position && members_[*position].probation.is_active();
}

/// If more than half of the coordinators stall, the fault is the client's own link or an overload,
/// and the rest could not take all requests.
void Router::begin_probation(size_t position, Instant now) {
  const auto others = std::ranges::count_if(members_, [&](const Member& each) {
    return &each != &members_[position] && each.probation.is_active() && each.coordinator &&
           is_home(*each.coordinator);
  });
  Probation& probation = members_[position].probation;
  if (probation.is_active() || static_cast<size_t>(others) < members_.size() / 2)
    probation.on_stall(now);
}

void Router::note_suspect(const msg::Routes& routes, Instant now) {
  if (routes.suspect != 0 && !routes.is_degraded && !is_distrusted(routes.member, now)) {
    suspicion_ = {routes.suspect, routes.member, now + 2 * settings_.probe_interval};
  } else if (routes.member == suspicion_.reporter) {
    // Gossip may have lost the suspect for a moment.
    suspicion_.until = std::min(suspicion_.until, now + settings_.probe_interval);
  }
}

/// The address alone could be that of a tunnel, and the clock alone that of another container.
bool Router::is_on_own_host(size_t coordinator) const {
  const Connection& connection = coordinators_[coordinator].connection;
  return connection.is_local && connection.offset.clock() == clock_;
}

std::optional<size_t> Router::position_of(MemberNumber number) const {
  const std::vector<msg::RouteMember>& members = table_.members();
  const auto found = std::ranges::lower_bound(members, number, {}, &msg::RouteMember::number);
  if (found == members.end() || found->number != number) return std::nullopt;
  return static_cast<size_t>(found - members.begin());
}

std::vector<Endpoint> Router::healthy_endpoints() const {
  std::vector<Endpoint> endpoints;
  for (size_t i = 0; i < std::min(fallbacks_.size(), kHomeAlternatives); ++i)
    endpoints.push_back(endpoint(fallbacks_[i]));
  return endpoints;
}

// --- Requests -----------------------------------------------------------------------------------

size_t Router::begin(const ClientMessage& request, Instant now) {
  if (!settings_.enabled) return choose(request, nullptr, now);
  if (requests_ == 0 || next_tick_ == Instant::max()) count_request(now);
  const std::optional<uint64_t> key = pin_of(request);
  if (!key) return choose(request, nullptr, now);
  spread_.on_begin();
  Pin& pin = pins_[*key];
  const size_t chosen = choose(request, &pin, now);
  const bool is_put = std::holds_alternative<msg::ClientPut>(request);
  if ((is_put ? pin.requests : pin.puts) == 0 ||
      pin.disconnects != coordinators_[pin.coordinator].disconnects || !may_use(pin.coordinator)) {
    pin.coordinator = chosen;
    pin.disconnects = coordinators_[chosen].disconnects;
  }
  ++pin.requests;
  pin.puts += is_put ? 1 : 0;
  if (is_put) pin.writer = pin.coordinator;
  return pin.coordinator;
}

void Router::on_retry(const ClientMessage& request, size_t coordinator) {
  const std::optional<uint64_t> key = settings_.enabled ? pin_of(request) : std::nullopt;
  if (!key) return;
  Pin& pin = pins_.at(*key);
  pin.coordinator = coordinator;
  pin.disconnects = coordinators_[coordinator].disconnects;
}

void Router::end(const ClientMessage& request) {
  const std::optional<uint64_t> key = settings_.enabled ? pin_of(request) : std::nullopt;
  if (!key) return;
  spread_.on_end();
  const auto pin = pins_.find(*key);
  KV_ASSERT(pin != pins_.end());
  if (std::holds_alternative<msg::ClientPut>(request)) {
    --pin->second.puts;
    pin->second.writer = pin->second.coordinator;
  }
  if (--pin->second.requests == 0 && pin->second.writer_life == 0) pins_.erase(pin);
}

void Router::note_writer(Pin* pin, Route* route) const {
  if (route->kind != Route::Kind::ap_put && route->kind != Route::Kind::stable) return;
  if (pin->writer_life > 0)
    route->last_writer = position_of(coordinators_[pin->writer].connection.member);
  if (route->kind == Route::Kind::ap_put && !KV_PLANTED(forget_last_writer)) pin->writer_life = 2;
}

void Router::age_pins(Instant now) {
  // The members' clocks are closer together than this, so a later put has a later timestamp.
  constexpr Duration kWriterKept = 1s;
  if (now - pins_aged_at_ < kWriterKept) return;
  pins_aged_at_ = now;
  for (auto at = pins_.begin(); at != pins_.end();) {
    Pin& pin = at->second;
    if (pin.requests == 0 && pin.writer_life > 0) --pin.writer_life;
    at = pin.requests == 0 && pin.writer_life == 0 ? pins_.erase(at) : std::next(at);
  }
}

Duration Router::wait_before(size_t coordinator, Instant now) const {
  if (!is_routing_ || !fallbacks_.empty() || leads_home(coordinator) ||
      endpoint(coordinator) == endpoint(home_entry_))
    return {};
  return std::max(home_awaited_until_ - now, Duration::zero());
}

void Router::count_request(Instant now) {
  if (requests_++ == 0) {
    first_request_ = now;
    // The order in which the members started must not decide the home of a client that was idle.
    if (std::exchange(preferred_, 0) != 0) is_routing_ = false;
  }
  if (requests_ >= settings_.requests_before_ring || now - first_request_ >= 1s) start(now);
}

std::optional<size_t> Router::place_of(const ClientMessage& request, Instant now) {
  const bool may_probe = is_routing_ && std::holds_alternative<msg::ClientGet>(request);
  const auto place = places_.find(KeyspacePlaces::key_of(request, table_), may_probe, now);
  return place && is_routing_ && is_home(*place) ? std::nullopt : place;
}

size_t Router::choose(const ClientMessage& request, Pin* pin, Instant now) {
  if (const std::optional<size_t> place = place_of(request, now)) return *place;
  if (!is_routing_) return preferred_;
  if (std::optional<Route> route = table_.route(request)) {
    if (pin != nullptr) note_writer(pin, &*route);
    note_demand(*route, now);
    if (const std::optional<size_t> member = spread_.choose(*route, now))
      return *members_[*member].coordinator;
  }
  return fallbacks_.empty() ? preferred_ : fallbacks_.front();
}

void Router::note_demand(const Route& route, Instant now) {
  constexpr size_t kAll = SIZE_MAX;
  size_t wanted = settings_.is_follower ? spread_.favourite(route, now).value_or(kAll) : kAll;
  if (wanted != kAll) {
    const Member& member = members_[wanted];
    const bool is_confirmed = member.coordinator && is_home(*member.coordinator);
    if (is_confirmed ? !is_healthy(*member.coordinator, now)
                     : member.next_connect.pause > Duration::zero())
      wanted = kAll;
  }
  for (const size_t position : route.replicas) {
    if (wanted != kAll && position != wanted) continue;
    Member& member = members_[position];
    if (++member.demand != settings_.demand_min) continue;
    member.needed_until = now + settings_.needed_for;
    if (!member.is_needed) tick_soon(now);
  }
}

uint32_t Router::partition_of(const ClientMessage& request) const {
  const std::optional<Route> route = table_.route(request);
  return route ? static_cast<uint32_t>(route->affinity) : 0;
}

std::vector<size_t> Router::alternatives(size_t first) const {
  std::vector<size_t> order;
  const auto add = [&](size_t coordinator) {
    if (coordinator != first && may_use(coordinator) && std::ranges::count(order, coordinator) == 0)
      order.push_back(coordinator);
  };
  const auto add_home = [&] {
    const size_t end = order.size() + kHomeAlternatives;
    for (size_t i = 0; i < fallbacks_.size() && order.size() < end; ++i) add(fallbacks_[i]);
  };
  if (is_routing_) add_home();
  const size_t start = is_listed(first) ? first : preferred_;
  if (const std::optional<size_t> twin = twin_of(start)) {
    add(start);
    add(*twin);
  }
  for (size_t i = 0; i < listed_; ++i) add((start + i) % listed_);
  if (!is_routing_) add_home();
  return order;
}

Router::Deadline Router::deadline_at(size_t coordinator, Instant deadline, Instant now) const {
  const ClockOffset& offset = coordinators_[coordinator].connection.offset;
  if (offset.clock() != 0 && KV_PLANTED(route_without_deadline)) return {};
  if (offset.clock() == 0 || offset.clock() == clock_) return {deadline.time_since_epoch(), clock_};
  return {offset.convert(deadline, now), offset.clock()};
}

std::optional<msg::GetRoutes> Router::clock_probe(size_t coordinator, Instant now) {
  Backoff& next = coordinators_[coordinator].connection.next_clock_probe;
  if (next_tick_ != Instant::max() || now < next.until || KV_PLANTED(read_clocks_only_for_routing))
    return std::nullopt;
  next.extend(now, settings_.probe_interval);
  return probe_at(now, false);
}

void Router::on_sent(size_t coordinator, Instant now) {
  Connection& connection = coordinators_[coordinator].connection;
  if (!connection.asked_at) connection.asked_at = now;
}

void Router::on_served(const ClientMessage& request, size_t coordinator, Answer answer,
                       Instant now) {
  const KeyspacePlaces::Key key = KeyspacePlaces::key_of(request, table_);
  auto& served_at = coordinators_[coordinator].connection.served_at;
  // A gateway's clients may name any number of keyspaces that do not exist.
  if (served_at.size() > kServedKeyspacesMax) served_at.clear();
  served_at[key] = now;
  // A late reply from elsewhere must not take a keyspace away from where its last writes went.
  const std::optional<size_t> place = places_.find(key, false, now);
  if (key.may_be_local && place && *place != coordinator && !leads_home(*place)) return;
  const bool is_away = is_listed(coordinator) && !leads_home(coordinator);
  if (answer == Answer::ok || answer == Answer::not_found)
    places_.set(key, is_away ? coordinator : KeyspacePlaces::kHome, now);
  if (!is_listed(coordinator)) {
    is_routing_ = is_routing_ || is_home(coordinator);
    return;
  }
  if (is_away && expects_home(now) && places_.is_home_needed_beside(key)) return;
  preferred_ = coordinator;
  has_tried_twin_ = false;
  if (!std::exchange(is_routing_, !is_away) || is_routing_) return;
  next_ring_ = {};
  tick_soon(now);
}

bool Router::has_served(const ClientMessage& request, size_t coordinator, Instant since) const {
  const auto& served_at = coordinators_[coordinator].connection.served_at;
  const auto found = served_at.find(KeyspacePlaces::key_of(request, table_));
  return found != served_at.end() && found->second > since;
}

bool Router::is_saturated(size_t coordinator, Instant now) const {
  const std::optional<size_t> position = position_of(coordinators_[coordinator].connection.member);
  return position && spread_.is_saturated(*position, now);
}

void Router::on_latency(const ClientMessage& request, const ClientReply& reply, size_t coordinator,
                        Duration latency, Instant now) {
  const std::optional<size_t> position = position_of(coordinators_[coordinator].connection.member);
  if (!position) return;
  if (const auto* got = std::get_if<msg::GetDone>(&reply))
    return spread_.on_get_done(*position, got->record.value_bytes(), latency, now);
  const auto* put = std::get_if<msg::ClientPut>(&request);
  if (put == nullptr) return;
  if (std::get<msg::PutDone>(reply).was_handed_on)
    return spread_.on_handed_on(pin_of(request).value_or(0), now);
  spread_.on_put_done(*position, put->value.size(), latency, now);
}

void Router::on_overloaded(size_t coordinator, Instant now) {
  Connection& connection = coordinators_[coordinator].connection;
  if (const auto position = position_of(connection.member)) spread_.on_overloaded(*position, now);
  connection.next_probe.until = std::min(connection.next_probe.until, now);
  connection.next_clock_probe = {};
}

void Router::on_failed(const ClientMessage& request, size_t coordinator, Instant now) {
  places_.on_failed(KeyspacePlaces::key_of(request, table_), coordinator);
  leave(coordinator, now);
  Connection& connection = coordinators_[coordinator].connection;
  // Requests that were in flight together fail together.
  if (!connection.home || now < connection.avoided.until) return;
  // One that serves other requests may only be busy. If none has served since its last failure,
  // the fault lies elsewhere. Avoiding it for long would overload the rest in both cases.
  const Instant before_failure = connection.avoided.until - connection.avoided.pause - 1ns;
  bool has_any_served = false;
  for (size_t each = 0; each < size() && !has_any_served; ++each)
    has_any_served = has_served(request, each, before_failure);
  if (now > connection.avoided.until + kBackoffMax || !has_any_served ||
      has_served(request, coordinator, now - kBackoffMin))
    connection.avoided = {};
  connection.avoided.extend(now, kBackoffMax);
  connection.next_probe = {};
  update_targets(now);
  tick_soon(now);
}

/// While other coordinators of the home answer, the list is not needed, and moving on in it could
/// lead to another data centre.
void Router::leave(size_t coordinator, Instant now) {
  if (coordinator != preferred_ || expects_home(now)) return;
  const std::optional<size_t> twin = twin_of(coordinator);
  if (twin && may_use(*twin) && !std::exchange(has_tried_twin_, true)) {
    preferred_ = *twin;
    return;
  }
  has_tried_twin_ = false;
  preferred_ = std::max(coordinator, twin.value_or(0));
  do {
    preferred_ = (preferred_ + 1) % listed_;
  } while (!may_use(preferred_));
}

std::optional<size_t> Router::twin_of(size_t coordinator) const {
  for (const size_t other : {coordinator - 1, coordinator + 1})
    if (is_listed(coordinator) && is_listed(other) && endpoint(other) == endpoint(coordinator))
      return other;
  return std::nullopt;
}

std::optional<size_t> Router::enable_twin(size_t coordinator) {
  const std::optional<size_t> twin = twin_of(coordinator);
  if (twin) coordinators_[*twin].is_unused_twin = false;
  return twin;
}

void Router::tick_soon(Instant now) {
  if (next_tick_ != Instant::max()) next_tick_ = std::min(next_tick_, now);
}

// --- Connections --------------------------------------------------------------------------------

void Router::on_connected(size_t coordinator, bool is_local, Instant now) {
  Connection& connection = coordinators_[coordinator].connection;
  if (connection.state == Connection::State::open) return;
  connection.state = Connection::State::open;
  connection.is_local = is_local;
  if (is_listed(coordinator) && !is_routing_) {
    if (coordinators_[preferred_].connection.state != Connection::State::open)
      preferred_ = coordinator;
    next_ring_ = {};
  }
  tick_soon(now);
}

void Router::on_disconnected(size_t coordinator, Instant now) {
  const bool was_open = coordinators_[coordinator].connection.state == Connection::State::open;
  forget_connection(coordinator, true, now);
  // The coordinator may be back before the next request. One that fails makes the client leave.
  if (!was_open) leave(coordinator, now);
}

void Router::on_found_closed(size_t coordinator, Instant now) {
  forget_connection(coordinator, false, now);
}

void Router::on_resumed(Instant now) {
  if (!is_routing_ || !fallbacks_.empty()) return;
  preferred_ = home_entry_;
  await_home(now);
}

void Router::await_home(Instant now) {
  home_awaited_until_ = now + 2 * settings_.silence + kRoundTripsToConnect * home_round_trip_;
}

void Router::forget_connection(size_t coordinator, bool has_failed, Instant now) {
  const Connection ended = std::exchange(coordinators_[coordinator].connection, {});
  ++coordinators_[coordinator].disconnects;
  const std::optional<size_t> position = position_of(ended.member);
  if (position && members_[*position].coordinator == coordinator) {
    members_[*position].coordinator.reset();
    if (has_failed && !ended.home) members_[*position].next_connect.extend(now, kBackoffMax);
    tick_soon(now);
  }
  if (ended.home) update_targets(now);
}

void Router::forget_connections(Instant now) {
  for (size_t coordinator = 0; coordinator < size(); ++coordinator)
    on_found_closed(coordinator, now);
}

void Router::on_heard(size_t coordinator, Epoch epoch) {
  Connection& connection = coordinators_[coordinator].connection;
  connection.asked_at.reset();
  connection.probed_at.reset();
  connection.is_silent = false;
  connection.epoch = std::max(connection.epoch, epoch);
}

void Router::on_routes(size_t coordinator, msg::Routes routes, Instant now) {
  Connection& connection = coordinators_[coordinator].connection;
  const Instant asked{Duration(static_cast<Duration::rep>(routes.id))};
  if (connection.state != Connection::State::open || asked < Instant() || asked > now) return;
  if (routes.clock != 0) connection.offset.add({routes.clock, routes.now, asked, now});
  if (next_tick_ == Instant::max()) return;
  if (is_listed(coordinator) && connection.member == 0) connection.member = routes.member;
  const bool was_home = is_home(coordinator);
  connection.home.reset();
  if (routes.answer == Answer::ok && routes.member == connection.member) {
    connection.home = Home{routes.cluster, routes.dc};
    coordinators_[coordinator].last_home = connection.home;
    connection.epoch = routes.epoch;
    connection.round_trip = std::min(connection.round_trip, now - asked);
    connection.is_degraded = routes.is_degraded;
    if (!routes.is_degraded && connection.offset.uncertainty() < settings_.silence)
      connection.next_probe = {now + settings_.probe_interval};
    const std::optional<size_t> position = position_of(routes.member);
    const bool is_trial = position && routes.id == members_[*position].trial;
    if (is_trial) members_[*position].probation.on_trial_answered(now);
    if (!home_ || is_home(coordinator)) note_suspect(routes, now);
    if (position && is_home(coordinator) && !settings_.is_follower && !is_trial)
      spread_.on_report(*position, routes, now - asked - connection.round_trip, now);
    if (routes.has_ring) take_ring(coordinator, std::move(routes), now);
    if (is_home(coordinator)) home_round_trip_ = std::min(home_round_trip_, now - asked);
  }
  if (was_home != is_home(coordinator)) tick_soon(now);
  update_targets(now);
}

// --- The ring -----------------------------------------------------------------------------------

void Router::take_ring(size_t source, msg::Routes routes, Instant now) {
  if (is_routing_ ? !is_home(source) : source != preferred_) return;
  std::optional<RouteTable> table = RouteTable::from(std::move(routes.ring));
  if (!table) return;
  if (!is_routing_) home_entry_ = source;
  if (!is_home(source)) {
    places_.forget_home();
    home_round_trip_ = kHomeRoundTripMax;
  }
  home_ = coordinators_[source].connection.home;
  is_routing_ = true;
  carry_members_over(*table);
  table_ = std::move(*table);
  table_epoch_ = routes.epoch;
  spread_.set_members(table_.members());
  ranking_.resize(members_.size());
  std::iota(ranking_.begin(), ranking_.end(), 0);
  std::ranges::stable_sort(ranking_, {},
                           [this](size_t position) { return spread_.rank_of(position); });
  next_ring_ = {now + kBackoffMin + kPausePerRingByte * static_cast<int64_t>(table_.bytes())};
  tick_soon(now);
}

void Router::carry_members_over(const RouteTable& table) {
  std::vector<Member> members;
  for (const msg::RouteMember& member : table.members()) {
    const std::optional<size_t> old = position_of(member.number);
    const bool is_same = old && table_.members()[*old].endpoint == member.endpoint;
    members.push_back(is_same ? members_[*old] : Member());
  }
  members_ = std::move(members);
}

void Router::on_tick(Instant now, RouterActions* actions) {
  if (now < next_tick_) return;
  next_tick_ = now + kTickInterval;
  ask_for_ring(now, actions);
  for (size_t coordinator = 0; coordinator < size(); ++coordinator)
    watch(coordinator, now, actions);
  find_needed_members(now);
  connect_members(now, actions);
  update_targets(now);
  close_unneeded(now, actions);
  age_pins(now);
}

void Router::ask_for_ring(Instant now, RouterActions* actions) {
  if (now < next_ring_.until) return;
  if (is_routing_ && !fallbacks_.empty()) {
    const auto epoch_of = [this](size_t each) { return coordinators_[each].connection.epoch; };
    const size_t newest = std::ranges::max(fallbacks_, {}, epoch_of);
    if (epoch_of(newest) <= table_epoch_) return;
    probe(newest, true, now, actions);
  } else if (coordinators_[preferred_].connection.state == Connection::State::open) {
    probe(preferred_, true, now, actions);
  } else {
    actions->connect.push_back(preferred_);
  }
  next_ring_.extend(now, settings_.probe_interval);
}

void Router::watch(size_t coordinator, Instant now, RouterActions* actions) {
  Connection& connection = coordinators_[coordinator].connection;
  if (connection.state != Connection::State::open) return;
  const Duration patience = short_wait(settings_, connection.offset);
  const std::optional<size_t> position = position_of(connection.member);
  const bool is_routed = position && members_[*position].coordinator == coordinator;
  const bool is_silent =
      connection.probed_at && now - *connection.probed_at >= patience + settings_.silence;
  if (is_silent && is_routed && is_home(coordinator) &&
      !(connection.is_silent && members_[*position].probation.is_active()))
    begin_probation(*position, now);
  connection.is_silent = connection.is_silent || is_silent;
  if (is_routed && is_home(coordinator) && !connection.probed_at &&
      members_[*position].probation.take_due_trial(now)) {
    probe(coordinator, false, now, actions);
    actions->probes.back().message.padding = Probation::padding();
    members_[*position].trial = actions->probes.back().message.id;
    return;
  }
  const bool is_late = connection.home && connection.asked_at && !connection.probed_at &&
                       now - *connection.asked_at >= patience;
  // A coordinator that gets no requests shows a newer epoch only in its answer to a probe.
  const bool is_behind = is_home(coordinator) && connection.epoch < table_epoch_ &&
                         connection.next_probe.pause == Duration::zero();
  const bool is_report_due = position && !connection.probed_at && !settings_.is_follower &&
                             spread_.take_due_report(*position, now);
  if (is_late || is_behind || is_report_due || now >= connection.next_probe.until)
    probe(coordinator, false, now, actions);
  if (is_late) next_tick_ = std::min(next_tick_, now + patience);
}

void Router::probe(size_t coordinator, bool with_ring, Instant now, RouterActions* actions) {
  Connection& connection = coordinators_[coordinator].connection;
  actions->probes.push_back({coordinator, probe_at(now, with_ring)});
  if (!connection.probed_at) connection.probed_at = now;
  connection.next_probe.extend(now, settings_.probe_interval);
}

void Router::find_needed_members(Instant now) {
  for (size_t listed = 0; listed < listed_; ++listed) {
    const std::optional<size_t> position = position_of(coordinators_[listed].connection.member);
    if (!position || !is_home(listed)) continue;
    std::optional<size_t>& coordinator = members_[*position].coordinator;
    if (!coordinator || !is_home(*coordinator)) coordinator = listed;
  }
  const bool is_new_second = now - demand_since_ >= 1s;
  if (is_new_second) demand_since_ = now;
  size_t spares = 0;
  for (size_t rank = 0; rank < ranking_.size(); ++rank) {
    Member& member = members_[ranking_[rank]];
    if (is_new_second) member.demand = 0;
    if (fallbacks_.empty() && rank < kSpareCandidates)
      member.next_connect.until = std::min(member.next_connect.until, now + kBackoffMin);
    const bool is_spare =
        spares < settings_.connections_min && (rank < kSpareCandidates || spares == 0);
    member.is_needed = is_spare || now < member.needed_until;
    if (!member.coordinator) {
      spares += now >= member.next_connect.until ? 1 : 0;
      continue;
    }
    const size_t coordinator = *member.coordinator;
    const bool is_new = now - coordinators_[coordinator].connection.begun < settings_.silence;
    spares += is_new || is_healthy(coordinator, now) ? 1 : 0;
    if (is_home(coordinator)) member.next_connect = {};
    if (is_on_own_host(coordinator)) member.is_needed = true;
  }
}

void Router::connect_members(Instant now, RouterActions* actions) {
  for (const size_t position : ranking_) {
    Member& member = members_[position];
    const msg::RouteMember& listed = table_.members()[position];
    if (!member.is_needed || member.coordinator || now < member.next_connect.until) continue;
    // A Unix socket would let a client that came by TCP get around its role.
    if (listed.endpoint.starts_with("ipc:") && !endpoint(home_entry_).starts_with("ipc:")) {
      member.next_connect.extend(now, kBackoffMax);
      continue;
    }
    member.coordinator = unused_number();
    if (!member.coordinator) return;
    Coordinator& coordinator = coordinators_[*member.coordinator];
    coordinator.endpoint = listed.endpoint;
    coordinator.connection.state = Connection::State::connecting;
    coordinator.connection.begun = now;
    coordinator.connection.member = listed.number;
    actions->connect.push_back(*member.coordinator);
  }
}

std::optional<size_t> Router::unused_number() {
  for (size_t number = listed_; number < size(); ++number)
    if (coordinators_[number].connection.state == Connection::State::closed) return number;
  if (size() - listed_ >= settings_.connections_max) return std::nullopt;
  coordinators_.emplace_back();
  return size() - 1;
}

void Router::close_unneeded(Instant now, RouterActions* actions) {
  for (size_t number = listed_; number < size(); ++number) {
    const Connection& connection = coordinators_[number].connection;
    if (connection.state == Connection::State::closed) continue;
    const std::optional<size_t> position = position_of(connection.member);
    const bool is_needed =
        position && members_[*position].coordinator == number && members_[*position].is_needed;
    // Its name may lead to the right member by now.
    const bool is_useless = !is_home(number) && now - connection.begun > 3 * kBackoffMax;
    const bool is_last_resort =
        !spread_.has_targets() && !fallbacks_.empty() && number == fallbacks_.front();
    if (is_useless || (!is_needed && !is_last_resort)) actions->close.push_back(number);
  }
}

void Router::update_targets(Instant now) {
  std::vector<LoadSpread::Target> targets;
  const bool had_fallbacks = !fallbacks_.empty();
  fallbacks_.clear();
  for (const size_t position : ranking_) {
    const std::optional<size_t> number = members_[position].coordinator;
    if (!number || !members_[position].is_needed || !is_healthy(*number, now)) continue;
    targets.push_back({position, is_on_own_host(*number), coordinators_[*number].connection.epoch});
    fallbacks_.push_back(*number);
  }
  spread_.set_targets(std::move(targets));
  for (size_t number = 0; number < size(); ++number) {
    if (is_home(number) && !coordinators_[number].connection.is_silent &&
        std::ranges::count(fallbacks_, number) == 0)
      fallbacks_.push_back(number);
  }
  if (had_fallbacks && fallbacks_.empty()) await_home(now);
  if (is_routing_ && !fallbacks_.empty()) preferred_ = home_entry_;
  // The first one gets the requests for unknown keyspaces, which may be new.
  std::ranges::stable_sort(fallbacks_, {}, [&](size_t number) {
    const Connection& connection = coordinators_[number].connection;
    return std::tuple(!is_healthy(number, now), is_distrusted(connection.member, now),
                      connection.is_degraded, std::max(connection.avoided.until, now),
                      ~connection.epoch);
  });
}

}  // namespace kv
