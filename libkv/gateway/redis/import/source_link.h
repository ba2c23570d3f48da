// The byte stream between kv-import-redis and a Redis, with or without TLS. Its calls block. Not
// thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <sys/types.h>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"
#include "libkv/base/time.h"

struct gnutls_certificate_credentials_st;
struct gnutls_session_int;
struct redisContext;

namespace kv::redis {

struct SourceAddress {
  /// Reads `[redis://|rediss://]HOST[:PORT]`, or the absolute path of a socket. Errors: invalid.
  static Result<SourceAddress> parse(std::string_view text);

  bool is_path() const { return host.starts_with('/'); }

  std::string host;  ///< A name, an IP address, or the path of a socket.
  uint16_t port = 6379;
  bool has_tls = false;
};

class SourceLink {
 public:
  /// Each wait for the Redis ends after `timeout`. Errors: unavailable.
  Status connect(const SourceAddress& address, Duration timeout);
  /// Does the handshake. The certificate must be valid for one of `hosts`, and be signed by a CA in
  /// `ca_file`, or by default in the system's trust store.
  /// Errors: invalid (the CAs cannot be read, or the certificate is refused); unavailable.
  Status start_tls(const std::vector<std::string>& hosts,
                   const std::optional<std::string>& ca_file);

  /// Errors: unavailable. The link must not be used afterwards.
  Status write(BytesView bytes);
  /// Waits for at least one byte, and returns the count. It fails as `write` does.
  Result<size_t> read(std::span<char> buffer);

  /// Returns advice, beginning with "; ", for a link that has failed before its first reply. It is
  /// empty if TLS cannot be the cause.
  std::string tls_advice() const;

  /// Is called before a long wait for the Redis.
  std::function<void()> on_stall;

 private:
  Status trust(const std::optional<std::string>& ca_file);
  Status check_certificate(const std::vector<std::string>& hosts) const;
  /// Repeats a call of the socket, or with TLS of GnuTLS, until it no longer has to wait for
  /// `events`.
  Result<size_t> complete(short events, const std::function<ssize_t()>& call);
  Status await(short events);

  std::shared_ptr<redisContext> context_;  ///< Owns the socket.
  std::shared_ptr<gnutls_certificate_credentials_st> authorities_;
  std::shared_ptr<gnutls_session_int> session_;
  Duration timeout_{};
};

}  // namespace kv::redis
