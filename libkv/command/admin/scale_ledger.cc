#include "libkv/command/admin/scale_ledger.h"

#include <sstream>
#include <utility>

#include "libkv/ring/ring_moves.h"

namespace kv {

std::optional<std::string> MachineOrders::objection(uint64_t vacancies, WallTime now) const {
  if (open == 0) return std::nullopt;
  const std::string orders =
      open == 1 ? "1 machine is on order" : std::to_string(open) + " machines are on order";
  if (open >= vacancies) return orders + ", and --max allows no more";
  if (open >= kOpenMax) return orders + ", which is the limit";
  return now < due ? std::optional(orders) : std::nullopt;
}

void MachineOrders::place(std::set<MemberNumber> present, WallTime deadline) {
  ++open;
  due = deadline;
  known = std::move(present);
}

std::set<MemberNumber> MachineOrders::note_arrivals(const std::set<MemberNumber>& present) {
  std::set<MemberNumber> arrived;
  for (const MemberNumber member : present) {
    if (open == 0 || !known.insert(member).second) continue;
    arrived.insert(member);
    --open;
  }
  return arrived;
}

// On disk, never change: OPEN DUE KNOWN…
std::string MachineOrders::text() const {
  if (open == 0) return "";
  std::string line = std::to_string(open) + " " + std::to_string(due.time_since_epoch().count());
  for (const MemberNumber member : known) line += " " + std::to_string(member);
  return line + "\n";
}

std::optional<MachineOrders> MachineOrders::parse(const std::string& text) {
  MachineOrders orders;
  std::istringstream words(text);
  int64_t ticks = 0;
  words >> orders.open >> ticks;
  orders.due = WallTime(WallTime::duration(ticks));
  for (MemberNumber member = 0; words >> member;) orders.known.insert(member);
  if (orders.text() != text) return std::nullopt;
  return orders;
}

bool Retirements::has_begun(MemberNumber member) const {
  const auto found = members.find(member);
  return found != members.end() && found->second.attempts > 0;
}

void Retirements::drop_cancelled(const ClusterMap& map) {
  std::erase_if(members, [&](const auto& each) {
    const MemberInfo* member = map.member(each.first);
    // A hook may remove the member, and then fail to give its machine back.
    const bool is_untried = each.second.attempts == 0;
    if (member == nullptr) return is_untried;
    return member->store_id != each.second.store_id || member->state == MemberState::active ||
           (is_untried && member->state != MemberState::standby);
  });
}

MemberNumber Retirements::next_due(const ClusterMap& map, WallTime now) const {
  for (const auto& [member, entry] : members)
    if (now >= entry.retry_at && !is_listed(map, member)) return member;
  return 0;
}

// On disk, never change: a line MEMBER STORE_ID ATTEMPTS RETRY_AT for each member.
std::string Retirements::text() const {
  std::ostringstream lines;
  for (const auto& [member, entry] : members)
    lines << member << ' ' << entry.store_id << ' ' << entry.attempts << ' '
          << entry.retry_at.time_since_epoch().count() << '\n';
  return lines.str();
}

std::optional<Retirements> Retirements::parse(const std::string& text) {
  Retirements retirements;
  std::istringstream words(text);
  MemberNumber member = 0;
  Entry entry;
  for (int64_t ticks = 0; words >> member >> entry.store_id >> entry.attempts >> ticks;) {
    entry.retry_at = WallTime(WallTime::duration(ticks));
    retirements.members[member] = entry;
  }
  if (retirements.text() != text) return std::nullopt;
  return retirements;
}

}  // namespace kv
