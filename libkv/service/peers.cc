#include "libkv/service/peers.h"

#include "libkv/transport/link_meter.h"

namespace kv {

void Peers::set_map(const ClusterMap& map) {
  for (auto it = connections_.begin(); it != connections_.end();) {
    const MemberInfo* member = map.member(it->first.first);
    if (member == nullptr || member->endpoint(it->first.second) != it->second.endpoint) {
      if (it->second.peer != PeerId::none) transport_.disconnect(it->second.peer);
      it = connections_.erase(it);
    } else {
      ++it;
    }
  }
  for (const MemberInfo& member : map.members)
    for (int daemon = 0; daemon < kDaemonKinds; ++daemon)
      connections_[{member.number, static_cast<DaemonKind>(daemon)}].endpoint =
          member.endpoints[daemon];
}

Addressee Peers::peer(MemberNumber member, DaemonKind daemon) {
  const auto found = connections_.find({member, daemon});
  if (found == connections_.end() || found->second.endpoint.empty()) return PeerId::none;
  if (found->second.peer == PeerId::none)
    found->second.peer = transport_.connect(found->second.endpoint);
  return {found->second.peer, member};
}

std::set<MemberNumber> Peers::refusing_key() const {
  std::set<MemberNumber> members;
  for (const auto& [key, connection] : connections_)
    if (connection.peer != PeerId::none && transport_.refuses_key(connection.peer))
      members.insert(key.first);
  return members;
}

const Transfers* Peers::measure(DaemonKind daemon, Instant now) {
  if (now - measured_at_ < LinkMeter::kInterval * 3 / 4) return nullptr;
  measured_at_ = now;
  const bool had_links = !transfers_.links.empty();
  transfers_.links.clear();
  for (const auto& [key, connection] : connections_) {
    if (key.second != daemon || connection.peer == PeerId::none) continue;
    const LinkState link = transport_.measure(connection.peer, now);
    if (link.round_trip > Duration::zero())
      transfers_.links[key.first] = {link.busy_until, link.round_trip, link.bytes_per_second,
                                     link.timeouts};
  }
  return had_links || !transfers_.links.empty() ? &transfers_ : nullptr;
}

}  // namespace kv
