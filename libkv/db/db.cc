#include "libkv/db/db.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <utility>

#include <sys/eventfd.h>

#include "libkv/base/limits.h"
#include "libkv/base/posix_environment.h"
#include "libkv/base/posix_error.h"
#include "libkv/cli/message.h"
#include "libkv/codec/context_codec.h"
#include "libkv/db/shared_client.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/blocking_watch.h"
#include "libkv/frontend/client_setup.h"
#include "libkv/frontend/conflict_pause.h"
#include "libkv/frontend/missing_keyspace.h"
#include "libkv/frontend/put_ttl.h"
#include "libkv/frontend/range_snapshot.h"
#include "libkv/frontend/scan_cursor.h"
#include "libkv/frontend/snapshot_change.h"
#include "libkv/model/ttl.h"
#include "libkv/protocol/messages/transaction_request.h"

namespace kv {

namespace {

Result<ClientSettings> settings_of(const Db::Options& options) {
  ClientFlags flags{.config = options.config,
                    .endpoint = options.endpoint,
                    .keyspace = options.keyspace,
                    .is_service = true,
                    .prefix = "Db::Options::"};
  if (options.timeout) flags.timeout = std::to_string(options.timeout->count()) + "ms";
  return load_client_settings(flags);
}

Result<ExpiryOptions> expiry_for(const Db::Ttl& ttl) {
  if (!ttl || ttl == Db::kNoExpiry) return ExpiryOptions{.never = ttl.has_value()};
  // Without the clamp, the conversion to nanoseconds could overflow.
  constexpr auto kTooLong = std::chrono::ceil<std::chrono::milliseconds>(kTtlMax) + 1ms;
  const Duration time = std::clamp(*ttl, 0ms, kTooLong);
  KV_TRY(check_ttl("ttl", time));
  return ExpiryOptions{time};
}

/// A coordinator closes the connection on an oversized frame, which would look like an outage.
Status check_size(const char* what, std::string_view bytes, size_t bytes_max) {
  if (bytes.size() <= bytes_max) return {};
  return fail(ErrorKind::invalid, std::string("a ") + what + " of " + std::to_string(bytes.size()) +
                                      " bytes is over the limit of " + std::to_string(bytes_max));
}

/// REQUIRES: the record has at most one sibling.
Db::Value only_value(const Record& record) {
  return record.siblings.empty() ? Db::Value() : Db::Value(record.siblings[0].value.view());
}

std::vector<std::string> all_values(const Record& record) {
  std::vector<std::string> values;
  values.reserve(record.siblings.size());
  for (const Sibling& sibling : record.siblings) values.emplace_back(sibling.value.view());
  return values;
}

Status check_no_siblings(std::string_view key, const Record& record, const char* advice) {
  if (record.siblings.size() <= 1) return {};
  return fail(
      ErrorKind::conflict,
      printable(key) + ": has " + std::to_string(record.siblings.size()) + " siblings: " + advice);
}

Result<std::string> value_of(std::string_view key, const Record& record) {
  if (record.siblings.empty()) return fail(ErrorKind::not_found, printable(key) + ": no such key");
  KV_TRY(check_no_siblings(key, record, "use get_all() or merge()"));
  return std::string(record.siblings[0].value.view());
}

Db::Expiry expiry_of(const Record& record) {
  const std::optional<WallTime> expiry =
      record.siblings.empty() ? std::nullopt : last_expiry(record);
  return expiry ? Db::Expiry(std::in_place, expiry->time_since_epoch()) : Db::Expiry();
}

Result<int64_t> integer_sum(std::string_view key, std::string_view value, int64_t amount) {
  // A counter that was stored by `echo 1 | kv-put` ends with a newline.
  value = value.substr(0, value.find_last_not_of(" \t\r\n") + 1);
  int64_t sum = 0;
  const auto [end, error] = std::from_chars(value.begin(), value.end(), sum);
  if (error != std::errc() || end != value.end())
    return fail(ErrorKind::invalid, printable(key) + ": the value is not an integer of 64 bits");
  if (__builtin_add_overflow(sum, amount, &sum))
    return fail(ErrorKind::invalid, printable(key) + ": the sum does not fit into 64 bits");
  return sum;
}

/// Returns what an application is told of the watcher's actions.
std::vector<Db::Event> events_of(const WatcherActions& actions) {
  using Kind = Db::Event::Kind;
  std::vector<Db::Event> events;
  for (const WatchEvent& event : actions.events) {
    const Kind kind = event.kind == WatchEvent::Kind::put       ? Kind::put
                      : event.kind == WatchEvent::Kind::removed ? Kind::remove
                      : event.kind == WatchEvent::Kind::synced  ? Kind::synced
                                                                : Kind::reset;
    events.push_back({kind, event.key, all_values(event.record), expiry_of(event.record),
                      event.is_change && !event.is_renewal, event.reason});
  }
  if (actions.trouble)
    events.push_back({.kind = actions.trouble->empty() ? Kind::recovered : Kind::warning,
                      .reason = *actions.trouble});
  return events;
}

/// Makes the put replace only what was read.
void restrict_to(const Record& read, msg::ClientPut* put) {
  if (read.kind == RecordKind::linearizable) return require_unchanged(read, put);
  put->mode = PutMode::over_context;
  put->context = read.context;
}

/// Returns false if the visitor has stopped the scan.
Result<bool> visit_page(const msg::ScanDone& page, const Db::ScanOptions& options,
                        const std::function<bool(std::string_view, std::string_view)>& visit) {
  for (const msg::KeyRecord& row : page.records) {
    if (options.keys_only) {
      if (!visit(row.key.view(), "")) return false;
      continue;
    }
    if (!options.siblings)
      KV_TRY(check_no_siblings(row.key.view(), row.record, "set the scan's option `siblings`"));
    for (const Sibling& sibling : row.record.siblings)
      if (!visit(row.key.view(), sibling.value.view())) return false;
  }
  return true;
}

/// Runs `change` on the snapshot's values, and returns the transaction that stores its edits.
Result<std::vector<msg::TxnKey>> edits_of(const std::vector<msg::KeyRecord>& snapshot,
                                          const std::function<Status(Db::Values&)>& change,
                                          const ExpiryOptions& expiry, WallTime now) {
  Db::Values values;
  for (const msg::KeyRecord& row : snapshot) values.emplace(row.key.view(), only_value(row.record));
  KV_TRY(change(values));
  std::vector<msg::TxnKey> edits;
  for (const msg::KeyRecord& row : snapshot) {
    const auto entry = values.extract(std::string(row.key.view()));
    if (!entry)
      return fail(ErrorKind::invalid,
                  printable(row.key.view()) + ": was erased: assign std::nullopt to delete a key");
    edits.push_back(change_of_snapshot(row, std::move(entry.mapped()), expiry, now));
  }
  if (values.empty()) return edits;
  return fail(ErrorKind::invalid, printable(values.begin()->first) +
                                      ": is not one of the transaction's keys: add it to them");
}

}  // namespace

struct Db::Shared {
  Shared(ClientOptions options, Duration limit) : client(std::move(options)), timeout(limit) {}

