// One Client for all threads of a program, so that they share its ring, its data centre and its
// connections, and their requests share frames.
//
// It has no thread of its own. One of the waiting threads drives the Client for all of them, and
// hands that job to another when its own reply has come. Thread-safe.
#pragma once

#include <atomic>
#include <condition_variable>
#include <list>
#include <memory>
#include <mutex>
#include <optional>

#include <sys/types.h>

#include "libkv/base/descriptor.h"
#include "libkv/base/posix_environment.h"
#include "libkv/client/client.h"

namespace kv {

class SharedClient {
 public:
  explicit SharedClient(ClientOptions options);

  /// Gives a write its put id, sends the request, and waits for its reply. It may be called in a
  /// child process, even if other threads were in a call at the fork.
  ClientReply run(ClientMessage request);
  /// Other threads may call only its now() and sleep().
  const Client& client() const { return client_; }

 private:
  struct Call {
    std::optional<ClientMessage> request;  ///< Until it is started.
    std::optional<ClientReply> reply;
    std::condition_variable changed;
  };
  class Place;

  void adopt_process();
  void reset_after_fork(bool was_adopting);
  void drive(std::unique_lock<std::mutex>& lock);

  SystemClock clock_;
  const ClientOptions options_;
  Client client_;
  std::mutex mutex_;  ///< Guards the members below, and the calls.
  /// The thread of the first one drives the client.
  std::list<std::shared_ptr<Call>> calls_;
  Descriptor wake_;  ///< An eventfd, which ends the driver's poll.
  bool is_woken_ = false;
  /// The process that uses the members above. It is negated while that process adopts them.
  std::atomic<pid_t> process_;
};

}  // namespace kv
