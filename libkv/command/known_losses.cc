#include "libkv/command/known_losses.h"

#include <algorithm>

#include "libkv/command/report_path.h"

namespace kv {

namespace {

/// Returns the names of the keyspaces that use one of these partitions.
std::vector<std::string> keyspaces_using(const Report& ring, const std::set<PartitionKey>& keys,
                                         bool only_cp) {
  std::vector<std::string> names;
  for (const Report& keyspace : elements_at(ring, {"keyspaces"})) {
    const auto placement = static_cast<PlacementId>(number_at(keyspace, {"placement"}));
    const auto first = keys.lower_bound({placement, 0});
    const bool uses = first != keys.end() && first->placement == placement;
    if (uses && (!only_cp || text_at(keyspace, {"kind"}) == "cp"))
      names.push_back(text_at(keyspace, {"name"}));
  }
  return names;
}

std::string where_text(const Report& ring, const std::set<PartitionKey>& keys, bool only_cp) {
  std::set<uint64_t> numbers;
  for (const PartitionKey& key : keys) numbers.insert(key.partition);
  std::string text = (numbers.size() == 1 ? "partition " : "partitions ") +
                     partitions_text({numbers.begin(), numbers.end()});
  const char* separator = " of keyspace ";
  for (const std::string& name : keyspaces_using(ring, keys, only_cp))
    text += std::exchange(separator, ", ") + name;
  return text;
}

struct RowCopies {
  size_t slots = 0, refilling = 0, dead = 0;
  std::set<MemberNumber> holders;
};

RowCopies count_copies(const Report& row, const PartitionKey& key, const std::set<Copy>& refilling,
                       const std::set<uint64_t>& dead) {
  RowCopies copies;
  for (const Report& slot : elements_at(row, {"slots"})) {
    const uint64_t owner = number_at(slot, {"owner"});
    ++copies.slots;
    if (dead.contains(owner)) {
      ++copies.dead;
      continue;
    }
    copies.holders.insert(static_cast<MemberNumber>(owner));
    copies.refilling += refilling.count({owner, key.placement, key.partition});
  }
  return copies;
}

}  // namespace

KnownLosses known_losses(const ClusterSurvey& survey) {
  KnownLosses losses;
  const std::set<Copy> refilling = refilling_copies(survey, false);
  if (refilling.empty()) return losses;
  std::set<uint64_t> dead;
  for (const Report& member : elements_at(survey.ring, {"members"}))
    if (text_at(member, {"state"}) == "dead") dead.insert(number_at(member, {"member"}));
  for (const Report& placement : elements_at(survey.ring, {"placements"})) {
    const auto id = static_cast<PlacementId>(number_at(placement, {"placement"}));
    if (keyspaces_using(survey.ring, {{id, 0}}, false).empty()) continue;
    const bool has_cp = !keyspaces_using(survey.ring, {{id, 0}}, true).empty();
    for (const Report& row : elements_at(placement, {"rows"})) {
      const PartitionKey key{id, static_cast<PartitionId>(number_at(row, {"partition"}))};
      const RowCopies copies = count_copies(row, key, refilling, dead);
      const bool has_none = copies.refilling > 0 && copies.refilling + copies.dead == copies.slots;
      // With a dead member, the admin has agreed already that what is left counts.
      const bool has_minority = has_cp && copies.dead == 0 && copies.refilling > copies.slots / 2;
      if (!has_none && !has_minority) continue;
      (has_none ? losses.all_copies : losses.majority).insert(key);
      losses.holders.insert(copies.holders.begin(), copies.holders.end());
    }
  }
  return losses;
}

std::vector<std::string> describe(const KnownLosses& losses, const ClusterSurvey& survey) {
  std::vector<std::string> texts;
  if (!losses.all_copies.empty())
    texts.push_back("no whole copy is left of " +
                    where_text(survey.ring, losses.all_copies, false));
  if (!losses.majority.empty())
    texts.push_back("most copies have lost data in " +
                    where_text(survey.ring, losses.majority, true));
  return texts;
}

std::set<Copy> unjudged_copies(const ClusterSurvey& survey) {
  std::set<Copy> copies;
  for (const MemberSurvey& member : survey.members) {
    const Report* judged =
        member.status ? find_at(*member.status, {"node", "start_judged"}) : nullptr;
    if (judged == nullptr || judged->as_boolean().value_or(true)) continue;
    for (const Report& placement : elements_at(survey.ring, {"placements"}))
      for (const Report& row : elements_at(placement, {"rows"}))
        for (const Report& slot : elements_at(row, {"slots"}))
          if (number_at(slot, {"owner"}) == member.member)
            copies.emplace(member.member, number_at(placement, {"placement"}),
                           number_at(row, {"partition"}));
  }
  return copies;
}

std::string partitions_text(const std::vector<uint64_t>& partitions) {
  constexpr size_t kShownMax = 20;
  std::string text;
  for (size_t i = 0; i < std::min(partitions.size(), kShownMax); ++i)
    text += (i == 0 ? "" : ", ") + std::to_string(partitions[i]);
  return partitions.size() > kShownMax ? text + ", …" : text;
}

}  // namespace kv
