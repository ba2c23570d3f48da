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
// Many clients may each send one write to the same key, and close at once. These writes must still
// share their puts. So a plain write need not wait for one that is already in the key's queue.
//
// Pure. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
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

    size_t bytes() const { return marks_.capacity() * sizeof(uint64_t); }

   private:
    friend class ClosedConnections;
    Footprint::Marks marks_;
    std::shared_ptr<ClosedConnections> table_;  // Null until it is entered.
    uint64_t close_ = 0;
    bool is_queued_ = false;
  };

  /// Counts a close, and returns the number of those before it.
  uint64_t add_close() { return closes_++; }
  uint64_t closes() const { return closes_; }
  /// Enters a write of the connection for which add_close() has returned `close`.
  void enter(Write& write, uint64_t close);
  /// An entered write with one key will keep its place in that key's queue.
  void note_queued(Write& write);

  /// Returns true if one of the first `closes` closed connections has a write that holds one of
  /// the marks that the command awaits. take_woken() then returns `wake` once it is worth asking
  /// again. If the command goes straight into its key's queue, it may follow a write that is there.
  bool blocks(const Footprint& command, uint64_t closes, bool joins_queue,
              std::function<void()> wake);
  std::vector<std::function<void()>> take_woken() { return std::exchange(woken_, {}); }
  bool is_empty() const { return holds_.empty() && large_writes_.empty(); }

 private:
  using Waiters = std::vector<std::function<void()>>;
  struct Hold {
    size_t writes = 0, unqueued = 0;
    Waiters waiters;
  };

  /// An entry in `holds_` for each of its marks would take several times the memory of the
  /// commands.
  static bool is_large(const Write& write) { return write.marks_.size() > 16; }
  void remove(Write& write);
  void wake(Waiters* waiters);
  Waiters* find_blocker(uint64_t mark, uint64_t closes, bool joins_queue);

  uint64_t closes_ = 0;
  std::map<std::pair<uint64_t, uint64_t>, Hold> holds_;       // By mark, and then by close.
  std::list<std::pair<const Write*, Waiters>> large_writes_;  // Their marks are sorted.
  Waiters woken_;
};

}  // namespace kv::redis
