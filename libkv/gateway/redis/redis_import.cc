#include "libkv/gateway/redis/redis_import.h"

#include <cerrno>
#include <csignal>
#include <map>
#include <memory>

#include <hiredis/hiredis.h>
#include <poll.h>

#include "libkv/cli/progress.h"
#include "libkv/cli/units.h"
#include "libkv/command/answers.h"
#include "libkv/command/bulk/missing_keyspace.h"
#include "libkv/command/bulk/window.h"
#include "libkv/command/outcome.h"
#include "libkv/gateway/gateway_settings.h"
#include "libkv/gateway/redis/fit_keyspace.h"
#include "libkv/gateway/redis/key_commands.h"
#include "libkv/model/ttl.h"

namespace kv::redis {

namespace {

using SourceReply = std::unique_ptr<redisReply, void (*)(void*)>;

BytesView text_of(const redisReply& reply) {
  return {reply.str, reply.len};
}

/// A blocking connection to the Redis that is copied.
class Source {
 public:
  static Result<Source> open(const ImportOptions& options, Duration timeout);

  void send(const Arguments& arguments) {
    std::vector<const char*> starts;
    std::vector<size_t> sizes;
    for (const std::string& argument : arguments) {
      starts.push_back(argument.data());
      sizes.push_back(argument.size());
    }
    redisAppendCommandArgv(context_.get(), static_cast<int>(starts.size()), starts.data(),
                           sizes.data());
  }
  /// An error reply is a failure, except WRONGTYPE.
  Result<SourceReply> receive() {
    void* got = nullptr;
    while (redisGetReplyFromReader(context_.get(), &got) != REDIS_OK || got == nullptr)
      if (context_->err != 0 || !move_bytes())
        return fail(
            ErrorKind::unavailable,
            name_ + ": " + (errno == EAGAIN ? "no answer within --timeout" : context_->errstr));
    SourceReply reply(static_cast<redisReply*>(got), freeReplyObject);
    const BytesView why = text_of(*reply);
    if (reply->type != REDIS_REPLY_ERROR || why.starts_with("WRONGTYPE")) return reply;
    const bool is_denied =
        why.starts_with("NOAUTH") || why.starts_with("WRONGPASS") || why.starts_with("NOPERM");
    return fail(
        is_denied ? ErrorKind::denied : ErrorKind::invalid,
        name_ + ": " + printable(why) + (is_denied ? " (see --password-file and --user)" : ""));
  }
  Result<SourceReply> call(const Arguments& arguments) {
    send(arguments);
    return receive();
  }

  /// Is called before a long wait for the Redis.
  std::function<void()> on_stall;

 private:
  bool move_bytes() {
    constexpr int kStallMilliseconds = 20;
    errno = 0;
    for (int is_done = 0; is_done == 0;)
      if (redisBufferWrite(context_.get(), &is_done) != REDIS_OK) return false;
    pollfd input{context_->fd, POLLIN, 0};
    if (on_stall && ::poll(&input, 1, kStallMilliseconds) == 0) on_stall();
    errno = 0;
    return redisBufferRead(context_.get()) == REDIS_OK;
  }

  std::unique_ptr<redisContext, void (*)(redisContext*)> context_{nullptr, redisFree};
  std::string name_;
};

Result<Source> Source::open(const ImportOptions& options, Duration timeout) {
  const timeval time{timeout / 1s, timeout % 1s / 1us};
  std::string host = options.source;
  if (host.find("://") != std::string::npos || host.find('@') != std::string::npos)
    return fail(ErrorKind::invalid,
                "SOURCE is HOST[:PORT] or a socket's path, and no URL: see "
                "--database, --user and --password-file");
  const size_t colon =
      host.ends_with(']') || host.starts_with('/') ? std::string::npos : host.rfind(':');
  const uint64_t port =
      colon == std::string::npos ? 6379 : parse_number(host.substr(colon + 1)).value_or(0);
  if (port == 0 || port > UINT16_MAX)
    return fail(ErrorKind::invalid,
                printable(host) + ": the port must be a number from 1 to 65535");
  host = host.substr(0, colon);
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  Source source;
  source.name_ = "Redis at " + printable(options.source);
  source.context_.reset(host.starts_with('/')
                            ? redisConnectUnixWithTimeout(host.c_str(), time)
                            : redisConnectWithTimeout(host.c_str(), static_cast<int>(port), time));
  if (source.context_->err != 0)
    return fail(ErrorKind::unavailable, source.name_ + ": " + source.context_->errstr);
  redisSetTimeout(source.context_.get(), time);
  if (options.password_file) {
    KV_ASSIGN(const std::string password, read_secret(*options.password_file));
    KV_TRY(source.call(options.user ? Arguments{"AUTH", *options.user, password}
                                    : Arguments{"AUTH", password}));
  }
  if (options.database != 0) KV_TRY(source.call({"SELECT", std::to_string(options.database)}));
  return source;
}

class Import {
 public:
  Import(Session& session, Source source, const ImportOptions& options, const Messages& messages)
      : session_(session),
        source_(std::move(source)),
        options_(options),
        messages_(messages),
        window_(session.client(), {}, [this](const Found& found, const ClientReply& reply) {
          on_stored(found, std::get<msg::PutDone>(reply));
        }) {}

