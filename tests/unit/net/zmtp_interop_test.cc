// The zmtp client against both servers: LocalTransport's over ipc, libzmq's ROUTER over tcp.
#include <deque>
#include <optional>

#include <gtest/gtest.h>
#include <poll.h>
#include <zmq.hpp>

#include "libkv/base/random.h"
#include "libkv/net/encrypted_copy.h"
#include "libkv/zmtp/zmtp_connection.h"
#include "tests/unit/net/loop_fixture.h"

namespace kv {
namespace {

class ZmtpInterop : public EitherTransport {
 protected:
  std::unique_ptr<ZmtpConnection> connected(const Endpoint& endpoint, ZmtpOptions options = {}) {
    auto connection = ZmtpConnection::connect(endpoint, clock, clock.limit(), options);
    EXPECT_TRUE(connection) << connection.error().what;
    return connection ? std::move(*connection) : nullptr;
  }
  /// A PING makes the socket readable though no message comes; each must be taken for what it is.
  /// Servers of version 0.2.0 send them.
  void answers_pings(const std::string& secret_key, const ZmtpOptions& client_options) {
    zmq::context_t context;
    zmq::socket_t server(context, zmq::socket_type::router);
    server.set(zmq::sockopt::heartbeat_ivl, 5);
    server.set(zmq::sockopt::heartbeat_timeout, 1000);
    server.set(zmq::sockopt::rcvtimeo, 20'000);
    if (!secret_key.empty()) {
      server.set(zmq::sockopt::curve_server, true);
      server.set(zmq::sockopt::curve_secretkey, secret_key);
    }
    server.bind(endpoint("s"));
    const auto client = connected(endpoint("s"), client_options);
    ASSERT_TRUE(client);
    for (int pings = 0; pings < 5; ++pings) {
      pollfd waiting{client->fd(), POLLIN, 0};
      ASSERT_EQ(poll(&waiting, 1, 20'000), 1);
      const auto nothing = client->try_receive();
      ASSERT_TRUE(nothing) << nothing.error().what;
      ASSERT_FALSE(nothing->has_value());
    }
    ASSERT_TRUE(client->send("x", clock.limit()));
    zmq::message_t sender, request;
    ASSERT_TRUE(server.recv(sender) && server.recv(request));
    server.send(sender, zmq::send_flags::sndmore);
    server.send(request, zmq::send_flags::none);
    EXPECT_EQ(client->receive(clock.limit())->view(), "x");
  }
  SteadyClock clock;
};

TEST_P(ZmtpInterop, FramesOfAllSizesComeBack) {
  EchoServer server(endpoint("s"));
  const auto client = connected(endpoint("s"));
  ASSERT_TRUE(client);
  for (const size_t size : {0u, 1u, 255u, 256u, 65'000u, 65'536u, 70'000u, 3'000'000u}) {
    std::string bytes(size, static_cast<char>('a' + size % 26));
    ASSERT_TRUE(client->send(bytes, clock.limit()));
    const auto back = client->receive(clock.limit());
    ASSERT_TRUE(back) << back.error().what;
    EXPECT_TRUE(back->view() == bytes) << size;
  }
}

TEST_P(ZmtpInterop, StreamsBothWaysWithoutADeadlock) {
  EchoServer server(endpoint("s"));
  const auto client = connected(endpoint("s"), {.unsent_bytes_max = 50'000});
  ASSERT_TRUE(client);
  const size_t total = 3000;
  const size_t window = 1000;  // Below the ROUTER's high-water mark, which would drop answers.
  size_t queued = 0;
  size_t received = 0;
  bool was_busy = false;
  while (received < total) {
    while (queued < total && queued - received < window) {
      // Some are larger than all that may wait: those are lent.
      const size_t dots = queued % 97 == 0 ? 120'000 : 5000;
      const Status taken = client->queue(Frame(std::to_string(queued) + std::string(dots, '.')));
      if (!taken) {
        ASSERT_EQ(taken.error().kind, ErrorKind::busy);
        was_busy = true;
        break;
      }
      ++queued;
    }
    ASSERT_TRUE(client->flush());
    pollfd waiting{client->fd(), POLLIN, 0};
    if (client->wants_write()) waiting.events |= POLLOUT;
    ASSERT_EQ(poll(&waiting, 1, 20'000), 1);
    for (;;) {
      auto frame = client->try_receive();
      ASSERT_TRUE(frame) << frame.error().what;
      if (!*frame) break;
      const std::string expected = std::to_string(received) + ".";
      ASSERT_EQ((*frame)->view().substr(0, expected.size()), expected);
      ++received;
    }
  }
  EXPECT_TRUE(was_busy);
}

TEST_P(ZmtpInterop, HeldFramesStayWholeWhileMoreArrive) {
  EchoServer server(endpoint("s"));
  const auto client = connected(endpoint("s"));
  ASSERT_TRUE(client);
  std::deque<Frame> held;
  for (int i = 0; i < 500; ++i) {
    const std::string bytes(static_cast<size_t>(i) * 7, static_cast<char>('a' + i % 26));
    ASSERT_TRUE(client->send(bytes, clock.limit()));
    held.push_back(*client->receive(clock.limit()));
  }
  for (size_t i = 0; i < held.size(); ++i)
    EXPECT_TRUE(held[i].view() == std::string(i * 7, static_cast<char>('a' + i % 26))) << i;
}

TEST_P(ZmtpInterop, TheServersEndIsAnErrorThatStays) {
  auto server = std::make_optional<EchoServer>(endpoint("s"));
  const auto client = connected(endpoint("s"));
  ASSERT_TRUE(client);
  server.reset();
  const auto received = client->receive(clock.limit());
  ASSERT_FALSE(received);
  EXPECT_EQ(received.error().kind, ErrorKind::unavailable);
  EXPECT_EQ(received.error().what, endpoint("s") + ": the connection was closed by the peer");
  EXPECT_EQ(client->send("x", clock.limit()).error().what, received.error().what);
}

TEST_P(ZmtpInterop, WhatTheServerRefusesClosesTheConnection) {
  EventLoopOptions small;
  small.net.frame_bytes_max = 1000;
  EchoServer server(endpoint("s"), small);
  const auto client = connected(endpoint("s"));
  ASSERT_TRUE(client);
  ASSERT_TRUE(client->send(std::string(1001, 'x'), clock.limit()));
  EXPECT_EQ(client->receive(clock.limit()).error().kind, ErrorKind::unavailable);
}

/// What there is only over tcp: names, and the PINGs of libzmq.
class ZmtpOverTcp : public ZmtpInterop {};

TEST_P(ZmtpOverTcp, PingsOfTheServerAreAnswered) {
  answers_pings({}, {});
}

TEST_P(ZmtpInterop, ManyClientsAtOnce) {
  EchoServer server(endpoint("s"));
  std::vector<std::unique_ptr<ZmtpConnection>> clients;
  for (int i = 0; i < 100; ++i) {
    clients.push_back(connected(endpoint("s")));
    ASSERT_TRUE(clients.back());
    ASSERT_TRUE(clients.back()->send(std::to_string(i), clock.limit()));
  }
  for (size_t i = 0; i < clients.size(); ++i)
    EXPECT_EQ(clients[i]->receive(clock.limit())->view(), std::to_string(i));
}

TEST_P(ZmtpOverTcp, LocalhostIsThisHost) {
  EchoServer server(endpoint("s"));
  Endpoint by_name = endpoint("s");
  by_name.replace(by_name.find("127.0.0.1"), 9, "localhost");
  const auto client = connected(by_name);
  ASSERT_TRUE(client);
  ASSERT_TRUE(client->send("x", clock.limit()));
  EXPECT_EQ(client->receive(clock.limit())->view(), "x");
}

TEST_P(ZmtpOverTcp, LocalhostCanBeBound) {
  Endpoint by_name = endpoint("s");
  by_name.replace(by_name.find("127.0.0.1"), 9, "localhost");
  EchoServer server(by_name);
  const auto client = connected(endpoint("s"));
  ASSERT_TRUE(client);
  ASSERT_TRUE(client->send("x", clock.limit()));
  EXPECT_EQ(client->receive(clock.limit())->view(), "x");
}

/// The client's CURVE against libzmq's.
class Encrypted : public ZmtpInterop {
 protected:
  EventLoopOptions server_options() const {
    EventLoopOptions options;
    options.net.keys = cluster;
    return options;
  }
  ZmtpOptions with(const KeyPair& own, const std::string& server_key) const {
    ZmtpOptions options;
    options.curve = {server_key, own};
    return options;
  }
  const KeyPair cluster = new_key_pair();
};

TEST_P(Encrypted, FramesOfAllSizesComeBack) {
  EchoServer server(endpoint("s"), server_options());
  const auto client = connected(endpoint("s"), with(cluster, cluster.public_key));
  ASSERT_TRUE(client);
  for (const size_t size : {0u, 1u, 222u, 223u, 65'536u, 3'000'000u}) {
    const std::string bytes(size, static_cast<char>('a' + size % 26));
    ASSERT_TRUE(client->send(bytes, clock.limit()));
    const auto back = client->receive(clock.limit());
    ASSERT_TRUE(back) << back.error().what;
    EXPECT_TRUE(back->view() == bytes) << size;
  }
}

TEST_P(Encrypted, PingsOfTheServerAreAnswered) {
  answers_pings(cluster.secret_key, with(cluster, cluster.public_key));
}

TEST_P(Encrypted, NobodyElseIsLetIn) {
  EchoServer server(endpoint("s"), server_options());
  const KeyPair other = new_key_pair();
  for (const ZmtpOptions& options :
       {ZmtpOptions(), with(other, cluster.public_key), with(cluster, other.public_key)})
    EXPECT_FALSE(ZmtpConnection::connect(endpoint("s"), clock, clock.now() + 1s, options));
  EXPECT_TRUE(connected(endpoint("s"), with(cluster, cluster.public_key)));
}

TEST_P(Encrypted, LibzmqTalksToItself) {
  EchoServer server(endpoint("s"), server_options());
  TestLoop client(server_options());
  const PeerId peer = client.transport().connect(endpoint("s"));
  ASSERT_TRUE(client.transport().send(peer, Frame(std::string("x"))));
  ASSERT_TRUE(client.until_got(1));
  EXPECT_EQ(client.handler.got[0].bytes, "x");
}

TEST_P(Encrypted, AFrameCountsAsUnsentUntilTheKernelHasTakenItsCopy) {
  constexpr size_t kBytes = 40U << 20;
  TestLoop server(server_options());
  ASSERT_TRUE(server.transport().bind(endpoint("s")));
  auto connecting = std::async([this, to = endpoint("s")] {
    auto connection = connected(to, with(cluster, cluster.public_key));
    EXPECT_TRUE(connection && connection->send("?", clock.limit()));
    return connection;
  });
  ASSERT_TRUE(server.until_got(1));
  const auto client = connecting.get();
  const PeerId peer = server.handler.got[0].from;
  Transport& transport = server.transport();
  Random random(1);
  for (int round = 0; round < 4; ++round) {
    // The kernel takes the first frame at once. The other small ones wait behind the large one.
    const auto small = [&random] {
      return EncryptedCopy::kFrameBytesMin / 2 + random.below(32U << 10);
    };
    const std::vector<size_t> sizes{small(), kBytes, small(), small()};
    for (const size_t size : sizes)
      ASSERT_TRUE(transport.send(peer, Frame(std::string(size, 'x'))));
    const size_t held = kBytes + sizes[2] + sizes[3];
    // More bytes in the kernel than the first frame has show that the large one is encrypted.
    size_t least = held;
    ASSERT_TRUE(server.until([&] {
      least = std::min(least, transport.unsent_bytes(peer));
      return transport.bytes_on_the_way(peer) > held + 2 * sizes[0];
    }));
    EXPECT_EQ(least, held);
    EXPECT_TRUE(server.until([&] { return transport.unsent_bytes(peer) == held; }));
    for (const size_t size : sizes) EXPECT_EQ(client->receive(clock.limit())->size(), size);
    EXPECT_TRUE(server.until([&] { return transport.unsent_bytes(peer) == 0; }));
  }
}

// As while a cluster's key is changed: the server has the new one already.
TEST_P(Encrypted, WhoKnowsTwoKeysReachesAServerWithEither) {
  const KeyPair next = new_key_pair();
  EventLoopOptions changed;
  changed.net.keys = next;
  changed.net.other_keys = {cluster};
  EchoServer server(endpoint("s"), changed);
  ZmtpOptions options = with(cluster, cluster.public_key);
  EXPECT_FALSE(ZmtpConnection::connect(endpoint("s"), clock, clock.now() + 1s, options));
  options.curve.other_server_keys = {new_key_pair().public_key, next.public_key};
  EXPECT_TRUE(connected(endpoint("s"), options));

  EventLoopOptions unchanged = server_options();
  unchanged.net.other_keys = {next};
  TestLoop client(unchanged);
  const PeerId peer = client.transport().connect(endpoint("s"));
  // What was queued for the refused connection is gone: who sends sends again.
  ASSERT_TRUE(client.until([&] {
    client.transport().send(peer, Frame(std::string("x")));
    return !client.handler.got.empty();
  }));
  EXPECT_EQ(client.handler.got[0].bytes, "x");
}

INSTANTIATE_TEST_SUITE_P(, Encrypted, ::testing::Values("tcp"), scheme_name);
INSTANTIATE_TEST_SUITE_P(, ZmtpOverTcp, ::testing::Values("tcp"), scheme_name);
INSTANTIATE_TEST_SUITE_P(, ZmtpInterop, ::testing::Values("ipc", "tcp"), scheme_name);

}  // namespace
}  // namespace kv
