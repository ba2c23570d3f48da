// Estimates the work and memory that a client's request needs, for admission
// (transport/admission_queue.h). The unit is a byte of a value. A small get takes about as much
// processor time as two kibibytes do. Pure.
#pragma once

#include <optional>
#include <string>

#include "libkv/protocol/messages/client_messages.h"
#include "libkv/transport/admission_queue.h"

namespace kv {

AdmissionQueue::Demand demand_of(const msg::ClientGet& get);
AdmissionQueue::Demand demand_of(const msg::ClientPut& put);
AdmissionQueue::Demand demand_of(const msg::ClientScan& scan);
AdmissionQueue::Demand demand_of(const msg::ClientTxn& txn);

/// Returns the window of the request, given that of its keyspace. The transactions that continue
/// holds have their own, because the other may be full of requests that wait for their locks.
template <typename Request>
uint64_t window_of(const Request& request, uint64_t keyspace) {
  if constexpr (requires { request.continues; })
    return request.continues != PutId() ? ~keyspace : keyspace;
  return keyspace;
}

/// The part of Demand::bytes that is neither key nor value.
inline constexpr size_t kWaitingRequestBytes = 1024;

/// Returns how long a request with this timeout may wait for its turn. The backlog of an overload
/// then goes within two timeouts, unless the remaining load is over two thirds of the peak.
inline Duration queue_time_max(Duration timeout) {
  return timeout / 5 * 3;
}

/// Returns the size of the reply's keys and values, or nothing if the replicas have not served it.
std::optional<size_t> served_bytes(const ClientReply& reply);

/// Returns the reply of the request's kind that refuses it.
ClientReply refusal_to(const ClientMessage& request, Answer answer, std::string detail);

}  // namespace kv
