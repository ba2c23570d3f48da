#include "libkv/protocol/start_check.h"

#include <algorithm>

#include "libkv/base/planted.h"

namespace kv {

VoterStores voter_stores(const ClusterMap& map) {
  VoterStores stores;
  for (const MemberNumber voter : map.voters)
    stores.emplace_back(voter, map.member(voter)->store_id);
  return stores;
}

void StartCheck::on_map(const ClusterMap& map) {
  VoterStores voters = voter_stores(map);
  if (voters != voters_) show_again();
  voters_ = std::move(voters);
}

void StartCheck::show_again() {
  is_held_by_all_ = false;
  shown_id_ = 0;
  next_show_ = {};
}

std::optional<msg::StartShown> StartCheck::show(uint64_t incarnation, bool incarnation_is_new,
                                                Instant now) {
  if (voters_.empty() || is_resetting_ || is_renewing_ || now < next_show_) return std::nullopt;
  if (std::exchange(incarnation_, incarnation) != incarnation) was_recorded_ = false;
  if (shown_id_ == 0) shown_id_ = random_.next() | 1;
  next_show_ = now + (was_recorded_ ? kShowAgainInterval : kShowInterval);
  msg::StartShown shown;
  shown.id = shown_id_;
  shown.member = self_;
  shown.incarnation = incarnation;
  shown.start_number = lineage_.present().number;
  shown.incarnation_is_new = incarnation_is_new;
  shown.run = lineage_.present().name;
  shown.judged_start = lineage_.judged;
  shown.was_judged = was_recorded_ || (is_judged_ && was_renewed_);
  shown.base = lineage_.base;
  for (const Lineage::Start& start : lineage_.starts) shown.names.push_back(start.name);
  return shown;
}

StartCheck::Verdict StartCheck::on_judged(const msg::StartJudged& judged, Instant now) {
  shown_id_ = 0;
  if (judged.behind && !(is_judged_ && KV_PLANTED(ignore_late_verdicts))) {
    latest_ = std::max(latest_, judged.latest);
    begin_reset();
    return Verdict::behind;
  }
  if (!judged.known && !KV_PLANTED(count_without_verdict)) return Verdict::none;
  was_recorded_ = true;
  is_held_by_all_ = judged.yes >= judged.voters;
  next_show_ = std::max(next_show_, now + (is_held_by_all_ ? kRemindInterval : kShowInterval));
  lineage_.judged = lineage_.present().number;
  if (is_judged_) return Verdict::none;
  vouch();
  return Verdict::continues;
}

Lineage StartCheck::after_reset() {
  Lineage next = lineage_;
  next.reset(latest_, random_.next() | 1);
  return next;
}

void StartCheck::restart(Lineage lineage) {
  const bool has_changed = lineage != lineage_;
  lineage_ = std::move(lineage);
  is_resetting_ = was_recorded_ = was_renewed_ = is_held_by_all_ = false;
  if (has_changed) show_again();
}

Lineage StartCheck::begin_renewal() {
  is_renewing_ = true;
  shown_id_ = 0;
  Lineage next = lineage_;
  next.begin(random_.next() | 1);
  return next;
}

void StartCheck::end_renewal(Lineage lineage) {
  is_renewing_ = false;
  if (lineage == lineage_) return;
  lineage_ = std::move(lineage);
  was_recorded_ = false;
  was_renewed_ = true;
  show_again();
}

void StartCheck::vouch() {
  is_judged_ = true;
  lineage_.judged = lineage_.present().number;
}

}  // namespace kv
