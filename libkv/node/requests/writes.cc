#include "libkv/node/requests/writes.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/model/clock_trim.h"
#include "libkv/model/value_strip.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/protocol/messages/answer_to.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

namespace {

/// True if this node's clock would set the value's expiry, or decide whether it wins.
bool needs_time(const msg::Mint& request, RecordKind kind) {
  return kind == RecordKind::last_write_wins ||
         (request.ttl > Duration::zero() && request.expires_at == WallTime());
}

/// Returns true if a put has created the key, or made its values longer.
bool grows(const Record& before, const Record& after) {
  return std::ranges::all_of(before.siblings, &Sibling::tombstone) ||
         after.value_bytes() > before.value_bytes();
}

}  // namespace

// Admission. Everything that can be refused without knowing what lies there.

Answer Writes::admit_role(const PartitionKey& partition, const Standing& standing,
                          const msg::Members& hint_for) const {
  if (hint_for.empty()) return standing.slot ? Answer::ok : Answer::not_replica;
  if (!standing.fallback) return Answer::not_replica;
  const PartitionRow& row = *core_.partitions.map->row(partition);
  const bool all_own = std::all_of(hint_for.begin(), hint_for.end(),
                                   [&](MemberNumber owner) { return is_slot(row, owner); });
  return all_own ? Answer::ok : Answer::invalid;
}

Answer Writes::admit_content(const msg::Mint& request, const Placed& placed) const {
  if (request.value.size() > core_.settings.value_bytes_max) return Answer::invalid;
  if (request.attempt == 0 || request.ttl < Duration::zero()) return Answer::invalid;
  if (core_.store.refuses_values() && !request.tombstone) return Answer::no_space;
  if (!core_.incarnation.is_ready()) return Answer::busy;
  if (core_.time_is_disputed && needs_time(request, placed.kind)) return Answer::busy;
  if (!request.hint_for.empty()) return Answer::ok;
  if (!placed.standing.mints) return Answer::not_replica;
  if (KV_PLANTED(serve_while_refilling)) return Answer::ok;
  // Whether it has lost what it would mint over is not known yet.
  const PartitionStates& states = core_.partitions;
  if (states.in_doubt && !states.doubt_is_overdue) return Answer::busy;
  const bool is_whole = !states.in_doubt && !states.refilling.contains(placed.partition);
  return is_whole || request.last_resort ? Answer::ok : Answer::refilling;
}

Answer Writes::admit_content(const msg::Merge& request, const Placed& placed) const {
  if (!request.record.is_empty() && request.record.kind != placed.kind) return Answer::invalid;
  if (core_.store.refuses_values() && request.record.value_bytes() > 0) return Answer::no_space;
  // No voter may know of this start, and another directory could take its place unnoticed.
  if (core_.partitions.in_doubt && !request.tentative && !KV_PLANTED(acknowledge_in_doubt))
    return core_.partitions.doubt_is_overdue ? Answer::refilling : Answer::busy;
  // It was read before a purge that has happened here.
  const bool as_hint = !request.hint_for.empty();
  if (request.round < core_.partitions.floor_of(placed.partition, as_hint, placed.kind))
    return Answer::stale_round;
  return Answer::ok;
}

template <typename Request>
Answer Writes::admit(const Request& request, Instant deadline, Place* place) const {
  if (core_.store.stopping) return Answer::busy;
  if (core_.now() >= deadline) return Answer::late;
  Placed placed;
  Answer answer =
      core_.partitions.place(request.epoch, request.keyspace, request.key.view(), &placed);
  if (answer != Answer::ok) return answer;
  // Linearizable keys are written in rounds (registers.h). Copies of what was agreed on come as
  // merges; there are no hints.
  const bool is_copy = std::is_same_v<Request, msg::Merge> && request.hint_for.empty();
  if (placed.kind == RecordKind::linearizable && !is_copy) return Answer::invalid;
  answer = admit_role(placed.partition, placed.standing, request.hint_for);
  if (answer != Answer::ok) return answer;
  place->partition = placed.partition;
  place->token = placed.token;
  place->kind = placed.kind;
  place->keyspace = request.keyspace;
  place->space = request.hint_for.empty() ? Space::own : Space::hint;
  return admit_content(request, placed);
}

