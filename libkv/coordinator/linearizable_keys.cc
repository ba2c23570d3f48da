#include "libkv/coordinator/linearizable_keys.h"

#include <utility>

#include "libkv/coordinator/plan/cp_features.h"
#include "libkv/coordinator/plan/value_expiry.h"
#include "libkv/protocol/messages/transaction_request.h"

namespace kv {

LinearizableKeys::LinearizableKeys(MemberNumber self, uint64_t first_id,
                                   const RegisterSettings& settings, const Shared& shared)
    : settings_(settings),
      shared_(shared),
      handover_(self, first_id, shared.transport, shared.watch, shared.routing, shared.outbox) {}

LinearizableKeys::Next LinearizableKeys::put(PeerId client, msg::ClientPut&& request,
                                             const Keyspace& keyspace, Instant now) {
  const auto invalid = [&](const char* detail) {
    return Refuse<msg::PutDone>{client, request.id, Answer::invalid, detail};
  };
  if (request.mode == PutMode::sibling) return invalid("a linearizable key has no siblings");
  if (request.condition == ConditionKind::value)
    return invalid("only a transaction can compare a value");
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
  RegisterRequest read(std::move(request), now);
  // kv-repair knows that this get needs a round, so a read would only fetch the value once more.
  if (read.handed_on && read.everywhere) {
    read.keyspace_id = keyspace.id;
    return join_rounds(client, std::move(read), keyspace, now);
  }
  return begin_read(client, std::move(read), keyspace, now);
}

LinearizableKeys::Next LinearizableKeys::transaction(PeerId client, msg::ClientTxn&& request,
                                                     const Keyspace& keyspace,
                                                     size_t value_bytes_max, const Moment& at) {
  const auto no = [&](Answer answer, std::string detail) {
    return Refuse<msg::PutDone>{client, request.id, answer, std::move(detail)};
  };
  if (keyspace.kind != KeyspaceKind::cp)
    return no(Answer::invalid, "keyspace " + keyspace.name +
                                   " has no transactions: use one made with kv-keyspace create "
                                   "NAME --kind cp");
  if (!keyspace.has_transactions())
    return no(Answer::unavailable,
              "keyspace " + keyspace.name +
                  " gets transactions once a kv-gossip of this release has reached the voters: "
                  "restart this member's kv-gossip, or see kv-status");
  if (const Status valid = check_transaction(request, value_bytes_max); !valid)
    return no(Answer::invalid, valid.error().what);
  if (std::ranges::contains(request.keys, msg::TxnAction::renew, &msg::TxnKey::action))
    if (auto why = why_not_served("renewals", *shared_.watch.map(), keyspace))
      return no(Answer::invalid, std::move(*why));
  if (writes(request) && keyspace.is_read_only)
    return no(Answer::denied, read_only_text(keyspace.name));
  if (writes(request) && request.put.client == 0)
    return no(Answer::invalid, "a transaction that writes needs a put id");
  for (msg::TxnKey& key : request.keys) resolve_expiry(keyspace, at.wall, &key);
  const auto expires = [](const msg::TxnKey& key) {
    return writes(key) && key.action != msg::TxnAction::remove && will_expire(key);
  };
  if (at.disputed && std::ranges::any_of(request.keys, expires))
    return no(Answer::unavailable, kTimeIsDisputed);
  shared_.transactions.begin(client, std::move(request), keyspace,
                             shared_.watch.map()->allows_staging(), at);
  return Replies();
}

LinearizableKeys::Next LinearizableKeys::step(PeerId coordinator, msg::TxnStep&& step,
                                              Instant now) {
  RegisterRequest request(std::move(step), now);
  if (!request.is_step() || !request.handed_on ||
      (!request.only_reads() && !request.change->intent))
    return Refuse<msg::PutDone>{coordinator, request.id, Answer::invalid,
                                "not a step of a transaction"};
  shared_.transactions.resume_behind(request);
  return run(coordinator, std::move(request), now);
}

LinearizableKeys::Next LinearizableKeys::run(PeerId client, RegisterRequest request, Instant now) {
  const Keyspace* keyspace = shared_.watch.map()->keyspace(request.keyspace_id);
  if (keyspace == nullptr || keyspace->kind != KeyspaceKind::cp)
    return refuse_outdated(client, request);
  request.keyspace = keyspace->name;
  // In a round, a read gets its turn between two locks. On its own it could meet one after the
  // other.
  const bool reads_alone =
      request.only_reads() && !request.prepares() &&
      registers_.running(RegisterDesk::name_of(keyspace->id, request.key.view())) == 0;
  return reads_alone ? begin_read(client, std::move(request), *keyspace, now)
                     : join_rounds(client, std::move(request), *keyspace, now);
}

/// The command that makes a keyspace read-only does not wait for held puts.
LinearizableKeys::Next LinearizableKeys::resume(PeerId client, RegisterRequest request,
                                                Instant now) {
  const Keyspace* keyspace = shared_.watch.map()->keyspace(request.keyspace_id);
  if (keyspace == nullptr || !keyspace->is_read_only || !request.change || request.is_step())
    return run(client, std::move(request), now);
  return Replies{
      {client, refusal_of(request, request.in_doubt ? Answer::unknown : Answer::denied,
                          read_only_text(keyspace->name), {shared_.watch.view().epoch()})}};
}

LinearizableKeys::Next LinearizableKeys::refuse_outdated(PeerId client,
                                                         const RegisterRequest& request) const {
  return Replies{
      {client, refusal_of(request, request.in_doubt ? Answer::unknown : Answer::unavailable,
                          "the keyspace was emptied or dropped meanwhile",
                          {shared_.watch.view().epoch()})}};
}

LinearizableKeys::Next LinearizableKeys::begin_read(PeerId client, RegisterRequest request,
                                                    const Keyspace& keyspace, Instant now) {
  request.keyspace_id = keyspace.id;
  const uint64_t number = shared_.next_operation++;
  Plan plan = plan_for(shared_.watch.map(), keyspace, request.key.view(), shared_.routing, now);
  return Start<RegisterRead>{number, client,
                             std::make_unique<RegisterRead>(std::move(request), std::move(plan),
                                                            number << kRequestIdBits)};
}

LinearizableKeys::Next LinearizableKeys::on_read_undecided(PeerId client, const RegisterRead& read,
                                                           const Moment& at) {
  const Keyspace* keyspace = shared_.watch.map()->keyspace(read.request().keyspace_id);
  if (keyspace == nullptr) return refuse_outdated(client, read.request());
  if (!read.blocker()) return join_rounds(client, read.request(), *keyspace, at.now);
  shared_.transactions.wait({client, read.request()}, read.blocker(), at);
  return Replies();
}

void LinearizableKeys::take_blocked(RegisterMachine& machine, const Moment& at) {
  for (RegisterMachine::Asked& asked : machine.take_blocked()) {
    --in_rounds_;
    asked.request.keyspace_id = machine.request().id;
    shared_.transactions.wait({static_cast<PeerId>(asked.client), std::move(asked.request)},
                              asked.outcome->blocker, at);
  }
}

LinearizableKeys::Next LinearizableKeys::join_rounds(PeerId client, RegisterRequest request,
                                                     const Keyspace& keyspace, Instant now) {
  const std::string name = RegisterDesk::name_of(keyspace.id, request.key.view());
  const uint64_t number = registers_.running(name);
  // If the key's earlier requests are in rounds here, this one must not overtake them elsewhere.
  // All are handed on together if those rounds are outbid.
  const bool follows_rounds = number != 0 && !handover_.has_requests(name);
  if (!request.handed_on && !follows_rounds && handover_.is_contended(name, now)) {
    const auto leader = handover_.leader_of(keyspace, request.key.view(), now);
    // Only this coordinator's rounds can stage a lock.
    if ((leader || handover_.has_requests(name)) &&
        (request.prepares() || (request.is_staged_lock() && !request.in_doubt)))
      return Replies{{client, refusal_of(request, Answer::busy, "", {})}};
    // With earlier requests both here and elsewhere, either way could overtake one.
    if (handover_.must_hold(name, leader) || (number != 0 && leader)) {
      request.keyspace_id = keyspace.id;
      handover_.hold(name, client, std::move(request));
      return Replies();
    }
    if (leader) {
      handover_.hand_on(name, client, request, *leader, now);
      return Replies();
    }
  }
  ++in_rounds_;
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
                                        number << kRequestIdBits, seeds_.next(), std::move(lead))};
}

bool LinearizableKeys::hand_on(RegisterMachine& machine, Instant now) {
  const RegisterKey& key = machine.request();
  const Keyspace* keyspace = shared_.watch.map()->keyspace(key.id);
  if (keyspace == nullptr || machine.serves_others()) return false;
  const auto leader = handover_.leader_of(*keyspace, key.key.view(), now);
  if (!leader) return false;
  const std::string name = RegisterDesk::name_of(keyspace->id, key.key.view());
  handover_.begin(name, now);
  for (const RegisterMachine::Asked& asked : machine.take_left()) {
    --in_rounds_;
    handover_.hand_on(name, static_cast<PeerId>(asked.client), asked.request, *leader, now);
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
