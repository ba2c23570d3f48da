// A client that sends requests in batches, and waits for a whole batch before it sends the next.
// Its clock is paused meanwhile, so that its work does not depend on the machine's speed.
//
// It reads lines of `get|put|transfer KEYSPACE BATCH_SIZE BATCHES`, and prints `done` after each.
// The keys are `BATCH/NUMBER`, from 0/0 on. The verb `tick` sets its clock, and runs its timers
// BATCHES times. It exits with 1 at the first failure.
#include <iostream>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <poll.h>

#include "libkv/command/session.h"
#include "libkv/frontend/client_setup.h"

namespace kv {
namespace {

class StoppedClock final : public Clock {
 public:
  explicit StoppedClock(Clock& real) : real_(real), now_(real.now()) {}

  Instant now() override { return now_; }
  WallTime wall() override { return real_.wall(); }
  void catch_up() { now_ = real_.now(); }

 private:
  Clock& real_;
  Instant now_;
};

/// Returns false if nothing has arrived within `limit`.
bool take_turn(Client& client, Duration limit) {
  client.flush();
  std::vector<pollfd> awaited;
  client.add_awaited(&awaited);
  const timespec timeout = timespec_of(limit);
  const bool is_ready =
      !awaited.empty() && ::ppoll(awaited.data(), awaited.size(), &timeout, nullptr) > 0;
  client.turn_after_poll(awaited);
  return is_ready;
}

void finish(Client& client, StoppedClock& clock) {
  // A retry needs time to pass.
  while (client.in_flight() > 0)
    if (!take_turn(client, 1s)) clock.catch_up();
}

SharedBytes key_at(unsigned batch, unsigned number) {
  return SharedBytes(std::to_string(batch) + "/" + std::to_string(number));
}

void require_ok(const ClientReply& reply) {
  std::visit(
      [](const auto& done) {
        if (done.answer != Answer::ok)
          throw std::runtime_error(std::string(to_string(done.answer)) + ": " + done.detail);
      },
      reply);
}

msg::PutDone transact(Client& client, StoppedClock& clock, msg::ClientTxn txn) {
  msg::PutDone done;
  txn.put = client.next_put_id();
  client.start(std::move(txn), [&](ClientReply reply) {
    require_ok(reply);
    done = std::get<msg::PutDone>(std::move(reply));
  });
  finish(client, clock);
  return done;
}

/// Reads two keys, and swaps their values if neither has changed.
void transfer(Client& client, StoppedClock& clock, const Session& session, unsigned number) {
  auto txn = session.request<msg::ClientTxn>();
  for (const unsigned each : {2 * number, 2 * number + 1})
    txn.keys.push_back({.key = key_at(each, 0)});
  const msg::PutDone read = transact(client, clock, txn);
  for (size_t i = 0; i < 2; ++i) {
    txn.keys[i] = {.key = read.records.at(i).key,
                   .action = msg::TxnAction::put,
                   .value = read.records.at(1 - i).record.siblings[0].value,
                   .condition = ConditionKind::version,
                   .version = read.records.at(i).record.siblings[0].put};
  }
  transact(client, clock, txn);
}

void start(Client& client, const Session& session, const std::string& verb, SharedBytes key) {
  if (verb == "get") {
    auto get = session.request<msg::ClientGet>();
    get.key = std::move(key);
    return client.start(std::move(get), require_ok);
  }
  auto put = session.request<msg::ClientPut>();
  put.key = std::move(key);
  put.value = SharedBytes(std::string(100, 'v'));
  put.put = client.next_put_id();
  client.start(std::move(put), require_ok);
}

void serve_input() {
  Result<Session> session = Session::open_for_gateway({});
  if (!session) throw std::runtime_error(session.error().what);
  ClientOptions options = client_options_of(session->settings()).value();
  const auto routing = options.routing.shared = std::make_shared<LoadSpread::Shared>(1);
  StoppedClock clock(session->clock());
  Client client(std::move(options), clock, system_entropy());
  client.learn_ring_now();
  std::string verb;
  std::string keyspace;
  unsigned size = 0;
  unsigned batches = 0;
  while (std::cin >> verb >> keyspace >> size >> batches) {
    session->use_keyspace(keyspace);
    // Under valgrind, coordinators seem slow or saturated at random.
    routing->spreads_until = routing->many_until;
    routing->slow_reads = routing->slow_writes = SlowMembers();
    for (unsigned batch = 0; batch < batches; ++batch) {
      if (verb == "tick") {
        clock.catch_up();
        take_turn(client, {});
        while (take_turn(client, 2s)) continue;
      } else if (verb == "transfer") {
        transfer(client, clock, *session, batch);
      } else {
        for (unsigned i = 0; i < size; ++i) start(client, *session, verb, key_at(batch, i));
        finish(client, clock);
      }
    }
    std::cout << "done\n" << std::flush;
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
