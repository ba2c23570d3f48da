#include "libkv/gateway/redis/key_jobs.h"

#include <algorithm>
#include <map>
#include <memory>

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
  bool has_one_key = false;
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
  if (outcome.failure && job.has_one_key) return job.respond(std::move(*outcome.failure));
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
void run_single_step(KeyJob job, SharedState& shared, Respond respond) {
  auto& [key, step] = job.parts[0].steps[0];
  KeyOperation operation{job.connection};
  operation.steps.push_back(std::move(step));
  operation.done = [respond = std::move(respond)](KeyOutcome outcome) {
    respond(std::move(outcome.failure ? *outcome.failure : outcome.replies[0]));
  };
  shared.queues.add(job.keyspace, key, std::move(operation));
}

}  // namespace

JobPart part_of(const KeyCommand& command, Arguments arguments, SharedState& shared) {
  if (auto error = check_pairs(command, arguments, shared.queues.empty_state()))
    return {.reply = *error};
  JobPart part{.spread = command.spread};
  for (Arguments& each : split_by_key(command, std::move(arguments))) {
    std::string key = each[1];
    part.steps.emplace_back(std::move(key), KeyStep{&command, std::move(each)});
  }
  return part;
}

void run_job(KeyJob job, SharedState& shared, Respond respond) {
  if (!job.is_transaction && job.parts[0].spread == KeySpread::one && !job.parts[0].steps.empty())
    return run_single_step(std::move(job), shared, std::move(respond));
  const auto running = std::make_shared<RunningJob>();
  running->bytes_of_all_jobs = shared.unfinished_reply_bytes;
  running->bytes_of_all_jobs_max = shared.settings.gateway.memory_bytes_max;
  std::map<std::string, std::pair<KeyOperation, std::vector<size_t>>> by_key;
  if (job.watched) by_key[job.watched->key].first.watched = job.watched->version;
  for (JobPart& part : job.parts) {
    if (part.steps.empty()) {
      running->parts.push_back({running->replies.size(), 1});
      running->replies.push_back(std::move(part.reply));
      continue;
    }
    const KeyCommand* command = part.steps[0].second.command;
    running->parts.push_back({running->replies.size(), part.steps.size(), part.spread,
                              command != nullptr && command->writes});
    for (auto& [key, step] : part.steps) {
      auto& [operation, places] = by_key[key];
      operation.steps.push_back(std::move(step));
      places.push_back(running->replies.size());
      running->replies.emplace_back();
    }
  }
  running->operations_left = by_key.size();
  running->has_one_key = by_key.size() == 1;
  running->is_transaction = job.is_transaction;
  running->respond = std::move(respond);
  if (by_key.empty()) return finish_job(*running);
  for (auto& [key, each] : by_key) {
    each.first.connection = job.connection;
    each.first.done = [running, places = std::move(each.second)](KeyOutcome outcome) {
      take_outcome(*running, places, std::move(outcome));
    };
    shared.queues.add(job.keyspace, key, std::move(each.first));
  }
}

}  // namespace kv::redis
