#include "libkv/node/maintenance/hint_promotion.h"

#include <utility>

#include "libkv/base/thresholds.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"

namespace kv {

void HintPromotion::look() {
  if (!core_.partitions.map || !core_.partitions.hint_tally.is_counted() || task_.size() > 0 ||
      core_.store.stopping)
    return;
  look_again_ = core_.now() + limits::promotion_retry_interval;
  const auto owns = [this](const PartitionKey& partition) {
    const PartitionRow* row = core_.partitions.map->row(partition);
    return row != nullptr && is_slot(*row, core_.partitions.member);
  };
  std::erase_if(done_, [&](const PartitionKey& partition) { return !owns(partition); });
  std::vector<PartitionKey> due = core_.partitions.hint_tally.partitions();
  std::erase_if(due, [&](const PartitionKey& each) { return !owns(each) || done_.contains(each); });
  task_.add(promote_all(std::move(due)));
}

void HintPromotion::on_time(Instant now) {
  if (now >= look_again_) look();
}

Task<> HintPromotion::promote_all(std::vector<PartitionKey> partitions) {
  for (const PartitionKey& partition : partitions) {
    if (co_await promote_partition(partition)) {
      done_.insert(partition);
    } else {
      core_.environment.log.warning("hints_not_taken_over", {{"placement", partition.placement},
                                                             {"partition", partition.partition}});
    }
  }
}

struct HintPromotion::Page {
  std::vector<HintRow> rows;
  UnreadableHints unreadable;
  std::string last_key;
  bool more = false;

  Result<bool> visit(BytesView key, BytesView value) {
    more = rows.size() == thresholds.promoted_hints;
    if (more) return false;
    auto row = decode_hint_row(key, value);
    if (!row) return unreadable.pass_over(key, row.error());
    rows.push_back(std::move(*row));
    last_key = key;
    return true;
  }
};

/// Reads a page of hints, merges them all, and goes on to the next page. Returns false after the
/// first page that has a failure.
Task<bool> HintPromotion::promote_partition(PartitionKey partition) {
  for (KeyRange range = partition_range(Space::hint, partition);;) {
    Page page;
    const WalkResult walked = co_await core_.store.walk(
        {.range = range, .slice_keys = thresholds.promoted_hints + 1, .skips_damage = true}, &page);
    page.unreadable.blocks = walked.damage;
    core_.on_unreadable_hints(page.unreadable);
    std::vector<Task<bool>> merges;
    for (const HintRow& row : page.rows) merges.push_back(promote_hint(partition, row));
    bool has_failed = !walked.status;
    for (Task<bool>& each : merges) has_failed |= !co_await each;
    if (has_failed || !page.more) co_return !has_failed;
    range.from = key_after(page.last_key);
  }
}

/// Returns false after a failure. A hint of an earlier purge round, or of a dropped keyspace, is no
/// failure: it is not merged here, nor will it be anywhere else.
Task<bool> HintPromotion::promote_hint(PartitionKey partition, const HintRow& row) {
  if (core_.partitions.map->keyspace(row.keyspace) == nullptr) co_return true;
  Completion<Answer> merged;
  writes_.take_over(partition, row.keyspace, row.name, row.hint, merged.callback());
  const Answer answer = co_await merged;
  if (answer == Answer::ok) ++core_.counters.hints_promoted;
  co_return answer == Answer::ok || answer == Answer::stale_round || answer == Answer::not_found;
}

}  // namespace kv
