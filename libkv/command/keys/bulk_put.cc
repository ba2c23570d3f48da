#include "libkv/command/keys/bulk_put.h"

#include <cstdio>
#include <memory>
#include <utility>

#include "libkv/base/hash.h"
#include "libkv/base/shared_copies.h"
#include "libkv/cli/progress.h"
#include "libkv/cli/units.h"
#include "libkv/codec/context_codec.h"
#include "libkv/command/bulk/interruption.h"
#include "libkv/command/bulk/rejects_file.h"
#include "libkv/command/bulk/resume_file.h"
#include "libkv/command/bulk/window.h"
#include "libkv/command/keys/record_fields.h"
#include "libkv/command/outcome.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/missing_keyspace.h"

namespace kv {

namespace {

constexpr uint64_t kMessagesMax = 10;
/// While no coordinator has answered, one more is asked after so many records.
constexpr uint64_t kRecordsPerProbe = 2048;

/// What is kept of a record until its outcome is known: shared with the request under way.
struct Sent {
  uint64_t place;
  SharedBytes key;
  SharedBytes value;
  std::optional<std::string> context, source, ttl, expiry;
  bool has_null_expiry;
  PutMode mode = PutMode::sibling;  ///< Of its put, once its fields have been accepted.
};

/// Copies a field that the reader will overwrite.
std::optional<std::string> owned(const std::optional<BytesView>& text) {
  return text ? std::optional<std::string>(*text) : std::nullopt;
}

/// Returns null unless the line is likely to come from a command that prints more than keys.
const char* why_not_a_key(BytesView line) {
  if (line.starts_with(kRejectStart))
    return "is a rejected record, and not a key: use --jsonl to retry a rejects file";
  if (line.find('\t') == BytesView::npos && !line.starts_with("{\"key")) return nullptr;
  return "looks like a key with a value: use kv-scan --keys to list only keys, or --keys -0 if "
         "this is a key";
}

/// Reads stdin, and fails after an interruption. Ctrl-C also ends a producer, and that must not
/// look like the end of the input, because its last record may be cut.
class LoadInput final : public ByteSource {
 public:
  explicit LoadInput(Clock& clock) : clock_(clock) {}

  Result<size_t> read(std::span<char> into) override {
    if (!is_readable(0)) {
      work_();
      while (!is_interrupted() && !await_input(0, 1h)) continue;
    }
    KV_ASSIGN(const size_t count, is_interrupted() ? 0 : stdin_.read(into));
    if (is_interrupted()) return fail(ErrorKind::io, "interrupted");
    return count;
  }

  /// Sets what is done before a read waits.
  void while_waiting(std::function<void()> work) { work_ = std::move(work); }

  /// Returns true if a second has passed since it was first asked, and there is nothing to read.
  /// The next call then starts a new second.
  bool is_slow() {
    if (!slow_at_) slow_at_ = clock_.now() + 1s;
    if (await_input(0, std::max<Duration>(*slow_at_ - clock_.now(), 0s))) return false;
    slow_at_.reset();
    return true;
  }

 private:
  Clock& clock_;
  DescriptorSource stdin_{0, "stdin"};
  std::function<void()> work_;
  std::optional<Instant> slow_at_;
};

class BulkPut {
 public:
  BulkPut(Session& session, RecordReader& reader, const BulkPutOptions& options,
          const Messages& messages)
      : session_(session),
        reader_(reader),
        options_(options),
        messages_(messages),
        window_(session.client(),
                [this](const Sent& sent, const ClientReply& reply) { take(sent, reply); }),
        began_(session.clock().now()) {}

  Result<BulkPutFigures> run() {
    figures_.deletes = options_.tombstones;
    KV_TRY(open_files());
    // Without a position to save, a user who interrupts wants no further writes.
    if (resume_) defer_stop_signals();
    Status read = read_all();
    // Records are sent out of order, so the position is exact only if all that were read are done.
    window_.finish();
    if (is_interrupted()) return suspend();
    if (read) read = check_length();
    note(close_files(read.has_value()));
    if (!read && figures_.stored + figures_.rejected == 0) return fail(read.error());
    if (!read) figures_.code = combine(figures_.code, tell_failure(messages_, read.error()));
    if (read) KV_TRY(failed_);
    return figures_;
  }

  void work_until_readable(int input) {
    window_.work_until_readable(input);
    if (resume_) note(resume_->save_if_idle(input));
  }

 private:
  Status open_files() {
    if (options_.resume && options_.rejects)
      for (const char* suffix : {"", RejectsFile::kPartialSuffix, RejectsFile::kOldSuffix})
        if (ResumeFile::uses(*options_.resume, *options_.rejects + suffix))
          return fail(ErrorKind::invalid,
                      *options_.rejects + suffix +
                          ": --resume writes this file: choose another rejects file");
    if (options_.resume) {
      KV_ASSIGN(resume_, ResumeFile::open(*options_.resume, session_,
                                          options_.tombstones ? "kv-del" : "kv-put"));
    }
    if (options_.rejects) {
      KV_ASSIGN(rejects_,
                RejectsFile::open(*options_.rejects, resume_ && resume_->settled() > 0, messages_));
      if (resume_) resume_->before_saving([this] { return rejects_->sync(); });
    }
    return {};
  }

