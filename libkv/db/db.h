// The C++ client for applications. A Db reads and writes one keyspace of a cluster:
//
//   const kv::Result<kv::Db> db = kv::Db::open();
//   if (!db) return report(db.error().what);
//   const kv::Status stored = db->put("greeting", "hello");
//   const kv::Result<std::string> value = db->get("greeting");
//
// Keys (1 to 1024 bytes) and values are arbitrary bytes. Every call blocks. It connects, fails over
// to other coordinators and retries by itself, until the timeout. A Db prints nothing, and changes
// no signal handler or allocator setting.
//
// Errors. A Result or Status is true on success, like std::expected. Otherwise error().what is a
// message for a person, and error().kind is one of these values of kv::ErrorKind:
//
//   not_found    The key does not exist. Only touch() and the calls named `get…` return this.
//   unavailable  Too few members answered in time. Nothing was stored, so a retry is safe.
//   unknown      The write may or may not take effect. Repeating it could apply it twice.
//   conflict     A condition has failed, the key has siblings, or others kept changing it. Nothing
//                was stored.
//   denied       The cluster rejects the client's key, or the client's role forbids the call.
//   invalid      An argument or setting is wrong, so a retry will not help. If the keyspace does
//                not exist, the message begins with "no keyspace".
//   corrupt      The stored value fails its checksum.
//
// Siblings. In an ap keyspace (sloppy or strict), such as `default`, concurrent writes can leave a
// key with several values, its siblings. No read picks one of them for you: see get_all() and
// merge(). Keyspaces made with `--kind cp` or `--lww` have no siblings.
//
// Threads. Any number of threads may share a Db without locking, and their calls run in parallel.
// Copies are cheap and share their connections. A callback runs in the calling thread, and may use
// the Db or throw. A child process may use its parent's Db, and makes its own connections.
//
// The process. The constructors and destructors of global objects may make calls. A Db starts no
// thread. To look up a host name it runs getent(1) as a child process, so the application may get a
// SIGCHLD, and wait(2) may return that child. It does no harm if the application reaps it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "libkv/base/result.h"

namespace kv {

class Db {
 public:
  /// Each option overrides its environment variable, which overrides the file. See kv.toml(5).
  struct Options {
    /// The settings file, such as one that `kv-access add` printed. Default: KV_CONFIG,
    /// ~/.config/kv/kv.toml or /etc/kv/kv.toml. KV_KEY_FILE overrides its key, and so its role.
    std::optional<std::string> config = {};
    /// The coordinators, such as "tcp://a:7003,tcp://b:7003" (KV_ENDPOINT). Only these are used,
    /// unless client.routing is set. With endpoints from the file, calls spread over all members.
    std::optional<std::string> endpoint = {};
    /// KV_KEYSPACE. Default: `default`.
    std::optional<std::string> keyspace = {};
    /// Limits each request, and the retries after conflicts (KV_TIMEOUT). Default: 5 seconds.
    std::optional<std::chrono::milliseconds> timeout = {};
  };

  /// A scan visits the keys that satisfy all of `prefix`, `from` and `to`.
  struct ScanOptions {
    std::optional<std::string> prefix = {};
    std::optional<std::string> from = {};  ///< Inclusive.
    std::optional<std::string> to = {};    ///< Exclusive.
    std::optional<uint64_t> limit = {};    ///< The maximum number of keys.
    bool reverse = false;
    bool keys_only = false;  ///< Visit each key once, with an empty value.
    bool siblings = false;   ///< Visit a key once for each of its siblings.
  };

  /// A written value expires after this time, which must be positive, or never with kNoExpiry.
  /// Without one, a put or a new key gets the keyspace's time to live, if any. update(), merge()
  /// and transact() keep a value's expiry, also "never". In a keyspace with a time to live, they
  /// renew a value that expires.
  using Ttl = std::optional<std::chrono::milliseconds>;
  static constexpr Ttl kNoExpiry = std::chrono::milliseconds::max();
  /// When a value expires by the cluster's time, or std::nullopt if it never does.
  using Expiry = std::optional<std::chrono::system_clock::time_point>;
  /// A key's value, or std::nullopt if the key does not exist.
  using Value = std::optional<std::string>;
  using Values = std::map<std::string, Value>;

  /// Names one write of a key in a cp keyspace, and never returns. It is the text that kv-http and
  /// the commands call the context.
  using Version = std::string;
  struct Versioned {
    std::string value;
    Version version;
  };

