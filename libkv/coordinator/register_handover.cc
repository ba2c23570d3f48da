#include "libkv/coordinator/register_handover.h"

#include <algorithm>
#include <iterator>
#include <set>

namespace kv {

namespace {

constexpr Duration kContendedFor = 100ms;
/// One that does not answer may be dead: then the client is to try again soon.
constexpr Duration kPatience = 1s;
constexpr Duration kLookAgainAfter = 50ms;
constexpr const char* kLeaderIsSilent =
    "another coordinator has this key's rounds, and does not answer";

}  // namespace

bool RegisterHandover::is_connected(MemberNumber member) const {
  // One that has just died is still up by the view, but its connections have broken.
  const View& view = watch_.view();
  return view.is_up(member, DaemonKind::node) && view.is_up(member, DaemonKind::coordinator) &&
         !transport_.is_away(watch_.node(member).peer) &&
         !transport_.is_away(watch_.coordinator(member).peer);
}

bool RegisterHandover::is_live(MemberNumber member, Instant now) const {
  return is_connected(member) && routing_.candidate(member, now).up;
}

// Giving a change up makes its outcome unknown for good, because only the leader knows its rounds.
// A live leader replies by the deadline, unless it pauses before and after its work.
bool RegisterHandover::may_wait_longer(const Waiting& waiting, Instant now) const {
  return waiting.is_change && now < waiting.deadline + 2 * kPatience &&
         is_live(waiting.leader, now);
}

std::optional<MemberNumber> RegisterHandover::leader_of(const Keyspace& keyspace, BytesView key,
                                                        Instant now) const {
  const View& view = watch_.view();
  for (const Slot& slot : preference_list(*view.map, keyspace, key).slots) {
    if (slot.owner == self_) return std::nullopt;
    if (is_live(slot.owner, now) && !routing_.has_bad_link(slot.owner) &&
        !stopping_.contains(slot.owner))
      return slot.owner;
  }
  return std::nullopt;
}

void RegisterHandover::on_stopping(MemberNumber member, Instant now) {
  constexpr Duration kStopTimeMax = 4s;  // More than the waits in kv-coordinator's main.cc.
  stopping_[member] = now + kStopTimeMax;
  outbox_.add(watch_.coordinator(member), msg::Stopping{self_, true});
}

void RegisterHandover::begin(const std::string& name, Instant now) {
  std::erase_if(contended_, [now](const auto& entry) { return entry.second <= now; });
  contended_[name] = now + kContendedFor;
}

bool RegisterHandover::is_contended(const std::string& name, Instant now) const {
  const auto found = contended_.find(name);
  return (found != contended_.end() && now < found->second) || has_requests(name);
}

void RegisterHandover::hand_on(const std::string& name, PeerId client,
                               const RegisterRequest& request, MemberNumber to, Instant now) {
  const msg::RequestId id = next_id_++;
  std::optional<msg::PutDone> doubt;
  if (request.in_doubt)
    doubt = std::get<msg::PutDone>(refusal_of(request, Answer::unknown, {}, {}));
  const auto key = handed_keys_.try_emplace(name).first;
  key->second.leader = to;
  ++key->second.unanswered;
  waiting_[id] = {client,
                  request.id,
                  request.change.has_value(),
                  std::move(doubt),
                  to,
                  request.deadline,
                  std::min(request.deadline, now + kPatience),
                  key};
  wake_ = std::min({wake_, waiting_[id].until, now + kLookAgainAfter});
  std::visit([&](const auto& message) { outbox_.add(watch_.coordinator(to), message); },
             message_of(request, id, now));
}

// A leader that is merely silent may still apply and acknowledge what it was given.
bool RegisterHandover::must_hold(const std::string& name,
                                 std::optional<MemberNumber> leader) const {
  const auto found = handed_keys_.find(name);
  if (found == handed_keys_.end()) return false;
  const HandedKey& key = found->second;
  return !key.held.empty() || (leader != key.leader && is_connected(key.leader));
}

void RegisterHandover::hold(const std::string& name, PeerId client, RegisterRequest request) {
  handed_keys_.at(name).held.emplace_back(client, std::move(request));
  ++held_count_;
}

void RegisterHandover::end_request(HandedKeys::iterator key) {
  if (--key->second.unanswered > 0) return;
  if (key->second.held.empty())
    handed_keys_.erase(key);
  else
    released_.push_back(key->first);
}

void RegisterHandover::refuse_late_held(Instant now, std::vector<Told>* late) {
  for (auto& [name, key] : handed_keys_) {
    held_count_ -= std::erase_if(key.held, [&](const auto& each) {
      const auto& [client, request] = each;
      if (now + kLookAgainAfter < request.deadline) return false;
      late->emplace_back(
          client, refusal_of(request, request.in_doubt ? Answer::unknown : Answer::unavailable,
                             kLeaderIsSilent, {watch_.view().epoch()}));
      return true;
    });
  }
}

RegisterHandover::Held RegisterHandover::take_released() {
  Held released;
  for (const std::string& name : std::exchange(released_, {})) {
    // An outbid machine may have handed on further requests meanwhile.
    const auto key = handed_keys_.find(name);
    if (key == handed_keys_.end() || key->second.unanswered > 0) continue;
    std::ranges::move(key->second.held, std::back_inserter(released));
    handed_keys_.erase(key);
  }
  held_count_ -= released.size();
  return released;
}

std::optional<RegisterHandover::Told> RegisterHandover::on_reply(ClientReply reply) {
  const auto id = std::visit([](const auto& done) { return done.id; }, reply);
  const auto found = waiting_.find(id);
  if (found == waiting_.end() ||
      found->second.is_change != std::holds_alternative<msg::PutDone>(reply))
    return std::nullopt;
  std::visit([&](auto& done) { done.id = found->second.id; }, reply);
  auto* put = std::get_if<msg::PutDone>(&reply);
  const bool is_judged = put == nullptr || put->answer == Answer::ok ||
                         put->answer == Answer::conflict || put->answer == Answer::unknown ||
                         (put->answer == Answer::busy && put->from_rounds);
  if (std::optional<msg::PutDone>& doubt = found->second.doubt; doubt && !is_judged) {
    doubt->from_rounds = is_refusal(put->answer);  // Otherwise the leader may have added rounds.
    doubt->detail = std::move(put->detail);
    doubt->epoch = put->epoch;
    *put = std::move(*doubt);
  }
  if (put != nullptr) put->was_handed_on = true;
  const PeerId client = found->second.client;
  end_request(found->second.key);
  waiting_.erase(found);
  return Told{client, std::move(reply)};
}

std::vector<RegisterHandover::Told> RegisterHandover::on_tick(Instant now) {
  std::erase_if(stopping_, [&](const auto& each) {
    return now >= each.second || transport_.is_away(watch_.coordinator(each.first).peer);
  });
  std::vector<Told> late;
  if (now < wake_) return late;
  wake_ = Instant::max();
  std::set<MemberNumber> leaders;
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    Waiting& waiting = it->second;
    if (now >= waiting.until && may_wait_longer(waiting, now))
      waiting.until = now + kLookAgainAfter;
    if (now < waiting.until) {
      wake_ = std::min({wake_, waiting.until, now + kLookAgainAfter});
      leaders.insert(waiting.leader);
      ++it;
      continue;
    }
    const auto fill = [&](auto done, Answer answer) {
      done.id = waiting.id;
      done.answer = answer;
      done.detail = kLeaderIsSilent;
      done.epoch = watch_.view().epoch();
      return ClientReply(std::move(done));
    };
    late.emplace_back(waiting.client, waiting.is_change
                                          ? fill(msg::PutDone(), Answer::unknown)
                                          : fill(msg::GetDone(), Answer::unavailable));
    end_request(waiting.key);
    it = waiting_.erase(it);
  }
  if (held_count_ > 0) refuse_late_held(now, &late);
  // A member's silence is measured only while its kv-node owes an answer.
  for (const MemberNumber leader : leaders) {
    outbox_.add(watch_.node(leader), msg::Hello{0, 0, "kv-coordinator " KV_VERSION});
    routing_.silence().asked(leader, now);
  }
  return late;
}

}  // namespace kv
