// An engine whose disk, durability and failures a test decides by hand. What a real engine does by
// itself, at some time, happens here when the test says so.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "libkv/storage/engine.h"

namespace kv::test {

/// What outlives the engine.
struct FakeStore {
  std::map<std::string, std::string> rows;
  Sequence last = 0;
  bool clean = false;
  bool created = true;
  std::vector<CorruptRange> corruption;
  std::map<std::string, std::string> flushed_rows;  ///< What the tables hold.
  Sequence flushed = 0;
  std::string failing_walk;  ///< Walks from this key fail, with an error that is no damage.
};

class FakeEngine final : public Engine {
 public:
  explicit FakeEngine(FakeStore* store) : store_(store), rows_(store->rows), last_(store->last) {
    report_.created = store->created;
    report_.clean = store->clean;
    report_.last_sequence = store->last;
    report_.corruption = store->corruption;
    store->created = store->clean = false;
    durable_ = last_;
  }

  // What the test decides.
  bool sync_by_itself = true;
  std::set<std::string> cold;     ///< Keys whose block is not in memory until they are read.
  bool all_cold = false;          ///< The same for every key.
  std::set<std::string> damaged;  ///< Keys whose block fails its checksum.
  /// What the block of each damaged key may hold; absent: that key alone.
  std::optional<KeyRange> damaged_block;
  std::optional<ErrorKind> refuse_with;
  bool is_on_reserved_segments = false;
  int syncs_asked = 0;
  int turns_begun = 0;
  size_t rows_removed_by_flushes = 0;
  std::vector<std::string> iterated;  ///< Where each iterator began.
  Instant room = Instant::min();      ///< When the next write may come.

  void make_room() {
    room = Instant::min();
    if (room_listener_) room_listener_();
  }
  void sync_now() {
    store_->rows = rows_;
    store_->last = durable_ = last_;
    if (listener_) listener_(durable_);
  }
  /// All is in tables then, but the newest version of `left_out`: that is still in the log.
  void flush(const std::string& left_out = "") {
    const auto write = [this](BytesView key, const std::optional<BytesView>& value) -> Status {
      if (value) {
        rows_[std::string(key)] = std::string(*value);
      } else {
        rows_.erase(std::string(key));
        ++rows_removed_by_flushes;
      }
      return {};
    };
    if (hooks_.rows) {
      const Status written = hooks_.rows(last_)->visit_all(left_out.empty(), write);
      EXPECT_TRUE(written) << written.error().what;
    }
    std::map<std::string, std::string> flushed = rows_;
    flushed.erase(left_out);
    if (store_->flushed_rows.count(left_out) != 0)
      flushed[left_out] = store_->flushed_rows[left_out];
    store_->flushed_rows = std::move(flushed);
    store_->flushed = last_;
    sync_now();
  }
  void fail_sync() {
    failed_ = true;
    if (listener_) listener_(fail(ErrorKind::io, "the log: sync: failed by the test"));
  }
  size_t waiting_reads() const { return reads_.size(); }
  /// Answers the oldest read that waits for the disk.
  void answer_read() {
    auto [key, done] = std::move(reads_.front());
    reads_.erase(reads_.begin());
    cold.erase(key);
    done(look_up(key, FoundIn::disk));
  }
  const std::map<std::string, std::string>& rows() const { return rows_; }

  Result<Sequence> apply(const WriteBatch& batch, Durability) override {
    if (failed_) return fail(ErrorKind::io, "the log has failed");
    if (refuse_with) return fail(*refuse_with, "refused by the test");
    const bool parsed = WriteBatch::for_each(batch.encoded(), [&](const WriteBatch::Operation& o) {
      ++last_;
      if (o.is_put) {
        rows_[std::string(o.key)] = std::string(o.value);
      } else {
        rows_.erase(std::string(o.key));
      }
    });
    if (!parsed) return fail(ErrorKind::invalid, "not a batch");
    if (sync_by_itself) sync_now();
    return last_;
  }
  Instant room_at() override { return room; }
  void on_room(std::function<void()> listener) override { room_listener_ = std::move(listener); }
  Result<Sequence> drop_range(const KeyRange& range, Durability) override {
    if (failed_) return fail(ErrorKind::io, "the log has failed");
    if (refuse_with) return fail(*refuse_with, "refused by the test");
    const auto end = range.to.empty() ? rows_.end() : rows_.lower_bound(range.to);
    rows_.erase(rows_.lower_bound(range.from), end);
    std::erase_if(damaged, [&range](const std::string& key) {
      return key >= range.from && (range.to.empty() || key < range.to);
    });
    ++last_;
    if (sync_by_itself) sync_now();
    return last_;
  }
  Sequence durable_sequence() const override { return durable_; }
  void on_durable(std::function<void(Result<Sequence>)> listener) override {
    listener_ = std::move(listener);
  }
  void sync() override { ++syncs_asked; }
  void begin_turn() override { ++turns_begun; }
  void end_turn() override {}
  std::optional<Result<Lookup>> get_if_cached(BytesView key) override {
    if (all_cold || cold.count(std::string(key)) != 0) return std::nullopt;
    return look_up(std::string(key), FoundIn::memtable);
  }
  void get(BytesView key, std::function<void(Result<Lookup>)> done) override {
    reads_.emplace_back(std::string(key), std::move(done));
  }
  std::unique_ptr<EngineIterator> iterate(const KeyRange& range, bool reverse) override {
    return iterate_rows(rows_, range, reverse);
  }
  void on_flush(FlushHooks hooks) override { hooks_ = std::move(hooks); }
  std::shared_ptr<const EngineSnapshot> snapshot() override {
    return std::make_shared<Snapshot>(*this);
  }
  EngineStats stats() const override {
    EngineStats stats;
    for (const auto& [key, value] : rows_) stats.raw_bytes += key.size() + value.size();
    return stats;
  }
  [[nodiscard]] bool uses_reserved_segments() const override { return is_on_reserved_segments; }
  const RecoveryReport& recovery() const override { return report_; }
  Status close() override {
    sync_now();
    store_->clean = true;
    return {};
  }

