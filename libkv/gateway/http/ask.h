// Lets a task send a request through a ClusterLink, and await the reply. Not thread-safe.
#pragma once

#include <memory>
#include <utility>

#include "libkv/base/scheduler.h"
#include "libkv/gateway/cluster_link.h"

namespace kv::http {

/// If the task is cancelled, the request goes on, and its reply is discarded.
inline Task<ClientReply> ask(ClusterLink& link, Scheduler& scheduler, ClientMessage request) {
  struct Call {
    ClientReply reply;
    Signal answered;
  };
  const auto call = std::make_shared<Call>();
  link.send(std::move(request), [call](ClientReply reply) {
    call->reply = std::move(reply);
    call->answered.notify();
  });
  co_await scheduler.wait(call->answered);
  co_return std::move(call->reply);
}

}  // namespace kv::http
