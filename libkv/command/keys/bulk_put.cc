#include "libkv/command/keys/bulk_put.h"

#include <cstdio>
#include <memory>
#include <unordered_set>
#include <utility>

#include <poll.h>

#include "libkv/base/hash.h"
#include "libkv/base/shared_copies.h"
#include "libkv/cli/progress.h"
#include "libkv/cli/units.h"
#include "libkv/codec/context_codec.h"
#include "libkv/command/bulk/rejects_file.h"
#include "libkv/command/bulk/resume_file.h"
#include "libkv/command/bulk/window.h"
#include "libkv/command/outcome.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/missing_keyspace.h"
#include "libkv/frontend/put_ttl.h"

namespace kv {

namespace {

constexpr uint64_t kMessagesMax = 10;

/// What is kept of a record until its outcome is known: shared with the request under way.
struct Sent {
  uint64_t place;
  SharedBytes key;
  SharedBytes value;
  std::optional<std::string> context, ttl, expiry;
};

/// Copies a field that the reader will overwrite.
std::optional<std::string> owned(const std::optional<BytesView>& text) {
  return text ? std::optional<std::string>(*text) : std::nullopt;
}

class BulkPut {
 public:
  BulkPut(Session& session, RecordReader& reader, const BulkPutOptions& options,
          const Messages& messages)
      : session_(session),
        reader_(reader),
        options_(options),
        messages_(messages),
        window_(session.client(), {},
                [this](const Sent& sent, const ClientReply& reply) { take(sent, reply); }),
        began_(session.clock().now()) {}

  Result<BulkPutFigures> run() {
    figures_.deletes = options_.tombstones;
    if (options_.resume && options_.rejects &&
        ResumeFile::uses(*options_.resume, *options_.rejects))
      return fail(ErrorKind::invalid,
                  *options_.rejects + ": --resume writes this file: choose another rejects file");
    if (options_.resume) {
      KV_ASSIGN(resume_, ResumeFile::open(*options_.resume, session_.settings().keyspace,
                                          options_.tombstones ? "kv-del" : "kv-put"));
    }
    if (options_.rejects) {
      const bool append = resume_ && resume_->settled() > 0;
      KV_ASSIGN(rejects_, RejectsFile::open(*options_.rejects, append, messages_));
    }
    const Status read = read_all();
    window_.finish();
    if (resume_) KV_TRY(resume_->save());
    if (rejects_) KV_TRY(rejects_->finish());
    if (!read && figures_.read == 0) return fail(read.error());
    if (!read) figures_.code = combine(figures_.code, tell_failure(messages_, read.error()));
    if (read) KV_TRY(check_length());
    KV_TRY(failed_);
    return figures_;
  }

  void work_until_readable(int input) {
    window_.work_until_readable(input);
    if (!resume_ || !resume_->is_unsaved()) return;
    // The input may stay idle for long, and then no further record would save the position.
    pollfd wanted{.fd = input, .events = POLLIN, .revents = 0};
    if (::poll(&wanted, 1, 1000) == 0) note(resume_->save());
  }

 private:
  Status read_all() {
    while (true) {
      KV_ASSIGN(const std::optional<ReadRecord> read, reader_.next());
      if (!read) return {};
      ++figures_.read;

      const KeyValue* pair = std::get_if<KeyValue>(&*read);
      if (resume_)
        KV_TRY(resume_->note_read(pair != nullptr ? hash64(pair->value, hash64(pair->key)) : 0));
      if (resume_ && figures_.read <= resume_->settled()) {
        ++figures_.skipped;
        continue;
      }
      if (const BadRecord* bad = std::get_if<BadRecord>(&*read)) {
        // In its place among the others, so that --resume counts it once they are settled.
        window_.finish();
        reject(reader_.place_text(bad->place), bad->reason, ExitCode::usage);
        keep(rejects_line(*bad));
        settled();
      } else {
        send(std::get<KeyValue>(*read));
      }
      // A rejects file takes all of the input, which may be a pipe that cannot be read again.
      if (lacks_keyspace_ && !rejects_) return {};
      KV_TRY(failed_);
      show_progress();
    }
  }

  /// An input that ends before the place where to go on is not the one that was interrupted.
  Status check_length() const {
    if (!resume_ || figures_.read >= resume_->settled()) return {};
    return fail(
        ErrorKind::invalid,
        *options_.resume + ": " + std::to_string(resume_->settled()) +
            " records are already done, but the input has only " + std::to_string(figures_.read) +
            ": nothing was changed; give the same input, or remove this file to start again");
  }

