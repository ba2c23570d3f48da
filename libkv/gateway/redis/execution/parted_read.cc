#include "libkv/gateway/redis/execution/parted_read.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <ranges>
#include <unordered_map>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"

namespace kv::redis {

namespace {

class PartedRead : public std::enable_shared_from_this<PartedRead> {
 public:
  PartedRead(SharedState& shared, std::string keyspace, std::span<const KeyStep> steps,
             std::function<void(KeyOutcome)> done)
      : shared_(shared),
        keyspace_(std::move(keyspace)),
        steps_(steps),
        done_(std::move(done)),
        deadline_(shared.link.now() + shared.settings.timeout),
        reads_values_(needs_value(*steps[0].command, steps[0].arguments)) {
    for (const KeyStep& step : steps) {
      const auto [found, is_new] = keys_.try_emplace(step.arguments[1], &step);
      if (is_new && is_possible_key(found->first)) order_.push_back(&found->second);
    }
    // With fewer keys, it is their values that did not fit into one snapshot.
    if (order_.size() > snapshot_keys_max_) snapshot_keys_ = snapshot_keys_max_;
  }
  PartedRead(const PartedRead&) = delete;
  PartedRead& operator=(const PartedRead&) = delete;
  ~PartedRead() { *shared_.unfinished_reply_bytes -= reply_bytes_; }

  /// Step 1.
  void read_parts() {
    std::ranges::stable_sort(order_, std::greater(), &Key::changes);
    const auto is_unread = [](const Key* key) { return !key->version; };
    send_all(std::ranges::to<Part>(checked_keys() | std::views::filter(is_unread)), false,
             &PartedRead::read_snapshot);
  }

 private:
  struct Key {
    const KeyStep* step = nullptr;        ///< The first one that names it.
    std::optional<Version> version = {};  ///< Empty unless `reply` is valid.
    bool exists = false;
    Reply reply = {};
    unsigned changes = 0;
  };
  using Part = std::vector<Key*>;
  using Step = void (PartedRead::*)();

  static constexpr size_t kRequestsInFlight = 4;

  std::span<Key*> checked_keys() { return std::span(order_).subspan(snapshot_keys_); }

  /// Step 2.
  void read_snapshot() {
    was_split_ = false;
    send_all(std::ranges::to<Part>(std::span(order_).first(snapshot_keys_)), false,
             &PartedRead::check_parts);
  }

  /// Step 3. If the snapshot was too large, its keys were read in parts, and it is taken again
  /// with fewer.
  void check_parts() {
    if (was_split_) {
      const bool are_all_busy = order_[snapshot_keys_ - 1]->changes > 0;
      snapshot_keys_ /= 2;
      if (are_all_busy) snapshot_keys_max_ = snapshot_keys_;
      return read_parts();
    }
    if (KV_PLANTED(redis_skip_check_of_parts)) return finish();
    has_failed_check_ = false;
    send_all(std::ranges::to<Part>(checked_keys()), true, &PartedRead::conclude);
  }

  void conclude() {
    if (!has_failed_check_) return finish();
    const auto busy =
        std::ranges::count_if(order_, [](const Key* key) { return key->changes > 0; });
    snapshot_keys_ = std::min(static_cast<size_t>(busy), snapshot_keys_max_);
    if (shared_.link.now() < deadline_) return read_parts();
    done_({.failure = unavailable_error("others kept changing its keys: read fewer at a time")});
  }

  void finish() {
    KeyOutcome outcome;
    KeyState missing = shared_.queues.empty_state(keyspace_);
    size_t bytes = 0;
    for (const KeyStep& step : steps_) {
      if (bytes > kReplyBytesMax) return done_({.failure = reply_too_large_error()});
      const Key& key = keys_.at(step.arguments[1]);
      outcome.replies.push_back(key.version ? key.reply
                                            : step.command->run(missing, step.arguments));
      bytes += outcome.replies.back().bytes();
      ++(key.exists ? outcome.lookups.hits : outcome.lookups.misses);
    }
    if (missing.cache_ttl > Duration() && examines_tags(*steps_[0].command))
      for (const Key* key : order_) outcome.listed_tags.push_back(key->step->arguments[1]);
    done_(std::move(outcome));
  }

  /// Reads or checks the keys, and then takes the step `next`.
  void send_all(const Part& keys, bool checks, Step next) {
    for (const auto& part : keys | std::views::chunk(thresholds.redis_transaction_keys))
      unsent_.push_back(std::ranges::to<Part>(part));
    checks_ = checks;
    next_ = next;
    send_more();
  }

