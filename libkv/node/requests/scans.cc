#include "libkv/node/requests/scans.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/protocol/messages/answer_to.h"

namespace kv {

namespace {
constexpr size_t kWaitingPagesMax = 1024;
}  // namespace

void Scans::add(const msg::ScanPage& request, Space space, const PartitionKey& partition,
                std::vector<Source>* sources) const {
  KeyRange range = keyspace_range(space, partition, request.keyspace);
  range.from += request.from;
  if (!request.to.empty()) range.to = record_key(space, partition, request.keyspace, request.to);
  if (!range.to.empty() && range.from >= range.to) return;
  sources->push_back({space, core_.partitions.round_of(partition),
                      core_.partitions.floor_of(partition, false), std::move(range)});
}

Answer Scans::plan(const msg::ScanPage& request, std::vector<Source>* sources,
                   std::vector<PartitionId>* refilling) const {
  const Keyspace* keyspace = core_.partitions.map->keyspace(request.keyspace);
  if (keyspace == nullptr) return Answer::not_found;
  const Placement* placement = core_.partitions.map->placement(keyspace->placement);
  if (placement == nullptr) return Answer::not_found;
  const PartitionSpan span =
      PartitionSpan{0, static_cast<uint32_t>(placement->table.size())}.limited_to(request.span);
  for (PartitionId id = span.first; id < span.end; ++id) {
    const PartitionKey partition{placement->id, id};
    const PartitionRow& row = placement->table[id];
    const Standing standing = standing_of(row, core_.partitions.member);
    // By the asker's map, this member may still be a replica, whose empty page would count.
    if (request.epoch < row.changed) return Answer::stale_epoch;
    if (!standing.any()) continue;
    if (!request.hints_only && standing.holds_own() &&
        !core_.partitions.outdated.contains(partition))
      add(request, Space::own, partition, sources);
    if (core_.partitions.hint_tally.may_hold(partition))
      add(request, Space::hint, partition, sources);
    const bool lacks_own = standing.filling || (standing.slot && core_.partitions.lacks_keys(
                                                                     request.keyspace, partition));
    const bool has_no_vote =
        request.reads_registers && standing.holds_own() &&
        (core_.partitions.is_silent(partition) || core_.partitions.outdated.contains(partition));
    if (core_.partitions.in_doubt || has_no_vote || (lacks_own && !request.hints_only))
      refilling->push_back(id);
  }
  return Answer::ok;
}

void Scans::refuse(const Asked& asked, Answer why) {
  ++core_.counters.refused;
  core_.answers.answer(asked.asker, answer_to(asked.request, why, core_.epoch()));
}

void Scans::on(Asker asker, const msg::ScanPage& request, Instant deadline) {
  // A coordinator would count a fallback in place of a replica that refuses. After silence it asks
  // again.
  if (waiting_.size() >= kWaitingPagesMax || waits_in_vain(asker)) {
    ++core_.counters.refused;
    return;
  }
  waiting_.push_back({asker, request, deadline});
  begin_waiting();
}

void Scans::begin_waiting() {
  if (waiting_.empty()) return;
  const Instant now = core_.now();
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const bool is_late = now >= next->deadline;
    if (!is_late && !can_begin(*next)) {
      ++next;
      continue;
    }
    const Asked asked = std::move(*next);
    next = waiting_.erase(next);
    is_late ? refuse(asked, Answer::late) : begin(asked);
  }
}

/// An asker that takes nothing has no right to all the places.
bool Scans::waits_in_vain(Asker asker) const {
  if (core_.has_taken(asker)) return false;
  const auto places = std::count_if(waiting_.begin(), waiting_.end(),
                                    [&](const Asked& asked) { return asked.asker == asker; });
  return static_cast<size_t>(places) >= kWaitingPagesMax / 16;
}

bool Scans::can_begin(const Asked& asked) const {
  return running_ < core_.settings.scan_pages_at_once && core_.has_taken(asked.asker);
}