  /// Errors: invalid: the record's own context or time to live is wrong.
  Result<msg::ClientPut> compose_put(const Sent& sent, const KeyValue& record) {
    msg::ClientPut put = session_.request<msg::ClientPut>();
    put.put = session_.client().next_put_id();
    put.key = sent.key;
    put.value = sent.value;
    put.tombstone = options_.tombstones;
    put.ttl = options_.ttl;
    put.w = options_.w;
    put.strict = options_.strict;
    put.mode = options_.mode;
    options_.condition.set_on(&put);
    if (options_.context) {
      put.mode = PutMode::over_context;
      put.context = *options_.context;
    }
    KV_TRY(apply_record_options(record, options_.keeps_expiry, session_.clock().wall(), &put));
    if (!options_.keeps_expiry && record.expiry && !record.ttl &&
        !std::exchange(has_dropped_expiry_, true)) {
      progress_.clear();
      messages_.say(reader_.place_text(sent.place),
                    "warning: the records' expiry is not stored; --keep-expiry stores it");
    }
    return put;
  }

  void warn_if_pair(BytesView key) {
    const bool is_reject = key.starts_with(kRejectStart);
    if (key.find('\t') == BytesView::npos && !key.starts_with("{\"key") && !is_reject) return;
    warns_of_pairs_ = false;
    progress_.clear();
    messages_.say(reader_.place_text(reader_.place()),
                  is_reject
                      ? "looks like a rejected record, but the whole line is used as the key: "
                        "use --jsonl to retry a rejects file"
                      : "looks like a key with a value, but the whole line is used as the key: use "
                        "kv-scan --keys to list only keys");
  }

  void send(const KeyValue& record) {
    if (warns_of_pairs_) warn_if_pair(record.key);
    Sent sent{reader_.place(),       copies_.copy_of(record.key), copies_.copy_of(record.value),
              owned(record.context), owned(record.ttl),           owned(record.expiry)};
    Result<msg::ClientPut> put = compose_put(sent, record);
    if (!put) {
      window_.finish();
      refuse(sent, put.error().what, ExitCode::usage);
      return settled();
    }
    const size_t bytes = put->key.size() + put->value.size() + 200;
    // Two puts of one key must not overtake each other: the later record wins.
    if (put->mode != PutMode::sibling && !options_.tombstones) {
      const uint64_t key = hash64(sent.key.view());
      window_.work_while([&] { return keys_in_flight_.contains(key); });
      keys_in_flight_.insert(key);
    }
    window_.add(std::move(sent), std::move(*put), bytes);
  }

  void take(const Sent& sent, const ClientReply& reply) {
    const auto& done = std::get<msg::PutDone>(reply);
    keys_in_flight_.erase(hash64(sent.key.view()));
    if (done.answer == Answer::ok) {
      ++figures_.stored;
    } else {
      const Error error = error_of_change(done.answer, done.detail);
      const ExitCode code = exit_code_of(error.kind);
      if (lacks_keyspace(done.answer, done.detail)) tell_missing_keyspace(error);
      refuse(sent, std::string(to_string(error.kind)) + ": " + error.what, code);
      // The record itself is not at fault, so --resume must retry it.
      if (code == ExitCode::unavailable || code == ExitCode::unknown || code == ExitCode::denied)
        is_stuck_ = true;
    }
    settled();
  }

  /// Says it once for all records. No record is settled, so that --resume begins here once there is
  /// such a keyspace.
  void tell_missing_keyspace(const Error& error) {
    is_stuck_ = true;
    if (std::exchange(lacks_keyspace_, true)) return;
    progress_.clear();
    messages_.say(options_.tombstones ? error.what
                                      : missing_keyspace(session_.settings().keyspace).what);
  }

  void settled() {
    if (!resume_ || is_stuck_) return;
    if (const Status status = resume_->settle_one(session_.clock().now()); !status) note(status);
  }

  void refuse(const Sent& sent, const std::string& reason, ExitCode code) {
    reject(options_.names_keys ? printable(sent.key.view()) : reader_.place_text(sent.place),
           reason, code);
    KeyValue record{sent.key.view(), sent.value.view()};
    // The record carries the context and the ttl that applied to it, also if they were options.
    const std::string option_context = options_.context ? context_to_text(*options_.context) : "";
    if (options_.context) record.context = option_context;
    if (sent.context) record.context = *sent.context;
    const std::string option_ttl =
        std::to_string(std::chrono::ceil<std::chrono::milliseconds>(options_.ttl).count()) + "ms";
    const bool has_own_expiry = options_.keeps_expiry && sent.expiry;
    if (options_.ttl > Duration() && !has_own_expiry) record.ttl = option_ttl;
    if (sent.ttl) record.ttl = *sent.ttl;
    if (sent.expiry) record.expiry = *sent.expiry;
    keep(rejects_line({sent.place, reason, record, options_.tombstones}));
  }

