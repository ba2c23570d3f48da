#include "libkv/gateway/http/streams.h"

#include <algorithm>
#include <deque>
#include <utility>
#include <variant>

#include "libkv/base/json_text.h"
#include "libkv/client/watcher.h"
#include "libkv/command/keys/scan_command.h"
#include "libkv/command/keys/watch_command.h"
#include "libkv/frontend/answers.h"
#include "libkv/gateway/http/batch_get.h"
#include "libkv/gateway/http/bulk_load.h"
#include "libkv/gateway/http/key_requests.h"

namespace kv::http {

namespace {

size_t memory_of(BytesView key, const Record& record) {
  return key.size() + sizeof record + record.siblings.size() * sizeof(Sibling) +
         record.value_bytes();
}

}  // namespace

class Streams::Stream {
 public:
  Stream(Streams& owner, uint64_t id, std::shared_ptr<HttpExchange> exchange)
      : owner_(owner), exchange_(std::move(exchange)), id_(id) {
    exchange_->on_progress = [&owner, id] { owner.woken_.push_back(id); };
  }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;
  virtual ~Stream() {
    exchange_->on_progress = nullptr;
    exchange_->set_source_bytes(0);
  }

  /// Returns false once the stream is over.
  virtual bool advance() = 0;
  virtual Instant next_wake() const { return Instant::max(); }
  virtual bool awaits_values() const { return false; }
  bool is_closed() const { return exchange_->is_closed(); }

 protected:
  /// Escapes can make the text six times as large as its records. Beyond this size, the other
  /// records of a reply wait until the client has read the text.
  static constexpr size_t kTextBytesMax = 2 * limits::scan_page_bytes_max;

  /// The reply appears in `replies_` under the number.
  void send(uint64_t number, ClientMessage request) {
    owner_.link_.send(std::move(request), [&owner = owner_, id = id_, number](ClientReply reply) {
      const auto found = owner.streams_.find(id);
      if (found == owner.streams_.end()) return;
      found->second->replies_.emplace_back(number, std::move(reply));
      owner.woken_.push_back(id);
    });
  }
  bool has_begun() const { return exchange_->response().has_value(); }
  void begin(const char* type, HttpHeaders headers = {}) {
    if (has_begun()) return;
    headers.insert(headers.end(), {{"Content-Type", type}, {"Cache-Control", "no-store"}});
    // nginx would otherwise hold the lines back until its buffer is full.
    headers.emplace_back("X-Accel-Buffering", "no");
    exchange_->begin_stream({200, std::move(headers)});
  }
  /// Once the status has left, only `last_line` and the missing end can tell of the error.
  void fail_with(const Error& error, std::string last_line) {
    if (!has_begun()) return exchange_->respond(error_response(error));
    exchange_->write(std::move(last_line));
    exchange_->finish(false);
  }
  /// Ends a stream of records with an error. Returns false.
  bool end_records(const Error& error) {
    fail_with(error, JsonLine().null("key").null("value").text("error", error.what).line());
    return false;
  }

  Streams& owner_;
  const std::shared_ptr<HttpExchange> exchange_;
  std::vector<std::pair<uint64_t, ClientReply>> replies_;
  const uint64_t id_;
};

class Streams::ScanStream final : public Stream {
 public:
  ScanStream(Streams& owner, uint64_t id, std::shared_ptr<HttpExchange> exchange,
             const Route& route)
      : Stream(owner, id, std::move(exchange)),
        route_(route),
        cursor_(route.unread_range(), scan_for(route), route.limit) {
    options_.json_lines = true;
    options_.keys_only = route.keys_only;
    options_.siblings = route.siblings;
    options_.expiry = route.expiry;
  }

  bool advance() override {
    for (auto& [number, reply] : std::exchange(replies_, {})) {
      is_asking_ = false;
      if (const Status taken = take(std::get<msg::ScanDone>(std::move(reply))); !taken)
        return end_records(taken.error());
      if (route_.page_start && route_.page_start->contents != contents()) return refuse_cursor();
    }
    if (is_asking_ || exchange_->unsent_bytes() > 0) return true;
    if (route_.is_page) {
      append_records();
      if (has_records() || cursor_.is_over() || lines_.text.size() >= kPageBytes) return end_page();
    } else if (has_records()) {
      append_records();
      exchange_->write(std::exchange(lines_.text, {}));
      if (has_records() || !cursor_.is_over()) return true;
    }
    // As with kv-scan, the keys that could be read come before this error.
    if (cursor_.is_over() && cursor_.doubtful() > 0)
      return end_records({ErrorKind::unavailable, doubtful_text(cursor_.doubtful())});
    if (cursor_.is_over()) {
      begin(kJsonLinesType);
      exchange_->finish(true);
      return false;
    }
    is_asking_ = true;
    send(0, cursor_.request());
    return true;
  }
  bool awaits_values() const override { return is_asking_; }

