#include "libkv/gateway/http/stream.h"

#include <algorithm>
#include <utility>

#include "libkv/gateway/http/ask.h"
#include "libkv/gateway/http/key_requests.h"

namespace kv::http {

namespace {

/// A client that reads at this rate builds up no lag.
Duration time_to_read(size_t bytes) {
  constexpr int64_t kBytesPerSecond = 4 << 20;
  return Duration(1s) * static_cast<int64_t>(bytes) / kBytesPerSecond;
}

size_t memory_of(const Record& record) {
  return record.siblings.size() * sizeof(Sibling) + record.value_bytes();
}

/// A view keeps its whole frame in memory, with the replies to other requests.
void copy_out_of_frame(ClientReply* reply) {
  const auto copy_values = [](Record& record) {
    for (Sibling& sibling : record.siblings)
      sibling.value = SharedBytes::copy_of(sibling.value.view());
  };
  if (auto* got = std::get_if<msg::GetDone>(reply)) return copy_values(got->record);
  for (msg::KeyRecord& found : std::get<msg::ScanDone>(*reply).records) {
    found.key = SharedBytes::copy_of(found.key.view());
    copy_values(found.record);
  }
}

}  // namespace

HttpResponse stream_head(const char* content_type) {
  // nginx would otherwise hold the lines back until its buffer is full.
  return {
      200,
      {{"Content-Type", content_type}, {"Cache-Control", "no-store"}, {"X-Accel-Buffering", "no"}}};
}

size_t memory_of(const ClientReply& reply) {
  const auto* got = std::get_if<msg::GetDone>(&reply);
  return got != nullptr ? memory_of(got->record)
                        : memory_of(std::get<msg::ScanDone>(reply).records);
}

size_t memory_of(const std::vector<msg::KeyRecord>& records) {
  size_t bytes = 0;
  for (const msg::KeyRecord& found : records)
    bytes += sizeof found + found.key.size() + memory_of(found.record);
  return bytes;
}

size_t needed_bytes(const ClientReply& reply) {
  const auto needed = [](const auto& done) -> size_t {
    return done.answer == Answer::too_large ? done.needed_bytes : 0;
  };
  const auto* got = std::get_if<msg::GetDone>(&reply);
  return got != nullptr ? needed(*got) : needed(std::get<msg::ScanDone>(reply));
}

size_t with_margin(size_t needed) {
  return needed + needed / 8;
}

Stream::Stream(StreamContext& its_context, Route its_route,
               std::shared_ptr<HttpExchange> its_exchange)
    : context(its_context),
      route(std::move(its_route)),
      exchange(std::move(its_exchange)),
      began_(context.scheduler.now()),
      memory_(context.scheduler, context.link.memory_bytes() / 32) {}

size_t Stream::page_bytes() const {
  return std::min(limits::scan_page_bytes_max + limits::key_bytes_max,
                  context.link.memory_bytes() / 16);
}

Task<Reservation> Stream::reserve(size_t bytes, size_t wanted) {
  // An older stream goes first, so that a scan does not queue behind all new requests for each of
  // its pages. It cannot overtake one that has waited this long.
  constexpr Duration kSeniorityMax = 4s;
  const Instant since = std::max(began_, context.scheduler.now() - kSeniorityMax);
  const size_t spare = context.replies.spare_bytes();
  Reservation reservation(memory_.take_now(0), context.replies.take_now(0));
  if (bytes > std::max(kSmallBytes, spare)) {
    const Task<> time_limit = refuse_after_long_wait();
    MemoryBudget::Lease own = co_await memory_.take(Reservation::with_text(bytes), since);
    MemoryBudget::Lease shared = co_await context.replies.take(own.bytes(), since);
    reservation = {std::move(own), std::move(shared)};
  }
  reservation.resize(std::max(bytes, std::min(wanted, spare)));
  co_return reservation;
}

/// Without this, requests would queue up for ever while the cluster does not answer.
Task<> Stream::refuse_after_long_wait() {
  co_await context.scheduler.sleep(20s);
  exchange->respond(busy_response("other reads use all of http.memory; retry"));
}

template <typename Request>
Task<Stream::Reply> Stream::read(const Request& request, size_t bytes) {
  const bool is_get = std::is_same_v<Request, msg::ClientGet>;
  size_t& recent = context.recent_value_bytes;
  while (true) {
    // A coordinator ends a page with the first record beyond its own limit.
    Reservation memory = co_await reserve(
        bytes, is_get ? 2 * recent : limits::scan_page_bytes_max + context.value_bytes_max);
    ClientReply reply = co_await read_within(request, memory.bytes());
    const size_t needed = needed_bytes(reply), held = memory_of(reply);
    if (is_get) recent = std::max({needed, held, recent - recent / 64});
    if (needed <= bytes) {
      if (held < limits::frame_bytes_target) copy_out_of_frame(&reply);
      memory.resize(held);
      co_return Reply{std::move(reply), std::move(memory)};
    }
    bytes = with_margin(needed);
  }
}

template Task<Stream::Reply> Stream::read(const msg::ClientGet&, size_t);
template Task<Stream::Reply> Stream::read(const msg::ClientScan&, size_t);

Task<ClientReply> Stream::read_within(const msg::ClientGet& get, size_t bytes) {
  msg::ClientGet limited = get;
  limited.reply_bytes_max = bytes;
  return ask(context.link, context.scheduler, std::move(limited));
}

Task<ClientReply> Stream::read_within(const msg::ClientScan& scan, size_t bytes) {
  msg::ClientScan limited = scan;
  limited.reply_bytes_max = bytes;
  // The coordinator counts only keys and values.
  const size_t records = bytes / (sizeof(msg::KeyRecord) + sizeof(Sibling)) + 1;
  limited.records_max = static_cast<uint32_t>(std::min<size_t>(scan.records_max, records));
  return ask(context.link, context.scheduler, std::move(limited));
}

size_t Stream::piece_bytes() const {
  return std::clamp<size_t>(reserved_bytes() / 8, 8U << 10, 128U << 10);
}

Task<> Stream::send_text(bool is_last) {
  if (!has_begun()) exchange->begin_stream(std::move(head));
  do {
    std::string piece = text.take(piece_bytes());
    const Duration earned = time_to_read(piece.size());
    exchange->set_leased_bytes(reserved_bytes());
    exchange->write(std::move(piece));
    if (is_last && text.empty()) exchange->finish(true);
    awaits_client_ = true;
    while (exchange->unsent_bytes() > 0) co_await context.scheduler.wait(changed);
    awaits_client_ = false;
    lag = std::max(lag - earned, Duration());
  } while (!text.empty());
}

Task<> Stream::finish() {
  // A response that is complete before it begins has a length. The header of a page or of a list of
  // siblings would mislead a client that took a part of the body for all of it.
  if (!has_begun() && is_full() && !text.is_plain())
    exchange->begin_stream(std::move(head), text.length());
  if (has_begun()) return send_text(true);
  head.body = SharedBytes(text.take(SIZE_MAX));
  return respond(std::move(head));
}

Task<> Stream::respond(HttpResponse response) {
  lag -= time_to_read(response.body.size());
  exchange->set_leased_bytes(reserved_bytes());
  exchange->respond(std::move(response));
  awaits_client_ = true;
  co_await std::suspend_always();
}

Task<> Stream::end_with(Error error, std::string last_line) {
  if (!has_begun()) co_return co_await respond(error_response(error));
  if (last_line.empty())
    last_line = JsonLine().null("key").null("value").text("error", error.what).line();
  text.append(last_line);
  co_await flush();
  exchange->finish(false);
}

}  // namespace kv::http
