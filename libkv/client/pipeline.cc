#include "libkv/client/pipeline.h"

#include <algorithm>
#include <utility>

namespace kv {

std::shared_ptr<Pipeline> Pipeline::open(Client& client, Options options) {
  std::shared_ptr<Pipeline> pipeline(new Pipeline(client, std::move(options)));
  pipeline->flow_ = client.add_source(pipeline);
  return pipeline;
}

bool Pipeline::has_room() {
  if (!queue_.is_full()) return true;
  return start_more() && !queue_.is_full();
}

uint64_t Pipeline::add(ClientMessage request, size_t extra_bytes) {
  if (auto* put = std::get_if<msg::ClientPut>(&request)) put->put = client_.next_put_id();
  if (keyspace_.empty())
    keyspace_ = std::visit([](const auto& each) { return each.keyspace; }, request);
  const uint32_t partition = client_.partition_of(request);
  return queue_.add(std::move(request), partition, extra_bytes);
}

/// At most one request waits in the client, where its time runs.
bool Pipeline::start_more() {
  bool has_started = false;
  while (!client_.has_waiting(keyspace_, flow_)) {
    const Instant began = client_.now();
    std::optional<RunQueue::Next> next = queue_.next(began);
    if (!next) break;
    auto done = [pipeline = weak_from_this(), number = next->number, began](ClientReply reply) {
      if (const auto alive = pipeline.lock()) alive->on_reply(number, began, std::move(reply));
    };
    client_.start_in_flow(flow_, std::move(next->request), std::move(done), next->continues_run);
    has_started = true;
  }
  return has_started;
}

void Pipeline::on_reply(uint64_t number, Instant began, ClientReply reply) {
  const Answer answer = std::visit([](const auto& done) { return done.answer; }, reply);
  const bool has_failed = answer == Answer::unavailable || answer == Answer::unknown ||
                          answer == Answer::busy || answer == Answer::no_map;
  const Instant now = client_.now();
  if (!has_failed) served_at_ = now;
  first_failure_ = has_failed ? std::min(first_failure_, now) : Instant::max();
  if (began >= first_failure_ && now - served_at_ >= options_.gives_up_after)
    queue_.refuse_rest(
        Answer::unavailable,
        "it was not sent, because the cluster has served none of the latest requests");
  queue_.on_reply(number, std::move(reply));
  if (options_.on_reply) options_.on_reply();
}

}  // namespace kv
