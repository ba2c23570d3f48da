// The part of Client that asks a coordinator's administration, on a connection of its own.

#include <optional>
#include <utility>

#include <poll.h>

#include "libkv/client/client.h"

namespace kv {

namespace {

/// Receives the answer to one question.
class AwaitedAnswer {
 public:
  explicit AwaitedAnswer(msg::RequestId id) : id_(id) {}
  void on(msg::Told&& told) {
    if (told.id == id_) told_ = std::move(told);
  }
  std::optional<msg::Told>& told() { return told_; }

 private:
  msg::RequestId id_;
  std::optional<msg::Told> told_;
};

}  // namespace

Result<msg::Told> Client::ask(const Endpoint& endpoint, const std::string& verb, Report arguments,
                              Duration timeout, bool* is_unsent) {
  if (AdminNetwork* network = admin_network())
    return std::move(network->ask({{endpoint, verb, std::move(arguments)}}, timeout).front());
  const Instant deadline = clock_.now() + timeout;
  auto connected = ZmtpConnection::connect(endpoint, clock_, deadline, {.curve = options_.keys});
  if (is_unsent != nullptr) *is_unsent = !connected;
  KV_ASSIGN(const auto link, std::move(connected));
  msg::Ask ask{random_.next(), timeout, verb, std::move(arguments)};
  FrameBuilder builder;
  builder.add(ask);
  KV_TRY(link->send(builder.take({}).view(), deadline));
  AwaitedAnswer receiver(ask.id);
  while (!receiver.told()) {
    KV_ASSIGN(const Frame frame, link->receive(deadline));
    FrameParser parser(frame);
    KV_TRY(parser.for_each(receiver));
  }
  return std::move(*receiver.told());
}

void Client::sleep(Duration time) const {
  if (AdminNetwork* network = admin_network()) return network->sleep(time);
  ::poll(nullptr, 0, static_cast<int>(time / 1ms));
}

}  // namespace kv
