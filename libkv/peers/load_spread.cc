#include "libkv/peers/load_spread.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/base/thresholds.h"

namespace kv {

namespace {

/// The step of a member with the mean weight.
constexpr uint32_t kStepRequests = 256, kShortStepRequests = 32;
/// The counts are halved when the targets have had so many steps each.
constexpr size_t kStepsRemembered = 32;
/// A replica that is closer to the next one by one member may be ahead by so many steps.
constexpr size_t kStepsPerDistance = 3;
/// A value of this size costs about as much as a small request.
constexpr size_t kBytesPerRequest = 2048;
/// A change of the order costs each cp key further rounds, so an order outlasts its cause.
constexpr Duration kOrderKept = 5s, kContentionKept = 60s;
/// The client's cp keys count as contended if over one in so many writes is handed on again.
constexpr unsigned kHandedOnOneIn = 32;
/// This is a fifteenth of the small keys whose rounds a coordinator can lead.
constexpr size_t kHandedKeysKept = 4096;

bool is_put(const Route& route) {
  return route.kind == Route::Kind::ap_put || route.kind == Route::Kind::cp_put;
}

}  // namespace

void LoadSpread::set_members(const std::vector<msg::RouteMember>& members) {
  set_targets({});
  if (members.size() != members_.size()) members_.assign(members.size(), {});
  uint64_t total = 0;
  for (const msg::RouteMember& member : members) total += member.weight;
  for (size_t i = 0; i < members.size(); ++i) {
    const uint64_t step =
        kStepRequests * members.size() * members[i].weight / std::max<uint64_t>(total, 1);
    members_[i].step = std::max<uint32_t>(static_cast<uint32_t>(step), 1);
    members_[i].number = members[i].number;
    members_[i].ranked = &shared_->ranking.find_or_add(members[i]);
  }
}

void LoadSpread::set_targets(std::vector<Target> targets) {
  size_t fewest = targets_.empty() ? 0 : SIZE_MAX;
  for (const Target& target : targets_) fewest = std::min(fewest, steps_of(target.member));
  for (const Target& target : targets) forget_lag(target.member, fewest);
  for (const Target& target : targets_) members_[target.member].target.reset();
  targets_ = std::move(targets);
  for (size_t i = 0; i < targets_.size(); ++i) members_[targets_[i].member].target = i;
}

/// A member that was unreachable or avoided must not get all reads until it has caught up.
void LoadSpread::forget_lag(size_t member, size_t steps) {
  Member& lagging = members_[member];
  lagging.requests = std::max(lagging.requests, static_cast<uint32_t>(steps * lagging.step));
}

unsigned LoadSpread::count_demand(size_t member, Instant now) {
  MemberRanking::Member& ranked = *members_[member].ranked;
  if (now - ranked.demand_since >= 1s) {
    ranked.demand = 0;
    ranked.demand_since = now;
  }
  return ++ranked.demand;
}

void LoadSpread::note_load(size_t requests, size_t bytes_each, Instant now) {
  if (requests >= thresholds.client_batch_requests) shared_->batches_until = now + kOrderKept;
  if (requests * (1 + bytes_each / kBytesPerRequest) >= thresholds.client_spread_requests)
    shared_->many_until = shared_->spreads_until = now + kOrderKept;
}

LoadSpread::Order LoadSpread::order_for(const Route& route, Instant now) const {
  const bool spreads = route.is_page || now < shared_->spreads_until;
  if (route.kind == Route::Kind::any) return spreads ? Order::turns : Order::ranks;
  const bool is_contended = route.kind == Route::Kind::cp_put && now < shared_->contended_until;
  return is_put(route) && !spreads && !is_contended && now < shared_->batches_until ? Order::ranks
                                                                                    : Order::slots;
}

bool LoadSpread::is_skipped(size_t member) const {
  return contains(shared_->skipped, members_[member].number);
}

bool LoadSpread::is_slow(size_t member, Instant now) const {
  const MemberNumber number = members_[member].number;
  return is_skipped(member) || shared_->slow_writes.is_slow(number, now) ||
         shared_->slow_reads.is_slow(number, now);
}

/// Writes leave a slow member together, because a key pays for each change of its coordinator.
bool LoadSpread::avoids(size_t member, const Route& route, Order order, Instant now) const {
  if (route.kind == Route::Kind::any)
    return shared_->slow_reads.is_at_limit(members_[member].number, now);
  if (route.kind == Route::Kind::ap_put && is_skipped(member)) return true;
  // Otherwise the first replica of an ap key mints its puts, whoever coordinates them.
  const bool has_choice = order == Order::ranks ||
                          (route.kind == Route::Kind::cp_put && now >= shared_->contended_until);
  return has_choice && is_slow(member, now);
}

const LoadSpread::Target* LoadSpread::last_writer(const Route& route, Instant now) const {
  if (!route.last_writer || is_slow(*route.last_writer, now) ||
      std::ranges::count(route.replicas, *route.last_writer) == 0)
    return nullptr;
  const std::optional<size_t> position = members_[*route.last_writer].target;
  return position && targets_[*position].epoch >= route.created ? &targets_[*position] : nullptr;
}

std::optional<size_t> LoadSpread::choose(const Route& route, Instant now) {
  note_load(shared_->in_flight, 0, now);
  if (now < shared_->spreads_until) shared_->handed_keys.clear();
  const Order order = order_for(route, now);
  const Target* target = last_writer(route, now);
  if (target == nullptr) target = best_replica(route, order, now);
  if (target == nullptr ||
      (route.kind == Route::Kind::any && avoids(target->member, route, order, now)))
    target = best_other(route, order, now);
  if (target == nullptr) return std::nullopt;
  const Member& member = members_[target->member];
  if (order == Order::turns)
    for (const size_t other : route.replicas)
      if (avoids(other, route, order, now)) forget_lag(other, steps_of(target->member));
  // If a step were longer than all that is in flight, only one coordinator would work at a time.
  const uint32_t weight = now < shared_->many_until ? 1 : kStepRequests / kShortStepRequests;
  if (order != Order::ranks) count(target->member, route.is_page ? kStepRequests : weight);
  shared_->ranking.on_request(*member.ranked);
  if (is_put(route)) shared_->slow_writes.on_sent(member.number, now);
  if (route.kind == Route::Kind::any) shared_->slow_reads.on_sent(member.number, now);
  return target->member;
}

std::optional<size_t> LoadSpread::favourite(const Route& route, Instant now) const {
  if (route.replicas.empty() || order_for(route, now) != Order::ranks) return std::nullopt;
  const size_t best =
      *std::ranges::min_element(route.replicas, {}, [this](size_t each) { return rank_of(each); });
  return is_slow(best, now) ? std::nullopt : std::optional(best);
}

void LoadSpread::on_get_done(size_t member, size_t bytes, Duration latency, Instant now) {
  note_load(shared_->in_flight, bytes, now);
  if (now < shared_->spreads_until)
    count(member, static_cast<uint32_t>(std::min<size_t>(bytes / kBytesPerRequest, kStepRequests)));
  if (bytes <= SlowMembers::timed_bytes_max())
    shared_->slow_reads.on_answer(members_[member].number, latency, now);
}

void LoadSpread::on_put_done(size_t member, size_t bytes, Duration latency, Instant now) {
  note_load(shared_->in_flight, bytes, now);
  if (shared_->contention > 0) --shared_->contention;
  if (bytes <= SlowMembers::timed_bytes_max())
    shared_->slow_writes.on_answer(members_[member].number, latency, now);
}

/// A coordinator also hands a key on if it has led it before the client's own last change of order.
/// That lasts for a moment, once for each key. Only a later repetition shows that others write it.
void LoadSpread::on_handed_on(uint64_t key_hash, Instant now) {
  constexpr Duration kMoment = 250ms;
  if (now < shared_->spreads_until) return;
  shared_->handed_keys.resize(kHandedKeysKept);
  auto& [hash, first] = shared_->handed_keys[key_hash % kHandedKeysKept];
  if (std::exchange(hash, key_hash) != key_hash) first = now;
  if (now - first < kMoment) return;
  shared_->contention += kHandedOnOneIn;
  if (shared_->contention < 4 * kHandedOnOneIn) return;
  shared_->contention = 0;
  shared_->handed_keys.clear();
  shared_->contended_until = now + kContentionKept;
}

void LoadSpread::on_overloaded(size_t member, Instant now) {
  constexpr uint32_t kRequestsPerRefusal = 4;
  shared_->spreads_until = now + kOrderKept;
  count(member, kRequestsPerRefusal);
}

bool LoadSpread::is_bottleneck(size_t member, Instant now) const {
  return is_saturated(member, now) && now < shared_->batches_until;
}

/// Probes wait at a slow member, but also behind the client's own batch at a healthy one. Only a
/// comparison with the other members tells these apart, so the client spreads its load for a
/// moment. That costs up to a third of its rate, so it does not repeat the trial for a similar
/// delay.
void LoadSpread::note_probe_delay(size_t member, Duration delay, Instant now) {
  constexpr Duration kDelayMax = 5ms, kTrialTime = 2s, kToleranceKept = 60s;
  constexpr unsigned kDelayedProbesMin = 3;
  MemberRanking::Member& ranked = *members_[member].ranked;
  const bool is_known_slow = is_slow(member, now);
  if (is_known_slow || now >= ranked.tolerated_until) ranked.tolerated_delay = {};
  const bool is_delayed = delay > std::max(kDelayMax, ranked.tolerated_delay);
  ranked.delayed_probes = is_delayed ? ranked.delayed_probes + 1 : 0;
  if (ranked.delayed_probes < kDelayedProbesMin || is_known_slow) return;
  ranked.delayed_probes = 0;
  ranked.tolerated_delay = 3 * delay;
  ranked.tolerated_until = now + kToleranceKept;
  shared_->spreads_until = std::max(shared_->spreads_until, now + kTrialTime);
}

void LoadSpread::on_report(size_t member, const msg::Routes& report, Duration delay, Instant now) {
  constexpr Duration kSaturationKept = 2s;
  MemberRanking::Member& ranked = *members_[member].ranked;
  shared_->skipped = report.skipped;
  if (report.requests != 0) MemberRanking::on_report(ranked, report.requests, now);
  if (report.is_saturated) ranked.saturated_until = now + kSaturationKept;
  note_probe_delay(member, delay, now);
  ranked.saturated_reports = report.is_saturated ? ranked.saturated_reports + 1 : 0;
  // Coordinators that share cores wait more while the load is spread, and now and then seem
  // saturated. Single reports would thus keep it spread.
  const unsigned reports_needed = now < shared_->spreads_until ? 2 : 1;
  if (ranked.saturated_reports < reports_needed || !is_bottleneck(member, now) ||
      is_slow(member, now))
    return;
  // Spreading also shows whether the member is slower than the others. It gains nothing if other
  // clients keep all members busy.
  const bool has_spare = std::ranges::any_of(targets_, [this](const Target& each) {
    return members_[each.member].ranked->saturated_reports == 0;
  });
  const bool is_own_load = ranked.rate && 2 * ranked.own_rate > *ranked.rate;
  if (has_spare || (is_own_load && now < shared_->spreads_until))
    shared_->spreads_until = now + kOrderKept;
}

bool LoadSpread::take_due_report(size_t member, Instant now) {
  return members_[member].target && shared_->ranking.take_due_report(*members_[member].ranked, now);
}

const LoadSpread::Target* LoadSpread::best_replica(const Route& route, Order order,
                                                   Instant now) const {
  const bool meets_others = order == Order::slots && (route.kind == Route::Kind::leader ||
                                                      route.kind == Route::Kind::cp_put);
  const Target* best = nullptr;
  std::tuple<bool, bool, size_t, double> best_rank;
  for (const size_t member : route.replicas) {
    const std::optional<size_t> position = members_[member].target;
    if (!position || targets_[*position].epoch < route.created) continue;
    const Target& target = targets_[*position];
    const size_t cost = order == Order::turns
                            ? steps_of(member) + kStepsPerDistance * distance_to_next(member, route)
                            : 0;
    const std::tuple rank(avoids(member, route, order, now),
                          !meets_others && !target.is_on_own_host, cost,
                          order == Order::slots ? 0.0 : rank_of(member));
    if (best != nullptr && rank >= best_rank) continue;
    best = &target;
    best_rank = rank;
  }
  return best;
}

const LoadSpread::Target* LoadSpread::best_other(const Route& route, Order order,
                                                 Instant now) const {
  const auto rank = [&](const Target& target) {
    return std::tuple(avoids(target.member, route, order, now), !target.is_on_own_host,
                      order == Order::turns ? steps_of(target.member) : 0,
                      order == Order::slots ? 0.0 : rank_of(target.member));
  };
  const Target* best = nullptr;
  for (size_t i = 0; i < targets_.size(); ++i) {
    const Target& target = targets_[(i + route.affinity) % targets_.size()];
    if (target.epoch >= route.created && (best == nullptr || rank(target) < rank(*best)))
      best = &target;
  }
  return best;
}

/// In a large cluster, the distances must not outweigh the counts.
size_t LoadSpread::distance_to_next(size_t member, const Route& route) const {
  size_t distance = 4;
  for (const size_t other : route.replicas) {
    if (other != member)
      distance = std::min(distance, (other > member ? other : other + members_.size()) - member);
  }
  return distance;
}

void LoadSpread::count(size_t member, uint32_t requests) {
  members_[member].requests += requests;
  counted_ += requests;
  if (counted_ < kStepsRemembered * kStepRequests * targets_.size()) return;
  counted_ = 0;
  for (Member& each : members_) each.requests /= 2;
}

}  // namespace kv
