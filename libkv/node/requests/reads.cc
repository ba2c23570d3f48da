#include "libkv/node/requests/reads.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/protocol/messages/answer_to.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

struct Reads::ReadStep {
  Asker asker;
  msg::Read request;
  Instant deadline;
  Placed placed;
  bool wants_hint = false;
  bool has_waited = false;
  bool is_of_register = false;  // As of the beginning.
  Record record;
  Round round = 0;
  std::unique_ptr<const msg::FindPut> search;  // What it is for, if not for a Read.
  Instant extended_until{};                    // Of the put's other tries.
  bool is_overtaken = false;
};

struct Reads::FetchStep {
  Asker asker;
  msg::Fetched answer;
  size_t missing = 0;
  size_t bytes = 0;
};

Reads::Reads(ReplicaCore& core) : core_(core), self_(std::make_shared<Reads*>(this)) {}

template <typename Then>
void Reads::look_up(const std::string& key, Then&& then) {
  if (const auto cached = core_.store.engine.get_if_cached(key)) return then(*cached);
  look_up_on_disk(key, std::forward<Then>(then));
}

void Reads::look_up_on_disk(const std::string& key, LookedUp then) {
  if (on_disk_ >= limits::disk_reads_max) {
    return then(fail(ErrorKind::busy, "too many reads wait for the disk"));
  }
  ++on_disk_;
  ++core_.counters.reads_on_disk;
  core_.store.engine.get(key, [alive = std::weak_ptr<Reads*>(self_),
                               then = std::move(then)](const Result<Lookup>& found) {
    const auto self = alive.lock();
    if (!self) return;
    --(*self)->on_disk_;
    then(found);
  });
}

// Reading for coordinators.

void Reads::on(Asker asker, const msg::Read& request, Instant deadline) {
  auto step = spare_step_ ? std::move(spare_step_) : std::make_shared<ReadStep>();
  step->asker = asker;
  step->request = request;
  step->deadline = deadline;
  begin_read(step);
  if (step.use_count() > 1) return;  // It waits.
  step->request.key = {};
  step->record = {};
  spare_step_ = std::move(step);
}

void Reads::begin_read(const std::shared_ptr<ReadStep>& step) {
  const msg::Read& request = step->request;
  Answer answer =
      core_.partitions.place(request.epoch, request.keyspace, request.key.view(), &step->placed);
  if (answer == Answer::ok && core_.now() >= step->deadline) answer = Answer::late;
  if (answer == Answer::ok && !step->placed.standing.any()) answer = Answer::not_replica;
  if (answer == Answer::ok && request.durable && core_.store.durable.failed()) answer = Answer::io;
  if (answer != Answer::ok) return tell_read(*step, answer);
  ++core_.counters.reads;
  const PartitionKey partition = step->placed.partition;
  step->record.kind = step->placed.kind;
  step->round = core_.partitions.round_of(partition);
  step->is_of_register = request.durable && speaks_in_rounds(step->placed);
  step->wants_hint = !step->is_of_register && core_.partitions.hint_tally.may_hold(partition);
  if (!step->placed.standing.holds_own()) return read_hint(step);
  set_record_key(&key_, Space::own, partition, request.keyspace, request.key.view());
  if (const auto cached = core_.store.engine.get_if_cached(key_)) return take_own(step, *cached);
  read_from_disk(step);
}

/// REQUIRES: key_ is the step's key.
void Reads::read_from_disk(const std::shared_ptr<ReadStep>& step) {
  if (!disk_.allows_more() || (!step->has_waited && !awaiting_disk_.empty())) {
    --core_.counters.reads;
    return wait_in(awaiting_disk_, step);
  }
  disk_.start();
  look_up_on_disk(key_, [this, step](const Result<Lookup>& found) {
    disk_.end(found, !awaiting_disk_.empty());
    take_own(step, found);
  });
}

void Reads::take_own(const std::shared_ptr<ReadStep>& step, const Result<Lookup>& found) {
  if (!found) core_.note_unread(step->placed.partition, found.error());
  if (!found) return tell_read(*step, answer_of(found.error()));
  if (found->value) {
    auto stored = decode_stored_record(*found->value);
    if (!stored) return tell_read(*step, answer_of(stored.error()));
    step->record = std::move(stored->record);
  }
  read_hint(step);
}

