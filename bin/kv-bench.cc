// kv-bench: how many operations a second, and how long each takes.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <optional>
#include <string>

#include "libkv/base/descriptor_limit.h"
#include "libkv/base/limits.h"
#include "libkv/cli/options.h"
#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/bench/bench.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/session.h"

namespace {

constexpr uint64_t kClientsMax = 100'000;
constexpr uint64_t kThreadsMax = 1'024;
constexpr uint64_t kConnectionsMax = 1'000;
constexpr uint64_t kRecordsMax = 1'000'000'000;
constexpr uint64_t kSecondsDefault = 10;
constexpr uint64_t kSecondsMax = 86'400 * 7;

struct BenchWords {
  std::string workload = "a";
  uint64_t records = 10'000;
  uint64_t value_bytes = 1'000;
  uint64_t group_size = 0;
  uint64_t clients = 1;
  uint64_t threads = 1;
  uint64_t connections = 1;
  uint64_t rate = 0;
  std::optional<uint64_t> seconds;
  kv::Replicas r, w;
  bool json = false;
};

kv::Status within(const char* option, uint64_t value, uint64_t min, uint64_t max) {
  if (value >= min && value <= max) return {};
  return kv::fail(kv::ErrorKind::invalid, std::string(option) + " must be between " +
                                              std::to_string(min) + " and " + std::to_string(max));
}

/// Of all threads. A client uses only one.
uint64_t connections_of(const BenchWords& words) {
  return std::min(words.threads * words.connections, words.clients);
}

kv::Status check_descriptors(const BenchWords& words) {
  constexpr uint64_t kOthers = 16;
  const uint64_t needed = connections_of(words) + kOthers, limit = kv::raise_descriptor_limit();
  if (needed <= limit) return {};
  return kv::fail(kv::ErrorKind::invalid, "the connections need " + std::to_string(needed) +
                                              " open files, and ulimit -n allows " +
                                              std::to_string(limit));
}

kv::Status check(const BenchWords& words) {
  KV_TRY(within("--records", words.records,
                words.workload == "pair" || words.workload == "transfer" ? 2 : 1, kRecordsMax));
  KV_TRY(within("--value-bytes", words.value_bytes, 0, kv::limits::value_bytes_max_default));
  if (words.workload == "g" && words.group_size == 0)
    return kv::fail(kv::ErrorKind::invalid, "workload g needs the --group-size of the load");
  KV_TRY(within("--group-size", words.group_size, 0, kv::limits::scan_page_records_max));
  KV_TRY(within("--clients", words.clients, 1, kClientsMax));
  KV_TRY(within("--threads", words.threads, 1, kThreadsMax));
  KV_TRY(within("--connections", words.connections, 1, kConnectionsMax));
  KV_TRY(within("--seconds", words.seconds.value_or(1), 1, kSecondsMax));
  KV_TRY(within("--rate", words.rate, 0, 1'000'000'000));
  return check_descriptors(words);
}

kv::BenchOptions options_of(const BenchWords& words, const kv::ClientSettings& settings) {
  kv::BenchOptions options;
  options.workload = *kv::workload_named(words.workload);
  options.keyspace = settings.keyspace;
  options.endpoints = settings.endpoints;
  options.routing = settings.routing;
  options.timeout = settings.timeout;
  options.records = words.records;
  options.value_bytes = words.value_bytes;
  options.group_size = words.group_size;
  options.clients = words.clients;
  options.threads = words.threads;
  options.connections = words.connections;
  options.rate = words.rate;
  const bool is_load = words.workload == "load";
  options.duration = std::chrono::seconds(words.seconds.value_or(is_load ? 0 : kSecondsDefault));
  options.r = words.r.count;
  options.w = words.w.count;
  return options;
}

kv::BenchSetting setting_of(const kv::BenchOptions& options, uint64_t connections) {
  return {options.workload.name, options.keyspace, options.records, options.value_bytes,
          options.clients,       options.threads,  options.rate,    connections};
}

std::atomic<bool> is_stopped = false;
volatile std::sig_atomic_t stop_signal = 0;

/// SIGINT and SIGTERM end the run early. The second one ends the process.
void catch_stop_signals() {
  for (const int signal : {SIGINT, SIGTERM}) {
    struct sigaction action {};
    ::sigaction(signal, nullptr, &action);
    if (action.sa_handler == SIG_IGN) continue;
    action.sa_handler = [](int caught) {
      stop_signal = caught;
      is_stopped = true;
    };
    action.sa_flags = static_cast<int>(SA_RESETHAND | SA_RESTART);
    ::sigaction(signal, &action, nullptr);
  }
}

}  // namespace

int main(int argc, char** argv) {
  BenchWords words;
  kv::ClientFlags flags;
  kv::Program program{
      .name = "kv-bench",
      .summary = "Measure operations a second and how long each takes",
      .options = {{"--workload", "NAME", "what to do; a to f are YCSB's, and g scans key groups",
                   &words.workload, kv::workload_names()},
                  {"--records", "N", "how many records there are, or load shall make (10000)",
                   &words.records},
                  {"--value-bytes", "V", "size of a value (1000)", &words.value_bytes},
                  {"--group-size", "G", "name the records GROUP/RECORD, with G in each group",
                   &words.group_size},
                  {"--clients", "C", "logical clients, each with one operation in flight (1)",
                   &words.clients},
                  {"--threads", "T", "threads to share the clients (1)", &words.threads},
                  {"--connections", "N", "connections of each thread, to share its clients (1)",
                   &words.connections},
                  {"--seconds", "S", "how long (10; load: until all is loaded)", &words.seconds},
                  {"--rate", "OPS",
                   "begin so many operations a second, done or not; latencies count from when "
                   "each was due (none: each client as fast as it can)",
                   &words.rate},
                  {"--r", "R", "replicas a read waits for (the keyspace's)", &words.r},
                  {"--w", "W", "replicas a write waits for (the keyspace's)", &words.w},
                  {"--json", "", "print one JSON object", &words.json}},
      .examples = {{"kv-bench --workload load --records 100000 --clients 64", "the records first"},
                   {"kv-bench --workload a --records 100000 --clients 64 --seconds 30",
                    "then half reads, half updates"},
                   {"kv-bench --workload get --records 100000 --clients 64 --rate 5000",
                    "latencies at a given load"}},
  };
  kv::add_client_options(program, flags);
  if (const auto code = kv::parse_command_line(program, argc, argv)) return kv::to_int(*code);

  const kv::Messages messages(program.name);
  if (const kv::Status fine = check(words); !fine)
    return kv::to_int(kv::tell_usage(messages, fine.error().what));
  auto session = kv::Session::open(flags);
  if (!session) return kv::to_int(kv::tell_failure(messages, session.error()));
  const auto keyspaces =
      kv::list_keyspaces(session->client(), session->clock(), session->settings().timeout);
  if (!keyspaces) return kv::to_int(kv::tell_failure(messages, keyspaces.error()));
  if (const auto there = kv::keyspace_of(*keyspaces, session->settings().keyspace); !there)
    return kv::to_int(kv::tell_usage(messages, there.error().what));

  kv::BenchOptions options = options_of(words, session->settings());
  options.keys = session->client().keys();
  options.stop = &is_stopped;
  catch_stop_signals();
  const kv::BenchFigures figures = kv::run_bench(options);
  const kv::Report report = kv::report_of(setting_of(options, connections_of(words)), figures);
  const kv::ExitCode printed =
      kv::print(messages, words.json ? kv::json_line(report) : kv::bench_text(report));
  if (!figures.first_error.empty()) messages.say("the first error: " + figures.first_error);
  if (is_stopped) std::raise(stop_signal);  // The shell is to see what has ended the run.
  return kv::to_int(kv::combine(printed, figures.code()));
}
