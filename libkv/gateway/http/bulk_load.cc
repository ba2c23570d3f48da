// POST /v1/KEYSPACE/, which stores a body of JSON Lines, or deletes its keys. The body is read
// twice: the first pass sends its records, and the second writes the rejected lines. The status can
// thus depend on all outcomes, and the rejected lines need not be kept in memory.
#include <algorithm>
#include <utility>
#include <vector>

#include "libkv/command/bulk/rejected_keys.h"
#include "libkv/command/keys/bulk_loader.h"
#include "libkv/frontend/missing_keyspace.h"
#include "libkv/gateway/http/ask.h"
#include "libkv/gateway/http/batch_body.h"
#include "libkv/gateway/http/key_requests.h"
#include "libkv/gateway/http/stream.h"

namespace kv::http {

namespace {

class BulkLoad final : private BulkLoader::Owner {
 public:
  BulkLoad(Stream& stream, const msg::ClientPut& model)
      : stream_(stream),
        context_(stream.context),
        body_(stream.exchange->request.body),
        reader_options_{.format = RecordFormat::json_lines,
                        .keys_only = model.tombstone,
                        .limits = {.value_bytes_max = context_.value_bytes_max},
                        .refuses_conditions = true},
        loader_(context_.link.client(),
                {model,
                 stream.route.keeps_expiry,
                 {{.is_ordered = false}, context_.timeout, [&stream] { stream.changed.notify(); }}},
                *this) {
    ++context_.load_count;
  }
  ~BulkLoad() override { --context_.load_count; }

  /// Learns the cluster's id if a line needs it, stores all lines, and responds. If lines were
  /// rejected, they are the body of the response.
  Task<> run() {
    if (context_.link.cluster().is_none() && body_.contains("\"source\"")) {
      msg::ClientGet probe;
      probe.keyspace = stream_.route.keyspace;
      probe.key = SharedBytes::copy_of("source");
      co_await ask(context_.link, context_.scheduler, std::move(probe));
    }
    co_await store_lines();
    if (fatal_ && stored_ == 0 && !has_unknown_) co_return co_await stream_.end_with(*fatal_);
    stream_.head = head();
    if (rejected_ > 0) co_await write_rejects();
    co_await stream_.finish();
  }

 private:
  /// Adds each line when the loader has room for it, and then waits for all outcomes.
  Task<> store_lines() {
    BatchBody lines(body_, reader_options_);
    while (true) {
      for (take_replies(); !loader_.has_room();)
        if (!take_replies()) co_await context_.scheduler.wait(stream_.changed);
      const Result<std::optional<ReadRecord>> line = lines.next();
      if (line && !*line) break;
      if (const KeyValue* record = line ? std::get_if<KeyValue>(&**line) : nullptr) {
        outcomes_.push_back(0);
        replaces_.push_back(false);
        loader_.add(*record, outcomes_.size() - 1);
      } else {
        ++rejected_;
      }
      if (!line && outcomes_.empty()) fatal_ = line.error();
      if (!line) break;
      if (lines.ends_step()) co_await context_.scheduler.yield();
    }
    while (!loader_.is_settled())
      if (!take_replies()) co_await context_.scheduler.wait(stream_.changed);
  }

  /// Reads the body again, and writes the lines that are malformed or were rejected.
  Task<> write_rejects() {
    // The server never cuts off the streamed response to a write.
    stream_.exchange->begin_stream(stream_.head);
    BatchBody lines(body_, reader_options_);
    for (size_t index = 0;;) {
      const Result<std::optional<ReadRecord>> line = lines.next();
      const uint64_t place = lines.reader().place();
      if (!line)
        stream_.text.append(rejects_line(BadRecord{
            place + 1, line.error().what + "; the rest of the body was not read", "", true}));
      if (!line || !*line) co_return;
      if (const BadRecord* bad = std::get_if<BadRecord>(&**line)) {
        stream_.text.append(rejects_line(*bad));
      } else if (const uint8_t outcome = outcomes_.at(index++); outcome != 0) {
        const KeyValue record = loader_.for_retry(std::get<KeyValue>(**line), replaces_[index - 1]);
        stream_.text.append(rejects_line(
            RefusedRecord{place, reasons_[outcome], record, reader_options_.keys_only}));
      }
      if (stream_.text.size() >= kRejectsPieceBytes) co_await stream_.flush();
      if (lines.ends_step()) co_await context_.scheduler.yield();
    }
  }

  /// Also adapts the pipeline to the other loads, and to a stop. Returns false if no reply has
  /// come.
  bool take_replies() {
    Pipeline& pipeline = loader_.pipeline();
    // Loads leave most of the memory to single requests.
    pipeline.set_bytes_max(context_.link.memory_bytes() / 16 / context_.load_count);
    if (stream_.interruption)
      pipeline.refuse_rest(Answer::unavailable,
                           "it was not sent, because " + stream_.interruption->what);
    return loader_.take_replies();
  }