/// The terms on which Registers answers for a key.
bool Reads::speaks_in_rounds(const Placed& placed) const {
  return placed.kind == RecordKind::linearizable && placed.standing.holds_own() &&
         !core_.store.stopping && !core_.partitions.is_silent(placed.partition);
}

void Reads::read_hint(const std::shared_ptr<ReadStep>& step) {
  if (!step->wants_hint) return finish_read(step);
  const std::string key = record_key(Space::hint, step->placed.partition, step->request.keyspace,
                                     step->request.key.view());
  look_up(key, [this, step](const Result<Lookup>& found) {
    if (!found) return tell_read(*step, answer_of(found.error()));
    if (found->value) {
      const auto hint = decode_stored_hint(*found->value);
      if (!hint) return tell_read(*step, answer_of(hint.error()));
      if (!core_.partitions.is_stale(step->placed.partition, *hint)) {
        step->record = merge(step->record, hint->stored.record);
        if (!KV_PLANTED(read_hints_in_the_own_round))
          step->round = std::min(step->round, hint->stored.round);
      }
    }
    finish_read(step);
  });
}

void Reads::finish_read(const std::shared_ptr<ReadStep>& step) {
  // The map may have changed while a block was read: then this member may not be who it was asked
  // as.
  const msg::Read& request = step->request;
  Answer answer =
      core_.partitions.place(request.epoch, request.keyspace, request.key.view(), &step->placed);
  if (answer == Answer::ok && core_.now() >= step->deadline) answer = Answer::late;
  if (answer != Answer::ok || !request.durable || is_durable(*step) ||
      (step->is_of_register && KV_PLANTED(show_before_durable)))
    return tell_when_taken(step, answer);
  core_.store.durable.when_all_durable([this, step](const Status& durable) {
    tell_when_taken(step, durable ? Answer::ok : Answer::io);
  });
}

bool Reads::is_durable(const ReadStep& step) const {
  const auto is_durable = [&](Space space) {
    return core_.store.durable.is_durable(
        record_key(space, step.placed.partition, step.request.keyspace, step.request.key.view()));
  };
  return is_durable(Space::own) && (!step.wants_hint || is_durable(Space::hint));
}

/// An asker that leaves answers untaken gets no more large ones: they would fill the memory.
void Reads::tell_when_taken(const std::shared_ptr<ReadStep>& step, Answer answer) {
  const bool is_small = answer != Answer::ok || step->search || step->request.digest_only ||
                        step->record.value_bytes() <= thresholds.small_answer_bytes;
  if (is_small || core_.has_taken(step->asker)) return tell_read(*step, answer);
  step->record = {};  // It is read anew.
  wait_in(awaiting_asker_[step->asker.number], step);
}

/// A read that finds the queue full gets no answer, so its coordinator asks again. After a refusal,
/// that would count a fallback in this replica's place.
void Reads::wait_in(Queue& queue, const std::shared_ptr<ReadStep>& step) {
  if (queue.size() < limits::disk_reads_max) return queue.push_back(step);
  ++core_.counters.refused;
}

void Reads::go_on() {
  const auto begin_first = [this](Queue& queue) {
    const std::shared_ptr<ReadStep> step = std::move(queue.front());
    queue.pop_front();
    step->has_waited = true;
    begin_read(step);
  };
  const auto is_late = [this](const Queue& queue) {
    return core_.now() >= queue.front()->deadline;
  };
  for (auto& [asker, queue] : awaiting_asker_)
    while (!queue.empty() && (is_late(queue) || (core_.has_taken({asker}) && disk_.allows_more())))
      begin_first(queue);
  std::erase_if(awaiting_asker_, [](const auto& each) { return each.second.empty(); });
  while (!awaiting_disk_.empty() && (disk_.allows_more() || is_late(awaiting_disk_)))
    begin_first(awaiting_disk_);
}