 private:
  /// A response to ?cursor asks for no more records once it has this size.
  static constexpr size_t kPageBytes = 512U << 10;

  static msg::ClientScan scan_for(const Route& route) {
    msg::ClientScan scan;
    scan.keyspace = route.keyspace;
    scan.reverse = route.reverse;
    scan.keys_only = route.keys_only;
    scan.r = route.replicas;
    scan.strict = route.strict;
    return scan;
  }

  Status take(msg::ScanDone reply) {
    KV_TRY(cursor_.take(reply));
    reply_ = std::move(reply);
    written_ = 0;
    size_t bytes = 0;
    for (const msg::KeyRecord& found : reply_.records)
      bytes += memory_of(found.key.view(), found.record);
    exchange_->set_source_bytes(bytes);
    HttpHeaders headers;
    if (reply_.doubtful > 0) headers.emplace_back("Kv-Warning", doubtful_text(reply_.doubtful));
    if (!route_.is_page) begin(kJsonLinesType, std::move(headers));
    return {};
  }

  bool has_records() const { return written_ < reply_.records.size(); }
  uint64_t contents() const { return contents_id(owner_.link_.cluster(), reply_.keyspace); }

  /// The status is not 503, because no retry with this cursor can succeed.
  bool refuse_cursor() {
    exchange_->respond(text_response(
        410, "keyspace " + route_.keyspace +
                 " was emptied or recreated since the first page, or ?cursor is from another "
                 "cluster; discard the earlier pages, and start again with an empty ?cursor"));
    return false;
  }

  void append_records() {
    const KeyspaceName origin{owner_.link_.cluster(), cursor_.request().keyspace};
    RecordWriter writer(lines_, RecordFormat::json_lines, options_.keys_only);
    // The only possible error is a key with siblings, and its line says so.
    while (has_records() && lines_.text.size() < kTextBytesMax)
      static_cast<void>(
          write_scanned(reply_.records[written_++], options_, origin, reply_.has_ttl, writer));
    if (has_records()) return;
    reply_.records = std::vector<msg::KeyRecord>();
    exchange_->set_source_bytes(0);
  }

  /// The response is not streamed, because its header must have the cursor.
  bool end_page() {
    if (cursor_.doubtful() > 0)
      return end_records({ErrorKind::unavailable, doubtful_text(cursor_.doubtful())});
    // The start of a range is included, and its end is not.
    const BytesView next = has_records() ? reply_.records[written_ - route_.reverse].key.view()
                                         : BytesView(reply_.next);
    HttpHeaders headers{{"Content-Type", kJsonLinesType}, {"Cache-Control", "no-store"}};
    if (has_records() || reply_.more)
      headers.emplace_back("Kv-Cursor", cursor_text(route_, {std::string(next), contents()}));
    exchange_->respond({200, std::move(headers), SharedBytes(std::move(lines_.text))});
    return false;
  }

  const Route route_;
  ScanCursor cursor_;
  ScanOptions options_;
  msg::ScanDone reply_;
  size_t written_ = 0;  ///< The number of its records that have been turned into text.
  StringSink lines_;
  bool is_asking_ = false;
};

class Streams::WatchStream final : public Stream {
 public:
  WatchStream(Streams& owner, uint64_t id, std::shared_ptr<HttpExchange> exchange,
              const Route& route)
      : Stream(owner, id, std::move(exchange)),
        watcher_(target_for(route, owner.timeout_), owner.random_.next() | 1),
        keys_only_(route.keys_only),
        sends_warnings_(route.warnings) {
    exchange_->is_endless = true;
    const std::string* accepted = exchange_->request.header("accept");
    sends_events_ = accepted != nullptr && accepted->find(kEventsType) != std::string::npos;
  }

  bool advance() override {
    if (id_ <= owner_.last_id_of_old_token_)
      return end({ErrorKind::denied, "the token has changed"});
    if (owner_.is_stopping_) return end({ErrorKind::unavailable, "kv-http is stopping"});
    for (const auto& [number, reply] : replies_)
      gets_ -= std::holds_alternative<msg::GetDone>(reply);
    failure_ ? replies_.clear() : run_watcher();
    if (is_client_reading()) write_lines();
    exchange_->set_source_bytes(event_bytes_);
    if (failure_) return !lines_.empty() || end(*failure_);
    if (!is_client_reading()) return true;
    for (auto& [number, request] : std::exchange(held_, {})) {
      gets_ += std::holds_alternative<msg::ClientGet>(request);
      send(number, std::move(request));
    }
    return true;
  }

