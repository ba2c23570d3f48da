#include "libkv/client/run_queue.h"

#include <algorithm>
#include <utility>

#include "libkv/base/hash.h"
#include "libkv/wire/request_cost.h"

namespace kv {

namespace {

/// Returns the most that the get may reserve, which is the caller's own limit if it has set one.
size_t reservation_max(const msg::ClientGet& get) {
  constexpr uint64_t kLargerThanAnyReply = 1U << 30;
  return std::min(get.reply_bytes_max != 0 ? get.reply_bytes_max : UINT64_MAX, kLargerThanAnyReply);
}

/// The margin serves similar values, and bounds the retries for a value that keeps growing.
size_t reservation_for(size_t value_bytes) {
  return value_bytes + value_bytes / 4 + 64;
}

size_t payload_of(const ClientMessage& request) {
  return std::visit([](const auto& each) { return demand_of(each).bytes; }, request) -
         kWaitingRequestBytes;
}

}  // namespace

bool RunQueue::is_complete(const Run& run) const {
  return run.is_retry || run.numbers.size() >= settings_.run_requests ||
         run.bytes >= settings_.run_bytes;
}

bool RunQueue::is_in(State state, uint64_t number) const {
  const std::unique_ptr<Entry>& entry = entries_[number - first_];
  return entry && entry->state == state;
}

bool RunQueue::is_full() const {
  if (size_ == 0) return false;
  if (planned_ < end() || !deferred_.empty() || (!runs_.empty() && is_complete(runs_.front())))
    return true;
  // With few partitions, or without the ring, a few runs for each are enough.
  if (size_ >= settings_.in_flight + 3 * settings_.run_requests * growing_.size()) return true;
  // About as many replies wait for older requests as there are requests in runs. If those filled
  // the memory, reading would proceed in bursts, each of which begins with short runs.
  return bytes_ >= settings_.bytes || bytes_ / size_ * in_runs_ >= settings_.bytes / 5 * 2;
}

uint64_t RunQueue::add(ClientMessage request, uint32_t partition, size_t extra_bytes) {
  const uint64_t number = end();
  const size_t bytes = kRequestBytes + payload_of(request) + extra_bytes;
  ++size_;
  bytes_ += bytes;
  Entry& entry =
      *entries_.emplace_back(std::make_unique<Entry>(Entry{std::move(request), bytes, partition}));
  if (const auto* put = std::get_if<msg::ClientPut>(&std::get<ClientMessage>(entry.message))) {
    entry.written_key = hash64(put->key.view());
    const uint64_t previous = std::exchange(last_writes_[*entry.written_key], number);
    if (previous != 0 && !is_in(State::answered, previous)) {
      at(previous).next_write = number;
      entry.state = State::blocked;
    }
  }
  refuse(number);
  plan();
  return number;
}

bool RunQueue::has_write_of(BytesView key) const {
  return last_writes_.contains(hash64(key));
}

/// Puts further requests into runs, oldest first, as long as their replies can be reserved.
void RunQueue::plan() {
  for (auto each = deferred_.begin(); each != deferred_.end(); each = deferred_.erase(each)) {
    // The older gets may need more, too. If this one took their memory and kept it until its turn,
    // they could only be sent one at a time.
    const size_t older_bytes = settings_.is_ordered ? (*each - first_) * usual_reservation() : 0;
    if (older_bytes > settings_.bytes || !reserve(*each)) return;
    join_run(*each);
  }
  for (; planned_ < end(); ++planned_) {
    if (!is_in(State::unsent, planned_)) continue;
    if (!reserve(planned_)) return;
    join_run(planned_);
  }
}

size_t RunQueue::usual_reservation() const {
  constexpr size_t kFirstGetsInMemory = 256;
  return reservation_ != 0 ? reservation_ : 1 + settings_.bytes / kFirstGetsInMemory;
}

size_t RunQueue::reservation_of(const Entry& entry) const {
  const auto* get = std::get_if<msg::ClientGet>(&std::get<ClientMessage>(entry.message));
  if (get == nullptr) return 0;
  return std::min(entry.needed != 0 ? reservation_for(entry.needed) : usual_reservation(),
                  reservation_max(*get));
}

/// Returns false if the request must wait for memory.
bool RunQueue::reserve(uint64_t number) {
  Entry& entry = at(number);
  const size_t bytes = reservation_of(entry);
  if (bytes > 0 && number != first_ && bytes_ + bytes > settings_.bytes) return false;
  entry.reserved = bytes;
  bytes_ += bytes;
  return true;
}

void RunQueue::release(Entry& entry) {
  bytes_ -= std::exchange(entry.reserved, 0);
}

/// The reservation rises fast and falls slowly, so it settles where 19 of 20 values fit. A rarer
/// large value costs one more request, but does not narrow the window for the small ones.
void RunQueue::note_value(size_t bytes) {
  const size_t wanted = reservation_for(bytes);
  reservation_ = reservation_ == 0
                     ? wanted
                     : std::clamp(wanted, reservation_ - reservation_ / 32, 2 * reservation_);
}

void RunQueue::join_run(uint64_t number) {
  const Entry& entry = at(number);
  ++in_runs_;
  // A retry goes first, because later replies may be waiting for it.
  if (entry.needed != 0)
    return runs_.push_front({.partition = entry.partition, .numbers = {number}, .is_retry = true});
  Run*& run = growing_[entry.partition];
  if (run == nullptr) run = &runs_.emplace_back(Run{entry.partition});
  run->numbers.push_back(number);
  run->bytes += entry.bytes - kRequestBytes + entry.reserved;
  if (is_complete(*run)) run = nullptr;
}

void RunQueue::close(const Run& run) {
  Run*& growing = growing_[run.partition];
  if (growing == &run) growing = nullptr;
}

/// Returns true if the oldest run should wait for more requests. Without this, a reader that is
/// hardly faster than the cluster sends short runs, which cost twice as much on nine members.
bool RunQueue::gathers(Instant now) const {
  constexpr Duration kGatherMax = 1s;
  return expects_more_ && !is_full() && now - runs_.front().began.value_or(now) < kGatherMax;
}

bool RunQueue::may_send(Instant now) const {
  if (runs_.empty()) return false;
  const Run& run = runs_.front();
  if (run.sent > 0) return true;
  const bool is_write = entries_[run.numbers.front() - first_]->written_key.has_value();
  return (is_write ? 1 : 2) * in_flight_ < settings_.in_flight && !gathers(now);
}

/// Removes and returns the next request of the oldest run.
uint64_t RunQueue::leave_run() {
  Run& run = runs_.front();
  if (run.sent == 0) close(run);
  const uint64_t number = run.numbers[run.sent++];
  if (run.sent == run.numbers.size()) runs_.pop_front();
  --in_runs_;
  return number;
}

std::optional<RunQueue::Next> RunQueue::next(Instant now) {
  for (auto each = runs_.rbegin(); each != runs_.rend() && !each->began; ++each) each->began = now;
  while (may_send(now)) {
    const bool continues_run = runs_.front().sent > 0;
    const uint64_t number = leave_run();
    Entry& entry = at(number);
    // If the values have grown far beyond its reservation, the get would only be refused.
    if (reservation_of(entry) > 4 * entry.reserved) {
      release(entry);
      deferred_.insert(number);
      plan();
      continue;
    }
    ++in_flight_;
    entry.state = State::sent;
    auto& request = std::get<ClientMessage>(entry.message);
    if (entry.reserved == 0) return Next{number, std::move(request), continues_run};
    Next get{number, request, continues_run};  // It may have to be sent again.
    std::get<msg::ClientGet>(get.request).reply_bytes_max = entry.reserved;
    return get;
  }
  return std::nullopt;
}

/// Notes the size of the get's value. Returns true if only its reservation was too small for it.
bool RunQueue::must_ask_again(Entry& entry, const msg::GetDone& got) {
  const auto& get = std::get<msg::ClientGet>(std::get<ClientMessage>(entry.message));
  const bool asks_again = got.answer == Answer::too_large && got.needed_bytes > entry.reserved &&
                          got.needed_bytes <= reservation_max(get);
  if (entry.needed == 0) note_value(asks_again ? got.needed_bytes : got.record.value_bytes());
  if (asks_again) entry.needed = got.needed_bytes;
  return asks_again;
}

void RunQueue::on_reply(uint64_t number, ClientReply reply) {
  --in_flight_;
  Entry& entry = at(number);
  if (const auto* got = std::get_if<msg::GetDone>(&reply)) {
    const bool asks_again = must_ask_again(entry, *got);
    release(entry);
    if (asks_again) {
      entry.state = State::unsent;
      if (refusal_) return refuse(number);
      deferred_.insert(number);
      return plan();
    }
    const size_t bytes = got->record.value_bytes();
    entry.bytes += bytes;
    bytes_ += bytes;
    plan();
  }
  finish(number, std::move(reply), State::answered);
  if (entry.next_write == 0 || refusal_) return;
  at(entry.next_write).state = State::unsent;
  if (entry.next_write < planned_) join_run(entry.next_write);
}

void RunQueue::finish(uint64_t number, ClientReply reply, State state) {
  at(number).message = std::move(reply);
  at(number).state = state;
  if (!settings_.is_ordered) finished_.push_back(number);
}

std::optional<RunQueue::Done> RunQueue::take() {
  if (size_ == 0) return std::nullopt;
  const uint64_t number = finished_.empty() ? first_ : finished_.front();
  if (!is_in(State::answered, number) && !is_in(State::refused, number)) return std::nullopt;
  if (!finished_.empty()) finished_.pop_front();
  const std::unique_ptr<Entry> entry = std::move(entries_[number - first_]);
  if (entry->written_key) {
    const auto last = last_writes_.find(*entry->written_key);
    if (last != last_writes_.end() && last->second == number) last_writes_.erase(last);
  }
  --size_;
  bytes_ -= entry->bytes;
  for (; !entries_.empty() && !entries_.front(); ++first_) entries_.pop_front();
  plan();
  return Done{number, std::get<ClientReply>(std::move(entry->message)),
              entry->state == State::answered};
}

void RunQueue::refuse(uint64_t number) {
  if (!refusal_ || !(is_in(State::blocked, number) || is_in(State::unsent, number))) return;
  release(at(number));
  const auto& request = std::get<ClientMessage>(at(number).message);
  finish(number, refusal_to(request, refusal_->first, refusal_->second), State::refused);
}

void RunQueue::refuse_rest(Answer answer, std::string detail) {
  if (refusal_) return;
  refusal_.emplace(answer, std::move(detail));
  for (uint64_t number = first_; number < end(); ++number) refuse(number);
  runs_.clear();
  growing_.clear();
  deferred_.clear();
  in_runs_ = 0;
  plan();
}

}  // namespace kv
