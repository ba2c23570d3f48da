#include "libkv/client/run_queue.h"

#include <utility>

#include "libkv/base/hash.h"
#include "libkv/wire/request_cost.h"

namespace kv {

namespace {

constexpr size_t kRepliesInMean = 64;

size_t payload_of(const ClientMessage& request) {
  return std::visit([](const auto& each) { return demand_of(each).bytes; }, request) -
         kWaitingRequestBytes;
}

}  // namespace

bool RunQueue::is_complete(const Run& run) const {
  return run.numbers.size() >= settings_.run_requests || run.bytes >= settings_.run_bytes;
}

bool RunQueue::is_in(State state, uint64_t number) const {
  const std::unique_ptr<Entry>& entry = entries_[number - first_];
  return entry && entry->state == state;
}

bool RunQueue::is_full() const {
  if (size_ == 0) return false;
  if (planned_ < end() || (!runs_.empty() && is_complete(runs_.front()))) return true;
  // With few partitions, or without the ring, a few runs for each are enough.
  if (size_ >= settings_.in_flight + 3 * settings_.run_requests * growing_.size()) return true;
  const size_t mean = bytes_ / size_ + reply_bytes_;
  // About as many replies wait for older requests as there are requests in runs. If those filled
  // the memory, reading would proceed in bursts, each of which begins with short runs.
  return mean * size_ >= settings_.bytes || mean * in_runs_ >= settings_.bytes / 5 * 2;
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

/// Puts further requests into runs, as long as their replies are expected to fit.
void RunQueue::plan() {
  const size_t held_bytes = settings_.is_ordered ? reply_bytes_ : 0;
  for (; planned_ < end() && (planned_ - first_) * held_bytes <= settings_.bytes; ++planned_)
    if (is_in(State::unsent, planned_)) join_run(planned_);
}

void RunQueue::join_run(uint64_t number) {
  const Entry& entry = at(number);
  Run*& run = growing_[entry.partition];
  if (run == nullptr) run = &runs_.emplace_back(Run{entry.partition});
  run->numbers.push_back(number);
  run->bytes += entry.bytes - kRequestBytes + reply_bytes_;
  ++in_runs_;
  if (is_complete(*run)) run = nullptr;
}

void RunQueue::close(const Run& run) {
  Run*& growing = growing_[run.partition];
  if (growing == &run) growing = nullptr;
}

void RunQueue::forget_runs() {
  runs_.clear();
  growing_.clear();
  in_runs_ = 0;
  planned_ = first_;
}

/// Returns true if the oldest run should wait for more requests. Without this, a reader that is
/// hardly faster than the cluster sends short runs, which cost twice as much on nine members.
bool RunQueue::gathers(Instant now) const {
  constexpr Duration kGatherMax = 1s;
  return expects_more_ && !is_full() && now - runs_.front().began.value_or(now) < kGatherMax;
}

std::optional<RunQueue::Next> RunQueue::next(Instant now) {
  if (runs_.empty()) return std::nullopt;
  for (auto each = runs_.rbegin(); each != runs_.rend() && !each->began; ++each) each->began = now;
  Run& run = runs_.front();
  const bool continues_run = run.sent > 0;
  const bool is_get = !at(run.numbers[run.sent]).written_key;
  if ((!continues_run && (is_get ? 2 : 1) * in_flight_ >= settings_.in_flight) ||
      (is_get && !has_seen_value_ && in_flight_ >= settings_.first_gets))
    return std::nullopt;
  if (!continues_run && gathers(now)) return std::nullopt;
  if (!continues_run) close(run);
  const uint64_t number = run.numbers[run.sent++];
  if (run.sent == run.numbers.size()) runs_.pop_front();
  --in_runs_;
  ++in_flight_;
  Entry& entry = at(number);
  entry.state = State::sent;
  auto& request = std::get<ClientMessage>(entry.message);
  // A get may have to be sent again.
  if (is_get) return Next{number, request, continues_run};
  return Next{number, std::move(request), continues_run};
}

bool RunQueue::keeps_reply(uint64_t number, size_t bytes) {
  if (!std::exchange(has_seen_value_, true)) reply_bytes_ = bytes;
  reply_bytes_ = ((kRepliesInMean - 1) * reply_bytes_ + bytes) / kRepliesInMean;
  if (!settings_.is_ordered || bytes_ <= settings_.bytes || number == first_) return true;
  if ((planned_ - first_ - 1) * bytes > settings_.bytes) {
    reply_bytes_ = bytes;
    forget_runs();
    plan();
  }
  return number < planned_;
}

void RunQueue::on_reply(uint64_t number, ClientReply reply) {
  --in_flight_;
  Entry& entry = at(number);
  if (const auto* got = std::get_if<msg::GetDone>(&reply)) {
    const size_t bytes = got->record.value_bytes();
    if (!keeps_reply(number, bytes)) {
      entry.state = State::unsent;
      return refuse(number);
    }
    entry.bytes += bytes;
    bytes_ += bytes;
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
  const auto& request = std::get<ClientMessage>(at(number).message);
  finish(number, refusal_to(request, refusal_->first, refusal_->second), State::refused);
}

void RunQueue::refuse_rest(Answer answer, std::string detail) {
  if (refusal_) return;
  refusal_.emplace(answer, std::move(detail));
  for (uint64_t number = first_; number < end(); ++number) refuse(number);
  forget_runs();
  plan();
}

}  // namespace kv
