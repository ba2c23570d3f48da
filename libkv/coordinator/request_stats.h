// How a coordinator's requests have ended, and how long they took. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <variant>

#include "libkv/base/latency_counts.h"
#include "libkv/coordinator/plan/latency_profile.h"
#include "libkv/model/report.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

class RequestStats {
 public:
  void note_outcome(const ClientReply& reply);
  void note_latency(const ClientReply& reply, Duration latency);
  /// Notes both for a transaction, whose reply is that of a put.
  void note_transaction(Answer answer, Duration latency);

  /// Sets the percentiles of the most recent gets and puts.
  void report_percentiles(Report* report) const;
  /// Sets `outcomes`, and the histograms of puts, gets and scans.
  void report_details(Report* report) const;

 private:
  enum Outcome : uint8_t { ok, conflict, rejected, unknown, failed, kOutcomes };
  struct Kind {
    std::array<uint64_t, kOutcomes> outcomes{};
    LatencyCounts latencies;
    LatencyProfile recent;
  };
  static Outcome outcome_of(Answer answer, bool has_detail);

  std::array<Kind, std::variant_size_v<ClientReply> + 1>
      kinds_;  // In the variant's order, then transactions.
};

}  // namespace kv