/// A hint is never provisional, since it counts as a fallback's anyway.
bool Writes::is_provisional(const Place& place) const {
  const PartitionStates& states = core_.partitions;
  return place.space == Space::own && !KV_PLANTED(acknowledge_as_whole) &&
         (states.in_doubt || states.lacks_keys(place.keyspace, place.partition));
}

template <typename Request>
void Writes::refuse(Asker asker, const Request& request, Answer why) {
  ++core_.counters.refused;
  if (why == Answer::stale_round) ++core_.counters.refused_stale_round;
  auto told = answer_to(request, why, core_.epoch());
  if constexpr (requires { told.now; }) told.now = core_.time();
  if constexpr (requires { told.stops; }) told.stops = core_.store.stopping;
  core_.answers.answer(asker, told);
}

// These two end a write for which the queues are full. After *busy*, a coordinator would give this
// replica up and count a fallback. It retries a mint that was *late*, and a merge that has no
// answer.

void Writes::shed(Asker asker, const msg::Mint& request) {
  ++core_.counters.writes_shed;
  // Once the other replicas have had their chance, silence makes the coordinator pause.
  if (request.attempt % msg::kAttemptsPerTry < 3) refuse(asker, request, Answer::late);
}

void Writes::shed(Asker asker, const msg::Merge& request) {
  ++core_.counters.writes_shed;
  if (!request.tentative || !request.hint_for.empty()) refuse(asker, request, Answer::busy);
}

template <typename Request>
void Writes::begin(Asker asker, const Request& request, Instant deadline,
                   void (Writes::*run)(const Step<Request>&, const Result<Lookup>&)) {
  if (core_.store.write_gate.is_open())
    return enter<Request>(asker, request, nullptr, deadline, run);
  Place place;
  const Answer answer = admit(request, deadline, &place);
  if (answer != Answer::ok) return refuse(asker, request, answer);
  const auto kept = waiting_.keep(request);
  const bool waits =
      kept && core_.store.write_gate.wait(deadline, [this, asker, kept, deadline, run] {
        enter(asker, *kept, kept, deadline, run);
      });
  if (!waits) shed(asker, request);
}

template <typename Request>
void Writes::enter(Asker asker, const Request& request, std::shared_ptr<const Request> kept,
                   Instant deadline,
                   void (Writes::*run)(const Step<Request>&, const Result<Lookup>&)) {
  Place place;
  Answer answer = admit(request, deadline, &place);
  if (answer == Answer::ok && core_.store.durable.failed()) answer = Answer::io;
  if (answer == Answer::ok && core_.store.durable.waiting() >= limits::requests_in_flight_max)
    return shed(asker, request);
  if (answer != Answer::ok) return refuse(asker, request, answer);
  place.name = request.key;
  place.engine_key = record_key(place.space, place.partition, place.keyspace, request.key.view());
  if (core_.turns.is_free(place.engine_key)) {
    if (const auto found = core_.store.engine.get_if_cached(place.engine_key))
      return (this->*run)({asker, request, std::move(place)}, *found);
  }
  // What has waited for room is kept already.
  if (kept == nullptr) kept = waiting_.keep(request);
  if (kept == nullptr) return shed(asker, request);
  place.name = kept->key;
  const bool taken = core_.turns.run(
      place.engine_key, [this, asker, kept, deadline, place, run](const Result<Lookup>& found) {
        Place again;
        const Answer still = admit(*kept, deadline, &again);
        if (still != Answer::ok) return refuse(asker, *kept, still);
        (this->*run)({asker, *kept, place}, found);
      });
  if (!taken) shed(asker, *kept);
}