  /// The rejects stay in their partial file, because the finished one may be the input.
  Result<BulkPutFigures> suspend() {
    progress_.clear();
    if (resume_) KV_TRY(resume_->save());
    KV_TRY(failed_);
    messages_.say("interrupted: to resume, repeat the command with the same input");
    figures_.code = ExitCode::interrupted;
    return figures_;
  }

  Status close_files(bool has_read_all) {
    if (resume_) KV_TRY(resume_->save());
    // After a failure of the files, a resumed run continues the partial one.
    KV_TRY(failed_);
    if (rejects_ && !has_read_all && figures_.stored + figures_.rejected == 0) {
      rejects_->abandon();
    } else if (rejects_) {
      KV_TRY(rejects_->publish());
      progress_.clear();
      if (rejects_->dropped() > 0)
        messages_.say(*options_.rejects + ": omits " + std::to_string(rejects_->dropped()) +
                      " of the rejects, because later records have replaced their keys");
    }
    const bool is_done = has_read_all && !is_stuck_ && !options_.keeps_position;
    return options_.resume && is_done ? ResumeFile::remove(*options_.resume) : Status();
  }

  Status read_all() {
    while (!is_interrupted()) {
      KV_ASSIGN(const std::optional<ReadRecord> read, reader_.next());
      if (!read) return {};
      ++figures_.read;

      const KeyValue* pair = std::get_if<KeyValue>(&*read);
      if (resume_)
        KV_TRY(resume_->note_read(pair != nullptr ? hash64(pair->value, hash64(pair->key)) : 0));
      if (resume_ && figures_.read <= resume_->settled()) {
        ++figures_.skipped;
        if (pair != nullptr) skip(*pair);
        continue;
      }
      if (const BadRecord* bad = std::get_if<BadRecord>(&*read)) {
        refuse_malformed(*bad);
      } else if (const char* why = options_.refuses_pairs ? why_not_a_key(pair->key) : nullptr) {
        refuse_malformed({reader_.place(), why, std::string(pair->key)});
      } else {
        send(*pair);
      }
      // A rejects file takes all of the input, which may be a pipe that cannot be read again.
      if (lacks_keyspace_ && !rejects_) return {};
      KV_TRY(failed_);
      show_progress();
    }
    return {};
  }

  void skip(KeyValue record) {
    const std::string source = source_for_retry(record.source.value_or(""), fields_.skip(record));
    if (record.source) record.source = source;
    if (rejects_) rejects_->on_skipped(reader_.place(), record);
  }