  /// `keyspace` is the id that the session's keyspace has now.
  ExitCode run(uint64_t keyspace) {
    // The puts in flight would time out while the Redis stalls.
    source_.on_stall = [this] { window_.finish(); };
    Status copied = copy_all();
    window_.finish();
    if (copied) copied = check_still_has(keyspace);
    is_complete_ = copied.has_value();
    progress_.clear();
    if (!copied) code_ = combine(code_, tell_failure(messages_, copied.error()));
    return combine(code_, print(messages_, options_.json ? json_line(report()) : summary()));
  }

 private:
  struct Found {
    std::string key, type;
    size_t size = 0;  ///< Bytes of a string, or fields of a hash.
  };

  Status check_still_has(uint64_t id) {
    const std::string& name = session_.settings().keyspace;
    KV_ASSIGN(const Report all,
              list_keyspaces(session_.client(), session_.clock(), session_.settings().timeout));
    if (number_at(keyspace_of(all, name).value_or(Report()), {"id"}) == id) return {};
    return fail(ErrorKind::unavailable,
                "keyspace " + name + " was emptied or dropped meanwhile: run the import again");
  }

  Status copy_all() {
    std::string cursor = "0";
    do {
      KV_ASSIGN(const SourceReply page,
                source_.call({"SCAN", cursor, "MATCH", options_.pattern, "COUNT", "500"}));
      if (page->elements != 2)
        return fail(ErrorKind::invalid, "the source does not answer as Redis does");
      cursor = text_of(*page->element[0]);
      std::vector<Found> keys;
      for (const redisReply* key : std::span(page->element[1]->element, page->element[1]->elements))
        keys.push_back({std::string(text_of(*key)), ""});
      KV_TRY(choose(&keys));
      KV_TRY(copy(keys));
      const Instant now = session_.clock().now();
      if (progress_.is_due(now))
        progress_.show("copied " + std::to_string(copied_["string"] + copied_["hash"]), now);
    } while (cursor != "0" && code_ != ExitCode::denied && code_ != ExitCode::unavailable &&
             code_ != ExitCode::unknown && !lacks_keyspace_);
    return cursor == "0" ? Status()
                         : fail(ErrorKind::unavailable, "not all keys were read: run it again");
  }

  /// Removes the keys that kv cannot hold, without fetching their values.
  Status choose(std::vector<Found>* keys) {
    for (const Found& found : *keys) source_.send({"TYPE", found.key});
    for (Found& found : *keys) {
      KV_ASSIGN(const SourceReply type, source_.receive());
      found.type = text_of(*type);
    }
    std::erase_if(*keys, [this](const Found& found) {
      if (found.type != "string" && found.type != "hash" && found.type != "none") leave(found.type);
      return found.type != "string" && found.type != "hash";
    });
    for (const Found& found : *keys)
      source_.send({found.type == "string" ? "STRLEN" : "HLEN", found.key});
    for (Found& found : *keys) {
      KV_ASSIGN(const SourceReply size, source_.receive());
      found.size = static_cast<size_t>(size->integer);
    }
    std::erase_if(*keys, [this](const Found& found) {
      const bool fits = !check_key(found.key) && found.size <= session_.settings().value_bytes_max;
      if (!fits) leave_oversized(found);
      return !fits;
    });
    return {};
  }

  /// It uses no MULTI, which a Redis refuses when its memory is full.
  Status copy(const std::vector<Found>& keys) {
    KV_ASSIGN(const WallTime asked, session_.agreed_time());
    for (const Found& found : keys) {
      source_.send({"PTTL", found.key});
      source_.send({found.type == "string" ? "GET" : "HGETALL", found.key});
      source_.send({"PTTL", found.key});
    }
    for (const Found& found : keys) {
      KV_ASSIGN(const SourceReply ttl_before, source_.receive());
      KV_ASSIGN(const SourceReply got, source_.receive());
      KV_ASSIGN(const SourceReply ttl, source_.receive());
      const redisReply& value = *got;
      const std::chrono::milliseconds left(std::min<int64_t>(ttl->integer, kTtlMax / 1ms));
      const bool is_gone =
          value.type == REDIS_REPLY_NIL || (value.type == REDIS_REPLY_ARRAY && value.elements == 0);
      if (value.type == REDIS_REPLY_ERROR) {
        leave("changed its type");
      } else if (!is_gone && left != -2ms && (ttl_before->integer < 0) != (left < 0ms)) {
        leave("changed its expiry");  // The value may belong to either.
      } else if (left != -2ms && !is_gone) {
        store(found, value, left < 0ms ? std::nullopt : std::optional(asked + left));
      }
    }
    return {};
  }

