#include "libkv/gateway/redis/import/source_link.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <system_error>

#include <arpa/inet.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <hiredis/hiredis.h>
#include <poll.h>
#include <sys/socket.h>

#include "libkv/cli/message.h"
#include "libkv/cli/units.h"
#include "libkv/gateway/gateway_settings.h"
#include "libkv/gateway/tls_certificate.h"

namespace kv::redis {

namespace {

bool is_ip_address(const std::string& host) {
  in6_addr parsed{};
  return ::inet_pton(AF_INET, host.c_str(), &parsed) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &parsed) == 1;
}

/// Returns the faults of the server's certificate, as bits of gnutls_certificate_status_t.
unsigned certificate_faults(gnutls_session_t session, std::string host) {
  std::string purpose = GNUTLS_KP_TLS_WWW_SERVER;
  std::array<gnutls_typed_vdata_st, 2> demands{
      {{GNUTLS_DT_DNS_HOSTNAME, reinterpret_cast<unsigned char*>(host.data()), 0},
       {GNUTLS_DT_KEY_PURPOSE_OID, reinterpret_cast<unsigned char*>(purpose.data()), 0}}};
  unsigned faults = 0;
  if (gnutls_certificate_verify_peers(session, demands.data(), demands.size(), &faults) < 0)
    return GNUTLS_CERT_INVALID;
  return faults;
}

}  // namespace

Result<SourceAddress> SourceAddress::parse(std::string_view text) {
  if (text.starts_with('/')) return SourceAddress{.host = std::string(text)};
  SourceAddress address;
  address.has_tls = text.starts_with("rediss://");
  if (address.has_tls || text.starts_with("redis://")) text.remove_prefix(text.find('/') + 2);
  if (text.ends_with('/')) text.remove_suffix(1);
  // The message does not repeat the text, which may hold a password.
  if (text.empty() || text.find_first_of("@/?,") != std::string_view::npos)
    return fail(ErrorKind::invalid,
                "SOURCE must be HOST[:PORT], rediss://HOST[:PORT] or a socket's absolute path: "
                "give the rest with --database, --user and --password-file");
  if (const size_t colon = text.rfind(':');
      colon != std::string_view::npos && !text.ends_with(']')) {
    const uint64_t port = parse_number(text.substr(colon + 1)).value_or(0);
    if (port == 0 || port > UINT16_MAX)
      return fail(ErrorKind::invalid,
                  printable(text) + ": the port must be a number from 1 to 65535");
    address.port = static_cast<uint16_t>(port);
    text = text.substr(0, colon);
  }
  address.host = text.starts_with('[') ? text.substr(1, text.size() - 2) : text;
  return address;
}

Status SourceLink::connect(const SourceAddress& address, Duration timeout) {
  const timeval time{timeout / 1s, timeout % 1s / 1us};
  timeout_ = timeout;
  context_.reset(address.is_path()
                     ? redisConnectUnixWithTimeout(address.host.c_str(), time)
                     : redisConnectWithTimeout(address.host.c_str(), address.port, time),
                 redisFree);
  if (context_->err != 0) return fail(ErrorKind::unavailable, context_->errstr);
  ::fcntl(context_->fd, F_SETFL, O_NONBLOCK);
  return {};
}

Status SourceLink::start_tls(const std::vector<std::string>& hosts,
                             const std::optional<std::string>& ca_file) {
  KV_TRY(trust(ca_file));
  gnutls_session_t session = nullptr;
  if (gnutls_init(&session, GNUTLS_CLIENT | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL) < 0)
    return fail(ErrorKind::io, "GnuTLS cannot create a session");
  session_.reset(session, gnutls_deinit);
  gnutls_priority_set_direct(session, kTlsPriorities, nullptr);
  gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, authorities_.get());
  // SNI must not carry an IP address (RFC 6066, section 3).
  if (const auto name = std::ranges::find_if_not(hosts, is_ip_address); name != hosts.end())
    gnutls_server_name_set(session, GNUTLS_NAME_DNS, name->data(), name->size());
  gnutls_handshake_set_timeout(session, 0);
  gnutls_transport_set_int(session, context_->fd);
  if (const auto done = complete(POLLIN, [session] { return gnutls_handshake(session); }); !done)
    return fail(ErrorKind::unavailable,
                "the TLS handshake failed: " + done.error().what + tls_advice());
  return check_certificate(hosts);
}

