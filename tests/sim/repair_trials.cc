#include "tests/sim/repair_trials.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "libkv/codec/record_codec.h"
#include "libkv/model/clock_trim.h"
#include "libkv/node/formats/key_layout.h"

namespace kv {

namespace {

/// A kv-repair looks at the debts each second. Its schedule takes five seconds or more.
constexpr Duration kDebtLimit = 2500ms;
/// Enough for the check of all partitions, and for several turns of the schedule.
constexpr Duration kRepairLimit = 30s;

/// The member's own records by engine key. Nothing if they cannot be read through.
std::optional<std::map<std::string, Record>> records_of(const SimMember& member) {
  SimDaemon* node = member.daemon(DaemonKind::node);
  if (node == nullptr) return std::nullopt;
  std::map<std::string, Record> records;
  const auto row = node->engine()->iterate(space_range(Space::own));
  for (; row->valid(); row->next()) {
    const auto stored = decode_stored_record(SharedBytes::copy_of(row->value()));
    if (!stored) return std::nullopt;
    records.emplace(row->key(), stored->record);
  }
  if (!row->status()) return std::nullopt;
  return records;
}

bool is_purged(const SimMember& member) {
  const auto records = records_of(member);
  return records && std::ranges::none_of(*records, [](const auto& entry) {
           return entry.second.is_dead(WallTime{}) ||
                  has_long_clock(entry.second, kHastyClockPairsMax);
         });
}

/// The bytes of a key's siblings, by engine key.
using Values = std::map<std::string, std::string>;

std::optional<Values> values_of(const SimMember& member) {
  const auto records = records_of(member);
  if (!records) return std::nullopt;
  Values values;
  for (const auto& [key, record] : *records)
    for (const Sibling& sibling : record.siblings)
      if (!sibling.tombstone) values[key] += sibling.value.view();
  return values;
}

/// Returns the places in a table that lie in a client's value: `KEY=CLIENT/…` (sim_client.h).
std::vector<uint64_t> offsets_of_values(const SimBytes& table) {
  constexpr size_t kDigits = 6;
  std::string bytes(table.size(), '\0');
  table.read(0, bytes);
  std::vector<uint64_t> offsets;
  for (size_t at = bytes.find('='); at != std::string::npos; at = bytes.find('=', at + 1))
    if (at + kDigits < bytes.size() && bytes.find_first_not_of("0123456789", at + 1) > at + kDigits)
      offsets.push_back(at + kDigits);
  return offsets;
}

/// Flips a bit in one of the values of the member's largest table: the first, or a random one.
/// Returns false if no table holds a value.
bool rot_the_largest_table(SimMember& member, Random* random = nullptr) {
  const DiskImage image = member.disk().snapshot();
  const auto bytes_of = [&image](const std::string& path) -> const SimBytes& {
    return image.bytes(*image.find(path));
  };
  std::string largest;
  for (const std::string& path : image.paths())
    if (path.ends_with(".sst") &&
        (largest.empty() || bytes_of(path).size() > bytes_of(largest).size()))
      largest = path;
  if (largest.empty()) return false;
  const std::vector<uint64_t> offsets = offsets_of_values(bytes_of(largest));
  if (offsets.empty()) return false;
  member.disk().rot(largest, offsets[random != nullptr ? random->below(offsets.size()) : 0]);
  return true;
}

std::vector<KeyRange> unreadable_ranges(const SimMember& member) {
  std::vector<KeyRange> ranges;
  const auto row = member.daemon(DaemonKind::node)->engine()->iterate(space_range(Space::own));
  for (;;) {
    while (row->valid()) row->next();
    if (row->status()) return ranges;
    ranges.push_back(row->unreadable().value_or(space_range(Space::own)));
    if (!row->pass_over()) return ranges;
  }
}

bool overlap(const std::vector<KeyRange>& some, const std::vector<KeyRange>& others) {
  return std::ranges::any_of(some, [&others](const KeyRange& a) {
    return std::ranges::any_of(others,
                               [&a](const KeyRange& b) { return a.from < b.to && b.from < a.to; });
  });
}

class RepairTrials {
 public:
  explicit RepairTrials(SimCluster& cluster) : cluster_(cluster) {
    for (const auto& member : cluster_.members())
      before_[member->number()] = values_of(*member).value_or(Values{});
    const auto size = [this](const auto& member) { return before_.at(member->number()).size(); };
    victim_ = std::ranges::max_element(cluster_.members(), {}, size)->get();
  }

  // Each returns false after a violation.
  bool await_purges();
  bool owe_repairs();
  bool lose_records();
  bool rot_a_block();
  bool age_proofs();
  bool rot_at_two_members(Random random);

 private:
  bool comes_true(Duration limit, const std::function<bool()>& condition);
  bool is_whole(const SimMember& member) const {
    return values_of(member) == before_.at(member.number());
  }
  bool violated(const SimMember& member, const std::string& what) {
    cluster_.history().stale(member_name(member.number()) + ": " + what);
    return false;
  }
  void remove_some_records();
  void accept_losses();