  SharedClient client;
  const Duration timeout;
};

/// Sends the requests of one call of a Db.
class Db::Call {
 public:
  explicit Call(Db db) : db_(std::move(db)), client_(db_.shared_->client) {}

  template <typename Request>
  Request request() const {
    Request request;
    request.keyspace = db_.keyspace_;
    request.time_left = db_.shared_->timeout;
    return request;
  }

  ConflictPause conflict_pause() { return {client_.client(), db_.shared_->timeout}; }

  Result<ClientMessage> get_of(std::string_view key) const {
    KV_TRY(check_size("key", key, limits::key_bytes_max));
    auto get = request<msg::ClientGet>();
    get.key = SharedBytes::copy_of(key);
    return get;
  }

  /// The record has no siblings if the key does not exist.
  Result<Record> record_in(ClientReply reply) const {
    auto& got = std::get<msg::GetDone>(reply);
    KV_TRY(check_keyspace(got.answer, got.detail));
    if (got.answer == Answer::ok || got.answer == Answer::not_found) return std::move(got.record);
    return fail(error_of_read(got.answer, got.detail));
  }

  Result<Record> read(std::string_view key) {
    KV_ASSIGN(ClientMessage get, get_of(key));
    return record_in(client_.run(std::move(get)));
  }

  /// Deletes the key if there is no value.
  Result<msg::ClientPut> put_of(std::string_view key, std::optional<std::string_view> value,
                                const ExpiryOptions& expiry) const {
    KV_TRY(check_size("key", key, limits::key_bytes_max));
    auto put = request<msg::ClientPut>();
    put.key = SharedBytes::copy_of(key);
    put.tombstone = !value;
    if (value) {
      KV_TRY(check_size("value", *value, limits::value_bytes_max_ceiling));
      put.value = SharedBytes::copy_of(*value);
      set_expiry(expiry, &put);
    }
    return put;
  }

