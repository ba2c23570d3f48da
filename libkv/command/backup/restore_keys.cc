#include "libkv/command/backup/restore_keys.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "libkv/base/hash.h"
#include "libkv/base/posix_environment.h"
#include "libkv/cli/progress.h"
#include "libkv/cli/units.h"
#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/bulk/key_scan.h"
#include "libkv/command/bulk/resume_file.h"
#include "libkv/command/bulk/settled_keys.h"
#include "libkv/command/bulk/window.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/session.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/missing_keyspace.h"
#include "libkv/frontend/put_ttl.h"

namespace kv {

namespace {

constexpr uint64_t kRestoreMessagesMax = 10;
/// Early releases stored the time that was left, and not the instant: by so much two expiry
/// instants may differ and yet be of one value.
constexpr Duration kExpirySlack = 1s;

struct Restored {
  uint64_t number = 0;
  DumpedKey dumped;  ///< Without the siblings that have expired.
  size_t puts_left = 0;
  std::optional<Error> error;  ///< Of a put.
};
using RestoredPointer = std::shared_ptr<Restored>;

struct Figures {
  uint64_t read = 0, skipped = 0, restored = 0, deleted = 0, unchanged = 0, kept = 0, expired = 0,
           refused = 0;
};

std::string summary(const Figures& figures, Duration took) {
  std::string text = "read " + std::to_string(figures.read);
  const auto add = [&text](const char* what, uint64_t count) {
    if (count > 0) text += std::string(", ") + what + " " + std::to_string(count);
  };
  add("skipped", figures.skipped);
  text += ", restored " + std::to_string(figures.restored);
  add("deleted", figures.deleted);
  add("unchanged", figures.unchanged);
  add("kept", figures.kept);
  add("expired", figures.expired);
  add("refused", figures.refused);
  return text + " in " + rate_text(figures.read - figures.skipped, took);
}

bool is_near(const std::optional<WallTime>& a, const std::optional<WallTime>& b) {
  return std::chrono::abs(a.value_or(kNeverExpires) - b.value_or(kNeverExpires)) <= kExpirySlack;
}

bool has(const std::vector<DumpedSibling>& siblings, const Sibling& wanted) {
  return std::any_of(siblings.begin(), siblings.end(), [&](const DumpedSibling& sibling) {
    return sibling.value == wanted.value && is_near(sibling.expiry, wanted.expiry);
  });
}

/// True if every stored sibling is in the dump, too. Neither repeats a value.
bool is_part_of(const std::vector<Sibling>& there, const std::vector<DumpedSibling>& dumped) {
  return std::all_of(there.begin(), there.end(),
                     [&](const Sibling& sibling) { return has(dumped, sibling); });
}

uint64_t hash_of(const DumpedKey& dumped) {
  uint64_t hash = hash64(dumped.key.view());
  for (const DumpedSibling& sibling : dumped.siblings) hash = hash64(sibling.value.view(), hash);
  return hash;
}

class Restore {
 public:
  Restore(Session& session, const RestoreOptions& options, const Messages& messages)
      : session_(session),
        options_(options),
        messages_(messages),
        puts_(session.client(),
              [this](const RestoredPointer& key, const ClientReply& reply) {
                take_put(*key, std::get<msg::PutDone>(reply));
              }),
        gets_(session.client(),
              [this](const RestoredPointer& key, const ClientReply& reply) {
                take_get(key, std::get<msg::GetDone>(reply));
              }),
        began_(session.clock().now()) {}

  ExitCode run(DescriptorSource& source) {
    source.while_waiting([this](int input) {
      gets_.work_until_readable(input);
      puts_.work_until_readable(input);
      if (resume_) note(resume_->save_if_idle(input));
    });
    DumpReader reader(source);
    const ExitCode code = run(reader);
    if (!reader.is_incomplete()) return code;
    messages_.say("the dump is incomplete: it may lack writes of members that could not be read");
    return combine(code, ExitCode::no);
  }