  SimCluster& cluster_;
  std::map<MemberNumber, Values> before_;
  SimMember* victim_ = nullptr;  // It has the most records.
};

bool RepairTrials::comes_true(Duration limit, const std::function<bool()>& condition) {
  constexpr Duration kPoll = 500ms;
  for (Duration waited{}; waited < limit; waited += kPoll) {
    cluster_.run_for(kPoll);
    if (condition()) return true;
  }
  return false;
}

/// This comes first: a purge changes the map, and each new map has all copies compared.
bool RepairTrials::await_purges() {
  for (const auto& member : cluster_.members())
    if (!comes_true(kRepairLimit, [&member] { return is_purged(*member); }))
      return violated(*member, "unpurged: it keeps a deleted record or a long clock");
  return true;
}

bool RepairTrials::owe_repairs() {
  cluster_.owe_everything(*victim_);
  return comes_true(kDebtLimit, [this] { return victim_->replica()->counters().owed == 0; }) ||
         violated(*victim_, "unpaid: it still owes repairs");
}

/// The replica does not see this write. No list of dead records may be asked for until it is
/// durable, so the kv-repairs stand still.
void RepairTrials::remove_some_records() {
  constexpr size_t kOneIn = 4;
  for (const auto& member : cluster_.members()) member->stall(DaemonKind::repair, 500ms);
  cluster_.run_for(100ms);
  WriteBatch batch;
  size_t count = 0;
  for (const auto& [key, value] : before_.at(victim_->number()))
    if (count++ % kOneIn == 0) batch.remove(key);
  SimDaemon* node = victim_->daemon(DaemonKind::node);
  node->process().in_turn([node, batch] {
    const Result<Sequence> applied = node->engine()->apply(batch, Durability::always);
    KV_ASSERT(applied.has_value());
  });
}

bool RepairTrials::lose_records() {
  if (before_.at(victim_->number()).empty()) return true;
  remove_some_records();
  const auto is_told = [this] { return victim_->replica()->counters().leaves_differing != 0; };
  if (!comes_true(kRepairLimit, is_told))
    return violated(*victim_, "unchecked: it has lost records, and tells of no leaf");
  return comes_true(kRepairLimit, [this] { return is_whole(*victim_); }) ||
         violated(*victim_, "unproven: the records that it has lost do not come back");
}

bool RepairTrials::rot_a_block() {
  // The restart empties the cache of blocks.
  victim_->kill(DaemonKind::node);
  const bool has_rotted = rot_the_largest_table(*victim_);
  if (!victim_->start_all()) return violated(*victim_, "unmended: it does not start");
  if (!has_rotted) return true;
  const bool is_mended = comes_true(kRepairLimit, [this] { return is_whole(*victim_); });
  for (const auto& member : cluster_.members())
    if (member.get() != victim_ && !is_whole(*member))
      return violated(*member,
                      "spread: its values have changed after another member's block rotted");
  return is_mended || violated(*victim_, "unmended: its values are not as before a block rotted");
}

void RepairTrials::accept_losses() {
  std::vector<PartitionKey> all;
  for (const Placement& placement : cluster_.map().placements)
    for (PartitionId id = 0; id < placement.table.size(); ++id) all.push_back({placement.id, id});
  for (const auto& member : cluster_.members())
    member->daemon(DaemonKind::node)->process().in_turn([replica = member->replica(), all] {
      replica->accept_loss(all);
    });
}

/// Where both members have lost the same keys, a write quorum has lost data. Only then may the
/// repair wait for an admin.
bool RepairTrials::rot_at_two_members(Random random) {
  std::vector<std::vector<KeyRange>> damage;
  auto& members = cluster_.members();
  const size_t first = random.below(members.size());
  for (const size_t index : {first, (first + 1) % members.size()}) {
    SimMember& member = *members[index];
    member.kill(DaemonKind::node);
    for (uint64_t blocks = 1 + random.below(3); blocks > 0; --blocks)
      if (!rot_the_largest_table(member, &random))
        return violated(member, "it has no table to rot");
    if (!member.start_all()) return violated(member, "unmended: it does not start");
    damage.push_back(unreadable_ranges(member));
  }
  const auto are_whole = [&] {
    return std::ranges::all_of(members, [this](const auto& member) {
      return is_whole(*member) && member->replica()->counters().refilling == 0;
    });
  };
  bool is_mended = comes_true(8 * kRepairLimit, are_whole);
  if (!is_mended && overlap(damage[0], damage[1])) {
    cluster_.trace().info("loss_accepted", {});
    accept_losses();
    is_mended = comes_true(4 * kRepairLimit, are_whole);
  }
  std::string why = "the values are not as before two members' blocks rotted";
  return (is_mended && cluster_.settle(kRepairLimit, &why)) ||
         violated(*members[first], "unmended: " + why);
}

bool RepairTrials::age_proofs() {
  constexpr Duration kAway = 15s;
  SimMember &away = *cluster_.members().at(1), &asked = *cluster_.members().at(0);
  away.kill(DaemonKind::node);
  cluster_.run_for(kAway);
  const Report proofs = cluster_.ask(asked, DaemonKind::repair, "proofs");
  const Report* partitions = proofs.find("partitions");
  if (partitions == nullptr) return violated(asked, "boasted: it tells of no proofs");
  for (const Report& partition : partitions->elements()) {
    const auto seconds = partition.find("seconds_since_proven_equal")->as_real();
    if (!partition.find("away")->elements().empty() && seconds && *seconds < seconds_of(kAway))
      return violated(asked, "boasted: it tells of a proof while a copy was away");
  }
  return true;
}

}  // namespace

void try_repair(SimCluster& cluster) {
  RepairTrials trials(cluster);
  if (trials.await_purges() && trials.owe_repairs() && trials.lose_records() &&
      trials.rot_a_block())
    trials.age_proofs();
}

void try_damage(SimCluster& cluster, uint64_t seed) {
  RepairTrials(cluster).rot_at_two_members(Random(seed));
}

}  // namespace kv