  bool awaits_values() const override { return gets_ > 0; }
  Instant next_wake() const override {
    return failure_ ? Instant::max() : std::min(watcher_.next_wake(), next_heartbeat_);
  }

 private:
  static constexpr const char* kEventsType = "text/event-stream";
  static constexpr size_t kUnreadBytesMax = 64u << 10;

  bool is_client_reading() const { return exchange_->unsent_bytes() < kUnreadBytesMax; }

  void run_watcher() {
    const Instant now = owner_.link_.now();
    WatcherActions actions;
    watcher_.on_tick(now, &actions);
    for (auto& [number, reply] : std::exchange(replies_, {}))
      if (!actions.failure)
        watcher_.on_reply(number, std::move(reply), now, owner_.link_.wall(), &actions);
    if (!actions.events.empty() || actions.trouble)
      begin(sends_events_ ? kEventsType : kJsonLinesType);
    for (WatchEvent& event : actions.events) {
      // A value would keep its whole frame in memory, with the replies to other requests.
      for (Sibling& sibling : event.record.siblings)
        sibling.value = SharedBytes::copy_of(sibling.value.view());
      event_bytes_ += memory_of(event.key, event.record);
      lines_.emplace_back(std::move(event));
    }
    if (actions.trouble && sends_warnings_) lines_.emplace_back(trouble_line(*actions.trouble));
    if (actions.failure) failure_ = error_of_read(actions.failure->first, actions.failure->second);
    if (now >= next_heartbeat_) {
      // Proxies close a quiet connection. JSON Lines has no comments that could prevent it.
      if (sends_events_ && has_begun()) exchange_->write(":\n\n");
      next_heartbeat_ = now + 15s;
    }
    std::ranges::move(actions.requests, std::back_inserter(held_));
  }

  void write_lines() {
    for (; !lines_.empty() && exchange_->unsent_bytes() < kTextBytesMax; lines_.pop_front()) {
      const auto* event = std::get_if<WatchEvent>(&lines_.front());
      if (event != nullptr) event_bytes_ -= memory_of(event->key, event->record);
      exchange_->write(framed(event != nullptr ? watch_line(*event, keys_only_)
                                               : std::get<std::string>(lines_.front())));
    }
  }

  static WatchTarget target_for(const Route& route, Duration timeout) {
    const ScanCursor range(route.range, {});
    const msg::ClientScan bounds = range.request();
    WatchTarget target{route.keyspace, {},           bounds.from, bounds.to,
                       route.replicas, route.strict, timeout};
    if (route.key) target.keys = {*route.key};
    return target;
  }

  std::string framed(std::string line) const {
    if (sends_events_) line.insert(0, "data: ").push_back('\n');
    return line;
  }
  /// An empty reason means that the trouble is over.
  static std::string trouble_line(const std::string& reason) {
    JsonLine line;
    line.text("event", reason.empty() ? "recovered" : "warning");
    if (!reason.empty()) line.text("reason", reason);
    return line.line();
  }
  bool end(const Error& error) {
    fail_with(error, framed(JsonLine().text("event", "error").text("reason", error.what).line()));
    return false;
  }

  Watcher watcher_;
  const bool keys_only_, sends_warnings_;
  bool sends_events_ = false;
  Instant next_heartbeat_{};
  std::vector<std::pair<uint64_t, ClientMessage>> held_;     // Until the client reads.
  std::deque<std::variant<WatchEvent, std::string>> lines_;  // These await the client.
  size_t event_bytes_ = 0;
  size_t gets_ = 0;               // The number in flight.
  std::optional<Error> failure_;  // It is reported after the lines.
};

/// A stream that sends the lines of its request's body through a pipeline.
class Streams::BatchStream : public Stream {
 public:
  BatchStream(Streams& owner, uint64_t id, std::shared_ptr<HttpExchange> exchange, bool is_ordered)
      : Stream(owner, id, std::move(exchange)),
        pipeline_(
            Pipeline::open(owner.link_.client(), {{.is_ordered = is_ordered},
                                                  owner.timeout_,
                                                  [&owner, id] { owner.woken_.push_back(id); }})),
        working_bytes_(BulkLoad::working_bytes(exchange_->request.body, owner.value_bytes_max_)) {
    ++owner_.batches_;
    owner_.working_bytes_ += working_bytes_;
  }
  ~BatchStream() override {
    --owner_.batches_;
    owner_.working_bytes_ -= working_bytes_;
    count_bytes(0);
  }

