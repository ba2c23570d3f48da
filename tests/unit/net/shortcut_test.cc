// The Unix sockets between the daemons of a member whose endpoints are TCP.
#include <gtest/gtest.h>

#include "libkv/zmtp/key_proof.h"
#include "tests/unit/net/loop_fixture.h"

namespace kv {
namespace {

class ShortcutTest : public ::testing::Test {
 protected:
  EventLoopOptions with_keys(const std::vector<KeyPair>& keys) const {
    EventLoopOptions options;
    options.net.keys = keys.front();
    options.net.other_keys.assign(keys.begin() + 1, keys.end());
    options.net.member_endpoints = {endpoint};
    return options;
  }

  /// Returns true once a frame has come back from the server, under the peer that it was sent to.
  bool echoes(TestLoop& client, TestLoop& server) const {
    server.handler.answer = [&](PeerId from, Frame frame) {
      server.transport().send(from, std::move(frame));
    };
    const PeerId peer = client.transport().connect(endpoint);
    client.handler.got.clear();
    const bool has_reply = client.until([&] {
      client.transport().send(peer, Frame(std::string("hello")));
      server.loop.turn(server.handler, 1ms);
      return !client.handler.got.empty();
    });
    return has_reply && client.handler.got.front().from == peer;
  }

  const Endpoint endpoint = "tcp://127.0.0.1:" + std::to_string(free_port());
  const KeyPair key = new_key_pair();
  const KeyPair other_key = new_key_pair();
};

TEST_F(ShortcutTest, CarriesFramesWithoutTcpAlsoWhileTheKeyIsChanged) {
  TestLoop client(with_keys({key, other_key}));
  TestLoop server(with_keys({other_key, key}));
  ASSERT_TRUE(server.transport().bind_shortcut(endpoint));
  EXPECT_TRUE(echoes(client, server));
  EXPECT_FALSE(client.transport().is_away(client.transport().connect(endpoint)));
}

TEST_F(ShortcutTest, FramesGoByTcpIfAProcessWithoutTheKeyHasTheName) {
  TestLoop impostor(with_keys({other_key, key}));
  ASSERT_TRUE(impostor.transport().bind_shortcut(endpoint));
  TestLoop client(with_keys({key}));
  TestLoop server(with_keys({key}));
  ASSERT_TRUE(server.transport().bind(endpoint));
  EXPECT_EQ(server.transport().bind_shortcut(endpoint).error().kind, ErrorKind::locked);
  for (int step = 0; step < 10; ++step) {
    ASSERT_TRUE(echoes(client, server));
    impostor.loop.turn(impostor.handler, 1ms);
  }
  EXPECT_TRUE(impostor.handler.got.empty());
}

TEST_F(ShortcutTest, ACallerWithoutTheKeyIsDisconnected) {
  TestLoop server(with_keys({key}));
  ASSERT_TRUE(server.transport().bind_shortcut(endpoint));
  TestLoop client(with_keys({other_key, key}));
  const PeerId peer = client.transport().connect(endpoint);
  ASSERT_TRUE(server.until([&] { return server.transport().inbound_peers() == 1; }));
  ASSERT_TRUE(server.until([&] {
    client.transport().send(peer, Frame(std::string("hello")));
    client.loop.turn(client.handler, 1ms);
    return server.transport().inbound_peers() == 0;
  }));
  EXPECT_TRUE(server.handler.got.empty());
}

TEST_F(ShortcutTest, AProofThatIsSentBackIsRefused) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
  const StreamSocket own(ends[0]);
  const StreamSocket mirror(ends[1]);
  KeyProof proof(own.fd(), KeyProof::Side::listener, "name", {key});
  for (int step = 0; step < 2; ++step) {
    ASSERT_FALSE(proof.advance().value());
    std::array<char, 32> bytes{};
    ASSERT_EQ(::recv(mirror.fd(), bytes.data(), bytes.size(), 0), 32);
    ASSERT_EQ(::send(mirror.fd(), bytes.data(), bytes.size(), 0), 32);
  }
  const Result<bool> verdict = proof.advance();
  ASSERT_FALSE(verdict.has_value());
  EXPECT_EQ(verdict.error().kind, ErrorKind::denied);
}

}  // namespace
}  // namespace kv
