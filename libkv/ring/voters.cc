#include "libkv/ring/voters.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/ring/map_limits.h"

namespace kv {

namespace {

/// The elements of `numbers` that `others` lacks.
std::vector<MemberNumber> without(const std::vector<MemberNumber>& numbers,
                                  const std::vector<MemberNumber>& others) {
  std::vector<MemberNumber> left;
  for (const MemberNumber number : numbers)
    if (!contains(others, number)) left.push_back(number);
  return left;
}

/// How many members of so many vote.
size_t voters_of(size_t members) {
  const size_t count = std::min(limits::voters_max, members);
  return count != 0 && count % 2 == 0 ? count - 1 : count;
}

/// Returns the leaving members that still own a replica. Those that vote already come first.
std::vector<MemberInfo> leaving_owners(const ClusterMap& map) {
  const auto owns = [&map](MemberNumber member) {
    for (const Placement& placement : map.placements)
      for (const PartitionRow& row : placement.table)
        if (std::ranges::count(row.slots, member, &Slot::owner) != 0) return true;
    return false;
  };
  std::vector<MemberInfo> owners;
  for (const MemberInfo& member : map.members)
    if (member.state == MemberState::leaving && owns(member.number))
      owners.insert(contains(map.voters, member.number) ? owners.begin() : owners.end(), member);
  return owners;
}

}  // namespace

std::vector<MemberNumber> choose_voters(const std::vector<MemberInfo>& members,
                                        const std::vector<MemberNumber>& present) {
  const size_t count = voters_of(members.size());
  // How many were chosen already of each data centre, rack and host: who has the fewest is next.
  std::map<std::string, size_t> of_dc;
  std::map<std::pair<std::string, std::string>, size_t> of_rack, of_host;
  std::vector<MemberInfo> left = members;
  std::sort(left.begin(), left.end(),
            [](const MemberInfo& a, const MemberInfo& b) { return a.number < b.number; });
  const auto cost = [&](const MemberInfo& member) {
    const Labels& labels = member.labels;
    return std::tuple(of_dc[labels.dc], of_rack[{labels.dc, labels.rack}],
                      labels.host.empty() ? 0 : of_host[{labels.dc, labels.host}],
                      !contains(present, member.number), member.number);
  };
  std::vector<MemberNumber> voters;
  while (voters.size() < count) {
    const auto next = std::min_element(
        left.begin(), left.end(),
        [&](const MemberInfo& a, const MemberInfo& b) { return cost(a) < cost(b); });
    const Labels& labels = next->labels;
    ++of_dc[labels.dc];
    ++of_rack[{labels.dc, labels.rack}];
    if (!labels.host.empty()) ++of_host[{labels.dc, labels.host}];
    voters.push_back(next->number);
    left.erase(next);
  }
  std::sort(voters.begin(), voters.end());
  return voters;
}

std::vector<MemberNumber> next_voters(const ClusterMap& map, const std::set<MemberNumber>& ready) {
  std::vector<MemberInfo> candidates;
  size_t staying = 0;
  const auto may_vote = [&](const MemberInfo& member) {
    return ready.contains(member.number) || contains(map.voters, member.number);
  };
  for (const MemberInfo& member : map.members) {
    const bool stays = member.state == MemberState::active || member.state == MemberState::standby;
    staying += stays ? 1 : 0;
    if (stays && may_vote(member)) candidates.push_back(member);
  }
  // Nobody detects the old directory of a sole voter, so three vote while three have data.
  constexpr size_t kSafeVoters = 3;
  if (staying < kSafeVoters) {
    const std::vector<MemberInfo> leaving = leaving_owners(map);
    if (staying + leaving.size() >= kSafeVoters) {
      staying = kSafeVoters;
      for (const MemberInfo& member : leaving)
        if (candidates.size() < kSafeVoters && may_vote(member)) candidates.push_back(member);
    }
  }
  const auto is_silent = [&ready](MemberNumber member) { return ready.count(member) == 0; };
  // If the voters become fewer, silent ones give up their places first.
  const size_t places = voters_of(candidates.size());
  size_t spare = places < map.voters.size() ? candidates.size() - places : 0;
  std::erase_if(candidates, [&](const MemberInfo& member) {
    if (spare == 0 || !is_silent(member.number)) return false;
    --spare;
    return true;
  });
  const std::vector<MemberNumber> wanted = choose_voters(candidates, map.voters);
  // Too few members are up to take all the places: the voters stay until more are.
  if (wanted.size() < std::min(map.voters.size(), voters_of(staying))) return map.voters;
  if (wanted.empty()) return map.voters;
  const std::vector<MemberNumber> come = without(wanted, map.voters);
  std::vector<MemberNumber> go = without(map.voters, wanted);
  std::stable_partition(go.begin(), go.end(), is_silent);
  const size_t coming = std::min<size_t>(come.size(), go.empty() ? 2 : 1);
  const size_t going = std::min<size_t>(go.size(), come.empty() ? 2 : 1);
  const std::vector<MemberNumber> gone(go.begin(), go.begin() + static_cast<long>(going));
  std::vector<MemberNumber> voters = without(map.voters, gone);
  voters.insert(voters.end(), come.begin(), come.begin() + static_cast<long>(coming));
  std::sort(voters.begin(), voters.end());
  // A change without a live majority of the new voters would hold up all other changes.
  const auto silent = static_cast<size_t>(std::count_if(voters.begin(), voters.end(), is_silent));
  return 2 * silent < voters.size() ? voters : map.voters;
}

}  // namespace kv