  /// Returns the context of the new value.
  Result<CausalContext> write(msg::ClientPut put) {
    auto done = std::get<msg::PutDone>(client_.run(std::move(put)));
    KV_TRY(status_of(done));
    return std::move(done.context);
  }

  Status write(std::string_view key, std::optional<std::string_view> value,
               const ExpiryOptions& expiry) {
    KV_ASSIGN(msg::ClientPut put, put_of(key, value, expiry));
    KV_TRY(write(std::move(put)));
    return {};
  }

  /// `put` gets the condition that the key has this version, if there is one.
  Result<Version> write_if(msg::ClientPut put, const std::optional<Version>& version) {
    if (version) {
      const auto parsed = version_in(context_from_text(*version).value_or(CausalContext()));
      if (!parsed)
        return fail(ErrorKind::invalid,
                    printable(*version) + " is not a version: pass one that a call has returned");
      put.condition = ConditionKind::version;
      put.version = *parsed;
    }
    KV_ASSIGN(const CausalContext context, write(std::move(put)));
    return context_to_text(context);
  }

  /// `feature` is what the keyspace lacks otherwise.
  Status check_is_cp(const Record& read, const char* feature, const char* alternative = "") const {
    if (read.kind == RecordKind::linearizable) return {};
    return fail(ErrorKind::invalid, "keyspace " + db_.keyspace_ + " has no " + feature +
                                        ": use one made with kv-keyspace create NAME --kind cp" +
                                        alternative);
  }

  std::vector<Result<std::string>> read_many(const std::vector<std::string>& keys) {
    std::vector<Result<std::string>> values(keys.size(), fail(ErrorKind::unavailable, ""));
    client_.run_many({keys.size(), [&](size_t i) { return get_of(keys[i]); },
                      [&](size_t i, Result<ClientReply> reply) {
                        const Result<Record> record =
                            reply ? record_in(std::move(*reply)) : fail(reply.error());
                        values[i] = record ? value_of(keys[i], *record) : fail(record.error());
                      },
                      db_.shared_->timeout});
    return values;
  }

  /// `put_at` returns the put with this index.
  std::vector<Status> write_many(size_t count,
                                 std::function<Result<ClientMessage>(size_t)> put_at) {
    std::vector<Status> outcomes(count, fail(ErrorKind::unknown, ""));
    client_.run_many({count, std::move(put_at),
                      [&](size_t i, Result<ClientReply> reply) {
                        outcomes[i] =
                            reply ? status_of(std::get<msg::PutDone>(*reply)) : fail(reply.error());
                      },
                      db_.shared_->timeout});
    return outcomes;
  }

  /// A counter gets its ttl only when it is created, and no keyspace's ttl renews it.
  enum class Edit : uint8_t { value, counter };

  /// Retries only after a conflict, which the Client reports only if no attempt was stored.
  Result<Value> read_modify_write(std::string_view key, const Ttl& ttl, Edit edit,
                                  const std::function<Result<Value>(const Record&)>& change) {
    KV_ASSIGN(const ExpiryOptions expiry, expiry_for(ttl));
    ConflictPause pause = conflict_pause();
    do {
      KV_ASSIGN(const Record record, read(key));
      KV_ASSIGN(Value value, change(record));
      if (!value && record.siblings.empty()) return value;
      KV_ASSIGN(msg::ClientPut put, put_of(key, value, {}));
      if (edit == Edit::counter && !record.siblings.empty()) {
        set_expiry_of_edit({}, record, Renewal::none, &put);
      } else if (value) {
        set_expiry_of_edit(expiry, record, Renewal::by_keyspace, &put);
      }
      restrict_to(record, &put);
      const Result<CausalContext> stored = write(std::move(put));
      if (stored) return value;
      if (stored.error().kind != ErrorKind::conflict) return fail(stored.error());
    } while (pause.wait());
    return fail(ErrorKind::conflict,
                printable(key) + ": others kept changing it until the timeout; nothing was stored");
  }

  Result<msg::ScanDone> next_page(ScanCursor& cursor) {
    auto page = std::get<msg::ScanDone>(client_.run(cursor.request()));
    KV_TRY(check_keyspace(page.answer, page.detail));
    KV_TRY(cursor.take(page));
    return page;
  }

