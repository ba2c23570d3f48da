// Answers a script's SCAN and KEYS. A script cannot wait for the cluster, so a call whose keys have
// not been listed yet spoils the run. The caller then reads the pages that next_request() asks for,
// and runs the script again. A listing doubles each time, so a loop over all pages needs few runs.
//
// The keys are listed before the transaction's snapshot, and its commit does not check the list.
// Pure. Not thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/gateway/redis/commands/key_state.h"
#include "libkv/gateway/redis/commands/pattern.h"
#include "libkv/gateway/redis/execution/scan_cursors.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv::redis {

/// The gateway's own keys begin with this (parted_flush.h), and listings leave them out. On disk:
/// never change.
inline constexpr BytesView kFlushKeyPrefix = "\xffkv-redis:flush:";
inline bool is_hidden(const msg::KeyRecord& found) {
  return found.key.view().starts_with(kFlushKeyPrefix);
}

/// Returns a request for the keys that can match, without their values unless a type is asked for.
msg::ClientScan scan_request(const std::string& keyspace, const ScanOptions& options);
bool is_wanted(const msg::KeyRecord& found, const Pattern& pattern, const ScanOptions& options);

class KeyListings {
 public:
  /// A script sees its own writes.
  struct Writes {
    std::function<bool(const std::string& key)> contains;
    std::vector<std::pair<std::string, const KeyState*>> existing = {};
  };

  /// `cursors` must outlive it.
  KeyListings(std::string keyspace, ScanCursors& cursors)
      : keyspace_(std::move(keyspace)), cursors_(cursors) {}

  /// Runs SCAN or KEYS. Returns nothing if more keys must be listed first.
  std::optional<Reply> run(const Arguments& arguments, const Writes& writes);

  std::optional<msg::ClientScan> next_request() const;
  /// Takes the answer to next_request(), and returns the memory that this adds.
  size_t take(const msg::ScanDone& page);

 private:
  /// The matching keys from `from` up to, but not including, `next`.
  struct Listing {
    ScanOptions options;
    std::string from, next;
    bool is_complete = false;
    std::vector<std::string> keys = {};
    size_t examined = 0, wanted = 0;  ///< Both count keys that do not match, too.

    bool wants_more() const { return !is_complete && examined < wanted; }
  };

  Listing* listing_at(const ScanOptions& options, const std::string& position);
  static std::optional<std::string> fill_page(const Listing& listing, const std::string& from,
                                              size_t count, const Writes& writes, Reply* page);

  const std::string keyspace_;
  ScanCursors& cursors_;
  std::deque<Listing> listings_;
};

}  // namespace kv::redis
