#include "libkv/coordinator/linearizable_keys.h"

#include <utility>

namespace kv {

LinearizableKeys::LinearizableKeys(MemberNumber self, const RegisterSettings& settings,
                                   const Shared& shared)
    : settings_(settings),
      shared_(shared),
      handover_(self, shared.environment.entropy(), shared.transport, shared.watch, shared.routing,
                shared.outbox) {}

LinearizableKeys::Next LinearizableKeys::put(PeerId client, msg::ClientPut&& request,
                                             const Keyspace& keyspace, Instant now) {
  const auto invalid = [&](const char* detail) {
    return Refuse<msg::PutDone>{client, request.id, Answer::invalid, detail};
  };
  if (request.mode == PutMode::sibling) return invalid("a linearizable key has no siblings");
  if (request.mode == PutMode::over_context) {
    // A value that the writer has not seen cannot remain as a sibling, so the context is a
    // condition.
    const std::optional<Version> version = version_in(request.context);
    if (!version) return invalid("the context is not of a linearizable key");
    // If the key must be absent, the context adds nothing.
    if (request.condition != ConditionKind::absent) {
      request.condition = ConditionKind::version;
      request.version = *version;
    }
  }
  if (!request.tombstone && request.ttl == Duration::zero()) request.ttl = keyspace.ttl;
  if (request.w != 0)
    return invalid("W cannot be set in a cp keyspace: writes always need a majority");
  return join_rounds(client, RegisterRequest(std::move(request), now), keyspace, now);
}

LinearizableKeys::Next LinearizableKeys::get(PeerId client, msg::ClientGet&& request,
                                             const Keyspace& keyspace, Instant now) {
  if (request.r != 0 && request.r != static_cast<uint8_t>(msg::Quorum::all)) {
    return Refuse<msg::GetDone>{client, request.id, Answer::invalid,
                                "R cannot be set in a cp keyspace: reads always need a majority"};
  }
  const uint64_t number = shared_.next_operation++;
  Plan plan = plan_for(shared_.watch.map(), keyspace, request.key.view(), shared_.routing, now);
  return Start<RegisterRead>{
      number, client,
      std::make_unique<RegisterRead>(RegisterRequest(std::move(request), now), std::move(plan),
                                     number << kRequestIdBits)};
}

LinearizableKeys::Next LinearizableKeys::on_read_undecided(PeerId client, const RegisterRead& read,
                                                           Instant now) {
  const RegisterRequest& get = read.request();
  const Keyspace* keyspace = shared_.watch.map()->keyspace(get.keyspace);
  if (keyspace != nullptr) return join_rounds(client, get, *keyspace, now);
  return Refuse<msg::GetDone>{client, get.id, Answer::not_found, "no keyspace " + get.keyspace};
}

LinearizableKeys::Next LinearizableKeys::join_rounds(PeerId client, RegisterRequest request,
                                                     const Keyspace& keyspace, Instant now) {
  const std::string name = RegisterDesk::name_of(keyspace.id, request.key.view());
  if (!request.handed_on && handover_.is_contended(name, now)) {
    if (const auto leader = handover_.leader_of(keyspace, request.key.view(), now)) {
      handover_.hand_on(client, request, *leader, now);
      return Replies();
    }
  }
  ++in_rounds_;
  const uint64_t number = registers_.running(name);
  RegisterMachine::Asked asked{static_cast<uint64_t>(client), std::move(request)};
  if (number == 0) {
    std::vector<RegisterMachine::Asked> first;
    first.push_back(std::move(asked));
    return begin_rounds(std::move(first), keyspace, now);
  }
  if (asked.request.traced) shared_.traces.begin(number, client, asked.request.id, now);
  return Join{number, std::move(asked)};
}

LinearizableKeys::Next LinearizableKeys::begin_rounds(std::vector<RegisterMachine::Asked> asked,
                                                      const Keyspace& keyspace, Instant now) {
  const uint64_t number = shared_.next_operation++;
  const SharedBytes key = asked.front().request.key;
  for (const RegisterMachine::Asked& each : asked)
    if (each.request.traced)
      shared_.traces.begin(number, static_cast<PeerId>(each.client), each.request.id, now);
  Plan plan = plan_for(shared_.watch.map(), keyspace, key.view(), shared_.routing, now);
  auto lead = registers_.begun(RegisterDesk::name_of(keyspace.id, key.view()), number);
  return Start<RegisterMachine>{
      number, PeerId::none,
      std::make_unique<RegisterMachine>(settings_, std::move(asked), std::move(plan),
                                        number << kRequestIdBits, shared_.environment.entropy(),
                                        std::move(lead))};
}

bool LinearizableKeys::hand_on(RegisterMachine& machine, Instant now) {
  const RegisterKey& key = machine.request();
  const Keyspace* keyspace = shared_.watch.map()->keyspace(key.id);
  if (keyspace == nullptr || machine.serves_others()) return false;
  const auto leader = handover_.leader_of(*keyspace, key.key.view(), now);
  if (!leader) return false;
  handover_.begin(RegisterDesk::name_of(keyspace->id, key.key.view()), now);
  for (const RegisterMachine::Asked& asked : machine.take_left()) {
    --in_rounds_;
    handover_.hand_on(static_cast<PeerId>(asked.client), asked.request, *leader, now);
  }
  return true;
}

LinearizableKeys::Next LinearizableKeys::on_rounds_ended(RegisterMachine& machine, Moment at) {
  const RegisterKey& key = machine.request();
  registers_.ended(RegisterDesk::name_of(key.id, key.key.view()), machine.take_lead());
  if (const Keyspace* keyspace = shared_.watch.map()->keyspace(key.id)) {
    auto left = machine.take_left();
    if (left.empty()) return Replies();
    return begin_rounds(std::move(left), *keyspace, at.now);
  }
  CoordinatorActions actions;
  machine.abandon(Answer::not_found, "the keyspace is gone", at, &actions);
  Replies replies;
  for (auto& [client, done] : actions.replies)
    replies.emplace_back(static_cast<PeerId>(client), std::move(done));
  in_rounds_ -= replies.size();
  return replies;
}

}  // namespace kv