  Result<RangeSnapshot> snapshot(const ScanOptions& options) {
    return wait_for_snapshot(
        {.keyspace = db_.keyspace_,
         .range = {options.prefix, options.from, options.to},
         .timeout = db_.shared_->timeout,
         .keys_only = options.keys_only,
         .reverse = options.reverse,
         .limit = options.limit},
        [this](ClientMessage request) { return client_.run(std::move(request)); },
        [this] { return client_.client().now(); });
  }

  Result<std::vector<msg::KeyRecord>> transact(msg::ClientTxn txn) {
    KV_TRY(check_transaction(txn, limits::value_bytes_max_ceiling));
    auto done = std::get<msg::PutDone>(client_.run(std::move(txn)));
    KV_TRY(status_of(done));
    return std::move(done.records);
  }

  /// Runs a watch over connections of its own, so that a slow callback holds up no other call.
  Status watch(const WatchOptions& options,
               const std::function<bool(const Event&)>& on_event) const {
    if (options.keys.empty() != options.prefix.has_value())
      return fail(ErrorKind::invalid, "a watch needs either keys or a prefix, which may be empty");
    const std::string prefix = options.prefix.value_or("");
    KV_TRY(check_size("prefix", prefix, limits::key_bytes_max));
    for (const std::string& key : options.keys)
      KV_TRY(check_size("key", key, limits::key_bytes_max));
    const Descriptor stopped(::eventfd(0, EFD_CLOEXEC));
    if (!stopped.valid()) return fail(posix_error("a watch", "eventfd", errno));
    const std::stop_callback on_stop(options.stop,
                                     [&stopped] { ::eventfd_write(stopped.get(), 1); });

    SystemClock clock;
    ClientOptions own = client_.options();
    own.pauses_timeouts_between_turns = true;
    Client client(std::move(own), clock, system_entropy());
    WallTime::duration offset{};
    Instant next_reading{};
    const auto time = [&] {
      if (clock.now() < next_reading) return clock.wall() + offset;
      // Without the cluster's time, an expiry may be reported late, but never wrongly.
      if (const Result<WallTime> read = cluster_time()) offset = *read - clock.wall();
      next_reading = clock.now() + 1min;
      return clock.wall() + offset;
    };
    BlockingWatch watch(client,
                        {.keyspace = db_.keyspace_,
                         .keys = options.keys,
                         .from = prefix,
                         .to = after_prefix(prefix),
                         .timeout = db_.shared_->timeout},
                        time);

    for (bool has_begun = false; !options.stop.stop_requested();) {
      const WatcherActions actions = watch.next(1min, stopped.get());
      std::vector<Event> events = events_of(actions);
      if (!events.empty() && !std::exchange(has_begun, true))
        events.insert(events.begin(), {.reason = "the watch begins"});
      for (const Event& event : events)
        if (options.stop.stop_requested() || !on_event(event)) return {};
      if (!actions.failure) continue;
      const auto& [answer, detail] = *actions.failure;
      KV_TRY(check_keyspace(answer, detail));
      return fail(error_of_read(answer, detail));
    }
    return {};
  }

  /// Returns a recent reading of the cluster's time. The question needs a connection of its own.
  Result<WallTime> cluster_time() const {
    const std::vector<Endpoint> endpoints = client_.client().contacts()->endpoints();
    SystemClock clock;
    Client asker({.endpoints = endpoints, .keys = client_.client().keys()}, clock,
                 system_entropy());
    const Duration share = db_.shared_->timeout / std::ssize(endpoints);
    std::string why;
    for (const Endpoint& endpoint : endpoints) {
      const Result<msg::Told> told = asker.ask(endpoint, "cluster", Report(), share);
      if (!told || told->answer != Answer::ok) {
        why = told ? error_of(told->answer, told->detail).what : told.error().what;
        continue;
      }
      const Report* field = told->report.find("cluster_time");
      const uint64_t time = field != nullptr ? field->as_unsigned().value_or(0) : 0;
      if (time != 0) return wall_time_of(static_cast<int64_t>(time));
      why = "it is disputed";
    }
    return fail(ErrorKind::unavailable, "the ttl needs the cluster's time, which is unknown (" +
                                            why + "), so nothing was stored: see kv-status");
  }

 private:
  Status check_keyspace(Answer answer, const std::string& detail) const {
    if (lacks_keyspace(answer, detail)) return fail(missing_keyspace(db_.keyspace_));
    return {};
  }

