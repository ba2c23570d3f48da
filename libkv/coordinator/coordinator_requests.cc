// The part of CoordinatorService that takes a client's request. It checks the deadline and the
// limits, waits for admission, and chooses what runs the request.
#include <algorithm>
#include <type_traits>

#include "libkv/base/planted.h"
#include "libkv/coordinator/coordinator_service.h"
#include "libkv/coordinator/plan/cp_features.h"
#include "libkv/coordinator/plan/value_expiry.h"

namespace kv {

namespace {

template <typename Request>
using ReplyFor = std::conditional_t<
    std::is_same_v<Request, msg::ClientScan>, msg::ScanDone,
    std::conditional_t<std::is_same_v<Request, msg::ClientGet>, msg::GetDone, msg::PutDone>>;

/// A watch mostly waits, and has its own limits. A request that another coordinator has handed on
/// was admitted there.
template <typename Request>
bool needs_admission(const Request& request, bool is_from_member) {
  if constexpr (requires { request.watch; }) return request.watch.watcher == 0;
  if constexpr (requires { request.handed_on; }) return !request.handed_on || !is_from_member;
  return true;
}

}  // namespace

std::optional<CoordinatorService::Objection> CoordinatorService::why_not_serving() const {
  if (takes_no_more_) return Objection{Answer::busy, "this coordinator is stopping"};
  if (!watch_.map()) return Objection{Answer::no_map, kNoMapYet};
  // A member that has left no longer learns who is up.
  const MemberInfo* self = watch_.map()->member(self_.number);
  if (self == nullptr || (self->state == MemberState::dead && !KV_PLANTED(count_the_dead)))
    return Objection{Answer::no_map,
                     "member " + std::to_string(self_.number) + " is not in the cluster any more"};
  if (watch_.identity().is_displaced())
    return Objection{Answer::no_map, watch_.identity().why_displaced(environment_.clock.now())};
  if (watch_.clock().is_pending())
    return Objection{Answer::busy,
                     "this member has just started, and waits for the others' clocks"};
  return std::nullopt;
}

/// Refuses the request and returns null if it cannot be served here.
template <typename Request>
const Keyspace* CoordinatorService::keyspace_for(const Request& request, PeerId client) {
  const auto no = [&](Answer answer, std::string detail) {
    refuse<ReplyFor<Request>>(client, request.id, answer, std::move(detail));
    return nullptr;
  };
  if (auto objection = why_not_serving())
    return no(objection->answer, std::move(objection->detail));
  if (const size_t open = operations() + cp_.open(); open >= limits::requests_in_flight_max) {
    ++counters_.busy;
    return no(Answer::busy, std::to_string(open) + " operations are in flight");
  }
  const Keyspace* keyspace = watch_.map()->keyspace(request.keyspace);
  return keyspace != nullptr ? keyspace : no(Answer::not_found, "no keyspace " + request.keyspace);
}

/// Returns Duration::max() if there is none. The put loses it, because it may be handed on.
Duration CoordinatorService::take_fallback_deadline(PeerId client, msg::ClientPut* put,
                                                    Instant now) const {
  Duration until = std::exchange(put->fallback_until, {});
  const Duration extension = std::exchange(put->extension, {});
  if (until <= Duration::zero() || put->clock == clock_) return Duration::max();
  if (put->fallback_clock == 0) {
    const std::optional<Duration> age = transport_.connection_age(client);
    if (!age) return Duration::max();
    until = now.time_since_epoch() + std::min(until - *age, limits::request_timeout_max);
  } else if (put->fallback_clock != clock_) {
    return Duration::max();
  }
  const Duration left = until - now.time_since_epoch();
  const Duration time = std::clamp(put->time_left, {}, limits::request_timeout_max);
  if (extension <= Duration::zero() || left > time / 2) return until;
  put->extension = std::min(extension, limits::request_timeout_max);
  put->begun_ago += time - left;
  return until + put->extension;
}

/// Refuses a request that has lain in the socket, or been on its way, for most of its time. It
/// would hardly finish, and the requests behind it would be late, too.
template <typename Request>
bool CoordinatorService::is_in_time(PeerId client, Request* request, Instant now) {
  constexpr bool kMayWrite = requires {
    request->put;
  };
  if (KV_PLANTED(begin_late_puts)) return true;
  Duration until = Duration::max();
  if constexpr (requires { request->fallback_until; })
    until = take_fallback_deadline(client, request, now);
  if (request->clock == clock_) {
    until = request->until;
  } else {
    request->time_left = std::min(request->time_left, limits::request_timeout_max);
    const std::optional<Instant> since = pause_backlog_.since(now);
    if (kMayWrite && since && !KV_PLANTED(trust_backlog_after_pause))
      until = std::min(until, since->time_since_epoch() + request->time_left);
    if (until == Duration::max()) return true;
  }
  if (until <= now.time_since_epoch() + request->time_left / 4) {
    refuse<ReplyFor<Request>>(client, request->id, Answer::late, "its time was over");
    return false;
  }
  const Duration left = std::min(request->time_left, until - now.time_since_epoch());
  if constexpr (requires { request->begun_ago; }) request->begun_ago += request->time_left - left;
  // Until its client retries, a read keeps its time, from which its patience with replicas derives.
  if (kMayWrite || left < request->time_left / 3 * 2) request->time_left = left;
  return true;
}

template <typename Request>
void CoordinatorService::arrive(const RequestAdmission::Origin& origin, Request& request,
                                Instant now) {
  ++counters_.requests;
  const Keyspace* keyspace = keyspace_for(request, origin.connection);
  if (keyspace == nullptr || !is_in_time(origin.connection, &request, now)) return;
  if (!needs_admission(request, origin.client == 0) ||
      admission_.admit(origin, keyspace->id, request, now))
    start(origin.connection, request, *keyspace, now);
}

template void CoordinatorService::arrive(const RequestAdmission::Origin&, msg::ClientPut&, Instant);
template void CoordinatorService::arrive(const RequestAdmission::Origin&, msg::ClientGet&, Instant);
template void CoordinatorService::arrive(const RequestAdmission::Origin&, msg::ClientScan&,
                                         Instant);
template void CoordinatorService::arrive(const RequestAdmission::Origin&, msg::ClientTxn&, Instant);

void CoordinatorService::start_waiting() {
  if (admission_.waiting() == 0) return;
  const Instant now = event_at_ = environment_.clock.now();
  wall_ = watch_.clock().wall();
  admission_.set_held_bytes(operations_bytes());
  while (std::optional<RequestAdmission::Turn> turn = admission_.next(now)) {
    const PeerId client = turn->connection;
    if (const auto* underway = std::get_if<msg::Underway>(&turn->message)) {
      outbox_.add(client, *underway);
      continue;
    }
    if (auto* refusal = std::get_if<ClientReply>(&turn->message)) {
      ++counters_.busy;
      std::visit([this](auto& each) { each.epoch = watch_.view().epoch(); }, *refusal);
      reply(client, *refusal);
      continue;
    }
    std::visit(
        [&](auto& request) {
          if (const Keyspace* keyspace = keyspace_for(request, client))
            start(client, request, *keyspace, now);
        },
        std::get<ClientMessage>(turn->message));
  }
}

void CoordinatorService::start(PeerId client, msg::ClientPut& request, const Keyspace& keyspace,
                               Instant now) {
  const auto no = [&](std::string detail) {
    refuse<msg::PutDone>(client, request.id, Answer::invalid, std::move(detail));
  };
  if (keyspace.is_read_only)
    return refuse<msg::PutDone>(client, request.id, Answer::denied, read_only_text(keyspace.name));
  if (request.key.empty()) return no("a key must not be empty");
  if (request.key.size() > limits::key_bytes_max)
    return no("a key of " + std::to_string(request.key.size()) + " bytes is over the limit of " +
              std::to_string(limits::key_bytes_max));
  if (request.value.size() > settings_.value_bytes_max)
    return no("a value of " + std::to_string(request.value.size()) +
              " bytes is over the limit of " + std::to_string(settings_.value_bytes_max) +
              " (value_bytes_max)");
  if (request.mode == PutMode::renewal) {
    if (auto why = why_not_served("renewals", *watch_.map(), keyspace)) return no(std::move(*why));
    if (request.tombstone || !request.value.empty())
      return no("a renewal has no value, and deletes nothing");
  }
  if (!request.tombstone) resolve_expiry(keyspace, wall_, &request);
  const bool needs_time = keyspace.last_write_wins || (!request.tombstone && will_expire(request));
  if (watch_.clock().is_disputed() && needs_time)
    return refuse<msg::PutDone>(client, request.id, Answer::unavailable, kTimeIsDisputed);
  if (keyspace.kind == KeyspaceKind::cp)
    return take(cp_.put(client, std::move(request), keyspace, now), now);
  if (request.mode == PutMode::sibling && keyspace.last_write_wins)
    return no("keyspace " + request.keyspace +
              " is lww, so a sibling would replace the key's value: merge the values first");
  // The tombstone would get a new timestamp, and so remove a value that its writer never saw. For a
  // put, that is the rule of the keyspace, and the context only makes it newer than what was read.
  if (request.tombstone && request.mode == PutMode::over_context && keyspace.last_write_wins)
    return no("keyspace " + request.keyspace +
              " is lww, where a delete cannot spare a later write: remove the context to delete "
              "regardless, or use a keyspace without --lww");
  if (request.condition != ConditionKind::none)
    return no("keyspace " + request.keyspace +
              " has no conditional puts: they need a keyspace made with --kind cp");
  // Without a deadline, nothing shows how long a retry was on its way. If it seemed younger than it
  // is, a replica that has forgotten the earlier try would be sure that there was none.
  if (request.in_doubt && request.clock != clock_)
    request.begun_ago += std::clamp(request.timeout, Duration::zero(), limits::request_timeout_max);
  if (!pinned_keys_.empty() && begin_at_pinned_minter(client, request, keyspace, now)) return;
  begin_keyed(put_groups_, settings_.put, client, std::move(request), keyspace, now);
}

/// Returns false, and leaves the request as it is, unless it must follow an earlier put's mint.
bool CoordinatorService::begin_at_pinned_minter(PeerId client, msg::ClientPut& request,
                                                const Keyspace& keyspace, Instant now) {
  const auto pinned = pinned_keys_.find({keyspace.name, std::string(request.key.view())});
  const MemberNumber minter = pinned != pinned_keys_.end() ? awaited_minter(pinned->second) : 0;
  if (minter == 0) return false;
  Plan plan = plan_for(watch_.map(), keyspace, request.key.view(), routing_, now);
  plan.minter = minter;
  const uint64_t number = next_operation_++;
  begin(number, client,
        std::make_unique<PutMachine>(settings_.put, std::move(request), std::move(plan),
                                     number << kRequestIdBits),
        now);
  // A put that was refused at once, or that searches first, leaves the earlier mint to be followed.
  if (awaited_minter(number) != 0) pinned->second = number;
  return true;
}

void CoordinatorService::start(PeerId client, msg::ClientGet& request, const Keyspace& keyspace,
                               Instant now) {
  if (refuses_read<msg::GetDone>(client, request.id)) return;
  hedges_.on_request();
  if (request.key.empty() || request.key.size() > limits::key_bytes_max)
    return refuse<msg::GetDone>(client, request.id, Answer::invalid,
                                "a key has 1 to " + std::to_string(limits::key_bytes_max) +
                                    " bytes, not " + std::to_string(request.key.size()));
  if (keyspace.kind != KeyspaceKind::cp)
    return begin_keyed(get_groups_, settings_.get, client, std::move(request), keyspace, now);
  if (!begin_in_group(get_groups_, client, request, keyspace, now))
    take(cp_.get(client, std::move(request), keyspace, now), now);
}

void CoordinatorService::start(PeerId client, msg::ClientTxn& request, const Keyspace& keyspace,
                               Instant now) {
  if (demand_of(request).values > 0 && refuses_read<msg::PutDone>(client, request.id)) return;
  take(
      cp_.transaction(client, std::move(request), keyspace, settings_.value_bytes_max, moment(now)),
      now);
}

void CoordinatorService::start(PeerId client, msg::ClientScan& request, const Keyspace& keyspace,
                               Instant now) {
  if (refuses_read<msg::ScanDone>(client, request.id)) return;
  if (request.watch.watcher != 0) {
    if (const bool resumes = request.intents == msg::IntentPoll::resume;
        resumes || request.intents == msg::IntentPoll::pause)
      pause_transactions({keyspace.id, resumes}, now, false);
    WatchDeskActions actions;
    const ClientAccess* access = watch_.map()->client(transport_.key_of(client));
    watchers_.begin(client, TrafficStats::number_of(access), std::move(request), *watch_.map(),
                    keyspace, now, &actions);
    return perform(actions);
  }
  if (request.is_agreed) {
    auto why = why_not_served("snapshots", *watch_.map(), keyspace);
    if (!why &&
        (request.r != 0 || request.salvage || request.outlined || request.reads_values_once))
      why = "a snapshot reads whole values from a majority, so R and other options cannot be set";
    if (why) return refuse<msg::ScanDone>(client, request.id, Answer::invalid, std::move(*why));
  }
  const uint64_t number = next_operation_++;
  ScanPlan plan = scan_plan_for(watch_.map(), keyspace, request, routing_, now);
  auto machine = std::make_unique<ScanMachine>(settings_.scan, std::move(request), std::move(plan),
                                               number << kRequestIdBits);
  begin(number, client, std::move(machine), now);
}

/// A read changes nothing, so a linearizable get that its group could not answer begins anew.
void CoordinatorService::begin_get_again(msg::ClientGet request, const GroupOrigin& origin) {
  const Instant now = environment_.clock.now();
  if (now - origin.begun >= time_for_get(request.time_left))
    return reply(origin.client,
                 refusal_to(request, Answer::unavailable, "the replicas did not answer in time"));
  request.time_left = std::max<Duration>(request.time_left - (now - origin.begun), 1ms);
  const Keyspace* keyspace = keyspace_for(request, origin.client);
  if (keyspace == nullptr) return;
  if (keyspace->created > origin.epoch)
    return refuse<msg::GetDone>(origin.client, request.id, Answer::unavailable,
                                "the keyspace was emptied meanwhile");
  take(cp_.get(origin.client, std::move(request), *keyspace, now), now);
}

/// Returns false, and leaves the request as it is, if it needs a machine.
template <typename Group>
bool CoordinatorService::begin_in_group(GroupDesk<Group>& desk, PeerId client,
                                        typename Group::Request& request, const Keyspace& keyspace,
                                        Instant now) {
  const MapPointer& map = watch_.map();
  const uint64_t number = desk.begin(client, request, map, keyspace, moment(now), &group_actions_);
  if (number == 0) return false;
  ++counters_.grouped;
  perform_in_group(number, {client, now, map->epoch}, now);
  return true;
}

template <typename Group>
void CoordinatorService::begin_keyed(GroupDesk<Group>& desk,
                                     const typename Group::Settings& settings, PeerId client,
                                     typename Group::Request&& request, const Keyspace& keyspace,
                                     Instant now) {
  if (begin_in_group(desk, client, request, keyspace, now)) return;
  const uint64_t number = next_operation_++;
  Plan plan = plan_for(watch_.map(), keyspace, request.key.view(), routing_, now);
  auto machine = std::make_unique<typename Group::Machine>(
      settings, std::move(request), std::move(plan), number << kRequestIdBits);
  begin(number, client, std::move(machine), now);
}

void CoordinatorService::begin_step(PeerId coordinator, msg::TxnStep&& step, Instant now) {
  if (keyspace_for(step.put, coordinator) != nullptr)
    take(cp_.step(coordinator, std::move(step), now), now);
}

void CoordinatorService::pause_transactions(const msg::PauseTransactions& request, Instant now,
                                            bool is_passed_on) {
  const Keyspace* keyspace = watch_.map() ? watch_.map()->keyspace(request.keyspace) : nullptr;
  if (keyspace == nullptr || keyspace->kind != KeyspaceKind::cp) return;
  if (!transactions_.pause(request, now, is_passed_on) || is_passed_on) return;
  for (const MemberInfo& member : watch_.map()->members) {
    if (member.number == self_.number) continue;
    const Addressee to = watch_.coordinator(member.number);
    if (to.peer != PeerId::none && !transport_.is_away(to.peer)) outbox_.add(to, request);
  }
}

}  // namespace kv
