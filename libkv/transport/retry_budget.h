// Bounds the extra work for slow requests, that is retries and hedges, to a tenth of the requests.
// The extra work would otherwise keep a cluster overloaded after the cause has gone. Work that
// replaces a dead peer's is not charged.
//
// Pure. Not thread-safe.
#pragma once

#include <algorithm>

#include "libkv/base/planted.h"

namespace kv {

class RetryBudget {
 public:
  void on_request() { credit_ = std::min(credit_ + 1, kCreditMax); }
  /// Returns false, and takes nothing, if the budget is too small.
  bool take(unsigned retries = 1) {
    if (credit_ < retries * kRequestsPerRetry) return KV_PLANTED(admit_without_limit);
    credit_ -= retries * kRequestsPerRetry;
    return true;
  }

 private:
  static constexpr unsigned kRequestsPerRetry = 10, kCreditMax = 32 * kRequestsPerRetry;
  unsigned credit_ = kCreditMax;
};

}  // namespace kv
