// What one put or get costs in each service, sockets and threads aside: a client, a coordinator and
// three kv-nodes in one thread, joined by queues, each frame encoded and decoded as on the wire.
// Prints µs of CPU an operation by service. Under callgrind its
// instruction counts repeat exactly.
//
// usage: put_path DIRECTORY [put|get] [OPERATIONS] [WINDOW]
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <vector>

#include "libkv/base/random.h"
#include "libkv/coordinator/coordinator_service.h"
#include "tests/bench/queued_cluster.h"

namespace kv {
namespace {

constexpr uint64_t kRecords = 100'000;
constexpr size_t kValueBytes = 100;

/// Keeps `window` operations under way.
class Client final : public Messenger {
 public:
  Client(Process& process, PeerId coordinator, bool puts)
      : Messenger(process), coordinator_(coordinator), puts_(puts) {}
  uint64_t done = 0;
  uint64_t wanted = 0;

  void begin(uint64_t count, uint64_t window) {
    done = 0;
    sent_ = 0;
    wanted = count;
    while (sent_ < std::min(window, wanted)) ask();
    outbox_.flush();
  }
  void ask_sequentially(bool yes) { sequential_ = yes; }
  void ask_gets() { puts_ = false; }
  void on_frame(PeerId, Frame frame, Instant) override {
    FrameParser parser(frame);
    KV_ASSERT(parser.for_each(*this));
  }
  void on(msg::PutDone&& put) { over(put.answer); }
  void on(msg::GetDone&& get) { over(get.answer); }

 private:
  void over(Answer answer) {
    if (answer != Answer::ok) {
      std::fprintf(stderr, "put_path: an operation was answered %s\n", to_string(answer).c_str());
      std::exit(1);
    }
    ++done;
    if (sent_ < wanted) ask();
  }
  void ask() {
    const uint64_t number = sequential_ ? sent_ : random_.below(kRecords);
    char key[32];
    std::snprintf(key, sizeof key, "user%012llu", static_cast<unsigned long long>(number));
    ++sent_;
    if (!puts_) {
      msg::ClientGet get;
      get.id = ++ids_;
      get.time_left = 10s;
      get.keyspace = "default";
      get.key = SharedBytes::copy_of(key);
      return outbox_.add(coordinator_, get);
    }
    msg::ClientPut put;
    put.id = ++ids_;
    put.time_left = 10s;
    put.keyspace = "default";
    put.key = SharedBytes::copy_of(key);
    put.put = {7, ids_};
    put.value = SharedBytes(std::string(kValueBytes, 'v'));
    outbox_.add(coordinator_, put);
  }

  PeerId coordinator_;
  bool puts_;
  bool sequential_ = false;
  Random random_{1};
  uint64_t ids_ = 0;
  uint64_t sent_ = 0;
};

void run(World& world, Client& client, uint64_t operations, uint64_t window) {
  client.begin(operations, window);
  while (client.done < operations) world.turn();
}

int main_of(int argc, char** argv) {
  if (argc < 2 || argv[1][0] == '-') {
    std::fprintf(stderr, "usage: put_path DIRECTORY [put|get] [OPERATIONS] [WINDOW]\n");
    return 2;
  }
  const bool gets = argc > 2 && std::strcmp(argv[2], "get") == 0;
  const uint64_t operations = argc > 3 ? std::strtoull(argv[3], nullptr, 10) : 200'000;
  const uint64_t window = argc > 4 ? std::strtoull(argv[4], nullptr, 10) : 64;

  QueuedCluster cluster(argv[1]);
  World& world = cluster.world;
  const MemberInfo info = member_info(1);
  Process coordinator_process(world, info.endpoint(DaemonKind::coordinator));
  CoordinatorService coordinator(coordinator_process.environment, coordinator_process, info, {});
  coordinator_process.handler = &coordinator;
  Process client_process(world, "queue://client");
  Client client(client_process, coordinator_process.id, true);
  cluster.become_ready();

  client.ask_sequentially(true);
  run(world, client, kRecords, 64);
  client.ask_sequentially(false);
  if (gets) client.ask_gets();
  for (Process* process : world.processes) process->cpu = process->log_cpu = 0, process->frames = 0;
  run(world, client, operations, window);

  const auto each = [&](double us) { return us / static_cast<double>(operations); };
  double all = 0;
  const auto line = [&](const char* name, const Process& process) {
    std::printf("%-12s %6.2f us on the loop, %6.2f us off it, %5.2f frames an operation\n", name,
                each(process.cpu), each(process.log_cpu),
                each(static_cast<double>(process.frames)));
    all += each(process.cpu) + each(process.log_cpu);
  };
  line("client", client_process);
  line("coordinator", coordinator_process);
  for (const Node& node : cluster.nodes) line("kv-node", *node.process);
  std::printf("%-12s %6.2f us\n", "together", all);
  return 0;
}

}  // namespace
}  // namespace kv

int main(int argc, char** argv) {
  return kv::main_of(argc, argv);
}
