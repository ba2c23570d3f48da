#include "libkv/wire/request_cost.h"

#include <algorithm>

#include "libkv/protocol/messages/transaction_request.h"

namespace kv {

namespace {

constexpr size_t kGetCost = 2U << 10, kPutCost = 4U << 10, kLockCost = 8U << 10;
constexpr size_t kScanCost = 32U << 10;

size_t payload_of(const msg::GetDone& done) {
  return done.record.value_bytes();
}

template <typename Done>
size_t payload_of(const Done& done) {
  size_t bytes = 0;
  for (const msg::KeyRecord& each : done.records)
    bytes += each.key.size() + each.record.value_bytes() + each.packed.size();
  return bytes;
}

}  // namespace

AdmissionQueue::Demand demand_of(const msg::ClientGet& get) {
  return {kGetCost + get.key.size(), kWaitingRequestBytes + get.key.size(), 1};
}

AdmissionQueue::Demand demand_of(const msg::ClientPut& put) {
  const size_t bytes = put.key.size() + put.value.size();
  return {kPutCost + bytes, kWaitingRequestBytes + bytes};
}

AdmissionQueue::Demand demand_of(const msg::ClientScan& scan) {
  return {kScanCost, kWaitingRequestBytes + scan.from.size() + scan.to.size(), 1, true};
}

AdmissionQueue::Demand demand_of(const msg::ClientTxn& txn) {
  const size_t bytes = transaction_bytes(txn);
  const auto reads = std::ranges::count(txn.keys, msg::TxnAction::read, &msg::TxnKey::action);
  return {txn.keys.size() * (writes(txn) ? kLockCost : 2 * kGetCost) + bytes,
          kWaitingRequestBytes + txn.keys.size() * sizeof(msg::TxnKey) + bytes,
          static_cast<uint32_t>(reads)};
}

std::optional<size_t> served_bytes(const ClientReply& reply) {
  return std::visit(
      [](const auto& done) -> std::optional<size_t> {
        // With a detail, *not_found* means that the keyspace is missing.
        const bool is_served = done.answer == Answer::ok || done.answer == Answer::conflict ||
                               done.answer == Answer::too_large ||
                               (done.answer == Answer::not_found && done.detail.empty());
        return is_served ? std::optional(payload_of(done)) : std::nullopt;
      },
      reply);
}

ClientReply refusal_to(const ClientMessage& request, Answer answer, std::string detail) {
  ClientReply reply;
  if (std::holds_alternative<msg::ClientGet>(request)) reply = msg::GetDone();
  if (std::holds_alternative<msg::ClientScan>(request)) reply = msg::ScanDone();
  const msg::RequestId id = std::visit([](const auto& each) { return each.id; }, request);
  std::visit(
      [&](auto& done) {
        done.id = id;
        done.answer = answer;
        done.detail = std::move(detail);
      },
      reply);
  return reply;
}

}  // namespace kv
