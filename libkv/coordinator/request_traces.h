// Traces of requests whose clients want them (kv-get --trace): which member was asked for what, and
// when, and when it answered. Other requests pay for a look at an empty map.
//
// A linearizable request may go on in another operation: its trace goes with it.
//
// Pure. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "libkv/coordinator/plan/coordinator_actions.h"
#include "libkv/transport/transport.h"

namespace kv {

class RequestTraces {
 public:
  /// An operation may serve several requests. One that had a trace in the operation that ended last
  /// goes on with that.
  void begin(uint64_t operation, PeerId client, msg::RequestId request, Instant now);
  bool any() const { return !traces_.empty(); }
  void asked(uint64_t operation, const std::vector<ToNode>& requests, Instant now);
  /// A mint is answered twice: the later one counts. One that could not be sent is *unavailable*.
  void answered(uint64_t operation, msg::RequestId id, Answer answer, Instant now);
  /// The client is told this before its answer. None: it did not ask.
  std::optional<msg::Traced> take(uint64_t operation, PeerId client, msg::RequestId request,
                                  Instant now);
  void end(uint64_t operation);

 private:
  struct Step {
    msg::RequestId id = 0;
    MemberNumber member = 0;
    const char* what = "";
    Instant asked{};
    std::optional<Instant> answered;
    Answer answer = Answer::ok;
  };
  struct Request {
    PeerId client = PeerId::none;
    msg::RequestId id = 0;
    Instant begun{};
  };
  struct Trace {
    std::vector<Request> requests;
    std::vector<Step> steps;
  };
  static std::vector<Request>::iterator find(Trace& trace, PeerId client, msg::RequestId request);

  std::map<uint64_t, Trace> traces_;
  Trace ended_;  ///< With the requests that were not answered.
};

}  // namespace kv