void Reads::tell_read(ReadStep& step, Answer answer) {
  if (step.search) return tell_found(step, answer);
  msg::ReadDone done = answer_to(step.request, answer, core_.epoch());
  if (answer == Answer::ok) {
    done.round = step.round;
    done.digest = digest_of(step.record);
    const uint64_t bytes = step.record.value_bytes();
    const uint64_t bytes_max = step.request.record_bytes_max;
    done.has_record = !step.request.digest_only && (bytes_max == 0 || bytes <= bytes_max);
    if (!done.has_record && (!step.request.digest_only || bytes > thresholds.large_record_bytes))
      done.record_bytes = bytes;
    if (done.has_record) done.record = std::move(step.record);
    done.refilling = step.placed.standing.filling || core_.partitions.in_doubt ||
                     (step.placed.standing.slot &&
                      core_.partitions.lacks_keys(step.request.keyspace, step.placed.partition) &&
                      !KV_PLANTED(serve_while_refilling));
    done.is_of_register = step.is_of_register && speaks_in_rounds(step.placed);
    done.unjudged =
        !step.placed.standing.filling && core_.partitions.is_merely_unjudged(step.placed.partition);
  } else {
    ++core_.counters.refused;
  }
  core_.answers.answer(step.asker, done);
}

// Searching for a put.

// The refusal comes first: else an attempt could be made between the look and the answer.
void Reads::on(Asker asker, const msg::FindPut& request, Instant deadline) {
  const uint64_t mark = mark_of_put(request.keyspace, request.key.view(), request.put);
  const auto end_of = [now = core_.now()](Duration left) {
    return now + std::min(left, limits::request_timeout_max);
  };
  const Instant until = end_of(std::max(request.earlier_left, request.extended_left));
  const bool refuses =
      KV_PLANTED(forget_refusals) || core_.puts.refuse(mark, request.attempt, until);
  auto step = std::make_shared<ReadStep>();
  step->asker = asker;
  step->deadline = deadline;
  step->search = std::make_unique<const msg::FindPut>(request);
  step->request.id = request.id;
  step->request.epoch = request.epoch;
  step->request.keyspace = request.keyspace;
  step->request.key = request.key;
  if (!refuses) return tell_found(*step, Answer::busy);
  // A later try that has searched here does not know of this extension, and may succeed any moment.
  step->is_overtaken =
      request.extended_left > Duration::zero() && core_.puts.refuses(mark, request.attempt + 1);
  step->extended_until =
      core_.puts.note_extension(mark, request.attempt / msg::kAttemptsPerTry,
                                step->is_overtaken ? Instant() : end_of(request.extended_left));
  begin_read(step);
}

void Reads::tell_found(const ReadStep& step, Answer answer) {
  const msg::FindPut& search = *step.search;
  msg::PutFound found = answer_to(search, answer, core_.epoch());
  if (answer != Answer::ok) {
    ++core_.counters.refused;
    return core_.answers.answer(step.asker, found);
  }
  const Record& record = step.record;
  const uint64_t mark = mark_of_put(search.keyspace, search.key.view(), search.put);
  const bool was_dropped = core_.puts.has_dropped(mark) && !KV_PLANTED(forget_dropped);
  const auto begun = core_.instant_of(search.begun);
  const bool would_know = begun && *begun >= core_.remembers_since(step.placed.partition);
  found.may_have_forgotten = !would_know;
  found.extended_left = std::max(step.extended_until - core_.now(), Duration::zero());
  // A fallback that has handed the put's hint over has nothing of it to show.
  if (knows_put(record, search.put) || (was_dropped && step.placed.standing.holds_own())) {
    found.known = msg::PutKnown::yes;
    found.record = record;
    found.round = step.round;
  } else if ((would_know && !was_dropped && !step.is_overtaken) || KV_PLANTED(always_sure)) {
    found.known = msg::PutKnown::no;
  }
  core_.answers.answer(step.asker, found);
}

// Fetching for repairs.

