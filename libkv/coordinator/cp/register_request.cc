#include "libkv/coordinator/cp/register_request.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/coordinator/plan/reply_limit.h"
#include "libkv/coordinator/plan/value_expiry.h"

namespace kv {

RegisterRequest::RegisterRequest(msg::ClientGet get, Instant now)
    : id(get.id),
      arrived(now),
      deadline(deadline_of(time_for_get(get.time_left), now)),
      keyspace(std::move(get.keyspace)),
      key(get.key),
      everywhere(get.r == static_cast<uint8_t>(msg::Quorum::all)),
      handed_on(get.handed_on),
      traced(get.traced != 0),
      takes_word(get.takes_word),
      reply_bytes_max(get.reply_bytes_max) {}

RegisterRequest::RegisterRequest(msg::ClientPut put, Instant now)
    : id(put.id),
      arrived(now),
      deadline(deadline_of(time_for_put(put.time_left), now)),
      keyspace(std::move(put.keyspace)),
      key(put.key),
      change(RegisterChange{put.put, put.tombstone, put.value, put.ttl, put.expires_at,
                            put.condition, put.version}),
      in_doubt(put.in_doubt && put.try_number > 0),
      made_in(std::move(put.made_in)),
      has_all_rounds(!in_doubt || put.has_all_rounds),
      handed_on(put.handed_on),
      traced(put.traced != 0),
      takes_word(put.takes_word) {
  change->renews = put.mode == PutMode::renewal;
  // Its first try was made over nothing else.
  if (change->condition == ConditionKind::version) made_over = change->version;
  if (!put.made_over.empty()) made_over = put.made_over[0];
}

RegisterRequest::RegisterRequest(msg::TxnStep step, Instant now)
    : RegisterRequest(std::move(step.put), now) {
  id = step.id;
  keyspace_id = step.keyspace;
  change->verb = step.verb;
  change->intent = std::move(step.intent);
  change->expected = std::move(step.expected);
  change->returns_value = step.returns_value;
  change->old_bytes_max = step.old_bytes_max;
}

// The value of a committed primary is up to date, so only a lock needs its intent gone. kv-repair's
// gets, which go everywhere, settle it.
bool RegisterRequest::is_blocked_by(const SharedIntent& intent) const {
  if (verb() == ChangeVerb::lock || prepares() || everywhere) return static_cast<bool>(intent);
  if (verb() == ChangeVerb::read)
    return intent.is_pending() && !KV_PLANTED(txn_read_beneath_intents);
  return verb() == ChangeVerb::put && intent.is_pending();
}

std::variant<msg::ClientPut, msg::ClientGet, msg::TxnStep> message_of(
    const RegisterRequest& request, msg::RequestId id, Instant now) {
  const auto fill = [&](auto message) {
    message.id = id;
    message.time_left = std::max(Duration::zero(), request.deadline - now);
    message.keyspace = request.keyspace;
    message.key = request.key;
    message.handed_on = true;
    return message;
  };
  if (!request.change) {
    msg::ClientGet get = fill(msg::ClientGet());
    if (request.everywhere) get.r = static_cast<uint8_t>(msg::Quorum::all);
    get.reply_bytes_max = request.reply_bytes_max;
    return get;
  }
  msg::ClientPut put = fill(msg::ClientPut());
  const RegisterChange& change = *request.change;
  put.put = change.put;
  if (change.renews) put.mode = PutMode::renewal;
  put.tombstone = change.tombstone;
  put.value = change.value;
  put.ttl = change.ttl;
  put.expires_at = change.expires_at;
  put.never_expires = !will_expire(change);  // The keyspace's time to live was applied already.
  put.condition = change.condition;
  put.version = change.version;
  put.in_doubt = request.in_doubt && !KV_PLANTED(hand_on_no_doubt);
  put.try_number = put.in_doubt ? 1 : 0;
  if (request.made_over) put.made_over.push_back(*request.made_over);
  put.made_in = request.made_in;
  put.has_all_rounds = request.has_all_rounds;
  if (!request.is_step()) return put;
  return msg::TxnStep{id,
                      request.keyspace_id,
                      change.verb,
                      change.intent,
                      change.expected,
                      change.returns_value,
                      std::move(put),
                      change.old_bytes_max};
}

const char* unmet_text(ConditionKind condition, bool renews) {
  if (renews && condition == ConditionKind::none)
    return "the key does not exist, and cannot be renewed";
  if (condition == ConditionKind::absent) return "the condition is not met: the key exists";
  if (condition == ConditionKind::present)
    return "the condition is not met: the key does not exist";
  if (condition == ConditionKind::value)
    return "the condition is not met: the key is missing, or has another value";
  return "the condition is not met: the key has changed since its context was read";
}

ClientReply reply_to(const RegisterRequest& request, Answer answer, const Version& version,
                     const Record& record, WallTime now, const RegisterFacts& facts) {
  if (request.change) {
    if (request.verb() == ChangeVerb::read &&
        !is_met(*request.change, record.is_dead(now) ? nullptr : record.siblings.data(), version))
      answer = Answer::conflict;
    msg::PutDone done;
    done.id = request.id;
    done.answer = answer;
    if (answer == Answer::conflict)
      done.detail = unmet_text(request.change->condition, request.change->renews);
    done.epoch = facts.epoch;
    done.slots = static_cast<uint8_t>(facts.slots);
    done.needed = static_cast<uint8_t>(facts.needed);
    done.context = context_of(version);
    done.from_rounds = true;
    if (!request.is_step()) return done;
    Record& found = done.records.emplace_back().record;
    found.kind = RecordKind::linearizable;
    found.context = done.context;
    if (request.verb() == ChangeVerb::lock && !record.siblings.empty())
      done.old_bytes = record.siblings[0].value.size();
    // A locked value does not expire.
    if (request.change->returns_value &&
        !record.is_dead(request.verb() == ChangeVerb::lock ? WallTime() : now))
      found.siblings = record.siblings;
    if (request.verb() == ChangeVerb::look ||
        (!request.only_reads() && request.verb() != ChangeVerb::lock && request.is_at_primary()))
      found.intent = record.intent;
    return done;
  }
  msg::GetDone done;
  done.id = request.id;
  done.epoch = facts.epoch;
  done.replicas = static_cast<uint8_t>(facts.slots);
  done.needed = static_cast<uint8_t>(facts.needed);
  done.record.kind = RecordKind::linearizable;
  done.record.context = context_of(version);
  if (record.is_dead(now)) {
    done.answer = Answer::not_found;
  } else {
    done.record.siblings = record.siblings;
  }
  limit_reply(request.reply_bytes_max, &done);
  return done;
}

ClientReply refusal_of(const RegisterRequest& request, Answer answer, const std::string& why,
                       const RegisterFacts& facts) {
  const auto fill = [&](auto done) {
    done.id = request.id;
    done.answer = answer;
    done.detail = why;
    done.epoch = facts.epoch;
    done.needed = static_cast<uint8_t>(facts.needed);
    return ClientReply(std::move(done));
  };
  if (!request.change) return fill(msg::GetDone());
  msg::PutDone done;
  done.from_rounds = true;
  if (request.is_step()) done.records.emplace_back();
  done.made_in = request.made_in;
  if (request.made_over && !request.made_in.empty()) done.made_over.push_back(*request.made_over);
  return fill(std::move(done));
}

}  // namespace kv
