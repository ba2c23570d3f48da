// The client's side of a watch. kv has no log to follow, so kv-nodes tell only which keys have
// changed, and the watcher then gets each of them.
//
//   poll for cursors ─▶ list the keys ─▶ get each ─▶ `synced`
//        ▲                                  ▲
//        │ changes were lost: `reset`       │ keys that have changed
//        └────────────── poll again, all the time
//
// Once writes to a key stop and its copies agree, the last event about it is its state. This holds
// because every copy reports its own change, the cursors are taken before the listing, and values
// come only from gets, of which a key has one at a time. States in between may be skipped.
//
// A coordinator that hears too few replicas of a watched partition reports a *shortage*. If that
// lasts, the watcher *searches*: its polls refuse a shortage, and so fail over as a get does. If no
// coordinator is better, it reports trouble, and takes what changes it can get until it searches
// again.
//
// Its memory is bounded: it stops polling while many keys wait for their gets, and if the members'
// rings overtake it meanwhile, it begins again with `reset`. It does the same when a key expires
// whose time it had no room to remember.
//
// Pure; deterministic. Not thread-safe. After `failure`, no call.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "libkv/base/limits.h"
#include "libkv/base/thresholds.h"
#include "libkv/client/client_request.h"
#include "libkv/client/reread_schedule.h"
#include "libkv/client/watched_state.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

struct WatchTarget {
  std::string keyspace;
  std::vector<std::string> keys;  ///< If there are none, it watches the range.
  std::string from;               ///< Inclusive.
  std::string to;                 ///< Exclusive; empty: no end.
  uint8_t r = 0;                  ///< Of its gets; 0: the keyspace's.
  bool strict = false;
  Duration timeout = 5s;  ///< Of the first poll, and of each get and page.
};

struct WatchEvent {
  enum class Kind : uint8_t { put, removed, synced, reset };
  Kind kind = Kind::put;
  std::string key = {};
  Record record = {};       ///< Of a put: its visible siblings.
  std::string reason = {};  ///< Of a reset.
  /// False for the state that the watch began with. After a reset, it is true only for `synced`,
  /// and only if the state may differ from that before the reset.
  bool is_change = false;
  bool is_renewal = false;  ///< It is a change that has left the values as they were.
};

struct WatcherActions {
  /// Each must be passed to on_reply() with its number, whatever becomes of it.
  std::vector<std::pair<uint64_t, ClientMessage>> requests;
  std::vector<WatchEvent> events;
  /// Why requests have begun to fail; the watcher keeps trying. Empty: they succeed again.
  std::optional<std::string> trouble;
  std::optional<std::pair<Answer, std::string>> failure;  ///< The watch has ended.
};

class Watcher {
 public:
  /// `id` must be random, and not 0.
  Watcher(WatchTarget target, uint64_t id);

  void on_tick(Instant now, WatcherActions* actions);
  /// `wall` is the cluster's time, by which keys expire.
  void on_reply(uint64_t number, ClientReply reply, Instant now, WallTime wall,
                WatcherActions* actions);
  Instant next_wake() const;
  /// True if it is synced, and knows of no change that it has not reported.
  bool is_quiet() const { return is_synced_ && due_.empty(); }

 private:
  using Difference = WatchedState::Difference;
  /// A key that is to be read. It is in the queue, in a get, or waits to be tried again.
  struct Due {
    bool is_listed = false;  ///< `synced` waits for it.
    bool again = false;      ///< It has changed since its get was begun.
  };
  /// Polls and pages are asked one at a time.
  struct Asking {
    uint64_t number = 0;  ///< 0: none is in flight.
    Instant next{};
    bool fails = false;
  };

  void on_poll(msg::ScanDone done, Instant now, WatcherActions* actions);
  void note_shortage(const std::string& shortage, Instant now);
  void on_page(const msg::ScanDone& done, Instant now, WatcherActions* actions);
  void on_get(const std::string& key, msg::GetDone done, Instant now, WallTime wall,
              WatcherActions* actions);
  void begin_listing(const std::string& reason, WatcherActions* actions);
  void want(const std::string& key, bool is_listed);
  void note_expiry(const std::string& key, const Record& record, Instant now, WallTime wall);
  bool note_failure(Answer answer, const std::string& detail, WatcherActions* actions);
  bool may_poll() const;
  bool may_list() const;
  msg::ClientScan scan() const;
  uint64_t send(ClientMessage message, WatcherActions* actions);

  const WatchTarget target_;
  msg::WatchAsk ask_;
  uint64_t last_number_ = 0;
  Asking poll_, page_;
  bool has_begun_ = false;  // It has cursors.
  bool is_synced_ = false;
  bool is_troubled_ = false;
  Instant polled_at_{};  // When the last poll began.
  Instant search_until_{};
  std::optional<Instant> next_search_;    // Set while polls have a shortage.
  Epoch listed_epoch_ = 0;                // Replies by an older map do not count.
  std::optional<std::string> list_from_;  // Set while there are pages to ask for.
  size_t listed_due_ = 0;
  std::map<std::string, Due> due_;
  std::deque<std::string> queue_;
  std::map<uint64_t, std::string> gets_;
  std::deque<std::pair<Instant, std::string>> retries_;
  RereadSchedule expiries_{std::max(thresholds.watch_remembered_keys, target_.keys.size())};
  RereadSchedule from_fallbacks_{limits::watched_keys_max};  // The keys that no replica has served.
  WatchedState state_;
};

}  // namespace kv
