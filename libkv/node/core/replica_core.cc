#include "libkv/node/core/replica_core.h"

#include <algorithm>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/model/token.h"
#include "libkv/node/formats/key_layout.h"

namespace kv {

ReplicaCore::ReplicaCore(Environment& the_environment, Engine& the_engine, MetaStore& the_meta,
                         MemberNumber the_member, const ReplicaSettings& the_settings,
                         ReplicaAnswers& the_answers, ReplicaSignals& the_signals,
                         Incarnation the_incarnation)
    : environment(the_environment),
      settings(the_settings),
      answers(the_answers),
      signals(the_signals),
      run(the_environment.entropy() | 1),
      began(the_environment.clock.now()),
      random(the_environment.entropy()),
      incarnation(std::move(the_incarnation)),
      turns(the_engine, the_settings.parked_steps_max),
      puts(the_environment.clock, {thresholds.dropped_puts, thresholds.refused_puts}),
      // A first start sees every record arrive, also those that were deleted before it.
      partitions(the_member, incarnation.start_number() <= 1
                                 ? std::nullopt
                                 : std::optional(the_environment.clock.wall())),
      store(the_environment, the_engine, the_meta, the_settings.durability, leaves_hooks()) {}

// Leaves are few, bounded and not waited for by anybody: they do not queue for room.
Leaves::Hooks ReplicaCore::leaves_hooks() {
  return {.apply = [this](const WriteBatch& batch) -> Status {
            KV_TRY(store.apply(batch));
            return {};
          },
          .unreadable = [this](const PartitionKey& partition,
                               const Error& error) { on_unreadable(partition, error); },
          .rows_unreadable =
              [this](const PartitionKey& partition, const Error& error) {
                environment.log.error("leaves_unreadable", {{"placement", partition.placement},
                                                            {"partition", partition.partition},
                                                            {"why", error.what}});
              },
          .is_disk_full = [this] { return store.refuses_values(); }};
}

Instant ReplicaCore::remembers_since(const PartitionKey& partition) const {
  return partitions.stands_since(partition, puts.since());
}

void ReplicaCore::note_dropped(KeyspaceId keyspace, BytesView key, const Record& before,
                               const Record& after) {
  for (const Sibling& sibling : before.siblings) {
    if (sibling_of(after, sibling.put) == nullptr)
      puts.drop(mark_of_put(keyspace, key, sibling.put));
  }
}

Status ReplicaCore::drop(const std::vector<KeyRange>& ranges) {
  turns.forget_reads();
  return store.drop(ranges);
}

Status ReplicaCore::drop_copy(const PartitionKey& partition) {
  KV_TRY(drop({partition_range(Space::leaf, partition), partition_range(Space::own, partition)}));
  partitions.tally.dropped(partition);
  return {};
}

void ReplicaCore::note_intent(const std::string& engine_key, const Record& before,
                              const Record& after) {
  if (after.intent) {
    const auto [known, is_new] = intents.try_emplace(engine_key);
    if (is_new || !before.intent.is_of(after.intent->attempt)) known->second.since = now();
    known->second.concerns_backups = after.intent.concerns_backups();
    lock_space.on_locked(engine_key, after.value_bytes());
  } else if (before.intent) {
    lock_space.release(engine_key);
    intents.erase(engine_key);
  }
  if (!before.intent.concerns_backups() || after.intent.concerns_backups()) return;
  if (ended_intents.run() == 0 || KV_PLANTED(backup_forget_ended_intents)) return;
  if (const auto key = parse_record_key(engine_key)) ended_intents.add(key->keyspace, key->name);
}

WriteBatch ReplicaCore::take_batch() {
  return std::exchange(reused_batch, {});
}

void ReplicaCore::keep_batch(WriteBatch batch) {
  if (batch.payload_bytes() > thresholds.reused_batch_bytes_max) return;
  batch.clear();
  reused_batch = std::move(batch);
}

size_t ReplicaCore::put_record(const std::string& engine_key, const StoredRecord& stored,
                               WriteBatch* batch) {
  encode_stored_record(stored, encoder);
  batch->put(engine_key, encoder.written());
  const size_t bytes = encoder.written().size();
  encoder.clear();
  return bytes;
}

Status ReplicaCore::replace_record(const std::string& engine_key, const StoredRecord& before,
                                   size_t before_bytes, const StoredRecord* after) {
  const std::optional<ParsedRecordKey> key = parse_record_key(engine_key);
  if (!key) return fail(ErrorKind::corrupt, "malformed storage key of a record");
  WriteBatch batch = take_batch();
  std::optional<Hash128> digest;
  TalliedRecord tallied;
  if (after != nullptr) {
    tallied = {after->record, engine_key.size() + put_record(engine_key, *after, &batch)};
    digest = digest_of(after->record);
  } else {
    batch.remove(engine_key);
  }
  const Leaves::Change leaf = store.leaves.plan(
      key->partition, key->keyspace, token_of(key->keyspace, key->name),
      before.record.is_empty() ? std::nullopt : std::optional(digest_of(before.record)), digest,
      &batch);
  KV_TRY(store.apply(batch));
  keep_batch(std::move(batch));
  store.leaves.changed(leaf);
  partitions.tally.changed(key->partition, key->keyspace,
                           {before.record, engine_key.size() + before_bytes}, tallied);
  static const Record kNone;
  note_intent(engine_key, before.record, after != nullptr ? after->record : kNone);
  return {};
}

Task<> ReplicaCore::answer_after(Asker asker, msg::RequestId id, std::vector<Task<Answer>> steps) {
  msg::Done done;
  done.id = id;
  for (Task<Answer>& step : steps)
    if (const Answer answer = co_await step; answer != Answer::ok) done.answer = answer;
  steps.clear();
  done.epoch = epoch();
  if (!co_await store.durable.all_durable()) done.answer = Answer::io;
  answers.answer(asker, done);
}

void ReplicaCore::on_unreadable_hints(const UnreadableHints& hints) {
  WriteBatch batch;
  for (const auto& [key, error] : hints.rows) {
    // The hints of a dropped keyspace may have been removed since they were read.
    const auto parsed = parse_record_key(key);
    if (parsed && partitions.map && partitions.map->keyspace(parsed->keyspace) == nullptr) continue;
    const PartitionKey partition = partition_of_key(key).value_or(PartitionKey{});
    if (!partitions.hint_tally.note_unreadable(partition, key)) continue;
    environment.log.error("hint_unreadable", {{"placement", partition.placement},
                                              {"partition", partition.partition},
                                              {"why", error.what}});
    const PartitionRow* row = partitions.map ? partitions.map->row(partition) : nullptr;
    if (row != nullptr) partitions.owed.incur(partition, partitions.others(*row), &batch);
  }
  for (const Error& error : hints.blocks) {
    if (!partitions.hint_tally.note_damage(error.what)) continue;
    environment.log.error("data_damaged", {{"what", error.what}});
    partitions.refilling.mark_hints_lost(&batch);
  }
  // Damage::settle_pending() writes the debts for lost hints as soon as it can.
  if (!batch.empty() && !store.apply(batch)) partitions.refilling.mark_hints_lost(&batch);
}

void ReplicaCore::note_unread(const PartitionKey& partition, const Error& why) {
  if (why.kind != ErrorKind::corrupt) return;
  store.leaves.doubt(partition);
}

void ReplicaCore::on_amnesia() {
  if (!incarnation.on_amnesia()) return;
  environment.log.warning("amnesia_met", {{"incarnation", incarnation.value()}});
  draw_incarnation_if_due();
}

void ReplicaCore::draw_incarnation_if_due() {
  if (!incarnation.is_due() || (draw_again_at_ && now() < *draw_again_at_)) return;
  store.commit(incarnation.begin_draw(), [this](const Status& written) {
    if (incarnation.end_draw(written.has_value())) {
      signals.incarnation_drawn(incarnation.value(), incarnation.start_number());
    }
    if (written) return draw_again_at_.reset();
    if (!draw_again_at_)
      environment.log.error("incarnation_not_drawn", {{"why", written.error().what}});
    draw_again_at_ = now() + limits::metadata_retry_interval;
  });
}

void ReplicaCore::on_unreadable(const PartitionKey& partition, const Error& error) {
  environment.log.error("partition_unreadable", {{"placement", partition.placement},
                                                 {"partition", partition.partition},
                                                 {"why", error.what}});
  if (error.kind == ErrorKind::corrupt && partitions.damaged.insert(partition).second)
    damage_met = true;
}

Answer answer_of(const Error& error) {
  switch (error.kind) {
    case ErrorKind::invalid:
      return Answer::invalid;
    case ErrorKind::busy:
    case ErrorKind::unavailable:  // The node is stopping, or somebody holds its manifest.
      return Answer::busy;
    case ErrorKind::no_space:
      return Answer::no_space;
    case ErrorKind::corrupt:
    case ErrorKind::format:
      return Answer::corrupt;
    default:
      return Answer::io;
  }
}

}  // namespace kv
