// What it costs to prove copies equal, and to mend what differs: three kv-nodes with the same
// records, some of which are then changed at the first, and the anti-entropy of that member's
// kv-repair, all in one thread. Prints the bytes that go between members, how many times the keys
// and values that had to that is, and the time all of them work.
//
// usage: repair_path DIRECTORY RECORDS VALUES DIFFERING…
//
// VALUES: how many random bytes a value has, or a file whose lines are the values in turn.
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "libkv/base/random.h"
#include "libkv/repair/machines/anti_entropy.h"
#include "tests/bench/queued_cluster.h"

namespace kv {
namespace {

constexpr MemberNumber kOwn = 1;

/// Writes records straight into kv-nodes.
class Writer final : public Messenger {
 public:
  Writer(Process& process, MapPointer map, const std::string& values)
      : Messenger(process),
        map_(std::move(map)),
        value_bytes_(std::strtoull(values.c_str(), nullptr, 10)) {
    if (value_bytes_ == 0) read_lines(values.c_str());
    if (value_bytes_ > 0 || !lines_.empty()) return;
    std::fprintf(stderr, "repair_path: no values in %s\n", values.c_str());
    std::exit(2);
  }

  /// Returns how many bytes its key and value have.
  size_t put(const Node& node, uint64_t number, uint64_t counter) {
    char key[32];
    std::snprintf(key, sizeof key, "user%012llu", static_cast<unsigned long long>(number));
    Sibling sibling;
    sibling.dot = {Actor(kOwn, 1), counter};
    sibling.put = {7, number * 1000 + counter};
    sibling.attempt = 1;
    sibling.value = value_of(number, counter);
    sibling.timestamp = wall_time_of(static_cast<int64_t>(counter));
    msg::Merge merge;
    merge.id = ++asked_;
    merge.epoch = map_->epoch;
    merge.time_left = 60s;
    merge.keyspace = map_->keyspaces[0].id;
    merge.key = SharedBytes::copy_of(key);
    merge.record.context.see(sibling.dot);
    merge.record.siblings = {sibling};
    outbox_.add(node.process->id, merge);
    return merge.key.size() + sibling.value.size();
  }
  void flush() { outbox_.flush(); }
  uint64_t awaited() const { return asked_ - answered_; }

  void on(msg::Merged&& merged) {
    KV_ASSERT(merged.answer == Answer::ok);
    ++answered_;
  }
  void on_frame(PeerId, Frame frame, Instant) override {
    FrameParser parser(frame);
    KV_ASSERT(parser.for_each(*this));
  }

 private:
  void read_lines(const char* path) {
    std::FILE* const file = std::fopen(path, "r");
    if (file == nullptr) return;
    char* line = nullptr;
    size_t room = 0;
    for (ssize_t bytes = 0; (bytes = ::getline(&line, &room, file)) > 0;)
      lines_.emplace_back(line, static_cast<size_t>(bytes - 1));
    std::free(line);
    (void)std::fclose(file);
  }
  SharedBytes value_of(uint64_t number, uint64_t counter) const {
    if (!lines_.empty()) return SharedBytes(lines_[(number + counter) % lines_.size()]);
    Random random(number * 1000 + counter);
    std::string value;
    while (value.size() < value_bytes_) value += static_cast<char>(random.next());
    return SharedBytes(std::move(value));
  }

  const MapPointer map_;
  const size_t value_bytes_;
  std::vector<std::string> lines_;
  uint64_t asked_ = 0, answered_ = 0;
};

/// The part of kv-repair that compares copies.
class Comparer final : public Messenger {
 public:
  Comparer(Process& process, const std::vector<Node>& nodes)
      : Messenger(process), clock_(process.environment.clock), nodes_(nodes) {}

  void begin(const MapPointer& map) {
    View view{map, {}};
    for (MemberNumber member = 1; member <= kMembers; ++member)
      view.liveness[member] = {Liveness::alive, 0x0f};
    calls_.set_now(clock_.now());
    machine_.on_view(view);
    on_tick(clock_.now());
    outbox_.flush();
  }
  void compare() {
    began_ = clock_.now();
    for (MemberNumber peer = kOwn + 1; peer <= kMembers; ++peer)
      outbox_.add(nodes_[peer - 1u].process->id, msg::Hello{0, msg::kTakesPacked, ""});
    calls_.set_now(began_);
    machine_.compare_now();
    on_tick(began_);
    outbox_.flush();
  }
  /// All partitions were found equal by comparisons that began since.
  bool are_equal() const {
    const auto proven = machine_.proven_equal();
    return proven.size() == machine_.shared_partitions() &&
           std::all_of(proven.begin(), proven.end(),
                       [this](const auto& each) { return each.second >= began_; });
  }

