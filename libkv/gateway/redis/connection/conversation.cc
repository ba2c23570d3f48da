#include "libkv/gateway/redis/connection/conversation.h"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"

namespace kv::redis {

namespace {

constexpr size_t kWindowMax = 512;
constexpr size_t kCostlyWeight = 32;
constexpr size_t kSmallReplyBytes = 4096;
constexpr size_t kReadAheadBytes = 64u << 10, kFarReadAheadBytes = 4U << 20;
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
  if (error.cause == Cause::misconfigured) {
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

Conversation::~Conversation() {
  if (!own_close_) enter_begun_writes();
}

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

void Conversation::end_input() {
  input_has_ended_ = true;
  enter_writes();
}

// The order among connections.

void Conversation::note_footprint() {
  next_footprint_ = is_authenticated() ? footprints_.next(*next_) : Footprint();
  closes_before_next_ = shared_.closed->closes();
  if (next_footprint_.holds.empty()) return;
  next_write_ = std::make_shared<ClosedConnections::Write>(std::move(next_footprint_.holds));
  if (own_close_) shared_.closed->enter(*next_write_, *own_close_);
}

void Conversation::enter_begun_writes() {
  own_close_ = shared_.closed->add_close();
  for (const Slot& slot : slots_)
    if (const auto write = slot.write.lock()) shared_.closed->enter(*write, *own_close_);
}

/// Once no more commands can come, it enters all unfinished writes. A stranger must not hold up
/// others.
void Conversation::enter_writes() {
  if (expects_input()) return;
  if (!own_close_ && (is_authenticated() || has_stopped_)) {
    enter_begun_writes();
    if (!has_stopped_) enter_unbegun_writes();
  }
  if (has_stopped_) unparsed_writes_.reset();
  // No other command can join it in a run, which might be done again.
  if (own_close_ && has_lone_write_ && slots_.size() == 1 && !has_unbegun_input())
    if (const auto write = slots_.front().write.lock()) shared_.closed->note_queued(*write);
}

void Conversation::enter_unbegun_writes() {
  if (next_write_) shared_.closed->enter(*next_write_, *own_close_);
  RequestParser parser = parser_;
  FootprintFinder footprints = footprints_;
  std::unordered_set<uint64_t> held;
  for (BytesView input = BytesView(input_).substr(input_taken_); !input.empty();) {
    const auto parsed = parser.next(&input, request_limits());
    if (!parsed || !*parsed) break;
    held.insert_range(footprints.next(**parsed).holds);
  }
  Footprint::Marks marks;
  marks.assign(held.begin(), held.end());
  unparsed_writes_ = std::make_shared<ClosedConnections::Write>(std::move(marks));
  shared_.closed->enter(*unparsed_writes_, *own_close_);
}

bool Conversation::is_behind_closed_connection() {
  if (awaits_wake_) return true;
  if (shared_.closed->is_empty() || KV_PLANTED(redis_overtake_closed_connections)) return false;
  const auto wake = [weak = weak_from_this(), number = first_slot_ + slots_.size()] {
    const auto self = weak.lock();
    if (!self || self->first_slot_ + self->slots_.size() != number) return;
    self->awaits_wake_ = false;
    self->wake_();
  };
  // With other commands it could form a run, and join a transaction that is further ahead.
  const bool joins_queue = next_footprint_.is_plain_write && slots_.empty() && unparsed() == 0;
  return awaits_wake_ = shared_.closed->blocks(
             next_footprint_, std::min(closes_before_next_, own_close_.value_or(UINT64_MAX)),
             joins_queue, wake);
}

// Input and output.

bool Conversation::is_blocked_by_output() const {
  return output().size() >= thresholds.redis_unread_reply_bytes;
}

bool Conversation::wants_input(bool has_spare_memory) const {
  const size_t most = !is_authenticated()      ? kReadAheadBytes
                      : is_blocked_by_output() ? shared_.settings.request_bytes_max()
                      : has_spare_memory       ? kFarReadAheadBytes
                                               : kReadAheadBytes;
  return expects_input() && unparsed() < most;
}

bool Conversation::is_over() const {
  const bool has_no_more = has_stopped_ || (input_has_ended_ && unparsed() == 0 && !next_);
  return has_no_more && slots_.empty() && output().empty();
}

size_t Conversation::held_bytes() const {
  return input_.size() + parser_.held_bytes() + (next_ ? bytes_of(*next_) : 0) + reply_bytes_ +
         dispatcher_->held_bytes() + output_.size() +
         (unparsed_writes_ ? unparsed_writes_->bytes() : 0);
}

void Conversation::take_output(size_t bytes) {
  output_taken_ += bytes;
  drop_taken(output_, output_taken_);
}

RequestLimits Conversation::request_limits() const {
  return is_authenticated() ? RequestLimits{shared_.settings.request_bytes_max(), kArgumentsMax}
                            : kLimitsBeforeAuthentication;
}

/// Returns true if there is a command in `next_`.
bool Conversation::parse_next() {
  if (next_) return true;
  BytesView input = BytesView(input_).substr(input_taken_);
  auto parsed = parser_.next(&input, request_limits());
  input_taken_ = input_.size() - input.size();
  drop_taken(input_, input_taken_);
  if (parsed) {
    next_ = std::move(*parsed);
    if (next_) note_footprint();
    if (unparsed() == 0) unparsed_writes_.reset();
    return next_.has_value();
  }
  has_stopped_ = true;
  const Error& error = parsed.error();
  is_oversized_ = error.code == ErrorCode::size_limit;
  const Reply reply =
      is_oversized_ ? limit_error(Limit::request, error.what) : Reply::error(error.what);
  protocol_error_ = reply.text;
  if (error.kind == ErrorKind::invalid) add_slot(0, Overlap::freely)(reply);
  enter_writes();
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
    // A closed connection's commands have no client that would time out.
    const bool is_blocked = is_behind_closed_connection();
    if (is_blocked) {
      blocked_since_ = blocked_since_.value_or(shared_.link.now());
      if (input_has_ended_ || shared_.link.now() - *blocked_since_ < shared_.settings.timeout)
        return false;
    }
    size_t work_bytes = is_blocked ? 0 : dispatcher_->work_bytes_of(*next_);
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
    has_lone_write_ = next_footprint_.is_plain_write && slots_.empty();
    Arguments arguments = *std::exchange(next_, std::nullopt);
    Respond respond =
        add_slot(bytes_of(arguments), overlap, std::move(share), std::move(next_write_));
    awaits_wake_ = false;
    if (lacks_memory || is_blocked) {
      leave_line();
      dispatcher_->note_refusal(arguments);
      respond(is_blocked
                  ? unavailable_error("a closed connection's writes to its keys take too long")
                  : waited_too_long_error(true));
    } else {
      dispatcher_->execute(std::move(arguments), std::move(respond), waited);
    }
    if (!has_unbegun_input()) waits_since_.reset();
    if (!has_unbegun_input() || !is_blocked) blocked_since_.reset();
    has_stopped_ = dispatcher_->has_quit();
    enter_writes();
    if (unparsed() > 0 && shared_.link.now() >= end) return true;
  }
  return false;
}

Respond Conversation::add_slot(size_t request_bytes, Overlap overlap, std::shared_ptr<void> share,
                               std::shared_ptr<ClosedConnections::Write> write) {
  const size_t weight = overlap == Overlap::freely   ? 1
                        : overlap == Overlap::costly ? kCostlyWeight
                                                     : kWindowMax;
  slots_.push_back({.request_bytes = request_bytes, .weight = weight, .write = write});
  request_bytes_ += request_bytes;
  weight_ += weight;
  return [weak = weak_from_this(), number = first_slot_ + slots_.size() - 1,
          share = std::move(share), write = std::move(write)](Reply reply) {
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
