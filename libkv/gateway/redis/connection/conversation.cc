#include "libkv/gateway/redis/connection/conversation.h"

#include <algorithm>
#include <utility>

#include "libkv/base/thresholds.h"

namespace kv::redis {

namespace {

constexpr size_t kWindowMax = 512;
constexpr size_t kCostlyWeight = 32;
constexpr size_t kSmallReplyBytes = 4096;
constexpr size_t kReadAheadBytes = 64u << 10;
constexpr size_t kArgumentsMax = 1U << 20;
constexpr RequestLimits kLimitsBeforeAuthentication{16u << 10, 10};
constexpr Duration kTurnTimeMax = 2ms;

/// Drops the front of a buffer once that is worth the copy. An empty buffer keeps little memory.
void drop_taken(std::string& buffer, size_t& taken) {
  constexpr size_t kKeptBytes = 4096;
  if (2 * taken < buffer.size()) return;
  buffer.erase(0, std::exchange(taken, 0));
  if (buffer.empty() && buffer.capacity() > kKeptBytes) std::string().swap(buffer);
}

/// A MULTI counts once, however many of its commands were refused.
void count_errors(const Reply& reply, RedisCounters* counters) {
  std::optional<Limit> limit = limit_of(reply);
  for (auto each = reply.items.begin(); !limit && each != reply.items.end(); ++each)
    limit = limit_of(*each);
  if (limit) ++counters->limit_refusals.at(static_cast<size_t>(*limit));
  // A MULTI that has failed as a whole repeats its error.
  const bool is_repeated =
      !reply.items.empty() && std::ranges::all_of(reply.items, &Reply::is_error);
  const Reply& error = is_repeated ? reply.items[0] : reply;
  if (!error.is_error()) return;
  ++counters->errors;
  counters->unknown += is_unknown(error) ? 1 : 0;
  counters->unavailable += is_unavailable(error) ? 1 : 0;
  if (error.text.starts_with("MISCONF ")) {
    ++counters->misconfigured;
    counters->last_misconfigured = error.text.substr(0, 512);
  }
}

/// go-redis resends a whole pipeline after TRYAGAIN, also the later commands that succeeded.
void forbid_resending(Reply* reply) {
  const auto rename = [](Reply& error) {
    if (is_unavailable(error)) error.text.replace(0, error.text.find(' '), "UNAVAILABLE");
  };
  rename(*reply);
  for (Reply& item : reply->items) rename(item);
}

}  // namespace

/// The end of a pipeline cannot be seen. So if commands have followed the write, those that arrive
/// a moment later count as behind it, too, and so does the rest of a steady flood.
void Conversation::extend_doubt() {
  constexpr size_t kFloodBytes = 4096;
  constexpr Duration kMoment = 100ms, kDoubtTimeMax = 1s;
  if (doubt_ && unparsed() < kFloodBytes) return;
  const Instant now = shared_.link.now();
  if (!doubt_) doubt_ = Doubt{now};
  doubt_->until = std::min(now + kMoment, doubt_->began + kDoubtTimeMax);
}

void Conversation::receive(BytesView bytes) {
  if (slots_.empty() && output().empty() && !has_unbegun_input() &&
      (!doubt_ || shared_.link.now() >= doubt_->until)) {
    doubt_.reset();
    dispatcher_->note_replies_delivered();
  }
  input_.append(bytes);
}

bool Conversation::is_blocked_by_output() const {
  return output().size() >= thresholds.redis_unread_reply_bytes;
}

bool Conversation::wants_input() const {
  const size_t most = is_blocked_by_output() && is_authenticated()
                          ? shared_.settings.request_bytes_max()
                          : kReadAheadBytes;
  return !input_has_ended_ && !has_stopped_ && unparsed() < most;
}

bool Conversation::is_over() const {
  const bool has_no_more = has_stopped_ || (input_has_ended_ && unparsed() == 0 && !next_);
  return has_no_more && slots_.empty() && output().empty();
}

size_t Conversation::held_bytes() const {
  return input_.size() + parser_.held_bytes() + (next_ ? bytes_of(*next_) : 0) + reply_bytes_ +
         dispatcher_->held_bytes() + output_.size();
}

void Conversation::take_output(size_t bytes) {
  output_taken_ += bytes;
  drop_taken(output_, output_taken_);
}

/// Returns true if there is a command in `next_`.
bool Conversation::parse_next() {
  if (next_) return true;
  BytesView input = BytesView(input_).substr(input_taken_);
  auto parsed =
      parser_.next(&input, is_authenticated()
                               ? RequestLimits{shared_.settings.request_bytes_max(), kArgumentsMax}
                               : kLimitsBeforeAuthentication);
  input_taken_ = input_.size() - input.size();
  drop_taken(input_, input_taken_);
  if (parsed) return (next_ = std::move(*parsed)).has_value();
  has_stopped_ = true;
  protocol_error_ = parsed.error().what;
  if (parsed.error().kind == ErrorKind::invalid)
    add_slot(0, Overlap::freely)(Reply::error(protocol_error_));
  return false;
}

bool Conversation::may_begin(Overlap overlap) const {
  if (is_blocked_by_output()) return false;
  return slots_.empty() || (overlap != Overlap::never && weight_ < window_ &&
                            request_bytes_ + reply_bytes_ < thresholds.redis_pipeline_bytes);
}

bool Conversation::has_waited_too_long() {
  const Instant now = shared_.link.now();
  waits_since_ = waits_since_.value_or(now);
  in_line_since_ = in_line_since_.value_or(now);
  return now - *waits_since_ >= shared_.settings.timeout;
}

void Conversation::leave_line() {
  shared_.work.withdraw(id_);
  in_line_since_.reset();
}

/// A connection may have one small command in the reserve, so a pipeline cannot use that up.
std::shared_ptr<void> Conversation::take_memory(size_t bytes) {
  constexpr size_t kSmallCommandBytes = 32u << 10;
  std::shared_ptr<void> share = shared_.work.take(id_, bytes);
  if (share || !slots_.empty() || bytes > kSmallCommandBytes || !shared_.reserve.fits(bytes))
    return share;
  shared_.work.withdraw(id_);
  return shared_.reserve.take_now(bytes);
}

bool Conversation::advance() {
  const Instant end = shared_.link.now() + kTurnTimeMax;
  while (!has_stopped_ && parse_next()) {
    const Overlap overlap = dispatcher_->overlap_of(*next_);
    if (!may_begin(overlap)) {
      leave_line();
      return false;
    }
    size_t work_bytes = dispatcher_->work_bytes_of(*next_);
    if (work_bytes > 0 && !slots_.empty() && expected_reply_bytes_ > kSmallReplyBytes) {
      // A pipeline goes on only if there is room for its replies. Otherwise the next reply wakes
      // it.
      work_bytes += 2 * expected_reply_bytes_;
      leave_line();
      if (!shared_.work.can_spare(work_bytes)) return false;
    }
    std::shared_ptr<void> share = work_bytes > 0 ? take_memory(work_bytes) : nullptr;
    const bool lacks_memory = work_bytes > 0 && !share;
    if (lacks_memory && !has_waited_too_long()) return false;
    const Duration waited = in_line_since_ ? shared_.link.now() - *in_line_since_ : Duration();
    in_line_since_.reset();
    if (share) waits_since_.reset();
    Arguments arguments = *std::exchange(next_, std::nullopt);
    Respond respond = add_slot(bytes_of(arguments), overlap, std::move(share));
    if (lacks_memory) {
      leave_line();
      dispatcher_->note_refusal(arguments);
      respond(waited_too_long_error(true));
    } else {
      dispatcher_->execute(std::move(arguments), std::move(respond), waited);
    }
    if (!has_unbegun_input()) waits_since_.reset();
    has_stopped_ = dispatcher_->has_quit();
    if (unparsed() > 0 && shared_.link.now() >= end) return true;
  }
  return false;
}

Respond Conversation::add_slot(size_t request_bytes, Overlap overlap, std::shared_ptr<void> share) {
  const size_t weight = overlap == Overlap::freely   ? 1
                        : overlap == Overlap::costly ? kCostlyWeight
                                                     : kWindowMax;
  slots_.push_back({request_bytes, weight});
  request_bytes_ += request_bytes;
  weight_ += weight;
  return [weak = weak_from_this(), number = first_slot_ + slots_.size() - 1,
          share = std::move(share)](Reply reply) {
    if (const auto self = weak.lock()) self->on_reply(number, std::move(reply));
  };
}

void Conversation::on_reply(uint64_t number, Reply reply) {
  count_errors(reply, &shared_.counters);
  const bool has_followers = number + 1 < first_slot_ + slots_.size() || has_unbegun_input();
  if (dispatcher_->is_in_doubt() && (has_followers || is_unavailable(reply))) extend_doubt();
  if (has_followers) forbid_resending(&reply);
  window_ = std::clamp<size_t>(thresholds.redis_pipeline_bytes / reply.bytes(), 1,
                               std::min(window_ + 1, kWindowMax));
  expected_reply_bytes_ = std::max(reply.bytes(), expected_reply_bytes_ / 2);
  Slot& slot = slots_[number - first_slot_];
  slot.is_done = true;
  append_reply(number == first_slot_ ? output_ : slot.reply, reply, dispatcher_->speaks_resp3());
  reply_bytes_ += slot.reply.size();
  for (; !slots_.empty() && slots_.front().is_done; slots_.pop_front(), ++first_slot_) {
    output_ += slots_.front().reply;
    request_bytes_ -= slots_.front().request_bytes;
    reply_bytes_ -= slots_.front().reply.size();
    weight_ -= slots_.front().weight;
  }
  wake_();
}

}  // namespace kv::redis
