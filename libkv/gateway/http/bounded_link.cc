#include "libkv/gateway/http/bounded_link.h"

#include <utility>

#include "libkv/protocol/messages/transaction_request.h"

namespace kv::http {

namespace {

/// A stalled connection keeps its copy even after the put has timed out.
constexpr size_t kCopiesInFlight = 6;

/// Returns 0 for a get or scan.
size_t bytes_of_put(const ClientMessage& request) {
  constexpr size_t kOverheadBytes = 512;
  if (const auto* txn = std::get_if<msg::ClientTxn>(&request))
    return transaction_bytes(*txn) + txn->keys.size() * kOverheadBytes;
  const auto* put = std::get_if<msg::ClientPut>(&request);
  return put == nullptr ? 0 : put->key.size() + put->value.size() + kOverheadBytes;
}

}  // namespace

size_t BoundedLink::held_bytes() const {
  return waiting_bytes_ + kCopiesInFlight * sent_bytes_;
}

bool BoundedLink::has_room_for(size_t value_bytes) const {
  // One put may always wait, since a single value may be larger than the bound.
  return waiting_.empty() || held_bytes() + value_bytes <= memory_bytes_ / 4 * 3;
}

bool BoundedLink::can_start(const ClientMessage& put) const {
  return sent_bytes_ == 0 || sent_bytes_ + bytes_of_put(put) <= sent_bytes_max();
}

void BoundedLink::send(ClientMessage request, std::function<void(ClientReply)> done) {
  if (bytes_of_put(request) == 0) return next_.send(std::move(request), std::move(done));
  if (waiting_.empty() && can_start(request)) return start(std::move(request), std::move(done));
  waiting_bytes_ += bytes_of_put(request);
  waiting_.push_back({std::move(request), std::move(done), now() + timeout_});
}

void BoundedLink::start(ClientMessage put, std::function<void(ClientReply)> done) {
  const size_t bytes = bytes_of_put(put);
  sent_bytes_ += bytes;
  next_.send(std::move(put), [this, bytes, done = std::move(done)](ClientReply reply) {
    sent_bytes_ -= bytes;
    done(std::move(reply));
    start_waiting();
  });
}

/// No timer is needed: the puts in flight have earlier deadlines than those that wait.
void BoundedLink::start_waiting() {
  while (!waiting_.empty() && can_start(waiting_.front().put)) {
    Waiting first = std::move(waiting_.front());
    waiting_.pop_front();
    waiting_bytes_ -= bytes_of_put(first.put);
    const Duration left = first.deadline - now();
    std::visit([left](auto& each) { each.time_left = left; }, first.put);
    // With too little time the outcome would be unknown, which is worse than a refusal.
    if (left >= timeout_ / 4) {
      start(std::move(first.put), std::move(first.done));
    } else {
      msg::PutDone refusal;
      refusal.answer = Answer::busy;
      refusal.detail = "the gateway's earlier writes have taken too long";
      first.done(std::move(refusal));
    }
  }
}

}  // namespace kv::http