  void store(const Found& found, const redisReply& value, std::optional<WallTime> expiry) {
    Hash hash;
    for (size_t i = 0; i + 1 < value.elements; i += 2)
      hash.set(text_of(*value.element[i]), text_of(*value.element[i + 1]));
    auto put = session_.request<msg::ClientPut>();
    put.value = SharedBytes(encode_value(
        found.type == "hash" ? Value(std::move(hash)) : Value(std::string(text_of(value)))));
    if (put.value.size() > session_.settings().value_bytes_max) return leave_oversized(found);
    put.put = session_.client().next_put_id();
    put.key = SharedBytes::copy_of(found.key);
    if (expiry) session_.expire_at(*expiry, &put);
    if (options_.keep_existing) put.condition = ConditionKind::absent;
    const size_t bytes = put.key.size() + put.value.size() + 200;
    window_.add(found, std::move(put), bytes);
  }

  void on_stored(const Found& found, const msg::PutDone& done) {
    if (done.answer == Answer::ok || done.answer == Answer::conflict) {
      ++(done.answer == Answer::ok ? copied_[found.type] : kept_);
      return;
    }
    lacks_keyspace_ = lacks_keyspace_ || lacks_keyspace(done.answer, done.detail);
    const Error error = error_of_change(done.answer, done.detail);
    code_ = combine(code_, exit_code_of(error.kind));
    if (leave("not stored")) messages_.say(found.key, error);
  }

  void leave_oversized(const Found& found) {
    if (leave("over a limit"))
      messages_.say(found.key,
                    check_key(found.key)
                        ? "is left behind: a key must have 1 to 1024 bytes"
                        : "is left behind: its value is over value_bytes_max, which is " +
                              format_size(session_.settings().value_bytes_max));
  }

  /// Returns true for the first ten of a kind.
  bool leave(const std::string& kind) {
    code_ = combine(code_, ExitCode::no);
    return ++left_[kind] <= 10;
  }

  Report report() const {
    Report report = Report::object().set("keyspace", session_.settings().keyspace);
    report.set("copied", Report::object()).set("kept", kept_).set("left_behind", Report::object());
    if (!is_complete_) report.set("incomplete", true);
    for (const auto& [type, count] : copied_) report["copied"].set(type, count);
    for (const auto& [kind, count] : left_) report["left_behind"].set(kind, count);
    return report;
  }

  std::string summary() const {
    const auto listed = [](const std::map<std::string, uint64_t>& counts) {
      std::string text;
      for (const auto& [kind, count] : counts)
        text.append(text.empty() ? "" : ", ").append(kind + " ").append(std::to_string(count));
      return (text.empty() ? "nothing" : text) + "\n";
    };
    return "copied into keyspace " + session_.settings().keyspace + ": " + listed(copied_) +
           (kept_ > 0 ? "there already: " + std::to_string(kept_) + "\n" : "") +
           (is_complete_ ? "left behind: " : "the import is incomplete; left behind so far: ") +
           listed(left_);
  }

  Session& session_;
  Source source_;
  const ImportOptions& options_;
  const Messages& messages_;
  Window<Found> window_;
  Progress progress_;
  std::map<std::string, uint64_t> copied_{{"hash", 0}, {"string", 0}}, left_;
  uint64_t kept_ = 0;
  bool lacks_keyspace_ = false, is_complete_ = false;
  ExitCode code_ = ExitCode::done;
};

/// Unless a keyspace is named, it is the one that kv-redis serves under the database's number.
/// Returns its id.
Result<uint64_t> choose_keyspace(Session& session, const ImportOptions& options,
                                 const ClientFlags& flags) {
  KV_ASSIGN(const Settings settings, load_settings(setting_sources(flags)));
  const std::vector<std::string> databases = settings.names("redis.databases");
  if (!flags.keyspace && options.database >= databases.size())
    return fail(ErrorKind::invalid, "no keyspace is set for database " +
                                        std::to_string(options.database) +
                                        ": name one with --keyspace");
  if (!flags.keyspace) session.use_keyspace(databases[options.database]);
  const std::string& name = session.settings().keyspace;
  KV_ASSIGN(const Report all,
            list_keyspaces(session.client(), session.clock(), session.settings().timeout));
  const Result<Report> keyspace = keyspace_of(all, name);
  const std::string objection = keyspace ? unfit_for_redis(*keyspace) : no_redis_keyspace(name);
  if (!objection.empty()) return fail(ErrorKind::invalid, objection);
  return number_at(*keyspace, {"id"});
}

}  // namespace

ExitCode run_import(const ImportOptions& options, const ClientFlags& flags,
                    const Messages& messages) {
  if (options.user && !options.password_file)
    return tell_usage(messages, "--user needs --password-file");
  static_cast<void>(std::signal(SIGPIPE, SIG_IGN));
  Result<Session> session = Session::open(flags);
  if (!session) return tell_failure(messages, session.error());
  const Result<uint64_t> keyspace = choose_keyspace(*session, options, flags);
  if (!keyspace) return tell_failure(messages, keyspace.error());
  Result<Source> source = Source::open(options, session->settings().timeout);
  if (!source) return tell_failure(messages, source.error());
  return Import(*session, std::move(*source), options, messages).run(*keyspace);
}

}  // namespace kv::redis
