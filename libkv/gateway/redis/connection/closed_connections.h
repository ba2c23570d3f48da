// Keeps the writes of a closed connection from landing on top of later commands.
//
// Redis has carried out all that it has received by the time it sees a close. A gateway may still
// be far behind, while the client reconnects and goes on. So at a close, the connection's
// unfinished writes are entered here, and a command that is read later waits until those on its
// keys have ended.
//
// Closes are numbered, and a command waits only for the closes before it was read, and before that
// of its own connection. So no two commands wait for each other, and none starves.
//
// Pure. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "libkv/gateway/redis/connection/footprint.h"

namespace kv::redis {

/// REQUIRES: a shared_ptr owns it.
class ClosedConnections : public std::enable_shared_from_this<ClosedConnections> {
 public:
  /// A command that may write. Its last owner destroys it once it has ended, or will never run.
  class Write {
   public:
    explicit Write(Footprint::Marks marks) : marks_(std::move(marks)) {}
    Write(const Write&) = delete;
    Write& operator=(const Write&) = delete;
    ~Write();

    /// About how much memory it takes once it is entered.
    size_t bytes() const { return marks_.size() * 96; }

   private:
    friend class ClosedConnections;
    const Footprint::Marks marks_;
    std::shared_ptr<ClosedConnections> table_;  // Null until it is entered.
    uint64_t close_ = 0;
  };

  /// Counts a close, and returns the number of those before it.
  uint64_t add_close() { return closes_++; }
  uint64_t closes() const { return closes_; }
  /// Enters a write of the connection for which add_close() has returned `close`.
  void enter(Write& write, uint64_t close);

  /// Returns true if one of the first `closes` closed connections has a write that holds one of
  /// the marks. take_woken() then returns `wake` once it is worth asking again.
  bool blocks(const Footprint::Marks& awaited, uint64_t closes, std::function<void()> wake);
  std::vector<std::function<void()>> take_woken() { return std::exchange(woken_, {}); }
  bool is_empty() const { return holds_.empty(); }

 private:
  struct Hold {
    size_t writes = 0;
    std::vector<std::function<void()>> waiters;
  };

  uint64_t closes_ = 0;
  std::map<std::pair<uint64_t, uint64_t>, Hold> holds_;  // By mark, and then by close.
  std::vector<std::function<void()>> woken_;
};

}  // namespace kv::redis
