#include "libkv/client/watcher.h"

#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/model/ttl.h"

namespace kv {

namespace {

/// A coordinator lets a poll wait for a quarter of its time.
constexpr Duration kPollTime = 20s;
constexpr Duration kRetryPause = 250ms;
constexpr Duration kFallbackRereadPause = 5s;
/// A shorter shortage may be a pause of a member.
constexpr Duration kShortageMin = 2s;
/// A poll that searches has this time. If it fails, it has delayed the other changes for as long.
constexpr Duration kSearchPollTime = 5s;
/// A search goes on for this time, lest routing lead back at once. A failed one is repeated after
/// it.
constexpr Duration kSearchInterval = 30s;

}  // namespace

Watcher::Watcher(WatchTarget target, uint64_t id) : target_(std::move(target)) {
  ask_.watcher = id;
  ask_.keys = target_.keys;
  ask_.reads_shortage = true;
}

uint64_t Watcher::send(ClientMessage message, WatcherActions* actions) {
  actions->requests.emplace_back(++last_number_, std::move(message));
  return last_number_;
}

msg::ClientScan Watcher::scan() const {
  msg::ClientScan request;
  request.time_left = target_.timeout;
  request.keyspace = target_.keyspace;
  request.from = target_.from;
  request.to = target_.to;
  request.keys_only = true;
  request.r = target_.r;
  request.strict = target_.strict;
  return request;
}

bool Watcher::may_poll() const {
  return poll_.number == 0 && due_.size() < thresholds.watch_due_keys_max;
}

bool Watcher::may_list() const {
  return page_.number == 0 && list_from_ && listed_due_ < thresholds.watch_listed_keys;
}

Instant Watcher::next_wake() const {
  Instant wake = retries_.empty() ? Instant::max() : retries_.front().first;
  if (may_poll()) wake = std::min(wake, poll_.next);
  if (may_list()) wake = std::min(wake, page_.next);
  if (is_synced_) wake = std::min(wake, expiries_.first_dropped());
  return std::min({wake, expiries_.next_due(), from_fallbacks_.next_due()});
}

void Watcher::on_tick(Instant now, WatcherActions* actions) {
  for (; !retries_.empty() && retries_.front().first <= now; retries_.pop_front())
    queue_.push_back(std::move(retries_.front().second));
  if (is_synced_ && now >= expiries_.first_dropped())
    begin_listing("more keys have an expiry than a watch remembers", actions);
  for (RereadSchedule* schedule : {&expiries_, &from_fallbacks_})
    while (const std::optional<std::string> key = schedule->take_due(now)) want(*key, false);

  for (; !queue_.empty() && gets_.size() < thresholds.watch_gets_at_once; queue_.pop_front()) {
    msg::ClientGet get;
    get.time_left = target_.timeout;
    get.keyspace = target_.keyspace;
    get.key = SharedBytes::copy_of(queue_.front());
    get.r = target_.r;
    get.strict = target_.strict;
    due_.at(queue_.front()).again = false;
    gets_[send(std::move(get), actions)] = std::move(queue_.front());
  }
  if (may_poll() && now >= poll_.next) {
    msg::ClientScan poll = scan();
    ask_.refuses_shortage = now < search_until_;
    if (has_begun_) poll.time_left = ask_.refuses_shortage ? kSearchPollTime : kPollTime;
    polled_at_ = now;
    poll.watch = ask_;
    poll_.number = send(std::move(poll), actions);
  }
  if (may_list() && now >= page_.next) {
    msg::ClientScan page = scan();
    page.from = list_from_.value_or("");
    page.records_max = static_cast<uint32_t>(thresholds.watch_listed_keys);
    page_.number = send(std::move(page), actions);
  }
}

void Watcher::on_reply(uint64_t number, ClientReply reply, Instant now, WallTime wall,
                       WatcherActions* actions) {
  if (number == poll_.number) {
    on_poll(std::get<msg::ScanDone>(std::move(reply)), now, actions);
  } else if (number == page_.number) {
    on_page(std::get<msg::ScanDone>(reply), now, actions);
  } else if (const auto get = gets_.extract(number)) {
    on_get(get.mapped(), std::get<msg::GetDone>(std::move(reply)), now, wall, actions);
  }
  if (actions->failure) return;
  const bool polls_well = !poll_.fails && !next_search_;
  if (is_troubled_ && polls_well && !page_.fails && retries_.empty() && gets_.empty()) {
    is_troubled_ = false;
    actions->trouble = "";
  }
  if (has_begun_ && !is_synced_ && !list_from_ && listed_due_ == 0) {
    is_synced_ = true;
    const Difference difference = state_.end_listing();
    actions->events.push_back({.kind = WatchEvent::Kind::synced,
                               .is_change = difference != Difference::none,
                               .is_renewal = difference == Difference::expiry});
  }
  on_tick(now, actions);
}

/// Returns true if the request has failed.
bool Watcher::note_failure(Answer answer, const std::string& detail, WatcherActions* actions) {
  // `not_found` with a detail means that there is no such keyspace.
  if (answer == Answer::ok || (answer == Answer::not_found && detail.empty())) return false;
  const bool is_final =
      answer == Answer::not_found || answer == Answer::denied || answer == Answer::invalid;
  if (is_final || !has_begun_) {
    actions->failure = {answer, detail};
  } else if (!std::exchange(is_troubled_, true)) {
    actions->trouble = detail.empty() ? in_words(answer) : detail;
  }
  return true;
}

void Watcher::on_poll(msg::ScanDone done, Instant now, WatcherActions* actions) {
  const bool fails = note_failure(done.answer, done.detail, actions);
  poll_ = {0, fails ? now + kRetryPause : now, fails};
  if (fails && ask_.refuses_shortage) {
    search_until_ = {};
    next_search_ = now + kSearchInterval;
  }
  if (fails) return;
  note_shortage(done.watch.shortage, now);
  ask_.epoch = done.epoch;
  ask_.keyspace = done.keyspace;
  ask_.ring = done.watch.ring;
  ask_.cursors = std::move(done.watch.cursors);
  if (!done.watch.lost.empty()) return begin_listing(done.watch.lost, actions);
  if (KV_PLANTED(take_cursors_after_the_listing) && !is_synced_) return;
  for (const std::string& key : done.watch.keys) want(key, false);
}

void Watcher::note_shortage(const std::string& shortage, Instant now) {
  if (shortage.empty()) return next_search_.reset();
  if (!next_search_) next_search_ = polled_at_ + kShortageMin;
  if (now >= *next_search_) search_until_ = now + kSearchInterval;
}

void Watcher::begin_listing(const std::string& reason, WatcherActions* actions) {
  if (std::exchange(has_begun_, true) && !KV_PLANTED(list_again_without_reset))
    actions->events.push_back({WatchEvent::Kind::reset, {}, {}, reason});
  is_synced_ = false;
  listed_epoch_ = ask_.epoch;
  listed_due_ = 0;
  page_ = {};
  due_.clear();
  queue_.clear();
  gets_.clear();
  retries_.clear();
  expiries_.clear();
  from_fallbacks_.clear();
  state_.begin_listing();
  if (target_.keys.empty()) list_from_ = target_.from;
  for (const std::string& key : target_.keys) want(key, true);
}

void Watcher::on_page(const msg::ScanDone& done, Instant now, WatcherActions* actions) {
  const bool fails = note_failure(done.answer, done.detail, actions);
  const bool is_stale = fails || done.epoch < listed_epoch_;
  page_ = {0, is_stale ? now + kRetryPause : now, fails};
  if (is_stale) return;
  for (const msg::KeyRecord& found : done.records) want(std::string(found.key.view()), true);
  list_from_ = done.more ? std::optional(done.next) : std::nullopt;
}

void Watcher::want(const std::string& key, bool is_listed) {
  const auto [entry, is_new] = due_.try_emplace(key);
  if (is_new) queue_.push_back(key);
  entry->second.again = true;
  if (is_listed && !std::exchange(entry->second.is_listed, true)) ++listed_due_;
}

void Watcher::on_get(const std::string& key, msg::GetDone done, Instant now, WallTime wall,
                     WatcherActions* actions) {
  if (note_failure(done.answer, done.detail, actions) || done.epoch < listed_epoch_) {
    retries_.emplace_back(now + kRetryPause, key);
    return;
  }
  Due& due = due_.at(key);
  if (std::exchange(due.is_listed, false)) --listed_due_;
  if (due.again) {
    queue_.push_back(key);
  } else {
    due_.erase(key);
  }
  if (done.answer != Answer::ok) done.record.siblings.clear();
  note_expiry(key, done.record, now, wall);
  // The replicas may agree on a newer value than the fallbacks have, and then report no change.
  const bool has_no_replica = done.fallbacks > 0 && done.fallbacks >= done.replicas;
  has_no_replica ? from_fallbacks_.set(key, now + kFallbackRereadPause)
                 : from_fallbacks_.erase(key);
  const Difference difference = state_.note(key, done.record);
  if (difference == Difference::none) return;
  const auto kind =
      done.record.siblings.empty() ? WatchEvent::Kind::removed : WatchEvent::Kind::put;
  actions->events.push_back({kind,
                             key,
                             std::move(done.record),
                             {},
                             is_synced_,
                             is_synced_ && difference == Difference::expiry});
}

/// No member reports an expiry, so the key is read again when it is due. The bounds allow for
/// clocks that differ or are set.
void Watcher::note_expiry(const std::string& key, const Record& record, Instant now,
                          WallTime wall) {
  constexpr std::chrono::microseconds kSoonest = 50ms;
  // A range may have too many keys to read each of them every minute, unless the time is unknown.
  const bool rereads = !target_.keys.empty() || wall == WallTime();
  const std::chrono::microseconds latest = rereads ? 60s : kTtlMax / 1s * 1s;
  std::optional<WallTime> first;
  for (const Sibling& sibling : record.siblings)
    if (sibling.expiry) first = std::min(*sibling.expiry, first.value_or(WallTime::max()));
  if (!first) return expiries_.erase(key);
  expiries_.set(key, now + std::clamp<std::chrono::microseconds>(*first - wall, kSoonest, latest));
}

}  // namespace kv
