// A cluster in one thread, for benches: processes that are joined by queues, each frame encoded and
// decoded as on the wire. What the threads beside a loop do is counted apart.
#pragma once

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "libkv/base/assert.h"
#include "libkv/base/posix_environment.h"
#include "libkv/node/node_service.h"
#include "libkv/protocol/first_map.h"
#include "libkv/service/data_directory.h"

namespace kv {

constexpr MemberNumber kMembers = 3;

inline double cpu_now() {
  timespec at;
  KV_ASSERT(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &at) == 0);
  return static_cast<double>(at.tv_sec) * 1e6 + static_cast<double>(at.tv_nsec) / 1e3;
}

/// Runs work when it is told to, so that what the log's thread does is counted apart.
class QueuedExecutor final : public Executor {
 public:
  void run(Lane, std::function<void()> work, std::function<void()> done) override {
    jobs_.push_back({std::move(work), std::move(done)});
  }
  void work() {
    while (!jobs_.empty()) {
      jobs_.front().work();
      ended_.push_back(std::move(jobs_.front()));
      jobs_.pop_front();
    }
  }
  bool has_ended() const { return !ended_.empty(); }
  void complete() {
    for (Job& job : std::exchange(ended_, {})) job.done();
  }

 private:
  struct Job {
    std::function<void()> work;
    std::function<void()> done;
  };
  std::deque<Job> jobs_;
  std::deque<Job> ended_;
};

/// A peer is a process's place in this list, and 1.
struct Process;
struct World {
  std::vector<Process*> processes;
  /// Told of each frame, if it is set.
  std::function<void(PeerId from, PeerId to, size_t bytes)> observe;

  inline void turn();
};

struct Process final : Transport {
  World& world;
  std::string endpoint;
  PeerId id;
  LoopHandler* handler = nullptr;
  std::deque<std::pair<PeerId, Frame>> inbox;
  QueuedExecutor executor;
  NullLog log;
  PosixEnvironment posix;
  Environment environment = posix.with(executor, log);
  double cpu = 0;      ///< µs on the loop.
  double log_cpu = 0;  ///< µs off it.
  uint64_t frames = 0;

  Process(World& in, std::string at) : world(in), endpoint(std::move(at)) {
    world.processes.push_back(this);
    id = PeerId(world.processes.size());
  }
  PeerId connect(const Endpoint& to) override {
    for (const Process* process : world.processes)
      if (process->endpoint == to) return process->id;
    return PeerId::none;
  }
  void disconnect(PeerId) override {}
  size_t unsent_bytes(PeerId) const override { return 0; }
  bool send(PeerId peer, Frame frame) override {
    if (peer == PeerId::none) return false;
    if (world.observe) world.observe(id, peer, frame.size());
    world.processes[static_cast<size_t>(peer) - 1]->inbox.emplace_back(id, std::move(frame));
    return true;
  }
  void turn() {
    const Instant now = environment.clock.now();
    const bool due = handler->next_wake() <= now;
    if (inbox.empty() && !due && !executor.has_ended()) return;
    const double before = cpu_now();
    std::deque<std::pair<PeerId, Frame>> arrived;
    arrived.swap(inbox);
    frames += arrived.size();
    for (auto& [from, frame] : arrived) handler->on_frame(from, std::move(frame), now);
    executor.complete();
    if (due) handler->on_tick(now);
    handler->end_of_turn(now);
    cpu += cpu_now() - before;
    work();
  }
  void work() {
    const double before = cpu_now();
    executor.work();
    log_cpu += cpu_now() - before;
  }
};

void World::turn() {
  for (Process* process : processes) process->turn();
}

/// Sends and answers, and does nothing by itself.
class Messenger : public LoopHandler {
 public:
  explicit Messenger(Process& process) : outbox_(process) { process.handler = this; }
  Instant next_wake() const override { return Instant::max(); }
  void on_tick(Instant) override {}
  void end_of_turn(Instant) override { outbox_.flush(); }

 protected:
  Outbox outbox_;
};

/// Tells every daemon that all are alive, under one map.
class Gossip final : public Messenger {
 public:
  Gossip(Process& process, MapPointer the_map) : Messenger(process), map(std::move(the_map)) {}
  const MapPointer map;

  void on_frame(PeerId from, Frame frame, Instant) override {
    FrameParser parser(frame);
    KV_ASSERT(parser.for_each(Receiver{*this, from}));
  }

 private:
  struct Receiver {
    Gossip& gossip;
    PeerId from;
    void on(msg::Watch&&) {
      msg::ViewTold told;
      told.epoch = gossip.map->epoch;
      told.map = gossip.map;
      told.liveness_version = 1;
      for (MemberNumber member = 1; member <= kMembers; ++member)
        told.members.push_back({member, Liveness::alive, 0x0f});
      gossip.outbox_.add(from, told);
    }
    void on(msg::StartShown&& shown) {
      gossip.outbox_.add(from, msg::StartJudged{shown.id, true, 3, 3, 3, false});
    }
  };
};

struct Node {
  std::unique_ptr<Process> process;
  std::unique_ptr<DataDirectory> directory;
  std::unique_ptr<Engine> engine;
  std::unique_ptr<NodeService> service;
};

template <typename T>
T must(Result<T> result) {
  if (!result) {
    std::fprintf(stderr, "%s\n", result.error().what.c_str());
    std::exit(1);
  }
  return std::move(*result);
}

inline MemberInfo member_info(MemberNumber number) {
  MemberInfo info;
  info.number = number;
  info.labels = {"dc1", "r1", "h" + std::to_string(number)};
  for (int kind = 0; kind < kDaemonKinds; ++kind)
    info.endpoints[kind] = "queue://" + std::to_string(number) + "/" + std::to_string(kind);
  info.endpoints[static_cast<int>(DaemonKind::gossip)] = "queue://gossip";
  return info;
}

inline MapPointer map_of_all() {
  std::vector<msg::Introduced> members;
  for (MemberNumber number = 1; number <= kMembers; ++number)
    members.push_back({number, member_info(number), {}, 0});
  FirstMapOptions options;
  options.cluster = {1, 2};
  return std::make_shared<const ClusterMap>(must(first_map(members, options)).map);
}

inline Node open_node(World& world, MemberNumber number, const std::string& under) {
  Node node;
  const MemberInfo info = member_info(number);
  node.process = std::make_unique<Process>(world, info.endpoint(DaemonKind::node));
  const std::string path = under + "/" + std::to_string(number);
  Environment& environment = node.process->environment;
  node.directory = must(DataDirectory::open(environment, path, DaemonKind::node, number));
  node.engine = must(open_lsm_engine(environment, node.directory->meta(), path, EngineOptions{}));
  node.service =
      must(NodeService::open(environment, *node.process, *node.directory, *node.engine, info, {}));
  node.process->handler = node.service.get();
  return node;
}

/// kv-nodes in directories below `under`, and their gossip.
struct QueuedCluster {
  explicit QueuedCluster(const std::string& under) {
    for (MemberNumber number = 1; number <= kMembers; ++number)
      nodes.push_back(open_node(world, number, under));
  }
  void become_ready() {
    const auto is_ready = [](const Node& node) {
      return node.service->start().is_judged() &&
             node.service->replica().incarnation().is_ready() &&
             node.service->replica().counters().trees_building == 0;
    };
    while (!std::all_of(nodes.begin(), nodes.end(), is_ready)) world.turn();
  }

  World world;
  Process gossip_process{world, "queue://gossip"};
  Gossip gossip{gossip_process, map_of_all()};
  std::vector<Node> nodes;
};

}  // namespace kv
