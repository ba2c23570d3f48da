#include "libkv/gateway/tls_stream.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <gnutls/gnutls.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace kv {

namespace {

/// Other connections wait while one call encrypts.
constexpr size_t kEncryptedAtOnce = 256U << 10;
/// GnuTLS would collect up to 16 MiB of an unfinished handshake message.
constexpr size_t kUndeliveredBytesMax = TlsStream::kRecordBytesMax + 4096;

/// All sessions share them, because they take 8 KiB.
gnutls_priority_t shared_priorities() {
  static auto* const kParsed = [] {
    gnutls_priority_t parsed = nullptr;
    return gnutls_priority_init(&parsed, kTlsPriorities, nullptr) == 0 ? parsed : nullptr;
  }();
  return kParsed;
}

bool must_repeat(ssize_t code) {
  return code == GNUTLS_E_AGAIN || code == GNUTLS_E_INTERRUPTED;
}

ssize_t as_system_result(ssize_t code) {
  if (code >= 0) return code;
  errno = must_repeat(code) ? EAGAIN : EPROTO;
  return -1;
}

}  // namespace

TlsStream::TlsStream(int socket, std::shared_ptr<const TlsCertificate> certificate)
    : certificate_(std::move(certificate)), socket_(socket) {
  if (shared_priorities() == nullptr ||
      gnutls_init(&session_, GNUTLS_SERVER | GNUTLS_NONBLOCK | GNUTLS_NO_TICKETS) < 0) {
    session_ = nullptr;
    return;
  }
  gnutls_priority_set(session_, shared_priorities());
  certificate_->present_in(session_);
  gnutls_handshake_set_timeout(session_, 0);
  gnutls_transport_set_ptr(session_, this);
  gnutls_transport_set_pull_function(session_, pull);
  gnutls_transport_set_push_function(session_, push);
}

/// Hides the end of the input from GnuTLS, which would refuse to send the remaining replies.
ssize_t TlsStream::pull(void* stream, void* data, size_t size) {
  auto& self = *static_cast<TlsStream*>(stream);
  if (self.undelivered_bytes_ + size > kUndeliveredBytesMax) {
    errno = EMSGSIZE;
    return -1;
  }
  const ssize_t count = ::recv(self.socket_, data, size, 0);
  if (count > 0) self.undelivered_bytes_ += static_cast<size_t>(count);
  if (count != 0 || !self.is_established_) return count;
  self.input_has_ended_ = true;
  errno = EAGAIN;
  return -1;
}

/// Discards the bytes for a client that has left. After an error, GnuTLS would refuse to read the
/// requests that it has sent before.
ssize_t TlsStream::push(void* stream, const void* data, size_t size) {
  const ssize_t sent = ::send(static_cast<TlsStream*>(stream)->socket_, data, size, MSG_NOSIGNAL);
  return sent < 0 && (errno == EPIPE || errno == ECONNRESET) ? static_cast<ssize_t>(size) : sent;
}

TlsStream::~TlsStream() {
  end_output();
  if (session_ != nullptr) gnutls_deinit(session_);
}

Result<TlsStream::Handshake> TlsStream::shake_hands() {
  if (session_ == nullptr) return fail(ErrorKind::io, "GnuTLS cannot create a session");
  const int code = gnutls_handshake(session_);
  is_established_ = code == 0;
  if (is_established_) {
    undelivered_bytes_ = 0;
    // Nothing answers the client's last message, and Nagle's algorithm may hold its first command
    // until that is acknowledged.
    constexpr int kOn = 1;
    ::setsockopt(socket_, IPPROTO_TCP, TCP_QUICKACK, &kOn, sizeof kOn);
    return Handshake::done;
  }
  if (must_repeat(code))
    return gnutls_record_get_direction(session_) == 0 ? Handshake::needs_input
                                                      : Handshake::needs_room;
  if (code == GNUTLS_E_PREMATURE_TERMINATION || code == GNUTLS_E_PULL_ERROR)
    return Handshake::abandoned;
  gnutls_alert_send_appropriate(session_, code);
  const char* alert = code == GNUTLS_E_FATAL_ALERT_RECEIVED
                          ? gnutls_alert_get_name(gnutls_alert_get(session_))
                          : nullptr;
  // OpenSSL sends that alert without encryption.
  if (code == GNUTLS_E_DECRYPTION_FAILED) alert = "perhaps it does not trust the certificate";
  if (alert != nullptr)
    return fail(ErrorKind::invalid, std::string("it has ended the TLS handshake: ") + alert);
  return fail(ErrorKind::invalid,
              std::string("it must use TLS 1.2 or 1.3, but its handshake has failed: ") +
                  gnutls_strerror(code));
}

ssize_t TlsStream::receive(std::span<char> buffer) {
  const ssize_t code = gnutls_record_recv(session_, buffer.data(), buffer.size());
  if (code > 0) undelivered_bytes_ = 0;
  return code < 0 && input_has_ended_ ? 0 : as_system_result(code);
}

ssize_t TlsStream::send(BytesView bytes) {
  size_t sent = 0;
  while (sent < std::min(bytes.size(), kEncryptedAtOnce)) {
    // GnuTLS keeps the record that it has encrypted, and returns its size once it is out.
    const ssize_t code = has_unsent_record_
                             ? gnutls_record_send(session_, nullptr, 0)
                             : gnutls_record_send(session_, bytes.data() + sent,
                                                  std::min(bytes.size() - sent, kRecordBytesMax));
    has_unsent_record_ = must_repeat(code);
    // The client must not wait for replies that cannot be sent.
    if (code < 0 && !has_unsent_record_) ::shutdown(socket_, SHUT_WR);
    if (code <= 0) return sent > 0 ? static_cast<ssize_t>(sent) : as_system_result(code);
    sent += static_cast<size_t>(code);
  }
  return static_cast<ssize_t>(sent);
}

void TlsStream::end_output() {
  if (is_established_ && !std::exchange(has_ended_, true)) gnutls_bye(session_, GNUTLS_SHUT_WR);
}

}  // namespace kv