Status SourceLink::trust(const std::optional<std::string>& ca_file) {
  constexpr size_t kCaFileBytesMax = 16U << 20;
  gnutls_certificate_credentials_t authorities = nullptr;
  if (gnutls_certificate_allocate_credentials(&authorities) < 0)
    return fail(ErrorKind::io, "there is not enough memory for the CA certificates");
  authorities_.reset(authorities, gnutls_certificate_free_credentials);
  if (!ca_file) {
    if (gnutls_certificate_set_x509_system_trust(authorities) > 0) return {};
    return fail(ErrorKind::invalid,
                "this host trusts no CA: install the package ca-certificates, or use --ca-file");
  }
  KV_ASSIGN(std::string pem, read_setting_file(*ca_file, kCaFileBytesMax));
  const gnutls_datum_t datum{reinterpret_cast<unsigned char*>(pem.data()),
                             static_cast<unsigned>(pem.size())};
  if (gnutls_certificate_set_x509_trust_mem(authorities, &datum, GNUTLS_X509_FMT_PEM) > 0)
    return {};
  return fail(ErrorKind::invalid,
              *ca_file +
                  ": --ca-file needs certificates in PEM, which is ASCII text with a line BEGIN "
                  "CERTIFICATE; convert DER, PKCS #12 or UTF-16 first");
}

Status SourceLink::check_certificate(const std::vector<std::string>& hosts) const {
  unsigned faults = GNUTLS_CERT_INVALID;
  for (const std::string& host : hosts) {
    faults = certificate_faults(session_.get(), host);
    if (faults == 0) return {};
  }
  if ((faults & GNUTLS_CERT_SIGNER_NOT_FOUND) != 0)
    return fail(ErrorKind::invalid,
                "its certificate is signed by an unknown CA: give the certificate of that CA with "
                "--ca-file");
  if (faults == (GNUTLS_CERT_INVALID | GNUTLS_CERT_UNEXPECTED_OWNER))
    return fail(ErrorKind::invalid, "its certificate is not valid for " + printable(hosts.front()) +
                                        ": use a host name that the certificate lists");
  gnutls_datum_t text{};
  gnutls_certificate_verification_status_print(faults, GNUTLS_CRT_X509, &text, 0);
  const std::string reasons(reinterpret_cast<const char*>(text.data), text.size);
  gnutls_free(text.data);
  return fail(ErrorKind::invalid, reasons + "Replace the certificate, or check this host's clock");
}

std::string SourceLink::tls_advice() const {
  if (context_->connection_type == REDIS_CONN_UNIX) return "";
  if (!session_) return "; if it requires TLS, use rediss://HOST:PORT";
  if (gnutls_certificate_client_get_request_status(session_.get()) != 0)
    return "; it asks for a client certificate, which this command cannot present: set "
           "tls-auth-clients to optional, or use a TLS tunnel";
  if (unsigned count = 0; gnutls_certificate_get_peers(session_.get(), &count) != nullptr)
    return "";
  return "; if this port has no TLS, omit rediss://";
}

Status SourceLink::write(BytesView bytes) {
  const auto send = [&] {
    return session_ ? gnutls_record_send(session_.get(), bytes.data(), bytes.size())
                    : ::send(context_->fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  };
  while (!bytes.empty()) {
    KV_ASSIGN(const size_t count, complete(POLLOUT, send));
    bytes.remove_prefix(count);
  }
  return {};
}

Result<size_t> SourceLink::read(std::span<char> buffer) {
  const auto receive = [&] {
    return session_ ? gnutls_record_recv(session_.get(), buffer.data(), buffer.size())
                    : ::recv(context_->fd, buffer.data(), buffer.size(), 0);
  };
  KV_ASSIGN(const size_t count, complete(POLLIN, receive));
  if (count == 0) return fail(ErrorKind::unavailable, "it has closed the connection");
  return count;
}

Result<size_t> SourceLink::complete(short events, const std::function<ssize_t()>& call) {
  for (;;) {
    const ssize_t result = call();
    if (result >= 0) return static_cast<size_t>(result);
    if (!session_) {
      if (errno != EAGAIN)
        return fail(ErrorKind::unavailable, std::generic_category().message(errno));
    } else if (result == GNUTLS_E_AGAIN) {
      events = gnutls_record_get_direction(session_.get()) == 0 ? POLLIN : POLLOUT;
    } else if (result == GNUTLS_E_WARNING_ALERT_RECEIVED) {
      continue;
    } else {
      std::string why = gnutls_strerror(static_cast<int>(result));
      if (why.ends_with('.')) why.pop_back();
      return fail(ErrorKind::unavailable, why);
    }
    KV_TRY(await(events));
  }
}

Status SourceLink::await(short events) {
  constexpr int kStallMilliseconds = 20;
  pollfd socket{context_->fd, events, 0};
  if (on_stall && ::poll(&socket, 1, kStallMilliseconds) == 0) on_stall();
  if (::poll(&socket, 1, static_cast<int>(std::min<int64_t>(timeout_ / 1ms, INT_MAX))) != 0)
    return {};
  return fail(ErrorKind::unavailable, "no answer within --timeout");
}

}  // namespace kv::redis