void Scans::begin(const Asked& asked) {
  const msg::ScanPage& request = asked.request;
  std::vector<Source> sources;
  std::vector<PartitionId> refilling;
  const Answer planned = plan(request, &sources, &refilling);
  if (planned != Answer::ok) return refuse(asked, planned);
  ++core_.counters.scan_pages;
  ++running_;
  ++core_.walks;
  ScanMerge::Bounds bounds{limits::scan_page_records_default, thresholds.scan_page_bytes,
                           request.outlined ? 0 : request.record_bytes_max, request.outlined};
  if (request.records_max > 0)
    bounds.records_max = std::min<size_t>(limits::scan_page_records_max, request.records_max);
  auto page = std::make_shared<Result<ScanMerge::Page>>();
  auto damaged = std::make_shared<std::vector<PartitionKey>>();
  auto dead = std::make_shared<std::map<PartitionKey, uint64_t>>();
  const std::shared_ptr<const EngineSnapshot> snapshot = core_.store.engine.snapshot();
  core_.store.tasks.run(
      Lane::read,
      [snapshot, sources = std::move(sources), reverse = request.reverse, page, damaged, dead,
       bounds, now = core_.expiry_time()] {
        ScanMerge merge(reverse, now);
        for (const Source& source : sources)
          merge.add(source.space, source.round, source.floor,
                    snapshot->iterate(source.range, reverse, Values::when_asked));
        *page = merge.take(bounds);
        const auto partition_of = [&sources](size_t source) {
          return partition_of_key(sources[source].range.from).value_or(PartitionKey{});
        };
        for (const size_t source : merge.damaged()) damaged->push_back(partition_of(source));
        if (!*page) return;
        uint64_t total = 0;
        for (const auto& [source, count] : (*page)->dead) {
          (*dead)[partition_of(source)] += count;
          total += count;
        }
        // A few dead records do not slow a scan, unless its pages are small.
        const size_t few = thresholds.purge_passed_min / (2 * total >= bounds.records_max ? 8 : 4);
        if (total < few) dead->clear();
      },
      // The snapshot is held here too, so that what it keeps ends on the loop.
      [this, asked, snapshot, page, damaged, dead, refilling = std::move(refilling)] {
        --core_.walks;
        --running_;
        for (const PartitionKey& partition : *damaged) core_.store.leaves.doubt(partition);
        for (const auto& [partition, count] : *dead)
          if (KeyspaceTally* tally = core_.partitions.tally.find(partition, asked.request.keyspace))
            tally->set_dead_passed(tally->dead_passed() + count);
        finish(asked, page.get(), refilling, *damaged);
        begin_waiting();
      });
}

std::vector<PartitionId> Scans::merely_unjudged(KeyspaceId id,
                                                std::vector<PartitionId> refilling) const {
  const PartitionStates& states = core_.partitions;
  const Keyspace* keyspace = states.map->keyspace(id);
  if (keyspace == nullptr) return {};
  std::erase_if(refilling, [&](PartitionId partition) {
    const PartitionKey key{keyspace->placement, partition};
    return !states.is_merely_unjudged(key) ||
           standing_of(*states.map->row(key), states.member).filling;
  });
  return refilling;
}

/// A page that lacks damaged partitions lists them as refilling, but its answer is `corrupt`. A
/// coordinator uses it only if other replicas make up for them.
void Scans::finish(const Asked& asked, Result<ScanMerge::Page>* page,
                   const std::vector<PartitionId>& refilling,
                   const std::vector<PartitionKey>& damaged) {
  const msg::ScanPage& request = asked.request;
  msg::ScanPageDone done = answer_to(request, Answer::ok, core_.epoch());
  if (!*page) {
    done.answer = answer_of(page->error());
  } else if (core_.now() >= asked.deadline) {
    done.answer = Answer::late;
  } else {
    done.records = std::move((*page)->records);
    done.exhausted = (*page)->exhausted;
    done.record_bytes = (*page)->record_bytes;
    done.refilling = refilling;
    done.unjudged = merely_unjudged(request.keyspace, refilling);
    done.outlined = request.outlined;
    done.reads_registers = request.reads_registers;
    for (const PartitionKey& partition : damaged) {
      done.answer = Answer::corrupt;
      done.refilling.push_back(partition.partition);
      std::erase(done.unjudged, partition.partition);
    }
  }
  if (!done.reads_registers || KV_PLANTED(show_before_durable))
    return core_.answers.answer(asked.asker, done);
  core_.store.durable.when_all_durable(
      [this, asker = asked.asker, done = std::move(done)](const Status& durable) mutable {
        if (!durable) done.answer = Answer::io;
        core_.answers.answer(asker, done);
      });
}

}  // namespace kv
