#include "libkv/node/requests/registers.h"

#include <algorithm>
#include <string>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"

namespace kv {

Answer Registers::admit(const msg::RegisterStep& request, Instant deadline,
                        PartitionKey* partition) const {
  if (core_.store.stopping) return Answer::busy;
  if (core_.now() >= deadline) return Answer::late;
  Placed placed;
  const Answer answer =
      core_.partitions.place(request.epoch, request.keyspace, request.key.view(), &placed);
  if (answer != Answer::ok) return answer;
  if (placed.kind != RecordKind::linearizable) return Answer::invalid;
  if (!placed.standing.holds_own()) return Answer::not_replica;
  if (core_.partitions.is_silent(placed.partition) && !KV_PLANTED(speak_with_losses))
    return Answer::refilling;
  if (core_.store.durable.failed()) return Answer::io;
  if (core_.store.durable.waiting() >= limits::requests_in_flight_max) return Answer::busy;
  *partition = placed.partition;
  return Answer::ok;
}

/// The next bid must go above it.
uint64_t Registers::time_of(const PartitionKey& partition, const msg::RegisterStep& request) const {
  const Ballot promised =
      core_.promises->of(Promises::name_of(partition, request.keyspace, request.key.view()));
  return std::max(promised.time, core_.promises->floor());
}

void Registers::refuse(Asker asker, const PartitionKey& partition, const msg::RegisterStep& request,
                       Answer why) {
  ++core_.counters.refused;
  msg::RegisterTold told;
  told.id = request.id;
  told.answer = why;
  told.epoch = core_.epoch();
  told.time = time_of(partition, request);
  core_.answers.answer(asker, told);
}

void Registers::on(Asker asker, const msg::RegisterStep& request, Instant deadline) {
  ancestry_.note(request.ballot, request.parent);
  PartitionKey partition;
  Answer answer = admit(request, deadline, &partition);
  if (answer == Answer::ok && core_.promises->waiting() >= limits::requests_in_flight_max)
    answer = Answer::busy;
  if (answer != Answer::ok) return refuse(asker, partition, request, answer);
  const Asked asked{asker, &request, deadline, partition,
                    record_key(Space::own, partition, request.keyspace, request.key.view())};
  const bool may_run =
      (request.verb == msg::RegisterVerb::read || core_.promises->covers(request.ballot.time)) &&
      (request.verb != msg::RegisterVerb::accept || core_.store.write_gate.is_open()) &&
      core_.turns.is_free(asked.engine_key);
  if (may_run) {
    if (const auto cached = core_.store.engine.get_if_cached(asked.engine_key))
      return run(asked, *cached);
  }
  const AskedPointer kept = keep(asked);
  kept ? wait(kept) : refuse(asked, Answer::busy);
}

/// Returns null if the steps that wait have used up their memory.
Registers::AskedPointer Registers::keep(const Asked& asked) const {
  const auto copy = std::make_shared<Asked>(asked);
  if (!copy->kept) copy->kept = waiting_.keep(*asked.request);
  copy->request = copy->kept.get();
  return copy->kept ? copy : nullptr;
}

void Registers::wait(const AskedPointer& asked) {
  const msg::RegisterStep& request = *asked->request;
  if (request.verb == msg::RegisterVerb::read) return take_turn(asked);
  core_.promises->when_covered(request.ballot.time, [this, asked](const Status& covered) {
    if (!covered) return refuse(*asked, Answer::io);
    if (asked->request->verb != msg::RegisterVerb::accept || core_.store.write_gate.is_open())
      return take_turn(asked);
    const bool waits =
        core_.store.write_gate.wait(asked->deadline, [this, asked] { take_turn(asked); });
    if (!waits) refuse(*asked, Answer::busy);
  });
}

void Registers::take_turn(const AskedPointer& asked) {
  const bool taken = core_.turns.run(asked->engine_key, [this, asked](const Result<Lookup>& found) {
    // The map, or what this node is there, may have changed while the step has waited.
    PartitionKey partition;
    const Answer answer = admit(*asked->request, asked->deadline, &partition);
    answer == Answer::ok ? run(*asked, found) : refuse(*asked, answer);
  });
  if (!taken) refuse(*asked, Answer::busy);
}

void Registers::go_on() {
  for (auto& [asker, queue] : awaiting_asker_) {
    // The answer of a step that waits for the disk is not counted yet.
    const size_t parked_max = core_.turns.parked() + 1;
    while (!queue.empty() && core_.turns.parked() < parked_max) {
      const AskedPointer asked = queue.front();
      const bool is_late = core_.now() >= asked->deadline;
      if (!is_late && !core_.has_taken({asker})) break;
      queue.pop_front();
      is_late ? refuse(*asked, Answer::late) : take_turn(asked);
    }
  }
  std::erase_if(awaiting_asker_, [](const auto& each) { return each.second.empty(); });
}

void Registers::run(const Asked& asked, const Result<Lookup>& found) {
  const msg::RegisterStep& request = *asked.request;
  const PartitionKey& partition = asked.partition;
  if (!found) {
    core_.note_unread(partition, found.error());
    return refuse(asked, answer_of(found.error()));
  }
  Record held;
  if (found->value) {
    auto stored = decode_stored_record(*found->value);
    if (!stored) return refuse(asked, answer_of(stored.error()));
    held = std::move(stored->record);
  }
  // Large answers would fill the memory if the asker reads them more slowly than it asks.
  if (request.verb != msg::RegisterVerb::accept &&
      held.value_bytes() > thresholds.small_answer_bytes && !core_.has_taken(asked.asker))
    return await_asker(asked);
  if (request.verb == msg::RegisterVerb::read)
    return tell(asked, std::move(held), time_of(partition, request));
  Promises& promises = *core_.promises;
  const Promises::Name name = Promises::name_of(partition, request.keyspace, request.key.view());
  const Ballot highest = std::max(promises.of(name), held.ballot);
  const bool is_outbid = request.ballot < highest || request.ballot.time < promises.floor();
  if (is_outbid && !KV_PLANTED(forget_promises)) return refuse(asked, Answer::conflict);
  if (!claim_space(asked, held)) return refuse(asked, Answer::no_space);
  promises.bind(name, request.ballot);
  ++(request.verb == msg::RegisterVerb::accept ? core_.counters.accepts : core_.counters.prepares);
  if (request.verb == msg::RegisterVerb::accept) {
    StoredRecord before;
    before.record = std::move(held);
    return accept(asked, before, found->value ? found->value->size() : 0);
  }
  tell(asked, std::move(held), request.ballot.time);
}

void Registers::await_asker(const Asked& asked) {
  std::deque<AskedPointer>& queue = awaiting_asker_[asked.asker.number];
  const AskedPointer kept = queue.size() < limits::parked_steps_max ? keep(asked) : nullptr;
  kept ? queue.push_back(kept) : refuse(asked, Answer::busy);
}

/// Returns false if the disk has no room for this prepare or accept.
bool Registers::claim_space(const Asked& asked, const Record& held) {
  const msg::RegisterStep& request = *asked.request;
  const auto reserve = [&](uint64_t bytes, Instant until) {
    return core_.lock_space.reserve(asked.engine_key, bytes, until);
  };
  const bool is_full = core_.store.refuses_values();
  if (request.verb != msg::RegisterVerb::accept) {
    if (request.locks)
      return !(is_full && request.locked_value_bytes > 0) &&
             reserve(held.value_bytes() + request.locked_value_bytes, asked.deadline);
    // This promise ends any earlier round that has reserved space.
    if (!held.intent) core_.lock_space.release(asked.engine_key);
    return true;
  }
  const uint64_t bytes = request.record.value_bytes();
  // The coordinator may not know of an intent that only this replica has.
  if (!is_full || bytes == 0 || request.settles || held.intent)
    return !request.locks || reserve(bytes, asked.deadline);
  // If the replicas differ only in their ballots, a get must write the same value again.
  return bytes == held.value_bytes() && request.record.siblings == held.siblings &&
         !core_.store.engine.uses_reserved_segments() && reserve(bytes, core_.now());
}

void Registers::accept(const Asked& asked, const StoredRecord& held, size_t held_bytes) {
  const msg::RegisterStep& request = *asked.request;
  const bool is_sound = request.record.kind == RecordKind::linearizable &&
                        request.record.siblings.size() <= 1 &&
                        request.record.ballot == request.ballot;
  if (!is_sound) return refuse(asked, Answer::invalid);
  StoredRecord stored;
  stored.record = request.record;
  const Status written = core_.replace_record(asked.engine_key, held, held_bytes, &stored);
  if (!written) return refuse(asked, answer_of(written.error()));
  core_.note_written(request.keyspace, request.key.view(), held.record, stored.record);
  tell(asked, {}, request.ballot.time);
}

/// `time` is that of the key's promise.
void Registers::tell(const Asked& asked, Record record, uint64_t time) {
  msg::RegisterTold told;
  told.id = asked.request->id;
  told.epoch = core_.epoch();
  told.time = time;
  if (const Ballot& oldest = asked.request->oldest_in_doubt; !oldest.is_none())
    told.ancestors = ancestry_.ancestors(record.ballot, oldest);
  told.record = std::move(record);
  if (asked.request->verb == msg::RegisterVerb::read) {
    told.run = core_.run;
    told.writes = core_.store.recent_writes.count();
    told.last_write = core_.store.recent_writes.last_of(asked.engine_key);
  }
  told.is_at_limit = core_.partitions.is_at_limit(asked.request->keyspace);
  told.round = core_.partitions.round_of(asked.partition);
  if (core_.store.durable.is_durable(asked.engine_key) || KV_PLANTED(show_before_durable))
    return core_.answers.answer(asked.asker, told);
  // Synced whatever the durability setting: it is what a majority counts on.
  core_.store.durable.when_all_durable(
      [this, asker = asked.asker, told = std::move(told)](const Status& durable) mutable {
        if (!durable) told.answer = Answer::io;
        core_.answers.answer(asker, told);
      });
}

}  // namespace kv
