#include "libkv/model/clock_trim.h"

#include "libkv/base/planted.h"

namespace kv {

namespace {

size_t pairs_of(const CausalContext& clock) {
  return clock.actors().size() + clock.puts().size();
}

CausalContext needed_by_siblings(const Record& record) {
  CausalContext needed;
  needed.see(record.context.newest());
  for (const Sibling& sibling : record.siblings) {
    needed.see(Dot{sibling.dot.actor, record.context.counter_of(sibling.dot.actor)});
    if (const Attempt attempt = record.context.attempt_of(sibling.put); attempt != 0)
      needed.see(sibling.put, attempt);
  }
  return needed;
}

}  // namespace

bool has_long_clock(const Record& record, size_t pairs_max) {
  const size_t pairs = pairs_of(record.context);
  // A linearizable record keeps its last versions there.
  return pairs > pairs_max && record.kind != RecordKind::linearizable &&
         pairs_of(needed_by_siblings(record)) < pairs;
}

void trim_clock(StoredRecord* stored, MemberNumber member) {
  stored->record.context = needed_by_siblings(stored->record);
  if (!stored->mark || KV_PLANTED(keep_mark_after_trim)) return;
  if (stored->record.context.counter_of(Actor(member, stored->mark->birth)) == 0)
    stored->mark.reset();
}

}  // namespace kv
