// Does the work of a service registry on kv, through kv::Db, or on etcd, over gRPC. Each client is
// a thread that waits for its calls. Prints one JSON object: ops_per_second, p50_us and p99_us.
//
// usage: coordination_bench kv|ADDRESS[,ADDRESS…] WORK CLIENTS SECONDS
//
//   renew      each client renews its own key; on etcd, it keeps that key's lease alive
//   rewrite    the same, but on etcd by a put that keeps the value, which is synced
//   watch      one client puts a key, and the time ends when a watcher has the value
//   snapshot   each client reads 1,000 keys at one moment
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <future>
#include <memory>
#include <print>
#include <semaphore>
#include <string>
#include <thread>
#include <vector>

#include <grpcpp/grpcpp.h>
#include <kv.grpc.pb.h>

#include "libkv/base/histogram.h"
#include "libkv/base/posix_environment.h"
#include "libkv/cli/setting_text.h"
#include "libkv/db/db.h"

namespace kv {
namespace {

namespace etcd = etcdserverpb;

constexpr size_t kSnapshotKeys = 1000;
constexpr std::chrono::seconds kTtl = 60s;

std::string sample_value() {
  std::string value(100, 'v');
  return value;
}

[[noreturn]] void give_up(const std::string& why) {
  std::println(stderr, "coordination_bench: {}", why);
  std::_Exit(3);
}

template <typename T>
T checked(Result<T> result) {
  if (!result) give_up(result.error().what);
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

void checked(const grpc::Status& status) {
  if (!status.ok()) give_up(status.error_message());
}

class Store {
 public:
  virtual ~Store() = default;
  virtual void put(const std::string& key, const std::string& value) = 0;
  /// Stores a key that expires, and returns the function that renews it.
  virtual std::function<void()> register_key(const std::string& key, bool is_synced) = 0;
  /// Releases `seen` once the watch has begun, and then for each change. It never returns.
  virtual void watch(const std::string& folder, std::counting_semaphore<>* seen) = 0;
  /// Returns the number of keys.
  virtual size_t snapshot(const std::string& folder) = 0;
};

class KvStore final : public Store {
 public:
  void put(const std::string& key, const std::string& value) override {
    checked(db_.put(key, value));
  }
  std::function<void()> register_key(const std::string& key, bool /*is_synced*/) override {
    checked(db_.put(key, sample_value(), kTtl));
    return [this, key] { checked(db_.touch(key, kTtl)); };
  }
  void watch(const std::string& folder, std::counting_semaphore<>* seen) override {
    checked(db_.watch({.prefix = folder + "/"}, [seen](const Db::Event& event) {
      if (event.changes_values || event.kind == Db::Event::Kind::synced) seen->release();
      return true;
    }));
  }
  size_t snapshot(const std::string& folder) override {
    return checked(db_.snapshot({.prefix = folder + "/"})).size();
  }

 private:
  const Db db_ = checked(Db::open({.timeout = 30s}));
};

class EtcdStore final : public Store {
 public:
  explicit EtcdStore(const std::string& addresses) {
    for (const std::string& address : split_list(addresses))
      channels_.push_back(grpc::CreateChannel(address, grpc::InsecureChannelCredentials()));
  }

  void put(const std::string& key, const std::string& value) override {
    etcd::PutRequest request;
    request.set_key(key);
    request.set_value(value);
    send(request);
  }

  std::function<void()> register_key(const std::string& key, bool is_synced) override {
    struct Lease {
      std::unique_ptr<etcd::Lease::Stub> stub;
      grpc::ClientContext context;
      std::unique_ptr<
          grpc::ClientReaderWriter<etcd::LeaseKeepAliveRequest, etcd::LeaseKeepAliveResponse>>
          stream;
    };
    const auto lease = std::make_shared<Lease>();
    lease->stub = etcd::Lease::NewStub(next_channel());
    etcd::LeaseGrantRequest wanted;
    wanted.set_ttl(kTtl.count());
    etcd::LeaseGrantResponse granted;
    grpc::ClientContext context;
    checked(lease->stub->LeaseGrant(&context, wanted, &granted));
    etcd::PutRequest request;
    request.set_key(key);
    request.set_value(sample_value());
    request.set_lease(granted.id());
    send(request);
    request.clear_value();
    request.set_ignore_value(true);
    if (is_synced) return [this, request] { send(request); };

    lease->stream = lease->stub->LeaseKeepAlive(&lease->context);
    return [lease, id = granted.id()] {
      etcd::LeaseKeepAliveRequest renewal;
      renewal.set_id(id);
      etcd::LeaseKeepAliveResponse renewed;
      if (!lease->stream->Write(renewal) || !lease->stream->Read(&renewed) || renewed.ttl() <= 0)
        give_up("a lease was not renewed");
    };
  }

  void watch(const std::string& folder, std::counting_semaphore<>* seen) override {
    const auto stub = etcd::Watch::NewStub(next_channel());
    grpc::ClientContext context;
    const auto stream = stub->Watch(&context);
    etcd::WatchRequest request;
    *request.mutable_create_request() = range_of(folder);
    stream->Write(request);
    for (etcd::WatchResponse response; stream->Read(&response);) seen->release();
    give_up("the watch has ended");
  }

  size_t snapshot(const std::string& folder) override {
    grpc::ClientContext context;
    etcd::RangeResponse found;
    checked(etcd::KV::Stub(next_channel()).Range(&context, range_of(folder), &found));
    return static_cast<size_t>(found.kvs_size());
  }

 private:
  static etcd::RangeRequest range_of(const std::string& folder) {
    etcd::RangeRequest range;
    range.set_key(folder + "/");
    range.set_range_end(folder + "0");
    return range;
  }
  const std::shared_ptr<grpc::Channel>& next_channel() {
    return channels_[calls_++ % channels_.size()];
  }
  void send(const etcd::PutRequest& request) {
    grpc::ClientContext context;
    etcd::PutResponse stored;
    checked(etcd::KV::Stub(next_channel()).Put(&context, request, &stored));
  }

  std::vector<std::shared_ptr<grpc::Channel>> channels_;
  std::atomic<size_t> calls_ = 0;
};

/// Runs `step` until the time is over. Each call returns the time to record.
Histogram repeat(Duration time, const std::function<Duration()>& step) {
  SystemClock clock;
  Histogram took;
  for (const Instant end = clock.now() + time; clock.now() < end;) took.record(step());
  return took;
}

Duration time_of(const std::function<void()>& call) {
  SystemClock clock;
  const Instant began = clock.now();
  call();
  return clock.now() - began;
}

/// Prepares the work, and returns the step of one client.
std::function<Duration()> step_for(Store& store, const std::string& work, size_t client) {
  if (work == "renew" || work == "rewrite")
    return std::bind_front(time_of,
                           store.register_key("web/" + std::to_string(client), work == "rewrite"));
  if (work == "snapshot") {
    const bool is_loaded = store.snapshot("config") == kSnapshotKeys;
    for (size_t i = 0; i < kSnapshotKeys && !is_loaded; ++i)
      store.put("config/" + std::to_string(i), sample_value());
    return std::bind_front(time_of, [&store] {
      if (store.snapshot("config") != kSnapshotKeys) give_up("a snapshot lacks keys");
    });
  }
  if (work != "watch" || client > 0) give_up("the work is unknown, or takes only one client");
  const auto seen = std::make_shared<std::counting_semaphore<>>(0);
  std::thread([&store, seen] { store.watch("bell", seen.get()); }).detach();
  seen->acquire();
  return [&store, seen, number = system_entropy()] mutable {
    std::future<void> stored;
    const Duration took = time_of([&] {
      stored =
          std::async(std::launch::async, [&] { store.put("bell/key", std::to_string(++number)); });
      seen->acquire();
    });
    stored.get();
    // The next change shall find the watcher idle.
    std::this_thread::sleep_for(10ms);
    return took;
  };
}

}  // namespace
}  // namespace kv

int main(int argc, char** argv) {
  if (argc != 5) kv::give_up("it needs a store, a kind of work, clients and seconds");
  std::unique_ptr<kv::Store> store;
  if (std::string(argv[1]) == "kv") {
    store = std::make_unique<kv::KvStore>();
  } else {
    store = std::make_unique<kv::EtcdStore>(argv[1]);
  }
  const std::chrono::seconds time(std::strtoul(argv[4], nullptr, 10));
  std::vector<std::function<kv::Duration()>> steps(std::strtoul(argv[3], nullptr, 10));
  for (size_t client = 0; client < steps.size(); ++client)
    steps[client] = kv::step_for(*store, argv[2], client);

  kv::Histogram took;
  const kv::Duration all = kv::time_of([&] {
    std::vector<std::future<kv::Histogram>> clients;
    clients.reserve(steps.size());
    for (const auto& step : steps)
      clients.push_back(std::async(std::launch::async, kv::repeat, time, step));
    for (auto& client : clients) took.merge(client.get());
  });
  const auto microseconds = [&took](double share) {
    return kv::seconds_of(took.percentile(share)) * 1e6;
  };
  std::println(R"({{"ops_per_second":{:.0f},"p50_us":{:.1f},"p99_us":{:.1f}}})",
               static_cast<double>(took.count()) / kv::seconds_of(all), microseconds(0.5),
               microseconds(0.99));
  // The watcher's thread still uses the store.
  static_cast<void>(std::fflush(stdout));
  std::_Exit(0);
}