  void refuse_malformed(const BadRecord& bad) {
    // In its place among the others, so that --resume counts it once they are settled.
    window_.finish();
    reject(reader_.place_text(bad.place), bad.reason, ExitCode::usage);
    keep(bad.place, nullptr, rejects_line(bad));
    settled();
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

  /// In an outage, one request fails many records.
  Status learn_cluster() {
    if (!session_.client().cluster().is_none()) return {};
    if (figures_.read >= next_probe_) {
      next_probe_ = figures_.read + kRecordsPerProbe;
      const Result<ClusterId> cluster = session_.learn_cluster();
      if (cluster) return {};
      probe_error_ = cluster.error();
    }
    return fail(probe_error_);
  }

  WallTime cluster_time_at_start() {
    if (!began_at_) {
      const WallTime now = session_.cluster_time();
      began_at_ =
          now - std::chrono::ceil<std::chrono::microseconds>(session_.clock().now() - began_);
    }
    return *began_at_;
  }

  /// Errors: invalid (one of the record's own fields is wrong), and those of learn_cluster().
  Result<msg::ClientPut> compose_put(Sent& sent, const KeyValue& record) {
    msg::ClientPut put = session_.request<msg::ClientPut>();
    put.key = sent.key;
    put.value = sent.value;
    put.tombstone = options_.tombstones;
    set_expiry(options_.expiry, &put);
    put.w = options_.w;
    put.strict = options_.strict;
    put.mode = options_.mode;
    options_.condition.set_on(&put);
    if (options_.context) {
      put.mode = PutMode::over_context;
      put.context = *options_.context;
    }
    const Status knows_cluster = record.source ? learn_cluster() : Status();
    KV_TRY(fields_.apply(record, session_.client().cluster(), &put));
    sent.mode = put.mode;
    KV_TRY(knows_cluster);
    return put;
  }

  void send(const KeyValue& record) {
    Sent sent{reader_.place(),       copies_.copy_of(record.key), copies_.copy_of(record.value),
              owned(record.context), owned(record.source),        owned(record.ttl),
              owned(record.expiry),  record.has_null_expiry};
    Result<msg::ClientPut> put = compose_put(sent, record);
    if (!put) {
      window_.finish();
      refuse(sent, put.error().what, exit_code_of(put.error().kind));
      return settled();
    }
    if (sent.mode == PutMode::sibling && options_.mode != PutMode::sibling && rejects_) {
      window_.finish_writes_of(record.key);
      if (rejects_->will_replace(record.key)) {
        window_.finish();
        refuse(sent, kBehindRejectText,
               figures_.code == ExitCode::done ? ExitCode::usage : figures_.code);
        return settled();
      }
    }
    window_.add(std::move(sent), std::move(*put));
  }

  void take(const Sent& sent, const ClientReply& reply) {
    const auto& done = std::get<msg::PutDone>(reply);
    if (done.answer == Answer::ok) {
      ++figures_.stored;
      if (rejects_)
        note_rejects(rejects_->on_stored(sent.place,
                                         {.key = sent.key.view(),
                                          .value = sent.value.view(),
                                          .context = sent.context,
                                          .source = sent.source},
                                         sent.mode));
    } else {
      const Error error = error_of_change(done.answer, done.detail);
      const ExitCode code = exit_code_of(error.kind);
      if (lacks_keyspace(done.answer, done.detail)) tell_missing_keyspace(error);
      refuse(sent, std::string(to_string(error.kind)) + ": " + error.what, code);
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
    if (const Status status = resume_->settle_one(); !status) note(status);
  }

  void refuse(const Sent& sent, const std::string& reason, ExitCode code) {
    reject(options_.names_keys ? printable(sent.key.view()) : reader_.place_text(sent.place),
           reason, code);
    // The record itself is not at fault, so --resume must retry it.
    if (code == ExitCode::unavailable || code == ExitCode::unknown || code == ExitCode::denied)
      is_stuck_ = true;
    KeyValue record{sent.key.view(), sent.value.view()};
    // The record carries the context and the ttl that applied to it, also if they were options.
    const std::string option_context = options_.context ? context_to_text(*options_.context) : "";
    if (options_.context) record.context = option_context;
    if (sent.context) record.context = *sent.context;
    const std::string source =
        source_for_retry(sent.source.value_or(""), sent.mode == PutMode::over_what_is_there);
    if (sent.source) record.source = source;
    const std::string option_ttl = std::to_string(std::chrono::ceil<std::chrono::milliseconds>(
                                                      carried_ttl(options_.expiry.ttl))
                                                      .count()) +
                                   "ms";
    const bool has_own_expiry = options_.keeps_expiry && (sent.expiry || sent.has_null_expiry);
    if (options_.expiry.ttl && !has_own_expiry) record.ttl = option_ttl;
    if (!options_.expiry.never) {
      if (sent.ttl) record.ttl = *sent.ttl;
      if (sent.expiry) record.expiry = *sent.expiry;
      record.has_null_expiry = sent.has_null_expiry;
    }
    keep(sent.place, &record, rejects_line({sent.place, reason, record, options_.tombstones}));
  }

  void keep(uint64_t place, const KeyValue* record, const std::string& line) {
    if (rejects_) note_rejects(rejects_->add(place, record, line));
  }

  /// If the rejects file lacks what a record has brought, --resume must retry that record.
  void note_rejects(const Status& written) {
    note(written);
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
    if (figures_.read % 256 != 0 || options_.is_quiet) return;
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
  RecordFields fields_{options_.keeps_expiry, [this] { return cluster_time_at_start(); }};
  std::optional<WallTime> began_at_;
  uint64_t next_probe_ = 0;  ///< The number of the record at which the cluster is asked again.
  Error probe_error_;
  BulkPutFigures figures_;
  Status failed_;
  bool is_stuck_ =
      false;  ///< A record failed that is worth another try: nothing after it is settled.
  bool lacks_keyspace_ = false;  ///< It does not exist, which was told.
  Progress progress_;
  const Instant began_;
};

}  // namespace

Result<BulkPutFigures> bulk_put(Session& session, RecordReader& reader,
                                const BulkPutOptions& options, const Messages& messages) {
  return BulkPut(session, reader, options, messages).run();
}

ExitCode bulk_put_stdin(Session& session, RecordFormat format, const BulkPutOptions& options,
                        const Messages& messages) {
  LoadInput source(session.clock());
  const RecordLimits record_limits{limits::key_bytes_max, session.settings().value_bytes_max,
                                   64u << 10};
  const auto reader = make_record_reader(
      source, {.format = format,
               .keys_only = options.tombstones,
               .limits = record_limits,
               .csv = options.csv,
               .warn = [&messages](const std::string& what) { messages.say("warning: " + what); },
               .refuses_conditions = true,
               .is_slow = [&source] { return source.is_slow(); }});
  const Instant began = session.clock().now();
  BulkPut put(session, *reader, options, messages);
  source.while_waiting([&put] { put.work_until_readable(0); });
  const auto figures = put.run();
  if (!figures) {
    messages.say(figures.error().what);
    return exit_code_of(figures.error().kind);
  }
  if (!options.is_quiet) messages.say(summary(*figures, session.clock().now() - began));
  if (figures->code == ExitCode::interrupted) end_if_interrupted();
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
