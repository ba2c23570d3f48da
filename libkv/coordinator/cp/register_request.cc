#include "libkv/coordinator/cp/register_request.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"

namespace kv {

namespace {

/// A client turns to another coordinator after a third of its time (client_request.h): by then it
/// is to have heard why there is no answer.
Duration time_for_get(Duration time_left) {
  return std::max(time_left * 3 / 10, std::min<Duration>(time_left, 45ms));
}

/// A client that waits no longer must take a put for one that may be stored, so it is to hear
/// before that nothing was.
Duration time_for_put(Duration time_left) {
  return time_left - std::min(std::max<Duration>(time_left / 10, 20ms), time_left / 2);
}

}  // namespace

RegisterRequest::RegisterRequest(msg::ClientGet get, Instant now)
    : id(get.id),
      arrived(now),
      deadline(deadline_of(time_for_get(get.time_left), now)),
      keyspace(std::move(get.keyspace)),
      key(get.key),
      everywhere(get.r == static_cast<uint8_t>(msg::Quorum::all)),
      handed_on(get.handed_on),
      traced(get.traced != 0),
      takes_word(get.takes_word) {}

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
  // Its first try was made over nothing else.
  if (change->condition == ConditionKind::version) made_over = change->version;
  if (!put.made_over.empty()) made_over = put.made_over[0];
}

std::variant<msg::ClientPut, msg::ClientGet> message_of(const RegisterRequest& request,
                                                        msg::RequestId id, Instant now) {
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
    return get;
  }
  msg::ClientPut put = fill(msg::ClientPut());
  const RegisterChange& change = *request.change;
  put.put = change.put;
  put.tombstone = change.tombstone;
  put.value = change.value;
  put.ttl = change.ttl;
  put.expires_at = change.expires_at;
  put.condition = change.condition;
  put.version = change.version;
  put.in_doubt = request.in_doubt && !KV_PLANTED(hand_on_no_doubt);
  put.try_number = put.in_doubt ? 1 : 0;
  if (request.made_over) put.made_over.push_back(*request.made_over);
  put.made_in = request.made_in;
  put.has_all_rounds = request.has_all_rounds;
  return put;
}

namespace {

const char* unmet_text(ConditionKind condition) {
  if (condition == ConditionKind::absent) return "the condition is not met: the key exists";
  if (condition == ConditionKind::present)
    return "the condition is not met: the key does not exist";
  return "the condition is not met: the key has changed since its context was read";
}

}  // namespace

ClientReply reply_to(const RegisterRequest& request, Answer answer, const Version& version,
                     const Record& record, WallTime now, const RegisterFacts& facts) {
  if (request.change) {
    msg::PutDone done;
    done.id = request.id;
    done.answer = answer;
    if (answer == Answer::conflict) done.detail = unmet_text(request.change->condition);
    done.epoch = facts.epoch;
    done.slots = static_cast<uint8_t>(facts.slots);
    done.needed = static_cast<uint8_t>(facts.needed);
    done.context = context_of(version);
    done.from_rounds = true;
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
  done.made_in = request.made_in;
  if (request.made_over && !request.made_in.empty()) done.made_over.push_back(*request.made_over);
  return fill(std::move(done));
}

}  // namespace kv
