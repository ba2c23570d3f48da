#include "libkv/node/core/incarnation.h"

#include <optional>
#include <string>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"
#include "libkv/node/formats/incarnation_rows.h"

namespace kv {

namespace {

bool lost_nothing(const RecoveryReport& recovery, const std::optional<uint64_t>& clean_at) {
  return recovery.clean && !recovery.created && recovery.corruption.empty() && clean_at &&
         *clean_at == recovery.last_sequence;
}

// 0 stands for none.
uint64_t draw_other_than(uint64_t old, const Incarnation::Entropy& entropy) {
  uint64_t drawn = 0;
  while (drawn == 0 || drawn == old) drawn = entropy();
  return drawn;
}

}  // namespace

Result<Incarnation> Incarnation::start(MetaStore& meta, const RecoveryReport& recovery,
                                       Entropy entropy, Instant deadline) {
  Incarnation made(std::move(entropy), deadline);
  KV_ASSIGN(const IncarnationRows kept, read_incarnation(meta));
  made.value_ = kept.value.value_or(0);
  made.start_number_ = kept.start_number.value_or(0) + 1;

  const bool keeps = kept.value && (lost_nothing(recovery, kept.clean_at) ||
                                    (KV_PLANTED(keep_mark_after_amnesia) && !recovery.created));
  if (!keeps) made.value_ = draw_other_than(made.value_, made.entropy_);
  made.is_new_ = !keeps;
  made.state_ = keeps ? State::to_be_judged : State::ready;

  MetaTransaction transaction;
  transaction.put(kIncarnationTable, kStartNumber, std::to_string(made.start_number_));
  transaction.put(kIncarnationTable, kIncarnationValue, std::to_string(made.value_));
  if (kept.clean_at) transaction.remove(kIncarnationTable, kCleanAt);
  KV_TRY(meta.commit(transaction));
  return made;
}

void Incarnation::judge(bool known) {
  if (state_ == State::to_be_judged) state_ = known ? State::ready : State::due;
}

void Incarnation::on_time(Instant now) {
  if (now >= deadline_) judge(false);
}

bool Incarnation::on_amnesia() {
  KV_ASSERT(state_ != State::stopped);
  if (!is_good()) return false;
  state_ = State::due;
  return true;
}

MetaTransaction Incarnation::begin_draw() {
  KV_ASSERT(is_due());
  state_ = State::being_drawn;
  drawn_ = draw_other_than(value_, entropy_);
  MetaTransaction row;
  row.put(kIncarnationTable, kIncarnationValue, std::to_string(drawn_));
  return row;
}

bool Incarnation::end_draw(bool is_written) {
  if (state_ != State::being_drawn) return false;  // Stopped meanwhile.
  state_ = is_written ? State::ready : State::due;
  if (!is_written) return false;
  value_ = drawn_;
  is_new_ = true;
  return true;
}

MetaTransaction Incarnation::stop(Sequence last) {
  MetaTransaction flag;
  if (is_good()) flag.put(kIncarnationTable, kCleanAt, std::to_string(last));
  state_ = State::stopped;
  return flag;
}

}  // namespace kv
