#include "libkv/command/keys/bulk_put.h"

#include <cstdio>
#include <memory>
#include <utility>

#include "libkv/base/hash.h"
#include "libkv/cli/progress.h"
#include "libkv/cli/units.h"
#include "libkv/command/bulk/interruption.h"
#include "libkv/command/bulk/rejects_file.h"
#include "libkv/command/bulk/resume_file.h"
#include "libkv/command/keys/bulk_loader.h"
#include "libkv/command/outcome.h"
#include "libkv/frontend/missing_keyspace.h"

namespace kv {

namespace {

constexpr uint64_t kMessagesMax = 10;
/// While no coordinator has answered, one more is asked after so many records.
constexpr uint64_t kRecordsPerProbe = 2048;
constexpr uint64_t kRecordsPerTurn = 64;

BulkLoader::Options loader_options(const Session& session, const BulkPutOptions& options) {
  msg::ClientPut put = session.request<msg::ClientPut>();
  put.tombstone = options.tombstones;
  set_expiry(options.expiry, &put);
  put.w = options.w;
  put.strict = options.strict;
  put.mode = options.mode;
  options.condition.set_on(&put);
  if (options.context) {
    put.mode = PutMode::over_context;
    put.context = *options.context;
  }
  return {std::move(put), options.keeps_expiry};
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

class BulkPut final : private BulkLoader::Owner {
 public:
  BulkPut(Session& session, RecordReader& reader, const BulkPutOptions& options,
          const Messages& messages)
      : session_(session),
        reader_(reader),
        options_(options),
        messages_(messages),
        loader_(session.client(), loader_options(session, options), *this),
        began_(session.clock().now()) {}

  Result<BulkPutFigures> run() {
    figures_.deletes = options_.tombstones;
    KV_TRY(open_files());
    // Without a position to save, a user who interrupts wants no further writes.
    if (resume_) defer_stop_signals();
    Status read = read_all();
    // Records are sent out of order, so the position is exact only if all that were read are done.
    finish();
    if (is_interrupted()) return suspend();
    if (read) read = check_length();
    note(close_files(read.has_value()));
    if (!read && figures_.stored + figures_.rejected == 0) return fail(read.error());
    if (!read) figures_.code = combine(figures_.code, tell_failure(messages_, read.error()));
    if (read) KV_TRY(failed_);
    return figures_;
  }

  void work_until_readable(int input) {
    while (!is_readable(input) && !loader_.is_settled()) turn(1s, input);
    if (resume_) note(resume_->save_if_idle(input));
  }

 private:
  void turn(Duration limit, int descriptor = -1) {
    // Another user of the client may have received replies in its own turns.
    if (loader_.take_replies()) limit = {};
    session_.client().turn(limit, descriptor);
    loader_.take_replies();
  }

  void finish() {
    while (!loader_.is_settled()) turn(100ms);
  }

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
        loader_.add(*pair, reader_.place());
        while (!loader_.has_room()) turn(100ms);
        if (figures_.read % kRecordsPerTurn == 0) turn({});
      }
      // A rejects file takes all of the input, which may be a pipe that cannot be read again.
      if (lacks_keyspace_ && !rejects_) return {};
      KV_TRY(failed_);
      show_progress();
    }
    return {};
  }

  void skip(const KeyValue& record) {
    const KeyValue skipped = loader_.skip(record);
    if (rejects_) rejects_->on_skipped(reader_.place(), skipped);
  }

  void refuse_malformed(const BadRecord& bad) {
    // In its place among the others, so that --resume counts it once they are settled.
    finish();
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
  Result<ClusterId> cluster() override {
    if (const ClusterId known = session_.client().cluster(); !known.is_none()) return known;
    if (figures_.read >= next_probe_) {
      next_probe_ = figures_.read + kRecordsPerProbe;
      Result<ClusterId> learned = session_.learn_cluster();
      if (learned) return learned;
      probe_error_ = learned.error();
    }
    return fail(probe_error_);
  }

  WallTime began() override {
    if (!began_at_) {
      const WallTime now = session_.cluster_time();
      began_at_ =
          now - std::chrono::ceil<std::chrono::microseconds>(session_.clock().now() - began_);
    }
    return *began_at_;
  }

  bool keeps_rejects() const override { return rejects_ != nullptr; }
  bool will_replace(BytesView key) const override { return rejects_->will_replace(key); }

  void on_stored(const BulkLoader::Item& item) override {
    ++figures_.stored;
    if (rejects_) note_rejects(rejects_->on_stored(item.place, item.record(), item.mode));
    settled();
  }

  void on_rejected(const BulkLoader::Item& item, const BulkLoader::Rejection& rejection) override {
    using Cause = BulkLoader::Rejection::Cause;
    const auto& [cause, error] = rejection;
    if (cause == Cause::missing_keyspace) tell_missing_keyspace(error);
    const bool is_answer = cause != Cause::no_put && cause != Cause::earlier_reject;
    const std::string reason =
        is_answer ? std::string(to_string(error.kind)) + ": " + error.what : error.what;
    const bool inherits_code = cause == Cause::earlier_reject && figures_.code != ExitCode::done;
    const ExitCode code = inherits_code ? figures_.code : exit_code_of(error.kind);
    reject(options_.names_keys ? printable(item.key.view()) : reader_.place_text(item.place),
           reason, code);
    // The record itself is not at fault, so --resume must retry it.
    if (code == ExitCode::unavailable || code == ExitCode::unknown || code == ExitCode::denied)
      is_stuck_ = true;
    const KeyValue record = loader_.for_retry(item.record(), item.replaces());
    keep(item.place, &record, rejects_line({item.place, reason, record, options_.tombstones}));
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
  BulkLoader loader_;
  std::unique_ptr<ResumeFile> resume_;
  std::unique_ptr<RejectsFile> rejects_;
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
