// A server's TLS certificate with its private key, as GnuTLS has parsed them. Immutable.
#pragma once

#include <memory>
#include <string>

#include "libkv/base/result.h"
#include "libkv/base/time.h"

struct gnutls_certificate_credentials_st;

namespace kv {

/// The protocols and ciphers of both gateways, in the syntax of GnuTLS.
inline constexpr const char* kTlsPriorities = "NORMAL:-VERS-TLS1.0:-VERS-TLS1.1";

class TlsCertificate {
 public:
  /// Errors: invalid, naming the file and its fault; denied (others may read the key).
  static Result<std::shared_ptr<const TlsCertificate>> load(const std::string& certificate_file,
                                                            const std::string& key_file);

  /// Errors: invalid (it has expired, or is not yet valid).
  Status check_dates(WallTime now) const;
  WallTime expiry() const { return expiry_; }
  const std::string& chain_pem() const { return chain_pem_; }
  const std::string& key_pem() const { return key_pem_; }
  /// Makes a GnuTLS session present this certificate, which must outlive the session.
  /// REQUIRES: the handshake has not begun.
  void present_in(void* session) const;

 private:
  std::string file_, chain_pem_, key_pem_;
  std::shared_ptr<gnutls_certificate_credentials_st> credentials_;
  WallTime activation_{}, expiry_{};
};

}  // namespace kv
