#include "libkv/gateway/http/streams.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "libkv/gateway/http/key_requests.h"

namespace kv::http {

namespace {

/// The rest of http.memory is for uploads, the cluster's frames, and the holes in the heap.
size_t reply_bytes_max(const ClientLink& link) {
  return link.memory_bytes() / 8 * 5;
}

Task<> task_for(Stream& stream, size_t value_bytes) {
  switch (stream.route.kind) {
    case Route::Kind::get:
      return get_key(stream, value_bytes);
    case Route::Kind::scan:
      if (stream.route.is_snapshot) return scan_snapshot(stream);
      if (stream.route.counts) return count_range(stream);
      return stream.route.is_page ? scan_page(stream) : scan(stream);
    case Route::Kind::watch:
      return watch(stream);
    case Route::Kind::batch_get:
      return batch_get(stream);
    default:
      return bulk_load(stream);
  }
}

void interrupt(Stream& stream, const Error& reason) {
  if (!stream.interruption) stream.interruption = reason;
  stream.changed.notify();
}

/// Returns the lag from which a reader is slow. It is shorter if many wait for memory, so that the
/// last of them gets its turn within a few seconds.
Duration lag_max(const MemoryBudget& replies) {
  const double rounds =
      static_cast<double>(replies.awaited_bytes()) / static_cast<double>(replies.capacity());
  return std::max<Duration>(250ms, std::chrono::ceil<Duration>(2s / std::max(rounds, 2.0)));
}

}  // namespace

Streams::Streams(ClientLink& link, Scheduler& scheduler, Duration timeout, size_t value_bytes_max,
                 uint64_t seed)
    : context_{link,
               scheduler,
               timeout,
               value_bytes_max,
               Random(seed),
               {scheduler, reply_bytes_max(link)},
               {scheduler, link.memory_bytes() / 8}} {}

void Streams::begin(Route route, std::shared_ptr<HttpExchange> exchange) {
  const bool expects_small_value =
      route.kind == Route::Kind::get && context_.recent_value_bytes <= Stream::kSmallBytes;
  if (expects_small_value) return get_small_value(std::move(route), std::move(exchange));
  begin_task(std::move(route), std::move(exchange));
}

void Streams::show_conflict(std::string keyspace, BytesView key, bool as_line,
                            std::shared_ptr<HttpExchange> exchange) {
  if (exchange->is_closed()) return;
  exchange->only_reads = true;
  Route route;
  route.kind = Route::Kind::get;
  route.keyspace = std::move(keyspace);
  route.key = key;
  route.siblings = as_line;
  route.follows_conflict = true;
  context_.scheduler.set_now(context_.link.now());
  begin(std::move(route), std::move(exchange));
}

/// A small value never waits for memory, and a task with its stream would cost a tenth of the rate
/// of such gets. If the value turns out to be large, a task reserves memory and reads it again.
void Streams::get_small_value(Route route, std::shared_ptr<HttpExchange> exchange) {
  msg::ClientGet get = get_for(route);
  get.reply_bytes_max = Stream::kSmallBytes;
  context_.link.send(std::move(get), [this, route = std::move(route),
                                      exchange = std::move(exchange)](const ClientReply& reply) {
    if (exchange->is_closed()) return;
    const auto& got = std::get<msg::GetDone>(reply);
    const size_t bytes = std::max(needed_bytes(reply), got.record.value_bytes());
    // The text of siblings can be several times as large as their values.
    const size_t bytes_max =
        lists_siblings(route, got) ? ResponseText::kSliceBytes : Stream::kSmallBytes;
    if (bytes <= bytes_max && got.answer != Answer::too_large)
      return exchange->respond(response_to_small_get(context_, route, exchange->request, got));
    context_.recent_value_bytes = std::max(context_.recent_value_bytes, bytes);
    context_.scheduler.set_now(context_.link.now());
    begin_task(route, exchange, std::max(Stream::kSmallBytes, with_margin(bytes)));
  });
}

void Streams::begin_task(Route route, std::shared_ptr<HttpExchange> exchange, size_t value_bytes) {
  if (route.kind == Route::Kind::get) ++gets_;
  const auto entry =
      running_.emplace(running_.end(), context_, std::move(route), std::move(exchange));
  entry->stream.interruption = stop_;
  entry->stream.exchange->on_progress = [this, entry] {
    if (!entry->stream.exchange->is_closed()) return entry->stream.changed.notify();
    if (entry->stream.route.kind == Route::Kind::get) --gets_;
    running_.erase(entry);
  };
  entry->task = task_for(entry->stream, value_bytes);
}

void Streams::begin_stop() {
  stop_ = {ErrorKind::unavailable, "kv-http is stopping"};
  for (Running& each : running_) interrupt(each.stream, *stop_);
}

void Streams::on_token_changed() {
  for (Running& each : running_)
    if (each.stream.route.kind == Route::Kind::watch)
      interrupt(each.stream, {ErrorKind::denied, "the token has changed"});
}

/// The loads share a sixteenth of the memory for their pipelines.
size_t Streams::load_bytes() const {
  return context_.load_count == 0
             ? 0
             : context_.loads.leased_bytes() + context_.link.memory_bytes() / 16;
}

void Streams::set_other_bytes(size_t bytes) {
  const size_t most = reply_bytes_max(context_.link);
  context_.replies.set_capacity(most - std::min(bytes + load_bytes(), most / 4 * 3));
}

/// While tasks wait for memory, each reader whose socket is full builds up lag. Those with too much
/// are dropped until the memory suffices, or until the rest hold too little to be the cause. A
/// large overdraft cannot wait for that.
void Streams::drop_slow_readers(Instant now) {
  constexpr Duration kCheckInterval = 50ms, kLagForgottenAfter = 5s;
  const MemoryBudget& replies = context_.replies;
  const size_t held_bytes_max = context_.link.memory_bytes() / 4 * 3;
  const bool is_due = replies.is_short() && now >= next_check_;
  if (!is_due && replies.leased_bytes() <= held_bytes_max) return;
  const bool is_new_shortage = now >= next_check_ + kLagForgottenAfter;
  if (is_due) next_check_ = now + kCheckInterval;

  std::vector<const Stream*> blocked;
  size_t held = 0, held_by_blocked = 0, largest = 0;
  for (Running& each : running_) {
    Stream& stream = each.stream;
    if (is_new_shortage) stream.lag = std::min(stream.lag, Duration());
    // A bulk load reserves no replies, so its outcome is never lost here.
    if (!stream.awaits_client() || stream.reserved_bytes() == 0) continue;
    held += stream.reserved_bytes();
    largest = std::max(largest, stream.reserved_bytes());
    if (!stream.exchange->is_blocked()) continue;
    if (is_due) stream.lag += kCheckInterval;
    held_by_blocked += stream.reserved_bytes();
    blocked.push_back(&stream);
  }
  std::ranges::sort(blocked, std::greater(), [](const Stream* stream) {
    return stream->reserved_bytes() *
           static_cast<size_t>(std::max<Duration>(stream->lag, 1ms) / 1ms);
  });
  const Duration allowed_lag = lag_max(replies);
  for (const Stream* stream : blocked) {
    const bool is_slow = replies.is_short() && stream->lag >= allowed_lag &&
                         held_by_blocked > replies.capacity() / 8;
    // One reply may be larger than all the memory.
    if (!is_slow && held <= held_bytes_max + largest) continue;
    held -= stream->reserved_bytes();
    held_by_blocked -= stream->reserved_bytes();
    const std::shared_ptr<HttpExchange> exchange = stream->exchange;
    exchange->drop("it reads slowly, and other requests need its part of http.memory");
  }
}

}  // namespace kv::http
