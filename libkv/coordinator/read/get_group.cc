#include "libkv/coordinator/read/get_group.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"
#include "libkv/coordinator/plan/reply_limit.h"
#include "libkv/coordinator/read/get_messages.h"
#include "libkv/model/register.h"
#include "libkv/ring/slot_members.h"

namespace kv {

bool GetGroup::is_plain(const Request& request) {
  return request.traced == 0 && request.time_left >= kGroupTimeMin;
}

GetGroup::GetGroup(const Settings& settings, GroupTerms terms, std::vector<Entry> room)
    : settings_(settings),
      terms_(std::move(terms)),
      is_linearizable_(terms_.plan.keyspace->kind == KeyspaceKind::cp),
      strict_(terms_.strict || terms_.plan.keyspace->strict || is_linearizable_),
      entries_(std::move(room)) {
  const Plan& plan = terms_.plan;
  const auto& slots = plan.list.slots;
  if (is_linearizable_ && terms_.quorum != 0) return;
  const auto rule = quorum_for(
      plan, is_linearizable_ ? static_cast<uint8_t>(majority_of(slots)) : terms_.quorum, 'R');
  if (!rule || rule->parts().size() > 1) return;
  // A strict get must see a moving slot's record at both of its members, and a linearizable one
  // may not count a slot that is being dropped.
  if (strict_ && !std::ranges::all_of(slots, &Slot::is_stable)) return;
  const Readers readers = readers_of(plan, rule->slots());
  const bool are_distinct = readers.size() == static_cast<size_t>(std::popcount(rule->slots()));
  if (!are_distinct || !readers[rule->needed() - 1]->live) return;
  for (size_t i = 0; i < rule->needed(); ++i) {
    readers_.push_back(readers[i]->member);
    hedge_after_.push_back(readers[i]->hedge_after);
  }
}

void GetGroup::add(Request&& request, CoordinatorActions* actions) {
  KV_ASSERT(has_course() && entries_.size() < kGroupRequestsMax);
  const Instant now = terms_.begun.now;
  const Instant deadline = deadline_of(request.time_left, now);
  for (size_t i = 0; i < readers_.size(); ++i) {
    msg::Read& read = actions->add<msg::Read>(readers_[i]);
    read.id = terms_.base_of(entries_.size()) + i;
    read.epoch = terms_.plan.epoch();
    read.time_left = deadline - now;
    read.keyspace = terms_.plan.keyspace->id;
    read.key = request.key;
    read.digest_only = i > 0;
    read.durable = strict_;
    if (i == 0) read.record_bytes_max = first_read_bytes_max(request);
  }
  Entry& get = entries_.emplace_back(std::move(request));
  get.due = due_of(get);
  get.bytes = get.request.key.size();
}

Instant GetGroup::due_of(const Entry& get) const {
  Instant due = deadline_of(get.request.time_left, terms_.begun.now);
  for (size_t i = 0; i < readers_.size(); ++i)
    if ((get.answered >> i & 1) == 0) due = std::min(due, terms_.begun.now + hedge_after_[i]);
  return due;
}

bool GetGroup::agrees(const Entry& get, size_t reader, const msg::ReadDone& done,
                      WallTime now) const {
  // Only a round may tell that a value has expired.
  const bool has_ended = has_expired(done.record, now) && !KV_PLANTED(read_expired);
  if (is_linearizable_ && (!done.is_of_register || has_ended || done.record.intent.is_pending()))
    return false;
  const bool is_whole = done.answer == Answer::ok && done.record_bytes == 0 &&
                        (!done.refilling || KV_PLANTED(group_counts_refilling)) &&
                        done.has_record == (reader == 0) &&
                        is_of_kind(done.record, terms_.plan.keyspace->record_kind());
  const bool is_equal = done.digest == get.digest && done.round == get.round;
  return is_whole && (get.answered == 0 || is_equal || KV_PLANTED(group_takes_any_digest));
}

bool GetGroup::on_answer(msg::ReadDone& done, const Moment& at, CoordinatorActions* actions) {
  const size_t index = terms_.index_of(done.id);
  const size_t reader = done.id - terms_.base_of(index);
  Entry& get = entries_[index];
  const bool is_awaited = reader < readers_.size() && (get.answered >> reader & 1) == 0;
  // To begin a linearizable get anew would fetch the record that the client does not accept.
  if (is_linearizable_ && exceeds_limit(done.record_bytes, get.request.reply_bytes_max)) {
    actions->reply = too_large_get(get.request.id, terms_.plan.epoch(), done.record_bytes);
    end(get, actions);
    return true;
  }
  if (!is_awaited || at.now >= deadline_of(get.request.time_left, terms_.begun.now) ||
      !agrees(get, reader, done, at.latest()) || at.doubts_expiry_in(done.record) ||
      (is_linearizable_ && has_expired(get.record, at.latest()) && !KV_PLANTED(read_expired)))
    return false;
  // Linearizable keys are durable nearly always, and the choice of readers needs these times.
  const auto kind = strict_ && !is_linearizable_ ? MemberNote::Kind::answered_durable
                                                 : MemberNote::Kind::answered;
  actions->notes.push_back({readers_[reader], kind, at.now - terms_.begun.now, {}});
  get.answered |= static_cast<QuorumRule::Slots>(1u << reader);
  get.digest = done.digest;
  get.round = done.round;
  if (reader == 0) {
    get.record = std::move(done.record);
    get.bytes += get.record.value_bytes();
  }
  if (get.answered + 1u < 1u << readers_.size()) {
    get.due = due_of(get);
    return true;
  }
  auto& reply = std::get<msg::GetDone>(actions->reply.emplace(std::in_place_type<msg::GetDone>));
  reply.id = get.request.id;
  reply.replicas = reply.needed = static_cast<uint8_t>(readers_.size());
  if (is_linearizable_) get.record.context = context_of(version_of(get.record, get.round));
  show_record(std::move(get.record), terms_.plan, at.wall, &reply);
  end(get, actions);
  return true;
}

void GetGroup::end(Entry& get, CoordinatorActions* actions) {
  get.is_open = false;
  get.request.key = {};
  actions->finished = true;
}

bool GetGroup::postpone(Entry& get, const Moment& at, RetryBudget& hedges) const {
  constexpr Duration kLookInterval = 20ms, kSilent = 80ms;
  // The request or its answer may have been lost. A linearizable get fails at its limit.
  const Duration longest = is_linearizable_
                               ? time_for_get(get.request.time_left)
                               : std::min(terms_.plan.patience / 2, get.request.time_left / 10);
  if (at.now >= terms_.begun.now + longest) return false;
  const auto& slots = terms_.plan.list.slots;
  const auto heard = std::ranges::count_if(slots, [&](const Slot& slot) {
    return at.routing->silence_of(reader_of(slot), at.now) < kSilent;
  });
  // Reading anew cannot help a linearizable get while most replicas are silent.
  const bool is_futile = is_linearizable_ && heard < std::ssize(readers_);
  for (size_t i = 0; i < readers_.size(); ++i) {
    if ((get.answered >> i & 1) == 0 &&
        at.routing->silence_of(readers_[i], at.now) >= (is_futile ? terms_.plan.patience : kSilent))
      return false;
  }
  // A linearizable get would read the whole record from every replica.
  if (hedges.take(is_linearizable_ ? static_cast<unsigned>(slots.size()) : 1)) return false;
  get.due = std::min(at.now + kLookInterval, terms_.begun.now + longest);
  return true;
}

HandedOver<GetMachine> GetGroup::hand_over(size_t index) {
  Entry& get = entries_[index];
  KV_ASSERT(get.is_open);
  get.is_open = false;
  if (is_linearizable_) return {.machine = nullptr, .again = std::move(get.request)};
  const msg::RequestId base = terms_.base_of(index);
  Plan plan = terms_.plan_of(get.request.key.view());
  auto machine =
      std::make_unique<GetMachine>(settings_, std::move(get.request), std::move(plan), base);
  CoordinatorActions replayed;
  machine->start(terms_.begun, &replayed);
  for (size_t reader = 0; reader < readers_.size(); ++reader) {
    if ((get.answered >> reader & 1) == 0) continue;
    msg::ReadDone done;
    done.id = base + reader;
    done.round = get.round;
    done.digest = get.digest;
    done.has_record = reader == 0;
    if (done.has_record) done.record = std::exchange(get.record, {});
    machine->on_answer(std::move(done), terms_.begun, &replayed);
  }
  KV_ASSERT(!replayed.reply && replayed.to_nodes.size() == readers_.size());
  return {std::move(machine), replayed.wake_at.value_or(Instant::max()), get.bytes, false};
}

}  // namespace kv
