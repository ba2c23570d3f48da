// Draws the pipelines of simulated Redis clients, and checks their replies (redis_history.h). They
// use all five types: alone, in MULTI, after WATCH, in scripts with declared and undeclared keys,
// and in commands on several keys.
//
// The clients share two groups of five keys at a time. A group is replaced when its elements are
// used up, its commands are stuck, or several outcomes are unknown, so that each history stays
// small enough to check.
#pragma once

#include <deque>
#include <memory>
#include <set>

#include "libkv/gateway/redis/redis_settings.h"
#include "tests/sim/history.h"
#include "tests/sim/redis_requests.h"

namespace kv {

class RedisWorkload {
 public:
  /// Each of its keys begins with this.
  static constexpr BytesView kPrefix = "r:";

  /// Violations go to `history`. The settings say which commands are atomic, and must outlive it.
  RedisWorkload(History& history, const redis::RedisSettings& settings, uint64_t seed);

  /// Returns an empty pipeline while too many commands are in flight. `write_factor` scales the
  /// share of writes.
  RedisPipeline next(Instant now, double write_factor);
  /// Returns a pipeline that reads a group for the last time, or an empty one if all are read.
  RedisPipeline next_final_read(Instant now);
  /// Returns the keys that those reads have found.
  const std::set<std::string>& final_keys() const { return final_keys_; }
  void check(bool prints);

 private:
  struct Group {
    RedisKeys keys;
    RedisHistory history;
    unsigned elements = 0;  ///< The number that are in use.
    size_t in_flight = 0;   ///< At most this many operations are under way.
    bool expires = false;
    Instant last_used{};
    // Each group has a mix of its own, because some races need much of one thing.
    double writes = 0, scripts = 0, multis = 0, watches = 0, ttls = 0, pairs = 0, busiest = 0;
    double each_keys = 0.05, pipelining = 0.25;
    double triples = 0;  ///< The share of MULTIs on three keys.
    size_t busiest_key = 0;
    bool empties = false;  ///< Its keys often lose their last element.
  };
  /// A command, a script, or MULTI with its commands and EXEC.
  struct Request {
    enum class Form : uint8_t { command, script, multi, each_key, listing };
    /// The steps of one command or script.
    struct Part {
      std::vector<RedisStep> steps;
      bool is_script = false;
    };
    Form form = Form::command;
    std::vector<Part> parts = {};
    bool is_atomic = true;                ///< If not, it is atomic for each key.
    std::vector<RedisStep> watched = {};  ///< The reads that followed its WATCH.
    size_t reply_index = 0;
    bool may_be_split = false;  ///< If it is too large, its parts then run one after the other.
    size_t fillers = 0;         ///< The missing keys that an MGET names after each of the group's.

    size_t key_count() const;
    size_t operations() const;
  };
  struct Batch {
    Group* group = nullptr;
    Instant begun{};
    std::vector<Request> requests = {};
    std::vector<redis::Arguments> commands = {};
  };

  Group& new_group();
  size_t draw_key(const Group& group, unsigned among);
  RedisStep draw_step(Group& group, unsigned among, bool may_write);
  Request::Part draw_part(Group& group, unsigned among, bool is_script);
  redis::Arguments command_of(const Group& group, const Request::Part& part);
  void add_request(Batch* batch);
  void add_multi(Batch* batch, unsigned among, std::vector<RedisStep> watched);
  void add_on_first_keys(Batch* batch, size_t count);
  void add_with_ttl(Batch* batch);
  void add_each_key(Batch* batch);
  void add_listing(Batch* batch);
  static void add_read(Batch* batch, size_t key, RedisStep::Verb verb = RedisStep::Verb::read);
  RedisPipeline watch(Batch batch);
  using Then = std::function<RedisPipeline(const Batch&, const std::vector<TimedReply>&)>;
  RedisPipeline pipeline_of(Batch batch, Then then = {});

  void record(Batch& batch, Request& request, const TimedReply& reply, uint64_t pipeline);
  RedisOutcome take_reply(const Group& group, Request::Part& part, const redis::Reply& reply);
  void unexpected(const Group& group, const redis::Reply& reply);

  History& history_;
  const redis::RedisSettings& settings_;
  Random random_;
  std::deque<Group> groups_;
  std::array<Group*, 2> active_{};
  double write_factor_ = 1;  // That of the latest pipeline.
  uint64_t pipelines_ = 0;
  size_t finally_read_ = 0;
  std::set<std::string> final_keys_;
};

}  // namespace kv
