#include "libkv/gateway/redis/execution/parted_read.h"

#include <format>

#include "tests/unit/gateway/redis/transactional_cluster.h"

namespace kv::redis {
namespace {

class PartedReadTest : public KeyTransactionTest {
 protected:
  /// Reads `first`, `count` other keys and `last`, while `write` runs after each request. Returns
  /// the words of the reply.
  std::string read(const char* command, int count, const std::function<void()>& write) {
    std::string line = std::format("{} first", command);
    for (int i = 0; i < count; ++i) line += std::format(" k{}", i);
    send(line + " last");
    for (int i = 0; i < 100'000 && client_->has_commands_in_flight(); ++i) {
      step();
      write();
    }
    return finish();
  }
  void set_both() {
    const std::string value = std::to_string(++writes_);
    cluster_.store("first", value);
    cluster_.store("last", value);
  }
  static void expect_equal_ends(const std::string& words) {
    ASSERT_TRUE(words.starts_with("*")) << words;
    const size_t first = words.find(' ') + 1;
    EXPECT_EQ(words.substr(first, words.find(' ', first) - first),
              words.substr(words.rfind(' ') + 1));
  }

  int writes_ = 0;
};

TEST_F(PartedReadTest, ManyKeysAreReadAtOneMomentBesideAWriter) {
  set_both();
  for (const int count : {1023, 1100, 5000})
    expect_equal_ends(read("mget", count, [this] { set_both(); }));
}

TEST_F(PartedReadTest, SoAreLargeValues) {
  set_both();
  for (int i = 0; i < 6; ++i) cluster_.store(std::format("k{}", i), std::string(900'000, 'x'));
  expect_equal_ends(read("mget", 6, [this] { set_both(); }));
}

TEST_F(PartedReadTest, BusyValuesMayFillTheWholeSnapshot) {
  const auto write_eight = [this] {
    cluster_.time += 10ms;
    for (int i = 10; i < 18; ++i) cluster_.store(std::format("k{}", i), std::string(500'000, 'y'));
  };
  for (int i = 0; i < 20; ++i) cluster_.store(std::format("k{}", i), std::string(500'000, 'x'));
  EXPECT_EQ(read("mget", 20, write_eight).substr(0, 4), "*22 ");
}

TEST_F(PartedReadTest, AKeyThatMovesIsCountedOnce) {
  const auto move = [this] {
    const bool goes_back = ++writes_ % 2 == 0;
    for (const char* key : {"first", "last"}) cluster_.store(key, "v");
    cluster_.values.erase(goes_back ? "last" : "first");
  };
  move();
  for (const char* command : {"exists", "touch"})
    for (const int count : {1500, 2500}) EXPECT_EQ(read(command, count, move), ":1");
}

TEST_F(PartedReadTest, AKeyThatExpiresIsReadAgain) {
  set_both();
  const auto expire = [this] {
    cluster_.values.erase("last");  // It keeps its version.
    cluster_.store("first", "after");
  };
  const std::string words = read("mget", 1100, expire);
  EXPECT_TRUE(words.starts_with("*1102 after ") && words.ends_with(" $-1"));
}

TEST_F(PartedReadTest, PurgesOfItsOwnLocksDoNotKeepItFromEnding) {
  const auto is_busy = [](const msg::TxnKey& each) { return !each.key.view().starts_with('k'); };
  // A snapshot with a busy key locks all its keys, which leaves dead records of the missing ones.
  const auto write_and_purge = [&] {
    set_both();
    if (cluster_.sent.empty()) return;
    const auto& keys = std::get<msg::ClientTxn>(cluster_.sent.back().first).keys;
    if (std::ranges::any_of(keys, is_busy) && !std::ranges::all_of(keys, is_busy))
      ++cluster_.purges;
  };
  set_both();
  expect_equal_ends(read("mget", 2500, write_and_purge));
  EXPECT_GT(cluster_.purges, 0U);
}

TEST_F(PartedReadTest, AMissingKeyIsCheckedAgainAfterAPurge) {
  // It may have existed at the moment of the snapshot.
  EXPECT_EQ(read("exists", 1100,
                 [this] {
                   cluster_.time += 100ms;
                   ++cluster_.purges;
                 }),
            "-TRYAGAIN");
}

TEST_F(PartedReadTest, ItFailsIfMoreKeysKeepChangingThanASnapshotHolds) {
  const auto write_all = [this] {
    cluster_.time += 100ms;
    for (int i = 0; i < 1100; ++i) cluster_.store(std::format("k{}", i), "v");
  };
  EXPECT_EQ(read("mget", 1100, write_all), "-TRYAGAIN");
}

TEST_F(PartedReadTest, TheReplyHasItsLimitAndItsMemoryIsFreed) {
  for (int i = 0; i < 40; ++i) cluster_.store(std::format("k{}", i), std::string(1'000'000, 'x'));
  EXPECT_EQ(read("mget", 40, [] {}), "-LIMIT");
  EXPECT_EQ(*shared_.unfinished_reply_bytes, 0U);
}

}  // namespace
}  // namespace kv::redis
