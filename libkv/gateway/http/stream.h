// A Stream serves the task of one request. It reserves memory for the cluster's replies, and writes
// the response only as fast as its client reads.
//
// A request to the cluster says how many bytes it accepts, and those are reserved first. A few are
// always granted at once, with more if memory is spare, so small values never wait. If the answer
// is *too_large*, the task waits for the bytes that it names, and asks again.
//
// The task is cancelled when its connection closes. Not thread-safe.
#pragma once

#include <memory>
#include <optional>

#include "libkv/base/memory_budget.h"
#include "libkv/base/random.h"
#include "libkv/gateway/client_link.h"
#include "libkv/gateway/http/response_text.h"
#include "libkv/gateway/http/route.h"

namespace kv::http {

/// All streams of a gateway share this.
struct StreamContext {
  ClientLink& link;
  Scheduler& scheduler;
  const Duration timeout;
  const size_t value_bytes_max;
  Random random;
  MemoryBudget replies;  ///< For replies and their text.
  /// For the bulk loads. They cannot be dropped, so no reader may have to wait for their memory.
  MemoryBudget loads;
  size_t load_count = 0;
  /// The size of the largest recent value. A get accepts as much if that is spare, to save a retry.
  size_t recent_value_bytes = 0;
};

/// Memory for a reply of up to bytes(), and for one piece of its text.
class Reservation {
 public:
  Reservation(MemoryBudget::Lease of_stream, MemoryBudget::Lease of_gateway)
      : of_stream_(std::move(of_stream)), of_gateway_(std::move(of_gateway)) {}

  static size_t with_text(size_t reply_bytes) { return reply_bytes + reply_bytes / 4; }
  size_t bytes() const { return of_gateway_.bytes() - of_gateway_.bytes() / 5; }
  /// It may overdraw the budget, as it must if a coordinator of the previous release has replied.
  void resize(size_t reply_bytes) {
    of_stream_.resize(with_text(reply_bytes));
    of_gateway_.resize(with_text(reply_bytes));
  }

 private:
  MemoryBudget::Lease of_stream_, of_gateway_;
};

class Stream {
 public:
  /// A read that accepts no more than this never waits for memory.
  static constexpr size_t kSmallBytes = 16U << 10;

  struct Reply {
    ClientReply message;
    Reservation memory;  ///< Keep it until the reply's text has been flushed.
  };

  Stream(StreamContext& context, Route route, std::shared_ptr<HttpExchange> exchange);

  // Reading.

  /// Waits until these bytes are free, and adds spare ones up to `wanted`. The caller must hold no
  /// other reservation, unless that is returned while it waits. If the wait is very long, and the
  /// response has not begun, the client gets 503.
  Task<Reservation> reserve(size_t bytes, size_t wanted = 0);
  /// Sends a get or a scan that accepts at least `bytes`, and repeats it while it is too large.
  /// `request` must outlive the task.
  template <typename Request>
  Task<Reply> read(const Request& request, size_t bytes = kSmallBytes);
  /// Sends a get or a scan once. The reply's values may share their frame with other replies.
  Task<ClientReply> read_within(const msg::ClientGet& get, size_t bytes);
  Task<ClientReply> read_within(const msg::ClientScan& scan, size_t bytes);
  /// Returns the size of the pages that a scan waits for.
  size_t page_bytes() const;

  // Responding. The task sets `head`, appends to `text`, and flushes or finishes.

  bool has_begun() const { return exchange->response().has_value(); }
  bool is_full() const { return text.size() >= piece_bytes(); }
  /// Begins the response if it has not begun, and waits until the client has taken all the text.
  Task<> flush() { return send_text(false); }
  /// The same, but it also ends the response.
  Task<> finish();
  /// Sends a whole response, and waits for ever, so that its memory stays reserved until it is
  /// sent.
  Task<> respond(HttpResponse response);
  /// Responds with the error. If the response has begun, it ends with `last_line`, and without its
  /// last chunk. The default is the line of a failed scan.
  Task<> end_with(Error error, std::string last_line = {});

  // For its owner.

  size_t reserved_bytes() const { return memory_.leased_bytes(); }
  bool awaits_client() const { return awaits_client_; }

  StreamContext& context;
  const Route route;
  const std::shared_ptr<HttpExchange> exchange;
  HttpResponse head;
  ResponseText text;
  /// It is notified when the client has read, and when anything else that the task awaits arrives.
  Signal changed;
  std::optional<Error> interruption;  ///< Why a watch or a bulk load must end early.
  /// The owner adds the time for which the client blocks others. What it reads is deducted.
  Duration lag{};

 private:
  size_t piece_bytes() const;
  Task<> refuse_after_long_wait();
  Task<> send_text(bool is_last);

  const Instant began_;
  MemoryBudget memory_;  // It limits the replies that one stream may wait for at once.
  bool awaits_client_ = false;
};

/// Returns the head of a streamed response with status 200.
HttpResponse stream_head(const char* content_type);
/// Returns the memory of the reply's records.
size_t memory_of(const ClientReply& reply);
size_t memory_of(const std::vector<msg::KeyRecord>& records);
/// Returns the size with which to ask again, or 0 unless the answer is *too_large*.
size_t needed_bytes(const ClientReply& reply);
/// Returns what to reserve for that size. The margin bounds the retries for a value that grows.
size_t with_margin(size_t needed);

/// Returns the whole response to a get whose values need no reservation.
HttpResponse response_to_small_get(const StreamContext& context, const Route& route,
                                   const HttpRequest& request, const msg::GetDone& got);

// The tasks. Each kind has a file of its own.
Task<> get_key(Stream& stream, size_t value_bytes);
Task<> scan(Stream& stream);
Task<> scan_page(Stream& stream);
Task<> scan_snapshot(Stream& stream);
Task<> count_range(Stream& stream);
Task<> watch(Stream& stream);
Task<> batch_get(Stream& stream);
Task<> bulk_load(Stream& stream);

}  // namespace kv::http