Result<Writes::Held> Writes::decode(const Place& place, const Result<Lookup>& found) const {
  if (!found) return fail(found.error());
  Held held;
  held.hint.stored.record.kind = place.kind;
  if (!found->value) return held;
  held.stored_bytes = found->value->size();
  if (place.space == Space::hint) {
    KV_ASSIGN(StoredHint hint, decode_stored_hint(*found->value));
    if (core_.partitions.is_stale(place.partition, hint)) return held;
    held.hint = std::move(hint);
  } else {
    KV_ASSIGN(held.hint.stored, decode_stored_record(*found->value));
  }
  if (held.hint.stored.record.kind != place.kind) {
    return fail(ErrorKind::corrupt, "a stored record is not of its keyspace's kind");
  }
  held.digest = digest_of(held.hint.stored.record);
  return held;
}

template <typename Request>
void Writes::cannot_read(const Step<Request>& step, const Error& why) {
  if (step.place.space == Space::own) core_.note_unread(step.place.partition, why);
  refuse(step.asker, step.request, answer_of(why));
}

// Minting.

void Writes::on(Asker asker, const msg::Mint& request, Instant deadline) {
  begin(asker, request, deadline, &Writes::run_mint);
}

void Writes::run_mint(const Step<msg::Mint>& step, const Result<Lookup>& found) {
  const msg::Mint& request = step.request;
  const auto held = decode(step.place, found);
  if (!held) return cannot_read(step, held.error());
  const uint64_t mark = mark_of_put(request.keyspace, request.key.view(), request.put);
  if (core_.puts.refuses(mark, request.attempt)) return refuse(step.asker, request, Answer::late);
  if (core_.puts.has_dropped(mark) && !KV_PLANTED(forget_dropped)) {
    // A fallback may have handed the put's hint over. Another put's may lie there now.
    const Record& record = held->hint.stored.record;
    const bool is_here = step.place.space == Space::own || knows_put(record, request.put);
    if (!is_here || record.is_empty()) return refuse(step.asker, request, Answer::late);
    return tell_repeated(step, held->hint.stored);
  }
  StoredHint after = held->hint;
  bool repeated = false;
  const Answer minted = mint_into(&after.stored, step.place, request, &repeated);
  if (minted != Answer::ok) return refuse(step.asker, request, minted);
  if (repeated) return tell_repeated(step, held->hint.stored);
  // A fallback cannot know whether the key exists. The budget for hints bounds what it accepts.
  const bool is_limited = request.must_not_grow || (step.place.space == Space::own &&
                                                    core_.partitions.is_at_limit(request.keyspace));
  if (is_limited && !request.tombstone && grows(held->hint.stored.record, after.stored.record))
    return refuse(step.asker, request, Answer::denied);
  if (step.place.space == Space::hint) {
    const Round here = core_.partitions.round_of(step.place.partition);
    after.stored.round = held->digest ? std::min(held->hint.stored.round, here) : here;
    after.join_owners(request.hint_for);
  }
  const auto written = write(step.place, *held, after, request.owed);
  if (!written) return refuse(step.asker, request, answer_of(written.error()));
  ++core_.counters.mints;
  note_written(step.place, *held, after);
  tell_made(step, std::move(after.stored), false);
  core_.store.durable.when_durable(written->sequence, mint_durable(step));
}

Answer Writes::mint_into(StoredRecord* stored, const Place& place, const msg::Mint& request,
                         bool* repeated) {
  const WallTime now = core_.environment.clock.wall();
  MintRequest asked;
  asked.mode = request.mode;
  asked.context = request.context;
  asked.put = request.put;
  asked.attempt = request.attempt;
  asked.tombstone = request.tombstone;
  asked.value = request.value;
  if (request.expires_at != WallTime()) {
    asked.expiry = request.expires_at;
  } else if (request.ttl > Duration::zero()) {
    asked.expiry = now + std::chrono::ceil<std::chrono::microseconds>(request.ttl);
  }
  asked.kind = place.kind;
  asked.restores = request.restores;
  Minter minter{core_.partitions.member, core_.incarnation.value(), core_.settings.siblings_max,
                core_.settings.siblings_bytes_max};
  if (!core_.time_is_disputed) minter.expiry_time = now;
  const MintOutcome outcome = kv::mint(stored, asked, minter, now, core_.random);
  watch_siblings(place, stored->record);
  *repeated = outcome == MintOutcome::repeated;
  if (outcome == MintOutcome::amnesia) {
    core_.on_amnesia();
    return Answer::busy;  // Until another incarnation is drawn: then the mark does not count.
  }
  if (outcome == MintOutcome::too_many_siblings) return Answer::too_many_siblings;
  if (outcome == MintOutcome::too_far_ahead) return Answer::invalid;
  return Answer::ok;
}

