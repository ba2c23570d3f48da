#include "libkv/gateway/http/bulk_load.h"

#include <algorithm>
#include <utility>

#include "libkv/base/hash.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/missing_keyspace.h"
#include "libkv/gateway/http/key_requests.h"
#include "libkv/wire/request_cost.h"

namespace kv::http {

Result<size_t> BulkLoad::BodySource::read(std::span<char> into) {
  const size_t count = body.copy(into.data(), into.size(), offset);
  offset += count;
  return count;
}

BulkLoad::BulkLoad(BytesView body, Options options, Instant now, WallTime wall)
    : options_(std::move(options)),
      fields_(options_.keeps_expiry, [wall] { return wall; }),
      last_progress_(now) {
  source_.body = body;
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

bool BulkLoad::can_read(Instant now) {
  return !is_read_ && (given_up_ || limit_.allows_more(now)) &&
         !(held_ && keys_in_flight_.contains(hash64(held_->key.view())));
}

std::optional<BulkLoad::NumberedPut> BulkLoad::read_line(Instant now, ClusterId cluster) {
  if (!held_) {
    const Result<std::optional<ReadRecord>> read = reader_->next();
    if (!read) {
      ++rejected_;
      if (outcomes_.empty()) fatal_ = read.error();
    }
    const std::optional<ReadRecord> line = read.value_or(std::nullopt);
    if (!line) {
      is_read_ = true;
      rewind();
      return std::nullopt;
    }
    const KeyValue* record = std::get_if<KeyValue>(&*line);
    if (record == nullptr) {
      ++rejected_;
      return std::nullopt;
    }
    last_read_ = {*record, outcomes_.size()};
    outcomes_.push_back(0);
    replaces_.push_back(false);
    Result<msg::ClientPut> put = put_of(*record, cluster);
    if (!put || given_up_) {
      reject(outcomes_.size() - 1, put ? given_up_.value_or(Error()) : put.error());
      if (!given_up_) rejected_keys_.add(last_read_, last_read_.place);
      return std::nullopt;
    }
    held_ = std::move(*put);
  }
  // Two puts of one key must not overtake each other.
  const uint64_t key_hash = hash64(held_->key.view());
  if (keys_in_flight_.contains(key_hash)) return std::nullopt;
  if (held_->mode == PutMode::sibling && options_.model.mode != PutMode::sibling &&
      rejected_keys_.contains(last_read_)) {
    held_.reset();
    reject(last_read_.place, {ErrorKind::invalid, kBehindRejectText});
    return std::nullopt;
  }
  keys_in_flight_.insert(key_hash);
  NumberedPut next{next_number_++, std::move(*held_)};
  held_.reset();
  sent_.emplace(next.number, Sent{last_read_, key_hash, next.put.mode,
                                  limit_.start(demand_of(next.put).cost, now)});
  return next;
}

void BulkLoad::on_reply(uint64_t number, const msg::PutDone& done, Instant now) {
  const Sent sent = sent_.extract(number).mapped();
  keys_in_flight_.erase(sent.key_hash);
  const bool has_failed = done.answer == Answer::unavailable || done.answer == Answer::unknown ||
                          done.answer == Answer::busy || done.answer == Answer::no_map;
  limit_.end(sent.load, !has_failed, now);
  if (!has_failed) last_progress_ = now;
  if (done.answer == Answer::ok) {
    ++stored_;
    for (const size_t record : rejected_keys_.take_obsolete(sent.record, sent.mode)) {
      outcomes_[record] = 0;
      --rejected_;
    }
    return;
  }
  const bool is_missing = lacks_keyspace(done.answer, done.detail);
  const Error error = is_missing ? missing_keyspace(options_.model.keyspace)
                                 : error_of_change(done.answer, done.detail);
  reject(sent.record.place, error);
  rejected_keys_.add(sent.record, sent.record.place);
  if (is_missing || error.kind == ErrorKind::denied) {
    fatal_ = error;
    give_up(error);
  } else if (now - last_progress_ >= options_.timeout) {
    give_up({ErrorKind::unavailable, "it was not sent, because the cluster takes no writes"});
  }
}

void BulkLoad::give_up(const Error& why) {
  if (!given_up_) given_up_ = why;
  if (std::exchange(held_, std::nullopt)) reject(outcomes_.size() - 1, why);
}

void BulkLoad::reject(size_t record, const Error& error) {
  constexpr size_t kDetailedReasonsMax =
      200;  // The rest of a byte is left for the kinds of errors.
  ++rejected_;
  has_unknown_ |= error.kind == ErrorKind::unknown;
  has_unavailable_ |= error.kind == ErrorKind::unavailable || error.kind == ErrorKind::busy;
  const std::string kind(to_string(error.kind));
  std::string reason = kind + ": " + error.what;
  if (reasons_.size() >= kDetailedReasonsMax && std::ranges::count(reasons_, reason) == 0)
    reason = kind;
  const auto known = std::ranges::find(reasons_, reason);
  outcomes_[record] = static_cast<uint8_t>(known - reasons_.begin());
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
    *lines += rejects_line(RefusedRecord{reader_->place(), reasons_[outcome], record});
  }
  return true;
}

}  // namespace kv::http
