// POST /v1/KEYSPACE/?get, which reads the keys in a body of JSON Lines.
#include <algorithm>
#include <deque>
#include <utility>

#include "libkv/cli/message.h"
#include "libkv/client/pipeline.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/missing_keyspace.h"
#include "libkv/gateway/http/batch_body.h"
#include "libkv/gateway/http/key_requests.h"
#include "libkv/gateway/http/stream.h"

namespace kv::http {

namespace {

/// A shorter response is held back until it is complete, so that its status shows any error.
constexpr size_t kHeldBackBytes = 256U << 10;

class BatchGet {
 public:
  /// The pipeline gets what `memory` has beyond `own_bytes`.
  BatchGet(Stream& stream, Reservation memory, size_t own_bytes)
      : stream_(stream),
        context_(stream.context),
        own_bytes_(own_bytes),
        memory_(std::move(memory)),
        model_(get_for(stream.route)),
        lines_(stream.exchange->request.body,
               {.format = RecordFormat::json_lines,
                .keys_only = true,
                .limits = {.value_bytes_max = context_.value_bytes_max}}),
        pipeline_(Pipeline::open(context_.link.client(),
                                 {{}, context_.timeout, [&stream] { stream.changed.notify(); }})) {
    model_.time_left = context_.timeout;
  }

  static Task<Reservation> reserve(Stream& stream, size_t own_bytes) {
    return stream.reserve(own_bytes + stream.page_bytes(),
                          own_bytes + stream.context.link.memory_bytes() / 16);
  }

  /// Gets keys until the body ends. Whenever it has stopped for others that wait for memory, it
  /// queues again, and so lets those pass that have waited long.
  Task<> run() {
    Status status = co_await get_keys();
    while (status && has_lines_) {
      memory_.resize(0);
      memory_ = co_await reserve(stream_, own_bytes_);
      status = co_await get_keys();
    }
    if (!status) co_return co_await stream_.end_with(status.error());
    co_await stream_.finish();
  }

 private:
  /// Fills the pipeline, writes the replies that have come, and repeats that until it is empty. It
  /// adds no further keys while others wait for memory.
  Task<Status> get_keys() {
    const size_t reserved = memory_.bytes();
    pipeline_->set_bytes_max(reserved - own_bytes_);
    do {
      const bool may_add = keys_.empty() || !context_.replies.is_short();
      pipeline_->expect_more(may_add && has_lines_);
      while (may_add && has_lines_ && pipeline_->has_room()) {
        if (Status asked = ask_for_next_key(); !asked) co_return asked;
        if (lines_.ends_step()) co_await context_.scheduler.yield();
      }
      const size_t unanswered = keys_.size();
      if (Status appended = append_replies(); !appended) co_return appended;
      memory_.resize(std::max(reserved, pipeline_->bytes() + stream_.text.size()));
      if (stream_.text.size() >= (stream_.has_begun() ? 1 : kHeldBackBytes)) {
        co_await stream_.flush();
      } else if (unanswered > 0 && keys_.size() == unanswered) {
        co_await context_.scheduler.wait(stream_.changed);
      }
    } while (!keys_.empty() || (has_lines_ && !context_.replies.is_short()));
    co_return Status();
  }

  /// Errors: invalid.
  Status ask_for_next_key() {
    KV_ASSIGN(const std::optional<ReadRecord> line, lines_.next());
    has_lines_ = line.has_value();
    pipeline_->expect_more(has_lines_);
    if (!line) return {};
    if (const auto* bad = std::get_if<BadRecord>(&*line))
      return fail(ErrorKind::invalid, lines_.reader().place_text(bad->place) + ": " + bad->reason);
    msg::ClientGet get = model_;
    get.key = keys_.emplace_back(SharedBytes::copy_of(std::get<KeyValue>(*line).key));
    pipeline_->add(std::move(get));
    return {};
  }

  /// Appends the lines of the next keys that exist. Errors: why a key cannot be read.
  Status append_replies() {
    const KeyspaceName origin{context_.link.cluster(), model_.keyspace};
    while (stream_.text.size() < kHeldBackBytes) {
      const std::optional<RunQueue::Done> taken = pipeline_->take();
      if (!taken) break;
      const SharedBytes key = std::move(keys_.front());
      keys_.pop_front();
      const auto& done = std::get<msg::GetDone>(taken->reply);
      if (lacks_keyspace(done.answer, done.detail)) return fail(missing_keyspace(model_.keyspace));
      if (done.answer == Answer::not_found) continue;
      if (done.answer != Answer::ok) {
        Error error = error_of_read(done.answer, done.detail);
        error.what = printable(key.view()) + ": " + error.what;
        return fail(std::move(error));
      }
      stream_.text.append_record(key.view(), done.record,
                                 {.siblings = stream_.route.siblings, .origin = &origin});
    }
    return {};
  }

  Stream& stream_;
  StreamContext& context_;
  const size_t own_bytes_;
  Reservation memory_;
  msg::ClientGet model_;
  BatchBody lines_;
  bool has_lines_ = true;  // The end of the body has not been read.
  const std::shared_ptr<Pipeline> pipeline_;
  std::deque<SharedBytes> keys_;  // Those in the pipeline.
};

}  // namespace

/// Checks the request, reserves memory, and runs the batch.
Task<> batch_get(Stream& stream) {
  const HttpRequest& request = stream.exchange->request;
  if (const Status valid = BatchBody::check(request); !valid)
    co_return co_await stream.end_with(valid.error());
  stream.exchange->only_reads = true;
  stream.head = stream_head(kJsonLinesType);
  // Beside its pipeline, a batch holds the reader of its body, and the value that it is writing.
  const size_t own_bytes =
      BatchBody::working_bytes(request.body, stream.context.value_bytes_max) + stream.page_bytes();
  Reservation memory = co_await BatchGet::reserve(stream, own_bytes);
  BatchGet batch(stream, std::move(memory), own_bytes);
  co_await batch.run();
}

}  // namespace kv::http
