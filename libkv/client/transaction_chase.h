// Makes a scan of a keyspace contain each transaction wholly or not at all, while clients go on. kv
// keeps no old versions, so this works like the live migration of a virtual machine: it reads the
// keys again that transactions have touched, until a poll finds no more of them.
//
//   poll for cursors ─▶ the caller scans ─▶ get the touched keys ─▶ poll ─ none ─▶ whole
//                              ▲                     ▲                │
//                              │                     └── some: pause new transactions
//                              └── these partitions' changes are unknown ──┘
//
// A poll reports the keys that have an intent at a member, or have lost one since the last poll.
//
// Why the result is whole: if one read has seen a transaction, all of its locks were stored at
// majorities before the last poll. So for each key, some member that has stored the lock was
// polled. It does not report the key, so it had removed the intent before the key was last read.
// The transaction had committed by then, and that read has seen it.
//
// That needs a majority of each partition whose lists of changes are unbroken since the partition
// was read. Other members may fail. The pause only helps it to end; safety does not rest on it.
// Writes of single keys are not followed, and neither are batches (msg::ClientTxn).
//
// Pure; deterministic. Not thread-safe. After `end`, no call.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "libkv/protocol/messages/client_messages.h"

namespace kv {

struct ChaseActions {
  /// Each must be passed to on_reply() with its number, whatever becomes of it.
  std::vector<std::pair<uint64_t, ClientMessage>> requests;
  /// Each replaces all earlier reads of its key, and the result of a scan that is under way. A
  /// record without siblings means that the key does not exist.
  std::vector<msg::KeyRecord> records;
  /// The caller must scan these partitions with a majority, and then call on_scanned(). Empty: all.
  /// The scan replaces all earlier results for them.
  std::optional<std::vector<PartitionId>> scan;
  /// Empty if the result is whole. Otherwise it says why that cannot be achieved.
  std::optional<std::string> end;
};

struct ChaseSettings {
  std::string keyspace;
  Duration timeout = 5s;  ///< Of each request.
  /// It gives up this long after the first scan, plus three times the duration of that scan.
  Duration patience = 60s;
  size_t due_keys_max = 50'000;  ///< During a scan, it reads keys again only if more are waiting.
};

class TransactionChase {
 public:
  /// `id` must be random, and not 0.
  TransactionChase(ChaseSettings settings, uint64_t id) : settings_(std::move(settings)) {
    ask_.watcher = id;
  }

  void on_tick(Instant now, ChaseActions* actions);
  void on_reply(uint64_t number, ClientReply reply, Instant now, ChaseActions* actions);
  void on_scanned(Instant now, ChaseActions* actions);
  Instant next_wake() const;

 private:
  enum class Phase : uint8_t { beginning, scanning, chasing };
  /// Polls are counted as their replies are taken, from 1.
  struct Partition {
    msg::PartitionReplicas replicas;
    uint64_t placed_at = 0;  ///< The poll that has told these replicas.
    uint64_t read_after = 0;
  };

  bool may_poll() const { return poll_ == 0 && due_.size() < 2 * settings_.due_keys_max; }
  bool may_get() const;
  void send_poll(msg::IntentPoll kind, ChaseActions* actions);
  void send_gets(ChaseActions* actions);
  void on_get(const std::string& key, msg::GetDone done, Instant now, ChaseActions* actions);
  void on_poll(msg::ScanDone done, Instant now, ChaseActions* actions);
  void take_news(msg::ScanDone& done);
  void check_partitions(const msg::IntentNews& news, Instant now, ChaseActions* actions);
  bool is_unbroken(MemberNumber member, const Partition& partition) const;
  void begin_scan(std::vector<PartitionId> partitions, ChaseActions* actions);
  void end(std::string why, ChaseActions* actions);

  const ChaseSettings settings_;
  msg::WatchAsk ask_;
  Phase phase_ = Phase::beginning;
  std::optional<Instant> began_;
  Instant give_up_at_ = Instant::max();
  std::string obstacle_ = "no coordinator has answered";
  uint64_t last_number_ = 0;

  uint64_t poll_ = 0;  // The number of the one in flight.
  uint64_t polls_ = 0;
  Instant next_poll_{};
  bool is_final_poll_ = false;  // No read was due or under way when it was sent.
  bool wants_pause_ = false, has_paused_ = false;
  std::vector<Partition> partitions_;
  std::map<MemberNumber, uint64_t> unbroken_since_;  // The poll at which its list has begun.
  std::optional<Instant> uncovered_since_;

  std::set<std::string> due_;
  size_t due_before_ = SIZE_MAX;  // Their number after the previous poll.
  std::map<uint64_t, std::string> gets_;
  std::set<std::string> being_read_;
  uint64_t largest_value_ = 0;
  std::optional<Instant> gets_resume_at_;  // Set after a failure.
};

}  // namespace kv
