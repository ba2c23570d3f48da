// Carries out one connection's commands, and keeps its state: authentication, protocol version,
// database, transaction and watched keys. Commands for keys are in key_commands.h; all others have
// a row in this class's table. Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "libkv/gateway/redis/execution/command_sequence.h"
#include "libkv/gateway/redis/execution/key_walks.h"

namespace kv::redis {

/// How a command may overlap with the others of its connection.
enum class Overlap : uint8_t {
  freely,  ///< They still take effect in order.
  costly,  ///< The same, but only a few at a time.
  never,
};

/// REQUIRES: a shared_ptr owns it.
class Dispatcher : public std::enable_shared_from_this<Dispatcher> {
 public:
  Dispatcher(SharedState& shared, uint64_t id)
      : shared_(shared),
        id_(id),
        sequence_(std::make_shared<CommandSequence>(shared, id)),
        is_authenticated_(shared.settings.gateway.secret.empty()) {}

  Overlap overlap_of(const Arguments& arguments) const;
  /// Estimates the memory that the command takes until it is answered; 0 if that happens at once.
  size_t work_bytes_of(const Arguments& arguments) const;
  /// `waited` is the part of the command's timeout that has already passed.
  void execute(Arguments arguments, Respond respond, Duration waited);
  /// Takes note that the command was not executed, for lack of memory.
  void note_refusal(const Arguments& arguments);
  /// The client has been sent the replies to all earlier commands before it sent the next one.
  void note_replies_delivered() {
    failed_watch_is_unseen_ = failed_watch_is_unseen_ && transaction_;
    sequence_->end_doubt();
  }

  bool is_authenticated() const { return is_authenticated_; }
  /// True while commands fail because they are behind a write with an unknown outcome.
  bool is_in_doubt() const { return sequence_->is_in_doubt(); }
  bool speaks_resp3() const { return speaks_resp3_; }
  /// The connection is to be closed after the replies so far.
  bool has_quit() const { return has_quit_; }
  size_t held_bytes() const { return transaction_ ? transaction_->bytes : 0; }

 private:
  struct Command;
  struct Transaction {
    std::vector<Arguments> commands;
    size_t bytes = 0, work_bytes = 0, arguments = 0;
    bool is_broken = false;  ///< A command was refused, so EXEC must fail.
  };
  struct Watch {
    std::string keyspace;
    KeyVersions versions = {};
    bool is_incomplete = false;  ///< A WATCH of another key has failed.
  };

  /// A WATCH that is reading the versions of `count` keys.
  struct WatchReads {
    Arguments arguments;
    size_t count = 0;
    Respond respond;
    KeyVersions versions = {};
    Reply reply = Reply::ok();
  };

  static std::span<const Command> commands();
  static const Command* find_command(const std::string& name);
  std::optional<Reply> objection(const std::string& name, const Arguments& arguments) const;
  std::optional<Reply> check_database(const std::string& keyspace) const;
  std::optional<Reply> check_watch(const std::set<std::string>& added) const;
  void note_failed_watch(const Arguments& arguments);
  void finish_watch(WatchReads& reads);
  Reply enqueue(Arguments arguments);
  JobPart plan(Arguments arguments, const std::shared_ptr<Duration>& script_time);
  void run(KeyJob job, Respond respond);
  const std::string& keyspace() const { return shared_.settings.databases[database_]; }

  Reply authenticate(BytesView user, BytesView password);
  Reply set_name(const std::string& name);
  Reply on_auth(const Arguments& arguments);
  Reply on_hello(const Arguments& arguments);
  Reply on_select(const Arguments& arguments);
  Reply on_client(const Arguments& arguments);
  Reply on_command(const Arguments& arguments);
  Reply on_quit(const Arguments& arguments);
  Reply on_reset(const Arguments& arguments);
  Reply on_multi(const Arguments& arguments);
  Reply on_discard(const Arguments& arguments);
  Reply on_unwatch(const Arguments& arguments);
  void on_exec(const Arguments& arguments, const Respond& respond);
  void on_watch(const Arguments& arguments, const Respond& respond);
  void on_info(const Arguments& arguments, const Respond& respond);
  void on_walk(const Arguments& arguments, const Respond& respond);

  SharedState& shared_;
  const uint64_t id_;
  const std::shared_ptr<CommandSequence> sequence_;
  bool is_authenticated_;
  unsigned wrong_passwords_ = 0;
  bool speaks_resp3_ = false;
  bool has_quit_ = false;
  size_t database_ = 0;
  bool select_has_failed_ = false;  // Some libraries ignore that error.
  std::string name_;
  Duration waited_{};  // By the present command.
  std::optional<Transaction> transaction_;
  std::optional<Watch> watch_;
  // A transaction that relies on a failed WATCH must not run. But libraries return the connection
  // to their pool without UNWATCH, so one that is unrelated must.
  bool failed_watch_is_unseen_ = false;
  std::vector<uint64_t> unwatched_keys_;  // The hashes of the keys of failed WATCHes.
};

}  // namespace kv::redis
