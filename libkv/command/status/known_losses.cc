#include "libkv/command/status/known_losses.h"

#include <algorithm>
#include <ranges>

#include "libkv/command/report_path.h"
#include "libkv/command/status/reported_map.h"
#include "libkv/ring/intact_replicas.h"
#include "libkv/ring/map_change.h"

namespace kv {

namespace {

/// Returns the names of the keyspaces that use one of these partitions.
std::set<std::string> keyspaces_using(const Report& ring, const std::set<PartitionKey>& keys) {
  std::set<std::string> names;
  for (const Report& keyspace : elements_at(ring, {"keyspaces"})) {
    const auto placement = static_cast<PlacementId>(number_at(keyspace, {"placement"}));
    const auto first = keys.lower_bound({placement, 0});
    if (first != keys.end() && first->placement == placement)
      names.insert(text_at(keyspace, {"name"}));
  }
  return names;
}

std::string where_text(const std::set<PartitionKey>& keys, const std::set<std::string>& keyspaces) {
  std::set<uint64_t> numbers;
  for (const PartitionKey& key : keys) numbers.insert(key.partition);
  std::string text = (numbers.size() == 1 ? "partition " : "partitions ") +
                     partitions_text({numbers.begin(), numbers.end()});
  const char* separator = " of keyspace ";
  for (const std::string& name : keyspaces) text += std::exchange(separator, ", ") + name;
  return text;
}

void insert_copies(MemberNumber member, const std::vector<PartitionKey>& keys,
                   std::set<Copy>* copies) {
  for (const PartitionKey& key : keys) copies->emplace(member, key.placement, key.partition);
}

/// The replicas of which their kv-nodes report a fault.
struct FaultyCopies {
  explicit FaultyCopies(const ClusterSurvey& survey) : refilling(refilling_copies(survey, true)) {
    for (const MemberSurvey& member : survey.members) {
      insert_copies(member.member, member.node().copies_outdated, &outdated);
      if (const auto& keys = member.node().copies_damaged)
        insert_copies(member.member, *keys, &damaged);
    }
  }
  std::set<Copy> refilling, outdated, damaged;
};

void add_loss_in_row(const ClusterMap& map, const PartitionKey& key, const FaultyCopies& faulty,
                     KnownLosses* losses) {
  const std::set<MemberNumber> holders = living_holders(map, *map.row(key));
  const auto is_in = [&key](const std::set<Copy>& copies) {
    return [&](MemberNumber member) {
      return copies.contains({member, key.placement, key.partition});
    };
  };
  const auto refills = is_in(faulty.refilling);
  const auto needs_consent = [&](auto&& members) {
    losses->holders.insert_range(holders);
    for (const MemberNumber member : members)
      losses->lacking.emplace(member, key.placement, key.partition);
  };
  if (losses->blocks.contains(key)) needs_consent(holders);
  // A loss that only dead members caused was recorded when they were declared dead.
  if (std::ranges::none_of(holders, refills)) return;
  const IntactReplicas intact(map, key, std::not_fn(refills));
  // An outdated copy is dropped only beside an undamaged one, and a damaged copy is repaired only
  // once all others answer. So the two may wait for each other.
  const bool is_deadlocked =
      std::ranges::any_of(holders | std::views::filter(refills), is_in(faulty.outdated)) &&
      std::ranges::all_of(holders | std::views::filter(std::not_fn(refills)),
                          is_in(faulty.damaged));
  if (intact.count() == 0 || is_deadlocked) {
    losses->all_copies.insert(key);
    losses->stops_requests = true;
  } else {
    const std::vector<const Keyspace*> harmed = keyspaces_with_loss(map, key.placement, intact);
    if (harmed.empty()) return;
    losses->quorum.insert(key);
    for (const Keyspace* keyspace : harmed) {
      losses->quorum_keyspaces.insert(keyspace->name);
      losses->stops_requests |= stops_at_loss(*keyspace);
    }
  }
  needs_consent(holders | std::views::filter(refills));
}

void add_lost_blocks(const ClusterSurvey& survey, KnownLosses* losses) {
  for (const MemberSurvey& member : survey.members) {
    for (const PartitionKey& key : member.repair().copies_beyond_repair) {
      losses->blocks.insert(key);
      losses->stops_requests = true;
      losses->lacking.emplace(member.member, key.placement, key.partition);
      losses->holders.insert(member.member);
    }
  }
}

}  // namespace

std::set<PartitionKey> KnownLosses::partitions() const {
  std::set<PartitionKey> all = all_copies;
  all.insert_range(quorum);
  all.insert_range(blocks);
  all.insert_range(recorded | std::views::keys);
  return all;
}

KnownLosses known_losses(const ClusterSurvey& survey) {
  KnownLosses losses;
  add_lost_blocks(survey, &losses);
  const FaultyCopies faulty(survey);
  const ClusterMap map = unchecked_map_of_report(survey.ring);
  for (const Keyspace& keyspace : map.keyspaces)
    if (keyspace.has_loss) losses.quorum_keyspaces.insert(keyspace.name);
  for (const Placement& placement : map.placements) {
    for (const auto& [partition, epoch] : placement.losses)
      losses.recorded[{placement.id, partition}] = epoch;
    if (!is_used(map, placement) || (faulty.refilling.empty() && losses.blocks.empty())) continue;
    for (PartitionId id = 0; id < placement.table.size(); ++id)
      add_loss_in_row(map, {placement.id, id}, faulty, &losses);
  }
  return losses;
}

MissingReplicas missing_replicas(const ClusterSurvey& survey) {
  const FaultyCopies faulty(survey);
  const ClusterMap map = unchecked_map_of_report(survey.ring);
  std::set<MemberNumber> serving;
  for (const MemberSurvey& member : survey.members)
    if (const NodeReport& node = member.node();
        node.answered && node.start_judged != false && node.epoch != 0U && !node.displaced)
      serving.insert(member.member);
  MissingReplicas missing;
  for (const Placement& placement : map.placements) {
    if (!is_used(map, placement)) continue;
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const IntactReplicas intact(map, {placement.id, id}, [&](MemberNumber member) {
        const Copy copy{member, placement.id, id};
        return serving.contains(member) && !faulty.refilling.contains(copy) &&
               !faulty.outdated.contains(copy) && !faulty.damaged.contains(copy);
      });
      if (intact.count() >= replicas_due(placement, placement.table[id])) continue;
      for (size_t i = 0; i < intact.slots().size(); ++i)
        if (intact.holder(i) == 0) missing[intact.slots()[i].owner].insert({placement.id, id});
    }
  }
  return missing;
}

