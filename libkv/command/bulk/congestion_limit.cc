#include "libkv/command/bulk/congestion_limit.h"

#include <algorithm>

namespace kv {

namespace {
/// Far below a coordinator's least patience with a replica (routing.h).
constexpr Duration kQueueDelayMax = 20ms;
}  // namespace

CongestionLimit::CongestionLimit(size_t most)
    : least_(std::min(kLeast, most)), most_(most), limit_(least_) {}

uint64_t CongestionLimit::begin() {
  ++unanswered_;
  return begun_++;
}

void CongestionLimit::end(uint64_t number, Duration latency, bool failed) {
  --unanswered_;
  if (number < round_.first || number >= round_.first + limit_) return;
  if (!failed) {
    ++round_.served;
    round_.latencies += latency;
  }
  if (++round_.ended < limit_) return;
  limit_ = std::clamp(next_limit(), least_, most_);
  round_ = {.first = begun_};
}

size_t CongestionLimit::next_limit() {
  is_outage_ = round_.served == 0 && (is_outage_ || limit_ == least_);
  if (round_.served == 0) return is_outage_ ? most_ : least_;
  const Duration mean = round_.latencies / round_.served;
  // So few requests make no queue: they show the path as it is now.
  quickest_ = limit_ == least_ ? mean : std::min(quickest_, mean);
  if (mean > 2 * quickest_ + kQueueDelayMax) return limit_ / 2;
  return static_cast<size_t>(round_.served) < limit_ ? most_ : 2 * limit_;
}

}  // namespace kv
