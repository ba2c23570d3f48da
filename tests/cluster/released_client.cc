// A program that was written for release 0.4.0, and must keep working unchanged. install.bats
// builds and runs it. It appends a line to the key `visits`.
//
// usage: released_client ENDPOINT
#include <iostream>

#include "libkv/base/posix_environment.h"
#include "libkv/client/client.h"

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  kv::SystemClock clock;
  kv::Client client({.endpoints = {argv[1]}}, clock, kv::system_entropy());

  kv::msg::ClientGet get;
  get.time_left = std::chrono::seconds(30);
  get.keyspace = "default";
  get.key = kv::SharedBytes::copy_of("visits");
  const kv::msg::GetDone got = client.get(get);
  if (got.answer != kv::Answer::ok && got.answer != kv::Answer::not_found) {
    std::cerr << got.detail << "\n";
    return 3;
  }

  // Concurrent writers leave several siblings. This keeps the lines of all of them.
  std::string lines;
  for (const kv::Sibling& sibling : got.record.siblings) lines += sibling.value.view();
  lines += "one more\n";

  kv::msg::ClientPut put;
  put.put = client.next_put_id();
  put.time_left = get.time_left;
  put.keyspace = get.keyspace;
  put.key = get.key;
  put.value = kv::SharedBytes::copy_of(lines);
  put.mode = kv::PutMode::over_context;
  put.context = got.record.context;
  const kv::msg::PutDone done = client.put(put);
  if (done.answer == kv::Answer::ok) return 0;
  std::cerr << done.detail << "\n";
  return done.answer == kv::Answer::unknown ? 4 : 3;
}

// This function only has to compile and link.
kv::msg::PutDone transfer(kv::Client& client) {
  const auto bytes = kv::SharedBytes::copy_of;
  kv::msg::ClientTxn txn;
  txn.keyspace = "bank";
  txn.time_left = std::chrono::seconds(5);
  txn.keys = {{.key = bytes("ann"),
               .action = kv::msg::TxnAction::put,
               .value = bytes("95"),
               .condition = kv::ConditionKind::value,
               .expected = bytes("100")},
              {.key = bytes("bob"), .action = kv::msg::TxnAction::read}};
  return client.transact(txn);
}