  /// A watch follows 1 to 1,000 `keys`, or else all keys with the `prefix`, which may be empty.
  struct WatchOptions {
    std::vector<std::string> keys = {};
    std::optional<std::string> prefix = {};
    std::stop_token stop = {};  ///< Lets another thread end the watch.
  };
  struct Event {
    enum class Kind : uint8_t {
      reset,      ///< Forget all keys. A put of each follows, and then `synced`.
      put,        ///< The key has these values now.
      remove,     ///< The key was deleted or has expired.
      synced,     ///< The state is complete.
      warning,    ///< Too few members answer, so changes may be late. The watch keeps trying.
      recovered,  ///< They answer again.
    };
    Kind kind = Kind::reset;
    std::string key = {};
    std::vector<std::string> values = {};  ///< More than one only if the key has siblings.
    Expiry expiry = {};
    /// The watched values may differ from before. It is false for the initial state, and for a put
    /// that has changed only the expiry. After a later reset, only `synced` can have it. A value
    /// that was replaced and restored between two events looks like a new expiry, too.
    bool changes_values = false;
    std::string reason = {};  ///< For a reset or a warning.
  };

  /// Reads the settings and keys. It does not connect, so it succeeds while the cluster is down.
  /// Errors: invalid; io (a file cannot be read); denied (other users may read the secret key).
  [[nodiscard]] static Result<Db> open(const Options& options);
  [[nodiscard]] static Result<Db> open();

  /// Returns a Db for another keyspace, which shares this one's connections.
  [[nodiscard]] Db with_keyspace(std::string name) const;

  /// Returns the key's value. Errors: not_found; conflict, if the key has siblings.
  [[nodiscard]] Result<std::string> get(std::string_view key) const;

  /// Returns all of the key's siblings, or an empty vector if the key does not exist.
  [[nodiscard]] Result<std::vector<std::string>> get_all(std::string_view key) const;

  /// Returns when the key's value expires, or the last of its siblings. Errors: not_found.
  [[nodiscard]] Result<Expiry> get_expiry(std::string_view key) const;

  /// Replaces what the key holds, including its siblings.
  ///
  ///   db.put("session:7", "ann", std::chrono::minutes(30));
  [[nodiscard]] Status put(std::string_view key, std::string_view value, Ttl ttl = {}) const;

  /// Deletes the key. It is not an error if the key does not exist.
  [[nodiscard]] Status remove(std::string_view key) const;

  /// Returns the key's value with its version. The keyspace must be of `--kind cp`, as for the
  /// three calls below. Errors: not_found.
  [[nodiscard]] Result<Versioned> get_versioned(std::string_view key) const;

  /// These write only if the key does not exist, or still has this version. The puts return the new
  /// version. Errors: conflict, if the condition does not hold.
  ///
  ///   auto mine = db.put_if_absent("job:7", "ann", std::chrono::seconds(10));
  [[nodiscard]] Result<Version> put_if_absent(std::string_view key, std::string_view value,
                                              Ttl ttl = {}) const;
  [[nodiscard]] Result<Version> put_if_unchanged(std::string_view key, const Version& version,
                                                 std::string_view value, Ttl ttl = {}) const;
  [[nodiscard]] Status remove_if_unchanged(std::string_view key, const Version& version) const;

  /// Gives the key's value a new time to live, without reading or sending it, and returns its new
  /// version. It never brings back a key that has expired. The keyspace must be of `--kind cp`.
  /// Errors: not_found; with a `version`, conflict instead, also if the key has another one.
  ///
  ///   mine = db.touch("job:7", std::chrono::seconds(10), *mine);
  [[nodiscard]] Result<Version> touch(std::string_view key, Ttl ttl,
                                      const std::optional<Version>& version = {}) const;

  /// These do what get(), put() and remove() do, for any number of keys and many times faster than
  /// a loop. They return one result for each element, in the same order.
  ///
  ///   for (const kv::Status& stored : db.put_many({{"a", "1"}, {"b", "2"}}))
  ///     if (!stored) report(stored.error().what);
  ///
  /// Each key succeeds or fails by itself, and only the writes of one key keep their order. For all
  /// or nothing, use transact(). The timeout applies to each key. If all keep failing, the
  /// remaining ones are unavailable without being tried.
  [[nodiscard]] std::vector<Result<std::string>> get_many(
      const std::vector<std::string>& keys) const;
  [[nodiscard]] std::vector<Status> put_many(
      const std::vector<std::pair<std::string, std::string>>& pairs, Ttl ttl = {}) const;
  [[nodiscard]] std::vector<Status> remove_many(const std::vector<std::string>& keys) const;

