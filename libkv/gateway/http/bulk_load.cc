#include "libkv/gateway/http/bulk_load.h"

#include <algorithm>
#include <utility>

#include "libkv/frontend/answers.h"
#include "libkv/frontend/missing_keyspace.h"
#include "libkv/gateway/http/key_requests.h"

namespace kv::http {

BulkLoad::BulkLoad(BytesView body, Options options, Pipeline& pipeline, WallTime wall)
    : options_(std::move(options)),
      fields_(options_.keeps_expiry, [wall] { return wall; }),
      source_(body),
      pipeline_(pipeline) {
  rewind();
}

size_t BulkLoad::working_bytes(BytesView body, size_t value_bytes_max) {
  // A line is buffered, parsed, and copied into a put or into the rejected lines.
  constexpr size_t kReaderBytes = 192u << 10, kCopiesOfLine = 5;
  size_t longest = 0;
  for (size_t begin = 0; begin < body.size();) {
    const size_t end = std::min(body.find('\n', begin), body.size());
    longest = std::max(longest, end - begin);
    begin = end + 1;
  }
  // The reader skips a line that is far too long.
  return kReaderBytes + kCopiesOfLine * std::min(longest, 2 * value_bytes_max);
}

void BulkLoad::rewind() {
  source_.offset = 0;
  reader_ = make_record_reader(source_, {.format = RecordFormat::json_lines,
                                         .keys_only = options_.model.tombstone,
                                         .limits = {.value_bytes_max = options_.value_bytes_max},
                                         .refuses_conditions = true});
}

Result<msg::ClientPut> BulkLoad::put_of(const KeyValue& record, ClusterId cluster) {
  msg::ClientPut put = options_.model;
  KV_TRY(fields_.apply(record, cluster, &put));
  if (put.mode == PutMode::over_what_is_there) {
    replaces_.back() = true;
    last_read_.replaces = true;
  }
  if (record.source && cluster.is_none())
    return fail(ErrorKind::unavailable, "no coordinator has answered");
  put.key = SharedBytes::copy_of(record.key);
  put.value = SharedBytes::copy_of(record.value);
  return put;
}

bool BulkLoad::can_read() {
  send_held();
  pipeline_.expect_more(!is_read_ && !held_);
  return !is_read_ && !held_ && pipeline_.has_room();
}

void BulkLoad::read_line(ClusterId cluster) {
  const Result<std::optional<ReadRecord>> read = reader_->next();
  if (!read) {
    ++rejected_;
    if (outcomes_.empty()) fatal_ = read.error();
  }
  const std::optional<ReadRecord> line = read.value_or(std::nullopt);
  if (!line) {
    is_read_ = true;
    return rewind();
  }
  const KeyValue* record = std::get_if<KeyValue>(&*line);
  if (record == nullptr) {
    ++rejected_;
    return;
  }
  last_read_ = {*record, outcomes_.size()};
  outcomes_.push_back(0);
  replaces_.push_back(false);
  Result<msg::ClientPut> put = put_of(*record, cluster);
  if (!put) return reject(last_read_, put.error());
  held_ = std::move(*put);
  send_held();
}

/// A line that adds a sibling to its key's first line is stored only if that one was.
void BulkLoad::send_held() {
  if (!held_) return;
  const bool follows = held_->mode == PutMode::sibling && options_.model.mode != PutMode::sibling;
  if (follows && pipeline_.has_write_of(held_->key.view())) return;
  if (follows && rejected_keys_.contains(last_read_)) {
    reject(last_read_, {ErrorKind::invalid, kBehindRejectText});
  } else {
    const Sent sent{last_read_, held_->mode};
    sent_.emplace(pipeline_.add(std::move(*held_)), sent);
  }
  held_.reset();
}

bool BulkLoad::take_replies() {
  const size_t before = sent_.size();
  while (const std::optional<RunQueue::Done> taken = pipeline_.take()) {
    const Sent sent = sent_.extract(taken->number).mapped();
    const auto& done = std::get<msg::PutDone>(taken->reply);
    if (done.answer == Answer::ok) {
      ++stored_;
      for (const size_t record : rejected_keys_.take_obsolete(sent.record, sent.mode)) {
        outcomes_[record] = 0;
        --rejected_;
      }
      continue;
    }
    const bool is_missing = lacks_keyspace(done.answer, done.detail);
    const Error error = is_missing ? missing_keyspace(options_.model.keyspace)
                                   : error_of_change(done.answer, done.detail);
    reject(sent.record, error, taken->was_sent);
    if (is_missing || error.kind == ErrorKind::denied) {
      fatal_ = error;
      pipeline_.refuse_rest(done.answer, done.detail);
    }
  }
  return sent_.size() < before;
}

void BulkLoad::reject(const RecordOutline& record, const Error& error, bool may_be_replaced) {
  constexpr size_t kDetailedReasonsMax =
      200;  // The rest of a byte is left for the kinds of errors.
  ++rejected_;
  if (may_be_replaced) rejected_keys_.add(record, record.place);
  has_unknown_ |= error.kind == ErrorKind::unknown;
  has_unavailable_ |= error.kind == ErrorKind::unavailable || error.kind == ErrorKind::busy;
  const std::string kind(to_string(error.kind));
  std::string reason = kind + ": " + error.what;
  if (reasons_.size() >= kDetailedReasonsMax && std::ranges::count(reasons_, reason) == 0)
    reason = kind;
  const auto known = std::ranges::find(reasons_, reason);
  outcomes_[record.place] = static_cast<uint8_t>(known - reasons_.begin());
  if (known == reasons_.end()) reasons_.push_back(std::move(reason));
}

HttpResponse BulkLoad::response() const {
  if (is_refused_whole()) return error_response(fatal_.value_or(Error()));
  HttpResponse response{
      rejected_ == 0 ? 204u : 422u,
      {{"Kv-Stored", std::to_string(stored_)}, {"Kv-Rejected", std::to_string(rejected_)}}};
  // 503 promises that nothing was stored.
  if (has_unknown_ || (has_unavailable_ && rejected_ > 0))
    response.status = has_unknown_ || stored_ > 0 ? 504 : 503;
  if (response.status == 503) response.headers.emplace_back("Retry-After", "1");
  if (rejected_ > 0) response.headers.emplace_back("Content-Type", kJsonLinesType);
  return response;
}

bool BulkLoad::append_next_reject(std::string* lines) {
  const Result<std::optional<ReadRecord>> read = reader_->next();
  if (!read)
    *lines += rejects_line(BadRecord{
        reader_->place() + 1, read.error().what + "; the rest of the body was not read", "", true});
  const std::optional<ReadRecord> line = read.value_or(std::nullopt);
  if (!line) return false;
  if (const BadRecord* bad = std::get_if<BadRecord>(&*line)) {
    *lines += rejects_line(*bad);
  } else if (const uint8_t outcome = outcomes_.at(reported_++); outcome != 0) {
    KeyValue record = std::get<KeyValue>(*line);
    const std::string source =
        source_for_retry(record.source.value_or(""), replaces_[reported_ - 1]);
    if (record.source) record.source = source;
    *lines += rejects_line(
        RefusedRecord{reader_->place(), reasons_[outcome], record, options_.model.tombstone});
  }
  return true;
}

}  // namespace kv::http
