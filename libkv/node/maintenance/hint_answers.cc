#include "libkv/node/maintenance/hint_answers.h"

#include <algorithm>
#include <string>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/protocol/messages/answer_to.h"

namespace kv {

// Listing.

struct HintAnswers::Listing {
  MapPointer map;
  MemberNumber owner = 0;
  size_t records_max = 0;
  size_t bytes = 0;
  std::vector<msg::Hint> hints;
  UnreadableHints unreadable;
  bool more = false;

  Result<bool> visit(BytesView key, BytesView value) {
    auto row = decode_hint_row(key, value);
    // One that rots must not keep the others from their owners.
    if (!row) return unreadable.pass_over(key, row.error());
    // Its keyspace was dropped, so no page could begin after it.
    if (map && map->keyspace(row->keyspace) == nullptr) return true;
    StoredHint& hint = row->hint;
    if (owner != 0 && !std::binary_search(hint.owners.begin(), hint.owners.end(), owner)) {
      return true;
    }
    const bool is_full = hints.size() == records_max ||
                         (!hints.empty() && bytes + value.size() > thresholds.scan_page_bytes);
    if (is_full) {
      more = true;
      return false;
    }
    bytes += key.size() + value.size();
    hints.push_back({row->keyspace, std::move(row->name), std::move(hint.owners),
                     std::move(hint.stored.record), hint.stored.round});
    return true;
  }
};

Answer HintAnswers::first_key(const msg::HintList& request, std::string* key) const {
  if (request.after_keyspace == 0 && request.after.empty()) {
    *key = space_range(Space::hint).from;
    return Answer::ok;
  }
  Placed placed;
  const Answer answer =
      core_.partitions.place(core_.epoch(), request.after_keyspace, request.after, &placed);
  if (answer != Answer::ok) return answer;
  *key =
      key_after(record_key(Space::hint, placed.partition, request.after_keyspace, request.after));
  return Answer::ok;
}

void HintAnswers::on(Asker asker, const msg::HintList& request, Instant deadline) {
  KeyRange range = space_range(Space::hint);
  Answer answer = first_key(request, &range.from);
  if (answer == Answer::ok && core_.walks >= limits::range_walks_max) answer = Answer::busy;
  if (answer != Answer::ok) {
    return core_.answers.answer(asker, answer_to(request, answer, core_.epoch()));
  }
  core_.requests.add(list(asker, request, std::move(range), deadline));
}

/// Reads a page of hints until the deadline, reports those that cannot be read, and answers.
Task<> HintAnswers::list(Asker asker, msg::HintList request, KeyRange range, Instant deadline) {
  Listing listing;
  listing.map = core_.partitions.map;
  listing.owner = request.owner;
  listing.records_max = thresholds.hint_page_keys;
  if (request.records_max > 0) {
    listing.records_max = std::min<size_t>(listing.records_max, request.records_max);
  }
  const uint64_t version = core_.partitions.hint_tally.version();
  RangeWalk walk(core_.store.engine, core_.store.tasks,
                 {.range = std::move(range), .skips_damage = true});
  ++core_.walks;
  do {
    co_await walk.read_slice(&listing);
  } while (walk.has_more() && core_.now() < deadline);
  --core_.walks;
  const bool is_late = core_.now() >= deadline;
  listing.unreadable.blocks = std::move(walk.result().damage);
  core_.on_unreadable_hints(listing.unreadable);
  msg::HintsListed told = answer_to(request, is_late ? Answer::late : Answer::ok, core_.epoch());
  if (!walk.result().status) told.answer = answer_of(walk.result().status.error());
  if (told.answer == Answer::ok) {
    told.hints = std::move(listing.hints);
    told.more = listing.more;
    told.clients = core_.clients.per_second();
    told.version = version;
  }
  core_.answers.answer(asker, told);
}

// Striking.

void HintAnswers::on(Asker asker, const msg::HintStrikes& request, Instant) {
  std::vector<Task<Answer>> strikes;
  for (const msg::HintStrike& strike : request.strikes)
    strikes.push_back(strike_in_turn(request.epoch, strike));
  core_.requests.add(core_.answer_after(asker, request.id, std::move(strikes)));
}

/// Waits for the hint's turn, checks that its owners have not changed meanwhile, and strikes one.
Task<Answer> HintAnswers::strike_in_turn(Epoch epoch, msg::HintStrike strike) {
  Placed placed;
  Answer answer = core_.partitions.place(epoch, strike.keyspace, strike.key.view(), &placed);
  if (answer != Answer::ok) co_return answer;
  const std::string key =
      record_key(Space::hint, placed.partition, strike.keyspace, strike.key.view());
  const Result<Lookup> found = co_await core_.turns.take(key);
  answer = core_.partitions.place(epoch, strike.keyspace, strike.key.view(), &placed);
  co_return answer == Answer::ok ? strike_one(placed.partition, key, strike, found) : answer;
}

Answer HintAnswers::strike_one(const PartitionKey& partition, const std::string& key,
                               const msg::HintStrike& strike, const Result<Lookup>& found) {
  if (!found) return answer_of(found.error());
  if (!found->value) return Answer::ok;  // Struck before.
  auto hint = decode_stored_hint(*found->value);
  if (!hint) return answer_of(hint.error());
  const auto owner = std::lower_bound(hint->owners.begin(), hint->owners.end(), strike.owner);
  if (owner == hint->owners.end() || *owner != strike.owner) return Answer::ok;
  if (digest_of(hint->stored.record) != strike.digest && !KV_PLANTED(drop_grown_hint)) {
    ++core_.counters.hints_grown;
    return Answer::ok;
  }
  hint->owners.erase(owner);
  WriteBatch batch;
  size_t bytes_after = 0;
  if (hint->owners.empty()) {
    batch.remove(key);
  } else {
    const std::string bytes = encode_stored_hint(*hint);
    bytes_after = bytes.size();
    batch.put(key, bytes);
  }
  const auto sequence = core_.store.apply(batch);
  if (!sequence) return answer_of(sequence.error());
  if (bytes_after == 0) {
    core_.note_dropped(strike.keyspace, strike.key.view(), hint->stored.record, Record());
    // A watcher may have read this hint, although the slots already had a newer value.
    core_.changes.add(strike.keyspace, strike.key.view());
  }
  core_.partitions.hint_tally.changed(partition, found->value->size(), bytes_after);
  ++core_.counters.hints_struck;
  return Answer::ok;
}

}  // namespace kv