  /// Atomically replaces the key's value with the result of `change`, and returns the new value.
  /// The keyspace must be of `--kind cp`.
  ///
  ///   db.update("visits", [](auto n) { return std::to_string(std::stol(n.value_or("0")) + 1); });
  ///
  /// If another client changes the key first, `change` runs again on the new value, so it should
  /// have no side effects. At most one of its results is stored. It may return std::nullopt to
  /// delete the key, or kv::fail(kind, message) to end the call with that error and store nothing.
  [[nodiscard]] Result<Value> update(std::string_view key,
                                     const std::function<Result<Value>(const Value&)>& change,
                                     Ttl ttl = {}) const;

  /// Atomically adds to a counter in a cp keyspace, and returns the sum. A missing key counts as 0,
  /// and gets `initial_ttl`. An existing key keeps its expiry, so this counts calls in a window:
  ///
  ///   db.add("calls:ann", 1, std::chrono::minutes(1));
  ///
  /// Errors: invalid, if the value or the sum is not an integer of 64 bits.
  [[nodiscard]] Result<int64_t> add(std::string_view key, int64_t amount,
                                    Ttl initial_ttl = {}) const;

  /// Like update(), but also for ap keyspaces, unless they are `--lww`. `combine` receives what
  /// get_all() would return, and its result replaces exactly those siblings. A concurrent write
  /// becomes a new sibling. Equal siblings count as one, so this suits sets but not counters.
  [[nodiscard]] Result<Value> merge(
      std::string_view key,
      const std::function<Result<Value>(const std::vector<std::string>&)>& combine,
      Ttl ttl = {}) const;

  /// Calls `visit` for each key in byte order, until it returns false. The views are valid only
  /// during that call. The scan holds one page of about 1 MiB at a time, and is not a snapshot().
  ///
  ///   db.scan({.prefix = "user:"}, [](auto key, auto value) { return print(key, value); });
  ///
  /// After an error, some keys may have been visited. Errors: conflict, at the first key with
  /// siblings, unless `siblings` or `keys_only` is set; unavailable, also at the end of a scan that
  /// had to read replicas which may lack keys.
  [[nodiscard]] Status scan(
      const ScanOptions& options,
      const std::function<bool(std::string_view key, std::string_view value)>& visit) const;

  /// Returns the keys of a range as they all were at one moment during the call, even if keys come
  /// and go meanwhile. The keyspace must be of `--kind cp`. A `limit` applies after the whole range
  /// has been read. Errors: unavailable, also if too many keys keep changing; invalid, also if the
  /// range takes more than 1 GiB of memory.
  [[nodiscard]] Result<std::map<std::string, Versioned>> snapshot(const ScanOptions& options) const;

  /// Reads 1 to 1,024 different keys as of one moment, lets `change` edit their values, and stores
  /// all edits or none. The keyspace must be of `--kind cp`.
  ///
  ///   db.transact({"a", "b"}, [](auto& v) { std::swap(v["a"], v["b"]); return kv::Status(); });
  ///
  /// `change` deletes a key by assigning std::nullopt, and must not add or erase entries. As in
  /// update(), it runs again if any of the keys changes first, and may return an error. A value
  /// that stays the same is written only if it expires, and `ttl` moves that expiry later.
  [[nodiscard]] Status transact(const std::vector<std::string>& keys,
                                const std::function<Status(Values&)>& change, Ttl ttl = {}) const;

  /// Calls `on_event` with the state of the keys, and then with each change, until it returns false
  /// or a stop is requested. The first event is a reset.
  ///
  ///   db.watch({.prefix = "web/"}, [](auto& event) { return print(event.key, event.reason); });
  ///
  /// Once writes to a key stop, the last event about it is its state. States in between may be
  /// skipped, and there is no order between keys (kv-watch(1)). Each watch has its own connections.
  /// Errors: unavailable, only if it cannot begin; invalid, also if the keyspace is dropped;
  /// denied.
  [[nodiscard]] Status watch(const WatchOptions& options,
                             const std::function<bool(const Event&)>& on_event) const;

 private:
  struct Shared;
  class Call;

  Db(std::shared_ptr<Shared> shared, std::string keyspace);

  std::shared_ptr<Shared> shared_;
  std::string keyspace_;
};

}  // namespace kv