  ExitCode run(KeySource& reader) {
    Status read = open_resume_file();
    if (read && (options_.is_range() || options_.is_into_empty)) read = learn_keyspace();
    if (read) read = read_all(reader);
    gets_.finish();
    puts_.finish();
    progress_.clear();
    if (resume_) note(resume_->save());
    if (read && !lacks_keyspace_) read = check_keyspace_is_the_same();
    if (!read) tell_end(read.error());
    if (read && resume_ && figures_.read < resume_->settled()) tell_short_input();
    if (options_.resume && read && local_ && !settled_.has_failed() && !options_.keeps_position &&
        resume_ && figures_.read >= resume_->settled())
      note(ResumeFile::remove(*options_.resume));
    if (!local_) code_ = combine(code_, tell_failure(messages_, local_.error()));
    if (options_.is_range() && code_ == ExitCode::done) return code_;
    messages_.say(summary(figures_, session_.clock().now() - began_) + " into keyspace " +
                  printable(session_.settings().keyspace));
    return code_;
  }

 private:
  Status open_resume_file() {
    if (!options_.resume) return {};
    PosixFileSystem files;
    KV_ASSIGN(is_resumed_, files.exists(*options_.resume));
    KV_ASSIGN(resume_, ResumeFile::open(*options_.resume, session_, "kv-restore"));
    return {};
  }

  Status read_all(KeySource& reader) {
    while (true) {
      KV_ASSIGN(std::optional<DumpedKey> key, reader.next());
      if (!key) return {};
      ++figures_.read;
      last_key_ = key->key;
      if (resume_) KV_TRY(resume_->note_read(hash_of(*key)));
      if (resume_ && figures_.read <= resume_->settled()) {
        ++figures_.skipped;
        continue;
      }
      begin(std::move(*key));
      // One window may get no further request for a long time.
      if (figures_.read % 256 == 0) {
        gets_.advance();
        puts_.advance();
      }
      KV_TRY(local_);
      if (lacks_keyspace_ || lacks_time_) return {};
      show_progress();
    }
  }

  void begin(DumpedKey dumped) {
    const uint64_t number = settled_.begin();
    if (const Status dropped = drop_expired(session_, &dumped); !dropped) {
      lacks_time_ = true;
      refuse({number, std::move(dumped), 0, std::nullopt}, dropped.error());
      return messages_.say("stopped at the first key with an expiry: run the command again");
    }
    if (dumped.siblings.empty() && options_.exact)
      return remove(
          std::make_shared<Restored>(Restored{number, std::move(dumped), 1, std::nullopt}));
    if (dumped.siblings.empty()) {
      ++figures_.expired;
      return settle(number);
    }
    if (options_.is_into_empty && !options_.keep_existing && dumped.siblings.size() == 1)
      return put(std::make_shared<Restored>(Restored{number, std::move(dumped), 0, std::nullopt}),
                 {});
    msg::ClientGet get = session_.request<msg::ClientGet>();
    get.key = dumped.key;
    get.strict = options_.strict;
    const size_t bytes = dumped.bytes();
    gets_.add(std::make_shared<Restored>(Restored{number, std::move(dumped), 0, std::nullopt}),
              std::move(get), bytes);
  }

  void take_get(const RestoredPointer& key, const msg::GetDone& done) {
    if (lacks_keyspace(done.answer, done.detail)) return stop(*key);
    const bool is_missing = done.answer == Answer::not_found;
    if (done.answer != Answer::ok && !is_missing)
      return refuse(*key, error_of_read(done.answer, done.detail));
    const std::vector<Sibling>& there = done.record.siblings;
    const std::vector<DumpedSibling>& dumped = key->dumped.siblings;
    if (done.record.kind != RecordKind::causal && dumped.size() > 1)
      return refuse(*key,
                    {ErrorKind::invalid,
                     "a key of a cp or lww keyspace has one value, and the dump has " +
                         std::to_string(dumped.size()) + ": merge them first, as kv-merge does"});
    if (const Status known = learn_keyspace(); !known) return refuse(*key, known.error());
    const bool is_part = is_part_of(there, dumped);
    // A range has been compared already, with more replicas than this get has asked.
    if (is_part && there.size() == dumped.size() && !options_.is_range()) {
      ++figures_.unchanged;
      return settle(key->number);
    }
    // Some of a key's siblings alone may be what the interrupted run came to.
    const bool is_unfinished = is_resumed_ && is_part;
    if (options_.keep_existing && !there.empty() && !is_unfinished) {
      ++figures_.kept;
      return settle(key->number);
    }

    put(key, done.record);
  }

