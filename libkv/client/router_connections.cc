// The part of Router that follows the ring, and decides which connections to make, probe and close.

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/client/router.h"

namespace kv {

namespace {

constexpr Duration kTickInterval = 100ms;
/// The router picks its spare connections among this many members, unless none of them answers.
constexpr size_t kSpareCandidates = 8;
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

/// The id is the time of asking, so that every answer gives a reading of the clock.
msg::GetRoutes probe_at(Instant now, bool with_ring) {
  return {static_cast<msg::RequestId>(now.time_since_epoch().count()), with_ring};
}

}  // namespace

// --- Health -------------------------------------------------------------------------------------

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

std::optional<msg::GetRoutes> Router::clock_probe(size_t coordinator, Instant now) {
  Backoff& next = coordinators_[coordinator].connection.next_clock_probe;
  if (next_tick_ != Instant::max() || now < next.until || KV_PLANTED(read_clocks_only_for_routing))
    return std::nullopt;
  next.extend(now, kBackoffMin, settings_.probe_interval);
  return probe_at(now, false);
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
    if (has_failed && !ended.home)
      members_[*position].next_connect.extend(now, kBackoffMin, kBackoffMax);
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
  pins_.age(now);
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
  next_ring_.extend(now, kBackoffMin, settings_.probe_interval);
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
  connection.next_probe.extend(now, kBackoffMin, settings_.probe_interval);
}

void Router::find_needed_members(Instant now) {
  for (size_t listed = 0; listed < listed_; ++listed) {
    const std::optional<size_t> position = position_of(coordinators_[listed].connection.member);
    if (!position || !is_home(listed)) continue;
    std::optional<size_t>& coordinator = members_[*position].coordinator;
    if (!coordinator || !is_home(*coordinator)) coordinator = listed;
  }
  size_t spares = 0;
  for (size_t rank = 0; rank < ranking_.size(); ++rank) {
    Member& member = members_[ranking_[rank]];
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
      member.next_connect.extend(now, kBackoffMin, kBackoffMax);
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
