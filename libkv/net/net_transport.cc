#include "libkv/net/net_transport.h"

#include <utility>

namespace kv {

namespace {

bool is_local(uint64_t token) {
  return (token & LocalTransport::kLocalBit) != 0;
}

bool is_local(const Endpoint& endpoint) {
  return endpoint.starts_with("ipc:");
}

}  // namespace

Status NetTransport::bind(const Endpoint& endpoint, std::optional<ListenPlan> plan) {
  return is_local(endpoint) ? local_.bind(endpoint) : zmq_.bind(endpoint, std::move(plan));
}

PeerId NetTransport::connect(const Endpoint& endpoint) {
  if (is_local(endpoint)) return local_.connect(endpoint);
  const PeerId peer = zmq_.connect(endpoint);
  if (peer != PeerId::none && std::ranges::count(member_endpoints_, endpoint) > 0 &&
      std::ranges::count(shortcuts_, peer, &Shortcut::tcp) == 0)
    shortcuts_.push_back({peer, local_.connect_shortcut(endpoint)});
  return peer;
}

PeerId NetTransport::way_to(PeerId peer) const {
  const auto shortcut = std::ranges::find(shortcuts_, peer, &Shortcut::tcp);
  return shortcut != shortcuts_.end() && local_.is_open(shortcut->local) ? shortcut->local : peer;
}

Transport& NetTransport::of(PeerId peer) {
  if (is_local(static_cast<uint64_t>(peer))) return local_;
  return zmq_;
}

void NetTransport::disconnect(PeerId peer) {
  of(peer).disconnect(peer);
  const auto shortcut = std::ranges::find(shortcuts_, peer, &Shortcut::tcp);
  if (shortcut == shortcuts_.end()) return;
  local_.disconnect(shortcut->local);
  shortcuts_.erase(shortcut);
}

bool NetTransport::send(PeerId peer, Frame frame) {
  peer = way_to(peer);
  return of(peer).send(peer, std::move(frame));
}

size_t NetTransport::unsent_bytes(PeerId peer) const {
  peer = way_to(peer);
  if (is_local(static_cast<uint64_t>(peer))) return local_.unsent_bytes(peer);
  return zmq_.unsent_bytes(peer);
}

bool NetTransport::is_dead(PeerId peer) const {
  return is_local(static_cast<uint64_t>(peer)) && local_.is_dead(peer);
}

bool NetTransport::is_away(PeerId peer) const {
  peer = way_to(peer);
  return is_local(static_cast<uint64_t>(peer)) ? local_.is_away(peer) : zmq_.is_away(peer);
}

ConnectionLimit NetTransport::connection_limit() const {
  const ConnectionLimit tcp = zmq_.connection_limit();
  const ConnectionLimit local = local_.connection_limit();
  const char* const separator = tcp.closed > 0 && local.closed > 0 ? ", or of " : "";
  return {tcp.closed + local.closed, tcp.text + separator + local.text};
}

bool NetTransport::refuses_key(PeerId peer) const {
  return !is_local(static_cast<uint64_t>(peer)) && zmq_.refuses_key(peer);
}

std::string NetTransport::key_of(PeerId peer) const {
  return is_local(static_cast<uint64_t>(peer)) ? std::string() : zmq_.key_of(peer);
}

std::optional<Duration> NetTransport::connection_age(PeerId peer) const {
  return is_local(static_cast<uint64_t>(peer)) ? std::nullopt : zmq_.connection_age(peer);
}

void NetTransport::mark_ready(uint64_t token) {
  if (is_local(token))
    local_.mark_ready(token);
  else
    zmq_.mark_readable(token);
}

/// Delivers what comes back over a shortcut under the peer that the caller knows.
class NetTransport::ShortcutReplies final : public FrameHandler {
 public:
  ShortcutReplies(const std::vector<Shortcut>& shortcuts, FrameHandler& handler)
      : shortcuts_(shortcuts), handler_(handler) {}

  void on_frame(PeerId from, Frame frame, Instant now) override {
    const auto shortcut = std::ranges::find(shortcuts_, from, &Shortcut::local);
    handler_.on_frame(shortcut != shortcuts_.end() ? shortcut->tcp : from, std::move(frame), now);
  }

 private:
  const std::vector<Shortcut>& shortcuts_;
  FrameHandler& handler_;
};

size_t NetTransport::receive(FrameHandler& handler, Instant now, const ReceiveBudget& budget) {
  ShortcutReplies replies(shortcuts_, handler);
  return local_.receive(replies, now, budget) + zmq_.receive(handler, now, budget);
}

bool NetTransport::settle() {
  const bool local = local_.settle();
  const bool zmq = zmq_.settle();
  return local || zmq;
}

}  // namespace kv
