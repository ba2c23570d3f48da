// Judges how long the live coordinators keep requests waiting after some hosts have gone dark.
//
//   kept waiting   a request took longer than the patience and kMargin, or longer than kProbesMax
//                  although the coordinator had had that time to give the dark members up
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "tests/sim/history.h"

namespace kv {

class WaitJudge {
 public:
  static constexpr Duration kMargin = 200ms;
  /// A request that needs members which are given up still asks them, for up to two short waits.
  static constexpr Duration kProbesMax = 250ms;

  /// `history` must outlive the judge.
  explicit WaitJudge(History& history) : history_(history) {}

  /// These hosts neither send nor receive anything from now on.
  void begin(std::set<SimHost> dark) { dark_ = std::move(dark); }
  /// Judges the requests that are still open, and stops.
  void end(Instant now);
  /// `what` names the request in a violation.
  void saw_request(SimHost from, SimHost to, msg::RequestId id, std::string what, Instant now);
  void saw_reply(SimHost to, msg::RequestId id, Instant now);
  /// The coordinator on `from` has asked the kv-node on `to` something.
  void saw_asked(SimHost from, SimHost to, Instant now);

 private:
  struct Request {
    SimHost coordinator = 0;
    std::string what;
    Instant sent{};
  };
  void judge(const Request& request, Instant now);

  History& history_;
  std::set<SimHost> dark_;
  std::map<std::pair<SimHost, msg::RequestId>, Request> open_;
  std::map<SimHost, Instant> first_in_vain_;  ///< When each coordinator first asked a dark member.
};

}  // namespace kv