void Reads::on(Asker asker, const msg::Fetch& request, Instant) {
  auto step = std::make_shared<FetchStep>();
  step->asker = asker;
  step->answer = answer_to(request, Answer::ok, core_.epoch());
  step->answer.clients = core_.clients.per_second();
  const size_t count = request.keys.size();
  if (count > limits::repair_keys_per_page) {
    return core_.answers.answer(asker, answer_to(request, Answer::invalid, core_.epoch()));
  }
  step->answer.records.resize(count);
  step->missing = count + 1;  // One for this loop, so that it ends only once.
  for (size_t i = 0; i < count; ++i) {
    const msg::KeyName& name = request.keys[i];
    msg::FetchedRecord& told = step->answer.records[i];
    Placed placed;
    told.answer = core_.partitions.place(request.epoch, name.keyspace, name.key.view(), &placed);
    if (told.answer == Answer::ok && !placed.standing.holds_own()) {
      told.answer = Answer::not_replica;
    }
    if (told.answer != Answer::ok) {
      --step->missing;
      continue;
    }
    told.record.kind = placed.kind;
    told.round = core_.partitions.round_of(placed.partition);
    told.silent = core_.partitions.is_silent(placed.partition);
    look_up(record_key(Space::own, placed.partition, name.keyspace, name.key.view()),
            [this, step, i, partition = placed.partition](const Result<Lookup>& found) {
              if (!found) core_.note_unread(partition, found.error());
              fetched_one(step, i, found);
            });
  }
  if (--step->missing == 0) finish_fetch(step);
}

void Reads::fetched_one(const std::shared_ptr<FetchStep>& step, size_t index,
                        const Result<Lookup>& found) {
  msg::FetchedRecord& told = step->answer.records[index];
  if (!found) {
    told.answer = answer_of(found.error());
  } else if (found->value) {
    const size_t bytes = found->value->size();
    auto stored = decode_stored_record(*found->value);
    if (!stored) {
      told.answer = answer_of(stored.error());
    } else if (step->bytes > 0 && step->bytes + bytes > thresholds.fetch_bytes) {
      told.answer = Answer::busy;  // One answer has a bound: to be fetched again.
    } else {
      step->bytes += bytes;
      told.record = std::move(stored->record);
    }
  }
  if (--step->missing == 0) finish_fetch(step);
}

// Who fetched it need not bring it back here: as with the answers about trees, it must not be lost.
void Reads::finish_fetch(const std::shared_ptr<FetchStep>& step) {
  core_.store.durable.when_all_durable([this, step](const Status& durable) {
    if (!durable) {
      step->answer.answer = Answer::io;
      step->answer.records.clear();
    }
    core_.answers.answer(step->asker, step->answer);
  });
}

// Explaining.

void Reads::explain(KeyspaceId keyspace, const SharedBytes& key,
                    std::function<void(const KeyFacts&)> done) {
  auto facts = std::make_shared<KeyFacts>();
  facts->epoch = core_.epoch();
  Placed placed;
  facts->answer = core_.partitions.place(core_.epoch(), keyspace, key.view(), &placed);
  if (facts->answer != Answer::ok) return done(*facts);
  facts->partition = placed.partition;
  facts->standing = placed.standing;
  facts->leaf = leaf_of_key(core_.partitions.map->partition_bits, keyspace, key.view());
  facts->round = core_.partitions.round_of(placed.partition);
  facts->refilling = core_.partitions.refilling.contains(placed.partition);
  const auto look_at_hint = [this, facts, keyspace, key, done = std::move(done)] {
    const std::string hint_key = record_key(Space::hint, facts->partition, keyspace, key.view());
    look_up(hint_key, [facts, done](const Result<Lookup>& found) {
      if (!found) {
        facts->answer = answer_of(found.error());
      } else if (found->value) {
        auto hint = decode_stored_hint(*found->value);
        if (hint) facts->hint = std::move(*hint);
        if (!hint) facts->answer = Answer::corrupt;
      }
      done(*facts);
    });
  };
  look_up(record_key(Space::own, placed.partition, keyspace, key.view()),
          [facts, look_at_hint](const Result<Lookup>& found) {
            if (!found) {
              facts->answer = answer_of(found.error());
            } else {
              facts->own_found_in = found->found_in;
              facts->own_level = found->level;
            }
            if (found && found->value) {
              auto own = decode_stored_record(*found->value);
              if (own) facts->own = std::move(*own);
              if (!own) facts->answer = Answer::corrupt;
            }
            look_at_hint();
          });
}

}  // namespace kv
