// The server's side of a TLS connection, on a socket that does not block. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include <sys/types.h>

#include "libkv/base/bytes.h"
#include "libkv/gateway/tls_certificate.h"

struct gnutls_session_int;

namespace kv {

class TlsStream {
 public:
  static constexpr size_t kRecordBytesMax = 16U << 10;
  /// The memory of a session that holds part of a record.
  static constexpr size_t kSessionBytes = 26U << 10;

  /// `socket` must outlive it.
  TlsStream(int socket, std::shared_ptr<const TlsCertificate> certificate);
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;
  ~TlsStream();

  enum class Handshake : uint8_t { done, needs_input, needs_room, abandoned };
  /// Continues the handshake. It is `abandoned` if the client has closed, as a TCP probe does.
  Result<Handshake> shake_hands();

  /// Works like recv(2). It keeps no decrypted bytes back, so polling the socket is enough.
  /// REQUIRES: the handshake is done, and `buffer` holds at least kRecordBytesMax.
  ssize_t receive(std::span<char> buffer);
  /// Works like send(2). REQUIRES: the handshake is done, and `bytes` begin with those that the
  /// last call has not taken.
  ssize_t send(BytesView bytes);
  /// Tells the client that nothing follows, if the socket has room for that.
  void end_output();

 private:
  static ssize_t pull(void* stream, void* data, size_t size);
  static ssize_t push(void* stream, const void* data, size_t size);

  const std::shared_ptr<const TlsCertificate> certificate_;
  const int socket_;
  size_t undelivered_bytes_ = 0;  ///< Read since the handshake ended, or data was last returned.
  bool input_has_ended_ = false;
  gnutls_session_int* session_ = nullptr;
  bool is_established_ = false, has_unsent_record_ = false, has_ended_ = false;
};

}  // namespace kv
