// Admin commands ask daemons and pause through this interface. A client uses sockets
// and real time unless it is given one of these. The simulator gives it one, and so runs the
// commands' own code against a simulated cluster.
#pragma once

#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/base/time.h"
#include "libkv/model/report.h"
#include "libkv/protocol/messages/admin_messages.h"
#include "libkv/transport/transport.h"

namespace kv {

struct Question {
  Endpoint endpoint;
  std::string verb;
  Report arguments;
};

class AdminNetwork {
 public:
  virtual ~AdminNetwork() = default;

  /// Asks all at once, and returns the answers in the order of the questions.
  virtual std::vector<Result<msg::Told>> ask(const std::vector<Question>& questions,
                                             Duration timeout) = 0;
  /// Sends a frame on a connection of its own, and returns the first frame that comes back.
  virtual Result<Frame> exchange(const Endpoint& endpoint, Frame frame, Instant deadline) = 0;
  virtual void sleep(Duration time) = 0;
};

}  // namespace kv