  bool advance() final {
    // Batches leave most of the memory to single requests.
    pipeline_->set_bytes_max(owner_.link_.memory_bytes() / 16 / owner_.batches_);
    const bool goes_on = step();
    count_bytes(pipeline_->bytes());
    return goes_on;
  }

 protected:
  /// Other requests are served after each step of this size.
  static constexpr size_t kStepLines = 256, kStepBytes = 256U << 10;

  /// Returns false once the stream is over.
  virtual bool step() = 0;
  void wake_again() { owner_.woken_.push_back(id_); }

  const std::shared_ptr<Pipeline> pipeline_;

 private:
  void count_bytes(size_t bytes) {
    owner_.pipeline_bytes_ += bytes - std::exchange(counted_bytes_, bytes);
  }

  const size_t working_bytes_;
  size_t counted_bytes_ = 0;
};

class Streams::GetStream final : public BatchStream {
 public:
  GetStream(Streams& owner, uint64_t id, std::shared_ptr<HttpExchange> exchange, const Route& route)
      : BatchStream(owner, id, std::move(exchange), true),
        gets_(exchange_->request.body, route, *pipeline_, owner.timeout_, owner.value_bytes_max_) {
    exchange_->only_reads = true;
  }
  bool awaits_values() const override { return exchange_->unsent_bytes() == 0; }

 private:
  bool step() override {
    if (exchange_->unsent_bytes() > 0) return true;
    const Status status = write_some().and_then([this] { return read_some(); });
    // A short response is held back until it is complete, so that its status shows any error.
    if (has_begun() || lines_.text.size() >= kStepBytes || (status && gets_.is_done())) {
      begin(kJsonLinesType);
      exchange_->write(std::exchange(lines_.text, {}));
    }
    if (!status) return end_records(status.error());
    if (gets_.is_done()) exchange_->finish(true);
    return !gets_.is_done();
  }

  Status write_some() {
    for (bool has_reply = true; has_reply && lines_.text.size() < kStepBytes;) {
      KV_ASSIGN(has_reply, gets_.append_next(owner_.link_.cluster(), lines_));
    }
    return {};
  }

  Status read_some() {
    const size_t end = gets_.offset() + kStepBytes;
    for (size_t lines = 0; gets_.can_read(); ++lines) {
      if (lines == kStepLines || gets_.offset() > end) {
        wake_again();
        break;
      }
      KV_TRY(gets_.read_line());
    }
    return {};
  }

  BatchGet gets_;
  StringSink lines_;
};

class Streams::LoadStream final : public BatchStream {
 public:
  LoadStream(Streams& owner, uint64_t id, std::shared_ptr<HttpExchange> exchange,
             const BulkLoad::Options& options)
      : BatchStream(owner, id, std::move(exchange), false),
        load_(exchange_->request.body, options, *pipeline_, owner.link_.wall()) {
    // Only a reply shows which cluster this is.
    is_probing_ = owner.link_.cluster().is_none() &&
                  exchange_->request.body.find("\"source\"") != std::string::npos;
    if (is_probing_) {
      msg::ClientGet probe;
      probe.keyspace = options.model.keyspace;
      probe.key = SharedBytes::copy_of("source");
      send(0, std::move(probe));
    }
  }

 private:
  bool step() override {
    if (is_probing_ && std::exchange(replies_, {}).empty()) return true;
    is_probing_ = false;
    if (!load_.is_settled()) store_some();
    if (!load_.is_settled()) return true;
    if (!load_.lists_rejects()) {
      exchange_->respond(load_.response());
      return false;
    }
    if (!has_begun()) exchange_->begin_stream(load_.response());
    return exchange_->unsent_bytes() > 0 || report_some();
  }

  void store_some() {
    if (owner_.is_stopping_)
      pipeline_->refuse_rest(Answer::unavailable, "it was not sent, because kv-http is stopping");
    load_.take_replies();
    const size_t end = load_.offset() + kStepBytes;
    size_t lines = 0;
    for (; lines < kStepLines && load_.offset() <= end && load_.can_read(); ++lines)
      load_.read_line(owner_.link_.cluster());
    // The reply to a line that is refused comes at once, and wakes nobody.
    if (lines > 0 || load_.take_replies()) wake_again();
  }

