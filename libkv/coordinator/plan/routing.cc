#include "libkv/coordinator/plan/routing.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"

namespace kv {

namespace {

// A profile of fewer answers is looked at anew with each, an older one with every sixteenth.
constexpr uint32_t kYoungSamples = 64;
constexpr unsigned kNotesToPace = 16;

}  // namespace

Routing::Routing(MemberNumber own_member, const RoutingSettings& settings)
    : own_member_(own_member), settings_(settings), silence_(settings.patience) {}

void Routing::number_labels(const ClusterMap& map) {
  std::map<std::string, uint32_t> dcs;
  std::map<std::string, uint32_t> hosts;
  uint32_t next_host = 0;
  for (const MemberInfo& info : map.members) {
    const auto [at, is_new] = opinions_.try_emplace(info.number);
    Opinion& opinion = at->second;
    if (is_new) opinion.pace = pace_of(opinion);
    const auto dc = dcs.emplace(info.labels.dc, static_cast<uint32_t>(dcs.size()));
    opinion.dc = dc.first->second;
    if (info.labels.host.empty()) {
      opinion.host = next_host++;
    } else {
      const auto host = hosts.emplace(info.labels.host, next_host);
      if (host.second) ++next_host;
      opinion.host = host.first->second;
    }
    if (info.number == own_member_) own_dc_ = opinion.dc;
  }
}

void Routing::on_view(const View& view, Instant now) {
  if (!view.map) return;
  if (verdict_.on_view(view, now)) ++minter_changes_;
  for (auto it = opinions_.begin(); it != opinions_.end();) {
    const bool has_left = view.map->member(it->first) == nullptr;
    if (has_left) silence_.set_up(it->first, false);
    it = has_left ? opinions_.erase(it) : std::next(it);
  }
  number_labels(*view.map);
  dcs_up_.clear();
  for (auto& [member, opinion] : opinions_) {
    const bool up = view.may_serve(member);
    // One that has come back is tried at once.
    if (up && !opinion.up) {
      opinion.timeouts = 0;
      opinion.back_off = {};
      opinion.stops_until = Instant();
      opinion.cold_for = settings_.answers_until_warm;
      opinion.recent = {};
    }
    if (up != opinion.up) opinion.heard_until = opinion.unheard_since = Instant();
    opinion.up = up;
    silence_.set_up(member, up);
    opinion.full = view.has_full_disk(member);
    if (up) dcs_up_.insert(opinion.dc);
  }
}

void Routing::note_timeout(Opinion& opinion, Instant now) const {
  // Requests that were under way together time out together: they are one observation.
  if (opinion.back_off.is_active(now)) return;
  if (++opinion.timeouts < settings_.timeouts_to_back_off) return;
  opinion.back_off.extend(now, settings_.back_off_min, settings_.back_off_max);
}

void Routing::note(const MemberNote& note, Instant now) {
  const auto found = opinions_.find(note.member);
  if (found == opinions_.end()) return;
  Opinion& opinion = found->second;
  if (note.told.run != 0) opinion.clock.hear(note.told, now);
  if (note.kind == MemberNote::Kind::timed_out) {
    opinion.heard_until = Instant();
    opinion.recent.add(opinion.pace.durable_patience, now);
    opinion.all.add(opinion.pace.durable_patience);
    note_timeout(opinion, now);
    silence_.asked(note.member, now);
    return;
  }
  if (note.kind == MemberNote::Kind::stops) {
    opinion.stops_until = now + settings_.shun_stopping;
    return;
  }
  silence_.heard(note.member);
  opinion.unheard_since = Instant();
  if (opinion.cold_for > 0) --opinion.cold_for;
  const bool durable = note.kind == MemberNote::Kind::answered_durable;
  LatencyProfile& profile = durable ? opinion.durable_answers : opinion.answers;
  profile.add(note.latency);
  opinion.recent.add(note.latency, now);
  opinion.all.add(note.latency);
  const bool is_young = profile.samples() < kYoungSamples;
  if (is_young || ++opinion.notes % kNotesToPace == 0) opinion.pace = pace_of(opinion);
  if (!durable) {
    opinion.lag = std::min(note.latency, opinion.pace.quick);
    opinion.lag_until = now + settings_.lag_kept;
  }
  opinion.timeouts = 0;
  opinion.back_off = {};
  if (!opinion.up) opinion.heard_until = now + settings_.heard_for;
}

void Routing::on_read_sent(MemberNumber member, msg::RequestId id, Instant now) {
  const auto found = opinions_.find(member);
  if (found == opinions_.end() || found->second.dc != own_dc_) return;
  Opinion& opinion = found->second;
  slow_.on_sent(member, now);
  if (opinion.timed_read != 0 && now - opinion.timed_read_sent < settings_.patience) return;
  opinion.timed_read = id;
  opinion.timed_read_sent = now;
}

void Routing::on_read_done(MemberNumber member, const msg::ReadDone& done, Instant now) {
  const auto found = opinions_.find(member);
  if (found == opinions_.end() || found->second.timed_read != done.id) return;
  found->second.timed_read = 0;
  if (done.answer == Answer::ok && done.record.value_bytes() <= SlowMembers::timed_bytes_max())
    slow_.on_answer(member, now - found->second.timed_read_sent, now);
}

void Routing::on_transfers(const Transfers& transfers) {
  for (auto& [member, opinion] : opinions_) opinion.link = transfers.of(member);
  silence_.on_transfers(transfers);
}

void Routing::hear_clock(MemberNumber member, const msg::NodeTime& told, Instant now) {
  const auto found = opinions_.find(member);
  if (found == opinions_.end()) return;
  found->second.clock.hear(told, now);
  // Each kv-node is asked for its clock now and then. Where nothing else is asked, that warms it
  // up.
  const unsigned share = settings_.answers_until_warm / settings_.clocks_until_warm + 1;
  found->second.cold_for -= std::min(found->second.cold_for, share);
  found->second.unheard_since = Instant();
  silence_.heard(member);
}

std::vector<MemberNumber> Routing::silent(Instant now) const {
  std::vector<MemberNumber> members;
  for (const auto& [member, opinion] : opinions_) {
    const bool was_asked = opinion.unheard_since != Instant();
    if (opinion.up && was_asked && now - opinion.unheard_since > settings_.silence)
      members.push_back(member);
  }
  return members;
}

void Routing::look_for_stall(MemberNumber member, Opinion& opinion, Instant now) const {
  const Duration silence = silence_.of(member, now);
  const bool is_silent = silence >= settings_.patience && silence != Duration::max();
  const bool is_losing = opinion.link.timeouts > 0;
  const bool was_silent = std::exchange(opinion.was_silent, is_silent);
  const bool was_losing = std::exchange(opinion.was_losing, is_losing);
  const bool is_new = !was_losing && (is_losing || (is_silent && !was_silent));
  if (is_new) {
    opinion.probation.on_stall(now);
    if (opinion.probation.stalls() == 1) {
      opinion.losses = 0;
      opinion.first_stall = now;
    }
    if (is_losing) ++opinion.losses;
  }
  // A back-off changes the minting replica, which a moment's trouble must not do.
  if ((is_new || is_losing) && now - opinion.first_stall >= 2s) opinion.has_bad_link = true;
  if (!opinion.probation.is_active()) opinion.has_bad_link = false;
}

bool Routing::has_bad_link(MemberNumber member) const {
  const auto found = opinions_.find(member);
  return found != opinions_.end() && found->second.has_bad_link;
}

std::vector<MemberNumber> Routing::take_due_trials(Instant now) {
  std::vector<MemberNumber> due;
  if (now < next_stall_look_) return due;
  next_stall_look_ = now + MemberSilence::kLookInterval;
  has_trials_ = false;
  for (auto& [member, opinion] : opinions_) {
    if (!opinion.up || member == own_member_) continue;
    const bool was_bad = opinion.has_bad_link;
    look_for_stall(member, opinion, now);
    if (opinion.has_bad_link != was_bad) ++minter_changes_;
    has_trials_ = has_trials_ || opinion.probation.is_active();
    const bool is_link_free = !opinion.was_losing && silence_.of(member, now) < settings_.patience;
    if (is_link_free && opinion.probation.take_due_trial(now)) due.push_back(member);
  }
  return due;
}

void Routing::on_trial_answered(MemberNumber member, Instant now) {
  const auto found = opinions_.find(member);
  if (found != opinions_.end()) found->second.probation.on_trial_answered(now);
}

std::vector<MemberNumber> Routing::take_due_probes(Instant now) {
  // The probes must not keep step with a member that is throttled every tenth of a second.
  constexpr Duration kComparisonInterval = 500ms, kProbeInterval = 70ms;
  if (now >= next_comparison_) {
    next_comparison_ = now + kComparisonInterval;
    verdict_.compare(recent_answers(now), now);
  }
  if (now < next_timed_probes_) return {};
  next_timed_probes_ = now + kProbeInterval;
  return verdict_.to_probe();
}

void Routing::on_probe_answered(MemberNumber member, Duration latency, Instant now) {
  verdict_.on_probe_answered(member, latency, now);
}

Instant Routing::next_wake() const {
  return std::min({silence_.next_wake(), has_trials_ ? next_stall_look_ : Instant::max(),
                   verdict_.to_probe().empty() ? Instant::max() : next_timed_probes_});
}

Routing::Stalls Routing::stalls_of(MemberNumber member) const {
  const auto found = opinions_.find(member);
  if (found == opinions_.end() || !found->second.probation.is_active()) return {};
  return {found->second.probation.stalls(), found->second.losses};
}

std::map<MemberNumber, RecentTimes::Sum> Routing::recent_answers(Instant now) const {
  std::map<MemberNumber, RecentTimes::Sum> sums;
  for (const auto& [member, opinion] : opinions_)
    if (const RecentTimes::Sum sum = opinion.recent.of(now); opinion.up && sum.count > 0)
      sums[member] = sum;
  return sums;
}

std::map<MemberNumber, LatencyCounts> Routing::all_answers() const {
  std::map<MemberNumber, LatencyCounts> answers;
  for (const auto& [member, opinion] : opinions_)
    if (opinion.all.total_microseconds > 0) answers[member] = opinion.all;
  return answers;
}

std::vector<MemberNumber> Routing::clocks_to_ask(Instant now) {
  std::vector<MemberNumber> members;
  for (auto& [member, opinion] : opinions_) {
    const bool is_fresh =
        opinion.clock.is_known() && opinion.clock.age(now) < settings_.clock_age_max;
    const bool was_asked = now - opinion.clock_asked < settings_.clock_age_max;
    if (is_fresh || (!opinion.up && was_asked)) continue;
    opinion.clock_asked = now;
    if (opinion.unheard_since == Instant()) opinion.unheard_since = now;
    members.push_back(member);
  }
  return members;
}

Routing::Pace Routing::pace_of(const Opinion& opinion) const {
  const auto percentile = [this](const LatencyProfile& profile, unsigned percent) {
    return profile.percentile(percent, settings_.latency_unknown);
  };
  const auto patience = [&](const LatencyProfile& profile) {
    return std::clamp(std::min(percentile(profile, 99) * 4, settings_.patience),
                      settings_.patience_min, settings_.patience_max);
  };
  Pace pace;
  pace.quick = percentile(opinion.answers, 50);
  pace.hedge_after =
      std::clamp(percentile(opinion.answers, 95), settings_.hedge_min, settings_.hedge_max);
  pace.patience = patience(opinion.answers);
  pace.durable_patience = patience(opinion.durable_answers);
  return pace;
}

Duration Routing::silence_of(MemberNumber member, Instant now) const {
  const auto found = opinions_.find(member);
  if (found == opinions_.end()) return Duration::max();
  const Opinion& opinion = found->second;
  const bool is_up = opinion.up || now < opinion.heard_until;
  return is_up && now >= opinion.stops_until ? silence_.of(member, now) : Duration::max();
}

Candidate Routing::candidate(MemberNumber member, Instant now) const {
  Candidate candidate;
  candidate.member = member;
  const auto found = opinions_.find(member);
  if (found == opinions_.end()) return candidate;
  const Opinion& opinion = found->second;
  candidate.up =
      opinion.up ? silence_.of(member, now) < settings_.patience : now < opinion.heard_until;
  candidate.backed_off = opinion.back_off.is_active(now) || opinion.has_bad_link;
  candidate.live = candidate.up && now >= opinion.stops_until &&
                   !(candidate.backed_off && KV_PLANTED(give_up_in_a_back_off));
  candidate.has_bad_link = opinion.has_bad_link;
  candidate.slow = slow_.is_at_limit(member, now);
  candidate.is_skipped = contains(verdict_.skipped(), member);
  candidate.near = opinion.dc == own_dc_;
  candidate.full = opinion.full;
  candidate.cold = opinion.cold_for > 0;
  candidate.dc_down = !candidate.up && dcs_up_.count(opinion.dc) == 0;
  candidate.dc = opinion.dc;
  candidate.host = opinion.host;
  candidate.quick = opinion.pace.quick;
  candidate.lag =
      now < opinion.lag_until ? opinion.lag : std::min(opinion.link.round_trip, opinion.pace.quick);
  candidate.distance = static_cast<MemberNumber>(member - own_member_);
  candidate.hedge_after = opinion.pace.hedge_after;
  candidate.patience = opinion.pace.patience;
  candidate.durable_patience = opinion.pace.durable_patience;
  candidate.clock = opinion.clock;
  if (!candidate.up) {
    candidate.patience = candidate.durable_patience = settings_.patience_not_up;
  }
  // TCP knows of a long way before any answer has come, and of one beyond patience_max.
  const Duration least = settings_.patience_min + 2 * opinion.link.round_trip;
  if (opinion.link.round_trip > Duration::zero()) {
    constexpr Duration kThreeSamples = 300ms;
    candidate.notice_time = 2 * opinion.link.round_trip + kThreeSamples;
    candidate.patience = std::max(candidate.patience, least);
    candidate.durable_patience = std::max(candidate.durable_patience, least);
  }
  candidate.bytes_per_second = opinion.link.bytes_per_second;
  return candidate;
}

void sort_for_reading(std::vector<Candidate>* candidates) {
  std::ranges::stable_sort(*candidates, {},
                           [](const Candidate& c) { return std::pair(read_rank(c), c.quick); });
}

}  // namespace kv
