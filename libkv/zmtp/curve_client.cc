#include "libkv/zmtp/curve_client.h"

#include <utility>

#include <sodium.h>

#include "libkv/base/assert.h"
#include "libkv/base/byte_coding.h"
#include "libkv/zmtp/sodium_bytes.h"

namespace kv {

namespace {

// on the wire: never change
constexpr BytesView kHello("\x05HELLO", 6), kWelcome("\x07WELCOME", 8), kReady("\x05READY", 6);
constexpr BytesView kInitiate("\x08INITIATE", 9), kMessage("\x07MESSAGE", 8);
constexpr size_t kPaddingBytes = 72, kCookieBytes = 96, kLongNonceBytes = 16, kShortNonceBytes = 8;
constexpr unsigned char kBoxedMore = 0x01, kBoxedCommand = 0x02;

std::string short_nonce(uint64_t number) {
  std::string bytes;
  append_big_endian(bytes, number);
  return bytes;
}

std::string nonce_of(BytesView prefix, uint64_t number) {
  return std::string(prefix) + short_nonce(number);
}

std::string box(BytesView plain, BytesView nonce, BytesView to, BytesView from) {
  KV_ASSERT(nonce.size() == crypto_box_NONCEBYTES);
  std::string sealed(plain.size() + crypto_box_MACBYTES, '\0');
  KV_ASSERT(
      crypto_box_easy(raw(sealed), raw(plain), plain.size(), raw(nonce), raw(to), raw(from)) == 0);
  return sealed;
}

std::unexpected<Error> bad_curve(const char* what) {
  return fail(ErrorKind::corrupt, std::string("ZMTP: CURVE: ") + what);
}

}  // namespace

bool CurveKeys::try_next(size_t tries) {
  if (tries > other_server_keys.size()) return false;
  other_server_keys.push_back(std::exchange(server_key, other_server_keys.front()));
  other_server_keys.erase(other_server_keys.begin());
  return true;
}

CurveClient::CurveClient(const CurveKeys& keys) : keys_(keys) {
  KV_ASSERT(keys.server_key.size() == kKeyBytes && keys.own.secret_key.size() == kKeyBytes);
}

std::string CurveClient::hello() {
  const uint64_t number = ++sent_;
  std::string body(kHello);
  body += std::string("\x01\x00", 2) + std::string(kPaddingBytes, '\0');
  body += session_.public_key + short_nonce(number);
  return body + box(std::string(64, '\0'), nonce_of("CurveZMQHELLO---", number), keys_.server_key,
                    session_.secret_key);
}

Result<std::string> CurveClient::initiate(BytesView welcome, BytesView metadata) {
  constexpr size_t kPlainBytes = kKeyBytes + kCookieBytes;
  constexpr size_t kBoxBytes = kPlainBytes + crypto_box_MACBYTES;
  if (!welcome.starts_with(kWelcome) ||
      welcome.size() != kWelcome.size() + kLongNonceBytes + kBoxBytes)
    return bad_curve("a malformed WELCOME");
  const std::string nonce =
      "WELCOME-" + std::string(welcome.substr(kWelcome.size(), kLongNonceBytes));
  std::string plain(kPlainBytes, '\0');
  if (crypto_box_open_easy(raw(plain), raw(welcome.substr(welcome.size() - kBoxBytes)), kBoxBytes,
                           raw(nonce), raw(keys_.server_key), raw(session_.secret_key)) != 0)
    return fail(ErrorKind::denied, "the server does not have the cluster's key");
  const std::string server = plain.substr(0, kKeyBytes), cookie = plain.substr(kKeyBytes);
  if (crypto_box_beforenm(shared_.data(), raw(server), raw(session_.secret_key)) != 0)
    return bad_curve("an impossible key in WELCOME");

  std::string vouch_nonce(kLongNonceBytes, '\0');
  randombytes_buf(vouch_nonce.data(), vouch_nonce.size());
  const std::string vouch = box(session_.public_key + keys_.server_key, "VOUCH---" + vouch_nonce,
                                server, keys_.own.secret_key);
  const std::string inner = keys_.own.public_key + vouch_nonce + vouch + std::string(metadata);
  const uint64_t number = ++sent_;
  return std::string(kInitiate) + cookie + short_nonce(number) +
         box(inner, nonce_of("CurveZMQINITIATE", number), server, session_.secret_key);
}

Result<std::string> CurveClient::open_ready(BytesView ready) {
  const size_t before = kReady.size() + kShortNonceBytes;
  if (!ready.starts_with(kReady) || ready.size() < before + crypto_box_MACBYTES)
    return bad_curve("a malformed READY");
  const std::string nonce =
      "CurveZMQREADY---" + std::string(ready.substr(kReady.size(), kShortNonceBytes));
  const BytesView sealed = ready.substr(before);
  std::string metadata(sealed.size() - crypto_box_MACBYTES, '\0');
  if (crypto_box_open_easy_afternm(raw(metadata), raw(sealed), sealed.size(), raw(nonce),
                                   shared_.data()) != 0)
    return bad_curve("a READY that does not open");
  return metadata;
}

std::string CurveClient::seal(bool command, BytesView body) {
  const uint64_t number = ++sent_;
  std::string plain(1, static_cast<char>(command ? kBoxedCommand : 0));
  plain += body;
  std::string message = std::string(kMessage) + short_nonce(number);
  const size_t before = message.size();
  message.resize(before + plain.size() + crypto_box_MACBYTES);
  KV_ASSERT(crypto_box_easy_afternm(raw(message) + before, raw(plain), plain.size(),
                                    raw(nonce_of("CurveZMQMESSAGEC", number)),
                                    shared_.data()) == 0);
  return message;
}

Result<CurveClient::Opened> CurveClient::open(BytesView message) {
  const size_t before = kMessage.size() + kShortNonceBytes;
  if (!message.starts_with(kMessage) || message.size() < before + crypto_box_MACBYTES + 1)
    return bad_curve("a malformed MESSAGE");
  const auto number = load_big_endian<uint64_t>(message.data() + kMessage.size());
  if (number <= received_) return bad_curve("a MESSAGE that was there before");
  const BytesView sealed = message.substr(before);
  Opened opened;
  opened.body.resize(sealed.size() - crypto_box_MACBYTES);
  if (crypto_box_open_easy_afternm(raw(opened.body), raw(sealed), sealed.size(),
                                   raw(nonce_of("CurveZMQMESSAGES", number)), shared_.data()) != 0)
    return bad_curve("a MESSAGE that does not open");
  received_ = number;
  const auto flags = static_cast<unsigned char>(opened.body[0]);
  opened.more = (flags & kBoxedMore) != 0;
  opened.command = (flags & kBoxedCommand) != 0;
  opened.body.erase(0, 1);
  return opened;
}

}  // namespace kv
