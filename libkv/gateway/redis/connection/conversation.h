// One connection without its socket: bytes come in, commands are carried out, and their replies go
// out in the same order. Not thread-safe.
//
// Several commands are in flight at a time, fewer if replies are large. None is begun while many
// replies are unread. Input is still taken then, up to a bound, because some clients send a whole
// pipeline before they read. A command may also wait for the writes of a connection that has closed
// (closed_connections.h).
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "libkv/gateway/redis/connection/dispatcher.h"
#include "libkv/gateway/redis/connection/request_parser.h"

namespace kv::redis {

/// REQUIRES: a shared_ptr owns it.
class Conversation : public std::enable_shared_from_this<Conversation> {
 public:
  /// `wake` asks for a call of advance().
  Conversation(SharedState& shared, uint64_t id, std::function<void()> wake)
      : shared_(shared),
        id_(id),
        wake_(std::move(wake)),
        dispatcher_(std::make_shared<Dispatcher>(shared, id)),
        footprints_(shared.settings) {}
  Conversation(const Conversation&) = delete;
  Conversation& operator=(const Conversation&) = delete;
  /// The commands that have begun are still carried out.
  ~Conversation();

  void receive(BytesView bytes);
  /// No more comes. Whole commands that have arrived are still carried out.
  void end_input();
  /// Begins no more commands, unless the client has closed and so cannot send them elsewhere.
  void stop() {
    if (input_has_ended_) return;
    has_stopped_ = true;
    shared_.work.withdraw(id_);
  }
  /// Begins the commands that it can, for a few milliseconds at most. Returns true if it has more.
  bool advance();

  BytesView output() const { return BytesView(output_).substr(output_taken_); }
  void take_output(size_t bytes);

  bool expects_input() const { return !input_has_ended_ && !has_stopped_; }
  /// True if it also has room for that. With spare memory it reads far ahead, since a client's
  /// close arrives only behind all that it has sent.
  bool wants_input(bool has_spare_memory = false) const;
  /// If so, advance() must be called now and then, so that it can end the wait.
  bool is_waiting() const { return waits_since_ || blocked_since_; }
  bool is_blocked_by_output() const;
  bool has_commands_in_flight() const {
    return !slots_.empty() || (next_ && !is_blocked_by_output());
  }
  /// Nothing more will be done or sent.
  bool is_over() const;
  bool is_authenticated() const { return dispatcher_->is_authenticated(); }
  /// Why the client's bytes were refused; empty if they were not.
  const std::string& protocol_error() const { return protocol_error_; }
  /// True if that is because a command is larger than kv-redis allows, but not than Redis does.
  bool is_oversized() const { return is_oversized_; }
  size_t held_bytes() const;

 private:
  /// The place of one command's reply.
  struct Slot {
    size_t request_bytes = 0;
    size_t weight = 0;
    bool is_done = false;
    std::string reply = {};
    std::weak_ptr<ClosedConnections::Write> write = {};
  };

  /// The time in which commands fail because they may be behind a write with an unknown outcome.
  struct Doubt {
    Instant began{}, until{};
  };

  void extend_doubt();
  bool parse_next();
  void note_footprint();
  void enter_begun_writes();
  void enter_unbegun_writes();
  void enter_writes();
  bool is_behind_closed_connection();
  bool has_waited_too_long();
  void leave_line();
  std::shared_ptr<void> take_memory(size_t bytes);
  bool may_begin(Overlap overlap) const;
  Respond add_slot(size_t request_bytes, Overlap overlap, std::shared_ptr<void> share = {},
                   std::shared_ptr<ClosedConnections::Write> write = {});
  void on_reply(uint64_t number, Reply reply);
  bool has_unbegun_input() const { return next_ || unparsed() > 0 || parser_.held_bytes() > 0; }
  RequestLimits request_limits() const;
  size_t unparsed() const { return input_.size() - input_taken_; }

  SharedState& shared_;
  const uint64_t id_;
  const std::function<void()> wake_;
  const std::shared_ptr<Dispatcher> dispatcher_;
  RequestParser parser_;
  std::string input_, output_;
  size_t input_taken_ = 0, output_taken_ = 0;
  std::optional<Arguments> next_;  // Parsed, and not yet begun.
  FootprintFinder footprints_;
  Footprint next_footprint_;
  bool has_lone_write_ =
      false;  // The latest command is a plain write, and found no other in flight.
  std::shared_ptr<ClosedConnections::Write> next_write_;  // Null unless next_ may write.
  uint64_t closes_before_next_ = 0;
  std::optional<uint64_t> own_close_;                          // Set once its writes were entered.
  std::shared_ptr<ClosedConnections::Write> unparsed_writes_;  // From then on, as one.
  std::optional<Instant> blocked_since_;  // It also counts for the commands behind next_.
  bool awaits_wake_ = false;              // From ClosedConnections.
  std::deque<Slot> slots_;
  uint64_t first_slot_ = 0;                     // The number of slots_.front().
  size_t request_bytes_ = 0, reply_bytes_ = 0;  // In slots_.
  size_t weight_ = 0;                           // Of the commands in slots_.
  size_t window_ = 16;                          // The weight that may be in flight.
  std::optional<Instant> waits_since_;  // For memory. It also counts for the commands behind next_.
  std::optional<Instant> in_line_since_;  // Since next_ has had its place in the line for memory.
  size_t expected_reply_bytes_ = 256u << 10;  // It follows the latest replies, and falls slowly.
  std::optional<Doubt> doubt_;
  bool input_has_ended_ = false;
  bool has_stopped_ = false;
  bool is_oversized_ = false;
  std::string protocol_error_;
};

}  // namespace kv::redis