/// Warns of a key that has over half of the siblings, or of their bytes, at which puts are refused.
void Writes::watch_siblings(const Place& place, const Record& record) {
  const size_t siblings = record.siblings.size();
  if (siblings < 2 || (siblings <= core_.settings.siblings_max / 2 &&
                       record.value_bytes() <= core_.settings.siblings_bytes_max / 2))
    return;
  ++core_.counters.puts_near_sibling_limit;
  if (core_.now() < next_sibling_warning_) return;
  next_sibling_warning_ = core_.now() + 10s;
  core_.environment.log.warning("many_siblings",
                                {{"keyspace", core_.partitions.map->keyspace(place.keyspace)->name},
                                 {"key", place.name.view()},
                                 {"siblings", siblings},
                                 {"bytes", record.value_bytes()}});
}

void Writes::tell_made(const Step<msg::Mint>& step, StoredRecord stored, bool repeated) {
  msg::MintMade made;
  made.id = step.request.id;
  made.epoch = core_.epoch();
  made.record = std::move(stored.record);
  made.round = step.place.space == Space::hint ? stored.round
                                               : core_.partitions.round_of(step.place.partition);
  made.repeated = repeated;
  made.provisional = is_provisional(step.place);
  made.now = core_.time();
  core_.answers.answer(step.asker, made);
}

void Writes::tell_repeated(const Step<msg::Mint>& step, const StoredRecord& held) {
  // The repetition may name slots that the first did not.
  const auto sequence = write_owed(step.place.partition, step.request.owed);
  if (!sequence) return refuse(step.asker, step.request, answer_of(sequence.error()));
  tell_made(step, held, true);
  core_.store.durable.when_all_durable(mint_durable(step));
}

DurableQueue::Then Writes::mint_durable(const Step<msg::Mint>& step) {
  return tell_when_durable({step.asker, step.request.id, true, {}, nullptr});
}

// Merging.

void Writes::on(Asker asker, const msg::Merge& request, Instant deadline) {
  begin(asker, request, deadline, &Writes::run_merge);
}

void Writes::run_merge(const Step<msg::Merge>& step, const Result<Lookup>& found) {
  const auto held = decode(step.place, found);
  if (!held) return cannot_read(step, held.error());
  StoredHint after = held->hint;
  bool changed = join(&after, step.request.record);
  if (step.place.space == Space::hint && !after.stored.record.is_empty()) {
    changed = join_hint(&after, held->digest.has_value(), step.request) || changed;
  }
  Written written{0, held->digest.value_or(Hash128{})};
  if (changed) {
    const auto done = write(step.place, *held, after, step.request.owed);
    if (!done) return refuse(step.asker, step.request, answer_of(done.error()));
    written = *done;
    if (!KV_PLANTED(ring_only_for_mints)) note_written(step.place, *held, after);
  } else {
    const auto sequence = write_owed(step.place.partition, step.request.owed);
    if (!sequence) return refuse(step.asker, step.request, answer_of(sequence.error()));
    written.sequence = *sequence;
    if (!held->digest) written.digest = digest_of(after.stored.record);
  }
  // Covered here when it came: it has been here all the same.
  core_.note_dropped(step.place.keyspace, step.place.name.view(), step.request.record,
                     after.stored.record);
  ++core_.counters.merges;
  if (!changed) ++core_.counters.merges_unchanged;
  acknowledge(step, after.stored.record, written);
}

