// A client that sends requests in batches, and waits for a whole batch before it sends the next. So
// the frames that the requests share hardly depend on timing.
//
// It reads lines of `get|put|transfer KEYSPACE BATCH_SIZE BATCHES`, and prints `done` after each.
// Each line uses the keys from key0 on. It exits with 1 at the first failure.
#include <iostream>
#include <stdexcept>
#include <string>
#include <utility>

#include <poll.h>
#include <unistd.h>

#include "libkv/command/client_setup.h"
#include "libkv/command/session.h"

namespace kv {
namespace {

SharedBytes key_at(unsigned number) {
  return SharedBytes("key" + std::to_string(number));
}

void require_ok(const ClientReply& reply) {
  std::visit(
      [](const auto& done) {
        if (done.answer != Answer::ok)
          throw std::runtime_error(std::string(to_string(done.answer)) + ": " + done.detail);
      },
      reply);
}

/// Reads two keys, and swaps their values if neither has changed.
void transfer(Client& client, const Session& session, unsigned number) {
  auto txn = session.request<msg::ClientTxn>();
  for (const unsigned each : {2 * number, 2 * number + 1})
    txn.keys.push_back({.key = key_at(each)});
  const msg::PutDone read = client.transact(txn);
  require_ok(read);
  for (size_t i = 0; i < 2; ++i) {
    txn.keys[i] = {.key = read.records.at(i).key,
                   .action = msg::TxnAction::put,
                   .value = read.records.at(1 - i).record.siblings[0].value,
                   .condition = ConditionKind::version,
                   .version = read.records.at(i).record.siblings[0].put};
  }
  require_ok(client.transact(txn));
}

void start(Client& client, const Session& session, const std::string& verb, unsigned number) {
  if (verb == "transfer") return transfer(client, session, number);
  if (verb == "get") {
    auto get = session.request<msg::ClientGet>();
    get.key = key_at(number);
    return client.start(std::move(get), require_ok);
  }
  auto put = session.request<msg::ClientPut>();
  put.key = key_at(number);
  put.value = SharedBytes(std::string(100, 'v'));
  put.put = client.next_put_id();
  client.start(std::move(put), require_ok);
}

void serve_input() {
  Result<Session> session = Session::open_for_gateway({});
  if (!session) throw std::runtime_error(session.error().what);
  ClientOptions options = client_options_of(session->settings()).value();
  const auto routing = options.routing.shared = std::make_shared<LoadSpread::Shared>(1);
  Client client(std::move(options), session->clock(), system_entropy());
  std::string verb;
  std::string keyspace;
  unsigned size = 0;
  unsigned batches = 0;
  while (std::cin >> verb >> keyspace >> size >> batches) {
    session->use_keyspace(keyspace);
    for (unsigned batch = 0; batch < batches; ++batch) {
      // Under valgrind, coordinators seem slow or saturated at random.
      routing->spreads_until = routing->many_until;
      routing->slow_reads = routing->slow_writes = SlowMembers();
      for (unsigned i = 0; i < size; ++i) start(client, *session, verb, batch * size + i);
      while (client.in_flight() > 0) client.turn(1s);
    }
    std::cout << "done\n" << std::flush;
    pollfd input{STDIN_FILENO, POLLIN, 0};
    while (::poll(&input, 1, 0) == 0) client.turn(1s, STDIN_FILENO);
  }
}

}  // namespace
}  // namespace kv

int main() {
  try {
    kv::serve_input();
  } catch (const std::exception& error) {
    std::cerr << "kv_lockstep: " << error.what() << '\n';
    return 1;
  }
}
