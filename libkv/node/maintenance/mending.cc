#include "libkv/node/maintenance/mending.h"

#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/protocol/messages/answer_to.h"

namespace kv {

namespace {

/// kv-repair asks again, after a minute at the latest, for as long as a partition is not mended.
constexpr Duration kWordHolds = 2min;

bool reaches_into(const std::vector<KeyRange>& damaged, const KeyRange& range) {
  return std::any_of(damaged.begin(), damaged.end(),
                     [&range](const KeyRange& each) { return overlaps(each, range); });
}

}  // namespace

void Mending::on(Asker asker, const msg::Mend& request, Instant) {
  const auto answer = [&](Answer what) {
    core_.answers.answer(asker, answer_to(request, what, core_.epoch()));
  };
  Standing standing;
  const Answer placed = core_.partitions.place(request.epoch, request.partition, &standing);
  if (placed != Answer::ok) return answer(placed);
  if (!standing.holds_own()) return answer(Answer::not_replica);
  asked_at_[request.partition] = core_.now();
  // It may have ceased to hold one that it waited for.
  const std::vector<PartitionKey> held = core_.partitions.held();
  std::erase_if(waits_for_[request.partition],
                [&held](const PartitionKey& each) { return !contains(held, each); });
  const bool waits = !may_drop_all(waits_for_[request.partition]);
  if (is_walking_ || waits || core_.store.stopping) return answer(Answer::busy);
  if (core_.store.leaves.state(request.partition) != Leaves::State::unreadable)
    return answer(Answer::ok);
  tasks_.add(mend_and_answer(asker, request));
}

void Mending::accept_loss(const std::vector<PartitionKey>& partitions) {
  for (const PartitionKey& partition : partitions)
    if (core_.partitions.damaged.contains(partition)) accepted_.insert(partition);
}

void Mending::on_time() {
  std::set<PartitionKey>& damaged = core_.partitions.damaged;
  std::erase_if(damaged, [this](const PartitionKey& partition) {
    const Leaves::State state = core_.store.leaves.state(partition);
    return state == Leaves::State::ready || state == Leaves::State::unknown;
  });
  const auto is_sound = [&damaged](const PartitionKey& each) { return !damaged.contains(each); };
  std::erase_if(not_mended_, is_sound);
  std::erase_if(accepted_, is_sound);
  if (is_walking_ || core_.store.stopping) return;
  for (const PartitionKey& partition : accepted_)
    if (!not_mended_.contains(partition)) return tasks_.add(mend_unasked(partition));
}

Task<> Mending::mend_and_answer(Asker asker, msg::Mend request) {
  const Answer answer = co_await mend(request.partition);
  core_.answers.answer(asker, answer_to(request, answer, core_.epoch()));
}

Task<> Mending::mend_unasked(PartitionKey partition) {
  co_await mend(partition);
}

/// Walks over the partition to find its damaged blocks, drops their keys, and waits until that is
/// durable.
Task<Answer> Mending::mend(PartitionKey partition) {
  struct Skipper {
    static Result<bool> visit(BytesView, BytesView) { return true; }
  } skipper;
  is_walking_ = true;
  const WalkResult walked = co_await core_.store.walk(
      {.range = partition_range(Space::own, partition), .skips_damage = true}, &skipper);
  is_walking_ = false;
  Status dropped = walked.status;
  std::vector<KeyRange> damaged;
  for (const std::optional<KeyRange>& keys : walked.damaged_keys) {
    if (keys) {
      damaged.push_back(*keys);
    } else {
      dropped = fail(ErrorKind::corrupt, "no end of the damage is known");
    }
  }
  if (dropped && !damaged.empty()) dropped = drop(partition, damaged);
  core_.store.leaves.retry_unreadable();
  if (!dropped && dropped.error().kind == ErrorKind::busy) co_return Answer::busy;
  if (!dropped) {
    if (dropped.error().kind == ErrorKind::corrupt) not_mended_.insert(partition);
    core_.environment.log.error("partition_not_mended", {{"placement", partition.placement},
                                                         {"partition", partition.partition},
                                                         {"why", dropped.error().what}});
    co_return answer_of(dropped.error());
  }
  const Status durable = co_await core_.store.durable.all_durable();
  co_return durable ? Answer::ok : Answer::io;
}

bool Mending::may_drop(const PartitionKey& partition) {
  if (accepted_.contains(partition)) return true;
  const auto asked = asked_at_.find(partition);
  return (asked != asked_at_.end() && core_.now() - asked->second < kWordHolds) ||
         KV_PLANTED(mend_neighbours_alone);
}

bool Mending::may_drop_all(const std::vector<PartitionKey>& partitions) {
  return std::all_of(partitions.begin(), partitions.end(),
                     [this](const PartitionKey& each) { return may_drop(each); });
}

Status Mending::drop(const PartitionKey& wanted, const std::vector<KeyRange>& damaged) {
  const std::string own_end = space_range(Space::own).to;
  for (const KeyRange& range : damaged)
    if (range.to > own_end)
      return fail(ErrorKind::corrupt, "the damage goes beyond the partitions' own data");
  const std::vector<PartitionKey> held = core_.partitions.held();
  std::vector<PartitionKey> hit, without_leaves, untouched;
  for (const PartitionKey& partition : held) {
    const bool is_hit = reaches_into(damaged, partition_range(Space::own, partition));
    const bool loses_leaves =
        is_hit || reaches_into(damaged, partition_range(Space::leaf, partition));
    if (is_hit) hit.push_back(partition);
    (loses_leaves ? without_leaves : untouched).push_back(partition);
  }
  if (!may_drop_all(hit)) {
    // Read through, they are found damaged, and kv-repair asks for them, too.
    for (const PartitionKey& partition : hit)
      if (!may_drop(partition)) core_.store.leaves.doubt(partition);
    waits_for_[wanted] = std::move(hit);
    return fail(ErrorKind::busy,
                "a block reaches into a partition whose other copies are not "
                "known to be whole");
  }
  // The marks come first: a crash may keep them and not the drops, but not the reverse.
  WriteBatch marks;
  for (const PartitionKey& partition : hit) {
    core_.partitions.refilling.mark_ranges(partition, damaged, &marks);
    if (accepted_.contains(partition)) core_.partitions.refilling.accept_loss(partition);
    core_.partitions.refilling.rewrite_mark(partition, &marks);
  }
  if (!marks.empty()) KV_TRY(core_.store.apply(marks));
  // The trees are built anew from what is left.
  core_.store.leaves.set_partitions(core_.partitions.map->partition_bits, untouched);
  // The leaves first: without their data they would be believed.
  std::vector<KeyRange> ranges;
  for (const PartitionKey& partition : without_leaves)
    ranges.push_back(partition_range(Space::leaf, partition));
  ranges.insert(ranges.end(), damaged.begin(), damaged.end());
  core_.forget_changes();
  const Status dropped = core_.drop(ranges);
  core_.store.leaves.set_partitions(core_.partitions.map->partition_bits, held);
  KV_TRY(dropped);
  for (const PartitionKey& partition : hit) {
    core_.partitions.damaged.erase(partition);
    accepted_.erase(partition);
    asked_at_.erase(partition);
    waits_for_.erase(partition);
    core_.partitions.tally.invalidate(partition);
    core_.environment.log.info("partition_mended", {{"placement", partition.placement},
                                                    {"partition", partition.partition}});
  }
  return {};
}

}  // namespace kv