bool Writes::join(StoredHint* hint, const Record& incoming) {
  const Minter self{core_.partitions.member, core_.incarnation.value(), core_.settings.siblings_max,
                    core_.settings.siblings_bytes_max};
  // Until another incarnation is drawn nothing is minted; merging is harmless.
  if (shows_amnesia(hint->stored, incoming.context, self)) core_.on_amnesia();
  return merge_into(&hint->stored, incoming);
}

// Owners add up; the round is the lowest of the parts, and never raised.
bool Writes::join_hint(StoredHint* hint, bool existed, const msg::Merge& request) {
  bool changed = hint->join_owners(request.hint_for);
  if (!existed || request.round < hint->stored.round) {
    hint->stored.round = request.round;
    changed = true;
  }
  return changed;
}

void Writes::acknowledge(const Step<msg::Merge>& step, const Record& held, const Written& written) {
  Acknowledgement merged{step.asker, step.request.id, false, written.digest, nullptr};
  merged.provisional = is_provisional(step.place);
  const Record& incoming = step.request.record;
  CausalContext older =
      step.request.deletes ? siblings_to_delete(incoming, held) : older_siblings(incoming, held);
  if (!older.empty()) merged.older = std::make_unique<CausalContext>(std::move(older));
  auto tell = tell_when_durable(std::move(merged));
  // What was found unchanged may itself not be durable yet.
  if (written.sequence == 0) return core_.store.durable.when_all_durable(std::move(tell));
  core_.store.durable.when_durable(written.sequence, std::move(tell));
}

/// The durable queue calls in the order of its waiters. So the call need not hold the
/// acknowledgement, which would cost an allocation.
DurableQueue::Then Writes::tell_when_durable(Acknowledgement acknowledgement) {
  unsent_.push_back(std::move(acknowledgement));
  return [this](const Status& durable) {
    tell(unsent_.front(), durable ? Answer::ok : Answer::io);
    unsent_.pop_front();
  };
}

void Writes::tell(const Acknowledgement& acknowledgement, Answer answer) {
  if (acknowledgement.is_of_mint)
    return core_.answers.answer(acknowledgement.asker,
                                msg::MintDurable{acknowledgement.id, answer});
  msg::Merged merged;
  merged.id = acknowledgement.id;
  merged.answer = answer;
  merged.epoch = core_.epoch();
  merged.provisional = acknowledgement.provisional;
  merged.older_remain = acknowledgement.older != nullptr;
  if (merged.older_remain) merged.older = *acknowledgement.older;
  merged.digest = acknowledgement.digest;
  core_.answers.answer(acknowledgement.asker, merged);
}

void Writes::take_over(const PartitionKey& partition, KeyspaceId keyspace, const SharedBytes& name,
                       const StoredHint& hint, std::function<void(Answer)> then) {
  if (core_.partitions.is_stale(partition, hint)) return then(Answer::stale_round);
  Place place{partition,
              token_of(keyspace, name.view()),
              hint.stored.record.kind,
              keyspace,
              name,
              Space::own,
              record_key(Space::own, partition, keyspace, name.view())};
  const std::string key = place.engine_key;
  const bool taken = core_.turns.run(
      key, [this, place = std::move(place), record = hint.stored.record,
            then](const Result<Lookup>& found) { run_take_over(place, record, found, then); });
  if (!taken) then(Answer::busy);
}

void Writes::run_take_over(const Place& place, const Record& incoming, const Result<Lookup>& found,
                           const std::function<void(Answer)>& then) {
  if (core_.store.stopping) return then(Answer::busy);
  // The map may have taken the keyspace or the partition away while the key was parked.
  if (core_.partitions.map->keyspace(place.keyspace) == nullptr) return then(Answer::not_found);
  const PartitionRow* row = core_.partitions.map->row(place.partition);
  if (row == nullptr || !is_slot(*row, core_.partitions.member)) return then(Answer::not_replica);
  if (core_.partitions.outdated.contains(place.partition)) return then(Answer::busy);
  const auto held = decode(place, found);
  if (!held) return then(answer_of(held.error()));
  StoredHint after = held->hint;
  if (!join(&after, incoming)) return then(Answer::ok);
  const auto written = write(place, *held, after, {});
  if (written) note_written(place, *held, after);
  then(written ? Answer::ok : answer_of(written.error()));
}