  void keep(const std::string& line) {
    if (!rejects_) return;
    const Status written = rejects_->write(line);
    note(written);
    // The record is neither stored nor saved, so --resume must retry it.
    if (!written) is_stuck_ = true;
  }

  void reject(const std::string& where, const std::string& reason, ExitCode code) {
    ++figures_.rejected;
    figures_.code = combine(figures_.code, code);
    if (lacks_keyspace_) return;
    if (figures_.rejected <= kMessagesMax) {
      progress_.clear();
      messages_.say(where, reason);
    } else if (figures_.rejected == kMessagesMax + 1) {
      messages_.say(rejects_ ? "more records were rejected; see the rejects file"
                             : "more records were rejected; --rejects FILE keeps them");
    }
  }

  void note(const Status& status) {
    if (failed_) failed_ = status;
  }

  void show_progress() {
    if (figures_.read % 256 != 0) return;
    const Instant now = session_.clock().now();
    if (!progress_.is_due(now)) return;
    progress_.show(summary(figures_, now - began_), now);
  }

  Session& session_;
  RecordReader& reader_;
  const BulkPutOptions& options_;
  const Messages& messages_;
  SharedCopies copies_;
  Window<Sent> window_;
  std::unique_ptr<ResumeFile> resume_;
  std::unique_ptr<RejectsFile> rejects_;
  std::unordered_set<uint64_t> keys_in_flight_;  ///< Their hashes.
  bool has_dropped_expiry_ = false;
  BulkPutFigures figures_;
  Status failed_;
  bool is_stuck_ =
      false;  ///< A record failed that is worth another try: nothing after it is settled.
  bool lacks_keyspace_ = false;                    ///< It does not exist, which was told.
  bool warns_of_pairs_ = options_.warns_of_pairs;  ///< Once.
  Progress progress_;
  const Instant began_;
};

}  // namespace

Status apply_record_options(const KeyValue& record, bool keeps_expiry, WallTime now,
                            msg::ClientPut* put) {
  if (record.context) {
    Result<CausalContext> context = context_from_text(*record.context);
    if (!context) return fail(ErrorKind::invalid, "context: " + context.error().what);
    put->mode = PutMode::over_context;
    put->context = std::move(*context);
  }
  if (record.ttl) {
    KV_ASSIGN(put->ttl, parse_ttl(*record.ttl));
  }
  if (record.expiry && keeps_expiry) {
    KV_ASSIGN(const WallTime expiry, parse_expiry(*record.expiry));
    set_expiry(expiry, now, put);
  }
  return {};
}

Result<BulkPutFigures> bulk_put(Session& session, RecordReader& reader, DescriptorSource* source,
                                const BulkPutOptions& options, const Messages& messages) {
  BulkPut put(session, reader, options, messages);
  if (source != nullptr)
    source->while_waiting([&put](int input) { put.work_until_readable(input); });
  return put.run();
}

ExitCode bulk_put_stdin(Session& session, RecordFormat format, const BulkPutOptions& options,
                        const Messages& messages) {
  DescriptorSource source(0, "stdin");
  const RecordLimits record_limits{limits::key_bytes_max, session.settings().value_bytes_max,
                                   64u << 10};
  const auto reader = make_record_reader(
      source, {.format = format,
               .keys_only = options.tombstones,
               .limits = record_limits,
               .csv = options.csv,
               .warn = [&messages](const std::string& what) { messages.say("warning: " + what); }});
  const Instant began = session.clock().now();
  const auto figures = bulk_put(session, *reader, &source, options, messages);
  if (!figures) {
    messages.say(figures.error().what);
    return exit_code_of(figures.error().kind);
  }
  messages.say(summary(*figures, session.clock().now() - began));
  return figures->code;
}

std::string summary(const BulkPutFigures& figures, Duration took) {
  std::string text = "read " + std::to_string(figures.read);
  if (figures.skipped > 0) text += ", skipped " + std::to_string(figures.skipped);
  text += (figures.deletes ? ", deleted " : ", stored ") + std::to_string(figures.stored);
  text += ", rejected " + std::to_string(figures.rejected);
  return text + " in " + rate_text(figures.stored + figures.rejected, took);
}

}  // namespace kv
