#include "libkv/gateway/redis/import/redis_import.h"

#include <algorithm>
#include <csignal>
#include <map>
#include <set>

#include <hiredis/hiredis.h>

#include "libkv/cli/progress.h"
#include "libkv/cli/units.h"
#include "libkv/command/bulk/window.h"
#include "libkv/command/outcome.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/missing_keyspace.h"
#include "libkv/gateway/redis/commands/key_commands.h"
#include "libkv/gateway/redis/fit_keyspace.h"
#include "libkv/gateway/redis/import/import_source.h"
#include "libkv/model/ttl.h"

namespace kv::redis {

namespace {

/// The commands that return the size of a key and its value. The key goes after the first word.
struct TypeCommands {
  std::string size;
  Arguments value;
};

const std::map<std::string, TypeCommands>& importable_types() {
  static const std::map<std::string, TypeCommands> types = {
      {"string", {"STRLEN", {"GET"}}},
      {"hash", {"HLEN", {"HGETALL"}}},
      {"set", {"SCARD", {"SMEMBERS"}}},
      {"zset", {"ZCARD", {"ZRANGE", "0", "-1", "WITHSCORES"}}},
      {"list", {"LLEN", {"LRANGE", "0", "-1"}}}};
  return types;
}

/// Returns nothing if the reply is not one that Redis gives for the type.
std::optional<Value> imported_value(const std::string& type, const redisReply& reply) {
  if (type == "string") return std::string(text_of(reply));
  const auto text = [&reply](size_t i) { return text_of(*reply.element[i]); };
  if (reply.elements == 0) return std::nullopt;
  if (type == "set") {
    Set set;
    for (size_t i = 0; i < reply.elements; ++i) set.insert(text(i));
    return set;
  }
  if (type == "list") {
    List list;
    for (size_t i = 0; i < reply.elements; ++i) list.insert(i, text(i));
    return list;
  }
  if (reply.elements % 2 != 0) return std::nullopt;
  if (type == "hash") {
    Hash hash;
    for (size_t i = 0; i < reply.elements; i += 2) hash.set(text(i), text(i + 1));
    return hash;
  }
  SortedSet::Scores scores;
  for (size_t i = 0; i < reply.elements; i += 2) {
    const std::optional<double> score = parse_score(text(i + 1));
    if (!score) return std::nullopt;
    scores.emplace(text(i), *score);
  }
  return SortedSet(std::move(scores));
}

class Import {
 public:
  Import(Session& session, Source source, const ImportOptions& options, const Messages& messages)
      : session_(session),
        source_(std::move(source)),
        options_(options),
        messages_(messages),
        window_(session.client(), [this](const Found& found, const ClientReply& reply) {
          on_stored(found, std::get<msg::PutDone>(reply));
        }) {}

  /// `keyspace` is the id that the session's keyspace has now.
  ExitCode run(uint64_t keyspace) {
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
    size_t size = 0;  ///< Bytes of a string, or elements of another type.
  };

  /// A key that has been read, with the put that stores it.
  struct Fetched {
    Found found;
    msg::ClientPut put;
  };

  bool must_stop() const {
    return code_ == ExitCode::denied || code_ == ExitCode::unavailable ||
           code_ == ExitCode::unknown || lacks_keyspace_;
  }

  Status check_still_has(uint64_t id) {
    const std::string& name = session_.settings().keyspace;
    KV_ASSIGN(const Report all,
              list_keyspaces(session_.client(), session_.clock(), session_.settings().timeout));
    if (number_at(keyspace_of(all, name).value_or(Report()), {"id"}) == id) return {};
    return fail(ErrorKind::unavailable,
                "keyspace " + name + " was emptied or dropped meanwhile: run the import again");
  }

  Status connect(const std::string& address) {
    window_.finish();
    KV_ASSIGN(source_, Source::open(options_, address, session_.settings().timeout));
    return {};
  }

