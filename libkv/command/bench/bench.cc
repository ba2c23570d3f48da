#include "libkv/command/bench/bench.h"

#include <algorithm>
#include <atomic>
#include <deque>
#include <thread>
#include <utility>

#include "libkv/base/posix_environment.h"
#include "libkv/client/client_pool.h"
#include "libkv/frontend/answers.h"
#include "libkv/model/key_groups.h"

namespace kv {

namespace {

Duration time_for(uint64_t operations, uint64_t rate) {
  const double seconds = static_cast<double>(operations) / static_cast<double>(rate);
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

/// What the threads of a run share.
struct Shared {
  explicit Shared(uint64_t there) : inserts(there) {}
  BenchInserts inserts;
  std::atomic<uint64_t> next_due{0};             ///< With a rate: the number of the next operation.
  std::atomic<bool> hopeless{false};             ///< Bad input, or denied: nothing will succeed.
  std::atomic<Instant> stopped{Instant::max()};  ///< The first thread saw BenchOptions::stop.

  void note_stop(Instant now) {
    Instant never = Instant::max();
    stopped.compare_exchange_strong(never, now);
  }
};

/// One thread's clients.
class Bencher {
 public:
  Bencher(const BenchOptions& options, Shared& shared, size_t thread, size_t clients, Instant begin)
      : options_(options),
        shared_(shared),
        begin_(begin),
        end_(options.duration == Duration::zero() ? Instant::max() : begin + options.duration),
        connections_(clock_),
        chooser_(options.workload, options.records, shared.inserts, system_entropy()) {
    for (size_t i = 0; i < std::min<uint64_t>(options.connections, clients); ++i)
      connections_.add({.endpoints = rotated(options.endpoints, options.routing ? 0 : thread),
                        .keys = options.keys,
                        .routing = {.enabled = options.routing}},
                       system_entropy());
    for (size_t i = 0; i < clients; ++i) idle_.push_back(i);
    begun_.resize(clients);
  }

  BenchFigures run() {
    for (;;) {
      write_back();
      const Duration wait = begin_operations(clock_.now());
      if (over_ && connections_.in_flight() == 0) break;
      connections_.turn(std::min<Duration>(wait, 50ms));
    }
    figures_.took = last_done_ - begin_;
    return figures_;
  }

 private:
  /// What a logical client is at.
  struct Begun {
    BenchStep step;
    Instant intended{};
  };

  static std::vector<Endpoint> rotated(std::vector<Endpoint> endpoints, size_t by) {
    const auto first = static_cast<std::ptrdiff_t>(by % endpoints.size());
    std::rotate(endpoints.begin(), endpoints.begin() + first, endpoints.end());
    return endpoints;
  }

  Client& client_of(size_t who) { return connections_[who % connections_.size()]; }

  // The second halves of read-modify-writes: not from within a reply's call.
  void write_back() {
    for (const size_t who : std::exchange(lost_races_, {})) begin_step(who);
    for (auto& [who, keys] : std::exchange(swaps_, {})) transact(who, std::move(keys));
    for (auto& [who, context] : std::exchange(modified_, {}))
      put(who, PutMode::over_context, std::move(context));
  }

  /// Lets idle clients begin what is due; returns how long until there may be more to begin.
  Duration begin_operations(Instant now) {
    if (options_.stop != nullptr && *options_.stop) shared_.note_stop(now);
    if (shared_.hopeless || now >= std::min(end_, shared_.stopped.load())) over_ = true;
    while (!over_ && !idle_.empty()) {
      Instant intended = now;
      if (options_.rate != 0) {
        uint64_t number = shared_.next_due.load();
        intended = begin_ + time_for(number, options_.rate);
        if (intended >= end_) {
          over_ = true;
          break;
        }
        if (intended > now) return intended - now;
        if (!shared_.next_due.compare_exchange_strong(number, number + 1)) continue;
      }
      const auto step = chooser_.next();
      if (!step) {
        over_ = true;
        break;
      }
      const size_t who = idle_.front();
      idle_.pop_front();
      begun_[who] = {*step, intended};
      begin_step(who);
    }
    return 50ms;
  }

  template <typename Request>
  Request request(const std::string& keyspace) const {
    Request request;
    request.keyspace = keyspace;
    request.time_left = options_.timeout;
    return request;
  }

  void begin_step(size_t who) {
    const BenchStep& step = begun_[who].step;
    if (options_.workload.uses_pairs) return begin_pair(who);
    switch (step.verb) {
      case BenchVerb::read:
      case BenchVerb::read_modify_write:
        return get(who);
      case BenchVerb::update:
      case BenchVerb::insert:
        return put(who, PutMode::over_what_is_there, {});
      case BenchVerb::scan:
        return scan(who);
    }
  }

  std::string key_of(size_t who) const {
    return bench_key(begun_[who].step.record, options_.group_size);
  }

  void get(size_t who) {
    auto get = request<msg::ClientGet>(options_.keyspace);
    get.key = SharedBytes(key_of(who));
    get.r = options_.r;
    client_of(who).start(std::move(get), [this, who](ClientReply reply) {
      auto& got = std::get<msg::GetDone>(reply);
      if (got.answer != Answer::ok || begun_[who].step.verb == BenchVerb::read)
        return finish(who, got.answer, got.detail);
      modified_.push_back({who, std::move(got.record.context)});
    });
  }

  void put(size_t who, PutMode mode, CausalContext context) {
    auto put = request<msg::ClientPut>(options_.keyspace);
    put.key = SharedBytes(key_of(who));
    put.value = SharedBytes(bench_value(options_.value_bytes, chooser_.random()));
    put.mode = mode;
    put.context = std::move(context);
    put.put = client_of(who).next_put_id();
    put.w = options_.w;
    client_of(who).start(std::move(put), [this, who](ClientReply reply) {
      const auto& done = std::get<msg::PutDone>(reply);
      finish(who, done.answer, done.detail);
    });
  }

  void begin_pair(size_t who) {
    const BenchStep& step = begun_[who].step;
    std::vector<msg::TxnKey> keys;
    for (const uint64_t record : {step.record, step.second_record}) {
      keys.push_back({.key = SharedBytes(bench_key(record, options_.group_size))});
      if (step.verb != BenchVerb::update) continue;
      keys.back().action = msg::TxnAction::put;
      keys.back().value = SharedBytes(bench_value(options_.value_bytes, chooser_.random()));
    }
    transact(who, std::move(keys));
  }

  void transact(size_t who, std::vector<msg::TxnKey> keys) {
    const bool reads = keys[0].action == msg::TxnAction::read;
    auto txn = request<msg::ClientTxn>(options_.keyspace);
    txn.put = client_of(who).next_put_id();
    txn.keys = std::move(keys);
    client_of(who).start(std::move(txn), [this, who, reads](ClientReply reply) {
      const auto& done = std::get<msg::PutDone>(reply);
      reads&& done.answer == Answer::ok ? plan_swap(who, done.records)
                                        : finish(who, done.answer, done.detail);
    });
  }

  void plan_swap(size_t who, const std::vector<msg::KeyRecord>& pair) {
    std::vector<msg::TxnKey> keys;
    for (const auto& row : pair) {
      if (row.record.siblings.empty()) return finish(who, Answer::not_found, "");
      keys.push_back({.key = row.key,
                      .action = msg::TxnAction::put,
                      .value = row.record.siblings[0].value,
                      .condition = ConditionKind::version,
                      .version = row.record.siblings[0].put});
    }
    std::swap(keys.at(0).value, keys.at(1).value);
    swaps_.emplace_back(who, std::move(keys));
  }

  void scan(size_t who) {
    auto scan = request<msg::ClientScan>(options_.keyspace);
    scan.from = key_of(who);
    scan.records_max = begun_[who].step.scan_records;
    if (options_.workload.scans_groups) {
      scan.from.erase(scan.from.find('/') + 1);
      scan.to = after_prefix(scan.from);
      scan.records_max = static_cast<uint32_t>(options_.group_size);
    }
    scan.r = options_.r;
    client_of(who).start(std::move(scan), [this, who](ClientReply reply) {
      const auto& done = std::get<msg::ScanDone>(reply);
      const bool lacks_group =
          options_.workload.scans_groups && done.answer == Answer::ok && done.records.empty();
      finish(who, lacks_group ? Answer::not_found : done.answer, done.detail);
    });
  }

  void finish(size_t who, Answer answer, const std::string& detail) {
    // Another client has changed the linearizable key first.
    if (answer == Answer::conflict && begun_[who].step.verb == BenchVerb::read_modify_write)
      return lost_races_.push_back(who);
    last_done_ = clock_.now();
    const Begun& begun = begun_[who];
    if (answer == Answer::ok) {
      figures_.latencies[static_cast<size_t>(begun.step.verb)].record(last_done_ - begun.intended);
    } else {
      const bool is_missing = answer == Answer::not_found && detail.empty();
      const Error error =
          error_of(answer, is_missing ? "a record is missing: was load run with as many?" : detail);
      figures_.count_error(exit_code_of(error.kind),
                           std::string(to_string(error.kind)) + ": " + error.what);
      if (error.kind == ErrorKind::invalid || error.kind == ErrorKind::denied)
        shared_.hopeless = true;
    }
    if (begun.step.verb == BenchVerb::insert) shared_.inserts.finish(begun.step.record);
    idle_.push_back(who);
  }

  const BenchOptions& options_;
  Shared& shared_;
  const Instant begin_;
  const Instant end_;
  SystemClock clock_;
  ClientPool connections_;
  StepChooser chooser_;
  std::vector<Begun> begun_;  // By logical client.
  std::deque<size_t> idle_;   // They take turns, so that a low rate uses every connection, too.
  std::vector<std::pair<size_t, CausalContext>> modified_;          // Read, to be written back.
  std::vector<std::pair<size_t, std::vector<msg::TxnKey>>> swaps_;  // The same for pairs.
  std::vector<size_t> lost_races_;                                  // They begin anew.
  bool over_ = false;
  Instant last_done_{};
  BenchFigures figures_;
};

}  // namespace

BenchFigures run_bench(const BenchOptions& options) {
  Shared shared(options.workload.choice == Workload::Choice::in_order ? 0 : options.records);
  const uint64_t count = std::clamp<uint64_t>(options.threads, 1, options.clients);
  std::vector<BenchFigures> figures(count);
  std::vector<std::thread> threads;
  const Instant begin = SystemClock().now();
  for (uint64_t t = 0; t < count; ++t) {
    const uint64_t clients = options.clients / count + (t < options.clients % count ? 1 : 0);
    threads.emplace_back([&options, &shared, &figures, t, clients, begin] {
      figures[t] = Bencher(options, shared, t, clients, begin).run();
    });
  }
  for (std::thread& thread : threads) thread.join();
  BenchFigures all = figures.front();
  for (uint64_t t = 1; t < count; ++t) all.merge(figures[t]);
  // What was due within the time and was begun by nobody.
  if (options.rate != 0 && !shared.hopeless && options.duration > Duration::zero()) {
    const Duration time = std::min(begin + options.duration, shared.stopped.load()) - begin;
    const auto due = static_cast<uint64_t>(seconds_of(time) * static_cast<double>(options.rate));
    all.missed = due - std::min(due, shared.next_due.load());
    // The last operation's interval counts, too. A load may be over long before its time.
    const uint64_t begun = shared.next_due.load();
    all.took = std::max(all.took, std::min(time, time_for(begun, options.rate)));
  }
  return all;
}

}  // namespace kv