bool has_loss_grown(const ClusterSurvey& shown, const ClusterSurvey& now,
                    const std::set<PartitionKey>& partitions) {
  // Beside a member that is about to be declared dead, a refill is a loss, too.
  std::set<Copy> known = refilling_copies(shown, true);
  known.merge(known_losses(shown).lacking);
  return std::ranges::any_of(known_losses(now).lacking, [&](const Copy& copy) {
    if (!partitions.contains(partition_of(copy))) return false;
    const auto member = static_cast<MemberNumber>(std::get<0>(copy));
    const uint64_t life = life_of(now, member);
    return !known.contains(copy) || (life != 0 && life != life_of(shown, member));
  });
}

uint64_t life_of(const ClusterSurvey& survey, MemberNumber member) {
  return surveyed(survey, member).node().life.value_or(0);
}

PartitionKey partition_of(const Copy& copy) {
  return {static_cast<PlacementId>(std::get<1>(copy)), static_cast<PartitionId>(std::get<2>(copy))};
}

std::vector<std::string> describe(const KnownLosses& losses, const ClusterSurvey& survey) {
  std::vector<std::string> texts;
  if (!losses.all_copies.empty())
    texts.push_back("no whole copy is left of " +
                    where_text(losses.all_copies, keyspaces_using(survey.ring, losses.all_copies)));
  std::set<PartitionKey> quorum = losses.quorum;
  quorum.insert_range(losses.recorded | std::views::keys);
  if (!quorum.empty())
    texts.push_back("a write quorum has lost data in " +
                    where_text(quorum, losses.quorum_keyspaces));
  if (!losses.blocks.empty())
    texts.push_back("no copy can read the keys of some damaged blocks in " +
                    where_text(losses.blocks, keyspaces_using(survey.ring, losses.blocks)));
  return texts;
}

std::set<Copy> unjudged_copies(const ClusterSurvey& survey) {
  std::set<Copy> copies;
  for (const MemberSurvey& member : survey.members) {
    if (member.node().start_judged.value_or(true)) continue;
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
