#include "libkv/frontend/range_snapshot.h"

#include <format>
#include <map>

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "libkv/model/register.h"

namespace kv {
namespace {

/// Linearizable keys, which `between` changes before each request.
class RangeSnapshotTest : public ::testing::Test {
 protected:
  using State = std::map<std::string, std::string>;
  struct Stored {
    Version version;
    std::optional<std::string> value;
  };

  void write(const std::string& key, std::optional<std::string> value) {
    stored_[key] = {{1, ++writes_}, std::move(value)};
  }
  void purge() {
    ++epoch_;
    std::erase_if(stored_, [](const auto& each) { return !each.second.value; });
  }
  State state() const {
    State live;
    for (const auto& [key, each] : stored_)
      if (each.value) live[key] = *each.value;
    return live;
  }

  Result<State> snapshot() {
    KV_ASSIGN(const RangeSnapshot read,
              wait_for_snapshot(
                  request_, [this](const ClientMessage& request) { return answer(request); },
                  [this] { return now_; }));
    State result;
    for (const msg::KeyRecord& row : read.records)
      result.emplace(row.key.view(), row.record.siblings.at(0).value.view());
    return result;
  }

  SnapshotRequest request_{.keyspace = "cp", .range = {}, .timeout = 5s};
  std::function<void()> between_ = [] {};
  std::function<void()> before_transaction_ = [] {}, after_transaction_ = [] {};
  size_t page_keys_ = 1000, scans_ = 0;
  bool is_old_release_ = false;

 private:
  msg::KeyRecord row_of(const std::string& key, bool keys_only) const {
    const Stored each = stored_.contains(key) ? stored_.at(key) : Stored{{0, epoch_}, {}};
    Record record{RecordKind::linearizable, context_of(each.version), {}};
    if (each.value)
      record.siblings.emplace_back().value = SharedBytes(keys_only ? "" : *each.value);
    return {SharedBytes(key), record};
  }

  ClientReply answer(const ClientMessage& request) {
    now_ += 10ms;
    between_();
    if (const auto* scan = std::get_if<msg::ClientScan>(&request)) return page_for(*scan);
    const auto& txn = std::get<msg::ClientTxn>(request);
    EXPECT_LE(txn.keys.size(), limits::transaction_keys_max);
    before_transaction_();
    msg::PutDone done;
    size_t bytes = 0;
    for (const msg::TxnKey& each : txn.keys) {
      done.records.push_back(
          row_of(std::string(each.key.view()), each.action == msg::TxnAction::probe));
      bytes += done.records.back().record.value_bytes();
    }
    if (bytes > limits::transaction_bytes_max) done.answer = Answer::invalid;
    after_transaction_();
    return done;
  }

  msg::ScanDone page_for(const msg::ClientScan& scan) {
    scans_ += scan.from.empty() ? 1 : 0;
    msg::ScanDone page;
    page.next = scan.from;
    for (auto next = stored_.lower_bound(page.next); next != stored_.end();
         next = stored_.lower_bound(page.next)) {
      page.more = page.records.size() == std::min<size_t>(page_keys_, scan.records_max);
      if (page.more) break;
      page.records.push_back(row_of(next->first, scan.keys_only));
      page.next = next->first + '\0';
    }
    page.newest_epoch = is_old_release_ ? 0 : epoch_;
    return page;
  }

  std::map<std::string, Stored> stored_;
  uint64_t writes_ = 0;
  Epoch epoch_ = 1;
  Instant now_{};
};

TEST_F(RangeSnapshotTest, AQuietRangeTakesTwoScans) {
  for (int i = 0; i < 10'000; ++i) write(std::format("k{}", i), std::to_string(i));
  write("k7", std::nullopt);
  EXPECT_EQ(snapshot().value(), state());
  EXPECT_EQ(scans_, 2U);
}

TEST_F(RangeSnapshotTest, TheResultIsAStateThatTheRangeHadDuringTheCall) {
  Random random(1);
  std::vector<State> states;
  between_ = after_transaction_ = [&] {
    while (random.chance(0.5)) {
      // One token moves, so a state that misses a key has none.
      const State before = state();
      for (const auto& [key, value] : before)
        if (key.starts_with("token")) write(key, std::nullopt);
      write(std::format("token{}", random.below(6)), "t");
      if (random.chance(0.5))
        write(std::format("k{}", random.below(4)), std::to_string(random.next()));
      if (random.chance(0.2)) purge();
      states.push_back(state());
    }
  };
  for (int run = 0; run < 3000; ++run) {
    page_keys_ = 1 + random.below(8);
    states = {state()};
    const Result<State> read = snapshot();
    ASSERT_TRUE(read) << read.error().what;
    ASSERT_TRUE(std::ranges::contains(states, *read)) << "run " << run;
  }
}

TEST_F(RangeSnapshotTest, AKeyThatCameAndWentIsNoticedAlsoAfterAPurge) {
  for (const bool purges : {false, true}) {
    int requests = 0, transactions = 0;
    const std::string key = std::format("key{}", purges);
    between_ = [&] {
      if (++requests <= 2) write("says", std::format("missing {}", requests));
    };
    before_transaction_ = [&] {
      if (++transactions > 1) return;
      write(key, "here");
      write("says", "present");
    };
    after_transaction_ = [&] {
      if (transactions > 1) return;
      write(key, std::nullopt);
      write("says", "missing");
      if (purges) purge();
    };
    EXPECT_EQ(snapshot().value(), (State{{"says", "missing"}})) << purges;
  }
}

TEST_F(RangeSnapshotTest, KeysThatNeverRestDoNotKeepItFromEnding) {
  int round = 0;
  between_ = [&] {
    ++round;
    for (size_t i = 0; i < limits::transaction_keys_max; ++i)
      write(std::format("k{}", i), std::to_string(round));
  };
  const State read = snapshot().value();
  ASSERT_EQ(read.size(), limits::transaction_keys_max);
  for (const auto& [key, value] : read) ASSERT_EQ(value, read.begin()->second);
}

TEST_F(RangeSnapshotTest, ItBeginsAgainIfTheChangesOutgrowATransaction) {
  for (const auto& [keys, bytes] : {std::pair<size_t, size_t>{1025, 1}, {5, 1'000'000}}) {
    int requests = 0;
    between_ = [&] {
      if (++requests > 4) return;
      for (size_t i = 0; i < keys; ++i)
        write(std::format("k{}", i), std::string(bytes, static_cast<char>('0' + requests)));
    };
    const State read = snapshot().value();
    EXPECT_TRUE(read == state()) << keys;
  }
}

TEST_F(RangeSnapshotTest, ItFailsIfTooManyKeysKeepChanging) {
  request_.timeout = 200ms;
  between_ = [&] {
    for (int i = 0; i < 1025; ++i) write(std::format("k{}", i), "v");
  };
  EXPECT_EQ(snapshot().error().kind, ErrorKind::unavailable);
}

TEST_F(RangeSnapshotTest, ItRefusesTooLargeARangeAndACoordinatorThatIgnoresItsFlag) {
  for (int i = 0; i < 10; ++i) write(std::format("k{}", i), std::string(10'000, 'v'));
  request_.bytes_max = 50'000;
  EXPECT_EQ(snapshot().error().code, ErrorCode::snapshot_too_large);
  request_.keys_only = true;
  EXPECT_EQ(snapshot().value().size(), 10U);
  is_old_release_ = true;
  EXPECT_EQ(snapshot().error().kind, ErrorKind::invalid);
}

}  // namespace
}  // namespace kv
