// One Client for all threads of a program, so that they share its ring, its data centre and its
// connections, and their requests share frames.
//
// It has no thread of its own. One of the waiting threads drives the Client for all of them, and
// hands that job to another when its own reply has come. Thread-safe.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include <sys/types.h>

#include "libkv/base/descriptor.h"
#include "libkv/base/posix_environment.h"
#include "libkv/client/pipeline.h"

namespace kv {

class SharedClient {
 public:
  /// Many gets, or many puts. Any waiting thread may call the functions, one at a time.
  struct Batch {
    size_t count = 0;
    std::function<Result<ClientMessage>(size_t index)> request_at;
    /// Gets each request's reply, or the error of request_at().
    std::function<void(size_t index, Result<ClientReply>)> on_outcome;
    Duration gives_up_after{};  ///< See Pipeline::Options.
  };

  explicit SharedClient(ClientOptions options);

  /// Gives a write its put id, sends the request, and waits for its reply. It may be called in a
  /// child process, even if other threads were in a call at the fork.
  ClientReply run(ClientMessage request);
  /// The same for a batch, through a pipeline.
  void run_many(Batch batch);
  /// Other threads may call only its now(), sleep(), contacts() and keys().
  const Client& client() const { return client_; }
  const ClientOptions& options() const { return options_; }

 private:
  struct Call {
    std::optional<ClientMessage> request;  ///< Until it is started.
    std::optional<ClientReply> reply;
    Batch batch;
    std::shared_ptr<Pipeline> pipeline;
    size_t added = 0;             ///< The batch's requests that were made.
    std::vector<size_t> indices;  ///< Of those that went into the pipeline.
    bool is_done = false;
    std::condition_variable changed;
  };
  class Place;

  void adopt_process();
  void reset_after_fork(bool was_adopting);
  void wait_for(const std::shared_ptr<Call>& call);
  void start(const std::shared_ptr<Call>& call);
  bool advance_batch(Call& call);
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