  Status status_of(const msg::PutDone& done) const {
    if (done.answer == Answer::ok) return {};
    KV_TRY(check_keyspace(done.answer, done.detail));
    return fail(error_of_change(done.answer, done.detail));
  }

  /// A copy, because exit() may destroy a global Db while another thread is in a call.
  const Db db_;
  SharedClient& client_;
};

Db::Db(std::shared_ptr<Shared> shared, std::string keyspace)
    : shared_(std::move(shared)), keyspace_(std::move(keyspace)) {}

Result<Db> Db::open() {
  return open(Options());
}

Result<Db> Db::open(const Options& options) {
  KV_ASSIGN(const ClientSettings settings, settings_of(options));
  KV_ASSIGN(ClientOptions client, client_options_of(settings));
  return Db(std::make_shared<Shared>(std::move(client), settings.timeout), settings.keyspace);
}

Db Db::with_keyspace(std::string name) const {
  return {shared_, std::move(name)};
}

Result<std::string> Db::get(std::string_view key) const {
  KV_ASSIGN(const Record record, Call(*this).read(key));
  return value_of(key, record);
}

Result<std::vector<std::string>> Db::get_all(std::string_view key) const {
  KV_ASSIGN(const Record record, Call(*this).read(key));
  return all_values(record);
}

Result<Db::Expiry> Db::get_expiry(std::string_view key) const {
  KV_ASSIGN(const Record record, Call(*this).read(key));
  if (record.siblings.empty()) return fail(ErrorKind::not_found, printable(key) + ": no such key");
  return expiry_of(record);
}

Result<Db::Versioned> Db::get_versioned(std::string_view key) const {
  Call call(*this);
  KV_ASSIGN(const Record record, call.read(key));
  KV_TRY(call.check_is_cp(record, "versions"));
  KV_ASSIGN(std::string value, value_of(key, record));
  return Versioned{std::move(value), context_to_text(record.context)};
}

Result<Db::Version> Db::put_if_absent(std::string_view key, std::string_view value, Ttl ttl) const {
  Call call(*this);
  KV_ASSIGN(const ExpiryOptions expiry, expiry_for(ttl));
  KV_ASSIGN(msg::ClientPut put, call.put_of(key, value, expiry));
  put.condition = ConditionKind::absent;
  return call.write_if(std::move(put), std::nullopt);
}

Result<Db::Version> Db::put_if_unchanged(std::string_view key, const Version& version,
                                         std::string_view value, Ttl ttl) const {
  Call call(*this);
  KV_ASSIGN(const ExpiryOptions expiry, expiry_for(ttl));
  KV_ASSIGN(msg::ClientPut put, call.put_of(key, value, expiry));
  return call.write_if(std::move(put), version);
}

Status Db::remove_if_unchanged(std::string_view key, const Version& version) const {
  Call call(*this);
  KV_ASSIGN(msg::ClientPut put, call.put_of(key, std::nullopt, {}));
  KV_TRY(call.write_if(std::move(put), version));
  return {};
}

Result<Db::Version> Db::touch(std::string_view key, Ttl ttl,
                              const std::optional<Version>& version) const {
  if (!ttl) return fail(ErrorKind::invalid, "touch() needs a ttl, or kNoExpiry");
  Call call(*this);
  KV_ASSIGN(const ExpiryOptions expiry, expiry_for(ttl));
  KV_ASSIGN(msg::ClientPut put, call.put_of(key, "", expiry));
  put.mode = PutMode::renewal;
  Result<Version> renewed = call.write_if(std::move(put), version);
  if (renewed || version || renewed.error().kind != ErrorKind::conflict) return renewed;
  return fail(ErrorKind::not_found, printable(key) + ": no such key");
}

Status Db::put(std::string_view key, std::string_view value, Ttl ttl) const {
  KV_ASSIGN(const ExpiryOptions expiry, expiry_for(ttl));
  return Call(*this).write(key, value, expiry);
}

Status Db::remove(std::string_view key) const {
  return Call(*this).write(key, std::nullopt, {});
}

std::vector<Result<std::string>> Db::get_many(const std::vector<std::string>& keys) const {
  return Call(*this).read_many(keys);
}

std::vector<Status> Db::put_many(const std::vector<std::pair<std::string, std::string>>& pairs,
                                 Ttl ttl) const {
  Call call(*this);
  return call.write_many(pairs.size(), [&](size_t i) -> Result<ClientMessage> {
    KV_ASSIGN(const ExpiryOptions expiry, expiry_for(ttl));
    return call.put_of(pairs[i].first, pairs[i].second, expiry);
  });
}

std::vector<Status> Db::remove_many(const std::vector<std::string>& keys) const {
  Call call(*this);
  return call.write_many(keys.size(),
                         [&](size_t i) { return call.put_of(keys[i], std::nullopt, {}); });
}

Result<Db::Value> Db::update(std::string_view key,
                             const std::function<Result<Value>(const Value&)>& change,
                             Ttl ttl) const {
  Call call(*this);
  return call.read_modify_write(
      key, ttl, Call::Edit::value, [&](const Record& record) -> Result<Value> {
        KV_TRY(call.check_is_cp(record, "atomic updates", ", or use merge()"));
        return change(only_value(record));
      });
}

Result<int64_t> Db::add(std::string_view key, int64_t amount, Ttl initial_ttl) const {
  Call call(*this);
  int64_t sum = 0;
  const auto change = [&](const Record& record) -> Result<Value> {
    KV_TRY(call.check_is_cp(record, "counters"));
    KV_ASSIGN(sum, integer_sum(key, only_value(record).value_or("0"), amount));
    return std::to_string(sum);
  };
  KV_TRY(call.read_modify_write(key, initial_ttl, Call::Edit::counter, change));
  return sum;
}

Result<Db::Value> Db::merge(
    std::string_view key,
    const std::function<Result<Value>(const std::vector<std::string>&)>& combine, Ttl ttl) const {
  return Call(*this).read_modify_write(
      key, ttl, Call::Edit::value, [&](const Record& record) -> Result<Value> {
        if (record.kind != RecordKind::last_write_wins) return combine(all_values(record));
        return fail(ErrorKind::invalid, "keyspace " + keyspace_ +
                                            " is lww, where a merge could undo another write: use "
                                            "put(), or a keyspace without --lww");
      });
}

Status Db::scan(const ScanOptions& options,
                const std::function<bool(std::string_view, std::string_view)>& visit) const {
  Call call(*this);
  auto request = call.request<msg::ClientScan>();
  request.reverse = options.reverse;
  request.keys_only = options.keys_only;
  ScanCursor cursor({options.prefix, options.from, options.to}, std::move(request), options.limit);
  while (!cursor.is_over()) {
    KV_ASSIGN(const msg::ScanDone page, call.next_page(cursor));
    KV_ASSIGN(const bool wants_more, visit_page(page, options, visit));
    if (!wants_more) break;
  }
  if (cursor.doubtful() > 0) return fail(ErrorKind::unavailable, doubtful_text(cursor.doubtful()));
  return {};
}

Result<std::map<std::string, Db::Versioned>> Db::snapshot(const ScanOptions& options) const {
  KV_ASSIGN(const RangeSnapshot read, Call(*this).snapshot(options));
  std::map<std::string, Versioned> values;
  for (const msg::KeyRecord& row : read.records)
    values.emplace(row.key.view(), Versioned{only_value(row.record).value_or(""),
                                             context_to_text(row.record.context)});
  return values;
}

Status Db::transact(const std::vector<std::string>& keys,
                    const std::function<Status(Values&)>& change, Ttl ttl) const {
  KV_ASSIGN(const ExpiryOptions expiry, expiry_for(ttl));
  Call call(*this);
  auto read = call.request<msg::ClientTxn>();
  for (const std::string& key : keys) read.keys.push_back({.key = SharedBytes::copy_of(key)});
  ConflictPause pause = call.conflict_pause();
  do {
    KV_ASSIGN(const auto snapshot, call.transact(read));
    const bool needs_time = std::ranges::any_of(
        snapshot, [&](const msg::KeyRecord& row) { return needs_cluster_time(row, expiry); });
    KV_ASSIGN(const WallTime now, needs_time ? call.cluster_time() : WallTime());
    auto commit = call.request<msg::ClientTxn>();
    KV_ASSIGN(commit.keys, edits_of(snapshot, change, expiry, now));
    if (!writes(commit)) return {};
    const auto committed = call.transact(std::move(commit));
    if (committed) return {};
    if (committed.error().kind != ErrorKind::conflict) return fail(committed.error());
  } while (pause.wait());
  return fail(ErrorKind::conflict,
              "others kept changing the keys until the timeout; nothing was stored");
}

Status Db::watch(const WatchOptions& options,
                 const std::function<bool(const Event&)>& on_event) const {
  return Call(*this).watch(options, on_event);
}

}  // namespace kv
