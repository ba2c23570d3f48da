#include "libkv/gossip/machines/capability_table.h"

namespace kv {

std::optional<Capabilities> CapabilityTable::announced(const MemberRow& row, Instant now,
                                                       GossipActions& actions) {
  if (row.capabilities != 0 || row.liveness != Liveness::alive) {
    asked_.erase(row.member);
    return row.capabilities != 0 ? std::optional(row.capabilities) : std::nullopt;
  }
  Asked& asked = asked_[row.member];
  if (asked.start != row.start) asked = {row.start, now - kAskInterval, std::nullopt};
  if (!asked.answer && now - asked.at >= kAskInterval) {
    asked.at = now;
    actions.push_back(Send{row.member, msg::Hello{asked.start, 0, ""}, nullptr});
  }
  return asked.answer;
}

bool CapabilityTable::look(const MemberTable& members, Capabilities own, Instant now,
                           GossipActions& actions) {
  bool has_changed = false;
  const auto note = [&](MemberNumber member, Capabilities bits) {
    const auto [entry, is_new] = known_.bits.try_emplace(member, bits);
    has_changed = std::exchange(entry->second, bits) != bits || is_new || has_changed;
  };
  note(self_, own);
  for (const MemberRow& row : members.rows())
    if (const auto bits = announced(row, now, actions)) note(row.member, *bits);
  const auto has_left = [&](const auto& entry) {
    return entry.first != self_ && members.find(entry.first) == nullptr;
  };
  std::erase_if(asked_, has_left);
  has_changed = std::erase_if(known_.bits, has_left) > 0 || has_changed;
  if (has_changed) actions.push_back(Persist{known_});
  return has_changed;
}

void CapabilityTable::on_hello_done(const msg::HelloDone& answer) {
  const auto asked = asked_.find(answer.member);
  if (asked != asked_.end() && asked->second.start == answer.id)
    asked->second.answer = capabilities_of(answer.capabilities, answer.software);
}

bool CapabilityTable::lacks(MemberNumber member, Capabilities bits) const {
  const auto known = known_.bits.find(member);
  return known != known_.bits.end() && (known->second & bits) != bits;
}

bool CapabilityTable::judges_no_stores(MemberNumber member) const {
  const auto asked = asked_.find(member);
  return asked != asked_.end() && asked->second.answer &&
         (*asked->second.answer & kJudgesStores) == 0;
}

std::optional<CapabilityTable::Objection> CapabilityTable::objection(const ClusterMap& held,
                                                                     const ClusterMap& next) const {
  for (const Requirement& required : requirements_of(held, next)) {
    for (const MemberInfo& member : held.members) {
      const auto known = known_.bits.find(member.number);
      const bool is_known = known != known_.bits.end();
      if (member.state == MemberState::dead || (is_known && (known->second & required.bit) != 0))
        continue;
      const std::string name = "member " + std::to_string(member.number);
      return Objection{
          member.number,
          is_known ? name + " runs an older version, which would misread " + required.change +
                         ": upgrade and start all its daemons, or remove it with kv-member"
                   : name + " has not reported its version, and an older one would misread " +
                         required.change + ": start it, or remove it with kv-member",
          is_known ? required.change : std::string()};
    }
  }
  return std::nullopt;
}

}  // namespace kv
