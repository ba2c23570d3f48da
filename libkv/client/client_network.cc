#include "libkv/client/client_network.h"

#include <utility>

#include <poll.h>

#include "libkv/zmtp/tcp_state.h"

namespace kv {

namespace {

class ZmtpClientSocket final : public ClientSocket {
 public:
  explicit ZmtpClientSocket(std::unique_ptr<ZmtpConnection> zmtp) : zmtp_(std::move(zmtp)) {}

  Result<bool> advance() override { return zmtp_->advance(); }
  Status queue(const Frame& frame) override { return zmtp_->queue(frame); }
  Status flush() override { return zmtp_->flush(); }
  Result<std::optional<Frame>> try_receive() override { return zmtp_->try_receive(); }
  LinkState measure(Instant now) override { return zmtp_->measure(now); }

  int fd() const override { return zmtp_->fd(); }
  bool wants_write() const override { return zmtp_->wants_write(); }
  size_t unsent_bytes() const override { return zmtp_->unsent_bytes(); }
  bool is_tcp() const override { return zmtp_->is_tcp(); }
  bool is_looking_up() const override { return zmtp_->is_looking_up(); }
  const std::string& chosen_address() const override { return zmtp_->chosen_address(); }
  bool is_local() const override { return !is_tcp() || connects_to_own_address(fd()); }
  bool has_ended() const override {
    pollfd end{fd(), POLLRDHUP, 0};
    return ::poll(&end, 1, 0) > 0;
  }

 private:
  const std::unique_ptr<ZmtpConnection> zmtp_;
};

}  // namespace

Result<std::unique_ptr<ClientSocket>> begin_zmtp_socket(const Endpoint& endpoint, Clock& clock,
                                                        ZmtpOptions options) {
  KV_ASSIGN(auto zmtp, ZmtpConnection::begin(endpoint, clock, std::move(options)));
  return std::make_unique<ZmtpClientSocket>(std::move(zmtp));
}

}  // namespace kv
