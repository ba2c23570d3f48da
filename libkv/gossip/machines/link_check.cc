#include "libkv/gossip/machines/link_check.h"

#include <algorithm>

#include "libkv/base/planted.h"

namespace kv {

void LinkCheck::on_tick(const MemberTable& members, Instant now, GossipActions& actions) {
  if (now < next_probes_ || KV_PLANTED(hide_broken_links)) return;
  next_probes_ = now + kInterval;
  const auto& rows = members.rows();
  for (size_t i = 0; i < std::min(kTurnsPerInterval, rows.size()); ++i)
    unanswered_.try_emplace(rows[turn_++ % rows.size()].member, 0);
  // The silence of a member that is down says nothing about the link.
  std::erase_if(unanswered_, [&members](const auto& entry) {
    const MemberRow* row = members.find(entry.first);
    return row == nullptr || row->liveness == Liveness::down;
  });
  for (auto& [member, count] : unanswered_) {
    if (members.find(member)->liveness == Liveness::alive) ++count;
    actions.push_back(Send{member, msg::Hello{0, 0, ""}, nullptr});
  }
}

std::vector<MemberNumber> LinkCheck::unreachable() const {
  std::vector<MemberNumber> members;
  // The answer to the latest probe may be on its way.
  for (const auto& [member, count] : unanswered_)
    if (count > kUnansweredMax) members.push_back(member);
  return members;
}

}  // namespace kv
