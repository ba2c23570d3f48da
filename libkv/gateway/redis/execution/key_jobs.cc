#include "libkv/gateway/redis/execution/key_jobs.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"

namespace kv::redis {

namespace {

/// A job whose operations are under way.
struct RunningJob {
  struct Part {
    size_t first = 0, count = 0;  ///< Of `replies`.
    KeySpread spread = KeySpread::one;
    bool writes = false;
  };
  std::vector<Part> parts;
  std::vector<Reply> replies;
  size_t reply_bytes = 0;
  std::vector<size_t> places;  ///< For each step, the index of its reply.
  size_t operations_left = 1;
  bool is_transaction = false;
  bool is_one_operation = true;
  bool has_written = false;
  Respond respond;
  std::string keyspace;
  PartedFlushes* flushes = nullptr;  ///< Null unless scripts can flush the keyspace in parts.
  std::vector<std::string> listed_tags;
  std::shared_ptr<size_t> bytes_of_all_jobs;
  size_t bytes_of_all_jobs_max = 0;

  RunningJob() = default;
  RunningJob(const RunningJob&) = delete;
  RunningJob& operator=(const RunningJob&) = delete;
  ~RunningJob() { *bytes_of_all_jobs -= reply_bytes; }
};

Reply reply_of_part(const RunningJob::Part& part, std::span<Reply> replies) {
  const auto failed = std::ranges::find_if(replies, &Reply::is_error);
  const auto is_refused = [](const Reply& reply) {
    return reply.is_error() && !reply.text.starts_with("UNKNOWN");
  };
  if (part.writes && part.count > 1 && failed != replies.end() &&
      !std::ranges::all_of(replies, is_refused))
    return Reply::error("UNKNOWN some of the keys may not have been written: " + failed->text);
  return join_replies(part.spread, replies);
}

void finish_job(RunningJob& job) {
  Reply all = Reply::array();
  for (const RunningJob::Part& part : job.parts)
    all.items.push_back(
        reply_of_part(part, std::span(job.replies).subspan(part.first, part.count)));
  job.respond(std::move(job.is_transaction ? all : all.items.front()));
}

/// A tag that looks flushed must have no entries left when the client learns of it.
void finish_after_flushes(const std::shared_ptr<RunningJob>& job) {
  if (job->flushes == nullptr || job->listed_tags.empty() || KV_PLANTED(redis_pass_flushes))
    return finish_job(*job);
  job->flushes->finish_for(
      job->keyspace, job->listed_tags, [job](const std::optional<Reply>& failure) {
        if (!failure) return finish_job(*job);
        job->respond(
            Reply::error(std::string(job->has_written ? "UNKNOWN" : "TRYAGAIN") +
                         " an earlier flush of this tag may be unfinished: " + failure->text));
      });
}

/// `places` says where in the job's replies those of the operation belong.
void take_outcome(const std::shared_ptr<RunningJob>& running, const std::vector<size_t>& places,
                  KeyOutcome outcome) {
  RunningJob& job = *running;
  if (outcome.is_aborted) return job.respond({Reply::Kind::null_array});
  if (outcome.failure && job.is_one_operation) return job.respond(*outcome.failure);
  for (size_t i = 0; i < places.size(); ++i) {
    Reply& reply = job.replies[places[i]];
    reply = outcome.failure ? *outcome.failure : std::move(outcome.replies[i]);
    const size_t bytes = reply.bytes();
    if (reply.has_data() && job.reply_bytes > kReplyBytesMax) {
      reply = reply_too_large_error();
    } else if (reply.has_data() && *job.bytes_of_all_jobs + bytes > job.bytes_of_all_jobs_max) {
      reply =
          limit_error("the command was carried out, but its reply does not fit into redis.memory");
    } else {
      job.reply_bytes += bytes;
      *job.bytes_of_all_jobs += bytes;
    }
  }
  job.has_written = job.has_written || outcome.has_written || outcome.failure;
  job.listed_tags.insert(job.listed_tags.end(), outcome.listed_tags.begin(),
                         outcome.listed_tags.end());
  if (--job.operations_left == 0) finish_after_flushes(running);
}

bool is_plain_step(const KeyJob& job, const SharedState& shared) {
  if (job.is_transaction || job.parts[0].spread != KeySpread::one || job.parts[0].steps.empty())
    return false;
  const KeyStep& step = job.parts[0].steps[0];
  return step.is_plain() && (shared.queues.facts_of(job.keyspace).cache_ttl == Duration() ||
                             !examines_tags(*step.command));
}

/// The usual case, which needs no bookkeeping.
void run_plain_step(KeyJob job, SharedState& shared, Respond respond) {
  KeyOperation operation{job.connection, std::move(job.parts[0].steps)};
  operation.done = [respond = std::move(respond)](KeyOutcome outcome) {
    respond(std::move(outcome.failure ? *outcome.failure : outcome.replies[0]));
  };
  const std::string key = operation.steps[0].arguments[1];
  shared.queues.add(job.keyspace, key, std::move(operation), job.waited);
}

/// How a job's steps depend on each other.
struct JobShape {
  std::vector<std::string> keys;  ///< Sorted, and each once. Empty unless it may be atomic.
  bool must_be_atomic = false;
  bool has_unknown_keys =
      false;  ///< A script may use the other steps' keys without declaring them.
};

JobShape shape_of(const KeyJob& job) {
  JobShape shape{{}, job.must_be_atomic || !job.watched.empty()};
  for (const JobPart& part : job.parts)
    for (const KeyStep& step : part.steps) {
      shape.must_be_atomic = shape.must_be_atomic || (!step.is_plain() && step.keys().size() != 1);
      shape.has_unknown_keys = shape.has_unknown_keys || step.may_use_undeclared_keys;
    }
  if (!shape.must_be_atomic && !shape.has_unknown_keys && !job.should_be_atomic) return shape;
  std::set<std::string> keys;
  for (const auto& [key, version] : job.watched) keys.insert(key);
  for (const JobPart& part : job.parts)
    for (const KeyStep& step : part.steps)
      for (std::string& key : step.keys()) keys.insert(std::move(key));
  shape.keys.assign(keys.begin(), keys.end());
  return shape;
}

/// Returns all steps of the job, and notes in `running` where their replies belong.
std::vector<KeyStep> take_steps(KeyJob& job, RunningJob* running) {
  std::vector<KeyStep> steps;
  for (JobPart& part : job.parts) {
    if (part.steps.empty()) {
      running->parts.push_back({running->replies.size(), 1});
      running->replies.push_back(std::move(part.reply));
      continue;
    }
    const KeyCommand* command = part.steps[0].command;
    running->parts.push_back({running->replies.size(), part.steps.size(), part.spread,
                              command != nullptr && command->writes});
    for (KeyStep& step : part.steps) {
      steps.push_back(std::move(step));
      running->places.push_back(running->replies.size());
      running->replies.emplace_back();
    }
  }
  return steps;
}

/// Makes an operation for each key. REQUIRES: these are all steps of the job, each on one key.
KeyOperations split_by_keys(std::vector<KeyStep> steps, uint64_t connection,
                            const std::shared_ptr<RunningJob>& running) {
  std::map<std::string, std::vector<size_t>> by_key;
  for (size_t i = 0; i < steps.size(); ++i)
    by_key[steps[i].is_plain() ? steps[i].arguments[1] : steps[i].keys()[0]].push_back(i);
  KeyOperations operations;
  operations.reserve(by_key.size());
  for (auto& [key, indices] : by_key) {
    KeyOperation& operation = operations.emplace_back(key, KeyOperation{connection}).second;
    for (size_t& index : indices) {
      operation.steps.push_back(std::move(steps[index]));
      index = running->places[index];
    }
    operation.done = [running, places = std::move(indices)](KeyOutcome outcome) {
      take_outcome(running, places, std::move(outcome));
    };
  }
  running->operations_left = operations.size();
  running->is_one_operation = operations.size() == 1;
  return operations;
}

void run_for_each_key(const KeyJob& job, std::vector<KeyStep> steps,
                      const std::shared_ptr<RunningJob>& running, SharedState& shared) {
  KeyOperations operations = split_by_keys(std::move(steps), job.connection, running);
  if (operations.size() > thresholds.redis_bulk_arguments)
    return shared.queues.add_bulk(job.keyspace, std::move(operations));
  for (auto& [key, operation] : operations)
    shared.queues.add(job.keyspace, key, std::move(operation), job.waited);
}

}  // namespace

JobPart part_of(const KeyCommand& command, Arguments arguments, SharedState& shared) {
  if (auto error = check_pairs(command, arguments, shared.queues.empty_state({})))
    return {.reply = *error};
  if (command.spread == KeySpread::together && key_positions(command, arguments).empty())
    return {.reply = command.run_together({}, arguments)};
  JobPart part{.spread = command.spread};
  for (Arguments& each : split_by_key(command, std::move(arguments)))
    part.steps.push_back({&command, std::move(each)});
  return part;
}

void run_job(KeyJob job, SharedState& shared, Respond respond) {
  if (is_plain_step(job, shared)) return run_plain_step(std::move(job), shared, std::move(respond));
  JobShape shape = shape_of(job);
  const bool has_parted_flushes = shared.queues.facts_of(job.keyspace).cache_ttl > Duration();
  const bool may_delete_in_parts = has_parted_flushes && !job.is_transaction &&
                                   !job.parts[0].steps.empty() && job.parts[0].steps[0].script;
  if (may_delete_in_parts && shape.keys.size() > thresholds.redis_bulk_arguments)
    shape.keys.clear();
  const bool is_too_large = shape.keys.size() > thresholds.redis_transaction_keys;
  if (is_too_large && shape.must_be_atomic)
    return respond(too_many_keys_error(thresholds.redis_transaction_keys));
  // A part that was refused has no steps, so `shape` lacks its keys.
  if (job.is_transaction)
    for (const JobPart& part : job.parts)
      if (is_size_error(part.reply)) return respond(part.reply);
  const auto running = std::make_shared<RunningJob>();
  running->bytes_of_all_jobs = shared.unfinished_reply_bytes;
  running->bytes_of_all_jobs_max = shared.settings.gateway.memory_bytes_max;
  running->is_transaction = job.is_transaction;
  running->respond = std::move(respond);
  if (has_parted_flushes) {
    running->keyspace = job.keyspace;
    running->flushes = &shared.queues.flushes();
  }
  std::vector<KeyStep> steps = take_steps(job, running.get());
  if (steps.empty() && job.watched.empty()) return finish_job(*running);
  // A large MULTI may be split even if it has a script with unknown keys.
  constexpr size_t kUnsplitKeysMax = 128;
  const bool may_split =
      !shape.must_be_atomic && (!shape.has_unknown_keys || shape.keys.size() > kUnsplitKeysMax);
  if (is_too_large || (may_split && (shape.keys.size() <= 1 || !job.should_be_atomic))) {
    if (is_too_large && job.should_be_atomic) ++shared.counters.not_atomic_too_large;
    return run_for_each_key(job, std::move(steps), running, shared);
  }
  KeyOperation operation{job.connection, std::move(steps), std::move(job.watched)};
  operation.may_delete_in_parts = may_delete_in_parts;
  operation.done = [running](KeyOutcome outcome) {
    take_outcome(running, running->places, std::move(outcome));
  };
  if (may_split) {
    operation.split = [running, connection = job.connection,
                       &counters = shared.counters](std::vector<KeyStep> all) {
      ++counters.not_atomic_too_large;
      return split_by_keys(std::move(all), connection, running);
    };
  }
  if (shape.keys.size() == 1)
    return shared.queues.add(job.keyspace, shape.keys[0], std::move(operation), job.waited);
  shared.queues.add_transaction(job.keyspace, shape.keys, std::move(operation), job.waited);
}

Reply reply_to_exec(Reply reply, size_t commands, bool has_watch) {
  if (!reply.is_error() || commands == 0) return reply;
  // After WATCH, an application takes phpredis's false to mean that nothing was changed.
  const auto is = [&reply](BytesView code) { return reply.text.starts_with(code); };
  const bool is_repeated = limit_of(reply) || is("UNKNOWN ") ||
                           (!has_watch && (is("TRYAGAIN ") || is("NOPERM ") || is("OOM ")));
  return is_repeated ? Reply::array(std::vector<Reply>(commands, reply)) : reply;
}

}  // namespace kv::redis