  Status copy_all() {
    KV_ASSIGN(const SlotRanges ranges, options_.one_node ? SlotRanges() : source_.slot_ranges());
    if (ranges.empty()) return copy_node();
    std::set<std::string> masters;
    for (const auto& [slots, address] : ranges) masters.insert(address);
    messages_.say("the source is a Redis Cluster; shards to copy: " +
                  std::to_string(masters.size()));
    for (const std::string& address : masters) {
      if (const Status connected = connect(address); !connected)
        return fail(connected.error().kind,
                    connected.error().what +
                        "; if the masters have other addresses from here, use --one-node on each");
      KV_TRY(copy_node());
      KV_TRY(source_.check_no_slot_moves());
      KV_ASSIGN(const SlotRanges after, source_.slot_ranges());
      if (after != ranges)
        return fail(ErrorKind::unavailable,
                    "the Redis Cluster has changed its shards meanwhile: run the import again");
    }
    return {};
  }

  Status copy_node() {
    KV_ASSIGN(const std::string history, source_.replication_id());
    for (const std::string& warning : source_.warnings(options_.database))
      messages_.say("warning: " + warning);
    // The puts in flight would time out while the Redis stalls.
    source_.on_stall([this] { window_.finish(); });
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
      KV_TRY(copy(std::move(keys)));
      const Instant now = session_.clock().now();
      if (progress_.is_due(now)) progress_.show("copied " + std::to_string(copied_keys()), now);
    } while (cursor != "0" && !must_stop());
    if (cursor != "0") return fail(ErrorKind::unavailable, "not all keys were read: run it again");
    KV_ASSIGN(const std::string history_after, source_.replication_id());
    if (history_after == history) return {};
    return fail(ErrorKind::unavailable,
                "the source has changed its role or its master meanwhile: run the import again");
  }

  /// Removes the keys that kv cannot hold, without fetching their values.
  Status choose(std::vector<Found>* keys) {
    for (const Found& found : *keys) source_.send({"TYPE", found.key});
    for (Found& found : *keys) {
      KV_ASSIGN(const SourceReply type, source_.receive());
      found.type = text_of(*type);
    }
    std::erase_if(*keys, [this](const Found& found) {
      const bool is_importable = importable_types().contains(found.type);
      if (!is_importable && found.type != "none") leave(found.type);
      return !is_importable;
    });
    for (const Found& found : *keys)
      source_.send({importable_types().at(found.type).size, found.key});
    for (Found& found : *keys) {
      KV_ASSIGN(const SourceReply size, source_.receive());
      found.size = static_cast<size_t>(size->integer);
    }
    std::erase_if(*keys, [this](const Found& found) {
      const bool fits =
          is_possible_key(found.key) && found.size <= session_.settings().value_bytes_max;
      if (!fits) leave_oversized(found);
      return !fits;
    });
    return {};
  }

  Status copy(std::vector<Found> keys) {
    constexpr int kReadsMax = 5;
    for (int reads = 0; reads < kReadsMax && !keys.empty(); ++reads) {
      KV_ASSIGN(std::vector<Fetched> hashes, fetch(keys));
      KV_ASSIGN(keys, store_hashes(std::move(hashes)));
    }
    for (const Found& found : keys)
      leave_by_name(found, "changed its fields",
                    "its fields kept disappearing, and may be ones that expire; stop its writers, "
                    "and run the import again");
    return {};
  }

  /// Reads the keys and stores them, except for hashes whose fields might expire. It sends an HTTL
  /// for each of those, and returns them. It uses no MULTI, which a Redis refuses when its memory
  /// is full.
  Result<std::vector<Fetched>> fetch(const std::vector<Found>& keys) {
    const auto hash = std::ranges::find(keys, "hash", &Found::type);
    KV_ASSIGN(const bool fields_may_expire,
              hash == keys.end() ? Result<bool>(false) : source_.has_field_expiry(hash->key));
    std::vector<Fetched> hashes;
    KV_ASSIGN(const WallTime asked, session_.agreed_time());
    for (const Found& found : keys) {
      source_.send({"PTTL", found.key});
      Arguments read = importable_types().at(found.type).value;
      read.insert(read.begin() + 1, found.key);
      source_.send(read);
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
        std::optional<msg::ClientPut> put =
            put_of(found, value, left < 0ms ? std::nullopt : std::optional(asked + left));
        if (put && fields_may_expire && found.type == "hash") {
          ask_field_ttls(found.key, value);
          hashes.push_back({found, std::move(*put)});
        } else if (put) {
          window_.add(found, std::move(*put));
        }
      }
    }
    return hashes;
  }

