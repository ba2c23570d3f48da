// An operation is a list of commands and scripts that take effect together. key_queues.h runs those
// on one key, and key_transaction.h those on several; this is what both need. Pure but for the
// link.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/thresholds.h"
#include "libkv/gateway/cluster_link.h"
#include "libkv/gateway/redis/execution/cache_expiry.h"
#include "libkv/gateway/redis/execution/decoded_values.h"
#include "libkv/gateway/redis/execution/key_set.h"
#include "libkv/model/ttl.h"

namespace kv::redis {

/// One command or script. It is run again after a conflict, so it must only change its keys.
struct KeyStep {
  const KeyCommand* command = nullptr;
  Arguments arguments = {};                   ///< For a script: the keys that it declares.
  std::function<Reply(KeySet&)> script = {};  ///< In place of a command.

  /// True if it is a command for the one key in arguments[1].
  bool is_plain() const { return !script && command->spread != KeySpread::together; }
  bool may_write() const { return script || command->writes; }
  /// Returns the keys that it names, each once, even those that kv cannot store.
  std::vector<std::string> keys() const;
};

struct KeyOutcome {
  std::vector<Reply> replies = {};  ///< One for each step, unless it has failed or was aborted.
  std::optional<Reply> failure = {};
  bool is_aborted = false;  ///< A watched key has another version.
  bool has_written = false;
  Version version = {};  ///< For an operation without steps: the key's.
  /// The keys of a cache whose members it has listed.
  std::vector<std::string> listed_tags = {};
  Lookups lookups = {};
};

using KeyVersions = std::map<std::string, Version>;

struct KeyOperation {
  uint64_t connection = 0;
  std::vector<KeyStep> steps = {};
  KeyVersions watched = {};
  std::function<void(KeyOutcome)> done = {};  ///< It must not call the queues.
  bool has_waited_for_memory = false;         ///< For most of its time, before it was queued.
  /// Its steps are separate commands (command_sequence.h). It fails as a whole if one of them might
  /// have another result alone.
  bool is_run = false;
  bool is_batch = false;  ///< None of those commands writes more than one key (msg::ClientTxn).
  /// It is a lone script in a cache. If it needs too many keys, its unread deletes may go first.
  bool may_delete_in_parts = false;
  /// It is a lone DEL whose count nobody uses, so the value need not be read first.
  bool deletes_unread = false;

  bool may_write() const { return std::ranges::any_of(steps, &KeyStep::may_write); }
  /// A script may use keys that it does not declare.
  bool has_script() const {
    return std::ranges::any_of(steps, [](const KeyStep& step) { return step.script != nullptr; });
  }
};

/// A keyspace's settings, as far as operations depend on them.
struct DatabaseFacts {
  Duration cache_ttl{};  ///< Zero unless it is declared a cache.
};

struct RequestCounters {
  uint64_t gets = 0, puts = 0, snapshots = 0, transactions = 0, conflicts = 0, holds = 0;
};

/// Other keys wait while a batch of operations runs, so it ends after this time.
inline constexpr Duration kBatchTimeMax = 5ms;

/// An operation must start within the timeout. Its read may then go on until a quarter of the
/// timeout after that deadline, and its write has at least such a quarter, since a write that is
/// cut short has an unknown result. So it ends within one and a half timeouts.
struct TimeLimit {
  Duration timeout{};

  Duration grace() const { return timeout / 4; }
  /// Returns the time for a request whose first operation has this deadline.
  Duration for_request(Instant first_deadline, Instant now) const {
    return std::clamp(first_deadline + grace() - now, grace(), timeout);
  }
  /// True if the failure of such a request leaves a later operation time for another one.
  bool allows_retry(Answer answer, Instant first_deadline, Instant deadline) const {
    return answer == Answer::unavailable && deadline > first_deadline + grace();
  }
};

/// The size of a batch's write.
class WriteSize {
 public:
  explicit WriteSize(size_t written_bytes) : held_(kCopies * written_bytes) {}

  void add(const KeyOperation& operation, const KeyOutcome& outcome) {
    for (const KeyStep& step : operation.steps) charged_ += kCopies * bytes_of(step.arguments);
    for (const Reply& reply : outcome.replies) held_ += reply.bytes();
  }
  /// Estimates the memory that the batch holds while the write is in flight, beyond the amount that
  /// was charged for the arguments of its commands.
  size_t memory_bytes() const { return held_ - std::min(held_, charged_); }

 private:
  static constexpr size_t kCopies = 3;  // The request, and the frames of two tries.
  size_t held_, charged_ = 0;
};

/// Runs the steps, and adds the size of their replies to `reply_bytes`. After a failure the keys
/// may be half changed, and must not be stored.
KeyOutcome run_steps(const KeyOperation& operation, KeySet& keys, ClusterLink& link,
                     size_t* reply_bytes);

/// Returns the bytes of the record's value. They are empty if it has none.
inline BytesView stored_value_of(const Record& record) {
  return record.siblings.empty() ? BytesView() : record.siblings.back().value.view();
}

/// Takes the value and the expiry of a record that was read. `name` is its key in `decoded`.
void load_state(const Record& record, std::string_view name, DecodedValues& decoded,
                KeyState* state);

/// True if the key has an expiry or is to get one, and the cluster's time is disputed.
inline bool lacks_time(const KeyState& state) {
  const bool gets_expiry = state.cache_ttl > Duration() && state.writes > 0 && state.exists();
  return (state.expiry || gets_expiry) && state.now == WallTime();
}

/// Sets the value and the expiry of a ClientPut or a TxnKey.
template <typename Write>
void store_state(KeyState& state, Write* write) {
  if (!state.exists()) return;
  write->value = SharedBytes(encode_value(state.value));
  apply_cache_ttl(&state);
  if (!state.expiry) {
    if (state.cache_ttl > Duration()) write->expires_at = state.cache_expiry;
    return;
  }
  const std::chrono::microseconds left = state.expiry->at - state.now;
  write->ttl = std::clamp<std::chrono::microseconds>(
      left, 1us, std::chrono::duration_cast<std::chrono::microseconds>(kTtlMax));
  if (!state.expiry->is_relative || write->ttl != left) write->expires_at = state.expiry->at;
}

/// Returns true if the step replaces its key, so that it does not depend on the key's state. In a
/// cache it does, because the new value keeps the key's cache expiry.
inline bool overwrites(const KeyStep& step, const KeyState& absent) {
  return absent.cache_ttl == Duration() && step.command != nullptr &&
         overwrites(*step.command, step.arguments);
}

Reply waited_too_long_error(bool for_memory);

}  // namespace kv::redis
