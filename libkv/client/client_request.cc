#include "libkv/client/client_request.h"

#include <algorithm>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/protocol/messages/answer.h"
#include "libkv/protocol/messages/detail_codes.h"
#include "libkv/protocol/messages/transaction_request.h"
#include "libkv/wire/request_cost.h"

namespace kv {

namespace {

bool may_pass(Answer answer) {
  switch (answer) {
    case Answer::unavailable:
    case Answer::unknown:
    case Answer::busy:
    case Answer::stale_epoch:
    case Answer::refilling:
    case Answer::not_replica:
    case Answer::late:
    case Answer::wrong_cluster:
    case Answer::no_map:
    case Answer::stale_round:
    case Answer::io:
    case Answer::no_space:
      return true;
    default:
      return false;
  }
}

/// Returns true if nothing more is to be done.
bool is_success(Answer answer) {
  return answer == Answer::ok || answer == Answer::not_found;
}

/// What ends a request to endpoints none of which can ever be connected to: asking again would show
/// the same.
std::optional<Answer> hopeless_answer(ErrorKind kind) {
  if (kind == ErrorKind::denied) return Answer::denied;
  if (kind == ErrorKind::invalid) return Answer::invalid;
  return std::nullopt;
}

/// `unavailable: 1 of 2 replicas answered`; what bears an internal name is told by its words alone.
std::string outcome_text(Answer answer, const std::string& detail) {
  const std::string words = in_words(answer);
  if (detail.empty()) return words;
  return words == to_string(answer) ? words + ": " + detail : detail;
}

/// An error of a connection begins with its endpoint, which tried() names by itself.
std::string without_endpoint(const std::string& what, const std::string& endpoint) {
  const std::string begin = endpoint + ": ";
  return what.starts_with(begin) ? what.substr(begin.size()) : what;
}

void set_deadline(const Router::Deadline& deadline, ClientMessage* message) {
  std::visit(
      [&deadline](auto& request) {
        request.until = deadline.until;
        request.clock = deadline.clock;
      },
      *message);
}

std::string seconds_text(Duration duration) {
  const auto tenths = std::chrono::duration_cast<std::chrono::milliseconds>(duration).count() / 100;
  if (tenths == 0) return std::to_string(duration / 1ms) + "ms";
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + "s";
}

}  // namespace

Duration time_for_size(const ClientMessage& message) {
  constexpr size_t kUsual = limits::value_bytes_max_default;
  size_t bytes = 0;
  if (const auto* put = std::get_if<msg::ClientPut>(&message)) bytes = put->value.size();
  if (const auto* txn = std::get_if<msg::ClientTxn>(&message)) bytes = transaction_bytes(*txn);
  return bytes <= kUsual ? Duration() : 6 * patience_for(bytes - kUsual);
}

ClientRequest::ClientRequest(const ClientRequestSettings& settings, Setting setting,
                             ClientMessage message)
    : settings_(settings), setting_(setting), message_(std::move(message)) {
  KV_ASSERT(setting_.router != nullptr && setting_.random != nullptr);
  pause_ = settings_.pause_min;
}

bool ClientRequest::is_write() const {
  const auto* txn = std::get_if<msg::ClientTxn>(&message_);
  return txn != nullptr ? changes_keys(*txn) : std::holds_alternative<msg::ClientPut>(message_);
}

void ClientRequest::start(Instant now, ClientActions* actions) {
  const Duration left = std::visit([](const auto& m) { return m.time_left; }, message_);
  begun_ = now;
  first_deadline_ = deadline_ =
      now + std::min(left + time_for_size(message_), limits::request_timeout_max);
  setting_.router->retries().on_request();
  first_endpoint_ = setting_.router->begin(message_, now);
  next_try(now, actions);
}

std::optional<size_t> ClientRequest::untried_endpoint() const {
  const std::vector<size_t> alternatives = setting_.router->alternatives(first_endpoint_);
  std::vector<Try> round(tries_.begin() + round_begin_, tries_.end());
  std::erase_if(round, [](const Try& t) { return t.is_stale; });
  const auto is_learned = [this](const Try& t) {
    return !t.is_unsent && !setting_.router->is_listed(t.endpoint);
  };
  // The alternatives change as tries fail, and the listed endpoints must get their turn.
  constexpr int kLearnedTriesMax = 3;
  const bool may_try_learned = std::ranges::count_if(round, is_learned) < kLearnedTriesMax;
  for (const size_t endpoint : alternatives) {
    if (std::ranges::count(round, endpoint, &Try::endpoint) == 0 &&
        (may_try_learned || setting_.router->is_listed(endpoint)))
      return endpoint;
  }
  return std::nullopt;
}

size_t ClientRequest::next_endpoint() {
  if (tries_.empty()) return first_endpoint_;
  const Try& last = tries_.back();
  const bool stays =
      last.met_overload || (last.met_old_connection && setting_.router->is_listed(last.endpoint));
  if (stays && setting_.router->may_use(last.endpoint)) return last.endpoint;
  if (const std::optional<size_t> endpoint = untried_endpoint()) return *endpoint;
  round_begin_ = tries_.size();
  return setting_.router->may_use(first_endpoint_) ? first_endpoint_ : *untried_endpoint();
}

bool ClientRequest::waits_for_home(size_t endpoint, Instant now) {
  const Duration wait = setting_.router->wait_before(endpoint, now);
  // The other data centre needs time, too. A short request waits for a third of its own.
  const bool has_time =
      2 * wait <= deadline_ - now || 3 * time_used_at(now) < time_used_at(deadline_);
  if (wait == Duration::zero() || !has_time) return false;
  awaited_ = false;
  due_ = now + std::min(wait, settings_.pause_min);
  // New connections get the numbers of the ones that have failed, and must not count as tried.
  for (Try& each : tries_) each.is_stale = !setting_.router->is_listed(each.endpoint);
  return true;
}

void ClientRequest::next_try(Instant now, ClientActions* actions) {
  const Duration left = deadline_ - now;
  if (grace_until_ || left <= Duration::zero() || tries_.size() >= settings_.tries_max)
    return give_up(now, actions);
  if (is_transaction() && may_be_stored() && !KV_PLANTED(txn_resend_in_doubt))
    return give_up(now, actions);
  // Without an earlier try to find, the request is as young as its own time says.
  if (!may_be_stored()) begun_ += std::exchange(postponed_, {});
  // Postponed time counts here. A much later retry could bring back a value that was replaced
  // since.
  if (is_write() && may_be_stored() && now >= deadline_ - postponed_) return give_up(now, actions);
  constexpr unsigned kLateTriesMax = 3;
  if (now >= first_deadline_ && late_tries_ >= kLateTriesMax) return give_up(now, actions);
  // A write that surely has not been stored stays so: another try might end unheard.
  const Duration too_short = std::min(settings_.patience_min, time_used_at(deadline_) / 4);
  if (is_write() && !tries_.empty() && left < too_short && !may_be_stored())
    return give_up(now, actions);
  const auto number = static_cast<uint32_t>(tries_.size());
  const size_t endpoint = next_endpoint();
  if (!tries_.empty()) {
    if (waits_for_home(endpoint, now)) return wake(actions);
    setting_.router->on_retry(message_, endpoint);
  }
  if (now >= first_deadline_) ++late_tries_;
  setting_.router->on_sent(endpoint, now);
  ClientMessage& message = actions->send.emplace(endpoint, message_).message;
  std::visit(
      [&](auto& m) {
        m.id = setting_.base + number;
        m.time_left = left;
        m.takes_word = true;
        if constexpr (requires { m.timeout; })
          if (number > 0) m.timeout = time_used_at(first_deadline_);
      },
      message);
  auto* put = std::get_if<msg::ClientPut>(&message);
  // A request that has waited in the client meets a busy cluster, where short tries are wasted.
  const Duration queued = std::visit([](const auto& m) { return m.queued; }, message_);
  Duration patience = std::max({(left + queued) / 3, settings_.patience_min, slow_patience_});
  // A large value takes its time at each step of its way.
  if (put != nullptr) patience = std::max(patience, 4 * patience_for(put->value.size()));
  if (is_transaction() && is_write() && !KV_PLANTED(txn_resend_in_doubt)) patience = left;
  patience_ = std::min(left, patience);
  due_ = now + patience_;
  has_waited_ = false;
  underway_since_.reset();
  underway_for_ = {};
  if (put != nullptr) describe_try(put, now);
  set_deadline(setting_.router->deadline_at(endpoint, put != nullptr ? *due_ : deadline_, now),
               &message);
  tries_.push_back({endpoint, true, *due_});
  tries_.back().knew_clock = setting_.router->knows_clock(endpoint);
  awaited_ = true;
  sent_ = now;
  wake(actions);
}

/// Fills in the fields that let the coordinator make one write of all tries.
void ClientRequest::describe_try(msg::ClientPut* put, Instant now) const {
  put->try_number = static_cast<uint32_t>(tries_.size());
  put->time_left = *due_ - now;
  put->begun_ago = now - begun_;
  put->in_doubt = false;
  bool has_all_rounds = true;
  for (const Try& earlier : tries_) {
    if (!earlier.may_be_received) continue;
    put->in_doubt = true;
    has_all_rounds = has_all_rounds && earlier.has_reported_rounds;
    put->earlier_left = std::max(put->earlier_left, earlier.over - now);
  }
  if (!put->in_doubt || !has_all_rounds) return;
  put->made_over = rounds_.made_over;
  put->made_in = rounds_.made_in;
  put->has_all_rounds = true;
}

/// REQUIRES: the answer is *unknown*, and comes from the rounds of a linearizable key.
void ClientRequest::note_rounds(const msg::PutDone& done, Try* its_try) {
  its_try->has_reported_rounds = true;
  // Without rounds, the try has only looked for the change of an earlier one.
  its_try->may_be_received = !done.made_in.empty();
  if (!done.made_over.empty()) rounds_.made_over = done.made_over;
  for (const Ballot& ballot : done.made_in)
    if (std::ranges::count(rounds_.made_in, ballot) == 0) rounds_.made_in.push_back(ballot);
}

ClientRequest::Outcome& ClientRequest::last_outcome() {
  const size_t endpoint = tries_.back().endpoint;
  auto outcome = std::ranges::lower_bound(outcomes_, endpoint, {}, &Outcome::endpoint);
  if (outcome == outcomes_.end() || outcome->endpoint != endpoint)
    outcome = outcomes_.emplace(outcome);
  outcome->endpoint = endpoint;
  outcome->name = setting_.router->endpoint(endpoint);
  return *outcome;
}

void ClientRequest::set_outcome(const std::string& what, std::optional<Answer> hopeless) {
  Outcome& outcome = last_outcome();
  if (is_write() && tries_.back().may_be_received) outcome.doubt = what;
  outcome.what = what;
  outcome.hopeless = hopeless;
}

/// A read's silent try does not take away what the coordinator said before: that names the cause.
void ClientRequest::set_silence(const std::string& what) {
  const std::string& word = last_outcome().word;
  set_outcome(is_write() || word.empty() ? what : word + ", then " + what);
}

/// Set once every endpoint is hopeless; denied if one of them is.
std::optional<Answer> ClientRequest::hopeless() const {
  Answer answer = Answer::invalid;
  for (const Outcome& outcome : outcomes_) {
    if (!outcome.hopeless) return std::nullopt;
    if (*outcome.hopeless == Answer::denied) answer = Answer::denied;
  }
  for (const size_t endpoint : setting_.router->alternatives(first_endpoint_))
    if (std::ranges::count(outcomes_, endpoint, &Outcome::endpoint) == 0) return std::nullopt;
  return answer;
}

void ClientRequest::on_reply(ClientReply reply, Instant now, ClientActions* actions) {
  if (over_) return;
  // A peer that answers a put as if it were a get has answered nothing.
  if (is_transaction() ? !std::holds_alternative<msg::PutDone>(reply)
                       : reply.index() != message_.index())
    return wake(actions);
  const auto [id, answer, detail] =
      std::visit([](const auto& m) { return std::make_tuple(m.id, m.answer, &m.detail); }, reply);
  const msg::RequestId number = id - setting_.base;
  if (number >= tries_.size()) return wake(actions);
  const Answer meant = is_known(answer) ? answer
                       : is_write()     ? Answer::unknown
                                        : Answer::unavailable;
  Try& its_try = tries_[number];
  const bool newest = number + 1 == tries_.size();
  // Even late, a refusal tells that this try stored nothing.
  if (is_refusal(meant)) its_try.may_be_received = false;
  was_refused_ = was_refused_ || is_refusal(meant);
  its_try.may_be_answered = false;
  const ErrorCode code = code_of(answer, *detail);
  its_try.met_overload = code == ErrorCode::overloaded || answer == Answer::late;
  if (answer == Answer::late && its_try.knew_clock)
    setting_.router->on_deadline_refused(its_try.endpoint);
  if (its_try.met_overload) {
    setting_.router->on_overloaded(its_try.endpoint, now);
  } else {
    report_answer(reply, meant, &its_try, now);
  }
  if (const auto* done = std::get_if<msg::PutDone>(&reply); done != nullptr && done->from_rounds) {
    if (answer == Answer::ok && !KV_PLANTED(ignore_late_cp_success))
      return finish(std::move(reply), actions);
    if (answer == Answer::unknown && !its_try.has_reported_rounds) note_rounds(*done, &its_try);
    // A condition is judged only after the change of every earlier try has been ruled out.
    if (answer == Answer::conflict)
      for (size_t i = 0; i < number; ++i) tries_[i].may_be_received = false;
  }
  if (const auto* done = std::get_if<msg::PutDone>(&reply); done != nullptr && number > 0)
    allow_full_patience(*done, its_try, now);
  if (grace_until_ && !newest) return give_up(now, actions);
  if (is_write() ? !newest : (!newest && may_pass(meant))) return wake(actions);
  if (newest && awaited_ && !is_success(answer)) {
    const std::string word = outcome_text(answer, *detail);
    set_outcome(word);
    last_outcome().word = word;
  }
  if (!may_pass(meant)) return finish(std::move(reply), actions);
  if (grace_until_) return give_up(now, actions);
  if (!awaited_) return wake(actions);
  allow_longer_try(now, code == ErrorCode::try_too_short);
  try_again_later(now, actions);
}

/// A missed quorum may be the fault of the key's replicas. It counts against a coordinator only if
/// another one does better, or if a transaction has waited for it as long as a put would have.
void ClientRequest::report_answer(const ClientReply& reply, Answer answer, Try* its_try,
                                  Instant now) {
  Router& router = *setting_.router;
  if (!may_pass(answer)) {
    for (const Try& each : tries_)
      if (each.missed_quorum && each.endpoint != its_try->endpoint)
        router.on_failed(message_, each.endpoint, now);
    if (tries_.size() == 1 && (is_success(answer) || answer == Answer::conflict))
      router.on_latency(message_, reply, its_try->endpoint, now - sent_, now);
    return router.on_served(message_, its_try->endpoint, answer, now);
  }
  const auto* done = std::get_if<msg::PutDone>(&reply);
  const bool is_contended = answer == Answer::busy && done != nullptr && done->from_rounds;
  its_try->missed_quorum = answer == Answer::unavailable || answer == Answer::unknown;
  const bool was_slow = is_transaction() && is_write() && now - sent_ >= patience_ / 3;
  if (its_try->missed_quorum ? was_slow : !is_contended)
    router.on_failed(message_, its_try->endpoint, now);
}

/// A write is made only within its try's time, which a slow link may have used up. The coordinator
/// may give up before all of it has passed, so half of it spent on transfers counts as well.
void ClientRequest::allow_longer_try(Instant now, bool is_asked_for) {
  const Duration took = now - sent_;
  const bool was_too_short = took >= patience_ || 2 * underway_for_ >= patience_;
  if (!is_write() || !(is_asked_for || (has_waited_ && was_too_short))) return;
  slow_patience_ = std::min(3 * took, limits::request_timeout_max);
  if (has_waited_) deadline_ = std::max(deadline_, now + settings_.pause_max + slow_patience_);
}

/// A coordinator that is still waiting for a replica replies just before the try ends. A success
/// that arrives after the end does not count, so that try was too short as well.
void ClientRequest::allow_full_patience(const msg::PutDone& done, const Try& retry, Instant now) {
  const bool has_waited = retry.missed_quorum || done.answer == Answer::ok;
  if (!has_waited || done.from_rounds || now < retry.over - patience_ / 8) return;
  slow_patience_ = std::max(slow_patience_, time_used_at(first_deadline_) / 3);
}

void ClientRequest::wait_until(Instant end) {
  has_waited_ = true;
  deadline_ = std::max(deadline_, end);
  due_ = std::max(due_.value_or(end), end);
}

void ClientRequest::on_transfer(size_t endpoint, Instant end, ClientActions* actions) {
  if (over_ || !awaited_ || tries_.back().endpoint != endpoint) return wake(actions);
  if (time_used_at(end) > limits::request_timeout_max) return wake(actions);
  // The try's time counts from when the bytes have stopped, as a write's does at the coordinator.
  if (is_write()) tries_.back().over = end + patience_;
  wait_until(end + patience_);
  wake(actions);
}

void ClientRequest::postpone(Duration time, ClientActions* actions) {
  // `begun_` stays, because a coordinator needs a put's true age to find its earlier tries.
  postponed_ += time;
  deadline_ += time;
  first_deadline_ += time;
  sent_ += time;
  for (std::optional<Instant>* moment : {&due_, &grace_until_, &underway_since_})
    if (*moment) **moment += time;
  // The try may leave the client only now.
  if (awaited_) tries_.back().over += time;
  wake(actions);
}

std::optional<size_t> ClientRequest::overdue_retry(Instant now) const {
  const bool is_overdue = awaited_ && is_write() && now >= deadline_ - postponed_ &&
                          std::ranges::count(tries_, true, &Try::may_be_received) > 1;
  return is_overdue ? std::optional(tries_.back().endpoint) : std::nullopt;
}

void ClientRequest::on_underway(const msg::Underway& underway, Instant now,
                                ClientActions* actions) {
  const bool is_newest = underway.id - setting_.base + 1 == tries_.size();
  if (!over_ && awaited_ && is_newest) {
    const Duration time = std::clamp(underway.time, Duration::zero(), limits::request_timeout_max);
    wait_until(now + time);
    if (!underway_since_) underway_since_ = now;
    underway_for_ = now - *underway_since_;
  }
  wake(actions);
}

void ClientRequest::on_connect_failed(size_t endpoint, const Error& why, Instant now,
                                      ClientActions* actions) {
  if (over_ || !awaited_ || tries_.back().endpoint != endpoint) return wake(actions);
  tries_.back().may_be_received = false;
  tries_.back().is_unsent = true;
  // The limit on late tries is for those that cross a slow link. Many failed connections count
  // all the same, because the extended deadline may be minutes away.
  constexpr int kUncountedInRowMax = 4;
  int unsent = 0;
  for (const Try& each : tries_) unsent = each.is_unsent ? unsent + 1 : 0;
  if (late_tries_ > 0 && (unsent <= kUncountedInRowMax || untried_endpoint())) --late_tries_;
  was_key_rejected_ = was_key_rejected_ || why.code == ErrorCode::key_rejected;
  expect_no_answers(endpoint);
  if (tries_.back().met_old_connection) return on_disconnected(endpoint, now, actions);
  setting_.router->on_failed(message_, endpoint, now);
  set_outcome(without_endpoint(why.what, setting_.router->endpoint(endpoint)),
              hopeless_answer(why.kind));
  if (const auto answer = hopeless()) return give_up(now, actions, *answer);
  // Another endpoint costs nothing to try. Retrying all of them needs a pause.
  if (untried_endpoint()) return next_try(now, actions);
  try_again_later(now, actions);
}

void ClientRequest::on_disconnected(size_t endpoint, Instant now, ClientActions* actions) {
  expect_no_answers(endpoint);
  if (over_ || !awaited_ || tries_.back().endpoint != endpoint) return wake(actions);
  if (!tries_.back().met_old_connection) setting_.router->on_failed(message_, endpoint, now);
  set_outcome("connection lost");
  try_again_later(now, actions);
}

void ClientRequest::note_old_connection(size_t endpoint) {
  if (awaited_ && tries_.back().endpoint == endpoint) tries_.back().met_old_connection = true;
}

bool ClientRequest::awaits(size_t endpoint) const {
  return std::ranges::any_of(
      tries_, [endpoint](const Try& t) { return t.endpoint == endpoint && t.may_be_answered; });
}

void ClientRequest::expect_no_answers(size_t endpoint) {
  for (Try& each : tries_)
    if (each.endpoint == endpoint) each.may_be_answered = false;
}

// Pauses double up to a bound; the jitter keeps clients that failed together apart.
void ClientRequest::try_again_later(Instant now, ClientActions* actions) {
  awaited_ = false;
  const auto jitter =
      static_cast<int64_t>(setting_.random->below(static_cast<uint64_t>(pause_.count()) / 2 + 1));
  due_ = now + pause_ / 2 + Duration(jitter);
  pause_ = doubled(pause_, settings_.pause_max);
  const Try& last = tries_.back();
  const bool is_failover = last.is_unsent || (round_begin_ == 0 && !last.met_overload);
  if (!is_failover && !setting_.router->retries().take())
    due_ =
        *due_ + std::min((deadline_ - now) / 2, (last.met_overload ? 4 : 1) * settings_.pause_max);
  // The second half of the tries must last for the rest of a long timeout.
  if (tries_.size() >= settings_.tries_max / 2 && tries_.size() < settings_.tries_max) {
    const auto tries_left = static_cast<int64_t>(settings_.tries_max - tries_.size());
    due_ = std::max(*due_, now + (deadline_ - now) / (tries_left + 1));
  }
  if (grace_until_ || tries_.size() >= settings_.tries_max || *due_ >= deadline_)
    return give_up(now, actions);
  wake(actions);
}

/// Returns true if a late try is not to be followed by another one yet. Leaving a silent
/// coordinator for one without an open try needs no budget.
bool ClientRequest::keeps_waiting(Instant now) {
  if (!awaited_ || now >= deadline_ || now < due_.value_or(deadline_)) return false;
  Router& router = *setting_.router;
  const auto is_free = [this](size_t other) { return !awaits(other); };
  const size_t endpoint = tries_.back().endpoint;
  const bool is_busy = router.has_served(message_, endpoint, now - patience_ / 2);
  // The next coordinator may be in another data centre, so a busy one gets a second try. It does
  // not get a third, because it may be cut off from this key's replicas alone.
  tries_.back().met_overload =
      is_busy && std::ranges::count(tries_, true, &Try::may_be_answered) == 1;
  const bool fails_over = !is_busy && std::ranges::any_of(router.alternatives(endpoint), is_free);
  if (fails_over || router.retries().take()) return false;
  due_ = now + patience_ / 2;
  return true;
}

void ClientRequest::on_tick(Instant now, ClientActions* actions) {
  if (over_) return;
  if (grace_until_) return give_up(now, actions);
  if (keeps_waiting(now)) return wake(actions);
  if (awaited_ && now >= std::min(deadline_, due_.value_or(deadline_)) &&
      !setting_.router->has_served(message_, tries_.back().endpoint, now - patience_ / 2))
    setting_.router->on_failed(message_, tries_.back().endpoint, now);
  if (now >= deadline_) {
    if (awaited_) set_silence("no answer in time");
    return give_up(now, actions);
  }
  if (!due_ || *due_ > now) return wake(actions);
  if (awaited_) set_silence("no answer in " + seconds_text(now - sent_));
  next_try(now, actions);
}

bool ClientRequest::may_be_stored() const {
  return is_write() &&
         std::any_of(tries_.begin(), tries_.end(), [](const Try& t) { return t.may_be_received; });
}

std::string ClientRequest::tried() const {
  if (tries_.empty()) return "there was no time to try";
  std::string text = "tried";
  const char* separator = " ";
  for (const auto& [endpoint, name, what, word, doubt, hopeless] : outcomes_) {
    if (what.empty()) continue;
    const bool has_other_doubt = may_be_stored() && !doubt.empty() && doubt != what;
    text.append(separator).append(name).append(" (");
    if (has_other_doubt) text.append(doubt).append(", then ");
    text.append(what).append(")");
    separator = ", ";
  }
  const auto was_in_doubt = [](const Outcome& outcome) { return !outcome.doubt.empty(); };
  if (!may_be_stored() && std::ranges::any_of(outcomes_, was_in_doubt))
    text += "; later answers show that nothing was stored";
  return text;
}

/// Returns true if the write is in doubt only because of tries that may still be answered.
bool ClientRequest::may_yet_be_decided() const {
  const auto is_in_doubt = [](const Try& t) { return t.may_be_received && !t.may_be_answered; };
  return may_be_stored() && std::none_of(tries_.begin(), tries_.end(), is_in_doubt);
}

void ClientRequest::give_up(Instant now, ClientActions* actions, Answer answer) {
  if (!grace_until_) grace_until_ = was_refused_ ? now + limits::patience_default : deadline_;
  if (now < *grace_until_ && may_yet_be_decided()) return wake(actions);
  // Members that are gone must not hide the answer of those that remain.
  if (was_key_rejected_ && std::ranges::all_of(tries_, &Try::is_unsent)) answer = Answer::denied;
  if (may_be_stored()) answer = Answer::unknown;
  finish(refusal_to(message_, answer, tried()), actions);
}

void ClientRequest::finish(ClientReply&& reply, ClientActions* actions) {
  std::visit(
      [this](auto& done) {
        // The request itself is at fault, but an earlier try may have got further than this one.
        if (!is_success(done.answer) && may_be_stored()) {
          done.answer = Answer::unknown;
          done.detail = tried();
        }
        done.id = std::visit([](const auto& m) { return m.id; }, message_);
      },
      reply);
  setting_.router->end(message_);
  over_ = true;
  due_.reset();
  actions->reply = std::move(reply);
  actions->wake_at.reset();
}

void ClientRequest::wake(ClientActions* actions) const {
  const Instant next = grace_until_.value_or(std::min(due_.value_or(deadline_), deadline_));
  actions->wake_at = over_ ? std::nullopt : std::optional(next);
}

}  // namespace kv