  void ask_field_ttls(const std::string& key, const redisReply& hash) {
    Arguments command{"HTTL", key, "FIELDS", std::to_string(hash.elements / 2)};
    for (size_t i = 0; i < hash.elements; i += 2) command.emplace_back(text_of(*hash.element[i]));
    source_.send(command);
  }

  /// Receives the replies to HTTL, and stores the hashes whose fields are all permanent. Returns
  /// those that must be read again: a field that is gone by now may have expired.
  Result<std::vector<Found>> store_hashes(std::vector<Fetched> hashes) {
    std::vector<Found> changed;
    for (Fetched& hash : hashes) {
      KV_ASSIGN(const SourceReply reply, source_.receive());
      const std::span ttls(reply->element, reply->elements);
      if (std::ranges::any_of(ttls, [](const redisReply* ttl) { return ttl->integer >= 0; }))
        leave_by_name(hash.found, "expiring fields",
                      "it has fields that expire, which kv-redis does not support; give each a key "
                      "of its own, or remove their expiry with HPERSIST");
      else if (!ttls.empty() &&
               std::ranges::all_of(ttls, [](const redisReply* ttl) { return ttl->integer == -1; }))
        window_.add(hash.found, std::move(hash.put));
      else
        changed.push_back(std::move(hash.found));
    }
    return changed;
  }

  /// Returns nothing if the key is left behind.
  std::optional<msg::ClientPut> put_of(const Found& found, const redisReply& reply,
                                       std::optional<WallTime> expiry) {
    const std::optional<Value> value = imported_value(found.type, reply);
    if (!value) {
      leave("malformed");
      return std::nullopt;
    }
    auto put = session_.request<msg::ClientPut>();
    put.value = SharedBytes(encode_value(*value));
    if (put.value.size() > session_.settings().value_bytes_max) {
      leave_oversized(found);
      return std::nullopt;
    }
    put.key = SharedBytes::copy_of(found.key);
    if (expiry) put.expires_at = *expiry;
    if (options_.keep_existing) put.condition = ConditionKind::absent;
    return put;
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
    if (must_stop())
      window_.refuse_rest(done.answer == Answer::unknown ? Answer::unavailable : done.answer,
                          done.detail);
  }

  void leave_oversized(const Found& found) {
    if (leave("over a limit"))
      messages_.say(found.key,
                    !is_possible_key(found.key)
                        ? "is left behind: a key must have 1 to 1024 bytes"
                        : "is left behind: its value is over value_bytes_max, which is " +
                              format_size(session_.settings().value_bytes_max));
  }

  /// It names every key, because no command of Redis lists such keys.
  void leave_by_name(const Found& found, const std::string& kind, const std::string& reason) {
    leave(kind);
    messages_.say(found.key, "is left behind: " + reason);
  }

  /// Returns true for the first ten of a kind.
  bool leave(const std::string& kind) {
    code_ = combine(code_, ExitCode::no);
    return ++left_[kind] <= 10;
  }

  uint64_t copied_keys() const {
    uint64_t sum = 0;
    for (const auto& [type, count] : copied_) sum += count;
    return sum;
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
  if (keyspace && has_ttl(*keyspace))
    return fail(ErrorKind::invalid,
                "keyspace " + name +
                    " has a ttl, so no key could be without an expiry: import into one that has "
                    "none. A cache needs no import, and fills again");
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
  Result<Source> source = Source::open(options, options.source, session->settings().timeout);
  if (!source) return tell_failure(messages, source.error());
  return Import(*session, std::move(*source), options, messages).run(*keyspace);
}

}  // namespace kv::redis
