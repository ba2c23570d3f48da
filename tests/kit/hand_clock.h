// A clock that only the test moves.
#pragma once

#include "libkv/base/environment.h"

namespace kv {

class HandClock final : public Clock {
 public:
  Instant now() override { return time; }
  WallTime wall() override { return {}; }
  Instant time{1h};
};

}  // namespace kv