  void on(msg::TreeRootsTold&& told) { take(std::move(told)); }
  void on(msg::TreeLeavesTold&& told) { take(std::move(told)); }
  void on(msg::LeafKeysTold&& told) { take(std::move(told)); }
  void on(msg::CopyPage&& told) { take(std::move(told)); }
  void on(msg::CopyWritten&& told) { take(std::move(told)); }
  void on(msg::Fetched&& told) { take(std::move(told)); }
  void on(msg::Merged&& told) { take(std::move(told)); }
  void on(msg::HelloDone&& told) {
    outbox_.note_capabilities(PeerId(nodes_[told.member - 1u].process->id), told.capabilities);
  }
  void on_frame(PeerId, Frame frame, Instant) override {
    Unpacking unpacking(*this);
    KV_ASSERT(FrameParser(frame).for_each(unpacking) && unpacking.status());
  }
  Instant next_wake() const override { return calls_.next_wake(); }
  void on_tick(Instant) override {
    calls_.run(clock_.now());
    send_requests();
  }

 private:
  template <typename Told>
  void take(Told told) {
    calls_.on_answer(std::move(told), clock_.now());
    send_requests();
  }
  void send_requests() {
    for (const RepairActions::Send& send : std::exchange(calls_.actions, {}).sends)
      std::visit(
          [&](const auto& message) { outbox_.add(nodes_[send.to - 1u].process->id, message); },
          send.message);
  }

  /// It compares when it is told to.
  static AntiEntropy::Settings settings() {
    AntiEntropy::Settings settings;
    settings.interval = settings.owed_interval = 24h;
    return settings;
  }

  Clock& clock_;
  const std::vector<Node>& nodes_;
  Calls calls_;
  AntiEntropy machine_{kOwn, calls_, settings(), 1};
  Instant began_{};
};

/// µs that all processes have worked so far; not what was spent waiting.
double worked(const World& world) {
  double sum = 0;
  for (const Process* process : world.processes) sum += process->cpu + process->log_cpu;
  return sum;
}

int main_of(int argc, char** argv) {
  if (argc < 5) {
    std::fprintf(stderr, "usage: repair_path DIRECTORY RECORDS VALUES DIFFERING…\n");
    return 2;
  }
  const uint64_t records = std::strtoull(argv[2], nullptr, 10);
  QueuedCluster cluster(argv[1]);
  World& world = cluster.world;
  const std::vector<Node>& nodes = cluster.nodes;
  Process writer_process(world, "queue://writer");
  Writer writer(writer_process, cluster.gossip.map, argv[3]);
  Process comparer_process(world, "queue://comparer");
  Comparer comparer(comparer_process, nodes);
  cluster.become_ready();

  const auto settle = [&](uint64_t awaited_max) {
    writer.flush();
    while (writer.awaited() > awaited_max) world.turn();
  };
  for (uint64_t number = 0; number < records; ++number) {
    for (const Node& node : nodes) writer.put(node, number, 1);
    if (number % 256 == 0) settle(1024);
  }
  settle(0);
  comparer.begin(cluster.gossip.map);
  comparer.compare();
  while (!comparer.are_equal()) world.turn();

  uint64_t sent = 0;
  world.observe = [&](PeerId from, PeerId to, size_t bytes) {
    const PeerId own = nodes[kOwn - 1].process->id;
    const bool is_repair = from == comparer_process.id || to == comparer_process.id;
    if (is_repair && from != own && to != own) sent += bytes;
  };
  for (int i = 4; i < argc; ++i) {
    const uint64_t differing = std::strtoull(argv[i], nullptr, 10);
    size_t changed = 0;
    for (uint64_t k = 0; k < differing; ++k) {
      changed += writer.put(nodes[kOwn - 1], k * (records / differing), static_cast<uint64_t>(i));
      if (k % 256 == 0) settle(1024);
    }
    settle(0);
    sent = 0;
    const double before = worked(world);
    comparer.compare();
    while (!comparer.are_equal()) world.turn();
    std::printf("%10llu of %llu differ: %10.1f KiB between members, %7.1f ms of work",
                static_cast<unsigned long long>(differing),
                static_cast<unsigned long long>(records), static_cast<double>(sent) / 1024,
                (worked(world) - before) / 1000);
    if (changed > 0)
      std::printf(", %.2f times the changed keys and values",
                  static_cast<double>(sent) / static_cast<double>(changed * (kMembers - 1)));
    std::printf("\n");
  }
  return 0;
}

}  // namespace
}  // namespace kv

int main(int argc, char** argv) {
  try {
    return kv::main_of(argc, argv);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "repair_path: %s\n", error.what());
    return 1;
  }
}
