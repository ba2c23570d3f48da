// The run of kv-bench: logical clients with one operation each in flight. The clients of a
// thread share its connections.
//
// Without a rate the loop is closed: a client begins its next operation when the one before is
// done, and a slow cluster is asked less. With a rate it is open: operation i is due i/rate after
// the start, whoever is free does it, and its latency counts from then on, so that the time spent
// waiting for a free client is seen ("coordinated omission", as Gil Tene calls its absence).
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/client/client_request.h"
#include "libkv/command/bench/bench_figures.h"
#include "libkv/transport/transport.h"
#include "libkv/zmtp/curve_client.h"

namespace kv {

struct BenchOptions {
  Workload workload;
  std::string keyspace;
  std::vector<Endpoint> endpoints;  ///< Thread i prefers the i-th, and turns to the next ones.
  bool routing = false;
  CurveKeys keys = {};   ///< As Client has them.
  Duration timeout{};    ///< Of an operation.
  uint64_t records = 0;  ///< At least 1.
  uint64_t value_bytes = 0;
  uint64_t group_size = 0;   ///< Records in each key group; 0: the keys have no separator.
  uint64_t clients = 1;      ///< Shared out over the threads.
  uint64_t threads = 1;      ///< At most as many as clients.
  uint64_t connections = 1;  ///< Of each thread; at most one a client.
  uint64_t rate = 0;         ///< Operations a second of all threads; 0: closed loop.
  Duration duration{};       ///< Zero: load runs until all is loaded.
  uint8_t r = 0, w = 0;      ///< 0: the keyspace's.
  const std::atomic<bool>* stop = nullptr;  ///< Once it is true, no more operations begin.
};

/// Runs to the end. An operation refused as bad input ends the run early, as every other would be.
BenchFigures run_bench(const BenchOptions& options);

}  // namespace kv
