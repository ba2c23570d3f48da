// Arbitrary bytes as a server's side of a CURVE connection. A mutated box would never open, so the
// input also goes to the client inside valid boxes, as a server that has the key could send it.
#include <sodium.h>

#include "libkv/base/assert.h"
#include "libkv/base/byte_coding.h"
#include "libkv/zmtp/curve_client.h"
#include "libkv/zmtp/sodium_bytes.h"
#include "libkv/zmtp/zmtp_codec.h"
#include "tests/fuzz/fuzz_target.h"

namespace {

using kv::BytesView;

constexpr size_t kCookieBytes = 96;
/// In HELLO, the client's key for the connection follows the name, the version and the padding.
constexpr size_t kHelloKeyOffset = 6 + 2 + 72;

std::string boxed(BytesView plain, BytesView nonce, BytesView to, const kv::KeyPair& from) {
  std::string sealed(plain.size() + crypto_box_MACBYTES, '\0');
  KV_ASSERT(crypto_box_easy(kv::raw(sealed), kv::raw(plain), plain.size(), kv::raw(nonce),
                            kv::raw(to), kv::raw(BytesView(from.secret_key))) == 0);
  return sealed;
}

class Server {
 public:
  Server(const kv::KeyPair& keys, BytesView hello)
      : keys_(keys), client_key_(hello.substr(kHelloKeyOffset, kv::kKeyBytes)) {}

  /// `key` is the one for this connection. It is cut or padded, as is the cookie that follows it.
  std::string welcome(std::string key) const {
    key.resize(kv::kKeyBytes + kCookieBytes);
    const std::string nonce(16, 'n');
    return "\x07WELCOME" + nonce + boxed(key, "WELCOME-" + nonce, client_key_, keys_);
  }
  std::string command(BytesView name, BytesView nonce_prefix, uint64_t number,
                      BytesView plain) const {
    std::string nonce;
    kv::append_big_endian(nonce, number);
    return std::string(name) + nonce +
           boxed(plain, std::string(nonce_prefix) + nonce, client_key_, keys_);
  }

 private:
  const kv::KeyPair keys_;
  const std::string client_key_;
};

void parse_in_the_clear(BytesView input) {
  static_cast<void>(kv::check_zmtp_greeting(input.substr(0, kv::kZmtpGreetingBytes), "CURVE"));
  if (const auto header = kv::parse_zmtp_frame_header(input, 4096); header && *header)
    KV_ASSERT((*header)->body_bytes <= 4096 && (*header)->header_bytes <= input.size());
  if (const auto command = kv::parse_zmtp_command(input))
    KV_ASSERT(command->text.size() < input.size());
}

}  // namespace

std::vector<std::string> fuzz_samples() {
  return {kv::zmtp_greeting("CURVE"),
          "\x05READY" + kv::zmtp_metadata("ROUTER"),
          "\x05READY" + std::string(40, '\1'),
          "\x07WELCOME" + std::string(160, '\1'),
          "\x07MESSAGE" + std::string(40, '\1'),
          std::string("\x04PING\0\1context", 14),
          "\005ERROR\003400",
          std::string(32, '\0')};
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
  static const kv::KeyPair keys = kv::new_key_pair();
  const BytesView input(reinterpret_cast<const char*>(bytes), size);
  parse_in_the_clear(input);
  kv::CurveClient client({keys.public_key, keys});
  const Server server(keys, client.hello());
  KV_ASSERT(!client.initiate(input, ""));
  static_cast<void>(client.initiate(server.welcome(std::string(input)), ""));
  KV_ASSERT(client.initiate(server.welcome(keys.public_key), ""));

  KV_ASSERT(!client.open_ready(input));
  KV_ASSERT(client.open_ready(server.command("\x05READY", "CurveZMQREADY---", 1, input)) ==
            std::string(input));

  KV_ASSERT(!client.open(input));
  const std::string message = server.command("\x07MESSAGE", "CurveZMQMESSAGES", 2, input);
  const auto opened = client.open(message);
  KV_ASSERT(input.empty() ? !opened : opened && opened->body == input.substr(1));
  KV_ASSERT(!client.open(message));
  return 0;
}
