// The order in which rounds for a linearizable key count (coordinator/cp/register_machine.h): a
// later one outbids an earlier one. Pure values.
#pragma once

#include <compare>
#include <cstdint>

#include "libkv/model/ids.h"

namespace kv {

struct Ballot {
  Epoch epoch = 0;    ///< At which the key's partition last changed, by the map of who bids.
  uint64_t time = 0;  ///< Microseconds, and above all that the bidder was told.
  uint64_t draw = 0;  ///< Random: no two bidders have the same.
  uint32_t step = 0;  ///< Changes of the same bidder, one right after the other.

  bool is_none() const { return epoch == 0; }
  friend bool operator==(const Ballot&, const Ballot&) = default;
  friend auto operator<=>(const Ballot&, const Ballot&) = default;
};

}  // namespace kv