  bool report_some() {
    std::string rejects;
    bool has_more = true;
    const size_t end = load_.offset() + kStepBytes;
    for (size_t lines = 0; has_more && lines < kStepLines && load_.offset() <= end; ++lines)
      has_more = load_.append_next_reject(&rejects);
    exchange_->write(std::move(rejects));
    if (!has_more) exchange_->finish(true);
    wake_again();
    return has_more;
  }

  BulkLoad load_;
  bool is_probing_ = false;
};

Streams::Streams(ClientLink& link, Duration timeout, size_t value_bytes_max, uint64_t seed)
    : link_(link), timeout_(timeout), value_bytes_max_(value_bytes_max), random_(seed) {}

Streams::~Streams() = default;

void Streams::begin(const Route& route, std::shared_ptr<HttpExchange> exchange) {
  const uint64_t id = ++last_id_;
  if (route.kind == Route::Kind::scan) {
    streams_[id] = std::make_unique<ScanStream>(*this, id, std::move(exchange), route);
  } else if (route.kind != Route::Kind::watch) {
    if (auto refusal = begin_batch(id, route, exchange))
      return exchange->respond(std::move(*refusal));
  } else if (ScanCursor(route.range, {}).is_over()) {
    return exchange->respond(text_response(400, "no key can be in this range: nothing to watch"));
  } else {
    streams_[id] = std::make_unique<WatchStream>(*this, id, std::move(exchange), route);
  }
  woken_.push_back(id);
}

/// Returns the response if the batch is refused.
std::optional<HttpResponse> Streams::begin_batch(uint64_t id, const Route& route,
                                                 const std::shared_ptr<HttpExchange>& exchange) {
  // curl sends an empty body if it cannot read its file.
  if (exchange->request.body.empty())
    return text_response(400, "the body is empty; send JSON Lines");
  if (const std::string* type = exchange->request.header("content-type");
      type != nullptr && type->starts_with("multipart/"))
    return text_response(400,
                         "the body is a form; send the lines alone, as curl --data-binary does");
  if (working_bytes_ > link_.memory_bytes() / 8)
    return busy_response("other bulk loads and batches use too much of http.memory; retry");
  if (route.kind == Route::Kind::batch_get) {
    streams_[id] = std::make_unique<GetStream>(*this, id, exchange, route);
    return std::nullopt;
  }
  Result<msg::ClientPut> model = put_for(route, exchange->request);
  if (!model) return error_response(model.error());
  model->time_left = timeout_;
  streams_[id] = std::make_unique<LoadStream>(
      *this, id, exchange,
      BulkLoad::Options{std::move(*model), route.keeps_expiry, value_bytes_max_});
  return std::nullopt;
}

/// A reply and its text take memory before the server can free any, so some is reserved while
/// streams await values. Each has a share for its reply. They make text one after the other, so
/// they have common shares for one escaped value and its copy. A turn receives only a few large
/// replies, so the shares have a limit.
size_t Streams::held_bytes() const {
  constexpr size_t kTextShares = 12, kSharesMax = 32;
  const size_t share = std::min(limits::scan_page_bytes_max, link_.memory_bytes() / kSharesMax);
  const size_t shares =
      awaiting_.empty() ? 0 : std::min(awaiting_.size() + kTextShares, kSharesMax);
  return working_bytes_ + pipeline_bytes_ + shares * share;
}

void Streams::advance(const std::function<void()>& after_each) {
  if (const Instant now = link_.now(); now >= next_wake_) {
    next_wake_ = Instant::max();
    for (const auto& [id, stream] : streams_) {
      const Instant wake = stream->next_wake();
      if (wake <= now) woken_.push_back(id);
      if (wake > now) next_wake_ = std::min(next_wake_, wake);
    }
  }
  std::ranges::sort(woken_);
  woken_.erase(std::unique(woken_.begin(), woken_.end()), woken_.end());
  for (const uint64_t id : std::exchange(woken_, {})) {
    advance(id);
    after_each();
  }
}

void Streams::advance(uint64_t id) {
  const auto found = streams_.find(id);
  if (found == streams_.end()) return;
  awaiting_.erase(id);
  if (found->second->is_closed() || !found->second->advance()) {
    streams_.erase(found);
  } else {
    next_wake_ = std::min(next_wake_, found->second->next_wake());
    if (found->second->awaits_values()) awaiting_.insert(id);
  }
}

void Streams::on_token_changed() {
  last_id_of_old_token_ = last_id_;
  for (const auto& [id, stream] : streams_) woken_.push_back(id);
}

void Streams::begin_stop() {
  is_stopping_ = true;
  for (const auto& [id, stream] : streams_) woken_.push_back(id);
}

}  // namespace kv::http
