// Reorders a stream of requests into *runs*, and can put their replies back into the stream's
// order.
//
// A run has requests for one partition. It reaches its coordinator in one frame, and each replica
// in one frame with one sync. In the stream's own order, each of these would carry a few requests.
//
//   stream    a1 b1 a2 c1 b2 a3 …       The letter is the partition.
//   runs      [a1 a2 a3] [b1 b2] [c1]   The oldest goes first, so they spread over all members.
//
// While further requests are at hand, runs grow until the queue is full, or for a second at most.
// When the input pauses, nothing waits for a longer run.
//
// - A write is held back until the previous write of its key has its reply.
// - A get reserves memory for its reply before it joins a run, and accepts no more than that
//   (ClientGet::reply_bytes_max). After *too_large* it reserves what it needs, and is sent again.
//   Reservations are made in the stream's order, and their size follows the latest values.
// - The oldest request never waits for memory. So bytes() may exceed the limit by one request, and
//   by 1.25 times the largest value. A coordinator of the previous release ignores reservations.
//   Its larger replies are kept, and no further get reserves memory until they fit.
//
// Pure; deterministic. Not thread-safe.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <variant>
#include <vector>

#include "libkv/protocol/messages/client_messages.h"

namespace kv {

class RunQueue {
 public:
  struct Settings {
    /// If false, each reply can be taken at once, and a slow request holds up no others.
    bool is_ordered = true;
    size_t bytes = 32U << 20;  ///< Of all requests, reservations and replies in the queue.
    size_t run_requests = 256;
    size_t run_bytes = 256U << 10;
    /// No run begins while so many writes await their replies. A get counts twice, as its reply may
    /// be large.
    size_t in_flight = 2048;
  };
  struct Next {
    uint64_t number = 0;
    ClientMessage request;
    bool continues_run = false;
  };
  struct Done {
    uint64_t number = 0;
    ClientReply reply;
    bool was_sent = true;  ///< If not, the reply is that of refuse_rest().
  };
  /// The memory of a request beside its key and value, with what its owner keeps about it.
  static constexpr size_t kRequestBytes = 768;

  explicit RunQueue(const Settings& settings) : settings_(settings) {}
  void set_bytes_max(size_t bytes) { settings_.bytes = bytes; }
  /// While this is true, a run begins only if the queue is full, or the run is a second old.
  void expect_more(bool does) { expects_more_ = does; }

  /// Returns true if reading further ahead would gain nothing, or take too much memory.
  bool is_full() const;
  /// Returns the request's number. They count from 1.
  uint64_t add(ClientMessage request, uint32_t partition, size_t extra_bytes = 0);
  /// Returns the request to send next, if one may be sent. Call on_reply() for it later.
  std::optional<Next> next(Instant now);
  void on_reply(uint64_t number, ClientReply reply);
  /// Removes the next request whose reply has come.
  std::optional<Done> take();
  /// Gives this answer to all requests that were not sent, and to all that are added from now on.
  void refuse_rest(Answer answer, std::string detail);

  /// Returns the number of requests that were added, and whose replies were not taken.
  size_t size() const { return size_; }
  /// Returns true if a write of this key may be among them.
  bool has_write_of(BytesView key) const;
  /// Returns the memory of those requests and their replies, with what is reserved for replies.
  size_t bytes() const { return bytes_; }

 private:
  enum class State : uint8_t { blocked, unsent, sent, answered, refused };
  struct Entry {
    std::variant<ClientMessage, ClientReply> message;
    size_t bytes = 0;
    uint32_t partition = 0;
    State state = State::unsent;
    std::optional<uint64_t> written_key = {};  ///< Its hash.
    uint64_t next_write = 0;                   ///< The one that is blocked by this one, or 0.
    size_t reserved = 0;  ///< For the reply of a get. `bytes` does not include it.
    size_t needed = 0;    ///< The size that *too_large* has reported for it, or 0.
  };
  struct Run {
    uint32_t partition = 0;
    std::vector<uint64_t> numbers = {};
    size_t bytes = 0;
    size_t sent = 0;
    std::optional<Instant> began = {};  ///< When next() first saw this run.
    bool is_retry = false;              ///< It has one get that is sent again.
  };

  Entry& at(uint64_t number) { return *entries_[number - first_]; }
  bool is_in(State state, uint64_t number) const;
  uint64_t end() const { return first_ + entries_.size(); }
  bool is_complete(const Run& run) const;
  bool gathers(Instant now) const;
  void plan();
  size_t usual_reservation() const;
  size_t reservation_of(const Entry& entry) const;
  bool reserve(uint64_t number);
  void release(Entry& entry);
  void note_value(size_t bytes);
  void join_run(uint64_t number);
  void close(const Run& run);
  bool may_send(Instant now) const;
  uint64_t leave_run();
  bool must_ask_again(Entry& entry, const msg::GetDone& got);
  void refuse(uint64_t number);
  void finish(uint64_t number, ClientReply reply, State state);

  Settings settings_;
  std::deque<std::unique_ptr<Entry>> entries_;  ///< Null where a reply was taken out of order.
  std::deque<uint64_t> finished_;               ///< Only without order.
  uint64_t first_ = 1;                          ///< The number of the oldest entry.
  uint64_t planned_ = 1;         ///< The unsent entries below this number are in runs, or deferred.
  std::set<uint64_t> deferred_;  ///< The gets that wait for a larger reservation.
  std::deque<Run> runs_;
  std::unordered_map<uint32_t, Run*> growing_;          ///< By partition.
  std::unordered_map<uint64_t, uint64_t> last_writes_;  ///< By the hash of their key.
  size_t size_ = 0, bytes_ = 0, in_runs_ = 0, in_flight_ = 0;
  bool expects_more_ = false;
  size_t reservation_ = 0;  ///< For the next get. It is 0 until the first one has its reply.
  std::optional<std::pair<Answer, std::string>> refusal_;
};

}  // namespace kv
