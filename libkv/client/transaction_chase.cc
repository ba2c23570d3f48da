#include "libkv/client/transaction_chase.h"

#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"

namespace kv {

namespace {

constexpr Duration kChasePollInterval = 100ms;
/// The same when all keys have been read, and transactions may be waiting.
constexpr Duration kFinalPollInterval = 2ms;
constexpr uint64_t kChaseGetBytesMax = 16U << 20;
/// A member that is silent for so long is taken for lost.
constexpr Duration kSilenceMax = 3s;

template <typename Predicate>
bool has_majority(const msg::PartitionReplicas& replicas, const Predicate& counts) {
  size_t slots = 0;
  for (size_t i = 0; i < std::min(replicas.owners.size(), replicas.successors.size()); ++i)
    slots += counts(replicas.owners[i]) && counts(replicas.successors[i]) ? 1 : 0;
  return slots >= (KV_PLANTED(backup_poll_a_minority) ? 1 : replicas.majority);
}

}  // namespace

Instant TransactionChase::next_wake() const {
  return std::min({may_poll() ? next_poll_ : Instant::max(),
                   gets_resume_at_.value_or(Instant::max()),
                   phase_ == Phase::chasing ? give_up_at_ : Instant::max()});
}

void TransactionChase::on_tick(Instant now, ChaseActions* actions) {
  if (!began_) began_ = now;
  if (phase_ == Phase::chasing && now >= give_up_at_) return end(obstacle_, actions);
  if (gets_resume_at_ && now >= *gets_resume_at_) gets_resume_at_.reset();
  send_gets(actions);
  if (!may_poll() || now < next_poll_) return;
  is_final_poll_ = phase_ == Phase::chasing && due_.empty() && gets_.empty();
  if (is_final_poll_ && has_paused_ && KV_PLANTED(backup_trust_the_pause)) return end("", actions);
  const bool pauses = phase_ == Phase::chasing && wants_pause_;
  has_paused_ = has_paused_ || pauses;
  send_poll(pauses ? msg::IntentPoll::pause : msg::IntentPoll::plain, actions);
}

void TransactionChase::on_scanned(Instant now, ChaseActions* actions) {
  if (give_up_at_ == Instant::max())
    give_up_at_ = now + settings_.patience + 3 * (now - began_.value_or(now));
  phase_ = Phase::chasing;
  next_poll_ = now;
  on_tick(now, actions);
}

void TransactionChase::on_reply(uint64_t number, ClientReply reply, Instant now,
                                ChaseActions* actions) {
  if (number == poll_) {
    on_poll(std::get<msg::ScanDone>(std::move(reply)), now, actions);
  } else if (const auto get = gets_.extract(number)) {
    on_get(get.mapped(), std::get<msg::GetDone>(std::move(reply)), now, actions);
  }
  if (!actions->end) on_tick(now, actions);
}

// Reading keys again.

bool TransactionChase::may_get() const {
  const size_t gets_max = largest_value_ == 0 ? 1 : 1 + kChaseGetBytesMax / largest_value_;
  return !gets_resume_at_ && gets_.size() < std::min(gets_max, thresholds.chase_gets_at_once) &&
         (phase_ == Phase::chasing || due_.size() > settings_.due_keys_max);
}

void TransactionChase::send_gets(ChaseActions* actions) {
  for (auto key = due_.begin(); key != due_.end() && may_get();) {
    // Two gets of one key could be answered in the wrong order.
    if (!being_read_.insert(*key).second) {
      ++key;
      continue;
    }
    msg::ClientGet get;
    get.keyspace = settings_.keyspace;
    get.time_left = settings_.timeout;
    get.key = SharedBytes::copy_of(*key);
    actions->requests.emplace_back(++last_number_, std::move(get));
    gets_[last_number_] = std::move(due_.extract(key++).value());
  }
}

void TransactionChase::on_get(const std::string& key, msg::GetDone done, Instant now,
                              ChaseActions* actions) {
  being_read_.erase(key);
  if (done.answer != Answer::ok && (done.answer != Answer::not_found || !done.detail.empty())) {
    obstacle_ = "a key could not be read again: " + done.detail;
    due_.insert(key);
    gets_resume_at_ = now + kChasePollInterval;
    return;
  }
  largest_value_ = std::max(largest_value_, 1 + done.record.value_bytes());
  actions->records.push_back({SharedBytes::copy_of(key), std::move(done.record)});
  if (phase_ == Phase::chasing && due_.empty() && gets_.empty())
    next_poll_ = std::min(next_poll_, now + kFinalPollInterval);
}

// Polling.

void TransactionChase::send_poll(msg::IntentPoll kind, ChaseActions* actions) {
  msg::ClientScan poll;
  poll.keyspace = settings_.keyspace;
  poll.time_left = settings_.timeout;
  poll.watch = ask_;
  poll.intents = kind;
  poll_ = ++last_number_;
  actions->requests.emplace_back(poll_, std::move(poll));
}

void TransactionChase::on_poll(msg::ScanDone done, Instant now, ChaseActions* actions) {
  poll_ = 0;
  next_poll_ = now + kChasePollInterval;
  if (done.answer == Answer::denied || done.answer == Answer::not_found)
    return end(done.detail, actions);
  if (done.answer != Answer::ok) {
    obstacle_ = "the members could not be polled: " + done.detail;
    if (phase_ == Phase::beginning) begin_scan({}, actions);
    return;
  }
  if (ask_.keyspace != 0 && ask_.keyspace != done.keyspace)
    return end("the keyspace was emptied or recreated meanwhile", actions);
  take_news(done);
  const size_t reported = done.watch.keys.size();
  const bool needs_pause =
      reported > 0 && (due_.size() <= thresholds.chase_few_keys || due_.size() >= due_before_);
  wants_pause_ = needs_pause;
  due_before_ = due_.size();
  if (reported > 0)
    obstacle_ =
        "transactions kept changing its keys, or kept them locked: run it when there are fewer or "
        "smaller ones";
  if (done.intents.has_more) next_poll_ = now;
  is_final_poll_ = is_final_poll_ && reported == 0;
  check_partitions(done.intents, now, actions);
  // A full reply leaves out members that have answered, and only a pause makes it shorter.
  if (reported >= thresholds.changes_reply_keys) wants_pause_ = needs_pause;
  if (phase_ == Phase::beginning && !actions->end) begin_scan({}, actions);
  if (phase_ == Phase::chasing && reported == 0 && !uncovered_since_ && gets_.empty() &&
      due_.empty())
    next_poll_ = now;
}

void TransactionChase::take_news(msg::ScanDone& done) {
  ++polls_;
  ask_.epoch = done.epoch;
  ask_.keyspace = done.keyspace;
  ask_.ring = done.watch.ring;
  ask_.cursors = std::move(done.watch.cursors);
  due_.insert(done.watch.keys.begin(), done.watch.keys.end());
  for (const MemberNumber member : done.intents.reset)
    if (!unbroken_since_.contains(member) || !KV_PLANTED(backup_ignore_resets))
      unbroken_since_[member] = polls_;
  std::vector<msg::PartitionReplicas>& told = done.intents.partitions;
  partitions_.resize(std::max(partitions_.size(), told.size()));
  for (size_t id = 0; id < told.size(); ++id) {
    Partition& partition = partitions_[id];
    if (partition.placed_at == 0 || partition.replicas.version != told[id].version)
      partition = {std::move(told[id]), polls_, partition.read_after};
  }
}

bool TransactionChase::is_unbroken(MemberNumber member, const Partition& partition) const {
  const auto since = unbroken_since_.find(member);
  return since != unbroken_since_.end() &&
         std::max(since->second, partition.placed_at) <= partition.read_after;
}

/// Ends the chase, or begins a scan of the partitions whose changes are unknown, if it is time to.
void TransactionChase::check_partitions(const msg::IntentNews& news, Instant now,
                                        ChaseActions* actions) {
  const auto has_answered = [&](MemberNumber member) { return contains(news.answered, member); };
  const bool is_patient = !uncovered_since_ || now < *uncovered_since_ + kSilenceMax;
  bool is_covered = !partitions_.empty();
  std::vector<PartitionId> unknown;
  for (size_t id = 0; id < partitions_.size(); ++id) {
    const Partition& partition = partitions_[id];
    const auto is_trusted = [&](MemberNumber member) { return is_unbroken(member, partition); };
    const auto counts = [&](MemberNumber each) { return has_answered(each) && is_trusted(each); };
    if (has_majority(partition.replicas, counts)) continue;
    is_covered = false;
    if (has_majority(partition.replicas, has_answered) &&
        !(is_patient && has_majority(partition.replicas, is_trusted)))
      unknown.push_back(static_cast<PartitionId>(id));
  }
  if (phase_ != Phase::chasing) return;
  if (is_covered) {
    uncovered_since_.reset();
    if (is_final_poll_) end("", actions);
    return;
  }
  wants_pause_ = false;
  if (!uncovered_since_) uncovered_since_ = now;
  obstacle_ = unknown.empty()
                  ? "too few members have answered, or they have just started: see kv-status"
                  : "partitions kept moving, or members kept restarting: see kv-status";
  if (!unknown.empty()) begin_scan(std::move(unknown), actions);
}

void TransactionChase::begin_scan(std::vector<PartitionId> partitions, ChaseActions* actions) {
  phase_ = Phase::scanning;
  uncovered_since_.reset();
  if (partitions.empty())
    for (Partition& partition : partitions_) partition.read_after = polls_;
  for (const PartitionId id : partitions) partitions_[id].read_after = polls_;
  // These gets began before the scan, so they must not replace its results.
  due_.merge(being_read_);
  being_read_.clear();
  gets_.clear();
  actions->scan = std::move(partitions);
}

void TransactionChase::end(std::string why, ChaseActions* actions) {
  if (has_paused_) send_poll(msg::IntentPoll::resume, actions);
  actions->end = std::move(why);
}

}  // namespace kv
