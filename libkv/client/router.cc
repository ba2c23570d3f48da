#include "libkv/client/router.h"

#include <algorithm>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"

namespace kv {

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

size_t Router::begin(const ClientMessage& request, Instant now) {
  if (!settings_.enabled) return choose(request, nullptr, now);
  if (!first_request_ || next_tick_ == Instant::max()) count_request(now);
  const std::optional<uint64_t> key = KeyPins::key_of(request);
  if (!key) return choose(request, nullptr, now);
  spread_.on_begin();
  KeyPins::Pin& pin = pins_.find_or_add(*key);
  const size_t chosen = choose(request, &pin, now);
  const bool is_put = std::holds_alternative<msg::ClientPut>(request);
  if (!pin.binds(is_put) || pin.disconnects != coordinators_[pin.coordinator].disconnects ||
      !may_use(pin.coordinator)) {
    pin.coordinator = chosen;
    pin.disconnects = coordinators_[chosen].disconnects;
  }
  pin.on_begin(is_put);
  return pin.coordinator;
}

void Router::on_retry(const ClientMessage& request, size_t coordinator) {
  const std::optional<uint64_t> key = settings_.enabled ? KeyPins::key_of(request) : std::nullopt;
  if (!key) return;
  KeyPins::Pin& pin = pins_.find_or_add(*key);
  pin.coordinator = coordinator;
  pin.disconnects = coordinators_[coordinator].disconnects;
}

void Router::end(const ClientMessage& request) {
  const std::optional<uint64_t> key = settings_.enabled ? KeyPins::key_of(request) : std::nullopt;
  if (!key) return;
  spread_.on_end();
  pins_.on_end(*key, std::holds_alternative<msg::ClientPut>(request));
}

void Router::note_writer(KeyPins::Pin* pin, Route* route) const {
  if (route->kind != Route::Kind::ap_put && route->kind != Route::Kind::stable) return;
  if (pin->writer_life > 0)
    route->last_writer = position_of(coordinators_[pin->writer].connection.member);
  if (route->kind == Route::Kind::ap_put && !KV_PLANTED(forget_last_writer)) pin->keep_writer();
}

Duration Router::wait_before(size_t coordinator, Instant now) const {
  if (!is_routing_ || !fallbacks_.empty() || leads_home(coordinator) ||
      endpoint(coordinator) == endpoint(home_entry_))
    return {};
  return std::max(home_awaited_until_ - now, Duration::zero());
}

void Router::count_request(Instant now) {
  if (!first_request_) {
    first_request_ = now;
    // The order in which the members started must not decide the home of a client that was idle.
    if (std::exchange(preferred_, 0) != 0) is_routing_ = false;
  }
  if (spread_.count_request_without_ring() >= settings_.requests_before_ring ||
      now - *first_request_ >= 1s)
    start(now);
}

std::optional<size_t> Router::place_of(const ClientMessage& request, Instant now) {
  const bool may_probe = is_routing_ && std::holds_alternative<msg::ClientGet>(request);
  const auto place = places_.find(KeyspacePlaces::key_of(request, table_), may_probe, now);
  return place && is_routing_ && is_home(*place) ? std::nullopt : place;
}

size_t Router::choose(const ClientMessage& request, KeyPins::Pin* pin, Instant now) {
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
    const bool is_in_demand = spread_.count_demand(position, now) >= settings_.demand_min;
    if (!is_in_demand || (wanted != kAll && position != wanted)) continue;
    Member& member = members_[position];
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

void Router::on_sent(size_t coordinator, Instant now) {
  Connection& connection = coordinators_[coordinator].connection;
  if (!connection.asked_at) connection.asked_at = now;
}

void Router::on_served(const ClientMessage& request, size_t coordinator, Answer answer,
                       Instant now) {
  const KeyspacePlaces::Key key = KeyspacePlaces::key_of(request, table_);
  auto& served_at = coordinators_[coordinator].connection.served_at;
  constexpr size_t kServedKeyspacesMax = 256;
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
    return spread_.on_handed_on(KeyPins::key_of(request).value_or(0), now);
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
  connection.avoided.extend(now, kBackoffMin, kBackoffMax);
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

}  // namespace kv
