#include "libkv/coordinator/put/put_group.h"

#include <algorithm>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"
#include "libkv/coordinator/put/put_messages.h"

namespace kv {

namespace {
constexpr Attempt kFirstAttempt = 1;
static_assert(2 * limits::copies_max < 32, "Entry::durable has a bit for each copy");
}  // namespace

bool PutGroup::is_plain(const Request& request) {
  return request.try_number == 0 && request.traced == 0 && request.time_left >= kGroupTimeMin &&
         request.extension == Duration::zero() && !is_large(request);
}

PutGroup::PutGroup(const Settings& settings, GroupTerms terms, std::vector<Entry> room)
    : settings_(settings), terms_(std::move(terms)), entries_(std::move(room)) {
  const Plan& plan = terms_.plan;
  // A full disk takes deletes and no values, so the puts would go to different places.
  const bool any_is_full = std::any_of(plan.candidates.begin(), plan.candidates.end(),
                                       [](const Candidate& each) { return each.full; });
  const bool hints_count = counts_hints(*plan.keyspace, terms_.quorum, terms_.strict);
  const MintSites sites = mint_sites(plan, hints_count);
  const auto rule = quorum_for(plan, terms_.quorum, 'W');
  if (any_is_full || sites.empty() || sites[0].hint || !rule) return;
  site_ = sites[0];
  const PutLayout layout(plan, {*rule, hints_count}, site_);
  if (!rule->is_met(layout.reachable()) || !lay_out(layout)) {
    copies_.clear();
    return;
  }
  owed_ = layout.owed();
  quorum_ = layout.quorum();
  needed_ = static_cast<uint8_t>(rule->needed());
}

/// Lists the copies in the order of PutSpread. False if one answer could settle two of them.
bool PutGroup::lay_out(const PutLayout& layout) {
  copies_.push_back({site_.member, static_cast<uint8_t>(site_.slot), false});
  for (size_t i = 0; i < layout.slots().size(); ++i) {
    const SlotLayout& slot = layout.slots()[i];
    if (slot.hint_at != 0 && !slot.direct.empty()) return false;
    if (slot.hint_at != 0) copies_.push_back({slot.hint_at, static_cast<uint8_t>(i), true});
    for (const MemberNumber member : slot.direct) {
      if (member == site_.member && i == site_.slot) continue;
      const auto is_its = [member](const Copy& copy) { return copy.member == member; };
      if (std::any_of(copies_.begin(), copies_.end(), is_its)) return false;
      copies_.push_back({member, static_cast<uint8_t>(i), false});
    }
  }
  return true;
}

Instant PutGroup::deadline(const Entry& put) const {
  return deadline_of(put.request.time_left, terms_.begun.now);
}

void PutGroup::add(Request&& request, CoordinatorActions* actions) {
  KV_ASSERT(has_course() && entries_.size() < kGroupRequestsMax);
  const Instant now = terms_.begun.now;
  msg::Mint& mint = actions->add<msg::Mint>(site_.member);
  mint.id = terms_.base_of(entries_.size());
  Entry& put = entries_.emplace_back(std::move(request));
  const MintTimes times = mint_times(terms_.plan.candidate(site_.member), put.request.value.size(),
                                     0, deadline(put), now);
  describe_mint(put.request, terms_.plan, site_, times.until, now, &mint);
  mint.attempt = kFirstAttempt;
  mint.owed = owed_;
  put.due = times.due;
  put.bytes = put.request.key.size() + put.request.value.size();
  put.quorum = quorum_;
}

bool PutGroup::on_answer(msg::MintMade& made, const Moment& at, CoordinatorActions* actions) {
  const size_t index = terms_.index_of(made.id);
  Entry& put = entries_[index];
  const bool is_awaited = made.id == terms_.base_of(index) && !put.is_made && at.now < put.due;
  if (!is_awaited || made.answer != Answer::ok || made.stops ||
      !is_of_kind(made.record, terms_.plan.keyspace->record_kind()))
    return false;
  // The machine decides what a plain put or delete covers in a record that it has not just made.
  const auto is_new = [](const Sibling& each) { return each.attempt <= kFirstAttempt; };
  if (put.request.mode == PutMode::over_what_is_there &&
      (made.record.siblings.size() > 1 || !std::ranges::all_of(made.record.siblings, is_new)))
    return false;
  actions->notes.push_back(
      {site_.member, MemberNote::Kind::answered, at.now - terms_.begun.now, made.now});
  put.is_made = true;
  put.made_at = at.now;
  put.record = std::move(made.record);
  put.round = made.round;
  put.provisional = made.provisional ? 1 : 0;
  put.bytes += put.record.value_bytes();
  send_merges(put, made.id, actions);
  return true;
}

void PutGroup::send_merges(Entry& put, msg::RequestId base, CoordinatorActions* actions) {
  const Plan& plan = terms_.plan;
  const Duration left = deadline(put) - put.made_at;
  Duration patience = std::min(left, part_of_time(left, 2));
  for (size_t i = 0; i < copies_.size(); ++i) {
    const Copy& copy = copies_[i];
    patience = std::min(patience, copy_patience(plan.candidate(copy.member), put.record));
    if (i == 0) continue;
    msg::Merge& merge = actions->add<msg::Merge>(copy.member);
    merge.id = base + i;
    merge.epoch = plan.epoch();
    merge.time_left = left + settings_.grace;
    merge.keyspace = plan.keyspace->id;
    merge.key = put.request.key;
    merge.record = put.record;
    merge.round = put.round;
    if (copy.hint) merge.hint_for = members_of(plan.list.slots[copy.slot]).to_vector();
    merge.owed = owed_;
    merge.tentative = !strict_;
    merge.deletes = is_plain_delete(put.request);
  }
  put.due = put.made_at + patience;
}

bool PutGroup::on_answer(const msg::MintDurable& durable, const Moment& at,
                         CoordinatorActions* actions) {
  const size_t index = terms_.index_of(durable.id);
  return durable.id == terms_.base_of(index) && durable.answer == Answer::ok &&
         take_durable(entries_[index], 0, (entries_[index].provisional & 1) != 0, at, actions);
}

bool PutGroup::on_answer(const msg::Merged& merged, const Moment& at, CoordinatorActions* actions) {
  const size_t index = terms_.index_of(merged.id);
  const size_t copy = merged.id - terms_.base_of(index);
  const bool leaves_older = merged.older_remain && !KV_PLANTED(group_leaves_older);
  return copy > 0 && copy < copies_.size() && merged.answer == Answer::ok && !leaves_older &&
         take_durable(entries_[index], copy, merged.provisional, at, actions);
}

bool PutGroup::take_durable(Entry& put, size_t copy, bool is_provisional, const Moment& at,
                            CoordinatorActions* actions) {
  const uint32_t bit = 1U << copy;
  if (!put.is_made || (put.durable & bit) != 0 || at.now >= put.due) return false;
  put.durable |= bit;
  if (is_provisional) put.provisional |= bit;
  const Copy& place = copies_[copy];
  actions->notes.push_back(
      {place.member, MemberNote::Kind::answered_durable, at.now - put.made_at, {}});
  if (!put.replied) {
    place.hint ? put.quorum.acknowledge_hint(place.slot)
               : put.quorum.acknowledge(place.member, is_provisional && !strict_);
    if (put.quorum.met()) reply(put, actions);
  }
  if (put.durable + 1u < 1u << copies_.size()) return true;
  KV_ASSERT(put.replied);
  put.is_open = false;
  put.request.key = put.request.value = {};
  put.record.siblings.clear();
  actions->finished = true;
  return true;
}

void PutGroup::reply(Entry& put, CoordinatorActions* actions) const {
  auto& done = std::get<msg::PutDone>(actions->reply.emplace(std::in_place_type<msg::PutDone>));
  done.id = put.request.id;
  done.epoch = terms_.plan.epoch();
  done.needed = needed_;
  done.slots = static_cast<uint8_t>(put.quorum.slots());
  done.hints = static_cast<uint8_t>(put.quorum.hints());
  done.context = context_to_show(put.request, put.record, kFirstAttempt);
  put.replied = true;
}

HandedOver<PutMachine> PutGroup::hand_over(size_t index) {
  Entry& put = entries_[index];
  KV_ASSERT(put.is_open);
  put.is_open = false;
  const msg::RequestId base = terms_.base_of(index);
  Plan plan = terms_.plan_of(put.request.key.view());
  auto machine =
      std::make_unique<PutMachine>(settings_, std::move(put.request), std::move(plan), base);
  CoordinatorActions replayed;
  machine->start(terms_.begun, &replayed);
  Moment made_at = terms_.begun;
  made_at.now = put.made_at;
  if (put.is_made) {
    msg::MintMade made;
    made.id = base;
    made.record = std::move(put.record);
    made.round = put.round;
    made.provisional = (put.provisional & 1) != 0;
    machine->on_answer(std::move(made), made_at, &replayed);
  }
  if ((put.durable & 1) != 0) machine->on_answer(msg::MintDurable{base}, made_at, &replayed);
  for (size_t copy = 1; copy < copies_.size(); ++copy) {
    msg::Merged merged;
    merged.id = base + copy;
    merged.provisional = (put.provisional >> copy & 1) != 0;
    if ((put.durable >> copy & 1) != 0) machine->on_answer(merged, made_at, &replayed);
  }
  KV_ASSERT(!replayed.finished && replayed.reply.has_value() == put.replied);
  return {std::move(machine), replayed.wake_at.value_or(Instant::max()), put.bytes, put.replied};
}

}  // namespace kv
