// The yardstick beside kv-bench: the same work on an etcd cluster, over gRPC. Gets are
// linearizable, as they are by default. One thread, C operations in flight, and at least a
// connection to each member.
//
// usage: etcd_bench ADDRESS[,ADDRESS…] put|get|transfer CLIENTS SECONDS RECORDS VALUE_BYTES
// CONNECTIONS Prints one JSON object: ops_per_second, p50_us, p99_us, max_us.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include <grpcpp/grpcpp.h>
#include <kv.grpc.pb.h>

#include "libkv/base/histogram.h"
#include "libkv/base/posix_environment.h"
#include "libkv/base/random.h"
#include "libkv/cli/setting_text.h"

namespace {

using Member = etcdserverpb::KV::Stub;

class Bench {
 public:
  Bench(const std::string& addresses, const std::string& work, uint64_t records, size_t value_bytes,
        size_t connections)
      : puts_(work == "put"),
        transfers_(work == "transfer"),
        records_(records),
        value_(value_bytes, 'v') {
    grpc::ChannelArguments apart;  // Channels to one address would share a connection.
    apart.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    const auto all = kv::split_list(addresses);
    for (size_t i = 0; i < std::max(connections, all.size()); ++i)
      members_.push_back(etcdserverpb::KV::NewStub(grpc::CreateCustomChannel(
          all[i % all.size()], grpc::InsecureChannelCredentials(), apart)));
  }

  void run(size_t clients, kv::Duration time) {
    std::vector<Call> calls(clients);
    const kv::Instant begun = clock_.now();
    for (size_t i = 0; i < clients; ++i) begin(calls[i], *members_[i % members_.size()]);
    size_t in_flight = clients;
    void* tag = nullptr;
    bool is_whole = false;
    while (in_flight > 0 && queue_.Next(&tag, &is_whole)) {
      Call& call = *static_cast<Call*>(tag);
      const kv::Instant now = clock_.now();
      if (!call.status.ok()) {
        std::fprintf(stderr, "etcd: %s\n", call.status.error_message().c_str());
        std::exit(3);
      }
      if (transfers_ && (call.reads || !call.transacted.succeeded())) {
        transact(call, !call.reads);
        continue;
      }
      took_.record(now - call.began);
      ++done_;
      if (now - begun < time)
        begin(call, *call.member);
      else
        --in_flight;
    }
    const auto microseconds = [](kv::Duration took) {
      return static_cast<double>(took.count()) / 1e3;
    };
    std::printf("{\"ops_per_second\":%.0f,\"p50_us\":%.1f,\"p99_us\":%.1f,\"max_us\":%.1f}\n",
                static_cast<double>(done_) / kv::seconds_of(clock_.now() - begun),
                microseconds(took_.percentile(0.5)), microseconds(took_.percentile(0.99)),
                microseconds(took_.max()));
  }

 private:
  struct Call {
    Member* member = nullptr;
    std::unique_ptr<grpc::ClientContext> context;
    std::unique_ptr<grpc::ClientAsyncResponseReader<etcdserverpb::PutResponse>> put;
    std::unique_ptr<grpc::ClientAsyncResponseReader<etcdserverpb::RangeResponse>> range;
    etcdserverpb::PutResponse stored;
    etcdserverpb::RangeResponse found;
    std::unique_ptr<grpc::ClientAsyncResponseReader<etcdserverpb::TxnResponse>> txn;
    etcdserverpb::TxnResponse transacted;
    std::string pair[2];
    bool reads = false;
    grpc::Status status;
    kv::Instant began{};
  };

  /// Reads the call's two keys, or writes them if they are still as they were read.
  void transact(Call& call, bool reads) {
    etcdserverpb::TxnRequest request;
    for (int i = 0; i < 2; ++i) {
      if (reads) {
        request.add_success()->mutable_request_range()->set_key(call.pair[i]);
        continue;
      }
      const auto& found = call.transacted.responses(i).response_range().kvs();
      auto* compare = request.add_compare();
      compare->set_target(2);
      compare->set_key(call.pair[i]);
      compare->set_mod_revision(found.empty() ? 0 : found[0].mod_revision());
      auto* put = request.add_success()->mutable_request_put();
      put->set_key(call.pair[i]);
      put->set_value(value_);
    }
    call.reads = reads;
    call.context = std::make_unique<grpc::ClientContext>();
    call.txn = call.member->AsyncTxn(call.context.get(), request, &queue_);
    call.txn->Finish(&call.transacted, &call.status, &call);
  }

  void begin(Call& call, Member& member) {
    call.member = &member;
    call.context = std::make_unique<grpc::ClientContext>();
    call.began = clock_.now();
    const uint64_t record = random_.below(records_);
    const std::string key = "user" + std::to_string(record);
    if (transfers_) {
      call.pair[0] = key;
      call.pair[1] = "user" + std::to_string((record + 1 + random_.below(records_ - 1)) % records_);
      transact(call, true);
    } else if (puts_) {
      etcdserverpb::PutRequest request;
      request.set_key(key);
      request.set_value(value_);
      call.put = member.AsyncPut(call.context.get(), request, &queue_);
      call.put->Finish(&call.stored, &call.status, &call);
    } else {
      etcdserverpb::RangeRequest request;
      request.set_key(key);
      call.range = member.AsyncRange(call.context.get(), request, &queue_);
      call.range->Finish(&call.found, &call.status, &call);
    }
  }

  const bool puts_, transfers_;
  const uint64_t records_;
  const std::string value_;
  std::vector<std::unique_ptr<Member>> members_;
  grpc::CompletionQueue queue_;
  kv::SystemClock clock_;
  kv::Random random_{1};
  kv::Histogram took_;
  uint64_t done_ = 0;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 8) {
    std::fprintf(stderr,
                 "usage: etcd_bench ADDRESS[,…] put|get|transfer CLIENTS SECONDS RECORDS "
                 "VALUE_BYTES CONNECTIONS\n");
    return 2;
  }
  const auto number = [&](int at) { return std::strtoull(argv[at], nullptr, 10); };
  Bench(argv[1], argv[2], number(5), number(6), number(7))
      .run(number(3), std::chrono::seconds(number(4)));
}