 private:
  class Iterator final : public EngineIterator {
   public:
    Iterator(std::vector<std::pair<std::string, std::string>> rows, std::set<std::string> damaged,
             std::optional<KeyRange> block)
        : rows_(std::move(rows)), damaged_(std::move(damaged)), block_(std::move(block)) {}
    bool fails = false;
    bool valid() const override { return !fails && at_ < rows_.size() && !is_damaged(); }
    void next() override { ++at_; }
    BytesView key() const override { return rows_[at_].first; }
    BytesView value() const override { return rows_[at_].second; }
    Status status() const override {
      if (fails) return fail(ErrorKind::io, "Cannot allocate memory");
      if (at_ < rows_.size() && is_damaged()) return fail(ErrorKind::corrupt, "a rotten block");
      return {};
    }

    std::optional<KeyRange> unreadable() const override {
      if (at_ >= rows_.size() || !is_damaged()) return std::nullopt;
      return block_.value_or(KeyRange{rows_[at_].first, rows_[at_].first + '\0'});
    }
    bool pass_over() override {
      if (at_ >= rows_.size() || !is_damaged()) return false;
      ++at_;
      return true;
    }

   private:
    bool is_damaged() const { return damaged_.count(rows_[at_].first) != 0; }
    std::vector<std::pair<std::string, std::string>> rows_;
    std::set<std::string> damaged_;
    const std::optional<KeyRange> block_;
    size_t at_ = 0;
  };

  /// REQUIRES: the engine outlives it.
  class Snapshot final : public EngineSnapshot {
   public:
    explicit Snapshot(FakeEngine& engine)
        : engine_(engine),
          rows_(engine.rows_),
          at_(engine.last_),
          flushed_rows_(engine.store_->flushed_rows),
          flushed_(engine.store_->flushed) {}
    Sequence sequence() const override { return at_; }
    Result<Lookup> get(BytesView) const override { return fail(ErrorKind::invalid, "nobody asks"); }
    std::unique_ptr<EngineIterator> iterate(const KeyRange& range, bool reverse,
                                            Values /*values*/) const override {
      return engine_.iterate_rows(rows_, range, reverse);
    }
    std::optional<Sequence> flushed() const override { return flushed_; }
    Status visit_unflushed(const KeyRange& range, const VisitUnflushed& visit) const override {
      std::set<std::string> keys;
      for (const auto* rows : {&rows_, &flushed_rows_})
        for (auto at = rows->lower_bound(range.from); at != rows->end(); ++at)
          if (range.to.empty() || at->first < range.to) keys.insert(at->first);
      for (const std::string& key : keys) {
        const auto now = rows_.find(key), before = flushed_rows_.find(key);
        const bool is_there = now != rows_.end(), was_there = before != flushed_rows_.end();
        if (is_there && was_there && now->second == before->second) continue;
        std::optional<SharedBytes> old;
        if (was_there) old = SharedBytes::copy_of(before->second);
        std::optional<BytesView> value;
        if (is_there) value = now->second;
        KV_ASSIGN(const bool goes_on, visit(key, old, value));
        if (!goes_on) break;
      }
      return {};
    }

   private:
    FakeEngine& engine_;
    const std::map<std::string, std::string> rows_;
    const Sequence at_;
    const std::map<std::string, std::string> flushed_rows_;
    const Sequence flushed_;
  };

  std::unique_ptr<EngineIterator> iterate_rows(const std::map<std::string, std::string>& all,
                                               const KeyRange& range, bool reverse) {
    iterated.push_back(range.from);
    auto begin = all.lower_bound(range.from);
    auto end = range.to.empty() ? all.end() : all.lower_bound(range.to);
    std::vector<std::pair<std::string, std::string>> rows(begin, end);
    if (reverse) rows.assign(std::make_reverse_iterator(end), std::make_reverse_iterator(begin));
    auto iterator = std::make_unique<Iterator>(std::move(rows), damaged, damaged_block);
    iterator->fails = !range.from.empty() && range.from == store_->failing_walk;
    return iterator;
  }

  Result<Lookup> look_up(const std::string& key, FoundIn where) const {
    if (damaged.count(key) != 0) return fail(ErrorKind::corrupt, "a rotten block");
    const auto found = rows_.find(key);
    if (found == rows_.end()) return Lookup{};
    return Lookup{SharedBytes::copy_of(found->second), where, where == FoundIn::disk ? 1 : -1};
  }

  FakeStore* store_;
  std::map<std::string, std::string> rows_;
  Sequence last_;
  Sequence durable_ = 0;
  bool failed_ = false;
  RecoveryReport report_;
  std::function<void(Result<Sequence>)> listener_;
  std::function<void()> room_listener_;
  FlushHooks hooks_;
  std::vector<std::pair<std::string, std::function<void(Result<Lookup>)>>> reads_;
};

}  // namespace kv::test
