#include "libkv/peers/probation.h"

#include <algorithm>
#include <array>

#include "libkv/base/planted.h"
#include "libkv/base/random.h"

namespace kv {

namespace {

constexpr size_t kPaddingBytes = 9216;
/// The trials that must succeed after the first stall, the second, and any later one.
constexpr std::array kTrialsNeeded = {3U, 15U, 50U};
constexpr Duration kTrialGapMin = 200ms;
/// An unanswered trial may have been lost with its connection, and is repeated after this time.
constexpr Duration kTrialGapMax = 5s;
constexpr Duration kStallsKept = 15s;

}  // namespace

const std::string& Probation::padding() {
  static const std::string kPadding = [] {
    Random random(1);
    std::string bytes(KV_PLANTED(trust_small_probes) ? 1 : kPaddingBytes, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random.next());
    return bytes;
  }();
  return kPadding;
}

void Probation::on_stall(Instant now) {
  if (!is_active() && now - next_trial_ > kStallsKept) stalls_ = 0;
  trials_left_ = kTrialsNeeded[std::min<size_t>(stalls_++, kTrialsNeeded.size() - 1)];
}

bool Probation::take_due_trial(Instant now) {
  if (!is_active() || now < next_trial_) return false;
  trial_sent_at_ = now;
  next_trial_ = now + kTrialGapMax;
  return true;
}

void Probation::on_trial_answered(Instant now) {
  if (!trial_sent_at_) return;
  // The trials must not take up a slow link.
  next_trial_ =
      *trial_sent_at_ + std::clamp(4 * (now - *trial_sent_at_), kTrialGapMin, kTrialGapMax);
  trial_sent_at_.reset();
  --trials_left_;
}

}  // namespace kv
