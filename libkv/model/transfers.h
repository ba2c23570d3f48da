// What a daemon has measured of its connections to other members (transport/link_meter.h).
//
// A timeout is for a peer that is silent. While a connection is busy with a long frame, the state
// machines therefore wait for the answers behind it, and send no request a second time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "libkv/base/time.h"
#include "libkv/model/ids.h"

namespace kv {

struct MemberLink {
  Instant busy_until{};  ///< No answer of the member is late before this.
  Duration round_trip{};
  uint64_t bytes_per_second = 0;  ///< Zero unless the connection has been slow of late.
  unsigned timeouts = 0;  ///< TCP's retransmission timeouts since anything was last acknowledged.
};

struct Transfers {
  std::map<MemberNumber, MemberLink> links;

  MemberLink of(MemberNumber member) const {
    const auto found = links.find(member);
    return found != links.end() ? found->second : MemberLink();
  }
  Instant busy_until(MemberNumber member) const { return of(member).busy_until; }
  bool is_any_busy(Instant now) const {
    return std::ranges::any_of(links,
                               [now](const auto& each) { return each.second.busy_until > now; });
  }
};

}  // namespace kv
