#include "libkv/gossip/machines/start_registry.h"

#include <algorithm>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/gossip/machines/map_register.h"
#include "libkv/protocol/start_check.h"

namespace kv {

StartRegistry::StartRegistry(const Settings& settings, std::vector<StartRow> durable,
                             MapPointer held, GossipActions& actions)
    : settings_(settings), held_(std::move(held)) {
  for (StartRow& row : durable) rows_[{row.member, row.daemon}] = std::move(row);
  forget_unless_voter(actions);
}

void StartRegistry::on_map(MapPointer map, GossipActions& actions) {
  if (map && !rows_.empty()) begin_hand_over(*map);
  held_ = std::move(map);
  forget_unless_voter(actions);
}

void StartRegistry::begin_hand_over(const ClusterMap& next) {
  constexpr unsigned kSends = 5;
  const VoterStores before = voter_stores(*held_);
  HandOver hand_over;
  for (const auto& voter : voter_stores(next))
    if (std::ranges::count(before, voter) == 0) hand_over.to.push_back(voter.first);
  if (hand_over.to.empty()) return;
  if (hand_over_.sends_left > 0)
    for (const MemberNumber voter : hand_over_.to)
      if (!contains(hand_over.to, voter)) hand_over.to.push_back(voter);
  for (const auto& [key, row] : rows_)
    hand_over.rows.records.push_back(
        {row.member, row.daemon, row.incarnation, row.start_number, row.run, row.is_named});
  hand_over.sends_left = kSends;
  hand_over_ = std::move(hand_over);
}

void StartRegistry::on_tick(Instant now, GossipActions& actions) {
  if (hand_over_.sends_left == 0 || now < hand_over_.due) return;
  hand_over_.due = now + 1s;
  for (const MemberNumber voter : hand_over_.to)
    actions.push_back(Send{voter, hand_over_.rows, nullptr});
  if (--hand_over_.sends_left == 0) hand_over_ = {};
}

void StartRegistry::on_records(const msg::StartRecords& handed, GossipActions& actions) {
  if (stopped_ || !is_voter(held_, settings_.self, settings_.store_id)) return;
  for (const msg::StartRecord& record : handed.records) {
    if (held_->member(record.member) == nullptr) continue;
    StartRow row{record.member, record.incarnation, record.start_number, {}, record.run};
    row.daemon = record.daemon;
    row.is_named = record.is_named;
    if (rows_.try_emplace({row.member, row.daemon}, row).second) actions.push_back(Persist{row});
  }
}

void StartRegistry::forget_unless_voter(GossipActions& actions) {
  if (rows_.empty() || is_voter(held_, settings_.self, settings_.store_id)) return;
  rows_.clear();
  actions.push_back(Persist{StartsForgotten{}});
}

namespace {

// The row is of this very process, whichever incarnation it showed then.
bool is_same_run(const msg::StartVote& vote, const StartRow& row) {
  return vote.run != 0 && vote.run == row.run;
}

// Releases before 0.3.0 recorded a start even if it was behind. Its directory then stays behind
// until a process has lived to hear that.
bool is_behind(const msg::StartVote& vote, const StartRow& row) {
  if (is_same_run(vote, row)) return row.behind;
  if (row.behind && vote.judged_start < row.start_number) return true;
  if (KV_PLANTED(judge_by_start_numbers)) return vote.start_number <= row.start_number;
  if (row.run != 0 && contains(vote.names, row.run)) return false;
  if (row.start_number > vote.base) return true;
  // Older versions counted the starts of each directory from 1, so their numbers prove little.
  const bool is_inherited = vote.names.front() == 0;
  return is_inherited && (row.is_named || contains(row.retired, vote.incarnation));
}

}  // namespace

void StartRegistry::on_vote(const msg::StartVote& vote, AskerId asker, GossipActions& actions,
                            DaemonKind daemon) {
  // One that must not vote (its store is new) knows nothing: a "no" of it would end the inquiry
  // before those who know have spoken.
  if (stopped_ || !is_voter(held_, settings_.self, settings_.store_id)) return;
  msg::StartVoted voted{vote.id, settings_.self, false, false, false};
  if (held_->member(vote.member) != nullptr && !vote.names.empty())
    judge(vote, daemon, voted, actions);
  actions.push_back(ReplyTo{asker, voted});
}

// A yes is recorded before it is told.
void StartRegistry::judge(const msg::StartVote& vote, DaemonKind daemon, msg::StartVoted& voted,
                          GossipActions& actions) {
  const auto found = rows_.find({vote.member, daemon});
  const StartRow* row = found == rows_.end() ? nullptr : &found->second;
  voted.behind = row != nullptr && is_behind(vote, *row);
  voted.knew = row != nullptr && (!is_same_run(vote, *row) || row->knew);
  if (voted.behind) voted.latest = row->start_number;
  if (voted.behind) return;
  voted.yes = is_taken(vote, row);
  const bool is_recorded = row != nullptr && row->incarnation == vote.incarnation &&
                           row->start_number == vote.start_number && row->is_named;
  if (!voted.yes || is_recorded) return;
  StartRow next{vote.member, vote.incarnation, vote.start_number,
                {},          vote.run,         voted.knew,
                false,       daemon,           true};
  if (row != nullptr) next.retired = row->retired;
  if (row != nullptr && row->incarnation != vote.incarnation) {
    next.retired.push_back(row->incarnation);
    if (next.retired.size() > settings_.retired_max) next.retired.erase(next.retired.begin());
  }
  actions.push_back(Persist{next});
  rows_[{vote.member, daemon}] = std::move(next);
}

bool StartRegistry::is_taken(const msg::StartVote& vote, const StartRow* row) {
  if (row != nullptr && row->incarnation == vote.incarnation) {
    // The same start can only be this one shown again.
    return vote.start_number > row->start_number ||
           (vote.start_number == row->start_number && is_same_run(vote, *row));
  }
  if (!vote.incarnation_is_new && !vote.was_judged) return false;
  if (row == nullptr) return true;
  // The vote of a process that is gone comes late, and tells of an earlier start than is known.
  const bool is_later = vote.start_number > row->start_number || is_same_run(vote, *row);
  if (vote.was_judged && !is_later) return false;
  return std::find(row->retired.begin(), row->retired.end(), vote.incarnation) ==
         row->retired.end();
}

StartInquiry::StartInquiry(const Settings& settings, Random random, MapPointer held)
    : settings_(settings), random_(random), held_(std::move(held)) {}

size_t StartInquiry::Inquiry::yes() const {
  return static_cast<size_t>(std::count_if(answers.begin(), answers.end(),
                                           [](const auto& answer) { return answer.second; }));
}

void StartInquiry::on_shown(const msg::StartShown& shown, AskerId asker, Instant now,
                            GossipActions& actions, DaemonKind daemon) {
  Inquiry inquiry;
  inquiry.vote = {random_.next(),
                  shown.member,
                  shown.incarnation,
                  shown.start_number,
                  shown.incarnation_is_new,
                  shown.run,
                  shown.judged_start,
                  shown.was_judged,
                  shown.base,
                  shown.names};
  inquiry.daemon = daemon;
  inquiry.majority_suffices_at = now + settings_.wait_for_all;
  inquiry.shown_id = shown.id;
  inquiry.asker = asker;
  if (held_) inquiry.voters = held_->voters;
  inquiry.give_up_at = now + settings_.give_up_after;
  const bool full = inquiries_.size() >= settings_.inquiries_max;
  if (full || inquiry.voters.empty()) return judge(inquiry, actions);
  ask(inquiry, now, actions);
  inquiries_.push_back(std::move(inquiry));
}

void StartInquiry::ask(Inquiry& inquiry, Instant now, GossipActions& actions) const {
  inquiry.resend_at = now + settings_.resend_after;
  for (const MemberNumber voter : inquiry.voters) {
    if (inquiry.answers.contains(voter)) continue;
    if (inquiry.daemon == DaemonKind::node) {
      actions.push_back(Send{voter, inquiry.vote, nullptr});
    } else {
      actions.push_back(Send{voter, msg::StoreVote{inquiry.vote}, nullptr});
    }
  }
}

bool StartInquiry::is_settled(const Inquiry& inquiry) {
  const size_t needed = inquiry.voters.size() / 2 + 1;
  if (inquiry.answers.size() == inquiry.voters.size()) return true;
  if (inquiry.behind) return inquiry.answers.size() >= needed || inquiry.vote.was_judged;
  // Nobody waits for a start that was judged, and each voter is to hold it. Otherwise the last
  // voter to answer may be the only one that knows the directory to be behind.
  return !inquiry.vote.was_judged && inquiry.knew >= needed;
}

void StartInquiry::judge(const Inquiry& inquiry, GossipActions& actions) {
  msg::StartJudged judged;
  judged.id = inquiry.shown_id;
  judged.yes = static_cast<uint8_t>(inquiry.yes());
  judged.answered = static_cast<uint8_t>(inquiry.answers.size());
  judged.voters = static_cast<uint8_t>(inquiry.voters.size());
  judged.behind = inquiry.behind;
  judged.latest = inquiry.latest;
  judged.known = !inquiry.voters.empty() && judged.yes >= majority_of(inquiry.voters.size());
  actions.push_back(ReplyTo{inquiry.asker, judged});
}

void StartInquiry::on_voted(const msg::StartVoted& voted, GossipActions& actions) {
  const auto found =
      std::find_if(inquiries_.begin(), inquiries_.end(),
                   [&](const Inquiry& inquiry) { return inquiry.vote.id == voted.id; });
  if (found == inquiries_.end()) return;
  const auto& voters = found->voters;
  if (std::find(voters.begin(), voters.end(), voted.voter) == voters.end()) return;
  const bool is_new = found->answers.emplace(voted.voter, voted.yes).second;
  if (is_new && voted.yes && voted.knew && voted.voter != found->vote.member) ++found->knew;
  found->latest = std::max(found->latest, voted.latest);
  found->behind = found->behind || voted.behind;
  if (!is_settled(*found)) return;
  judge(*found, actions);
  inquiries_.erase(found);
}

void StartInquiry::on_tick(Instant now, GossipActions& actions) {
  for (auto inquiry = inquiries_.begin(); inquiry != inquiries_.end();) {
    const bool has_majority = inquiry->yes() >= majority_of(inquiry->voters.size()) &&
                              !inquiry->vote.was_judged && now >= inquiry->majority_suffices_at;
    if (now >= inquiry->give_up_at || has_majority) {
      judge(*inquiry, actions);
      inquiry = inquiries_.erase(inquiry);
      continue;
    }
    if (now >= inquiry->resend_at) ask(*inquiry, now, actions);
    ++inquiry;
  }
}

Instant StartInquiry::next_wake() const {
  Instant wake = Instant::max();
  for (const Inquiry& inquiry : inquiries_) {
    wake = std::min({wake, inquiry.resend_at, inquiry.give_up_at});
  }
  return wake;
}

}  // namespace kv