  HttpResponse head() const {
    HttpResponse response{
        rejected_ == 0 ? 204U : 422U,
        {{"Kv-Stored", std::to_string(stored_)}, {"Kv-Rejected", std::to_string(rejected_)}}};
    // 503 promises that nothing was stored.
    if (has_unknown_ || (has_unavailable_ && rejected_ > 0))
      response.status = has_unknown_ || stored_ > 0 ? 504 : 503;
    if (response.status == 503) response.headers.emplace_back("Retry-After", "1");
    if (rejected_ > 0) response.headers.emplace_back("Content-Type", kJsonLinesType);
    return response;
  }

  Result<ClusterId> cluster() override {
    if (const ClusterId known = context_.link.cluster(); !known.is_none()) return known;
    return fail(ErrorKind::unavailable, "no coordinator has answered");
  }
  WallTime began() override { return began_; }
  bool keeps_rejects() const override { return true; }
  bool will_replace(BytesView key) const override { return rejected_keys_.will_replace(key); }

  void on_stored(const BulkLoader::Item& item) override {
    ++stored_;
    if (rejected_keys_.empty()) return;
    for (const size_t index :
         rejected_keys_.take_obsolete({item.record(), item.place}, item.mode)) {
      outcomes_[index] = 0;
      --rejected_;
    }
  }

  void on_rejected(const BulkLoader::Item& item, const BulkLoader::Rejection& rejection) override {
    using Cause = BulkLoader::Rejection::Cause;
    const bool is_missing = rejection.cause == Cause::missing_keyspace;
    const Error error = is_missing ? missing_keyspace(stream_.route.keyspace) : rejection.error;
    ++rejected_;
    outcomes_[item.place] = index_of_reason(error);
    replaces_[item.place] = item.replaces();
    has_unknown_ |= error.kind == ErrorKind::unknown;
    has_unavailable_ |= error.kind == ErrorKind::unavailable || error.kind == ErrorKind::busy;
    if (rejection.cause == Cause::unsent) return;
    rejected_keys_.add({loader_.for_retry(item.record(), item.replaces()), item.place}, item.place);
    if (is_missing || error.kind == ErrorKind::denied) {
      fatal_ = error;
      loader_.pipeline().refuse_rest(is_missing ? Answer::invalid : Answer::denied, error.what);
    }
  }

  uint8_t index_of_reason(const Error& error) {
    // The rest of a byte is left for the kinds of errors.
    constexpr size_t kDetailedReasonsMax = 200;
    const std::string kind(to_string(error.kind));
    std::string reason = kind + ": " + error.what;
    if (reasons_.size() >= kDetailedReasonsMax && !std::ranges::contains(reasons_, reason))
      reason = kind;
    const auto index = std::ranges::find(reasons_, reason) - reasons_.begin();
    if (std::cmp_equal(index, reasons_.size())) reasons_.push_back(std::move(reason));
    return static_cast<uint8_t>(index);
  }

  static constexpr size_t kRejectsPieceBytes = 32U << 10;

  Stream& stream_;
  StreamContext& context_;
  const BytesView body_;
  const ReaderOptions reader_options_;
  const WallTime began_ = context_.link.wall();
  BulkLoader loader_;
  std::optional<Error> fatal_;     // An error that concerns the whole request.
  std::vector<uint8_t> outcomes_;  // For each well-formed record, an index of `reasons_`.
  std::vector<bool> replaces_;     // For each of them, whether it replaces its key's values.
  std::vector<std::string> reasons_{""};
  RejectedKeys<size_t> rejected_keys_;
  uint64_t stored_ = 0, rejected_ = 0;
  bool has_unknown_ = false, has_unavailable_ = false;
};

}  // namespace

/// Checks the request, reserves the memory for reading its body, and runs the load.
Task<> bulk_load(Stream& stream) {
  StreamContext& context = stream.context;
  HttpRequest& request = stream.exchange->request;
  Result<msg::ClientPut> model =
      BatchBody::check(request).and_then([&] { return put_for(stream.route, request); });
  if (!model) co_return co_await stream.end_with(model.error());
  if (context.loads.leased_bytes() > context.loads.capacity())
    co_return co_await stream.end_with(
        {ErrorKind::busy, "other bulk loads use too much of http.memory; retry"});
  const MemoryBudget::Lease lease =
      context.loads.take_now(BatchBody::working_bytes(request.body, context.value_bytes_max));
  model->time_left = context.timeout;
  BulkLoad load(stream, *model);
  co_await load.run();
}

}  // namespace kv::http