  void send_more() {
    for (; !failure_ && !unsent_.empty() && in_flight_ < kRequestsInFlight; unsent_.pop_front())
      send(std::move(unsent_.front()));
    if (in_flight_ > 0) return;
    failure_ ? done_({.failure = failure_}) : (this->*next_)();
  }

  void send(Part part) {
    msg::ClientTxn request;
    request.keyspace = keyspace_;
    request.is_batch = true;
    const auto action = reads_values_ && !checks_ ? msg::TxnAction::read : msg::TxnAction::probe;
    for (const Key* key : part)
      request.keys.push_back({SharedBytes::copy_of(key->step->arguments[1]), action});
    ++in_flight_;
    ++shared_.queues.counters().snapshots;
    shared_.link.send(std::move(request), [self = shared_from_this(),
                                           part = std::move(part)](const ClientReply& reply) {
      --self->in_flight_;
      if (!self->failure_) self->failure_ = self->take(part, std::get<msg::PutDone>(reply));
      self->send_more();
    });
  }

  /// Returns an error, or nothing.
  std::optional<Reply> take(const Part& part, const msg::PutDone& done) {
    if (done.answer == Answer::invalid && part.size() > 1) {
      for (const auto& quarter : part | std::views::chunk((part.size() + 3) / 4))
        unsent_.push_back(std::ranges::to<Part>(quarter));
      was_split_ = true;
      return std::nullopt;
    }
    if (done.answer != Answer::ok)
      return cluster_error(done.answer == Answer::unknown ? Answer::unavailable : done.answer,
                           done.detail, Limit::value_bytes);
    if (done.records.size() != part.size())
      return Reply::error("ERR the cluster's snapshot lacks a key");
    const KeyState missing = shared_.queues.empty_state(keyspace_);
    for (const auto& [key, found] : std::views::zip(part, done.records))
      if (auto error = take(*key, found.record, missing)) return error;
    return std::nullopt;
  }

  std::optional<Reply> take(Key& key, const Record& record, const KeyState& missing) {
    const Version version = version_in(record.context).value_or(Version());
    const bool exists = !record.siblings.empty();
    if (key.version == version && key.exists == exists) return std::nullopt;
    const bool is_only_purged = !key.exists && !exists && version.client == 0;
    if (std::exchange(key.version, std::nullopt) && !is_only_purged) ++key.changes;
    has_failed_check_ = has_failed_check_ || checks_;
    // The check of a missing key serves as its read for the next attempt.
    if (checks_ && exists) return std::nullopt;

    KeyState state = missing;
    if (exists) state.value = decode_value(stored_value_of(record));
    if (exists && record.siblings.back().expiry && state.now == WallTime())
      return disputed_time_error();
    // Like a transaction, it allows one value beyond the limit.
    if (reply_bytes_ > kReplyBytesMax && reads_values_ && exists) return reply_too_large_error();
    size_t& all_bytes = *shared_.unfinished_reply_bytes;
    all_bytes -= reply_bytes_;
    reply_bytes_ -= key.reply.text.size();
    key.reply = key.step->command->run(state, key.step->arguments);
    key.version = version;
    key.exists = exists;
    reply_bytes_ += key.reply.text.size();
    all_bytes += reply_bytes_;
    if (all_bytes > shared_.settings.gateway.memory_bytes_max) return reply_memory_error();
    return std::nullopt;
  }

  SharedState& shared_;
  const std::string keyspace_;
  const std::span<const KeyStep> steps_;
  const std::function<void(KeyOutcome)> done_;
  const Instant deadline_;
  const bool reads_values_;
  std::unordered_map<BytesView, Key> keys_;
  Part order_;  // The keys that kv can store. Step 2 reads the first `snapshot_keys_`.
  size_t snapshot_keys_ = 0, snapshot_keys_max_ = thresholds.redis_transaction_keys;
  size_t reply_bytes_ = 0;

  // These concern the present step.
  std::deque<Part> unsent_;
  size_t in_flight_ = 0;
  bool checks_ = false, was_split_ = false, has_failed_check_ = false;
  Step next_ = nullptr;
  std::optional<Reply> failure_;
};

}  // namespace

void read_in_parts(SharedState& shared, const std::string& keyspace, std::span<const KeyStep> steps,
                   std::function<void(KeyOutcome)> done) {
  std::make_shared<PartedRead>(shared, keyspace, steps, std::move(done))->read_parts();
}

}  // namespace kv::redis
