#include "libkv/gateway/redis/execution/command_sequence.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/gateway/redis/execution/parted_read.h"

namespace kv::redis {

namespace {

bool is_script(const KeyStep& step) {
  return step.script != nullptr;
}

bool lists_tags(const KeyStep& step) {
  return examines_tags(*step.command);
}

/// Returns the time to start that a command gets at least, however long it has waited.
Duration time_min(Duration timeout) {
  return timeout / 8;
}

void sort_and_unique(std::vector<BytesView>* keys) {
  std::ranges::sort(*keys);
  keys->erase(std::unique(keys->begin(), keys->end()), keys->end());
}

}  // namespace

bool CommandSequence::Unit::may_write() const {
  return std::ranges::any_of(steps(), &KeyStep::may_write);
}

bool CommandSequence::Unit::may_write_several_keys() const {
  const KeyStep* first = nullptr;
  for (const KeyStep& step : steps()) {
    if (!step.may_write()) continue;
    if (first == nullptr) first = &step;
    if (!step.is_plain() || step.arguments[1] != first->arguments[1]) return true;
  }
  return false;
}

void CommandSequence::Unit::add_keys(std::vector<BytesView>* keys) const {
  for (const auto& [key, version] : job->watched()) keys->push_back(key);
  const auto add = [keys](BytesView key) {
    if (is_possible_key(key)) keys->push_back(key);
  };
  for (const KeyStep& step : steps()) {
    if (step.is_plain()) {
      add(step.arguments[1]);
    } else if (step.script) {
      std::ranges::for_each(step.arguments, add);
    } else {
      for (const size_t i : key_positions(*step.command, step.arguments)) add(step.arguments[i]);
    }
  }
}

void CommandSequence::add(KeyJob job, Respond respond) {
  const auto running = std::make_shared<RunningJob>(std::move(job), shared_, std::move(respond));
  const Unit whole{running, running->all(), shared_.link.now()};
  if (whole.steps().empty() && running->watched().empty()) {
    running->finish({}, {});
    return;
  }
  const bool is_unordered =
      !shared_.settings.keeps_order() ||
      (KV_PLANTED(redis_reorder_pipelines) && whole.range.size() == 1) ||
      (KV_PLANTED(redis_tear_reads) && !running->is_transaction() && !whole.may_write());
  if (is_unordered && running->is_separable()) {
    for (const StepRange range : running->split(true))
      waiting_.push_back({running, range, whole.added, true});
  } else {
    waiting_.push_back(whole);
  }
  advance_later();
}

/// The callbacks of operations must not call the queues.
void CommandSequence::advance_later() {
  if (!std::exchange(is_due_, true))
    shared_.due.emplace_back([self = shared_from_this()] { self->advance(); });
}

void CommandSequence::advance() {
  is_due_ = false;
  while (!waiting_.empty()) {
    Unit& first = waiting_.front();
    const bool may_overlap =
        is_unordered_ && first.is_unordered && in_flight_ < thresholds.redis_bulk_keys_at_once;
    if (in_flight_ > 0 && !may_overlap) return;
    const Instant now = shared_.link.now();
    const Duration timeout = shared_.settings.timeout;
    if (!first.first_since) first.first_since = now;
    if (is_in_doubt_) {
      fail(take_first(1)[0], behind_unknown_error());
    } else if (first.job->has_failed()) {
      const Reply error = first.job->error_for_the_rest();
      fail(take_first(1)[0], error);
    } else if (now - *first.first_since >= timeout || time_in_vain(first) >= timeout * 3 / 2) {
      fail(take_first(1)[0], waited_too_long_error(false));
    } else if (std::exchange(checks_keys_, false) && waiting_.size() > 1) {
      find_unavailable_keys();
    } else {
      is_unordered_ = first.is_unordered;
      first.reads_in_parts ? start_parted_read(take_first(1)) : start(take_first(run_length()));
    }
  }
  checks_keys_ = false;
}

/// Returns how long the unit has waited while no command got through.
Duration CommandSequence::time_in_vain(const Unit& unit) const {
  return shared_.link.now() - std::max(unit.added, served_at_);
}

CommandSequence::Run CommandSequence::take_first(size_t count) {
  const auto end = waiting_.begin() + static_cast<ptrdiff_t>(count);
  Run run(std::move_iterator(waiting_.begin()), std::move_iterator(end));
  waiting_.erase(waiting_.begin(), end);
  run_singly_ -= std::min<size_t>(run_singly_, 1);
  return run;
}

// Choosing a run.

bool CommandSequence::may_share_run(const Unit& first, const Unit& next) const {
  if (first.job->keyspace() != next.job->keyspace()) return false;
  for (const Unit* unit : {&first, &next})
    if (unit->is_unordered || !unit->job->watched().empty()) return false;
  if (shared_.queues.facts_of(first.job->keyspace()).cache_ttl == Duration()) return true;
  // A command that lists a tag first finishes its flushes, which later reads of values must see.
  return std::ranges::none_of(first.steps(), is_script) &&
         std::ranges::none_of(next.steps(), is_script) &&
         std::ranges::any_of(first.steps(), lists_tags) ==
             std::ranges::any_of(next.steps(), lists_tags);
}

/// Returns how many of the waiting units are to form the next run.
size_t CommandSequence::run_length() const {
  const Unit& first = waiting_.front();
  if (waiting_.size() == 1 || run_singly_ > 0 || !may_share_run(first, waiting_[1])) return 1;
  // In its queue, a busy key's commands share a put with those of other connections. Transactions
  // would have to take turns at it, which pays only for long ones.
  const bool avoids_busy_keys = waiting_.size() < thresholds.redis_long_run;
  const auto is_busy = [&](BytesView key) {
    return shared_.queues.is_being_written(first.job->keyspace(), key);
  };
  std::set<BytesView> keys;
  size_t length = 0, bytes = 0, on_first_keys = 0, round_trips = 0;
  bool has_busy_key = false, writes = false, needs_transaction = false;
  std::vector<BytesView> own, previous_keys;
  for (; length < std::min(waiting_.size(), run_length_max_); ++length) {
    const Unit& unit = waiting_[length];
    if (length > 0 && (!may_share_run(first, unit) || unit.job->has_failed())) break;
    for (const KeyStep& step : unit.steps()) bytes += bytes_of(step.arguments);
    own.clear();
    unit.add_keys(&own);
    sort_and_unique(&own);
    const size_t keys_before = keys.size();
    keys.insert(own.begin(), own.end());
    if (keys.size() > keys_before) {
      has_busy_key = has_busy_key || (avoids_busy_keys && std::ranges::any_of(own, is_busy));
      if (length > 0 && (has_busy_key || keys.size() > thresholds.redis_transaction_keys)) break;
      if (on_first_keys == 0) on_first_keys = length;
    }
    if (length > 0 && bytes > (keys.size() > 1 ? thresholds.redis_run_bytes : SIZE_MAX)) break;
    writes = writes || unit.may_write();
    needs_transaction = needs_transaction || own.size() != 1;
    round_trips += own != previous_keys ? 1 : 0;
    previous_keys.swap(own);
  }
  // A transaction saves round trips, but costs the cluster more for each key. So the more other
  // connections keep the cluster busy, the longer a run must be.
  const size_t round_trips_min =
      writes ? std::max(thresholds.redis_writing_run_min,
                        std::min(shared_.writes_in_flight, thresholds.redis_long_run))
             : thresholds.redis_reading_run_min;
  const bool pays = needs_transaction || round_trips >= round_trips_min;
  return pays || on_first_keys == 0 ? length : on_first_keys;
}

void CommandSequence::start(Run run) {
  const Unit first = run.front();
  const RunningJob& job = *first.job;
  const bool is_lone_step = run.size() == 1 && first.range.size() == 1;
  KeyOperation operation{.connection = connection_, .watched = job.watched()};
  operation.is_run = run.size() > 1;
  operation.is_batch = std::ranges::none_of(run, &Unit::may_write_several_keys);
  operation.may_delete_in_parts = is_lone_step && first.steps()[0].script &&
                                  !job.is_transaction() && !shared_.settings.is_always_atomic &&
                                  shared_.queues.facts_of(job.keyspace()).cache_ttl > Duration();
  std::vector<BytesView> named;
  named.reserve(run.size());
  for (const Unit& unit : run) unit.add_keys(&named);
  sort_and_unique(&named);
  std::vector<std::string> keys(named.begin(), named.end());
  if (operation.may_delete_in_parts && keys.size() > thresholds.redis_transaction_keys)
    keys.clear();
  if (keys.size() > thresholds.redis_transaction_keys)
    return on_failure(std::move(run), too_many_keys_error(thresholds.redis_transaction_keys));
  operation.steps.reserve(run.size());
  for (const Unit& unit : run) {
    for (KeyStep& step : unit.steps()) {
      // A lone step is never redone, so it needs no copy.
      if (is_lone_step) {
        operation.steps.push_back({step.command, std::move(step.arguments), step.script});
      } else {
        operation.steps.push_back(step);
      }
    }
  }
  const Duration timeout = shared_.settings.timeout;
  const Duration for_memory = job.is_split() ? Duration() : job.waited();
  operation.has_waited_for_memory = 2 * for_memory > timeout;
  // A run leaves time for probing its keys, and for redoing it.
  const Duration waited = std::max({for_memory + (shared_.link.now() - *first.first_since),
                                    operation.is_run ? timeout * 3 / 4 : Duration(),
                                    std::min(time_in_vain(first), timeout - time_min(timeout))});
  const size_t writes = operation.may_write() ? 1 : 0;
  shared_.writes_in_flight += writes;
  operation.done = [self = shared_from_this(), run = std::move(run),
                    writes](KeyOutcome outcome) mutable {
    self->shared_.writes_in_flight -= writes;
    self->on_outcome(std::move(run), std::move(outcome));
  };
  ++in_flight_;
  if (keys.size() == 1)
    return shared_.queues.add(job.keyspace(), keys[0], std::move(operation), waited);
  shared_.queues.add_transaction(job.keyspace(), keys, std::move(operation), waited);
}

void CommandSequence::start_parted_read(Run run) {
  ++in_flight_;
  const Unit& unit = run.front();
  read_in_parts(shared_, unit.job->keyspace(), unit.steps(),
                [self = shared_from_this(), run](KeyOutcome outcome) {
                  self->on_outcome(run, std::move(outcome));
                });
}

// Outcomes.

void CommandSequence::end_operation() {
  --in_flight_;
  if (!waiting_.empty()) return advance_later();
  checks_keys_ = false;
}

void CommandSequence::on_outcome(Run run, KeyOutcome outcome) {
  if (outcome.failure) {
    if (!is_unavailable(*outcome.failure)) served_at_ = shared_.link.now();
    on_failure(std::move(run), *outcome.failure);
    return end_operation();
  }
  if (outcome.listed_tags.empty() || KV_PLANTED(redis_pass_flushes))
    return finish(run, std::move(outcome));
  // A tag that looks flushed must have no entries left when the client learns of it.
  const std::string& keyspace = run.front().job->keyspace();
  const std::vector<std::string> tags = std::move(outcome.listed_tags);
  const auto on_flushed = [self = shared_from_this(), run,
                           outcome = std::move(outcome)](const std::optional<Reply>& failure) {
    if (!failure) return self->finish(run, outcome);
    const std::string why = "an earlier flush of this tag may be unfinished: " + failure->text;
    self->on_failure(run, outcome.has_written ? unknown_error(why) : unavailable_error(why));
    self->end_operation();
  };
  shared_.queues.flushes().finish_for(keyspace, tags, on_flushed);
}

void CommandSequence::finish(const Run& run, KeyOutcome outcome) {
  served_at_ = shared_.link.now();
  run_length_max_ = std::min(run_length_max_ + run_length_max_ / 8 + 1, kRunLengthMax);
  shared_.counters.lookups.hits += outcome.lookups.hits;
  shared_.counters.lookups.misses += outcome.lookups.misses;
  if (outcome.is_aborted) {
    run.front().job->abort();
  } else {
    std::span<Reply> replies = outcome.replies;
    for (const Unit& unit : run) {
      if (unit.job->finish(unit.range, replies.first(unit.range.size()))) begin_doubt();
      replies = replies.subspan(unit.range.size());
    }
  }
  end_operation();
}

void CommandSequence::on_failure(Run run, const Reply& error) {
  if (is_unknown(error)) {
    const Reply for_reads = unavailable_error("a write beside it has failed");
    for (const Unit& unit : run) fail(unit, unit.may_write() ? error : for_reads);
    return;
  }
  const Unit first = run.front();
  checks_keys_ = is_unavailable(error) && !first.is_unordered;
  if (run.size() > 1) {
    // A command that uses up its time must not do so in one run after another.
    const std::optional<Limit> limit = limit_of(error);
    if (is_unavailable(error) || limit == Limit::script_time || limit == Limit::transaction_time) {
      run_singly_ = run.size();
    } else {
      run_length_max_ = run.size() / 2;
    }
    return put_back(std::move(run));
  }
  if (!first.reads_in_parts && first.job->reads_in_parts_after(error)) {
    run.front().reads_in_parts = true;
    run.front().first_since.reset();
    return put_back(std::move(run));
  }
  if (!first.job->splits_after(error)) return fail(first, error);
  if (first.job->is_all_or_nothing()) ++shared_.counters.not_atomic_too_large;
  Run parts;
  for (const StepRange range : first.job->split(false))
    parts.push_back({first.job, range, first.added});
  put_back(std::move(parts));
}

void CommandSequence::begin_doubt() {
  is_in_doubt_ = shared_.settings.keeps_order() && !KV_PLANTED(redis_continue_after_unknown);
}

void CommandSequence::fail(const Unit& unit, const Reply& error) {
  if (is_unknown(error)) begin_doubt();
  if (unit.job->fail(unit.range, error)) begin_doubt();
}

/// Fails those of the first units whose keys cannot be read.
void CommandSequence::find_unavailable_keys() {
  struct Search {
    Run run;
    size_t reads_left = 0;
    std::map<std::string, Reply, std::less<>> failures = {};
  };
  const std::string keyspace = waiting_.front().job->keyspace();
  std::vector<BytesView> named;
  size_t count = 0;
  while (count < waiting_.size() && named.size() < kRunLengthMax &&
         waiting_[count].job->keyspace() == keyspace)
    waiting_[count++].add_keys(&named);
  const std::set<std::string> keys(named.begin(), named.end());
  const size_t singly = run_singly_;
  Run run = take_first(count);
  const auto search = std::make_shared<Search>(Search{std::move(run), keys.size() + 1});
  const auto on_read = [self = shared_from_this(), search, singly] {
    if (--search->reads_left > 0) return;
    Run others;
    for (Unit& unit : search->run) {
      std::vector<BytesView> own;
      unit.add_keys(&own);
      const auto failed =
          std::ranges::find_if(own, [&](BytesView key) { return search->failures.contains(key); });
      if (failed == own.end()) {
        others.push_back(std::move(unit));
      } else {
        self->fail(unit, search->failures.find(*failed)->second);
      }
    }
    self->run_singly_ = search->failures.empty() ? singly : 0;
    // Commands that have arrived meanwhile could make the next run fail, too.
    if (!others.empty()) self->run_length_max_ = std::min(self->run_length_max_, others.size());
    self->put_back(std::move(others));
    self->end_operation();
  };
  ++in_flight_;
  is_unordered_ = false;
  const Duration timeout = shared_.settings.timeout;
  for (const std::string& key : keys) {
    const auto done = [search, key, on_read](const KeyOutcome& outcome) {
      // A command that overwrites the key does not need the time.
      if (outcome.failure && outcome.failure->cause != Cause::disputed_time)
        search->failures.emplace(key, *outcome.failure);
      on_read();
    };
    shared_.queues.add(keyspace, key, {.connection = connection_, .done = done},
                       timeout - time_min(timeout));
  }
  on_read();
}

void CommandSequence::put_back(Run run) {
  waiting_.insert(waiting_.begin(), std::move_iterator(run.begin()), std::move_iterator(run.end()));
}

}  // namespace kv::redis
