#include "libkv/gateway/redis/execution/key_jobs.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>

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
  size_t operations_left = 0;
  bool is_transaction = false;
  bool is_one_operation = false;
  Respond respond;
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

/// `places` says where in the job's replies those of the operation belong.
void take_outcome(RunningJob& job, const std::vector<size_t>& places, KeyOutcome outcome) {
  if (outcome.is_aborted) return job.respond({Reply::Kind::null_array});
  if (outcome.failure && job.is_one_operation) return job.respond(std::move(*outcome.failure));
  for (size_t i = 0; i < places.size(); ++i) {
    Reply& reply = job.replies[places[i]];
    reply = outcome.failure ? *outcome.failure : std::move(outcome.replies[i]);
    const size_t bytes = reply.bytes();
    if (reply.has_data() && job.reply_bytes > kReplyBytesMax) {
      reply = reply_too_large_error();
    } else if (reply.has_data() && *job.bytes_of_all_jobs + bytes > job.bytes_of_all_jobs_max) {
      reply = Reply::error(
          "ERR the command was carried out, but its reply does not fit into redis.memory");
    } else {
      job.reply_bytes += bytes;
      *job.bytes_of_all_jobs += bytes;
    }
  }
  if (--job.operations_left == 0) finish_job(job);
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

/// Returns the job's keys if it is to run as one operation.
std::optional<std::vector<std::string>> keys_if_atomic(const KeyJob& job) {
  bool is_needed = job.must_be_atomic || !job.watched.empty(), has_unknown_keys = false;
  for (const JobPart& part : job.parts)
    for (const KeyStep& step : part.steps) {
      is_needed = is_needed || (!step.is_plain() && step.keys().size() != 1);
      has_unknown_keys = has_unknown_keys || step.may_use_undeclared_keys;
    }
  // A script may use the keys of the other commands without declaring them.
  if (!is_needed && !has_unknown_keys) return std::nullopt;
  std::set<std::string> keys;
  for (const auto& [key, version] : job.watched) keys.insert(key);
  for (const JobPart& part : job.parts)
    for (const KeyStep& step : part.steps)
      for (std::string& key : step.keys()) keys.insert(std::move(key));
  if (!is_needed && keys.size() > limits::transaction_keys_max) return std::nullopt;
  return std::vector(keys.begin(), keys.end());
}

/// Operations by their keys, each with the places of its replies in the job's.
using JobOperations = std::map<std::string, std::pair<KeyOperation, std::vector<size_t>>>;

/// The one operation of an atomic job gets the empty key.
JobOperations split_job(KeyJob& job, bool is_atomic, RunningJob* running) {
  JobOperations by_key;
  if (is_atomic) by_key[""].first.watched = std::move(job.watched);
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
      auto& [operation, places] = by_key[is_atomic         ? ""
                                         : step.is_plain() ? step.arguments[1]
                                                           : step.keys()[0]];
      operation.steps.push_back(std::move(step));
      places.push_back(running->replies.size());
      running->replies.emplace_back();
    }
  }
  return by_key;
}

}  // namespace

JobPart part_of(const KeyCommand& command, Arguments arguments, SharedState& shared) {
  if (auto error = check_pairs(command, arguments, shared.queues.empty_state()))
    return {.reply = *error};
  if (command.spread == KeySpread::together && key_positions(command, arguments).empty())
    return {.reply = command.run_together({}, arguments)};
  JobPart part{.spread = command.spread};
  for (Arguments& each : split_by_key(command, std::move(arguments)))
    part.steps.push_back({&command, std::move(each)});
  return part;
}

void run_job(KeyJob job, SharedState& shared, Respond respond) {
  if (!job.is_transaction && job.parts[0].spread == KeySpread::one && !job.parts[0].steps.empty() &&
      job.parts[0].steps[0].is_plain())
    return run_plain_step(std::move(job), shared, std::move(respond));
  const std::optional<std::vector<std::string>> keys = keys_if_atomic(job);
  if (keys && keys->size() > 1 && !shared.has_transactions(job.keyspace))
    return respond(
        job.watched.empty()
            ? needs_transactions_error("CROSSSLOT these keys would have to be used atomically")
            : one_watched_key_error());
  if (keys && keys->size() > limits::transaction_keys_max) return respond(too_many_keys_error());
  // A part that was refused has no steps, so `keys` lacks its keys.
  if (job.is_transaction && shared.has_transactions(job.keyspace))
    for (const JobPart& part : job.parts)
      if (is_size_error(part.reply)) return respond(part.reply);
  const auto running = std::make_shared<RunningJob>();
  running->bytes_of_all_jobs = shared.unfinished_reply_bytes;
  running->bytes_of_all_jobs_max = shared.settings.gateway.memory_bytes_max;
  JobOperations by_key = split_job(job, keys.has_value(), running.get());
  running->operations_left = by_key.size();
  running->is_one_operation = by_key.size() == 1;
  running->is_transaction = job.is_transaction;
  running->respond = std::move(respond);
  if (by_key.empty()) return finish_job(*running);
  for (auto& [key, each] : by_key) {
    KeyOperation& operation = each.first;
    operation.connection = job.connection;
    operation.done = [running, places = std::move(each.second)](KeyOutcome outcome) {
      take_outcome(*running, places, std::move(outcome));
    };
    if (keys && keys->size() != 1) {
      shared.queues.add_transaction(job.keyspace, *keys, std::move(operation), job.waited);
    } else {
      shared.queues.add(job.keyspace, keys ? keys->front() : key, std::move(operation), job.waited);
    }
  }
}

Reply one_watched_key_error() {
  return needs_transactions_error(
      "CROSSSLOT with WATCH, a transaction may use only the one watched key");
}

}  // namespace kv::redis