  Result<Report> describe_keyspace() {
    const auto& settings = session_.settings();
    KV_ASSIGN(const Report all,
              list_keyspaces(session_.client(), session_.clock(), settings.timeout));
    return keyspace_of(all, settings.keyspace);
  }

  Status learn_keyspace() {
    if (keyspace_has_ttl_) return {};
    KV_ASSIGN(const Report keyspace, describe_keyspace());
    keyspace_has_ttl_ = has_ttl(keyspace);
    keyspace_id_ = number_at(keyspace, {"id"});
    return {};
  }

  Status check_keyspace_is_the_same() {
    if (!keyspace_id_) return {};
    const Result<Report> keyspace = describe_keyspace();
    if (!keyspace && keyspace.error().kind != ErrorKind::not_found) return fail(keyspace.error());
    if (keyspace && number_at(*keyspace, {"id"}) == keyspace_id_) return {};
    // The keys that the file counts as done are gone.
    if (options_.resume) note(ResumeFile::remove(*options_.resume));
    return fail(ErrorKind::unavailable,
                "keyspace " + session_.settings().keyspace +
                    " was emptied or dropped meanwhile, so restored keys are missing");
  }

  msg::ClientPut new_put(const Restored& key) {
    msg::ClientPut put = session_.request<msg::ClientPut>();
    put.key = key.dumped.key;
    put.w = options_.w.count;
    put.strict = options_.strict;
    return put;
  }

  void remove(const RestoredPointer& key) {
    msg::ClientPut put = new_put(*key);
    put.tombstone = true;
    puts_.add(key, std::move(put));
  }

  void put(const RestoredPointer& key, const Record& there) {
    const std::vector<DumpedSibling>& siblings = key->dumped.siblings;
    key->puts_left = siblings.size();
    for (const DumpedSibling& sibling : siblings) {
      msg::ClientPut put = new_put(*key);
      put.value = sibling.value;
      put.restores = siblings.size() > 1;
      if (sibling.expiry) put.expires_at = *sibling.expiry;
      if (!sibling.expiry && keyspace_has_ttl_ == true) set_expiry({.never = true}, &put);
      // --keep-existing must not replace a value that was written since the get.
      if (options_.keep_existing && there.kind == RecordKind::linearizable) {
        put.condition = ConditionKind::absent;
      } else if (siblings.size() > 1 ||
                 (options_.keep_existing && there.kind == RecordKind::causal)) {
        put.mode = PutMode::over_context;
        put.context = there.context;
      }
      puts_.add(key, std::move(put));
    }
  }

  void take_put(Restored& key, const msg::PutDone& done) {
    if (key.puts_left == 1 && lacks_keyspace(done.answer, done.detail)) return stop(key);
    if (done.answer == Answer::conflict && options_.keep_existing && key.puts_left == 1) {
      ++figures_.kept;
      return settle(key.number);
    }
    if (done.answer != Answer::ok) key.error = error_of_change(done.answer, done.detail);
    if (--key.puts_left > 0) return;
    if (key.error) return refuse(key, *key.error);
    ++(key.dumped.siblings.empty() ? figures_.deleted : figures_.restored);
    settle(key.number);
  }

  /// Nothing can be restored, and nothing is settled: --resume begins here once there is a
  /// keyspace.
  void stop(const Restored& key) {
    if (!std::exchange(lacks_keyspace_, true)) {
      progress_.clear();
      const std::string name = printable(session_.settings().keyspace);
      const Error error{ErrorKind::invalid,
                        options_.from
                            ? "keyspace " + name + " was dropped during the restore"
                            : "no keyspace " + name +
                                  ": create it with the --kind, --ttl and --group-by of the "
                                  "original, because a dump "
                                  "does not record them; only kv-restore --from creates keyspaces"};
      code_ = combine(code_, tell_failure(messages_, error));
    }
    ++figures_.refused;
    settled_.fail(key.number);
  }

