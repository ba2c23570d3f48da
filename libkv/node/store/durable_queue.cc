#include "libkv/node/store/durable_queue.h"

#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/hash.h"

namespace kv {

namespace {
/// Several times the writes that are on their way to the disk.
constexpr size_t kQueuePlaces = 8192;
}  // namespace

DurableQueue::DurableQueue(Engine& engine)
    : engine_(engine), last_applied_(engine.durable_sequence()), written_(kQueuePlaces) {
  engine_.on_durable([this](const Result<Sequence>& durable) { on_engine(durable); });
}

DurableQueue::~DurableQueue() {
  engine_.on_durable([](const Result<Sequence>&) {});
}

Result<Sequence> DurableQueue::apply(const WriteBatch& batch, Durability durability) {
  if (failure_) return fail(*failure_);
  const auto sequence = applied(engine_.apply(batch, durability));
  if (sequence)
    WriteBatch::for_each(batch.encoded(), [&](const WriteBatch::Operation& operation) {
      written_[place_of(operation.key)] = *sequence;
    });
  return sequence;
}

size_t DurableQueue::place_of(BytesView key) {
  return hash64(key) % kQueuePlaces;
}

bool DurableQueue::is_durable(BytesView key) const {
  if (failure_) return false;
  const Sequence sequence = engine_.durable_sequence();
  if (last_applied_ <= sequence) return true;
  return last_drop_ <= sequence && written_[place_of(key)] <= sequence;
}

Result<Sequence> DurableQueue::drop_range(const KeyRange& range, Durability durability) {
  if (failure_) return fail(*failure_);
  const auto sequence = applied(engine_.drop_range(range, durability));
  if (sequence) last_drop_ = *sequence;
  return sequence;
}

Result<Sequence> DurableQueue::applied(Result<Sequence> sequence) {
  if (!sequence) return sequence;
  KV_ASSERT(*sequence > last_applied_);
  last_applied_ = *sequence;
  return sequence;
}

void DurableQueue::when_durable(Sequence sequence, Then then) {
  KV_ASSERT(waiting_.empty() || waiting_.back().sequence <= sequence);
  if (failure_) return then(fail(*failure_));
  if (waiting_.empty() && sequence <= engine_.durable_sequence()) return then({});
  waiting_.push_back({sequence, std::move(then)});
}

void DurableQueue::when_all_durable(Then then) {
  if (last_applied_ > engine_.durable_sequence()) engine_.sync();
  when_durable(last_applied_, std::move(then));
}

Completion<Status> DurableQueue::all_durable() {
  Completion<Status> durable;
  when_all_durable(durable.callback());
  return durable;
}

void DurableQueue::on_engine(const Result<Sequence>& durable) {
  if (!durable && !failure_) failure_ = durable.error();
  while (!waiting_.empty() && (failure_ || waiting_.front().sequence <= *durable)) {
    const Waiter waiter = std::move(waiting_.front());
    waiting_.pop_front();
    waiter.then(failure_ ? Status(fail(*failure_)) : Status());
  }
}

}  // namespace kv
