#include "libkv/command/status/known_losses.h"

#include <algorithm>

#include "libkv/command/report_path.h"
#include "libkv/ring/lost_slots.h"
#include "libkv/ring/slot_members.h"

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

struct RowCopies {
  std::vector<Slot> slots;
  std::set<MemberNumber> whole;    ///< As lost_slots() takes them.
  std::set<MemberNumber> holders;  ///< Those that are not dead, and are not still being filled.
  std::set<Copy> lacking;          ///< Their copies that have lost data.
};

RowCopies count_copies(const Report& row, const PartitionKey& key, const std::set<Copy>& lacking,
                       const std::set<uint64_t>& dead) {
  RowCopies copies;
  for (const Report& shown : elements_at(row, {"slots"})) {
    Slot& slot = copies.slots.emplace_back();
    slot.owner = static_cast<MemberNumber>(number_at(shown, {"owner"}));
    if (flag_at(shown, {"successor_is_read"})) {
      slot.successor = static_cast<MemberNumber>(number_at(shown, {"successor"}));
      slot.stage = SlotStage::read_new;
    }
    for (const MemberNumber member : members_of(slot)) {
      if (dead.contains(member)) continue;
      copies.holders.insert(member);
      const Copy copy{member, key.placement, key.partition};
      if (lacking.contains(copy)) {
        copies.lacking.insert(copy);
      } else {
        copies.whole.insert(member);
      }
    }
  }
  return copies;
}

/// Returns the cp and strict keyspaces in which the lost slots form a write quorum. This must agree
/// with AntiEntropy::has_whole_sources().
std::set<std::string> keyspaces_with_lost_quorum(const Report& ring, PlacementId placement,
                                                 const RowCopies& copies) {
  const auto dc_of = [&ring](MemberNumber number) {
    for (const Report& member : elements_at(ring, {"members"}))
      if (number_at(member, {"member"}) == number) return text_at(member, {"dc"});
    return std::string();
  };
  std::set<std::string> names;
  for (const Report& keyspace : elements_at(ring, {"keyspaces"})) {
    if (number_at(keyspace, {"placement"}) != placement) continue;
    const bool is_cp = text_at(keyspace, {"kind"}) == "cp";
    const Report* rising = keyspace.find("now");
    const WriteRule quorum{is_cp, text_at(keyspace, {"w_quorum"}) == to_string(Quorum::local),
                           number_at(rising ? *rising : keyspace, {"w"})};
    if ((is_cp || flag_at(keyspace, {"strict"})) &&
        is_quorum_lost(quorum, copies.slots, copies.whole, dc_of))
      names.insert(text_at(keyspace, {"name"}));
  }
  return names;
}

void insert_copies(MemberNumber member, const std::vector<PartitionKey>& keys,
                   std::set<Copy>* copies) {
  for (const PartitionKey& key : keys) copies->emplace(member, key.placement, key.partition);
}

/// An outdated copy is dropped only beside an undamaged one, and a damaged copy is repaired only
/// once all others answer. Returns true if the copies wait for each other in this way.
bool is_deadlocked(const PartitionKey& key, const RowCopies& copies, const std::set<Copy>& outdated,
                   const std::set<Copy>& damaged) {
  const auto is_outdated = [&](const Copy& copy) { return outdated.contains(copy); };
  const auto is_damaged = [&](MemberNumber member) {
    return damaged.contains({member, key.placement, key.partition});
  };
  return std::ranges::any_of(copies.lacking, is_outdated) &&
         std::ranges::all_of(copies.whole, is_damaged);
}

void add_lost_blocks(const ClusterSurvey& survey, KnownLosses* losses) {
  for (const MemberSurvey& member : survey.members) {
    for (const PartitionKey& key : member.repair().copies_beyond_repair) {
      losses->blocks.insert(key);
      losses->lacking.emplace(member.member, key.placement, key.partition);
      losses->holders.insert(member.member);
    }
  }
}

}  // namespace

KnownLosses known_losses(const ClusterSurvey& survey) {
  KnownLosses losses;
  add_lost_blocks(survey, &losses);
  const std::set<Copy> refilling = refilling_copies(survey, true);
  if (refilling.empty() && losses.blocks.empty()) return losses;
  std::set<Copy> outdated, damaged;
  for (const MemberSurvey& member : survey.members) {
    insert_copies(member.member, member.node().copies_outdated, &outdated);
    if (const auto& keys = member.node().copies_damaged)
      insert_copies(member.member, *keys, &damaged);
  }
  std::set<uint64_t> dead;
  for (const Report& member : elements_at(survey.ring, {"members"}))
    if (text_at(member, {"state"}) == "dead") dead.insert(number_at(member, {"member"}));
  for (const Report& placement : elements_at(survey.ring, {"placements"})) {
    const auto id = static_cast<PlacementId>(number_at(placement, {"placement"}));
    if (keyspaces_using(survey.ring, {{id, 0}}).empty()) continue;
    for (const Report& row : elements_at(placement, {"rows"})) {
      const PartitionKey key{id, static_cast<PartitionId>(number_at(row, {"partition"}))};
      const RowCopies copies = count_copies(row, key, refilling, dead);
      if (losses.blocks.contains(key)) {
        losses.holders.insert(copies.holders.begin(), copies.holders.end());
        for (const MemberNumber holder : copies.holders)
          losses.lacking.emplace(holder, key.placement, key.partition);
      }
      // A loss that only dead members caused was shown when they were declared dead.
      if (copies.lacking.empty()) continue;
      const bool has_none = lost_slots(copies.slots, copies.whole) == copies.slots.size() ||
                            is_deadlocked(key, copies, outdated, damaged);
      std::set<std::string> harmed = keyspaces_with_lost_quorum(survey.ring, id, copies);
      if (!has_none && harmed.empty()) continue;
      (has_none ? losses.all_copies : losses.quorum).insert(key);
      if (!has_none) losses.quorum_keyspaces.merge(harmed);
      losses.holders.insert(copies.holders.begin(), copies.holders.end());
      losses.lacking.insert(copies.lacking.begin(), copies.lacking.end());
    }
  }
  return losses;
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
  if (!losses.quorum.empty())
    texts.push_back("a write quorum has lost data in " +
                    where_text(losses.quorum, losses.quorum_keyspaces));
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
