#include "libkv/coordinator/request_traces.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kv {

namespace {

/// An operation that asks more is told of in part.
constexpr size_t kStepsMax = 1000;

struct What {
  const char* operator()(const msg::Mint& mint) const {
    return mint.hint_for.empty() ? "mint" : "mint a hint";
  }
  const char* operator()(const msg::Merge& merge) const {
    return merge.hint_for.empty() ? "merge" : "store a hint";
  }
  const char* operator()(const msg::Read& read) const {
    return read.digest_only ? "read a digest" : "read";
  }
  const char* operator()(const msg::ScanPage&) const { return "scan"; }
  const char* operator()(const msg::Owe&) const { return "note a repair"; }
  const char* operator()(const msg::FindPut&) const { return "look for the put"; }
  const char* operator()(const msg::RegisterStep& step) const {
    if (step.verb == msg::RegisterVerb::read) return "read";
    return step.verb == msg::RegisterVerb::prepare ? "prepare" : "accept";
  }
};

}  // namespace

void RequestTraces::begin(uint64_t operation, PeerId client, msg::RequestId request, Instant now) {
  Trace& trace = traces_[operation];
  const auto before = find(ended_, client, request);
  if (before == ended_.requests.end()) return trace.requests.push_back({client, request, now});
  trace.requests.push_back(*before);
  ended_.requests.erase(before);
  std::ranges::move(std::exchange(ended_.steps, {}), std::back_inserter(trace.steps));
}

void RequestTraces::end(uint64_t operation) {
  const auto found = traces_.find(operation);
  if (found == traces_.end()) return;
  ended_ = std::move(found->second);
  traces_.erase(found);
}

std::vector<RequestTraces::Request>::iterator RequestTraces::find(Trace& trace, PeerId client,
                                                                  msg::RequestId request) {
  return std::ranges::find_if(trace.requests, [&](const Request& each) {
    return each.client == client && each.id == request;
  });
}

void RequestTraces::asked(uint64_t operation, const std::vector<ToNode>& requests, Instant now) {
  const auto found = traces_.find(operation);
  if (found == traces_.end()) return;
  for (const ToNode& request : requests) {
    if (found->second.steps.size() >= kStepsMax) return;
    const msg::RequestId id = std::visit([](const auto& m) { return m.id; }, request.message);
    found->second.steps.push_back(
        {id, request.to, std::visit(What(), request.message), now, std::nullopt, Answer::ok});
  }
}

void RequestTraces::answered(uint64_t operation, msg::RequestId id, Answer answer, Instant now) {
  const auto found = traces_.find(operation);
  if (found == traces_.end()) return;
  for (Step& step : found->second.steps) {
    if (step.id != id) continue;
    step.answered = now;
    step.answer = answer;
  }
}

std::optional<msg::Traced> RequestTraces::take(uint64_t operation, PeerId client,
                                               msg::RequestId request, Instant now) {
  const auto found = traces_.find(operation);
  if (found == traces_.end()) return std::nullopt;
  std::vector<Request>& requests = found->second.requests;
  const auto asked = find(found->second, client, request);
  if (asked == requests.end()) return std::nullopt;
  const Instant begun = asked->begun;
  requests.erase(asked);
  msg::Traced told{request, now - begun, {}};
  for (const Step& step : found->second.steps) {
    if (step.answered && *step.answered < begun) continue;
    told.steps.push_back(
        {step.member, step.what, std::max(Duration::zero(), step.asked - begun),
         step.answered ? std::max<Duration>(*step.answered - begun, 1us) : Duration::zero(),
         step.answer});
  }
  if (requests.empty()) traces_.erase(found);
  return told;
}

}  // namespace kv
