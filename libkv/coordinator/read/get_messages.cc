#include "libkv/coordinator/read/get_messages.h"

#include <algorithm>
#include <utility>

#include "libkv/base/contains.h"

namespace kv {

namespace {

/// Returns the lag above which a replica is clearly slower than the fastest remote one.
Duration lag_limit(const Plan& plan) {
  Duration least = limits::request_timeout_max;
  for (const Slot& slot : plan.list.slots) {
    const Candidate& reader = plan.candidate(reader_of(slot));
    if (reader.distance != 0 && reader.live) least = std::min(least, reader.lag);
  }
  return 2 * least + 5ms;
}

}  // namespace

Readers readers_of(const Plan& plan, QuorumRule::Slots slots) {
  Readers readers;
  const auto rank = [limit = lag_limit(plan)](const Candidate& c) {
    return std::tuple(read_rank(c), c.slow, !c.near || c.lag > limit ? c.quick : Duration(),
                      c.distance);
  };
  const auto is_before = [&](const Candidate* a, const Candidate* b) {
    return rank(*a) < rank(*b);
  };
  for (size_t i = 0; i < plan.list.slots.size(); ++i) {
    const Candidate* reader = &plan.candidate(reader_of(plan.list.slots[i]));
    if ((slots >> i & 1) == 0 || contains(readers, reader)) continue;
    readers.insert(std::upper_bound(readers.begin(), readers.end(), reader, is_before), reader);
  }
  return readers;
}

void show_record(Record record, const Plan& plan, WallTime now, msg::GetDone* done) {
  done->epoch = plan.epoch();
  done->record.kind = plan.keyspace->record_kind();
  done->record.context = std::move(record.context);
  if (record.siblings.size() == 1 && !record.siblings[0].is_dead(now)) {
    done->record.siblings = std::move(record.siblings);
    return;
  }
  for (const size_t index : visible_siblings(record, now))
    done->record.siblings.push_back(record.siblings[index]);
  done->hides_equal = living_siblings(record, now).size() > done->record.siblings.size();
  if (done->record.siblings.empty()) done->answer = Answer::not_found;
}

}  // namespace kv