// Writing.

Result<Writes::Written> Writes::write(const Place& place, const Held& before,
                                      const StoredHint& after, const msg::Members& owed) {
  const bool is_hint = place.space == Space::hint;
  WriteBatch batch = core_.take_batch();
  size_t stored_bytes = 0;
  if (is_hint) {
    const std::string bytes = encode_stored_hint(after);
    stored_bytes = bytes.size();
    KV_TRY(check_hint_budget(place, before, after, stored_bytes));
    batch.put(place.engine_key, bytes);
  } else {
    stored_bytes = core_.put_record(place.engine_key, after.stored, &batch);
  }
  incur(place.partition, owed, &batch);
  const Hash128 digest = digest_of(after.stored.record);
  if (is_hint) {
    KV_ASSIGN(const Sequence sequence, core_.store.apply(batch));
    core_.keep_batch(std::move(batch));
    note_dropped(place, before, after);
    core_.partitions.hint_tally.changed(place.partition, before.stored_bytes, stored_bytes);
    core_.partitions.hint_tally.note_expiry(strippable_at(after.stored.record));
    return Written{sequence, digest};
  }
  const Leaves::Change leaf = core_.store.leaves.plan(place.partition, place.keyspace, place.token,
                                                      before.digest, digest, &batch);
  KV_ASSIGN(const Sequence sequence, core_.store.apply(batch));
  core_.keep_batch(std::move(batch));
  note_dropped(place, before, after);
  const size_t key_bytes = place.engine_key.size();
  core_.partitions.tally.changed(place.partition, place.keyspace,
                                 {before.hint.stored.record, key_bytes + before.stored_bytes},
                                 {after.stored.record, key_bytes + stored_bytes});
  core_.note_intent(place.engine_key, before.hint.stored.record, after.stored.record);
  if (has_long_clock(after.stored.record, core_.settings.clock_pairs_max))
    core_.partitions.tally.note_long_clock(place.partition, core_.environment.clock.wall());
  core_.store.leaves.changed(leaf);
  return Written{sequence, digest};
}

void Writes::note_written(const Place& place, const Held& before, const StoredHint& after) {
  core_.note_written(place.keyspace, place.name.view(), before.hint.stored.record,
                     after.stored.record);
}

void Writes::note_dropped(const Place& place, const Held& before, const StoredHint& after) {
  core_.note_dropped(place.keyspace, place.name.view(), before.hint.stored.record,
                     after.stored.record);
}

// Over the budget a new hint is refused, and its owners are owed a repair; what was acknowledged
// stays.
Status Writes::check_hint_budget(const Place& place, const Held& before, const StoredHint& after,
                                 size_t bytes_after) {
  if (bytes_after <= before.stored_bytes) return {};
  const uint64_t more = bytes_after - before.stored_bytes;
  if (core_.partitions.hint_tally.bytes() + more <= core_.settings.hint_bytes_max) return {};
  ++core_.counters.hints_refused;
  KV_TRY(write_owed(place.partition, after.owners));
  return fail(ErrorKind::no_space, "hints are over their budget");
}

Result<Sequence> Writes::write_owed(const PartitionKey& partition, const msg::Members& owed) {
  WriteBatch batch;
  incur(partition, owed, &batch);
  if (batch.empty()) return Sequence{0};
  return core_.store.apply(batch);
}

void Writes::incur(const PartitionKey& partition, const msg::Members& members, WriteBatch* batch) {
  if (members.empty()) return;
  const PartitionRow* row = core_.partitions.map->row(partition);
  msg::Members slots;
  for (const MemberNumber member : members) {
    if (row != nullptr && member != core_.partitions.member && is_slot(*row, member))
      slots.push_back(member);
  }
  core_.partitions.owed.incur(partition, slots, batch);
}

}  // namespace kv
