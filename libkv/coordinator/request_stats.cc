#include "libkv/coordinator/request_stats.h"

#include <string>

#include "libkv/model/latency_report.h"

namespace kv {

namespace {

constexpr const char* kRequestKindNames[] = {"put", "get", "scan", "transaction"};
constexpr const char* kOutcomeNames[] = {"ok", "conflict", "rejected", "unknown", "failed"};

}  // namespace

RequestStats::Outcome RequestStats::outcome_of(Answer answer, bool has_detail) {
  switch (answer) {
    case Answer::ok:
    case Answer::too_large:  // The client asks again, so nothing has failed.
      return ok;
    case Answer::not_found:  // With a detail, it is the keyspace that is missing.
      return has_detail ? rejected : ok;
    case Answer::conflict:
      return conflict;
    case Answer::invalid:
    case Answer::denied:
    case Answer::too_many_siblings:
      return rejected;
    case Answer::unknown:
      return unknown;
    default:
      return failed;
  }
}

void RequestStats::note_outcome(const ClientReply& reply) {
  const Outcome outcome = std::visit(
      [](const auto& done) { return outcome_of(done.answer, !done.detail.empty()); }, reply);
  ++kinds_[reply.index()].outcomes[outcome];
}

void RequestStats::note_latency(const ClientReply& reply, Duration latency) {
  kinds_[reply.index()].latencies.add(latency);
  kinds_[reply.index()].recent.add(latency);
}

void RequestStats::note_transaction(Answer answer, Duration latency) {
  ++kinds_.back().outcomes[outcome_of(answer, true)];
  kinds_.back().latencies.add(latency);
}

void RequestStats::report_percentiles(Report* report) const {
  for (const size_t kind : {1u, 0u})
    for (const unsigned percent : {50u, 99u})
      report->set(std::string(kRequestKindNames[kind]) + "_us_p" + std::to_string(percent),
                  microseconds_of(kinds_[kind].recent.percentile(percent, Duration::zero())));
}

void RequestStats::report_details(Report* report) const {
  for (size_t kind = 0; kind < kinds_.size(); ++kind) {
    const char* name = kRequestKindNames[kind];
    report_latencies(name, kinds_[kind].latencies, report);
    for (size_t outcome = 0; outcome < kOutcomes; ++outcome)
      (*report)["outcomes"][name].set(kOutcomeNames[outcome], kinds_[kind].outcomes[outcome]);
  }
}

}  // namespace kv