  void refuse(const Restored& key, const Error& error) {
    const ExitCode code = exit_code_of(error.kind);
    code_ = combine(code_, code);
    ++figures_.refused;
    if (figures_.refused <= kRestoreMessagesMax) {
      progress_.clear();
      messages_.say(key.dumped.key.view(), error);
    } else if (figures_.refused == kRestoreMessagesMax + 1) {
      messages_.say("more keys were not restored");
    }
    // A backup is restored whole, or else a second run must fail, too.
    if (options_.from || code == ExitCode::unavailable || code == ExitCode::unknown ||
        code == ExitCode::denied)
      settled_.fail(key.number);
    else
      settle(key.number);
  }

  void settle(uint64_t number) {
    const uint64_t more = settled_.settle(number);
    for (uint64_t i = 0; resume_ && i < more; ++i) note(resume_->settle_one());
  }

  void note(const Status& status) {
    if (local_ && !status) local_ = status;
  }

  void tell_end(Error error) {
    if (error.kind == ErrorKind::corrupt && figures_.read > 0 && !options_.is_range()) {
      error.what += "; the " + std::to_string(figures_.read) + " keys before it, up to " +
                    printable(last_key_.view()) + ", are intact and were processed";
    }
    code_ = combine(code_, tell_failure(messages_, error));
  }

  void tell_short_input() {
    messages_.say(*options_.resume + ": " + std::to_string(resume_->settled()) +
                  " keys are already done, but the dump has only " + std::to_string(figures_.read) +
                  ": nothing was changed; give the same dump, or remove this file to start again");
    code_ = combine(code_, ExitCode::usage);
  }

  void show_progress() {
    if (figures_.read % 256 != 0) return;
    const Instant now = session_.clock().now();
    if (progress_.is_due(now)) progress_.show(summary(figures_, now - began_), now);
  }

  Session& session_;
  const RestoreOptions& options_;
  const Messages& messages_;
  // A get's outcome begins puts, never the other way round.
  Window<RestoredPointer> puts_;
  Window<RestoredPointer> gets_;
  SettledKeys settled_;
  std::unique_ptr<ResumeFile> resume_;
  bool is_resumed_ = false;
  std::optional<bool> keyspace_has_ttl_;  ///< Asked before the first put.
  std::optional<uint64_t> keyspace_id_;
  bool lacks_keyspace_ = false;  ///< It does not exist: no more of the dump is read.
  bool lacks_time_ = false;      ///< The cluster's time is unknown: the same.
  Status local_;                 ///< The first failure of the file of --resume.
  SharedBytes last_key_;
  Figures figures_;
  ExitCode code_ = ExitCode::done;
  Progress progress_;
  const Instant began_;
};

}  // namespace

Result<bool> has_no_keys(Session& session) {
  auto request = session.request<msg::ClientScan>();
  request.keys_only = request.strict = request.everywhere = true;
  request.coverage = msg::Coverage::incomplete;
  KV_ASSIGN(const auto page, KeyScan(session, {}, request, 1).next());
  return page.empty();
}

Status drop_expired(Session& session, DumpedKey* key) {
  const auto expires = [](const DumpedSibling& sibling) { return sibling.expiry.has_value(); };
  if (std::ranges::none_of(key->siblings, expires)) return {};
  KV_ASSIGN(const WallTime now, session.agreed_time());
  std::erase_if(key->siblings, [now](const DumpedSibling& sibling) {
    return sibling.expiry && *sibling.expiry <= now;
  });
  return {};
}

ExitCode restore_keys(Session& session, KeySource& keys, const RestoreOptions& options,
                      const Messages& messages) {
  return Restore(session, options, messages).run(keys);
}

ExitCode restore_dump(Session& session, DescriptorSource& dump, const RestoreOptions& options,
                      const Messages& messages) {
  RestoreOptions own = options;
  // If the scan fails, the restore itself reports what is wrong.
  own.is_into_empty = has_no_keys(session).value_or(false);
  return Restore(session, own, messages).run(dump);
}

}  // namespace kv
