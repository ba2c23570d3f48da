#include "tests/sim/sim_sockets.h"

#include <algorithm>
#include <deque>

#include "libkv/zmtp/tcp_state.h"

namespace kv {

/// Each socket is a process of its own, so that the coordinator sees a new peer. It plays the
/// kernel's part, which goes on while the application is idle.
class SimSockets::Socket final : public ClientSocket, public LoopHandler {
 public:
  Socket(SimSockets& owner, MemberNumber member, Endpoint endpoint)
      : owner_(owner),
        network_(owner.cluster_.network()),
        member_(member),
        endpoint_(std::move(endpoint)),
        descriptor_(owner.next_descriptor_++),
        process_(network_, owner.host_, ""),
        peer_(process_.connect(endpoint_)),
        begun_(now()),
        step_at_(begun_ + round_trip()),
        probed_at_(begun_),
        heard_at_(begun_) {
    owner_.sockets_[descriptor_] = this;
    if (!is_cut()) accept();
    process_.drive(this);
  }
  ~Socket() override { owner_.sockets_.erase(descriptor_); }

  Result<bool> advance() override {
    if (has_ended()) return closed();
    if (can_step()) {
      if (++steps_ == kHandshakeSteps) process_.note_handshake(step_at_ - round_trip() / 2);
      step_at_ = now() + round_trip();
    }
    return is_open();
  }
  Status queue(const Frame& frame) override {
    if (has_ended()) return closed();
    if (unsent_) return fail(ErrorKind::busy, "the socket is full");
    unsent_ = frame;
    return flush();
  }
  Status flush() override {
    if (has_ended()) return closed();
    if (!unsent_ || is_full()) return {};
    owner_.observer_.on_written(member_, *unsent_);
    if (coordinator() != nullptr) process_.send(peer_, *unsent_);
    unsent_.reset();
    return {};
  }
  Result<std::optional<Frame>> try_receive() override {
    if (arrived_.empty() && has_ended()) return closed();
    if (arrived_.empty()) return std::nullopt;
    Frame frame = std::move(arrived_.front());
    arrived_.pop_front();
    owner_.observer_.on_read(member_, frame);
    return frame;
  }
  LinkState measure(Instant time) override {
    LinkState link = process_.measure(peer_, time);
    link.round_trip = round_trip();
    return link;
  }

  int fd() const override { return descriptor_; }
  bool wants_write() const override { return unsent_.has_value(); }
  size_t unsent_bytes() const override { return unsent_ ? unsent_->size() : 0; }
  bool is_tcp() const override { return true; }
  bool is_looking_up() const override { return false; }
  const std::string& chosen_address() const override { return address_; }
  bool is_local() const override { return false; }
  bool has_ended() const override {
    const bool is_reset =
        accepted_by_ && coordinator() == nullptr && !is_cut() && now() >= begun_ + round_trip();
    return has_timed_out_ || is_reset ||
           network_.has_broken(process_.id(), accepted_by_.value_or(0));
  }

  bool is_ready() const { return !arrived_.empty() || has_ended() || can_step(); }
  Instant next_step() const { return !is_open() && step_at_ > now() ? step_at_ : Instant::max(); }

  void on_frame(PeerId /*from*/, Frame frame, Instant /*now*/) override {
    if (has_timed_out_) return;
    arrived_.push_back(std::move(frame));
    owner_.observer_.on_arrival();
  }
  Instant next_wake() const override { return probed_at_ + 1s; }
  void on_tick(Instant time) override {
    probed_at_ = time;
    if (!is_cut()) heard_at_ = time;
    if (!is_cut() && !accepted_by_) accept();
    has_timed_out_ = has_ended() || time - heard_at_ >= kTcpSilenceMax ||
                     (!is_open() && time - begun_ >= kHandshakeMax);
  }
  void end_of_turn(Instant /*now*/) override {}

 private:
  static constexpr int kHandshakeSteps = 4;
  /// libzmq then closes the connection.
  static constexpr Duration kHandshakeMax = 30s;

  Instant now() const { return network_.scheduler().now(); }
  Duration round_trip() const { return 2 * network_.distance(owner_.host_, member_) + 200us; }
  bool is_open() const { return steps_ == kHandshakeSteps; }
  bool is_cut() const { return network_.is_cut(owner_.host_, member_); }
  void accept() {
    const SimProcess* listener = network_.listener(endpoint_);
    accepted_by_ = listener != nullptr && listener->admits_connection() ? listener->id() : 0;
  }
  /// Returns the process that has accepted the connection, if it still runs.
  const SimProcess* coordinator() const {
    const SimProcess* listener = network_.listener(endpoint_);
    return listener != nullptr && accepted_by_ == listener->id() ? listener : nullptr;
  }
  bool is_full() const {
    const size_t bytes_max = owner_.options_.buffer_bytes;
    return bytes_max != 0 && (process_.unsent_bytes(peer_) >= bytes_max ||
                              (coordinator() != nullptr && coordinator()->is_stalled(now())));
  }
  bool can_step() const {
    return !is_open() && now() >= step_at_ && !is_cut() && coordinator() != nullptr &&
           !coordinator()->is_stalled(now());
  }
  std::unexpected<Error> closed() const {
    return fail(ErrorKind::unavailable, endpoint_ + ": closed or refused");
  }

  SimSockets& owner_;
  SimNetwork& network_;
  const MemberNumber member_;
  const Endpoint endpoint_;
  const std::string address_;
  const int descriptor_;
  SimProcess process_;
  const PeerId peer_;
  const Instant begun_;
  Instant step_at_, probed_at_, heard_at_;
  std::optional<uint64_t> accepted_by_;  // 0: it was refused.
  int steps_ = 0;
  bool has_timed_out_ = false;
  std::deque<Frame> arrived_;
  std::optional<Frame> unsent_;  // It leaves only in a call of the client.
};

Result<std::unique_ptr<ClientSocket>> SimSockets::begin(const Endpoint& endpoint) {
  for (const auto& member : cluster_.members())
    if (member->info().endpoint(DaemonKind::coordinator) == endpoint)
      return std::make_unique<Socket>(*this, member->number(), endpoint);
  return fail(ErrorKind::invalid, endpoint + ": no member has this endpoint");
}

void SimSockets::poll(std::span<pollfd> awaited) const {
  for (pollfd& each : awaited) each.revents = sockets_.at(each.fd)->is_ready() ? POLLIN : 0;
}

Instant SimSockets::next_step() const {
  Instant next = Instant::max();
  for (const auto& [descriptor, socket] : sockets_) next = std::min(next, socket->next_step());
  return next;
}

}  // namespace kv
